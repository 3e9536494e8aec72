/** An error as Stripe's API reports it. */
export class ApiError extends Error {
    constructor(
        readonly status: number,
        message: string,
        readonly details: { type?: "api_error" | "idempotency_error", code?: string, param?: string } = {},
    ) {
        super(message)
    }

    get body(): object {
        return { error: { type: "invalid_request_error", message: this.message, ...this.details } }
    }
}

export function find<T>(objects: Map<string, T>, kind: string, id: string, status = 404): T {
    const found = objects.get(id)
    if (found === undefined) throw new ApiError(status, `No such ${kind}: '${id}'`, { code: "resource_missing" })
    return found
}
