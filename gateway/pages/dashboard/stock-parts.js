/* What the list of SKUs and the details of one share: their address, their figures and their tables. */
import { make, number } from "./parts.js"

const STOCK_HASH = "#stock"

/* The address holds the filters and the chosen SKU, so that links, reloading and the browser's Back button work. */
export function readAddress() {
    const query = new URLSearchParams(location.hash.slice(STOCK_HASH.length))
    return {
        isStock: location.hash.split("?")[0] === STOCK_HASH,
        prefix: query.get("prefix") ?? "",
        stock: query.get("stock") ?? "",
        sku: query.get("sku") ?? "",
    }
}

export function addressWith(changes) {
    const { prefix, stock, sku } = { ...readAddress(), ...changes }
    const query = String(new URLSearchParams(Object.entries({ prefix, stock, sku }).filter(([, value]) => value)))
    return query ? `${STOCK_HASH}?${query}` : STOCK_HASH
}

export const linkToSku = id => make("a", { href: addressWith({ sku: id }), dir: "auto", textContent: id })

export const titleOf = sku => sku.title === sku.id ? "" : sku.title

/* A narrow list leaves out the minor figures. Those of a kit can come from different parts, so their difference means nothing. */
export const FIGURES = [
    { name: "On hand", of: sku => sku.on_hand },
    { name: "Available", of: sku => sku.available },
    { name: "Reserved", isMinor: true, of: sku => sku.reserved },
    { name: "To ship", isMinor: true, of: sku => sku.parts ? undefined : sku.sold - sku.shipped },
    { name: "Missing", of: sku => sku.missing ?? 0 },
    { name: "Withheld", isMinor: true, of: sku => sku.withheld ?? 0 },
    { name: "Floor", isMinor: true, of: sku => sku.parts ? undefined : sku.floor ?? 0 },
]

export const formatUnits = units => units === undefined ? "–" : number(units).replace("-", "−")

/* Returns no node or one. The conditions are those of the API's filter `stock`. */
export function badgesOf(sku) {
    const badge = (textContent, level) => [make("span", { className: `badge ${level}`, textContent })]
    if (sku.missing > 0) return badge("missing", "urgent")
    if (sku.available <= 0) return badge("sold out", "")
    if (sku.available <= sku.low_units) return badge("low", "notable")
    return []
}

/* columns: [{name, className}]. */
export function table(columns, rows) {
    const headings = columns.map(({ name, className = "" }) => make("th", { scope: "col", className, textContent: name }))
    return make("table", {}, make("thead", {}, make("tr", {}, ...headings)), make("tbody", {}, ...rows))
}
