// The ordinary business of a small shop, for the pictures of the dashboard: carts that are reserved, paid and shipped.
import { setTimeout as sleep } from "node:timers/promises"
import { Holdfast, HoldfastError } from "@holdfast/client"
import type { Demo } from "@holdfast/fixture"

/** A SKU, its title, and its stock. Each is ordered about 2,200 times in ten minutes, so some run low or sell out. */
const PRODUCTS: [string, string, number][] = [
    ["beanie", "Wool beanie", 5200], ["belt", "Leather belt", 3000], ["cap", "Cotton cap", 7400], ["gloves", "Lined gloves", 1500],
    ["mug", "Enamel mug", 9000], ["scarf", "Striped scarf", 4100], ["socks", "Hiking socks", 12000], ["tote", "Canvas tote", 2900],
    ["towel", "Beach towel", 6300], ["flask", "Steel flask", 2200], ["apron", "Linen apron", 3800], ["blanket", "Wool blanket", 4700],
    ["candle", "Beeswax candle", 8100], ["journal", "Pocket journal", 5600], ["poster", "Harbour poster", 3300],
    ["teapot", "Clay teapot", 4400], ["umbrella", "Storm umbrella", 6900], ["wallet", "Card wallet", 5000],
]
const LOW_UNITS = 500
const CARTS_PER_SECOND = 40
const PAID_SHARE = 0.85
const PRICE = 1900

export async function openShop(demo: Demo): Promise<void> {
    for (const [sku, title, units] of PRODUCTS) {
        await demo.ctl("sku", "put", sku, "--title", title, "--low", String(LOW_UNITS))
        await demo.ctl("sku", "adjust", sku, `+${units}`)
    }
    await demo.ctl("sale", "put", "shop", "--title", "Online shop", "--catalogue", "--currency", "EUR", "--payment-timeout", "30s")
}

function chooseLines(): { sku: string, quantity: number, unit_price: number }[] {
    const chosen = new Set([0, 1].map(() => Math.floor(Math.random() * PRODUCTS.length)))
    return PRODUCTS.filter((_, index) => chosen.has(index)).map(([sku]) => ({ sku, quantity: 1, unit_price: PRICE }))
}

async function shopOnce(holdfast: Holdfast, number: number): Promise<void> {
    const cart = { sale_id: "shop", user_id: `buyer-${number}`, lines: chooseLines() }
    const placed = await holdfast.placeOrder(cart).catch((error: unknown) => {
        if (!(error instanceof HoldfastError && error.code === "SOLD_OUT")) throw error
    })
    if (!placed || Math.random() > PAID_SHARE) return
    const path = { order: placed.order_id }
    await sleep(5000)
    await holdfast.call("payOrder", { path, body: { payment_id: `payment-${number}`, amount: placed.amount, currency: "EUR" } })
    await sleep(20_000)
    await holdfast.call("shipOrder", { path, body: {} })
}

/** Sells at a rate that rises and falls, until `endMs`. It returns when the last cart has shipped. */
export async function sellCarts(demo: Demo, endMs: number): Promise<void> {
    const holdfast = new Holdfast({ url: demo.adminUrl, token: demo.secret("admin.key") })
    const carts: Promise<void>[] = []
    for (let dueMs = Date.now(); dueMs < endMs; dueMs += 1000 / CARTS_PER_SECOND / (1 + 0.4 * Math.sin(dueMs / 40_000))) {
        await sleep(Math.max(0, dueMs - Date.now()))
        carts.push(shopOnce(holdfast, carts.length))
    }
    await Promise.all(carts)
}
