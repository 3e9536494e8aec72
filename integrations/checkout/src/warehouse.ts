/** The warehouse list: one row for each paid order line, with its address. Filled in, it is also a tracking list. */
import { articleNumbersOf, type ArticleNumbers } from "./drops/article-numbers.js"
import type { Sale } from "./sales.js"
import type { Service } from "./service.js"
import { addMissingKeys, sharedPlaces } from "./staff/addresses.js"
import { CsvFile, type Row } from "./staff/csv.js"
import { ALREADY_SHIPPED, holdOf, listRecords, unitsOf, type OrderRecord } from "./staff/orders.js"
import { shippedUnits } from "./staff/shipped-units.js"
import { rowVersion } from "./staff/versions.js"

const COLUMNS = ["order_id", "paid_with", "replaces", "sku", "title", "quantity", "name", "line1", "line2", "postal_code",
    "city", "state", "country", "email", "delivery", "hold", "buyers_at_address", "shipped_at", "carrier", "tracking",
    "product", "article_number", "row_version"] as const

/** The shipped and the unshipped units of an order line have separate rows, so that each row is packed whole or not at all. */
async function unitsToList(service: Service, record: OrderRecord): Promise<{ sku: string, quantity: number, hold?: string }[]> {
    const { order, shipped_at } = record
    const mayBePartlyShipped = !shipped_at && (order.paid_with || order.lines.some(line => line.shipped))
    const shipped = mayBePartlyShipped ? await shippedUnits(service, service.db, order) : undefined
    return unitsOf(order).flatMap(({ sku, quantity }) => [
        { sku, quantity: shipped?.get(sku) ?? 0, hold: ALREADY_SHIPPED },
        { sku, quantity: quantity - (shipped?.get(sku) ?? 0), hold: holdOf(service, record) },
    ]).filter(units => units.quantity > 0)
}

async function rowsOf(service: Service, sale: Sale, record: OrderRecord, buyers: number | undefined, numbers: ArticleNumbers):
    Promise<Row<typeof COLUMNS[number]>[]> {
    const { order, address, email, shipped_at, parcels } = record
    return (await unitsToList(service, record)).map(({ sku, quantity, hold }) => ({
        order_id: order.order_id, paid_with: order.paid_with, replaces: order.replaces,
        sku, title: sale.offers.find(offer => offer.sku === sku)?.title, quantity, product: sale.title,
        article_number: numbers.get(sku), row_version: rowVersion(record),
        name: address?.name, line1: address?.line1, line2: address?.line2, postal_code: address?.postal_code,
        city: address?.city, state: address?.state, country: address?.country, delivery: address?.delivery,
        email, hold, buyers_at_address: buyers, shipped_at: shipped_at?.toISOString(),
        carrier: [...new Set(parcels.map(parcel => parcel.carrier))].join(", "),
        tracking: parcels.map(parcel => parcel.tracking).filter(tracking => tracking).join(", "),
    }))
}

export async function warehouseList(service: Service, sale: Sale): Promise<Buffer[]> {
    await addMissingKeys(service.db)
    const shared = await sharedPlaces(service.db, sale.id)
    const file = new CsvFile(COLUMNS)
    for await (const records of listRecords(service, sale, ["paid"])) {
        const numbers = await articleNumbersOf(service.db, records.flatMap(record => record.order.lines))
        const rows = []
        for (const record of records.reverse().filter(record => !record.order.rehearsal)) {
            rows.push(...await rowsOf(service, sale, record, shared.get(record.place_key), numbers))
        }
        file.prepend(rows)
    }
    return file.chunks
}
