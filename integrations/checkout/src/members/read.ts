/** Finds the mail addresses in a list of members: the export of a newsletter tool or a shop, a spreadsheet, or plain text. */
import { pipeline } from "node:stream/promises"
import { setImmediate } from "node:timers/promises"
import { CsvError, parse, type Options } from "csv-parse"
import { normalizeAddress } from "../address.js"
import { PROBLEMS_SHOWN_MAX, Refusal } from "../staff/input.js"
import {
    cellText, DELIMITERS, firstRows, HEADING_ROW_MAX, readWorkbook, SAVE_AS_CSV, toUtf8, type Table,
} from "../staff/spreadsheet.js"
import { keyOf, statusColumns, type StatusColumn } from "./status.js"

export const FILE_BYTES_MAX = 32 << 20
const ADDRESSES_MAX = 120_000
const CELLS_MAX = 100_000
const SLICE_BYTES = 16 << 10
const UNKNOWN_VALUES_MAX = 20
const QUOTED_LENGTH_MAX = 70

/** Folded and without spaces. */
const HEADINGS = {
    address: [/^(customer|contact|member|subscriber|primary|your|deine|ihre)?e?mail(s|add?ress(es?)?)?\d?(value)?$/,
        /^(adressee?mail|courriel|(direccionde)?correo(electronico)?|(电子)?邮箱|电子邮件)$/],
    // It has the addresses only if no other column has them.
    subscriber: [/^subscriber$/],
}

export interface MemberList {
    addresses: string[]
    /** The addresses of rows that are marked as not subscribed. */
    unsubscribed: string[]
    /** The addresses of rows whose status is unknown. */
    undecided: string[]
    /** The first of those statuses, each with its first row and its number of rows. */
    unknownValues: { heading: string, value: string, row: number, count: number }[]
    /** What each status column contains, by its position. */
    statusColumns: Record<number, { isGeneral: boolean, hasUnknown: boolean, hasSubscribed: boolean }>
    /** How many of `addresses` have an empty status, and no other column that says that they are subscribed. */
    withoutStatus: number
    /** The headings that were recognized. */
    columns: string[]
    badRows: number
    /** About the first bad rows. */
    problems: { row: number, message: string }[]
}

/** A large list takes seconds, during which payments and mails must go on. */
async function* slicesOf(bytes: Buffer): AsyncIterable<Buffer> {
    for (let start = 0; start < bytes.length; start += SLICE_BYTES) {
        yield bytes.subarray(start, start + SLICE_BYTES)
        await setImmediate()
    }
}

/** No row is kept, because a wide export has millions of cells. */
export function forEachRow(text: Buffer, options: Options, visit: (cells: string[], line: number) => void): Promise<void> {
    return pipeline(slicesOf(text), parse({
        record_delimiter: ["\r\n", "\n", "\r"], relax_column_count: true, relax_quotes: true,
        ignore_last_delimiters: CELLS_MAX + 1, ...options,
        on_record: (cells, { lines }) => {
            if (cells.length > CELLS_MAX) {
                throw new Refusal(`line ${lines} has too many cells; put each address on a line of its own`)
            }
            return void visit(cells, lines)
        },
    }).resume())
}

export const hasAt = (cell: string) => cell.includes("@")
export const addressIn = (text: string) => normalizeAddress(/<([^<>]*)>\s*$/.exec(text)?.[1] ?? text)

function positionsOf(heading: string[], column: keyof typeof HEADINGS): number[] {
    const names = heading.map(keyOf)
    return names.flatMap((name, position) => HEADINGS[column].some(pattern => pattern.test(name)) ? [position] : [])
}

function addressColumns(heading: string[]): number[] {
    const columns = positionsOf(heading, "address")
    return columns.length > 0 ? columns : positionsOf(heading, "subscriber")
}

/** The widest candidate wins, because a title such as "Emails" can stand above the headings. */
function findHeading(readings: Table[]): string[] {
    const rows = readings.flat()
    const width = (row: string[]) => row.filter(cell => cell).length
    const hasAddress = (column: number) => rows.some(row => normalizeAddress(row[column] ?? ""))
    const withAddress = rows.filter(row => !row.some(hasAt) && addressColumns(row).length > 0)
        .filter(row => positionsOf(row, "address").length > 0 || addressColumns(row).some(hasAddress))
    // A status counts even if the column of addresses has an unusual heading.
    const withStatus = readings.flatMap(table => table.slice(0, table.findIndex(row => row.some(hasAt))))
        .filter(row => width(row) > 1 && statusColumns(row).some(column => !hasAddress(column.position)))
    return (withAddress.length > 0 ? withAddress : withStatus).sort((a, b) => width(b) - width(a))[0] ?? []
}

/** A cell can have several addresses, but "ada lovelace@mail.example" must not become another person's. */
function splitCell(cell: string | undefined): string[] {
    const text = cellText(cell).replace(/\bmailto:/gi, "")
    const parts = text.split(text.includes("<") ? /(?<=>|@[\w.-]{1,253})[\s,;]+/ : /[\s,;]+/).filter(part => part)
    return parts.every(hasAt) ? parts : [text]
}

const excerpt = (cell: string | undefined) => cellText(cell).slice(0, QUOTED_LENGTH_MAX)

function countUnknown({ unknownValues }: MemberList, heading: string, value: string, row: number): void {
    const earlier = unknownValues.find(unknown => unknown.heading === heading && unknown.value === value)
    if (earlier) earlier.count++
    else if (unknownValues.length < UNKNOWN_VALUES_MAX) unknownValues.push({ heading, value, row, count: 1 })
}

function addByStatus(list: MemberList, addresses: string[], columns: StatusColumn[], cells: string[], row: number): void {
    const statuses = columns.map(column => column.read(cells[column.position]))
    const unknown = columns[statuses.indexOf("unknown")]
    for (const [index, { position, isGeneral }] of columns.entries()) {
        const contents = list.statusColumns[position] ??= { isGeneral, hasUnknown: false, hasSubscribed: false }
        contents.hasUnknown ||= statuses[index] === "unknown"
        contents.hasSubscribed ||= statuses[index] === "subscribed"
    }
    let group = list.addresses
    if (statuses.includes("not subscribed")) {
        group = list.unsubscribed
    } else if (unknown) {
        group = list.undecided
        countUnknown(list, excerpt(unknown.heading), excerpt(cells[unknown.position]), row)
    } else if (statuses.includes("empty") && !statuses.includes("subscribed")) {
        list.withoutStatus += addresses.length
    }
    for (const address of addresses) group.push(address)
}

/** A column such as "Status" that marks nobody as subscribed is about something else, so its unknown values leave nobody out. */
export function areUnknownValuesUnrelated({ statusColumns }: MemberList): boolean {
    return Object.values(statusColumns).every(column => !column.hasUnknown || column.isGeneral && !column.hasSubscribed)
}

/** Returns the function that adds the next row to `list`. Without headings, an address can be in any column. */
function rowReader(list: MemberList, heading: string[]): (cells: string[]) => void {
    const columns = addressColumns(heading)
    const status = statusColumns(heading), statusPositions = status.map(column => column.position)
    list.columns = [...new Set([...columns, ...statusPositions].map(column => excerpt(heading[column])))]
    const isHeading = (cells: string[]) =>
        (columns.length > 0 ? columns : statusPositions).some(column => cellText(cells[column]) === cellText(heading[column]))
    let row = 0, aboveHeading = heading.length > 0
    const refuse = (message: string) => {
        if (++list.badRows <= PROBLEMS_SHOWN_MAX) list.problems.push({ row, message })
    }
    return cells => {
        row++
        if (!cells.some(hasAt)) {
            if (isHeading(cells)) aboveHeading = false
            else if (!aboveHeading && cells.some(cell => cell.trim())) refuse("The row has no mail address.")
            return
        }
        // A stray quotation mark extends its cell over the following rows.
        if (cells.some(cell => /[\r\n]/.test(cell) && hasAt(cell) && cell.split(/[,;\t|]/).length >= Math.max(cells.length, 2))) {
            return refuse("The row seems to include the next ones. Check its quotation marks.")
        }
        const texts = (columns.length > 0 ? columns.map(column => cells[column]) : cells.filter(hasAt)).flatMap(splitCell)
        const addresses = []
        let invalid: string | undefined
        for (const text of texts) {
            const address = addressIn(text)
            if (address) addresses.push(address)
            else invalid = text
        }
        if (addresses.length > 0) addByStatus(list, addresses, status, cells, row)
        if (!texts.some(hasAt)) refuse("The column of mail addresses has none in this row.")
        else if (invalid) refuse(`"${invalid.slice(0, 100)}" is not a mail address.`)
        if (list.addresses.length + list.unsubscribed.length + list.undecided.length > ADDRESSES_MAX) {
            throw new Refusal(`The file has more than ${ADDRESSES_MAX} addresses. Split it, and add the parts one by one.`)
        }
    }
}

async function readText(text: Buffer, list: MemberList): Promise<void> {
    const starts = DELIMITERS.map(delimiter => firstRows(text, delimiter))
    const heading = findHeading(starts)
    const delimiter = DELIMITERS[starts.findIndex(rows => rows.includes(heading))]
    const options = delimiter ? { delimiter, ltrim: delimiter !== "\t" } : { delimiter: DELIMITERS }
    const readRow = rowReader(list, heading)
    // Below a single heading, a comma separates no columns.
    await forEachRow(text, options, cells => readRow(heading.length === 1 ? [cells.join()] : cells)).catch((error: unknown) => {
        if (!(error instanceof CsvError)) throw error
        throw new Refusal(`Row ${Number(error.records) + 1} has a quotation mark that is not closed.`)
    })
}

/** The list of one sale. */
export async function readMemberList(file: Buffer): Promise<MemberList> {
    const list: MemberList = {
        addresses: [], unsubscribed: [], undecided: [], unknownValues: [], statusColumns: {}, withoutStatus: 0,
        columns: [], badRows: 0, problems: [],
    }
    const sheets = await readWorkbook(file)
    if (sheets) {
        const [sheet = [], other] = sheets.filter(rows => rows.some(cells => cells.some(hasAt)))
        if (other) throw new Refusal(`Several sheets of the workbook have mail addresses. ${SAVE_AS_CSV}`)
        sheet.forEach(rowReader(list, findHeading([sheet.slice(0, HEADING_ROW_MAX)])))
    } else {
        await readText(toUtf8(file), list)
    }
    return list
}
