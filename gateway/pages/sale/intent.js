/* What a buyer wants (an order, an exchange, a place in the line, a right to buy), from the press of the button until it is known
 * what became of it.
 *
 * It is written down, with its Idempotency-Key, before the first request leaves. After a reload, a lost network, an
 * answer that never came or a new token, the same request is sent under the same key: the cluster then gives the answer
 * of the first one, or does it now. So nobody orders twice, and no order is lost. Another press of the button is another
 * intent only after the answer to this one is known.
 *
 * A refusal with retry_same_key does not prove that there is no order: a proxy or the browser may have sent the request
 * twice. The next press therefore reuses the key, unless the buyer has been shown another order since.
 *
 * All tabs of a browser share it: a press in a second tab is the same intent. All times are the shop's. Another user of
 * the same browser has intents of their own. */
const WANTED_MS = 15 * 60000 /* an older one is nobody's wish any more; whether it became an order is in the sale's state */
const BEHIND_MS = 60000 /* a node that is further behind than this is not asked by the gateway */
const TURN_MS = 1000 /* for another tab, which the device may have put to sleep */

export function claimsOf(token) {
    try {
        const bytes = atob(token.split(".")[1].replace(/-/g, "+").replace(/_/g, "/"))
        return JSON.parse(new TextDecoder().decode(Uint8Array.from(bytes, c => c.charCodeAt(0)))) ?? {}
    } catch {
        return {}
    }
}

/* getRandomValues works on pages without TLS, too. */
const makeKey = () => `page-${crypto.getRandomValues(new Uint32Array(4)).join("-")}`

let store = {} /* for browsers that keep nothing */
try {
    store = localStorage
} catch { /* the buyer forbids it */ }

function keep(name, value) {
    const text = JSON.stringify(value)
    try {
        store[name] = text
    } catch { /* it is full */
        store = { ...store, [name]: text }
    }
}

export class Intent {
    constructor(sale, user) {
        this.name = `holdfast-order ${sale} ${user}`
    }

    get kept() {
        return JSON.parse(store[this.name] ?? null)
    }

    write(value) {
        keep(this.name, value)
    }

    /* So many people were ahead of an entry when this browser first heard of its place. */
    firstPlace({ entry_id, people_ahead }) {
        const name = `holdfast-line ${this.name}`, kept = JSON.parse(store[name] ?? null)
        if (kept?.entry_id === entry_id) return kept.people_ahead
        keep(name, { entry_id, people_ahead })
        return people_ahead
    }

    /* When a payment for this order was rejected, unless the buyer has gone to pay again since. It is stored, because the
     * gateway reports it only until the money has been returned. */
    rejectedAt(order_id, reported) {
        const name = `holdfast-rejected ${this.name}`, kept = JSON.parse(store[name] ?? null), same = kept?.order_id === order_id
        if (!reported || same && reported <= kept.at) return same && !kept.retried ? kept.at : undefined
        keep(name, { order_id, at: reported })
        return reported
    }

    /* Whether a payment that this browser saw under way has failed, unless the buyer has gone to pay again since. An order
     * does not report a failure: it is unpaid again, or it has expired before the deadline that the payment gave it. */
    hasFailed({ order_id, status, pay_by, payment_pending }) {
        const name = `holdfast-pending ${this.name}`
        if (payment_pending) keep(name, { order_id, pay_by })
        const seen = JSON.parse(store[name] ?? null)
        return !payment_pending && seen?.order_id === order_id && (status === "pending_payment" || status === "expired" && pay_by < seen.pay_by)
    }

    retryPayment({ order_id, rejected_at }) {
        if (rejected_at) keep(`holdfast-rejected ${this.name}`, { order_id, at: rejected_at, retried: true })
        keep(`holdfast-pending ${this.name}`, null)
    }

    /* decide: finds out whether to begin, and begins. One tab at a time does this, where the browser has locks. */
    async alone(decide) {
        let decided
        const once = () => decided ??= decide()
        try {
            await navigator.locks.request(this.name, { signal: AbortSignal.timeout(TURN_MS) }, once)
        } catch {
            await once()
        }
    }

    /* what: {path, body, state: in which the page offers this, dismissed: the order that has ended before it,
     * shown: the id of the buyer's order at the time of the press, if there is one}. */
    begin(what, now) {
        const { spare } = this.kept ?? {}, reuses = spare && spare.path === what.path && spare.shown === what.shown
        this.write({ ...what, key: reuses ? spare.key : makeKey(), since: now })
    }

    /* What is wanted, with its key, if its outcome is not known yet; else nothing. */
    open(now) {
        return this.kept?.key && now - this.kept.since < WANTED_MS ? this.kept : null
    }

    /* The outcome is known. index: of the log, which what is read from now on must reflect. keepsKey: the next press
     * reuses the key. */
    end(index, now, keepsKey) {
        const { key, path, shown, spare } = this.kept ?? {}
        this.write({ index, since: now, spare: key ? keepsKey && { key, path, shown } : spare })
    }

    /* The log index that an answer must reflect, or 0. */
    indexNeeded(now) {
        return this.kept?.index && !(now - this.kept.since > BEHIND_MS) ? this.kept.index : 0
    }
}
