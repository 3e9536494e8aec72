/**
 * The mail job and the confirmation job.
 *
 * SMTP and PostgreSQL share no transaction. The job ends only after the server has accepted the mail, so a kill in between
 * sends it again, with the same Message-ID.
 */
import { createHash } from "node:crypto"
import { hostname } from "node:os"
import { createTransport, type SendMailOptions } from "nodemailer"
import { ConfigError, type Config } from "../config.js"
import { messageOf, withoutAddresses } from "../errors.js"
import { ISOLATED, PutBack, Urgent, type Job } from "../jobs.js"
import { creditMailWait, MAIL_SLACK_MS } from "../payments/deadline.js"
import { PLACES, type Service } from "../service.js"
import { compose } from "./compose.js"
import { claimConfirmation } from "./entries.js"
import { parseSender, sourceOf } from "./mime.js"
import type { Mail } from "./queue.js"
import { classifyRefusal, mayConcernRecipient } from "./refusals.js"

const REFUSED_MAX_MS = 3 * 24 * 3600_000
const TYPO_MAX_MS = 60_000
/** A throttled mail gets at least these retries, which outlast a limit per minute. Then its job fails and is repeated. */
const THROTTLED_RETRIES = 10
/** If so many recipients in a row are refused, the cause is probably not theirs. */
const REFUSED_RECIPIENTS_MAX = 3
/** Confirmations leave room for other mails even under a limit of 30 mails a minute. */
const CONFIRMATION_GAP_MS = 3000
const CONFIRMATION_PAUSE_MS = 15 * 60_000

/** The name for EHLO. For a host name without a dot, the library would say [127.0.0.1], which Google's relay refuses. */
export function greetingName(host: string, url: string, sender: string): string | undefined {
    const names = [host, new URL(url).hostname, sender.slice(sender.lastIndexOf("@") + 1)]
    return names.find(name => /\.(?!(local|localdomain|localhost|internal|lan)$)[a-z][\w-]*$/i.test(name))
}

function connect({ smtp_url, password_file }: Config["mail"], name: string | undefined) {
    const url = new URL(smtp_url)
    const host = url.hostname.replace(/^\[|\]$/g, "")
    const secure = url.protocol === "smtps:"
    const local = ["localhost", "127.0.0.1", "::1"].includes(host)
    const pass = password_file?.newest ?? decodeURIComponent(url.password)
    return createTransport({
        name, host, secure, port: Number(url.port) || (secure ? 465 : local ? 25 : 587),
        // Sign-in links must not cross a network in plain text. A server on this host rarely has a valid certificate.
        requireTLS: !local, ignoreTLS: local,
        ...url.username && { auth: { user: decodeURIComponent(url.username), pass } },
        pool: true, maxConnections: PLACES.mail, maxMessages: 1000, maxRequeues: 0,
        connectionTimeout: 15_000, greetingTimeout: 15_000, socketTimeout: 120_000,
        disableFileAccess: true, disableUrlAccess: true,
    })
}

function isHopeless(mail: Mail, error: unknown, failingSince: Date | null): boolean {
    if (mail.kind === "staff") return false
    const failingMs = failingSince ? Date.now() - failingSince.getTime() : 0
    switch (classifyRefusal(error)) {
    case "unknown recipient": return true
    case "unresolved recipient": return mail.kind === "sign-in" && failingMs > TYPO_MAX_MS
    case "rejected": return failingMs > REFUSED_MAX_MS
    default: return false
    }
}

/**
 * A winner has minutes to pay. Of the refusals that slow all mails, only 421 and a closed connection are certain to concern
 * the whole server. Frequent retries after any other could keep the mails to other recipients waiting.
 */
function isUrgent(mail: Mail, error: unknown): boolean {
    const { responseCode } = error as { responseCode?: number }
    return mail.kind === "turn" && (responseCode === undefined || responseCode === 421 || classifyRefusal(error) === "temporary")
}

export class Mailer {
    private readonly transport: ReturnType<typeof connect>
    private readonly sender: ReturnType<typeof parseSender>
    /** Since the server last accepted a mail. */
    private readonly refusedRecipients = new Set<string>()
    private nextConfirmationAt = 0

    constructor(private readonly service: Service) {
        this.sender = parseSender(service.config.mail.from)
        this.transport = connect(service.config.mail, greetingName(hostname(), service.config.url, this.sender.address))
    }

    async verify(): Promise<void> {
        await this.transport.verify().catch((error: Error) => {
            if (!/wrong version number/.test(error.message)) throw error
            throw new ConfigError("The server does not use implicit TLS on this port. Try smtp:// instead of smtps://.")
        })
    }

    close(): void {
        this.transport.close()
    }

    async send(job: Job): Promise<undefined> {
        const { log, mailPace } = this.service
        const { key, failingSince } = job
        const mail = job.data as Mail
        const isTurn = mail.kind === "turn"
        let draft = await this.write(job)
        if (!draft) return
        const recipient = draft.options.envelope.to
        const attempt = async () => {
            // The deadline in the mail, and that of its link, must include the time that it has waited here.
            if (isTurn && draft && performance.now() - draft.writtenAt > MAIL_SLACK_MS) draft = await this.write(job)
            if (draft) await this.transmit(draft.options)
        }
        const isThrottled = (error: unknown) => classifyRefusal(error) === "throttled"
        try {
            await mailPace.send(attempt, failingSince ? 0 : THROTTLED_RETRIES, isThrottled, isTurn)
            this.refusedRecipients.clear()
        } catch (error) {
            if (error instanceof Urgent) throw error
            const reply = `SMTP: ${withoutAddresses(error)}`
            if (isHopeless(mail, error, failingSince)) return void log.warn({ key }, `The mail is dropped. ${reply}`)
            const reason = this.isIsolated(job, recipient, error) ? `${ISOLATED} ${reply}` : reply
            throw isUrgent(mail, error) || isTurn && mailPace.isReserved ? new Urgent(reason) : new Error(reason)
        }
    }

    /**
     * Confirms an entry in a draw. Nobody waits for this mail, so it is sent only while no other mail is due, and not after the
     * server has reported a limit. It bypasses `mailPace`, so it changes neither the pace of other mails nor their forecast.
     */
    async confirm(job: Job): Promise<Date | undefined> {
        const { key, db } = job
        const draft = await this.write(job)
        // Without the row, a buyer who has left gets a confirmation if they enter again.
        if (!draft) return void await db.query("DELETE FROM checkout.jobs WHERE queue = 'confirmation' AND key = $1", [key])
        const { rows: due } = await db.query("SELECT FROM checkout.jobs WHERE queue = 'mail' AND due_at <= now() LIMIT 1")
        if (due.length > 0 || performance.now() < this.nextConfirmationAt) {
            // A job that is put back keeps an earlier failure, which /health would report during a long wait.
            if (job.failingSince) return new Date()
            throw new PutBack(CONFIRMATION_GAP_MS)
        }
        this.nextConfirmationAt = performance.now() + CONFIRMATION_GAP_MS
        if (!await claimConfirmation(this.service, job)) return undefined
        try {
            await this.transmit(draft.options)
        } catch (error) {
            this.service.log.warn({ key }, `The confirmation was not sent. SMTP: ${withoutAddresses(error)}`)
            if (classifyRefusal(error) !== "unknown recipient") return new Date(Date.now() + CONFIRMATION_PAUSE_MS)
        }
    }

    private async transmit(options: SendMailOptions): Promise<void> {
        try {
            await this.transport.sendMail(options)
        } catch (error) {
            const isLimit = classifyRefusal(error) === "throttled" && !mayConcernRecipient(error)
            if (isLimit) this.nextConfirmationAt = performance.now() + CONFIRMATION_PAUSE_MS
            throw error
        }
    }

    private async write({ key, data, db }: Job) {
        const { config, installation } = this.service
        const mail = data as Mail
        try {
            if (mail.kind === "turn") await creditMailWait(this.service, db, key)
            const message = await compose(this.service, db, mail)
            if (!message) return undefined
            const hash = createHash("sha256").update(`${installation} ${key}`).digest("hex").slice(0, 32)
            const messageId = `<${hash}@${new URL(config.url).hostname}>`
            const raw = sourceOf(message, { from: this.sender.header, messageId, kind: mail.kind })
            const envelope = { from: this.sender.address, to: message.to }
            return { options: { messageId, envelope, raw }, writtenAt: performance.now() }
        } catch (error) {
            throw mail.kind === "turn" ? new Urgent(messageOf(error)) : error
        }
    }

    /** Counts a refusal, and returns whether it concerns only this buyer. A winner gets the benefit of the doubt. */
    private isIsolated({ data, failingSince }: Job, recipient: string, error: unknown): boolean {
        const { kind } = data as Mail
        const refusal = classifyRefusal(error)
        if (kind === "staff" || !mayConcernRecipient(error) || kind === "turn" && refusal === "throttled") return false
        // Retries do not count, or a few old typos would add up in a quiet shop.
        if (!failingSince && this.refusedRecipients.size < REFUSED_RECIPIENTS_MAX) this.refusedRecipients.add(recipient)
        return this.refusedRecipients.size < REFUSED_RECIPIENTS_MAX
    }
}
