import { HoldfastError } from "@holdfast/client"

/** The text of anything that was thrown, with its causes. */
export function messageOf(error: unknown): string {
    if (!(error instanceof Error)) return String(error)
    // Node reports a refused connection to a name with several addresses as an AggregateError without a message.
    const own = error.message || (error instanceof AggregateError ? messageOf(error.errors[0]) : error.name)
    const cause = error.cause instanceof Error ? messageOf(error.cause) : ""
    return own.includes(cause) ? own : `${own}: ${cause}`
}

/** Other servers quote buyers' mail addresses, in any spelling. Those must stay out of the log and of the jobs' rows. */
export function withoutAddresses(error: unknown): string {
    return messageOf(error).replace(/[^\s<>]+@[^\s<>]+/g, "…")
}

/** Turns holdfast's NOT_FOUND into undefined. */
export async function unlessMissing<T>(request: Promise<T>): Promise<T | undefined> {
    try {
        return await request
    } catch (error) {
        if (error instanceof HoldfastError && error.code === "NOT_FOUND") return undefined
        throw error
    }
}
