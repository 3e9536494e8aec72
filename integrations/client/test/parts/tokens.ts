import assert from "node:assert/strict"
import { test } from "node:test"
import { Holdfast, signUserToken, verifyOrderToken } from "../../src/index.js"
import { PRICE, type Cluster } from "../support/cluster.js"

const OTHER_SECRET = "x".repeat(32)

export function tokens(cluster: Cluster): void {
    const buyer = async (...token: Parameters<typeof signUserToken>): Promise<Holdfast> =>
        new Holdfast({ url: cluster.adminUrl, token: await signUserToken(...token) })

    test("the gateway accepts a user token with its claims, until it expires", async () => {
        const { sale_id, lines } = (await cluster.sale("members", 5, { token_claims: [{ name: "member" }] }))("")
        const [secret, order] = [cluster.secret("user-token"), { sale_id, lines }]
        await assert.rejects((await buyer("jörg", secret)).placeOrder(order), { code: "CLAIM_REQUIRED" })
        await assert.rejects((await buyer("jörg", secret, { expiresInSeconds: -60 })).placeOrder(order), { status: 401 })
        await assert.rejects((await buyer("jörg", OTHER_SECRET)).placeOrder(order), { status: 401 })
        const member = await buyer("jörg", secret, { claims: { member: true, sub: "other" } })
        assert.equal((await member.placeOrder(order)).user_id, "jörg")
    })

    test("the gateway's order token is verified", async () => {
        const order = await cluster.admin.placeOrder((await cluster.sale("token", 1))("ann"))
        const ann = await buyer("ann", cluster.secret("user-token"))
        const { checkout_url } = await ann.call("getBuyer", { path: { sale: "token" } })
        const token = new URL(checkout_url!).searchParams.get("order")!
        const secret = cluster.secret("checkout")
        const exp = Math.floor(Date.parse(order.pay_by!) / 1000)
        const claims = { order_id: order.order_id, sale_id: "token", sub: "ann", amount: PRICE, currency: "EUR", exp }
        assert.deepEqual(await verifyOrderToken(token, secret), claims)
        assert.deepEqual(await verifyOrderToken(token, [OTHER_SECRET, secret]), claims)
        await assert.rejects(verifyOrderToken(token, OTHER_SECRET), /signature/)
        await assert.rejects(verifyOrderToken(token, []), /signature/)
        await assert.rejects(verifyOrderToken(await signUserToken("ann", secret, { claims }), secret), /typ/)
    })
}
