/**
 * The work that must survive a crash: one row in checkout.jobs for each payment, mail and draw.
 *
 * A job can run any number of times, so its handler must look at the present state instead of at what caused the job.
 * While it runs, its connection holds an advisory lock. A killed process therefore frees its jobs immediately.
 */
import type pg from "pg"
import type { Logger } from "pino"
import type { Queryable } from "./database.js"
import { messageOf } from "./errors.js"

export type QueueName = "payment" | "mail" | "draw"

export interface Job {
    key: string
    data: unknown
    /** Since when every run has failed. */
    failingSince: Date | null
    /** The connection that holds the job's lock. A handler uses no other, so that it cannot wait for the pool. */
    db: pg.PoolClient
}

interface Row {
    data: unknown
    requests: number
    failures: number
    failing_since: Date | null
}

/** Returns when the job is to run again, or nothing if only a new request needs to run it. */
export type Handler = (job: Job) => Promise<Date | undefined>

/** Thrown by a handler that waits for something that normally happens soon. The job is retried without a warning. */
export class NotYet extends Error {}

const POLL_MS = 1000
const RETRY_FIRST_MS = 500
const RETRY_MAX_MS = 300_000
/** Nothing wakes a job when its wait ends, so it must look again soon. */
const NOT_YET_MAX_MS = 10_000
/** A job that has failed for this long is reported by /health. */
const FAILING_AFTER = "5 minutes"
const LOCK = "hashtextextended('checkout job ' || $1 || ' ' || $2, 0)"

class Worker {
    readonly running = new Map<string, Promise<void>>()
    /** When a job was last found to be running in another instance. It must not keep the jobs behind it waiting. */
    private readonly elsewhere = new Map<string, number>()
    private timer: NodeJS.Timeout | undefined
    private looking: Promise<void> | undefined
    private lookAgain = false
    private stopped = false

    constructor(private readonly pool: pg.Pool, private readonly log: Logger, private readonly queue: QueueName,
                private readonly places: number, private readonly handler: Handler) {}

    wake(): void {
        if (this.stopped) return
        this.lookAgain = this.looking !== undefined
        this.looking ??= this.startDueJobs()
            .catch(error => this.log.warn(`PostgreSQL: ${messageOf(error)}`))
            .finally(() => {
                this.looking = undefined
                clearTimeout(this.timer)
                this.timer = setTimeout(() => this.wake(), this.lookAgain ? 0 : POLL_MS).unref()
            })
    }

    async stop(): Promise<void> {
        this.stopped = true
        await this.looking
        await Promise.all(this.running.values())
    }

    private async startDueJobs(): Promise<void> {
        if (this.running.size >= this.places) return
        for (const [key, time] of this.elsewhere) if (performance.now() - time > POLL_MS / 2) this.elsewhere.delete(key)
        const { rows } = await this.pool.query<{ key: string }>(`
            SELECT key FROM checkout.jobs WHERE queue = $1 AND due_at <= now() AND key <> ALL($2)
            ORDER BY priority, due_at LIMIT $3`,
        [this.queue, [...this.running.keys(), ...this.elsewhere.keys()], this.places - this.running.size])
        for (const { key } of rows) {
            this.running.set(key, this.runLocked(key)
                .catch(error => this.log.warn(`PostgreSQL: ${messageOf(error)}`))
                .then(ran => {
                    this.running.delete(key)
                    if (ran === false) this.elsewhere.set(key, performance.now())
                    if (ran !== undefined) this.wake()
                }))
        }
    }

    /** Returns false if another instance has the job. */
    private async runLocked(key: string): Promise<boolean> {
        const db = await this.pool.connect()
        try {
            const { rows: [lock] } = await db.query<{ held: boolean }>(
                `SELECT pg_try_advisory_lock(${LOCK}) AS held`, [this.queue, key])
            if (lock?.held) {
                await this.run(db, key)
                await db.query(`SELECT pg_advisory_unlock(${LOCK})`, [this.queue, key])
            }
            db.release()
            return lock?.held === true
        } catch (error) {
            db.release(true)
            throw error
        }
    }

    private async run(db: pg.PoolClient, key: string): Promise<void> {
        const { rows: [row] } = await db.query<Row>(
            "SELECT * FROM checkout.jobs WHERE queue = $1 AND key = $2 AND due_at <= now()", [this.queue, key])
        if (!row) return
        let next: Date | undefined
        let failure: string | undefined
        try {
            next = await this.handler({ key, data: row.data, failingSince: row.failing_since, db })
        } catch (error) {
            failure = messageOf(error)
            const longest = error instanceof NotYet ? NOT_YET_MAX_MS : RETRY_MAX_MS
            next = new Date(Date.now() + Math.min(RETRY_FIRST_MS * 2 ** row.failures, longest) * (1 - Math.random() / 4))
            this.log[error instanceof NotYet ? "debug" : "warn"]({ queue: this.queue, key, retry_at: next }, failure)
        }
        // A request that came during the run may concern something that the handler had already read.
        await db.query(`
            UPDATE checkout.jobs SET
                due_at = CASE WHEN requests = $3 THEN now() + $4 * interval '1 millisecond' ELSE now() END,
                last_error = $5,
                failures = CASE WHEN $5::text IS NULL THEN 0 ELSE failures + 1 END,
                failing_since = CASE WHEN $5::text IS NOT NULL THEN coalesce(failing_since, now()) END
            WHERE queue = $1 AND key = $2`, [this.queue, key, row.requests, next && next.getTime() - Date.now(), failure])
    }
}

export class Jobs {
    private readonly workers = new Map<QueueName, Worker>()

    constructor(private readonly pool: pg.Pool, private readonly log: Logger) {}

    /** Runs the jobs of a queue, up to `places` of them at a time. */
    work(queue: QueueName, places: number, handler: Handler): void {
        this.workers.set(queue, new Worker(this.pool, this.log, queue, places, handler))
        this.wake(queue)
    }

    /** Looks for new jobs now instead of at the next poll. */
    wake(queue: QueueName): void {
        this.workers.get(queue)?.wake()
    }

    async stop(): Promise<void> {
        await Promise.all([...this.workers.values()].map(worker => worker.stop()))
    }

    /** Makes the job run now, and once more if it is running. */
    async request(db: Queryable, queue: QueueName, key: string): Promise<void> {
        await db.query(`
            INSERT INTO checkout.jobs AS job (queue, key) VALUES ($1, $2)
            ON CONFLICT (queue, key) DO UPDATE SET due_at = least(job.due_at, now()), requests = job.requests + 1`,
        [queue, key])
        this.wake(queue)
    }

    /** Adds a job unless one with this key has ever been added. Lower priorities run first. */
    async addOnce(db: Queryable, queue: QueueName, key: string, data: object, priority: number): Promise<void> {
        await db.query("INSERT INTO checkout.jobs (queue, key, data, priority) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING",
            [queue, key, data, priority])
        this.wake(queue)
    }

    /** After a restart, whatever made jobs fail may have been corrected. */
    async retryNow(): Promise<void> {
        await this.pool.query("UPDATE checkout.jobs SET due_at = now() WHERE due_at > now() AND failures > 0")
    }

    async summary(): Promise<{ due: number, failing: number, problems: string[] }> {
        const { rows } = await this.pool.query<{ queue: string, due: number, failing: number, example: string | null }>(`
            SELECT queue, count(*)::int AS due, count(*) FILTER (WHERE failing)::int AS failing,
                   min(key || ': ' || last_error) FILTER (WHERE failing) AS example
            FROM checkout.jobs, LATERAL (SELECT failing_since < now() - $1::interval AS failing) AS state
            WHERE due_at IS NOT NULL AND (due_at <= now() OR failures > 0) GROUP BY queue`, [FAILING_AFTER])
        return {
            due: rows.reduce((sum, row) => sum + row.due, 0),
            failing: rows.reduce((sum, row) => sum + row.failing, 0),
            problems: rows.filter(row => row.example).map(row => `${row.queue} ${row.example}`),
        }
    }
}
