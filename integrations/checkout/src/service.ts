/** What all parts of the service share: the configuration and the clients of the other systems. */
import { Holdfast, type Schemas } from "@holdfast/client"
import type pg from "pg"
import { destination, pino, type Logger } from "pino"
import Stripe from "stripe"
import type { Config } from "./config.js"
import { connect } from "./database.js"
import { unlessMissing } from "./errors.js"
import { Jobs } from "./jobs.js"
import { Locks } from "./locks.js"
import { MailPace } from "./mail/pace.js"
import { Members } from "./members.js"
import { Sales } from "./sales.js"

/** How many jobs of each queue run at a time. */
export const PLACES = { payment: 6, mail: 8, draw: 1 }
const CONNECTIONS = 12
/** Opening a session holds a connection while Stripe responds. These are apart, so that a slow Stripe delays no sign-in. */
const OPENING_CONNECTIONS = 12

export class Service {
    readonly log: Logger
    readonly db: pg.Pool
    readonly openingDb: pg.Pool
    readonly locks: Locks
    readonly jobs: Jobs
    readonly holdfast: Holdfast
    readonly stripe: Stripe
    readonly sales: Sales
    readonly members: Members
    readonly mailPace = new MailPace()
    /** The ID that `migrate` returns. */
    installation = ""

    constructor(readonly config: Config) {
        this.log = pino({ base: null, timestamp: pino.stdTimeFunctions.isoTime, formatters: { level: level => ({ level }) } },
            destination({ fd: 2, sync: true }))
        this.db = connect(config.postgres_url, CONNECTIONS, this.log)
        this.openingDb = connect(config.postgres_url, OPENING_CONNECTIONS, this.log)
        this.locks = new Locks(this.db)
        this.jobs = new Jobs(this.db, this.locks, this.log)
        this.holdfast = this.holdfastAs(config.holdfast.key_file.newest)
        this.sales = new Sales(this.holdfast)
        this.members = new Members(config.sign_in.members_file, this.log)
        const api = new URL(config.stripe.api_url ?? "https://api.stripe.com")
        const protocol = api.protocol === "http:" ? "http" : "https"
        this.stripe = new Stripe(config.stripe.key_file.newest, {
            // The type admits only the library's own version, so an update of the library cannot change it unnoticed.
            apiVersion: "2026-12-16.endive",
            protocol, host: api.hostname, port: api.port || (protocol === "http" ? 80 : 443),
            timeout: 15_000, maxNetworkRetries: 1, telemetry: false,
        })
    }

    get live(): boolean {
        return /^[sr]k_live_/.test(this.config.stripe.key_file.newest)
    }

    holdfastAs(token: string): Holdfast {
        return new Holdfast({ url: this.config.holdfast.api_url ?? this.config.holdfast.url, token, timeoutMs: 10_000 })
    }

    /** The order as it is now, or undefined if holdfast does not have it. */
    order(id: string): Promise<Schemas["Order"] | undefined> {
        return unlessMissing(this.holdfast.call("getOrder", { path: { order: id }, query: { consistency: "strong" } }))
    }

    salePage(sale: string): string {
        return `${this.config.holdfast.url}/s/${encodeURIComponent(sale)}`
    }
}
