// Buyers who are charged and get no units, because the payment does not place the order or its refund fails.
import { until } from "@holdfast/fixture"
import * as vendure from "@vendure/core"
import assert from "node:assert/strict"
import { after, afterEach, before, beforeEach, test } from "node:test"
import { duringCall, errors, outage, platform } from "../config.js"
import { admin, dropOptions, type Json, passTime, service, sql, start, startHoldfast, stop, urls } from "../shop.js"
import { Buyer, change, createDrop, includeTaxInPrices } from "../steps.js"
import { announcePayment } from "../stripe.js"
import {
    editVariant, expectCleanAudit, expectSameStock, expectSku, Guest, lateGuest, Purchase, settled, sharedDrop, stocked, withoutWorker,
} from "./steps.js"

const HOUR_MS = 3600_000

// Deadlines must be right although Vendure and its database are in different time zones.
process.env.TZ = "Pacific/Kiritimati"

before(async () => {
    await start({ ...await startHoldfast("carts"), ...dropOptions() })
    await includeTaxInPrices(true)
})
beforeEach(() => void (errors.length = 0))
afterEach(async () => {
    outage.refunds = false
    Object.assign(duringCall, { charge: undefined, refund: undefined })
    await expectSameStock()
})
after(stop)

/** Guests whose payment will be refused, because another guest has reserved the only unit. */
async function lateGuests(count = 1): Promise<[Guest, ...Guest[]]> {
    const mug = await stocked(1)
    const guests: [Guest, ...Guest[]] = [await lateGuest({ [mug]: 1 })]
    while (guests.length < count) guests.push(await lateGuest({ [mug]: 1 }))
    await Guest.atPayment({ [mug]: 1 })
    return guests
}

async function wait(order: Purchase, ms: number): Promise<void> {
    await settled()
    await withoutWorker(() => passTime(order.id, ms))
    await settled()
}

/** The order has exactly these notes for the staff, and the log has one error for each. */
async function expectNotes(order: Purchase, ...expected: RegExp[]): Promise<void> {
    const { code, history } = await order.read()
    const notes = history.items.map((entry: Json) => entry.data.note).filter((note?: string) => note?.startsWith("holdfast: "))
    for (const texts of [notes, errors.filter(line => line.includes(code) || line.includes(`ID ${order.id}:`))]) {
        assert.equal(texts.length, expected.length, texts.join("\n"))
        for (const pattern of expected) assert.match(texts.join("\n"), pattern)
    }
}

test("a payment for a cart that has grown is refunded after the payment timeout", async () => {
    const mug = await stocked(2)
    const guest = await Guest.with({ [mug]: 1 })
    const intent = await guest.openStripe()
    await guest.add(mug, 1)
    await announcePayment(urls.vendure, intent)
    assert.equal(await guest.order.outcome(), "ArrangingPayment Settled")
    await wait(guest.order, HOUR_MS)
    assert.equal(await guest.order.outcome(), "Cancelled Refunded")
    assert.deepEqual(intent.refunds, [12490])
    await expectNotes(guest.order)
})

test("of two buyers who pay a part, one pays the rest in time, and the other's authorization is voided", async () => {
    const mug = await stocked(2)
    const [payer, leaver] = [await Guest.atPayment({ [mug]: 1 }), await Guest.atPayment({ [mug]: 1 })]
    await payer.pay("direct: true, part: 1000")
    await leaver.pay("part: 1000")
    await settled()
    await payer.pay()
    for (const { order } of [payer, leaver]) await wait(order, HOUR_MS)
    assert.deepEqual([await payer.order.outcome(), await leaver.order.outcome()], ["PaymentSettled Settled Settled", "Cancelled Cancelled"])
    await expectSku(mug, { available: 1, reserved: 0, sold: 1 })
})

test("a cart that its payment covers only later is left to the staff, and is refunded when they cancel it", async () => {
    const guest = await Guest.atPayment({ [await stocked(2)]: 2 })
    await guest.pay("direct: true, part: 12490")
    await guest.goBack()
    await change(guest, `adjustOrderLine(orderLineId: ${(await guest.order.read()).lines[0].id}, quantity: 1)`)
    await wait(guest.order, HOUR_MS)
    await expectNotes(guest.order, /Vendure has not placed it/)
    await guest.order.cancel()
    assert.equal(await guest.order.outcome(), "Cancelled Refunded")
})

test("a charge during which staff cancel the cart is refunded", async () => {
    const guest = await Guest.atPayment({ [await stocked(1)]: 1 })
    duringCall.charge = () => guest.order.cancel().then(settled)
    await guest.pay()
    assert.equal(await guest.order.outcome(), "Cancelled Refunded")
    assert.deepEqual(platform.get((await guest.order.read()).code), ["charge 12490", "refund 12490"])
})

test("staff are told once about a payment that Vendure does not record, and not about a repeated event", async () => {
    const mug = await stocked(3)
    const promotion = await admin.ask(`mutation { createPromotion(input: {enabled: true, couponCode: "TEN", conditions: [],
        translations: [{languageCode: en, name: "Ten"}],
        actions: [{code: "order_percentage_discount", arguments: [{name: "discount", value: "10"}]}]}) { ... on Promotion { id } } }`)
    const [placed, cancelled, discounted] = [await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 })]
    await change(discounted, `applyCouponCode(couponCode: "TEN")`)
    assert.equal(await discounted.proceed(), undefined)
    const events = [await placed.openStripe(), await cancelled.openStripe(), await discounted.openStripe()]
    await cancelled.order.cancel()
    await change(admin, `updatePromotion(input: {id: ${promotion.id}, enabled: false})`)
    for (const position of [0, 0, 1, 1, 2]) assert.equal(await announcePayment(urls.vendure, events[position]!), 200)

    // The reports are written in sequence, so the others are complete when the last one is.
    await until("the last report", async () => JSON.stringify(await discounted.order.read()).includes("refused the webhook"))
    await expectNotes(placed.order)
    for (const { order } of [cancelled, discounted]) {
        assert.deepEqual((await order.read()).payments, [])
        await expectNotes(order, /refused the webhook/)
    }
})

test("a refund that Stripe refuses is retried", async () => {
    const [late] = await lateGuests()
    const intent = await late.openStripe()
    intent.refusesRefunds = true
    await announcePayment(urls.vendure, intent)
    assert.equal(await late.order.outcome(), "Cancelled Settled")
    intent.refusesRefunds = false
    await wait(late.order, HOUR_MS)
    assert.equal(await late.order.outcome(), "Cancelled Refunded")
    assert.deepEqual(intent.refunds, [12490])
    await expectNotes(late.order, /retried for a day/)
})

test("a pending refund is left to the staff, and is repeated if it fails", async () => {
    const [late] = await lateGuests()
    await late.pay("direct: true, slowRefund: true")
    await wait(late.order, HOUR_MS)
    await expectNotes(late.order, /a refund is pending/)
    const refunds = async () => (await late.order.read()).payments[0].refunds
    const [pending, ...others] = await refunds()
    assert.deepEqual([pending.state, others], ["Pending", []])
    const ctx = await service(vendure.RequestContextService).create({ apiType: "admin" })
    await service(vendure.OrderService).transitionRefundToState(ctx, Number(pending.id), "Failed")
    await settled()
    assert.deepEqual((await refunds()).map((refund: Json) => refund.state).sort(), ["Failed", "Pending"])
})

test("a refund that always throws is retried with growing pauses, and is left to the staff after a day", async () => {
    const [late] = await lateGuests()
    const retries = () => sql(`SELECT "retryAtMs" FROM holdfast_change WHERE kind = 'repayment' AND subject = $1`, late.order.id)
    outage.refunds = true
    await late.pay()
    await wait(late.order, 2 * HOUR_MS)
    assert.ok((await retries())[0].retryAtMs > Date.now() + HOUR_MS)
    await expectNotes(late.order, /retried for a day/)
    assert.match(errors.join(), /The payment platform is unavailable/)

    await wait(late.order, 22 * HOUR_MS)
    assert.deepEqual(await retries(), [])
    outage.refunds = false
    await sql("INSERT INTO holdfast_change (kind, subject) VALUES ('order', $1)", late.order.id)
    assert.equal(await late.order.outcome(), "Cancelled Settled", "staff may have returned the money by now")
    await expectNotes(late.order, /retried for a day/, /Return its payment by hand/)
})

test("a new order is confirmed between two retries of refunds", async () => {
    const late = await lateGuests(2)
    const punctual = await Guest.atPayment({ [await stocked(1)]: 1 })
    outage.refunds = true
    for (const guest of late) await guest.pay()
    await settled()
    const statuses: string[] = []
    await withoutWorker(async () => {
        for (const { order } of late) await passTime(order.id, HOUR_MS)
        duringCall.refund = async () => {
            if (statuses.length === 0) await punctual.pay()
            statuses.push((await punctual.order.reservation()).status)
        }
    })
    await until("both retries", () => statuses.length >= 2)
    assert.deepEqual(statuses.slice(0, 2), ["pending_payment", "paid"])
    for (const { order } of late) await wait(order, 24 * HOUR_MS)
})

test("with carts, a drop's cart that is paid in part is repaid after the payment timeout", async () => {
    const drop = await sharedDrop(1)
    const buyer = await Buyer.atPayment(drop)
    const order = new Purchase(buyer.id)
    await buyer.pay("direct: true, part: 1000")
    assert.equal(await order.outcome(), "ArrangingPayment Settled")
    await wait(order, HOUR_MS)
    assert.equal(await order.outcome(), "Cancelled Refunded")
    await expectSku(drop.variant, { available: 1, reserved: 0 })
})

test("with carts, a drop's cart that is paid in part and has no reservation is repaid at once", async () => {
    const [drop, buyer] = [await createDrop(1), await Buyer.register()]
    await change(buyer, `addItemToOrder(productVariantId: ${drop.variant}, quantity: 1)`)
    assert.equal(await buyer.proceed(), "HOLDFAST_NO_RESERVATION")
    const intent = await buyer.openStripe()
    await change(buyer, `addItemToOrder(productVariantId: ${await stocked(1)}, quantity: 1)`)
    await buyer.payAtStripe(intent)
    assert.equal(await new Purchase(buyer.id).outcome(), "Cancelled Refunded")
    assert.equal(intent.refunds.length, 1)
})

test("a drop's cart that waits for its refund adds nothing to the shared stock", async () => {
    const drop = await sharedDrop(1)
    const buyer = await Buyer.atPayment(drop)
    const order = new Purchase(buyer.id)
    outage.refunds = true
    await buyer.pay("direct: true, part: 1000")
    await order.cancel()
    await buyer.noted(/retried for a day/)
    await withoutWorker(() => passTime(order.id, HOUR_MS))
    await editVariant(drop.variant, "stockOnHand: 2")
    await expectSku(drop.variant, { available: 2, reserved: 0 })
    outage.refunds = false
    await wait(order, 2 * HOUR_MS)
    assert.equal(await order.outcome(), "Cancelled Refunded")
})

test("the audit is clean", expectCleanAudit)
