// What catches the faults that events and retries do not: wrong totals, lost events and data, stuck jobs, test payments.
import assert from "node:assert/strict"
import { after, describe, test } from "node:test"
import pg from "pg"
import { PLACES } from "../src/service.js"
import { locationOf, type Purchase, Shop, STAFF, until } from "./support/index.js"
import { alertsOf, assertOutcome, cancel, holdOf, recordRefund } from "./support/purchases.js"

const WORKER = "warehouse@shop.example"

const shop = await Shop.start({ config: { stripe: { promotion_codes: true }, warehouse: { addresses: [WORKER] } } })
after(() => shop.stop())
const sale = await shop.createSale()

/** Runs the session's job as if its time had come. Returns the hours until the next run, or null if there is none. */
async function recheck(session: string, ageHours: number): Promise<unknown> {
    const due = await shop.query(`
        WITH aged AS (UPDATE checkout.sessions SET created_at = now() - $2 * interval '1 hour' WHERE id = $1)
        UPDATE checkout.jobs SET due_at = now() WHERE key = $1 AND due_at > now() RETURNING key`, session, ageHours)
    assert.equal(due.length, 1, "no recheck was planned")
    await shop.idle()
    const [row] = await shop.query(
        "SELECT round(extract(epoch FROM due_at - now()) / 3600)::int AS hours FROM checkout.jobs WHERE key = $1", session)
    return row?.hours
}

/** A session that is paid at Stripe, and of which the service has heard nothing. */
async function paidUnnoticed(code?: string): Promise<Purchase> {
    const purchase = await shop.reachCheckout(sale)
    await shop.idle()
    shop.stripe.webhooks.drop(({ email }) => email === purchase.email)
    purchase.checkout.pay({ code })
    return purchase
}

// The tests share one service, which some of them restart.
describe("safeguards", () => {
    test("a payment that Stripe's own figures do not explain is refunded, and the staff hear of it", async () => {
        const purchase = await shop.reachCheckout(sale)
        purchase.checkout.pay()
        purchase.checkout.session.amount_total = 11_999
        await assertOutcome(shop, purchase,
            { status: "pending_payment", kept: 1, refunds: [11_999], mails: ["refunded"], alerts: 1 })
        assert.match(alertsOf(shop, purchase).join(), /does not match the order's total/)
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

    test("a payment that holdfast has lost in a restore is reported again, and cannot be made twice", async () => {
        const purchase = await paidUnnoticed(), link = await shop.payLink(purchase.buyer)
        await shop.query("UPDATE checkout.sessions SET state = 'paid' WHERE id = $1", purchase.checkout.id)
        assert.match(await locationOf(await shop.afterWaiting(link)), /\?paying=/)
        await assertOutcome(shop, purchase, { status: "paid", kept: 12_000, mails: ["receipt"] })
    })

    for (const state of ["open", "paid"]) test(`the ${state} session of a lost order is left to the staff`, async () => {
        const purchase = await paidUnnoticed(), order = "00000G0008041"
        await shop.query("UPDATE checkout.sessions SET state = $2, order_id = $3 WHERE id = $1",
            purchase.checkout.id, state, order)
        await recheck(purchase.checkout.id, 0)
        const payment = purchase.checkout.paymentMade()
        assert.deepEqual(payment.refunds, [])
        assert.match(alertsOf(shop, { order }).find(text => text.includes(payment.id)) ?? "", /no longer has this payment's order/)
    })

    test("a lost payment whose order has ended since is left to the staff too", async () => {
        const purchase = await paidUnnoticed()
        await shop.query("UPDATE checkout.sessions SET state = 'paid' WHERE id = $1", purchase.checkout.id)
        await cancel(shop, purchase.order)
        await assertOutcome(shop, purchase, { status: "cancelled", kept: 12_000, mails: [], alerts: 1 })
    })

    for (const state of ["open", "paid"]) test(`a payment recorded by hand without its extras counts (${state})`, async () => {
        const purchase = await paidUnnoticed("TEN"), { id } = purchase.checkout.paymentMade()
        await shop.query("UPDATE checkout.sessions SET state = $2 WHERE id = $1", purchase.checkout.id, state)
        await shop.cluster.ctl("order", "pay", purchase.order, "--idempotency-key", id)
        await shop.idle()
        await recheck(purchase.checkout.id, 0)
        await recordRefund(shop, purchase.order, { amount: 3000 })
        await assertOutcome(shop, purchase,
            { status: "paid", refunded: 3000, kept: 7800, refunds: [3000], mails: ["receipt", "refunded"], alerts: 1 })
        assert.match(alertsOf(shop, purchase).join(), /recorded manually/)
    })

    test("a buyer is found by address; erasure needs --yes, and reaches the labels of extras", async () => {
        const buyer = await shop.signIn(sale), order = await shop.order(buyer)
        await shop.admin.call("patchOrder", { path: { order }, body: { extras: [{ label: "Engraving: Ada", amount: 500 }] } })
        await shop.startPayment(buyer)
        assert.equal((await shop.service.run("erase", buyer.email)).status, 2)
        const shown = JSON.parse((await shop.service.run("show", buyer.email.toUpperCase())).stdout) as Record<string, unknown>
        assert.deepEqual([shown.user_id, shown.checkouts],
            [buyer.userId, [{ order_id: order, sale_id: sale, payment_id: null, state: "open", address: null }]])
        assert.equal((await shop.service.run("erase", buyer.email, "--yes")).status, 0)
        assert.equal((await shop.service.run("show", buyer.email)).status, 1)
        assert.deepEqual(await shop.query("SELECT terms->'extras' AS extras FROM checkout.sessions WHERE order_id = $1", order),
            [{ extras: [{ label: "erased", amount: 500 }] }])
    })

    test("the staff hear of a sale in which nobody can pay", async () => {
        const cheap = await shop.createSale({ prices: { 42: 1 } }), buyer = await shop.signIn(cheap)
        await shop.order(buyer)
        assert.equal((await shop.afterWaiting(await shop.payLink(buyer))).status, 503)
        await until("the mail", () => shop.mail.to(STAFF).some(mail => mail.text.includes(`not pay in the sale ${cheap}`)))
    })

    test("the staff hear of a wrong webhook secret, if the event names one of the sessions", async () => {
        const { checkout } = await shop.reachCheckout(sale), { webhooks } = shop.stripe
        for (const [id, mailed] of [["cs_live_guessed", false], [checkout.id, true]] as const) {
            const body = JSON.stringify({ data: { object: { id } } })
            assert.equal(await webhooks.post(body, webhooks.sign(body, "whsec_other")), 400)
            await shop.idle()
            assert.equal(shop.mail.to(STAFF).some(mail => mail.text.includes("no valid signature")), mailed)
        }
    })

    test("a sign-in mail to a mistyped domain is given up before it makes the service look unhealthy", async () => {
        const email = "typo@mial.example"
        shop.mail.onRecipient = address => {
            if (address === email) throw Object.assign(new Error("4.1.2 Domain not found"), { responseCode: 450 })
        }
        await shop.fetch("/sign-in", { sale, email })
        await until("a refusal", async () => (await shop.query(`
            UPDATE checkout.jobs SET failing_since = now() - interval '2 minutes' WHERE last_error LIKE '%4.1.2%'
            RETURNING key`)).length > 0)
        await shop.idle()
        assert.deepEqual(shop.mail.to(email), [])
    })

    test("jobs that a frozen instance holds do not keep the others waiting", async () => {
        const frozen = new pg.Client(shop.postgresUrl)
        await frozen.connect()
        await frozen.query(`
            INSERT INTO checkout.jobs (queue, key) SELECT 'payment', 'held ' || n FROM generate_series(1, $1) AS n
            RETURNING pg_advisory_lock(hashtextextended('checkout job payment ' || key, 0))`, [PLACES.payment])
        const { order, checkout } = await shop.reachCheckout(sale)
        checkout.pay()
        await until("the payment", async () => (await shop.getOrder(order)).status === "paid")
        assert.equal((await shop.query("SELECT FROM checkout.jobs WHERE key LIKE 'held %' AND due_at <= now()")).length,
            PLACES.payment)
        await frozen.end()
        await shop.idle()
    })

    test("a warehouse worker's sign-in ends after twelve hours", async () => {
        const { cookie } = await shop.signIn(sale, WORKER)
        const download = async (hours: number) => {
            await shop.query("UPDATE checkout.links SET signed_in_at = now() - $2 * interval '1 hour' WHERE email = $1",
                WORKER, hours)
            return shop.fetch(`/warehouse/${sale}.csv`, undefined, { cookie })
        }
        assert.equal((await download(11)).status, 200)
        assert.equal(await locationOf(await download(12)), `${shop.url}/warehouse`)
    })

    test("work that keeps failing is reported to the staff, once a day", async () => {
        await shop.service.stop()
        // Stripe does not know this session, so its job fails.
        await shop.query(`
            WITH session AS (INSERT INTO checkout.sessions (id, order_id, sale_id, user_id, terms)
                             VALUES ('cs_live_unknown', '', '', '', '{}') RETURNING id)
            INSERT INTO checkout.jobs (queue, key, failures, failing_since, last_error)
            SELECT 'payment', id, 9, now() - interval '1 hour', 'No such session' FROM session`)
        const reports = () => shop.mail.to(STAFF, "staff").filter(mail => mail.text.includes("cs_live_unknown"))
        const today = () => new Date().toISOString().slice(0, 10), days = new Set([today()])
        await shop.service.start()
        await until("the report", () => reports().length > 0)
        await shop.service.stop()
        await shop.service.start()
        await shop.signIn(sale)
        await shop.query("DELETE FROM checkout.jobs WHERE key = 'cs_live_unknown'")
        await shop.idle()
        assert.ok(reports().length <= days.add(today()).size)
    })

    test("an order that was paid in test mode is not to be shipped, and the live key leaves its session alone", async () => {
        const purchase = await shop.buy(sale), id = "cs_test_rehearsed"
        assert.equal(await holdOf(shop, purchase), "")
        await shop.query("UPDATE checkout.sessions SET id = $2 WHERE id = $1", purchase.checkout.id, id)
        await shop.query("UPDATE checkout.jobs SET key = $2 WHERE key = $1", purchase.checkout.id, id)
        assert.equal(await holdOf(shop, purchase), "paid in Stripe's test mode")
        assert.equal(await recheck(id, 1), null)
    })

    test("a payment that staff may have recorded by hand without its ID is left to them", async () => {
        await shop.cluster.ctl("cluster", "format", "raise", "--to", "10", "--yes")
        const purchase = await paidUnnoticed()
        await shop.cluster.ctl("order", "pay", purchase.order)
        await shop.idle()
        await recheck(purchase.checkout.id, 0)
        assert.deepEqual(purchase.checkout.paymentMade().refunds, [])
        assert.match(alertsOf(shop, purchase).join(), /cannot tell whether/)
    })
})
