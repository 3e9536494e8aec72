/**
 * The mail job.
 *
 * SMTP and PostgreSQL share no transaction. The job ends only after the server has accepted the mail, so a kill in between
 * sends it again, with the same Message-ID.
 */
import { createHash } from "node:crypto"
import { createTransport } from "nodemailer"
import { ConfigError, type Config } from "../config.js"
import { messageOf, withoutAddresses } from "../errors.js"
import { Urgent, type Job } from "../jobs.js"
import { PLACES, type Service } from "../service.js"
import { compose } from "./compose.js"
import { parseSender, sourceOf } from "./mime.js"
import type { Mail } from "./queue.js"
import { classifyRefusal } from "./refusals.js"

const REFUSED_MAX_MS = 3 * 24 * 3600_000
const TYPO_MAX_MS = 60_000
/** A throttled mail gets at least these retries, which outlast a limit per minute. Then its job fails and is repeated. */
const THROTTLED_RETRIES = 10

function connect({ smtp_url, password_file }: Config["mail"]) {
    const url = new URL(smtp_url)
    const host = url.hostname.replace(/^\[|\]$/g, "")
    const secure = url.protocol === "smtps:"
    const local = ["localhost", "127.0.0.1", "::1"].includes(host)
    const pass = password_file?.newest ?? decodeURIComponent(url.password)
    return createTransport({
        host, secure, port: Number(url.port) || (secure ? 465 : local ? 25 : 587),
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
    // A visitor's typo must not make the service look unhealthy.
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

    constructor(private readonly service: Service) {
        this.transport = connect(service.config.mail)
        this.sender = parseSender(service.config.mail.from)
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

    async send({ key, data, failingSince, db }: Job): Promise<undefined> {
        const { config, installation, log, mailPace } = this.service
        const mail = data as Mail
        const message = await compose(this.service, db, mail).catch((error: unknown) => {
            throw mail.kind === "turn" ? new Urgent(messageOf(error)) : error
        })
        if (!message) return
        const hash = createHash("sha256").update(`${installation} ${key}`).digest("hex").slice(0, 32)
        const messageId = `<${hash}@${new URL(config.url).hostname}>`
        const options = {
            messageId, envelope: { from: this.sender.address, to: message.to },
            raw: sourceOf(message, { from: this.sender.header, messageId, kind: mail.kind }),
        }
        try {
            await mailPace.send(() => this.transport.sendMail(options), failingSince ? 0 : THROTTLED_RETRIES,
                error => classifyRefusal(error) === "throttled")
        } catch (error) {
            const reason = `SMTP: ${withoutAddresses(error)}`
            if (isUrgent(mail, error)) throw new Urgent(reason)
            if (!isHopeless(mail, error, failingSince)) throw new Error(reason)
            log.warn({ key }, `The mail is dropped. ${reason}`)
        }
    }
}
