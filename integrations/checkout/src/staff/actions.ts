/** What staff can do to an order, and which role may do it. Submitting a form twice has the effect of submitting it once. */
import { HoldfastError, OutcomeUnknownError, type Schemas } from "@holdfast/client"
import { serialized } from "../database.js"
import { numberOf } from "../drops/article-numbers.js"
import { queueMail } from "../mail/queue.js"
import { releaseHold } from "../payments/holds.js"
import type { Role } from "./access.js"
import { ADDRESS_FIELDS, ADDRESS_LABELS, parseAddress, saveAddress } from "./addresses.js"
import { parseAmount } from "./amounts.js"
import { describeDeduction } from "./deduction.js"
import { changeSize } from "./exchange.js"
import { descriptionOf, recordAction, setDescription } from "./history.js"
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"
import { moneyOf, recordsOf, type OrderDetails } from "./orders.js"
import { refuseRepetition, settleDebt } from "./owed.js"
import { parseParcels } from "./parcels.js"
import { ship, unship } from "./shipping.js"
import { addressVersion, digest, refundVersion } from "./versions.js"

const REASON_BYTES_MAX = 100
const REFUND_REQUESTED = "Requested a refund, which holdfast has not confirmed"
const REFUND_RECORDED = "Recorded a refund"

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

function parsePart({ field }: Visit, { order, sale }: OrderDetails): Schemas["OrderRefund"] {
    const lines = order.lines.map(({ sku }, index) => {
        const units = field(`units${index}`)
        if (!/^\d{0,7}$/.test(units)) throw new Refusal("The units must be whole numbers.")
        return { sku, quantity: Number(units) }
    }).filter(line => line.quantity > 0)
    const amount = field("amount") ? parseAmount(field("amount"), sale.currency, sale.currency_decimals ?? 2) : undefined
    const goodwill = field("goodwill") !== ""
    if (goodwill && (lines.length > 0 || !amount)) throw new Refusal("For goodwill, enter an amount and no units.")
    if (lines.length > 0) return { lines, amount }
    if (!amount) throw new Refusal("Enter the units or the amount to refund.")
    if (field("restock")) throw new Refusal("Enter the units that go back on sale.")
    return goodwill ? { amount, goodwill } : { amount }
}

/** Records the refund in holdfast. The payment job then makes it at Stripe. */
async function refund({ service, staff, field }: Visit, details: OrderDetails, part: Schemas["OrderRefund"]): Promise<void> {
    const { order, paid, sale } = details
    if (Buffer.byteLength(field("reason")) > REASON_BYTES_MAX) throw new Refusal("The reason is too long.")
    const restock = field("restock") !== ""
    // The same refund of the same state has the same key, even from two people.
    const key = digest(order.order_id, field("seen"), part, restock)
    const earlier = await descriptionOf(service.db, key)
    if (earlier?.startsWith(REFUND_RECORDED)) return
    const changed = new Refusal("The order has just changed. Check its refunds before you refund again.", 409)
    // An unconfirmed request may itself have changed the order. Repeating it with its key gives its outcome.
    if (earlier !== REFUND_REQUESTED) {
        if (field("seen") !== refundVersion(details) || !details.isRefundable) throw changed
        const rest = paid.amount - paid.refunded_amount
        if ((part.amount ?? 0) > rest) throw new Refusal(`At most ${moneyOf(rest, sale)} can be refunded.`)
        if (part.amount && !part.lines) await refuseRepetition(service, details, part.amount)
    }

    // The entry comes first, so that a crash cannot leave a refund without a name.
    await recordAction(service.db, staff, paid.order_id, REFUND_REQUESTED, key)
    // Without the prefix, a reason such as "manual is missing" would mean that the shop pays without Stripe.
    const reason = field("reason") ? `support: ${field("reason")}` : "support"
    try {
        const { refunded_now = 0, deduction } = await service.holdfast.call("refundOrder",
            { path: { order: order.order_id }, body: { ...part, restock, reason }, idempotencyKey: key })
        const units = part.lines?.map(line => `${line.quantity} × ${numberOf(details.articleNumbers, line.sku)}`) ?? []
        const facts = [`${REFUND_RECORDED} of ${moneyOf(refunded_now, sale)}`, ...units]
        if (restock) facts.push("restocked")
        if (part.goodwill) facts.push("as goodwill")
        await setDescription(service.db, key, facts.join(", ") + describeDeduction(deduction, details))
    } catch (error) {
        if (error instanceof OutcomeUnknownError) {
            throw new Refusal("holdfast has not confirmed the refund. Check the order's refunds before you refund again.", 503)
        }
        if (!(error instanceof HoldfastError)) throw error
        if (error.code === "IDEMPOTENCY_KEY_REUSED") throw changed
        await setDescription(service.db, key, "Requested a refund, which holdfast refused")
        throw new Refusal(`Nothing was refunded. ${error.problem.detail ?? error.problem.title}`, 409)
    }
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
