// Delivers signed events with retries, and with the faults that a test asks for.
import { createHash, createHmac } from "node:crypto"
import type Stripe from "stripe"
import { now } from "./objects.js"

export interface Notice {
    type: Stripe.Event["type"]
    /** Of the buyer whom it concerns. */
    email: string | null
    /** The event as it was when it happened. */
    body: string
}

export type Filter = (notice: Notice) => boolean

interface Delivery {
    notice: Notice
    notBefore: number
    failures: number
}

const IN_FLIGHT_MAX = 8
const RETRY_MAX_MS = 500

/** The form is that of V1CheckoutSessionCompletedEventNotification and its siblings in Stripe's library. */
export function thinBody({ body }: Notice): string {
    const { id, type, created, livemode, data } = JSON.parse(body) as Stripe.CheckoutSessionCompletedEvent
    const { id: objectId, object: kind } = data.object
    return JSON.stringify({
        id, object: "v2.core.event", type: `v1.${type}`, created: new Date(created * 1000).toISOString(), livemode,
        related_object: { id: objectId, type: kind, url: `/v1/${kind.replace(".", "/")}s/${objectId}` },
    } satisfies Partial<Stripe.Events.V1CheckoutSessionCompletedEventNotification>)
}

export class Webhooks {
    /** Events wait while there is none. */
    url: string | undefined
    /** The event types that the endpoint has subscribed to; by default all. */
    types: string[] | undefined
    /** Every event so far, also those that were dropped. */
    readonly history: Notice[] = []
    lastFailure = ""
    private queue: Delivery[] = []
    private inFlight = 0
    private readonly holds = new Set<Filter>()
    private readonly drops = new Set<Filter>()
    private disorder = { seed: 0, double: 0, delayMs: 0 }
    private draws = 0
    private timer: NodeJS.Timeout | undefined
    private closed = false

    constructor(readonly secret: string) {}

    /** Deliveries that are under way or will be tried. Held ones do not count. */
    get pending(): number {
        return this.inFlight + this.queue.filter(({ notice }) => !this.isHeld(notice)).length
    }

    add(event: Stripe.Event, email: string | null): void {
        const notice = { type: event.type, email, body: JSON.stringify(event, null, 2) }
        this.history.push(notice)
        if (this.types?.includes(event.type) === false || [...this.drops].some(drops => drops(notice))) return
        this.send(this.draw() < this.disorder.double ? [notice, notice] : [notice])
    }

    /** Queues events, for example those of `history` once more. */
    send(notices: Notice[]): void {
        for (const notice of notices) {
            this.queue.push({ notice, failures: 0, notBefore: Date.now() + this.draw() * this.disorder.delayMs })
        }
        this.wake(0)
    }

    /** Keeps events back until the returned function is called. */
    hold(filter: Filter = () => true): () => void {
        this.holds.add(filter)
        return () => {
            this.holds.delete(filter)
            this.wake(0)
        }
    }

    /** Loses new events until the returned function is called. */
    drop(filter: Filter = () => true): () => void {
        this.drops.add(filter)
        return () => void this.drops.delete(filter)
    }

    /** From now on, sends the share `double` of the events twice, and reorders all by random delays of up to `delayMs`. */
    disturb({ seed, double = 0.5, delayMs = 100 }: { seed: number, double?: number, delayMs?: number }): void {
        this.disorder = { seed, double, delayMs }
        this.draws = 0
    }

    /** The header `Stripe-Signature`. */
    sign(body: string, secret = this.secret, time = now()): string {
        return `t=${time},v1=${createHmac("sha256", secret).update(`${time}.${body}`).digest("hex")}`
    }

    /** One attempt, outside the queue. Returns the status. */
    async post(body: string, signature = this.sign(body)): Promise<number> {
        if (this.url === undefined) throw new Error("the stand-in has no webhook endpoint")
        const response = await fetch(this.url, {
            method: "POST", body, redirect: "manual", signal: AbortSignal.timeout(30_000),
            headers: { "content-type": "application/json; charset=utf-8", "stripe-signature": signature },
        })
        await response.arrayBuffer()
        return response.status
    }

    close(): void {
        this.closed = true
        clearTimeout(this.timer)
    }

    /** From 0 to 1, determined by the seed. */
    private draw(): number {
        return createHash("sha256").update(`${this.disorder.seed} ${this.draws++}`).digest().readUInt32BE() / 2 ** 32
    }

    private isHeld(notice: Notice): boolean {
        return this.url === undefined || [...this.holds].some(holds => holds(notice))
    }

    private wake(afterMs: number): void {
        clearTimeout(this.timer)
        if (!this.closed) this.timer = setTimeout(() => this.work(), afterMs)
    }

    private work(): void {
        const waiting = this.queue.filter(({ notice }) => !this.isHeld(notice)).sort((a, b) => a.notBefore - b.notBefore)
        for (const delivery of waiting.slice(0, IN_FLIGHT_MAX - this.inFlight)) {
            if (delivery.notBefore > Date.now()) return this.wake(delivery.notBefore - Date.now())
            this.queue = this.queue.filter(other => other !== delivery)
            void this.attempt(delivery)
        }
    }

    private async attempt({ notice, failures }: Delivery): Promise<void> {
        this.inFlight++
        const outcome = await this.post(notice.body).catch(String)
        this.inFlight--
        if (typeof outcome === "string" || outcome < 200 || outcome > 299) {
            this.lastFailure = `${notice.type}: ${outcome}`
            const notBefore = Date.now() + Math.min(100 * 2 ** failures, RETRY_MAX_MS)
            this.queue.push({ notice, failures: failures + 1, notBefore })
        }
        if (!this.closed) this.work()
    }
}
