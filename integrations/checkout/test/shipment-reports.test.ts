// The staff's marks become shipments in holdfast.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import pg from "pg"
import { Shop, STAFF, until } from "./support/index.js"
import { GatewayProxy } from "./support/proxy.js"
import { ROLES, StaffMember, TEAM } from "./support/staff.js"

// Orders leave memory a second after their sale has closed.
const shop = await Shop.start({ serve: false, nodeConfig: ["idempotency-retention = 1s"] })
const proxy = await GatewayProxy.start(shop.cluster.url)
after(async () => {
    proxy.stop()
    await shop.stop()
})
shop.configure({ ...ROLES, holdfast: { api_url: proxy.url } })
await shop.service.start()
const packer = await StaffMember.signIn(shop, TEAM.warehouse)
const support = await StaffMember.signIn(shop, TEAM.support)

/** The number of the service's requests to ship. */
let reports = 0
proxy.hook((when, body) => {
    if (when === "before" && body.includes('"imported"')) reports++
})

async function act(member: StaffMember, order: string, action: string, fields: Record<string, string> = {}): Promise<void> {
    const page = await member.act(order, action, fields)
    assert.equal(page.status, 200, page.text)
}

/** Returns the new order. */
async function changeSize(order: string, from: string, to: string): Promise<string> {
    await act(support, order, "size", { from, to, count: "1", shipped: "off", restock: "off" })
    return (await shop.getOrder(order)).replaced_by ?? assert.fail("The order was not exchanged.")
}

async function shippedUnits(order: string): Promise<number[]> {
    await shop.idle()
    return (await shop.getOrder(order)).lines.map(line => line.shipped ?? 0)
}

async function stockOf(sku: string): Promise<{ on_hand: number | undefined, available: number }> {
    await shop.idle()
    const { on_hand, available } = await shop.admin.call("getSku", { path: { sku }, query: { consistency: "strong" } })
    return { on_hand, available }
}

async function webhooksOf(order: string): Promise<string[]> {
    await shop.idle()
    const { rows } = await shop.cluster.db.query<{ type: string }>(`
        SELECT type FROM holdfast.outbox WHERE type IN ('order.shipped', 'order.unshipped') AND payload::text LIKE $1
        ORDER BY sequence`, [`%${order}%`])
    return rows.map(row => row.type)
}

/** Lets the time pass for which the jobs of a queue are waiting. */
async function skipWait(queue: "shipment" | "shipment-scan"): Promise<void> {
    await shop.idle()
    await shop.query("UPDATE checkout.jobs SET due_at = now() WHERE queue = $1 AND due_at IS NOT NULL", queue)
}

test("stored marks that were never reported are imported as far as their orders still have the units", async () => {
    const sale = await shop.createSale()
    const [plain, undone, exchanged, disputed, unmarked] = await Promise.all(
        [shop.buy(sale), shop.buy(sale), shop.buy(sale, { 42: 2 }), shop.buy(sale), shop.buy(sale)])
    for (const action of ["ship", "unship"]) await act(packer, undone.order, action)
    await shop.idle()
    // The migration leaves the marks of a release without reports like this.
    await shop.query("INSERT INTO checkout.shipments (order_id) SELECT unnest($1::text[])",
        [plain.order, exchanged.order, disputed.order])
    const replacement = await changeSize(exchanged.order, `${sale}-42`, `${sale}-43`)
    const payment = disputed.checkout.payment!
    const dispute = payment.dispute()
    await shop.idle()
    assert.equal((await shop.getOrder(disputed.order)).status, "refunded")

    await skipWait("shipment-scan")
    assert.deepEqual(await shippedUnits(plain.order), [1])
    assert.deepEqual(await shippedUnits(replacement), [1, 0])
    assert.deepEqual(await shippedUnits(undone.order), [0])
    assert.deepEqual(await shippedUnits(unmarked.order), [0])
    assert.deepEqual(await stockOf(`${sale}-42`), { on_hand: 96, available: 94 })
    payment.closeDispute(dispute, "won")
    assert.deepEqual(await shippedUnits(disputed.order), [1])
    assert.deepEqual(await stockOf(`${sale}-42`), { on_hand: 96, available: 94 })
    for (const order of [plain.order, replacement, disputed.order]) assert.deepEqual(await webhooksOf(order), [])
})

test("a mark and its undoing are reported with webhooks, cost no request to Stripe, and leave the order closed", async () => {
    const { order } = await shop.buy(await shop.createSale(), { 42: 2, 43: 1 })
    const paymentJobs = () => shop.query("SELECT sum(requests) FROM checkout.jobs WHERE queue = 'payment'")
    const before = await paymentJobs()
    await act(packer, order, "ship")
    assert.deepEqual(await shippedUnits(order), [2, 1])
    await act(packer, order, "unship")
    assert.deepEqual(await shippedUnits(order), [0, 0])
    assert.equal((await shop.getOrder(order)).exchanges_closed, true)
    assert.deepEqual(await webhooksOf(order), ["order.shipped", "order.unshipped"])
    assert.deepEqual(await paymentJobs(), before)
    for (const action of ["ship", "unship", "ship"]) await act(packer, order, action)
    assert.deepEqual(await shippedUnits(order), [2, 1])
})

test("if holdfast refuses to close an order to exchanges, it is shipped only if its buyer cannot exchange it", async t => {
    const exchanges = { buyer_exchange_until: new Date(Date.now() + 86_400_000).toISOString() }
    const [open, final] = await Promise.all([shop.buy(await shop.createSale(exchanges)), shop.buy(await shop.createSale())])
    t.after(proxy.hook((_, body, headers) => {
        if (body.includes('"exchanges_closed"')) headers.authorization = `Bearer ${shop.cluster.secret("backend.key")}`
    }))
    assert.match((await packer.act(open.order, "ship")).text, /The buyer can exchange this order until.*FORBIDDEN.*Not shipped/)
    assert.match((await packer.act(final.order, "ship")).text, /Shipped on/)
})

test("refunds and exchanges of shipped orders put only returned units back on the shelf", async () => {
    const sale = await shop.createSale()
    const { order } = await shop.buy(sale, { 42: 4 })
    await act(packer, order, "ship")
    assert.deepEqual(await stockOf(`${sale}-42`), { on_hand: 96, available: 96 })
    await act(support, order, "refund-part", { units0: "1", restock: "on" })
    assert.deepEqual(await stockOf(`${sale}-42`), { on_hand: 97, available: 97 })
    await act(support, order, "refund-part", { units0: "1", restock: "off" })
    await shop.idle()
    const replacement = await changeSize(order, `${sale}-42`, `${sale}-43`)
    await act(packer, replacement, "ship")
    assert.deepEqual(await shippedUnits(replacement), [1, 1])
    await act(packer, replacement, "unship")
    assert.deepEqual(await shippedUnits(replacement), [1, 0])
    assert.deepEqual(await stockOf(`${sale}-42`), { on_hand: 97, available: 97 })
    assert.deepEqual(await stockOf(`${sale}-43`), { on_hand: 100, available: 99 })
})

test("a pre-order can be marked, delays no other units, and is reported after its delivery", async () => {
    const sale = await shop.createSale({ prices: { 42: 12_000 } })
    const sku = `${sale}-43`
    await shop.admin.call("putSku", { path: { sku }, headers: { "If-None-Match": "*" }, body: { title: "Pre-order" } })
    const offers = [{ sku: `${sale}-42`, unit_price: 12_000 }, { sku, unit_price: 12_000, oversell_allowance: 5 }]
    await shop.admin.call("patchSale", { path: { sale }, body: { offers } })
    const { order } = await shop.buy(sale, { 42: 1, 43: 1 })
    const before = reports
    await act(packer, order, "ship")
    assert.deepEqual(await shippedUnits(order), [1, 0])
    assert.equal(reports - before, 2)
    await shop.admin.call("adjustStock", { path: { sku }, body: { delta: 1 } })
    await skipWait("shipment")
    assert.deepEqual(await shippedUnits(order), [1, 1])
})

test("a crash after the report ships nothing twice, and a lost shipment is repeated without a webhook", async () => {
    const sale = await shop.createSale()
    const [{ order }, foreign] = await Promise.all([shop.buy(sale, { 42: 2 }), shop.buy(sale, { 42: 3 })])
    const endOutage = proxy.hook((_, body) => body.includes('"imported"') ? "disconnect" : undefined)
    await act(packer, order, "ship")
    const endCrashes = proxy.hook(async (when, body) => {
        if (when === "after" && body.includes('"imported":false')) await shop.service.kill()
    })
    endOutage()
    await until("the crash", () => !shop.service.isRunning)
    endCrashes()
    await shop.service.start()
    assert.deepEqual(await shippedUnits(order), [2])

    // The service cannot tell this from a restore. Another program has shipped a part of the order that has no mark.
    await shop.admin.call("unshipOrder", { path: { order }, body: {} })
    await shop.admin.call("shipOrder", { path: { order: foreign.order }, body: { lines: [{ sku: `${sale}-42`, quantity: 1 }] } })
    const replacement = await changeSize(foreign.order, `${sale}-42`, `${sale}-43`)
    await shop.service.stop()
    await shop.service.start()
    assert.deepEqual(await shippedUnits(order), [2])
    assert.deepEqual(await shippedUnits(replacement), [1, 0])
    assert.deepEqual(await webhooksOf(order), ["order.shipped", "order.unshipped"])
    await shop.assertBalanced()
})

/** Runs statements for which nobody may be connected to holdfast's database. */
async function whileDisconnected(...statements: string[]): Promise<void> {
    const db = new pg.Client(shop.cluster.postgresUrl("postgres"))
    await db.connect()
    for (const statement of [
        "ALTER DATABASE holdfast ALLOW_CONNECTIONS false",
        "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE datname = 'holdfast'",
        ...statements,
        "ALTER DATABASE holdfast ALLOW_CONNECTIONS true",
    ]) await db.query(statement)
    await db.end()
}

test("an order that may be outdated can be marked, and its report is left to a person", async () => {
    const sale = await shop.createSale()
    const { order } = await shop.buy(sale)
    const { cluster } = shop
    const countOrdersInMemory = () => cluster.ctl("status").then(status => (status as { orders: number }).orders, () => Infinity)
    const ordersBefore = await countOrdersInMemory()
    await whileDisconnected("CREATE DATABASE saved TEMPLATE holdfast")
    // The node can write a lost event again until its order leaves memory.
    await shop.admin.call("patchOrder", { path: { order }, body: { note: "lost" } })
    await shop.letClose(sale)
    await until("the order to leave memory", async () => await countOrdersInMemory() < ordersBefore)
    await shop.idle()
    await whileDisconnected("ALTER DATABASE holdfast RENAME TO lost", "ALTER DATABASE saved RENAME TO holdfast")
    await shop.admin.call("adjustStock", { path: { sku: `${sale}-42` }, body: { delta: 1 } })
    await until("the leader to see the loss", async () =>
        JSON.stringify(await cluster.ctl("persist", "status").catch(String)).includes("lacks events"))
    await cluster.ctl("persist", "accept-loss", "--postgres-url", cluster.postgresUrl("holdfast"), "--yes")
    await until("the order", () => shop.getOrder(order).catch(() => undefined))
    await act(packer, order, "ship")
    assert.deepEqual(await shippedUnits(order), [0])
    assert.match(shop.mail.to(STAFF, "staff").at(-1)?.text ?? "", new RegExp(`order ${order}, .*may be outdated`, "s"))
})
