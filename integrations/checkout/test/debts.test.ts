// What buyers are owed: the staff's list, and random sequences after which nobody is overpaid, or short without being on it.
import assert from "node:assert/strict"
import { after, describe, test } from "node:test"
import pg from "pg"
import { PRIORITIES } from "../src/mail/queue.js"
import { owedInSale } from "../src/payments/debts.js"
import { Ledger } from "../src/payments/ledger.js"
import refundsMigration from "../src/schema/9-refunds.js"
import { PLACES } from "../src/service.js"
import { seeded } from "./drill/random.js"
import { Story } from "./drill/refund-story.js"
import { type Purchase, Shop, Signal, until } from "./support/index.js"
import { alertsOf, beforeExpiry, cancel, recordRefund, restorePayment, runPaymentJob } from "./support/purchases.js"
import { STAFF } from "./support/shop.js"
import { assertAddsUp, ROLES, StaffMember, TEAM } from "./support/staff.js"

// For a longer search, set REFUND_SEED and REFUND_STORIES.
const SEED = Number(process.env.REFUND_SEED ?? 1)
const STORIES = Number(process.env.REFUND_STORIES ?? 24)
const STEPS = 8

const shop = await Shop.start({ config: ROLES })
const db = new pg.Pool({ connectionString: shop.postgresUrl })
after(() => db.end().finally(() => shop.stop()))
const sale = await shop.createSale({ units: 1000, prices: { 42: 12_000, sandal: 9000 } })
const support = await StaffMember.signIn(shop, TEAM.support)
const accounting = await StaffMember.signIn(shop, TEAM.accounting)

async function buy(from = sale, sizes?: Record<string, number>) {
    const purchase = await shop.buy(from, sizes)
    return { ...purchase, payment: purchase.checkout.paymentMade() }
}

/** A purchase whose recorded refund has failed or was cancelled. */
async function buyAndUndo(undo: "failRefund" | "cancelRefund", amount = 3000, from = sale, sizes?: Record<string, number>) {
    const paid = await buy(from, sizes)
    await recordRefund(shop, paid.order, { amount })
    await shop.idle()
    paid.payment[undo](paid.payment.refunds[0]!)
    await shop.idle()
    return paid
}

/** The order's amount under "Refunds owed". */
async function listed({ order }: Purchase): Promise<number> {
    await shop.idle()
    const { text } = await support.open("/staff/orders?show=owed")
    return Number(RegExp(`${order} The buyer is owed ([\\d.]+) EUR`).exec(text)?.[1]?.replace(".", "") ?? 0)
}

async function booked({ order }: Purchase): Promise<unknown[]> {
    await shop.idle()
    const row = (await accounting.download(`/staff/accounting.csv?sale=${sale}`)).find(row => row.order_id === order)
    return [row?.returned, row?.paid_back, row?.owed]
}

async function callOff(off: string, purchases: Purchase[]): Promise<void> {
    await db.query("INSERT INTO checkout.call_offs VALUES ($1, '', false)", [off])
    await db.query("INSERT INTO checkout.jobs (queue, key) SELECT 'undo', unnest($1::text[])",
        [purchases.map(({ order }) => `${order} ${off}`)])
    await shop.idle()
}

describe("a debt", { concurrency: true }, () => {
    test("stays listed after a cancelled refund's hold is released, until the refund is recorded again", async () => {
        const paid = await buy()
        await support.act(paid.order, "refund-all", { restock: "on" })
        await shop.idle()
        paid.payment.cancelRefund(paid.payment.refunds[0]!)
        await shop.idle()
        assert.match((await support.act(paid.order, "release")).text, /owed 120.00 EUR.*no goods either/)
        assert.equal(await listed(paid), 12_000)
        await support.act(paid.order, "refund-all", { restock: "off" })
        assert.deepEqual([await listed(paid), paid.payment.balance], [0, 0])
    })

    test("outlasts a refund of another amount, and one of its own amount for a unit or a cheaper size", async () => {
        const [paid, returned] = await Promise.all(
            [buyAndUndo("cancelRefund"), buyAndUndo("cancelRefund", 9000, sale, { 42: 1, sandal: 1 })])
        await shop.admin.call("exchangeOrder",
            { path: { order: paid.order }, body: { lines: [{ sku: `${sale}-sandal`, quantity: 1 }] } })
        await recordRefund(shop, paid.order, { amount: 4000 })
        await recordRefund(shop, returned.order, { lines: [{ sku: `${sale}-sandal`, quantity: 1 }] })
        assert.deepEqual([await listed(paid), paid.payment.balance, await listed(returned)], [3000, 5000, 9000])
        await support.act(returned.order, "refund-part", { amount: "90" })
        assert.deepEqual([await listed(returned), returned.payment.balance], [0, 3000])
    })

    test("ends if each of several cancelled refunds is recorded again, in any sequence", async () => {
        const paid = await buy()
        for (const amount of [1000, 2000, 4000]) await recordRefund(shop, paid.order, { amount }).then(() => shop.idle())
        for (const refund of paid.payment.refunds) paid.payment.cancelRefund(refund)
        assert.equal(await listed(paid), 7000)
        for (const amount of [4000, 1000, 2000]) await recordRefund(shop, paid.order, { amount }).then(() => shop.idle())
        assert.deepEqual([await listed(paid), paid.payment.balance], [0, 5000])
    })

    test("is not doubled if support records a failed or blocked refund again", async () => {
        const paid = await buyAndUndo("failRefund"), statuses = []
        assert.match((await support.order(paid.order)).text, /Do not record it again/)
        for (const amount of ["30", "20", "20", "50"]) {
            statuses.push((await support.act(paid.order, "refund-part", { amount })).status)
            await shop.idle()
        }
        assert.deepEqual([statuses, await listed(paid)], [[409, 200, 409, 409], 5000])
        const [alert] = await shop.query("SELECT priority FROM checkout.jobs WHERE data->'payment'->>'order' = $1", paid.order)
        assert.ok(Number(alert?.priority) > PRIORITIES.receipt, "the mail about it delays none to a buyer")
    })

    test("from a low balance causes one mail a day for all payments", async () => {
        const [waiting, failed] = await Promise.all([buy(), buy()])
        failed.payment.charge!.payment_method_details!.type = "sepa_debit"
        for (const paid of [waiting, failed]) {
            paid.payment.refundsBegin = "insufficient_funds"
            await recordRefund(shop, paid.order)
        }
        assert.deepEqual([await listed(failed), alertsOf(shop, waiting), alertsOf(shop, failed)], [12_000, [], []])
        assert.ok(shop.mail.to(STAFF, "staff").some(mail => mail.text.includes("Stripe balance")))
    })

    test("arises when a dispute is won after a call-off, but not again once staff have cancelled the refund", async () => {
        const off = await shop.createSale()
        const purchases = await Promise.all([buy(off), buy(off), buy(off), buyAndUndo("failRefund", 3000, off)])
        const [whole, part, exchanged, failed] = purchases, lines = [{ sku: `${off}-43`, quantity: 1 }]
        await shop.admin.call("exchangeOrder", { path: { order: exchanged.order }, body: { lines } })
        for (const paid of purchases) paid.payment.dispute(paid === part || paid === exchanged ? 5000 : 12_000)
        await shop.idle()
        await callOff(off, purchases)
        for (const { payment } of purchases) payment.closeDispute(payment.disputes[0]!, "won")
        assert.equal(await listed(failed), 12_000)
        assert.deepEqual(purchases.map(({ payment }) => payment.balance), [0, 0, 0, 12_000])
        assert.equal(shop.mail.to(whole.email, "called-off").length, 1)
        whole.payment.cancelRefund(whole.payment.refunds[0]!)
        assert.equal(await listed(whole), 12_000)
        await support.act(whole.order, "waive")
        assert.deepEqual([await listed(whole), whole.payment.balance], [0, 12_000])
    })

    test("that was waived before a call-off does not reduce its refund", async () => {
        const off = await shop.createSale(), paid = await buyAndUndo("cancelRefund", 3000, off)
        await support.act(paid.order, "waive")
        paid.payment.dispute(2000)
        await shop.idle()
        await callOff(off, [paid])
        paid.payment.closeDispute(paid.payment.disputes[0]!, "won")
        assert.deepEqual([await listed(paid), paid.payment.balance], [0, 0])
    })

    test("that was waived after a call-off hides no won dispute, even if it included older debts or was then paid", async () => {
        const off = await shop.createSale()
        const purchases = await Promise.all([buyAndUndo("cancelRefund", 3000, off), buy(off)]), [older, repaid] = purchases
        for (const { payment } of purchases) payment.dispute(2000)
        await shop.idle()
        await callOff(off, purchases)
        for (const { order } of purchases) await support.act(order, "waive")
        await shop.idle()
        await recordRefund(shop, repaid.order, { amount: 10_000, reason: "manual" })
        await shop.idle()
        for (const { payment } of purchases) payment.closeDispute(payment.disputes[0]!, "won")
        assert.equal(await listed(older), 2000)
        assert.ok(alertsOf(shop, repaid).some(text => /you still have.*Amount: €20.00/s.test(text)))
    })

    test("that was waived after a call-off and then paid hides no second won dispute", async () => {
        const off = await shop.createSale(), paid = await buy(off)
        const first = paid.payment.dispute(2000), second = paid.payment.dispute(1500)
        await shop.idle()
        await callOff(off, [paid])
        await support.act(paid.order, "waive")
        await shop.idle()
        paid.payment.closeDispute(first, "won")
        assert.equal(await listed(paid), 2000)
        assert.ok(alertsOf(shop, paid).some(text => /you still have.*--reason manual.*Amount: €85.00/s.test(text)))
        await shop.cluster.ctl("order", "refund", paid.order, "--amount", "85.00", "--reason", "manual")
        await recordRefund(shop, paid.order, { amount: 2000, reason: "manual" })
        await shop.idle()
        paid.payment.closeDispute(second, "won")
        await shop.idle()
        assert.ok(alertsOf(shop, paid).some(text => /you still have.*Amount: €15.00/s.test(text)))
        assert.equal(paid.payment.balance, 12_000)
    })

    test("from a call-off's cancelled refund is not paid because a lost dispute is won after all", async () => {
        const off = await shop.createSale(), paid = await buy(off)
        const dispute = paid.payment.dispute(2000)
        paid.payment.closeDispute(dispute, "lost")
        dispute.is_charge_refundable = true
        await shop.idle()
        await callOff(off, [paid])
        paid.payment.cancelRefund(paid.payment.refunds[0]!)
        await shop.idle()
        paid.payment.closeDispute(paid.payment.disputes[0]!, "won")
        assert.deepEqual([await listed(paid), paid.payment.balance], [12_000, 12_000])
    })

    for (const ending of ["recorded", "waived"]) {
        test(`that was waived after a call-off stays waived, and a won dispute is listed until it is ${ending}`, async () => {
            const off = await shop.createSale(), paid = await buy(off)
            paid.payment.dispute(2000)
            await shop.idle()
            await callOff(off, [paid])
            assert.equal(await listed(paid), 10_000)
            await support.act(paid.order, "waive")
            await shop.idle()
            paid.payment.closeDispute(paid.payment.disputes[0]!, "won")
            assert.deepEqual([await listed(paid), paid.payment.balance], [2000, 12_000])
            await (ending === "waived" ? support.act(paid.order, "waive") : recordRefund(shop, paid.order, { amount: 2000 }))
            const expected = [0, ending === "waived" ? 12_000 : 10_000]
            assert.deepEqual([await listed(paid), paid.payment.balance], expected)
            await restorePayment(shop, db, paid)
            assert.deepEqual([await listed(paid), paid.payment.balance], expected)
            assert.doesNotMatch(alertsOf(shop, paid).join(), /more than is recorded/)
        })
    }

    test("includes a refund from the dashboard that failed before the service saw it", async () => {
        const paid = await buy()
        await shop.idle()
        paid.payment.failRefund(paid.payment.refund(2000))
        await recordRefund(shop, paid.order, { amount: 3000 })
        assert.equal(await listed(paid), 5000)
        assert.match(alertsOf(shop, paid).join(), /Amount: €50.00/)
    })

    test("that Stripe refuses is owed in the accounting file, and is settled once, also after a restore", async () => {
        const paid = await buy()
        paid.payment.refundErrors.push(400)
        await recordRefund(shop, paid.order, { amount: 3000 })
        assert.deepEqual(await booked(paid), ["30.00", "0.00", "30.00"])
        const form = (await support.order(paid.order)).form("settle")
        const pages = await Promise.all([support.order(paid.order, form), support.order(paid.order, form)])
        assert.deepEqual(pages.map(page => page.status).sort(), [200, 409])
        await restorePayment(shop, db, paid)
        assert.deepEqual([await booked(paid), paid.payment.balance], [["30.00", "30.00", "0.00"], 12_000])
    })

    test("is not shown to the buyer or booked as refunded while Stripe waits for funds", async () => {
        const paid = await buy()
        paid.payment.refundsBegin = "insufficient_funds"
        await recordRefund(shop, paid.order, { amount: 3000 })
        assert.deepEqual(await booked(paid), ["30.00", "0.00", "30.00"])
        const link = /\S+\/order\?\S+/.exec((await shop.mail.waitFor(paid.email, "receipt")).text)![0]
        const page = await (await shop.fetch(link)).text()
        assert.match(page, /Not refunded yet.*30\.00/)
        assert.doesNotMatch(page, /Refunded/)
    })

    for (const where of ["on the staff page", "in holdfast"]) test(`of a rejected payment is settled ${where}`, async () => {
        const purchase = await shop.reachCheckout(sale), { order, checkout } = purchase
        shop.stripe.once("before", "refunds.create", purchase.email, () => 400)
        await Promise.all([beforeExpiry(shop, purchase, () => checkout.pay()), cancel(shop, order)])
        assert.equal(await listed(purchase), 12_000)
        if (where === "in holdfast") await shop.admin.call("paymentReturned", { path: { payment: checkout.paymentMade().id } })
        else await support.act(order, "settle")
        assert.deepEqual([await listed(purchase), await booked(purchase)], [0, ["120.00", "120.00", "0.00"]])
    })

    test("is not paid again if release 0.4.0 has paid it", async () => {
        const paid = await buy()
        paid.payment.refund(1000)
        for (const amount of [2000, 2000]) await shop.idle().then(() => recordRefund(shop, paid.order, { amount }))
        await shop.idle()
        for (const refund of paid.payment.refunds.slice(1)) refund.metadata = { holdfast_refund: "true" }
        await db.query("DELETE FROM checkout.refunds WHERE session_id = $1", [paid.checkout.id])
        await recordRefund(shop, paid.order, { amount: 2000 })
        assert.deepEqual([await listed(paid), paid.payment.balance, alertsOf(shop, paid)], [0, 5000, []])
    })

    test("is not shown to the warehouse", async () => {
        assert.equal((await (await StaffMember.signIn(shop, TEAM.warehouse)).open("/staff/orders?show=owed")).status, 403)
    })
})

test("the upgrade lists the open debts of release 0.4.0, and is silent about those that were settled as it advised", async () => {
    const purchases = await Promise.all([buyAndUndo("failRefund"), buyAndUndo("failRefund"), buyAndUndo("cancelRefund"), buy()])
    const [, manual, again, two] = purchases
    await recordRefund(shop, manual.order, { amount: 3000, reason: "manual" })
    await recordRefund(shop, again.order, { amount: 3000 })
    for (const amount of [2000, 3000]) two.payment.failRefund(two.payment.refund(amount))
    await shop.idle()
    for (const refund of purchases.flatMap(({ payment }) => payment.refunds)) {
        if (refund.metadata?.holdfast_refund) refund.metadata = { holdfast_refund: "true" }
    }
    await shop.service.kill()
    await db.query(`
        DROP TABLE checkout.refunds;
        ALTER TABLE checkout.sessions DROP owed, DROP delayed, DROP obstacle, DROP call_off_entry;
        ${refundsMigration}`)
    await shop.service.start()
    assert.deepEqual(await Promise.all(purchases.map(listed)), [3000, 0, 0, 5000])
    assert.doesNotMatch(purchases.flatMap(paid => alertsOf(shop, paid)).join(), /to get both|twice/)
})

test("after an error that Stripe replays, a refund gets a new key only if it leaves nothing to be refunded twice", async () => {
    const [whole, late, lost] = await Promise.all([buy(), buy(), buy()])
    const failures = async ({ checkout }: Purchase) =>
        Number((await shop.query("SELECT failures FROM checkout.jobs WHERE key = $1", checkout.id))[0]?.failures)
    const complete = async ({ payment, checkout }: typeof late) => {
        const [row] = await shop.query("SELECT id FROM checkout.refunds WHERE session_id = $1 ORDER BY position", checkout.id)
        payment.refund(3000, { payment_intent: payment.id, metadata: { holdfast_refund: String(row?.id) } })
    }
    await Promise.all([whole, late, lost].map(async paid => {
        paid.payment.refundErrors.push(500)
        await recordRefund(shop, paid.order, { amount: 3000 })
        await until("the staff's mail", () => alertsOf(shop, paid).join().includes("may still make it"))
        await recordRefund(shop, paid.order, paid === whole ? {} : { amount: 2000 })
        await until("a failed run", async () => await failures(paid) > 0)
        assert.equal(paid.payment.refunds.length, 0)
        const before = await failures(paid)
        await db.query("UPDATE checkout.jobs SET failing_since = now() - interval '1 hour' WHERE key = $1", [paid.checkout.id])
        await until("further attempts", async () => {
            await runPaymentJob(db, paid)
            return paid === whole ? paid.payment.balance === 0 : await failures(paid) > before + 1
        })
    }))
    assert.deepEqual([late.payment.balance, lost.payment.balance], [12_000, 12_000])
    await until("a healthy service", async () => (await shop.health()).failing === 0)
    await until("the list", async () => /owed 50.00 EUR. Stripe has answered/.test((await support.order(lost.order)).text))
    assert.doesNotMatch((await support.order(lost.order)).text, /We have paid it/)
    await complete(late)
    await until("the second refund", () => late.payment.refunds.length === 2)
    shop.stripe.forgetIdempotencyKeys()
    await runPaymentJob(db, lost)
    for (const paid of [late, lost]) {
        assert.deepEqual([await listed(paid), paid.payment.balance, alertsOf(shop, paid).length], [0, 7000, 1])
    }
    await complete(lost)
    await shop.idle()
    assert.match(alertsOf(shop, lost)[1] ?? "", /more than is recorded.*Amount: €30.00/s)
})

test("repetitions that one run of the job sees together each end their own debt", () => {
    const ledger = new Ledger([1000, 2000, 4000, 500].map(owed => ({ id: `re_${owed}`, state: "cancelled", amount: owed, owed })))
    ledger.match([500, 4000].map((amount, time) => ({ id: String(time), state: "recorded", amount, time })), [])
    assert.deepEqual(ledger.inState(["cancelled"]).map(row => row.owed), [1000, 2000, 0, 0])
})

test("the refunds of a drop that is called off are counted while they wait, and do not delay another drop", async () => {
    const off = await shop.createSale(), payments = PLACES.payment + 1, answered = new Signal()
    const purchases = await Promise.all(Array.from({ length: payments }, () => buy(off)))
    purchases[0]!.payment.refundErrors.push(400)
    await db.query("INSERT INTO checkout.call_offs VALUES ($1, '', false)", [off])
    let begun = 0
    const resume = shop.stripe.hook({
        before: ({ email }) => {
            if (!purchases.some(purchase => purchase.email === email)) return
            begun++
            return answered.fired
        },
    })
    try {
        await Promise.all(purchases.map(({ order }) => recordRefund(shop, order)))
        await until("all debts", async () => (await owedInSale(db, off)).amount === payments * 12_000)
        const live = await shop.reachCheckout(sale)
        live.checkout.pay()
        await shop.mail.waitFor(live.email, "receipt")
        assert.ok(begun < PLACES.payment)
    } finally {
        resume()
        answered.fire()
    }
    await shop.idle()
    assert.deepEqual(await owedInSale(db, off), { payments: 1, amount: 12_000, held: 1 })
})

describe(`random sequences with the seed ${SEED}`, { concurrency: 24 }, () => {
    for (let number = 0; number < STORIES; number++) test(`sequence ${number}`, async () => {
        const paid = await buy(), story = new Story(shop, support, paid, seeded(SEED, `refunds ${number}`))
        for (let step = 0; step < STEPS; step++) {
            await story.step()
            story.verify(await listed(paid))
        }
        if (await listed(paid) > 0) await support.act(paid.order, "settle")
        assert.equal(await listed(paid), 0, story.log)
        const { balance } = paid.payment
        await restorePayment(shop, db, paid)
        assert.deepEqual([await listed(paid), paid.payment.balance], [0, balance], `${story.log}, restore`)
        assert.doesNotMatch(alertsOf(shop, paid).join(), /more than is recorded/, story.log)
    })
})

test("afterwards the accounting file adds up to the audit", async () => {
    await assertAddsUp(shop, await accounting.download("/staff/accounting.csv"))
})
