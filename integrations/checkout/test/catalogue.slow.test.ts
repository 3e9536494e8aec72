// A shop's own system sells from a catalogue beside the service's drops, and to the same buyers.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import { Shop } from "./support/index.js"
import { ROLES, StaffMember, TEAM } from "./support/staff.js"

const OWNER = "owner@shop.example"
const shop = await Shop.start({ config: { ...ROLES, owner: { addresses: [OWNER] }, front_page: true }, serve: false })
after(() => shop.stop())
const drop = await shop.createSale({ title: "Runner" })
await shop.admin.call("putSale",
    { path: { sale: "all-year" }, headers: { "If-None-Match": "*" }, body: { catalogue: true, currency: "EUR" } })
await shop.service.start()

const purchase = await shop.buy(drop)
const { user_id } = await shop.getOrder(purchase.order)
const { order_id: cart } =
    await shop.admin.placeOrder({ sale_id: "all-year", user_id, lines: [{ sku: `${drop}-42`, quantity: 1, unit_price: 500 }] })
const path = { order: cart }
await assert.rejects(shop.admin.call("payOrder", { path, body: { payment_id: "too-little", amount: 1, currency: "EUR" } }))
await shop.admin.call("payOrder", { path, body: { payment_id: "own", amount: 500, currency: "EUR" } })
await shop.admin.call("refundOrder", { path, body: { amount: 100 } })
await shop.idle()

test("a cart causes no mail and no refund", async () => {
    assert.equal(shop.mail.to(purchase.email, "receipt").length, 1)
    assert.deepEqual(purchase.checkout.paymentMade().refunds, [])
    const { items } = await shop.admin.call("listPayments", { query: { state: "to_return" } })
    assert.deepEqual(items.map(payment => payment.payment_id), ["too-little"])
})

test("the front page and the owner's pages have no catalogue", async () => {
    const owner = await StaffMember.signIn(shop, OWNER)
    const front = await shop.fetch("/", undefined, { Accept: "text/html" })
    for (const markup of [await front.text(), (await owner.open("/staff/drops")).markup]) {
        assert.match(markup, /Runner/)
        assert.doesNotMatch(markup, /all-year/)
    }
    assert.equal((await owner.open(`/staff/drops/${drop}`)).status, 200)
    assert.equal((await owner.open("/staff/drops/all-year")).status, 404)
})

test("staff can neither find, ship nor book a cart", async () => {
    const warehouse = await StaffMember.signIn(shop, TEAM.warehouse)
    assert.doesNotMatch((await warehouse.open("/staff")).markup, /all-year/)
    assert.deepEqual(await warehouse.search(purchase.email), [purchase.order])
    assert.deepEqual(await warehouse.search(cart), [])
    assert.equal((await warehouse.order(cart)).status, 404)
    assert.equal((await warehouse.open("/warehouse/all-year.csv")).status, 404)
    assert.match((await warehouse.upload(`order_id,tracking\n${cart},00340434\n`)).text, /There is no such order/)
    const accounting = await StaffMember.signIn(shop, TEAM.accounting)
    assert.deepEqual((await accounting.download("/staff/accounting.csv")).map(row => row.order_id), [purchase.order])
})

test("the accounting file is read drop by drop, and so never goes through the carts", async () => {
    const ofNextDrop = await shop.buy(await shop.createSale({ title: "Walker" }))
    const ofFirstDrop = await shop.buy(drop)
    const accounting = await StaffMember.signIn(shop, TEAM.accounting)
    assert.deepEqual((await accounting.download("/staff/accounting.csv")).map(row => row.order_id),
        [purchase.order, ofFirstDrop.order, ofNextDrop.order])
})
