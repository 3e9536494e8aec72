// Returns the money of an order that gets no units, for drops and for carts. Either holdfast has refused the units, or the
// payments never placed the order. The order is cancelled first, because Vendure refunds no open cart.
//
// Each method can be repeated. A failed void or refund is retried for a day, and is then left to the staff. The pauses follow
// from the age of the first failure's note, so there is no counter that would need a migration.
import { Holdfast } from "@holdfast/client"
import { Injectable } from "@nestjs/common"
import { type ID, type Order, OrderService, Payment, type RequestContext, TransactionalConnection } from "@vendure/core"
import { money } from "./cart.js"
import { RETRY_MS } from "./carts/outbox.js"
import { ignore } from "./errors.js"
import { HoldfastNotes } from "./notes.js"

const GIVE_UP_MS = 24 * 3600 * 1000

const RETRIED = "Returning the payment failed, and is retried for a day. To return it sooner, do so here and not at the platform."
const BY_HAND = "Refused. Return its payment by hand."
const PENDING = "Refused, and a refund is pending. Return its payment by hand only if the payment platform is not doing so. "
    + "Then settle the refund here."
const NOT_PLACED = "The order is paid, but Vendure has not placed it. Place it, or cancel it to return the payment."

/** Runs a step in a transaction of its own, with the order as it is then. */
type InTransaction = (step: (ctx: RequestContext, order: Order) => Promise<void>) => Promise<unknown>

/** Whether the payment holds money that nobody has begun to return. */
function isReturnable({ state, amount, refunds }: Payment): boolean {
    return state === "Authorized" || (state === "Settled" && amount > 0 && refunds.every(refund => refund.state === "Failed"))
}

export function isRepaid(order: Order): boolean {
    const { taken, refunded } = money(order)
    return taken <= refunded && !order.payments.some(payment => payment.state === "Authorized" || payment.state === "Error")
}

@Injectable()
export class HoldfastRepayments {
    constructor(
        private holdfast: Holdfast, private db: TransactionalConnection, private orders: OrderService, private notes: HoldfastNotes,
    ) {}

    /**
     * Decides about an order that has a payment but was not placed. Vendure allows several payments for one order, so the buyer
     * has the sale's payment timeout for the rest. Returns the reason to repay the order, or the time to check again, or neither.
     */
    async checkUnplaced(ctx: RequestContext, order: Order, sale: string | undefined): Promise<{ refusal?: string, retryAtMs?: number }> {
        const payments = order.payments.filter(isReturnable)
        if (order.orderPlacedAt || payments.length === 0) return {}
        if (order.state === "Cancelled") return { refusal: "CART_CANCELLED" }
        if (order.state !== "AddingItems" && order.state !== "ArrangingPayment") return {}

        const paidAtMs = Math.max(...payments.map(payment => payment.createdAt.getTime()))
        const leftMs = await this.paymentTimeoutMs(sale) - await this.msSince(ctx, paidAtMs)
        if (leftMs > 0) return { retryAtMs: Date.now() + leftMs }
        if (money(order, ["Authorized", "Settled"]).taken < order.totalWithTax) return { refusal: "PAYMENT_INCOMPLETE" }
        await this.notes.addOnce(ctx, order, NOT_PLACED)
        return {}
    }

    async cancel(ctx: RequestContext, order: Order, reason: string): Promise<void> {
        if (order.state === "Cancelled") return
        const result = await this.orders.cancelOrder(ctx, { orderId: order.id, reason, cancelShipping: true })
        if ("errorCode" in result) throw new Error(`Vendure did not cancel the order: ${result.errorCode}`)
        await this.orders.addNoteToOrder(ctx, { id: order.id, note: `${reason} Your payment is returned.`, isPublic: true })
    }

    /**
     * Voids or refunds the payments of a cancelled order, and returns the last error that was thrown. Each payment has its own
     * transaction, because a handler that throws must not undo the record of what came before it. Call `review` afterwards.
     */
    async attempt(orderId: ID, reason: string, inTransaction: InTransaction): Promise<string | undefined> {
        const payments = await this.db.rawConnection.getRepository(Payment)
            .find({ where: { order: { id: orderId } }, order: { id: "ASC" } })
        let cause: string | undefined
        for (const { id } of payments) {
            try {
                await inTransaction((ctx, order) => this.returnPayment(ctx, order, id, reason))
            } catch (error) {
                cause = String(error)
            }
        }
        return cause
    }

    /** Tells the staff about money that has not gone back, and returns the time of the next attempt if there is one. */
    async review(ctx: RequestContext, order: Order, cause: string | undefined): Promise<number | undefined> {
        if (isRepaid(order)) return
        if (order.payments.some(isReturnable) && !await this.notes.find(ctx, order, BY_HAND)) {
            await this.notes.addOnce(ctx, order, RETRIED, cause)
            const firstFailure = (await this.notes.find(ctx, order, RETRIED))!
            const failingMs = await this.msSince(ctx, firstFailure.createdAt.getTime())
            // Each pause is as long as all earlier ones together.
            if (failingMs < GIVE_UP_MS) return Date.now() + Math.max(RETRY_MS, Math.min(failingMs, GIVE_UP_MS - failingMs))
        }
        const refunds = order.payments.flatMap(payment => payment.refunds)
        const isPending = refunds.some(refund => refund.state === "Pending") && !order.payments.some(isReturnable)
        await this.notes.addOnce(ctx, order, isPending ? PENDING : BY_HAND, cause)
    }

    /** Staff who were asked to return the money may have done so outside Vendure, so another attempt could pay twice. */
    private async returnPayment(ctx: RequestContext, order: Order, paymentId: ID, reason: string): Promise<void> {
        const payment = order.payments.find(({ id }) => id === paymentId)!
        if (!isReturnable(payment) || await this.notes.find(ctx, order, BY_HAND)) return
        if (payment.state === "Authorized") {
            await this.orders.cancelPayment(ctx, paymentId)
        } else {
            await this.orders.refundOrder(ctx, { paymentId, amount: payment.amount, reason })
        }
    }

    /** Without a sale, there is nothing to wait for. */
    private async paymentTimeoutMs(sale: string | undefined): Promise<number> {
        if (!sale) return 0
        const found = await this.holdfast.call("getSale", { path: { sale } }).catch(ignore("NOT_FOUND"))
        return found?.payment_timeout_ms ?? 0
    }

    /** In PostgreSQL, Vendure's timestamps are in the database's time zone, which need not be that of this process. */
    private async msSince(ctx: RequestContext, timestampMs: number): Promise<number> {
        if (this.db.rawConnection.options.type !== "postgres") return Date.now() - timestampMs
        const [{ now }] = await this.db.getRepository(ctx, Payment).query<[{ now: Date }]>("SELECT LOCALTIMESTAMP AS now")
        return now.getTime() - timestampMs
    }
}
