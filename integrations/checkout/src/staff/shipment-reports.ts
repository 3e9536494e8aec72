/**
 * Reports the staff's marks to holdfast as shipments. A job compares one purchase with its marks and sends the difference, so
 * it can be repeated, and nothing records what was reported. A scan finds the marks that holdfast lacks although no job is
 * pending: those that an earlier release stored without reporting them, and those that a restore has lost.
 */
import { HoldfastError } from "@holdfast/client"
import { serialized, type Queryable } from "../database.js"
import { BACKGROUND, NotYet, type Job } from "../jobs.js"
import { warnStaff } from "../mail/queue.js"
import type { Service } from "../service.js"
import { newestOrder, type Order } from "./orders.js"
import { markedUnits, UNDONE, withPredecessors } from "./shipped-units.js"

const SCAN_MS = 24 * 3_600_000
const NOT_ON_HAND_RETRY_MS = 15 * 60_000

interface Line {
    sku: string
    quantity: number
}

export function requestReport({ jobs }: Service, db: Queryable, order: string): Promise<void> {
    return jobs.request(db, "shipment", order)
}

/** Only such a job lowers `shipped`, because other programs may report shipments too. */
export function requestUndoReport({ jobs }: Service, db: Queryable, order: string): Promise<void> {
    return jobs.request(db, "shipment", `${order} ${UNDONE}`)
}

/** Returns false if the shelf lacks the units of an order line. The other order lines are shipped even so. */
async function shipUnitsOnHand(service: Service, order: Order, lines: Line[], imported: boolean): Promise<boolean> {
    try {
        await service.holdfast.call("shipOrder", { path: { order: order.order_id }, body: { lines, imported } })
        return true
    } catch (error) {
        if (!(error instanceof HoldfastError) || error.code !== "NOT_ON_HAND") throw error
        const lacking = order.lines[Number(error.problem.line) - 1]?.sku
        const others = lines.filter(line => line.sku !== lacking)
        if (others.length > 0 && others.length < lines.length) await shipUnitsOnHand(service, order, others, imported)
        return false
    }
}

/** Returns false if units remain that are not on hand. */
async function sendDifference(service: Service, db: Queryable, id: string, isUndone: boolean): Promise<boolean> {
    const order = await newestOrder(service, id)
    if (order?.status !== "paid" || order.rehearsal) return true
    const orders = await withPredecessors(service, order)
    const ids = orders.map(({ order_id }) => order_id)
    const { rows: marks } = await db.query<{ order_id: string, needs_webhook: boolean }>(
        "SELECT order_id, needs_webhook FROM checkout.shipments WHERE order_id = ANY($1)", [ids])
    const marked = await markedUnits(service, orders, new Set(marks.map(mark => mark.order_id)))
    const surplus = order.lines.map(({ sku, shipped = 0 }) => ({ sku, quantity: shipped - (marked.get(sku)?.atMost ?? 0) }))
        .filter(line => line.quantity > 0)
    const unreported = order.lines.map(({ sku, shipped = 0 }) => ({ sku, quantity: (marked.get(sku)?.atLeast ?? 0) - shipped }))
        .filter(line => line.quantity > 0)
    if (isUndone && surplus.length > 0) {
        await service.holdfast.call("unshipOrder", { path: { order: order.order_id }, body: { lines: surplus } })
    }
    const isImported = !marks.some(mark => mark.needs_webhook)
    if (unreported.length > 0 && !await shipUnitsOnHand(service, order, unreported, isImported)) return false
    // If a restore loses the shipment, its repetition sends no second webhook.
    await db.query("UPDATE checkout.shipments SET needs_webhook = false WHERE order_id = ANY($1) AND needs_webhook", [ids])
    return true
}

function warnOfOutdatedOrder(service: Service, order: Order): Promise<void> {
    service.log.warn({ order: order.order_id }, "A shipment was not reported, because the order may be outdated.")
    return warnStaff(service, "outdated shipment", `holdfast has refused to change the shipped units of order ${order.order_id}, `
        + "because PostgreSQL has lost data and the order may be outdated. Compare it with the staff page, and then run "
        + "`holdfastctl order ship` or `order unship` with --accept-outdated. The service's log names all such orders.")
}

export async function reportShipment(service: Service, { key }: Job): Promise<Date | undefined> {
    const order = await newestOrder(service, key.split(" ")[0]!)
    if (!order) return undefined
    try {
        // Marking takes the same lock, so the marks cannot change during the comparison.
        const isComplete = await serialized(service.db, `staff ${order.paid_with ?? order.order_id}`,
            db => sendDifference(service, db, order.order_id, key.endsWith(UNDONE)))
        return isComplete ? undefined : new Date(Date.now() + NOT_ON_HAND_RETRY_MS)
    } catch (error) {
        if (!(error instanceof HoldfastError)) throw error
        if (error.code === "ORDER_NOT_SHIPPABLE" || error.code === "SHIPMENT_TOO_LARGE") {
            throw new NotYet("The order has changed since it was read.")
        }
        if (error.code !== "ORDER_OUTDATED") throw error
        await warnOfOutdatedOrder(service, order)
        return undefined
    }
}

export async function scanForShipments(service: Service, { db }: Job): Promise<Date> {
    const { rowCount: hasMarks } = await db.query("SELECT FROM checkout.shipments LIMIT 1")
    let cursor: string | undefined
    while (hasMarks) {
        const page = await service.holdfast.call("listOrders", { query: { unshipped: true, consistency: "strong", limit: 500, cursor } })
        const { rows } = await db.query<{ order_id: string }>("SELECT order_id FROM checkout.shipments WHERE order_id = ANY($1)",
            [page.items.map(order => order.order_id)])
        // After an exchange, the mark can be on any of the earlier orders.
        for (const { order_id } of [...rows, ...page.items.filter(order => order.paid_with)]) {
            await service.jobs.request(db, "shipment", order_id, { priority: BACKGROUND })
        }
        cursor = page.next_cursor
        if (!cursor) break
    }
    return new Date(Date.now() + SCAN_MS)
}
