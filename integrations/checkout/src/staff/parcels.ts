/** The parcels in which orders were shipped. */
import type { Queryable } from "../database.js"

/** Either text can be empty. */
export interface Parcel {
    tracking: string
    carrier: string
}

export async function findParcel(db: Queryable, id: string): Promise<Parcel | undefined> {
    return (await db.query<Parcel>("SELECT tracking, carrier FROM checkout.parcels WHERE id = $1", [id])).rows[0]
}
