// Standard Webhooks in both directions: events from holdfast, and payment events for it.
import type { IncomingHttpHeaders } from "node:http"
import { Webhook } from "standardwebhooks"
import type { HoldfastEvent } from "./types.js"

function headerOf(headers: IncomingHttpHeaders | Headers, name: string): string {
    const value = typeof headers.get === "function" ? headers.get(name) : (headers as IncomingHttpHeaders)[name]
    return typeof value === "string" ? value : ""
}

/**
 * Checks the signature and the age of a webhook, and throws unless one of the secrets has signed it.
 * `body` is the raw body. `id` is the same in every delivery of an event.
 */
export function verifyWebhook(
    body: string | Buffer,
    headers: IncomingHttpHeaders | Headers,
    secret: string | string[],
): { id: string, event: HoldfastEvent } {
    if (typeof body !== "string" && !Buffer.isBuffer(body)) {
        throw new TypeError("body must be the raw body as a string or Buffer, not parsed JSON")
    }
    const signed = {
        "webhook-id": headerOf(headers, "webhook-id"),
        "webhook-timestamp": headerOf(headers, "webhook-timestamp"),
        "webhook-signature": headerOf(headers, "webhook-signature"),
    }
    let failure: unknown = new TypeError("no secret was given")
    for (const webhook of [secret].flat().map(one => new Webhook(one))) {
        try {
            return { id: signed["webhook-id"], event: webhook.verify(body, signed) as HoldfastEvent }
        } catch (error) {
            failure = error
        }
    }
    throw failure
}

/** Signs with the present time, so that a late retry is not refused as too old. */
export function signer(id: string, secret: string): (headers: Headers, body: string) => void {
    const webhook = new Webhook(secret)
    return (headers, body) => {
        const now = new Date()
        headers.set("webhook-id", id)
        headers.set("webhook-timestamp", String(Math.floor(now.getTime() / 1000)))
        headers.set("webhook-signature", webhook.sign(id, now, body))
    }
}
