// The root of the shop's domain, through the gateway.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import { priceNoteOf } from "../src/brand.js"
import { serveThroughGateway } from "./support/gateway.js"
import { Shop, until } from "./support/index.js"

const shop = await Shop.start({ serve: false })
after(() => shop.stop())
const inHours = (hours: number) => new Date(Date.now() + hours * 3_600_000).toISOString()
await shop.admin.call("patchPage",
    { body: { shop: "Halden", accent: "#7a1f5c", price_note: "plus delivery | de: zzgl. Versand" } })
await shop.createSale({ title: "Gone", units: 0 })
await shop.createSale({ title: "Coming", opens_at: inHours(5) })
await shop.createSale({
    title: "Raffle", allocation: "draw", draws_at: inHours(2), draw_source: "the lottery", opens_at: inHours(3),
    eligibility_required: true, eligibility_granted_by: "shop",
})
const open = await shop.createSale({ title: "<i>Runner", prices: { 42: 12_000, 43: 13_000 } })
await shop.admin.call("patchSalePage", { path: { sale: open }, body: { picture_url: "https://halden.example/runner.png" } })
await shop.createSale({ title: "Draft", draft: true, opens_at: inHours(1) })
await shop.createSale({ title: "Rehearsal", rehearsal: true })
await shop.admin.call("closeSale", { path: { sale: await shop.createSale({ title: "Past" }) } })
await shop.placeOrders(await shop.createSale({ title: "Unpaid", prices: { 42: 12_000 }, units: 1 }), ["ada"])

/** It is open, and has one unit of each size. All its entries are for size 42. Without any, it is not drawn. */
async function createRaffle(title: string, entrants: string[], prices?: Record<string, number>): Promise<void> {
    const sale = await shop.createSale({ title, allocation: "draw", draws_at: inHours(1), draw_source: "dice", units: 1, prices })
    const path = { sale }
    for (const user_id of entrants) await shop.admin.call("enterLine", { path, body: { user_id, sku: `${sale}-42`, quantity: 1 } })
    await shop.endEntries(sale)
    if (entrants.length === 0) return
    await shop.admin.call("makeDraw", { path, body: { value: "four" } })
    await until("the winner's order", async () => (await shop.admin.call("getSale", { path })).orders_placed)
}

await Promise.all([
    createRaffle("Unclaimed", ["ada", "bo"]),
    createRaffle("Claimed", ["ada", "bo"], { 42: 12_000 }),
    createRaffle("Undrawn", []),
])
await serveThroughGateway(shop, { front_page: true })

function visit(query = "", language = "en"): Promise<Response> {
    return shop.fetch(`${shop.cluster.url}/${query}`, undefined, { Accept: "text/html", "Accept-Language": language })
}

test("browsers see the current and coming sales, and caches may keep them", async () => {
    const response = await visit(), page = await response.text()
    assert.deepEqual([...page.matchAll(/<h2.*">(.*)<\/a>/g)].map(match => match[1]!).filter(title => !/^(Un|Claimed)/.test(title)),
        ["&#60;i&#62;Runner", "Raffle", "Coming", "Gone"])
    assert.match(page, /<title>Halden<.*€120.00 – €130.00.*On sale now.*Enter the draw by.*Members only.*Opens .*Sold out/s)
    assert.ok(page.includes(`href="${shop.cluster.url}/s/${open}"`))
    assert.match(response.headers.get("content-security-policy") ?? "", /img-src[^;]* https:\/\/halden.example/)
    assert.match(response.headers.get("cache-control") ?? "", /^public, max-age=10/)
    assert.equal(response.headers.get("vary"), "Accept, Accept-Language")
})

test("a sale is on sale exactly while a visitor can order, and sold out only when its units are paid", async () => {
    const page = await (await visit()).text()
    const statusOf = (title: string) => new RegExp(`>${title}</a>.*?<b[^>]*>([^<]*)`, "s").exec(page)?.[1]
    assert.deepEqual(["Unclaimed", "Claimed", "Undrawn", "Unpaid", "Gone"].map(statusOf),
        ["On sale now", "Entries are closed", "Entries are closed", "Sold out for now", "Sold out"])
})

test("the language is the one in a cache's key", async () => {
    assert.match(await (await visit("", "de-CH")).text(), />zzgl. Versand<.*Jetzt erhältlich/s)
    const cases = { "?a&lang=fr": "fr", "?lang=zh&lang=de": "zh", "?l%61ng=de": "es", "?a=?lang=de": "es", "?lang=%64e": "es" }
    for (const [query, language] of Object.entries(cases)) {
        assert.ok((await (await visit(query, "es")).text()).includes(`<html lang="${language}">`), query)
    }
})

test("a price note is divided only before a language", () => {
    for (const price_note of ["VAT | delivery", "Versand | DE: 4,90 | AT: 6,90", "ab: 50 € frei"]) {
        assert.equal(priceNoteOf({ price_note }, "de"), price_note)
    }
    const brand = { price_note: "de: a|fr:b | en: c" }
    assert.deepEqual((["en", "de", "fr", "zh"] as const).map(language => priceNoteOf(brand, language)), ["c", "a", "b", "a"])
})

test("a configuration without front_page announces nothing", async () => {
    const upgraded = await shop.sibling({ prefix: "/shop" })
    assert.equal((await upgraded.fetch("/", undefined, { Accept: "text/html" })).status, 404)
})
