/**
 * Recovers the purchases that a restored database lacks. Stripe does not repeat the events that were acknowledged after the
 * dump, but its sessions have the order and the buyer. The service cannot tell that it was restored, so it looks at every start.
 */
import type Stripe from "stripe"
import { findBuyer } from "../buyers.js"
import { serialized } from "../database.js"
import type { Job } from "../jobs.js"
import { deleteOldErasures, ERASURE_LOCK } from "../personal-data.js"
import type { Service } from "../service.js"
import { chooseLanguage } from "../words/index.js"
import { findSessions, insertSession, sessionChanged, type Extra, type Terms } from "./sessions.js"

/** It allows for different clocks, and for sessions that were being created during the dump. */
const MARGIN = "10 minutes"
/** A session that was still open during a scan was created at most this long before it. */
const SESSION_LIFETIME = "24 hours"
/** How far to look back if the database has neither a session nor a finished scan. */
const WITHOUT_SESSIONS = "30 days"

/** A user who has a session but is no buyer was erased. One who has signed in again meanwhile keeps their new ID. */
const RESTORE_BUYER = `
    INSERT INTO checkout.buyers (user_id, email, mailbox, language)
    SELECT $1, $2, checkout.mailbox_of($2), $3 WHERE NOT EXISTS (SELECT FROM checkout.sessions WHERE user_id = $1)
        AND NOT EXISTS (SELECT FROM checkout.erasures WHERE digest = checkout.digest_of($2) AND erased_at >= to_timestamp($4))
    ON CONFLICT DO NOTHING`

/** Stores a completed session of this installation and its buyer, unless the database has them. */
export async function adoptSession({ db, installation }: Service, session: Partial<Stripe.Checkout.Session>): Promise<void> {
    const { id, status, created = 0, metadata, customer_email, locale } = session
    const { holdfast_checkout, order_id, sale_id, user_id, terms } = metadata ?? {}
    if (status !== "complete" || holdfast_checkout !== installation || !id || !order_id || !sale_id || !user_id || !terms) return
    if ((await findSessions(db, "id", id)).length > 0) return
    const extras = Object.entries(metadata ?? {}).filter(([name]) => name.startsWith("extra_")).sort()
        .map(([, extra]) => JSON.parse(extra) as Extra)
    const language = chooseLanguage([locale ?? undefined])
    await serialized(db, ERASURE_LOCK, async client => {
        if (customer_email) await client.query(RESTORE_BUYER, [user_id, customer_email, language, created])
        // Labels are free text, and an erasure finds them only through their buyer.
        if (!await findBuyer(client, user_id)) for (const extra of extras) extra.label = "erased"
        await insertSession(client, { id, order_id, sale_id, user_id, terms: { ...JSON.parse(terms) as Terms, extras } })
    })
}

/** Call it before the service listens, because a new session would hide the gap. */
export async function requestCatchUp({ db, jobs }: Service): Promise<void> {
    const { rows } = await db.query<{ since: Date }>(`
        SELECT coalesce(greatest(last_session - $1::interval, last_scan - $2::interval), current_date - $3::interval) AS since
        FROM (SELECT max(created_at) AS last_session FROM checkout.sessions) AS sessions,
             (SELECT max((data->>'scanned_at')::timestamptz) AS last_scan FROM checkout.jobs WHERE queue = 'catch-up') AS scans`,
    [MARGIN, SESSION_LIFETIME, WITHOUT_SESSIONS])
    await jobs.request(db, "catch-up", rows[0]!.since.toISOString())
}

/** The catch-up job. Its key is the time back to which it reads Stripe's sessions. */
export async function catchUp(service: Service, { key, db }: Job): Promise<undefined> {
    const scanned_at = new Date()
    const created = { gte: Math.floor(Date.parse(key) / 1000) }
    for await (const session of service.stripe.checkout.sessions.list({ status: "complete", created, limit: 100 })) {
        if (session.metadata?.holdfast_checkout !== service.installation) continue
        const [row] = await findSessions(db, "id", session.id)
        if (row && row.state !== "open") continue
        await adoptSession(service, session)
        await sessionChanged(service, session)
    }
    await db.query("UPDATE checkout.jobs SET data = $2, due_at = NULL WHERE queue = 'catch-up' AND key = $1", [key, { scanned_at }])
    // The job of an earlier start may reach further back.
    const unfinished = await db.query("SELECT FROM checkout.jobs WHERE queue = 'catch-up' AND due_at IS NOT NULL")
    if (unfinished.rowCount) return
    await deleteOldErasures(db)
    service.log.info("caught up with Stripe")
}
