/** Opens connections as libpq does: it tries each server of the URL, and each transport that the TLS mode allows. */
import { isIPv6 } from "node:net"
import pg from "pg"
import type { Logger } from "pino"
import { messageOf } from "../errors.js"
import { connectWithBinding } from "./channel-binding.js"
import { passwordFor } from "./password.js"
import { SHARED_SESSIONS, sharesSessions } from "./pooler.js"
import { FinalRefusal, isFinalRefusal, isRefusedByPostgres, PostgresRefusal } from "./refusal.js"
import { tlsRemedy, type Transport, transportsTo } from "./tls.js"
import { type Parameters, PASSED_ON, type PostgresUrl, type Server } from "./url.js"

/** The servers share this time, unless there are several and the URL has a connect_timeout. */
export const CONNECT_MS = 15_000
const TIMEOUT_MS_MIN = 2000
const SECOND_CONNECTION_MS = 5000
const QUERY_MS = 60_000

/** The latest connection, for `check` and the log. */
export interface Report {
    text: string
    isWarning: boolean
}

class Timeout extends Error {}

function nameOf({ host, port }: Server): string {
    return isIPv6(host) ? `[${host}]:${port}` : `${host}:${port}`
}

/** The server is down, busy or starting, or lacks the database, so another transport would not help. */
function concernsAllTransports(error: unknown): boolean {
    if (error instanceof pg.DatabaseError) return /^(3D|53|57)/.test(error.code ?? "")
    const { syscall } = error as NodeJS.ErrnoException
    return error instanceof Timeout || error instanceof AggregateError || syscall === "connect" || syscall === "getaddrinfo"
}

/** Runs `work`, and closes the connection if that fails or takes too long. */
async function within<T>(timeoutMs: number, client: pg.Client, work: () => Promise<T>): Promise<T> {
    const timer = setTimeout(() => client.connection.stream.destroy(new Timeout("The server did not respond in time")), timeoutMs)
    try {
        return await work()
    } catch (error) {
        void client.end()
        client.connection.stream.destroy()
        throw error
    } finally {
        clearTimeout(timer)
    }
}

async function assertWritable(client: pg.Client): Promise<void> {
    const { rows: [row] } = await client.query<{ transaction_read_only: string }>("SHOW transaction_read_only")
    if (row?.transaction_read_only !== "off") throw new Error("The server accepts only read-only transactions")
}

export class Connector {
    report: Report | undefined
    /** The server that worked last comes first, so that a dead one does not delay every connection. */
    private servers: Server[]
    private readonly timeoutMs: number
    private readonly poolerTests = new Map<Server, Promise<boolean>>()

    /** With `needsSessions`, a pooler in transaction mode is refused. */
    constructor(private readonly url: PostgresUrl, private readonly log: Logger, private readonly needsSessions: boolean,
        private readonly environment: Parameters = process.env) {
        const seconds = url.servers.length > 1 && url.all.connect_timeout
        this.servers = url.servers
        this.timeoutMs = seconds ? Math.max(TIMEOUT_MS_MIN, Number(seconds) * 1000) : CONNECT_MS / url.servers.length
    }

    /** Throws a PostgresRefusal if every attempt has failed for a reason that waiting does not change. */
    async open(): Promise<pg.Client> {
        const failures: { server: Server, error: unknown }[] = []
        for (const server of this.servers) {
            for (const transport of transportsTo(server, this.url, this.environment)) {
                let client: pg.Client | undefined
                try {
                    client = await this.connect(server, transport)
                    await this.validate(client, server, transport)
                    this.record(server, transport)
                    return client
                } catch (error) {
                    if (!transport.isExpected?.(error)) failures.push({ server, error })
                    if (client || concernsAllTransports(error)) break
                }
            }
        }
        throw this.summarize(failures)
    }

    private async connect(server: Server, transport: Transport, timeoutMs = this.timeoutMs): Promise<pg.Client> {
        const { all } = this.url, ssl = transport.options()
        const passedOn = Object.entries(all).filter(([name]) => PASSED_ON.includes(name))
        const client = new pg.Client({
            application_name: "holdfast-checkout", query_timeout: QUERY_MS, keepAlive: true, ...Object.fromEntries(passedOn),
            ...server, user: all.user, database: all.dbname, password: () => passwordFor(server, this.url, this.environment),
            enableChannelBinding: Boolean(ssl) && (all.channel_binding ?? "disable") !== "disable",
            ssl, sslnegotiation: ssl && all.sslnegotiation === "direct" ? "direct" : "postgres",
        })
        // Without a listener, a broken connection ends the process. Its user gets the error from the next query.
        client.on("error", () => undefined)
        await within<unknown>(timeoutMs, client,
            () => all.channel_binding === "require" ? connectWithBinding(client) : client.connect())
        return client
    }

    /** Closes the connection and throws if the service cannot work with this server. */
    private async validate(client: pg.Client, server: Server, transport: Transport): Promise<void> {
        if (this.needsSessions) await within(QUERY_MS, client, () => this.assertOwnSession(client, server, transport))
        const mustAcceptWrites = this.servers.length > 1 || (this.url.all.target_session_attrs ?? "any") !== "any"
        if (mustAcceptWrites) await within(this.timeoutMs, client, () => assertWritable(client))
    }

    /** Each server is tested until it passes once. */
    private async assertOwnSession(client: pg.Client, server: Server, transport: Transport): Promise<void> {
        const test = this.poolerTests.get(server) ?? sharesSessions(client, work => this.withSecond(server, transport, work))
        this.poolerTests.set(server, test)
        try {
            if (await test) throw new FinalRefusal(SHARED_SESSIONS)
        } catch (error) {
            this.poolerTests.delete(server)
            throw error
        }
    }

    /** A second connection that fails proves nothing, because a pooler in session mode may have no session left for it. */
    private async withSecond(server: Server, transport: Transport, work: (second: pg.Client) => Promise<boolean>) {
        try {
            const second = await this.connect(server, transport, SECOND_CONNECTION_MS)
            const result = await within(SECOND_CONNECTION_MS, second, () => work(second))
            void second.end()
            return result
        } catch {
            return false
        }
    }

    private get ignoredNote(): string {
        const { ignored } = this.url
        return ignored.length > 0 ? `The service ignores ${ignored.join(", ")}.` : ""
    }

    /** Logs a change of the server or the transport. The checks at the start log the first one. */
    private record(server: Server, { description, warning }: Transport): void {
        this.servers = [server, ...this.url.servers.filter(other => other !== server)]
        const route = description && `The connection to ${nameOf(server)} is ${description}.`
        const text = [route, warning, this.ignoredNote].filter(part => part).join(" ")
        const isWarning = Boolean(warning ?? this.ignoredNote)
        if (text && this.report && this.report.text !== text) this.log[isWarning ? "warn" : "info"](`postgres_url: ${text}`)
        this.report = { text, isWarning }
    }

    private summarize(failures: { server: Server, error: unknown }[]): Error {
        const sentences = failures.map(({ server, error }) => {
            const name = this.servers.length > 1 ? `${nameOf(server)}: ` : ""
            return `${name}${messageOf(error).replace(/[.\s]*$/, ".")}`
        })
        const remedies = failures.map(({ server, error }) => tlsRemedy(error, server, this.url))
        const noHost = this.url.all.host ? "" : "Unlike libpq, the service connects to localhost if the URL has no host."
        const message = [...new Set([...sentences, ...remedies, noHost, this.ignoredNote])].filter(part => part).join(" ")
        if (failures.every(({ error }) => isFinalRefusal(error))) return new FinalRefusal(message)
        const isRefusal = failures.every(({ error }, index) => remedies[index] ?? isRefusedByPostgres(error))
        return isRefusal ? new PostgresRefusal(message) : new Error(message)
    }
}
