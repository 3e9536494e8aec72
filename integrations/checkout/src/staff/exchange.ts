/** Support changes a buyer's size. holdfast replaces the order with a new one, and its event causes the buyer's mail. */
import { HoldfastError, OutcomeUnknownError } from "@holdfast/client"
import { numberOf } from "../drops/article-numbers.js"
import { describeDeduction } from "./deduction.js"
import { descriptionOf, recordAction, setDescription } from "./history.js"
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"
import { unitsOf, type OrderDetails } from "./orders.js"
import { answerTo, askRestock, askShipped, dividesShipment } from "./questions.js"
import { digest, shippingVersion } from "./versions.js"

const REQUESTED = "Requested another size, which holdfast has not confirmed"
const CHANGED = "Changed"
const REFUSALS: Record<string, string> = {
    SOLD_OUT: "That size is sold out, or people are waiting for it.",
    PRICE_DIFFERS: "That size costs more. You can waive the difference.",
}

/** Unshipped units go back on sale. Only the staff know whether shipped ones have come back. */
function describeReturn(visit: Visit, details: OrderDetails, sku: string, quantity: number, owned: number):
    { shipped: boolean, restock: boolean } {
    const shippedCount = details.shipped.get(sku) ?? 0
    const shipped = dividesShipment(details, { sku, quantity }) ? answerTo(visit, "shipped") : shippedCount > 0
    if (shipped === undefined) throw askShipped()
    const returned = shipped ? Math.min(quantity, shippedCount) : quantity - (owned - shippedCount)
    const restock = returned > 0 ? answerTo(visit, "restock") : true
    if (restock === undefined) throw askRestock()
    if (!restock && returned < quantity) {
        throw new Refusal("Some of these units have not been shipped, and go back on sale. Change them separately.")
    }
    return { shipped, restock }
}

/** Returns the ID of the new order. */
export async function changeSize(visit: Visit, details: OrderDetails): Promise<string | undefined> {
    const { service, staff, field } = visit
    const { order, paid_with } = details
    const [from, to, count] = [field("from"), field("to"), Number(field("count"))]
    const key = digest(order.order_id, field("token"), from, to, count, field("waive"), field("shipped"), field("restock"))
    const earlier = await descriptionOf(service.db, key)
    if (order.replaced_by && (earlier === REQUESTED || earlier?.startsWith(CHANGED))) return order.replaced_by
    if (field("seen") !== shippingVersion(details) || order.status !== "paid" || order.replaced_by) {
        throw new Refusal("The order has just changed. Check it before you try again.", 409)
    }
    const units = new Map(unitsOf(order).map(({ sku, quantity }) => [sku, quantity]))
    const owned = units.get(from) ?? 0
    if (!Number.isInteger(count) || count < 1 || count > owned) throw new Refusal(`Enter between 1 and ${owned} units.`)
    if (!to || from === to) throw new Refusal("Choose another size.")
    units.set(from, owned - count).set(to, (units.get(to) ?? 0) + count)
    const lines = [...units].map(([sku, quantity]) => ({ sku, quantity })).filter(line => line.quantity > 0)
    const returned = describeReturn(visit, details, from, count, owned)

    await recordAction(service.db, staff, paid_with, REQUESTED, key)
    try {
        const body = { lines, ...returned, waive_difference: field("waive") !== "" }
        const { order_id, deduction } = await service.holdfast.call("exchangeOrder",
            { path: { order: order.order_id }, body, idempotencyKey: key })
        const sizes = [from, to].map(sku => numberOf(details.articleNumbers, sku)).join(" to ")
        await setDescription(service.db, key, `${CHANGED} ${count} × ${sizes}${field("waive") && ", without a surcharge"}`
            + (returned.shipped && returned.restock ? ", restocked" : "") + describeDeduction(deduction, details))
        return order_id
    } catch (error) {
        if (error instanceof OutcomeUnknownError) throw new Refusal("holdfast has not confirmed the change. Check the order.", 503)
        if (!(error instanceof HoldfastError)) throw error
        await setDescription(service.db, key, "Requested another size, which holdfast refused")
        throw new Refusal(`Nothing was changed. ${REFUSALS[error.code] ?? error.problem.detail ?? error.problem.title}`, 409)
    }
}
