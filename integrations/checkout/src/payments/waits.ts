/** The table of the buyers who have pressed Pay and need a new Checkout Session. An order's row has its latest wait. */
import type { Schemas } from "@holdfast/client"
import { serialized, type Queryable } from "../database.js"
import type { Service } from "../service.js"

/**
 * A buyer who changes an order gets a new one, which can inherit the extended deadline. Without a limit for each buyer and
 * sale, repeating that would hold the units forever. The waits of orders that were paid do not count.
 */
const CREDITED_WAITS_MAX = 3

export interface Wait {
    order_id: string
    sale_id: string
    /** A wait is refused if a setting prevents the session, until the buyer has seen the error. */
    state: "waiting" | "refused" | "ended"
    /** Counts the order's waits from 1. */
    number: number
    since: Date
    /** The order's deadline when the wait began. */
    pay_by: Date
    /** Whether the wait extends the deadline. */
    credited: boolean
}

export async function findWait(db: Queryable, order: string): Promise<Wait | undefined> {
    return (await db.query<Wait>("SELECT * FROM checkout.waits WHERE order_id = $1", [order])).rows[0]
}

/** Begins the wait that follows `previous`, unless another request has done so. `guardAt` is for the deadline job. */
export async function beginWait(service: Service, order: Schemas["Order"], previous: Wait | undefined, since: Date,
                                guardAt: Date): Promise<void> {
    const { order_id, sale_id, user_id, pay_by } = order
    await serialized(service.db, `waits ${user_id}`, async db => {
        const { rowCount } = await db.query(`
            INSERT INTO checkout.waits (order_id, sale_id, user_id, state, number, since, pay_by, credited)
            SELECT $1, $2, $3, 'waiting', $4, $5, $6, coalesce(sum(number), 0) < $7 FROM checkout.waits AS earlier
            WHERE sale_id = $2 AND user_id = $3
                AND NOT EXISTS (SELECT FROM checkout.sessions WHERE order_id = earlier.order_id AND state = 'paid')
            ON CONFLICT (order_id) DO UPDATE SET (state, number, since, pay_by, credited)
                = (excluded.state, excluded.number, excluded.since, excluded.pay_by, excluded.credited)
            WHERE waits.number < excluded.number`,
        [order_id, sale_id, user_id, (previous?.number ?? 0) + 1, since, pay_by, CREDITED_WAITS_MAX])
        if (!rowCount) return
        await service.jobs.request(db, "session", order_id)
        await service.jobs.request(db, "deadline", order_id, { at: guardAt })
    })
    service.jobs.wake("session")
    service.jobs.wake("deadline")
}

export async function endWait(db: Queryable, wait: Wait, state: "refused" | "ended"): Promise<void> {
    await db.query("UPDATE checkout.waits SET state = $3 WHERE order_id = $1 AND number = $2", [wait.order_id, wait.number, state])
}

export async function countAhead(db: Queryable, order: string): Promise<number> {
    const { rows } = await db.query<{ ahead: number }>(`
        SELECT count(*)::int AS ahead FROM checkout.waits
        WHERE state = 'waiting' AND since < (SELECT since FROM checkout.waits WHERE order_id = $1)`, [order])
    return rows[0]!.ahead
}
