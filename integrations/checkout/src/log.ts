/** The log on standard error. A reader that stalls does not stop the service: the oldest waiting lines are dropped and counted. */
import { write } from "node:fs"
import { setTimeout } from "node:timers/promises"
import { promisify } from "node:util"
import { pino } from "pino"

const QUEUE_LINES_MAX = 2000
const RETRY_MS = 50
const STDERR = 2

const writeAsync = promisify(write)
const queue: string[] = []
let dropped = 0
let writing: Promise<void> | undefined

async function writeLine(line: string): Promise<void> {
    let rest = Buffer.from(line)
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

async function writeQueue(): Promise<void> {
    for (let line = queue.shift(); line !== undefined; line = queue.shift()) {
        if (dropped > 0) {
            log.warn(`the log was not read fast enough: dropped ${dropped} lines`)
            dropped = 0
        }
        await writeLine(line)
    }
    writing = undefined
}

function enqueue(line: string): void {
    if (queue.push(line) > QUEUE_LINES_MAX) {
        queue.shift()
        dropped++
    }
    writing ??= writeQueue()
}

/** Resolves when all lines are written. */
export async function flushLog(): Promise<void> {
    await writing
}

export const log = pino({ base: null, timestamp: pino.stdTimeFunctions.isoTime, formatters: { level: level => ({ level }) } },
    { write: enqueue })
