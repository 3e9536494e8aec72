import type { Schemas } from "./types.js"

/** holdfast refused the request. `problem` also has the further members of its code. */
export class HoldfastError extends Error {
    override readonly name = "HoldfastError"
    readonly status: number
    readonly code: string
    readonly problem: Schemas["Problem"] & Record<string, unknown>

    constructor(problem: Schemas["Problem"]) {
        super(`${problem.code}: ${problem.detail ?? problem.title}`)
        this.status = problem.status
        this.code = problem.code
        this.problem = problem
    }
}

/** What a refund, an exchange or a report of a lower refunded total has left open. Amounts are in minor units. */
export type Ambiguity =
    | { field: "restock" | "reason" }
    /** `line` counts from 1. */
    | { field: "shipped", line: number }
    /** `amount` was paid for the units. `unassigned_amount` was refunded earlier, belongs to no units and is not goodwill. */
    | { field: "amount", amount: number, unassigned_amount: number, currency: string }
    /** The payment platform has reported a refund that may be this one. It is a part of `unassigned_amount`. */
    | { field: "additional", unassigned_amount: number, currency: string }

/** Whether the request has two meanings. Nothing was changed. Repeat it with the field that `problem.field` names. */
export function isAmbiguous(error: unknown): error is HoldfastError & { code: "AMBIGUOUS_REQUEST", problem: Ambiguity } {
    return error instanceof HoldfastError && error.code === "AMBIGUOUS_REQUEST"
}

/** A write may or may not have been executed. If it has a key, repeat it with that key and never with a new one. */
export class OutcomeUnknownError extends Error {
    override readonly name = "OutcomeUnknownError"
    readonly idempotencyKey?: string

    constructor(operationId: string, idempotencyKey: string | undefined, cause: unknown) {
        super(`the outcome of ${operationId} is unknown: ${cause instanceof Error ? cause.message : String(cause)}`, { cause })
        this.idempotencyKey = idempotencyKey
    }
}
