/* The view of the stock: a searchable list of SKUs beside the details of one. It only reads, and only while it is visible. */
import { may } from "./api.js"
import { Pager } from "./pager.js"
import { $, make } from "./parts.js"
import { openSku, refreshSku } from "./sku.js"
import { addressWith, badgesOf, FIGURES, formatUnits, linkToSku, readAddress, table, titleOf } from "./stock-parts.js"

const TYPING_PAUSE_MS = 200
const RELOAD_MS = 10000

const form = $(".stock form")
const skus = new Pager($(".stock"), { size: 20, requestsMax: 40, render: renderSkus, empty: "No SKUs found. The search is case-sensitive." })
let isVisible = false
let chosen = ""
let reloadedAt = 0
let typingTimer

function renderRow(sku) {
    const title = make("span", { className: "soft", dir: "auto", textContent: titleOf(sku) })
    const kit = sku.parts ? [make("span", { className: "badge", textContent: "kit" })] : []
    const name = make("th", { scope: "row" }, make("div", {}, linkToSku(sku.id), title, ...kit, ...badgesOf(sku)))
    const cells = FIGURES.map(figure => {
        const cell = make("td", { textContent: formatUnits(figure.of(sku)) })
        cell.classList.toggle("minor", Boolean(figure.isMinor))
        cell.classList.toggle("soft", !figure.of(sku))
        return cell
    })
    const row = make("tr", { className: sku.id === chosen ? "chosen" : "" }, name, ...cells)
    row.dataset.key = sku.id
    return row
}

function renderSkus(items) {
    const columns = FIGURES.map(({ name, isMinor }) => ({ name, className: isMinor ? "minor" : "" }))
    return [table([{ name: "SKU" }, ...columns], items.map(renderRow))]
}

function choose(id) {
    const previous = chosen
    chosen = id
    $("main").classList.toggle("has-sku", id !== "")
    openSku(id)
    for (const row of document.querySelectorAll(".stock tbody tr")) {
        row.classList.toggle("chosen", row.dataset.key === id)
        if (id === "" && row.dataset.key === previous) row.querySelector("a").focus()
    }
}

/* While there is no leader, a node still reports what it knows. */
function pathOf({ prefix, stock }) {
    const filters = Object.entries({ prefix, stock }).filter(([, value]) => value)
    return "/v1/skus?consistency=local" + filters.map(([name, value]) => `&${name}=${encodeURIComponent(value)}`).join("")
}

/* A key that can read nothing else gets the stock without asking. */
function showView() {
    const address = readAddress()
    const hasOverview = may("GET /v1/sales") || may("GET /v1/cluster")
    isVisible = may("GET /v1/skus") && (address.isStock || !hasOverview)
    $(".views").hidden = !may("GET /v1/skus") || !hasOverview
    $(".views .to-overview").ariaCurrent = isVisible ? null : "page"
    $(".views .to-stock").ariaCurrent = isVisible ? "page" : null
    $("main").classList.toggle("in-stock", isVisible)
    const wanted = isVisible ? address.sku : ""
    if (wanted !== chosen) choose(wanted)
    if (!isVisible) {
        skus.close()
        return
    }
    $(".sku .back").href = addressWith({ sku: "" })
    skus.open(pathOf(address))
}

function fillForm() {
    const { prefix, stock } = readAddress()
    form.elements.prefix.value = prefix
    form.elements.stock.value = stock
}

function applyFilters() {
    clearTimeout(typingTimer)
    history.replaceState(null, "", addressWith({ prefix: form.elements.prefix.value.trimStart(), stock: form.elements.stock.value }))
    showView()
}

/* Called in every round, once the key's permissions are known. */
export function refreshStock() {
    showView()
    if (!isVisible) return
    refreshSku()
    if (skus.failure || performance.now() - reloadedAt >= RELOAD_MS) {
        reloadedAt = performance.now()
        skus.reload()
    }
}

form.elements.prefix.oninput = () => {
    clearTimeout(typingTimer)
    typingTimer = setTimeout(applyFilters, TYPING_PAUSE_MS)
}
form.elements.stock.onchange = applyFilters
form.onsubmit = event => {
    event.preventDefault()
    applyFilters()
}
addEventListener("hashchange", () => {
    clearTimeout(typingTimer)
    fillForm()
    showView()
})
fillForm()
