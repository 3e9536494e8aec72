/* Renders the two lists in the details of a SKU: the orders that hold it, and its history. */
import { ask, may } from "./api.js"
import { heldLines } from "./exchange.js"
import { showOrder } from "./orders.js"
import { make, moment, row } from "./parts.js"
import { formatUnits, table } from "./stock-parts.js"

const LOOKUP_SKUS_MAX = 100
const STATUSES = { pending_payment: "unpaid", refund_due: "refund due" }
const CHANGES = { adjustment: "Adjustment", count: "Count", write_off: "Write-off", refund: "Refund" }
/* By the `reason` of a shipment, which is its cause. */
const SHIPMENTS = {
    ship: "Shipment",
    unship: "Shipment undone",
    import: "Earlier shipment",
    refund: "Shipped units of a refund",
    exchange: "Shipped units of an exchange",
}

const partsBySku = new Map() /* A SKU's parts never change. */

/* The link leads to the overview, which shows the order. */
function linkToOrder(id) {
    if (!may("GET /v1/orders/{order}")) return make("span", { textContent: id })
    return make("a", { href: "#", textContent: id, onclick: () => showOrder(id) })
}

async function readParts(ids) {
    const unknown = [...new Set(ids)].filter(id => !partsBySku.has(id))
    while (unknown.length > 0) {
        const { items } = await ask("/v1/stock/lookups", "POST", { skus: unknown.splice(0, LOOKUP_SKUS_MAX) })
        for (const sku of items) partsBySku.set(sku.id, sku.parts ?? [])
    }
}

/* Returns the units of the SKU in one unit of the order line, which can be a kit. */
function unitsIn(line, id) {
    if (line.sku === id) return 1
    return partsBySku.get(line.sku).find(part => part.sku === id)?.quantity ?? 0
}

export async function renderOrders(orders, sku) {
    await readParts(orders.flatMap(heldLines).map(line => line.sku).filter(id => id !== sku.id))
    const columns = ["Order", "Status", "Ordered", "Units", "Shipped"]
    const rows = orders.map(order => {
        const total = field => heldLines(order).reduce((sum, line) => sum + (line[field] ?? 0) * unitsIn(line, sku.id), 0)
        const status = (STATUSES[order.status] ?? order.status) + (order.rehearsal ? ", rehearsal" : "")
        const cells = [linkToOrder(order.order_id), status, moment(Date.parse(order.created_at)), formatUnits(total("quantity"))]
        return row([...cells, formatUnits(total("shipped"))])
    })
    return [table(columns.map(name => ({ name })), rows)]
}

/* Each item shows its effect on the units on hand, so a shipment is negative. */
function renderChange(change) {
    const isShipment = change.kind === "shipment"
    const what = isShipment ? SHIPMENTS[change.reason] ?? "Shipment" : CHANGES[change.kind] ?? change.kind
    const units = isShipment ? -change.shipped_change : change.change
    const details = [
        change.order && linkToOrder(change.order),
        change.by && make("bdi", { textContent: `by ${change.by}` }),
        !isShipment && change.reason && make("bdi", { textContent: change.reason }),
    ].filter(Boolean).flatMap((node, i) => i > 0 ? [" · ", node] : [node])
    const description = make("div", {}, what, make("p", { className: "soft" }, ...details))
    return row([moment(Date.parse(change.changed_at)), description, (units > 0 ? "+" : "") + formatUnits(units)])
}

export const renderChanges = changes => [table([{ name: "Time" }, { name: "Change" }, { name: "Units" }], changes.map(renderChange))]
