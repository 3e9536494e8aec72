// Draws that make themselves, and what the owner learns when one does not.
import assert from "node:assert/strict"
import { after, afterEach, test } from "node:test"
import { beaconOf, drawSourceFor } from "../../src/drops/beacon.js"
import { signRound } from "../support/beacon.js"
import { reservePort, Service, Shop, STAFF, until } from "../support/index.js"
import { DROP, idOf, mistakesOf, NEW_DROP, OWNER, ownerSteps, pathOf } from "../support/owner.js"
import { StaffMember } from "../support/staff.js"

const RAFFLE = { allocation: "draw", draws_at: "2099-06-01T18:00" }
const SETTINGS = { owner: { addresses: [OWNER] } }
/** Minutes since the end of entries. */
const DUE = 2, OVERDUE = 10

const shop = await Shop.start({ config: SETTINGS }), { beacon } = shop
after(() => shop.stop())
afterEach(() => void (beacon.fault = undefined))
const owner = await StaffMember.signIn(shop, OWNER)
const { fill, press, publish } = ownerSteps(() => owner)

const ago = (minutes: number) => new Date(Date.now() - minutes * 60_000).toISOString()
const drawOf = (sale: string) => shop.admin.call("getDraw", { path: { sale }, query: { consistency: "strong" } })
const roundOf = async (sale: string) => signRound(beaconOf((await drawOf(sale)).source)!.round)
const pageOf = async (sale: string) => (await owner.open(pathOf(sale))).text
const remindersOf = (sale: string) => shop.mail.to(OWNER, "draw-reminder").filter(mail => mail.text.includes(pathOf(sale)))
const reminderOf = (sale: string) => until("the reminder", () => remindersOf(sale)[0]?.text)

async function listedStatusOf(sale: string): Promise<string | undefined> {
    const item = (await owner.open("/staff/drops")).markup.split("<li").find(item => item.includes(`${pathOf(sale)}"`))
    return /<mark[^>]*>([^<]*)/.exec(item ?? "")?.[1]
}

/** Returns the address of a new entrant. */
async function enter(sale: string): Promise<string> {
    const { holdfast, email } = await shop.signIn(sale), { offers } = await holdfast.call("getSale", { path: { sale } })
    await holdfast.call("enterLine", { path: { sale }, body: { sku: offers[0]!.sku, quantity: 1 } })
    return email
}

/** Moves the end of entries and the announced round into the past. */
async function endEntries(sale: string, minutes: number, draw_source = drawSourceFor(ago(minutes))): Promise<void> {
    await shop.admin.call("patchSale", { path: { sale }, body: { draws_at: ago(minutes), draw_source } })
    await until("the seal", async () => (await drawOf(sale)).seal)
}

async function assertDrawn(sale: string): Promise<void> {
    assert.equal(await until("the draw", async () => (await drawOf(sale)).value), (await roundOf(sale)).randomness)
}

async function assertNotDrawn(sale: string): Promise<void> {
    await shop.idle()
    assert.equal((await drawOf(sale)).value, undefined)
}

test("the job follows the edited times, and draws with the announced round", async () => {
    assert.deepEqual(mistakesOf(await fill(NEW_DROP, { ...DROP, ...RAFFLE, closes_at: "2099-06-01T18:01" })), ["closes_at"])
    const sale = await publish()
    for (const draws_at of ["2099-05-01T18:00", RAFFLE.draws_at]) await fill(`${pathOf(sale)}/edit`, { ...RAFFLE, draws_at })
    const winner = await enter(sale)
    await assertNotDrawn(sale)
    const [job] = await shop.query("SELECT due_at FROM checkout.jobs WHERE queue = 'make-draw' AND key = $1", sale)
    assert.ok(Math.abs(Number(job!.due_at) - Date.parse((await drawOf(sale)).draws_at)) < 60_000)
    assert.match(await pageOf(sale), /made automatically on 1 Jun 2099, 18:01/)
    await endEntries(sale, DUE)
    await assertDrawn(sale)
    await shop.mail.waitFor(winner, "turn")
    assert.deepEqual([new Set(beacon.requests).size, remindersOf(sale)], [1, []])
})

test("a lying beacon delays the draw, and the owner gets one mail", async () => {
    const sale = await publish(RAFFLE), earlier = beacon.requests.length
    beacon.fault = async (response, round) => response.end(JSON.stringify(await signRound(round, Buffer.alloc(32, 9))))
    await endEntries(sale, OVERDUE)
    assert.match(await reminderOf(sale), /keeps trying/)
    await until("two retries", () => beacon.requests.length >= earlier + 3)
    assert.equal(await listedStatusOf(sale), "draw overdue")
    assert.match(await pageOf(sale), /draw overdue.*keeps trying.*Paste it here/)
    beacon.fault = undefined
    await assertDrawn(sale)
    await shop.idle()
    assert.deepEqual([remindersOf(sale).length, await listedStatusOf(sale)], [1, "open"])
})

test("while the beacon is down, only its signed round can be pasted", async () => {
    const sale = await publish(RAFFLE)
    beacon.fault = response => response.destroy()
    await endEntries(sale, DUE)
    const round = await roundOf(sale), randomness = "0".repeat(64)
    for (const value of [`round ${round.round} randomness ${randomness}`, JSON.stringify({ ...round, randomness })]) {
        assert.deepEqual(mistakesOf(await press(sale, "draw", { value })), ["value"])
    }
    await press(sale, "draw", { value: JSON.stringify(round, undefined, 2) })
    await assertDrawn(sale)
    await shop.idle()
    assert.deepEqual(remindersOf(sale), [])
})

test("a pause stops a draw whose value is on its way, until the drop is resumed", async () => {
    const sale = await publish(RAFFLE)
    beacon.fault = async (response, round) => {
        await shop.admin.call("pauseSale", { path: { sale } })
        await beacon.respond(response, round)
    }
    await endEntries(sale, OVERDUE)
    assert.match(await reminderOf(sale), /is paused/)
    await assertNotDrawn(sale)
    beacon.fault = undefined
    await press(sale, "resume")
    await assertDrawn(sale)
})

test("a drop that was unpublished or called off is neither drawn nor overdue", async () => {
    const withdrawn = await publish(RAFFLE), calledOff = await publish(RAFFLE)
    await press(withdrawn, "withdraw")
    await endEntries(withdrawn, OVERDUE)
    await enter(calledOff)
    await press(calledOff, "pause")
    await endEntries(calledOff, DUE)
    await press(calledOff, "call-off", { confirmation: DROP.title })
    for (const [sale, status] of [[withdrawn, "draft"], [calledOff, "called off"]] as const) {
        await assertNotDrawn(sale)
        assert.deepEqual([await listedStatusOf(sale), remindersOf(sale)], [status, []])
    }
})

test("a value that appeared before the entries ended never draws", async () => {
    const sale = await publish(RAFFLE)
    await endEntries(sale, DUE, drawSourceFor(ago(OVERDUE)))
    assert.match(await reminderOf(sale), /would not be fair/)
    const form = { ...(await owner.open(pathOf(sale))).form("pause"), action: "draw", value: JSON.stringify(await roundOf(sale)) }
    assert.equal((await owner.open(pathOf(sale), form)).status, 409)
    await assertNotDrawn(sale)
})

test("a drop that closed without its draw says so, and can be continued or called off", async () => {
    const continued = await publish(RAFFLE), calledOff = await publish(RAFFLE)
    const winner = await enter(continued), entrant = await enter(calledOff)
    beacon.fault = response => response.writeHead(425).end()
    for (const sale of [continued, calledOff]) {
        await endEntries(sale, DUE)
        await shop.letClose(sale)
    }
    beacon.fault = undefined
    assert.match(await reminderOf(calledOff), /not made before the drop closed/)
    await assertNotDrawn(continued)
    assert.equal(await listedStatusOf(calledOff), "not drawn")
    await press(calledOff, "call-off", { confirmation: DROP.title })
    await shop.mail.waitFor(entrant, "called-off")
    await reminderOf(continued)
    beacon.fault = response => response.writeHead(425).end()
    await fill(`${pathOf(continued)}/edit`, { closes_at: DROP.closes_at })
    await shop.letClose(continued)
    await until("a reminder of the second closing", () => remindersOf(continued).length === 2)
    beacon.fault = undefined
    await fill(`${pathOf(continued)}/edit`, { closes_at: DROP.closes_at })
    await shop.mail.waitFor(winner, "turn")
})

test("a rehearsal draws itself, but not a second time after holdfast has lost the draw", async () => {
    const { text } = await press(idOf(await fill(NEW_DROP, { ...DROP, ...RAFFLE })), "rehearse")
    assert.match(text, /made automatically/)
    const sale = /rehearsal-\w+/.exec(text)![0], path = { sale }
    await enter(sale)
    await endEntries(sale, OVERDUE)
    await assertDrawn(sale)
    await shop.idle()
    // Like a restore, this takes the sale back to the time before its draw.
    await shop.cluster.ctl("sale", "clear", sale, "--confirm", sale)
    await shop.admin.call("resumeSale", { path })
    await until("the reminder", () => remindersOf(sale).some(mail => mail.text.includes("already made")))
    await assertNotDrawn(sale)
})

test("a second instance finishes the draw of one that is killed", async t => {
    const sale = await publish(RAFFLE), winner = await enter(sale), earlier = beacon.requests.length
    beacon.fault = () => undefined
    await endEntries(sale, DUE)
    await until("the request", () => beacon.requests.length > earlier)
    const file = `${shop.dir}/second.toml`, second = new Service(file), address = async () => `127.0.0.1:${await reservePort()}`
    shop.configure({ ...SETTINGS, listen: await address(), listen_private: await address() }, file)
    t.after(() => second.stop())
    await second.start()
    shop.mail.ignoreCopies = true
    await shop.service.kill()
    beacon.fault = undefined
    await assertDrawn(sale)
    await shop.service.start()
    await shop.mail.waitFor(winner, "turn")
})

test("a sale that was published elsewhere or earlier gets only the reminder", async () => {
    const create = () => shop.createSale({ allocation: "draw", draws_at: ago(-60), draw_source: "dice" })
    const byBeacon = await create(), byDice = await create()
    await endEntries(byBeacon, OVERDUE)
    await endEntries(byDice, OVERDUE, "dice")
    for (const [sale, status] of [[byBeacon, "draw overdue"], [byDice, "awaits draw"]] as const) {
        assert.match(await reminderOf(sale), /not automatic/)
        await assertNotDrawn(sale)
        assert.equal(await listedStatusOf(sale), status)
    }
    await press(byDice, "draw", { value: "6 1 4" })
    assert.equal((await drawOf(byDice)).value, "6 1 4")
    await shop.idle()

    // After an upgrade, there is neither a job nor an event. A shop without owners is told to use holdfastctl.
    await shop.service.stop()
    await shop.query("DELETE FROM checkout.jobs WHERE queue IN ('make-draw', 'draw-scan')")
    shop.configure()
    await shop.service.start()
    await until("the reminder", () => shop.mail.to(STAFF, "draw-reminder").some(mail => mail.text.includes(`draw ${byBeacon} `)))
    await assertNotDrawn(byBeacon)
})
