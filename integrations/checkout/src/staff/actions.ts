/** What staff can do to an order, and which role may do it. Submitting a form twice has the effect of submitting it once. */
import { serialized } from "../database.js"
import { queueMail } from "../mail/queue.js"
import { releaseHold } from "../payments/holds.js"
import type { Role } from "./access.js"
import { ADDRESS_FIELDS, ADDRESS_LABELS, parseAddress, saveAddress } from "./addresses.js"
import { changeSize } from "./exchange.js"
import { recordAction } from "./history.js"
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"
import { recordsOf, type OrderDetails } from "./orders.js"
import { settleDebt } from "./owed.js"
import { parseParcels } from "./parcels.js"
import { parsePart, refund } from "./refund.js"
import { ship, unship } from "./shipping.js"
import { addressVersion, digest } from "./versions.js"

async function correctAddress({ service, staff, field }: Visit, { order, paid_with }: OrderDetails): Promise<void> {
    await serialized(service.db, `staff ${paid_with}`, async db => {
        const record = (await recordsOf(db, [order]))[0]!
        const address = parseAddress(field, record.address?.delivery ?? null)
        const changed = ADDRESS_FIELDS.filter(name => address[name] !== (record.address?.[name] || null))
        if (changed.length === 0) return
        if (order.status !== "paid" || order.replaced_by) throw new Refusal("The order is not to be shipped.", 409)
        if (record.shipped_at) throw new Refusal("The order was already shipped. Ask the carrier to redirect the parcel.", 409)
        if (!record.email) throw new Refusal("The buyer has never signed in or was erased, so no address can be stored.", 409)
        if (field("seen") !== addressVersion(record.address)) {
            throw new Refusal("Somebody else has changed the address. Compare it with yours before you save again.", 409)
        }
        await saveAddress(db, record, address)
        await recordAction(db, staff, paid_with,
            record.address ? `Corrected: ${changed.map(name => ADDRESS_LABELS[name]).join("; ")}` : "Entered the address")
    })
}

/** After a hand-over, the receipt belongs to the previous owner. */
export function hasReceipt({ order, paid, email }: OrderDetails): boolean {
    return email !== null && paid.status === "paid" && paid.user_id === order.user_id
}

async function resendReceipt({ service, staff, field }: Visit, details: OrderDetails): Promise<void> {
    if (!hasReceipt(details)) throw new Refusal("There is no receipt to send for this order.", 409)
    const { order_id: order, sale_id: sale, user_id: user } = details.paid
    const again = digest(order, field("token"))
    await serialized(service.db, `staff ${order}`, async db => {
        await recordAction(db, staff, order, "Resent the receipt", again)
        await queueMail(service, db, { kind: "receipt", order, sale, user, again })
    })
    service.jobs.wake("mail")
}

async function release({ service, staff, field }: Visit, { session_id, hold, paid_with }: OrderDetails): Promise<void> {
    if (!session_id || !hold) return
    await serialized(service.db, `staff ${paid_with}`, async db => {
        const id = digest(paid_with, field("token"))
        if (!await recordAction(db, staff, paid_with, `Released the hold: ${hold}`, id)) return
        if (!await releaseHold(db, session_id, field("seen"))) throw new Refusal("The hold has changed. Check it again.", 409)
    })
}

interface Action {
    role: Role
    /** If it returns a string, that is the order to show next. */
    run: (visit: Visit, details: OrderDetails) => Promise<unknown>
    done: string
}

export const ACTIONS = new Map<string, Action>([
    ["address", {
        role: "support", run: correctAddress,
        done: "The address was saved. Tell the warehouse if it has already downloaded its list.",
    }],
    ["receipt", { role: "support", run: resendReceipt, done: "The receipt is being sent." }],
    ["release", { role: "support", run: release, done: "The hold was released." }],
    ["refund-all", { role: "support", run: (visit, details) => refund(visit, details, {}), done: "The refund was recorded." }],
    ["refund-part", {
        role: "support", run: (visit, details) => refund(visit, details, parsePart(visit, details)),
        done: "The refund was recorded. If it includes units that are on a downloaded list, tell the warehouse.",
    }],
    ["size", {
        role: "support", run: changeSize,
        done: "The size was changed, and the buyer gets a mail. Tell the warehouse if it has already downloaded its list.",
    }],
    ["settle", { role: "support", run: (visit, details) => settleDebt(visit, details, "settled"), done: "The debt was settled." }],
    ["waive", { role: "support", run: (visit, details) => settleDebt(visit, details, "waived"), done: "The debt was removed." }],
    ["ship", {
        role: "warehouse", done: "The order is marked as shipped.",
        run: ({ service, staff, field }, details) =>
            ship(service, staff, details, parseParcels(field("tracking"), field("carrier")), field("seen")),
    }],
    ["unship", {
        role: "warehouse", done: "The order is marked as not shipped. The buyer gets no mail about that.",
        run: ({ service, staff, field }, details) => unship(service, staff, details, field("seen")),
    }],
])
