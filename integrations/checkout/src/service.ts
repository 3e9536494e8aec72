/** What all parts of the service share: the configuration and the clients of the other systems. */
import { Holdfast, type Schemas } from "@holdfast/client"
import type pg from "pg"
import type { Logger } from "pino"
import type Stripe from "stripe"
import type { Config } from "./config.js"
import { createPool } from "./database.js"
import { Beacon } from "./drops/beacon.js"
import { unlessMissing } from "./errors.js"
import { Jobs, type Job } from "./jobs.js"
import { Locks } from "./locks.js"
import { log } from "./log.js"
import { MailPace } from "./mail/pace.js"
import { Members } from "./members/all-sales.js"
import { connectStripe, StripeQueue } from "./payments/stripe.js"
import { Connector } from "./postgres/connector.js"
import { Sales } from "./sales.js"

/** How many jobs of each queue run at a time. */
export const PLACES = {
    session: 32, deadline: 16, payment: 32, mail: 8, urgentMail: 8, draw: 1, catchUp: 1, callOff: 2, undo: 4, members: 2,
    makeDraw: 4, drawScan: 1, entries: 1, confirmation: 1, totals: 2, shipment: 2, shipmentScan: 1,
}
const CONNECTIONS = 12

export class Service {
    readonly log: Logger
    readonly connector: Connector
    readonly db: pg.Pool
    readonly jobs: Jobs
    readonly holdfast: Holdfast
    readonly stripeQueue: StripeQueue
    readonly stripe: Stripe
    /** For reading completed payments. Its requests go before all others. */
    readonly urgentStripe: Stripe
    /** For background jobs. Its requests get what the others leave of the rate limit. */
    readonly backgroundStripe: Stripe
    readonly beacon: Beacon
    readonly sales: Sales
    readonly members: Members
    readonly mailPace = new MailPace()
    /** The ID that `migrate` returns. */
    installation = ""

    /** Jobs need `needsSessions`, because their locks outlive a transaction. */
    constructor(readonly config: Config, { needsSessions = true } = {}) {
        this.log = log
        this.connector = new Connector(config.postgres_url, this.log, needsSessions)
        this.db = createPool(this.connector, CONNECTIONS, this.log)
        this.jobs = new Jobs(this.db, new Locks(this.db), this.log)
        this.holdfast = this.holdfastAs(config.holdfast.key_file.newest)
        this.beacon = Beacon.of(config.drand)
        this.sales = new Sales(this.holdfast)
        this.members = new Members(config.sign_in.members_file, this.log)
        this.stripeQueue = new StripeQueue(config.stripe.requests_per_second)
        this.stripe = connectStripe(config.stripe, this.stripeQueue, "normal")
        this.urgentStripe = connectStripe(config.stripe, this.stripeQueue, "urgent")
        this.backgroundStripe = connectStripe(config.stripe, this.stripeQueue, "background")
    }

    get live(): boolean {
        return /^[sr]k_live_/.test(this.config.stripe.key_file.newest)
    }

    /** Anybody can pay with Stripe's test cards, so they must not take real stock. */
    acceptsPaymentsFor({ rehearsal }: { rehearsal?: boolean }): boolean {
        return this.live || rehearsal === true || this.config.stripe.test_payments_take_stock
    }

    /** The administration listener, for the owner's page. */
    get manager(): Holdfast {
        const { admin_url, manager_key_file } = this.config.holdfast
        if (!admin_url || !manager_key_file) throw new Error("holdfast.admin_url or holdfast.manager_key_file is not set.")
        return new Holdfast({ url: admin_url, token: manager_key_file.newest, timeoutMs: 10_000 })
    }

    stripeFor(job: Job): Stripe {
        return job.isBackground ? this.backgroundStripe : this.stripe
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
