/**
 * Which units of an order have been shipped. holdfast counts them through refunds and exchanges, but it lacks a mark of the
 * staff until shipment-reports.ts has reported it. So both sources are combined.
 */
import type { Queryable } from "../database.js"
import type { Service } from "../service.js"
import type { Order } from "./orders.js"

/** Numbers of units, by SKU. */
export type Counts = Map<string, number>

/** A mark covers all units of its order. The marks do not tell whether a later refund or exchange took back shipped units. */
interface Bounds {
    atLeast: number
    atMost: number
}

/** The last word of the key of a job that reports the removal of a mark. */
export const UNDONE = "undone"

/** The order, followed by the paid orders that it replaces, newest first. */
export async function withPredecessors(service: Service, order: Order): Promise<Order[]> {
    const earlier = order.paid_with && order.replaces ? await service.order(order.replaces) : undefined
    return [order, ...earlier ? await withPredecessors(service, earlier) : []]
}

/** The lines of a replaced order count all units as refunded, so only its history shows what it had at the end. */
async function unitsAtExchange({ holdfast }: Service, { order_id, lines }: Order): Promise<Counts> {
    const { refunds } = await holdfast.call("getOrderPayments", { path: { order: order_id } })
    const units = new Map(lines.map(({ sku, quantity }) => [sku, quantity]))
    let lastUnits = new Map(units)
    for (const refund of refunds) {
        for (const { sku, quantity } of refund.lines) units.set(sku, (units.get(sku) ?? 0) - quantity)
        if (units.values().some(quantity => quantity > 0)) lastUnits = new Map(units)
    }
    return lastUnits
}

/** How many units of the first of `orders` were shipped according to the marks, by SKU. `marked` has the IDs of orders. */
export async function markedUnits(service: Service, orders: Order[], marked: Set<string>): Promise<Map<string, Bounds>> {
    const oldest = orders.findLastIndex(order => marked.has(order.order_id))
    let bounds = new Map<string, Bounds>()
    let heldBefore: Counts = new Map()
    for (const order of orders.slice(0, oldest + 1).reverse()) {
        const held = order === orders[0] ? new Map(order.lines.map(line => [line.sku, line.quantity - line.refunded]))
            : await unitsAtExchange(service, order)
        bounds = new Map(order.lines.map(({ sku, quantity }) => {
            const left = held.get(sku) ?? 0
            if (marked.has(order.order_id)) return [sku, { atLeast: left, atMost: left }]
            const { atLeast = 0, atMost = 0 } = bounds.get(sku) ?? {}
            const takenBack = Math.max((heldBefore.get(sku) ?? 0) - quantity, 0) + quantity - left
            return [sku, { atLeast: Math.max(atLeast - takenBack, 0), atMost: Math.min(atMost, left) }]
        }))
        heldBefore = held
    }
    return bounds
}

/** The shipped units among those that the order still has. SKUs without any are left out. */
export async function shippedUnits(service: Service, db: Queryable, order: Order): Promise<Counts> {
    const orders = await withPredecessors(service, order)
    const { rows } = await db.query<{ id: string, is_marked: boolean, is_undone: boolean }>(`
        SELECT id, EXISTS (SELECT FROM checkout.shipments WHERE order_id = o.id) AS is_marked,
               EXISTS (SELECT FROM checkout.jobs WHERE queue = 'shipment' AND key = o.id || $2 AND due_at IS NOT NULL) AS is_undone
        FROM unnest($1::text[]) AS o (id)`, [orders.map(({ order_id }) => order_id), ` ${UNDONE}`])
    const marks = await markedUnits(service, orders, new Set(rows.filter(row => row.is_marked).map(row => row.id)))
    const counts: Counts = new Map()
    for (const { sku, shipped = 0 } of order.lines) {
        const { atLeast = 0, atMost = 0 } = marks.get(sku) ?? {}
        const count = Math.max(atLeast, rows.some(row => row.is_undone) ? Math.min(shipped, atMost) : shipped)
        if (count > 0) counts.set(sku, count)
    }
    return counts
}
