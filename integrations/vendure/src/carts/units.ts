// Makes the units of a paid reservation match those of its order. Every request is conditional on the reservation's version, so
// one that arrives late or twice changes nothing.
import type { Holdfast, Schemas } from "@holdfast/client"
import type { Order, OrderLine } from "@vendure/core"
import { ignore } from "../errors.js"
import { readReservation } from "./reservation.js"
import { subtract, type Units, unitsOf } from "./variants.js"

type Sold = Schemas["Order"]

/**
 * Vendure keeps a fulfillment when units are cancelled, so the units that remain count as the fulfilled ones. It also returns every
 * cancelled unit to its stock. Reservations have no prices, so there is no amount to state.
 */
const CANCELLATION = { shipped: false, restock: true }

function target(sold: Sold): { path: { order: string }, headers: Record<string, string> } {
    return { path: { order: sold.order_id }, headers: { "If-Match": `"${sold.version}"` } }
}

function heldUnits(sold: Sold): Units[] {
    const lines = sold.status === "paid" ? sold.lines : []
    return lines.map(line => ({ sku: line.sku, quantity: line.quantity - line.refunded })).filter(units => units.quantity > 0)
}

export function fulfilledQuantity(order: Order, line: OrderLine): number {
    return order.fulfillments!
        .filter(fulfillment => fulfillment.state !== "Created" && fulfillment.state !== "Cancelled")
        .flatMap(fulfillment => fulfillment.lines)
        .reduce((sum, { orderLineId, quantity }) => sum + (String(orderLineId) === String(line.id) ? quantity : 0), 0)
}

/** An exchange whose answer was lost has replaced the reservation. */
export async function followExchanges(holdfast: Holdfast, sold: Sold): Promise<Sold> {
    return sold.replaced_by ? followExchanges(holdfast, await readReservation(holdfast, sold.replaced_by)) : sold
}

/** Returns the reservation as it is afterwards. If holdfast cannot add units to it, stock.ts takes them off sale instead. */
export async function reportQuantities(holdfast: Holdfast, sold: Sold, lines: Units[]): Promise<Sold> {
    if (subtract(lines, heldUnits(sold)).length > 0) {
        const exchanged = await holdfast.call("exchangeOrder", { ...target(sold), body: { lines, ...CANCELLATION } }).catch(
            ignore("SOLD_OUT", "NOT_FOUND", "INVALID_REQUEST", "ORDER_NOT_EXCHANGEABLE", "DENYLISTED"))
        if (exchanged) return readReservation(holdfast, exchanged.order_id)
    }
    const cancelled = subtract(heldUnits(sold), lines)
    if (cancelled.length === 0) return sold
    const body = { lines: cancelled, ...CANCELLATION, reason: "cancelled in Vendure" }
    await holdfast.call("refundOrder", { ...target(sold), body })
    return readReservation(holdfast, sold.order_id)
}

/** Ships the fulfilled units of the reservation, and undoes the shipments of cancelled fulfillments. */
export async function reportShipments(holdfast: Holdfast, sold: Sold, order: Order): Promise<void> {
    const held = heldUnits(sold)
    const unfulfilled = subtract(held, unitsOf(order.lines, line => fulfilledQuantity(order, line)))
    const fulfilled = subtract(held, unfulfilled)
    const shipped = sold.lines.map(line => ({ sku: line.sku, quantity: line.shipped ?? 0 }))

    const undone = subtract(shipped, fulfilled)
    if (undone.length > 0) {
        await holdfast.call("unshipOrder", { ...target(sold), body: { lines: undone } })
        sold = await readReservation(holdfast, sold.order_id)
    }
    const lines = subtract(fulfilled, shipped)
    if (lines.length > 0) await holdfast.call("shipOrder", { ...target(sold), body: { lines } })
}
