import assert from "node:assert/strict"
import { execFile } from "node:child_process"
import { readFileSync } from "node:fs"
import { test } from "node:test"
import { promisify } from "node:util"
import { Holdfast, HoldfastError, isAmbiguous } from "../../src/index.js"
import { PRICE, type Cluster } from "../support/cluster.js"
import { proxy } from "../support/http.js"

const PACKAGE = new URL("../../../", import.meta.url)

export function calls(cluster: Cluster): void {
    test("the first example of the guide places an order", async () => {
        await cluster.sale("launch", 1)
        const guide = readFileSync(new URL("../../docs/guides/client-library.md", PACKAGE), "utf8")
        const example = /```ts\n(.*?)```/s.exec(guide)?.[1] ?? ""
        assert.ok(example.includes("https://shop.example"))
        const program = example.replace("https://shop.example", cluster.url).replace("phone-x", "launch")
        const options = { cwd: PACKAGE, env: { ...process.env, HOLDFAST_API_KEY: cluster.secret("backend.key"), FORCE_COLOR: "0" } }
        const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program], options)
        const [order] = await cluster.ordersOf("launch")
        assert.equal(stdout, `${order?.order_id} pending_payment ${PRICE}\n`)
    })

    test("any ID reaches holdfast unchanged, in paths and queries", async () => {
        const [id, user] = ["GTIN 400/blue+red?#%41", "o'neil+a&b=c,d@müller.example"]
        const wish = await cluster.sale(id, 5)
        const order = await cluster.admin.placeOrder(wish(user))
        assert.equal((await cluster.admin.call("getSale", { path: { sale: id } })).id, id)
        const query = { sale_id: id, user_id: user, reference: undefined }
        const { items } = await cluster.admin.call("listOrders", { query: { ...query, status: ["paid", "pending_payment"] } })
        assert.deepEqual(items.map(item => item.order_id), [order.order_id])
    })

    test("a list follows the cursors and keeps its filter", async t => {
        const wish = await cluster.sale("list", 10)
        const placed = []
        for (const user of ["a", "b", "c", "d", "e"]) {
            placed.push((await cluster.admin.placeOrder(wish(user))).order_id)
        }
        const { url, seen } = await proxy(t, cluster.adminUrl)
        const listed = []
        const holdfast = new Holdfast({ url, token: cluster.secret("backend.key") })
        for await (const order of holdfast.list("listOrders", { query: { sale_id: "list", limit: 2 } })) {
            listed.push(order.order_id)
        }
        assert.deepEqual(listed.sort(), placed.sort())
        assert.ok(seen.length >= 3)
    })

    test("a refusal is an error with the problem; a full line gives an entry", async () => {
        const wish = await cluster.sale("line", 1, { allocation: "line" })
        await cluster.admin.placeOrder(wish("ann"))
        await assert.rejects(cluster.admin.placeOrder({ ...wish("bob"), sale_id: "none" }), (error: unknown) => {
            assert.ok(error instanceof HoldfastError)
            assert.deepEqual([error.status, error.code, error.problem.type], [404, "NOT_FOUND", "/problems/not-found"])
            return true
        })
        const entry = await cluster.admin.placeOrder({ ...wish("bob"), if_sold_out: "line" })
        assert.ok(!("status" in entry))
        assert.equal(entry.state, "waiting")
        assert.equal(await cluster.admin.call("leaveLine", { path: { sale: "line", user: "bob" } }), undefined)
    })

    test("an asynchronous order is read by the caller's key", async () => {
        const wish = await cluster.sale("async", 1)
        const headers = { "Prefer": "respond-async", "Idempotency-Key": "cart:1|a+b" }
        await cluster.admin.call("placeOrder", { body: wish("ann"), headers })
        const result = await cluster.admin.call("getOrderRequest", { path: { key: "cart:1|a+b" }, query: { wait: 20 } })
        assert.equal(result.state, "placed")
    })

    test("an ETag makes a change conditional", async () => {
        await cluster.sale("etag", 1)
        const path = { sale: "etag" }
        let etag = ""
        await cluster.admin.call("getSale", { path, onHeaders: headers => etag = headers.get("etag") ?? "" })
        await cluster.admin.call("patchSale", { path, body: { title: "One" }, headers: { "If-Match": etag } })
        await assert.rejects(cluster.admin.call("patchSale", { path, body: { title: "Two" }, headers: { "If-Match": etag } }),
            { status: 412 })
    })

    test("a shipment outdates a count, and the lists show it", async () => {
        const { admin } = cluster
        const wish = await cluster.sale("ship", 5)
        const { order_id, amount } = await admin.placeOrder(wish("ann", 2))
        const order = { order: order_id }
        const path = { sku: "ship" }
        assert.equal((await admin.call("payOrder", { path: order, body: { payment_id: "ship", amount, currency: "EUR" } })).missing, 0)
        const { stock_version = 0 } = await admin.call("getSku", { path })
        assert.equal((await admin.call("shipOrder", { path: order, body: { lines: wish("").lines } })).remaining, 1)
        await assert.rejects(admin.call("countStock", { path, body: { on_hand: 5, stock_version } }), { status: 412 })
        assert.equal((await admin.call("countStock", { path, body: { on_hand: 0 } })).missing, 1)
        await assert.rejects(admin.call("shipOrder", { path: order }), { code: "NOT_ON_HAND" })
        const { items } = await admin.call("listOrders", { query: { sku: "ship", unshipped: true } })
        assert.deepEqual(items.map(item => [item.order_id, item.lines[0]?.shipped]), [[order_id, 1]])
    })

    test("an ambiguous refund names its missing field, and can be repeated with its key", async () => {
        const { admin } = cluster
        const wish = await cluster.sale("ambiguous", 2)
        const { order_id, amount } = await admin.placeOrder(wish("ann", 2))
        const path = { order: order_id }, body = { lines: wish("").lines, restock: true }, idempotencyKey = "return-1"
        await admin.call("payOrder", { path, body: { payment_id: "ambiguous", amount, currency: "EUR" } })
        await admin.call("shipOrder", { path, body: { lines: body.lines } })
        await assert.rejects(admin.call("refundOrder", { path, body, idempotencyKey }),
            error => isAmbiguous(error) && error.problem.field === "shipped" && error.problem.line === 1)
        assert.equal((await admin.call("refundOrder", { path, body: { ...body, shipped: true }, idempotencyKey })).refunded_now, PRICE)
    })

    test("a payment needs the right secret and an ID", async () => {
        const { order_id } = await cluster.admin.placeOrder((await cluster.sale("pay", 1))("ann"))
        const [type, data] = ["payment.succeeded", { order_id, amount: PRICE, currency: "eur" }]
        const secret = cluster.secret("payment-webhook")
        await assert.rejects(cluster.admin.reportPayment({ type, ...data }, secret), /needs a payment_id/)
        const event = { type, data: { ...data, payment_id: "zahlung-ü" } }
        await assert.rejects(cluster.admin.reportPayment(event, "whsec_" + "A".repeat(32)), { status: 401 })
        assert.equal((await cluster.admin.reportPayment(event, secret)).outcome, "paid")
    })
}
