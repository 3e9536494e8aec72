// "Sell the leftovers": no unit is on sale twice, whatever fails or is paid late.
import assert from "node:assert/strict"
import { after, before, test } from "node:test"
import { leftoversId } from "../../src/drops/drops.js"
import { type Buyer, Shop, Signal, until } from "../support/index.js"
import { confirmed, DROP, idOf, mistakesOf, NEW_DROP, OWNER, ownerSteps, pathOf } from "../support/owner.js"
import { GatewayProxy } from "../support/proxy.js"
import { cancel, untilLate } from "../support/purchases.js"
import { StaffMember } from "../support/staff.js"

let shop: Shop, proxy: GatewayProxy, owner: StaffMember
const { formAt, fill, press, publish } = ownerSteps(() => owner)

before(async () => {
    shop = await Shop.start({ serve: false })
    proxy = await GatewayProxy.start(shop.cluster.adminUrl)
    shop.configure({ owner: { addresses: [OWNER] }, support: { addresses: [OWNER] }, holdfast: { admin_url: proxy.url } })
    await shop.service.start()
    owner = await StaffMember.signIn(shop, OWNER)
})

after(async () => {
    proxy?.stop()
    await shop?.stop()
})

const saleOf = (sale: string) => shop.admin.call("getSale", { path: { sale }, query: { consistency: "strong" } })
const availableIn = async (sale: string) => (await saleOf(sale)).offers.map(offer => offer.available)
const actionsOf = async (sale: string) => (await owner.open(pathOf(sale))).forms.flatMap(form => form.action ?? [])

async function order({ holdfast, sale }: Buyer, quantity = 1): Promise<string> {
    const { sku } = (await saleOf(sale)).offers[0]!
    return (await holdfast.placeOrder({ sale_id: sale, lines: [{ sku, quantity }] })).order_id
}

async function publishLeftovers(original: string): Promise<string> {
    const id = idOf(await press(original, "leftovers"))
    assert.match((await press(id, "publish")).text, /is published/)
    return id
}

test("of four parkas, the two drops together sell four, including one that an old order releases", async () => {
    const original = await publish({ pasted: "M\t4\t249\tPK-M", description: "Warm", limit: "" })
    const [early, hesitant] = [await shop.signIn(original), await shop.signIn(original)]
    await order(early, 2)
    const checkout = await shop.startPayment(early), unpaid = await order(hesitant)
    const id = await publishLeftovers(original)
    checkout.pay()
    await shop.idle()
    await assert.rejects(order(hesitant), { code: "SALE_CLOSED" })
    const form = (await owner.open(`${pathOf(id)}/edit`)).forms[1]!
    assert.deepEqual([form.title, form.description, form.price0, form.article0, form.units0], ["Runner", "Warm", "249.00", "PK-M", "2"])

    const buyer = await shop.signIn(id)
    await assert.rejects(order(buyer, 2), { code: "SOLD_OUT" })
    await cancel(shop, unpaid)
    await order(buyer, 2)
    const second = await shop.startPayment(buyer)
    second.pay()
    await assert.rejects(order(buyer), { code: "SOLD_OUT" })
    await shop.assertBalanced()
    assert.equal((await saleOf(id)).offers[0]!.sold, 4)
    assert.deepEqual(await actionsOf(original), ["articles", "call-off"])
})

test("the last unit goes to a late payment or to a new buyer, whichever comes first", async () => {
    const original = await shop.createSale({ units: 2, payment_timeout_ms: 1 })
    const orders = await shop.placeOrders(original, ["first", "second"])
    for (const late of orders) await untilLate(shop, late, 0)
    const id = await publishLeftovers(original)
    await fill(`${pathOf(id)}/edit`, { pay_minutes: "15" })
    const pay = async (order_id: string) => (await shop.admin.reportPayment(
        { type: "payment.succeeded", payment_id: order_id, order_id, amount: 12_000, currency: "EUR" },
        shop.cluster.secret("payment-webhook"))).outcome
    const buyer = await shop.signIn(id)
    assert.equal(await pay(orders[0]!), "paid")
    await assert.rejects(order(buyer, 2), { code: "SOLD_OUT" })
    await order(buyer)
    assert.equal(await pay(orders[1]!), "refund_due")
})

test("the original cannot continue, and an old form does not overwrite the new drop", async () => {
    const original = await publish({ members: "on" })
    await shop.letClose(original)
    const oldPage = await owner.open(pathOf(original)), id = idOf(await press(original, "leftovers"))
    await fill(`${pathOf(id)}/edit`, { price0: "99" })
    assert.equal((await owner.open(pathOf(original), oldPage.form("leftovers"))).status, 409)
    const { offers, eligibility_required } = await saleOf(id)
    assert.deepEqual([offers[0]!.unit_price, eligibility_required], [9900, true])
    assert.match((await fill(`${pathOf(original)}/edit`, { closes_at: DROP.closes_at })).text, /has ended/)
    assert.match(oldPage.text, /Continue with a later closing time/)
    assert.doesNotMatch((await owner.open(pathOf(original))).text, /Continue with a later closing time/)
})

test("a discarded draft passes on leftovers, but not units that were only typed", async () => {
    const id = idOf(await press(await publish(), "leftovers")), plain = idOf(await fill("/staff/new-drop", DROP))
    for (const draft of [id, plain]) await press(draft, "discard")
    assert.deepEqual(await availableIn(await publishLeftovers(id)), [10, 20])
    assert.ok(!(await actionsOf(plain)).includes("leftovers"))
})

test("people who have entered a draw come first, unless the drop is called off", async () => {
    const sale = await publish({ allocation: "draw", draws_at: "2099-06-01T18:00" }), buyer = await shop.signIn(sale)
    await buyer.holdfast.call("enterLine", { path: { sale }, body: { sku: (await saleOf(sale)).offers[0]!.sku, quantity: 1 } })
    assert.match((await press(sale, "leftovers")).text, /People have entered the draw/)
    await shop.endEntries(sale)
    await press(sale, "pause")
    await shop.admin.call("makeDraw", { path: { sale }, body: { value: "any" } })
    assert.match((await press(sale, "leftovers")).text, /Resume the drop first/)
    assert.match((await press(sale, "close")).text, /The winners get their orders once/)
    await press(sale, "call-off", { confirmation: DROP.title })
    await shop.idle()
    const id = await publishLeftovers(sale)
    assert.deepEqual([(await saleOf(id)).allocation, await availableIn(id)], ["first_come", [10, 20]])
})

test("exchanges, returns and call-offs of earlier drops change the one stock, and only their own revenue", async () => {
    const first = await shop.createSale({ units: 3 }), [from, to] = [`${first}-42`, `${first}-43`]
    const [exchanged, returned] = [await shop.buy(first), await shop.buy(first)]
    const second = await publishLeftovers(first), buyer = await shop.signIn(second)
    await fill(`${pathOf(second)}/edit`, { price0: "90", price1: "90" })
    await order(buyer)
    const checkout = await shop.startPayment(buyer)
    checkout.pay()
    const third = await publishLeftovers(second)
    const revenueOf = async (id: string) => Number(/Revenue €(\S+)/.exec((await owner.open(pathOf(id))).text)?.[1])
    async function assertFigures(available: number[], revenues: number[]): Promise<void> {
        await shop.idle()
        assert.deepEqual([await availableIn(third), [await revenueOf(first), await revenueOf(second)]], [available, revenues])
    }
    await assertFigures([0, 3], [240, 90])
    await owner.act(exchanged.order, "size", { from, to })
    await owner.act(returned.order, "refund-all", { restock: "on" })
    await assertFigures([2, 2], [120, 90])
    await press(second, "call-off", { confirmation: "Halden Runner" })
    await assertFigures([3, 2], [120, 0])
    await press(first, "call-off", { confirmation: "Halden Runner" })
    await assertFigures([3, 3], [0, 0])
    assert.deepEqual([exchanged.checkout, returned.checkout, checkout].map(paid => paid.paymentMade().balance), [0, 0, 0])
})

test("a rehearsal and an older form of the leftovers do not count units that were sold", async () => {
    const original = await shop.createSale({ units: 4 }), { checkout } = await shop.reachCheckout(original)
    const id = idOf(await press(original, "leftovers")), edit = `${pathOf(id)}/edit`, form = await formAt(edit)
    await owner.open(edit, { ...form, price0: "98" })
    checkout.pay()
    await shop.idle()
    const stale = await owner.open(edit, { ...form, price0: "99" })
    const rehearsal = /rehearsal-[0-9a-f]{16}/.exec((await press(id, "rehearse")).markup)![0]
    assert.deepEqual([mistakesOf(stale), await availableIn(rehearsal)], [[], [3, 4]])
    assert.match(stale.text, /Saving again would set: [^;]*99.00 EUR/)
})

test("a drop and the form of its copy point to the drop that has the units now", async () => {
    const first = idOf(await fill(NEW_DROP, DROP)), copyForm = () => owner.open(`${NEW_DROP}?copy=${first}`)
    assert.doesNotMatch((await copyForm()).text, /leftovers/)
    await press(first, "publish")
    assert.match((await copyForm()).text, /use "Sell the leftovers"/)
    const third = await publishLeftovers(await publishLeftovers(first))
    for (const { markup, text } of [await copyForm(), await owner.open(pathOf(first))]) {
        assert.ok(markup.includes(`${pathOf(third)}">the drop of the leftovers`), text)
        assert.doesNotMatch(text, /Sell the leftovers/)
    }
})

test("a draft whose entries have ended can be published with a later time, and keeps its units", async () => {
    const raffle = { allocation: "draw", draws_at: "2099-06-01T18:00", closes_at: DROP.closes_at }
    for (const id of [idOf(await fill(NEW_DROP, DROP)), idOf(await press(await publish(), "leftovers"))]) {
        await fill(`${pathOf(id)}/edit`, raffle)
        await shop.endEntries(id)
        assert.match((await press(id, "publish")).text, /Edit the drop, and choose a later time/)
        await fill(`${pathOf(id)}/edit`, raffle)
        assert.match((await press(id, "publish")).text, /is published/)
        const { sku } = (await saleOf(id)).offers[0]!
        await shop.admin.call("enterLine", { path: { sale: id }, body: { user_id: "ada", sku, quantity: 1 } })
        assert.deepEqual(await availableIn(id), [10, 20])
    }
})

test("discarding a draft whose entries have ended does not double its units", async () => {
    const plain = idOf(await fill(NEW_DROP, DROP)), leftovers = idOf(await press(await publish(), "leftovers"))
    for (const id of [leftovers, plain]) {
        await fill(`${pathOf(id)}/edit`, { allocation: "draw", draws_at: "2099-06-01T18:00", closes_at: DROP.closes_at })
        await shop.endEntries(id)
        await press(id, "discard")
    }
    assert.deepEqual(await availableIn(await publishLeftovers(leftovers)), [10, 20])
    const copy = await fill(`${NEW_DROP}?copy=${plain}`, { draws_at: "2099-06-01T18:00", closes_at: DROP.closes_at })
    assert.deepEqual(await availableIn(idOf(copy)), [10, 20])
})

test("the pages of the leftovers show a unit that the earlier drop holds, and then has sold", async () => {
    const original = await publish({ title: "Hat", pasted: "M\t1\t40" }), buyer = await shop.signIn(original)
    const textOf = async (path: string) => (await owner.open(path)).text
    await order(buyer)
    assert.match(await textOf(pathOf(original)), /Left now: nothing. Held in unpaid orders: 1 × M./)
    const draft = await press(original, "leftovers"), id = idOf(draft)
    assert.match(draft.text, /Size Units Held Price M 0 1 €40.00 Held in unpaid orders: 1 × M. [^×]*earlier drops[^×]*Do not add/)
    assert.match(await textOf("/staff/drops"), / Hat draft [^×]*? 0 units · 1 held /)
    const { text } = await press(id, "publish")
    assert.match(text, /Total 0 1 0 Held units are in unpaid orders, including those of other drops/)
    assert.match(text, /Add or remove units Held in unpaid orders: 1 × M./)
    const checkout = await shop.startPayment(buyer)
    checkout.pay()
    await shop.idle()
    assert.match(await textOf(pathOf(id)), /Total 0 0 0 .* Add or remove units Sold: 1 × M. [^×]*Do not add/)
})

test("a call-off names the drop that would sell its units, and pauses it first on request", async () => {
    for (const [choice, phase] of [[{}, "open"], [{ pause: "on" }, "paused"]] as const) {
        const original = await shop.createSale({ units: 1 })
        await shop.buy(original)
        assert.doesNotMatch((await owner.open(pathOf(original))).text, /same stock: /)
        const id = idOf(await press(original, "leftovers"))
        const beside = await owner.open(pathOf(original))
        assert.ok(beside.text.includes(`same stock: Halden Runner (${id}, draft)`) && !beside.markup.includes('name="pause"'))
        await press(id, "publish")
        const { text, markup } = await owner.open(pathOf(original))
        assert.ok(text.includes(`same stock: Halden Runner (${id}, open)`) && markup.includes('name="pause"'), text)
        await press(original, "call-off", { ...choice, confirmation: "Another title" })
        assert.equal((await saleOf(id)).phase, "open")
        await press(original, "call-off", { ...choice, confirmation: "Halden Runner" })
        await shop.idle()
        assert.deepEqual([(await saleOf(id)).phase, await availableIn(id)], [phase, [1, 1]])
        assert.equal((await owner.open(pathOf(id))).text.includes("Paused the drop"), phase === "paused")
    }
})

test("a call-off also finds a sale of holdfastctl that has the same stock", async () => {
    const sale = await shop.createSale(), unrelated = await shop.createSale()
    const outlet = await shop.createSale({ prices: {}, offers: [{ sku: `${sale}-43`, unit_price: 1 }] })
    await press(sale, "call-off", { pause: "on", confirmation: "Halden Runner" })
    assert.deepEqual([(await saleOf(outlet)).phase, (await saleOf(unrelated)).phase], ["paused", "open"])
})

test("the old link leads on to the leftovers that are on sale, and otherwise to the shop", async () => {
    const homeOf = async (sale: string) => (await shop.admin.call("getSalePage", { path: { sale } })).home_url ?? ""
    const first = await publish(), second = idOf(await press(first, "leftovers"))
    const follow = async () => shop.fetch(await homeOf(first))
    const signInPage = async () => (await shop.fetch(`/sign-in?sale=${first}&lang=de`)).text()
    assert.match(await (await follow()).text(), /There is no drop at the moment/)
    assert.doesNotMatch(await signInPage(), new RegExp(second))
    await shop.admin.call("patchPage", { body: { home_url: "https://halden.example/" } })
    await press(second, "discard")
    const third = await publishLeftovers(second), target = `${shop.cluster.url}/s/${third}`
    await until("the cached sales to be renewed", async () => (await follow()).headers.get("location") === target)
    assert.ok((await signInPage()).includes(`<a href="${target}">Zum Verkauf der restlichen Stücke</a>`))
    const copy = await fill(`${NEW_DROP}?copy=${first}`, { closes_at: DROP.closes_at })
    const copied = idOf(await owner.open(NEW_DROP, confirmed(copy)))
    for (const id of [third, copied]) assert.equal(await homeOf(id), "https://halden.example/")
    await press(third, "close")
    await until("the way to the shop", async () => (await follow()).headers.get("location") === "https://halden.example/")
    assert.equal((await shop.fetch("/leftovers?sale=unknown")).status, 404)

    const custom = await publish()
    await shop.admin.call("patchSalePage", { path: { sale: custom }, body: { home_url: "https://halden.example/hats" } })
    await press(custom, "leftovers")
    assert.equal(await homeOf(custom), "https://halden.example/hats")
})

test("the page of an order and its history have the owner's article numbers", async () => {
    const id = await publish({ pasted: "S\t5\t40\tHAT-S\nM\t5\t40\tHAT-M", limit: "" }), buyer = await shop.signIn(id)
    const [from, to] = (await saleOf(id)).offers.map(offer => offer.sku) as [string, string], placed = await order(buyer, 2)
    const checkout = await shop.startPayment(buyer)
    checkout.pay()
    await shop.idle()
    await owner.act(placed, "refund-part", { units0: "1", restock: "off" })
    const { text } = await owner.act(placed, "size", { from, to })
    assert.match(text, /1 × Runner, M HAT-M .* 1 × HAT-S .* 1 × HAT-S to HAT-M /)
    assert.ok(!text.includes(from) && !text.includes(to), text)
})

// It comes last, because the shop can take a minute to become idle after these kills.
test("after a kill at any step, the same form or a new one completes the one draft", async () => {
    const steps = {
        closing: async (_: string, original: string) => (await saleOf(original)).phase === "closed",
        sale: (body: string) => body.includes('"offers"'),
        page: (body: string) => body.includes('"description"'),
    }
    for (const [step, isReached] of Object.entries(steps)) {
        const original = await publish({ title: step, description: "Whole" }), id = leftoversId(original)
        const form = (await owner.open(pathOf(original))).form("leftovers"), killed = new Signal()
        const unhook = proxy.hook(async (when, body) => {
            if (when === "after" && await isReached(body, original)) await shop.service.kill().then(() => killed.fire())
        })
        await assert.rejects(owner.open(pathOf(original), form))
        await killed.fired
        unhook()
        await shop.service.start()
        assert.equal((await saleOf(original)).phase, "closed")
        if (step === "sale") await press(id, "units", { sku: (await saleOf(id)).offers[0]!.sku, units: "1", remove: "on" })
        if (step !== "closing") assert.match((await press(id, "publish")).text, /interrupted. Repeat "Sell the leftovers"/)
        const page = step === "sale" ? await press(original, "leftovers") : await owner.open(pathOf(original), form)
        assert.match(page.text, /Whole/)
        assert.equal((await press(id, "publish")).status, 200)
        assert.deepEqual(await availableIn(id), [step === "sale" ? 9 : 10, 20])
        assert.equal((await shop.admin.call("listSales")).items.filter(sale => sale.title === step).length, 2)
    }
})
