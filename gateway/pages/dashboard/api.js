/* Asks the gateway, with the API key of whoever signed in. The key is kept as long as the tab lives, and goes nowhere else.
 *
 * What the key's role does not allow is never asked for: the gateway would note it in the audit log.
 *
 * A loaded page belongs to one caller. When that caller signs out, or its key is removed or gets another role, the page is loaded
 * again, so that no module and no dialog has to forget what it has read. */
import { clearPage } from "./parts.js"

const KEY = "holdfast-key", NOTICE = "holdfast-notice", PATIENCE_MS = 10000
const UNKNOWN_KEY = "This gateway does not know this API key."
const FOREVER = new Promise(() => {})
let key = sessionStorage.getItem(KEY), caller = null, isLeaving = false

/* The gateway's answer is no; `code` says why. */
export class Refusal extends Error {
    constructor(problem, status) {
        super(problem.detail || problem.title || `The gateway responded with status ${status}.`)
        this.code = problem.code
        this.problem = problem
        this.maybe = status === 504 /* it may have happened */
    }
}

/* Nobody is signed in, or the gateway does not know the key. Only whoAmI() throws it, and only while the page is still empty. */
export class SignedOut extends Error {}

export function signIn(text) {
    key = text
    sessionStorage.setItem(KEY, key)
}

function forgetKey() {
    key = null
    sessionStorage.removeItem(KEY)
}

/* The page is emptied first, because the gateway may be slow to send the new one. The address can name a SKU or a search. */
function startOver() {
    isLeaving = true
    clearPage()
    location.replace(location.pathname)
}

/* notice: what the next sign-in dialog says. */
export function signOut(notice = "") {
    forgetKey()
    sessionStorage.setItem(NOTICE, notice)
    startOver()
}

/* The Back button can bring back a page whose caller has signed out since. */
addEventListener("pageshow", () => key === sessionStorage.getItem(KEY) || startOver())

export const may = route => caller?.routes.includes(route) ?? false

/* {name, role}: fails as every question does. */
export async function whoAmI() {
    if (isLeaving) await FOREVER
    if (!key) {
        const notice = sessionStorage.getItem(NOTICE) ?? ""
        sessionStorage.removeItem(NOTICE)
        throw new SignedOut(notice)
    }
    const current = await ask("/v1/caller").catch(trouble => {
        if (caller && trouble.code === "FORBIDDEN") return null /* its new role cannot use the dashboard */
        throw trouble
    })
    if (caller && JSON.stringify(current) !== JSON.stringify(caller)) {
        startOver()
        await FOREVER
    }
    caller = current
    return caller
}

/* It never returns once the page is being replaced. */
export async function ask(path, method = "GET", body, idempotencyKey) {
    if (isLeaving) await FOREVER
    const headers = { Authorization: `Bearer ${key}` }
    if (body) headers["Content-Type"] = "application/json"
    if (idempotencyKey) headers["Idempotency-Key"] = idempotencyKey
    const answer = await fetch(path, { method, headers, body: body && JSON.stringify(body), cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MS) })
    const text = await answer.text(), content = text.startsWith("{") ? JSON.parse(text) : {}
    if (answer.status === 401 && caller && !isLeaving) signOut(UNKNOWN_KEY)
    if (isLeaving) await FOREVER
    if (answer.status === 401) {
        forgetKey()
        throw new SignedOut(UNKNOWN_KEY)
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
