/**
 * Decides what to report, refund, hold and tell the staff about one payment. It does no I/O; refunds.ts executes the plans.
 *
 * The service first tells holdfast the total that has gone back according to Stripe. Whatever holdfast then has beyond
 * that total is still owed to the buyer, once `checkDebt` has confirmed it. Amounts are in holdfast's minor units.
 */
import type { Schemas } from "@holdfast/client"
import type { Hold } from "./holds.js"
import type { Problem } from "./refund-advice.js"
import { sum, type Dispute, type Refund } from "./refund-states.js"

export interface Money {
    paid: number
    refunds: Refund[]
    disputes: Dispute[]
    /** What the shop has refunded without Stripe. */
    manual: number
    /** Stripe has refused a refund of this payment. */
    refused: boolean
}

/** What holdfast says about the payment. */
export type Standing =
    | Accepted
    /** It is on the list of payments to refund. */
    | { is: "rejected" }
    /** It has paid no order, and somebody has taken it off that list. */
    | { is: "marked" }
    /** Its order is lost, and staff may have shipped it. */
    | { is: "lost" }
    /** Its order is gone, and old enough to have been pruned. */
    | { is: "pruned" }

interface Accepted {
    is: "accepted"
    order: Schemas["Order"]
    /** Of the order that has the units, which is another one after an exchange. */
    lines: Schemas["Order"]["lines"]
    /** The sum of all refunds that the shop has ever recorded for Stripe to execute. */
    recorded: number
    /** See `Debt`. */
    hidden: number
}

/** Staff get one mail for each `occasion` of a problem, unless its amount is 0 or less. */
export interface Alert {
    problem: Problem
    amount: number
    occasion?: string
}

export interface Plan {
    /** The amount to refund now. */
    refund: number
    alerts: Alert[]
    holds: Hold[]
}

export interface Report {
    total: number
    reason: "refund" | "chargeback"
    disputed: number
    refundIds: string[]
}

/** What the service knew when it last agreed with holdfast on what the buyer is owed. */
export interface Checkpoint {
    /** Added to the recorded refunds less those begun at Stripe, this gives what was due. */
    offset: number
    /** The money that had come back to the shop, less what holdfast had subtracted from the order's refunds. */
    unsubtracted: number
}

interface Debt {
    /** What holdfast does not show beyond the total: recorded refunds while a dispute has the money, or failed refunds. */
    hidden: number
    /** What holdfast counts as owed, but the service cannot trace to a recorded refund. It must not be paid. */
    stale: number
    /** What was due, but holdfast has removed together with money that came back. */
    dropped: number
    /** Valid only if nothing is stale. */
    checkpoint: Checkpoint
}

const inState = (money: Money, ...states: Refund["state"][]) => money.refunds.filter(refund => states.includes(refund.state))
const effective = (money: Money) => inState(money, "sent", "waiting", "unfunded")
const own = (refunds: Refund[]) => refunds.filter(refund => refund.own)
const madeAtStripe = (money: Money) => effective(money).filter(refund => !refund.own)
const totalOf = (money: Money) => Math.min(sum(effective(money)) + sum(money.disputes) + money.manual, money.paid)
const restOf = (money: Money) => money.paid - totalOf(money)

function presentReport(money: Money): Report {
    return { total: totalOf(money), reason: "refund", disputed: sum(money.disputes), refundIds: money.refunds.map(({ id }) => id) }
}

/** The totals to report, in this order. docs/reference/payment-rules.md explains why their reasons matter. */
export function planReports(money: Money, last: Report | null): Report[] {
    const present = presentReport(money)
    const { total, disputed } = present
    // holdfast takes a recorded refund back only if it has seen it executed. Otherwise the service would make it again.
    const unseen = sum(own(inState(money, "cancelled")).filter(refund => !last?.refundIds.includes(refund.id)))
    // An unchanged total has an effect only if holdfast has lost it in a restore, and then the dispute is new to holdfast.
    const byDispute = disputed !== (last?.disputed ?? 0) || disputed > 0 && total === last?.total
    const report: Report = { ...present, reason: byDispute ? "chargeback" : "refund" }
    if (unseen === 0) return [report]
    return [{ ...report, total: Math.min(total + unseen, money.paid) }, present]
}

/** A cancelled refund withdraws the recorded refund that it was for, whereas a failed one leaves it due. */
const begun = (refunds: Refund[]) => sum(refunds.filter(refund => refund.state !== "failed"))

/** The arguments cover the time before the upgrade, if there was one. Nothing from that time is known to be due. */
export function firstCheckpoint(refunds: Refund[], recorded: number): Checkpoint {
    return { offset: begun(refunds) - recorded, unsubtracted: 0 }
}

/**
 * When money comes back, holdfast subtracts too little if it has forgotten the payment's total, and too much if it took a
 * dispute for a recorded refund. Sums over the payment's life cannot show that, because they do not say whether a refund at
 * Stripe replaced a recorded one. So the debt is carried forward from the last checkpoint: only a recorded refund raises it,
 * and every new refund at Stripe lowers it. `entries` are all refunds of the order in holdfast.
 */
export function checkDebt(money: Money, entries: { amount: number }[], recorded: number, last: Checkpoint): Debt {
    const failed = sum(inState(money, "failed"))
    const reinstated = money.disputes.reduce((total, dispute) => total + dispute.reinstated, 0)
    const cameBack = sum(inState(money, "cancelled")) + failed + reinstated
    const unsubtracted = cameBack + sum(entries.filter(entry => entry.amount < 0))
    const balance = recorded - begun(money.refunds)
    const carried = Math.max(balance + last.offset, 0)
    const owed = Math.max(sum(entries) - totalOf(money), 0)
    const due = sum(money.disputes) > 0 ? Math.max(owed, carried) : owed
    // The total also falls if a restored database lacks a manual refund.
    const mayHaveFallen = cameBack > 0 || unsubtracted < last.unsubtracted
    const failedAndSubtracted = failed - Math.max(unsubtracted, 0)
    return {
        hidden: Math.max(due - owed, failedAndSubtracted),
        stale: unsubtracted === last.unsubtracted ? 0 : Math.max(owed - carried, 0),
        // After a failure, staff are told the whole debt anyway.
        dropped: mayHaveFallen && failed === 0 ? Math.max(Math.min(carried, restOf(money)) - due, 0) : 0,
        checkpoint: { offset: due - balance, unsubtracted },
    }
}

/** holdfast lowers its amount only from a total that it knows. The reason "chargeback" would make it keep the amount. */
export function planStaleReport(money: Money, stale: number): Report {
    return { ...presentReport(money), total: totalOf(money) + stale }
}

/** The holds that follow from Stripe's state alone. */
export function holdsAtStripe(money: Money): Hold[] {
    const each = (items: { id: string }[], reason: string) => items.map(({ id }) => ({ cause: `${id} ${reason}`, reason }))
    return [
        // After these two, the order is paid again, although its buyer may no longer expect it.
        ...each(inState(money, "failed"), "a refund has failed"),
        ...each(inState(money, "cancelled"), "a refund was cancelled"),
        // Stripe does not know which units a refund is for.
        ...each(restOf(money) > 0 ? madeAtStripe(money) : [], "partly refunded at Stripe"),
        ...money.disputes.flatMap(dispute => dispute.hold ? each([dispute], dispute.hold) : []),
    ]
}

/** Why the service must not refund. After a failure or a refusal, staff may have paid the buyer by other means. */
function obstacleOf(money: Money): Problem | undefined {
    if (money.disputes.some(dispute => dispute.blocksRefunds)) return "disputed"
    if (inState(money, "failed").length > 0) return "failed"
    if (money.refused) return "refused"
}

/** `promised` is all that Stripe is meant to refund. A chargeback or a failure can hide a part of it from `owed`. */
function blocked(money: Money, problem: Problem, owed: number, promised: number): Alert {
    const failed = sum(inState(money, "failed"))
    return { problem, amount: Math.max(owed, promised - sum(effective(money)), failed), occasion: `${promised} ${failed}` }
}

function alertsForEach(money: Money, state: "cancelled" | "unfunded"): Alert[] {
    return inState(money, state).map(({ id, amount }) => ({ problem: state, amount, occasion: id }))
}

/** Whether the shop has recorded enough refunds without units to cover a unit that is still to be shipped. */
function coversUnit(money: Money, { order, lines }: Accepted): boolean {
    const units = lines.map(line => ({ price: line.unit_price, count: line.quantity - (line.refunded ?? 0) }))
        .filter(({ price, count }) => price > 0 && count > 0)
    const discounted = order.goods_amount + sum((order.extras ?? []).filter(extra => extra.amount < 0))
    const share = discounted / order.goods_amount
    const takenBack = Math.max(order.goods_amount - units.reduce((total, unit) => total + unit.price * unit.count, 0), 0)
    const withoutUnits = order.refunded_amount - sum(madeAtStripe(money)) - sum(money.disputes) - Math.floor(takenBack * share)
    return withoutUnits > 0 && units.some(({ price }) => withoutUnits >= Math.floor(price * share))
}

function planAccepted(money: Money, standing: Accepted): Plan {
    const { order, recorded, hidden } = standing
    const owed = Math.max(order.refunded_amount - totalOf(money), 0)
    const holds: Hold[] = []
    const alerts = alertsForEach(money, "cancelled")
    if (owed > 0) holds.push({ cause: `owed ${recorded}`, reason: "Stripe has not made a recorded refund" })
    if (order.status === "paid" && coversUnit(money, standing)) {
        holds.push({ cause: `covered ${recorded + money.manual}`, reason: "the price of an article has been refunded" })
    }
    if (order.status === "paid" && order.amount !== money.paid) alerts.push({ problem: "differs", amount: money.paid })

    const obstacle = obstacleOf(money)
    if (obstacle) {
        alerts.push(blocked(money, obstacle, owed + hidden, recorded - sum(own(inState(money, "cancelled")))))
        return { refund: 0, alerts, holds }
    }
    // holdfast counts money that goes back at Stripe towards a recorded refund that the service has not made yet.
    const counted = Math.max(recorded - sum(own(money.refunds)) - owed, hidden)
    const overlap = Math.min(counted, sum(madeAtStripe(money)) + sum(money.disputes))
    alerts.push({ problem: "overlap", amount: Math.min(overlap, restOf(money) - owed), occasion: String(overlap) })
    return { refund: owed, alerts, holds }
}

function planStanding(money: Money, standing: Standing): Partial<Plan> {
    const rest = restOf(money)
    const obstacle = obstacleOf(money)
    const cancelled = inState(money, "cancelled").length
    switch (standing.is) {
    case "accepted":
        return planAccepted(money, standing)
    case "rejected":
        if (obstacle) return { alerts: [blocked(money, obstacle, rest, money.paid - sum(money.disputes))] }
        if (cancelled > 0) return { alerts: [{ problem: "kept", amount: rest, occasion: String(cancelled) }] }
        return { refund: rest }
    case "marked":
        // In these cases, staff were asked to settle the payment themselves.
        if (obstacle || cancelled > 0) return {}
        return { alerts: [{ problem: "marked", amount: rest }] }
    case "lost":
        return { alerts: [{ problem: "lost", amount: rest }] }
    case "pruned":
        return {}
    }
}

/** `standing` must have been read after the reports of `planReports`. */
export function planRefund(money: Money, standing: Standing): Plan {
    const { refund = 0, alerts = [], holds = [] } = planStanding(money, standing)
    return {
        refund,
        alerts: [...alerts, ...alertsForEach(money, "unfunded")].filter(alert => alert.amount > 0),
        holds: [...holds, ...holdsAtStripe(money)],
    }
}
