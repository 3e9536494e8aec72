/** Who did what. An entry outlives the erasure of a buyer, so its description must have no personal data. */
import { randomUUID } from "node:crypto"
import type { Queryable } from "../database.js"
import type { Staff } from "./access.js"

export interface Action {
    done_at: Date
    staff: string
    description: string
}

/** `order` is the order that has the payment. Returns false if an action with this `id` was recorded before. */
export async function recordAction(db: Queryable, staff: Staff, order: string | null, description: string,
                                   id: string = randomUUID()): Promise<boolean> {
    const { rowCount } = await db.query(`
        INSERT INTO checkout.actions (id, staff, order_id, description) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING`,
    [id, staff.email, order, description])
    return rowCount === 1
}

export async function descriptionOf(db: Queryable, id: string): Promise<string | undefined> {
    return (await db.query<Action>("SELECT description FROM checkout.actions WHERE id = $1", [id])).rows[0]?.description
}

export async function setDescription(db: Queryable, id: string, description: string): Promise<void> {
    await db.query("UPDATE checkout.actions SET description = $2 WHERE id = $1", [id, description])
}

export async function historyOf(db: Queryable, order: string): Promise<Action[]> {
    const query = "SELECT done_at, staff, description FROM checkout.actions WHERE order_id = $1 ORDER BY done_at"
    return (await db.query<Action>(query, [order])).rows
}
