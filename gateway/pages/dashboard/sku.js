/* The details of one SKU: its figures, the orders that hold it, and its history.
 *
 * The figures are read in every round. The two lists cost PostgreSQL a search, so they are read again only after the figures have
 * changed or a read has failed. */
import { ask, may } from "./api.js"
import { describeFailure, Pager } from "./pager.js"
import { $, make, moment, put, show } from "./parts.js"
import { renderChanges, renderOrders } from "./sku-lists.js"
import { badgesOf, FIGURES, formatUnits, linkToSku, titleOf } from "./stock-parts.js"

const RELOAD_MS = 10000

const onlyUnshipped = $(".sku-orders input")
const orders = new Pager($(".sku-orders"), {
    size: 10,
    requestsMax: 10,
    render: items => renderOrders(items, current.sku),
    empty: "No orders found.",
})
const changes = new Pager($(".sku-changes"), { size: 10, requestsMax: 10, render: renderChanges, empty: "The stock has not changed yet." })
/* {id, sku, isReading, listedFor: the SKU as JSON when the lists were read, listedAt}, or null. */
let current = null

function renderFacts(sku) {
    const facts = [...FIGURES.map(figure => [figure.name, figure.of(sku)]), ["Sold", sku.sold], ["Shipped", sku.shipped],
        ["Received", sku.received], ["To restock", sku.to_restock], ["Low at", sku.low_units]]
    return make("dl", {}, ...facts.filter(([, units]) => units !== undefined).map(([name, units]) =>
        make("div", {}, make("dt", { textContent: name }), make("dd", { textContent: formatUnits(units) }))))
}

function renderNotes(sku) {
    const notes = []
    if (sku.parts) {
        const parts = sku.parts.flatMap((part, i) => [i > 0 ? ", " : "", `${part.quantity} × `, linkToSku(part.sku)])
        notes.push(["A kit of ", ...parts, ". Its figures are what the scarcest part allows."])
    }
    notes.push([`Last moved: ${moment(Date.parse(sku.moved_at))}`])
    return notes.map(note => make("p", { className: "soft" }, ...note))
}

function showFigures(sku) {
    show($(".sku h2"), [make("span", { dir: "auto", textContent: sku.id }), ...badgesOf(sku)])
    show($(".sku-figures"), [make("p", { dir: "auto", textContent: titleOf(sku) }), renderFacts(sku), ...renderNotes(sku)])
    $(".sku-orders").hidden = !may("GET /v1/orders")
    $(".sku-changes").hidden = false
}

async function openLists() {
    const id = encodeURIComponent(current.id)
    if (may("GET /v1/orders")) orders.open(`/v1/orders?sku=${id}${onlyUnshipped.checked ? "&unshipped=true" : ""}`)
    await changes.open(`/v1/skus/${id}/changes?shipments=true`)
    /* A warehouse key cannot ask whether the cluster has PostgreSQL, but the refusal of the history says so. */
    $(".sku-orders .partial").hidden = !(changes.failure?.code === "UNSUPPORTED" && changes.failure.message.includes("PostgreSQL"))
}

async function reloadLists(state) {
    const figures = JSON.stringify(state.sku)
    state.listedFor ??= figures
    if (performance.now() - state.listedAt < RELOAD_MS) return
    const due = [orders, changes].filter(list => figures !== state.listedFor || (list.failure && list.failure.code !== "UNSUPPORTED"))
    if (due.length === 0) return
    state.listedAt = performance.now()
    const started = await Promise.all(due.map(list => list.reload()))
    if (started.every(Boolean)) state.listedFor = figures
}

export async function refreshSku() {
    const state = current
    if (state === null || state.isReading) return
    let problem = ""
    state.isReading = true
    try {
        state.sku = await ask(`/v1/skus/${encodeURIComponent(state.id)}?consistency=local`)
    } catch (failure) {
        problem = failure.code === "NOT_FOUND" ? "There is no such SKU." : describeFailure(failure)
    }
    state.isReading = false
    if (state !== current) return
    put($(".sku > [role=status]"), problem)
    if (problem || !state.sku) return
    showFigures(state.sku)
    openLists()
    reloadLists(state)
}

/* An empty ID closes the details. */
export function openSku(id) {
    current = id ? { id, listedAt: performance.now() } : null
    orders.close()
    changes.close()
    $(".sku").hidden = !id
    $(".sku-orders").hidden = true
    $(".sku-changes").hidden = true
    show($(".sku h2"), [make("span", { dir: "auto", textContent: id })])
    show($(".sku-figures"), [])
    put($(".sku > [role=status]"), "")
    if (!id) return
    $(".sku h2").focus()
    refreshSku()
}

onlyUnshipped.onchange = openLists
