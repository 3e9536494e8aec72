// Checkout Sessions: their rules, and what happens when a buyer submits the payment page.
import type Stripe from "stripe"
import { format, MAXIMUM_CHARGE, minimumCharge, step } from "./currencies.js"
import { ApiError, find } from "./errors.js"
import { envelope, newId, newSession, newShippingRate, now } from "./objects.js"
import type { SessionParameters } from "./parameters.js"
import type { Emit, Payment, Payments } from "./payments.js"

/** What a buyer enters. All of it has defaults. */
export interface Choices {
    name?: string
    line1?: string
    line2?: string
    postal_code?: string
    city?: string
    state?: string
    country?: string
    /** The label of a delivery option. */
    delivery?: string
    code?: string
    /** `declined` is a card that fails and leaves the session open. `sepa_debit` waits for `succeed` or `fail`. */
    method?: "card" | "declined" | "sepa_debit"
}

export const PROMOTION_CODES = new Map([["TEN", 10], ["HALF", 50], ["FREE", 100]]) // per cent off the goods
const TAX_PERCENT: Record<string, number> = { DE: 19, AT: 20, IS: 24, JP: 10 } // 0 elsewhere

/** A session with all that belongs to it. */
export class Checkout {
    readonly session: Stripe.Checkout.Session
    readonly rates: Stripe.ShippingRate[]
    /** Exists from the first attempt to pay. */
    payment: Payment | undefined
    /** The `payment_status` if there is nothing to pay. A program must accept both. */
    statusIfFree: "no_payment_required" | "paid" = "no_payment_required"

    constructor(
        readonly given: SessionParameters, origin: string, private readonly payments: Payments, private readonly emit: Emit,
        live = false,
    ) {
        this.rates = (given.shipping_options ?? []).map(newShippingRate)
        this.session = newSession(given, this.rates, origin, live)
    }

    get id(): string {
        return this.session.id
    }

    get currency(): string {
        return this.session.currency ?? ""
    }

    /** Where Stripe sends the buyer afterwards. */
    get successUrl(): string {
        return this.given.success_url.replaceAll("{CHECKOUT_SESSION_ID}", this.id)
    }

    /** Submits the payment page. It throws what the page would show. */
    pay(choices: Choices = {}): void {
        const { session } = this, { method = "card" } = choices, type = method === "declined" ? "card" : method
        if (session.status !== "open") throw new ApiError(400, `This Checkout Session is ${session.status}.`)
        if (!session.payment_method_types.includes(type)) throw new ApiError(400, `The method ${type} is not offered.`)
        const total = this.fillIn(choices)
        if (total === 0) return this.complete(this.statusIfFree)
        const payment = this.payment ??= this.payments.create(total, this.currency, this.given.payment_intent_data,
            session.customer_email)
        session.payment_intent = payment.id
        payment.intent.amount = total
        payment.begin(type)
        if (method === "declined") {
            payment.fail()
            throw new ApiError(402, "Your card has insufficient funds.")
        }
        if (method === "card") payment.succeed()
        this.complete(method === "card" ? "paid" : "unpaid")
    }

    /** The money of a delayed method arrives. */
    succeed(): void {
        this.paymentMade().succeed()
        this.session.payment_status = "paid"
        this.announce("checkout.session.async_payment_succeeded")
    }

    /** A delayed method fails. The session stays complete and unpaid. */
    fail(): void {
        this.paymentMade().fail()
        this.announce("checkout.session.async_payment_failed")
    }

    expire(): void {
        if (this.session.status !== "open") {
            throw new ApiError(400, "Only Checkout Sessions with a status in [\"open\"] can be expired. " +
                `This Checkout Session has a status of "${this.session.status}".`)
        }
        this.session.status = "expired"
        this.session.url = null
        this.payment?.cancel()
        this.announce("checkout.session.expired")
    }

    paymentMade(): Payment {
        if (!this.payment) throw new Error(`${this.id} has no payment`)
        return this.payment
    }

    private complete(status: Stripe.Checkout.Session.PaymentStatus): void {
        this.session.status = "complete"
        this.session.payment_status = status
        this.session.url = null
        this.announce("checkout.session.completed")
    }

    private announce(type: Extract<Stripe.Event["type"], `checkout.session.${string}`>): void {
        this.emit({ ...envelope(), type, data: { object: this.session } }, this.session.customer_email)
    }

    /** Enters address, delivery and code into the session, and returns its total. */
    private fillIn(choices: Choices): number {
        const { session } = this, countries = session.shipping_address_collection?.allowed_countries
        const { name = "Erika Mustermann", line1 = "Heidestraße 17", postal_code = "51147", city = "Köln" } = choices
        const country = choices.country ?? countries?.[0] ?? "DE"
        const address = { line1, line2: choices.line2 ?? null, postal_code, city, state: choices.state ?? null, country }
        const rate = this.rates.find(({ display_name }) => display_name === (choices.delivery ?? display_name))
        const percentOff = choices.code === undefined ? 0 : PROMOTION_CODES.get(choices.code.toUpperCase())
        if (countries && !countries.includes(country)) throw new ApiError(400, `The shop does not deliver to ${country}.`)
        if (choices.delivery !== undefined && !rate) throw new ApiError(400, "This delivery is not offered.")
        if (percentOff === undefined || (percentOff > 0 && !session.allow_promotion_codes)) {
            throw new ApiError(400, "This code is invalid.")
        }
        session.customer_details = {
            address, name, email: session.customer_email, tax_exempt: "none", tax_ids: [],
            business_name: null, individual_name: null, phone: null,
        }
        session.collected_information = {
            business_name: null, individual_name: null, shipping_details: countries ? { address, name } : null,
        }
        session.discounts = percentOff > 0 ? [{ coupon: null, promotion_code: newId("promo") }] : []
        if (session.automatic_tax.enabled) session.automatic_tax.status = "complete"
        return this.addUp(rate, percentOff, session.automatic_tax.enabled ? TAX_PERCENT[country] ?? 0 : 0)
    }

    /** Discounts apply to goods only, and before tax. `amount_tax` counts inclusive tax too, which the total does not add. */
    private addUp(rate: Stripe.ShippingRate | undefined, percentOff: number, taxPercent: number): number {
        const round = (amount: number) => Math.round(amount / step(this.currency)) * step(this.currency)
        const price = (amount: number, off: number, behavior: string | null | undefined) => {
            const discount = round(amount * off / 100), inclusive = behavior === "inclusive"
            const tax = round((amount - discount) * taxPercent / (inclusive ? 100 + taxPercent : 100))
            return { discount, tax, total: amount - discount + (inclusive ? 0 : tax) }
        }
        const amount_shipping = rate?.fixed_amount?.amount ?? 0, shipping = price(amount_shipping, 0, rate?.tax_behavior)
        const goods = this.given.line_items.map(({ price_data, quantity }) =>
            price(price_data.unit_amount * quantity, percentOff, price_data.tax_behavior))
        const sum = (part: "discount" | "tax" | "total") => goods.reduce((sum, line) => sum + line[part], shipping[part])
        this.session.total_details = { amount_discount: sum("discount"), amount_shipping, amount_tax: sum("tax") }
        this.session.shipping_cost = !rate ? null : {
            amount_subtotal: amount_shipping, amount_tax: shipping.tax, amount_total: shipping.total, shipping_rate: rate.id,
        }
        return this.session.amount_total = sum("total")
    }
}

/** The rules that concern more than one parameter. */
function check(given: SessionParameters, { session, currency, rates }: Checkout): void {
    const refuse = (param: string, message: string, code?: string) => {
        throw new ApiError(400, message, { param, code })
    }
    // A new account can have Managed Payments on by default (https://github.com/alexmorrisnz/moodle-paygw_stripe/issues/78),
    // which rules out tax and shipping parameters (https://docs.stripe.com/changelog/dahlia/2026-04-22/managed-payments).
    for (const param of ["automatic_tax", "shipping_address_collection", "shipping_options"] as const) {
        if (given[param] && given.managed_payments?.enabled !== false) {
            refuse(param, `${param} cannot be used with Managed Payments, which this account has on by default.`)
        }
    }
    const lifetime = session.expires_at - session.created, total = session.amount_total ?? 0
    if (lifetime < 30 * 60) refuse("expires_at", "The `expires_at` timestamp must be at least 30 minutes from creation.")
    if (lifetime > 24 * 3600) refuse("expires_at", "The `expires_at` timestamp must be less than 24 hours from creation.")
    const prices = [
        ...given.line_items.map(({ price_data }) => ({ ...price_data, amount: price_data.unit_amount, param: "line_items" })),
        ...rates.map(rate => ({ ...rate.fixed_amount, tax_behavior: rate.tax_behavior, param: "shipping_options" })),
    ]
    for (const { amount = 0, param, tax_behavior, ...price } of prices) {
        if (price.currency !== currency) refuse(param, "All prices and shipping rates must have the same currency.")
        if (amount % step(currency) !== 0) refuse(param, `Amounts in ${currency} must be divisible by ${step(currency)}.`)
        if (session.automatic_tax.enabled && (tax_behavior ?? "unspecified") === "unspecified") {
            refuse(param, "With automatic tax, every price needs a `tax_behavior`: this account has no default.")
        }
    }
    if (total > 0 && total < minimumCharge(currency)) {
        refuse("line_items", `The total must be at least ${format(minimumCharge(currency), currency)}.`, "amount_too_small")
    }
    if (total > MAXIMUM_CHARGE) {
        refuse("line_items", `The total must be at most ${format(MAXIMUM_CHARGE, currency)}.`, "amount_too_large")
    }
}

export class Sessions {
    readonly all = new Map<string, Checkout>()
    /** Whether the IDs are those of live mode. */
    live = false

    constructor(private readonly payments: Payments, private readonly emit: Emit) {}

    create(given: SessionParameters, origin: string): Checkout {
        const checkout = new Checkout(given, origin, this.payments, this.emit, this.live)
        check(given, checkout)
        this.all.set(checkout.id, checkout)
        return checkout
    }

    get(id: string): Checkout {
        return find(this.all, "checkout.session", id)
    }

    /** Oldest first. */
    ofBuyer(email: string): Checkout[] {
        return [...this.all.values()].filter(({ session }) => session.customer_email === email)
    }

    expireOverdue(): void {
        for (const checkout of this.all.values()) {
            if (checkout.session.status === "open" && checkout.session.expires_at <= now()) checkout.expire()
        }
    }
}
