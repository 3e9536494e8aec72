// Carts in a shop where other code, the payment platform or the worker does something unexpected.
import { until } from "@holdfast/fixture"
import * as vendure from "@vendure/core"
import assert from "node:assert/strict"
import { createHash } from "node:crypto"
import { after, afterEach, before, beforeEach, test } from "node:test"
import { HoldfastWatchdog } from "../../src/carts/watchdog.js"
import { logged, outage, platform } from "../config.js"
import { admin, type Json, service, sql, start, startHoldfast, stop, urls } from "../shop.js"
import { change } from "../steps.js"
import { announcePayment } from "../stripe.js"
import {
    bought, createStock, editVariant, expectCleanAudit, expectSameStock, expectSku, Guest, lateGuest, MANUAL, settled, skuOf, stocked,
    withoutWorker,
} from "./steps.js"

before(async () => start(await startHoldfast("carts")))
beforeEach(() => void (logged.length = 0))
afterEach(async () => {
    outage.refunds = false
    await expectSameStock()
})
after(stop)

function shopContext(): Promise<vendure.RequestContext> {
    return service(vendure.RequestContextService).create({ apiType: "shop" })
}

/** A shop's own checkout mutation, which fails after the transition. */
async function proceedAndRollBack({ order }: Guest): Promise<void> {
    await assert.rejects(service(vendure.TransactionalConnection).withTransaction(await shopContext(), async ctx => {
        await service(vendure.OrderService).transitionToState(ctx, Number(order.id), "ArrangingPayment")
        throw new Error("rolled back")
    }), /rolled back/)
}

/** What Mollie's plug-in does before it sends the buyer to pay: it checks the transition, outside any transaction. */
async function checkTransition(guest: Guest): Promise<void> {
    const ctx = await shopContext()
    const order = await service(vendure.OrderService).findOne(ctx, Number(guest.order.id))
    await service(vendure.OrderStateMachine).transition(ctx, order!, "ArrangingPayment")
}

test("a checkout that only checks the transition keeps its reservation until it is paid or cancelled", async () => {
    const mug = await stocked(2)
    const [payer, leaver, third] = [await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 })]
    const intent = await payer.openStripe()
    await checkTransition(payer)
    await checkTransition(leaver)
    await sql("INSERT INTO holdfast_change (kind, subject) VALUES ('order', $1)", payer.order.id)
    await expectSku(mug, { reserved: 2 })
    await assert.rejects(checkTransition(third), /HOLDFAST_SOLD_OUT/)
    await change(admin, `cancelOrder(input: {orderId: ${leaver.order.id}})`)
    await expectSku(mug, { reserved: 1 })
    await announcePayment(urls.vendure, intent)
    assert.equal(await payer.order.outcome(), "PaymentSettled Settled")
    await expectSku(mug, { available: 1, reserved: 0, sold: 1 })
})

test("a payment at Stripe without a checkout is refunded if others have bought the units", async () => {
    const mug = await stocked(1)
    const [guest, other] = [await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 })]
    const intent = await guest.openStripe()
    await bought({ [mug]: 1 })
    assert.match(await other.proceed() ?? "", /insufficient stock/)
    await announcePayment(urls.vendure, intent)
    assert.equal(await guest.order.outcome(), "Cancelled Refunded")
    assert.deepEqual(intent.refunds, [intent.amount])
    await expectSku(mug, { available: 0, sold: 1 })
})

test("a refund that throws is retried, and the cancellation is announced once", async t => {
    const mug = await stocked(1)
    const late = await lateGuest({ [mug]: 1 })
    await Guest.atPayment({ [mug]: 1 })
    const states: string[] = []
    const subscription = service(vendure.EventBus).ofType(vendure.OrderStateTransitionEvent).subscribe(event => states.push(event.toState))
    t.after(() => subscription.unsubscribe())
    outage.refunds = true
    await late.pay()
    await until("the refund to fail", () => logged.some(line => line.includes("The payment platform is unavailable")))
    assert.equal((await late.order.read()).state, "Cancelled")
    outage.refunds = false
    await until("the retry to succeed", async () => await late.order.outcome() === "Cancelled Refunded")
    assert.deepEqual(states, ["PaymentSettled", "Cancelled"])
    assert.deepEqual(platform.get((await late.order.read()).code)!.map(action => action.split(" ")[0]), ["charge", "refund"])
})

test("a checkout that Vendure has rolled back reserves nothing twice, and its refusal does not last", async () => {
    const mug = await stocked(1)
    const [first, second] = [await Guest.with({ [mug]: 1 }), await Guest.with({ [mug]: 1 })]
    await proceedAndRollBack(first)
    await proceedAndRollBack(second)
    assert.equal(await first.proceed(), undefined)
    await first.goBack()
    await expectSku(mug, { reserved: 0 })
    assert.equal(await second.proceed(), undefined)
})

test("a buyer who returns to the payment gets the whole payment timeout again", async () => {
    const guest = await Guest.atPayment({ [await stocked(1)]: 1 })
    const earlier = await guest.order.reservation()
    await until("the reservation to age", () => Date.now() - Date.parse(earlier.created_at) > 2000)
    await withoutWorker(async () => {
        await guest.goBack()
        assert.equal(await guest.proceed(), undefined)
    })
    const { order_id, pay_by } = await guest.order.reservation()
    assert.equal(order_id, earlier.order_id)
    assert.ok(Date.parse(pay_by!) >= Date.parse(earlier.pay_by!) + 2000)
})

test("an order leaves alone the reservation that has its ID in a new cluster", async () => {
    const mug = await stocked(9)
    const [sold, leaving] = [await bought({ [mug]: 1 }), await Guest.atPayment({ [mug]: 1 })]
    const [otherSold, otherPaying] = [await bought({ [mug]: 2 }), await Guest.atPayment({ [mug]: 2 })]
    for (const [order, other] of [[sold, otherSold], [leaving.order, otherPaying.order]] as const) {
        await sql(`UPDATE holdfast_cart SET "reservationId" = $2 WHERE "orderId" = $1`, order.id, (await other.reservation()).order_id)
    }
    await sold.cancel()
    await leaving.goBack()
    await settled()
    assert.deepEqual([(await otherSold.reservation()).status, (await otherPaying.order.reservation()).status], ["paid", "pending_payment"])
})

test("staff cannot fulfill an unconfirmed order with a persisted query either", async () => {
    const guest = await Guest.atPayment({ [await stocked(1)]: 1 })
    await withoutWorker(async () => {
        await guest.pay()
        const [line] = (await guest.order.read()).lines
        const query = `mutation { addFulfillmentToOrder(input: {lines: [{orderLineId: ${line.id}, quantity: 1}], ${MANUAL}}) { __typename } }`
        const extensions = { persistedQuery: { version: 1, sha256Hash: createHash("sha256").update(query).digest("hex") } }
        for (const body of [{ query, extensions }, { extensions }]) {
            const answer: Json = await (await admin.get("/admin-api", { method: "POST", body: JSON.stringify(body) })).json()
            assert.match(JSON.stringify(answer), /HOLDFAST_NOT_SOLD/)
        }
    })
})

test("an automatic fulfillment is shipped, or gets a note if holdfast refuses its order", async () => {
    const download = await createStock(2, "trackInventory: TRUE", "Download")
    await settled()
    const late = await lateGuest({ [download]: 1 })
    await bought({ [download]: 1 })
    await expectSku(download, { available: 1, shipped: 1, on_hand: 1 })
    await Guest.atPayment({ [download]: 1 })
    await late.pay()
    assert.equal(await late.order.outcome(), "PaymentSettled Settled")
    assert.match(JSON.stringify((await late.order.read()).history), /Refused \(SOLD_OUT\), but already fulfilled/)
    await expectSku(download, { on_hand: 0, missing: 1 })
})

test("a worker does nothing while another has the lock, and a stalled outbox is reported", async () => {
    const mug = await stocked(1)
    const task = service(vendure.ConfigService).schedulerOptions.tasks.find(({ id }) => id === "holdfast-sync")!
    const injector = new vendure.Injector({ get: service } as never)
    const reportsStall = async () => {
        logged.length = 0
        await service(HoldfastWatchdog).check()
        await service(HoldfastWatchdog).check()
        return logged.some(line => line.includes("Check that Vendure's worker is running"))
    }
    await withoutWorker(async () => {
        await editVariant(mug, "stockOnHand: 5")
        await task.execute(injector)
        assert.equal((await skuOf(mug)).available, 1)
        assert.equal(await reportsStall(), true)
    })
    await expectSku(mug, { available: 5 })
    await withoutWorker(async () => {
        await sql("DELETE FROM holdfast_change") // in case a comparison has just become due
        await sql(`INSERT INTO holdfast_change (kind, subject, "retryAtMs") VALUES ('repayment', '0', $1)`, Date.now() + 3600_000)
        assert.equal(await reportsStall(), false, "a repayment that is not due is no stall")
    })
})

test("the audit is clean", expectCleanAudit)
