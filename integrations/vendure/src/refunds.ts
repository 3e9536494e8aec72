// Records a sold order's cancelled units and returned money in holdfast. Vendure keeps the two apart, so each is compared on
// its own, and their sequence does not matter.
import type { Holdfast, Schemas } from "@holdfast/client"
import type { Order } from "@vendure/core"
import { money, paymentId, quantityOf } from "./cart.js"
import { fulfilledQuantity } from "./carts/units.js"
import type { Units } from "./carts/variants.js"

type Sold = Schemas["Order"]

/**
 * The units that are cancelled in Vendure, and that holdfast still counts as sold or can put back on sale. The units that remain
 * in the order count as the fulfilled ones, as they do in Vendure.
 */
function cancelledUnits(order: Order, sold: Sold): { unshipped: Units[], shipped: Units[] } {
    const unshipped: Units[] = []
    const shipped: Units[] = []
    for (const { sku, quantity, refunded, restockable = 0 } of sold.lines) {
        const held = quantity - refunded + restockable
        const remaining = quantityOf(order, sku)
        const fulfilled = Math.min(quantityOf(order, sku, line => fulfilledQuantity(order, line)), held)
        if (held > Math.max(remaining, fulfilled)) unshipped.push({ sku, quantity: held - Math.max(remaining, fulfilled) })
        if (fulfilled > remaining) shipped.push({ sku, quantity: fulfilled - remaining })
    }
    return { unshipped, shipped }
}

/** The money that has gone back in Vendure, and that holdfast does not have yet. */
function missingAmount(order: Order, sold: Sold): number {
    const { taken, refunded } = money(order)
    const notKept = sold.amount - (taken - refunded)
    // Money that was never captured counts as returned only when no unit is left to pay for.
    const total = sold.lines.some(line => quantityOf(order, line.sku) > 0) ? Math.min(refunded, notKept) : notKept
    return Math.max(total - sold.refunded_amount, 0)
}

/** Returns the reservation as it is afterwards. */
export async function reportRefunds(holdfast: Holdfast, order: Order, reservationId: string): Promise<Sold> {
    const path = { order: reservationId }
    const read = () => holdfast.call("getOrder", { path, query: { consistency: "strong" } })
    let sold = await read()
    const refund = async (body: Schemas["OrderRefund"]) => {
        await holdfast.call("refundOrder", { path, body, idempotencyKey: `${paymentId(order)}-${sold.version}` })
        sold = await read()
    }

    const { unshipped, shipped } = cancelledUnits(order, sold)
    const cancellation = { amount: 0, reason: "cancelled in Vendure" }
    if (unshipped.length > 0) await refund({ lines: unshipped, shipped: false, restock: true, ...cancellation })
    if (shipped.length > 0 && sold.status === "paid") await refund({ lines: shipped, shipped: true, restock: false, ...cancellation })
    const amount = missingAmount(order, sold)
    // The last money takes the units with it. They stay off sale until staff cancel them in Vendure.
    if (amount > 0) await refund({ amount, additional: true, restock: false, reason: "refunded in Vendure" })
    return sold
}
