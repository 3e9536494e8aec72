// Keeps a second Vendure database, such as a staging copy with the same keys, from using the cluster.
//
// Whatever a database stores is copied with it, so a fixed ID cannot tell the two apart. Instead, the shop keeps renewing a lease
// in holdfast, and records the time of each renewal in its database. All its servers and workers share that record, and it moves
// with the database. A copy lacks the renewals that came after it was made.
import { randomUUID } from "node:crypto"
import type { Holdfast, Schemas } from "@holdfast/client"
import { Inject, Injectable, type OnModuleDestroy } from "@nestjs/common"
import { Logger, SettingsStoreEntry, TransactionalConnection } from "@vendure/core"
import { CLIENTS, type Clients } from "./clients.js"
import { ignore } from "./errors.js"

export const LEASE = "vendure-database"
/** In Vendure's settings store, which needs no migration. An entry's scope is the owner of the lease that it describes. */
export const SETTING = { namespace: "holdfast", name: "leaseRenewedAtMs" }
const KEY = `${SETTING.namespace}.${SETTING.name}`

const TTL_MS = 365 * 24 * 3_600_000
const CHECK_MS = 5000
const RENEW_MS = 20_000
/** A renewal is recorded before it is sent, and takes effect within this time. */
const DELAY_MAX_MS = 10_000
/** A failover of the database can lose this much of the record. */
const LOSS_MAX_MS = 5 * 60_000
/** Without a renewal for this long, no other database is in use. */
const SILENCE_MS = 60_000

/** A database that is slightly behind is "in doubt": it is a fresh copy, or has lost its last record in a failover. */
export type Standing = "owner" | "in doubt" | "other"

/** All times are holdfast's. `recordedMs` is absent if the database has never had this lease. */
export function standingOf(recordedMs: number | undefined, renewedMs: number, nowMs: number): Standing {
    const behindMs = renewedMs - (recordedMs ?? -Infinity)
    if (behindMs <= DELAY_MAX_MS) return "owner"
    if (behindMs > LOSS_MAX_MS) return "other"
    return nowMs - renewedMs > SILENCE_MS ? "owner" : "in doubt"
}

function renewalTime(lease: Schemas["Lease"]): number {
    return Date.parse(lease.expires_at!) - TTL_MS
}

function explain({ owner, fencing_token }: Schemas["Lease"]): string {
    return "HoldfastPlugin: this holdfast cluster serves another Vendure database, or a newer state of this one. "
        + "For a staging copy, use a separate cluster. If this database is to replace the other, stop all servers and workers "
        + `of the other, and run: holdfastctl lease release ${LEASE} --owner ${owner} --token ${fencing_token}`
}

@Injectable()
export class HoldfastClaim implements OnModuleDestroy {
    private readonly holdfast: Holdfast
    /** The owner's name, in case this process acquires the lease. */
    private readonly name = randomUUID()
    private standing: Standing | undefined
    /** Why holdfast must not be called, unless this database is the owner. */
    private obstacle = "HoldfastPlugin has not yet checked that the cluster serves this database."
    private hasRenewed = false
    private timer: NodeJS.Timeout | undefined
    private isStopped = false

    constructor(@Inject(CLIENTS) clients: Clients, private db: TransactionalConnection) {
        this.holdfast = clients.shop
    }

    get isOwner(): boolean {
        return this.standing === "owner"
    }

    /** Returns a client whose calls fail unless this database owns the lease. They wait for no connection to the database. */
    guard(client: Holdfast): Pick<Holdfast, "call" | "placeOrder"> {
        const guarded = <Method extends (...args: never[]) => Promise<unknown>>(method: Method) => ((...args) =>
            this.isOwner ? method(...args) : Promise.reject(new Error(this.obstacle))) as Method
        return { call: guarded(client.call.bind(client)), placeOrder: guarded(client.placeOrder.bind(client)) }
    }

    /** Throws if the cluster serves another database. The shop also starts while holdfast is unavailable. */
    async start(): Promise<void> {
        await this.checkRegularly()
        if (this.standing !== "other") return
        this.onModuleDestroy()
        throw new Error(this.obstacle)
    }

    onModuleDestroy(): void {
        this.isStopped = true
        clearTimeout(this.timer)
    }

    /** After an error, the last result stands. */
    private async checkRegularly(): Promise<void> {
        await this.check().catch((error: unknown) => {
            const obstacle = `HoldfastPlugin cannot check that the cluster serves this database: ${String(error)}`
            if (this.standing || obstacle === this.obstacle) return
            this.obstacle = obstacle
            Logger.warn(obstacle, "holdfast")
        })
        if (!this.isStopped) this.timer = setTimeout(() => void this.checkRegularly(), CHECK_MS).unref()
    }

    private async check(): Promise<void> {
        const path = { name: LEASE }
        // The lease is read before the record, which is written first.
        const lease = await this.holdfast.call("getLease", { path, query: { consistency: "strong" } }).catch(ignore("NOT_FOUND"))
        const nowMs = Date.parse((await this.holdfast.call("getTime")).time)
        if (!lease) return this.acquire(nowMs)
        const { owner, fencing_token } = lease
        const standing = standingOf(await this.read(owner), renewalTime(lease), nowMs)
        if (standing !== "owner") {
            this.obstacle = explain(lease)
            if (standing !== this.standing) Logger.error(this.obstacle, "holdfast")
        }
        this.standing = standing
        // A new process lets the others go first, so that a copy that starts within seconds loses against the running shop.
        if (standing !== "owner" || nowMs - renewalTime(lease) < RENEW_MS * (this.hasRenewed ? 1 : 2)) return
        await this.record(owner, nowMs)
        const renewed = await this.holdfast.call("renewLease", { path, body: { owner, fencing_token, ttl_ms: TTL_MS } })
        await this.record(owner, renewalTime(renewed))
        this.hasRenewed = true
    }

    private async acquire(nowMs: number): Promise<void> {
        await this.record(this.name, nowMs)
        const lease = await this.holdfast.call("acquireLease", { body: { name: LEASE, owner: this.name, ttl_ms: TTL_MS } })
            .catch(ignore("LEASE_HELD"))
        if (!lease) return this.check()
        await this.record(this.name, renewalTime(lease))
        this.standing = "owner"
        this.hasRenewed = true
    }

    /** The transaction keeps the read away from a replica, which may be behind. */
    private async read(owner: string): Promise<number | undefined> {
        const entry = await this.db.rawConnection
            .transaction(manager => manager.findOneBy(SettingsStoreEntry, { key: KEY, scope: owner }))
        return entry ? Number(entry.value) : undefined
    }

    /** Only the process that has chosen the owner's name inserts its entry. */
    private async record(owner: string, timeMs: number): Promise<void> {
        await this.db.rawConnection.transaction(async manager => {
            const where = { key: KEY, scope: owner }
            const entry = await manager.findOneBy(SettingsStoreEntry, where) ?? new SettingsStoreEntry(where)
            entry.value = timeMs
            await manager.save(entry)
        })
    }
}
