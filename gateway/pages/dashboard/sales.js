/* Sales: those that are open or will be, each with its stock in one bar and what can be done with it; those that are over are
 * folded. */
import { may } from "./api.js"
import { $, count, date, duration, make, moment, now, number, row, show } from "./parts.js"
import { change, confirm } from "./question.js"

const ROWS_MAX = 20, CLOSED_MAX = 100
const NO_END = Date.UTC(9999, 0) /* the default closing time of a catalogue */

/* Sales with one title are told apart by their ids. */
const shared = new Set()
export const titleOf = sale => !sale.title ? sale.id : shared.has(sale.title) ? `${sale.title} (${sale.id})` : sale.title

function findSharedTitles(sales) {
    const seen = new Set()
    shared.clear()
    for (const { title } of sales) (seen.has(title) ? shared : seen).add(title)
}

/* ---- what can be done with one ---- */

const DEEDS = {
    pause: ["Pause", "Nobody can order until you resume it. Unpaid orders can still be paid, and people in the waiting line keep their places."],
    resume: ["Resume", "Buyers can order again immediately."],
    close: ["Close", "Nobody can order any more. Unpaid orders can still be paid until their deadline."],
}

function button(sale, deed, renew) {
    const [word, about] = DEEDS[deed], title = titleOf(sale)
    return make("button", { type: "button", textContent: word + "…", ariaLabel: `${word} ${title}…`, onclick: async () => {
        if (await confirm(`${word} ${title}?`, about, word) && await change(`${word} ${title}`, `/v1/sales/${encodeURIComponent(sale.id)}/${deed}`)) renew()
    } })
}

/* ---- the open ones ---- */

/* An offer that is made of parts shows the units of its parts again, so it is in no sum. */
const withParts = sale => sale.offers.filter(o => o.has_parts)
const sum = (sale, name) => sale.offers.reduce((all, o) => all + (o.has_parts ? 0 : o[name] ?? 0), 0)

/* An offer's `sold` and `reserved` are totals of its SKU. This maps each SKU to the sales that have orders and offer it. */
const sellers = new Map()
let hasCarts = false /* A catalogue may have sold any SKU. */

function findSellers(sales) {
    sellers.clear()
    hasCarts = sales.some(s => s.catalogue && s.orders_placed)
    for (const sale of sales.filter(s => s.orders_placed)) {
        for (const { sku } of sale.offers) sellers.set(sku, (sellers.get(sku) ?? new Set()).add(sale.id))
    }
}

const includesOthers = sale => hasCarts || sale.offers.some(o => sellers.get(o.sku)?.size > (sale.orders_placed ? 1 : 0))

/* A sale without orders, such as a cleared rehearsal, has none of those units. */
const ordered = (sale, name) => !sale.orders_placed && includesOthers(sale) ? 0 : sum(sale, name)
const scopeOf = sale => sale.orders_placed && includesOthers(sale) ? " in all sales" : ""

function phaseOf(s) {
    const opens = Date.parse(s.opens_at), closes = Date.parse(s.closes_at), when = t => moment(t) + (date(t) === date(now()) ? `, in ${duration(t - now())}` : "")
    return s.phase === "open" ? ["Open", closes >= NO_END ? "no closing time" : `closes ${when(closes)}`]
        : s.phase === "paused" ? ["❙❙ Paused", s.changed_by ? `changed by ${s.changed_by}, ${moment(Date.parse(s.changed_at))}` : ""]
        : [s.draft ? "Draft" : s.phase === "eligibility" ? "Granting eligibility" : "Not open yet", `opens ${when(opens)}`]
}

function stockBar(sale) {
    const parts = [["sold", ordered(sale, "sold")], ["reserved", ordered(sale, "reserved")], ["left", Math.max(0, sum(sale, "available"))]].filter(([, n]) => n)
    const bar = make("div", { className: "bar", ariaHidden: "true" }, ...parts.map(([name, n]) => {
        const e = make("i", { className: name })
        e.style.flexGrow = n
        return e
    }))
    return make("div", {}, bar, make("p", { className: "parts" }, ...parts.length ? parts.map(([name, n]) => make("span", {}, make("i", { className: name }), `${number(n)} ${name}${name === "left" ? "" : scopeOf(sale)}`)) : ["no units"]))
}

function stockOf(sale) {
    if (sale.catalogue) return make("p", { className: "soft", textContent: "Catalogue: it sells every SKU." })
    const kits = withParts(sale), hasBar = kits.length < sale.offers.length
    if (!kits.length) return stockBar(sale)
    return make("div", {}, ...hasBar ? [stockBar(sale)] : [],
        make("p", { className: "parts" }, make("span", { className: "soft", textContent: `${hasBar ? "Besides these, made" : "Made"} of parts that offers can share:` }),
            ...kits.map(o => make("span", {}, make("bdi", { textContent: o.title || o.sku }), `: ${number(Math.max(0, o.available ?? 0))} left`))))
}

/* An order is paid once, however often it is exchanged or handed over. */
const paidOrders = s => (s.orders_paid ?? 0) - (s.orders_exchanged ?? 0)

function factsOf(s) {
    const facts = [s.waiting || s.allocation !== "first_come" ? ["in line", s.waiting] : s.eligibility_required ? ["eligible", s.eligibilities_granted] : null,
        ["paid", paidOrders(s)], ["expired", s.orders_expired]]
    return make("dl", {}, ...facts.filter(Boolean).flatMap(([name, n]) => [make("dt", { textContent: name }), make("dd", { textContent: number(n ?? 0) })]))
}

function saleRow(sale, renew) {
    const [phase, when] = phaseOf(sale), article = make("article", { className: "sale" }), deeds = [sale.phase === "paused" ? "resume" : "pause", "close"]
    article.dataset.key = sale.id
    article.append(make("div", {}, make("h2", { dir: "auto", textContent: titleOf(sale) }), make("p", { textContent: phase + (sale.rehearsal ? " (rehearsal)" : "") }), make("p", { className: "soft", textContent: when })),
        stockOf(sale), factsOf(sale),
        make("div", { className: "do" }, ...deeds.filter(deed => may(`POST /v1/sales/{sale}/${deed}`)).map(deed => button(sale, deed, renew))))
    return article
}

/* ---- those that are over ---- */

/* Closed by hand, it was over when it was changed, not when it would have been. */
const closedAt = s => Math.min(Date.parse(s.closes_at), Date.parse(s.closes_at) > now() ? Date.parse(s.changed_at ?? s.opens_at) : Infinity)

function totalsOf(s) {
    if (s.catalogue || withParts(s).length) return [s.catalogue ? "every SKU" : "made of parts", count(paidOrders(s), "paid order")]
    return [number(sum(s, "sold") + sum(s, "reserved") + sum(s, "available")), number(ordered(s, "sold")) + scopeOf(s)]
}

function closedSales(sales) {
    const newest = sales.map(s => [closedAt(s), s]).sort(([a], [b]) => b - a), shown = newest.slice(0, CLOSED_MAX)
    const more = newest.length - shown.length
    return make("details", { className: "closed" }, make("summary", { textContent: count(sales.length, "closed sale") }),
        make("table", {}, make("thead", {}, make("tr", {}, ...["Sale", "Closed", "For sale", "Sold"].map(name => make("th", { scope: "col", textContent: name })))),
            make("tbody", {}, ...shown.map(([t, s]) => row([titleOf(s), moment(t), ...totalsOf(s)])))),
        ...more ? [make("p", { className: "soft", textContent: `and ${count(more, "older one")}. Search to find them.` })] : [])
}

/* ---- more sales than rows ---- */

export const shownSales = new Set() /* the IDs of those that have a row */
let search = ""

const matches = sale => !search || [sale.id, sale.title, ...sale.offers.map(o => o.sku)].some(text => text?.toLowerCase().includes(search))

/* The sale with the searched ID, then catalogues, then those whose opening is nearest. */
function chooseRows(sales) {
    const time = now()
    function distanceOf(sale) {
        if (sale.id.toLowerCase() === search) return -2
        return sale.catalogue ? -1 : Math.abs(Date.parse(sale.opens_at) - time)
    }
    if (sales.length <= ROWS_MAX) return sales
    return sales.map(sale => ({ sale, distance: distanceOf(sale) })).sort((a, b) => a.distance - b.distance).slice(0, ROWS_MAX).map(({ sale }) => sale)
}

/* Units are not added up, because sales can share a SKU. */
function overview(sales) {
    const total = figure => sales.reduce((all, sale) => all + Number(figure(sale) ?? 0), 0)
    const open = total(s => s.phase === "open"), paused = total(s => s.phase === "paused")
    const sentences = [
        `${search ? "Matching sales" : "Sales"}: ${number(open)} open, ${number(paused)} paused, ${number(sales.length - open - paused)} not open yet.`,
        `Their orders: ${number(total(paidOrders))} paid, ${number(total(s => s.orders_expired))} expired.`,
    ]
    if (sales.length > ROWS_MAX) sentences.push(`${ROWS_MAX} sales are shown.`)
    const field = make("input", { type: "search", placeholder: "ID, title or SKU", autocomplete: "off", spellcheck: false })
    return make("header", {}, make("p", { textContent: sentences.join(" ") }), make("label", {}, "Find a sale ", field))
}

const RANK = ["open", "paused", "waiting", "eligibility", "scheduled"]

function showRows(sales, renew) {
    const found = sales.filter(matches)
    const closed = found.filter(s => s.phase === "closed"), others = found.filter(s => s.phase !== "closed")
    const rows = chooseRows(others).sort((a, b) => RANK.indexOf(a.phase) - RANK.indexOf(b.phase) || Date.parse(a.opens_at) - Date.parse(b.opens_at))
    shownSales.clear()
    for (const { id } of rows) shownSales.add(id)
    const children = rows.map(s => saleRow(s, renew))
    if (search || others.length > ROWS_MAX || closed.length > CLOSED_MAX) children.unshift(overview(others))
    if (!children.length) children.push(make("p", { className: "soft", textContent: "No sale is open or scheduled." }))
    if (closed.length) children.push(closedSales(closed))
    show($(".sales"), children)
}

/* renew: reads all again, after a change. */
export function showSales(sales, renew) {
    findSharedTitles(sales)
    findSellers(sales)
    showRows(sales, renew)
    $(".sales").oninput = event => {
        search = event.target.value.trim().toLowerCase()
        showRows(sales, renew)
    }
}
