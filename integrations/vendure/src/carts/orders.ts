// Makes holdfast and Vendure agree about one ordinary order. Every step starts from the current state of both, so it can be
// repeated after a failure, a lost answer or a restart.
import { Holdfast } from "@holdfast/client"
import { Inject, Injectable } from "@nestjs/common"
import { type ID, Order, OrderService, type RequestContext, RequestContextService, TransactionalConnection } from "@vendure/core"
import { ignore, isRefusal } from "../errors.js"
import { HoldfastNotes } from "../notes.js"
import { OPTIONS, type Options } from "../options.js"
import { HoldfastRepayments } from "../repay.js"
import { refundIfShort } from "./confirm.js"
import { HoldfastOutbox } from "./outbox.js"
import { CART_LINES_MAX, HoldfastReservations } from "./reservation.js"
import { HoldfastStock } from "./stock.js"
import { HoldfastCart } from "./tables.js"
import { followExchanges, fulfilledQuantity, reportQuantities, reportShipments } from "./units.js"
import { unitsOf, variantIds } from "./variants.js"

const RELATIONS = ["customer", "lines.productVariant", "payments.refunds", "fulfillments.lines"] as const
type Step = (ctx: RequestContext, order: Order, cart: HoldfastCart) => Promise<void>

function reasonOf(cart: HoldfastCart): string {
    return `The articles could not be sold (${cart.refusal}).`
}

@Injectable()
export class HoldfastCartOrders {
    constructor(
        private holdfast: Holdfast, private db: TransactionalConnection, private orders: OrderService,
        private contexts: RequestContextService, private reservations: HoldfastReservations, private stock: HoldfastStock,
        private outbox: HoldfastOutbox, private repayments: HoldfastRepayments, private notes: HoldfastNotes,
        @Inject(OPTIONS) private options: Options,
    ) {}

    /** Each step has its own transaction, so that a failure never undoes the record of moved money. */
    async synchronize(orderId: ID): Promise<void> {
        const steps: Record<HoldfastCart["state"], Step> = {
            cart: this.checkCart, paying: this.reserve, confirming: this.confirm, sold: this.report,
            refused: this.cancel, cancelled: this.followCancelled, fulfilled: (ctx, order) => this.count(ctx, order),
        }
        let cart = await this.db.rawConnection.getRepository(HoldfastCart).findOneBy({ orderId })
        try {
            while (cart) cart = await this.locked(cart, (ctx, order, locked) => steps[locked.state](ctx, order, locked))
        } catch (error) {
            await this.locked(cart!, this.noteFailure).catch(() => undefined) // The first error is the one to report.
            throw error
        }
    }

    /** Handles an order's repayment that has become due, and schedules the next one if necessary. */
    async repay(orderId: ID): Promise<void> {
        const cart = await this.db.rawConnection.getRepository(HoldfastCart).findOneByOrFail({ orderId })
        if (cart.state !== "cancelled") {
            // The time for the rest of a payment is over, and `checkCart` decides.
            await this.locked(cart, ctx => this.outbox.add(ctx, "order", [orderId]))
            return
        }
        const cause = await this.repayments.attempt(orderId, reasonOf(cart), step => this.locked(cart, step))
        await this.locked(cart, async (ctx, order) => {
            const retryAtMs = await this.repayments.review(ctx, order, cause)
            if (retryAtMs) await this.outbox.scheduleRepayment(ctx, orderId, retryAtMs)
        })
    }

    /** Returns the cart if the step has changed its state. */
    private async locked({ orderId, channelToken }: HoldfastCart, step: Step): Promise<HoldfastCart | null> {
        // Every order is in the default channel too, which serves if the token has changed.
        const hasChannel = await this.db.rawConnection.getRepository(Order).existsBy({ id: orderId, channels: { token: channelToken } })
        const context = await this.contexts.create({ apiType: "admin", channelOrToken: hasChannel ? channelToken : undefined })
        const errors: unknown[] = []
        const changed = await this.db.withTransaction(context, async ctx => {
            const cart = (await this.reservations.lock(ctx, orderId))!
            const { state } = cart
            const order = await this.orders.findOne(ctx, orderId, [...RELATIONS])
            await (order ? step(ctx, order, cart) : this.reservations.release(cart)).catch((error: unknown) => {
                // These steps change the order. Only a rollback of the outermost transaction keeps Vendure from announcing that.
                if (state === "refused" || state === "cancelled") throw error
                // The others change only the cart, which must keep what they have sent to holdfast.
                errors.push(error)
            })
            await this.reservations.save(ctx, cart)
            return cart.state === state ? null : cart
        })
        if (errors.length > 0) throw errors[0]
        return changed
    }

    /** Releases an abandoned checkout, and refuses a cart whose payments have not placed it in time. */
    private checkCart: Step = async (ctx, order, cart) => {
        const { refusal, retryAtMs } = await this.repayments.checkUnplaced(ctx, order, this.options.carts!.sale)
        const isOpen = order.state === "ArrangingPayment" || (cart.awaitsTransition && order.state !== "Cancelled")
        if (refusal || !isOpen) await this.reservations.release(cart)
        if (refusal) this.decide(cart, refusal)
        if (retryAtMs) await this.outbox.scheduleRepayment(ctx, order.id, retryAtMs)
    }

    /** The count comes first, so that the confirmation knows of every unit that staff have removed or given away. */
    private reserve: Step = async (ctx, order, cart) => {
        const lines = unitsOf(await this.reservations.trackedLines(ctx, order))
        if (lines.length === 0 || lines.length > CART_LINES_MAX) {
            await this.reservations.release(cart)
            return this.decide(cart, lines.length === 0 ? null : "CART_TOO_LARGE")
        }
        await this.stock.match(ctx, variantIds(order), true)
        try {
            await this.reservations.reserve(cart, order, lines)
            cart.state = "confirming"
        } catch (error) {
            if (!isRefusal(error, "SOLD_OUT", "DENYLISTED")) throw error
            this.decide(cart, error.code)
        }
    }

    private confirm: Step = async (_ctx, _order, cart) => {
        const id = cart.reservationId!
        const reservation = await this.reservations.read(cart)
        const paid = reservation && await this.holdfast
            .call("payOrder", { path: { order: id }, body: { payment_id: id, amount: 0, currency: reservation.currency } })
            .catch(ignore("ORDER_NOT_PAYABLE"))
        if (!paid) {
            // Either holdfast has forgotten the payment's ID after a long outage, or the reservation has ended and a new one decides.
            cart.state = reservation?.status === "paid" ? "sold" : "paying"
            return
        }
        const isShort = await refundIfShort(this.holdfast, paid)
        if (isShort) cart.reservationId = null
        this.decide(cart, isShort ? "UNITS_MISSING" : null)
    }

    private decide(cart: HoldfastCart, refusal: string | null): void {
        cart.state = refusal ? "refused" : "sold"
        cart.refusal = refusal
    }

    private cancel: Step = async (ctx, order, cart) => {
        if (order.lines.some(line => fulfilledQuantity(order, line) > 0)) {
            await this.notes.addOnce(ctx, order, `Refused (${cart.refusal}), but already fulfilled. Check the stock.`)
            cart.state = "fulfilled"
        } else {
            await this.repayments.cancel(ctx, order, reasonOf(cart))
            await this.outbox.scheduleRepayment(ctx, order.id)
            cart.state = "cancelled"
        }
    }

    /** Another payment may have arrived, or a pending refund may have failed. A scheduled retry keeps its time. */
    private followCancelled: Step = async (ctx, order) => {
        const scheduled = await this.outbox.about("repayment", [String(order.id)])
        if (scheduled.length === 0) await this.outbox.scheduleRepayment(ctx, order.id)
        await this.count(ctx, order)
    }

    private async count(ctx: RequestContext, order: Order): Promise<void> {
        await this.stock.match(ctx, variantIds(order))
    }

    /** The count comes last, and also after a failure: a shipment may be waiting for a delivery that it brings. */
    private report: Step = async (ctx, order, cart) => {
        try {
            const reservation = await this.reservations.read(cart)
            if (!reservation) return
            const latest = await followExchanges(this.holdfast, reservation)
            const sold = await reportQuantities(this.holdfast, latest, unitsOf(await this.reservations.trackedLines(ctx, order)))
            cart.reservationId = sold.order_id
            await reportShipments(this.holdfast, sold, order)
        } finally {
            await this.count(ctx, order)
        }
    }

    /** Staff need to know only while a buyer has paid and the outcome is open. */
    private noteFailure: Step = async (ctx, order, cart) => {
        if (!["paying", "confirming", "refused"].includes(cart.state)) return
        await this.notes.addOnce(ctx, order, "An update failed and is retried. See the log.")
    }
}
