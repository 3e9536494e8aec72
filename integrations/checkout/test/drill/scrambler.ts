// A proxy for webhooks. It accepts each event, and passes it on late, out of sequence and often twice.
import { createServer, type IncomingMessage } from "node:http"
import { buffer } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"
import { listen } from "../support/index.js"
import type { Random } from "./random.js"

const DELAY_MAX_MS = 300
/** A copy can come after the next events of its order. */
const COPY_DELAY_MAX_MS = 1500
const RETRY_MS = 500

export class Scrambler {
    url = ""
    /** The origin that gets the events. */
    target = ""
    readonly counts = { received: 0, doubled: 0, overtaken: 0, retried: 0 }
    /** Deliveries that the target has not accepted yet. */
    pending = 0
    /** Statuses that would have made the sender give up or wait for long. */
    readonly refusals: number[] = []
    private newestDelivered = 0
    private readonly server = createServer((request, response) => void buffer(request).then(body => {
        this.accept(request, body)
        response.writeHead(204).end()
    }, () => response.destroy()))

    private constructor(private readonly random: Random) {}

    static async start(random: Random): Promise<Scrambler> {
        const scrambler = new Scrambler(random)
        scrambler.url = `http://127.0.0.1:${await listen(scrambler.server)}`
        return scrambler
    }

    stop(): void {
        this.server.close()
        this.server.closeAllConnections()
    }

    private accept(request: IncomingMessage, body: Buffer): void {
        const number = ++this.counts.received
        const headers = Object.entries(request.headers).filter(([name]) => /^(content-type|stripe-|webhook-|ce-)/.test(name))
            .map(([name, value]): [string, string] => [name, String(value)])
        const post = () => fetch(this.target + request.url, { method: "POST", headers, body })
        void this.deliver(post, this.random() * DELAY_MAX_MS).then(() => {
            if (number < this.newestDelivered) this.counts.overtaken++
            this.newestDelivered = Math.max(this.newestDelivered, number)
        })
        if (this.random() < 0.5) void this.deliver(post, this.random() * COPY_DELAY_MAX_MS).then(() => this.counts.doubled++)
    }

    private async deliver(post: () => Promise<Response>, delayMs: number): Promise<void> {
        this.pending++
        await sleep(delayMs)
        while (this.server.listening) {
            const status = await post().then(response => response.arrayBuffer().then(() => response.status)).catch(() => 503)
            if (status !== 503) {
                if (status !== 204) this.refusals.push(status)
                break
            }
            this.counts.retried++
            await sleep(RETRY_MS + delayMs)
        }
        this.pending--
    }
}
