/** Sales and their branding, cached so that a crowd that signs in costs holdfast almost nothing. */
import type { Holdfast, Schemas } from "@holdfast/client"
import type { Brand } from "./brand.js"
import { unlessMissing } from "./errors.js"

export type Sale = Schemas["Sale"] & { page: Brand }

const FRESH_MS = 5000

export class Sales {
    private readonly cache = new Map<string, { sale: Promise<Sale | undefined>, until: number }>()
    private readonly shop = { brand: {} as Brand, until: 0 }

    constructor(private readonly holdfast: Holdfast) {}

    /** The branding that all sales share, as last seen. It never waits, because error pages need it while holdfast is down. */
    shopBrand(): Brand {
        if (this.shop.until <= Date.now()) {
            this.shop.until = Date.now() + FRESH_MS
            this.holdfast.call("getPage", {}).then(brand => this.shop.brand = brand, () => undefined)
        }
        return this.shop.brand
    }

    /** `id` can be any text that a visitor has sent. */
    get(id: string): Promise<Sale | undefined> {
        if (!/^(?!\.\.?$| )[^\p{C}]+(?<! )$/u.test(id) || Buffer.byteLength(id) > 64) return Promise.resolve(undefined)
        const cached = this.cache.get(id)
        if (cached && cached.until > Date.now()) return cached.sale
        const sale = this.fetch(id)
        this.cache.set(id, { sale, until: Date.now() + FRESH_MS })
        // Only sales that exist stay, so visitors cannot fill the cache.
        void sale.catch(() => undefined).then(found => found ?? this.cache.delete(id))
        return sale
    }

    private async fetch(id: string): Promise<Sale | undefined> {
        const path = { sale: id }
        const [sale, page] = await Promise.all([unlessMissing(this.holdfast.call("getSale", { path })),
            unlessMissing(this.holdfast.call("getSalePage", { path }))])
        return sale && { ...sale, page: page ?? {} }
    }
}

export function titleOf(sale: Sale): string {
    return sale.title || sale.id
}

/** The title of a SKU is often only its size, so buyers see it after the title of the sale. */
export function articleName(sale: Sale, sku: string): string {
    const title = sale.offers.find(offer => offer.sku === sku)?.title || (sale.offers.length === 1 ? "" : sku)
    return title.includes(titleOf(sale)) ? title : [titleOf(sale), title].filter(part => part).join(", ")
}
