/** Finds the sales whose settings do not fit those of the service. */
import { chargeLimits } from "./payments/currency.js"
import { REQUESTS_PER_PURCHASE } from "./payments/stripe.js"
import type { Sale } from "./sales.js"
import type { Service } from "./service.js"
import { moneyOf } from "./staff/orders.js"

export interface Warning {
    problem: string
    /** For those who use the command line and the configuration file. It can be empty. */
    cure: string
    /** For those who use the owner's page. */
    ownerCure?: string
}

/** What a buyer needs to enter an address and a card. */
const FORM_SECONDS = 120
/** A mail server does not tell its limit before it refuses a mail. */
const ASSUMED_MAILS_PER_SECOND = 10

/** It assumes the worst case, in which each unit has its own buyer and all of them pay at the same time. */
function checkDeadline({ stripeQueue }: Service, sale: Sale): Warning | undefined {
    const units = sale.offers.reduce((sum, offer) => sum + Math.max(offer.available ?? 0, 0) + (offer.reserved ?? 0), 0)
    const stripeSeconds = units * REQUESTS_PER_PURCHASE / stripeQueue.perSecond
    const stripeLimit = `Stripe's ${stripeQueue.limit} requests a second`
    const compare = (field: string, timeoutMs: number, queueSeconds: number, limits: string) => {
        const needed = Math.ceil(FORM_SECONDS + queueSeconds)
        if (timeoutMs >= needed * 1000) return undefined
        return {
            problem: `allows ${timeoutMs / 1000} s to pay, but the buyers of ${units} units can need ${needed} s at ${limits}.`,
            cure: `Raise its ${field}.`, ownerCure: "Allow more minutes to pay.",
        }
    }
    const direct = compare("payment_timeout_ms", sale.payment_timeout_ms, stripeSeconds, stripeLimit)
    if (direct || sale.allocation === "first_come") return direct
    return compare("line_payment_timeout_ms", sale.line_payment_timeout_ms || sale.payment_timeout_ms,
        stripeSeconds + units / ASSUMED_MAILS_PER_SECOND, `${stripeLimit} and ${ASSUMED_MAILS_PER_SECOND} mails a second`)
}

function deliveryCharges({ config }: Service, sale: Sale): number[] {
    return config.stripe.delivery.flatMap(option => option.amounts[sale.currency] ?? [])
}

function checkCharges(service: Service, sale: Sale): Warning | undefined {
    const { stripe } = service.config
    const amounts = deliveryCharges(service, sale)
    if (stripe.delivery.length > 0 && amounts.length === 0) {
        return {
            problem: `cannot be paid, because no stripe.delivery has an amount in ${sale.currency}.`,
            cure: "", ownerCure: "Choose another currency, or ask your administrator to add one.",
        }
    }
    if (!sale.page.price_note && (stripe.tax === "added" || amounts.some(amount => amount > 0))) {
        return {
            problem: "does not announce the delivery charge or tax before the order.",
            cure: "Run holdfastctl page set --price-note TEXT.", ownerCure: "Enter a price note under \"Your shop\".",
        }
    }
}

function checkPrices(service: Service, sale: Sale): Warning | undefined {
    const { minimum, maximum, step } = chargeLimits(sale.currency)
    const prices = sale.offers.map(offer => offer.unit_price).filter(price => price > 0)
    const find = (amounts: number[], isRefused: (amount: number) => boolean, rule: string, limit: number) => {
        const amount = amounts.find(isRefused)
        if (amount === undefined) return undefined
        const problem = `charges ${moneyOf(amount, sale)}, but Stripe ${rule} ${moneyOf(limit, sale)}.`
        return { problem, cure: "Change that price." }
    }
    return find([...prices, ...deliveryCharges(service, sale)], amount => amount % step !== 0, "accepts only multiples of", step)
        ?? find(prices, price => price < minimum, "refuses payments below", minimum)
        ?? find(prices, price => price > maximum, "can refuse payments above", maximum)
}

/** Each problem is a sentence without its subject. */
function checkSale(service: Service, sale: Sale): Warning[] {
    return [checkDeadline, checkCharges, checkPrices].flatMap(check => check(service, sale) ?? [])
}

/** For the owner, who knows neither the sale's ID nor the names of options. */
export function warningsAboutSale(service: Service, sale: Sale): string[] {
    return checkSale(service, sale).map(({ problem, cure, ownerCure = cure }) =>
        `This drop ${problem.replace("stripe.delivery", "delivery option")} ${ownerCure}`)
}

export async function warningsAboutSales(service: Service): Promise<string[]> {
    const warnings = []
    for await (const { id, phase } of service.sales.list()) {
        const sale = phase === "closed" ? undefined : await service.sales.get(id)
        if (sale) warnings.push(...checkSale(service, sale).map(({ problem, cure }) => `Sale ${id} ${problem} ${cure}`.trim()))
    }
    return warnings
}
