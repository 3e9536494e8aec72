/** Opens the Checkout Session in which a buyer pays an order. An order has at most one open session. */
import type { Schemas } from "@holdfast/client"
import Stripe from "stripe"
import type { Buyer } from "../buyers.js"
import { ConfigError } from "../config.js"
import { serialized } from "../database.js"
import { articleName, titleOf, type Sale } from "../sales.js"
import type { Service } from "../service.js"
import { WORDS } from "../words/index.js"
import { toStripe } from "./currency.js"
import { findSessions, hasTermsOf, insertSession, isLeftFromTestMode, metadataOf, type NewSession } from "./sessions.js"

type Order = Schemas["Order"]
type Params = Stripe.Checkout.SessionCreateParams

/** Stripe wants a session to last from 30 minutes to 24 hours. The margins allow for different clocks. */
const SESSION_MIN_S = 35 * 60
const SESSION_MAX_S = 23 * 3600
/** These take days, so they would always be late in a sale that does not wait for payments under way. */
const DELAYED_METHODS = ["acss_debit", "au_becs_debit", "bacs_debit", "boleto", "customer_balance", "konbini", "multibanco",
    "nz_bank_account", "oxxo", "sepa_debit", "sofort", "us_bank_account"]

export function isPayable(order: Order): boolean {
    return order.status === "pending_payment" && !order.payment_pending
}

/** Returns the session after the attempt: it is complete instead of expired if the buyer was quicker. */
export async function expireSession(stripe: Stripe, id: string): Promise<Stripe.Checkout.Session> {
    try {
        return await stripe.checkout.sessions.expire(id)
    } catch (error) {
        if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) throw error
        const session = await stripe.checkout.sessions.retrieve(id)
        if (session.status === "open") throw error
        return session
    }
}

function articles(service: Service, sale: Sale, order: Order): Params {
    const { tax, delivery, countries, promotion_codes } = service.config.stripe
    const currency = order.currency.toLowerCase()
    const taxed = tax === "none" ? {} : { tax_behavior: tax === "added" ? "exclusive" as const : "inclusive" as const }
    const item = (name: string, price: number, quantity: number) => ({
        quantity, price_data: { currency, unit_amount: toStripe(price, currency), product_data: { name }, ...taxed },
    })
    const rates = delivery.flatMap(({ label, amounts: { [order.currency]: amount } }) => amount === undefined ? [] : [{
        shipping_rate_data: {
            type: "fixed_amount" as const, display_name: label, fixed_amount: { amount: toStripe(amount, currency), currency },
            ...taxed,
        },
    }])
    if (delivery.length > 0 && rates.length === 0) {
        throw new ConfigError(`No stripe.delivery has an amount in ${order.currency}.`)
    }
    return {
        // A line item cannot be negative, so an order to which the shop has given extras is charged as one sum.
        line_items: order.extras?.length ? [item(titleOf(sale), order.amount, 1)]
            : order.lines.map(line => item(articleName(sale, line.sku), line.unit_price, line.quantity)),
        ...tax !== "none" && { automatic_tax: { enabled: true } },
        ...promotion_codes && { allow_promotion_codes: true },
        ...countries.length > 0 && { shipping_address_collection: { allowed_countries: countries } },
        ...rates.length > 0 && { shipping_options: rates },
        ...!sale.pending_payment_timeout_ms && { excluded_payment_method_types: DELAYED_METHODS },
    }
}

async function create(service: Service, sale: Sale, order: Order, buyer: Buyer): Promise<NewSession & { url: string | null }> {
    const { delivery, tax, discount } = WORDS[buyer.language].order
    const row = {
        order_id: order.order_id, sale_id: order.sale_id, user_id: order.user_id,
        terms: {
            version: order.version, amount: order.amount, extras: order.extras ?? [],
            taxAdded: service.config.stripe.tax === "added", labels: { delivery, tax, discount },
        },
    }
    const now = Math.floor(Date.now() / 1000)
    const secondsLeft = Math.ceil(Date.parse(order.pay_by ?? "") / 1000) - now || 0
    const session = await service.stripe.checkout.sessions.create({
        mode: "payment",
        ...articles(service, sale, order),
        adaptive_pricing: { enabled: false },
        customer_email: buyer.email,
        locale: buyer.language,
        client_reference_id: order.order_id,
        metadata: metadataOf(service, row),
        payment_intent_data: { description: `${titleOf(sale)} (${order.order_id})`, metadata: { order_id: order.order_id } },
        expires_at: now + Math.min(Math.max(secondsLeft, SESSION_MIN_S), SESSION_MAX_S),
        success_url: `${service.config.url}/paid?session={CHECKOUT_SESSION_ID}`,
        cancel_url: service.salePage(order.sale_id),
    })
    return { ...row, id: session.id, url: session.url }
}

/**
 * Returns the address at which the buyer pays, or nothing if they have paid already.
 * The address is given out only after the row is stored. A session that a crash leaves without a row cannot be paid.
 */
export function openSession(service: Service, sale: Sale, order: Order, buyer: Buyer): Promise<string | undefined> {
    return serialized(service.openingDb, `order ${order.order_id}`, async db => {
        for (const row of await findSessions(db, "order_id", order.order_id)) {
            if (isLeftFromTestMode(service, row.id)) continue
            // The order of a paid session is payable again only if holdfast has lost the payment in a restore.
            if (row.state === "pending" || row.state === "paid") {
                await service.jobs.request(db, "payment", row.id)
                return undefined
            }
            if (row.state !== "open") continue
            let session = await service.stripe.checkout.sessions.retrieve(row.id) as Stripe.Checkout.Session
            if (session.status === "open" && hasTermsOf(row, order)) return session.url ?? undefined
            if (session.status === "open") session = await expireSession(service.stripe, row.id)
            await service.jobs.request(db, "payment", row.id)
            if (session.status === "complete") return undefined
        }
        const session = await create(service, sale, order, buyer)
        await insertSession(db, session)
        await service.jobs.request(db, "payment", session.id)
        return session.url ?? undefined
    })
}
