/** The webhooks of Stripe and holdfast. An event only requests a job, and is acknowledged once that request is stored. */
import { verifyWebhook, type HoldfastEvent } from "@holdfast/client"
import type { Request, Response } from "express"
import type Stripe from "stripe"
import { queueMail, warnStaff } from "../mail/queue.js"
import { adoptSession, findSessions, reconcileSoon } from "../payments/sessions.js"
import type { Service } from "../service.js"

function bodyOf(request: Request): Buffer {
    return Buffer.isBuffer(request.body) ? request.body : Buffer.alloc(0)
}

function verifyStripeEvent(service: Service, request: Request): Stripe.Event | undefined {
    for (const secret of service.config.stripe.webhook_secret_file.all) {
        try {
            return service.stripe.webhooks.constructEvent(bodyOf(request), request.get("stripe-signature") ?? "", secret)
        } catch {
            // The next secret may match.
        }
    }
}

/** It reads only IDs and metadata, so the API version of the endpoint does not matter. */
export async function receiveStripeEvent(service: Service, request: Request, response: Response): Promise<void> {
    const event = verifyStripeEvent(service, request)
    if (!event) {
        service.log.warn("An event has no valid signature from Stripe. If Stripe sent it, check stripe.webhook_secret_file.")
        // Only Stripe and the session's buyer know its ID, so a scanner cannot cause this mail.
        const id = /\bcs_\w+/.exec(bodyOf(request).toString())?.[0]
        if (id && (await findSessions(service.db, "id", id)).length > 0) await warnStaff(service, "signature",
            "An event about a payment had no valid signature. If Stripe's dashboard shows failed deliveries, correct "
            + "stripe.webhook_secret_file and restart the service. Until then, payments and refunds are recorded with a delay.")
        return void response.status(400).type("text").send("The signature is not valid.\n")
    }
    const object = event.data.object as Partial<Stripe.Checkout.Session>
    if (object.object === "checkout.session" && object.id) {
        await adoptSession(service, object.id, object.metadata ?? null)
        await reconcileSoon(service, "id", object.id)
    } else if (typeof object.payment_intent === "string") {
        await reconcileSoon(service, "payment_intent", object.payment_intent)
    }
    response.sendStatus(204)
}

const MAILS = new Map<string, "receipt" | "expired" | "exchanged" | "handed-over">([
    ["order.paid", "receipt"],
    ["order.expired", "expired"],
    ["order.exchange_placed", "exchanged"],
    ["order.exchanged", "handed-over"],
])

async function handle(service: Service, event: HoldfastEvent): Promise<void> {
    if (event.type === "sale.changed") {
        if ("drawn" in event.fields) await service.jobs.request(service.db, "draw", event.sale)
        return
    }
    if (!("user" in event && "order" in event && event.order)) return
    if (event.type !== "order.placed") await reconcileSoon(service, "order_id", event.order)
    const kind = event.type === "order.placed" && event.from_line ? "turn" : MAILS.get(event.type)
    if (kind) await queueMail(service, service.db, { kind, order: event.order, sale: event.sale, user: event.user })
}

export async function receiveHoldfastEvent(service: Service, request: Request, response: Response): Promise<void> {
    let event
    try {
        event = verifyWebhook(bodyOf(request), request.headers, service.config.holdfast.webhook_secret_file.all).event
    } catch {
        service.log.warn("An event has no valid signature from holdfast. Check holdfast.webhook_secret_file.")
        return void response.status(400).type("text").send("The signature is not valid.\n")
    }
    await handle(service, event)
    response.sendStatus(204)
}
