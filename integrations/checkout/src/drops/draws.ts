/** The state of a drop's draw, on which its job, its reminder and the owner's pages agree. */
import type { Schemas } from "@holdfast/client"
import type { Queryable } from "../database.js"
import { unlessMissing } from "../errors.js"
import type { Service } from "../service.js"
import { beaconOf } from "./beacon.js"
import { findCallOff } from "./call-off.js"
import { canBeEdited } from "./drops.js"

type Sale = Schemas["Sale"]

/** A draw that is this late is overdue. A drop must also stay open for this long after its entries end. */
export const DRAW_MINUTES = 5

/** Why the service does not make a draw, and what the owner can do. */
export const OBSTACLES = {
    closed: "The draw was not made before the drop closed, so nobody has won. For a day after the closing time, you can continue "
        + "with a later one, or call the drop off to tell those who entered.",
    predictable: "The announced random value appears before the entries end, so the draw would not be fair. Change the end of "
        + "entries under \"Edit the drop\", which announces a new value. If that time has passed, call the drop off.",
    lost: "This draw was already made, but holdfast has lost it, for example in a restore from a backup. Winners may have paid. "
        + "Have your administrator check their orders, and the value that was used, before you make the draw again.",
    early: "The random value was public while entries were still open, because holdfast's clock was slow or it was restored from "
        + "a backup. People who entered last may have known the value. Ask your administrator, and then make the draw by hand or "
        + "call the drop off.",
    manual: "This draw is not automatic. Make it on the drop's page once its random value is public, and before the drop closes.",
    paused: "The drop is paused, so its draw waits. Resume the drop before it closes.",
}
export type Obstacle = keyof typeof OBSTACLES

export const DELAY_ADVICE = "The service could not make the draw yet, and keeps trying until the drop closes. Its log tells your "
    + "administrator why. If it cannot get the public random value, you can paste that value under \"Draw by hand\"."

export interface Draw extends Pick<Schemas["Draw"], "state" | "value"> {
    entries: number
    /** It is published, and neither made nor called off. A closed drop also needs entries for this. */
    isPending: boolean
    /** It has a meaning only while the draw is pending. */
    obstacle: Obstacle | undefined
}

/** When the value appears. For a source that was not chosen here, only the end of entries is known. */
export function drawDueAt({ draws_at = "", draw_source }: Sale): Date {
    return beaconOf(draw_source)?.appearsAt ?? new Date(draws_at)
}

export function drawOverdueAt(sale: Sale): Date {
    return new Date(drawDueAt(sale).getTime() + DRAW_MINUTES * 60_000)
}

export function isPastDrawTime(sale: Sale): boolean {
    return sale.phase === "closed" || drawOverdueAt(sale).getTime() <= Date.now()
}

/** holdfastctl can postpone the end of entries without announcing a later round. */
export function isPredictable({ draws_at = "", draw_source }: Sale): boolean {
    const beacon = beaconOf(draw_source)
    return beacon !== undefined && beacon.appearsAt.getTime() <= Date.parse(draws_at)
}

async function obstacleOf(db: Queryable, sale: Sale): Promise<Obstacle | undefined> {
    if (sale.phase === "closed") return "closed"
    if (isPredictable(sale)) return "predictable"
    const { rows: [automatic] } = await db.query<{ was_drawn: boolean, early_source: string | null }>(
        "SELECT was_drawn, early_source FROM checkout.automatic_draws WHERE sale_id = $1", [sale.id])
    if (!automatic || !beaconOf(sale.draw_source)) return "manual"
    if (automatic.was_drawn) return "lost"
    if (automatic.early_source === sale.draw_source) return "early"
    return sale.phase === "paused" ? "paused" : undefined
}

/** Returns nothing for another kind of drop. */
export async function findDraw({ holdfast, db }: Service, sale: Sale): Promise<Draw | undefined> {
    if (sale.allocation !== "draw") return undefined
    // In the other order, a draw that is just being made could look lost.
    const obstacle = await obstacleOf(db, sale)
    const draw = await unlessMissing(holdfast.call("getDraw", { path: { sale: sale.id }, query: { consistency: "strong" } }))
    if (!draw) return undefined
    const { state, value, entries = sale.waiting ?? 0 } = draw
    const concernsNobody = sale.draft || sale.phase === "closed" && (entries === 0 || sale.rehearsal)
    const isPending = !value && !concernsNobody && !await findCallOff(db, sale.id)
    return { state, value, entries, isPending, obstacle }
}

/** The status of a drop whose draw needs attention. It costs a request only for a late draw that is recent or has no orders. */
export async function drawStatusOf(service: Service, sale: Sale): Promise<string | undefined> {
    if (sale.draft || !isPastDrawTime(sale) || sale.orders_placed && !canBeEdited(sale)) return undefined
    if (!(await findDraw(service, sale))?.isPending) return undefined
    if (sale.phase === "closed") return "not drawn"
    return beaconOf(sale.draw_source) ? "draw overdue" : "awaits draw"
}

/** Call it before publishing, so that a crash cannot leave a draw without its job. Any kind of drop can become a draw later. */
export async function scheduleDraw({ db, jobs }: Service, sale: string): Promise<void> {
    await db.query("INSERT INTO checkout.automatic_draws (sale_id) VALUES ($1) ON CONFLICT DO NOTHING", [sale])
    await jobs.request(db, "make-draw", sale)
}
