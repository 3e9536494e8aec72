// What postgres_url means, with real servers: TLS from a private authority, passwords, and several hosts.
import assert from "node:assert/strict"
import { execFileSync } from "node:child_process"
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:net"
import { after, test } from "node:test"
import pg from "pg"
import { pino } from "pino"
import { createPool } from "../src/database.js"
import { messageOf } from "../src/errors.js"
import { Connector } from "../src/postgres/connector.js"
import { isRefusedByPostgres } from "../src/postgres/refusal.js"
import { type Parameters, parsePostgresUrl } from "../src/postgres/url.js"
import { listen, reservePort, Shop } from "./support/index.js"
import { makeCertificate, Postgres } from "./support/postgres.js"
import { assertOutcome } from "./support/purchases.js"

const PASSWORD = "p@ss: w'rd"
const SESSION = `SELECT CASE WHEN client_dn IS NOT NULL THEN 'certificate' WHEN ssl THEN 'tls' ELSE 'plain' END AS transport
                 FROM pg_stat_ssl WHERE pid = pg_backend_pid()`

// Each role has its own rule. Only `either` and `unencrypted` may connect without TLS.
const secure = await Postgres.start({
    tls: true,
    access: ["hostssl all postgres 127.0.0.0/8 trust", "host all either 127.0.0.0/8 trust",
        "hostnossl all unencrypted 127.0.0.0/8 trust", "hostssl all certified 127.0.0.0/8 cert",
        "hostssl all secretive 127.0.0.0/8 scram-sha-256", "host all careless 127.0.0.0/8 password"],
})
const plain = await Postgres.start({ access: ["host all all 127.0.0.0/8 trust"] })
after(() => Promise.all([secure.stop(), plain.stop()]))
await secure.query(`DO $$ BEGIN CREATE USER either; CREATE USER unencrypted; CREATE USER certified;
                    SET password_encryption = 'scram-sha-256'; CREATE USER secretive PASSWORD ${pg.escapeLiteral(PASSWORD)};
                    CREATE USER careless PASSWORD ${pg.escapeLiteral(PASSWORD)}; END $$`)

const { dir } = secure, CA = `${dir}/ca.crt`, OTHER_CA = `${dir}/other.crt`
makeCertificate(`${dir}/other`, "Other authority")
makeCertificate(`${dir}/client`, "certified", `${dir}/ca`)
execFileSync("openssl", ["pkey", "-in", `${dir}/client.key`, "-out", `${dir}/locked.key`, "-aes128", "-passout", "pass:sesame"])

/** A home folder with these files in .postgresql. */
function home(name: string, files: Record<string, string>): Parameters {
    mkdirSync(`${dir}/${name}/.postgresql`, { recursive: true })
    for (const [file, source] of Object.entries(files)) copyFileSync(source, `${dir}/${name}/.postgresql/${file}`)
    return { HOME: `${dir}/${name}` }
}

function passfile(name: string, password: string, mode = 0o600): string {
    const line = `127.0.0.1:${secure.port}:postgres:secretive:${password.replace(":", "\\:")}`
    writeFileSync(`${dir}/${name}`, `*:1:*:*:other\n${line}\n`, { mode })
    return `${dir}/${name}`
}

const EMPTY_HOME = home("empty", {})
const TRUSTING = home("trusting", { "root.crt": CA }), MISTRUSTING = home("other", { "root.crt": OTHER_CA })
const CERTIFIED = home("certified",
    { "root.crt": CA, "postgresql.crt": `${dir}/client.crt`, "postgresql.key": `${dir}/client.key` })

const at = (query: string, user = "postgres", host = "127.0.0.1") => `postgresql://${user}@${host}:${secure.port}/postgres?${query}`
const misnamed = (query: string) => at(query, "postgres", "127.0.0.2")
const withoutTls = (query: string) => `postgresql://postgres@127.0.0.1:${plain.port}/postgres?${query}`

function connectorFor(url: string, variables: Parameters = {}, log = pino({ enabled: false })): Connector {
    const environment = { ...EMPTY_HOME, ...variables }
    return new Connector(parsePostgresUrl(url, environment), log, true, environment)
}

async function transportOf(client: pg.Client): Promise<string> {
    return (await client.query<{ transport: string }>(SESSION).finally(() => client.end())).rows[0]!.transport
}

/** The transport as the server sees it, with what `check` would print. */
async function outcomeOf(url: string, variables?: Parameters): Promise<string> {
    const connector = connectorFor(url, variables)
    try {
        const transport = await transportOf(await connector.open()), { report } = connector
        return `${transport} ${report?.isWarning ? "warning" : "ok"}: ${report?.text}`
    } catch (error) {
        return `${isRefusedByPostgres(error) ? "wrong" : "unavailable"}: ${messageOf(error)}`
    }
}

async function assertOutcomes(cases: [url: string, expected: RegExp, variables?: Parameters][]): Promise<void> {
    for (const [url, expected, variables] of cases) {
        const outcome = await outcomeOf(url, variables)
        assert.match(outcome, expected, `${url} ${JSON.stringify(variables ?? {})}\n${outcome}`)
    }
}

const VERIFIED = /^tls ok: .* is encrypted and verified\.$/, UNVERIFIED = /^tls ok: .* the server is not verified\.$/
const ONLY_AUTHORITY = /^tls ok: .* unverified host name\.$/, UNTRUSTED = /^wrong: .*certificate.* Set sslrootcert/
const PLAIN_WARNING = /^plain warning: .* is not encrypted\. Set sslmode=verify-full/

test("without sslmode, a server on another host is verified", () => {
    // A connection to 0.0.0.0 reaches this machine, although that is no loopback address.
    const elsewhere = (url: string) => url.replace("127.0.0.1", "0.0.0.0")
    const remedies = (cause: string) => new RegExp(`^wrong: .*${cause}.* set sslrootcert .* or set sslmode=disable`)
    return assertOutcomes([
        [elsewhere(withoutTls("")), remedies("does not support SSL")],
        [elsewhere(at("", "either")), remedies("certificate")],
        [elsewhere(at("", "either")), remedies("altnames"), TRUSTING],
        [elsewhere(withoutTls("sslmode=disable")), /^plain ok/],
        [elsewhere(withoutTls("")), /^plain ok/, { PGSSLMODE: "disable" }],
    ])
})

test("on loopback without sslmode, TLS is preferred, and plain text causes a warning", () => assertOutcomes([
    [at(""), UNVERIFIED],
    [at("", "either"), UNVERIFIED],
    [at("", "unencrypted"), PLAIN_WARNING],
    [withoutTls(""), PLAIN_WARNING],
    [at(""), ONLY_AUTHORITY, TRUSTING],
    [at(""), UNTRUSTED, MISTRUSTING],
    [at("", "either"), PLAIN_WARNING, MISTRUSTING],
    [at("", "either"), PLAIN_WARNING, { PGSSLMODE: "allow" }],
    [at(""), UNVERIFIED, { PGSSLMODE: "allow" }],
    [at("sslmode=disable", "either"), /^plain ok: .* is not encrypted\.$/, { PGSSLMODE: "require" }],
    [at("sslmode=disable"), /^wrong: no pg_hba.conf entry/],
    [`postgresql://postgres@/postgres?host=${dir}&port=${secure.port}&sslmode=verify-full`, /^plain ok: $/],
    [`postgresql://nobody@127.0.0.1:${plain.port}/postgres`, /^wrong: role "nobody" does not exist\.$/],
]))

test("verify-full verifies the authority and the host name", () => assertOutcomes([
    [at(`sslmode=verify-full&sslrootcert=${CA}`), VERIFIED],
    [at("sslmode=verify-full"), VERIFIED, TRUSTING],
    [at(""), VERIFIED, { PGSSLMODE: "verify-full", PGSSLROOTCERT: CA }],
    [at("sslrootcert=system"), VERIFIED, { SSL_CERT_FILE: CA }],
    [at("sslrootcert=system"), UNTRUSTED, TRUSTING],
    [at("sslmode=verify-full", "either"), UNTRUSTED],
    [at(`sslmode=verify-full&sslrootcert=${OTHER_CA}`, "either"), UNTRUSTED, TRUSTING],
    [at(`sslmode=verify-full&sslrootcert=${dir}/absent`), /^wrong: sslrootcert: .*no such file/, TRUSTING],
    [misnamed(`sslmode=verify-full&sslrootcert=${CA}`), /^wrong: .*altnames.*\. Use a host name from the certificate/],
    [misnamed("sslmode=verify-ca&uselibpqcompat=true&sslrootcert=system"), /^wrong: .*altnames/, { SSL_CERT_FILE: CA }],
    [withoutTls("sslmode=verify-full"), /^wrong: The server does not support SSL connections\. Turn on ssl/],
]))

test("weaker modes still verify fully, and a refusal names this difference from libpq", async () => {
    for (const mode of ["allow", "prefer", "require", "verify-ca"]) {
        const difference = new RegExp(`^wrong: .*Unlike libpq, the service treats sslmode=${mode} as sslmode=verify-full`)
        await assertOutcomes([
            [at(`sslmode=${mode}&sslrootcert=${CA}`), VERIFIED],
            [at(`sslmode=${mode}`, "either"), difference],
            [misnamed(`sslmode=${mode}&sslrootcert=${CA}`), difference],
            [withoutTls(`sslmode=${mode}`), difference],
        ])
    }
    await assertOutcomes([[at("sslmode=prefer&uselibpqcompat=true"), /^wrong: .*Unlike libpq/]])
    await assertOutcomes([[at(""), /^wrong: .*Unlike libpq.*sslmode=require and uselibpqcompat=true/, { PGSSLMODE: "require" }]])
})

test("with uselibpqcompat, require and verify-ca have libpq's meaning", () => assertOutcomes([
    [at("sslmode=require&uselibpqcompat=true"), UNVERIFIED],
    [at(`sslmode=require&uselibpqcompat=true&sslrootcert=${OTHER_CA}`), UNTRUSTED],
    [misnamed("sslmode=require&uselibpqcompat=true"), ONLY_AUTHORITY, TRUSTING],
    [misnamed(`sslmode=verify-ca&uselibpqcompat=true&sslrootcert=${CA}`), ONLY_AUTHORITY],
    [at("sslmode=verify-ca&uselibpqcompat=true"), UNTRUSTED, MISTRUSTING],
    [at("sslmode=verify-ca&uselibpqcompat=true"), /^wrong: sslmode=verify-ca needs sslrootcert/],
    [withoutTls("sslmode=require&uselibpqcompat=true"), /^wrong: The server does not support SSL/],
]))

test("a URL with TLS parameters accepts and rejects the same servers as the library pg", async () => {
    const modes = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"].map(mode => `sslmode=${mode}`).concat("ssl=true")
    const queries = modes.flatMap(mode => ["", `&sslrootcert=${CA}`, `&sslrootcert=${OTHER_CA}`].map(root => mode + root))
        .concat(`sslrootcert=${CA}`, `sslrootcert=${OTHER_CA}`)
        .flatMap(query => query.includes("prefer") ? [query] : [query, `${query}&uselibpqcompat=true`])
    const seen = new Set<string>()
    for (const url of queries.flatMap(query => [at(query, "either"), at(query, "either", "127.0.0.2"), withoutTls(query)])) {
        const expected = await Promise.resolve().then(async () => {
            const client = new pg.Client(url).on("error", () => undefined)
            await client.connect()
            return transportOf(client)
        }).catch(() => "wrong")
        const now = await outcomeOf(url, MISTRUSTING)
        assert.equal(/^\w+/.exec(now)?.[0], expected, `${url}\n${now}`)
        seen.add(expected)
    }
    assert.deepEqual([...seen].sort(), ["plain", "tls", "wrong"])
})

test("a request for TLS that libpq does not know is refused with the alternative", () => {
    for (const mode of ["no-verify", "verify_full"]) {
        const advice = /values for sslmode or PGSSLMODE: disable, .*sslmode=require and uselibpqcompat=true/
        assert.throws(() => parsePostgresUrl(at(`sslmode=${mode}`), {}), advice)
        assert.throws(() => parsePostgresUrl(at(""), { PGSSLMODE: mode }), advice)
    }
    for (const value of ["0", "1", "false", "no-verify"]) {
        assert.throws(() => parsePostgresUrl(at(`ssl=${value}`), {}), /sslmode instead of ssl/)
    }
})

test("a client certificate comes from the URL, the variables or the home folder", () => {
    const query = `sslmode=verify-full&sslrootcert=${CA}`, certificate = `${query}&sslcert=${dir}/client.crt`
    return assertOutcomes([
        [at(`${certificate}&sslkey=${dir}/client.key`, "certified"), /^certificate ok/],
        [at(`${certificate}&sslkey=${dir}/locked.key&sslpassword=sesame`, "certified"), /^certificate ok/],
        [at(query, "certified"), /^certificate ok/, { PGSSLCERT: `${dir}/client.crt`, PGSSLKEY: `${dir}/client.key` }],
        [at("", "certified"), /^certificate ok/, CERTIFIED],
        [at(query, "certified"), /^wrong: connection requires a valid client certificate/],
        [at(query), /^tls warning: .* works only without .*other.crt/, { PGSSLCERT: OTHER_CA, PGSSLKEY: `${dir}/other.key` }],
    ])
})

test("a password comes from the URL, a variable or a password file", async () => {
    const right = passfile("right", PASSWORD), asks = at("", "secretive")
    passfile("trusting/.pgpass", PASSWORD)
    writeFileSync(`${dir}/several`, `*:*:*:*:wrong\n${readFileSync(right, "utf8")}`, { mode: 0o600 })
    await assertOutcomes([
        [at("", `secretive:${encodeURIComponent(PASSWORD)}`), /^tls ok/, { PGPASSWORD: "wrong" }],
        [`host = 127.0.0.1 port=${secure.port} dbname=postgres user=secretive password='${PASSWORD.replace("'", "\\'")}'`,
            /^tls ok/],
        [asks, /^tls ok/, { PGPASSWORD: PASSWORD }],
        [`${asks}passfile=${right}`, /^tls ok/, { PGPASSFILE: passfile("wrong", "wrong") }],
        [asks, /^tls ok/, { PGPASSFILE: right }],
        [asks, /^tls ok/, { PGPASSFILE: `${dir}/several` }],
        [asks, /^tls ok/, TRUSTING],
        [asks, /^wrong: The server asks for a password.*no such file/],
        [`${asks}passfile=${dir}/absent`, /^wrong: The server asks for a password.*no such file.*absent/, TRUSTING],
        [`${asks}passfile=${passfile("public", PASSWORD, 0o640)}`, /^wrong: .*mode 0600/],
        [`${asks}sslmode=require`, /^wrong: password authentication failed for user "secretive"\.$/,
            { ...TRUSTING, PGPASSWORD: "x" }],
    ])
    const connector = connectorFor(`${asks}passfile=${passfile("changing", "wrong")}`)
    await assert.rejects(connector.open(), /password authentication failed/)
    passfile("changing", PASSWORD)
    assert.equal(await transportOf(await connector.open()), "tls")
})

test("channel_binding=require accepts only a login that is bound to the TLS connection", () => {
    const unbound = /^wrong: channel_binding=require needs TLS/, variables = { PGPASSWORD: PASSWORD }
    return assertOutcomes([
        [at("channel_binding=require", "secretive"), /^tls ok/, variables],
        [at("channel_binding=prefer", "careless"), /^tls ok/, variables],
        // A wrong password would cause another error if it were sent.
        [at("channel_binding=require", "careless"), unbound, { PGPASSWORD: "wrong" }],
        [at("channel_binding=require", "either"), unbound, variables],
        [withoutTls("sslmode=disable"), unbound, { PGCHANNELBINDING: "require" }],
    ])
})

test("a revoked certificate is refused", () => {
    writeFileSync(`${dir}/ca.conf`, `[ca]\ndefault_ca = own\n[own]\ndatabase = ${dir}/revoked\ndefault_md = sha256\n`)
    writeFileSync(`${dir}/revoked`, "")
    const authority = (name: string, ...words: string[]) => execFileSync("openssl",
        ["ca", "-config", `${dir}/ca.conf`, "-cert", `${dir}/${name}.crt`, "-keyfile", `${dir}/${name}.key`, ...words], { stdio: "pipe" })
    const listOf = (name: string) => authority(name, "-gencrl", "-crldays", "1").toString()
    const current = `${dir}/current.crl`, foreign = `${dir}/foreign.crl`, revoking = `${dir}/revoking.crl`
    writeFileSync(foreign, listOf("other"))
    writeFileSync(current, listOf("other") + listOf("ca"))
    authority("ca", "-revoke", `${dir}/data/server.crt`)
    writeFileSync(revoking, listOf("ca"))
    const revoked = /^wrong: certificate revoked\. Give the server/, trusting = `sslrootcert=${CA}`
    return assertOutcomes([
        [at(`${trusting}&sslcrl=${current}`), VERIFIED],
        [at(`${trusting}&sslcrl=${revoking}`), revoked],
        [at(`sslcrl=${revoking}`, "either"), revoked, TRUSTING],
        [at(trusting), revoked, { ...CERTIFIED, PGSSLCRL: revoking }],
        [at(trusting), revoked, home("revoking", { "root.crl": revoking })],
        [at(`${trusting}&sslcrl=${foreign}`), /^wrong: .*Put a current revocation list/],
        [at(`${trusting}&sslcrl=${CA}`), /^wrong: sslcrl: .* contains no revocation list/],
        [at(`sslmode=require&uselibpqcompat=true&sslcrl=${current}`), /^wrong: sslcrl needs sslrootcert/],
    ])
})

test("each other security parameter of libpq is applied or refused", async () => {
    for (const parameter of ["require_auth=scram-sha-256", "requirepeer=postgres", "requiressl=1", "sslcrldir=/crl", "sslsni=0",
        "sslcertmode=require", "gssencmode=require", "channel_binding=yes", "ssl_max_protocol_version=TLSv1"]) {
        const [name = "", value] = parameter.split("="), variable = `PG${name.replaceAll("_", "").toUpperCase()}`
        const refusal = new RegExp(`must .* ${name} or ${variable}`)
        assert.throws(() => parsePostgresUrl(at(parameter), {}), refusal)
        assert.throws(() => parsePostgresUrl(at(""), { [variable]: value }), refusal)
    }
    const trusting = `sslrootcert=${CA}&gssencmode=disable&sslsni=1`
    await assertOutcomes([
        [at(`${trusting}&ssl_min_protocol_version=TLSv1.3`), VERIFIED],
        [at(`${trusting}&ssl_max_protocol_version=TLSv1.2`), VERIFIED],
        [at(`${trusting}&ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2`), /no protocols available/],
    ])
})

test("parameters without effect are named, and the others reach the server", async () => {
    await assertOutcomes([
        [at("keepalives_idle=5&dbname=other&target_session_attrs=standby"),
            /^tls warning: .*ignores dbname, keepalives_idle, PGSERVICE, this value of target_session_attrs\.$/,
            { PGSERVICE: "shop" }],
        [`${withoutTls("sslmode=disable")}\n`, /^plain ok/],
        [`postgresql://nobody@/postgres?port=${plain.port}`, /^wrong: .*connects to localhost if the URL has no host/],
    ])
    const variables = { PGHOST: "127.0.0.1", PGPORT: String(plain.port), PGUSER: "postgres", PGOPTIONS: "-c work_mem=7MB" }
    const client = await connectorFor("postgresql://?statement_timeout=50000", variables).open()
    const { rows } = await client.query(`SELECT current_setting('work_mem') AS memory, current_setting('application_name') AS name,
                                         current_setting('statement_timeout') AS timeout`).finally(() => client.end())
    assert.deepEqual(rows, [{ memory: "7MB", timeout: "50s", name: "holdfast-checkout" }])
})

test("lists of hosts and ports are read as libpq reads them, and a mistake does not show the password", () => {
    const servers = (url: string) => parsePostgresUrl(url, {}).servers.map(({ host, port }) => `${host} ${port}`)
    assert.deepEqual(servers("postgresql://u:p@ss@db1,[::1]:5433,%2Ftmp/shop"), ["db1 5432", "::1 5433", "/tmp 5432"])
    assert.deepEqual(servers("postgres://db:7/shop?host=db1,db2"), ["db1 7", "db2 7"])
    assert.deepEqual(servers("host=db1,db2 port=1,2"), ["db1 1", "db2 2"])
    assert.deepEqual(servers("hostaddr=10.0.0.7 port=1"), ["10.0.0.7 1"])
    for (const url of ["", "db/shop", "service=shop", "mysql://u:hunter2@db", "password='hunter2", "host=a,b,c port=1,2",
        "postgresql://db:65536", "postgresql://u:hunter2/x@db/shop"]) {
        assert.throws(() => servers(url), ({ message }: Error) => message.startsWith("must ") && !message.includes("hunter2"), url)
    }
})

test("of several hosts the writable one is used, also after a failover", async t => {
    const access = ["host all all 127.0.0.0/8 trust"]
    const primary = await Postgres.start({ access })
    t.after(() => primary.stop())
    const standby = await Postgres.start({ access, standby: true })
    t.after(() => standby.stop())
    const urlOf = (...ports: number[]) =>
        `postgresql://postgres@${ports.map(port => `127.0.0.1:${port}`).join()}/postgres?sslmode=disable`
    const down = await reservePort(), lines: string[] = [], log = pino({}, { write: line => lines.push(line) })
    await assertOutcomes([
        [`${urlOf(standby.port)}&target_session_attrs=read-write`, /^unavailable: The server accepts only read-only/],
        [urlOf(down, standby.port), new RegExp(`^unavailable: 127.0.0.1:${down}: .*ECONNREFUSED.*:${standby.port}: .*read-only`)],
    ])

    const pool = createPool(connectorFor(`${urlOf(down, standby.port, primary.port)}&connect_timeout=60`, {}, log), 1, log)
    t.after(() => pool.end())
    const portInUse = async () => (await pool.query<{ port: number }>("SELECT inet_server_port() AS port")).rows[0]?.port
    assert.equal(await portInUse(), primary.port)
    const removed = new Promise(resolve => pool.once("remove", resolve))
    await Promise.all([primary.stop(), standby.query("SELECT pg_promote()"), removed])
    assert.equal(await portInUse(), standby.port)
    assert.match(lines.join(), new RegExp(`The connection to 127.0.0.1:${standby.port}`))
})

test("a host that never responds is given up after connect_timeout, and the next one is tried", async t => {
    const silent = createServer(socket => socket.resume()), port = await listen(silent), down = await reservePort()
    t.after(() => silent.close())
    assert.match(await outcomeOf(`host=127.0.0.1,127.0.0.1 port=${port},${down} connect_timeout=2`),
        /^unavailable: [\d.:]+ The server did not respond in time\. [\d.:]+ connect ECONNREFUSED/)
})

test("the service sells with a server that requires TLS from a private authority", async t => {
    const shop = await Shop.start({ serve: false }), { service } = shop
    t.after(() => shop.stop())
    service.environment = { HOME: `${dir}/empty` }
    shop.configure({ postgres_url: at("sslmode=require") })
    await assert.rejects(service.start(), /status 1:\n.*postgres_url: .*Unlike libpq/)

    // SSL_CERT_FILE replaces the host's store. A command that is run by hand has none of the unit's variables.
    service.environment = { HOME: `${dir}/empty`, SSL_CERT_FILE: CA }
    assert.match((await service.run("check")).stdout, /^ok +postgres_url: .* is encrypted and verified/m)

    // A server with a public certificate stays verified, although ~/.postgresql has the authority of another.
    service.environment = { HOME: `${dir}/other`, NODE_EXTRA_CA_CERTS: CA }
    const checked = await service.run("check")
    assert.match(checked.stdout, /^warning +postgres_url: .* is encrypted and verified\. .* only without .*root.crt/m)
    assert.equal(checked.status, 0)

    service.environment = { HOME: `${dir}/empty` }
    const hosts = `127.0.0.1:${await reservePort()},127.0.0.1:${secure.port}`
    shop.configure({ postgres_url: `postgresql://postgres@${hosts}/postgres?sslmode=verify-full&sslrootcert=${CA}` })
    await service.start()
    await assertOutcome(shop, await shop.buy(await shop.createSale()), { status: "paid", kept: 12_000, mails: ["receipt"] })
    assert.deepEqual(await secure.query(`SELECT DISTINCT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid)
                                         WHERE application_name = 'holdfast-checkout'`), [{ ssl: true }])
})
