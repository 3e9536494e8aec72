/* Asks the gateway, with the API key of whoever signed in. The key is kept as long as the tab lives, and goes nowhere else.
 *
 * What the key's role does not allow is never asked for: the gateway would note it in the audit log. */
const KEY = "holdfast-key", PATIENCE_MS = 10000
let key = sessionStorage.getItem(KEY), caller = null

/* The gateway's answer is no; `code` says why. */
export class Refusal extends Error {
    constructor(problem, status) {
        super(problem.detail || problem.title || `The gateway responded with status ${status}.`)
        this.code = problem.code
        this.maybe = status === 504 /* it may have happened */
    }
}

/* Nobody is signed in, or nobody knows the key. */
export class SignedOut extends Error {}

export function signIn(text) {
    key = text
    caller = null
    sessionStorage.setItem(KEY, key)
}

export function signOut() {
    key = caller = null
    sessionStorage.removeItem(KEY)
}

export const may = route => caller?.routes.includes(route) ?? false

/* {name, role}: fails as every question does. */
export async function whoAmI() {
    if (!key) throw new SignedOut("")
    caller ??= await ask("/v1/caller")
    return caller
}

export async function ask(path, method = "GET", body, idempotencyKey) {
    const headers = { Authorization: `Bearer ${key}` }
    if (body) headers["Content-Type"] = "application/json"
    if (idempotencyKey) headers["Idempotency-Key"] = idempotencyKey
    const answer = await fetch(path, { method, headers, body: body && JSON.stringify(body), cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) })
    const text = await answer.text(), content = text.startsWith("{") ? JSON.parse(text) : {}
    if (answer.status === 401) {
        signOut()
        throw new SignedOut("This gateway does not know this API key.")
    }
    if (!answer.ok) throw new Refusal(content, answer.status)
    return content
}

/* Up to `most` items of a list, whose pages can be short. If a page fails, `items` has those before it. */
export async function askList(path, most, items = []) {
    let cursor = ""
    while (cursor !== undefined && items.length < most) {
        const page = await ask(`${path}&limit=${most}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`)
        items.push(...page.items)
        cursor = page.next_cursor
    }
    return items
}
