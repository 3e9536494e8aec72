/** Tries every setting that can be tried without moving money or sending a mail. */
import { randomUUID } from "node:crypto"
import { HoldfastError, signUserToken } from "@holdfast/client"
import Stripe from "stripe"
import { ConfigError } from "./config.js"
import { isRefusedByPostgres } from "./database.js"
import { messageOf, unlessMissing } from "./errors.js"
import type { Mailer } from "./mail/send.js"
import type { Service } from "./service.js"
import { readCertificate } from "./web/listen.js"

export interface Finding {
    option: string
    /** A setting is wrong if the other side has refused it. If it is unavailable, waiting may help. */
    result: "ok" | "wrong" | "unavailable"
    detail: string
}

function isRefusal(error: unknown): boolean {
    return error instanceof ConfigError || error instanceof HoldfastError && [401, 403].includes(error.status)
        || error instanceof Stripe.errors.StripeAuthenticationError || error instanceof Stripe.errors.StripePermissionError
        || (error as { responseCode?: number }).responseCode === 535 || isRefusedByPostgres(error)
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

async function checkUserSecret(service: Service): Promise<void> {
    const token = await signUserToken("checkout-check", service.config.holdfast.user_secret_file.newest)
    await unlessMissing(service.holdfastAs(token).call("getOrderRequest", { path: { key: "check" } }))
}

async function checkStripe({ stripe, live }: Service): Promise<string> {
    await stripe.checkout.sessions.list({ limit: 1 })
    return live ? "live mode" : "test mode: payments are not real"
}

export function check(service: Service, mailer: Mailer): Promise<Finding>[] {
    const { config, holdfast, db, members } = service
    const { tls_file } = config
    const checks: Record<string, (() => unknown) | undefined> = {
        "postgres_url": () => db.query("SELECT"),
        "tls_file": tls_file ? () => readCertificate(tls_file) : undefined,
        "holdfast.key_file": () => checkShopKey(service),
        "holdfast.user_secret_file": () => checkUserSecret(service),
        // holdfast verifies the signature, and then ignores an event of this type.
        "holdfast.payment_secret_file": () =>
            holdfast.reportPayment({ type: "check" }, config.holdfast.payment_secret_file.newest),
        "stripe.key_file": () => checkStripe(service),
        "mail.smtp_url": () => mailer.verify(),
        "sign_in.members_file": members.required ? async () => `${await members.load()} members` : undefined,
    }
    return Object.entries(checks).filter(([, run]) => run).map(async ([option, run]): Promise<Finding> => {
        try {
            const detail = await run?.()
            return { option, result: "ok", detail: typeof detail === "string" ? detail : "" }
        } catch (error) {
            const detail = messageOf(error).replace(/^Peer authentication.*/, "$&. Run the command as that user, with runuser.")
            return { option, result: isRefusal(error) ? "wrong" : "unavailable", detail }
        }
    })
}
