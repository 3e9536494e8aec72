/**
 * Marking orders as shipped. holdfast first closes the order to its buyer's exchanges, which decides a race with one. Then
 * one transaction stores the parcels, their mails and the history. Both steps can be repeated. shipment-reports.ts tells
 * holdfast afterwards, so that a refusal cannot block the staff.
 */
import { HoldfastError } from "@holdfast/client"
import { serialized } from "../database.js"
import { withoutAddresses } from "../errors.js"
import { queueMail } from "../mail/queue.js"
import type { Service } from "../service.js"
import type { Staff } from "./access.js"
import { recordAction } from "./history.js"
import { Refusal } from "./input.js"
import { addressProblem, isTestPayment, recordsOf, statusOf, unitsOf, type Order, type OrderRecord } from "./orders.js"
import { trackingKey, type Parcel } from "./parcels.js"
import { requestReport, requestUndoReport } from "./shipment-reports.js"
import type { Entry, Problem } from "./tracking-list.js"
import { rowVersion, shippingVersion } from "./versions.js"

/** Fewer than the connections to PostgreSQL, so that buyers do not wait for an upload. */
const ORDERS_AT_ONCE = 4

/** Why the order cannot be marked as shipped. */
export function shippingObstacle(service: Service, record: OrderRecord): string | undefined {
    const { order } = record
    if (order.replaced_by) return `The order was replaced by ${order.replaced_by}, which may have other articles.`
    if (order.status !== "paid") return `The order has the status "${statusOf(record)}".`
    if (unitsOf(order).length === 0) return "All units of the order were refunded."
    if (order.rehearsal || service.live && isTestPayment(record)) return "The order is only a test."
    // Support cannot enter the address of a user who has never signed in, so that hold would never end.
    const hold = record.hold ?? (record.email && addressProblem(service, record))
    return hold ? `The order is on hold: ${hold}.` : undefined
}

async function closeExchanges(service: Service, order: Order): Promise<void> {
    try {
        await service.holdfast.call("patchOrder", { path: { order: order.order_id }, body: { exchanges_closed: true } })
    } catch (error) {
        if (!(error instanceof HoldfastError)) throw error
        if (error.code === "FORBIDDEN") {
            const { buyer_exchange_until: until } = await service.holdfast.call("getSale", { path: { sale: order.sale_id } })
            if (until && Date.parse(until) > Date.now()) {
                throw new Refusal(`The buyer can exchange this order until ${until}, and holdfast cannot close it earlier. `
                    + `Ship it after that time, or show this to your administrator: ${error.message}`, 409)
            }
        } else if (error.code !== "ORDER_NOT_EXCHANGEABLE") {
            throw error
        }
    }
}

function assertShippable(service: Service, record: OrderRecord): void {
    const obstacle = shippingObstacle(service, record)
    if (obstacle) throw new Refusal(obstacle, 409)
}

function assertUnchanged(record: OrderRecord, seen: string): void {
    if (shippingVersion(record) === seen) return
    throw new Refusal("Somebody else has changed the order's units, address or parcels. Check them before you try again.", 409)
}

function newParcels(known: Parcel[], parcels: Parcel[]): Parcel[] {
    const unique = new Map(parcels.map(parcel => [trackingKey(parcel), parcel]))
    for (const parcel of known) unique.delete(trackingKey(parcel))
    if (known.length > 0) unique.delete("")
    return [...unique.values()]
}

/** `seen` is the version that the staff member has acted on. Returns false if the order has got these parcels since then. */
export async function ship(service: Service, staff: Staff, record: OrderRecord, parcels: Parcel[], seen: string): Promise<boolean> {
    assertShippable(service, record)
    await closeExchanges(service, record.order)
    const { order_id, sale_id, user_id } = record.order
    const changed = await serialized(service.db, `staff ${record.paid_with}`, async db => {
        // The buyer can no longer exchange the order, and a call-off now waits for the lock.
        const order = await service.order(order_id) ?? record.order
        const current = (await recordsOf(db, [order]))[0]!
        assertShippable(service, current)
        const added = newParcels(current.parcels, parcels)
        // A form that is submitted twice has the version from before its own parcels.
        if (added.length === 0 && shippingVersion(current) !== seen) return false
        if (added.length === 0) {
            throw new Refusal("No parcel was added, because the number is empty or the order already has it. To change a parcel, "
                + `use "Correct a mistake".`, 409)
        }
        assertUnchanged(current, seen)
        for (const { tracking, carrier } of added) {
            const { rows } = await db.query<{ id: string }>(`
                WITH shipment AS (INSERT INTO checkout.shipments (order_id, needs_webhook) VALUES ($1, true) ON CONFLICT DO NOTHING)
                INSERT INTO checkout.parcels (order_id, user_id, tracking, carrier) VALUES ($1, $2, $3, $4) RETURNING id`,
            [order_id, current.email && user_id, tracking, carrier])
            await queueMail(service, db, { kind: "shipped", order: order_id, sale: sale_id, user: user_id, parcel: rows[0]!.id })
        }
        await requestReport(service, db, order_id)
        return recordAction(db, staff, record.paid_with,
            current.shipped_at ? `Added a parcel to ${order_id}` : `Marked ${order_id} as shipped`)
    })
    service.jobs.wake("mail")
    return changed
}

/** The order stays closed to exchanges, because only the tracking number may have been wrong. */
export async function unship(service: Service, staff: Staff, { order, paid_with }: OrderRecord, seen: string): Promise<void> {
    await serialized(service.db, `staff ${paid_with}`, async db => {
        const current = (await recordsOf(db, [order]))[0]!
        if (!current.shipped_at) return
        assertUnchanged(current, seen)
        await recordAction(db, staff, paid_with, `Marked ${order.order_id} as not shipped`)
        await db.query(`WITH parcels AS (DELETE FROM checkout.parcels WHERE order_id = $1)
                        DELETE FROM checkout.shipments WHERE order_id = $1`, [order.order_id])
        await requestUndoReport(service, db, order.order_id)
    })
}

/** The figures count orders. */
export interface UploadReport {
    shipped: number
    unchanged: number
    untracked: number
    remaining: number
    problems: Problem[]
}

/** A carrier's export has no versions, and does not say whether its parcel was packed before or after a refund. */
function assertRowIsCurrent(record: OrderRecord, { versions }: Entry): void {
    const remedy = "Check the parcel against the order's page. Then mark it there, or upload its row of a new warehouse list."
    if (versions.some(version => version !== rowVersion(record))) {
        throw new Refusal(`The order's units or address have changed since this list was downloaded. ${remedy}`)
    }
    if (versions.length === 0 && record.order.lines.some(line => line.refunded > 0)) {
        throw new Refusal(`Units of the order were refunded, and the row has no row_version to show that they were left out. `
            + remedy)
    }
}

async function shipEntry(service: Service, staff: Staff, entry: Entry): Promise<boolean> {
    const order = await service.order(entry.order)
    if (!order || await service.sales.isCatalogue(order.sale_id)) throw new Refusal("There is no such order.")
    const record = (await recordsOf(service.db, [order]))[0]!
    if (record.shipped_at) {
        // An erased buyer has no parcels to compare with.
        if (record.parcels.length === 0 || newParcels(record.parcels, entry.parcels).length === 0) return false
        throw new Refusal("The order was already shipped with a different number. Add or correct parcels on its page.")
    }
    if (entry.sharesNumberWith) {
        throw new Refusal(`Row ${entry.sharesNumberWith} has the same tracking number. If the orders share a parcel, mark them `
            + "on their pages.")
    }
    assertShippable(service, record)
    assertRowIsCurrent(record, entry)
    return ship(service, staff, record, entry.parcels, shippingVersion(record))
}

/** Updates `report` as it goes. A refused order does not stop the others. Any other error leaves the rest `remaining`. */
export async function shipList(service: Service, staff: Staff, entries: Entry[], report: UploadReport): Promise<void> {
    let next = 0
    const work = async () => {
        while (next < entries.length) {
            const entry = entries[next++]!
            try {
                const shipped = await shipEntry(service, staff, entry)
                report[shipped ? "shipped" : "unchanged"]++
            } catch (error) {
                if (!(error instanceof Refusal)) throw error
                report.problems.push({ row: entry.row, order: entry.order, message: error.message })
            }
            report.remaining--
        }
    }
    await Promise.all(Array.from({ length: ORDERS_AT_ONCE }, () => work().catch((error: unknown) => {
        service.log.error(`A tracking list was interrupted: ${withoutAddresses(error)}`)
        next = entries.length
    })))
}
