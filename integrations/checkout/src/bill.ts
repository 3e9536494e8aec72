/** How mails and the order page describe an order to its buyer. */
import type { Schemas } from "@holdfast/client"
import { articleName, type Sale } from "./sales.js"
import type { Parcel } from "./staff/parcels.js"
import { formatMoney, WORDS, type Language } from "./words/index.js"

export interface Row {
    label: string
    value?: string
    strong?: boolean
}

export function billOf(order: Schemas["Order"], sale: Sale, language: Language): { heading: string, rows: Row[] } {
    const words = WORDS[language].order
    const row = (label: string, amount: number) => ({ label, value: formatMoney(language, amount, sale) })
    const heading = words.heading(order.reference ?? order.order_id)
    const units = order.lines.map(line =>
        row(`${line.quantity} × ${articleName(sale, line.sku)}`, line.quantity * line.unit_price))
    // After an exchange, the money stays with the first order.
    if (order.paid_with) return { heading, rows: units.map(({ label }) => ({ label })) }
    return {
        heading,
        rows: [
            ...units,
            ...(order.extras ?? []).map(extra => row(extra.label, extra.amount)),
            { ...row(words.total, order.amount), strong: true },
        ],
    }
}

/** Empty if staff have entered neither a carrier nor a tracking number. */
export function describeParcel(parcel: Parcel, language: Language): string[] {
    const words = WORDS[language].order
    return (["carrier", "tracking"] as const).filter(name => parcel[name]).map(name => words[name] + words.colon + parcel[name])
}
