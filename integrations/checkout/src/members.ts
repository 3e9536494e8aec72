/** The members' list: the only mail addresses that can sign in, if the configuration names such a file. */
import { readFileSync, statSync } from "node:fs"
import { parse } from "csv-parse/sync"
import type { Logger } from "pino"
import { normalizeAddress } from "./address.js"
import { ConfigError, decodeText } from "./config.js"
import { messageOf } from "./errors.js"

const FILE_BYTES_MAX = 32 << 20

/** Takes every cell that is a mail address, so that an export with other columns works as it is. */
export function parseMembers(bytes: Buffer): Set<string> {
    if (bytes.subarray(0, 2).toString() === "PK" && bytes[2] === 3) throw new Error("it is a workbook; save it as CSV")
    const rows: string[][] = parse(decodeText(bytes), {
        delimiter: [",", ";", "\t"], record_delimiter: ["\r\n", "\n", "\r"], relax_column_count: true, relax_quotes: true,
    })
    const members = new Set<string>()
    rows.forEach((cells, index) => {
        const candidates = cells.filter(cell => cell.includes("@"))
        const addresses = candidates.flatMap(cell => normalizeAddress(/<([^<>]*)>\s*$/.exec(cell)?.[1] ?? cell) ?? [])
        if (candidates.length > 0 && addresses.length === 0) throw new Error(`row ${index + 1} has an invalid mail address`)
        addresses.forEach(address => members.add(address))
    })
    if (members.size === 0) throw new Error("it contains no mail address")
    return members
}

export class Members {
    private addresses = new Set<string>()
    private stamp = ""

    constructor(private readonly file: string | undefined, private readonly log: Logger) {}

    get required(): boolean {
        return this.file !== undefined
    }

    /** Reads the file if it has changed, and returns the number of members. If it throws, the previous list stays. */
    load(): number {
        if (!this.file) return 0
        try {
            const status = statSync(this.file, { throwIfNoEntry: false })
            const stamp = `${status?.ino} ${status?.size} ${status?.ctimeMs}`
            if (stamp === this.stamp) return this.addresses.size
            this.stamp = stamp
            if (status && (!status.isFile() || status.size > FILE_BYTES_MAX)) {
                throw new Error("it must be a file of up to 32 MiB")
            }
            this.addresses = parseMembers(readFileSync(this.file))
            return this.addresses.size
        } catch (error) {
            throw new ConfigError(`${this.file}: ${messageOf(error)}`)
        }
    }

    admits(address: string): boolean {
        try {
            this.load()
        } catch (error) {
            this.log.error(`The previous members' list stays in use. ${messageOf(error)}`)
        }
        return !this.file || this.addresses.has(address)
    }
}
