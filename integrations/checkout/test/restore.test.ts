// The service starts on a dump that is older than what holdfast and Stripe know.
import assert from "node:assert/strict"
import { execFileSync } from "node:child_process"
import { after, test } from "node:test"
import { Shop, until } from "./support/index.js"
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

test("neither the catch-up nor a late event undoes an erasure, but a purchase after the erasure is restored", async () => {
    const known = await shop.signIn(sale), dump = takeDump()
    const unknown = await shop.signIn(sale), returned = await shop.signIn(sale)
    const buyers = [known, unknown, returned], checkouts = []
    for (const buyer of buyers) {
        const order = await shop.order(buyer)
        await shop.admin.call("patchOrder", { path: { order }, body: { extras: [{ label: "Engraving", amount: 500 }] } })
        checkouts.push(await shop.startPayment(buyer))
    }
    await restore(dump)
    assert.notEqual((await shop.signIn(sale, returned.email)).userId, returned.userId)
    for (const { email } of buyers) await shop.service.run("erase", email.replace("@", "+tag@"), "--yes")
    const erasedAt = Date.now(), afterErasure = takeDump()
    const assertErased = async () => {
        await shop.assertBalanced()
        assert.deepEqual(await shop.query(`
            SELECT state, email, terms->'extras'->0->>'label' AS label
            FROM checkout.sessions LEFT JOIN checkout.buyers USING (user_id) WHERE user_id = ANY($1)`,
        buyers.map(buyer => buyer.userId)), Array(3).fill({ state: "paid", email: null, label: "erased" }))
    }
    for (const checkout of checkouts) checkout.pay()
    await assertErased()

    await until("Stripe's next second", () => Date.now() > erasedAt + 1000)
    const again = await shop.signIn(sale, known.email), order = await shop.order(again), checkout = await shop.startPayment(again)
    checkout.pay()
    await restore(afterErasure)
    await assertErased()
    assert.equal((await shop.query("SELECT FROM checkout.deliveries WHERE order_id = $1", order)).length, 1)

    await shop.query("UPDATE checkout.erasures SET erased_at = erased_at - interval '31 days'")
    await shop.service.stop()
    await shop.service.start()
    await until("old erasures to be forgotten", async () => (await shop.query("TABLE checkout.erasures")).length === 0)
})

test("the catch-up skips the account's unpaid sessions and those that it has read before, and logs its end", async () => {
    const { given } = (await shop.reachCheckout(sale)).checkout
    const other = await shop.sibling({ serve: false }), { sessions, requests, webhooks, url } = other.stripe
    webhooks.drop()
    for (let number = 0; number < 300; number++) {
        const foreign = sessions.create({ ...given, metadata: {}, expires_at: undefined }, url)
        foreign.session.created -= 2 * 24 * 3600
        if (number % 2 === 0) foreign.pay()
    }
    for (const pages of [2, 1]) {
        requests.length = other.service.log.length = 0
        await other.service.start()
        await other.idle()
        // The check of the key makes one more request.
        await until("the requests", () => requests.length > pages)
        await other.service.stop()
        assert.equal(requests.length, pages + 1)
        assert.equal(other.service.log.filter(line => line.includes("caught up with Stripe")).length, 1)
    }
})

test("if a manual refund after the dump displaces the next recorded one, staff are told and can record it again", async () => {
    const purchase = await shop.buy(sale)
    await recordRefund(shop, purchase.order, { amount: 1000 })
    await shop.idle()
    const dump = takeDump()
    await recordRefund(shop, purchase.order, { amount: 3000, reason: "manual" })
    await restore(dump)
    await recordRefund(shop, purchase.order, { amount: 1500 })
    await assertOutcome(shop, purchase,
        { status: "paid", refunded: 4000, kept: 11_000, refunds: [1000], mails: ["receipt", "refunded"], alerts: 1 })
    await recordRefund(shop, purchase.order, { amount: 1500 })
    await assertOutcome(shop, purchase,
        { status: "paid", refunded: 5500, kept: 9500, refunds: [1000, 1500], mails: ["receipt", "refunded", "refunded"], alerts: 1 })
})
