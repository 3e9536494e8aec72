/** The sizes in a drop's form: one row of fields for each, and a box for rows from a spreadsheet. */
import { isEditable, isOwnOffer, sizeOf, skuOf, unitsFor, versionOf, type Drop, type Offer } from "../drops/drops.js"
import { parseAmount } from "../staff/amounts.js"
import { cleanText, Refusal } from "../staff/input.js"
import { decimalOf } from "../staff/orders.js"
import { html, type Html } from "../web/html.js"
import { parseCount, type Form, type Values } from "./form.js"
import { parsePastedSizes } from "./pasted-sizes.js"

export interface Size {
    sku: string
    name: string
    price: number
    /** Absent if the form cannot change the stock. */
    units?: number
    unitsPerOrderMax?: number
    /** Empty for none. If it is absent, the stored one stays. */
    articleNumber?: string
}

export const UNITS_MAX = 1_000_000
/** These three are limits of holdfast. */
export const TITLE_BYTES_MAX = 120
const SIZES_MAX = 64
const PRICE_MAX = 1e11

const EMPTY_ROWS = 3
const ARTICLE_BYTES_MAX = 64
const COLUMNS = ["size", "units", "price", "article"] as const

export function sizeValues(drop: Drop): Values {
    return Object.fromEntries(drop.offers.flatMap((offer, row) => [
        [`sku${row}`, offer.sku], [`size${row}`, sizeOf(offer)], [`units${row}`, String(unitsFor(drop, offer))],
        [`price${row}`, decimalOf(offer.unit_price, drop.currency_decimals)],
        [`article${row}`, drop.articleNumbers.get(offer.sku) ?? ""],
    ]))
}

function filledRows(form: Form): number[] {
    return [...Array(SIZES_MAX).keys()].filter(row => COLUMNS.some(column => form.get(column + row)))
}

function rowCount(form: Form): number {
    return (filledRows(form).at(-1) ?? -1) + 1
}

/** The offer of a row in which only the price can change. */
function fixedOffer(form: Form, row: number, drop: Drop | undefined): Offer | undefined {
    return drop?.offers.find(offer => !isEditable(drop, offer)
        && [form.values[`sku${row}`], skuOf(drop.id, form.get(`size${row}`))].includes(offer.sku))
}

/** Moves the pasted rows into the fields, where each mistake gets its message. A row replaces the size of the same name. */
function spreadPasted(form: Form, drop: Drop | undefined, currency: string): void {
    const earlier = new Map(filledRows(form).map(row => [form.get(`size${row}`), row]))
    const values: Values = { pasted: "" }
    let next = rowCount(form)
    for (const cells of parsePastedSizes(form.values.pasted ?? "", currency)) {
        const row = earlier.get(cells.size) ?? next++
        earlier.delete(cells.size)
        if (row >= SIZES_MAX) throw new Refusal(`A drop can have up to ${SIZES_MAX} sizes.`)
        if (fixedOffer(form, row, drop) && cells.units !== form.get(`units${row}`)) {
            throw new Refusal(`The stock of ${cells.size} cannot be replaced. Paste it with ${form.get(`units${row}`)} units.`)
        }
        for (const column of COLUMNS) {
            const text = cells[column]
            if (text !== undefined) values[column + row] = text
        }
    }
    Object.assign(form.values, values)
}

function parsePrice(text: string, currency: string, decimals: number): number {
    const price = parseAmount(text, currency, decimals)
    if (price > PRICE_MAX) throw new Refusal("This price is too high.")
    return price
}

export function readArticleNumber(form: Form, name: string): string | undefined {
    if (form.values[name] === undefined) return undefined
    form.limit(name, ARTICLE_BYTES_MAX)
    if (/^\d([.,]\d+)?E\+\d+$/i.test(form.get(name))) {
        form.reject(name, "A spreadsheet has rounded this number. Enter all its digits.")
    }
    return form.get(name)
}

/** For the drop's history. */
export function articleChanges(drop: Drop | undefined, sizes: Omit<Size, "price">[]): string[] {
    return sizes
        .filter(({ sku, articleNumber }) => articleNumber !== undefined && articleNumber !== (drop?.articleNumbers.get(sku) ?? ""))
        .map(({ name, articleNumber }) => `${name}: article number ${articleNumber || "removed"}`)
}

/** A form from before the drop was published can have changes that are no longer possible. They must not be dropped silently. */
function restoreFixed(form: Form, row: number, drop: Drop, offer: Offer): void {
    const present = { [`size${row}`]: cleanText(sizeOf(offer)), [`units${row}`]: String(unitsFor(drop, offer)) }
    for (const [name, value] of Object.entries(present)) {
        if (form.get(name) !== value) form.reject(name, `The drop is published, so this form cannot set "${form.get(name)}".`)
    }
    Object.assign(form.values, present)
}

export function readSizes(form: Form, id: string, drop: Drop | undefined, currency: string, decimals: number): Size[] {
    form.read("pasted", () => spreadPasted(form, drop, currency))
    const sizes: Size[] = []
    for (const row of filledRows(form)) {
        const fixed = fixedOffer(form, row, drop)
        const name = fixed ? sizeOf(fixed) : form.get(`size${row}`)
        const sku = fixed?.sku ?? skuOf(id, name)
        if (drop && fixed && isOwnOffer(drop, fixed) && form.get("seen") !== versionOf(drop)) restoreFixed(form, row, drop, fixed)
        if (!name) form.reject(`size${row}`, "Name this size, for example M or One size.")
        if (sizes.some(other => other.sku === sku || !fixed && other.name.toLowerCase() === name.toLowerCase())) {
            form.reject(`size${row}`, "This size is listed twice.")
        }
        form.limit(`size${row}`, TITLE_BYTES_MAX)
        const units = fixed ? undefined : form.read(`units${row}`, text => parseCount(text, 0, UNITS_MAX))
        const price = form.read(`price${row}`, text => parsePrice(text, currency, decimals)) ?? 0
        sizes.push({ sku, name, units, price, articleNumber: readArticleNumber(form, `article${row}`) })
    }
    if (sizes.length === 0 && !form.mistakes.has("pasted")) form.reject("size0", "Enter at least one size.")
    // A form from before somebody added a size must not take that size off sale.
    const omitted = drop?.offers.filter(offer => !isEditable(drop, offer) && !sizes.some(size => size.sku === offer.sku)) ?? []
    return [...sizes, ...omitted.map(offer => ({ sku: offer.sku, name: sizeOf(offer), price: offer.unit_price }))]
}

function sizeRow(form: Form, row: number, isFixed: boolean): Html {
    const attributes = {
        size: html`${isFixed && "readonly"}`,
        units: html`inputmode="numeric" ${isFixed && "readonly"}`,
        price: html`inputmode="decimal"`,
        article: html`placeholder="Article number (optional)" spellcheck="false" autocapitalize="off"`,
    }
    const inputs = COLUMNS.map(column => html`<input ${form.attributes(column + row)} value="${form.get(column + row)}"
aria-label="${column === "article" ? "article number" : column} ${String(row + 1)}" ${attributes[column]}>`)
    return html`<div class="sizes">${form.hidden(`sku${row}`)}${inputs}</div>${COLUMNS.map(column => form.message(column + row))}`
}

export function sizeFields(form: Form, drop: Drop | undefined): Html {
    const fixed = [...Array(Math.min(Math.max(rowCount(form), 2) + EMPTY_ROWS, SIZES_MAX)).keys()]
        .map(row => fixedOffer(form, row, drop) !== undefined)
    return html`<small>${fixed.includes(true) ? "To change the stock of these sizes, use \"Add or remove units\" on the drop's page."
        : "Enter the units that you have for this drop alone. To remove a size, empty its row."} Saving adds more rows.</small>
<div class="sizes" aria-hidden="true"><b>Size</b><b>Units</b><b>Price</b><b>Article number</b></div>
${fixed.map((isFixed, row) => sizeRow(form, row, isFixed))}
<details ${form.get("pasted") && html`open`}><summary>Paste from a spreadsheet</summary>
${form.textarea("pasted", "Rows", "Size, units, price and an optional article number. With headings, in any order.")}</details>`
}
