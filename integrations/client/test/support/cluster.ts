// A demo cluster of one node with PostgreSQL and a relay.
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { chmodSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { Holdfast, type Schemas } from "../../src/index.js"
import { BUILD_DIR } from "../../tools/generated.js"

const NODE_OPTIONS = `shards = 2
users-max = 500000
eligibilities-max = 1000000
orders-max = 500000
idempotency-max = 1000000
segment-size = 8MiB
`

/** Waits for the end of its input, which also comes when the test is killed. */
const JANITOR = `read -r _; "$1" demo down --dir "$2/demo" --wipe --yes && rm -r "$2"`

export const PRICE = 1000

export class Cluster {
    readonly #folder = mkdtempSync(join(tmpdir(), "holdfast-client-"))
    readonly #demo = join(this.#folder, "demo")
    readonly #env: Record<string, string> = {}
    readonly #janitor = spawn("sh", ["-c", JANITOR, "sh", join(BUILD_DIR, "tools/ctl/holdfastctl"), this.#folder],
        { detached: true, stdio: ["pipe", "ignore", "inherit"] })
    /** The administration listener, which has every route. */
    url = ""
    admin!: Holdfast

    async start(): Promise<void> {
        chmodSync(this.#folder, 0o755) // PostgreSQL runs as another user if the test runs as root
        const [node, gateway] = [join(this.#folder, "node.ini"), join(this.#folder, "gateway.ini")]
        writeFileSync(node, NODE_OPTIONS)
        writeFileSync(gateway, "checkout-url = https://shop.example/pay?order={token}\n" +
            `checkout-secret-file = ${join(this.#demo, "secrets/checkout")}\n`)
        await this.ctl("demo", "up", "--dir", this.#demo, "--nodes", "1", "--no-backup", "--node-config", node,
            "--gateway-config", gateway)
        for (const [, name, value] of readFileSync(join(this.#demo, "env"), "utf8").matchAll(/^export (\w+)='?(.*?)'?$/gm)) {
            this.#env[name!] = value!
        }
        this.url = this.#env.HOLDFAST_ADMIN_URL!
        this.admin = new Holdfast({ url: this.url, token: this.secret("admin.key") })
    }

    async stop(): Promise<void> {
        this.#janitor.stdin.end()
        await once(this.#janitor, "exit")
    }

    async ctl(...words: string[]): Promise<string> {
        const outside = Object.entries(process.env).filter(([name]) => !name.startsWith("HOLDFAST_"))
        const env = { ...Object.fromEntries(outside), ...this.#env }
        return (await promisify(execFile)(join(BUILD_DIR, "tools/ctl/holdfastctl"), words, { env })).stdout
    }

    /** The file's content as a user reads it, with its line feed. */
    secret(name: string): string {
        return readFileSync(join(this.#demo, "secrets", name), "utf8")
    }

    nodePid(): number {
        const state = JSON.parse(readFileSync(join(this.#demo, "demo.json"), "utf8")) as
            { processes: { "node-1": { pid: number } } }
        return state.processes["node-1"].pid
    }

    /** Opens a sale with a SKU of the same ID, and returns an order of one unit for a user. */
    async sale(id: string, units: number, options: Partial<Schemas["SalePut"]> = {}): Promise<Wish> {
        const headers = { "If-None-Match": "*" }
        await this.admin.call("putSku", { path: { sku: id }, headers })
        await this.admin.call("adjustStock", { path: { sku: id }, body: { delta: units } })
        const offers = [{ sku: id, unit_price: PRICE }]
        const times = { opens_at: inMinutes(-1), closes_at: inMinutes(60) }
        const body = { currency: "EUR", ...times, orders_per_user_max: 10, offers, ...options }
        await this.admin.call("putSale", { path: { sale: id }, headers, body })
        return (user, quantity = 1) => ({ sale_id: id, user_id: user, lines: [{ sku: id, quantity }] })
    }

    async ordersOf(sale: string): Promise<Schemas["Order"][]> {
        return (await this.admin.call("listOrders", { query: { sale_id: sale } })).items
    }
}

type Wish = (user: string, quantity?: number) => Pick<Schemas["OrderPost"], "sale_id" | "user_id" | "lines">

export function inMinutes(minutes: number): string {
    return new Date(Date.now() + minutes * 60_000).toISOString()
}
