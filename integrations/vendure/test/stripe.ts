// A stand-in for the part of Stripe that Vendure's Stripe plug-in uses: PaymentIntents, refunds and one signed event.
import { StripeService } from "@vendure-community/stripe-plugin/lib/stripe.service.js"
import { once } from "node:events"
import http from "node:http"
import type { AddressInfo } from "node:net"
import { text } from "node:stream/consumers"
import Stripe from "stripe"

const SECRET = "whsec_stand_in"
export const STRIPE_ARGUMENTS = [{ name: "apiKey", value: "sk_test_stand_in" }, { name: "webhookSecret", value: SECRET }]

export interface Intent {
    id: string
    amount: number
    metadata: Record<string, string>
    /** The amounts that have been refunded. */
    refunds: number[]
    refusesRefunds?: boolean
}

/** By ID, which is also the client secret. */
export const intents = new Map<string, Intent>()

function answer(path: string | undefined, form: URLSearchParams): [number, object] {
    const amount = Number(form.get("amount"))
    if (path === "/v1/payment_intents") {
        const id = `pi_${intents.size}`
        const metadata = Object.fromEntries([...form].filter(([name]) => name.startsWith("metadata["))
            .map(([name, value]) => [name.slice("metadata[".length, -1), value]))
        intents.set(id, { id, amount, metadata, refunds: [] })
        return [200, { id, client_secret: id }]
    }
    const intent = intents.get(form.get("payment_intent") ?? "")
    if (path !== "/v1/refunds" || !intent || intent.refusesRefunds) {
        return [400, { error: { type: "invalid_request_error", message: "The stand-in refuses this request." } }]
    }
    intent.refunds.push(amount)
    return [200, { id: `re_${intent.id}`, amount, status: "succeeded" }]
}

export async function startStripe(): Promise<http.Server> {
    const server = http.createServer((request, response) => void text(request).then(form => {
        const [status, body] = answer(request.url, new URLSearchParams(form))
        response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body))
    }))
    await once(server.listen(0, "127.0.0.1"), "listening")
    const address = { protocol: "http", host: "127.0.0.1", port: (server.address() as AddressInfo).port }
    // The plug-in has no option for Stripe's address, so each of its clients is redirected before its first request.
    const { getStripeClient } = StripeService.prototype
    StripeService.prototype.getStripeClient = async function (ctx, order) {
        const client = await getStripeClient.call(this, ctx, order)
        Object.assign((client as unknown as { _api: object })._api, address)
        return client
    }
    return server
}

/** Tells Vendure that Stripe has taken the money, and returns the status of its answer. */
export async function announcePayment(vendureUrl: string, { id, amount, metadata }: Intent): Promise<number> {
    const object = { id, amount_received: amount, metadata }
    const payload = JSON.stringify({ type: "payment_intent.succeeded", data: { object } })
    const signature = Stripe.webhooks.generateTestHeaderString({ payload, secret: SECRET })
    const response = await fetch(`${vendureUrl}/payments/stripe`, {
        method: "POST", body: payload, headers: { "content-type": "application/json", "stripe-signature": signature },
    })
    return response.status
}
