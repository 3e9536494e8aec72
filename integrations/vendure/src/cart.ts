// Reads a Vendure order in holdfast's terms. A variant and its SKU in holdfast have the same SKU, unless the drop shares the
// variant's stock with carts.
import type { Schemas } from "@holdfast/client"
import type { Customer, Order, OrderLine } from "@vendure/core"
import { variantSku } from "./carts/variants.js"

type Flag = { holdfast?: boolean }

const sum = (values: number[]): number => values.reduce((total, value) => total + value, 0)
export const userId = (customer: Customer): string => `customer-${customer.id}`
export const paymentId = (order: Order): string => `vendure-${order.code}`

/** Whether the order line's variant is sold both in this reservation's drop and in carts. */
export function isShared(line: OrderLine, reservation: Schemas["Order"] | null | undefined): boolean {
    return reservation?.lines.some(({ sku }) => sku === variantSku(line.productVariantId)) ?? false
}

/** Without a reservation, these are the order lines that only a drop can sell. */
export function dropLines(order: Order, reservation?: Schemas["Order"] | null): OrderLine[] {
    return order.lines.filter(line =>
        line.quantity > 0 && ((line.productVariant.customFields as Flag).holdfast || isShared(line, reservation)))
}

export function quantityOf(order: Order, sku: string, count = (line: OrderLine): number => line.quantity): number {
    const lines = order.lines.filter(line => line.productVariant.sku === sku || variantSku(line.productVariantId) === sku)
    return sum(lines.map(count))
}

/** Returns the sum of the payments in these states, and the sum of their settled refunds. */
export function money(order: Order, states = ["Settled"]): { taken: number, refunded: number } {
    const payments = order.payments.filter(payment => states.includes(payment.state))
    const refunds = payments.flatMap(payment => payment.refunds ?? []).filter(refund => refund.state === "Settled")
    return { taken: sum(payments.map(payment => payment.amount)), refunded: sum(refunds.map(refund => refund.total)) }
}

/** Each extra is one of Vendure's own figures. If one were the difference to holdfast's price, any amount would pay. */
export function extras(order: Order): Schemas["Extra"][] {
    const gross = order.lines.every(line => line.listPriceIncludesTax)
    const discounts = order.lines.map(line =>
        gross ? line.proratedLinePriceWithTax - line.linePriceWithTax : line.proratedLinePrice - line.linePrice)
    return [
        { label: "Discount", amount: sum(discounts) },
        { label: "Surcharges", amount: sum(order.surcharges.map(charge => gross ? charge.priceWithTax : charge.price)) },
        { label: "Tax", amount: gross ? 0 : order.subTotalWithTax - order.subTotal },
        { label: "Delivery", amount: order.shippingWithTax },
    ].filter(extra => extra.amount !== 0)
}

/** Returns the reason why the order is not the purchase of this reservation, if there is one. */
export function mismatch(order: Order, reservation: Schemas["Order"] | null | undefined): string | undefined {
    if (!reservation) return "HOLDFAST_NO_RESERVATION"
    if (!order.customer || userId(order.customer) !== reservation.user_id) return "HOLDFAST_OTHER_CUSTOMER"
    if (reservation.lines.some(line => quantityOf(order, line.sku) !== line.quantity)) return "HOLDFAST_CART_DIFFERS"
    if (order.totalQuantity !== sum(reservation.lines.map(line => line.quantity))) return "HOLDFAST_CART_DIFFERS"
    const total = reservation.goods_amount + sum(extras(order).map(extra => extra.amount))
    if (total !== order.totalWithTax || String(order.currencyCode) !== reservation.currency) return "HOLDFAST_PRICE_DIFFERS"
}
