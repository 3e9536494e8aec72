/**
 * Stores a drop in holdfast. That takes several requests, each of which sets a state instead of adding to one, so that all can
 * be repeated after a failure. A new drop is a draft, so buyers never see a part of one.
 */
import type { Holdfast, Schemas } from "@holdfast/client"
import { storeArticleNumbers } from "../drops/article-numbers.js"
import { drawSourceFor } from "../drops/beacon.js"
import { scheduleDraw } from "../drops/draws.js"
import { findDrop, isEditable, sizeOf, skuOf, unitsFor, type Drop } from "../drops/drops.js"
import { unlessMissing } from "../errors.js"
import type { Service } from "../service.js"
import { digest } from "../staff/versions.js"
import { inherit, type Definition } from "./definition.js"

const REHEARSAL_MS = 24 * 3600_000
export const REHEARSAL_ENTRY_MINUTES = 5

async function setStock(manager: Holdfast, sku: string, title: string, units: number): Promise<void> {
    const path = { sku }
    const headers: Record<string, string> = {}
    const onHeaders = (received: Headers) => void (headers["If-Match"] = received.get("etag") ?? "")
    const read = () => manager.call("getSku", { path, query: { consistency: "strong" }, onHeaders })
    const existing = await unlessMissing(read())
    if (!existing) await manager.call("putSku", { path, headers: { "If-None-Match": "*" }, body: { title } })
    const { received } = existing ?? await read()
    if (received !== units) await manager.call("adjustStock", { path, headers, body: { delta: units - received } })
}

export async function saveDrop({ manager, config, db }: Service, id: string, drop: Drop | undefined, definition: Definition):
    Promise<void> {
    const { sale, page, sizes } = definition
    const path = { sale: id }
    for (const { sku, name, units } of sizes) if (units !== undefined) await setStock(manager, sku, name, units)
    const offers = sizes.map(({ sku, price, unitsPerOrderMax }) => {
        const { units_per_order_max = unitsPerOrderMax, oversell_allowance } = drop?.offers.find(offer => offer.sku === sku) ?? {}
        return { sku, unit_price: price, units_per_order_max, oversell_allowance }
    })
    // Otherwise a free order would skip Stripe's page, which asks for the address.
    const becomesFree = sizes.some(size => size.price === 0) && !drop?.offers.some(offer => offer.unit_price === 0)
    const body = { ...sale, offers, ...becomesFree && config.stripe.countries.length > 0 && { free_orders_wait: true } }
    if (drop) {
        await manager.call("patchSale", { path, headers: { "If-Match": drop.etag }, body })
    } else {
        const fields = Object.fromEntries(Object.entries(body).filter(([, value]) => value !== null)) as Schemas["SalePut"]
        await manager.call("putSale", { path, headers: { "If-None-Match": "*" }, body: { ...fields, draft: true } })
    }
    try {
        await storeArticleNumbers(db, sizes)
        if (Object.keys(page).length > 0) await manager.call("patchSalePage", { path, body: page })
        const removed = drop?.offers.filter(offer => isEditable(drop, offer) && !sizes.some(size => size.sku === offer.sku))
        for (const offer of removed ?? []) await setStock(manager, offer.sku, sizeOf(offer), 0)
    } catch (cause) {
        // A refusal would mean that nothing has changed.
        throw new Error("Only a part of the drop was saved", { cause })
    }
}

/** Anybody who knows the ID can see the unpublished product, so it cannot be guessed. */
export function rehearsalId(nonce: string): string {
    return `rehearsal-${digest(nonce).slice(0, 16)}`
}

/** A rehearsal from holdfastctl can later become the real sale, so it must not be ended by a call-off. */
export function isOwnRehearsal(drop: Drop): boolean {
    return drop.rehearsal === true && /^rehearsal-[0-9a-f]{16}$/.test(drop.id)
}

/** A rehearsal is a copy that opens now. It has its own stock, so forgetting to end it takes nothing from the drop. */
export async function startRehearsal(service: Service, id: string, drop: Drop): Promise<void> {
    const { title, currency, allocation, units_per_user_max, payment_timeout_ms, line_payment_timeout_ms } = drop
    const after = (ms: number) => new Date(Date.now() + ms).toISOString()
    const earlier = await findDrop(service, id)
    if (earlier && !earlier.draft) return
    const draws_at = after(REHEARSAL_ENTRY_MINUTES * 60_000)
    await saveDrop(service, id, earlier, inherit(drop, {
        sale: {
            title, currency, allocation, units_per_user_max, payment_timeout_ms, line_payment_timeout_ms,
            rehearsal: true, opens_at: after(-60_000), closes_at: after(REHEARSAL_MS),
            ...allocation === "draw" && { draws_at, draw_source: drawSourceFor(draws_at) },
        },
        page: {},
        sizes: drop.offers.map(offer => ({
            sku: skuOf(id, offer.sku), name: sizeOf(offer), price: offer.unit_price, units: unitsFor(drop, offer),
            articleNumber: drop.articleNumbers.get(offer.sku),
        })),
    }))
    await scheduleDraw(service, id)
    await service.manager.call("patchSale", { path: { sale: id }, body: { draft: false } })
}
