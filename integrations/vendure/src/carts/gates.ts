// What happens to an ordinary order inside Vendure's transactions: before the payment, when it is placed, and before shipping.
import { HoldfastError } from "@holdfast/client"
import { Inject, Injectable } from "@nestjs/common"
import {
    ConfigService, type FulfillmentStateTransitionEvent, IllegalOperationError, Logger, type Order, type OrderPlacedEvent,
    type RequestContext, TransactionalConnection,
} from "@vendure/core"
import { In } from "typeorm"
import { isRefusal } from "../errors.js"
import { OPTIONS, type Options } from "../options.js"
import { runningMutation } from "./mutation.js"
import { HoldfastOutbox } from "./outbox.js"
import { CART_LINES_MAX, HoldfastReservations } from "./reservation.js"
import { HoldfastCart } from "./tables.js"
import { type Units, unitsOf, variantIdOf } from "./variants.js"
import { isWebhook } from "./webhooks.js"

@Injectable()
export class HoldfastCartGates {
    private isUnavailable = false
    private waiting = 0

    constructor(
        @Inject(OPTIONS) private options: Options, private db: TransactionalConnection, private config: ConfigService,
        private reservations: HoldfastReservations, private outbox: HoldfastOutbox,
    ) {}

    /** Reserves the cart, or returns the reason why the order cannot proceed to payment. */
    async beforePayment(ctx: RequestContext, order: Order): Promise<string | undefined> {
        const lines = unitsOf(await this.reservations.trackedLines(ctx, order))
        if (lines.length === 0) return
        if (isWebhook(ctx)) {
            // The worker needs the row to return a payment that does not cover the cart.
            await this.reservations.create(ctx, order)
            return
        }
        if (lines.length > CART_LINES_MAX) return "HOLDFAST_CART_TOO_LARGE"
        // Each waiting checkout holds one of Vendure's few database connections, so only one waits during an outage.
        if (this.isUnavailable && this.waiting > 0) return this.whenUnavailable()
        // Mollie's plug-in checks the transition outside any transaction.
        return this.db.withTransaction(ctx, ctx => this.reserve(ctx, order, lines))
    }

    private async reserve(ctx: RequestContext, order: Order, lines: Units[]): Promise<string | undefined> {
        const cart = await this.reservations.createAndLock(ctx, order)
        if (cart.state !== "cart") return "HOLDFAST_ALREADY_PLACED"
        this.waiting++
        const refusal = await this.reservations.reserveForCheckout(cart, order, lines)
            .then(() => void (this.isUnavailable = false), (error: unknown) => this.explain(error, order, lines))
            .finally(() => this.waiting--)
        cart.awaitsTransition = refusal === undefined
        await this.reservations.save(ctx, cart)
        // The worker releases what a request without an answer has reserved.
        if (refusal !== undefined) await this.outbox.add(ctx, "order", [order.id])
        return refusal
    }

    /** From now on, the order loses its reservation if it leaves ArrangingPayment without being placed. */
    async arrivedAtPayment(ctx: RequestContext, order: Order): Promise<void> {
        await this.db.getRepository(ctx, HoldfastCart).update({ orderId: order.id }, { awaitsTransition: false })
    }

    /** The money is already taken, so this neither calls holdfast nor refuses the transition. */
    async placed({ ctx, order }: OrderPlacedEvent): Promise<void> {
        if ((await this.reservations.trackedLines(ctx, order)).length === 0) return
        const cart = await this.reservations.createAndLock(ctx, order)
        if (cart.state === "cart") cart.state = "paying"
        await this.reservations.save(ctx, cart)
    }

    /**
     * Throws, which undoes the fulfillment, while holdfast may still refuse the order. Only the staff's mutation is stopped: code
     * that fulfills an order as it is paid would lose the payment, or never try again.
     */
    async beforeShipping({ ctx, toState }: FulfillmentStateTransitionEvent, orders: Order[]): Promise<void> {
        if (toState !== "Pending" || runningMutation(ctx) !== "addFulfillmentToOrder") return
        const where = { orderId: In(orders.map(order => order.id)), state: In(["paying", "confirming", "refused"]) }
        if (await this.db.getRepository(ctx, HoldfastCart).existsBy(where)) {
            throw new IllegalOperationError("HOLDFAST_NOT_SOLD. holdfast has not confirmed this order. "
                + "If that takes longer than a minute, check that holdfast and the worker of Vendure are running.")
        }
    }

    private explain(error: unknown, order: Order, lines: Units[]): string | undefined {
        this.isUnavailable = !(error instanceof HoldfastError) || error.status >= 500
        if (isRefusal(error, "SOLD_OUT")) {
            const { entityIdStrategy } = this.config.entityOptions
            const id = variantIdOf(lines[Number(error.problem.line) - 1]!.sku)!
            const variant = (entityIdStrategy ?? this.config.entityIdStrategy).encodeId(id)
            return `HOLDFAST_SOLD_OUT variant=${variant} left=${Math.max(Number(error.problem.available), 0)}`
        }
        if (isRefusal(error, "DENYLISTED", "SALE_PAUSED", "SALE_CLOSED")) return "HOLDFAST_REFUSED"
        Logger.warn(`Cannot reserve the order ${order.code}: ${String(error)}`, "holdfast")
        // The worker has not created a new variant's SKU yet. It reserves the cart when the order is placed.
        if (isRefusal(error, "NOT_FOUND") && "line" in error.problem) return undefined
        return this.whenUnavailable()
    }

    private whenUnavailable(): string | undefined {
        return this.options.carts!.whenUnavailable === "continue" ? undefined : "HOLDFAST_UNAVAILABLE"
    }
}
