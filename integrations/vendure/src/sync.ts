// Makes holdfast and Vendure agree about each order that has changed. Every step starts from the current state of both,
// so it can be repeated after a failure, a lost answer or a restart.
import { Holdfast, HoldfastError } from "@holdfast/client"
import { Inject, Injectable } from "@nestjs/common"
import {
    Logger, type Order, OrderService, type RequestContext, RequestContextService, TransactionalConnection,
} from "@vendure/core"
import { LessThan, MoreThan } from "typeorm"
import { isShared, money, paymentId } from "./cart.js"
import { refundIfShort } from "./carts/confirm.js"
import { RETRY_MS } from "./carts/outbox.js"
import { readReservation } from "./carts/reservation.js"
import { HoldfastStock } from "./carts/stock.js"
import { reportShipments } from "./carts/units.js"
import { variantIds } from "./carts/variants.js"
import { ignore } from "./errors.js"
import { HoldfastLink } from "./link.js"
import { HoldfastNotes } from "./notes.js"
import { OPTIONS, type Options } from "./options.js"
import { reportRefunds } from "./refunds.js"
import { HoldfastRepayments, isRepaid } from "./repay.js"

const RELATIONS = ["lines.productVariant", "payments.refunds", "fulfillments.lines"] as const
type Step<Result = unknown> = (ctx: RequestContext, order: Order, link: HoldfastLink) => Promise<Result>

@Injectable()
export class HoldfastSync {
    constructor(
        private holdfast: Holdfast, private db: TransactionalConnection, private orders: OrderService,
        private contexts: RequestContextService, @Inject(OPTIONS) private options: Options, private stock: HoldfastStock,
        private repayments: HoldfastRepayments, private notes: HoldfastNotes,
    ) {}

    async run(endMs: number): Promise<void> {
        const links = this.db.rawConnection.getRepository(HoldfastLink)
        const where = { due: MoreThan(0), retryAtMs: LessThan(Date.now()) }
        for (const link of await links.find({ where, order: { retryAtMs: "ASC", id: "ASC" }, take: 50 })) {
            if (Date.now() > endMs) return
            try {
                // Separate transactions, so that a failed call to holdfast never undoes the record of moved money.
                const awaitsPayment = link.state === "cart" && await this.locked(link, this.checkCart)
                if (this.options.carts) await this.locked(link, this.prepare)
                await this.locked(link, this.confirm)
                const awaitsRetry = await this.moveMoney(await links.findOneByOrFail({ id: link.id }))
                await this.locked(link, this.report)
                if (this.options.carts) await this.locked(link, this.shareStock)
                if (!awaitsPayment && !awaitsRetry) await links.update({ id: link.id, due: link.due }, { due: 0 })
            } catch (error) {
                await this.retryLater(link, String(error))
            }
        }
    }

    /** Only the first failure after a change of the order is logged as an error. A longer pause of a refund is kept. */
    private async retryLater(link: HoldfastLink, cause: string): Promise<void> {
        const log = link.retryAtMs === 0 ? "error" : "verbose"
        Logger[log](`Cannot synchronize the order with the ID ${link.orderId}: ${cause}`, "holdfast")
        const retryAtMs = Date.now() + RETRY_MS
        await this.db.rawConnection.getRepository(HoldfastLink).update({ id: link.id, retryAtMs: LessThan(retryAtMs) }, { retryAtMs })
        await this.locked(link, (ctx, order) => this.notes.addOnce(ctx, order, "An update failed and is retried. See the log.", cause))
            .catch(() => undefined) // The same cause must not stop the other orders.
    }

    private async locked<Result>({ id, orderId, channelToken }: HoldfastLink, step: Step<Result>): Promise<Result> {
        const context = await this.contexts.create({ apiType: "admin", channelOrToken: channelToken })
        return this.db.withTransaction(context, async ctx => {
            const links = this.db.getRepository(ctx, HoldfastLink)
            await links.increment({ id }, "due", 0) // locks the row against other workers
            return step(ctx, (await this.orders.findOne(ctx, orderId, [...RELATIONS]))!, await links.findOneByOrFail({ id }))
        })
    }

    /** Returns whether there is a pause. Call it while the link is locked, so that the next change of the order ends the pause. */
    private async pauseUntil(ctx: RequestContext, link: HoldfastLink, retryAtMs: number | undefined): Promise<boolean> {
        if (retryAtMs === undefined) return false
        await this.db.getRepository(ctx, HoldfastLink).update(link.id, { retryAtMs })
        return true
    }

    /**
     * Releases a cancelled cart, and refuses one whose payments have not placed it in time. Returns whether it still has time.
     * A shop without `carts` may rely on keeping such payments, for example as deposits, so its staff only get a note.
     */
    private checkCart: Step<boolean> = async (ctx, order, link) => {
        if (link.state !== "cart") return false
        const { refusal, retryAtMs } = this.options.carts ? await this.repayments.checkUnplaced(ctx, order, link.reservation?.sale_id) : {}
        if (link.reservationId && (refusal || order.state === "Cancelled")) {
            await this.holdfast.call("cancelOrder", { path: { order: link.reservationId } })
                .catch(ignore("ORDER_NOT_CANCELLABLE", "NOT_FOUND"))
        }
        const { taken, refunded } = money(order)
        if (!this.options.carts && taken > refunded) {
            await this.notes.addOnce(ctx, order, "A payment does not cover the cart. Refund it unless the rest is paid.")
        }
        if (refusal) await this.db.getRepository(ctx, HoldfastLink).update(link.id, { state: "refused", refusal })
        return this.pauseUntil(ctx, link, retryAtMs)
    }

    /** A drop that shares its stock is counted before the confirmation, as a cart is. */
    private prepare: Step = async (ctx, order, link) => {
        if (link.state !== "paying" || !order.lines.some(line => isShared(line, link.reservation))) return
        await this.stock.match(ctx, variantIds(order), true)
        await this.db.getRepository(ctx, HoldfastLink).update(link.id, { state: "confirming" })
    }

    /** Only holdfast's verdict on the payment ends "paying". After any other error, the payment may have counted. */
    private confirm: Step = async (ctx, order, link) => {
        if (link.state !== "paying" && link.state !== "confirming") return
        const answer = await this.holdfast.call("payOrder", { path: { order: link.reservationId! }, body: link.payment! })
            .catch((error: unknown) => {
                if (error instanceof HoldfastError && "payment_state" in error.problem) return error
                throw error
            })
        const links = this.db.getRepository(ctx, HoldfastLink)
        if (link.state === "confirming" && !(answer instanceof HoldfastError) && await refundIfShort(this.holdfast, answer)) {
            return links.update(link.id, { state: "refused", refusal: "UNITS_MISSING" })
        }
        const problem = answer instanceof HoldfastError ? answer.problem : null
        if (problem && "review_reason" in problem) {
            await links.update(link.id, { state: "review", refusal: String(problem.review_reason) })
            return this.notes.addOnce(ctx, order, `The payment was neither settled nor returned. ${problem.detail}`)
        }
        await links.update(link.id, { state: problem ? "refused" : "sold", refusal: problem?.code ?? null })
    }

    /** Settles, voids or refunds. Returns whether a void or refund has failed and waits for its retry. */
    private async moveMoney(link: HoldfastLink): Promise<boolean> {
        if (link.state === "sold") await this.locked(link, this.settle)
        if (link.state !== "refused") return false
        const reason = `The reserved articles could not be sold (${link.refusal}).`
        await this.locked(link, (ctx, order) => this.repayments.cancel(ctx, order, reason))
        const cause = await this.repayments.attempt(link.orderId, reason, step => this.locked(link, step))
        return this.locked(link, async (ctx, order) => this.pauseUntil(ctx, link, await this.repayments.review(ctx, order, cause)))
    }

    /** A failure leaves its trace on the payment, and `report` tells the staff. */
    private settle: Step = async (ctx, order) => {
        for (const { id } of order.payments.filter(payment => payment.state === "Authorized")) {
            if (order.state === "Cancelled") await this.orders.cancelPayment(ctx, id)
            else await this.orders.settlePayment(ctx, id)
        }
    }

    /** Tells holdfast about cancelled units and returned money, and tells the staff about any difference that remains. */
    private report: Step = async (ctx, order, link) => {
        const { taken, refunded } = money(order)
        if (link.state === "refused" && isRepaid(order)) {
            await this.holdfast.call("paymentReturned", { path: { payment: paymentId(order) } }).catch(ignore("NOT_FOUND"))
        } else if (link.state === "sold") {
            const sold = await reportRefunds(this.holdfast, order, link.reservationId!)
            const expected = sold.amount - sold.refunded_amount
            if (expected !== taken - refunded) {
                await this.notes.addOnce(ctx, order, `The shop should keep ${expected} of the payment and has `
                    + `${taken - refunded} (in minor units). Compare the payments and refunds with the order ${sold.order_id}.`)
            }
        }
    }

    /** Reports the fulfillments of a drop that shares its stock, and corrects what its refunds have done to that stock. */
    private shareStock: Step = async (ctx, order, link) => {
        const lines = order.lines.filter(line => isShared(line, link.reservation))
        if (lines.length === 0 || link.state === "cart") return
        try {
            if (link.state !== "sold") return
            await reportShipments(this.holdfast, await readReservation(this.holdfast, link.reservationId!), order)
        } finally {
            await this.stock.match(ctx, variantIds(order))
        }
    }
}
