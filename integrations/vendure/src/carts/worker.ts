// Works through the outbox. Orders come before variants, so that holdfast's history shows a shipment as such and not as a count.
import { Injectable } from "@nestjs/common"
import { type ID, Logger, ProductVariant, RequestContextService, TransactionalConnection } from "@vendure/core"
import { IsNull, MoreThan } from "typeorm"
import { isRefusal } from "../errors.js"
import { HoldfastCartOrders } from "./orders.js"
import { HoldfastOutbox } from "./outbox.js"
import { type Correction, HoldfastStock, LOOKUP_SKUS_MAX } from "./stock.js"
import type { HoldfastChange } from "./tables.js"

const ORDER_ROWS_PER_ROUND = 100

function signed(change: number): string {
    return change > 0 ? `+${change}` : String(change)
}

@Injectable()
export class HoldfastCartWorker {
    constructor(
        private db: TransactionalConnection, private contexts: RequestContextService, private outbox: HoldfastOutbox,
        private orders: HoldfastCartOrders, private stock: HoldfastStock,
    ) {}

    /** Does a bounded part of each kind of work, and returns whether there was any. */
    async round(endMs: number): Promise<boolean> {
        const orders = await this.outbox.due("order", ORDER_ROWS_PER_ROUND)
        for (const change of orders) {
            if (Date.now() > endMs) break
            await this.attempt([change], `synchronize the order with the ID ${change.subject}`, async () => {
                // An order waits for its last row, so that the buyer who paid first is confirmed first.
                if (!await this.outbox.isSuperseded(change)) await this.orders.synchronize(change.subject)
                await this.outbox.remove([change])
            })
        }
        const variants = await this.outbox.due("variant", LOOKUP_SKUS_MAX)
        if (variants.length > 0) {
            await this.attempt(variants, "update the stock", async () => {
                await this.match(variants.map(change => change.subject))
                await this.outbox.remove(variants)
            })
        }
        // Only one in each round, so that a slow payment handler cannot keep the worker from the orders.
        const [repayment] = await this.outbox.due("repayment", 1)
        if (repayment) {
            await this.attempt([repayment], `repay the order with the ID ${repayment.subject}`, async () => {
                await this.orders.repay(repayment.subject)
                await this.outbox.remove([repayment])
            })
        }
        const [comparison] = await this.outbox.due("comparison", 1)
        if (comparison) await this.attempt([comparison], "compare the stock", () => this.compareNextPage(comparison))
        return orders.length > 0 || variants.length > 0 || repayment !== undefined || comparison !== undefined
    }

    private async attempt(changes: HoldfastChange[], what: string, work: () => Promise<void>): Promise<void> {
        try {
            await work()
        } catch (error) {
            // A shipment that came before its delivery's count succeeds on the retry.
            const log = isRefusal(error, "NOT_ON_HAND") ? "verbose" : "error"
            Logger[log](`Cannot ${what}: ${String(error)}`, "holdfast")
            await this.outbox.postpone(changes)
        }
    }

    private async match(variantIds: ID[]): Promise<Correction[]> {
        return this.stock.match(await this.contexts.create({ apiType: "admin" }), variantIds)
    }

    private async compareNextPage(comparison: HoldfastChange): Promise<void> {
        const after = comparison.subject
        if (after === "") {
            const waiting = await this.outbox.about("comparison", [""])
            await this.outbox.remove(waiting.filter(other => other.id !== comparison.id))
        }
        const variants = await this.db.rawConnection.getRepository(ProductVariant).find({
            select: { id: true }, loadEagerRelations: false, order: { id: "ASC" }, take: LOOKUP_SKUS_MAX,
            where: { deletedAt: IsNull(), ...after !== "" && { id: MoreThan(after) } },
        })
        if (variants.length === 0) return this.outbox.remove([comparison])
        await this.report(await this.match(variants.map(variant => variant.id)))
        await this.outbox.advance(comparison, variants.at(-1)!.id)
    }

    /** A difference whose row is still in the outbox was announced. */
    private async report(corrections: Correction[]): Promise<void> {
        const announced = await this.outbox.about("variant", corrections.map(correction => String(correction.variantId)))
        for (const { variantId, onHandChange, floorChange } of corrections) {
            if (announced.some(change => change.subject === String(variantId))) continue
            Logger.warn(`The variant with the ID ${variantId} differed from its SKU, which was corrected: `
                + `on hand ${signed(onHandChange)}, floor ${signed(floorChange)}`, "holdfast")
        }
    }
}
