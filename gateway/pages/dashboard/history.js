/* What happened: who led, which sales opened, and what people changed. What lies within the charts' ten minutes and may have
 * moved a line gets a letter, there and here. */
import { ask, may } from "./api.js"
import { $, clock, make, moment, now, show } from "./parts.js"
import { titleOf } from "./sales.js"

const SHOWN_MAX = 8, SALES_MAX = 5, APART_MS = 30000 /* letters need so much room */

/* By the end of the step in which this gateway saw it, so up to five seconds late. */
function leaderChanges({ leader_id, until, step_ms }) {
    const end = until ? Date.parse(until) : now(), known = leader_id.findIndex(id => id)
    return leader_id.flatMap((id, i) => i <= known || known < 0 || id === leader_id[i - 1] ? []
        : [{ t: end - (leader_id.length - 1 - i) * step_ms, leader: true, mark: id ? `leader: node ${id}` : "no leader", text: id ? `Node ${id} is the leader` : "The nodes lost their leader" }])
}

const openings = sales => sales.filter(s => !s.draft && Date.parse(s.opens_at) <= now()).map(s => ({ t: Date.parse(s.opens_at), moves: true, text: `${titleOf(s)} opened` }))

const word = name => name.replaceAll("_", " ")

function changeOf(sale, c) {
    const { paused, closed, currency } = c.fields, who = c.by ?? "Somebody", names = Object.keys(c.fields).map(word).join(", ")
    const deed = paused ? paused.new ? "paused" : "resumed" : closed ? closed.new ? "closed" : "reopened" : currency?.old === null ? "created" : ""
    const article = c.sku && (sale.offers.find(o => o.sku === c.sku)?.title || c.sku)
    return { t: Date.parse(c.changed_at), moves: !!(paused || closed), text: `${who} ${deed || "changed"} ${titleOf(sale)}${deed ? "" : `: ${article ? `${article}, ` : ""}${names}`}` }
}

/* Of the sales that were changed last. */
export async function readChanges(sales) {
    if (!may("GET /v1/sales/{sale}/changes")) return []
    const newest = [...sales].sort((a, b) => Date.parse(b.changed_at) - Date.parse(a.changed_at)).slice(0, SALES_MAX)
    const lists = await Promise.all(newest.map(async s => (await ask(`/v1/sales/${encodeURIComponent(s.id)}/changes?limit=${SHOWN_MAX}`)).items
        .filter(c => !(c.version === 1 && c.sku)) /* offers of a new sale */
        .map(c => changeOf(s, c))))
    return lists.flat()
}

/* The newest events, and all changes of leader: many sales that open together must not hide one. */
function eventsOf(orders, sales, changes) {
    const newestFirst = (a, b) => b.t - a.t, others = [...openings(sales), ...changes].sort(newestFirst)
    return [...leaderChanges(orders), ...others.slice(0, SHOWN_MAX)].sort(newestFirst)
}

/* Gives the marks for the charts: {t, tag, leader, mark}. What happened at nearly the same time shares a letter, but each change
 * of leader has its own line. */
export function showHistory(orders, sales, changes) {
    const events = eventsOf(orders, sales, changes)
    const begin = (orders.until ? Date.parse(orders.until) : now()) - 119 * orders.step_ms
    const marks = []
    let letters = 0
    for (const e of events.filter(e => e.t > begin && (e.leader || e.moves)).reverse()) {
        const last = marks.at(-1)
        if (!last || e.t - last.t > APART_MS) marks.push({ t: e.t, tag: String.fromCharCode(65 + letters++) })
        else if (e.leader && last.leader) marks.splice(-1, 0, { t: last.t, leader: true })
        if (e.leader) Object.assign(marks.at(-1), { t: e.t, leader: true, mark: e.mark })
        e.tag = marks.at(-1).tag
    }
    $(".history").hidden = !events.length
    show($(".history ol"), events.map(e => make("li", {}, make("time", { textContent: moment(e.t, clock) }),
        make("span", {}, ...e.tag ? [make("b", { className: "tag", textContent: e.tag })] : []), make("span", { dir: "auto", textContent: e.text }))))
    return marks
}
