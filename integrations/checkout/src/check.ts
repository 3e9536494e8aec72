/** Tries every setting that can be tried without moving money or sending a mail. */
import { randomUUID } from "node:crypto"
import { HoldfastError, signUserToken } from "@holdfast/client"
import Stripe from "stripe"
import { warningsAboutSales } from "./check-sales.js"
import { ConfigError } from "./config.js"
import { messageOf, unlessMissing } from "./errors.js"
import type { Mailer } from "./mail/send.js"
import { tryPermissions, trySessions } from "./payments/trial.js"
import { isRefusedByPostgres } from "./postgres/refusal.js"
import type { Service } from "./service.js"
import { readCertificate } from "./web/listen.js"

export interface Finding {
    option: string
    /** A setting is wrong if the other side has refused it. If it is unavailable, waiting may help. */
    result: "ok" | "warning" | "wrong" | "unavailable"
    detail: string
}

/** The setting works, but probably not as intended. */
class Warning extends Error {}

/** The options behind the parameters of a Checkout Session. */
const STRIPE_OPTIONS: Record<string, string> = {
    shipping_address_collection: "stripe.countries", shipping_options: "stripe.delivery", automatic_tax: "stripe.tax",
    success_url: "url",
}

function isRefusal(error: unknown): boolean {
    return error instanceof ConfigError || error instanceof HoldfastError && [401, 403].includes(error.status)
        || error instanceof Stripe.errors.StripeAuthenticationError || error instanceof Stripe.errors.StripePermissionError
        || (error as { responseCode?: number }).responseCode === 535 || isRefusedByPostgres(error)
}

async function checkPostgres({ db, connector }: Service): Promise<string | undefined> {
    await db.query("SELECT")
    if (connector.report?.isWarning) throw new Warning(connector.report.text)
    return connector.report?.text
}

async function checkShopKey({ holdfast }: Service): Promise<void> {
    try {
        await holdfast.call("listPayments", { query: { state: "to_return", limit: 1 } })
        await unlessMissing(holdfast.call("listEntries", { path: { sale: randomUUID() } }))
    } catch (error) {
        if (!(error instanceof HoldfastError) || ![403, 405].includes(error.status)) throw error
        throw new ConfigError(`The key needs the role shop (holdfastctl key add checkout shop). ${error.message}`)
    }
}

/** Only the owner's page needs this key, so a mistake must not stop the service from taking payments. */
async function checkManagerKey({ manager }: Service, quick: boolean): Promise<void> {
    try {
        const { routes } = await manager.call("getCaller")
        if (routes.includes("PUT /v1/sales/{sale}")) return
    } catch (error) {
        if (!(error instanceof HoldfastError) || error.status >= 429) throw error
    }
    throw new (quick ? Warning : ConfigError)("The key needs the role manager (holdfastctl key add checkout-owner manager), and "
        + "holdfast.admin_url must be an administration listener.")
}

async function checkUserSecret(service: Service): Promise<void> {
    const token = await signUserToken("checkout-check", service.config.holdfast.user_secret_file.newest)
    await unlessMissing(service.holdfastAs(token).call("getOrderRequest", { path: { key: "check" } }))
}

async function checkStripe(service: Service, quick: boolean): Promise<string> {
    if (quick) {
        await service.stripe.checkout.sessions.list({ limit: 1 })
    } else {
        await tryPermissions(service)
        await trySessions(service)
    }
    return service.live ? "live mode" : "test mode: payments are not real"
}

async function checkSales(service: Service): Promise<void> {
    const warnings = await warningsAboutSales(service).catch((error: unknown) => [`Not checked: ${messageOf(error)}`])
    if (warnings.length > 0) throw new Warning(warnings.join(" "))
}

/** A free order that is paid at once never reaches Stripe, which adds the delivery. */
async function checkFreeOffers({ holdfast, config }: Service): Promise<void> {
    const ids: string[] = []
    for await (const sale of holdfast.list("listSales", {})) {
        const hasCharge = config.stripe.delivery.some(({ amounts }) => (amounts[sale.currency] ?? 0) > 0)
        const isPaidAtOnce = !sale.free_orders_wait && sale.offers.some(offer => offer.unit_price === 0)
        if (hasCharge && isPaidAtOnce && sale.phase !== "closed") ids.push(sale.id)
    }
    if (ids.length === 0) return
    throw new Warning(`Free orders get no delivery charge and no address in these sales: ${ids.join(", ")}. `
        + "Run holdfastctl sale put SALE --free-orders-wait.")
}

/** A quick check creates nothing at Stripe, and accepts a key that can take payments but lacks another permission. */
export function check(service: Service, mailer: Mailer, { quick = false } = {}): Promise<Finding>[] {
    const { config, holdfast, members } = service
    const { tls_file } = config
    const checks: Record<string, (() => unknown) | undefined> = {
        "postgres_url": () => checkPostgres(service),
        "tls_file": tls_file ? () => readCertificate(tls_file) : undefined,
        "holdfast.key_file": () => checkShopKey(service),
        "holdfast.manager_key_file": config.owner.addresses.length > 0 ? () => checkManagerKey(service, quick) : undefined,
        "holdfast.user_secret_file": () => checkUserSecret(service),
        // holdfast verifies the signature, and then ignores an event of this type.
        "holdfast.payment_secret_file": () =>
            holdfast.reportPayment({ type: "check" }, config.holdfast.payment_secret_file.newest),
        "stripe.key_file": () => checkStripe(service, quick),
        "stripe.delivery": config.stripe.delivery.length > 0 ? () => checkFreeOffers(service) : undefined,
        "mail.smtp_url": () => mailer.verify(),
        "sign_in.members_file": members.required ? async () => `${await members.load()} members` : undefined,
        "sales": () => checkSales(service),
    }
    return Object.entries(checks).filter(([, run]) => run).map(async ([option, run]): Promise<Finding> => {
        try {
            const detail = await run?.()
            return { option, result: "ok", detail: typeof detail === "string" ? detail : "" }
        } catch (error) {
            if (error instanceof Warning) return { option, result: "warning", detail: error.message }
            if (error instanceof Stripe.errors.StripeInvalidRequestError && !quick) {
                const cause = STRIPE_OPTIONS[error.param?.split("[")[0] ?? ""] ?? "stripe"
                return { option: cause, result: "wrong", detail: `Stripe refuses a Checkout Session: ${error.message}` }
            }
            const detail = messageOf(error).replace(/^Peer authentication.*/, "$& Run the command as that user, with runuser.")
            return { option, result: isRefusal(error) ? "wrong" : "unavailable", detail }
        }
    })
}
