// Makes holdfast send every type of event and every field, through the relay.
import assert from "node:assert/strict"
import { after, test } from "node:test"
import { setTimeout as sleep } from "node:timers/promises"
import { verifyWebhook, type HoldfastEvent, type Schemas } from "../../src/index.js"
import { inMinutes, PRICE, type Cluster } from "../support/cluster.js"
import { serve, type Received } from "../support/http.js"
import { declaredFields, EVENT_TYPES, validateEvent } from "../support/schemas.js"

const OTHER_SECRET = "whsec_" + "A".repeat(32)

/** `missing` names what has not happened yet. */
async function waitFor(missing: () => string[] | Promise<string[]>): Promise<void> {
    const deadline = performance.now() + 60_000
    while ((await missing()).length > 0 && performance.now() < deadline) {
        await sleep(100)
    }
    assert.deepEqual(await missing(), [])
}

function report(cluster: Cluster, kind: string, fields: Record<string, unknown>): Promise<Schemas["PaymentOutcome"]> {
    const event = { type: `payment.${kind}`, currency: "EUR", ...fields }
    return cluster.admin.reportPayment(event, cluster.secret("payment-webhook"))
}

async function adjust(cluster: Cluster, delta: number): Promise<void> {
    await cluster.admin.call("adjustStock", { path: { sku: "shelf" }, body: { delta, reason: "\"moved\"" } })
}

async function delivery(cluster: Cluster): Promise<void> {
    await cluster.admin.call("putSku", { path: { sku: "shelf" }, body: { low_units: 2 }, headers: { "If-None-Match": "*" } })
    await adjust(cluster, 5)
}

async function paidOrders(cluster: Cluster): Promise<void> {
    const { admin } = cluster
    const wish = await cluster.sale("paid", 20, { pending_payment_timeout_ms: 3_600_000 })
    const extras = [{ label: "Delivery", amount: 490 }]
    const { order_id, amount } = await admin.placeOrder({ ...wish("ann", 3), extras, reference: "cart 1", note: "ring" })
    const payment = { payment_id: "paid-1", order_id, amount }
    await report(cluster, "pending", payment)
    await report(cluster, "succeeded", { ...payment, paid_at: inMinutes(0) })
    await admin.call("refundOrder", { path: { order: order_id }, body: { lines: wish("").lines, restock: false, reason: "broken" } })
    await admin.call("exchangeOrder", { path: { order: order_id }, body: { user_id: "bob" } })

    const second = await admin.placeOrder(wish("cat"))
    await report(cluster, "succeeded", { payment_id: "paid-2", order_id: second.order_id, amount: PRICE })
    await report(cluster, "refunded", { payment_id: "paid-2", order_id: second.order_id, refunded_amount: PRICE })
}

async function paymentsToReturn(cluster: Cluster): Promise<void> {
    const { order_id } = await cluster.admin.placeOrder((await cluster.sale("wrong", 1))("ann"))
    await report(cluster, "succeeded", { payment_id: "unreadable", order_id, amount: "ten", currency: "euros" })
    await cluster.admin.call("paymentReturned", { path: { payment: "unreadable" } })
    await report(cluster, "succeeded", { payment_id: "stray", amount: 500, paid_at: inMinutes(0) })
    await report(cluster, "succeeded", { payment_id: "stray-unreadable", amount: "ten" })
    for (const refunded_amount of [100, 500]) {
        await report(cluster, "refunded", { payment_id: "stray", refunded_amount })
    }
}

async function unpaidOrders(cluster: Cluster): Promise<void> {
    const { admin } = cluster
    const line = await cluster.sale("turn", 2, { allocation: "line", rehearsal: true })
    const { order_id } = await admin.placeOrder(line("ann", 2))
    await admin.placeOrder({ ...line("bob"), if_sold_out: "line" })
    await admin.call("patchOrder", { path: { order: order_id }, body: { note: "later" } })
    await admin.call("cancelOrder", { path: { order: order_id }, body: { lines: line("").lines } })

    const wish = await cluster.sale("late", 1, { payment_timeout_ms: 1, late_payment: "refund" })
    const late = await admin.placeOrder(wish("ann"))
    const path = { order: late.order_id }
    await waitFor(async () => (await admin.call("getOrder", { path })).status === "expired" ? [] : ["expiry"])
    await report(cluster, "succeeded", { payment_id: "late", order_id: late.order_id, amount: PRICE })
    await admin.call("paymentReturned", { path: { payment: "late" } })
}

async function fieldsOfFormat6(cluster: Cluster): Promise<void> {
    const { order_id } = await cluster.admin.placeOrder((await cluster.sale("closed", 1))("ann"))
    const body = { extras: [{ label: "Delivery", amount: 490 }], exchanges_closed: true }
    await cluster.admin.call("patchOrder", { path: { order: order_id }, body })
    await report(cluster, "succeeded", { payment_id: "pruned", order_id: await cluster.pruneOldOrder(), amount: PRICE })
}

async function fieldsOfFormat8(cluster: Cluster): Promise<void> {
    const { admin } = cluster
    const { order_id } = await admin.placeOrder((await cluster.sale("goodwill", 1))("ann"))
    await report(cluster, "succeeded", { payment_id: "goodwill", order_id, amount: PRICE })
    await admin.call("refundOrder", { path: { order: order_id }, body: { amount: 1, goodwill: true } })
    await admin.placeOrder((await cluster.sale("strikes", 1, { payment_timeout_ms: 1, strikes_max: 2 }))("idle"))
}

async function shipments(cluster: Cluster): Promise<void> {
    const { admin } = cluster
    const wish = await cluster.sale("parcel", 2)
    const { order_id, amount } = await admin.placeOrder(wish("ann", 2))
    await report(cluster, "succeeded", { payment_id: "parcel", order_id, amount })
    const path = { order: order_id }
    const { lines } = wish("")
    await admin.call("shipOrder", { path })
    await admin.call("unshipOrder", { path, body: { lines } })
    await admin.call("refundOrder", { path, body: { lines, shipped: true } })
}

async function eligibilities(cluster: Cluster): Promise<void> {
    await cluster.sale("invited", 5, { eligibility_required: true })
    const path = { sale: "invited" }
    await cluster.admin.call("grantEligibility", { path, body: { user_id: "ann" } })
    await cluster.admin.call("revokeEligibility", { path: { ...path, user: "ann" } })
    // A deadline that has passed is refused, so a slow machine gets a longer one.
    for (let minutes = 0.02; ; minutes *= 2) {
        try {
            await cluster.admin.call("grantEligibility", { path, body: { user_id: "bob", use_by: inMinutes(minutes) } })
            return
        } catch (error) {
            assert.ok(minutes < 0.5, error as Error)
        }
    }
}

export function events(cluster: Cluster): void {
    const received: Received[] = []
    const listening = serve((request, response) => {
        received.push(request)
        response.writeHead(204).end()
    })
    let secret = ""
    after(async () => (await listening).close())

    test("every type and every field is sent as openapi.json describes it", async () => {
        const added = await cluster.ctl("webhook", "add", "all", (await listening).url, "--from-start")
        secret = (added as { secret: string }).secret
        const scenarios = [
            delivery, eligibilities, paidOrders, paymentsToReturn, unpaidOrders, fieldsOfFormat6, fieldsOfFormat8, shipments,
        ]
        for (const scenario of scenarios) {
            await scenario(cluster)
        }
        await cluster.ctl("webhook", "test", "all")
        const events: HoldfastEvent[] = []
        const readEvents = (): HoldfastEvent[] => {
            for (const { body, headers } of received.slice(events.length)) {
                const { event } = verifyWebhook(body, headers, secret)
                validateEvent(event)
                events.push(event)
            }
            return events
        }
        // A delivery is reported after ten seconds, and only then can the stock get worse.
        for (const [type, delta] of [["stock.available", -4], ["stock.low", -1]] as const) {
            await waitFor(() => readEvents().some(event => event.type === type && event.sku === "shelf") ? [] : [type])
            await adjust(cluster, delta)
        }
        await waitFor(() => {
            const fields = new Set(readEvents().flatMap(event => Object.keys(event)))
            return [
                ...EVENT_TYPES.filter(type => !events.some(event => event.type === type)),
                ...[...declaredFields()].filter(field => !fields.has(field)),
            ]
        })
    })

    test("a webhook is accepted only as it was signed", () => {
        const { body, headers } = received[0]!
        const verified = { id: headers["webhook-id"], event: JSON.parse(body.toString()) as unknown }
        assert.deepEqual(verifyWebhook(body.toString(), new Headers(headers as Record<string, string>), secret), verified)
        assert.deepEqual(verifyWebhook(body, headers, [OTHER_SECRET, secret + "\n"]), verified)
        assert.throws(() => verifyWebhook(body, headers, OTHER_SECRET), /signature/)
        assert.throws(() => verifyWebhook(body, headers, []), /no secret/)
        assert.throws(() => verifyWebhook(`${body.toString()} `, headers, secret), /signature/)
        assert.throws(() => verifyWebhook(body, { ...headers, "webhook-id": "other" }, secret), /signature/)
        assert.throws(() => verifyWebhook(body, {}, secret), /headers/)
        assert.throws(() => verifyWebhook(verified.event as string, headers, secret), /raw body/)
    })
}
