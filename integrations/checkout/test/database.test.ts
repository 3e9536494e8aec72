// The service's database: those of earlier releases, and behind a connection pooler.
import assert from "node:assert/strict"
import { execFileSync, spawn } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { after, test, type TestContext } from "node:test"
import pg from "pg"
import { pino } from "pino"
import { Connector } from "../src/postgres/connector.js"
import { parsePostgresUrl } from "../src/postgres/url.js"
import { MIGRATIONS } from "../src/schema/index.js"
import { reservePort, Shop, until } from "./support/index.js"
import { OWNER, ownerSteps, pathOf } from "./support/owner.js"
import { assertOutcome } from "./support/purchases.js"
import { StaffMember } from "./support/staff.js"

const PAID = { status: "paid" as const, kept: 12_000, mails: ["receipt"] }

const shop = await Shop.start({ serve: false })
after(() => shop.stop())
const sale = await shop.createSale()

/** Uses the server's own pg_dump, because an older one refuses to run. The key after \restrict is random. */
async function dumpSchema(): Promise<string[]> {
    const [programs] = await shop.query("SELECT setting || '/pg_dump' AS pg_dump FROM pg_config WHERE name = 'BINDIR'")
    const schema = execFileSync(String(programs!.pg_dump), ["--schema-only", shop.postgresUrl], { encoding: "utf8" })
    return schema.split("\n").filter(line => !/^\\(un)?restrict /.test(line))
}

async function restore(release: string): Promise<void> {
    await shop.query("DROP SCHEMA IF EXISTS checkout CASCADE")
    await shop.query(readFileSync(new URL(`../../test/database-${release}.sql`, import.meta.url), "utf8"))
}

await shop.service.start()
await shop.service.kill()
const newSchema = await dumpSchema()

const RELEASES = [["3e526ac3", 6], ["230a38fc", 12], ["ebd44226", 18], ["23f6113c", 21], ["4da9308e", 21]] as const

for (const [release, relations] of RELEASES) {
    test(`the database of release ${release} is migrated with all its data, and its buyers keep their IDs`, async () => {
        await restore(release)
        // A migration may make a job run earlier.
        const tables = await shop.query(`
            SELECT format('SELECT row(%s)::text FROM checkout.%I ORDER BY 1', string_agg(column_name, ', '), table_name) AS read
            FROM information_schema.columns WHERE table_schema = 'checkout' AND column_name NOT IN ('version', 'due_at')
            GROUP BY table_name`)
        const dump = () => Promise.all(tables.map(({ read }) => shop.query(String(read))))
        const before = await dump(), buyers = await shop.query("SELECT email, user_id FROM checkout.buyers")
        const planned = await shop.query("SELECT key FROM checkout.jobs WHERE due_at IS NOT NULL ORDER BY 1")
        assert.deepEqual(before.map(rows => rows.length > 0), Array(relations).fill(true))

        const shown = await shop.service.run("show", "ada@mail.example")
        assert.match(shown.stdout, /Heidestraße 17/, shown.stderr)
        assert.deepEqual(await shop.query("SELECT version FROM checkout.installation"), [{ version: MIGRATIONS.length }])
        // A difference means that a released migration was edited. Add a new migration instead.
        assert.deepEqual(await dumpSchema(), newSchema)
        assert.deepEqual(await dump(), before)
        assert.deepEqual(await shop.query("SELECT key FROM checkout.jobs WHERE due_at IS NOT NULL ORDER BY 1"), planned)
        await shop.service.start()
        for (const { email, user_id } of buyers) assert.equal((await shop.signIn(sale, String(email))).userId, user_id)
        await shop.service.kill()
    })
}

test("a draft of release ebd44226 keeps its link and its SKU, and can get an article number", async t => {
    const id = "harbour-shirt-1a2b3c", sku = "harbour-shirt-m-f710330e", edit = `${pathOf(id)}/edit`
    await restore("ebd44226")
    await shop.admin.call("putSku", { path: { sku }, headers: { "If-None-Match": "*" }, body: { title: "M" } })
    await shop.createSale({ id, prices: {}, offers: [{ sku, unit_price: 4900 }], draft: true })
    shop.configure({ owner: { addresses: [OWNER] } })
    await shop.service.start()
    t.after(() => shop.service.kill())
    const owner = await StaffMember.signIn(shop, OWNER), { fill, formAt, press } = ownerSteps(() => owner)
    await fill(edit, { title: "Forest Shirt", units0: "7", article0: "FS-M" })
    assert.match((await press(id, "publish")).text, /is published.*\/s\/harbour-shirt-1a2b3c /)
    const { sku0, units0, article0 } = await formAt(edit)
    assert.deepEqual([sku0, units0, article0], [sku, "7", "FS-M"])
})

/** Returns the port of a PgBouncer in front of the cluster's PostgreSQL. */
async function startPgBouncer(t: TestContext, ...settings: string[]): Promise<number> {
    const port = await reservePort(), config = `${shop.dir}/pgbouncer-${port}.ini`
    writeFileSync(config, [
        "[databases]", `* = host=${shop.cluster.dir}/pg user=postgres`,
        "[pgbouncer]", "listen_addr = 127.0.0.1", `listen_port = ${port}`, "unix_socket_dir =", "auth_type = any",
        ...settings, ...process.getuid?.() === 0 ? ["user = postgres"] : [],
    ].join("\n"))
    const bouncer = spawn("/usr/sbin/pgbouncer", [config], { stdio: ["ignore", "ignore", "pipe"] })
    t.after(() => bouncer.kill("SIGKILL"))
    let log = ""
    bouncer.stderr.on("data", chunk => log += String(chunk))
    await until(() => `PgBouncer: ${log}`, () => log.includes("process up"))
    return port
}

function connectorTo(...ports: number[]): Connector {
    const url = `postgresql://postgres@${ports.map(port => `127.0.0.1:${port}`).join()}/${shop.name}?sslmode=disable`
    return new Connector(parsePostgresUrl(url, {}), pino({ enabled: false }), true, {})
}

test("a purchase works through PgBouncer with session pooling", async t => {
    const pooled = await shop.sibling({ serve: false }), port = await startPgBouncer(t, "pool_mode = session")
    pooled.configure({ postgres_url: `postgresql://postgres@127.0.0.1:${port}/${pooled.name}` })
    await pooled.service.start()
    await assertOutcome(pooled, await pooled.buy(sale), PAID)
    await pooled.service.kill()
})

test("check and serve refuse PgBouncer with transaction pooling, and a command without jobs accepts it", async t => {
    const pooled = await shop.sibling({ serve: false }), port = await startPgBouncer(t, "pool_mode = transaction")
    pooled.configure({ postgres_url: `postgresql://postgres@127.0.0.1:${port}/${pooled.name}` })
    const checked = await pooled.service.run("check")
    assert.match(checked.stdout, /^wrong +postgres_url: A connection pooler .*pool_mode = session/m)
    assert.equal(checked.status, 2)
    await assert.rejects(pooled.service.start(), /status 2:\npostgres_url: A connection pooler .*pool_mode = session/)
    assert.deepEqual(await pooled.query("SELECT to_regnamespace('checkout') AS schema"), [{ schema: null }])
    assert.match((await pooled.service.run("show", "ada@mail.example")).stderr, /^Nothing is stored/)
})

for (const settings of [["pool_mode = statement"], ["pool_mode = transaction", "default_pool_size = 1"],
    ["pool_mode = transaction", "server_round_robin = 1"]]) {
    test(`PgBouncer is refused with ${settings.join(" and ")}, also when it has several idle sessions`, async t => {
        const port = await startPgBouncer(t, ...settings)
        const others = new pg.Pool({ host: "127.0.0.1", port, user: "postgres", database: shop.name })
        await Promise.all(Array.from({ length: 8 }, () => others.query("SELECT pg_sleep(0.02)"))).finally(() => others.end())
        await assert.rejects(connectorTo(port).open(), /pool_mode = session/)
    })
}

test("of several servers, one behind a pooler with transaction pooling is not used", async t => {
    const shared = await startPgBouncer(t, "pool_mode = transaction"), own = await startPgBouncer(t, "pool_mode = session")
    const client = await connectorTo(shared, own).open()
    await client.end()
    assert.equal(client.port, own)
})
