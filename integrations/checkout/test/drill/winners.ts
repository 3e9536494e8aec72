// What becomes of each order, and what its buyer must have in the end. The expectations do not come from the service.
import assert from "node:assert/strict"
import { setTimeout as sleep } from "node:timers/promises"
import { HoldfastError, type Schemas } from "@holdfast/client"
import { type Checkout, type Choices, type Shop, Signal } from "../support/index.js"
import { untilDespiteKills } from "./faults.js"
import { type Random, shuffled } from "./random.js"
import type { Visitor } from "./visitor.js"

export const PRICE = 11_999
export const DELIVERY = { Standard: 490, Express: 1290 }
const GOODWILL = 1050
const HOUR_MS = 3600_000
/** Close enough to the deadline for the service to extend it, and far enough for any number of restarts. */
const NEAR_MS = 90_000
const POLL_MS = 250

/** These sell the unit for good. Only they are dealt for a unit that has come back. */
const PLAIN = ["card", "code TEN", "code FREE", "second card", "debit"] as const
export const FATES = [...PLAIN, "debit fails", "never comes", "leaves the checkout", "late", "late and sold out",
    "refund in holdfast", "part refund in holdfast", "refund at Stripe", "part refund at Stripe", "dispute lost",
    "dispute won", "unreadable"] as const
export type Fate = typeof FATES[number]

/** All other orders are extended, so that their outcome does not depend on the machine's speed. */
const EXPIRING: Fate[] = ["debit fails", "never comes", "leaves the checkout", "late", "late and sold out"]

export interface Winner {
    visitor: Visitor
    order: string
    sku: string
    /** "missed" if the order expired before its fate could begin. The next winner then gets that fate. */
    fate: Fate | "missed"
    address: { name: string, line1: string, postal_code: string, city: string, country: string, delivery: string }
    /** The order has been paid, whatever happened afterwards. */
    receipt: boolean
    /** What the shop keeps of the buyer's money. */
    kept: number
    refunds: number
    /** A unit whose money goes back without `restock` leaves the stock. */
    unit: "shipped" | "returned" | "written off"
}

interface Card {
    fate: Fate
    misses: number
}

export class Winners {
    readonly all: Winner[] = []
    /** Winners who can still change the stock. */
    active = 0
    private readonly deck: Card[]
    private readonly soldOut = new Signal()
    private readonly stories: Promise<void>[] = []
    /** Stripe fails to expire the sessions of these addresses, which lets their buyers pay late. */
    private readonly lingering = new Set<string | null>()
    /** Stripe refuses to show the sessions of these addresses. */
    private readonly unreadable = new Set<string | null>()

    constructor(private readonly shop: Shop, units: number, private readonly timeoutMs: number, private readonly random: Random,
                private readonly fail: (error: unknown) => void) {
        this.deck = shuffled(Array.from({ length: units }, (_, i) => ({ fate: FATES[i % FATES.length]!, misses: 0 })), random)
        shop.stripe.hook({
            before: ({ operation, email }) => {
                if (operation === "sessions.expire" && this.lingering.has(email)) return 500
                if (operation === "sessions.retrieve" && this.unreadable.has(email)) return 429
            },
        })
    }

    /** Returns when the winner has reached the checkout, or never will. The rest happens in the background. */
    async add(visitor: Visitor, order: string, sku: string): Promise<void> {
        const card = this.deck.shift() ?? { fate: PLAIN[this.all.length % PLAIN.length]!, misses: 0 }, { number } = visitor
        const address = {
            name: `Käufer ${number}`, line1: `Weg ${number}, Hof`, postal_code: String(number).padStart(5, "0"), city: "Köln",
            country: number % 3 === 0 ? "AT" : "DE", delivery: this.random() < 0.3 ? "Express" : "Standard",
        }
        const winner: Winner =
            { visitor, order, sku, address, fate: card.fate, receipt: false, kept: 0, refunds: 0, unit: "returned" }
        this.all.push(winner)
        this.active++
        const checkout = await this.begin(winner, card)
        const story = checkout && !EXPIRING.includes(card.fate) ? this.buy(winner, checkout) : this.letExpire(winner, checkout)
        this.stories.push(story.then(() => void this.active--, this.fail))
    }

    /** Lets those pay who waited until nothing was left. */
    async finish(): Promise<void> {
        this.soldOut.fire()
        await Promise.all(this.stories)
    }

    private async begin(winner: Winner, { fate, misses }: Card): Promise<Checkout | undefined> {
        if (fate === "never comes") return undefined
        if (fate.startsWith("late")) this.lingering.add(winner.visitor.email)
        const ample = fate === "unreadable" ? NEAR_MS : HOUR_MS
        const held = await this.extend(winner, EXPIRING.includes(fate) ? this.timeoutMs * (2 ** misses - 1) : ample)
        const checkout = held ? await winner.visitor.reachCheckout() : undefined
        if (checkout?.session.status === "open" && (fate !== "unreadable" || await this.renew(winner))) return checkout
        winner.fate = "missed"
        this.lingering.delete(winner.visitor.email)
        this.deck.unshift({ fate, misses: misses + 1 })
    }

    private async letExpire(winner: Winner, checkout: Checkout | undefined): Promise<void> {
        if (!checkout) return void await this.reaches(winner, "expired")
        if (winner.fate === "debit fails") {
            await this.pay(winner, checkout, { method: "sepa_debit" })
            await this.orderThat(winner, order => order.payment_pending === true || order.status === "expired")
            checkout.fail()
        }
        await this.reaches(winner, "expired")
        if (winner.fate === "late") await this.payLate(winner, checkout, true)
        if (winner.fate === "late and sold out") {
            this.stories.push(this.soldOut.fired.then(() => this.payLate(winner, checkout, false)).catch(this.fail))
        }
    }

    /** A late payment races the other buyers for the unit, and holdfast decides. */
    private async payLate(winner: Winner, checkout: Checkout, canWin: boolean): Promise<void> {
        const total = await this.pay(winner, checkout)
        this.lingering.delete(winner.visitor.email)
        const { status } = await this.orderThat(winner, order => order.status !== "expired")
        Object.assign(winner, canWin && status === "paid" ? { receipt: true, kept: total, unit: "shipped" } : { refunds: 1 })
    }

    private async buy(winner: Winner, checkout: Checkout): Promise<void> {
        const { fate } = winner
        if (fate === "second card") assert.throws(() => checkout.pay({ method: "declined" }), /insufficient funds/)
        const code = /^code (\w+)/.exec(fate)?.[1]
        const hidden = fate === "unreadable" ? await this.hide(winner) : undefined
        const kept = await this.pay(winner, checkout, { code, method: fate === "debit" ? "sepa_debit" : "card" })
        if (fate === "debit") {
            await this.orderThat(winner, order => order.payment_pending === true)
            checkout.succeed()
        }
        if (hidden) {
            const { status } = await this.orderThat(winner, order => order.pay_by !== hidden.pay_by || order.status === "expired")
            assert.equal(status, "pending_payment", `a buyer who paid in time has lost the unit: ${JSON.stringify(hidden)}`)
            this.unreadable.delete(winner.visitor.email)
        }
        await this.reaches(winner, "paid")
        Object.assign(winner, { receipt: true, kept, unit: "shipped" }, await this.afterwards(winner, checkout, kept))
    }

    /** The service cannot read the payment until it has extended the deadline. Returns the order as it is now. */
    private hide(winner: Winner): Promise<Schemas["Order"]> {
        this.unreadable.add(winner.visitor.email)
        return this.reaches(winner, "pending_payment")
    }

    private async afterwards(winner: Winner, checkout: Checkout, total: number): Promise<Partial<Winner>> {
        const payment = checkout.paymentMade(), path = { order: winner.order }
        switch (winner.fate) {
        case "refund in holdfast":
            await this.shop.admin.call("refundOrder", { path, body: { restock: true } })
            return { kept: 0, refunds: 1, unit: "returned" }
        case "part refund in holdfast":
            await this.shop.admin.call("refundOrder", { path, body: { amount: GOODWILL } })
            return { kept: total - GOODWILL, refunds: 1 }
        case "refund at Stripe":
            payment.refund()
            return { kept: 0, refunds: 1, unit: "written off" }
        case "part refund at Stripe":
            payment.refund(GOODWILL)
            return { kept: total - GOODWILL, refunds: 1 }
        case "dispute lost":
        case "dispute won": {
            const dispute = payment.dispute(), won = winner.fate === "dispute won"
            await this.reaches(winner, "refunded")
            payment.closeDispute(dispute, won ? "won" : "lost")
            return won ? {} : { kept: 0, unit: "written off" }
        }
        default:
            return {}
        }
    }

    /** Returns what the buyer is charged. Some buyers close the browser instead of returning. */
    private async pay({ visitor, address }: Winner, checkout: Checkout, choices: Choices = {}): Promise<number> {
        checkout.pay({ ...address, ...choices })
        if (visitor.number % 2 === 0) assert.equal((await visitor.visit(checkout.successUrl)).status, 303)
        const goods = { TEN: PRICE - Math.round(PRICE / 10), FREE: 0 }[choices.code ?? ""] ?? PRICE
        return goods + DELIVERY[address.delivery as keyof typeof DELIVERY]
    }

    /** False if the order has expired already. */
    private async extend({ order }: Winner, extend_ms: number): Promise<boolean> {
        try {
            if (extend_ms > 0) await this.shop.admin.call("extendOrder", { path: { order }, body: { extend_ms } })
            return true
        } catch (error) {
            if (error instanceof HoldfastError && error.status === 409) return false
            throw error
        }
    }

    /** Kills can use up an order's time on the way to the checkout. Gives it NEAR_MS again, unless it has expired. */
    private async renew(winner: Winner): Promise<boolean> {
        const { status, pay_by = "" } = await this.orderThat(winner, () => true)
        return status === "pending_payment" && this.extend(winner, NEAR_MS - (Date.parse(pay_by) - Date.now()))
    }

    private reaches(winner: Winner, status: Schemas["OrderStatus"]): Promise<Schemas["Order"]> {
        return this.orderThat(winner, order => order.status === status)
    }

    private orderThat({ order, fate }: Winner, holds: (order: Schemas["Order"]) => boolean): Promise<Schemas["Order"]> {
        let last: Schemas["Order"] | undefined
        return untilDespiteKills(this.shop, () => `the next step of "${fate}": ${JSON.stringify(last)}`, async () => {
            await sleep(POLL_MS)
            last = await this.shop.admin.call("getOrder", { path: { order }, query: { consistency: "strong" } })
            return holds(last) && last
        })
    }
}
