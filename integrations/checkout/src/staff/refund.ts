/**
 * Support refunds an order. The refund is recorded in holdfast, and the payment job then makes it at Stripe. What the service
 * cannot know about the units or the money is a question to the staff member, and never a default.
 */
import { HoldfastError, isAmbiguous, OutcomeUnknownError, type Schemas } from "@holdfast/client"
import { numberOf } from "../drops/article-numbers.js"
import { parseAmount } from "./amounts.js"
import { describeDeduction } from "./deduction.js"
import { descriptionOf, recordAction, setDescription } from "./history.js"
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"
import { moneyOf, unitsOf, type OrderDetails } from "./orders.js"
import { refuseRepetition } from "./owed.js"
import { answerTo, askAdditional, askAmount, askRestock, askShipped, dividesShipment } from "./questions.js"
import { digest, refundVersion } from "./versions.js"

type Part = Pick<Schemas["OrderRefund"], "lines" | "amount" | "goodwill">
type Lines = NonNullable<Part["lines"]>

const REASON_BYTES_MAX = 100
const REFUND_REQUESTED = "Requested a refund, which holdfast has not confirmed"
const REFUND_RECORDED = "Recorded a refund"

export function parsePart({ field }: Visit, { order, sale }: OrderDetails): Part {
    const lines = order.lines.map(({ sku }, index) => {
        const units = field(`units${index}`)
        if (!/^\d{0,7}$/.test(units)) throw new Refusal("The units must be whole numbers.")
        return { sku, quantity: Number(units) }
    }).filter(line => line.quantity > 0)
    const amount = field("amount") ? parseAmount(field("amount"), sale.currency, sale.currency_decimals ?? 2) : undefined
    const goodwill = field("goodwill") !== ""
    if (goodwill && (lines.length > 0 || !amount)) throw new Refusal("For goodwill, enter an amount and no units.")
    if (lines.length > 0) return { lines, amount }
    if (!amount) throw new Refusal("Enter the units or the amount to refund.")
    return goodwill ? { amount, goodwill } : { amount }
}

function countOf(lines: Lines): number {
    return lines.reduce((total, line) => total + line.quantity, 0)
}

/** What was paid for these units: their price, less their share of the discounts. It is not rounded. */
function paidFor({ order, paid }: OrderDetails, lines: Lines): number {
    const price = lines.reduce((total, { sku, quantity }) =>
        total + quantity * (order.lines.find(line => line.sku === sku)?.unit_price ?? 0), 0)
    const discounts = (paid.extras ?? []).reduce((total, extra) => total + Math.min(extra.amount, 0), 0)
    return price === 0 ? 0 : price * (paid.goods_amount + discounts) / Math.max(paid.goods_amount, 1)
}

/** The refunded money that is neither goodwill nor explained by units that were taken back. */
function unassignedAmount(details: OrderDetails): number {
    const { order, paid } = details
    const charges = (paid.extras ?? []).reduce((total, extra) => total + Math.max(extra.amount, 0), 0)
    const takenBack = Math.max(paid.amount - charges - paidFor(details, unitsOf(order)), 0)
    return Math.floor(paid.refunded_amount - (paid.goodwill_amount ?? 0) - takenBack)
}

/** Throws the first question that the form leaves open. */
function assertAnswered(visit: Visit, details: OrderDetails, { lines, amount, goodwill }: Part): void {
    const held = unitsOf(details.order)
    const rest = details.paid.amount - details.paid.refunded_amount
    const takesAllUnits = !lines && !goodwill && (amount ?? rest) === rest
    const restock = answerTo(visit, "restock")
    if (amount && !lines && restock && !takesAllUnits) throw new Refusal("Enter the units that go back on sale.")
    if (lines?.some(line => dividesShipment(details, line)) && answerTo(visit, "shipped") === undefined) throw askShipped()
    if ((lines || takesAllUnits && held.length > 0) && restock === undefined) throw askRestock(!lines && amount !== undefined)
    if (!lines || amount !== undefined || countOf(lines) >= countOf(held)) return
    const unassigned = unassignedAmount(details)
    if (unassigned > 0) throw askAmount(details, Math.floor(paidFor(details, lines)), unassigned)
}

/** It depends on nothing that the refund changes, so that a repetition sends the same request. */
function requestOf(visit: Visit, details: OrderDetails, part: Part): Schemas["OrderRefund"] {
    // Without the prefix, a reason such as "manual is missing" would mean that the shop pays without Stripe.
    const reason = visit.field("reason") ? `support: ${visit.field("reason")}` : "support"
    const restock = answerTo(visit, "restock") ?? false
    if (part.lines) return { ...part, restock, shipped: answerTo(visit, "shipped") ?? details.shipped_at !== null, reason }
    // An amount that restocks is the whole rest, which holdfast takes without an amount.
    if (restock) return { restock, reason }
    return { ...part, restock, reason, ...visit.field("additional") !== "" && { additional: true } }
}

export async function refund(visit: Visit, details: OrderDetails, part: Part): Promise<void> {
    const { service, staff, field } = visit
    const { order, paid, sale } = details
    if (Buffer.byteLength(field("reason")) > REASON_BYTES_MAX) throw new Refusal("The reason is too long.")
    const body = requestOf(visit, details, part)
    // The same refund of the same state has the same key, even from two people.
    const key = digest(order.order_id, field("seen"), part, body.restock, body.shipped)
    const earlier = await descriptionOf(service.db, key)
    if (earlier?.startsWith(REFUND_RECORDED)) return
    const changed = new Refusal("The order has just changed. Check its refunds before you refund again.", 409)
    // An unconfirmed request may itself have changed the order. Repeating it with its key gives its outcome.
    if (earlier !== REFUND_REQUESTED) {
        if (field("seen") !== refundVersion(details) || !details.isRefundable) throw changed
        const rest = paid.amount - paid.refunded_amount
        if ((part.amount ?? 0) > rest) throw new Refusal(`At most ${moneyOf(rest, sale)} can be refunded.`)
        if (part.amount && !part.lines) await refuseRepetition(service, details, part.amount)
        assertAnswered(visit, details, part)
    }

    // The entry comes first, so that a crash cannot leave a refund without a name.
    await recordAction(service.db, staff, paid.order_id, REFUND_REQUESTED, key)
    try {
        const { refunded_now = 0, deduction } = await service.holdfast.call("refundOrder",
            { path: { order: order.order_id }, body, idempotencyKey: key })
        const units = part.lines?.map(line => `${line.quantity} × ${numberOf(details.articleNumbers, line.sku)}`) ?? []
        const facts = [`${REFUND_RECORDED} of ${moneyOf(refunded_now, sale)}`, ...units]
        if (body.restock) facts.push("restocked")
        if (part.goodwill) facts.push("as goodwill")
        await setDescription(service.db, key, facts.join(", ") + describeDeduction(deduction, details))
    } catch (error) {
        if (error instanceof OutcomeUnknownError) {
            throw new Refusal("holdfast has not confirmed the refund. Check the order's refunds before you refund again.", 503)
        }
        if (!(error instanceof HoldfastError)) throw error
        if (error.code === "IDEMPOTENCY_KEY_REUSED") throw changed
        await setDescription(service.db, key, "Requested a refund, which holdfast refused")
        if (isAmbiguous(error) && error.problem.field === "amount") {
            throw askAmount(details, error.problem.amount, error.problem.unassigned_amount)
        }
        if (isAmbiguous(error) && error.problem.field === "additional") throw askAdditional(details, error.problem.unassigned_amount)
        throw new Refusal(`Nothing was refunded. ${error.problem.detail ?? error.problem.title}`, 409)
    }
}
