/**
 * The mail job.
 *
 * SMTP and PostgreSQL share no transaction. If the job were marked after the server's reply, a kill while the server
 * stores the mail would send it twice. So the mark is written as soon as the last byte has gone to the socket, which the
 * kernel delivers even if the process dies, and it is removed if the server then refuses the mail.
 */
import { createHash } from "node:crypto"
import { createTransport } from "nodemailer"
import { encodeWord } from "nodemailer/lib/mime-funcs"
import { ConfigError, type Config } from "../config.js"
import { withoutAddresses } from "../errors.js"
import type { Job } from "../jobs.js"
import { PLACES, type Service } from "../service.js"
import { compose } from "./compose.js"
import { onLastByte } from "./last-byte.js"
import type { Mail } from "./queue.js"

const REFUSED_MAX_MS = 3 * 24 * 3600_000
const TYPO_MAX_MS = 60_000

interface SmtpError {
    command?: string
    responseCode?: number
    response?: string
}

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

/** Other permanent errors, such as a refused sender, password or relay, concern all mails and can be corrected. */
function isUnknownRecipient({ command, responseCode = 0, response = "" }: SmtpError): boolean {
    const status = /\b5\.\d+\.\d+\b/.exec(response)?.[0]
    return command === "RCPT TO" && responseCode >= 500
        && (status ? /^5\.(1\.[0-6]|1\.10|2\.\d+)$/.test(status) : !/relay|auth|sender/i.test(response))
}

function isHopeless(mail: Mail, error: SmtpError, failingSince: Date | null): boolean {
    if (mail.kind === "staff") return false
    const failingMs = failingSince ? Date.now() - failingSince.getTime() : 0
    // Some servers report an unknown domain as temporary. A visitor's typo must not make the service look unhealthy.
    if (mail.kind === "sign-in" && /\b4\.1\.[12]\b/.test(error.response ?? "")) return failingMs > TYPO_MAX_MS
    return (error.responseCode ?? 0) >= 500 && failingMs > REFUSED_MAX_MS || isUnknownRecipient(error)
}

/** The library passes on text that looks like an encoded word, which the reader's program would then decode. */
function asHeader(text: string): string {
    const line = text.replace(/\p{Cc}+/gu, " ")
    return line.includes("=?") ? encodeWord(line, "B", 52) : line
}

export class Mailer {
    private readonly transport: ReturnType<typeof connect>
    private readonly onWritten = new Map<unknown, () => void>()

    constructor(private readonly service: Service) {
        this.transport = connect(service.config.mail)
        onLastByte(this.transport, messageId => this.onWritten.get(messageId)?.())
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
        const { config, installation, log } = this.service
        const mail = data as Mail
        const message = await compose(this.service, db, mail)
        if (!message) return
        const hash = createHash("sha256").update(`${installation} ${key}`).digest("hex").slice(0, 32)
        const messageId = `<${hash}@${new URL(config.url).hostname}>`
        let mark: Promise<unknown> | undefined
        // The caller sets due_at again after the job, from its result.
        this.onWritten.set(messageId, () => {
            mark = db.query("UPDATE checkout.jobs SET due_at = NULL WHERE queue = 'mail' AND key = $1", [key])
                .catch(() => undefined)
        })
        try {
            await this.transport.sendMail({
                from: config.mail.from, to: { name: "", address: message.to }, messageId, subject: asHeader(message.subject),
                text: message.paragraphs.join("\n\n") + "\n",
                headers: {
                    "X-Holdfast-Mail": mail.kind, "Auto-Submitted": "auto-generated", "Content-Language": message.language,
                },
            })
        } catch (error) {
            const reason = `SMTP: ${withoutAddresses(error)}`
            if (!isHopeless(mail, error as SmtpError, failingSince)) throw new Error(reason)
            log.warn({ key }, `The mail is dropped. ${reason}`)
        } finally {
            this.onWritten.delete(messageId)
            await mark
        }
    }
}
