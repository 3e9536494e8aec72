/** Finds the orders and their parcels in an uploaded table: the filled-in warehouse list, or the export of a carrier. */
import { fold, parseOrderId, Refusal } from "./input.js"
import { parseParcels, trackingKey, type Parcel } from "./parcels.js"
import { cellText, readTable } from "./spreadsheet.js"

/** One order, which can have several rows. */
export interface Entry {
    row: number
    order: string
    parcels: Parcel[]
    /** The distinct values of `row_version` in its rows that have a tracking number. */
    versions: string[]
    /** The row of another order with the same tracking number, as when a cell was copied down by mistake. */
    sharesNumberWith?: number
}

export interface Problem {
    row: number
    order?: string | undefined
    message: string
}

export interface TrackingList {
    entries: Entry[]
    problems: Problem[]
    /** The number of orders that are listed without a tracking number. */
    untracked: number
    /** Their headings, so that staff notice one that was not recognized. */
    ignoredColumns: string[]
}

/** Folded and without spaces. Of several columns, the one that matches the earliest pattern is used. */
const HEADINGS = {
    order: [/^orderid$/, /^(order|bestell|bestellung|auftrags?)(number|no|nummer|nr)?$/,
        /^(numerode|n|no)?(commande|pedido)$|^订单号$/,
        /^(order|customer|shipment|sendungs|kunden)?(ref|reference|referenz|referencia)$/],
    tracking: [/^tracking(numbers?|no|nummer|nr|code|id)?$|^(numerode|n|no)?(suivi|seguimiento)$|^(运单号|快递单号)$/,
        /^(parcel|consignment|sendungs|paket)(number|no|nummer|nr)$/, /^tracking(url|link)$/],
    carrier: [/^(shipping)?(carrier|courier)(name)?$/,
        /^(tracking|shipping|delivery)(company|provider)$|^(versand|paket|liefer)(dienst|dienstleister|unternehmen)$/,
        /^(dienstleister|zusteller|spedition|frachtfuhrer|transporteur|transportista|快递公司|物流公司|承运商)$/],
    version: [/^rowversion$/],
}

/** An order ID beside a separator. Its first digit is 0 unless the cluster has been restored more than 60 times. */
const ORDER_CELL = /\b0\w{12}"?[,;\t|]|[,;\t|] ?"?0\w{12}\b/

const IGNORED_SHOWN_MAX = 100

type Column = keyof typeof HEADINGS

function positionsOf(row: string[], column: Column): number[] {
    const names = row.map(cell => fold(cell).replaceAll(" ", ""))
    return HEADINGS[column].map(pattern => names.flatMap((name, position) => pattern.test(name) ? [position] : []))
        .find(positions => positions.length > 0) ?? []
}

function isHeading(row: string[]): boolean {
    return positionsOf(row, "order").length > 0 && positionsOf(row, "tracking").length > 0
}

function ignoredColumnsOf(heading: string[]): string[] {
    const used = (Object.keys(HEADINGS) as Column[]).flatMap(column => positionsOf(heading, column))
    return heading.filter((_, position) => !used.includes(position)).flatMap(cell => cellText(cell).slice(0, 70) || [])
}

/** Returns the function that reads a column from a row below these headings. */
function columnReader(heading: string[]): (row: string[], column: Column) => string {
    const positions: Partial<Record<Column, number[]>> = {}
    return (row, column) => {
        positions[column] ??= positionsOf(heading, column)
        const [text = "", other] = new Set(positions[column].map(position => cellText(row[position])).filter(cell => cell))
        if (other) throw new Refusal(`Two ${column} columns have different values. Remove one of the columns.`)
        return text
    }
}

/** A stray quotation mark extends its cell to the next one, so that the row would end with another order's tracking number. */
function containsOtherRows(cell: string): boolean {
    return /[\r\n]/.test(cell) && ORDER_CELL.test(cell)
}

function markSharedNumbers(entries: Entry[]): void {
    const owners = new Map<string, Entry>()
    for (const entry of entries) {
        for (const key of entry.parcels.map(trackingKey)) {
            const owner = owners.get(key) ?? entry
            owners.set(key, owner)
            if (owner === entry) continue
            entry.sharesNumberWith = owner.row
            owner.sharesNumberWith ??= entry.row
        }
    }
}

/** An order with a bad row is left out altogether, so that the corrected file can ship it with all of its parcels. */
export async function readTrackingList(file: Buffer): Promise<TrackingList> {
    const table = await readTable(file, isHeading)
    if (!table) throw new Refusal("The file needs a row with the headings order_id and tracking. The column carrier is optional.")
    const unclosed = table.findIndex(cells => cells.some(containsOtherRows))
    if (unclosed >= 0) throw new Refusal(`Row ${unclosed + 1} has a quotation mark that is not closed.`)
    const start = table.findIndex(isHeading)
    let heading = table[start]!
    let readColumn = columnReader(heading)
    const ignored = new Set(ignoredColumnsOf(heading))
    const orders = new Map<string, Entry>()
    const problems: Problem[] = []
    for (const [index, cells] of table.entries()) {
        if (index <= start) continue
        const row = index + 1
        let order: string | undefined
        try {
            const id = readColumn(cells, "order")
            order = parseOrderId(id)
            // A list that was appended to the first can have its columns in another sequence.
            if (!/\d/.test(id) && isHeading(cells)) {
                heading = cells
                readColumn = columnReader(heading)
                ignoredColumnsOf(heading).forEach(name => ignored.add(name))
                continue
            }
            const tracking = readColumn(cells, "tracking")
            if (!id && !tracking) continue
            if (!order) throw new Refusal(id ? `"${id.slice(0, 70)}" is not an order ID.` : "The order ID is missing.")
            if (cells.slice(heading.length).some(cell => cellText(cell))) {
                throw new Refusal("The row has more cells than there are headings.")
            }
            if (/^[1-9]\d{14}0{3,}$/.test(tracking)) {
                throw new Refusal(`${tracking} looks rounded by a spreadsheet. If it is right, enter it on the order's page.`)
            }
            const entry = orders.get(order) ?? { row, order, parcels: [], versions: [] }
            if (tracking) entry.parcels.push(...parseParcels(tracking, readColumn(cells, "carrier")))
            const version = readColumn(cells, "version").toLowerCase()
            if (tracking && version && !entry.versions.includes(version)) entry.versions.push(version)
            orders.set(order, entry)
        } catch (error) {
            if (!(error instanceof Refusal)) throw error
            problems.push({ row, order, message: error.message })
        }
    }
    for (const { order } of problems) if (order) orders.delete(order)
    const entries = [...orders.values()].filter(entry => entry.parcels.length > 0)
    markSharedNumbers(entries)
    return { entries, problems, untracked: orders.size - entries.length, ignoredColumns: [...ignored].slice(0, IGNORED_SHOWN_MAX) }
}
