// Carts in a Vendure of two servers and a worker, while holdfast's leader and Vendure's processes are killed.
// VENDURE_SEED and VENDURE_STORIES choose other and more random stories.
import { Holdfast } from "@holdfast/client"
import assert from "node:assert/strict"
import { after, before, test } from "node:test"
import { cluster, type Json, network, sql, startHoldfast, stop } from "../shop.js"
import { Installation } from "./processes.js"
import { type Race, race, UNITS } from "./race.js"
import { editVariant, expectCleanAudit, expectSameStock, expectSku, type Purchase, skuOf } from "./steps.js"
import { Story } from "./story.js"

const FIRST_SEED = Number(process.env.VENDURE_SEED ?? 1)
const STORIES = Number(process.env.VENDURE_STORIES ?? 2)
const STEPS_BETWEEN_FAULTS = 30

let shop: Installation

before(async () => {
    shop = await Installation.create("vendure", await startHoldfast("carts"))
})
after(async () => {
    await shop?.kill()
    await stop()
})

async function killLeader(): Promise<void> {
    const administration = new Holdfast({ url: cluster.adminUrl, token: cluster.secret("admin.key") })
    await cluster.kill(`node-${(await administration.call("getCluster")).leader_id}`)
    await cluster.revive()
}

const races: Record<string, Partial<Race>> = {
    "at once": {},
    "with slow payments": { paymentMs: 3000, intervalMs: 100 },
    "while the leader is killed": { paymentMs: 1000, intervalMs: 50, meanwhile: killLeader },
}
for (const [name, terms] of Object.entries(races)) {
    test(`fifty customers race for ten units ${name}, and ten pay`, async () => {
        const { variant, charged, orders } = await race(shop, { hasPlugin: true, ...terms })
        assert.deepEqual({ charged, orders }, { charged: UNITS, orders: UNITS })
        await expectSku(variant, { available: 0, reserved: 0, sold: UNITS })
    })
}

/** A sold order's reservation has its fulfillments, and its units unless staff added some that holdfast could not give. */
async function expectSameOrder(order: Purchase): Promise<void> {
    const [cart] = await sql(`SELECT state, "reservationId" FROM holdfast_cart WHERE "orderId" = $1`, order.id)
    if (cart.state === "cancelled") return assert.match(await order.outcome(), /^Cancelled( Refunded)+$/)
    assert.equal(cart.state, "sold")
    const lines = await sql(`SELECT 'variant-' || "productVariantId" AS sku, quantity,
            (SELECT coalesce(sum(r.quantity), 0)::int FROM order_line_reference r JOIN fulfillment f ON f.id = r."fulfillmentId"
             WHERE r."orderLineId" = l.id AND f.state <> 'Cancelled') AS fulfilled
        FROM order_line l WHERE "orderId" = $1`, order.id)
    const isModified = (await sql(`SELECT FROM order_modification WHERE "orderId" = $1`, order.id)).length > 0
    const reservation = cart.reservationId && await order.reservation()
    for (const { sku, quantity, fulfilled } of lines) {
        const line = reservation?.status === "paid" && reservation.lines.find((each: Json) => each.sku === sku)
        const held = line ? line.quantity - line.refunded : 0
        assert.ok(isModified ? held <= quantity : held === quantity, `order ${order.id} has ${quantity} of ${sku}, and holdfast ${held}`)
        assert.equal(line?.shipped ?? 0, Math.min(fulfilled, held), `the shipped units of ${sku} in order ${order.id}`)
    }
}

test("after random stories with restarts of both sides, holdfast's figures agree with Vendure's", async t => {
    const faults = [
        killLeader,
        () => shop.kill().then(() => shop.start()),
        () => void (network.loseAnswers = "/pay"),
        () => void (network.loseAnswers = "/refund"),
        () => undefined,
    ]
    const undone = new Set(new Story(0, shop).actionNames)
    for (let seed = FIRST_SEED; seed < FIRST_SEED + STORIES; seed++) {
        const story = new Story(seed, shop)
        await story.open()
        for (const fault of faults) {
            for (let step = 0; step < STEPS_BETWEEN_FAULTS; step++) await story.step()
            network.loseAnswers = ""
            await fault()
        }
        t.diagnostic(`seed ${seed}: ${JSON.stringify(Object.fromEntries(story.done))}`)
        for (const name of story.done.keys()) undone.delete(name)

        // A shipment can wait for a delivery, if the stock on hand is needed by units that holdfast does not hold.
        for (const variant of story.variants) await editVariant(variant, "stockOnHand: 100")
        await expectSameStock()
        for (const order of story.orders) await expectSameOrder(order)
        for (const variant of story.variants) {
            const [{ open }] = await sql(`SELECT coalesce(sum(quantity), 0)::int AS open FROM order_line l
                JOIN "order" o ON o.id = l."orderId" WHERE o.state = 'ArrangingPayment' AND l."productVariantId" = $1`, variant)
            assert.ok((await skuOf(variant)).reserved <= open, `seed ${seed} has left a reservation without a checkout`)
        }
    }
    assert.deepEqual([...undone], [])
    await expectCleanAudit()
})
