/** A form carries the version of what it showed, so that it cannot undo, repeat or overlook the work of a colleague. */
import { createHash } from "node:crypto"
import type { Address } from "../payments/sessions.js"
import { ADDRESS_FIELDS } from "./addresses.js"
import { unitsOf, type OrderDetails, type OrderRecord } from "./orders.js"

export function digest(...values: unknown[]): string {
    return createHash("sha256").update(JSON.stringify(values)).digest("hex").slice(0, 32)
}

export function addressVersion(address: Address | null): string {
    return digest(ADDRESS_FIELDS.map(name => address?.[name]))
}

export function refundVersion({ order, paid }: OrderDetails): string {
    return `${paid.version}.${order.version}`
}

/** What a parcel is packed from. The letter keeps a spreadsheet from reading it as a number. */
export function rowVersion({ order, address }: OrderRecord): string {
    return `v${digest(unitsOf(order), addressVersion(address)).slice(0, 10)}`
}

export function shippingVersion({ order, address, shipped_at, parcels }: OrderRecord): string {
    return digest(unitsOf(order), addressVersion(address), shipped_at, parcels)
}
