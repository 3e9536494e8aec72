// Makes holdfast and Vendure agree about each order that has changed. Every step starts from the current state of both,
// so it can be repeated after a failure, a lost answer or a restart.
import { Holdfast, HoldfastError } from "@holdfast/client"
import { Injectable } from "@nestjs/common"
import {
    Logger, type Order, OrderService, type RequestContext, RequestContextService, TransactionalConnection,
} from "@vendure/core"
import { LessThan, MoreThan } from "typeorm"
import { money, paymentId } from "./cart.js"
import { HoldfastLink } from "./link.js"
import { reportRefunds } from "./refunds.js"

const RETRY_MS = 10_000
const RELATIONS = ["lines.productVariant", "payments.refunds", "fulfillments"] as const
type Step = (ctx: RequestContext, order: Order, link: HoldfastLink) => Promise<unknown>

const ignore = (code: string) => (error: unknown) => {
    if (!(error instanceof HoldfastError && error.code === code)) throw error
}

@Injectable()
export class HoldfastSync {
    constructor(
        private holdfast: Holdfast, private db: TransactionalConnection, private orders: OrderService,
        private contexts: RequestContextService,
    ) {}

    async run(): Promise<void> {
        const links = this.db.rawConnection.getRepository(HoldfastLink)
        const where = { due: MoreThan(0), retryAtMs: LessThan(Date.now()) }
        for (const link of await links.find({ where, order: { retryAtMs: "ASC", id: "ASC" }, take: 50 })) {
            try {
                // Separate transactions, so that a failed call to holdfast never undoes the record of moved money.
                for (const step of [this.confirm, this.moveMoney, this.report]) await this.locked(link, step)
                await links.update({ id: link.id, due: link.due }, { due: 0 })
            } catch (error) {
                Logger.error(`Cannot synchronize the order with the ID ${link.orderId}: ${String(error)}`, "holdfast")
                await links.update(link.id, { retryAtMs: Date.now() + RETRY_MS })
                await this.locked(link, (...all) => this.note(...all, "An update failed and is retried. See the log."))
            }
        }
    }

    private async locked({ id, orderId, channelToken }: HoldfastLink, step: Step): Promise<void> {
        const context = await this.contexts.create({ apiType: "admin", channelOrToken: channelToken })
        await this.db.withTransaction(context, async ctx => {
            const links = this.db.getRepository(ctx, HoldfastLink)
            await links.increment({ id }, "due", 0) // locks the row against other workers
            await step(ctx, (await this.orders.findOne(ctx, orderId, [...RELATIONS]))!, await links.findOneByOrFail({ id }))
        })
    }

    /** Only holdfast's verdict on the payment ends "paying". After any other error, the payment may have counted. */
    private confirm: Step = async (ctx, order, link) => {
        if (link.state !== "paying") return
        const problem = await this.holdfast.call("payOrder", { path: { order: link.reservationId! }, body: link.payment! })
            .then(() => null, (error: unknown) => {
                if (error instanceof HoldfastError && "payment_state" in error.problem) return error.problem
                throw error
            })
        const links = this.db.getRepository(ctx, HoldfastLink)
        if (problem && "review_reason" in problem) {
            await links.update(link.id, { state: "review", refusal: String(problem.review_reason) })
            return this.note(ctx, order, link, `The payment was neither settled nor returned. ${problem.detail}`)
        }
        await links.update(link.id, { state: problem ? "refused" : "sold", refusal: problem?.code ?? null })
    }

    /** Settles, voids or refunds. A failure leaves its trace on the payment, and `report` tells the staff. */
    private moveMoney: Step = async (ctx, order, link) => {
        if (link.state !== "sold" && link.state !== "refused") return
        const reason = `The reserved articles could not be sold (${link.refusal}).`
        if (link.state === "refused" && order.state !== "Cancelled") {
            const result = await this.orders.cancelOrder(ctx, { orderId: order.id, reason, cancelShipping: true })
            if ("errorCode" in result) throw new Error(`Vendure did not cancel the order: ${result.errorCode}`)
            await this.orders.addNoteToOrder(ctx, { id: order.id, note: `${reason} Your payment is returned.`, isPublic: true })
        }
        const wanted = link.state === "sold" && order.state !== "Cancelled"
        for (const { id, state, amount, refunds } of order.payments) {
            if (state === "Authorized" && wanted) await this.orders.settlePayment(ctx, id)
            else if (state === "Authorized") await this.orders.cancelPayment(ctx, id)
            else if (state === "Settled" && link.state === "refused" && amount > 0 && refunds.length === 0) {
                await this.orders.refundOrder(ctx, { paymentId: id, amount, reason })
            }
        }
    }

    /** Tells holdfast about cancelled units and returned money, and tells the staff about any difference that remains. */
    private report: Step = async (ctx, order, link) => {
        const path = { order: link.reservationId! }
        const { taken, refunded } = money(order)
        const open = order.payments.some(payment => payment.state === "Authorized" || payment.state === "Error")
        if (link.state === "cart") {
            if (order.state === "Cancelled") {
                await this.holdfast.call("cancelOrder", { path }).catch(ignore("ORDER_NOT_CANCELLABLE"))
            }
            if (taken > refunded) {
                await this.note(ctx, order, link, "A payment does not cover the cart. Refund it unless the rest is paid.")
            }
        } else if (link.state === "refused") {
            if (open || taken > refunded) return this.note(ctx, order, link, "Refused. Return its payment by hand.")
            await this.holdfast.call("paymentReturned", { path: { payment: paymentId(order) } }).catch(ignore("NOT_FOUND"))
        } else if (link.state === "sold") {
            const sold = await reportRefunds(this.holdfast, order, link.reservationId!)
            const expected = sold.amount - sold.refunded_amount
            if (expected !== taken - refunded) {
                await this.note(ctx, order, link, `The shop should keep ${expected} of the payment and has `
                    + `${taken - refunded} (in minor units). Compare the payments and refunds with the order ${sold.order_id}.`)
            }
        }
    }

    private async note(ctx: RequestContext, order: Order, link: HoldfastLink, note: string): Promise<void> {
        if (note === link.lastNote) return
        Logger.warn(`Order ${order.code}: ${note}`, "holdfast")
        await this.orders.addNoteToOrder(ctx, { id: order.id, note: `holdfast: ${note}`, isPublic: false })
        await this.db.getRepository(ctx, HoldfastLink).update(link.id, { lastNote: note })
    }
}
