/**
 * Calling a drop off. One job closes the sale and requests a job for each order, which cancels or refunds it in holdfast. The
 * payment jobs then return the money. holdfast can still accept a late payment, whose event requests that order's job again.
 */
import { prepared, serialized, type Queryable } from "../database.js"
import { unlessMissing } from "../errors.js"
import type { Job } from "../jobs.js"
import { queueMail } from "../mail/queue.js"
import { Ledger } from "../payments/ledger.js"
import { CALL_OFF_WAIVER } from "../payments/refund-states.js"
import { findSessions, isLeftFromTestMode, updateSession, type SessionRow } from "../payments/sessions.js"
import type { Service } from "../service.js"
import { hasShipment, listRecords, newestOrder, unitsOf, type Order } from "../staff/orders.js"
import { shippedUnits } from "../staff/shipped-units.js"
import { awaitsDraw } from "./drops.js"

export const CALL_OFF_REASON = "the drop was called off"

export interface CallOff {
    sale_id: string
    /** The owner's words to the buyers. */
    message: string
    includes_shipped: boolean
}

export async function findCallOff(db: Queryable, sale: string): Promise<CallOff | undefined> {
    return (await db.query<CallOff>(prepared(
        "SELECT sale_id, message, includes_shipped FROM checkout.call_offs WHERE sale_id = $1", [sale]))).rows[0]
}

/** A second call-off covers the orders that the first one has left, or that a restore has brought back. */
export async function startCallOff({ db: pool, jobs }: Service, { sale_id, message, includes_shipped }: CallOff): Promise<void> {
    await serialized(pool, `call-off ${sale_id}`, async db => {
        await db.query(`
            INSERT INTO checkout.call_offs AS earlier VALUES ($1, $2, $3) ON CONFLICT (sale_id) DO UPDATE
            SET message = coalesce(nullif($2, ''), earlier.message), includes_shipped = earlier.includes_shipped OR $3`,
        [sale_id, message, includes_shipped])
        await jobs.request(db, "call-off", sale_id)
    })
    jobs.wake("call-off")
}

/** The key ends with the sale, so that its jobs can be counted. */
export function requestUndo({ jobs }: Service, db: Queryable, sale: string, order: string): Promise<void> {
    return jobs.request(db, "undo", `${order} ${sale}`)
}

export async function callOffSale(service: Service, { key: sale, db }: Job): Promise<undefined> {
    const { holdfast } = service
    const path = { sale }
    const found = await holdfast.call("getSale", { path, query: { consistency: "strong" } })
    if (found.phase !== "closed" || await awaitsDraw(service, found)) {
        // Closing empties the waiting line, so its people are listed during a pause. A draw's unranked entries stay for a day.
        if (found.phase !== "closed") await service.manager.call("pauseSale", { path })
        for await (const entry of holdfast.list("listEntries", { path, query: { consistency: "strong", limit: 500 } })) {
            await queueMail(service, db, { kind: "called-off", sale, user: entry.user_id })
        }
        await service.manager.call("closeSale", { path })
    }
    for await (const records of listRecords(service, found, ["pending_payment", "paid", "refunded"])) {
        for (const { order } of records) {
            if (!order.replaced_by) await requestUndo(service, db, sale, order.order_id)
        }
    }
}

/** If the order changes meanwhile, holdfast refuses, and the next run sees its new state. */
export async function undoOrder(service: Service, { key, db }: Job): Promise<undefined> {
    const order = await newestOrder(service, key.split(" ")[0]!)
    const callOff = order && await findCallOff(db, order.sale_id)
    if (!order || !callOff) return
    if (order.status === "pending_payment") {
        await tellBuyer(service, db, order)
        await service.holdfast.call("cancelOrder", { path: { order: order.order_id } })
    } else if (order.status === "paid" || order.status === "refunded") {
        // Shipping takes the same lock, so no unit is both shipped and restocked.
        await serialized(service.db, `staff ${order.paid_with ?? order.order_id}`, () => undoPurchase(service, db, callOff, order))
    }
}

function tellBuyer(service: Service, db: Queryable, { sale_id, user_id }: Order): Promise<void> {
    return queueMail(service, db, { kind: "called-off", sale: sale_id, user: user_id })
}

async function undoPurchase(service: Service, db: Queryable, callOff: CallOff, newest: Order): Promise<void> {
    const wasShipped = await hasShipment(service, newest)
    if (wasShipped && !callOff.includes_shipped) return
    // If the units of an exchange were restocked, money that comes back makes only the first order paid again.
    const order = newest.status === "refunded" && newest.paid_with ? await service.order(newest.paid_with) : newest
    const session = (await findSessions(db, "order_id", newest.paid_with ?? newest.order_id)).find(row => row.state === "paid")
    if (session) {
        const ledger = await Ledger.read(db, session.id)
        // The payment's job lists what a dispute has returned, which it cannot have done while a restore had lost the call-off.
        const isLeftToSupport = ledger.isLeftToSupportAfter(session.call_off_entry)
        if (isLeftToSupport || order?.status === "paid" && await lacksWaiver(service, session, ledger)) {
            return service.jobs.request(db, "payment", session.id)
        }
        // There is nothing to refund now, but the money can come back.
        if (order?.status === "refunded" && !session.call_off_entry && ledger.rows.length > 0) {
            await updateSession(db, session, { call_off_entry: ledger.rows.at(-1)!.id })
        }
    }
    if (order?.status !== "paid") return
    await tellBuyer(service, db, order)
    if (wasShipped) await restockUnshipped(service, db, order)
    await service.holdfast.call("refundOrder",
        { path: { order: order.order_id }, body: { restock: !wasShipped, reason: CALL_OFF_REASON } })
}

/** Whether a restore has lost a waiver that followed an earlier call-off. Stripe is asked only about orders with refunds. */
async function lacksWaiver(service: Service, { id, order_id, payment_intent }: SessionRow, ledger: Ledger): Promise<boolean> {
    if (!payment_intent || isLeftFromTestMode(service, id)) return false
    const payments = await unlessMissing(service.holdfast.call("getOrderPayments", { path: { order: order_id } }))
    if (!payments?.refunds.length) return false
    const waiver = (await service.stripe.paymentIntents.retrieve(payment_intent)).metadata[CALL_OFF_WAIVER]
    return waiver !== undefined && !ledger.has(waiver)
}

/** After an exchange, a shipped order can have units that are still in the warehouse. */
async function restockUnshipped(service: Service, db: Queryable, order: Order): Promise<void> {
    const shipped = await shippedUnits(service, db, order)
    const lines = unitsOf(order).map(({ sku, quantity }) => ({ sku, quantity: quantity - (shipped.get(sku) ?? 0) }))
        .filter(line => line.quantity > 0)
    if (lines.length === 0) return
    await service.holdfast.call("refundOrder",
        { path: { order: order.order_id }, body: { lines, amount: 0, restock: true, shipped: false, reason: CALL_OFF_REASON } })
}

export interface Progress {
    orders: number
    undone: number
    running: boolean
    error: string | null
}

export async function progressOf(db: Queryable, sale: string): Promise<Progress> {
    return (await db.query<Progress>(`
        SELECT count(*) FILTER (WHERE queue = 'undo')::int AS orders,
               count(*) FILTER (WHERE queue = 'undo' AND due_at IS NULL)::int AS undone,
               count(due_at) > 0 AS running, min(last_error) FILTER (WHERE failures > 2) AS error
        FROM checkout.jobs WHERE queue = 'call-off' AND key = $1 OR queue = 'undo' AND substring(key, ' (.*)') = $1`,
    [sale])).rows[0]!
}
