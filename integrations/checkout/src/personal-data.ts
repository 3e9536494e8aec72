/** Shows and erases what is stored about a mailbox, under all spellings of its address. */
import type { Queryable } from "./database.js"

const inMailbox = (column: string) => `checkout.mailbox_of(${column}) = checkout.mailbox_of($1)`
const OF_PERSON = `user_id IN (SELECT user_id FROM checkout.buyers WHERE ${inMailbox("email")})`

/** A mailbox has several buyers only if they date from a release that told its spellings apart. */
const RECORDS = {
    buyers: `
        SELECT user_id, email, first_email, language, created_at AS first_sign_in_at FROM checkout.buyers
        WHERE ${inMailbox("email")} ORDER BY email <> $1, created_at`,
    checkouts: `
        SELECT order_id, sale_id, payment_intent AS payment_id, state,
               (SELECT address FROM checkout.addresses WHERE session_id = sessions.id)
        FROM checkout.sessions WHERE ${OF_PERSON} ORDER BY created_at`,
    sign_in_links: `SELECT created_at AS at, client, email FROM checkout.links WHERE ${inMailbox("email")}`,
    payment_waits: `SELECT order_id, since FROM checkout.waits WHERE ${OF_PERSON}`,
    entered_addresses: `SELECT order_id, address FROM checkout.addresses WHERE session_id IS NULL AND ${OF_PERSON}`,
    parcels: `SELECT order_id, carrier, tracking FROM checkout.parcels WHERE ${OF_PERSON}`,
    staff_actions: `SELECT done_at, order_id, description FROM checkout.actions WHERE ${inMailbox("staff")} ORDER BY done_at`,
}

/** Returns nothing if the mailbox is unknown. The top level describes the buyer as whom `email` signs in. */
export async function storedAbout(db: Queryable, email: string): Promise<object | undefined> {
    const found: Record<string, Record<string, unknown>[]> = {}
    for (const [name, statement] of Object.entries(RECORDS)) {
        found[name] = (await db.query<Record<string, unknown>>(statement, [email])).rows
    }
    if (Object.values(found).every(rows => rows.length === 0)) return undefined
    const { user_id = null, language = null, first_sign_in_at = null } = found.buyers?.[0] ?? {}
    return { email, user_id, language, first_sign_in_at, ...found }
}

/**
 * Deletes the links and the buyers, with all rows that reference them. Overwrites the labels of extras, which are free text,
 * and the author of actions on the staff page. Returns the user IDs, or nothing if the mailbox is unknown.
 */
export async function erase(db: Queryable, email: string): Promise<string[] | undefined> {
    const { rows: [row] } = await db.query<{ ids: string[], found: boolean }>(`
        WITH links AS (DELETE FROM checkout.links WHERE ${inMailbox("email")} RETURNING id),
             buyers AS (DELETE FROM checkout.buyers WHERE ${inMailbox("email")} RETURNING user_id),
             actions AS (UPDATE checkout.actions SET staff = 'erased' WHERE ${inMailbox("staff")} RETURNING id),
             labels AS (
                UPDATE checkout.sessions SET terms = jsonb_set(terms, '{extras}',
                    (SELECT jsonb_agg(extra || '{"label": "erased"}') FROM jsonb_array_elements(terms->'extras') AS extra))
                WHERE user_id IN (TABLE buyers) AND terms->'extras' <> '[]')
        SELECT ARRAY(TABLE buyers) AS ids, EXISTS (TABLE buyers) OR EXISTS (TABLE links) OR EXISTS (TABLE actions) AS found`,
    [email])
    return row?.found ? row.ids : undefined
}
