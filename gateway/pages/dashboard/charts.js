/* What became of orders in the last ten minutes, in the cluster and at this gateway: three charts with one time axis, and through
 * all of them what happened. The figures beside them are of now, or of the moment under the pointer; arrow keys do the same. */
import { $, clock, few, make, minute, now, put, show } from "./parts.js"

const STEPS = 120, WORDS_REM = 7 /* of a mark */, SVG = "http://www.w3.org/2000/svg"
const perSecond = name => o => o[name].map(n => n * 1000 / o.step_ms)
const milliseconds = name => o => o[name].map(us => us ? us / 1000 : null) /* 0: there was no order */

const PLACED = { title: "Orders placed, per s", lines: [["all gateways", "area edge own", perSecond("cluster_placed")]] }
const ANSWERS = [
    { title: "Refused here, per s", lines: [["turned away", "area stop", perSecond("turned_away")], ["by the rules", "area soft", perSecond("refused")]] },
    { title: "Response time here, ms", logarithmic: true, lines: [["p99", "line ink", milliseconds("p99_us")], ["p50", "line own", milliseconds("p50_us")]] },
]

let at = null /* the step that is looked at; null: the last one */
let orders = null, until = 0
const timeOf = step => until - (STEPS - 1 - step) * orders.step_ms

/* A figure whose half is short, too. */
function roundUp(n) {
    const unit = 10 ** Math.floor(Math.log10(n))
    return [1, 1.6, 2, 3, 4, 6, 8, 10].map(m => m * unit).find(m => m >= n * .999)
}

function shape(name, attributes) {
    const e = document.createElementNS(SVG, name)
    for (const [key, value] of Object.entries(attributes)) e.setAttribute(key, value)
    return e
}

/* share: of the chart's width or height. */
function position(e, side, share) {
    e.style[side] = `${100 * share}%`
    return e
}

/* The points of a line, without those that are missing. */
const path = (values, y) => values.map((v, i) => v === null ? "" : `${i && values[i - 1] !== null ? "L" : "M"}${i} ${y(v).toFixed(1)}`).join("")

function shapesOf(series, lines, y) {
    const shapes = [], base = Array(STEPS).fill(0)
    for (const [i, [, kind]] of lines.entries()) {
        if (kind.startsWith("line")) {
            shapes.push(shape("path", { class: kind, d: path(series[i], y) }))
            continue
        }
        const low = base.map((v, x) => `${x} ${y(v).toFixed(1)}`).reverse()
        series[i].forEach((v, x) => { base[x] += v ?? 0 })
        const top = base.map((v, x) => `${x} ${y(v).toFixed(1)}`)
        shapes.push(shape("path", { class: kind, d: `M${top.join("L")}L${low.join("L")}z` }))
        if (kind.includes("edge")) shapes.push(shape("path", { class: "line own", d: path(series[i].map((v, x) => v === null ? null : base[x]), y) }))
    }
    return shapes
}

/* What happened, as lines through the chart. Only the first chart has the letters, and words where there is room. */
function marks(events, first) {
    const places = events.map(e => Math.min(1, (e.t - timeOf(0)) / (timeOf(STEPS - 1) - timeOf(0))))
    const words = WORDS_REM * parseFloat(getComputedStyle(document.documentElement).fontSize) / ($(".plot")?.clientWidth || 600)
    return events.map((e, i) => {
        const after = (places[i + 1] ?? 1) - places[i] > words, before = places[i] - (places[i - 1] ?? 0) > words
        const line = make("i", { className: (e.leader ? "leader" : "") + (after ? "" : " late") })
        if (first && e.tag) line.append(make("b", { className: "tag", textContent: e.tag }), ...e.leader && (after || before) ? [make("em", { textContent: e.mark })] : [])
        return position(line, "left", places[i])
    })
}

/* How high a figure stands, from 0 at the top to 100; which figures are named; and the highest one. */
function scaleOf(series, logarithmic) {
    const sums = series[0].map((_, i) => logarithmic ? Math.max(...series.map(s => s[i])) : series.reduce((sum, s) => sum + s[i], 0))
    const highest = Math.max(...sums)
    if (!logarithmic) {
        const most = roundUp(Math.max(highest, 1))
        return { highest, named: [most, most / 2], y: v => 100 - 100 * v / most }
    }
    const most = Math.max(100, 10 ** Math.ceil(Math.log10(Math.max(highest, 1))))
    return { highest, named: [most, most / 10], y: v => 100 - 100 * Math.log10(Math.max(v, 1)) / Math.log10(most) }
}

function plotOf({ title, lines, logarithmic }, series, isFirst) {
    const { highest, named, y } = scaleOf(series, logarithmic)
    const svg = shape("svg", { viewBox: `0 0 ${STEPS - 1} 100`, preserveAspectRatio: "none", "aria-hidden": "true" })
    svg.append(...shapesOf(series, lines, y))
    return make("div", { className: "plot", role: "img", ariaLabel: `${title}, last ten minutes. At most ${few(highest)}.` },
        ...named.map(v => position(make("span", { textContent: few(v) }), "top", y(v) / 100)), svg, ...marks(orders.events, isFirst),
        position(make("i", { className: "cross", hidden: at === null }), "left", (at ?? 0) / (STEPS - 1)))
}

function chart(about, place) {
    const series = about.lines.map(([, , values]) => [...Array(STEPS).fill(null), ...values(orders)].slice(-STEPS))
    const figures = series.map(s => s[at ?? STEPS - 1]).map(v => v === null ? "–" : few(v))
    const legend = about.lines.map(([name, kind], i) => make("li", { className: kind }, make("span", {}, make("i"), name), make("b", { textContent: figures[i] })))
    return make("div", { className: "chart" }, make("div", {}, make("h2", { textContent: about.title }), make("ul", {}, ...legend)), plotOf(about, series, place === 0))
}

function axis() {
    const first = timeOf(0), last = timeOf(STEPS - 1), whole = Math.ceil(first / 60000) * 60000
    const minutes = Array.from({ length: 10 }, (_, i) => whole + i * 60000).filter(t => t > first + 10000 && t < last - 10000)
    return make("div", { className: "axis", ariaHidden: "true" }, ...minutes.map(t => position(make("span", { textContent: minute(t) }), "left", (t - first) / (last - first))))
}

function draw() {
    if (!orders) return
    /* Empty charts would suggest that nobody is refused, while the buyers use other gateways. */
    const idle = !["placed", "refused", "turned_away", "p99_us"].some(name => orders[name].some(n => n))
    const charts = [PLACED, ...idle ? [] : ANSWERS]
    show($(".plots"), [...charts.map(chart), axis()])
    put($(".scope"), idle ? "This gateway received no orders in these ten minutes. Refusals and response times at other gateways are not shown: see their metrics."
        : "“Here” means this gateway alone.")
    const figures = [...document.querySelectorAll(".chart li")].map(line => [...line.children].map(e => e.textContent).join(" ")).join(", ")
    show($(".moment"), at === null ? [] : [`At ${clock(timeOf(at))}`, make("span", { className: "heard", textContent: `: ${figures}` })])
}

/* events: [{t, tag, leader, mark}] within these ten minutes. */
export function showCharts(o, events) {
    until = o.until ? Date.parse(o.until) : now()
    orders = { ...o, events }
    draw()
}

function look(step) {
    at = step === null ? null : Math.min(STEPS - 1, Math.max(0, step))
    draw()
}

addEventListener("resize", draw) /* the room for the words of a mark depends on the width */

const section = $(".charts")
section.onpointermove = event => {
    const plot = $(".plot")?.getBoundingClientRect()
    if (!plot) return
    const step = Math.round((event.clientX - plot.left) / plot.width * (STEPS - 1))
    look(step >= 0 && step < STEPS ? step : null)
}
section.onpointerleave = section.onblur = () => look(null)
section.onkeydown = event => {
    const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key]
    if (by) {
        event.preventDefault()
        look((at ?? STEPS - 1) + by)
    } else if (event.key === "Escape") look(null)
}
