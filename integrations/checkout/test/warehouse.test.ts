// The buyers' personal data: the warehouse list that shows it, and its erasure.
import assert from "node:assert/strict"
import { after, describe, test } from "node:test"
import { parse } from "csv-parse/sync"
import { type Choices, locationOf, type Purchase, Shop, tokenIn } from "./support/index.js"

const PACKER = "lager@shop.example"

const shop = await Shop.start({
    config: {
        stripe: { countries: ["DE", "AT"], delivery: [{ label: "Standard", amounts: { EUR: 490 } }] },
        warehouse: { addresses: ["Lager@Shop.example"] },
    },
})
after(() => shop.stop())

assert.equal((await shop.fetch("/sign-in", { email: PACKER })).status, 200)
const signedIn = await shop.fetch("/link", { token: tokenIn(await shop.mail.waitFor(PACKER, "sign-in")) })
const cookie = signedIn.headers.getSetCookie()[0]?.split(";")[0] ?? ""

async function download(sale: string): Promise<Buffer> {
    const response = await shop.fetch(`/warehouse/${encodeURIComponent(sale)}.csv`, undefined, { cookie })
    assert.equal(response.status, 200)
    return Buffer.from(await response.arrayBuffer())
}

/** These columns of the list, once everything has had its effect. */
async function list(sale: string, ...columns: string[]): Promise<(string | undefined)[][]> {
    await shop.idle()
    return parse<Record<string, string>>(await download(sale), { bom: true, columns: true })
        .map(row => columns.map(column => row[column]))
}

async function buy(sale: string, sizes?: Record<string, number>, choices?: Choices): Promise<Purchase> {
    const purchase = await shop.reachCheckout(sale, sizes)
    purchase.checkout.pay(choices)
    await shop.mail.waitFor(purchase.email, "receipt")
    return purchase
}

/** Every row of every table of the service, and its log. */
async function everythingKept(): Promise<string> {
    const tables = await shop.query(`
        SELECT query_to_xml(format('TABLE checkout.%I', tablename), true, false, '')::text AS rows
        FROM pg_tables WHERE schemaname = 'checkout'`)
    return [...tables.map(table => table.rows), ...shop.service.log].join("\n")
}

describe("the warehouse list", { concurrency: true }, () => {
    test("only the listed addresses get in", async () => {
        const sale = await shop.createSale({ title: "<i>Runner</i>" }), buyer = await shop.signIn(sale)
        assert.equal(await locationOf(signedIn), `${shop.url}/staff`)
        const page = await (await shop.fetch("/warehouse", undefined, { cookie })).text()
        assert.ok(page.includes(`<a href="${shop.url}/warehouse/${sale}.csv">&#60;i&#62;Runner`), page)
        for (const other of ["", buyer.cookie, cookie.slice(0, -1)]) {
            const refused = await shop.fetch(`/warehouse/${sale}.csv`, undefined, { cookie: other })
            assert.equal(await locationOf(refused), `${shop.url}/warehouse`)
            const form = await (await shop.fetch("/warehouse", undefined, { cookie: other })).text()
            assert.ok(form.includes("name=\"email\"") && !form.includes(".csv"), form)
        }
        const strangers = ["stranger@shop.example", "lager+x@shop.example"]
        for (const email of strangers) assert.equal((await shop.fetch("/sign-in", { email })).status, 200)
        await shop.idle()
        assert.deepEqual(strangers.flatMap(email => shop.mail.to(email)), [])
        assert.equal((await shop.fetch("/warehouse/none.csv", undefined, { cookie })).status, 404)
        assert.equal((await shop.fetch("/warehouse/%E0.csv", undefined, { cookie })).status, 400)
    })

    test("it has the paid order lines, oldest first, and the command prints the same file", async () => {
        const sale = await shop.createSale()
        const first = await buy(sale, { 42: 2, 43: 1 }, { name: "Jörg \"JJ\" 李", line2: "Hof, links", postal_code: "01067" })
        await shop.reachCheckout(sale)
        const second = await buy(sale, { 43: 1 }, { city: "Wien", postal_code: "1010", state: "W", country: "AT" })
        await shop.idle()
        const address = `"Jörg ""JJ"" 李",Heidestraße 17,"Hof, links",01067,Köln,,DE,${first.email},Standard,,,,,,Halden Runner,,VERSION`
        const expected = [
            "\ufefforder_id,paid_with,replaces,sku,title,quantity,name,line1,line2,postal_code,city,state,country,email,"
            + "delivery,hold,buyers_at_address,shipped_at,carrier,tracking,product,article_number,row_version",
            `${first.order},,,${sale}-42,"Runner, size 42",2,${address}`,
            `${first.order},,,${sale}-43,"Runner, size 43",1,${address}`,
            `${second.order},,,${sale}-43,"Runner, size 43",1,Erika Mustermann,Heidestraße 17,,1010,Wien,W,AT,${second.email},`
            + "Standard,,,,,,Halden Runner,,VERSION", "",
        ].join("\r\n")
        const file = (await download(sale)).toString()
        assert.equal(file.replace(/v[\da-f]{10}\r/g, "VERSION\r"), expected)
        assert.deepEqual(await shop.service.run("warehouse", sale), { status: 0, stdout: file, stderr: "" })
        const unknown = await shop.service.run("warehouse", "none")
        assert.deepEqual([unknown.status, unknown.stdout], [1, ""])
        assert.match(unknown.stderr, /There is no sale none/)
    })

    test("an exchange keeps the address, and a hand-over does not", async () => {
        const sale = await shop.createSale(), { order, email } = await buy(sale)
        const columns = ["order_id", "paid_with", "replaces", "sku", "name", "email", "hold"]
        const change = async (order: string, size: string) => (await shop.admin.call("exchangeOrder",
            { path: { order }, body: { lines: [{ sku: `${sale}-${size}`, quantity: 1 }] } })).order_id
        const second = await change(order, "43"), third = await change(second, "42")
        assert.deepEqual(await list(sale, ...columns), [[third, order, second, `${sale}-42`, "Erika Mustermann", email, ""]])
        const friend = await shop.signIn(sale)
        const given = await shop.admin.call("exchangeOrder", { path: { order: third }, body: { user_id: friend.userId } })
        assert.deepEqual(await list(sale, ...columns),
            [[given.order_id, order, third, `${sale}-42`, "", friend.email, "handed over to another person: ask for the address"]])
    })

    test("refunded units leave it, and a refund of money alone changes nothing", async () => {
        const sale = await shop.createSale(), { order } = await buy(sale, { 42: 3, 43: 1 }), path = { order }
        const lines = [{ sku: `${sale}-42`, quantity: 1 }, { sku: `${sale}-43`, quantity: 1 }]
        await shop.admin.call("refundOrder", { path, body: { lines } })
        await shop.admin.call("refundOrder", { path, body: { amount: 500 } })
        assert.deepEqual(await list(sale, "sku", "quantity", "hold"), [[`${sale}-42`, "2", ""]])
        await shop.admin.call("refundOrder", { path, body: {} })
        assert.deepEqual(await list(sale, "sku"), [])
    })

    test("a disputed payment is not shipped until the dispute is won", async () => {
        const sale = await shop.createSale(), part = await buy(sale), whole = await buy(sale)
        const disputes = [part.checkout.paymentMade().dispute(1000), whole.checkout.paymentMade().dispute()]
        assert.deepEqual(await list(sale, "order_id", "hold"), [[part.order, "the payment is disputed"]])
        part.checkout.paymentMade().closeDispute(disputes[0]!, "won")
        whole.checkout.paymentMade().closeDispute(disputes[1]!, "lost")
        assert.deepEqual(await list(sale, "order_id", "hold"), [[part.order, ""]])
    })

    test("an order whose refund has failed, or that has no address, is on hold", async () => {
        const sale = await shop.createSale({ prices: { 42: 12_000, 43: 0 } }), { order, checkout } = await buy(sale)
        const payment = checkout.paymentMade(), refund = payment.refund()
        const free = await shop.order(await shop.signIn(sale), { 43: 1 })
        assert.deepEqual(await list(sale, "order_id", "hold"), [[free, "no address"]])
        payment.failRefund(refund)
        assert.deepEqual(await list(sale, "order_id", "hold"), [[order, "a refund has failed"], [free, "no address"]])
    })

    test("a rehearsal is left out", async () => {
        const sale = await shop.createSale({ rehearsal: true }), { order } = await buy(sale)
        assert.equal((await shop.getOrder(order)).status, "paid")
        assert.deepEqual(await list(sale, "order_id"), [])
    })

    test("what a buyer enters is no formula", async () => {
        const sale = await shop.createSale()
        await buy(sale, undefined, { name: "=1+1", line1: "\t+2+2", line2: "a;=3+3\r\n=4+4", city: "@SUM(A1)", state: "-5\0" })
        assert.deepEqual(await list(sale, "name", "line1", "line2", "city", "state"),
            [["'=1+1", " '+2+2", "a;'=3+3  =4+4", "'@SUM(A1)", "'-5 "]])
    })

    test("nothing of an erased buyer is left, and a later refund stores nothing again", async () => {
        const sale = await shop.createSale(), other = await buy(sale)
        const buyer = await shop.signIn(sale, "zenobia@erased.example"), order = await shop.order(buyer)
        const checkout = await shop.startPayment(buyer)
        checkout.pay({ name: "Zenobia Quillfeather", line1: "Quincestreet 9", city: "Quedlinburg" })
        await shop.idle()
        const traces = async () =>
            [...new Set((await everythingKept()).match(/zenobia|quillfeather|quincestreet|quedlinburg/gi))].sort()
        assert.deepEqual(await traces(), ["Quedlinburg", "Quillfeather", "Quincestreet", "Zenobia", "quillfeather", "zenobia"])

        const erased = await shop.service.run("erase", "Zenobia@Erased.example", "--yes")
        assert.deepEqual([erased.status, erased.stdout], [0, `${buyer.userId}\n`])
        assert.deepEqual(await traces(), [])
        assert.equal((await shop.fetch("/continue", { sale }, { cookie: buyer.cookie })).status, 200)
        assert.deepEqual(await list(sale, "email", "city", "hold"), [[other.email, "Köln", ""], ["", "", "no address"]])

        await shop.admin.call("refundOrder", { path: { order }, body: {} })
        await shop.idle()
        assert.equal(checkout.paymentMade().charge?.amount_refunded, 12_490)
        assert.deepEqual([await traces(), shop.mail.to(buyer.email, "refunded")], [[], []])
        const again = await shop.service.run("erase", buyer.email, "--yes")
        assert.deepEqual([again.status, again.stdout], [1, ""])
        assert.notEqual((await shop.signIn(sale, buyer.email)).userId, buyer.userId)
    })
})
