/* Sends what a buyer asks for: an order, an exchange, a place in the waiting line, eligibility, or a cancellation.
 *
 * Happy path: store the intent with its key (intent.js) → send it → note the outcome → ask for the buyer's status.
 *
 * Failure modes: without an answer, the same request is sent under the same key until its outcome is known. A refusal is
 * kept as run.note, which paint.js puts into words. */
import { call, outcome } from "./gateway.js"

export const ORDERS = "v1/orders"
const SEEN_MS = 300 /* in which other tabs see what one has stored */

function pause(ms) {
    return new Promise(resolve => {
        setTimeout(resolve, ms)
        addEventListener("online", resolve, { once: true })
    })
}

/* Sends a write until its outcome is known, and gives the answer; null: this sale or user is not shown any more. The
 * key is the same each time, so it happens once. run.busy stays set until the caller has dealt with the answer:
 * until then no other write begins. */
async function settle(element, method, path, options) {
    const { run } = element
    run.busy = true
    run.note = null
    element.paint()
    for (let tries = 1, sent = false; ; tries++, options.first = false) {
        const answer = await call(method, path, { ...options, token: element.user }), what = outcome(answer)
        if (run !== element.run) return null
        if (answer.status === 401) {
            element.reject() /* goes on with the next token of this user */
            return null
        }
        if (what === "done" || what === "refused") return answer
        sent ||= what === "unknown" && navigator.onLine
        const wait_ms = Math.max(answer.body?.retry_after_ms ?? 0, Math.min(250 * 2 ** tries, 8000)) * (1 + Math.random() / 4)
        /* A leader is replaced within a second: nobody needs to hear of that. */
        if (!navigator.onLine) run.over = { state: "offline" }
        else if (tries > 1) run.over = { state: sent ? "unknown" : "busy", until: element.clock.now() + wait_ms }
        element.paint()
        await pause(wait_ms)
        if (run !== element.run) return null
    }
}

/* Offers with parts can share units, so an order of several units can be refused although none of its offers is sold out. */
const mayShareUnits = ({ offers }, lines) => (lines[1] || lines[0].quantity > 1) && offers.some(offer => offer.has_parts)

/* The outcome is known: from now on, what is read must reflect it. wanted: the intent, if the write had one. */
function finish(element, { index, code, body }, wanted = {}) {
    const { run, clock, words } = element, { lines } = wanted.body ?? {}
    const explained = words.notes[code] || words.exchange?.notes[code] || code === "PAYMENT_PENDING" /* by the next state */
    if (code && !explained) console.error(body.detail) /* for who made the page */
    run.note = code
    run.notedIn = null
    run.wantedIn = wanted.state
    if (code === "SOLD_OUT" && wanted.path === ORDERS) {
        if (mayShareUnits(element, lines)) run.note = "TOO_FEW"
        else element.refused = lines[(body.line ?? 1) - 1]?.sku /* also where the shop hides what is left */
    }
    run.intent.end(index, clock.now(), body.retry_same_key)
    run.busy = false
    element.ask()
}

/* What this tab shows is older than the last write of any. */
export const isBehind = element => element.run.index < element.indexNeeded(element.run)

/* The buyer has pressed a button that sends this request. */
export function want(element, path, body) {
    const { run, clock, dismissed, state } = element, { intent } = run
    run.busy = true
    run.over = { state, waits: true }
    element.paint()
    return intent.alone(async () => {
        if (isBehind(element)) await element.ask()
        if (element.run?.intent.name !== intent.name) return /* another sale or buyer; a new token changes nothing */
        const wanted = intent.open(clock.now())
        if (!wanted && (isBehind(element) || element.offered() !== state)) { /* another tab has done it */
            element.run.busy = false
            element.ask()
            return
        }
        const shown = run.data.order?.order_id
        if (!wanted || wanted.refused) intent.begin({ path, body, state, dismissed, shown }, clock.now())
        go(element, true)
        await pause(SEEN_MS)
    })
}

/* Does what the buyer wants: now (first: right after the press), or after a reload, or with a new token. */
export async function go(element, first) {
    const { run, clock } = element, { intent } = run, wanted = intent.open(clock.now()), ordering = wanted.path === ORDERS
    run.over = ordering ? { state: "placing" } : { state: wanted.state, waits: true }
    const answer = await settle(element, "POST", wanted.path, { ...wanted, first })
    if (!answer) return
    if (answer.code === "CLAIM_REQUIRED") { /* wanted all the same, once the buyer has a token with this claim */
        intent.write({ ...wanted, refused: element.mark })
        run.busy = false
        run.over = null
        run.data.claim_needed = answer.body.claim
        element.paint()
        return
    }
    const early_ms = answer.code === "SALE_NOT_OPEN" ? Date.parse(answer.body.opens_at) - clock.now() : Infinity
    if (early_ms < 5000) { /* wanted all the same */
        /* A stored refusal needs a new key, which another tab may have made already. */
        if (!answer.body.retry_same_key && intent.kept.key === wanted.key) intent.begin(wanted, clock.now())
        await pause(Math.max(early_ms, 100))
        if (run === element.run) go(element)
        return
    }
    if (!answer.code && ordering) {
        run.over = null
        run.data = { ...run.data, state: answer.body.status === "paid" ? "paid" : "pending", order: answer.body, checkout_url: undefined }
        element.paint()
    }
    finish(element, answer, wanted)
}

/* Gives something up: not kept over a reload. */
export async function drop(element, method, path, key) {
    element.run.over = { state: element.state, waits: true }
    const answer = await settle(element, method, path, { key })
    if (answer) finish(element, answer)
}
