// The owner's page without a browser: mistakes, repeated and stale forms, failures, figures and call-offs.
import assert from "node:assert/strict"
import { after, before, test } from "node:test"
import { beaconOf, drawSourceFor } from "../src/drops/beacon.js"
import { decimalsOf } from "../src/owner/definition.js"
import { signRound } from "./support/beacon.js"
import { Shop, Signal, STAFF, tokenIn, until } from "./support/index.js"
import { confirmed, DROP, idOf, mistakesOf, OWNER, ownerSteps, pathOf } from "./support/owner.js"
import { GatewayProxy } from "./support/proxy.js"
import { eraseRefundReasons } from "./support/purchases.js"
import { ROLES, StaffMember, TEAM } from "./support/staff.js"

const PNG = Buffer.from("iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==", "base64")

let shop: Shop, proxy: GatewayProxy, owner: StaffMember, support: StaffMember

before(async () => {
    shop = await Shop.start({ serve: false, nodeConfig: ["sales-max = 50"] })
    proxy = await GatewayProxy.start(shop.cluster.adminUrl)
    const holdfast = { admin_url: proxy.url, api_url: proxy.url }
    shop.configure({ ...ROLES, owner: { addresses: [OWNER] }, time_zone: "Europe/Berlin", holdfast })
    await shop.service.start()
    owner = await StaffMember.signIn(shop, OWNER)
    support = await StaffMember.signIn(shop, TEAM.support)
})

after(async () => {
    proxy?.stop()
    await shop?.stop()
})

const saleOf = (sale: string) => shop.admin.call("getSale", { path: { sale }, query: { consistency: "strong" } })
const stockOf = async (id: string) => (await saleOf(id)).offers.map(offer => [offer.title, offer.available, offer.unit_price])
const { formAt, fill, press, publish } = ownerSteps(() => owner)

function figuresOf(id: string): Promise<string> {
    return until("the figures", async () => {
        const { text } = await owner.open(pathOf(id))
        return text.includes("Sold Held Left") && text
    })
}

test("a form that is sent twice creates one hidden draft and one mail, and its texts stay text", async () => {
    const title = `<b>"Läufer" & 'Co'</b>`, description = "=1+1\n</textarea><script>x</script>"
    const form = { ...await formAt("/staff/new-drop"), ...DROP, title, description, picture: new Blob([PNG]) }
    const pages = await Promise.all([owner.open("/staff/new-drop", form), owner.open("/staff/new-drop", form)])
    const id = idOf(pages[0])
    assert.equal(idOf(pages[1]), id)
    assert.deepEqual(await stockOf(id), [["S", 10, 12900], ["M", 20, 12900]])
    assert.equal((await saleOf(id)).closes_at, "2099-07-01T16:00:00.000Z")
    assert.equal((await fetch(`${shop.cluster.url}/v1/sales/${id}`)).status, 404)
    const shown = await formAt(`${pathOf(id)}/edit`), picture = await fetch(shown.picture_url!)
    assert.deepEqual([shown.title, shown.description], [title, description])
    assert.deepEqual([picture.headers.get("content-type"), Buffer.from(await picture.arrayBuffer())], ["image/png", PNG])
    await shop.idle()
    const mails = shop.mail.to(STAFF, "change")
    assert.deepEqual(mails.map(mail => mail.subject), [`Created the draft: ${title}`])
    assert.match(mails[0]!.text, /^owner@shop.example made .*S: 10 at 129.00 EUR/s)
    for (const markup of [pages[0].markup, (await owner.open("/staff/drops")).markup, String(mails[0]!.parsed.html)]) {
        assert.doesNotMatch(markup, /<b>"|<script>x/)
    }
})

test("each mistake is named beside its field, and nothing that was entered is lost", async () => {
    const valid = { ...DROP, pasted: "", size0: "S", units0: "5", price0: "9,50", description: "Two\r\nlines" }
    const count = async () => (await shop.admin.call("listSkus")).items.length, skus = await count()
    const cases: Record<string, string>[] = [
        { title: "" }, { title: "ü".repeat(61) }, { description: "x".repeat(1001) }, { currency: "Euro" }, { limit: "0" },
        { price0: "1,290" }, { price0: "-5" }, { price0: "9.50", currency: "JPY" }, { units0: "1.000" }, { size0: "" },
        { size1: "s", units1: "1", price1: "1" }, { closes_at: "2020-01-01T10:00" }, { closes_at: "2099-02-30T10:00" },
        { opens_at: "2099-03-29T02:30" }, { closes_at: DROP.closes_at, opens_at: "2099-08-01T10:00" }, { pay_minutes: "0" },
        { draws_at: "", allocation: "draw" }, { draws_at: "2099-07-02T10:00", allocation: "draw" },
        { pasted: "M,5,9,50" }, { pasted: "M\t5" }, { pasted: "M;1;1\r\n".repeat(64) },
    ]
    for (const mistake of cases) {
        const page = await fill("/staff/new-drop", { ...valid, ...mistake, picture: new Blob([PNG]) }), shown = page.forms[1]!
        assert.deepEqual([page.status, mistakesOf(page)], [400, [Object.keys(mistake)[0]]], JSON.stringify(mistake))
        assert.deepEqual({ ...shown, ...valid, ...mistake }, shown)
        assert.match(shown.picture_url!, /\.png$/)
    }
    for (const content of [["<svg onload='x'/>"], [], [PNG, Buffer.alloc(1_000_000)]]) {
        assert.deepEqual(mistakesOf(await fill("/staff/new-drop", { ...valid, picture: new Blob(content) })), ["picture"])
    }
    assert.equal(await count(), skus)
})

test("rows from spreadsheets give the same sizes", async () => {
    for (const pasted of ["42,5\t7\t89,90 €\r\n\t\t\r\n", "\ufeffPrice\tSKU\tSize\tStock\n€89.90\tA1\t42,5\t7",
        "Größe;Menge;Preis\r42,5;7;89,9 EUR", "42,5, 7, 89,90"]) {
        assert.deepEqual(await stockOf(idOf(await fill("/staff/new-drop", { ...DROP, pasted }))), [["42,5", 7, 8990]], pasted)
    }
})

test("the form and holdfast agree on the decimals of every currency", async () => {
    const sale = await shop.createSale({ draft: true })
    for (const currency of Intl.supportedValuesOf("currency")) {
        const isCurrent = await shop.admin.call("patchSale", { path: { sale }, body: { currency } }).catch(() => false)
        if (isCurrent) assert.equal(decimalsOf(currency), (await saleOf(sale)).currency_decimals ?? 2, currency)
        else assert.deepEqual(mistakesOf(await fill(`${pathOf(sale)}/edit`, { currency, price0: "1", price1: "1" })), ["currency"])
    }
})

test("a save that is killed at any step can be repeated, and cannot be published until then", async () => {
    for (const step of ['"title":"M"', '"delta":10', '"offers"', '"description"']) {
        const title = `Killed ${step}`, form = { ...await formAt("/staff/new-drop"), ...DROP, title, description: "Whole" }
        const killed = new Signal()
        const unhook = proxy.hook(async (when, body) => {
            if (when === "after" && body.includes(step)) await shop.service.kill().then(() => killed.fire())
        })
        await assert.rejects(owner.open("/staff/new-drop", form))
        await killed.fired
        unhook()
        await shop.service.start()
        const partial = (await shop.admin.call("listSales")).items.find(sale => sale.title === title)
        if (partial) assert.match((await press(partial.id, "publish")).text, /Saving was interrupted/)
        const page = await owner.open("/staff/new-drop", form)
        assert.match(page.text, /Whole/)
        assert.deepEqual(await stockOf(idOf(page)), [["S", 10, 12900], ["M", 20, 12900]])
        assert.equal((await press(idOf(page), "publish")).status, 200)
    }
})

test("a stale form changes nothing, and a repeated one acts once", async () => {
    const id = idOf(await fill("/staff/new-drop", DROP)), edit = `${pathOf(id)}/edit`
    const staleEdit = await formAt(edit), stalePublish = (await owner.open(pathOf(id))).form("publish")
    await fill(edit, { units0: "4", size1: "L" })
    assert.equal((await shop.admin.call("getSku", { path: { sku: staleEdit.sku1! } })).received, 0)
    assert.equal((await owner.open(pathOf(id), stalePublish)).status, 409)
    assert.match((await owner.open(edit, staleEdit)).text, /would set: S: 10 at 129.00 EUR; M: 20 at 129.00 EUR; L: removed/)
    const running = await press(id, "publish"), units = { ...running.form("units"), sku: staleEdit.sku0!, units: "3" }
    await Promise.all([owner.open(pathOf(id), units), owner.open(pathOf(id), units)])
    assert.deepEqual(mistakesOf(await owner.open(pathOf(id), { ...units, units: "8", remove: "on" })), ["units"])
    assert.deepEqual(mistakesOf(await owner.open(edit, staleEdit)), ["units0"])
    assert.deepEqual(mistakesOf(await fill(edit, { opens_at: "2020-01-01T10:00" })), ["opens_at"])
    const asked = await fill(edit, { size0: "Boot", units0: "99", price0: "99", size2: "XL", units2: "1", price2: "5" })
    await owner.open(edit, confirmed(asked))
    assert.deepEqual(await stockOf(id), [["S", 7, 9900], ["L", 20, 12900], ["XL", 1, 500]])
    const staleResume = (await owner.open(pathOf(id), running.form("pause"))).form("resume")
    await press(id, "resume")
    await press(id, "pause")
    assert.equal((await owner.open(pathOf(id), staleResume)).status, 409)
    assert.equal((await saleOf(id)).phase, "paused")
})

test("editing or copying a sale of the CLI keeps what the form does not show", async () => {
    const options = { strikes_max: 3, orders_per_user_max: 2, figures_hidden: true, late_payment: "refund" } as const
    const id = await shop.createSale({ id: "A/b ü?", ...options, payment_timeout_ms: 90_500, eligibility_required: true })
    await shop.admin.call("patchOffer", { path: { sale: id, sku: `${id}-42` }, body: { units_per_order_max: 2 } })
    await shop.admin.call("patchSalePage", { path: { sale: id }, body: { accent: "#123456" } })
    const original = await saleOf(id)
    await fill(`${pathOf(id)}/edit`, { title: "Renamed" })
    const asked = await fill(`/staff/new-drop?copy=${encodeURIComponent(id)}`,
        { closes_at: DROP.closes_at, description: "New", size1: "Boot" })
    const copy = await saleOf(idOf(await owner.open("/staff/new-drop", confirmed(asked))))
    const edited = await saleOf(id), { version, changed_at, changed_by } = edited
    assert.deepEqual(edited, { ...original, title: "Renamed", version, changed_at, changed_by })
    assert.deepEqual({ ...copy, ...options }, copy)
    assert.equal(copy.offers[0]!.units_per_order_max, 2)
    assert.notEqual(copy.offers[0]!.sku, original.offers[0]!.sku)
    const pages = await Promise.all([id, copy.id].map(sale => shop.admin.call("getSalePage", { path: { sale } })))
    assert.deepEqual(pages.map(page => [page.accent, page.description]), [["#123456", undefined], ["#123456", "New"]])
})

test("no other role can see or do any of it, and an old sign-in can only pause", async () => {
    const id = await publish(), page = await owner.open(pathOf(id))
    const forms = {
        "/staff/new-drop": { ...await formAt("/staff/new-drop"), ...DROP }, [pathOf(id)]: page.form("close"),
        [`${pathOf(id)}/edit`]: { ...await formAt(`${pathOf(id)}/edit`), price0: "100" },
        "/staff/shop": { ...await formAt("/staff/shop"), terms_url: "halden.example/terms" },
    }
    for (const address of Object.values(TEAM)) {
        const other = await StaffMember.signIn(shop, address), token = await other.token()
        assert.equal((await other.open("/staff/drops")).status, 403)
        assert.equal((await other.open(`/staff/preview/${id}`)).status, 403)
        for (const [path, form] of Object.entries(forms)) {
            assert.match((await other.open(path)).text, /needs the role owner/)
            assert.match((await other.open(path, { ...form, token })).text, /needs the role owner/)
        }
    }
    await owner.age(16)
    const { version } = await saleOf(id), links = shop.mail.to(OWNER, "sign-in").length
    for (const [path, form] of Object.entries(forms)) assert.match((await owner.open(path, form)).text, /needs a sign-in/, path)
    assert.equal((await saleOf(id)).version, version)
    assert.match((await press(id, "pause")).text, /is paused/)
    const refused = await owner.open("/staff/shop", forms["/staff/shop"])
    await owner.follow(tokenIn(await shop.mail.waitFor(OWNER, "sign-in", links)))
    await owner.open("/staff/shop", refused.forms[1])
    assert.equal((await shop.admin.call("getPage")).terms_url, "https://halden.example/terms")
    assert.deepEqual(mistakesOf(await fill("/staff/shop", { accent: "red", help_url: "javascript:x" })), ["accent", "help_url"])
})

test("a draw announces a round after its entries end, accepts only that round, and can be made late", async () => {
    assert.match(drawSourceFor("2020-07-22T15:17:31Z"), /\/4$/)
    const sale = await publish({ allocation: "draw", draws_at: "2099-06-01T18:00", limit: "2" })
    const { round, appearsAt } = beaconOf((await saleOf(sale)).draw_source)!, signed = await signRound(round), { randomness } = signed
    assert.equal(appearsAt.toISOString(), "2099-06-01T16:01:00.000Z")
    const buyer = await shop.signIn(sale)
    await buyer.holdfast.call("enterLine", { path: { sale }, body: { sku: (await saleOf(sale)).offers[0]!.sku, quantity: 1 } })
    assert.deepEqual(mistakesOf(await fill(`${pathOf(sale)}/edit`, { limit: "1" })), ["limit"])
    assert.match((await press(sale, "close")).text, /The draw must be made first/)
    await shop.endEntries(sale)
    await shop.letClose(sale)
    assert.deepEqual(mistakesOf(await fill(`${pathOf(sale)}/edit`, { closes_at: DROP.closes_at, limit: "1" })), ["limit"])
    await until("the link", async () => /not made.*Continue with a later closing time/.test((await owner.open(pathOf(sale))).text))
    await fill(`${pathOf(sale)}/edit`, { closes_at: DROP.closes_at })
    for (const value of [randomness, JSON.stringify(await signRound(round + 1))]) {
        assert.deepEqual(mistakesOf(await press(sale, "draw", { value })), ["value"])
    }
    await press(sale, "draw", { value: JSON.stringify(signed) })
    assert.equal((await shop.admin.call("getDraw", { path: { sale } })).value, randomness)
    await shop.mail.waitFor(buyer.email, "turn")
})

test("a draw makes itself once the beacon is back, and until then the owner is told", async () => {
    const path = { sale: await publish({ allocation: "draw", draws_at: "2099-06-01T18:00" }) }
    const draws_at = new Date(Date.now() - 600_000).toISOString(), draw_source = drawSourceFor(draws_at)
    shop.beacon.fault = response => response.writeHead(500).end()
    await shop.admin.call("patchSale", { path, body: { draws_at, draw_source } })
    await until("the reminder", () => shop.mail.to(OWNER, "draw-reminder").some(mail => mail.text.includes(path.sale)))
    assert.match((await owner.open("/staff/drops")).text, /draw overdue/)
    shop.beacon.fault = undefined
    const value = await until("the draw", async () => (await shop.admin.call("getDraw", { path })).value)
    assert.equal(value, (await signRound(beaconOf(draw_source)!.round)).randomness)
})

test("a draw that becomes a first-come drop loses its long time to pay", async () => {
    const sale = await publish({ allocation: "draw", draws_at: "2099-06-01T18:00" })
    await fill(`${pathOf(sale)}/edit`, { allocation: "first_come" })
    const { allocation, line_payment_timeout_ms } = await saleOf(sale)
    assert.deepEqual([allocation, line_payment_timeout_ms], ["first_come", 0])
})

test("a rehearsal from the CLI cannot be called off, because it can become the real sale", async () => {
    const path = pathOf(await shop.createSale({ rehearsal: true })), form = (await owner.open(path)).form("pause")
    for (const action of ["end", "call-off"]) assert.equal((await owner.open(path, { ...form, action })).status, 409)
})

test("units stay shipped through size changes and a call-off, and a second call-off can include them", async () => {
    const sale = await shop.createSale({ units: 5 })
    let { order } = await shop.buy(sale, { 42: 3 })
    await (await StaffMember.signIn(shop, TEAM.warehouse)).act(order, "ship")
    for (let changes = 0; changes < 2; changes++) {
        await support.act(order, "size", { from: `${sale}-42`, to: `${sale}-43`, restock: "off" })
        order = (await shop.getOrder(order)).replaced_by!
    }
    await press(sale, "call-off", { confirmation: "Halden Runner" })
    await shop.idle()
    assert.equal((await shop.getOrder(order)).status, "paid")
    assert.deepEqual((await saleOf(sale)).offers.map(offer => offer.available), [2, 3])
    const page = await until("the form", () => owner.open(pathOf(sale)).then(page => page.text.includes("not covered") && page))
    await owner.open(pathOf(sale), { ...page.form("call-off"), confirmation: "Halden Runner", shipped: "on" })
    await shop.assertBalanced()
    assert.match(await figuresOf(sale), /^(?!.*not covered).*Revenue €0.00/)
})

test("support changes a size once, and a drop's figures count only its own orders", async () => {
    const sale = await shop.createSale({ prices: { 42: 12_000, 43: 12_000, 44: 15_000 }, units: 10 })
    const other = await shop.createSale({ prices: {}, offers: [{ sku: `${sale}-42`, unit_price: 0 }] })
    await shop.admin.placeOrder({ sale_id: other, user_id: "other", lines: [{ sku: `${sale}-42`, quantity: 3 }] })
    const { order, email } = await shop.buy(sale, { 42: 2 })
    await shop.order(await shop.signIn(sale), { 44: 1 })
    const form = { ...(await support.order(order)).form("size"), from: `${sale}-42`, to: `${sale}-43` }
    assert.match((await support.order(order, { ...form, to: `${sale}-44` })).text, /costs more/)
    for (const time of ["first", "second"]) assert.match((await support.order(order, form)).text, /The size was changed/, time)
    assert.match((await shop.mail.waitFor(email, "exchanged")).text, /1 × .*size 43/)
    await support.act((await shop.getOrder(order)).replaced_by!, "refund-part", { amount: "10" })
    const text = await figuresOf(sale)
    assert.match(text, /size 42 1 0 6 Runner, size 43 1 0 9 Runner, size 44 0 1 9 Total 2 1 24 /)
    assert.match(text, /Payments €240.00 Refunds recorded €10.00 Revenue €230.00.*Price €120.00, €150.00/)
    const copy = await fill(`/staff/new-drop?copy=${sale}`, { closes_at: DROP.closes_at })
    assert.deepEqual(mistakesOf(copy), ["units0", "units1", "units2"])
})

test("a call-off survives a kill, refunds everybody once, tells those who wait, and returns a late payment", async () => {
    const sale = await shop.createSale({ units: 5, pending_payment_timeout_ms: 3600_000 })
    const [plain, exchanged, shipped] = [await shop.buy(sale), await shop.buy(sale), await shop.buy(sale)]
    const unpaid = await shop.reachCheckout(sale), late = await shop.reachCheckout(sale), waiting = await shop.signIn(sale)
    late.checkout.pay({ method: "sepa_debit" })
    await support.act(exchanged.order, "size", { from: `${sale}-42`, to: `${sale}-43` })
    await waiting.holdfast.call("enterLine", { path: { sale }, body: { sku: `${sale}-42`, quantity: 2 } })
    await (await StaffMember.signIn(shop, TEAM.warehouse)).act(shipped.order, "ship")
    await shop.idle()
    assert.deepEqual(mistakesOf(await press(sale, "call-off", { confirmation: "Runner" })), ["confirmation"])

    const reached = new Signal(), released = new Signal()
    const unhook = proxy.hook(async (when, body) => {
        if (when !== "after" || !body.includes("called off")) return
        reached.fire()
        await released.fired
    })
    const form = { ...(await owner.open(pathOf(sale))).form("call-off"), confirmation: "halden runner", message: "<i>Fire</i>" }
    assert.equal((await shop.fetch(pathOf(sale), form, owner.headers)).status, 303)
    await reached.fired
    assert.match(await (await shop.fetch(pathOf(sale), undefined, owner.headers)).text(), /\d of \d orders are done/)
    await shop.service.kill()
    unhook()
    released.fire()
    await shop.service.start()
    await shop.idle()
    late.checkout.succeed()
    await shop.assertBalanced()

    assert.deepEqual([plain, exchanged, shipped, late].map(({ checkout }) => checkout.paymentMade().refunds.length), [1, 1, 0, 1])
    assert.equal((await shop.getOrder(unpaid.order)).status, "cancelled")
    const notices = [plain, exchanged, unpaid, late, waiting, shipped].map(({ email }) => shop.mail.to(email, "called-off"))
    assert.deepEqual(notices.map(mails => new Set(mails.map(mail => mail.messageId)).size), [1, 1, 1, 1, 1, 0])
    assert.match(String(notices[0]![0]!.parsed.html), /&#60;i&#62;Fire/)
    assert.match(await figuresOf(sale), /called off .*Total 1 0 9 .*Payments €480.00 Refunds recorded €360.00 Revenue €120.00/)
})

test("an expired order that is paid after the call-off is refunded, and gets no receipt", async () => {
    const sale = await shop.createSale({ payment_timeout_ms: 1 }), buyer = await shop.signIn(sale), order = await shop.order(buyer)
    await shop.mail.waitFor(buyer.email, "expired")
    await press(sale, "call-off", { confirmation: "Halden Runner" })
    const payment = { type: "payment.succeeded", payment_id: "late", order_id: order, amount: 12_000, currency: "EUR" }
    assert.equal((await shop.admin.reportPayment(payment, shop.cluster.secret("payment-webhook"))).outcome, "paid")
    await shop.idle()
    assert.equal((await shop.getOrder(order)).status, "refunded")
    assert.deepEqual(shop.mail.to(buyer.email).map(mail => mail.kind), ["sign-in", "expired", "called-off"])
    assert.match(await figuresOf(sale), /not paid through this service: 1/)
})

test("a second call-off leaves a cancelled refund to support, also if the buyer was erased", async () => {
    const sale = await shop.createSale(), { order, checkout } = await shop.buy(sale), payment = checkout.paymentMade()
    const confirmation = "Halden Runner"
    await press(sale, "call-off", { confirmation })
    await shop.idle()
    await eraseRefundReasons(shop, order)
    payment.cancelRefund(payment.refunds[0]!)
    await shop.idle()
    const { token, seen } = await formAt(`${pathOf(sale)}/edit`)
    const page = await owner.open(pathOf(sale), { token: token!, seen: seen!, action: "call-off", confirmation })
    await shop.idle()
    assert.deepEqual([page.status, payment.refunds.length], [200, 1])
    await support.act(order, "refund-all", { restock: "off" })
})

test("rereading a refunded payment reports nothing, which would bring an old order back into memory", async t => {
    const { order, checkout } = await shop.buy(await shop.createSale())
    let reports = 0
    t.after(proxy.hook((_, body) => Promise.resolve(void (reports += Number(body.includes("payment.refunded"))))))
    await shop.admin.call("refundOrder", { path: { order }, body: { restock: true } })
    await shop.assertBalanced()
    assert.ok(reports > 0)
    reports = 0
    const due = await shop.query("UPDATE checkout.jobs SET due_at = now() WHERE key = $1 RETURNING key", checkout.id)
    await shop.idle()
    assert.deepEqual([due.length, reports], [1, 0])
})

test("a form outlasts the sign-in, and the link of staff goes before those of buyers", async () => {
    const form = { ...await formAt("/staff/new-drop"), ...DROP }
    await owner.age(12 * 60)
    assert.match((await owner.open("/staff/new-drop", form)).text, /Sign in again/)
    owner = await StaffMember.signIn(shop, OWNER)
    assert.match((await owner.open("/staff/new-drop", form)).text, /The drop was saved/)
    assert.deepEqual(await shop.query(`
        SELECT DISTINCT priority, sale_id IS NULL AS staff FROM checkout.jobs JOIN checkout.links ON key = 'sign-in ' || id
        ORDER BY priority`), [{ priority: 0, staff: true }, { priority: 1, staff: false }])
})

test("the owner learns in time that holdfast has little room for further drops", async () => {
    const isWarned = async () => /nearly full \(sales\S*: 40 of 50/.test((await owner.open("/staff/drops")).text)
    for (let sales = (await shop.admin.call("listSales")).items.length; sales < 40; sales++) await shop.createSale()
    await until("the warning", isWarned)
})
