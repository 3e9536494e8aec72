// The staff page, used over HTTP by three people who have one role each. packed.slow.test.ts uses it in Chromium.
import assert from "node:assert/strict"
import { after, before, describe, test } from "node:test"
import { Signal } from "@holdfast/fixture"
import { stringify } from "csv-stringify/sync"
import pg from "pg"
import { type Choices, type Purchase, Shop, until } from "./support/index.js"
import { beforeExpiry, cancel, nearDeadline, recordRefund, untilLate } from "./support/purchases.js"
import { assertAddsUp, ROLES, StaffMember, TEAM } from "./support/staff.js"
import { workbook } from "./support/workbook.js"

const shop = await Shop.start({
    prefix: "/shop",
    config: {
        ...ROLES,
        stripe: {
            countries: ["DE", "AT"], promotion_codes: true,
            delivery: [{ label: "Standard", amounts: { EUR: 490, JPY: 500 } }, { label: "Pickup", amounts: { EUR: 0 } }],
        },
    },
})
after(() => shop.stop())

const support = await StaffMember.signIn(shop, TEAM.support)
const warehouse = await StaffMember.signIn(shop, TEAM.warehouse)
const accounting = await StaffMember.signIn(shop, TEAM.accounting)
const EXCHANGES = { buyer_exchange_until: new Date(Date.now() + 86_400_000).toISOString() }

async function buy(sale: string, choices?: Choices, sizes?: Record<string, number>): Promise<Purchase> {
    const purchase = await shop.reachCheckout(sale, sizes)
    purchase.checkout.pay(choices)
    await shop.mail.waitFor(purchase.email, "receipt")
    return purchase
}

async function exchange({ buyer, order }: Purchase): Promise<string> {
    const lines = [{ sku: `${buyer.sale}-43`, quantity: 1 }]
    return (await buyer.holdfast.call("exchangeOrder", { path: { order }, body: { lines } })).order_id
}

async function list(sale: string, ...columns: string[]): Promise<(string | undefined)[][]> {
    return (await warehouse.download(`/warehouse/${sale}.csv`)).map(row => columns.map(column => row[column]))
}

async function refundsOf({ checkout }: Purchase): Promise<number[]> {
    await shop.idle()
    return checkout.paymentMade().refunds.map(refund => refund.amount)
}

describe("the staff page", { concurrency: true }, () => {
    test("beside a captcha or the sale page, a program without Fetch Metadata gets only the warehouse list", async () => {
        const captcha = { provider: "turnstile", site_key: "site", secret_file: "captcha", verify_url: "http://127.0.0.1:1" }
        const guarded = await shop.sibling({ config: ROLES, files: { captcha: "hush\n" } })
        const { cookie = "" } = (await StaffMember.signIn(guarded, TEAM.warehouse)).headers
        const statuses = async (config: object) => {
            await guarded.service.stop()
            guarded.configure({ ...ROLES, ...config })
            await guarded.service.start()
            const paths = [`/warehouse/${await shop.createSale()}.csv`, "/staff"]
            return Promise.all(paths.map(async path => (await guarded.fetch(path, undefined, { cookie })).status))
        }
        assert.deepEqual(await statuses({ sign_in: { captcha } }), [200, 403])
        assert.deepEqual(await statuses({ url: shop.cluster.url }), [200, 403])
    })

    test("each role can do only its own work, with its own token, and only by navigating", async () => {
        const sale = await shop.createSale(), { order, buyer } = await buy(sale), team = [support, warehouse, accounting]
        const pages = {
            "/staff/orders?q=erika": [200, 200, 403], [`/staff/orders/${order}`]: [200, 200, 403],
            [`/warehouse/${sale}.csv`]: [403, 200, 403], "/staff/accounting.csv": [403, 403, 200],
        }
        for (const [path, statuses] of Object.entries(pages)) {
            assert.deepEqual(await Promise.all(team.map(async member => (await member.open(path)).status)), statuses, path)
            assert.equal((await shop.fetch(path, undefined, { cookie: buyer.cookie })).status, 303)
            const { headers } = team[statuses.indexOf(200)]!
            assert.equal((await shop.fetch(path, undefined, { ...headers, "sec-fetch-dest": "empty" })).status, 403)
        }
        for (const action of ["address", "receipt", "release", "refund-all", "refund-part", "settle", "waive", "ship", "unship"]) {
            for (const member of [accounting, action.endsWith("ship") ? support : warehouse]) {
                assert.match((await member.order(order, { action, token: await member.token() })).text, /needs the role/)
            }
        }
        assert.equal((await support.upload(`order_id,tracking\n${order},AB123`)).status, 403)
        for (const token of ["", await warehouse.token()]) {
            assert.equal((await support.act(order, "refund-all", { token })).status, 403)
        }
        const packing = await warehouse.order(order)
        assert.deepEqual(packing.forms.flatMap(form => form.action ?? []), ["ship"])
        assert.doesNotMatch(packing.text, /EUR|pi_/)
        assert.doesNotMatch((await support.order(order)).text, /History/)
    })

    test("an order is found by a name, a mail address or an ID in any usual spelling", async () => {
        const sale = await shop.createSale(), buyer = await shop.signIn(sale, "j.mo+drop@post.example")
        const order = await shop.order(buyer), checkout = await shop.startPayment(buyer)
        checkout.pay({ name: "Jörg Müller-O'Weiß <b>Иванов</b> 李明" })
        await shop.mail.waitFor(buyer.email, "receipt")
        await shop.admin.call("patchOrder", { path: { order }, body: { reference: "R-4711" } })
        await warehouse.act(order, "ship", { tracking: "1Z 999 AA1, 00340-434, 770123" })
        const [session] = await shop.query("SELECT payment_intent FROM checkout.sessions WHERE order_id = $1", order)
        for (const text of ["müller", "MUELLER, jorg", "o’weiss", "Jo\u0308rg", "иванов", "李", "J.Mo@Post.example",
            "j.mo+", "Jörg <j.mo+other@post.example>", ` ${order}\u200b`, order.toLowerCase().replace(/^0+/, "#"),
            buyer.userId, "R-4711", "1z999aa1", "340434", "00770 123", String(session!.payment_intent)]) {
            assert.deepEqual(await support.search(text), [order], text)
        }
        for (const text of ["", "%", "_", "\\", "'", "\0", "..", "jörg schmidt", "x".repeat(200), "7ZZZZZZZZZZZZ"]) {
            assert.deepEqual(await support.search(text), [], text)
        }
        for (const page of [await support.order(order), await support.open("/staff/orders?q=jorg")]) {
            assert.match(page.text, /<b>Иванов<\/b>/)
        }
        assert.equal((await support.order("nonsense!")).status, 404)
    })

    test("a corrected address reaches the list and the resent receipt, and an old form does not undo it", async () => {
        const sale = await shop.createSale(), { order, email } = await buy(sale), old = await support.order(order)
        const refused = await support.act(order, "address", { line1: "Ring 2", country: "Austria" })
        assert.deepEqual([refused.status, refused.form("address").line1], [400, "Ring 2"])
        const saved = await support.order(order, { ...refused.form("address"), country: "at", name: "=Ottilie" })
        assert.match(saved.text, /Corrected: Name; Address; Country code help@shop.example/)
        assert.equal((await support.order(order, { ...old.form("address"), city: "Bonn" })).status, 409)
        await recordRefund(shop, order, { amount: 100 }) // the payment job reads Stripe's address again
        await Promise.all([1, 2].map(() => support.order(order, old.form("receipt"))))
        await shop.idle()
        assert.deepEqual(await list(sale, "name", "line1", "city", "country", "delivery"),
            [["'=Ottilie", "Ring 2", "Köln", "AT", "Standard"]])
        assert.deepEqual(await support.search("ottilie"), [order])
        assert.deepEqual(shop.mail.to(email, "receipt").map(mail => mail.text.includes("Ring 2")), [false, true])
        assert.equal((await support.order(order)).text.match(/Resent the receipt help@/g)?.length, 1)
    })

    test("support enters the address of a free order and of one that was handed over, and erasure removes it", async () => {
        const sale = await shop.createSale({ prices: { 42: 12_000, 43: 0 }, orders_per_user_max: 2 }), { order } = await buy(sale)
        const friend = await shop.signIn(sale), free = await shop.order(friend, { 43: 1 })
        const given = (await shop.admin.call("exchangeOrder", { path: { order }, body: { user_id: friend.userId } })).order_id
        const file = `order_id,tracking\n${free},QUINCE1\n${given},QUINCE2`
        assert.match((await warehouse.upload(file)).text, /Row 2 .*no address.*Row 3 .*handed over/)
        for (const id of [free, given]) {
            await support.act(id, "address", { name: "Quincey", line1: "Quince Way 1", city: "Ulm", country: "DE" })
        }
        assert.deepEqual(await list(sale, "name", "email", "hold"), Array(2).fill(["Quincey", friend.email, ""]))
        assert.match((await warehouse.upload(file)).text, /Marked as shipped 2/)
        assert.match((await shop.mail.waitFor(friend.email, "shipped", 1)).text, /Quince Way 1/)
        const { stdout, stderr } = await shop.service.run("show", friend.email)
        assert.ok(stdout.includes("Quince Way") && stdout.includes("QUINCE2"), stdout + stderr)

        assert.equal((await shop.service.run("erase", friend.email, "--yes")).status, 0)
        assert.match((await warehouse.upload(file)).text, /Shipped before 2/)
        assert.deepEqual(await shop.query(`SELECT tablename FROM pg_tables WHERE CASE WHEN schemaname = 'checkout'
            THEN query_to_xml(format('TABLE checkout.%I', tablename), true, false, '')::text ~* 'quince' END`), [])
        assert.deepEqual(await list(sale, "name", "hold"), Array(2).fill(["", "already shipped"]))
    })

    test("a refund that is submitted several times is made once", async () => {
        const sale = await shop.createSale(), purchase = await buy(sale, {}, { 42: 3 }), { order } = purchase
        const form = (await support.order(order)).form("refund-part")
        for (const amount of ["", "0", "-5", "1.234", "1,234", "1e2", "five", "364.91"]) {
            assert.equal((await support.order(order, { ...form, amount })).status, 400, amount)
        }
        assert.match((await support.order(order, { ...form, units0: "4", restock: "on" })).text, /Nothing was refunded/)
        const submit = () => support.order(order, { ...form, amount: "19,9", reason: "manual is missing" })
        for (const page of [...await Promise.all([submit(), submit(), submit()]), await submit()]) assert.equal(page.status, 200)
        assert.match((await support.order(order, { ...form, amount: "20" })).text, /The order has just changed/)
        assert.deepEqual(await refundsOf(purchase), [1990])

        await support.act(order, "refund-part", { units0: "1", amount: "100", restock: "on" })
        assert.deepEqual(await refundsOf(purchase), [1990, 10_000])
        assert.deepEqual(await list(sale, "quantity", "hold"), [["2", ""]])
        const { text } = await support.act(order, "refund-all", { restock: "off" })
        assert.deepEqual(await refundsOf(purchase), [1990, 10_000, 24_500])
        assert.deepEqual(text.match(/(?<=Recorded a refund of ).*? help@/g),
            ["19.90 EUR help@", `100.00 EUR, 1 × ${sale}-42, restocked help@`, "245.00 EUR help@"])
        assert.equal((await shop.admin.call("getSku", { path: { sku: `${sale}-42` } })).available, 98)
    })

    test("after an exchange, the new order has the address and the payment of the first", async () => {
        const sale = await shop.createSale(EXCHANGES), purchase = await buy(sale), next = await exchange(purchase)
        assert.deepEqual(await support.search(purchase.order), [next, purchase.order])
        await support.act(next, "address", { city: "Bonn" })
        assert.deepEqual(await list(sale, "order_id", "city"), [[next, "Bonn"]])
        const rows = await accounting.download(`/staff/accounting.csv?sale=${sale}`)
        assert.deepEqual(rows.map(row => [row.order_id, row.goods, row.discount]), [[purchase.order, "120.00", "0.00"]])
        await support.act(next, "refund-all", { restock: "off" })
        assert.deepEqual(await refundsOf(purchase), [12_490])
    })

    test("an order on hold is shipped only after support has released it", async () => {
        const { order, checkout } = await buy(await shop.createSale()), form = (await warehouse.order(order)).form("ship")
        checkout.paymentMade().dispute(1000)
        await until("the hold", async () => (await support.open("/staff/orders?show=held")).orders.includes(order))
        assert.equal((await warehouse.order(order, form)).status, 409)
        assert.equal((await support.act(order, "release", { seen: "an earlier reason" })).status, 409)
        assert.deepEqual((await support.act(order, "release")).text.match(/Released.*?@/g),
            ["Released the hold: the payment is disputed help@"])
        assert.match((await warehouse.order(order, form)).text, /Shipped on/)
    })

    test("shipping mails the buyer once, and ends exchanges and corrections", async () => {
        const sale = await shop.createSale(EXCHANGES), purchase = await buy(sale), { order, email } = purchase
        const address = (await support.order(order)).form("address")
        const form = { ...(await warehouse.order(order)).form("ship"), tracking: "JD0001", carrier: "DHL" }
        for (const page of await Promise.all([1, 2, 3].map(() => warehouse.order(order, form)))) assert.equal(page.status, 200)
        assert.match((await warehouse.act(order, "ship", { tracking: "JD0001", carrier: "UPS" })).text, /No parcel was added/)
        await assert.rejects(exchange(purchase), { code: "EXCHANGE_NOT_ALLOWED" })
        assert.match((await support.order(order, { ...address, city: "Bonn" })).text, /already shipped/)
        await shop.mail.waitFor(email, "shipped")
        const undo = (await warehouse.order(order)).form("unship")
        await warehouse.order(order, undo)
        assert.deepEqual(await list(sale, "hold", "tracking"), [["", ""]])
        await warehouse.act(order, "ship", { tracking: "JD0002" })
        await warehouse.order(order, undo)
        await warehouse.act(order, "ship", { tracking: "JD0003" })
        await shop.idle()
        assert.deepEqual(await list(sale, "hold", "tracking"), [["already shipped", "JD0002, JD0003"]])
        assert.deepEqual(shop.mail.to(email, "shipped").map(mail => /JD000\d/.exec(mail.text)?.[0]).sort(),
            ["JD0001", "JD0002", "JD0003"])
        assert.equal((await support.order(order)).text.match(/lager@shop.example/g)?.length, 4)
    })

    test("an old page neither ships an order that has changed nor removes a colleague's parcel", async () => {
        const sale = await shop.createSale(), { order } = await buy(sale, {}, { 42: 2 }), statuses = []
        for (const [action, change] of [
            ["ship", () => support.act(order, "address", { city: "Bonn" })],
            ["ship", () => support.act(order, "refund-part", { units0: "1", restock: "on" })],
            ["ship", () => warehouse.act(order, "ship", { tracking: "NEW1" })],
            ["unship", () => warehouse.act(order, "ship", { tracking: "NEW2" })],
        ] as const) {
            const old = (await warehouse.order(order)).form(action)
            await change()
            statuses.push((await warehouse.order(order, { ...old, tracking: "OLD1" })).status)
        }
        assert.deepEqual(statuses, [409, 409, 409, 409])
        assert.deepEqual(await list(sale, "tracking"), [["NEW1, NEW2"]])
    })

    test("the filled-in warehouse list ships its good rows once, and names the others", async () => {
        const sale = await shop.createSale(EXCHANGES), good = await buy(sale, {}, { 42: 1, 43: 1 })
        const others = (await Promise.all([1, 2, 3, 4, 5].map(() => buy(sale)))).sort((a, b) => a.order < b.order ? -1 : 1)
        const numbers = ["00340001", "00340001", "AB02", "AB03", "AB04", "AB04", ""]
        const rows = (await warehouse.download(`/warehouse/${sale}.csv`))
            .map((row, index) => ({ ...row, tracking: numbers[index] }))
        const file = stringify([...rows, { order_id: "1ZZZZZZZZZZ00", tracking: "AB05" }], { header: true, delimiter: ";" })
        const next = await exchange(others[0]!)
        await recordRefund(shop, others[1]!.order)
        const reports = (await Promise.all([warehouse.upload(file), warehouse.upload(file)])).map(page => page.text).sort()
        assert.match(reports[0]!, /Marked as shipped 0 Shipped before 1 Without a tracking number 1 Refused 5/)
        assert.match(reports[1]!, new RegExp(`Marked as shipped 1 .*Row 4 .*replaced by ${next}.*Row 5 .*refund.*`
            + "Row 6 .*Row 7 has the same.*Row 7 .*Row 6 has the same.*Row 9 .*no such order"))
        assert.match((await warehouse.upload(file.replaceAll(";00340001", ";340001"))).text, /Shipped before 1/)
        assert.match((await warehouse.upload(file.replaceAll(";00340001", ";AB09"))).text, /Row 2 .*a different number/)
        assert.match((await warehouse.upload("")).text, /No order was changed. The file needs/)
        assert.match((await warehouse.open("/staff/tracking/lost")).text, /Upload the same file again/)
        const strayCell = workbook([["order", "tracking"]], `<row r="1048576"><c r="XFD1048576"><v>1</v></c></row>`)
        assert.match((await warehouse.upload(strayCell)).text, /No order was changed. The file has too many cells/)
        assert.equal((await warehouse.upload("x".repeat(5 << 20))).status, 413)
        await shop.idle()
        assert.deepEqual([good, ...others].map(({ email }) => shop.mail.to(email, "shipped").length), [1, 0, 0, 0, 0, 0])
    })

    test("a row is refused if its order has lost units or moved since the list was downloaded", async () => {
        const sale = await shop.createSale({ units: 2 })
        const [reduced, moved] = [await buy(sale, {}, { 42: 1, 43: 2 }), await buy(sale)]
        const filledIn = async () => stringify((await warehouse.download(`/warehouse/${sale}.csv`))
            .filter(row => [reduced.order, moved.order].includes(row.order_id!))
            .map(row => ({ ...row, tracking: `P1${row.order_id}` })), { header: true })
        const old = await filledIn()
        await support.act(reduced.order, "refund-part", { units1: "1", restock: "on" })
        await buy(sale, {}, { 43: 1 })
        await support.act(moved.order, "address", { city: "Bonn" })

        assert.match((await warehouse.upload(old)).text, /Marked as shipped 0 .*Refused 2 .*Row 2 .*have changed.*Row 4 .*have changed/)
        assert.match((await warehouse.upload(`order_id,tracking\n${reduced.order},AB12`)).text, /Refused 1 .*were refunded/)
        assert.match((await warehouse.upload(await filledIn())).text, /Marked as shipped 2 .*Refused 0/)
    })

    test("buyers with the same delivery address in a sale are flagged", async () => {
        const sale = await shop.createSale()
        const first = await buy(sale, { name: "Rex", line1: "Mühlenstraße 12a" })
        const second = await buy(sale, { name: "R. Ex", line1: "MUEHLEN STR.", line2: "12 A", city: "Cologne" })
        await Promise.all([buy(sale, { line1: "Mühlenstraße 1/2a" }),
            buy(await shop.createSale(), { line1: "Mühlenstraße 12a" })])
        // The addresses of earlier releases have no keys.
        await shop.query("UPDATE checkout.addresses SET name_key = NULL, place_key = NULL WHERE user_id = $1", first.buyer.userId)
        assert.deepEqual((await list(sale, "buyers_at_address")).flat(), ["2", "2", ""])
        const link = /(\/staff\/orders\?[^"]+)">2 buyers in this sale/.exec((await support.order(first.order)).markup)![1]!
        assert.deepEqual((await support.open(link.replace("&#38;", "&"))).orders, [first.order, second.order])
        await support.act(second.order, "address", { line2: "14" })
        assert.deepEqual((await list(sale, "buyers_at_address")).flat(), ["", "", ""])
    })
})

test("an exchange that comes after the service has read the order keeps it from being shipped", async () => {
    const purchase = await buy(await shop.createSale(EXCHANGES)), form = (await warehouse.order(purchase.order)).form("ship")
    const db = new pg.Client(shop.postgresUrl)
    await db.connect()
    await db.query("BEGIN; LOCK checkout.shipments")
    const shipping = warehouse.order(purchase.order, form)
    await until("the request to wait", async () =>
        (await db.query("SELECT FROM pg_locks WHERE NOT granted AND relation = 'checkout.shipments'::regclass")).rowCount === 1)
    const next = await exchange(purchase).finally(() => db.end())
    assert.equal((await shipping).status, 409)
    assert.deepEqual(await list(purchase.buyer.sale, "order_id", "shipped_at"), [[next, ""]])
})

test("the accounting file adds up to the audit, with late, rejected and unmatched payments", async () => {
    const sale = await shop.createSale({ currency: "JPY" }), paid = await buy(sale)
    await support.act(paid.order, "refund-part", { amount: "300" })
    const cancelled = await shop.reachCheckout(sale)
    await Promise.all([beforeExpiry(shop, cancelled, () => void cancelled.checkout.pay()), cancel(shop, cancelled.order)])
    const late = await nearDeadline(shop, { late_payment: "refund" })
    await beforeExpiry(shop, late, async () => {
        await untilLate(shop, late.order, late.payBy)
        late.checkout.pay()
    })
    await paid.buyer.holdfast.reportPayment(
        { type: "payment.succeeded", payment_id: "stray", order_id: "1ZZZZZZZZZZ00", amount: 777, currency: "EUR" },
        shop.cluster.secret("payment-webhook"))
    await shop.idle()
    const rows = [...await accounting.download(`/staff/accounting.csv?sale=${sale}`),
        ...await accounting.download(`/staff/accounting.csv?sale=${late.buyer.sale}`)]
    assert.deepEqual(rows.map(row => [row.order_id, row.payment_id?.slice(0, 3), row.status, row.taken, row.returned, row.net]), [
        [paid.order, "pi_", "paid", "12500", "300", "12200"], [cancelled.order, "pi_", "rejected", "12500", "12500", "0"],
        [late.order, "pi_", "refunded", "124.90", "124.90", "0.00"]])
    assert.deepEqual([rows[0]!.goods, rows[0]!.delivery, rows[0]!.country], ["12000", "500", "DE"])
    const free = await buy(await shop.createSale(), { code: "FREE", delivery: "Pickup" })
    const all = await accounting.download("/staff/accounting.csv")
    assert.deepEqual(all.filter(row => row.order_id === free.order).map(row => [row.discount, row.taken]), [["-120.00", "0.00"]])
    await assertAddsUp(shop, all)
    assert.doesNotMatch(JSON.stringify(all), /Erika|@/)
})

/** Returns the question that the page asks instead of acting. */
async function questionOn(order: string, action: string, fields: Record<string, string> = {}): Promise<string> {
    const refunded = () => shop.getOrder(order)
        .then(({ refunded_amount, lines }) => [refunded_amount, lines.map(line => line.refunded)])
    const before = await refunded(), page = await support.act(order, action, fields)
    assert.deepEqual(await refunded(), before, page.text)
    assert.doesNotMatch(page.markup, /role="alert"/)
    return /id="question">([^<]*)/.exec(page.markup)?.[1] ?? assert.fail(page.text)
}

async function shelfOf(sku: string): Promise<(number | undefined)[]> {
    await shop.idle()
    const { on_hand, available } = await shop.admin.call("getSku", { path: { sku }, query: { consistency: "strong" } })
    return [on_hand, available]
}

for (const format of ["the format of a new cluster", "the newest format"]) {
    describe(`what only support knows, in ${format}`, { concurrency: true }, () => {
        if (format === "the newest format") before(() => shop.cluster.ctl("cluster", "format", "raise", "--to", "10", "--yes"))

        test("a refund of units asks whether they go back on sale", async () => {
            const sale = await shop.createSale(), purchase = await buy(sale, {}, { 42: 2 }), { order } = purchase
            assert.doesNotMatch((await support.order(order)).markup, /<input type="radio"[^>]*checked/)
            assert.match(await questionOn(order, "refund-all"), /what happens to the units/)
            assert.match(await questionOn(order, "refund-part", { units0: "1" }), /what happens to the units/)
            assert.match(await questionOn(order, "refund-part", { amount: "244.90" }), /all that remains/)
            await support.act(order, "refund-part", { amount: "244.90", restock: "on" })
            assert.deepEqual([await refundsOf(purchase), await shelfOf(`${sale}-42`)], [[24_490], [100, 100]])
        })

        test("after a change of shipped sizes, the list and the refund tell shipped units from those that are owed", async () => {
            const sale = await shop.createSale(), [small, large] = [`${sale}-42`, `${sale}-43`]
            const first = (await buy(sale, {}, { 42: 2, 43: 1 })).order, change = { from: large, to: small }
            await warehouse.act(first, "ship")
            await shop.idle()
            await support.act(first, "refund-part", { units0: "1", restock: "on" })
            assert.match(await questionOn(first, "size", change), /what happens to the units/)
            await support.act(first, "size", { ...change, restock: "on" })
            assert.deepEqual(await shelfOf(large), [100, 100])
            assert.deepEqual(await list(sale, "sku", "quantity", "hold"), [[small, "1", "already shipped"], [small, "1", ""]])

            const order = (await shop.getOrder(first)).replaced_by!
            assert.match(await questionOn(order, "size", { from: small, to: large }), /Only some units/)
            assert.match(await questionOn(order, "refund-part", { units0: "1", restock: "on" }), /Only some units/)
            await support.act(order, "refund-part", { units0: "1", restock: "on", shipped: "on" })
            await shop.query("UPDATE checkout.jobs SET due_at = now() WHERE queue = 'shipment-scan'")
            assert.deepEqual(await shelfOf(small), [100, 99])
            assert.deepEqual(await list(sale, "sku", "quantity", "hold"), [[small, "1", ""]])
        })

        test("a return asks for its amount after a refund without units, unless that was goodwill", async () => {
            const sale = await shop.createSale(), marked = await buy(sale, {}, { 42: 2 }), unmarked = await buy(sale, {}, { 42: 2 })
            const goodwill = { amount: "100", goodwill: "on" }, returned = { units0: "1", restock: "on" }
            assert.equal((await support.act(marked.order, "refund-part", { ...goodwill, units0: "1" })).status, 400)
            assert.match((await support.act(marked.order, "refund-part", goodwill)).text, /Marked as goodwill 100.00 EUR/)
            unmarked.checkout.paymentMade().refund(10_000)
            await shop.idle()
            await shop.cluster.ctl("sale", "put", sale, "--offer", `${sale}-42=7000`)

            await support.act(marked.order, "refund-part", returned)
            assert.deepEqual(await refundsOf(marked), [10_000, 12_000])
            assert.match(await questionOn(unmarked.order, "refund-part", returned), /^100.00 EUR was refunded.* 20.00 EUR.* 120.00 EUR/)
            await support.act(unmarked.order, "refund-part", { ...returned, amount: "20" })
            assert.deepEqual(await refundsOf(unmarked), [10_000, 2000])
        })

        if (format === "the newest format") test("an amount that Stripe has already refunded is not paid again unasked", async () => {
            const purchase = await buy(await shop.createSale())
            purchase.checkout.paymentMade().refund(2000)
            await shop.idle()
            assert.match(await questionOn(purchase.order, "refund-part", { amount: "20" }), /^20.00 EUR was refunded.*do nothing/)
            await support.act(purchase.order, "refund-part", { amount: "20", additional: "on" })
            assert.deepEqual(await refundsOf(purchase), [2000, 2000])
        })

        test("support sees what was deducted because goodwill has used up the payment", async () => {
            const purchase = await buy(await shop.createSale(), {}, { 42: 2 })
            await support.act(purchase.order, "refund-part", { amount: "200", goodwill: "on" })
            const { text } = await support.act(purchase.order, "refund-part", { units0: "1", restock: "on" })
            assert.equal(text.match(/75.10 EUR was deducted/g)?.length, 2, text)
            assert.deepEqual(await refundsOf(purchase), [20_000, 4490])
        })
    })
}

describe("goodwill and accepted late payments", { concurrency: true }, () => {
    test("goodwill does not keep the parcel from its buyer, even if it is all the money", async () => {
        const sale = await shop.createSale(), purchase = await buy(sale)
        for (const amount of ["120", "4.90"]) {
            await support.act(purchase.order, "refund-part", { amount, goodwill: "on" })
            await shop.idle()
            assert.deepEqual(await list(sale, "order_id", "hold"), [[purchase.order, ""]])
        }
        assert.deepEqual(await refundsOf(purchase), [12_000, 490])
    })

    /** The shop accepts a late payment while the request for its refund waits at Stripe. Returns the order's hold at that time. */
    async function acceptDuringRefund(fault?: 500): Promise<Purchase & { hold?: string }> {
        const purchase = await nearDeadline(shop, { late_payment: "refund" }), arrived = new Signal(), proceed = new Signal()
        shop.stripe.hook({
            before: async ({ operation, email }) => {
                if (operation !== "refunds.create" || email !== purchase.email) return
                arrived.fire()
                await proceed.fired
                return fault
            },
        })
        await beforeExpiry(shop, purchase, async () => {
            await untilLate(shop, purchase.order, purchase.payBy)
            purchase.checkout.pay()
        })
        await arrived.fired
        await shop.cluster.ctl("order", "pay", purchase.order, "--accept-late")
        const [hold] = (await list(purchase.buyer.sale, "hold")).flat()
        proceed.fire()
        await shop.idle()
        return { ...purchase, hold }
    }

    test("a late payment that is accepted during its refund ships nothing", async () => {
        const purchase = await acceptDuringRefund()
        assert.deepEqual(await refundsOf(purchase), [12_490])
        assert.deepEqual(await list(purchase.buyer.sale, "hold"), [])
        assert.match(purchase.hold ?? "not listed", /late payment/)
    })

    test("if Stripe may still make that refund after an error, the order is held until support releases it", async () => {
        const purchase = await acceptDuringRefund(500)
        assert.match((await list(purchase.buyer.sale, "hold")).join(), /late payment/)
        await support.act(purchase.order, "release")
        assert.deepEqual(await list(purchase.buyer.sale, "hold"), [[""]])
        assert.deepEqual(await refundsOf(purchase), [])
    })
})
