// What differs between Stripe accounts: rate limits, latency and the permissions of the key.
import { ApiError } from "./errors.js"

/**
 * https://docs.stripe.com/rate-limits: an account has 100 requests a second in live mode and 25 in a sandbox, and each
 * endpoint has 25. The stand-in counts over a sliding second, which allows no burst.
 */
export const LIMITS = { live: { account: 100, endpoint: 25 }, sandbox: { account: 25, endpoint: 25 } }

export type Resource = "checkout_session" | "payment_intent" | "charge" | "dispute" | "shipping_rate"

const RESOURCES: Record<string, Resource> = {
    checkout: "checkout_session", payment_intents: "payment_intent", refunds: "charge", disputes: "dispute",
    shipping_rates: "shipping_rate",
}

export class Account {
    limits: { account: number, endpoint: number } | undefined
    /** Half of it passes before a request is executed, and half after. It is a test's choice, not a figure of Stripe's. */
    latencyMs = 0
    /** Those of a restricted key. A secret key has all. */
    permissions: Partial<Record<Resource, "read" | "write">> | undefined
    /** The number of requests that got 429. */
    limited = 0
    private recent: { endpoint: string, at: number }[] = []

    /** Throws unless the request is within the limits and permissions. */
    admit(method: string, path: string): void {
        this.count(`${method} ${path.replace(/\b(cs|pi)_\w+/, "ID")}`)
        const resource = RESOURCES[path.split("/")[2] ?? ""]
        if (resource) this.require(resource, method === "GET" ? "read" : "write")
    }

    /**
     * https://github.com/stripe/stripe-node/issues/2246 shows the status and the form of a permission's name. Two things
     * are assumed: Stripe checks the permission before it looks for the object, and expanding an object counts as reading it.
     */
    require(resource: Resource, access: "read" | "write"): void {
        const granted = this.permissions ? this.permissions[resource] : "write"
        if (granted === "write" || granted === access) return
        throw new ApiError(403, `The key does not have the required permission 'rak_${resource}_${access}'.`)
    }

    private count(endpoint: string): void {
        if (!this.limits) return
        const at = performance.now()
        this.recent = this.recent.filter(request => request.at > at - 1000)
        const ofEndpoint = this.recent.filter(request => request.endpoint === endpoint)
        if (this.recent.length >= this.limits.account || ofEndpoint.length >= this.limits.endpoint) {
            this.limited++
            throw new ApiError(429, "Request rate limit exceeded.", { code: "rate_limit" })
        }
        this.recent.push({ endpoint, at })
    }
}
