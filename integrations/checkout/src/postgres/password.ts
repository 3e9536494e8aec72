/** Finds the password when a server asks for one. A password file is read each time, so a change needs no restart. */
import { open } from "node:fs/promises"
import path from "node:path"
import pgpass from "pgpass/lib/helper.js"
import { messageOf } from "../errors.js"
import { PostgresRefusal } from "./refusal.js"
import type { Parameters, PostgresUrl, Server } from "./url.js"

/** libpq looks up the socket in this folder as localhost. */
const DEFAULT_SOCKET_FOLDER = "/var/run/postgresql"
const GROUP_AND_OTHERS = 0o077

async function lookUp(file: string, { host, port }: Server, { all }: PostgresUrl): Promise<string> {
    const handle = await open(file)
    try {
        const status = await handle.stat()
        if (!status.isFile() || status.mode & GROUP_AND_OTHERS) throw new Error(`${file} must be a file with the mode 0600`)
        const connection = { host, port, database: all.dbname, user: all.user }
        const entries = (await handle.readFile("utf8")).split(/\r?\n/).map(line => pgpass.parseLine(line))
        // The last matching line counts, as in pg. libpq and pgpass.getPassword use the first.
        const match = entries.findLast(entry => entry && pgpass.isValidEntry(entry) && pgpass.match(connection, entry))
        if (!match) throw new Error(`${file} has no line for this server, database and user`)
        return match.password
    } finally {
        await handle.close()
    }
}

export async function passwordFor(server: Server, url: PostgresUrl, environment: Parameters): Promise<string> {
    if (url.all.password) return url.all.password
    const file = url.all.passfile ?? path.join(environment.HOME ?? ".", ".pgpass")
    const hosts = server.host === DEFAULT_SOCKET_FOLDER ? [server.host, "localhost"] : [server.host]
    let firstError
    for (const host of hosts) {
        try {
            return await lookUp(file, { ...server, host }, url)
        } catch (error) {
            firstError ??= error
        }
    }
    throw new PostgresRefusal(`The server asks for a password. Set passfile, or correct that file: ${messageOf(firstError)}`)
}
