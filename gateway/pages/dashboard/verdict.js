/* The first line: whether orders are taken, then what needs somebody. It names each trouble once; tables have its figures. */
import { $, list, make, number, put, sentence, show } from "./parts.js"

const SILENT = /^node \d+ does not answer/, UNWRITTEN = /^(?:nothing is written to PostgreSQL|PostgreSQL is away): events wait in memory(?:: (.*))?$/s
const NO_DATABASE = "No data is lost: the nodes keep new events in memory. Until PostgreSQL is available, old orders cannot be found."

const votes = n => !["spare", "standby"].includes(n.role)

/* Of all nodes that do not answer: one sentence. */
function silentNodes(c) {
    const ids = c.nodes.filter(n => !n.answers && n.role !== "spare").map(n => n.id), voters = c.nodes.filter(votes)
    const last = c.takes_orders && voters.filter(n => n.ready).length === Math.floor(voters.length / 2) + 1
    const effect = last ? "If one more node fails, all sales stop. " : c.takes_orders ? "" : "Confirmed orders are not lost. "
    return ids.length > 1 ? { what: `Nodes ${list(ids)} do not respond: start them.`, more: effect + "If they are running, check their addresses and root keys." }
        : { what: `Node ${ids[0]} does not respond: start it.`, more: effect + "If it is running, check its address and root key." }
}

/* `why` has the advice: the server may be down, or may have refused the password. */
function database(why) {
    return !why || why.startsWith("cannot connect") ? { what: "The leader cannot connect to PostgreSQL.", more: NO_DATABASE, why }
        : { what: "Nothing is written to PostgreSQL.", more: NO_DATABASE, why }
}

/* What the gateway says, in the words that holdfastctl status has, too: shorter where this page knows more. */
export function needsOf(c) {
    const away = c.postgres.state === "not connected", told = new Set(), needs = []
    const follows = problem => away && /^PostgreSQL is \d+ s behind$/.test(problem) || c.leader_id === undefined && /^node \d+ is not ready$/.test(problem)
    for (const problem of c.problems.filter(problem => !follows(problem))) {
        const unwritten = problem.match(UNWRITTEN), subject = SILENT.test(problem) ? "nodes" : unwritten ? "database" : problem
        if (told.has(subject)) continue
        told.add(subject)
        needs.push(subject === "nodes" ? silentNodes(c) : unwritten ? database(unwritten[1]) : { what: sentence(problem) })
    }
    if (!c.takes_orders && !needs.length) {
        needs.push(c.nodes.length ? { what: "The nodes have no leader.", more: "An election takes a second or two. If it takes longer, check the nodes' logs." }
            : { what: "This gateway cannot reach any node.", more: "Start the nodes. If they are running, check their addresses and this gateway's credential." })
    }
    return needs
}

/* While all is well. */
function rateOf(c) {
    const { cluster_placed, p99_us, step_ms } = c.orders, rate = (cluster_placed.at(-1) ?? 0) * 1000 / step_ms
    const speed = p99_us.at(-1) ? ` This gateway answered 99% of its orders within ${number(Math.ceil(p99_us.at(-1) / 1000))} ms.` : ""
    return rate ? `${rate < 1 ? "Less than one order" : number(rate) + " orders"} per second.${speed}`
        : c.nodes.length > 1 ? `All ${c.nodes.length} nodes are ready.` : ""
}

const MARKS = {
    ok: "M14 1.5a12.5 12.5 0 1 0 .01 0zM8.5 14.5l4 4 7.5-8.5",
    warn: "M14 3.5L26 25H2zM14 11v7m0 2v2",
    stop: "M3 3h22v22H3zM9 9l10 10m0-10L9 19",
}

/* needs: [{what, more, why}], the gravest first. well: what to say without any; calm: a line of figures. */
export function showVerdict(kind, orders, needs, well = "", calm = "") {
    const [first = { what: well }, ...others] = needs
    $(".verdict").className = "verdict " + kind
    $(".mark path").setAttribute("d", MARKS[kind])
    put($("h1"), `${orders} ${first.what}`.trim())
    show($(".needs"), [first, ...others].filter(n => n.more || n.why || n !== first).map(n => make("li", {},
        ...n === first ? [] : [make("b", { textContent: n.what }), " "], n.more ?? "", ...n.why ? [make("q", { textContent: n.why })] : [])))
    put($(".calm"), needs.length ? "" : calm)
    document.title = kind === "ok" ? "holdfast" : `${kind === "stop" ? "✕" : "▲"} ${first.what || orders}`
}

/* others: what this page found besides; owed: there is money to return. hasCheckout: the checkout service may have put
 * orders on hold, which the cluster does not know. */
export function judge(c, others, owed, hasCheckout) {
    const well = hasCheckout ? "The cluster is healthy." : "Nothing needs attention."
    const elsewhere = hasCheckout ? " See the staff page for orders that need attention." : ""
    const warnings = [...c.warnings ?? [], ...c.backup?.warning ? [c.backup.warning] : []]
    const needs = [...needsOf(c), ...others, ...warnings.map(w => ({ what: sentence(w) }))]
    showVerdict(!c.takes_orders ? "stop" : needs.length ? "warn" : "ok", c.takes_orders ? "Accepting orders." : "Not accepting orders.", needs,
        owed ? "There are payments to refund." : well, (rateOf(c) + elsewhere).trim())
}
