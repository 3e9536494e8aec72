// Money that goes back: refunds from holdfast and at Stripe, failed refunds and disputes. The buyer is never paid twice.
import assert from "node:assert/strict"
import { randomUUID } from "node:crypto"
import { after, before, describe, test } from "node:test"
import { Holdfast } from "@holdfast/client"
import { until } from "@holdfast/fixture"
import pg from "pg"
import type Stripe from "stripe"
import { releaseHold } from "../src/payments/holds.js"
import { type Payment, type Purchase, Shop } from "./support/index.js"
import {
    alertsOf, assertOutcome, beforeExpiry, cancel, eraseRefundReasons, holdOf, type Outcome, recordRefund, warehouseRows,
} from "./support/purchases.js"
import { STAFF } from "./support/shop.js"

/** holdfast keeps the refund totals of at most as many payments as it has room for orders. */
const TOTALS_KEPT = 256

const shop = await Shop.start({ nodeConfig: [`orders-max = ${TOTALS_KEPT}`], config: { stripe: { promotion_codes: true } } })
after(() => shop.stop())
shop.stripe.webhooks.disturb({ seed: 1, delayMs: 30 })
const sale = await shop.createSale({ prices: { 42: 12_000, 43: 12_000, sandal: 9000 } })

/** What Stripe still has of refunds that holdfast shows, because the shop has paid them by other means. */
let paidOtherwise = 0

/** A status that ends the run of a job. A request that gets 429 or 500 is sent again within the same run. */
const NOT_RETRIED = 408

type Paid = Purchase & { payment: Payment }

async function buy(sizes?: Record<string, number>, code?: string): Promise<Paid> {
    const purchase = await shop.buy(sale, sizes, { code })
    return { ...purchase, payment: purchase.checkout.paymentMade() }
}

/** A payment of 120.00 for a cancelled order. `prepare` runs before the service learns of it. */
async function payCancelled(prepare: (payment: Payment) => unknown): Promise<Paid> {
    const purchase = await shop.reachCheckout(sale)
    await Promise.all([cancel(shop, purchase.order), beforeExpiry(shop, purchase, () => {
        purchase.checkout.pay()
        prepare(purchase.checkout.paymentMade())
    })])
    return { ...purchase, payment: purchase.checkout.paymentMade() }
}

/** The mails of a paid order with this many refunds. */
const mails = (refunds: number) => ["receipt", ...Array<string>(refunds).fill("refunded")]

/** An order of 120.00 after these refunds, all of which have succeeded. */
function afterRefunds(...refunds: number[]): Outcome {
    const refunded = refunds.reduce((sum, amount) => sum + amount, 0)
    const status = refunded < 12_000 ? "paid" : "refunded"
    return { status, refunded, kept: 12_000 - refunded, refunds, mails: mails(refunds.length) }
}

const lastRefund = ({ payment }: Paid): Stripe.Refund => payment.refunds.at(-1) ?? assert.fail("there is no refund")

async function refund({ order }: Purchase, amount?: number, reason?: string): Promise<void> {
    await recordRefund(shop, order, { amount, reason })
    await shop.idle()
}

/** Unlike `holdOf`, this starts no process, and also finds the hold of an order that has nothing to ship. */
async function storedHold({ checkout }: Purchase): Promise<unknown> {
    return (await shop.query("SELECT hold FROM checkout.sessions WHERE id = $1", checkout.id))[0]?.hold
}

async function assertHold(purchase: Purchase, expected: string | null): Promise<void> {
    await shop.idle()
    assert.equal(await storedHold(purchase), expected)
}

/** The page behind the link in the receipt. */
async function orderPage({ email }: Purchase): Promise<string> {
    const { text } = await shop.mail.waitFor(email, "receipt")
    return (await shop.fetch(/\S+\/order\?\S+/.exec(text)?.[0] ?? assert.fail(text))).text()
}

function release({ checkout }: Purchase, seen: string): Promise<boolean> {
    const pool = new pg.Pool({ connectionString: shop.postgresUrl })
    return releaseHold(pool, checkout.id, seen).finally(() => pool.end())
}

async function forgetTotals(): Promise<void> {
    const holdfast = new Holdfast({ url: shop.cluster.url })
    await Promise.all(Array.from({ length: 8 }, async () => {
        for (let other = 0; other < TOTALS_KEPT / 8; other++) {
            await holdfast.reportPayment({
                type: "payment.refunded", payment_id: randomUUID(), refunded_amount: 0, currency: "EUR",
                as_of: new Date().toISOString(),
            }, shop.cluster.secret("payment-webhook"))
        }
    }))
}

/** Leaves the session as the migration leaves one of a release that did not store its reports. */
async function upgrade({ checkout }: Purchase): Promise<void> {
    await shop.idle()
    for (const refund of checkout.paymentMade().refunds) refund.metadata = {}
    await shop.query("DELETE FROM checkout.refunds WHERE session_id = $1", checkout.id)
    const upgraded = new Date()
    await shop.query("UPDATE checkout.sessions SET reported = NULL, unmarked_until = $2 WHERE id = $1", checkout.id, upgraded)
    // The next refund is dated by cluster time, which can be slightly behind, and must not seem older than the upgrade.
    await until("cluster time to pass the upgrade", async () => new Date((await shop.admin.call("getTime")).time) > upgraded)
}

const win = ({ payment }: Paid) => payment.closeDispute(payment.disputes[0] ?? assert.fail("there is no dispute"), "won")

const TO_CHECK = "its refunds need to be checked"

describe("money that goes back", { concurrency: true }, () => {
    describe("a refund that is recorded in holdfast", { concurrency: true }, () => {
        test("is executed, in parts and then in full", async () => {
            const paid = await buy()
            await refund(paid, 1000)
            await assertOutcome(shop, paid, afterRefunds(1000))
            await refund(paid, 1000)
            await refund(paid)
            await assertOutcome(shop, paid, afterRefunds(1000, 1000, 10_000))
        })

        test("by line is the price less its share of the discount", async () => {
            const paid = await buy({ 42: 1, sandal: 1 }, "TEN")
            await recordRefund(shop, paid.order, { lines: [{ sku: `${sale}-sandal`, quantity: 1 }] })
            await assertOutcome(shop, paid, { ...afterRefunds(8100), kept: 10_800 })
        })

        test("while another is being executed is executed too", async () => {
            const paid = await buy()
            shop.stripe.once("before", "refunds.create", paid.email, async () => {
                await recordRefund(shop, paid.order, { amount: 700, reason: "manual" })
                await recordRefund(shop, paid.order, { amount: 2000 })
            })
            await refund(paid, 1000)
            await assertOutcome(shop, paid, { ...afterRefunds(1000, 2000), refunded: 3700 })
            paidOtherwise += 700
        })

        test("as manual is left out, and does not hide later refunds", async () => {
            const paid = await buy()
            await refund(paid, 3000, "Manual: cash at the counter")
            await assertOutcome(shop, paid, { ...afterRefunds(), refunded: 3000 })
            paid.payment.refund(500)
            await assertOutcome(shop, paid, { ...afterRefunds(500), refunded: 3500 })
            await refund(paid)
            await assertOutcome(shop, paid, { ...afterRefunds(500, 8500), status: "refunded", refunded: 12_000 })
            paidOtherwise += 3000
        })

        test("as manual is left out after an erasure has deleted the reason of an earlier one", async () => {
            const paid = await buy()
            await refund(paid, 3000, "manual")
            await eraseRefundReasons(shop, paid.order)
            await refund(paid, 2000, "manual")
            await refund(paid, 1000)
            await assertOutcome(shop, paid, { ...afterRefunds(1000), refunded: 6000 })
            paidOtherwise += 5000
        })

        test("by a cheaper exchange is executed, and so is a refund of the new order", async () => {
            const paid = await buy(), lines = [{ sku: `${sale}-sandal`, quantity: 1 }]
            const { order_id } = await shop.admin.call("exchangeOrder", { path: { order: paid.order }, body: { lines } })
            await assertOutcome(shop, paid, afterRefunds(3000))
            await assertHold(paid, null)
            await recordRefund(shop, order_id)
            await assertOutcome(shop, paid, afterRefunds(3000, 9000))
        })

        test("is not repeated while it is pending", async () => {
            const paid = await buy()
            paid.payment.refundsBegin = "pending"
            await refund(paid, 4000)
            await assertOutcome(shop, paid, afterRefunds(4000))
            paid.payment.settleRefund(lastRefund(paid))
            await assertOutcome(shop, paid, afterRefunds(4000))
        })

        test("is not repeated if somebody makes it at Stripe before the service does", async () => {
            const paid = await buy()
            shop.stripe.once("before", "sessions.retrieve", paid.email, () => void paid.payment.refund(4000))
            await refund(paid, 4000)
            await assertOutcome(shop, paid, { ...afterRefunds(4000), alerts: 1 })
        })

        for (const state of ["requires_action", "insufficient_funds"] as const) {
            test(`is neither repeated nor announced to the buyer in the state ${state}`, async () => {
                const paid = await buy()
                paid.payment.refundsBegin = state
                await refund(paid, 4000)
                await assertOutcome(shop, paid, { ...afterRefunds(4000), mails: mails(0) })
                paid.payment.settleRefund(lastRefund(paid))
                await assertOutcome(shop, paid, afterRefunds(4000))
            })
        }

        test("without units holds the parcel once it covers the discounted price of an article", async () => {
            const paid = await buy({ 42: 1, 43: 1, sandal: 1 }, "TEN")
            await recordRefund(shop, paid.order, { lines: [{ sku: `${sale}-43`, quantity: 1 }] })
            await refund(paid, 8099)
            await assertHold(paid, null)
            await refund(paid, 1)
            await assertHold(paid, "the price of an article has been refunded")
        })

        for (const [when, fault] of [["before", 500], ["before", 429], ["after", 500], ["after", "disconnect"]] as const) {
            test(`is made once after ${fault} ${when} Stripe executes it`, async () => {
                const paid = await buy()
                shop.stripe.once(when, "refunds.create", paid.email, () => fault)
                await refund(paid, 4000)
                await assertOutcome(shop, paid, afterRefunds(4000))
            })
        }
    })

    describe("a refund at Stripe", { concurrency: true }, () => {
        test("reaches holdfast and causes no other", async () => {
            const paid = await buy()
            paid.payment.refund(2500)
            await assertOutcome(shop, paid, afterRefunds(2500))
            await refund(paid, 500)
            paid.payment.refund()
            await assertOutcome(shop, paid, afterRefunds(2500, 500, 9000))
        })

        test("of a part holds the parcel until staff release it, and the next one holds it again", async () => {
            const paid = await buy(), reason = "partly refunded at Stripe"
            paid.payment.refund(11_510)
            await shop.idle()
            assert.equal(await holdOf(shop, paid), reason)
            assert.equal(await release(paid, reason), true)
            await refund(paid, 100)
            await assertHold(paid, null)
            paid.payment.refund(100)
            await assertHold(paid, reason)
            paid.payment.refund(100)
            await assertHold(paid, `${reason} (2 times)`)
            assert.equal(await release(paid, reason), false, "staff have not seen the last refund")
        })

        test("is counted beyond the first page of the list", async () => {
            const paid = await buy(), amounts = Array.from({ length: 23 }, (_, i) => 100 + i)
            for (const amount of amounts) paid.payment.refund(amount)
            await shop.idle()
            await refund(paid, 1000)
            await assertOutcome(shop, paid, afterRefunds(...amounts, 1000))
        })

        test("before the service knows the payment keeps it from paying the order", async () => {
            const purchase = await shop.reachCheckout(sale)
            purchase.checkout.pay()
            purchase.checkout.paymentMade().refund()
            await assertOutcome(shop, purchase, { status: "pending_payment", kept: 0, refunds: [12_000], mails: ["refunded"] })
        })

        test("of a part of a rejected payment leaves the rest to the service", async () => {
            const paid = await payCancelled(payment => payment.refund(2000))
            await assertOutcome(shop, paid,
                { status: "cancelled", kept: 0, refunds: [2000, 10_000], mails: ["refunded", "refunded"] })
        })

        test("is not made for a payment that somebody has marked as returned", async () => {
            const purchase = await shop.reachCheckout(sale)
            shop.stripe.once("before", "refunds.create", purchase.email, async () => {
                await shop.admin.call("paymentReturned", { path: { payment: purchase.checkout.paymentMade().id } })
                return NOT_RETRIED
            })
            await Promise.all([beforeExpiry(shop, purchase, () => purchase.checkout.pay()), cancel(shop, purchase.order)])
            await assertOutcome(shop, purchase, { status: "cancelled", kept: 12_000, mails: [], alerts: 1 })
            paidOtherwise += 12_000
        })
    })

    describe("a refund that is cancelled", { concurrency: true }, () => {
        for (const seen of [true, false]) {
            test(`${seen ? "after" : "before"} the service has seen it is taken back, and allows later refunds`, async () => {
                const paid = await buy()
                if (!seen) shop.stripe.once("after", "refunds.create", paid.email, () => {
                    paid.payment.cancelRefund(lastRefund(paid))
                    return NOT_RETRIED
                })
                paid.payment.refundsBegin = "requires_action"
                await refund(paid)
                if (seen) paid.payment.cancelRefund(lastRefund(paid))
                await assertOutcome(shop, paid, { ...afterRefunds(), refunds: [12_000], alerts: 1 })
                assert.doesNotMatch(alertsOf(shop, paid).join(), /failed|other means/)
                assert.equal(await release(paid, "a refund was cancelled"), true)
                paid.payment.refundsBegin = "succeeded"
                await refund(paid, 1000)
                await assertOutcome(shop, paid, { ...afterRefunds(1000), refunds: [12_000, 1000], alerts: 1 })
                await assertHold(paid, null)
            })
        }

        test("leaves a rejected payment to the staff", async () => {
            const paid = await payCancelled(() => undefined), outcome = { status: "cancelled" as const, alerts: 1 }
            await shop.idle()
            paid.payment.cancelRefund(lastRefund(paid))
            await assertOutcome(shop, paid, { ...outcome, kept: 12_000, refunds: [12_000], mails: ["refunded"] })
            paid.payment.refund() // as the mail advises
            await assertOutcome(shop, paid, { ...outcome, kept: 0, refunds: [12_000, 12_000], mails: ["refunded", "refunded"] })
        })
    })

    describe("a refund that fails", { concurrency: true }, () => {
        const FAILED = { status: "paid" as const, kept: 12_000, alerts: 1, mails: mails(1) }

        test("is taken back in holdfast, told to the staff and not repeated", async () => {
            const paid = await buy()
            await refund(paid)
            paid.payment.failRefund(lastRefund(paid))
            await assertOutcome(shop, paid, { ...FAILED, refunds: [12_000] })
            assert.match(await holdOf(shop, paid) ?? "", /refund has failed/)
            await refund(paid, undefined, "manual transfer")
            await assertOutcome(shop, paid, { ...FAILED, status: "refunded", refunded: 12_000, refunds: [12_000] })
            paidOtherwise += 12_000
        })

        test("makes the next refund a matter for the staff, even if it has the same amount", async () => {
            const paid = await buy()
            await refund(paid, 3000)
            paid.payment.failRefund(lastRefund(paid))
            await shop.idle()
            await refund(paid, 3000, "manual")
            await refund(paid, 3000)
            await assertOutcome(shop, paid, { ...FAILED, refunded: 6000, refunds: [3000], alerts: 2 })
            paidOtherwise += 6000
        })

        test("before the service has seen it is not repeated either, and the staff is told the total", async () => {
            const paid = await buy()
            shop.stripe.once("after", "refunds.create", paid.email, () => {
                paid.payment.failRefund(lastRefund(paid))
                return NOT_RETRIED
            })
            await refund(paid, 3000)
            await assertOutcome(shop, paid, { ...FAILED, refunded: 3000, refunds: [3000], mails: mails(0) })
            await refund(paid, 2000)
            assert.deepEqual(alertsOf(shop, paid).map(text => /Amount: (.*)/.exec(text)?.[1]), ["€30.00", "€50.00"])
            assert.match(alertsOf(shop, paid)[1] ?? "", /total for this payment/)
            assert.equal(paid.payment.refunds.length, 1)
            paidOtherwise += 5000
        })

        test("is no longer part of the total once it is recorded as paid manually", async () => {
            const paid = await buy()
            paid.payment.refund(3000)
            await shop.idle()
            paid.payment.failRefund(lastRefund(paid))
            await shop.idle()
            await refund(paid, 3000, "manual")
            await refund(paid, 2000)
            assert.deepEqual(alertsOf(shop, paid).map(text => /Amount: (.*)/.exec(text)?.[1]), ["€30.00", "€20.00"])
            paidOtherwise += 5000
        })

        test("because Stripe refuses it is left to the staff", async () => {
            const paid = await buy()
            shop.stripe.once("before", "refunds.create", paid.email, () => 400)
            await refund(paid, 3000)
            await assertOutcome(shop, paid, { ...afterRefunds(), refunded: 3000, alerts: 1 })
            await assertHold(paid, "Stripe has not made a recorded refund")
            assert.doesNotMatch(await orderPage(paid), /Refunded/)
            paid.payment.refund(3000) // as the mail advises
            await assertOutcome(shop, paid, { ...afterRefunds(3000), alerts: 1 })
            assert.match(await orderPage(paid), /Refunded.*30\.00/)
        })

        test("puts a rejected payment back on the list", async () => {
            const paid = await payCancelled(() => undefined), payment = paid.payment.id
            await shop.idle()
            paid.payment.failRefund(lastRefund(paid))
            const outcome = { ...FAILED, status: "cancelled" as const, refunds: [12_000], mails: ["refunded"] }
            await assertOutcome(shop, paid, outcome)
            const { items } = await shop.admin.call("listPayments", { query: { state: "to_return" } })
            assert.ok(items.some(item => item.payment_id === payment))
            await shop.admin.call("paymentReturned", { path: { payment } })
            await assertOutcome(shop, paid, outcome)
            paidOtherwise += 12_000
        })
    })

    describe("a dispute", { concurrency: true }, () => {
        const WITHDRAWN = { status: "refunded" as const, refunded: 12_000, kept: 0, mails: mails(0) }

        for (const end of ["won", "lost"] as const) {
            test(`takes the money, and is ${end}`, async () => {
                const paid = await buy(), dispute = paid.payment.dispute()
                await assertOutcome(shop, paid, WITHDRAWN)
                paid.payment.closeDispute(dispute, end)
                await assertOutcome(shop, paid, end === "won" ? afterRefunds() : WITHDRAWN)
            })

            test(`that overtakes a recorded refund is told to the staff, and is ${end}`, async () => {
                const paid = await buy()
                shop.stripe.once("before", "refunds.create", paid.email, () => void paid.payment.dispute())
                await refund(paid)
                await assertOutcome(shop, paid, { ...WITHDRAWN, alerts: 1 })
                paid.payment.closeDispute(paid.payment.disputes[0] ?? assert.fail(), end)
                if (end === "lost") return assertOutcome(shop, paid, { ...WITHDRAWN, alerts: 1 })
                await assertOutcome(shop, paid, { ...afterRefunds(12_000), alerts: 1 })
                await assertHold(paid, null)
            })

            test(`about a part blocks a recorded refund, and is ${end}`, async () => {
                const paid = await buy(), dispute = paid.payment.dispute(5000)
                await shop.idle()
                await refund(paid, 2000)
                const blocked = { status: "paid" as const, refunded: 7000, kept: 7000, mails: mails(0), alerts: 1 }
                await assertOutcome(shop, paid, blocked)
                paid.payment.closeDispute(dispute, end)
                await assertOutcome(shop, paid, end === "won" ? { ...afterRefunds(2000), alerts: 1 } : blocked)
                if (end === "lost") paidOtherwise += 2000
            })

            test(`of a rejected payment replaces its refund, and is ${end}`, async () => {
                const paid = await payCancelled(payment => payment.dispute())
                const returned = { status: "cancelled" as const, kept: 0, mails: [] }
                await assertOutcome(shop, paid, returned)
                paid.payment.closeDispute(paid.payment.disputes[0] ?? assert.fail(), end)
                await assertOutcome(shop, paid, { ...returned, ...end === "won" && { refunds: [12_000], mails: ["refunded"] } })
            })
        }

        for (const end of ["won", "lost"] as const) test(`that is ${end} and reinstates 90 of 120 counts as 30`, async () => {
            const paid = await buy(), dispute = paid.payment.dispute()
            await shop.idle()
            paid.payment.closeDispute(dispute, end, 9000)
            await assertOutcome(shop, paid, { status: "paid", refunded: 3000, kept: 9000, mails: mails(0) })
            await assertHold(paid, "a dispute has returned money to the buyer")
        })

        test("without a balance transaction holds the parcel, and counts once it is lost", async () => {
            const paid = await buy(), dispute = paid.payment.inquire()
            await assertHold(paid, "the buyer's bank has opened an inquiry")
            assert.equal(await release(paid, "the buyer's bank has opened an inquiry"), true)
            paid.payment.advanceDispute(dispute, "warning_under_review")
            await assertHold(paid, null)
            paid.payment.advanceDispute(dispute, "needs_response")
            await assertHold(paid, "the payment is disputed")
            paid.payment.closeDispute(dispute, "lost")
            await assertOutcome(shop, paid, WITHDRAWN)
        })

        test("that holdfast took for a recorded refund leaves that refund to the staff once it is won", async () => {
            const paid = await buy(), holdfast = new Holdfast({ url: shop.cluster.url })
            shop.stripe.once("before", "refunds.create", paid.email, async () => {
                // Without the reason chargeback, this total looks like the execution of the refund.
                await holdfast.reportPayment({
                    type: "payment.refunded", payment_id: paid.payment.id, order_id: paid.order, refunded_amount: 12_000,
                    currency: "EUR", as_of: new Date().toISOString(),
                }, shop.cluster.secret("payment-webhook"))
                paid.payment.dispute()
            })
            await refund(paid)
            await assertOutcome(shop, paid, { ...WITHDRAWN, alerts: 1 })
            win(paid)
            await assertOutcome(shop, paid, { ...afterRefunds(), alerts: 2 })
            assert.match(alertsOf(shop, paid)[1] ?? "", /Record it again.*Amount: €120\.00/s)
            await assertHold(paid, TO_CHECK)
            await refund(paid) // as the mail advises
            await assertOutcome(shop, paid, { ...afterRefunds(12_000), alerts: 2 })
        })

        test("gives the reason chargeback only to the totals that it has changed", async () => {
            const paid = await buy(), dispute = paid.payment.dispute(5000)
            await shop.idle()
            paid.payment.closeDispute(dispute, "won", 4000)
            await shop.idle()
            paid.payment.refund(500)
            await shop.idle()
            const { refunds } = await shop.admin.call("getOrderPayments", { path: { order: paid.order } })
            assert.deepEqual(refunds.map(({ amount, reason }) => [amount, reason]),
                [[5000, "chargeback"], [-4000, "chargeback"], [500, "refund"]])
        })

        test("that is won leaves an earlier refund as it is", async () => {
            const paid = await buy()
            await refund(paid, 2000)
            const dispute = paid.payment.dispute()
            await assertOutcome(shop, paid, { ...WITHDRAWN, refunds: [2000], mails: mails(1) })
            paid.payment.closeDispute(dispute, "won")
            await assertOutcome(shop, paid, afterRefunds(2000))
        })

        test("about all of a partly refunded payment is lost, and only that part is reinstated", async () => {
            const paid = await buy(), outcome = { ...WITHDRAWN, refunds: [2000], mails: mails(1) }
            await refund(paid, 2000)
            const dispute = paid.payment.dispute(12_000)
            await assertOutcome(shop, paid, { ...outcome, kept: -2000 })
            paid.payment.closeDispute(dispute, "lost", 2000)
            await assertOutcome(shop, paid, outcome)
        })

        test("about a part holds the parcel until it is won", async () => {
            const paid = await buy(), dispute = paid.payment.dispute(5000)
            await shop.idle()
            assert.match(await holdOf(shop, paid) ?? "", /disputed/)
            paid.payment.closeDispute(dispute, "won")
            await shop.idle()
            assert.equal(await holdOf(shop, paid), "")
        })

        test("that makes a pending refund fail does not ask the staff to pay the buyer again", async () => {
            const paid = await buy()
            paid.payment.refundsBegin = "pending"
            await refund(paid)
            const dispute = paid.payment.dispute()
            await assertOutcome(shop, paid, { ...WITHDRAWN, refunds: [12_000], mails: mails(1), alerts: 1 })
            assert.doesNotMatch(alertsOf(shop, paid).join(), /Pay the buyer/)
            paid.payment.closeDispute(dispute, "won")
            await assertOutcome(shop, paid, { status: "paid", kept: 12_000, refunds: [12_000], mails: mails(1), alerts: 2 })
            assert.match(alertsOf(shop, paid).join(), /Pay the buyer/)
        })

        test("that is only an inquiry moves no money and allows refunds, until it escalates", async () => {
            const paid = await buy(), inquiry = paid.payment.inquire(11_000)
            await assertOutcome(shop, paid, afterRefunds())
            await refund(paid, 1000)
            await assertOutcome(shop, paid, afterRefunds(1000))
            paid.payment.escalate(inquiry)
            await assertOutcome(shop, paid, { ...WITHDRAWN, refunds: [1000], mails: mails(1) })
        })
    })
})

describe("a refund that states units and money", { concurrency: true }, () => {
    async function takeBack(order: string, size: string, amount: number): Promise<void> {
        await recordRefund(shop, order, { lines: [{ sku: `${sale}-${size}`, quantity: 1 }], amount, restock: true })
    }
    const toShip = async (paid: Paid) => (await warehouseRows(shop, paid)).map(row => row.sku)

    test("is executed with its amount, and the kept fee can follow", async () => {
        const paid = await buy()
        await takeBack(paid.order, "42", 11_700)
        await assertOutcome(shop, paid, afterRefunds(11_700))
        assert.match(shop.mail.to(paid.email, "refunded")[0]!.text, /117\.00/)
        assert.deepEqual(await toShip(paid), [])
        await refund(paid)
        await assertOutcome(shop, paid, afterRefunds(11_700, 300))
    })

    test("moves no money and sends no mail if the amount is 0", async () => {
        const paid = await buy({ 42: 1, sandal: 1 })
        await takeBack(paid.order, "sandal", 0)
        await assertOutcome(shop, paid, { ...afterRefunds(), kept: 21_000 })
        assert.deepEqual(await toShip(paid), [`${sale}-42`])
    })

    test("takes the money from the first order after an exchange", async () => {
        const paid = await buy(), lines = [{ sku: `${sale}-43`, quantity: 1 }]
        const { order_id } = await shop.admin.call("exchangeOrder", { path: { order: paid.order }, body: { lines } })
        await takeBack(order_id, "43", 5000)
        await assertOutcome(shop, paid, afterRefunds(5000))
        assert.deepEqual(await toShip({ ...paid, order: order_id }), [])
    })

    test("restocks after refunds at Stripe, and returns no money twice", async () => {
        const paid = await buy({ 42: 1, 43: 1, sandal: 1 })
        paid.payment.refund(9000)
        await shop.idle()
        await takeBack(paid.order, "sandal", 0)
        await assertOutcome(shop, paid, { ...afterRefunds(9000), kept: 24_000 })
        assert.deepEqual(await toShip(paid), [`${sale}-42`, `${sale}-43`])
        paid.payment.refund()
        await shop.idle()
        for (const size of ["42", "43"]) {
            await takeBack(paid.order, size, 0)
            await assertOutcome(shop, paid, { ...afterRefunds(9000, 24_000), kept: 0 })
        }
        assert.deepEqual(await toShip(paid), [])
    })
})

test("money that comes back after holdfast has forgotten the payment's total is not paid out", async () => {
    const [won, repeated, owing, cancelled] = await Promise.all([buy(), buy(), buy(), buy()])
    won.payment.dispute()
    repeated.payment.dispute()
    owing.payment.dispute(5000)
    await refund(cancelled, 4000)
    await refund(owing, 2000)
    await forgetTotals()
    // holdfast takes the repeated report of a forgotten chargeback for a refund by the shop.
    repeated.payment.advanceDispute(repeated.payment.disputes[0]!, "under_review")
    await shop.idle()
    for (const { payment } of [won, repeated, owing]) payment.closeDispute(payment.disputes[0]!, "won")
    cancelled.payment.cancelRefund(lastRefund(cancelled))
    for (const paid of [won, repeated]) await assertOutcome(shop, paid, { ...afterRefunds(), alerts: 1 })
    await assertOutcome(shop, owing, { ...afterRefunds(2000), alerts: 2 })
    await assertOutcome(shop, cancelled, { ...afterRefunds(), refunds: [4000], mails: mails(1), alerts: 2 })
    await refund(won, 1000)
    await assertOutcome(shop, won, { ...afterRefunds(1000), alerts: 1 })
})

describe("a won dispute whose total holdfast has forgotten", { concurrency: true }, () => {
    let overlapped: Paid, separate: Paid, overtaken: Paid, unknown: Paid

    before(async () => {
        [overlapped, separate, overtaken, unknown] = await Promise.all([buy(), buy(), buy(), buy()])
        for (const { payment } of [separate, overtaken, unknown]) payment.refund(3000)
        await shop.idle()
        await shop.service.kill()
        for (const { order } of [overlapped, overtaken]) await recordRefund(shop, order, { amount: 3000 })
        overlapped.payment.refund(3000)
        overtaken.payment.dispute(9000)
        for (const { payment } of [separate, unknown]) payment.dispute(5000)
        await shop.service.start()
        await shop.idle()
        overlapped.payment.dispute(9000)
        await Promise.all([refund(separate, 3000), refund(unknown, 3000)])
        await upgrade(unknown)
        await forgetTotals()
        for (const paid of [overlapped, separate, overtaken, unknown]) win(paid)
    })

    test("does not repeat a recorded refund that staff made at Stripe", () =>
        assertOutcome(shop, overlapped, { ...afterRefunds(3000), alerts: 2 }))

    test("pays a refund that was recorded in addition to one at Stripe", async () => {
        for (const paid of [separate, overtaken]) {
            await assertOutcome(shop, paid, { ...afterRefunds(3000, 3000), alerts: 2 })
            assert.match(alertsOf(shop, paid)[0] ?? "", /is disputed.*Amount: €30\.00/s)
        }
    })

    test("holds the order and asks the staff if the service cannot know which of the two it was", async () => {
        await assertOutcome(shop, unknown, { ...afterRefunds(3000), alerts: 2 })
        assert.match(alertsOf(shop, unknown)[1] ?? "", /record a refund again.*Amount: €80\.00/s)
        assert.equal(await release(unknown, TO_CHECK), true)
        await refund(unknown, 3000) // as the mail advises
        await assertOutcome(shop, unknown, { ...afterRefunds(3000, 3000), alerts: 2 })
        await assertHold(unknown, null)
    })
})

describe("a won dispute about all of a payment that was partly refunded at Stripe", { concurrency: true }, () => {
    for (const when of ["before", "after"]) test(`allows later refunds if the upgrade came ${when} it`, async () => {
        const paid = await buy()
        paid.payment.refund(2000)
        await (when === "before" ? upgrade(paid) : shop.idle())
        paid.payment.dispute(12_000)
        await shop.idle()
        win(paid)
        await (when === "after" ? upgrade(paid) : shop.idle())
        await refund(paid, 1500)
        await assertOutcome(shop, paid, afterRefunds(2000, 1500))
    })
})

test("after a refund that was cancelled before the upgrade, the service still leaves the payment to the staff", async () => {
    const paid = await buy()
    await refund(paid, 1500)
    paid.payment.cancelRefund(lastRefund(paid))
    await upgrade(paid)
    // Release 0.3.0 told the staff to pay this refund by other means.
    await refund(paid, 1000)
    await assertOutcome(shop, paid, { ...afterRefunds(), refunded: 1000, refunds: [1500], mails: mails(1), alerts: 2 })
    paidOtherwise += 1000
})

test("if both sides refund while the service is down, staff are asked whether the buyer is to get both", async () => {
    const [less, more, whole] = await Promise.all([buy(), buy(), buy()])
    await shop.service.kill()
    for (const [paid, atStripe] of [[less, 2000], [more, 5000], [whole, 12_000]] as const) {
        await recordRefund(shop, paid.order, { amount: 3000 })
        paid.payment.refund(atStripe)
    }
    await shop.service.start()
    await assertOutcome(shop, less, { ...afterRefunds(2000, 1000), alerts: 1 })
    await assertOutcome(shop, more, { ...afterRefunds(5000), alerts: 1 })
    await assertOutcome(shop, whole, afterRefunds(12_000))
    assert.match(alertsOf(shop, less).join(), /to get both.*Amount: €20\.00/s)
    assert.match(alertsOf(shop, more).join(), /to get both.*Amount: €30\.00/s)
    await refund(less, 2000) // as the mail advises
    await assertOutcome(shop, less, { ...afterRefunds(2000, 1000, 2000), alerts: 1 })

    await shop.service.kill()
    await recordRefund(shop, less.order, { amount: 500 })
    less.payment.refund(500)
    await shop.service.start()
    await assertOutcome(shop, less, { ...afterRefunds(2000, 1000, 2000, 500), alerts: 2 })
    assert.match(alertsOf(shop, less)[1] ?? "", /to get both.*Amount: €5\.00/s)
})

test("without the permission to refund, only the staff get a mail, and the refund follows once it is granted", async () => {
    const paid = await buy()
    const grant = shop.stripe.hook({ before: ({ operation }) => operation === "refunds.create" ? 403 : undefined })
    try {
        await recordRefund(shop, paid.order)
        await until("the staff's mail", () => shop.mail.to(STAFF, "staff").some(mail => mail.text.includes("lacks a permission")))
        assert.equal(await storedHold(paid), "Stripe has not made a recorded refund")
        assert.deepEqual([paid.payment.balance, shop.mail.to(paid.email, "refunded")], [12_000, []])
    } finally {
        grant()
    }
    await assertOutcome(shop, paid, afterRefunds(12_000))
    await assertHold(paid, null)
})

test("afterwards Stripe's balance equals the audit", () => shop.assertBalanced({ EUR: paidOtherwise }))

test("holdfast's events, delivered once more, move no money and send no mail", async () => {
    const effects = () => [shop.stripe.payments.balance(), shop.mail.inbox.length]
    const earlier = effects()
    await shop.cluster.ctl("outbox", "replay", shop.name, "--from", "1", "--confirm", shop.name)
    shop.stripe.forgetIdempotencyKeys()
    shop.stripe.webhooks.send(shop.stripe.webhooks.history)
    await shop.assertBalanced({ EUR: paidOtherwise })
    assert.deepEqual(effects(), earlier)
})
