import assert from "node:assert/strict"
import { test, type TestContext } from "node:test"
import { Holdfast, OutcomeUnknownError } from "../../src/index.js"
import { PRICE, type Cluster } from "../support/cluster.js"
import { copy, cutAnswer, loseAnswer, page, proxy, refuse, type Received, type Step } from "../support/http.js"

const UNKNOWN = { name: "OutcomeUnknownError" }
const LONG = "3600" // seconds of Retry-After: the call ends at once

const wrongKey: Step = async (forward, to) => copy(await forward({ authorization: "Bearer wrong" }), to)
const withoutStatus: Step = async (forward, to) => copy(await forward(), to, "holdfast-order-status")

function keysOf(seen: Received[]): Set<unknown> {
    return new Set(seen.map(request => request.headers["idempotency-key"]))
}

export function silence(cluster: Cluster): void {
    test("one order after an answer that never comes", async t => {
        const wish = await cluster.sale("silence", 5)
        const { url, seen } = await proxy(t, cluster.adminUrl, forward => forward())
        await new Holdfast({ url, token: cluster.secret("backend.key"), timeoutMs: 60_000 }).placeOrder(wish("ann"))
        assert.deepEqual([seen.length > 1, (await cluster.ordersOf("silence")).length], [true, 1])
    })
}

export function retries(cluster: Cluster): void {
    async function through(t: TestContext, ...steps: Step[]): Promise<{ holdfast: Holdfast, seen: Received[] }> {
        const { url, seen } = await proxy(t, cluster.adminUrl, ...steps)
        return { holdfast: new Holdfast({ url, token: cluster.secret("admin.key") }), seen }
    }

    const passing = {
        "a lost answer": loseAnswer,
        "half an answer": cutAnswer,
        "a proxy's 502": page(502),
        "408": refuse(408, "REQUEST_TIMEOUT"),
        "429": refuse(429, "RATE_LIMITED"),
        "503": refuse(503, "NO_LEADER"),
        "504": refuse(504, "OUTCOME_UNKNOWN"),
    }
    for (const [name, step] of Object.entries(passing)) {
        test(`one order after ${name}`, async t => {
            const wish = await cluster.sale(name, 5)
            const { holdfast, seen } = await through(t, step)
            const order = await holdfast.placeOrder(wish("ann"))
            assert.deepEqual([order.status, seen.length, keysOf(seen).size], ["pending_payment", 2, 1])
            assert.deepEqual((await cluster.ordersOf(name)).map(one => one.order_id), [order.order_id])
        })
    }

    const unsettled = {
        "a lost answer and 401": [loseAnswer, wrongKey],
        "a lost answer and 403": [loseAnswer, refuse(403, "FORBIDDEN")],
        "a lost answer and 429": [loseAnswer, refuse(429, "RATE_LIMITED", LONG)],
        "a lost answer and 500": [loseAnswer, refuse(500, "INTERNAL")],
        "a lost answer and a proxy's 404": [loseAnswer, page(404)],
        "a proxy's 503 and 503": [page(503), refuse(503, "NO_LEADER", LONG)],
        "a proxy's 200": [page(200)],
        "a replay whose status cannot be read": [loseAnswer, withoutStatus, refuse(404, "NOT_FOUND")],
    }
    for (const [name, steps] of Object.entries(unsettled)) {
        test(`the outcome is unknown after ${name}, and the error's key finds the order`, async t => {
            const wish = await cluster.sale(name, 5)
            const { holdfast } = await through(t, ...steps)
            const error = await holdfast.placeOrder(wish("ann")).catch((error: unknown) => error)
            assert.ok(error instanceof OutcomeUnknownError, String(error))
            const order = await holdfast.placeOrder(wish("ann"), { idempotencyKey: error.idempotencyKey })
            assert.deepEqual((await cluster.ordersOf(name)).map(one => one.order_id), [order.order_id])
        })
    }

    test("a refusal is definite if no answer was lost, or if the cluster has stored it", async t => {
        const wish = await cluster.sale("refused", 1)
        const { holdfast, seen } = await through(t, wrongKey, refuse(503, "ON_HOLD", LONG), refuse(500, "INTERNAL"), loseAnswer)
        for (const status of [401, 503, 500, 409]) {
            await assert.rejects(holdfast.placeOrder(wish("ann", 2)), { name: "HoldfastError", status })
        }
        assert.equal(seen.length, 5)
    })

    test("a retry waits for Retry-After", async t => {
        const { holdfast, seen } = await through(t, refuse(503, "NO_LEADER", "1"))
        await holdfast.call("getTime")
        assert.ok(seen[1]!.at - seen[0]!.at >= 990) // timers are rounded to milliseconds
    })

    test("a replayed order has its current status, with or without the header", async t => {
        const wish = await cluster.sale("replay", 1)
        const options = { idempotencyKey: "replay" }
        const { order_id } = await cluster.admin.placeOrder(wish("ann"), options)
        await cluster.admin.call("cancelOrder", { path: { order: order_id } })
        assert.equal((await cluster.admin.call("placeOrder", { body: wish("ann"), ...options }) as { status: string }).status,
            "pending_payment")
        assert.equal((await cluster.admin.placeOrder(wish("ann"), options)).status, "cancelled")
        const { holdfast } = await through(t, withoutStatus)
        assert.equal((await holdfast.placeOrder(wish("ann"), options)).status, "cancelled")
    })

    test("a first try is not repeated as one", async t => {
        const wish = await cluster.sale("first", 1)
        const { holdfast, seen } = await through(t, loseAnswer)
        await holdfast.call("placeOrder", { body: wish("ann"), headers: { "Holdfast-First-Try": "1" } })
        assert.deepEqual(seen.map(request => request.headers["holdfast-first-try"]), ["1", undefined])
    })

    test("a payment and a refund count once after lost answers", async t => {
        const { order_id } = await cluster.admin.placeOrder((await cluster.sale("money", 1))("ann"))
        const paying = await through(t, loseAnswer)
        const event = { type: "payment.succeeded", payment_id: "once", order_id, amount: PRICE, currency: "EUR" }
        assert.equal((await paying.holdfast.reportPayment(event, cluster.secret("payment-webhook"))).outcome, "paid")
        assert.equal(paying.seen[0]!.headers["webhook-id"], paying.seen[1]!.headers["webhook-id"])
        const path = { order: order_id }
        await (await through(t, loseAnswer)).holdfast.call("refundOrder", { path, body: { amount: 100 } })
        assert.equal((await cluster.admin.call("getOrder", { path })).refunded_amount, 100)
    })

    test("an unsafe write without a key is repeated only if it was not executed", async t => {
        await cluster.sale("keyless", 1)
        const { holdfast, seen } = await through(t, refuse(503, "NO_LEADER"), loseAnswer, loseAnswer)
        await assert.rejects(holdfast.call("putOffer", { path: { sale: "keyless", sku: "keyless" }, body: { unit_price: 1 } }),
            { ...UNKNOWN, idempotencyKey: undefined })
        const conditional = { path: { sale: "keyless" }, body: { title: "x" }, headers: { "If-Match": "*" } }
        await assert.rejects(holdfast.call("patchSale", conditional), UNKNOWN)
        assert.equal(seen.length, 3)
    })

    test("a read never has an unknown outcome", async t => {
        const { holdfast } = await through(t, loseAnswer, refuse(503, "NO_LEADER", LONG))
        await assert.rejects(holdfast.call("getTime"), { name: "HoldfastError", status: 503 })
    })

    test("a lookup is a read", async t => {
        const { holdfast } = await through(t, loseAnswer, refuse(503, "NO_LEADER", LONG))
        await assert.rejects(holdfast.call("lookUpStock", { body: { skus: ["none"] } }), { name: "HoldfastError", status: 503 })
    })

    test("a batch of counts is applied once after a lost answer", async t => {
        await cluster.sale("counted", 5)
        const { holdfast } = await through(t, loseAnswer)
        const counts = [{ key: "count", sku: "counted", counted: 3, unshipped: 0, sold: 0 }]
        const { results } = await holdfast.call("countStocks", { body: { counts } })
        assert.deepEqual(results, [{ key: "count", sku: "counted", status: 201, change: -2, replayed: true }])
        const { items } = await holdfast.call("lookUpStock", { body: { skus: ["counted", "none"] } })
        assert.deepEqual(items.map(item => item.problem?.code ?? item.available), [3, "NOT_FOUND"])
    })

    test("a redirect is not followed", async t => {
        const { holdfast, seen } = await through(t, (_, to) => to.writeHead(307, { location: "/elsewhere" }).end())
        await assert.rejects(holdfast.call("pauseSale", { path: { sale: "none" } }), /redirect/)
        assert.equal(seen.length, 1)
    })

    test("a timeout or a signal ends a write with an unknown outcome, unless nothing was sent", async t => {
        const end = new AbortController()
        const { url, seen } = await proxy(t, cluster.adminUrl, () => end.abort(), () => undefined)
        const options = { path: { sale: "none" }, idempotencyKey: "ended" }
        const unknown = { ...UNKNOWN, idempotencyKey: "ended" }
        await assert.rejects(new Holdfast({ url }).call("pauseSale", { ...options, signal: end.signal }), unknown)
        await assert.rejects(new Holdfast({ url }).call("pauseSale", { ...options, signal: end.signal }),
            { name: "AbortError" })
        assert.equal(seen.length, 1)
        await assert.rejects(new Holdfast({ url, timeoutMs: 50 }).call("pauseSale", options), unknown)
    })
}

/** It stops the node, so no other test may run meanwhile. */
export function frozenNode(cluster: Cluster): void {
    test("one order although the node hangs", async t => {
        const wish = await cluster.sale("frozen", 5)
        const pid = cluster.pidOf("node-1")
        let status = 0
        const { url } = await proxy(t, cluster.adminUrl, async (forward, to) => {
            process.kill(pid, "SIGSTOP")
            const answer = await forward({ prefer: "wait=1" }).finally(() => process.kill(pid, "SIGCONT"))
            status = answer.status
            await copy(answer, to)
        })
        await new Holdfast({ url, token: cluster.secret("admin.key") }).placeOrder(wish("ann"))
        assert.ok(status === 504 || status === 503, `${status}`) // 503 if the gateway notices before it sends the order
        assert.equal((await cluster.ordersOf("frozen")).length, 1)
    })
}
