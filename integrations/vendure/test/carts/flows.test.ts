// Ordinary carts in a real Vendure, against a real cluster. Only the payment platform is simulated.
import { until } from "@holdfast/fixture"
import assert from "node:assert/strict"
import { after, afterEach, before, beforeEach, test } from "node:test"
import type { Options } from "../../src/options.js"
import { logged } from "../config.js"
import { admin, ctl, dropOptions, network, platform, sql, start, startHoldfast, stop, urls } from "../shop.js"
import { Buyer, cancelUnit, change, includeTaxInPrices, ship } from "../steps.js"
import { announcePayment } from "../stripe.js"
import {
    bought, createStock, draft, editVariant, expectCleanAudit, expectSameStock, expectSku, Guest, lateGuest, payByHand, sharedDrop,
    skuOf, stocked, withoutWorker,
} from "./steps.js"

let options: Options

before(async () => {
    options = { ...await startHoldfast("carts"), ...dropOptions() }
    await start(options)
    await includeTaxInPrices(true)
})
beforeEach(() => void (logged.length = 0))
afterEach(async () => {
    Object.assign(network, { away: false, loseRequests: "", loseAnswers: "" })
    options.carts!.whenUnavailable = "refuse"
    await expectSameStock()
})
after(stop)

test("a checkout reserves its tracked variants, and the order confirms them without capturing the payment", async () => {
    const [mug, card] = [await stocked(5), await stocked(0, "trackInventory: FALSE")]
    const guest = await Guest.atPayment({ [mug]: 2, [card]: 1 })
    await expectSku(mug, { title: "Mug", available: 3, reserved: 2, on_hand: 5 })
    await guest.pay("")
    assert.equal(await guest.order.outcome(), "PaymentAuthorized Authorized")
    await expectSku(mug, { available: 3, reserved: 0, sold: 2 })
    const { lines, reference } = await guest.order.reservation()
    assert.deepEqual([lines.map(line => line.sku), reference], [[`variant-${mug}`], (await guest.order.read()).code])
    await assert.rejects(skuOf(card), /NOT_FOUND/)
})

test("a short cart names its variant and what is left, and succeeds after another checkout is abandoned", async () => {
    const [plenty, mug] = [await stocked(9), await stocked(4, "trackInventory: TRUE, useGlobalOutOfStockThreshold: false, outOfStockThreshold: 1")]
    const first = await Guest.atPayment({ [mug]: 2 })
    const second = await Guest.with({ [plenty]: 1, [mug]: 2 })
    assert.equal(await second.proceed(), `HOLDFAST_SOLD_OUT variant=${mug} left=1`)
    await expectSku(plenty, { reserved: 0 })
    await first.goBack()
    await expectSku(mug, { reserved: 0 })
    assert.equal(await second.proceed(), undefined)
    await change(admin, `cancelOrder(input: {orderId: ${second.order.id}})`)
    await expectSku(mug, { reserved: 0 })
})

test("parallel clicks reserve once, and a changed cart replaces its reservation", async () => {
    const mug = await stocked(3)
    const guest = await Guest.with({ [mug]: 2 })
    const refusals = await Promise.all([guest.proceed(), guest.proceed(), guest.proceed()])
    assert.doesNotMatch(refusals.join(), /HOLDFAST/)
    await expectSku(mug, { reserved: 2 })
    await withoutWorker(async () => {
        await guest.goBack()
        await guest.add(mug, 1)
        assert.equal(await guest.proceed(), undefined)
    })
    await expectSku(mug, { reserved: 3 })
})

test("the threshold is the floor, so backorders and their delivery work", async () => {
    const mug = await stocked(1, "trackInventory: INHERIT")
    await change(admin, "updateGlobalSettings(input: {outOfStockThreshold: -2})")
    await expectSku(mug, { floor: -2 })
    const [first, second] = [await Guest.atPayment({ [mug]: 3 }), await Guest.with({ [mug]: 1 })]
    assert.equal(await second.proceed(), `HOLDFAST_SOLD_OUT variant=${mug} left=0`)
    await first.pay()
    assert.equal(await first.order.outcome(), "PaymentSettled Settled")
    await change(admin, "updateGlobalSettings(input: {outOfStockThreshold: 0})")
    await withoutWorker(async () => {
        await editVariant(mug, "stockOnHand: 4")
        await first.order.fulfill(mug, 3)
    })
    await expectSku(mug, { available: 1, on_hand: 1, shipped: 3, floor: 0 })
})

test("fulfillments and cancellations reach holdfast, and Vendure's stock on hand decides", async () => {
    const mug = await stocked(10)
    const order = await bought({ [mug]: 4 })
    await order.fulfill(mug, 2)
    await expectSku(mug, { available: 6, sold: 4, shipped: 2, on_hand: 8 })
    await order.cancelFulfillment()
    await expectSku(mug, { available: 6, sold: 4, shipped: 0, on_hand: 10 })
    await order.fulfill(mug, 2)
    await order.cancel(mug, 1)
    await expectSameStock()
    await expectSku(mug, { sold: 3, shipped: 2 })
    await order.cancel()
    await expectSku(mug, { sold: 0, shipped: 0 })
    assert.equal((await order.reservation()).status, "refunded")
})

test("a modified order is exchanged once, even if the answer is lost, and a dry run changes nothing", async () => {
    const [mug, cup] = [await stocked(5), await stocked(5)]
    const order = await bought({ [mug]: 2 })
    await order.fulfill(mug, 1)
    await order.add(cup, 2, true)
    await expectSku(cup, { available: 5 })
    network.loseAnswers = "/exchange"
    await order.add(cup, 2)
    await until("the exchange to fail", () => logged.some(line => line.includes("exchangeOrder is unknown")))
    network.loseAnswers = ""
    await expectSku(cup, { available: 3, sold: 2, on_hand: 5 })
    await expectSku(mug, { available: 3, sold: 2, shipped: 1, on_hand: 4 })
    assert.equal((await order.reservation()).lines.length, 2)
})

test("a draft order needs a reservation too", async () => {
    const mug = await stocked(2)
    const [order, refusal] = await draft({ [mug]: 2 })
    assert.equal(refusal, undefined)
    assert.equal((await draft({ [mug]: 1 }))[1], `HOLDFAST_SOLD_OUT variant=${mug} left=0`)
    await payByHand(order)
    await expectSku(mug, { reserved: 0, sold: 2 })
})

test("a late payment keeps its order if the units are still there", async () => {
    const mug = await stocked(1)
    const late = await Guest.with({ [mug]: 1 })
    await ctl("sale", "put", "shop", "--payment-timeout", "1s")
    // On a slow machine, the reservation can expire during the checkout, which is then refused.
    await until("the checkout to succeed", async () => await late.proceed() === undefined)
        .finally(() => ctl("sale", "put", "shop", "--payment-timeout", "1h"))
    await until("the reservation to expire", async () => (await late.order.reservation()).status === "expired")
    await late.pay()
    assert.equal(await late.order.outcome(), "PaymentSettled Settled")
    await expectSku(mug, { sold: 1 })
})

test("late payers get their money back, and the buyer who has the reservation gets the unit", async () => {
    const mug = await stocked(1)
    const [charged, authorized] = [await lateGuest({ [mug]: 1 }), await lateGuest({ [mug]: 1 })]
    const punctual = await Guest.atPayment({ [mug]: 1 })
    await withoutWorker(async () => {
        await charged.pay()
        await authorized.pay("")
        await punctual.pay()
        await assert.rejects(charged.order.fulfill(mug, 1), /HOLDFAST_NOT_SOLD/)
    })
    assert.equal(await charged.order.outcome(), "Cancelled Refunded")
    assert.equal(await authorized.order.outcome(), "Cancelled Cancelled")
    assert.deepEqual(platform.get((await charged.order.read()).code), ["charge 12490", "refund 12490"])
    assert.equal(await punctual.order.outcome(), "PaymentSettled Settled")
    await punctual.order.fulfill(mug, 1)
    await expectSku(mug, { available: 0, on_hand: 0, shipped: 1 })
})

test("a refused order that staff are modifying is cancelled when they have finished", async () => {
    const mug = await stocked(1)
    const late = await lateGuest({ [mug]: 1 })
    await Guest.atPayment({ [mug]: 1 })
    const moveTo = (state: string) => change(admin, `transitionOrderToState(id: ${late.order.id}, state: "${state}")`)
    await withoutWorker(() => late.pay().then(() => moveTo("Modifying")))
    await until("the cancellation to fail", () => logged.some(line => line.includes("Vendure did not cancel")))
    assert.equal((await late.order.read()).lines[0].quantity, 1)
    await moveTo("PaymentSettled")
    assert.equal(await late.order.outcome(), "Cancelled Refunded")
})

test("a buyer is repaid if the reserved unit was given away, removed, or removed without an event", async () => {
    const removals: ((variant: string) => Promise<unknown>)[] = [
        async variant => (await bought({ [await stocked(1)]: 1 })).add(variant, 1),
        variant => editVariant(variant, "stockOnHand: 1"),
        variant => sql(`UPDATE stock_level SET "stockOnHand" = 1 WHERE "productVariantId" = $1`, variant),
    ]
    for (const remove of removals) {
        const mug = await stocked(2)
        const [first, second] = [await Guest.atPayment({ [mug]: 1 }), await Guest.atPayment({ [mug]: 1 })]
        await remove(mug)
        await withoutWorker(async () => {
            // The second order gets the earlier rows in the outbox, but the first one is paid first.
            await second.goBack()
            assert.equal(await second.proceed(), undefined)
            await first.pay()
            await second.pay()
        })
        assert.deepEqual([await first.order.outcome(), await second.order.outcome()], ["PaymentSettled Settled", "Cancelled Refunded"])
        await expectSku(mug, { available: 0, sold: 1, missing: 0 })
    }
})

test("while holdfast is away, checkouts fail, and payments and the staff's work arrive afterwards", async () => {
    const [mug, card] = [await stocked(9), await stocked(0, "trackInventory: FALSE")]
    const [old, paying, waiting] = [await bought({ [mug]: 2 }), await Guest.atPayment({ [mug]: 1 }), await Guest.with({ [mug]: 1 })]
    network.away = true
    assert.equal(await waiting.proceed(), "HOLDFAST_UNAVAILABLE")
    await Guest.atPayment({ [card]: 1 })
    await paying.pay()
    await old.fulfill(mug, 2)
    await editVariant(mug, "stockOnHand: 20")
    await until("the worker to fail", () => logged.some(line => line.includes("Cannot synchronize")))
    network.away = false
    await expectSku(mug, { available: 19, reserved: 0, sold: 3, shipped: 2, on_hand: 20 })
    assert.equal(await waiting.proceed(), undefined)
})

test("lost answers reserve and sell nothing twice", async () => {
    const mug = await stocked(3)
    const guest = await Guest.with({ [mug]: 2 })
    await withoutWorker(async () => {
        network.loseAnswers = "/orders"
        assert.equal(await guest.proceed(), "HOLDFAST_UNAVAILABLE")
        assert.equal((await skuOf(mug)).reserved, 2)
        network.loseAnswers = "/pay"
        await guest.add(mug, 1)
        assert.equal(await guest.proceed(), undefined)
    })
    await guest.pay()
    await until("the confirmation to fail", () => logged.some(line => line.includes("payOrder is unknown")))
    await editVariant(mug, "stockOnHand: 4")
    await until("the variant's row to be done", async () => (await sql("SELECT FROM holdfast_change WHERE kind = 'variant'")).length === 0)
    assert.equal((await skuOf(mug)).available, 0, "an order that may be sold is not counted twice")
    network.loseAnswers = ""
    await expectSku(mug, { available: 1, reserved: 0, sold: 3 })
})

test("an order waits for the unanswered confirmation of another, so that its count is current", async () => {
    const mug = await stocked(2)
    const [first, second] = [await Guest.atPayment({ [mug]: 1 }), await Guest.atPayment({ [mug]: 1 })]
    network.loseAnswers = "/pay"
    await first.pay()
    await until("the confirmation to fail", () => logged.some(line => line.includes("payOrder is unknown")))
    await editVariant(mug, "stockOnHand: 1")
    await second.pay()
    await until("the second order to wait", () => logged.some(line => line.includes("An earlier order")))
    network.loseAnswers = ""
    assert.deepEqual([await first.order.outcome(), await second.order.outcome()], ["PaymentSettled Settled", "Cancelled Refunded"])
})

test("if checkouts continue without holdfast, those that find no unit are repaid", async () => {
    const mug = await stocked(1)
    const guests = [await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 })]
    options.carts!.whenUnavailable = "continue"
    network.away = true
    assert.deepEqual(await Promise.all(guests.map(guest => guest.proceed())), [undefined, undefined])
    for (const guest of guests) await guest.pay()
    network.away = false
    const outcomes = await Promise.all(guests.map(guest => guest.order.outcome()))
    assert.deepEqual(outcomes.sort(), ["Cancelled Refunded", "PaymentSettled Settled"])
})

test("a paused sale refuses checkouts, even if they may continue without holdfast", async t => {
    const guest = await Guest.with({ [await stocked(1)]: 1 })
    options.carts!.whenUnavailable = "continue"
    await ctl("sale", "pause", "shop")
    t.after(() => ctl("sale", "resume", "shop"))
    assert.equal(await guest.proceed(), "HOLDFAST_REFUSED")
})

test("a payment at Stripe without a checkout is refunded if others have reserved the units", async () => {
    const mug = await stocked(1)
    const guest = await Guest.with({ [mug]: 1 })
    const intent = await guest.openStripe()
    await Guest.atPayment({ [mug]: 1 })
    assert.equal(await announcePayment(urls.vendure, intent), 200)
    assert.equal(await guest.order.outcome(), "Cancelled Refunded")
    assert.deepEqual(intent.refunds, [12490])
})

test("a variant can be bought before its SKU exists, whatever its name", async () => {
    let variant = ""
    await withoutWorker(async () => {
        variant = await createStock(2, "trackInventory: TRUE", ` \u202e\tA\n${"ü".repeat(99)}`)
        await (await Guest.atPayment({ [variant]: 1 })).pay()
    })
    await expectSku(variant, { title: `A ${"ü".repeat(59)}`, available: 1, sold: 1 })
})

test("the comparison repairs and reports what no event has announced", async () => {
    const [imported, adjusted, announced] = [await stocked(5), await stocked(5), await stocked(5)]
    const delayAnnouncements = (untilMs: number) => sql(`UPDATE holdfast_change SET "retryAtMs" = $1 WHERE kind = 'variant'`, untilMs)
    await withoutWorker(async () => {
        await sql(`UPDATE stock_level SET "stockOnHand" = 8 WHERE "productVariantId" = $1`, imported)
        await ctl("sku", "adjust", `variant-${adjusted}`, "+2")
        await editVariant(announced, "stockOnHand: 6")
        await delayAnnouncements(Number.MAX_SAFE_INTEGER) // so that the comparison finds this difference too
    })
    await admin.ask(`mutation { runScheduledTask(id: "holdfast-compare") { success } }`)
    await until("the comparison to report", () => logged.length >= 2).finally(() => delayAnnouncements(0))
    await expectSameStock()
    assert.deepEqual(logged, [[imported, "+3"], [adjusted, "-2"]].map(([id, units]) =>
        `The variant with the ID ${id} differed from its SKU, which was corrected: on hand ${units}, floor 0`))
})

test("a second stock location is refused", async () => {
    await assert.rejects(admin.ask(`mutation { createStockLocation(input: {name: "Lyon"}) { id } }`), /more than one stock location/)
    assert.equal((await sql("SELECT FROM stock_location")).length, 1)
})

test("a drop shares a variant's stock with carts", async () => {
    const drop = await sharedDrop(3)
    const buyer = await Buyer.atPayment(drop, 2)
    assert.equal(await (await Guest.with({ [drop.variant]: 2 })).proceed(), `HOLDFAST_SOLD_OUT variant=${drop.variant} left=1`)
    await bought({ [drop.variant]: 1 })
    await buyer.pay()
    await buyer.reaches("PaymentSettled", "paid")
    await expectSku(drop.variant, { available: 0, reserved: 0, sold: 3, on_hand: 3 })
    await cancelUnit(buyer)
    await expectSku(drop.variant, { available: 1, sold: 2 })
    await ship(buyer)
    await expectSku(drop.variant, { available: 1, shipped: 1, on_hand: 2 })
})

test("a drop's buyer is repaid if the shared unit is gone", async () => {
    const drop = await sharedDrop(1)
    const buyer = await Buyer.atPayment(drop)
    await editVariant(drop.variant, "stockOnHand: 0")
    await buyer.pay()
    await buyer.reaches("Cancelled", "refunded")
    await expectSku(drop.variant, { available: 0, sold: 0, missing: 0 })
    assert.deepEqual(platform.get(buyer.code), ["authorize 12490", "void"])
})

test("the cart of a shared drop becomes an ordinary one when its reservation has ended", async () => {
    const drop = await sharedDrop(2)
    const buyer = await Buyer.atPayment(drop)
    await change(buyer, `transitionOrderToState(state: "AddingItems")`)
    await change(buyer, `addItemToOrder(productVariantId: ${drop.variant}, quantity: 1)`)
    assert.equal(await buyer.proceed(), "HOLDFAST_CART_DIFFERS")
    await ctl("order", "cancel", buyer.reservation)
    assert.equal(await buyer.proceed(), undefined)
    await buyer.pay("direct: true")
    await expectSku(drop.variant, { available: 0, sold: 2 })
})

test("the audit is clean", expectCleanAudit)
