/**
 * The entries job, which queues the confirmations of a draw's entries. holdfast sends no event about an entry, so the job lists
 * them again and again until entries close. Its key is the sale's ID.
 */
import type { Schemas } from "@holdfast/client"
import { unlessMissing } from "../errors.js"
import type { Job } from "../jobs.js"
import type { Service } from "../service.js"

/** An entry that is older when it is first seen, as after an upgrade or a restore, gets no confirmation. */
const RECENT_MS = 3600_000
const PAUSE_MIN_MS = 15_000
/** A longer list is read less often. */
const PAUSE_PER_ENTRY_MS = 5
const PAUSE_MAX_MS = RECENT_MS / 4

/** The key does not name the entry, so leaving and entering again cannot use up the shop's quota of mails. */
const QUEUE_CONFIRMATIONS = `
    INSERT INTO checkout.jobs (queue, key, data)
    SELECT 'confirmation', concat_ws(' ', 'entered', $1::text, user_id),
           jsonb_build_object('kind', 'entered', 'sale', $1::text, 'user', user_id)
    FROM checkout.buyers WHERE user_id = ANY($2) ON CONFLICT DO NOTHING`

function isOpenDraw({ allocation, draft, phase, draws_at = "" }: Schemas["Sale"]): boolean {
    return allocation === "draw" && !draft && phase !== "closed" && Date.parse(draws_at) > Date.now()
}

export async function findNewEntries({ holdfast, jobs }: Service, { key, db }: Job): Promise<Date | undefined> {
    const path = { sale: key }
    const sale = await unlessMissing(holdfast.call("getSale", { path, query: { consistency: "strong" } }))
    if (!sale || !isOpenDraw(sale)) return undefined
    const users = []
    for await (const { user_id, entered_at = "" } of holdfast.list("listEntries", { path, query: { limit: 500 } })) {
        if (Date.now() - Date.parse(entered_at) < RECENT_MS) users.push(user_id)
    }
    await db.query(QUEUE_CONFIRMATIONS, [key, users])
    jobs.wake("confirmation")
    return new Date(Date.now() + Math.min(PAUSE_MIN_MS + (sale.waiting ?? 0) * PAUSE_PER_ENTRY_MS, PAUSE_MAX_MS))
}

/**
 * Counts a confirmation against `mail.confirmations_per_day`, or returns false and drops all that are queued. A provider reports
 * its daily quota only when that is used up, and then refuses sign-in mails too.
 */
export async function claimConfirmation({ config, log }: Service, { key, db }: Job): Promise<boolean> {
    const claimed = await db.query(`
        UPDATE checkout.jobs SET data = data || jsonb_build_object('claimed_at', now())
        WHERE queue = 'confirmation' AND key = $1 AND $2 > (
            SELECT count(*) FROM checkout.jobs
            WHERE queue = 'confirmation' AND key <> $1 AND (data->>'claimed_at')::timestamptz > now() - interval '24 hours')`,
    [key, config.mail.confirmations_per_day])
    if (claimed.rowCount) return true
    const dropped = await db.query("UPDATE checkout.jobs SET due_at = NULL WHERE queue = 'confirmation' AND due_at <= now()")
    log.info({ entries: dropped.rowCount }, "mail.confirmations_per_day is reached, so these entries are not confirmed")
    return false
}
