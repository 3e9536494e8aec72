// Sends one request until it has a definite result, by the rules of docs/guides/catalogue.md, "Retry safely".
import { setTimeout as sleep } from "node:timers/promises"
import { HoldfastError, OutcomeUnknownError } from "./errors.js"
import { fetchHttp1 } from "./http1.js"
import type { Schemas } from "./types.js"

const FIRST_PAUSE_MS = 100
const LONGEST_PAUSE_MS = 3000

/** Refusals that are made before the key is looked up. They say nothing about an earlier attempt. */
const EARLY_STATUSES = [401, 405, 406, 408, 413, 414, 415, 417, 429, 431]
const EARLY_CODES = ["FORBIDDEN", "CLAIM_REQUIRED"]

/** Node's codes for a certificate that it refuses, and for a gateway without HTTP/2. No request has been sent then. */
const UNTRUSTED = /^(CERT_|UNABLE_TO_(GET_ISSUER|VERIFY)_|(DEPTH_ZERO_)?SELF_SIGNED_|ERR_TLS_CERT_ALTNAME_INVALID$)/
const NO_HTTP2 = "ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL"

export interface Request {
    operationId: string
    method: string
    url: string
    headers: Headers
    body?: string
    /** It changes nothing, so its outcome is never in doubt. */
    isRead: boolean
    /** Executing it twice does no harm. */
    repeatable: boolean
    /** When to give up, by performance.now(). */
    deadline: number
    /** How long one attempt may be silent before the next one is made. */
    patienceMs: number
    signal?: AbortSignal
    /** Called before each attempt. */
    sign?: (headers: Headers, body: string) => void
    transport: Transport
}

export interface Reply {
    url: string
    status: number
    headers: Headers
    text: string
}

/** Makes one attempt, and follows no redirect. */
export type Transport = (request: Request, signal: AbortSignal) => Promise<Reply>

export async function fetchTransport({ url, method, headers, body }: Request, signal: AbortSignal): Promise<Reply> {
    const response = await fetchHttp1(url, { method, headers, body, redirect: "manual", signal })
    return { url, status: response.status, headers: response.headers, text: await response.text() }
}

export interface Answer {
    body: unknown
    headers: Headers
}

interface Failure {
    error: unknown
    /** refused: no attempt was executed. not executed: this attempt was not. unknown: it may have been. */
    outcome: "refused" | "not executed" | "unknown"
    transient: boolean
    retryAfterMs?: number
}

function parseObject(text: string): object | undefined {
    try {
        const value: unknown = JSON.parse(text)
        return typeof value === "object" && value !== null ? value : undefined
    } catch {
        return undefined
    }
}

function isProblem(body: object | undefined, response: Reply): body is Schemas["Problem"] {
    return response.headers.get("content-type")?.startsWith("application/problem+json") === true &&
        body !== undefined && "code" in body && typeof body.code === "string" &&
        "status" in body && body.status === response.status
}

function retryAfterMs(headers: Headers): number {
    const value = headers.get("retry-after") ?? ""
    return (/^\d+$/.test(value) ? Number(value) * 1000 : Date.parse(value) - Date.now()) || 0
}

function judgeProblem(problem: Schemas["Problem"]): Failure {
    const { status, code } = problem
    const early = status >= 500 || EARLY_STATUSES.includes(status) || EARLY_CODES.includes(code) || problem.retry_same_key
    return {
        error: new HoldfastError(problem),
        outcome: status === 504 ? "unknown" : early ? "not executed" : "refused",
        transient: [408, 429, 503, 504].includes(status),
    }
}

/** A proxy or another server has answered. Unless it turned the request away, it may have passed it on. */
function judgeForeign({ status, url }: Reply): Failure {
    const what = status >= 300 && status < 400 ? "a redirect, which is not followed" : "not a response from holdfast"
    return {
        error: new Error(`status ${status} from ${new URL(url).origin} is ${what}`),
        outcome: status >= 300 && status < 500 ? "not executed" : "unknown",
        transient: status >= 500 || status === 408 || status === 429,
    }
}

function judge(response: Reply): Answer | Failure {
    const { status, headers, text } = response
    const body = parseObject(text)
    if (status >= 200 && status < 300 && (body !== undefined || (text === "" && (status === 202 || status === 204)))) {
        return { body, headers }
    }
    return { ...isProblem(body, response) ? judgeProblem(body) : judgeForeign(response), retryAfterMs: retryAfterMs(headers) }
}

async function attempt(request: Request): Promise<Answer | Failure> {
    const { url, headers, body, signal } = request
    request.sign?.(headers, body ?? "")
    const left = request.deadline - performance.now()
    const end = new AbortController()
    const abort = (): void => end.abort(new Error("timed out"))
    const timer = setTimeout(abort, Math.max(1, request.repeatable ? Math.min(left, request.patienceMs) : left))
    signal?.addEventListener("abort", abort)
    try {
        return judge(await request.transport(request, end.signal))
    } catch (cause) {
        const reason = cause instanceof Error && cause.cause instanceof Error ? cause.cause : cause as Error
        const { code = "" } = reason as NodeJS.ErrnoException
        const words = code === NO_HTTP2 ? "it does not offer HTTP/2" : reason.message || code
        const error = new Error(`no answer from ${new URL(url).origin}: ${words}`, { cause })
        const unsent = UNTRUSTED.test(code) || code === NO_HTTP2
        return { error, outcome: unsent ? "not executed" : "unknown", transient: !unsent }
    } finally {
        clearTimeout(timer)
        signal?.removeEventListener("abort", abort)
    }
}

/** Waits before the next attempt. False if the call ends instead. */
async function pause({ deadline, signal }: Request, failure: Failure, attempts: number): Promise<boolean> {
    const backoff = Math.min(FIRST_PAUSE_MS * 2 ** attempts, LONGEST_PAUSE_MS)
    const ms = Math.max(failure.retryAfterMs ?? 0, backoff / 2) + Math.random() * backoff / 2
    return performance.now() + ms < deadline && await sleep(ms, true, { signal }).catch(() => false)
}

export async function send(request: Request): Promise<Answer> {
    const { headers, signal } = request
    signal?.throwIfAborted()
    let mayBeExecuted = false
    for (let attempts = 0; ; attempts++) {
        const result = await attempt(request)
        if (!("error" in result)) {
            return result
        }
        if (result.outcome === "refused") {
            throw result.error
        }
        if (result.outcome === "unknown" && !request.isRead) {
            mayBeExecuted = true
            headers.delete("holdfast-first-try") // only the cluster knows whether the order exists
        }
        if (!result.transient || (mayBeExecuted && !request.repeatable) || !await pause(request, result, attempts)) {
            const error: unknown = signal?.aborted ? signal.reason : result.error
            const key = headers.get("idempotency-key") ?? undefined
            throw mayBeExecuted ? new OutcomeUnknownError(request.operationId, key, error) : error
        }
    }
}
