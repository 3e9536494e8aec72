// Tells staff about an order that needs them, with a private note in its history and an error in the log.
import { Injectable } from "@nestjs/common"
import { Logger, type Order, OrderHistoryEntry, OrderService, type RequestContext, TransactionalConnection } from "@vendure/core"

@Injectable()
export class HoldfastNotes {
    constructor(private db: TransactionalConnection, private orders: OrderService) {}

    /** Does nothing if the order already has this note. Only the log gets the cause, which can differ between retries. */
    async addOnce(ctx: RequestContext, order: Order, note: string, cause?: string): Promise<void> {
        if (await this.find(ctx, order, note)) return
        Logger.error(`Order ${order.code}: ${note}${cause ? ` Cause: ${cause}` : ""}`, "holdfast")
        await this.orders.addNoteToOrder(ctx, { id: order.id, note: `holdfast: ${note}`, isPublic: false })
    }

    async find(ctx: RequestContext, order: Order, note: string): Promise<OrderHistoryEntry | undefined> {
        const history = await this.db.getRepository(ctx, OrderHistoryEntry).findBy({ order: { id: order.id } })
        return history.find(entry => entry.data.note === `holdfast: ${note}`)
    }
}
