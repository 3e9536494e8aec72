// What the tests of money share: situations of a purchase, and its outcome on all sides.
import assert from "node:assert/strict"
import { execFile } from "node:child_process"
import { promisify } from "node:util"
import type { Schemas } from "@holdfast/client"
import { Signal, until } from "@holdfast/fixture"
import { parse } from "csv-parse/sync"
import type pg from "pg"
import { locationOf, type Purchase, type SaleOptions, type Shop, STAFF } from "./shop.js"

export interface Outcome {
    status: Schemas["OrderStatus"]
    /** The order's refunded_amount; by default 0. */
    refunded?: number
    /** What the shop has at Stripe from all of the buyer's sessions, in Stripe's units. */
    kept: number
    /** The amounts of the refunds at Stripe, oldest first, also of failed ones; by default none. */
    refunds?: number[]
    /** The kinds of the buyer's mails about the order, in alphabetical order. */
    mails: string[]
    /** The number of mails to the staff about the order; by default 0. */
    alerts?: number
}

export function alertsOf(shop: Shop, { order }: Pick<Purchase, "order">): string[] {
    return shop.mail.to(STAFF, "staff").map(mail => mail.text).filter(text => text.includes(order))
}

/** Waits until the shop is idle, and compares holdfast, Stripe and the inbox with what is expected. */
export async function assertOutcome(shop: Shop, purchase: Pick<Purchase, "order" | "email">, expected: Outcome): Promise<void> {
    await shop.idle()
    const order = await shop.getOrder(purchase.order)
    const payments = shop.stripe.sessions.ofBuyer(purchase.email).flatMap(({ payment }) => payment ?? [])
    assert.deepEqual({
        status: order.status,
        refunded: order.refunded_amount,
        kept: payments.reduce((sum, payment) => sum + payment.balance, 0),
        refunds: payments.flatMap(payment => payment.refunds.map(refund => refund.amount)),
        mails: shop.mail.to(purchase.email).filter(mail => mail.text.includes(purchase.order)).map(mail => mail.kind).sort(),
        alerts: alertsOf(shop, purchase).length,
    }, { refunded: 0, refunds: [], alerts: 0, ...expected })
}

export function recordRefund(shop: Shop, order: string, body: Schemas["OrderRefund"] = {}): Promise<Schemas["OrderRefunded"]> {
    return shop.admin.call("refundOrder", { path: { order }, body: { restock: false, additional: true, ...body } })
}

export async function cancel(shop: Shop, order: string): Promise<void> {
    await shop.admin.call("cancelOrder", { path: { order }, body: {} })
}

export async function warehouseRows(shop: Shop, { buyer, order }: Purchase): Promise<Record<string, string>[]> {
    const { status, stdout, stderr } = await shop.service.run("warehouse", buyer.sale)
    assert.equal(status, 0, stderr)
    return parse<Record<string, string>>(stdout, { columns: true, bom: true }).filter(row => row.order_id === order)
}

/** The order's `hold` in the warehouse list, or undefined if it is not listed. */
export async function holdOf(shop: Shop, purchase: Purchase): Promise<string | undefined> {
    return (await warehouseRows(shop, purchase))[0]?.hold
}

/** Does `act` when the service is about to expire the buyer's session, and makes the service wait for it. */
export function beforeExpiry(shop: Shop, { email }: Pick<Purchase, "email">, act: () => void | Promise<void>): Promise<void> {
    const done = new Signal()
    shop.stripe.once("before", "sessions.expire", email, async () => {
        await act()
        done.fire()
    })
    return done.fired
}

/** Waits until the order has expired, and until a charge, whose time has whole seconds, would be late too. */
export async function untilLate(shop: Shop, order: string, payBy: number): Promise<void> {
    await until("the order to expire", async () =>
        Math.floor(Date.now() / 1000) * 1000 > payBy && (await shop.getOrder(order)).status === "expired")
}

/**
 * A buyer at the payment page of a new sale, with a few seconds left to pay. `prepare` has run before the deadline too.
 * If the machine is too slow for that, another buyer gets twice the time.
 */
export async function nearDeadline(shop: Shop, options: SaleOptions = {}, prepare?: (purchase: Purchase) => unknown,
                                   sizes?: Record<string, number>): Promise<Purchase & { payBy: number }> {
    for (let payment_timeout_ms = 2500; ; payment_timeout_ms *= 2) {
        const buyer = await shop.signIn(await shop.createSale({ ...options, payment_timeout_ms }))
        await shop.idle() // lets the rush of concurrent tests pass
        const order = await shop.order(buyer, sizes), { created_at } = await shop.getOrder(order)
        let payBy = Date.parse(created_at) + payment_timeout_ms
        try {
            const checkout = await shop.startPayment(buyer)
            await until("the deadline job", async () => (await shop.query(
                "SELECT FROM checkout.jobs WHERE queue = 'deadline' AND key = $1 AND due_at <= now()", order)).length === 0)
            payBy = Date.parse((await shop.getOrder(order)).pay_by ?? "") || payBy // the service has extended it
            const purchase = { buyer, email: buyer.email, order, checkout, payBy }
            await prepare?.(purchase)
            if (Date.now() < payBy - 100) return purchase
        } catch (error) {
            if (Date.now() < payBy - 1000) throw error // the order token ends at a whole second
        }
    }
}

/** The buyer follows Stripe's redirect after paying. Returns where the service sends them. */
export async function comeBack(shop: Shop, { checkout }: Purchase): Promise<string> {
    return locationOf(await shop.fetch(checkout.successUrl))
}

/** As erasing the buyer does, which holdfast allows only a day after the sale. */
export async function eraseRefundReasons(shop: Shop, order: string): Promise<void> {
    const { stdout } = await promisify(execFile)("psql", [shop.cluster.postgresUrl("holdfast"), "-Xc",
        `UPDATE holdfast.refunds SET reason = NULL WHERE order_id = holdfast.order_id('${order}') AND reason IS NOT NULL`])
    assert.equal(stdout, "UPDATE 1\n")
}

export async function runPaymentJob(db: pg.Pool, { checkout }: Purchase): Promise<void> {
    await db.query("UPDATE checkout.jobs SET due_at = now(), requests = requests + 1 WHERE key = $1", [checkout.id])
}

/** Leaves the payment as a dump has it that was taken before its first refund. */
export async function rewindPayment(shop: Shop, db: pg.Pool, purchase: Purchase): Promise<void> {
    await shop.idle()
    await db.query(`
        WITH forgotten AS (DELETE FROM checkout.refunds WHERE session_id = $1)
        UPDATE checkout.sessions
        SET reported = NULL, as_of = NULL, manual_refunds = 0, manual_entries = NULL, owed = 0, obstacle = NULL,
            call_off_entry = NULL
        WHERE id = $1`, [purchase.checkout.id])
}

/** Rewinds the payment, and lets the service read it again. */
export async function restorePayment(shop: Shop, db: pg.Pool, purchase: Purchase): Promise<void> {
    await rewindPayment(shop, db, purchase)
    await runPaymentJob(db, purchase)
    await shop.idle()
}
