/** A hold tells the warehouse not to ship an order. It lasts until its causes have ended, or until staff release it. */
import type { Queryable } from "../database.js"

export interface Hold {
    /** Identifies a refund or a dispute in one state. A cause that staff have released never holds the order again. */
    cause: string
    reason: string
}

/** The cause and reason of the hold that every refused late payment gets, in case the shop accepts it during its refund. */
export const LATE_REFUND = "its late payment may be refunded: check at Stripe"

/** Replaces the session's causes. It is one statement, so that it cannot undo a concurrent release. */
export async function setHolds(db: Queryable, sessionId: string, holds: Hold[]): Promise<void> {
    await db.query(`
        UPDATE checkout.sessions SET hold_causes = $2, hold = (
            SELECT string_agg(text, '; ' ORDER BY text) FROM (
                SELECT reason || CASE WHEN count(*) > 1 THEN ' (' || count(*) || ' times)' ELSE '' END AS text
                FROM unnest($2::text[], $3::text[]) AS given (cause, reason)
                WHERE cause <> ALL (released_causes) GROUP BY reason) AS reasons)
        WHERE id = $1`, [sessionId, holds.map(hold => hold.cause), holds.map(hold => hold.reason)])
}

/** Returns false and releases nothing if the hold is no longer the one that the staff member has seen. */
export async function releaseHold(db: Queryable, sessionId: string, seenReason: string): Promise<boolean> {
    const { rowCount } = await db.query(`
        UPDATE checkout.sessions SET hold = NULL, released_causes = released_causes || hold_causes
        WHERE id = $1 AND hold = $2`, [sessionId, seenReason])
    return rowCount === 1
}
