// What a buyer's browser does. Like a person, it tries again when the service does not answer.
import assert from "node:assert/strict"
import path from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { Holdfast, HoldfastError } from "@holdfast/client"
import { PATIENCE_MS } from "@holdfast/fixture"
import { type Checkout, type Shop, until } from "../support/index.js"
import { type Period, untilDespiteKills } from "./faults.js"

const AGAIN_MS = 300

export class Visitor {
    /** Requests that got no answer from the service. */
    unanswered = 0
    waitingPages = 0
    /** Requests that got an error page. */
    readonly errors: (Period & { target: string })[] = []
    email: string
    private token = ""

    constructor(private readonly shop: Shop, private readonly sale: string, readonly number: number) {
        this.email = `buyer-${number}@mail.example`
    }

    private get holdfast(): Holdfast {
        return new Holdfast({ url: this.shop.cluster.url, token: this.token, timeoutMs: PATIENCE_MS })
    }

    /** A kill can use a link up and lose the answer. The visitor then asks for another. */
    async signIn(): Promise<void> {
        const { mail } = this.shop
        while (this.token === "") {
            const earlier = mail.to(this.email, "sign-in").length
            const asked = await this.visit("/sign-in", { sale: this.sale, email: this.email })
            if (asked.status === 429 && asked.repeated) { // kills have cost all of this address's links
                this.email = `other-${this.email}`
                continue
            }
            assert.equal(asked.status, 200)
            const { text } = await mail.waitFor(this.email, "sign-in", earlier)
            const used = await this.visit("/link", { token: /\/link\?token=(\S+)/.exec(text)?.[1] ?? "" })
            if (used.status === 410 && (used.repeated || earlier > 0)) continue
            this.token = /#token=(.+)/.exec(used.location)?.[1] ?? assert.fail(`the link led to ${JSON.stringify(used)}`)
        }
    }

    /** Returns the order's ID, or nothing if the SKU is sold out. */
    async order(sku: string): Promise<string | undefined> {
        try {
            return (await this.holdfast.placeOrder({ sale_id: this.sale, lines: [{ sku, quantity: 1 }] })).order_id
        } catch (error) {
            if (error instanceof HoldfastError && error.code === "SOLD_OUT") return undefined
            throw error
        }
    }

    /** Presses "Pay". Returns nothing if the order has expired meanwhile. */
    async reachCheckout(): Promise<Checkout | undefined> {
        const { checkout_url } = await until("the sale page to show the order", async () => {
            const buyer = await this.holdfast.call("getBuyer", { path: { sale: this.sale } })
            return buyer.order && buyer
        })
        if (!checkout_url) return undefined
        const { status, location } = await this.visit(checkout_url)
        assert.equal(status, 303)
        return location.startsWith(this.shop.stripe.url) ? this.shop.stripe.sessions.get(path.basename(location)) : undefined
    }

    /** Each visitor has an IP address of their own, so the default limit of mails for a client applies. */
    async visit(target: string, form?: Record<string, string>):
        Promise<{ status: number, location: string, repeated: boolean }> {
        const headers = { "x-forwarded-for": `10.${this.number >> 16}.${this.number >> 8 & 255}.${this.number & 255}` }
        let repeated = false
        return untilDespiteKills(this.shop, `an answer to ${target}`, async () => {
            const from = Date.now()
            const response = await this.shop.fetch(target, form, headers)
                .then(response => response.arrayBuffer().then(() => response)).catch(() => undefined)
            if (response?.status === 202) {
                this.waitingPages++
                return sleep(Number(response.headers.get("refresh")) * 1000, undefined)
            }
            if (response && response.status !== 503) {
                return { status: response.status, location: response.headers.get("location") ?? "", repeated }
            }
            if (response) this.errors.push({ target, from, to: Date.now() })
            else this.unanswered++
            repeated = true
            return sleep(AGAIN_MS, undefined)
        })
    }
}
