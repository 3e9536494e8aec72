/** The members' list: the only mail addresses that can sign in, if the configuration names such a file. */
import { statSync } from "node:fs"
import { readFile } from "node:fs/promises"
import { pipeline } from "node:stream/promises"
import { setImmediate } from "node:timers/promises"
import { parse } from "csv-parse"
import type { Logger } from "pino"
import { normalizeAddress } from "./address.js"
import { ConfigError, decodeText } from "./config.js"
import { messageOf } from "./errors.js"

const FILE_BYTES_MAX = 32 << 20
const CELLS_MAX = 100_000
const SLICE_BYTES = 16 << 10

/** A large list takes seconds, during which payments and mails must go on. */
async function* slicesOf(bytes: Buffer): AsyncIterable<Buffer> {
    for (let start = 0; start < bytes.length; start += SLICE_BYTES) {
        yield bytes.subarray(start, start + SLICE_BYTES)
        await setImmediate()
    }
}

function addressesIn(cells: string[], line: number): string[] {
    if (cells.length > CELLS_MAX) throw new Error(`line ${line} has too many cells; put each address on a line of its own`)
    const candidates = cells.filter(cell => cell.includes("@"))
    const addresses = candidates.flatMap(cell => normalizeAddress(/<([^<>]*)>\s*$/.exec(cell)?.[1] ?? cell) ?? [])
    if (candidates.length > 0 && addresses.length === 0) throw new Error(`line ${line} has an invalid mail address`)
    return addresses
}

/** Takes every cell that is a mail address, so that an export with other columns works as it is. */
export async function parseMembers(bytes: Buffer): Promise<Set<string>> {
    if (bytes.subarray(0, 2).toString() === "PK" && bytes[2] === 3) throw new Error("it is a workbook; save it as CSV")
    const members = new Set<string>()
    await pipeline(slicesOf(Buffer.from(decodeText(bytes))), parse({
        delimiter: [",", ";", "\t"], record_delimiter: ["\r\n", "\n", "\r"], relax_column_count: true, relax_quotes: true,
        skip_empty_lines: true, ignore_last_delimiters: CELLS_MAX + 1,
        on_record: (cells, { lines }) => void addressesIn(cells, lines).forEach(address => members.add(address)),
    }).resume())
    if (members.size === 0) throw new Error("it contains no mail address")
    return members
}

export class Members {
    private addresses = new Set<string>()
    private stamp = ""
    /** Ends with the latest read, and never fails. */
    private reading: Promise<unknown> = Promise.resolve()

    constructor(private readonly file: string | undefined, private readonly log: Logger) {}

    get required(): boolean {
        return this.file !== undefined
    }

    /** Reads the file if it has changed, and returns the number of members. If it throws, the previous list stays. */
    load(): Promise<number> {
        const loaded = this.reading.then(() => this.readIfChanged())
        this.reading = loaded.catch(() => undefined)
        return loaded
    }

    async admits(address: string): Promise<boolean> {
        await this.load().catch(error => this.log.error(`The previous members' list stays in use. ${messageOf(error)}`))
        return !this.file || this.addresses.has(address)
    }

    private async readIfChanged(): Promise<number> {
        if (!this.file) return 0
        try {
            const status = statSync(this.file, { throwIfNoEntry: false })
            const stamp = `${status?.ino} ${status?.size} ${status?.ctimeMs}`
            if (stamp === this.stamp) return this.addresses.size
            this.stamp = stamp
            if (status && (!status.isFile() || status.size > FILE_BYTES_MAX)) {
                throw new Error("it must be a file of up to 32 MiB")
            }
            this.addresses = await parseMembers(await readFile(this.file))
            return this.addresses.size
        } catch (error) {
            throw new ConfigError(`${this.file}: ${messageOf(error)}`)
        }
    }
}
