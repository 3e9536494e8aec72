/**
 * The record of what owners change. Their page is reachable from the internet, so the staff get a mail about each change.
 * The entry and its mail are stored first, so that a crash cannot leave a change without them.
 */
import { randomUUID } from "node:crypto"
import { HoldfastError } from "@holdfast/client"
import { serialized } from "../database.js"
import type { Change } from "../drops/history.js"
import { withoutAddresses } from "../errors.js"
import { queueMail } from "../mail/queue.js"
import { Refusal } from "../staff/input.js"
import type { Visit } from "../staff/layout.js"

const REFUSALS: Record<string, string> = {
    CAPACITY: "holdfast is full. Your administrator can see with holdfastctl status which limit to raise.",
    DRAWN: "The draw has already been made.",
    INSUFFICIENT_STOCK: "Not that many units are left.",
    NOT_DRAWN: "The draw is still accepting entries.",
    SALE_CLOSED: "The drop has ended.",
    SALE_IN_USE: "People have already entered, so the kind of drop is fixed. So is the end of entries, once it has passed.",
    STALE_VERSION: "Somebody else has just changed the drop. Check it, and try again.",
    UNSUPPORTED: "This needs a newer version of holdfast. Ask your administrator to run holdfastctl status.",
}

/** Returns nothing if a retry may succeed, or the outcome is unknown. */
function refusalOf(error: unknown): Refusal | undefined {
    if (error instanceof Refusal) return error
    if (!(error instanceof HoldfastError) || error.status >= 429 && !(error.code in REFUSALS)) return undefined
    return new Refusal(REFUSALS[error.code] ?? `holdfast refused the change: ${error.problem.detail ?? error.code}`, 409)
}

/** `work` must be repeatable, and `description` must have no personal data. */
export async function makeChange<T>({ service, staff }: Visit, change: Pick<Change, "id" | "sale_id" | "description">,
                                    work: () => Promise<T>): Promise<T> {
    const { id, sale_id, description } = change
    const isFirstAttempt = await serialized(service.db, `change ${id}`, async db => {
        const { rowCount } = await db.query(`
            INSERT INTO checkout.actions (id, staff, sale_id, description, confirmed) VALUES ($1, $2, $3, $4, false)
            ON CONFLICT DO NOTHING`, [id, staff.email, sale_id, description])
        if (rowCount) await queueMail(service, db, { kind: "change", change: id, occasion: randomUUID() })
        return rowCount === 1
    })
    const result = await work().catch(async (error: unknown) => {
        const refusal = refusalOf(error)
        if (refusal && isFirstAttempt) await service.db.query("DELETE FROM checkout.actions WHERE id = $1", [id])
        throw refusal ?? error
    })
    await service.db.query("UPDATE checkout.actions SET confirmed = true WHERE id = $1", [id])
    service.jobs.wake("mail")
    return result
}

let previous: Promise<unknown> = Promise.resolve()

/**
 * Handles one submitted form at a time, so that a second press finds the result of the first. Every failure is returned as a
 * refusal, so that the caller can show the form again with what was typed.
 */
export function submit({ service }: Visit, handle: () => Promise<void>): Promise<Refusal | undefined> {
    const result = previous.then(handle).then(() => undefined, (error: unknown) => {
        if (error instanceof Refusal) return error
        service.log.error({ route: "/staff/drops" }, withoutAddresses(error))
        return new Refusal("The change was interrupted. Submit this form again: nothing is done twice.", 503)
    })
    previous = result
    return result
}
