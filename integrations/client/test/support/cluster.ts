// A cluster of one node, and the sales that the tests open in it.
import { readFileSync } from "node:fs"
import { Demo } from "@holdfast/fixture"
import { Holdfast, type Schemas } from "../../src/index.js"

export const PRICE = 1000

export class Cluster extends Demo {
    admin!: Holdfast

    async start(): Promise<void> {
        await this.up({ nodeConfig: ["shards = 2"], gatewayConfig: ["checkout-url = https://shop.example/pay?order={token}"] })
        this.admin = new Holdfast({ url: this.adminUrl, token: this.secret("admin.key") })
    }

    /** The file's content as a user reads it, with its line feed. */
    override secret(name: Parameters<Demo["secret"]>[0]): string {
        return readFileSync(this.secretFile(name), "utf8")
    }

    /** Opens a sale with a SKU of the same ID, and returns an order of one unit for a user. */
    async sale(id: string, units: number, options: Partial<Schemas["SalePut"]> = {}): Promise<Wish> {
        const headers = { "If-None-Match": "*" }
        await this.admin.call("putSku", { path: { sku: id }, headers })
        await this.admin.call("adjustStock", { path: { sku: id }, body: { delta: units } })
        const offers = [{ sku: id, unit_price: PRICE }]
        const times = { opens_at: inMinutes(-1), closes_at: inMinutes(60) }
        const body = { currency: "EUR", ...times, orders_per_user_max: 10, offers, ...options }
        await this.admin.call("putSale", { path: { sale: id }, headers, body })
        return (user, quantity = 1) => ({ sale_id: id, user_id: user, lines: [{ sku: id, quantity }] })
    }

    async ordersOf(sale: string): Promise<Schemas["Order"][]> {
        return (await this.admin.call("listOrders", { query: { sale_id: sale } })).items
    }
}

type Wish = (user: string, quantity?: number) => Pick<Schemas["OrderPost"], "sale_id" | "user_id" | "lines">

export function inMinutes(minutes: number): string {
    return new Date(Date.now() + minutes * 60_000).toISOString()
}
