/** Tries the settings and the key's permissions at Stripe, without moving money. */
import Stripe from "stripe"
import { ConfigError } from "../config.js"
import type { Service } from "../service.js"
import { sessionSettings } from "./open.js"
import { fetchSession } from "./reconcile.js"

/** In minor units. It is meant to be within Stripe's limits in strong and weak currencies alike. */
const PRICE = 900_000
const NO_PAYMENT = "pi_holdfastcheck"

/** Returns the names, as in Stripe's dashboard, of the permissions that the key lacks. */
async function missingPermissions({ stripe, config }: Service): Promise<string[]> {
    // The writes name objects that do not exist, so a key with the permission gets "No such ...". Stripe does not document
    // that it checks the permission first, and users' reports differ for refunds. A pass is therefore no proof.
    const probes: Record<string, () => Promise<unknown>> = {
        "Checkout Sessions (write)": () => stripe.checkout.sessions.expire("cs_holdfastcheck"),
        "Payment Intents (write)": () => stripe.paymentIntents.update(NO_PAYMENT, { metadata: { holdfast_check: "true" } }),
        "Charges and Refunds (write)": () => stripe.refunds.create({ payment_intent: NO_PAYMENT }),
        "Disputes (read)": () => stripe.disputes.list({ limit: 1 }),
    }
    if (config.stripe.delivery.length > 0) probes["Shipping Rates (read)"] = () => stripe.shippingRates.list({ limit: 1 })
    const missing = []
    for (const [permission, probe] of Object.entries(probes)) {
        try {
            await probe()
        } catch (error) {
            if (error instanceof Stripe.errors.StripePermissionError) missing.push(permission)
            else if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) throw error
        }
    }
    return missing
}

export async function tryPermissions(service: Service): Promise<void> {
    const missing = await missingPermissions(service)
    if (missing.length > 0) throw new ConfigError(`The key lacks these permissions: ${missing.join(", ")}.`)
}

/** Creates, expires and reads a session in each currency of the delivery options. */
export async function trySessions(service: Service): Promise<void> {
    const { stripe, config } = service
    const currencies = config.stripe.delivery.flatMap(({ amounts }) => Object.keys(amounts))
    for (const currency of new Set(currencies.length > 0 ? currencies : ["USD"])) {
        const article = { name: "holdfast-checkout check", price: PRICE, quantity: 1 }
        const { id } = await stripe.checkout.sessions.create(sessionSettings(config, currency, [article], false))
        await stripe.checkout.sessions.expire(id)
        await fetchSession(stripe, id)
    }
}
