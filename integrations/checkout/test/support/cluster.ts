// A real holdfast cluster of `holdfastctl demo up`, with a private PostgreSQL and the relay.
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { Holdfast } from "@holdfast/client"
import pg from "pg"
import { z } from "zod"
import { until } from "./wait.js"

const run = promisify(execFile)

const ROOT = fileURLToPath(new URL("../../../../..", import.meta.url))
const HOLDFASTCTL = path.resolve(process.env.BUILD_DIR ?? path.join(ROOT, "build-test"), "tools/ctl/holdfastctl")
const PRIVATE_PG = path.join(ROOT, "tests/support/private_pg.sh")

/** Without the caller's settings for holdfast and PostgreSQL, except the tests' prepared data directory. */
export const ENVIRONMENT = Object.fromEntries(Object.entries(process.env)
    .filter(([name]) => name === "HOLDFAST_INITDB" || !/^(HOLDFAST_|PG|NODE_TEST)/.test(name)))

const SMALL_NODE = ["shards = 4", "users-max = 100000", "eligibilities-max = 100000", "orders-max = 100000",
    "idempotency-max = 200000", "segment-size = 8MiB"]

/** Waits for the end of its input, which also comes when the test is killed. */
const JANITOR = `read -r _; "$1" demo down --dir "$3/demo" --wipe --yes; "$2" crash "$3/pg"; rm -rf "$3"`

export interface ClusterOptions {
    nodes?: 1 | 3
    /** Further lines for the configuration of the nodes and of the gateway, such as "orders-max = 500000". */
    nodeConfig?: string[]
    gatewayConfig?: string[]
}

/** One currency of `holdfastctl audit`, in minor units. */
export interface Money {
    taken: number
    returned: number
    toReturn: number
}

export class Cluster {
    /** Removed at the end. Its path is short enough for sockets. */
    readonly dir = mkdtempSync("/tmp/hf-checkout-")
    url = ""
    adminUrl = ""
    readonly shopKeyFile = path.join(this.dir, "shop.key")
    readonly db = new pg.Pool({ connectionString: this.postgresUrl("holdfast"), max: 2 }).on("error", () => undefined)
    private environment = ENVIRONMENT
    private readonly janitor = spawn("sh", ["-c", JANITOR, "sh", HOLDFASTCTL, PRIVATE_PG, this.dir],
        { detached: true, stdio: ["pipe", "ignore", "ignore"], env: ENVIRONMENT })
    private readonly cleaned = once(this.janitor, "exit")

    /** `serviceUrl` is where the sale page sends buyers to sign in and to pay. */
    static async start(serviceUrl: string, options: ClusterOptions = {}): Promise<Cluster> {
        const cluster = new Cluster()
        try {
            await cluster.create(serviceUrl, options)
            return cluster
        } catch (error) {
            await cluster.stop()
            throw error
        }
    }

    /** The administration listener, with an admin key. */
    get admin(): Holdfast {
        return new Holdfast({ url: this.adminUrl, token: this.secret("admin.key") })
    }

    secretFile(name: "admin.key" | "user-token" | "checkout" | "payment-webhook"): string {
        return path.join(this.dir, "demo/secrets", name)
    }

    secret(name: Parameters<Cluster["secretFile"]>[0]): string {
        return readFileSync(this.secretFile(name), "utf8").trim()
    }

    postgresUrl(database: string): string {
        return `postgresql:///${database}?host=${this.dir}/pg&user=postgres`
    }

    /** What holdfastctl prints as JSON. It throws unless the exit status is 0. */
    async ctl(...words: string[]): Promise<unknown> {
        const { stdout } = await run(HOLDFASTCTL, [...words, "-o", "json"], { env: this.environment, maxBuffer: 1 << 28 })
            .catch((error: Error & { stdout?: string }) => {
                throw new Error(`${error.message}${error.stdout ?? ""}`)
            })
        return stdout.trim() === "" ? null : JSON.parse(stdout)
    }

    /** SIGKILL for "gateway", "relay" or "node-1". `revive` starts it again. */
    async kill(name: string): Promise<void> {
        const pid = this.pidOf(name)
        process.kill(pid, "SIGKILL")
        await until(`the end of ${name}`, () => {
            try {
                return /\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8"))
            } catch {
                return true
            }
        })
    }

    async killLeader(): Promise<void> {
        const { leader_id } = await this.admin.call("getCluster")
        await this.kill(`node-${leader_id}`)
    }

    /** Starts whatever does not run, and waits until the cluster is ready. */
    async revive(): Promise<void> {
        await this.ctl("demo", "up", "--wait", "120s")
    }

    /** PostgreSQL crashes, and starts again after `meanwhile`. */
    async withoutPostgres(meanwhile: () => Promise<void>): Promise<void> {
        await run(PRIVATE_PG, ["crash", `${this.dir}/pg`], { env: ENVIRONMENT })
        await meanwhile().finally(() => this.runPostgres())
    }

    /** Returns the file of a new API key, once the gateway knows it. */
    async addKey(name: string, role: string): Promise<string> {
        const { key } = z.object({ key: z.string() }).parse(await this.ctl("key", "add", name, role))
        process.kill(this.pidOf("gateway"), "SIGHUP")
        const asOwner = new Holdfast({ url: this.adminUrl, token: key })
        await until("the gateway to accept the new key", () => asOwner.call("listOrders", { query: { user_id: "nobody" } })
            .catch((error: { status?: number }) => error.status === 403))
        return this.write(`${name}.key`, [key])
    }

    /** The number of events so far, if the relay has delivered all that concern `sink`. */
    async eventsIfDelivered(sink: string): Promise<{ events: number } | undefined> {
        const status = z.object({ events_next: z.number(), events_pending: z.number() })
            .safeParse(await this.ctl("persist", "status").catch(() => undefined)) // it fails while there is no leader
        if (!status.success || status.data.events_pending > 0) return undefined
        const { rowCount } = await this.db.query(`
            SELECT FROM holdfast.outbox o LEFT JOIN holdfast.delivered d ON d.shard = o.shard AND d.sink = $1
            WHERE o.sequence > coalesce(d.sequence, 0) AND o.type ~ '^(order|payment|sale)\\.'
            UNION ALL SELECT FROM holdfast.undelivered WHERE sink = $1 LIMIT 1`, [sink])
        return rowCount === 0 ? { events: status.data.events_next } : undefined
    }

    /** Runs `holdfastctl audit`, which must pass, and returns its sums by currency. */
    async audit(): Promise<Map<string, Money>> {
        const rows = z.array(z.object({ check: z.string(), subject: z.string(), detail: z.string() }))
            .parse(await this.ctl("audit"))
        return new Map(rows.filter(row => row.check === "money").map(({ subject, detail }) => {
            const figure = (name: string) =>
                Number(new RegExp(`(\\d+) ${subject} ${name}`).exec(detail.replaceAll(".", ""))?.[1])
            return [subject, { taken: figure("taken"), returned: figure("returned"), toReturn: figure("to return") }]
        }))
    }

    async stop(): Promise<void> {
        if (!this.db.ending) await this.db.end()
        this.janitor.stdin.end()
        await this.cleaned
    }

    private pidOf(name: string): number {
        const state = z.object({ processes: z.record(z.string(), z.object({ pid: z.number() })) })
            .parse(JSON.parse(readFileSync(path.join(this.dir, "demo/demo.json"), "utf8")))
        const found = state.processes[name]
        if (!found) throw new Error(`the cluster has no ${name}`)
        return found.pid
    }

    private write(name: string, lines: string[]): string {
        writeFileSync(path.join(this.dir, name), lines.join("\n") + "\n", { mode: 0o600 })
        return path.join(this.dir, name)
    }

    private async runPostgres(): Promise<void> {
        await run(PRIVATE_PG, ["start", `${this.dir}/pg`, "max_connections=300"], { env: ENVIRONMENT })
    }

    private async startPostgres(): Promise<void> {
        chmodSync(this.dir, 0o711) // for root, PostgreSQL runs as another user
        mkdirSync(`${this.dir}/pg`)
        await this.runPostgres()
        const first = new pg.Client(this.postgresUrl("postgres"))
        await first.connect()
        await first.query("CREATE DATABASE holdfast").finally(() => first.end())
    }

    private async create(serviceUrl: string, options: ClusterOptions): Promise<void> {
        const { nodes = 1, nodeConfig = [], gatewayConfig = [] } = options
        await this.startPostgres()
        const nameOf = (line: string) => line.split(/[ =]/)[0]
        const small = SMALL_NODE.filter(line => !nodeConfig.map(nameOf).includes(nameOf(line)))
        const gateway = [`sign-in-url = ${serviceUrl}/sign-in?sale={sale}`, `checkout-url = ${serviceUrl}/pay?order={token}`,
            `checkout-secret-file = ${this.secretFile("checkout")}`, ...gatewayConfig]
        await this.ctl("demo", "up", "--dir", `${this.dir}/demo`, "--wait", "120s", "--nodes", String(nodes), "--no-backup",
            "--postgres-url", this.postgresUrl("holdfast"), "--node-config", this.write("node.ini", [...small, ...nodeConfig]),
            "--gateway-config", this.write("gateway.ini", gateway))
        const exported = readFileSync(`${this.dir}/demo/env`, "utf8").matchAll(/^export (\w+)='?(.*?)'?$/gm)
        this.environment = { ...ENVIRONMENT, ...Object.fromEntries([...exported].map(([, name = "", value]) => [name, value])) }
        this.url = this.environment.HOLDFAST_URL ?? ""
        this.adminUrl = this.environment.HOLDFAST_ADMIN_URL ?? ""

        await this.addKey("shop", "shop")
    }
}
