/* Who returns the money of a refund: the staff, or the checkout service. If both do, the buyer is refunded twice.
 *
 * The list of webhooks says which of them is the service. Any other webhook may reach the service through a proxy, so the advice
 * then covers both cases, as it does until the list has been read from PostgreSQL. */
import { ask } from "./api.js"

export const isCheckout = sink => sink.checkout_service
/* Behind a proxy, the service's webhook still has its name. */
export const hasCheckoutName = sink => sink.name === "checkout"

/* before, after: around a refund. late: about a payment for a cancelled order. listed: about the payments to refund. */
const BY_STAFF = {
    before: "holdfast moves no money: refund it through your payment platform.",
    after: sum => `Now refund ${sum} through your payment platform.`,
    late: "If a payment still arrives, you must refund it.",
    listed: "",
}
const BY_CHECKOUT = {
    before: "The checkout service makes the refund at Stripe.",
    after: sum => `The checkout service refunds ${sum} at Stripe. Do not refund it yourself, unless the order was paid outside the service.`,
    late: "If a payment still arrives, the checkout service refunds it.",
    listed: "The checkout service refunds its own payments, and mails you about any that it leaves to you.",
}
const BY_EITHER = {
    before: "Unless you use the checkout service, you must refund it through your payment platform.",
    after: sum => `Now refund ${sum} through your payment platform, unless you use the checkout service, which does that for you.`,
    late: "If a payment still arrives, it must be refunded.",
    listed: "If you use the checkout service, it refunds its own payments.",
}
/* Refunding an order that was paid too late takes its payment off the list from which the service works. */
const INSTEAD_OF_CHECKOUT = {
    before: "If the checkout service took this late payment, it refunds it by itself, but not after you record the refund here. Continue only if the buyer already has the money.",
    after: sum => `Check at your payment platform that ${sum} has gone back to the buyer.`,
}

let advice = BY_EITHER

export async function readSinks() {
    const { items } = await ask("/v1/sinks")
    if (items.some(isCheckout)) {
        advice = BY_CHECKOUT
    } else {
        advice = items.some(sink => sink.kind === "webhook") ? BY_EITHER : BY_STAFF
    }
    return items
}

/* The service takes no payments for a catalogue. */
export function refundAdvice(order, sale) {
    if (sale?.catalogue) return BY_STAFF
    return order?.status === "refund_due" && advice !== BY_STAFF ? INSTEAD_OF_CHECKOUT : advice
}
