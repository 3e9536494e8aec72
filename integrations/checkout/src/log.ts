/** The log on standard error. A reader that stalls does not stop the service: the oldest waiting lines are dropped and counted. */
import { write, writeSync } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { promisify } from "node:util"
import { pino } from "pino"

const QUEUE_LINES_MAX = 2000
const RETRY_MS = 10
const FLUSH_MS = 1000
// Opening process.stderr makes a pipe or socket non-blocking. A thread in a blocked write would keep the process from exiting.
const STDERR = process.stderr.fd

const writeAsync = promisify(write)
const queue: string[] = []
let dropped = 0
let writing: Promise<void> | undefined

async function writeLines(lines: string): Promise<void> {
    let rest = Buffer.from(lines)
    while (rest.length > 0) {
        try {
            rest = rest.subarray((await writeAsync(STDERR, rest)).bytesWritten)
        } catch (error) {
            // There is nowhere to report any other error.
            if ((error as NodeJS.ErrnoException).code !== "EAGAIN") return
            await setTimeout(RETRY_MS)
        }
    }
}

/** Empties the queue. The result also reports the dropped lines. */
function takeLines(): string {
    const lines = queue.splice(0)
    if (dropped > 0) log.warn(`the log was not read fast enough: dropped ${dropped} lines`)
    dropped = 0
    return [...queue.splice(0), ...lines].join("")
}

async function writeQueue(): Promise<void> {
    while (queue.length > 0) await writeLines(takeLines())
    writing = undefined
}

function enqueue(line: string): void {
    if (queue.push(line) > QUEUE_LINES_MAX) {
        queue.shift()
        dropped++
    }
    writing ??= writeQueue()
}

/** Resolves when all lines are written, or after FLUSH_MS. */
export async function flushLog(): Promise<void> {
    await Promise.race([writing, setTimeout(FLUSH_MS, undefined, { ref: false })])
}

// After an uncaught exception, nothing asynchronous runs.
process.on("exit", () => {
    try {
        if (queue.length > 0) writeSync(STDERR, takeLines())
    } catch {
        // The log is blocked or closed.
    }
})

export const log = pino({ base: null, timestamp: pino.stdTimeFunctions.isoTime, formatters: { level: level => ({ level }) } },
    { write: enqueue })
