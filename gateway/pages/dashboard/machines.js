/* What runs behind the sales: the nodes, the receivers of events, and the money that must go back. */
import { askList, may } from "./api.js"
import { isCheckout, refundAdvice } from "./checkout.js"
import { $, bytes, count, duration, list, make, money, now, number, put, row, sentence, show } from "./parts.js"
import { change, confirm, tell } from "./question.js"

/* ---- nodes ---- */

const stateOf = n => !n.answers ? "not responding" : n.role === "leader" ? "leader" : n.ready ? n.role === "spare" || n.role === "standby" ? n.role : "ready" : "not ready"

export function showNodes(c) {
    const led = c.leader_id !== undefined /* only a leader tells what is committed */
    show($(".nodes tbody"), c.nodes.map(n => row([`${n.id}`, stateOf(n), ...n.answers ? [led ? number(n.entries_behind) : "", bytes(n.disk_free_bytes), `${n.clock_offset_ms} ms`] : ["", "", ""]],
        { className: n.answers && n.ready && !n.disk_low || n.role === "spare" ? "" : "bad" })))
    const age = c.backup?.age_ms
    $(".backup").hidden = age === undefined
    put($(".backup"), age === undefined ? "" : `The backup is ${age < 1000 ? "less than 1 s" : duration(age)} old.`)
    $(".lead").hidden = !may("PUT /v1/cluster/leader") || c.nodes.length < 2
    $(".lead").onclick = () => moveLeader(c)
}

async function moveLeader(c) {
    const ready = c.nodes.filter(n => n.ready && n.role === "follower").map(n => [n.id, `node ${n.id}`])
    if (!ready.length) {
        await tell("No other node can become the leader", "The new leader must be a voting node that is ready.")
        return
    }
    const to = await confirm("Move the leader?", "Orders are delayed by about 0.1 s. No order is lost.", "Move", { label: "To", options: ready, preselected: ready[0][0] })
    if (to) await change("Move the leader", "/v1/cluster/leader", { node_id: Number(to) }, { method: "PUT" })
}

/* ---- events on their way ---- */

const SINK_STATES = { delivering: "", refusing: "refusing events", behind: "behind", away: "unavailable", disabled: "disabled" }
const TROUBLES = { refusing: "refuses some events", behind: "is behind: it is slow, or no relay is running", away: "is unavailable", disabled: "is disabled" }

/* Whoever disabled one by hand knows about it. */
const lacksEvents = s => s.state !== "delivering" && !(s.state === "disabled" && !s.reason)
const nameOf = s => `${s.kind === "nats" ? "NATS" : s.kind} ${s.name}`

function needOf(s) {
    if (isCheckout(s) && s.state === "away") {
        return { what: "The checkout service is unavailable.", more: "Buyers cannot sign in or pay, and refunds wait. Start holdfast-checkout, or check its log.", why: s.reason }
    }
    return { what: sentence(`${nameOf(s)} ${TROUBLES[s.state]}`), why: s.reason }
}

/* What somebody must look at, in the words of the verdict. */
export const needsOfSinks = sinks => sinks.filter(lacksEvents).map(needOf)

function sinkRow(s) {
    const refused = [[s.events_refused, "to retry"], [s.events_dead, "given up"]].filter(([n]) => n).map(([n, what]) => `${number(n)} ${what}`)
    const waiting = s.events_pending + s.events_waiting
    return row([nameOf(s), refused.join(", ") || SINK_STATES[s.state], number(waiting), waiting ? duration(s.lag_ms) : ""], { className: lacksEvents(s) ? "bad" : "" })
}

/* PostgreSQL's servers that are away, if there are several: the others go on. */
function databaseState(p) {
    const away = p.servers.filter(s => !s.connected).map(s => s.name)
    return p.servers.length > 1 && away.length ? `${list(away)} unavailable` : p.state === "not connected" ? "unavailable" : ""
}

export function showEvents(c, sinks) {
    const p = c.postgres, known = c.leader_id !== undefined && p.state !== "none", state = databaseState(p)
    const database = row(["PostgreSQL", state, number(p.events_pending), p.events_pending ? duration(p.lag_ms) : ""], { className: state && "bad" })
    const rows = [...known ? [database] : [], ...sinks.map(sinkRow)]
    $(".events").hidden = !rows.length
    show($(".events tbody"), rows)
}

/* ---- money ---- */

/* A sum for each currency: of some payments a part went back already. */
function sumsOf(payments) {
    const sums = new Map(), readable = payments.filter(p => p.currency)
    for (const { amount, refunded_amount = 0, currency, currency_decimals } of readable) {
        const [sum] = sums.get(currency) ?? [0]
        sums.set(currency, [sum + amount - refunded_amount, currency_decimals])
    }
    const unreadable = payments.length - readable.length
    return [...sums].map(([currency, [sum, decimals]]) => money(sum, currency, decimals)).concat(unreadable ? `${unreadable} with an unreadable amount` : [])
}

export const readMoney = () => askList("/v1/payments?state=to_return", 500)

export function showMoney(payments) {
    const oldest = Math.min(...payments.map(p => Date.parse(p.received_at) || Infinity))
    $(".money").hidden = !payments.length
    put($(".money p"), count(payments.length, "payment") + (payments.length >= 500 ? " and more" : "") + (oldest < Infinity ? `, the oldest ${duration(now() - oldest)} ago` : ""))
    put($(".money .advice"), refundAdvice().listed)
    const doubtful = payments.filter(p => p.review_reason).length
    put($(".money .review"), doubtful ? `Check ${count(doubtful, "payment")} before you refund: you may not owe this money. Look for REVIEW in holdfastctl payment list.` : "")
    show($(".money ul"), sumsOf(payments).map(sum => make("li", { textContent: sum })))
}
