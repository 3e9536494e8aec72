// The service starts on a dump that is older than what holdfast and Stripe know.
import assert from "node:assert/strict"
import { execFileSync } from "node:child_process"
import { after, test } from "node:test"
import { Shop } from "./support/index.js"
import { assertOutcome, recordRefund, warehouseRows } from "./support/purchases.js"

const shop = await Shop.start({ config: { stripe: { countries: ["NL"] } } })
after(() => shop.stop())
const sale = await shop.createSale()

function takeDump(): Buffer {
    return execFileSync("pg_dump", ["--format=custom", "--schema=checkout", shop.postgresUrl])
}

async function restore(dump: Buffer): Promise<void> {
    await shop.idle()
    await shop.service.kill()
    await shop.query("DROP SCHEMA checkout CASCADE")
    execFileSync("pg_restore", ["--single-transaction", "--dbname", shop.postgresUrl], { input: dump })
    await shop.service.start()
}

test("a purchase after the dump gets its buyer and its address back, and each refund is made once", async () => {
    const dump = takeDump()
    const purchase = await shop.buy(sale)
    await recordRefund(shop, purchase.order, { amount: 1000 })
    await restore(dump)
    await recordRefund(shop, purchase.order, { amount: 2000 })
    // The dump does not know that the first refund was mailed.
    await assertOutcome(shop, purchase, {
        status: "paid", refunded: 3000, kept: 9000, refunds: [1000, 2000], mails: ["receipt", "refunded", "refunded", "refunded"],
    })
    const [row] = await warehouseRows(shop, purchase)
    assert.deepEqual([row?.email, row?.country, row?.hold], [purchase.email, "NL", ""])
    assert.equal((await shop.signIn(sale, purchase.email)).userId, purchase.buyer.userId)
})

test("payments under way at the dump or at the restore are completed, and an erased buyer stays erased", async () => {
    const erased = await shop.buy(sale)
    assert.equal((await shop.service.run("erase", erased.email, "--yes")).status, 0)
    const early = await shop.reachCheckout(sale)
    await shop.idle()
    const dump = takeDump()
    early.checkout.pay()
    const late = await shop.reachCheckout(sale)
    await restore(dump)
    late.checkout.pay()
    for (const purchase of [early, late]) {
        await assertOutcome(shop, purchase, { status: "paid", kept: 12_000, mails: ["receipt"] })
        assert.equal((await shop.query("SELECT FROM checkout.deliveries WHERE order_id = $1", purchase.order)).length, 1)
    }
    assert.deepEqual(await shop.query("SELECT FROM checkout.buyers WHERE email = $1", erased.email), [])
    await shop.assertBalanced()
})
