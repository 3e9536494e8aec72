// Reports a payment that Vendure has not recorded. A payment plug-in's webhook moves the order to ArrangingPayment and adds the
// payment. If Vendure refuses either step, as it does for a cancelled cart, the buyer is charged and the order shows nothing. There
// is then no payment that could be refunded, so staff have to do that at the platform.
import { Injectable, type OnModuleDestroy } from "@nestjs/common"
import { type ID, Logger, OrderService, type RequestContext, RequestContextService } from "@vendure/core"
import { isWebhook } from "./carts/webhooks.js"
import { HoldfastNotes } from "./notes.js"

const NOTE = "Vendure has refused the webhook of a payment. If the payment platform has a payment that this order lacks, "
    + "refund it there."
/** With these errors, Vendure has recorded the payment, and no money was taken. */
const RECORDED = ["PAYMENT_DECLINED_ERROR", "PAYMENT_FAILED_ERROR"]

@Injectable()
export class HoldfastUnrecordedPayments implements OnModuleDestroy {
    private reports = Promise.resolve()

    constructor(private orders: OrderService, private contexts: RequestContextService, private notes: HoldfastNotes) {}

    /** Vendure has no event for these refusals, so this wraps the two methods. Their results stay the same. */
    watch(): void {
        const transitionToState = this.orders.transitionToState.bind(this.orders)
        this.orders.transitionToState = async (ctx, orderId, state) => {
            const result = await transitionToState(ctx, orderId, state)
            if (state === "ArrangingPayment" && "errorCode" in result) this.enqueue(ctx, orderId, result.transitionError)
            return result
        }
        const addPaymentToOrder = this.orders.addPaymentToOrder.bind(this.orders)
        this.orders.addPaymentToOrder = async (ctx, orderId, input) => {
            const result = await addPaymentToOrder(ctx, orderId, input)
            if ("errorCode" in result && !RECORDED.includes(result.errorCode)) this.enqueue(ctx, orderId, result.errorCode)
            return result
        }
    }

    onModuleDestroy(): Promise<void> {
        return this.reports
    }

    /**
     * The note needs a connection of its own, because the webhook may roll back. The webhook does not wait for it, or several of
     * them could wait for the connections that they hold. Reports run in sequence, so a repeated webhook finds the first note.
     */
    private enqueue(ctx: RequestContext, orderId: ID, cause: string): void {
        if (!isWebhook(ctx)) return
        this.reports = this.reports.then(() => this.report(orderId, cause)).catch((error: unknown) =>
            Logger.error(`Order with the ID ${orderId}: ${NOTE} The note was not saved: ${String(error)}`, "holdfast"))
    }

    /** For a placed order, the platform has most likely repeated the event of the payment that placed it. */
    private async report(orderId: ID, cause: string): Promise<void> {
        const ctx = await this.contexts.create({ apiType: "admin" })
        const order = await this.orders.findOne(ctx, orderId, [])
        if (order && !order.orderPlacedAt) await this.notes.addOnce(ctx, order, NOTE, cause)
    }
}
