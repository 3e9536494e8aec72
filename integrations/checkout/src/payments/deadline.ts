/**
 * Keeps an order from expiring while the delay is not the buyer's: while they wait for the payment page, and from their
 * payment until the service has read it. Nothing here calls Stripe, so it works while Stripe is slow or unavailable.
 *
 * holdfast cannot shorten a deadline, so the deadline job extends it in small steps, and only when it is near.
 */
import { HoldfastError, type Schemas } from "@holdfast/client"
import type { Queryable } from "../database.js"
import { messageOf } from "../errors.js"
import { Urgent, type Job } from "../jobs.js"
import type { Sale } from "../sales.js"
import type { Service } from "../service.js"
import { findSessions, isLeftFromTestMode, isUnread, type SessionRow } from "./sessions.js"
import { findWait, type Wait } from "./waits.js"

type Order = Schemas["Order"]

const GRACE_MS = 30_000
/** The time that an order keeps in hand, which must outlast a restart of the service. */
const RESERVE_MS = 30_000
const PAID_RESERVE_MS = 120_000
/** If Stripe is unavailable for longer, the units go back on sale. */
const WAIT_MAX_MS = 3600_000
/** After so many debits in a sale that have brought no money, a buyer's completed session is presumed to be another. */
const UNPAID_DEBITS_MAX = 3

function deadlineOf(order: Order): number {
    return Date.parse(order.pay_by ?? "")
}

/** An order lasts this much longer than the payment page says, so that the event of a last-second payment comes in time. */
function graceOf(sale: Sale): number {
    return Math.min(GRACE_MS, sale.payment_timeout_ms / 10)
}

function reserveOf(sale: Sale | undefined): number {
    return Math.min(RESERVE_MS, sale?.payment_timeout_ms ?? Infinity)
}

/** When the deadline job must first run for a buyer who waits. */
export function guardTime(sale: Sale, order: Order): Date {
    return new Date(deadlineOf(order) - reserveOf(sale))
}

/** The deadline for the payment page: the buyer has at least the time left that they had when they pressed Pay. */
export function promisedDeadline(sale: Sale, order: Order, wait: Wait): Date {
    if (!wait.credited) return new Date(deadlineOf(order))
    const waitedMs = Math.min(Date.now() - wait.since.getTime(), WAIT_MAX_MS)
    return new Date(Math.max(wait.pay_by.getTime() + waitedMs, deadlineOf(order) - graceOf(sale)))
}

/** Does nothing if the order has a later deadline or no longer waits for a payment. */
async function extend(service: Service, order: Order, deadline: number): Promise<void> {
    if (deadline <= deadlineOf(order)) return
    try {
        await service.holdfast.call("extendOrder",
            { path: { order: order.order_id }, body: { pay_by: new Date(deadline).toISOString() } })
    } catch (error) {
        if (!(error instanceof HoldfastError)) throw error
        // An order can be paid without an extension, so a missing permission must not keep its buyer waiting.
        if (error.status === 403) service.log.error(`holdfast refuses to extend deadlines: ${error.message}`)
        else if (error.code !== "ORDER_NOT_EXTENDABLE") throw error
    }
}

/** Gives the buyer back the time of a wait that ends now. */
export async function creditWait(service: Service, sale: Sale, order: Order, wait: Wait): Promise<void> {
    if (wait.credited) await extend(service, order, promisedDeadline(sale, order, wait).getTime() + graceOf(sale))
}

async function isPresumedPaid(db: Queryable, unread: SessionRow[]): Promise<boolean> {
    if (unread.some(row => row.announced === "paid")) return true
    const completed = unread.find(row => row.announced === "completed")
    if (!completed) return false
    const { rows: unpaidDebits } = await db.query(`
        SELECT FROM checkout.sessions
        WHERE user_id = $1 AND sale_id = $2 AND announced IS NOT NULL AND state IN ('pending', 'ended')`,
    [completed.user_id, completed.sale_id])
    return unpaidDebits.length < UNPAID_DEBITS_MAX
}

/** Returns when the deadline is near again, or nothing if the order needs no further protection. */
async function keepReserve(service: Service, { key, db }: Job): Promise<Date | undefined> {
    const wait = await findWait(db, key)
    const isWaiting = wait?.state === "waiting" && wait.credited && Date.now() - wait.since.getTime() < WAIT_MAX_MS
    const unread = (await findSessions(db, "order_id", key)).filter(row => isUnread(row) && !isLeftFromTestMode(service, row.id))
    const isPaid = await isPresumedPaid(db, unread)
    // Without the limit on credited waits, one failing debit after another would hold the units forever.
    const isSubmitted = unread.length > 0 && wait?.credited !== false
    if (!isWaiting && !isPaid && !isSubmitted) return
    const order = await service.order(key)
    if (order?.status !== "pending_payment") return
    const reserveMs = isPaid ? PAID_RESERVE_MS : reserveOf(await service.sales.get(order.sale_id))
    let deadline = deadlineOf(order)
    if (deadline - Date.now() <= reserveMs) {
        deadline = Date.now() + 2 * reserveMs
        await extend(service, order, deadline)
    }
    return new Date(deadline - reserveMs)
}

/** The deadline job. Its key is the order's ID. */
export function guardDeadline(service: Service, job: Job): Promise<Date | undefined> {
    return keepReserve(service, job).catch((error: unknown) => {
        throw new Urgent(messageOf(error))
    })
}
