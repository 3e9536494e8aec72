// An existing shop installs the plug-in, removes it, and installs it again.
import { until } from "@holdfast/fixture"
import * as vendure from "@vendure/core"
import assert from "node:assert/strict"
import { after, before, test } from "node:test"
import { prepareConfig } from "../../src/carts/support.js"
import { LEASE, standingOf } from "../../src/claim.js"
import { HoldfastPlugin } from "../../src/index.js"
import type { Options } from "../../src/options.js"
import type { Settings } from "../config.js"
import {
    Browser, cluster, createDatabase, ctl, dropOptions, holdfast, network, signInStaff, sql, startHoldfast, stop, urls,
} from "../shop.js"
import { VendureProcess } from "./processes.js"
import { createStock, expectSameStock, expectSku, Guest, skuOf } from "./steps.js"

const VARIANTS = 20_000

let options: Options
let databaseUrl: string
let server: VendureProcess | undefined

before(async () => {
    options = await startHoldfast("carts")
    databaseUrl = await createDatabase()
})
after(async () => {
    await server?.kill()
    await stop()
})

async function restart(settings: Partial<Settings>): Promise<void> {
    await server?.kill()
    server = await VendureProcess.start("server", { databaseUrl, runsTasks: true, ...settings })
    urls.vendure = server.result
}

async function importVariants(count: number): Promise<void> {
    await sql(`WITH added AS (
            INSERT INTO product_variant (sku, "productId", "taxCategoryId") SELECT 'bulk', 1, 1 FROM generate_series(1, $1) RETURNING id
        ), named AS (
            INSERT INTO product_variant_translation ("baseId", "languageCode", name) SELECT id, 'en', 'Article ' || id FROM added
        ) INSERT INTO stock_level ("productVariantId", "stockLocationId", "stockOnHand", "stockAllocated")
          SELECT id, 1, id % 50, 0 FROM added`, count)
    await sql("ANALYZE")
}

test("a shop with open orders and 20,000 variants installs the plug-in with a migration, removes it, and installs it again", async t => {
    await restart({ isNew: true })
    await signInStaff()
    const mug = await createStock(5)
    const backordered = await createStock(0, "trackInventory: TRUE, useGlobalOutOfStockThreshold: false, outOfStockThreshold: -3")
    const [paid, paying] = [await Guest.atPayment({ [mug]: 2, [backordered]: 2 }), await Guest.atPayment({ [mug]: 1 })]
    await paid.pay()
    await importVariants(VARIANTS)

    await assert.rejects(restart({ holdfast: options }), /Generate and run a migration/)
    const migration = await VendureProcess.start("migrate", { databaseUrl, holdfast: options })
    await migration.kill()
    assert.match(migration.result, /CREATE TABLE "holdfast_cart"/)
    await restart({ holdfast: options })
    const startMs = Date.now()
    for (let id = 5000; id <= VARIANTS; id += 5000) await until(`the SKU of variant ${id}`, () => skuOf(String(id)).catch(() => null))
    await expectSameStock()
    t.diagnostic(`the first comparison and its check took ${Date.now() - startMs} ms`)
    await expectSku(mug, { available: 3, sold: 0 })
    assert.equal((await new Browser("shop-api").get("/holdfast/sign-in?sale=a")).status, 404)

    await paying.pay()
    await Guest.atPayment({ [backordered]: 1 })
    assert.equal(await (await Guest.with({ [backordered]: 1 })).proceed(), `HOLDFAST_SOLD_OUT variant=${backordered} left=0`)
    await paid.order.fulfill(mug, 1)
    await paid.order.cancel(backordered, 2)
    await expectSku(mug, { available: 2, sold: 1 })
    await expectSku(backordered, { available: -1, floor: -3 })
    const leaving = await Guest.atPayment({ [mug]: 1 })

    await restart({})
    await leaving.pay()
    await leaving.order.fulfill(mug, 1)
    await paying.order.cancel()
    const [level] = await sql(`SELECT "stockOnHand", "stockAllocated" FROM stock_level WHERE "productVariantId" = $1`, mug)
    assert.deepEqual(level, { stockOnHand: 3, stockAllocated: 1 })

    await restart({ holdfast: options })
    await expectSameStock()
    await paid.order.fulfill(mug, 1)
    await expectSku(mug, { available: 2 })
})

test("a copy of the database is refused until it replaces the original", async () => {
    const mug = await createStock(5)
    await expectSku(mug, { available: 5 })
    await server?.kill()
    // The copy was made an hour ago, and its stock differs.
    databaseUrl = await createDatabase("staging", "vendure")
    await sql("UPDATE settings_store_entry SET value = to_json(value::text::bigint - 3600000) WHERE key LIKE 'holdfast.%'")
    await sql(`UPDATE stock_level SET "stockOnHand" = 9 WHERE "productVariantId" = $1`, mug)
    await sql("INSERT INTO holdfast_change (kind, subject) VALUES ('variant', $1)", mug)

    const refusal = await restart({ holdfast: options }).then(() => "The copy has started.", String)
    assert.match(refusal, /serves another Vendure database/)
    assert.equal((await skuOf(mug)).available, 5)
    await ctl(...refusal.split("holdfastctl ")[1]!.split(" "))
    await restart({ holdfast: options })
    await until("the stock of the copy", async () => (await skuOf(mug)).available === 9)

    // A database also stops calling holdfast if another takes the lease while it runs.
    const { owner, fencing_token } = await holdfast.call("getLease", { path: { name: LEASE } })
    await sql("UPDATE settings_store_entry SET scope = 'earlier' WHERE scope = $1", owner)
    await until("a checkout to be refused", async () => await (await Guest.with({ [mug]: 1 })).proceed() === "HOLDFAST_UNAVAILABLE")
    await ctl("lease", "release", LEASE, "--owner", owner, "--token", String(fencing_token))
    await until("a checkout to succeed", async () => await (await Guest.with({ [mug]: 1 })).proceed() === undefined)
})

test("a database that is slightly behind takes the lease back only if no other renews it", () => {
    const cases: [what: string, recordedS: number | undefined, nowS: number, standing: string][] = [
        ["the shop after a long stop", 1000, 90_000, "owner"],
        ["the shop after a lost response", 995, 1001, "owner"],
        ["the shop after a restore of holdfast", 5000, 5010, "owner"],
        ["a fresh copy beside the running shop", 960, 1020, "in doubt"],
        ["the shop a minute after a failover has lost a record", 980, 1061, "owner"],
        ["an old copy while the shop is stopped", 600, 90_000, "other"],
        ["another shop", undefined, 90_000, "other"],
    ]
    for (const [what, recordedS, nowS, standing] of cases) {
        assert.equal(standingOf(recordedS && recordedS * 1000, 1_000_000, nowS * 1000), standing, what)
    }
})

test("a wrong setup is refused at the start, but an outage is not", async () => {
    const withCarts = (carts: object) => restart({ holdfast: { ...options, carts: { ...options.carts!, ...carts } } })
    await ctl("sale", "put", "drop", "--offer", "variant-1=100", "--opens", "now", "--closes", "+1h", "--currency", "EUR")
    await assert.rejects(withCarts({ sale: "drop" }), /drop is not a catalogue sale/)
    await assert.rejects(withCarts({ warehouseKey: options.key }), /carts.warehouseKey do not work: FORBIDDEN/)
    await assert.rejects(withCarts({ adminUrl: options.url }), /carts.adminUrl .* do not work/)
    await assert.rejects(restart({ holdfast: { ...options, key: cluster.secret("backend.key") } }), /the key needs the role shop/)
    for (const given of [options, { url: options.url, key: options.key, ...dropOptions() }]) {
        await assert.rejects(restart({ holdfast: given, lacksScheduler: true }), /needs DefaultSchedulerPlugin/)
    }
    network.away = true
    await withCarts({})
    await sql("INSERT INTO stock_location (name, description) VALUES ('Lyon', '')")
    await assert.rejects(withCarts({}), /do not support more than one stock location/)
})

test("unsupported strategies and incomplete options are refused by name", () => {
    class Early extends vendure.DefaultStockAllocationStrategy {}
    class Nearest extends vendure.MultiChannelStockLocationStrategy {}
    class Eager extends vendure.DefaultOrderPlacedStrategy {}
    class Sellers extends vendure.DefaultOrderSellerStrategy {
        splitOrder = () => []
    }
    const cases: [object, RegExp][] = [
        [{ dbConnectionOptions: { type: "mysql" } }, /other than PostgreSQL/],
        [{ orderOptions: { orderSellerStrategy: new Sellers() } }, /splits orders/],
        [{ orderOptions: { stockAllocationStrategy: new Early() } }, /stockAllocationStrategy/],
        [{ orderOptions: { orderPlacedStrategy: new Eager() } }, /orderPlacedStrategy/],
        [{ catalogOptions: { stockLocationStrategy: new Nearest() } }, /stockLocationStrategy/],
    ]
    const supported = vendure.mergeConfig(vendure.defaultConfig, { dbConnectionOptions: { type: "postgres" } })
    for (const [change, message] of cases) assert.throws(() => prepareConfig(vendure.mergeConfig(supported, change)), message)
    assert.throws(() => HoldfastPlugin.init({ ...options, userSecret: "secret" }), /checkoutSecret is missing/)
    assert.throws(() => HoldfastPlugin.init({ ...options, carts: undefined } as Options), /userSecret is missing/)
    assert.throws(() => HoldfastPlugin.init({ ...options, carts: { ...options.carts!, sale: "" } }), /carts.sale is missing/)
})
