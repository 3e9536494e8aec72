/**
 * Reads `postgres_url` and the PG* variables in libpq's syntax. The library pg knows neither lists of hosts nor key=value
 * strings. No message quotes a value, which could be a part of the password.
 */
import { userInfo } from "node:os"
import { parse } from "pg-connection-string"

export type Parameters = Partial<Record<string, string>>

export interface Server {
    /** A name, an address, or the folder of a Unix socket. */
    host: string
    port: number
}

export interface PostgresUrl {
    servers: Server[]
    /** The parameters of the URL itself. */
    given: Parameters
    /** The same, completed by the environment. */
    all: Parameters & { user: string, dbname: string }
    /** The parameters and variables that have no effect. They cause a warning. */
    ignored: string[]
}

/** The parameters that a variable can replace. */
const VARIABLES = {
    host: "PGHOST", port: "PGPORT", dbname: "PGDATABASE", user: "PGUSER", password: "PGPASSWORD", passfile: "PGPASSFILE",
    options: "PGOPTIONS", application_name: "PGAPPNAME", client_encoding: "PGCLIENTENCODING",
    connect_timeout: "PGCONNECT_TIMEOUT", target_session_attrs: "PGTARGETSESSIONATTRS", sslmode: "PGSSLMODE",
    sslrootcert: "PGSSLROOTCERT", sslcert: "PGSSLCERT", sslkey: "PGSSLKEY", sslnegotiation: "PGSSLNEGOTIATION",
    sslcrl: "PGSSLCRL", channel_binding: "PGCHANNELBINDING", ssl_min_protocol_version: "PGSSLMINPROTOCOLVERSION",
    ssl_max_protocol_version: "PGSSLMAXPROTOCOLVERSION", sslcertmode: "PGSSLCERTMODE", sslsni: "PGSSLSNI",
    gssencmode: "PGGSSENCMODE", requiressl: "PGREQUIRESSL", sslcrldir: "PGSSLCRLDIR", require_auth: "PGREQUIREAUTH",
    requirepeer: "PGREQUIREPEER",
}

/** The parameters that pg applies by itself. */
export const PASSED_ON = ["options", "application_name", "fallback_application_name", "client_encoding", "statement_timeout",
    "lock_timeout", "idle_in_transaction_session_timeout", "query_timeout"]

const SUPPORTED = new Set([...Object.keys(VARIABLES), ...PASSED_ON, "sslpassword", "ssl", "uselibpqcompat"])

/** With these variables, libpq would choose another server. */
const IGNORED_VARIABLES = ["PGHOSTADDR", "PGSERVICE", "PGLOADBALANCEHOSTS"]

/** libpq's other security parameters, with the values that the service fulfils. Any other value is refused. */
const SECURITY_PARAMETERS: Partial<Record<keyof typeof VARIABLES, { values?: string[], alternative?: string }>> = {
    channel_binding: { values: ["disable", "prefer", "require"] },
    ssl_min_protocol_version: { values: ["TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"] },
    ssl_max_protocol_version: { values: ["TLSv1.2", "TLSv1.3"] },
    sslcertmode: { values: ["allow"] },
    sslsni: { values: ["1"] },
    gssencmode: { values: ["disable", "prefer"] },
    requiressl: { values: ["0"], alternative: "sslmode=verify-full" },
    sslcrldir: { alternative: "sslcrl" },
    require_auth: { alternative: "channel_binding=require" },
    requirepeer: {},
}

/** The parameters of which only some values have an effect. The service cannot work with a read-only server. */
const SUPPORTED_VALUES = {
    target_session_attrs: /^(any|read-write|primary)$/, connect_timeout: /^[1-9]\d{0,3}$/,
}

const SSL_MODES = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"]

const URL_PARTS = /^(?<start>postgres(?:ql)?:\/\/(?:[^/?#]*@)?)(?<hosts>[^/?#]*)(?<path>[^?#]*)(?<query>\?[^#]*)?/
const HOST_AND_PORT = /^(?:\[(?<ipv6>.+)\]|(?<name>[^:]*))(?::(?<port>.*))?$/
const KEY_AND_VALUE = /\s*(?<key>\w+)\s*=\s*(?:'(?<quoted>(?:\\.|[^\\'])*)'|(?!')(?<bare>(?:\\.|[^\\\s])*))\s*/gsy

function withoutEmpty(parameters: Parameters): Parameters {
    return Object.fromEntries(Object.entries(parameters).filter(([, value]) => value))
}

function parseUrl({ start = "", hosts = "", path = "", query = "" }: Parameters): { given: Parameters, ignored: string[] } {
    const { user, password, database } = parse(`${start}host${path}`)
    const addresses = hosts.split(",").map(address => HOST_AND_PORT.exec(address)?.groups ?? {})
    const ports = addresses.map(({ port }) => port ?? "")
    const fromAuthority = {
        user, password, dbname: database ?? undefined,
        host: addresses.map(({ ipv6, name }) => decodeURIComponent(ipv6 ?? name ?? "")).join(),
        port: ports.some(port => port) ? ports.join() : undefined,
    }
    // As in pg, dbname in the query has no effect. Applying it could move an installation to an empty database.
    const { dbname, ...fromQuery } = withoutEmpty(Object.fromEntries(new URLSearchParams(query)))
    const isIgnored = dbname !== undefined && dbname !== database
    return { given: withoutEmpty({ ...fromAuthority, ...fromQuery }), ignored: isIgnored ? ["dbname"] : [] }
}

function parseKeysAndValues(text: string): { given: Parameters, ignored: string[] } {
    const pairs = [...text.matchAll(KEY_AND_VALUE)]
    if (pairs.length === 0 || pairs.map(([pair]) => pair).join("") !== text) {
        throw new Error("must start with postgresql://, or consist of key=value pairs")
    }
    const given: Parameters = {}
    for (const { groups: { key = "", quoted, bare = "" } = {} } of pairs) given[key] = (quoted ?? bare).replace(/\\(.)/gs, "$1")
    if (given.service) throw new Error("must name the server itself, because service is not supported")
    if (!given.host) [given.host, given.hostaddr] = [given.hostaddr, undefined]
    return { given: withoutEmpty(given), ignored: [] }
}

function serversOf({ host = "", port = "" }: Parameters): Server[] {
    const hosts = host.split(","), ports = port.split(",")
    if (ports.length > 1 && ports.length !== hosts.length) throw new Error("must have one port, or one for each host")
    return hosts.map((name, index) => {
        const digits = (ports[index] ?? port).trim() || "5432"
        if (!/^\d+$/.test(digits) || Number(digits) < 1 || Number(digits) > 65535) {
            throw new Error("must have ports from 1 to 65535. In a URL, percent-encode the special characters of a password")
        }
        return { host: name || "localhost", port: Number(digits) }
    })
}

/** Refuses what libpq refuses, because ignoring it could leave the connection less protected than was intended. */
function checkTlsRequest({ sslmode, ssl }: Parameters): void {
    const modes = SSL_MODES.join(", ")
    if (sslmode && !SSL_MODES.includes(sslmode)) {
        throw new Error(`must have one of these values for sslmode or PGSSLMODE: ${modes}. `
            + "To encrypt without verifying, set sslmode=require and uselibpqcompat=true")
    }
    if (ssl && ssl !== "true") throw new Error(`must have sslmode instead of ssl, with one of these values: ${modes}`)
}

function checkSecurityParameters(parameters: Parameters): void {
    for (const [name, { values = [], alternative }] of Object.entries(SECURITY_PARAMETERS)) {
        const value = parameters[name]
        if (value === undefined || values.includes(value)) continue
        const names = `${name} or ${VARIABLES[name as keyof typeof VARIABLES]}`
        const rule = values.length > 0 ? `must have one of these values for ${names}: ${values.join(", ")}`
            : `must not have ${names}, which the service cannot enforce`
        throw new Error(alternative ? `${rule}. Use ${alternative} instead` : rule)
    }
}

export function parsePostgresUrl(text: string, environment: Parameters): PostgresUrl {
    const parts = URL_PARTS.exec(text.replace(/[\t\r\n]/g, ""))?.groups
    const { given, ignored } = parts ? parseUrl(parts) : parseKeysAndValues(text)
    const inherited = Object.fromEntries(Object.entries(VARIABLES).map(([name, variable]) => [name, environment[variable]]))
    const all = { ...withoutEmpty(inherited), ...given }
    checkTlsRequest(all)
    checkSecurityParameters(all)
    ignored.push(...Object.keys(given).filter(name => !SUPPORTED.has(name)), ...IGNORED_VARIABLES.filter(name => environment[name]))
    for (const [name, values] of Object.entries(SUPPORTED_VALUES)) {
        if (all[name] === undefined || values.test(all[name])) continue
        ignored.push(`this value of ${name}`)
        delete all[name]
    }
    // The variable USER comes first, as it does in pg.
    const user = all.user ?? (environment.USER || userInfo().username)
    return { servers: serversOf(all), given, all: { ...all, user, dbname: all.dbname ?? user }, ignored }
}
