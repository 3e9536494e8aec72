// Makes the SKUs in holdfast match Vendure's variants.
//
// The rule: holdfast has as many unsold units as Vendure has unallocated ones. The count that achieves this is Vendure's stock on
// hand, corrected by any difference between the units that orders need in the two systems. There is such a difference for orders
// from before the installation, and while a change of an order has not reached holdfast. The stock for sale is thus right whatever
// happens to single orders.
import { randomUUID } from "node:crypto"
import { Holdfast, HoldfastError, type ResponseBody, type Schemas } from "@holdfast/client"
import { Inject, Injectable } from "@nestjs/common"
import {
    GlobalSettingsService, type ID, Logger, OrderLine, ProductVariant, ProductVariantTranslation, type RequestContext, StockLevel,
    TransactionalConnection,
} from "@vendure/core"
import type { SelectQueryBuilder } from "typeorm"
import { ignore } from "../errors.js"
import { HoldfastLink } from "../link.js"
import { HoldfastCart } from "./tables.js"
import { isTracked, variantSku } from "./variants.js"

/** The client for the administration listener. */
export const WAREHOUSE = Symbol("HoldfastWarehouse")
export const LOOKUP_SKUS_MAX = 100
const PARALLEL_WRITES = 20
const TITLE_BYTES_MAX = 120
const FLOOR_MAX = 1_000_000_000

type Sku = ResponseBody<"lookUpStock">["items"][number]

interface Variant extends Pick<ProductVariant, "id" | "trackInventory" | "outOfStockThreshold" | "useGlobalOutOfStockThreshold"> {
    name: string | null
    /** The stock on hand less the allocated units. */
    unallocated: number
    /** The allocated units of orders that holdfast has not sold yet, or has refused. */
    undecided: number
    /** The units of orders of which it is unknown whether holdfast has sold them. */
    confirming: number
}

/** A SKU that differed from its variant. */
export interface Correction { variantId: ID, onHandChange: number, floorChange: number }

/** What a variant's SKU should be. `sku` is what it is now, if it exists. */
interface Target extends Correction { sku: Sku | undefined, title: string, onHand: number, floor: number }

function toTitle(name: string | null): string {
    const characters = [...(name ?? "").replace(/[\p{C}\s]+/gu, " ").trim()].slice(0, TITLE_BYTES_MAX)
    while (Buffer.byteLength(characters.join("")) > TITLE_BYTES_MAX) characters.pop()
    return characters.join("").trim()
}

function toTarget(variant: Variant, threshold: number, sku: Sku | undefined): Target {
    const unshipped = (sku?.sold ?? 0) - (sku?.shipped ?? 0)
    const units = variant.unallocated + variant.undecided + unshipped + (sku?.withheld ?? 0)
    // A count cannot be negative, so backorders that only Vendure knows raise the floor instead.
    const onHand = Math.max(units, 0)
    const floor = Math.max(-FLOOR_MAX, Math.min(threshold + onHand - units, FLOOR_MAX))
    return {
        variantId: variant.id, sku, title: toTitle(variant.name), onHand, floor,
        onHandChange: onHand - (sku?.on_hand ?? 0), floorChange: floor - (sku?.floor ?? 0),
    }
}

@Injectable()
export class HoldfastStock {
    constructor(
        @Inject(WAREHOUSE) private warehouse: Holdfast, private db: TransactionalConnection,
        private settings: GlobalSettingsService,
    ) {}

    /**
     * Only the worker may call this, because a confirmation between the reads of the two systems would falsify the count. For the same
     * reason, a variant with an unanswered confirmation is matched only after the answer. With `isRequired`, that is an error.
     */
    async match(ctx: RequestContext, variantIds: ID[], isRequired = false): Promise<Correction[]> {
        const ids = [...new Set(variantIds.map(String))]
        const corrections: Correction[] = []
        while (ids.length > 0) corrections.push(...await this.matchPage(ctx, ids.splice(0, LOOKUP_SKUS_MAX), isRequired))
        return corrections
    }

    private async matchPage(ctx: RequestContext, ids: string[], isRequired: boolean): Promise<Correction[]> {
        const body = { skus: ids.map(variantSku) }
        const { items } = await this.warehouse.call("lookUpStock", { body, query: { consistency: "strong" } })
        const skus = new Map(items.filter(item => !item.problem).map(item => [item.id, item]))
        const settings = await this.settings.getSettings(ctx)
        const tracked = (await this.read(ctx, ids)).filter(variant => isTracked(variant, settings.trackInventory))
        const variants = tracked.filter(variant => variant.confirming === 0)
        if (isRequired && variants.length < tracked.length) throw new Error("An earlier order is still waiting for its confirmation.")
        const targets = variants.map(variant => {
            const threshold = (variant.useGlobalOutOfStockThreshold ? settings : variant).outOfStockThreshold
            return toTarget(variant, threshold, skus.get(variantSku(variant.id)))
        })
        const refused = await this.define(targets.filter(({ sku, title, floorChange }) =>
            !sku || floorChange !== 0 || title !== (sku.title ?? "")))
        const problem = await this.count(targets.filter(target => target.onHandChange !== 0 && !refused.includes(target)))
        if (problem) throw new HoldfastError(problem)
        return targets.filter(target => target.sku && (target.onHandChange !== 0 || target.floorChange !== 0))
    }

    /** Returns those that holdfast has no room for, which must not keep the others from their counts. */
    private async define(targets: Target[]): Promise<Target[]> {
        const refused: Target[] = []
        while (targets.length > 0) {
            await Promise.all(targets.splice(0, PARALLEL_WRITES).map(async target => {
                const { variantId, sku, title, floor } = target
                // The client retries each refusal for seconds, during which no order is confirmed.
                const isHopeless = !sku && refused.length > 0
                const written = !isHopeless && await this.warehouse.call("putSku", {
                    path: { sku: variantSku(variantId) }, headers: { [sku ? "If-Match" : "If-None-Match"]: "*" }, body: { title, floor },
                }).catch(ignore("CAPACITY"))
                if (!written) refused.push(target)
            }))
        }
        if (refused[0]) Logger.error(`Cannot create ${variantSku(refused[0].variantId)}. Raise skus-max in holdfast.`, "holdfast")
        return refused
    }

    /** Returns the problem of the first count that was refused. */
    private async count(targets: Target[]): Promise<Schemas["Problem"] | undefined> {
        if (targets.length === 0) return
        const counts = targets.map(({ variantId, sku, onHand }) => ({
            key: randomUUID(), sku: variantSku(variantId), on_hand: onHand, stock_version: sku?.stock_version, reason: "stock in Vendure",
        }))
        const { results } = await this.warehouse.call("countStocks", { body: { counts } })
        return results.find(result => result.problem)?.problem
    }

    /** One statement, so that all figures are of the same moment. */
    private read(ctx: RequestContext, ids: string[]): Promise<Variant[]> {
        const unitsOfOrders = (states: string) => (query: SelectQueryBuilder<object>) => {
            const ordersIn = (table: typeof HoldfastCart | typeof HoldfastLink) =>
                query.subQuery().select("link.orderId").from(table, "link").where(`link.state IN (${states})`)
            const carts = ordersIn(HoldfastCart).getQuery()
            const drops = ordersIn(HoldfastLink).andWhere("link.due > 0").getQuery() // `due` has an index
            return query.select("CAST(COALESCE(SUM(line.quantity), 0) AS float)").from(OrderLine, "line")
                .innerJoin("line.order", "placed", "placed.orderPlacedAt IS NOT NULL") // A refused cart has no allocation.
                .where(`line.productVariantId = variant.id AND line.order = ANY (ARRAY(${carts} UNION ALL ${drops}))`)
        }
        return this.db.getRepository(ctx, ProductVariant).createQueryBuilder("variant")
            .select("variant.id", "id")
            .addSelect("variant.trackInventory", "trackInventory")
            .addSelect("variant.outOfStockThreshold", "outOfStockThreshold")
            .addSelect("variant.useGlobalOutOfStockThreshold", "useGlobalOutOfStockThreshold")
            .addSelect(query => query.select("text.name").from(ProductVariantTranslation, "text")
                .where("text.base = variant.id").orderBy("text.createdAt").addOrderBy("text.id").limit(1), "name")
            .addSelect(query => query.select("CAST(COALESCE(SUM(level.stockOnHand - level.stockAllocated), 0) AS float)")
                .from(StockLevel, "level").where("level.productVariantId = variant.id"), "unallocated")
            .addSelect(unitsOfOrders("'paying', 'refused'"), "undecided")
            .addSelect(unitsOfOrders("'confirming'"), "confirming")
            .where("variant.id IN (:...ids)", { ids })
            .getRawMany<Variant>()
    }
}
