// A drop's form: what it asks before saving, which draft it belongs to, and its article numbers.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import { Shop, STAFF, tokenIn } from "../support/index.js"
import { confirmed, DROP, idOf, mistakesOf, NEW_DROP, OWNER, ownerSteps, pathOf } from "../support/owner.js"
import { StaffMember, type StaffPage } from "../support/staff.js"

const shop = await Shop.start({ serve: false })
after(() => shop.stop())
const role = { addresses: [OWNER] }
shop.configure({ owner: role, support: role, warehouse: role, accounting: role, time_zone: "Europe/Berlin" })
await shop.service.start()
const owner = await StaffMember.signIn(shop, OWNER)

const { formAt, fill, press, publish } = ownerSteps(() => owner)
const editOf = (id: string) => `${pathOf(id)}/edit`
const saleOf = (sale: string) => shop.admin.call("getSale", { path: { sale }, query: { consistency: "strong" } })
const pricesOf = async (id: string) => (await saleOf(id)).offers.map(offer => offer.unit_price)
const countSales = async () => (await shop.admin.call("listSales", { query: { consistency: "strong" } })).items.length

function assertAsks(page: StaffPage, question: RegExp): StaffPage {
    assert.equal(page.status, 409, page.text)
    assert.match(page.text, question)
    return page
}

async function enter(sale: string): Promise<void> {
    const { holdfast } = await shop.signIn(sale)
    await holdfast.call("enterLine", { path: { sale }, body: { sku: (await saleOf(sale)).offers[0]!.sku, quantity: 1 } })
}

test("a price change needs a confirmation once people have entered, and another price needs another one", async () => {
    const id = await publish({ allocation: "line", opens_at: "2099-06-01T18:00" }), edit = editOf(id)
    assert.equal((await fill(edit, { price0: "130" })).status, 200)
    await enter(id)
    assert.equal((await fill(edit, { title: "Walker" })).status, 200)
    const first = assertAsks(await fill(edit, { price0: "131" }), /S: the price changes from €130.00 to €131.00. People who/)
    assertAsks(await owner.open(edit, first.forms[1]), /€131.00/)
    const second = assertAsks(await owner.open(edit, { ...confirmed(first), price0: "132" }), /€132.00/)
    assert.equal(second.forms[1]!.confirmed, undefined)
    assert.deepEqual(await pricesOf(id), [13_000, 12_900])

    // Neither a further entry nor a new sign-in undoes the confirmation.
    await enter(id)
    await owner.age(16)
    const refused = await owner.open(edit, confirmed(second))
    await owner.follow(tokenIn(await shop.mail.waitFor(OWNER, "sign-in", 1)))
    await owner.open(edit, refused.forms[1])
    assert.deepEqual(await pricesOf(id), [13_200, 12_900])
})

test("the entries of a draw count after they have ended, and after the drop has closed", async () => {
    const draws_at = new Date(Date.now() + 3600_000).toISOString()
    const id = await shop.createSale({ allocation: "draw", draws_at, draw_source: "dice", figures_hidden: true })
    await enter(id)
    await shop.endEntries(id)
    assertAsks(await fill(editOf(id), { price0: "121" }), /already entered/)
    await shop.letClose(id)
    assertAsks(await fill(editOf(id), { price0: "121", closes_at: DROP.closes_at }), /already entered/)
})

test("a price far from the other sizes' or from the earlier one is asked about once", async () => {
    const sales = await countSales(), pasted = "Size\tPrice\tAvailable\nS\t12.99\t1\nM\t1.299,00 €\t2\nL\t€1,299.00\t3"
    const asked = assertAsks(await fill(NEW_DROP, { ...DROP, pasted }), /S: the price is €12.99, but M costs €1,299.00/)
    assert.equal(await countSales(), sales)
    const id = idOf(await owner.open(NEW_DROP, confirmed(asked)))
    assert.deepEqual(await pricesOf(id), [1299, 129_900, 129_900])
    assert.equal((await fill(editOf(id), { units0: "5" })).status, 200)
    assertAsks(await fill(editOf(id), { pasted: "XL;1;12990" }), /XL: the price is €12,990.00/)
    assertAsks(await fill(editOf(id), { price1: "12.99", price2: "12.99" }), /M, L: .* to €12.99. That is less than half/)
    assertAsks(await fill(`${NEW_DROP}?copy=${id}`, { closes_at: DROP.closes_at, price0: "1299" }), /more than double/)
    assert.deepEqual(mistakesOf(await fill(editOf(id), { price0: "$12.99" })), ["price0"])
    assert.deepEqual(mistakesOf(await fill(NEW_DROP, { ...DROP, pasted, currency: "€" })), ["currency"])
})

test("a copy needs a confirmation for as long as the original's units can be sold or paid for", async () => {
    const sale = await shop.createSale({ prices: { 42: 12_000 }, units: 4 }), path = `${NEW_DROP}?copy=${sale}`
    const copy = () => fill(path, { closes_at: DROP.closes_at, units0: "2" })
    assert.match((await owner.open(path)).text, /own stock.*"Sell the leftovers" on the original's page/)
    const asked = assertAsks(await copy(), /its own stock: 2 × Runner, size 42. .* sold twice/)
    assertAsks(await owner.open(NEW_DROP, { ...confirmed(asked), units0: "3" }), /3 × /)
    assert.equal((await owner.open(NEW_DROP, confirmed(asked))).status, 200)
    const { checkout } = await shop.reachCheckout(sale)
    await press(sale, "close")
    assertAsks(await copy(), /sold twice/)
    checkout.pay()
    await shop.idle()
    assertAsks(await copy(), /sold twice/)

    const leftovers = await shop.createSale({ prices: {}, offers: [{ sku: `${sale}-42`, unit_price: 100 }], draft: true })
    assertAsks(await copy(), /sold twice/)
    assert.equal((await formAt(editOf(leftovers))).units0, "3")
    assert.equal((await formAt(`${NEW_DROP}?copy=${leftovers}`)).units0, "")
    await press(sale, "units", { sku: `${sale}-42`, units: "3", remove: "on" })
    assert.equal((await copy()).status, 200)
})

test("one form makes one draft, whose ID has no title, and another form makes another", async () => {
    const visit = async () => (await shop.fetch(NEW_DROP, undefined, { ...owner.headers, "sec-fetch-site": "same-origin" }))
        .headers.get("location")!.slice(shop.url.length)
    const sales = await countSales(), address = await visit(), form = { ...await formAt(address), ...DROP, title: "Prka" }
    const id = idOf(await owner.open(NEW_DROP, form))
    const asked = assertAsks(await owner.open(NEW_DROP, { ...form, title: "Parka" }), /no second drop. Title: Parka\. Yes/)
    assert.equal(idOf(await owner.open(NEW_DROP, confirmed(asked))), id)
    assert.doesNotMatch(JSON.stringify(await saleOf(id)), /prka/i)
    assert.match((await owner.open(address)).text, /Edit the drop .*already saved this form as Parka/)
    assert.equal(await countSales(), sales + 1)
    assert.notEqual(idOf(await fill(await visit(), { ...DROP, title: "Prka" })), id)
    await press(id, "publish")
    assert.notEqual(idOf(await fill(address, DROP)), id)
    assert.equal((await saleOf(id)).title, "Parka")
})

test("a script is not asked about prices, but about a copy that can oversell", async () => {
    const script = ownerSteps(() => owner.script), pasted = "Tee\t10\t25.00\nHoodie\t10\t60.00"
    const id = await script.publish({ pasted, allocation: "line", opens_at: "2099-06-01T18:00" })
    assert.deepEqual(await pricesOf(id), [2500, 6000])
    await enter(id)
    assert.equal((await script.fill(editOf(id), { price0: "2.50" })).status, 200)
    assert.deepEqual(await pricesOf(id), [250, 6000])
    const copy = await script.fill(`${NEW_DROP}?copy=${id}`, { closes_at: DROP.closes_at, price1: "600" })
    const asked = assertAsks(copy, /sold twice/)
    assertAsks(await owner.script.open(NEW_DROP, asked.forms[1]), /sold twice/)
    assert.deepEqual(await pricesOf(idOf(await owner.script.open(NEW_DROP, confirmed(asked)))), [250, 60_000])

    const browser = owner.script
    browser.headers["sec-fetch-site"] = "same-origin"
    assertAsks(await browser.open(NEW_DROP, { ...await formAt(NEW_DROP), ...DROP, pasted }), /Tee: the price is €25.00/)
})

test("a script can submit one form for several products", async () => {
    const sales = await countSales(), form = { ...await formAt(NEW_DROP), ...DROP }
    const submit = (changes: Record<string, string>) => owner.script.open(NEW_DROP, { ...form, ...changes })
    const cap = idOf(await submit({ title: "Cap" })), bag = idOf(await submit({ title: "Bag" }))
    assert.deepEqual([(await saleOf(cap)).title, (await saleOf(bag)).title], ["Cap", "Bag"])
    await fill(editOf(cap), { title: "Hat" })
    assert.deepEqual([idOf(await submit({ title: "Cap" })), idOf(await submit({ title: "Bag" }))], [cap, bag])

    // Other values for the same title change the drop, once the returned form is submitted, with or without its box ticked.
    for (const [price, formOf] of [[130, confirmed], [131, (page: StaffPage) => page.forms[1]]] as const) {
        const asked = assertAsks(await submit({ title: "Bag", pasted: `S;1;${price}` }), /no second drop/)
        assert.equal(idOf(await owner.script.open(NEW_DROP, formOf(asked))), bag)
        assert.deepEqual(await pricesOf(bag), [price * 100])
    }
    assert.equal(await countSales(), sales + 2)
})

test("article numbers reach copies, rehearsals and the files, and can be corrected after a sale", async () => {
    const numbersOf = (id: string) => formAt(editOf(id)).then(form => [form.article0, form.article1])
    const id = await publish({ limit: "", pasted: "S\t5\t1299\t0042\nM\t5\t1299\tPK-N" }), edit = editOf(id)
    const rehearsal = /rehearsal-[0-9a-f]{16}/.exec((await press(id, "rehearse")).markup)![0]
    const copy = idOf(await owner.open(NEW_DROP, confirmed(await fill(`${NEW_DROP}?copy=${id}`, { closes_at: DROP.closes_at }))))
    const buyer = await shop.signIn(id), lines = (await saleOf(id)).offers.map(({ sku }) => ({ sku, quantity: 1 }))
    const { order_id } = await buyer.holdfast.placeOrder({ sale_id: id, lines })
    const checkout = await shop.startPayment(buyer)
    checkout.pay()
    await shop.idle()

    const stale = await formAt(edit)
    assert.match((await fill(edit, { pasted: "M;5;1299;PK-M" })).text, /M: article number PK-M/)
    assert.match((await owner.open(edit, stale)).text, /would set: M: article number PK-N/)
    assert.deepEqual(mistakesOf(await fill(edit, { article0: "4,00638E+12", article1: "x".repeat(65) })), ["article0", "article1"])
    const withoutNumbers = Object.entries(await formAt(edit)).filter(([name]) => !name.startsWith("article"))
    assert.equal((await owner.open(edit, { ...Object.fromEntries(withoutNumbers), description: "Warm" })).status, 200)
    const cellsOf = async (path: string, column: string) => (await owner.download(path)).map(row => row[column]).sort()
    assert.deepEqual(await cellsOf(`/warehouse/${id}.csv`, "article_number"), ["0042", "PK-M"])
    const numbers = (await shop.getOrder(order_id)).lines.map(line => line.sku === lines[0]!.sku ? "0042" : "PK-M")
    assert.deepEqual(await cellsOf(`/staff/accounting.csv?sale=${id}`, "article_numbers"), [numbers.join(", ")])
    await fill(edit, { article0: "" })
    assert.deepEqual(await Promise.all([id, copy, rehearsal].map(numbersOf)), [["", "PK-M"], ["0042", "PK-N"], ["0042", "PK-N"]])
    await press(id, "close")
    await press(id, "articles", { article0: "PK-S" })
    assert.deepEqual([await numbersOf(id), (await saleOf(id)).phase], [["PK-S", "PK-M"], "closed"])
})

test("staff can tell the product without a title in its IDs, and write amounts as in the form", async () => {
    const sale = await shop.createSale({ id: "drop-0123456789", title: "Parka", prices: { 42: 200_000 } })
    const { order } = await shop.buy(sale), list = await shop.fetch(`/warehouse/${sale}.csv`, undefined, owner.headers)
    assert.match(list.headers.get("content-disposition")!, /\bparka-0123456789\.csv/)
    assert.match((await owner.open(`/staff/orders?q=${order}`)).text, /1 × Parka, /)
    assert.match((await owner.act(order, "refund-part", { amount: "$5" })).text, /The currency is EUR/)
    await owner.act(order, "refund-part", { amount: "1.299,00 €" })
    assert.equal((await shop.getOrder(order)).refunded_amount, 129_900)
})

test("a time that occurs twice is saved only with the owner's choice, which later edits keep", async () => {
    const [first, second] = ["2099-10-25T00:30:00.000Z", "2099-10-25T01:30:00.000Z"]
    const closingOf = async (id: string) => new Date((await saleOf(id)).closes_at).toISOString()
    const asked = await fill(NEW_DROP, { ...DROP, closes_at: "2099-10-25T02:30" })
    assert.deepEqual([mistakesOf(asked), asked.forms[1]!.closes_at_occurrence], [["closes_at"], undefined])
    assert.match(asked.text, /02:30 before the clocks go back \(UTC\+02:00\) 02:30 after the clocks go back \(UTC\+01:00\)/)

    const id = idOf(await owner.open(NEW_DROP, { ...asked.forms[1], closes_at_occurrence: second }))
    await fill(editOf(id), { title: "Walker" })
    assert.equal(await closingOf(id), second)
    assert.deepEqual(mistakesOf(await fill(editOf(id), { closes_at: "2099-10-25T02:45" })), ["closes_at"])
    await fill(editOf(id), { closes_at_occurrence: first })
    assert.equal(await closingOf(id), first)
})

test("in Stripe's test mode, only a rehearsal can be published and paid", async () => {
    const trial = await shop.sibling({ stripeKey: "sk_test_1", config: { owner: role } })
    const tester = await StaffMember.signIn(trial, OWNER), steps = ownerSteps(() => tester)
    const id = idOf(await steps.fill(NEW_DROP, DROP))
    assertAsks(await steps.press(id, "publish"), /not published, because Stripe is in test mode/)
    assert.equal((await saleOf(id)).draft, true)
    assert.match((await steps.press(id, "rehearse")).text, /The rehearsal is open/)
    await trial.reachCheckout(await trial.createSale({ rehearsal: true }))

    const buyer = await trial.signIn(await trial.createSale())
    await trial.order(buyer)
    assert.equal((await trial.afterWaiting(await trial.payLink(buyer))).status, 503)
    assert.match((await trial.mail.waitFor(STAFF, "staff")).text, /not a rehearsal/)
    assert.deepEqual(trial.stripe.sessions.ofBuyer(buyer.email), [])
})
