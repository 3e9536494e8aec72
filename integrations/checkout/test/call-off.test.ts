// The money and the units of a drop that is called off, in single cases and in random sequences.
import assert from "node:assert/strict"
import { after, describe, test } from "node:test"
import pg from "pg"
import { CALL_OFF_REASON } from "../src/drops/call-off.js"
import { CallOffStory } from "./drill/call-off-story.js"
import { type Beginning, OneOrderDrop, UNITS } from "./drill/one-order-drop.js"
import { seeded } from "./drill/random.js"
import { Shop, Signal, until } from "./support/index.js"
import { GatewayProxy } from "./support/proxy.js"
import { alertsOf, restorePayment, rewindPayment } from "./support/purchases.js"
import { assertAddsUp, ROLES, StaffMember, TEAM } from "./support/staff.js"

// For a longer search, set REFUND_SEED and REFUND_STORIES.
const SEED = Number(process.env.REFUND_SEED ?? 1)
const STORIES = Number(process.env.REFUND_STORIES ?? 8)
const STEPS_BEFORE_MAX = 6
const STEPS_AFTER = 6
const OWNER = "owner@shop.example"

const shop = await Shop.start({ serve: false })
const proxy = await GatewayProxy.start(shop.cluster.url)
const db = new pg.Pool({ connectionString: shop.postgresUrl })
after(async () => {
    proxy.stop()
    await db.end().finally(() => shop.stop())
})
shop.configure({ ...ROLES, owner: { addresses: [OWNER] }, holdfast: { api_url: proxy.url } })
await shop.service.start()
const team = {
    owner: await StaffMember.signIn(shop, OWNER),
    support: await StaffMember.signIn(shop, TEAM.support),
    warehouse: await StaffMember.signIn(shop, TEAM.warehouse),
}

type Step = (drop: OneOrderDrop) => unknown

const ship: Step = drop => drop.act("ship")
const exchange: Step = drop => drop.exchange("42", "43")
const returnAll: Step = drop => drop.act("refund-all", { restock: "on" })
const waive: Step = drop => drop.act("waive")
const callOff: Step = drop => drop.callOff()
const callOffShipped: Step = drop => drop.callOff({ includesShipped: true })
const dispute: Step = ({ payment }) => payment.dispute(2000)
const win: Step = ({ payment }) => payment.closeDispute(payment.disputes.at(-1)!, "won")
const cancel: Step = ({ payment }) => payment.cancelRefund(payment.refunds.at(-1)!)
const rewind: Step = ({ purchase }) => rewindPayment(shop, db, purchase)
const loseCallOff: Step = ({ purchase }) => db.query(
    "DELETE FROM checkout.call_offs WHERE sale_id = (SELECT sale_id FROM checkout.sessions WHERE id = $1)", [purchase.checkout.id])
const restore: Step = ({ purchase }) => restorePayment(shop, db, purchase)

async function play(...steps: Step[]): Promise<OneOrderDrop> {
    const drop = await OneOrderDrop.start(shop, team)
    for (const step of steps) {
        await step(drop)
        await shop.idle()
    }
    return drop
}

async function moneyOf(drop: OneOrderDrop): Promise<{ listed: number, kept: number }> {
    return { listed: await drop.listed(), kept: drop.payment.balance }
}

describe("a call-off", { concurrency: true }, () => {
    test("refunds a dispute that was won after an exchanged order was returned", async () => {
        assert.deepEqual(await moneyOf(await play(exchange, dispute, returnAll, win, callOff)), { listed: 0, kept: 0 })
    })

    test("without shipped orders leaves out one that was shipped after an exchange", async () => {
        const drop = await play(exchange, ship, dispute, returnAll, callOff, win)
        assert.deepEqual(await moneyOf(drop), { listed: 0, kept: 2000 })
    })

    test("restocks the replacement of a shipped unit if it is still in the warehouse", async () => {
        const drop = await play(ship, exchange, callOffShipped)
        assert.deepEqual([await drop.available(), drop.payment.balance], [{ 42: UNITS - 2, 43: UNITS, sandal: UNITS }, 0])
    })

    test("restocks only the unshipped unit of a size, also if another program has reported the shipment", async () => {
        const shipOne: Step = drop => shop.admin.call("shipOrder",
            { path: { order: drop.purchase.order }, body: { lines: [{ sku: drop.sku("42"), quantity: 1 }] } })
        const drop = await play(shipOne, callOffShipped)
        assert.deepEqual([(await drop.available())[42], drop.payment.balance], [UNITS - 1, 0])
    })

    test("does not repeat a waived refund when support changes the size", async () => {
        assert.deepEqual(await moneyOf(await play(ship, callOffShipped, cancel, waive, exchange)), { listed: 0, kept: 12_000 })
    })

    test("that found the order refunded does not pay what support waives afterwards", async () => {
        const drop = await play(dispute, returnAll, callOff, waive, win, callOff)
        assert.deepEqual(await moneyOf(drop), { listed: 2000, kept: 12_000 })
    })

    test("that is repeated after a restore pays nothing that was waived after the first", async () => {
        assert.deepEqual(await moneyOf(await play(returnAll, callOff, cancel, waive, restore, callOff)), { listed: 0, kept: 12_000 })
    })

    test("finds such a waiver even if the payment has not been read since the restore", async () => {
        assert.deepEqual(await moneyOf(await play(callOff, cancel, waive, rewind, callOff)), { listed: 0, kept: 12_000 })
    })

    test("that a restore has lost lists a dispute that was won meanwhile", async () => {
        const drop = await play(dispute, returnAll, callOff, waive, loseCallOff, restore, win, callOff)
        assert.deepEqual(await moneyOf(drop), { listed: 2000, kept: 12_000 })
    })

    test("after a restore refunds what was waived before any call-off", async () => {
        assert.deepEqual(await moneyOf(await play(returnAll, cancel, waive, restore, callOff)), { listed: 0, kept: 0 })
    })

    test("lets support repeat the cancelled refund of an exchanged order", async () => {
        const drop = await play(exchange, callOff, cancel, drop => drop.act("refund-all", { restock: "off" }))
        assert.deepEqual(await moneyOf(drop), { listed: 0, kept: 0 })
    })
})

test("an order cannot be marked as shipped while a call-off restocks its units", async context => {
    const drop = await play()
    const reached = new Signal(), released = new Signal()
    context.after(proxy.hook((when, body) => {
        if (when !== "before" || !body.includes(CALL_OFF_REASON)) return
        reached.fire()
        return released.fired
    }))
    await drop.callOff()
    await reached.fired
    let isAnswered = false
    const shipping = team.warehouse.act(drop.purchase.order, "ship").finally(() => isAnswered = true)
    await until("the warehouse's request to end or to wait", async () =>
        isAnswered || (await db.query("SELECT FROM pg_locks WHERE locktype = 'advisory' AND NOT granted")).rows.length > 0)
    released.fire()
    await shop.idle()
    assert.deepEqual([(await shipping).status, (await drop.available())[42]], [409, UNITS])
})

function beginningOf(number: number): Beginning {
    // Waiting for a deadline is slow, so only longer searches have such orders.
    if (number % 50 === 49) return "expired"
    return number % 12 === 1 ? "pending" : "paid"
}

describe(`random sequences with the seed ${SEED}`, { concurrency: 24 }, () => {
    for (let number = 0; number < STORIES; number++) test(`sequence ${number}`, async () => {
        const random = seeded(SEED, `call-offs ${number}`), beginning = beginningOf(number)
        const drop = await OneOrderDrop.start(shop, team, beginning), story = new CallOffStory(drop, beginning, random)
        const stepsBefore = beginning === "paid" ? Math.ceil(random() * STEPS_BEFORE_MAX) : 0
        await story.check()
        for (let step = 0; step <= stepsBefore + STEPS_AFTER; step++) {
            await (step === stepsBefore ? story.callOff() : story.step())
                .catch((error: unknown) => assert.fail(`${story.log}: ${String(error)}`))
            await story.check()
        }
        if (await drop.listed() > 0) await drop.act("settle")
        const settled = { listed: 0, kept: drop.payment.balance }
        assert.deepEqual(await moneyOf(drop), settled, `${story.log}; settle`)
        await restorePayment(shop, db, drop.purchase)
        assert.deepEqual(await moneyOf(drop), settled, `${story.log}; settle; restore`)
        assert.doesNotMatch(alertsOf(shop, drop.purchase).join(), /more than is recorded/, story.log)
    })
})

test("afterwards the accounting file adds up to the audit", async () => {
    await assertAddsUp(shop, await (await StaffMember.signIn(shop, TEAM.accounting)).download("/staff/accounting.csv"))
})
