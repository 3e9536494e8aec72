// A local stand-in for Stripe: the HTTP server, with authentication, idempotency keys and the hooks for tests.
import { createServer, type IncomingMessage, type ServerResponse } from "node:http"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"
import { isDeepStrictEqual } from "node:util"
import qs from "qs"
import { listen } from "../ports.js"
import { Account } from "./account.js"
import { Api, type Call, type Operation } from "./api.js"
import { ApiError } from "./errors.js"
import { API_VERSION, newId } from "./objects.js"
import { choicesOf, render } from "./page.js"
import { type Emit, Payments } from "./payments.js"
import { Sessions } from "./sessions.js"
import { Webhooks } from "./webhooks.js"

const QUERY_LIMITS = { arrayLimit: 1000, parameterLimit: 10_000 }

export interface ApiRequest {
    operation: Operation
    /** Of the buyer whom it concerns. */
    email: string | null
    idempotencyKey: string | undefined
}

/** What becomes of a request instead of its answer: an error with this status, or a closed connection. */
export type Fault = number | "disconnect"

type Step = (request: ApiRequest) => Fault | void | Promise<Fault | void>

/** Both steps are awaited. A fault of `before` prevents the execution; a fault of `after` loses the answer. */
export interface Hook {
    before?: Step
    after?: Step
}

interface Answer {
    status: number
    body: string
    replayed?: boolean
}

function answerOf(error: unknown): Answer {
    if (!(error instanceof ApiError)) throw error
    return { status: error.status, body: JSON.stringify(error.body) }
}

function faultAnswer(fault: Fault): Answer | undefined {
    if (fault === "disconnect") return undefined
    return answerOf(new ApiError(fault, "A test made this request fail.", fault >= 500 ? { type: "api_error" } : {}))
}

export class StripeStandIn {
    url = ""
    readonly account = new Account()
    readonly webhooks: Webhooks
    private readonly emit: Emit = (event, email) => this.webhooks.add(event, email)
    readonly payments = new Payments(this.emit)
    readonly sessions = new Sessions(this.payments, this.emit)
    /** Every request that was executed or replayed, with the status of its answer. */
    readonly requests: (ApiRequest & { status: number })[] = []
    private readonly api = new Api(this.sessions, this.payments, this.account)
    private readonly hooks = new Set<Hook>()
    private readonly remembered = new Map<string, { request: unknown, answer: Answer }>()
    private readonly expiry = setInterval(() => this.sessions.expireOverdue(), 1000).unref()
    private readonly server = createServer({ keepAliveTimeout: 600_000 }, (request, response) => {
        this.serve(request, response).catch((error: unknown) => {
            response.destroy()
            if (request.complete) throw error // a fault of the stand-in or of a hook must fail the test
        })
    })

    private constructor(readonly key: string, webhookSecret: string) {
        this.webhooks = new Webhooks(webhookSecret)
        this.sessions.live = key.includes("_live_")
    }

    static async start(options: { port?: number, key?: string, webhookSecret?: string } = {}): Promise<StripeStandIn> {
        const stripe = new StripeStandIn(options.key ?? newId("sk_live"), options.webhookSecret ?? newId("whsec"))
        stripe.url = `http://127.0.0.1:${await listen(stripe.server, options.port)}`
        return stripe
    }

    /** Applies to every valid request until the returned function is called. */
    hook(hook: Hook): () => void {
        this.hooks.add(hook)
        return () => void this.hooks.delete(hook)
    }

    /** Applies `step` to the next request for `operation` that concerns this buyer. */
    once(when: keyof Hook, operation: Operation, email: string, step: Step): void {
        const remove = this.hook({
            [when]: (request: ApiRequest) => {
                if (request.operation !== operation || request.email !== email) return
                remove()
                return step(request)
            },
        })
    }

    /** As Stripe does after a day. */
    forgetIdempotencyKeys(): void {
        this.remembered.clear()
    }

    stop(): void {
        clearInterval(this.expiry)
        this.webhooks.close()
        this.server.close()
        this.server.closeAllConnections()
    }

    private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
        const url = new URL(this.url + request.url), body = await text(request)
        const checkout = this.sessions.all.get(url.pathname.replace("/c/pay/", ""))
        if (checkout) {
            const html = { "content-type": "text/html; charset=utf-8", "cache-control": "no-store" }
            if (request.method !== "POST") return void response.writeHead(200, html).end(render(checkout))
            try {
                // A double click submits the form twice.
                if (checkout.session.status !== "complete") checkout.pay(choicesOf(body))
                return void response.writeHead(303, { location: checkout.successUrl }).end()
            } catch (error) {
                return void response.writeHead(400, html).end(render(checkout, error instanceof Error ? error.message : ""))
            }
        }
        const answer = await this.answer(request, url, body).catch(answerOf)
        await this.travel()
        if (!answer) return void response.destroy()
        response.writeHead(answer.status, {
            "content-type": "application/json", "request-id": newId("req"), "stripe-version": API_VERSION,
            ...answer.replayed && { "idempotent-replayed": "true" },
        }).end(answer.body)
    }

    private async answer({ method = "", headers }: IncomingMessage, url: URL, body: string): Promise<Answer | undefined> {
        if (headers.authorization !== `Bearer ${this.key}`) throw new ApiError(401, "Invalid API Key provided.")
        if (headers["stripe-version"] !== API_VERSION) throw new ApiError(400, `The only API version is ${API_VERSION}.`)
        this.account.admit(method, url.pathname)
        await this.travel()
        const parameters = qs.parse(method === "GET" ? url.search.slice(1) : body, QUERY_LIMITS)
        const call = this.api.prepare(method, url, parameters)
        const idempotencyKey = method === "POST" ? headers["idempotency-key"]?.toString() : undefined
        if ((idempotencyKey ?? "").length > 255) throw new ApiError(400, "The idempotency key is too long.")
        const request = { operation: call.operation, email: call.email, idempotencyKey }
        const early = await this.runHooks("before", request)
        if (early) return faultAnswer(early)
        const answer = this.executeOnce(call, idempotencyKey, [url.pathname, parameters])
        this.requests.push({ ...request, status: answer.status })
        const late = await this.runHooks("after", request)
        return late ? faultAnswer(late) : answer
    }

    private async travel(): Promise<void> {
        if (this.account.latencyMs > 0) await sleep(this.account.latencyMs / 2)
    }

    private async runHooks(when: keyof Hook, request: ApiRequest): Promise<Fault | undefined> {
        for (const hook of this.hooks) {
            const fault = await hook[when]?.(request)
            if (fault) return fault
        }
        return undefined
    }

    /** A key keeps the first answer, also if that is an error. */
    private executeOnce(call: Call, key: string | undefined, request: unknown): Answer {
        const earlier = key === undefined ? undefined : this.remembered.get(key)
        if (earlier && isDeepStrictEqual(earlier.request, request)) return { ...earlier.answer, replayed: true }
        if (earlier) {
            return answerOf(new ApiError(400, "Keys for idempotent requests can only be used with the same parameters they " +
                "were first used with.", { type: "idempotency_error" }))
        }
        let answer: Answer
        try {
            answer = { status: 200, body: JSON.stringify(call.execute()) }
        } catch (error) {
            answer = answerOf(error)
        }
        if (key !== undefined) this.remembered.set(key, { request, answer })
        return answer
    }
}
