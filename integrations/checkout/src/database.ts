/** The PostgreSQL schema `checkout`, and the connections to it. */
import { userInfo } from "node:os"
import pg from "pg"
import type { Logger } from "pino"
import { ConfigError } from "./config.js"
import { messageOf } from "./errors.js"

export type Queryable = Pick<pg.Pool, "query">

/** `erase` in buyers.ts must know every place that holds personal data. A released migration never changes. */
const MIGRATIONS = [`
    CREATE TABLE checkout.installation (
        id uuid NOT NULL DEFAULT gen_random_uuid(),
        version integer NOT NULL);
    INSERT INTO checkout.installation (version) VALUES (0);

    CREATE TABLE checkout.buyers (
        user_id text PRIMARY KEY,
        email text NOT NULL UNIQUE,
        language text NOT NULL,
        created_at timestamptz NOT NULL DEFAULT now());

    CREATE TABLE checkout.links (
        id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
        email text NOT NULL,
        sale_id text,
        language text NOT NULL,
        mailbox text,
        client text,
        created_at timestamptz NOT NULL DEFAULT now(),
        expires_at timestamptz NOT NULL,
        used boolean NOT NULL DEFAULT false);
    CREATE INDEX ON checkout.links (mailbox, created_at);
    CREATE INDEX ON checkout.links (client, created_at);

    CREATE TABLE checkout.sessions (
        id text PRIMARY KEY,
        order_id text NOT NULL,
        sale_id text NOT NULL,
        user_id text NOT NULL,
        terms jsonb NOT NULL,
        state text NOT NULL DEFAULT 'open' CHECK (state IN ('open', 'pending', 'ended', 'paid', 'to_return')),
        payment_intent text UNIQUE,
        manual_refunds bigint NOT NULL DEFAULT 0,
        as_of timestamptz,
        hold text,
        created_at timestamptz NOT NULL DEFAULT now());
    CREATE INDEX ON checkout.sessions (order_id);
    CREATE INDEX ON checkout.sessions (sale_id);

    CREATE TABLE checkout.addresses (
        session_id text PRIMARY KEY REFERENCES checkout.sessions,
        user_id text NOT NULL REFERENCES checkout.buyers ON DELETE CASCADE,
        address jsonb NOT NULL);
    CREATE INDEX ON checkout.addresses (user_id);

    CREATE TABLE checkout.jobs (
        queue text,
        key text,
        data jsonb NOT NULL DEFAULT '{}',
        priority smallint NOT NULL DEFAULT 0,
        due_at timestamptz DEFAULT now(),
        requests integer NOT NULL DEFAULT 0,
        failures integer NOT NULL DEFAULT 0,
        failing_since timestamptz,
        last_error text,
        PRIMARY KEY (queue, key));
    CREATE INDEX ON checkout.jobs (queue, priority, due_at) WHERE due_at IS NOT NULL;
`]

export function connect(url: string, connectionsMax: number, log: Logger): pg.Pool {
    // Like psql, and unlike the library, do not depend on the variable USER.
    pg.defaults.user ??= userInfo().username
    const pool = new pg.Pool({
        connectionString: url, max: connectionsMax, connectionTimeoutMillis: 15_000, query_timeout: 60_000, keepAlive: true,
        application_name: "holdfast-checkout",
        // If this host vanishes, the server ends its connections, and so frees its jobs, after a minute instead of hours.
        options: "-c tcp_keepalives_idle=30 -c tcp_keepalives_interval=10 -c tcp_keepalives_count=3",
    })
    // Without a listener, a broken connection ends the process. Its user gets the error from the next query.
    pool.on("connect", client => client.on("error", error => log.warn(`PostgreSQL: ${messageOf(error)}`)))
    pool.on("error", () => undefined)
    return pool
}

/** Runs `work` in a transaction. Transactions with the same `lock` run one after the other, in all instances. */
export async function serialized<T>(pool: pg.Pool, lock: string, work: (client: pg.PoolClient) => Promise<T>): Promise<T> {
    const client = await pool.connect()
    try {
        await client.query("BEGIN")
        await lockUntilCommit(client, lock)
        const result = await work(client)
        await client.query("COMMIT")
        client.release()
        return result
    } catch (error) {
        client.release(true)
        throw error
    }
}

export async function lockUntilCommit(client: pg.PoolClient, lock: string): Promise<void> {
    await client.query("SELECT pg_advisory_xact_lock(hashtextextended('checkout ' || $1, 0))", [lock])
}

/** The user, the password or the name of the database is wrong, or the user lacks a privilege. */
export function isRefusedByPostgres(error: unknown): boolean {
    return error instanceof pg.DatabaseError && ["28000", "28P01", "3D000", "42501"].includes(error.code ?? "")
}

/** Creates or upgrades the schema, and returns the ID that marks this installation's sessions at Stripe. */
export function migrate(pool: pg.Pool): Promise<string> {
    return serialized(pool, "schema", async client => {
        const { rows: [found] } = await client.query<{ schema: string | null, table: string | null }>(
            "SELECT to_regnamespace('checkout') AS schema, to_regclass('checkout.installation') AS table")
        if (!found?.schema) await client.query("CREATE SCHEMA checkout")
        const read = async () => (await client.query<{ id: string, version: number }>(
            "SELECT id, version FROM checkout.installation")).rows[0]
        const version = (found?.table ? await read() : undefined)?.version ?? 0
        if (version > MIGRATIONS.length) {
            throw new ConfigError("The schema checkout was created by a newer version of holdfast-checkout.")
        }
        for (const migration of MIGRATIONS.slice(version)) await client.query(migration)
        await client.query("UPDATE checkout.installation SET version = $1 WHERE version < $1", [MIGRATIONS.length])
        return (await read())!.id
    }).catch((error: unknown) => {
        throw isRefusedByPostgres(error) ? new ConfigError(`postgres_url: ${messageOf(error)}`) : error
    })
}
