/**
 * Recovers the purchases that a restored database lacks. Stripe does not repeat the events that were acknowledged after the
 * dump, but its sessions have the order and the buyer. The service cannot tell that it was restored, so it looks at every start.
 */
import type Stripe from "stripe"
import type { Job } from "../jobs.js"
import type { Service } from "../service.js"
import { chooseLanguage } from "../words/index.js"
import { findSessions, insertSession, sessionChanged, type Extra, type Terms } from "./sessions.js"

/** It allows for different clocks, and for sessions that were being created during the dump. */
const MARGIN = "10 minutes"
/** How far to look back if the database has no session at all. */
const WITHOUT_SESSIONS = "30 days"

/** A user who has a session but is no buyer was erased. One who has signed in again meanwhile keeps their new ID. */
const RESTORE_BUYER = `
    INSERT INTO checkout.buyers (user_id, email, mailbox, language)
    SELECT $1, $2, checkout.mailbox_of($2), $3 WHERE NOT EXISTS (SELECT FROM checkout.sessions WHERE user_id = $1)
    ON CONFLICT DO NOTHING`

/** Stores a completed session of this installation and its buyer, unless the database has them. */
export async function adoptSession({ db, installation }: Service, session: Partial<Stripe.Checkout.Session>): Promise<void> {
    const { id, status, metadata, customer_email, locale } = session
    const { holdfast_checkout, order_id, sale_id, user_id, terms } = metadata ?? {}
    if (status !== "complete" || holdfast_checkout !== installation || !id || !order_id || !sale_id || !user_id || !terms) return
    const extras = Object.entries(metadata ?? {}).filter(([name]) => name.startsWith("extra_")).sort()
        .map(([, extra]) => JSON.parse(extra) as Extra)
    if (customer_email) await db.query(RESTORE_BUYER, [user_id, customer_email, chooseLanguage([locale ?? undefined])])
    await insertSession(db, { id, order_id, sale_id, user_id, terms: { ...JSON.parse(terms) as Terms, extras } })
}

/** Call it before the service listens, because a new session would hide the gap. */
export async function requestCatchUp({ db, jobs }: Service): Promise<void> {
    const { rows } = await db.query<{ since: Date }>(`
        SELECT coalesce(max(created_at) - $1::interval, current_date - $2::interval) AS since FROM checkout.sessions`,
    [MARGIN, WITHOUT_SESSIONS])
    await jobs.request(db, "catch-up", rows[0]!.since.toISOString())
}

/** The catch-up job. Its key is the time back to which it reads Stripe's sessions, which come newest first. */
export async function catchUp(service: Service, { key, db }: Job): Promise<undefined> {
    for await (const session of service.stripe.checkout.sessions.list({ limit: 100 })) {
        if (session.created * 1000 < Date.parse(key)) return
        if (session.status !== "complete" || session.metadata?.holdfast_checkout !== service.installation) continue
        const [row] = await findSessions(db, "id", session.id)
        if (row && row.state !== "open") continue
        await adoptSession(service, session)
        await sessionChanged(service, session)
    }
}
