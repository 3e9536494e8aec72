/* Requests to the gateway that this file came from, and what their answers say of what happened. */
const BASE = new URL("..", import.meta.url)
const PATIENCE_MS = 10000

/* Gives {status, body, code, index, time, asked}. Only the gateway's own answers count: from anything else, such as an error
 * page of a proxy or no answer at all, nobody can tell what happened, and status is 0. */
export async function call(method, path, { token, key, body, first, lasting } = {}) {
    const asked = performance.now(), headers = {}
    if (token) headers.Authorization = `Bearer ${token}`
    if (key) headers["Idempotency-Key"] = key
    if (first) headers["Holdfast-First-Try"] = "1" /* so the gateway can refuse it by itself */
    if (body) headers["Content-Type"] = "application/json"
    /* With "no-store", Chromium would repeat each preflight. A buyer's own responses forbid caching anyway.
     * A poll needs it, although browsers then send "no-cache", which a CDN must ignore: the browser's own cache would return
     * the previous view while it revalidates, or for hours if a CDN has raised max-age. */
    const cache = lasting || token ? "default" : "no-store"
    const end = new AbortController()
    setTimeout(() => end.abort(), PATIENCE_MS) /* without any effect on an answer that is there */
    try {
        const answer = await fetch(new URL(path, BASE), {
            method, headers, body: body && JSON.stringify(body), cache, signal: end.signal,
        })
        const content = answer.status === 204 ? {} : await answer.json()
        const good = answer.ok || content.code
        return {
            status: good ? answer.status : 0, body: content, code: answer.ok ? "" : content.code, asked,
            index: Number(answer.headers.get("Holdfast-Log-Index")), time: Date.parse(answer.headers.get("Holdfast-Time")),
        }
    } catch {
        return { status: 0, asked }
    }
}

/* What an answer says of a write: "done"; "refused", for good; "later": nothing happened, try again;
 * "unknown": it may have happened. */
export function outcome({ status, code }) {
    if (code === "") return "done"
    if ([401, 429, 503].includes(status)) return "later"
    return code && status < 500 && code !== "REQUEST_TIMEOUT" ? "refused" : "unknown"
}
