/* The administrators' dashboard: asks the gateway every two seconds, and shows what has changed.
 *
 * Happy path: signing in → what the key's role allows → the cluster, the sales, and every fifth round what changes seldom →
 * each part of the page (dashboard/) shows its own. A part that cannot be read keeps what it showed: the first line says what
 * is wrong, and no other. */
import { ask, may, Refusal, signIn, SignedOut, signOut, whoAmI } from "./api.js"
import { showCharts } from "./charts.js"
import { hasCheckoutName, readSinks } from "./checkout.js"
import { readChanges, showHistory } from "./history.js"
import { needsOfSinks, readMoney, showEvents, showMoney, showNodes } from "./machines.js"
import "./orders.js"
import { $, clock, now, put, setClock } from "./parts.js"
import { readSales } from "./sale-list.js"
import { shownSales, showSales, titleOf } from "./sales.js"
import { refreshStock } from "./stock.js"
import { judge, showVerdict } from "./verdict.js"

const PAUSE_MS = 2000, SLOWLY = 5 /* rounds */
const UNKNOWN = { what: "This gateway does not respond.", more: "The cluster's status is unknown. Open the dashboard of another gateway, or run holdfastctl status." }
let round = 0, running = false, reading = null
let sales = [], seldom = { sinks: [], owed: [], changes: [], draws: [] }

/* Entries are closed, and nobody can order before somebody gives the value. */
async function readDraws() {
    const due = sales.filter(s => s.allocation === "draw" && s.phase !== "closed" && Date.parse(s.draws_at) <= now())
    const draws = await Promise.all(due.map(async s => [s, await ask(`/v1/sales/${encodeURIComponent(s.id)}/draw`)]))
    return draws.filter(([, d]) => d.state === "sealed").map(([s, d]) =>
        ({ what: `The draw of ${titleOf(s)} is waiting for its public value.`, more: `Source: ${d.source}. Run holdfastctl sale draw ${s.id} VALUE` }))
}

/* What cannot be read now stays as it was. */
async function readSeldom() {
    const questions = { sinks: may("GET /v1/sinks") && readSinks(), owed: may("GET /v1/payments") && readMoney(), changes: readChanges(sales), draws: readDraws() }
    await Promise.all(Object.entries(questions).map(async ([name, answer]) => {
        try {
            seldom[name] = await answer || []
        } catch (trouble) {
            if (name === "sinks" && trouble.code === "ARCHIVE_AWAY") seldom.sinks = [] /* PostgreSQL alone knows them */
        }
    }))
}

/* Without a node that answers there is none. */
const learnTime = () => ask("/v1/time").then(answer => setClock(answer.time), () => {})

/* For roles that do not see the cluster: whether buyers can order and pay. */
async function showReadiness() {
    await learnTime()
    const ready = (await fetch("/readyz", { cache: "no-store", signal: AbortSignal.timeout(PAUSE_MS) })).ok
    if (!ready) return showVerdict("stop", "This gateway is not accepting orders.", [])
    await reading
    const needs = needsOfSinks(seldom.sinks.filter(hasCheckoutName))
    showVerdict(needs.length ? "warn" : "ok", "Accepting orders.", needs)
}

/* While the cluster is in trouble, this takes longer than a round: the first line does not wait for it. */
async function readRest() {
    if (may("GET /v1/sales")) {
        sales = await readSales(shownSales)
        showSales(sales, refresh)
    }
    if (round++ % SLOWLY === 0) {
        await readSeldom()
        showMoney(seldom.owed)
    }
}

async function showCluster() {
    const c = await ask("/v1/cluster")
    setClock(c.time, c.orders.until)
    if (c.status === "healthy") await reading /* whether somebody is needed all the same */
    judge(c, [...seldom.draws, ...needsOfSinks(seldom.sinks)], seldom.owed.length > 0, seldom.sinks.some(hasCheckoutName))
    showCharts(c.orders, showHistory(c.orders, sales, seldom.changes))
    showNodes(c)
    showEvents(c, seldom.sinks)
    put($(".clock"), clock(now()))
}

function showRights({ name, role }) {
    const sees = { ".charts": "GET /v1/cluster", ".nodes": "GET /v1/cluster", ".sales": "GET /v1/sales",
        ".find": "GET /v1/orders/{order}" }
    for (const [part, route] of Object.entries(sees)) $(part).hidden = !may(route)
    put($(".who"), name === role ? name : `${name} (${role})`)
}

async function refresh() {
    if (running || $(".key").open) return
    running = true
    try {
        showRights(await whoAmI())
        refreshStock()
        if (round === 0) await learnTime()
        reading ??= readRest().catch(() => {}).finally(() => reading = null)
        await (may("GET /v1/cluster") ? showCluster() : showReadiness())
    } catch (trouble) {
        if (trouble instanceof SignedOut) askForKey(trouble.message)
        else showVerdict("stop", "", [trouble instanceof Refusal ? { what: trouble.message } : UNKNOWN])
    }
    running = false
}

/* ---- who looks ---- */

function askForKey(notice) {
    put($(".wrong"), notice)
    $(".key").showModal()
}

$(".key form").onsubmit = () => {
    signIn($(".key input").value.trim())
    $(".key input").value = ""
    setTimeout(refresh) /* when the dialog is closed */
}
$(".key").oncancel = event => event.preventDefault()
$(".out").onclick = () => signOut()
document.addEventListener("visibilitychange", () => document.hidden || refresh())

/* In narrow windows the search comes first, for the keyboard, too. */
const narrow = matchMedia("(width < 62rem)")
function placeSearch() {
    const focused = document.activeElement
    $(narrow.matches ? "main" : ".side").prepend($(".find"))
    focused.focus({ preventScroll: true })
}
narrow.onchange = placeSearch
placeSearch()
refresh()
setInterval(() => document.hidden || refresh(), PAUSE_MS)
