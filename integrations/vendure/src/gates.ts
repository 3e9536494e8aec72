// Three checks inside Vendure's transactions: before the payment, when the order is placed, and before shipping.
import { Holdfast, type Schemas } from "@holdfast/client"
import { Injectable } from "@nestjs/common"
import {
    type FulfillmentStateTransitionEvent, IllegalOperationError, Logger, Order, type OrderPlacedEvent, OrderService,
    type RequestContext, TransactionalConnection,
} from "@vendure/core"
import { dropLines, extras, isShared, mismatch, money, paymentId, quantityOf } from "./cart.js"
import { variantSku } from "./carts/variants.js"
import { isWebhook } from "./carts/webhooks.js"
import { HoldfastLink } from "./link.js"

@Injectable()
export class HoldfastGates {
    constructor(private holdfast: Holdfast, private db: TransactionalConnection, private orders: OrderService) {}

    async isDrop(ctx: RequestContext, order: Order): Promise<boolean> {
        const link = await this.db.getRepository(ctx, HoldfastLink).findOneBy({ orderId: order.id })
        return dropLines(order, link?.reservation).length > 0
    }

    /** Returns the reason why the order cannot proceed to payment. This spares buyers a payment that would be returned. */
    async beforePayment(ctx: RequestContext, order: Order): Promise<string | undefined> {
        const links = this.db.getRepository(ctx, HoldfastLink)
        const link = await links.findOneBy({ orderId: order.id })
        if (dropLines(order, link?.reservation).length === 0) return
        // A payment plug-in's webhook, which has no session, makes this transition after the platform has taken the money.
        // A refusal would lose the payment, so `placed` and holdfast decide instead.
        if (isWebhook(ctx)) {
            // The worker needs a link to return a payment that does not cover the cart.
            if (!link) await links.save({ orderId: order.id, channelToken: ctx.channel.token, state: "cart" })
            return
        }
        const refusal = mismatch(order, link?.reservation)
        const needsDrop = dropLines(order).length > 0
        if (refusal && needsDrop) return refusal
        const reservation = await this.read(link!)
        if (!reservation) return "HOLDFAST_UNAVAILABLE"
        if (reservation.status === "pending_payment" && !reservation.payment_pending) return refusal
        if (needsDrop) return "HOLDFAST_RESERVATION_ENDED"
        // Carts can have these articles too, so the order becomes an ordinary one.
        await links.delete({ orderId: order.id })
    }

    /** Records the confirmation. The money is already taken, so this neither calls holdfast nor refuses the transition. */
    async placed({ ctx, order }: OrderPlacedEvent): Promise<void> {
        const links = this.db.getRepository(ctx, HoldfastLink)
        const link = await links.findOneBy({ orderId: order.id })
        if (dropLines(order, link?.reservation).length === 0) return void await links.delete({ orderId: order.id })
        const refusal = mismatch(order, link?.reservation) ?? null
        const payment = {
            payment_id: paymentId(order), amount: money(order, ["Authorized", "Settled"]).taken, currency: order.currencyCode,
            extras: extras(order), paid_at: new Date().toISOString(),
            ...link?.reservation && { order_version: link.reservation.version },
        }
        await links.save({
            id: link?.id, orderId: order.id, channelToken: ctx.channel.token, state: refusal ? "refused" : "paying", refusal,
            payment, due: (link?.due ?? 0) + 1,
        })
    }

    /** Throws, which undoes the fulfillment, unless holdfast has sold every drop article of the order to this order. */
    async beforeShipping({ ctx, fulfillment, fromState, toState }: FulfillmentStateTransitionEvent): Promise<void> {
        if (toState === "Cancelled" || fromState === "Shipped") return
        const orders = await this.db.getRepository(ctx, Order).findBy({ fulfillments: { id: fulfillment.id } })
        for (const { id } of orders) {
            const order = (await this.orders.findOne(ctx, id, ["lines.productVariant", "payments"]))!
            const link = await this.db.getRepository(ctx, HoldfastLink).findOneBy({ orderId: id })
            const skus = dropLines(order, link?.reservation)
                .map(line => isShared(line, link?.reservation) ? variantSku(line.productVariantId) : line.productVariant.sku)
            if (skus.length === 0) continue
            if (link?.state !== "sold") throw new IllegalOperationError("HOLDFAST_NOT_SOLD")
            const sold = await this.read(link)
            if (!sold) throw new IllegalOperationError("HOLDFAST_UNAVAILABLE")
            const covered = (sku: string) =>
                sold.lines.some(line => line.sku === sku && line.quantity - (line.refunded ?? 0) >= quantityOf(order, sku))
            if (sold.status !== "paid" || sold.rehearsal || !skus.every(covered)) {
                throw new IllegalOperationError("HOLDFAST_NOT_SOLD")
            }
            if (money(order).taken < sold.amount) throw new IllegalOperationError("HOLDFAST_NOT_PAID")
        }
    }

    private read(link: HoldfastLink): Promise<Schemas["Order"] | void> {
        return this.holdfast.call("getOrder", { path: { order: link.reservationId! }, query: { consistency: "strong" } })
            .catch(error => Logger.warn(`Cannot read the reservation ${link.reservationId}: ${String(error)}`, "holdfast"))
    }
}
