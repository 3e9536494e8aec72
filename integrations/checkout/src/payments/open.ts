/**
 * The session job: it opens the Checkout Session for a buyer who waits to pay. Its key is the order's ID, so an order has at
 * most one open session. A session that a crash leaves without a row cannot be paid, because no buyer has its address.
 */
import type { Schemas } from "@holdfast/client"
import Stripe from "stripe"
import { findBuyer, type Buyer } from "../buyers.js"
import { ConfigError, type Config } from "../config.js"
import type { Queryable } from "../database.js"
import { withoutAddresses } from "../errors.js"
import { NotYet, PutBack, type Job } from "../jobs.js"
import { warnStaff } from "../mail/queue.js"
import { articleName, titleOf, type Sale } from "../sales.js"
import type { Service } from "../service.js"
import { formatTime, WORDS } from "../words/index.js"
import { toStripe } from "./currency.js"
import { creditWait, promisedDeadline } from "./deadline.js"
import {
    findSessions, hasTermsOf, insertSession, isLeftFromTestMode, metadataOf, sessionChanged, updateSession, type SessionRow,
} from "./sessions.js"
import { endWait, findWait, type Wait } from "./waits.js"

type Order = Schemas["Order"]
type Session = Stripe.Checkout.Session

interface Article {
    name: string
    price: number
    quantity: number
}

/** Stripe wants a session to last from 30 minutes to 24 hours. The margins allow for different clocks. */
const SESSION_MIN_S = 35 * 60
const SESSION_MAX_S = 23 * 3600
/** These take days, so they would always be late in a sale that does not wait for payments under way. */
const DELAYED_METHODS = ["acss_debit", "au_becs_debit", "bacs_debit", "boleto", "customer_balance", "konbini", "multibanco",
    "nz_bank_account", "oxxo", "sepa_debit", "sofort", "us_bank_account"]
/** In case Stripe's event is lost and the buyer does not return, an open session is read once before its deadline. */
const BEFORE_DEADLINE_MS = 30_000
const RATE_LIMIT_PAUSE_MS = 1000

export function isPayable(order: Order): boolean {
    return order.status === "pending_payment" && !order.payment_pending
}

/** Returns when to look at an open session again, or nothing if it must end now. */
export async function nextLookAt(service: Service, row: SessionRow, session?: Session): Promise<Date | undefined> {
    const order = await service.order(row.order_id)
    if (!order || !isPayable(order) || !hasTermsOf(row, order)) return undefined
    const deadline = Math.min(Date.parse(order.pay_by ?? ""), (session?.expires_at ?? Infinity) * 1000)
    return [deadline - BEFORE_DEADLINE_MS, deadline].filter(time => time > Date.now()).map(time => new Date(time))[0]
}

/** Returns the session after the attempt: it is complete instead of expired if the buyer was quicker. */
export async function expireSession(stripe: Stripe, id: string): Promise<Session> {
    try {
        return await stripe.checkout.sessions.expire(id)
    } catch (error) {
        if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) throw error
        const session = await stripe.checkout.sessions.retrieve(id)
        if (session.status === "open") throw error
        return session
    }
}

function articlesOf(sale: Sale, order: Order): Article[] {
    // A line item cannot be negative, so an order to which the shop has given extras is charged as one sum.
    if (order.extras?.length) return [{ name: titleOf(sale), price: order.amount, quantity: 1 }]
    return order.lines.map(line => ({ name: articleName(sale, line.sku), price: line.unit_price, quantity: line.quantity }))
}

/** The parameters that do not depend on the buyer. */
export function sessionSettings(config: Config, currencyCode: string, articles: Article[], allowsDelay: boolean):
    Stripe.Checkout.SessionCreateParams {
    const { tax, delivery, countries, promotion_codes } = config.stripe
    const currency = currencyCode.toLowerCase()
    const taxed = tax === "none" ? {} : { tax_behavior: tax === "added" ? "exclusive" as const : "inclusive" as const }
    const item = ({ name, price, quantity }: Article) => ({
        quantity, price_data: { currency, unit_amount: toStripe(price, currency), product_data: { name }, ...taxed },
    })
    const rates = delivery.flatMap(({ label, amounts: { [currencyCode]: amount } }) => amount === undefined ? [] : [{
        shipping_rate_data: {
            type: "fixed_amount" as const, display_name: label, fixed_amount: { amount: toStripe(amount, currency), currency },
            ...taxed,
        },
    }])
    if (delivery.length > 0 && rates.length === 0) {
        throw new ConfigError(`No stripe.delivery has an amount in ${currencyCode}.`)
    }
    return {
        mode: "payment",
        // An account can have these on by default. The first forbids shipping, and the second changes the currency.
        managed_payments: { enabled: false },
        adaptive_pricing: { enabled: false },
        success_url: `${config.url}/paid?session={CHECKOUT_SESSION_ID}`,
        line_items: articles.map(item),
        ...tax !== "none" && { automatic_tax: { enabled: true } },
        ...promotion_codes && { allow_promotion_codes: true },
        ...countries.length > 0 && { shipping_address_collection: { allowed_countries: countries } },
        ...rates.length > 0 && { shipping_options: rates },
        ...!allowsDelay && { excluded_payment_method_types: DELAYED_METHODS },
    }
}

async function create(service: Service, db: Queryable, sale: Sale, order: Order, buyer: Buyer, deadline: Date): Promise<Session> {
    const { delivery, tax, discount, payBy } = WORDS[buyer.language].order
    const row = {
        order_id: order.order_id, sale_id: order.sale_id, user_id: order.user_id,
        terms: {
            version: order.version, amount: order.amount, extras: order.extras ?? [],
            taxAdded: service.config.stripe.tax === "added", labels: { delivery, tax, discount },
        },
    }
    const now = Math.floor(Date.now() / 1000)
    const secondsLeft = Math.ceil(deadline.getTime() / 1000) - now
    const session = await service.stripe.checkout.sessions.create({
        ...sessionSettings(service.config, order.currency, articlesOf(sale, order), Boolean(sale.pending_payment_timeout_ms)),
        custom_text: { submit: { message: payBy(formatTime(buyer.language, deadline)) } },
        customer_email: buyer.email,
        locale: buyer.language,
        client_reference_id: order.order_id,
        metadata: metadataOf(service, row),
        payment_intent_data: { description: `${titleOf(sale)} (${order.order_id})`, metadata: { order_id: order.order_id } },
        expires_at: now + Math.min(Math.max(secondsLeft, SESSION_MIN_S), SESSION_MAX_S),
        cancel_url: service.salePage(order.sale_id),
    })
    await insertSession(db, { ...row, id: session.id }, session.url)
    return session
}

/** Expires the order's outdated sessions. Returns the session that the buyer can still use or has completed. */
async function findUsable(service: Service, db: Queryable, order: Order): Promise<Session | undefined> {
    for (const row of await findSessions(db, "order_id", order.order_id)) {
        if (row.state === "ended" || row.state === "to_return" || isLeftFromTestMode(service, row.id)) continue
        let session: Session = await service.stripe.checkout.sessions.retrieve(row.id)
        if (session.status === "open" && hasTermsOf(row, order)) {
            await updateSession(db, row, { url: session.url })
            return session
        }
        if (session.status === "open") session = await expireSession(service.stripe, row.id)
        await sessionChanged(service, session)
        if (session.status === "complete") return session
    }
}

async function serveWait(service: Service, db: Queryable, wait: Wait): Promise<void> {
    const [order, sale] = await Promise.all([service.order(wait.order_id), service.sales.get(wait.sale_id)])
    const buyer = order && await findBuyer(db, order.user_id)
    if (!order || !isPayable(order) || !sale || !buyer) return
    if (!service.acceptsPaymentsFor(order)) {
        throw new ConfigError("Stripe is in test mode, and the sale is not a rehearsal. Put the live key into stripe.key_file, or "
            + "set stripe.test_payments_take_stock if this cluster has no real stock.")
    }
    const session = await findUsable(service, db, order)
        ?? await create(service, db, sale, order, buyer, promisedDeadline(sale, order, wait))
    if (session.status !== "open") return
    await creditWait(service, sale, order, wait)
    // This reads the order again, because an event that came before the session's row was stored has requested no job.
    for (const row of await findSessions(db, "id", session.id)) {
        await service.jobs.request(db, "payment", row.id, { at: await nextLookAt(service, row, session) })
    }
}

/** Whether the cause is in the settings of the service, the sale or the Stripe account. */
function isLasting(error: unknown): boolean {
    return error instanceof ConfigError
        || error instanceof Stripe.errors.StripeError && [400, 401, 403, 404].includes(error.statusCode ?? 0)
}

export async function openSession(service: Service, { key, db }: Job): Promise<undefined> {
    const wait = await findWait(db, key)
    if (wait?.state !== "waiting") return
    try {
        await serveWait(service, db, wait)
    } catch (error) {
        const reason = withoutAddresses(error)
        service.log.warn({ order: key }, `No Checkout Session was opened: ${reason}`)
        if (error instanceof Stripe.errors.StripeRateLimitError) throw new PutBack(RATE_LIMIT_PAUSE_MS)
        // The buyer is waiting, so the retries must stay frequent.
        if (!isLasting(error)) throw new NotYet(reason)
        await warnStaff(service, `pay ${wait.sale_id}`,
            `A buyer could not pay in the sale ${wait.sale_id}, and others may not be able to either: ${reason}`)
        return void await endWait(db, wait, "refused")
    }
    await endWait(db, wait, "ended")
}
