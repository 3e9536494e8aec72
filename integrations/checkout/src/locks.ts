/**
 * The one connection on which an instance holds all its advisory locks, so that work which waits for another system needs
 * no connection of its own. A killed process frees its locks immediately.
 *
 * PostgreSQL grants a lock again to the connection that holds it, so callers must exclude each other within the process.
 */
import type pg from "pg"
import type { Queryable } from "./database.js"

export class LockHolder {
    lost = false
    /** The pool, for work under a lock. It rejects queries once the locks are lost, because another instance may have them. */
    readonly db: Queryable
    private readonly client: Promise<pg.PoolClient>
    private last: Promise<unknown>

    constructor(pool: pg.Pool) {
        this.client = pool.connect().then(client => client.on("error", () => this.close()))
        // All locks share this connection, so it must not wait for the disk. At worst, a crash of PostgreSQL repeats a job.
        this.last = this.client.then(client => client.query("SET synchronous_commit = off")).catch(() => this.close())
        const query = async (statement: string, values?: unknown[]) => {
            this.assertHeld()
            return pool.query(statement, values)
        }
        this.db = { query } as Queryable
    }

    /** Runs a statement that takes or frees locks. After an error their state is unknown, so all are given up. */
    query<Row extends pg.QueryResultRow>(statement: pg.QueryConfig): Promise<Row[]> {
        const rows = this.last.then(async () => {
            const client = await this.client
            this.assertHeld()
            return (await client.query<Row>(statement)).rows
        })
        this.last = rows.catch(() => this.close())
        return rows
    }

    private assertHeld(): void {
        if (this.lost) throw new Error("The connection that held the locks was lost.")
    }

    private close(): void {
        if (!this.lost) this.client.then(client => client.release(true), () => undefined)
        this.lost = true
    }
}

export class Locks {
    private current: LockHolder | undefined

    constructor(private readonly pool: pg.Pool) {}

    /** A lock must be freed through the holder that took it. */
    holder(): LockHolder {
        if (!this.current || this.current.lost) this.current = new LockHolder(this.pool)
        return this.current
    }
}
