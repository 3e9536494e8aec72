/** Buyers, the mailed links with which they sign in, and the erasure of both. holdfast knows a buyer only by a random ID. */
import { createHmac, randomBytes, timingSafeEqual } from "node:crypto"
import { mailboxOf } from "./address.js"
import { lockUntilCommit, serialized, type Queryable } from "./database.js"
import { queueMail } from "./mail/queue.js"
import type { Service } from "./service.js"
import type { Language } from "./words/index.js"

export interface Buyer {
    user_id: string
    email: string
    language: Language
}

export interface Link {
    id: string
    email: string
    /** Null for the warehouse. */
    sale_id: string | null
    language: Language
}

export const LINK_MINUTES = 60
const MAILS_PER_ADDRESS = 5

type Purpose = "link" | "cookie" | "form" | "order"

function signature(secret: string, purpose: string, text: string): string {
    return createHmac("sha256", secret).update(`holdfast-checkout ${purpose} ${text}`).digest("base64url").slice(0, 32)
}

/** Links and cookies are signed, so a copy of the database signs nobody in. */
export function seal(service: Service, purpose: Purpose, text: string): string {
    return `${text}.${signature(service.config.holdfast.user_secret_file.newest, purpose, text)}`
}

export function unseal(service: Service, purpose: Purpose, sealed: string): string | undefined {
    const [, text, given] = /^([\w:-]+)\.([\w-]{32})$/.exec(sealed) ?? []
    return text && given && service.config.holdfast.user_secret_file.all.some(
        secret => timingSafeEqual(Buffer.from(signature(secret, purpose, text)), Buffer.from(given))) ? text : undefined
}

export async function findBuyer(db: Queryable, userId: string): Promise<Buyer | undefined> {
    return (await db.query<Buyer>("SELECT user_id, email, language FROM checkout.buyers WHERE user_id = $1", [userId])).rows[0]
}

export function linkUrl(service: Service, id: string): string {
    return `${service.config.url}/link?token=${seal(service, "link", id)}`
}

export async function createLink(db: Queryable, link: Omit<Link, "id">, expiresAt: Date): Promise<string> {
    const { rows } = await db.query<{ id: string }>(
        "INSERT INTO checkout.links (email, sale_id, language, expires_at) VALUES ($1, $2, $3, $4) RETURNING id",
        [link.email, link.sale_id, link.language, expiresAt])
    return rows[0]!.id
}

/**
 * Queues a sign-in mail, and returns false if the address or the client has had too many within an hour.
 * An address that is not `admitted` gets no mail but counts all the same, so that the response does not reveal the list.
 */
export async function requestLink(service: Service, link: Omit<Link, "id">, client: string, admitted: boolean):
    Promise<boolean> {
    // Requests that send no mail must not use up the limit of an address that would get one.
    const mailbox = link.sale_id === null ? `warehouse ${link.email}`
        : service.members.required ? link.email : mailboxOf(link.email)
    const accepted = await serialized(service.db, `client ${client}`, async db => {
        await lockUntilCommit(db, `mailbox ${mailbox}`)
        const { rows: [row] } = await db.query<{ id: string }>(`
            INSERT INTO checkout.links (email, sale_id, language, mailbox, client, expires_at, used)
            SELECT $1, $2, $3, $4, $5, now() + $6 * interval '1 minute', $7
            WHERE (SELECT count(*) FROM checkout.links WHERE mailbox = $4 AND created_at > now() - interval '1 hour') < $8
              AND (SELECT count(*) FROM checkout.links WHERE client = $5 AND created_at > now() - interval '1 hour') < $9
            RETURNING id`, [link.email, link.sale_id, link.language, mailbox, client, LINK_MINUTES, !admitted,
            MAILS_PER_ADDRESS, service.config.sign_in.mails_per_client])
        if (row && admitted) await queueMail(service, db, { kind: "sign-in", link: row.id })
        return row !== undefined
    })
    service.jobs.wake("mail")
    return accepted
}

export async function findLink(db: Queryable, id: string): Promise<Link & { usable: boolean } | undefined> {
    return (await db.query<Link & { usable: boolean }>(
        "SELECT id, email, sale_id, language, NOT used AND expires_at > now() AS usable FROM checkout.links WHERE id = $1",
        [id])).rows[0]
}

/** Uses the link up and returns its buyer, who is created at the first sign-in. */
export async function useLink(db: Queryable, id: string): Promise<Buyer | undefined> {
    return (await db.query<Buyer>(`
        WITH link AS (
            UPDATE checkout.links SET used = true WHERE id = $1 AND NOT used AND expires_at > now() RETURNING email, language)
        INSERT INTO checkout.buyers (user_id, email, language) SELECT $2, email, language FROM link
        ON CONFLICT (email) DO UPDATE SET language = excluded.language
        RETURNING user_id, email, language`, [id, `buyer-${randomBytes(12).toString("hex")}`])).rows[0]
}

/** Links hold mail and IP addresses, also of people who never signed in. */
export async function deleteOldLinks(db: Queryable): Promise<void> {
    await db.query(`
        WITH old AS (DELETE FROM checkout.links WHERE expires_at < now() - interval '1 day' RETURNING id)
        DELETE FROM checkout.jobs WHERE queue = 'mail' AND key IN (SELECT 'sign-in ' || id FROM old)`)
}

/** What is stored about a mail address, for support staff and for the person. Returns nothing if the address is unknown. */
export async function storedAbout(db: Queryable, email: string): Promise<object | undefined> {
    return (await db.query<object>(`
        SELECT * FROM (
            SELECT email, user_id, language, created_at AS first_sign_in_at,
                   (SELECT coalesce(json_agg(json_build_object('order_id', order_id, 'sale_id', sale_id,
                        'payment_id', payment_intent, 'state', state, 'address', address) ORDER BY sessions.created_at), '[]')
                    FROM checkout.sessions LEFT JOIN checkout.addresses ON session_id = id
                    WHERE sessions.user_id = buyers.user_id) AS checkouts,
                   (SELECT coalesce(json_agg(json_build_object('at', links.created_at, 'client', client)), '[]')
                    FROM checkout.links WHERE links.email = $1) AS sign_in_links
            FROM (VALUES ($1)) AS asked (email) LEFT JOIN checkout.buyers USING (email)) AS found
        WHERE user_id IS NOT NULL OR json_array_length(sign_in_links) > 0`, [email])).rows[0]
}

/**
 * Deletes the buyer with their delivery addresses and links, and the labels that staff gave to extras, which are free text.
 * Returns nothing if the address is unknown.
 */
export async function erase(db: Queryable, email: string): Promise<{ userId: string | null } | undefined> {
    const { rows: [row] } = await db.query<{ userId: string | null, links: number }>(`
        WITH links AS (DELETE FROM checkout.links WHERE email = $1 RETURNING id),
             buyer AS (DELETE FROM checkout.buyers WHERE email = $1 RETURNING user_id),
             labels AS (
                UPDATE checkout.sessions SET terms = jsonb_set(terms, '{extras}',
                    (SELECT jsonb_agg(extra || '{"label": "erased"}') FROM jsonb_array_elements(terms->'extras') AS extra))
                WHERE user_id = (SELECT user_id FROM buyer) AND terms->'extras' <> '[]')
        SELECT (SELECT user_id FROM buyer) AS "userId", (SELECT count(*)::int FROM links) AS links`, [email])
    return row?.userId || row?.links ? { userId: row.userId } : undefined
}
