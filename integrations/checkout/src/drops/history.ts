/** Reads the record of the changes that were made to drops. */
import type { Queryable } from "../database.js"
import type { Action } from "../staff/history.js"

export interface Change extends Action {
    id: string
    sale_id: string | null
    /** False while it is being made, and if it was interrupted. */
    confirmed: boolean
}

const SHOWN_MAX = 100

export async function findChange(db: Queryable, id: string): Promise<Change | undefined> {
    return (await db.query<Change>("SELECT * FROM checkout.actions WHERE id = $1", [id])).rows[0]
}

/** Newest first. */
export async function changesOf(db: Queryable, sale: string): Promise<Change[]> {
    const query = "SELECT * FROM checkout.actions WHERE sale_id = $1 ORDER BY done_at DESC LIMIT $2"
    return (await db.query<Change>(query, [sale, SHOWN_MAX])).rows
}

/** The attempts to create or edit a drop, newest first. */
export async function savesOf(db: Queryable, sale: string): Promise<Change[]> {
    const query = "SELECT * FROM checkout.actions WHERE sale_id = $1 AND description ~ '^(Created|Edited) ' ORDER BY done_at DESC"
    return (await db.query<Change>(query, [sale])).rows
}
