// What catches the faults that events and retries do not: wrong totals, lost events and data, stuck jobs, test payments.
import assert from "node:assert/strict"
import { after, describe, test } from "node:test"
import pg from "pg"
import { seal } from "../src/buyers.js"
import { readConfig } from "../src/config.js"
import { PLACES } from "../src/service.js"
import { locationOf, Shop, STAFF, until } from "./support/index.js"
import { alertsOf, assertOutcome, holdOf, recordRefund } from "./support/purchases.js"

const WORKER = "warehouse@shop.example"
const HOUR_MS = 3600_000

const shop = await Shop.start({ config: { warehouse: { addresses: [WORKER] } }, files: { "live-key": "sk_live_other" } })
after(() => shop.stop())
const sale = await shop.createSale()

/** Runs the session's job as if its time had come. Returns the hours until the next run, or null if there is none. */
async function recheck(session: string, ageHours: number): Promise<unknown> {
    await shop.query("UPDATE checkout.sessions SET created_at = now() - $2 * interval '1 hour' WHERE id = $1", session, ageHours)
    const due = await shop.query("UPDATE checkout.jobs SET due_at = now() WHERE key = $1 AND due_at > now() RETURNING 1", session)
    assert.equal(due.length, 1, "no recheck was planned")
    await shop.idle()
    const [row] = await shop.query(
        "SELECT round(extract(epoch FROM due_at - now()) / 3600)::int AS hours FROM checkout.jobs WHERE key = $1", session)
    return row?.hours
}

// The tests share one service, which some of them restart.
describe("safeguards", () => {
    test("a payment that Stripe's own figures do not explain is refunded, and the staff hear of it", async () => {
        const purchase = await shop.reachCheckout(sale)
        purchase.checkout.pay()
        purchase.checkout.session.total_details = { amount_discount: 500, amount_shipping: 0, amount_tax: 0 }
        // The order's own total would explain the payment, so Stripe has to have charged another one.
        purchase.checkout.session.amount_total = purchase.checkout.paymentMade().intent.amount - 1
        await assertOutcome(shop, purchase,
            { status: "pending_payment", kept: 1, refunds: [11_999], mails: ["refunded"], alerts: 1 })
        assert.match(alertsOf(shop, purchase).join(), /does not equal the order/)
    })

    test("a dispute whose events are lost is found by a recheck, and rechecks become rarer and end", async () => {
        const purchase = await shop.buy(sale), { id } = purchase.checkout
        await shop.idle()
        shop.stripe.webhooks.drop(({ email }) => email === purchase.email)
        purchase.checkout.paymentMade().dispute(2000)
        await assertOutcome(shop, purchase, { status: "paid", kept: 10_000, mails: ["receipt"] })
        assert.equal(await recheck(id, 48), 48)
        await assertOutcome(shop, purchase, { status: "paid", refunded: 2000, kept: 10_000, mails: ["receipt"] })
        assert.equal(await recheck(id, 181 * 24), null)
    })

    test("a session that a restored database lacks is taken up again when Stripe resends its event", async () => {
        const purchase = await shop.buy(sale), { id } = purchase.checkout
        await shop.idle()
        await shop.query("DELETE FROM checkout.addresses WHERE session_id = $1", id)
        await shop.query("DELETE FROM checkout.sessions WHERE id = $1", id)
        await recordRefund(shop, purchase.order, { amount: 3000 })
        await assertOutcome(shop, purchase, { status: "paid", refunded: 3000, kept: 12_000, mails: ["receipt"] })
        shop.stripe.webhooks.send(shop.stripe.webhooks.history.filter(({ email }) => email === purchase.email))
        await assertOutcome(shop, purchase,
            { status: "paid", refunded: 3000, kept: 9000, refunds: [3000], mails: ["receipt", "refunded"] })
    })

    test("jobs that a frozen instance holds do not keep the others waiting", async () => {
        const frozen = new pg.Client(shop.postgresUrl)
        await frozen.connect()
        await frozen.query(`
            INSERT INTO checkout.jobs (queue, key) SELECT 'payment', 'held ' || n FROM generate_series(1, $1) AS n
            RETURNING pg_advisory_lock(hashtextextended('checkout job payment ' || key, 0))`, [PLACES.payment])
        const { order } = await shop.buy(sale)
        await until("the payment", async () => (await shop.getOrder(order)).status === "paid")
        assert.equal((await shop.query("SELECT FROM checkout.jobs WHERE key LIKE 'held %' AND due_at <= now()")).length,
            PLACES.payment)
        await frozen.end()
        await shop.idle()
    })

    test("a warehouse worker's sign-in ends after twelve hours", async () => {
        const { userId } = await shop.signIn(sale, WORKER)
        const service = { config: readConfig(shop.configFile) } as Parameters<typeof seal>[0]
        const download = (hours: number) => shop.fetch(`/warehouse/${sale}.csv`, undefined,
            { cookie: `holdfast_checkout=${seal(service, "cookie", `${userId}:${Date.now() - hours * HOUR_MS}`)}` })
        assert.equal((await download(11)).status, 200)
        assert.equal(await locationOf(await download(12)), "/warehouse")
    })

    test("work that keeps failing is reported to the staff, once a day", async () => {
        await shop.service.stop()
        // Stripe does not know this session, so its job fails.
        await shop.query(`
            WITH session AS (INSERT INTO checkout.sessions (id, order_id, sale_id, user_id, terms)
                             VALUES ('cs_test_unknown', '', '', '', '{}') RETURNING id)
            INSERT INTO checkout.jobs (queue, key, failures, failing_since, last_error)
            SELECT 'payment', id, 9, now() - interval '1 hour', 'No such session' FROM session`)
        const reports = () => shop.mail.to(STAFF, "staff").filter(mail => mail.text.includes("cs_test_unknown"))
        const today = () => new Date().toISOString().slice(0, 10), days = new Set([today()])
        await shop.service.start()
        await until("the report", () => reports().length > 0)
        await shop.service.stop()
        await shop.service.start()
        await shop.signIn(sale)
        await shop.query("DELETE FROM checkout.jobs WHERE key = 'cs_test_unknown'")
        await shop.idle()
        assert.ok(reports().length <= days.add(today()).size)
    })

    test("with the live key, an order that was paid in test mode is not to be shipped", async () => {
        const purchase = await shop.buy(sale)
        await shop.idle()
        assert.equal(await holdOf(shop, purchase), "")
        shop.configure({ stripe: { key_file: "live-key" } })
        assert.equal(await holdOf(shop, purchase), "paid in Stripe's test mode")
    })
})
