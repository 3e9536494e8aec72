// A shop with UUIDs, Vendure's other stock location strategy and a second channel, on a cluster with room for two SKUs.
import { until } from "@holdfast/fixture"
import { RequestContextService } from "@vendure/core"
import assert from "node:assert/strict"
import { after, before, test } from "node:test"
import { HoldfastStock } from "../../src/carts/stock.js"
import { logged } from "../config.js"
import { admin, service, sql, start, startHoldfast, stop, written } from "../shop.js"
import { createStock, editVariant, expectSku, Guest, lateGuest, settled, withoutWorker } from "./steps.js"

let mug: string

before(async () => {
    await start(await startHoldfast("carts", ["skus-max = 2"]), { isUnusual: true })
    mug = await createStock(1)
    await settled()
})
after(stop)

test("a late payer is repaid, and the buyer who has the reservation gets the unit", async () => {
    const late = await lateGuest({ [mug]: 1 })
    const punctual = await Guest.atPayment({ [mug]: 1 })
    assert.equal(await (await Guest.with({ [mug]: 1 })).proceed(), `HOLDFAST_SOLD_OUT variant=${mug} left=0`)
    await withoutWorker(() => late.pay().then(() => punctual.pay()))
    assert.deepEqual([await late.order.outcome(), await punctual.order.outcome()], ["Cancelled Refunded", "PaymentSettled Settled"])
    await punctual.order.fulfill(mug, 1)
    await expectSku(mug, { available: 0, on_hand: 0, shipped: 1 })
})

test("an order is confirmed after its channel's token has changed", async () => {
    const [zone] = await sql("SELECT id FROM zone")
    await admin.ask(`mutation { createChannel(input: {code: "b", token: "b", defaultLanguageCode: en, pricesIncludeTax: true,
        defaultCurrencyCode: EUR, defaultTaxZoneId: "${zone.id}", defaultShippingZoneId: "${zone.id}"}) { __typename } }`)
    await editVariant(mug, "stockOnHand: 1")
    await settled()
    const guest = await Guest.atPayment({ [mug]: 1 })
    await sql(`UPDATE holdfast_cart SET "channelToken" = 'earlier'`)
    await guest.pay()
    await expectSku(mug, { reserved: 0, sold: 2 })
})

test("a variant that holdfast has no room for does not stop the others", async () => {
    await createStock(1)
    await settled()
    await createStock(1)
    await sql(`UPDATE stock_level SET "stockOnHand" = 9 WHERE "productVariantId" = $1`, mug)
    await admin.ask(`mutation { runScheduledTask(id: "holdfast-compare") { success } }`)
    await until("the comparison to report", () => logged.some(line => line.includes(`${mug} differed`)))
    await expectSku(mug, { on_hand: 9 })
    assert.match(logged.join(), /Raise skus-max/)
})

test("a full cluster is not asked for every further SKU, which would hold up the orders", () => withoutWorker(async () => {
    const variants: string[] = []
    while (variants.length < 25) variants.push(await createStock(1))
    written.clear()
    await service(HoldfastStock).match(await service(RequestContextService).create({ apiType: "admin" }), variants)
    assert.ok(written.size > 0 && written.size < variants.length, `${written.size} SKUs were tried`)
}))
