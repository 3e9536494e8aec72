/**
 * Makes a draw when its value has appeared, or reminds the owners of it. Every change of a sale requests its job again.
 * holdfast accepts one value for a draw, and only after sealing the entries, so a repeated or concurrent run changes nothing.
 */
import type { Queryable } from "../database.js"
import { ISOLATED, NotYet, Urgent, type Job } from "../jobs.js"
import { queueDrawReminder } from "../mail/draw-reminder.js"
import type { Service } from "../service.js"
import { beaconOf } from "./beacon.js"
import { drawDueAt, drawOverdueAt, findDraw, isPastDrawTime, type Draw } from "./draws.js"
import { canBeEdited, findDrop, type Drop } from "./drops.js"

const SCAN_MS = 15 * 60_000
/** The beacon is first asked this long before the entries end. */
const CLOCK_CHECK_MS = 10_000

/**
 * This keeps the service from choosing winners a second time after holdfast was restored, perhaps with an earlier announcement.
 * A draw without entries chose nobody, and the owner can give it a new time.
 */
async function recordDrawn(db: Queryable, { id }: Drop, { entries }: Draw): Promise<undefined> {
    if (entries > 0) await db.query("UPDATE checkout.automatic_draws SET was_drawn = true WHERE sale_id = $1", [id])
}

/**
 * Returns whether the value is public although entries are open, which lets a buyer enter again until their rank is good.
 * This host's clock may be as slow as holdfast's, so only the beacon can tell.
 */
async function isValueEarly(service: Service, { id, draw_source }: Drop): Promise<boolean> {
    const value = await service.beacon.fetch(beaconOf(draw_source)!.round).catch(() => undefined)
    if (!value) return false
    const { state } = await service.holdfast.call("getDraw", { path: { sale: id }, query: { consistency: "strong" } })
    return state === "open"
}

async function drawNow(service: Service, db: Queryable, drop: Drop, draw: Draw): Promise<Date | undefined> {
    if (draw.state !== "sealed") throw new NotYet("holdfast has not sealed the entries yet.")
    const value = await service.beacon.fetch(beaconOf(drop.draw_source)!.round).catch((cause: unknown) => {
        throw new Urgent(`${ISOLATED} No relay of drand has a valid value`, { cause })
    })
    // The relays can take seconds, and holdfast would also draw a sale that has been paused or closed meanwhile.
    const present = await findDrop(service, drop.id)
    if (!present || present.version !== drop.version || present.phase === "closed") return new Date()
    await service.manager.call("makeDraw", { path: { sale: drop.id }, body: { value } }).catch((cause: unknown) => {
        throw new Urgent("holdfast has not confirmed the draw", { cause })
    })
    service.log.info({ sale: drop.id, value }, "made the draw")
    return recordDrawn(db, drop, draw)
}

export async function makeDraw(service: Service, { key, db }: Job): Promise<Date | undefined> {
    const drop = await findDrop(service, key).catch((cause: unknown) => {
        throw new Urgent("The drop could not be read", { cause })
    })
    const draw = drop && await findDraw(service, drop)
    if (!drop || !draw) return undefined
    if (draw.value) return recordDrawn(db, drop, draw)
    if (draw.state === "open" && draw.isPending && !draw.obstacle) {
        const checkAt = Date.parse(drop.draws_at ?? "") - CLOCK_CHECK_MS
        if (checkAt > Date.now()) return new Date(checkAt)
        if (await isValueEarly(service, drop)) {
            await db.query("UPDATE checkout.automatic_draws SET early_source = $2 WHERE sale_id = $1", [key, drop.draw_source])
            return new Date()
        }
    }
    // A draft keeps its job too, because it may be in the middle of being published.
    if (drop.phase !== "closed" && drawDueAt(drop).getTime() > Date.now()) return drawDueAt(drop)
    if (!draw.isPending || !canBeEdited(drop)) return undefined
    if (draw.obstacle) {
        if (!isPastDrawTime(drop)) return drawOverdueAt(drop)
        await queueDrawReminder(service, db, drop, draw.obstacle)
        return drop.phase === "closed" ? undefined : new Date(Math.max(Date.parse(drop.closes_at), Date.now() + 1000))
    }
    return drawNow(service, db, drop, draw).catch(async (error: unknown) => {
        if (isPastDrawTime(drop)) await queueDrawReminder(service, db, drop, undefined)
        throw error
    })
}

/** Finds the draws that no event announces: those from before an upgrade, and those that a restore has brought back. */
export async function scanForDraws({ sales, jobs }: Service, { db }: Job): Promise<Date> {
    for await (const sale of sales.list()) {
        if (sale.allocation !== "draw" || sale.draft || !canBeEdited(sale)) continue
        await jobs.request(db, "make-draw", sale.id)
        await jobs.request(db, "entries", sale.id)
    }
    return new Date(Date.now() + SCAN_MS)
}
