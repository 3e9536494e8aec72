// The draw job with wrong clocks and after a restore. It runs in this process, so that the test decides the time.
import assert from "node:assert/strict"
import { after, afterEach, mock, test } from "node:test"
import { readConfig } from "../../src/config.js"
import { drawSourceFor } from "../../src/drops/beacon.js"
import { makeDraw } from "../../src/drops/draw-job.js"
import { scheduleDraw } from "../../src/drops/draws.js"
import { NotYet } from "../../src/jobs.js"
import { compose } from "../../src/mail/compose.js"
import type { Mail } from "../../src/mail/queue.js"
import { Service } from "../../src/service.js"
import { signRound } from "../support/beacon.js"
import { Shop, until } from "../support/index.js"
import { OWNER } from "../support/owner.js"

const shop = await Shop.start({ config: { owner: { addresses: [OWNER] } } }), { admin, beacon } = shop
const service = new Service(readConfig(shop.configFile)), { db } = service
after(async () => {
    await db.end()
    await shop.stop()
})
afterEach(() => void (beacon.fault = undefined))
await shop.service.kill()

const start = Date.now()
const minute = (count: number) => new Date(start + count * 60_000)
const endingAt = (time: Date) => ({ draws_at: time.toISOString(), draw_source: drawSourceFor(time.toISOString()) })
const drawOf = (sale: string) => admin.call("getDraw", { path: { sale }, query: { consistency: "strong" } })

/** Its entries end at minute 60. */
async function publish(rehearsal = false): Promise<string> {
    const sale = await shop.createSale({ allocation: "draw", rehearsal, ...endingAt(minute(60)) })
    await scheduleDraw(service, sale)
    return sale
}

/** The service and the beacon see `time`, and holdfast keeps the real one. */
async function runAt(time: Date, key: string): Promise<Date | undefined> {
    const now = mock.method(Date, "now", () => time.getTime())
    return makeDraw(service, { key, data: {}, db, isBackground: false, failingSince: null }).finally(() => now.mock.restore())
}

async function endEntriesAt(time: Date, sale: string, changes = {}): Promise<void> {
    await admin.call("patchSale", { path: { sale }, body: { ...endingAt(time), ...changes } })
    await until("the seal", async () => (await drawOf(sale)).seal)
}

async function assertOnlyReminds(sale: string, advice: RegExp): Promise<void> {
    await runAt(minute(70), sale)
    assert.equal((await drawOf(sale)).value, undefined)
    const [job] = await shop.query("SELECT data FROM checkout.jobs WHERE queue = 'mail' AND data->>'sale' = $1", sale)
    assert.match(JSON.stringify(await compose(service, db, job!.data as Mail)), advice)
}

test("if holdfast's clock is slow, the owner decides", async () => {
    const sale = await publish()
    await runAt(minute(62), sale)
    await shop.endEntries(sale)
    await assertOnlyReminds(sale, /public while entries were still open/)
})

test("the beacon reveals a slow clock that the service shares", async () => {
    const sale = await publish(), next = (await runAt(minute(0), sale))!
    assert.ok(next > minute(59) && next < minute(60))
    beacon.fault = async (response, round) => response.end(JSON.stringify(await signRound(round)))
    await runAt(next, sale)
    await shop.endEntries(sale)
    await assertOnlyReminds(sale, /public while entries were still open/)
})

test("neither a fast clock nor a relay that invents an early value stops the draw", async () => {
    const sale = await publish()
    beacon.fault = (response, round) => response.end(JSON.stringify({ round, randomness: "0".repeat(64) }))
    assert.ok((await runAt(minute(59.9), sale))! >= minute(61))
    await assert.rejects(runAt(minute(62), sale), NotYet)
    beacon.fault = undefined
    await shop.endEntries(sale)
    await runAt(minute(62), sale)
    assert.ok((await drawOf(sale)).value)
})

test("winners are chosen once, even if a restore brings back an earlier announcement", async () => {
    const sale = await publish(true), path = { sale }
    // A draw without entries does not count.
    await endEntriesAt(minute(-30), sale)
    await runAt(minute(0), sale)
    await admin.call("patchSale", { path, body: endingAt(minute(60)) })
    await admin.call("enterLine", { path, body: { user_id: "ada", sku: `${sale}-42`, quantity: 1 } })
    await endEntriesAt(minute(-10), sale)
    await runAt(minute(0), sale)
    assert.ok((await drawOf(sale)).value)
    // Like a restore, this takes the sale back to the time before its draw.
    await shop.cluster.ctl("sale", "clear", sale, "--confirm", sale)
    await admin.call("resumeSale", { path })
    await endEntriesAt(minute(-20), sale)
    await assertOnlyReminds(sale, /already made/)
    await shop.query("DELETE FROM checkout.jobs WHERE queue = 'mail' AND data->>'sale' = $1", sale)
    service.config.owner.addresses = []
    await assertOnlyReminds(sale, /already made.*holdfastctl sale draw/)
})

test("a shop without owners is not told to draw with a value that entrants knew", async () => {
    const sale = await publish()
    service.config.owner.addresses = []
    await endEntriesAt(minute(-10), sale, { draw_source: endingAt(minute(-20)).draw_source })
    await assertOnlyReminds(sale, /no fair draw/)
})
