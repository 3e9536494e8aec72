// Records a sold order's cancelled units and returned money in holdfast. Vendure keeps the two apart, so each is compared on
// its own, and their sequence does not matter.
import type { Holdfast, Schemas } from "@holdfast/client"
import type { Order } from "@vendure/core"
import { money, paymentId, quantityOf } from "./cart.js"

type Sold = Schemas["Order"]

/** The units that are cancelled in Vendure, and that holdfast still counts as sold or can put back on sale. */
function cancelledLines(order: Order, sold: Sold): { sku: string, quantity: number }[] {
    return sold.lines
        .map(({ sku, quantity, refunded = 0, restockable = 0 }) =>
            ({ sku, quantity: quantity - refunded + restockable - quantityOf(order, sku) }))
        .filter(line => line.quantity > 0)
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

    const lines = cancelledLines(order, sold)
    const restock = order.fulfillments!.every(fulfillment => fulfillment.state === "Cancelled")
    if (lines.length > 0 && (sold.status === "paid" || restock)) {
        await refund({ lines, restock, amount: 0, reason: "cancelled in Vendure" })
    }
    const amount = missingAmount(order, sold)
    if (amount > 0) await refund({ amount, reason: "refunded in Vendure" })
    return sold
}
