/** Finds the sales whose settings do not fit those of the service. */
import { REQUESTS_PER_PURCHASE } from "./payments/stripe.js"
import type { Sale } from "./sales.js"
import type { Service } from "./service.js"

/** What a buyer needs to enter an address and a card. */
const FORM_SECONDS = 120
/** A mail server does not tell its limit before it refuses a mail. */
const ASSUMED_MAILS_PER_SECOND = 10

/** It assumes the worst case, in which each unit has its own buyer and all of them pay at the same time. */
function checkDeadline({ stripeQueue }: Service, sale: Sale): string | undefined {
    const units = sale.offers.reduce((sum, offer) => sum + Math.max(offer.available ?? 0, 0) + (offer.reserved ?? 0), 0)
    const stripeSeconds = units * REQUESTS_PER_PURCHASE / stripeQueue.perSecond
    const stripeLimit = `Stripe's ${stripeQueue.limit} requests a second`
    const compare = (field: string, timeoutMs: number, queueSeconds: number, limits: string) => {
        const needed = Math.ceil(FORM_SECONDS + queueSeconds)
        if (timeoutMs >= needed * 1000) return undefined
        return `Sale ${sale.id} allows ${timeoutMs / 1000} s to pay, but the buyers of ${units} units can need ${needed} s at `
            + `${limits}. Raise its ${field}.`
    }
    const direct = compare("payment_timeout_ms", sale.payment_timeout_ms, stripeSeconds, stripeLimit)
    if (direct || sale.allocation === "first_come") return direct
    return compare("line_payment_timeout_ms", sale.line_payment_timeout_ms || sale.payment_timeout_ms,
        stripeSeconds + units / ASSUMED_MAILS_PER_SECOND, `${stripeLimit} and ${ASSUMED_MAILS_PER_SECOND} mails a second`)
}

function checkCharges({ config: { stripe } }: Service, sale: Sale): string | undefined {
    const amounts = stripe.delivery.flatMap(option => option.amounts[sale.currency] ?? [])
    if (stripe.delivery.length > 0 && amounts.length === 0) {
        return `Sale ${sale.id} cannot be paid, because no stripe.delivery has an amount in ${sale.currency}.`
    }
    if (!sale.page.price_note && (stripe.tax === "added" || amounts.some(amount => amount > 0))) {
        return `Sale ${sale.id} does not announce the delivery charge or tax before the order. `
            + "Run holdfastctl page set --price-note TEXT."
    }
}

export async function warningsAboutSales(service: Service): Promise<string[]> {
    const warnings = []
    for await (const { id, phase } of service.holdfast.list("listSales", {})) {
        const sale = phase === "closed" ? undefined : await service.sales.get(id)
        if (sale) warnings.push(checkDeadline(service, sale), checkCharges(service, sale))
    }
    return warnings.filter(warning => warning !== undefined)
}
