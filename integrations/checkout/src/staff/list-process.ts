/**
 * Reads an uploaded list in a child process. Parsing can take seconds, which must not delay payments, and one stray cell at
 * the end of a sheet makes a small workbook fill gigabytes. A worker thread that exceeds its memory can abort the whole service.
 */
import { execFile, type ExecFileException } from "node:child_process"
import { buffer } from "node:stream/consumers"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { Refusal } from "./input.js"
import type { TrackingList } from "./tracking-list.js"

const PROGRAM = fileURLToPath(import.meta.url)
const HEAP_LIMITS = ["--max-old-space-size=96", "--max-semi-space-size=2"]
const LIMITS = { timeout: 120_000, maxBuffer: 16 << 20 }

let previous: Promise<unknown> = Promise.resolve()

async function runChild(file: Buffer): Promise<TrackingList> {
    const run = promisify(execFile)(process.execPath, [...HEAP_LIMITS, PROGRAM], LIMITS)
    // If the child ends early, `run` reports why.
    run.child.stdin?.on("error", () => undefined).end(file)
    const { stdout } = await run.catch((error: Error & ExecFileException) => {
        if (!error.signal && error.code !== "ERR_CHILD_PROCESS_STDIO_MAXBUFFER") throw error
        throw new Refusal("The file has too many cells. Copy only the orders, carriers and tracking numbers to a new file.")
    })
    const result = JSON.parse(stdout) as TrackingList | { refusal: string }
    if ("refusal" in result) throw new Refusal(result.refusal)
    return result
}

/** Files are read one at a time, so that their memory does not add up. */
export function readInChild(file: Buffer): Promise<TrackingList> {
    const list = previous.then(() => runChild(file))
    previous = list.then(() => undefined, () => undefined)
    return list
}

if (process.argv[1] === PROGRAM) {
    const { readTrackingList } = await import("./tracking-list.js")
    const result = await readTrackingList(await buffer(process.stdin)).catch((error: unknown) => {
        if (!(error instanceof Refusal)) throw error
        return { refusal: error.message }
    })
    process.stdout.write(JSON.stringify(result))
}
