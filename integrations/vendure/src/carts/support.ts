// What carts need of the shop. The plug-in refuses to start without it, because the stock would otherwise be wrong.
import { randomUUID } from "node:crypto"
import { HoldfastError } from "@holdfast/client"
import { Inject, Injectable } from "@nestjs/common"
import {
    DefaultOrderPlacedStrategy, DefaultStockAllocationStrategy, DefaultStockLocationStrategy, Logger,
    MultiChannelStockLocationStrategy, type RequestContext, type RuntimeVendureConfig, type SchedulerOptions, StockLocation,
    type StockLocationStrategy, TransactionalConnection,
} from "@vendure/core"
import { CLIENTS, type Clients } from "../clients.js"
import { isRefusal } from "../errors.js"
import { OPTIONS, type Options } from "../options.js"
import { HoldfastCart, HoldfastChange } from "./tables.js"
import { variantSku } from "./variants.js"

const NO_ORDER = "0000000000000"

/**
 * Vendure's own strategies allocate only what is free. A late payment could then leave a buyer who has a reservation without an
 * allocation, and that buyer's fulfillment would not lower the stock on hand. With carts, holdfast decides which order is short.
 */
const allocateInFull: StockLocationStrategy["forAllocation"] = (_ctx, locations, _line, quantity) =>
    locations.slice(0, 1).map(location => ({ location, quantity }))

export function unsupported(what: string): string {
    return `HoldfastPlugin: carts do not support ${what}`
}

export function prepareConfig(config: RuntimeVendureConfig): void {
    const { orderSellerStrategy, orderPlacedStrategy, stockAllocationStrategy } = config.orderOptions
    const { stockLocationStrategy } = config.catalogOptions
    const builtIn: unknown[] = [MultiChannelStockLocationStrategy, DefaultStockLocationStrategy]
    const faults = {
        "a database other than PostgreSQL": config.dbConnectionOptions.type !== "postgres",
        "an orderSellerStrategy that splits orders": orderSellerStrategy.splitOrder !== undefined,
        "a custom orderPlacedStrategy": orderPlacedStrategy.constructor !== DefaultOrderPlacedStrategy,
        "a custom stockAllocationStrategy": stockAllocationStrategy.constructor !== DefaultStockAllocationStrategy,
        "a custom stockLocationStrategy": !builtIn.includes(stockLocationStrategy.constructor),
    }
    for (const [what, applies] of Object.entries(faults)) {
        if (applies) throw new Error(unsupported(what))
    }
    stockLocationStrategy.forAllocation = allocateInFull
}

/** Vendure's default strategy runs no task. */
export function checkScheduler({ schedulerStrategy }: SchedulerOptions): void {
    if (schedulerStrategy && schedulerStrategy.constructor.name !== "NoopSchedulerStrategy") return
    throw new Error("HoldfastPlugin needs DefaultSchedulerPlugin. Without it, no order is confirmed.")
}

@Injectable()
export class HoldfastSupport {
    constructor(
        @Inject(OPTIONS) private options: Options, @Inject(CLIENTS) private clients: Clients, private db: TransactionalConnection,
    ) {}

    async hasSeveralLocations(ctx?: RequestContext): Promise<boolean> {
        return await this.db.getRepository(ctx, StockLocation).count() > 1
    }

    async checkAtStart(): Promise<void> {
        if (await this.hasSeveralLocations()) throw new Error(unsupported("more than one stock location"))
        await this.checkTables()
        const { sale } = this.options.carts!
        await Promise.all([
            this.ask("url and key", () => this.findKeyFault()),
            this.ask("carts.sale and key", async () => {
                const { catalogue } = await this.clients.shop.call("getSale", { path: { sale } })
                return catalogue ? undefined : `${sale} is not a catalogue sale`
            }),
            this.ask("carts.adminUrl and carts.warehouseKey", () => this.tryCount()),
        ])
    }

    private async checkTables(): Promise<void> {
        for (const table of [HoldfastCart, HoldfastChange]) {
            await this.db.getRepository(undefined, table).find({ take: 1 }).catch((cause: unknown) => {
                throw new Error(`HoldfastPlugin: cannot read its tables (${String(cause)}). `
                    + "Generate and run a migration with `npx vendure migrate`.", { cause })
            })
        }
    }

    /**
     * Weaker keys, and gateways without a `shop` credential, can reserve a cart but not confirm it, which would show only after a
     * buyer has paid. They cannot extend an order either, so this tries that with one that cannot exist.
     */
    private async findKeyFault(): Promise<string | undefined> {
        try {
            await this.clients.shop.call("extendOrder", { path: { order: NO_ORDER }, body: { extend_ms: 1 } })
        } catch (error) {
            if (!isRefusal(error, "NOT_FOUND")) throw error
            if (error.problem.subject !== "order") return "the key needs the role shop"
        }
    }

    /** Throws a HoldfastError if the key or the listener does not allow counts. It changes nothing. */
    private async tryCount(): Promise<undefined> {
        const counts = [{ key: randomUUID(), sku: variantSku("none"), on_hand: 0 }]
        const problem = (await this.clients.warehouse!.call("countStocks", { body: { counts } })).results[0]?.problem
        if (problem && problem.code !== "NOT_FOUND") throw new HoldfastError(problem)
    }

    /** Throws if holdfast's answer shows a fault of the setup. The shop also starts while holdfast is unavailable. */
    private async ask(options: string, findFault: () => Promise<string | undefined>): Promise<void> {
        const fault = await findFault().catch((error: unknown) => {
            if (error instanceof HoldfastError && [401, 403, 404, 501].includes(error.status)) return error.message
            Logger.warn(`Cannot check the options ${options}: ${String(error)}`, "holdfast")
        })
        if (fault) throw new Error(`HoldfastPlugin: the options ${options} do not work: ${fault}`)
    }
}
