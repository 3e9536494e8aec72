/**
 * Decides what to report, refund, hold and tell the staff about one payment. It does no I/O; refunds.ts executes the plans.
 *
 * The service first tells holdfast the total that has gone back according to Stripe. It then pays a recorded refund only if
 * the ledger has it as owed and holdfast shows it beyond that total. Amounts are in holdfast's minor units.
 */
import type { Schemas } from "@holdfast/client"
import type { Debt } from "./debts.js"
import type { Hold } from "./holds.js"
import type { Ledger } from "./ledger.js"
import type { Obstacle, Problem } from "./refund-advice.js"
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
    /** It is on that list for a review, because its order may have been paid with this very money. */
    | { is: "doubtful" }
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
    debt: Debt
}

export interface Report {
    total: number
    reason: "refund" | "chargeback"
    disputed: number
    refundIds: string[]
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

/** What holdfast counts as refunded, although it has not gone back. */
function shownAsOwed(money: Money, refunded: number): number {
    return Math.max(Math.min(refunded, money.paid) - totalOf(money), 0)
}

/** What holdfast shows as owed, unless that may include money which has come back. `entries` are the order's refunds there. */
export function confirmedDebt(money: Money, entries: { amount: number }[]): number {
    const reinstated = money.disputes.reduce((total, dispute) => total + dispute.reinstated, 0)
    const subtracted = -sum(entries.filter(entry => entry.amount < 0))
    return sum(inState(money, "failed", "cancelled")) + reinstated > subtracted ? 0 : shownAsOwed(money, sum(entries))
}

/**
 * When money comes back, holdfast subtracts too little if it has forgotten the payment's total, which leaves a `stale` amount.
 * It subtracts too much if it took a dispute for a recorded refund, which is then `dropped`.
 */
export function compareDebts(money: Money, ledger: Ledger, refunded: number): { stale: number, dropped: number } {
    const shown = shownAsOwed(money, refunded)
    return {
        stale: Math.max(shown - ledger.owed(["recorded", "failed"]), 0),
        dropped: obstacleOf(money) ? 0 : Math.max(Math.min(ledger.owed(["recorded"]), restOf(money)) - shown, 0),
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
function obstacleOf(money: Money): Obstacle & Problem | undefined {
    if (money.disputes.some(dispute => dispute.blocksRefunds)) return "disputed"
    if (inState(money, "failed").length > 0) return "failed"
    if (money.refused) return "refused"
}

/** A low balance can make all refunds of a call-off fail, so it gets one mail for all payments instead. */
function obstacleAlerts(money: Money, ledger: Ledger, problem: Problem, amount: number): Alert[] {
    if (problem === "failed" && inState(money, "failed").every(refund => refund.lacksFunds)) return []
    return [{ problem, amount, occasion: String(ledger.inState().length) }]
}

/** What the service has refunded beyond the recorded refunds. A refund that was undone has passed its debt on, so it counts. */
function excessAlert(money: Money, ledger: Ledger): Alert {
    const due = sum(ledger.inState(["recorded"])) - sum(ledger.inState(["dropped"]))
    const doubled = ledger.inState(["recorded"]).flatMap(({ id }) => effective(money).filter(({ entry }) => entry === id).slice(1))
    const amount = Math.max(sum(money.refunds.filter(refund => refund.entry)) - due, sum(doubled))
    return { problem: "repeated", amount, occasion: String(amount) }
}

/** After a refund of this amount, Stripe has nothing left from which it could make another. */
export function emptiesCharge(money: Money, amount: number): boolean {
    return amount === money.paid - sum(effective(money))
}

/** If a dispute has given money back, this is what the shop has of the payment beyond its debts. */
export function keptAfterDispute(money: Money, ledger: Ledger): number {
    return money.disputes.some(dispute => dispute.reinstated > 0) ? restOf(money) - ledger.owed() : 0
}

/** Whether the shop has recorded enough refunds without units to cover a unit that is still to be shipped. Goodwill covers none. */
function coversUnit(money: Money, { order, lines }: Accepted): boolean {
    const units = lines.map(line => ({ price: line.unit_price, count: line.quantity - (line.refunded ?? 0) }))
        .filter(({ price, count }) => price > 0 && count > 0)
    const discounted = order.goods_amount + sum((order.extras ?? []).filter(extra => extra.amount < 0))
    const share = discounted / order.goods_amount
    const takenBack = Math.max(order.goods_amount - units.reduce((total, unit) => total + unit.price * unit.count, 0), 0)
    const unmarked = order.refunded_amount - (order.goodwill_amount ?? 0)
    const withoutUnits = unmarked - sum(madeAtStripe(money)) - sum(money.disputes) - Math.floor(takenBack * share)
    return withoutUnits > 0 && units.some(({ price }) => withoutUnits >= Math.floor(price * share))
}

type Decision = Partial<Omit<Plan, "debt"> & Debt>

function planAccepted(money: Money, ledger: Ledger, standing: Accepted): Decision {
    const { order } = standing
    const recorded = sum(ledger.inState(["recorded"]))
    const shown = shownAsOwed(money, order.refunded_amount)
    const owed = Math.min(ledger.owed(), restOf(money))
    const holds: Hold[] = []
    const alerts = [excessAlert(money, ledger)]
    if (shown > 0) holds.push({ cause: `owed ${recorded}`, reason: "Stripe has not made a recorded refund" })
    if (order.status === "paid" && coversUnit(money, standing)) {
        holds.push({ cause: `covered ${recorded + money.manual}`, reason: "the price of an article has been refunded" })
    }
    // holdfast leaves an order paid after a full refund if PostgreSQL has lost data since it was placed.
    if (order.status === "paid" && restOf(money) === 0 && madeAtStripe(money).length > 0) {
        holds.push({ cause: `emptied ${madeAtStripe(money).length}`, reason: "fully refunded at Stripe" })
    }
    if (order.status === "paid" && order.amount !== money.paid) alerts.push({ problem: "differs", amount: money.paid })

    let obstacle = obstacleOf(money)
    if (obstacle) {
        // While a dispute has the money, nothing may be left to pay, but the debt returns if the shop wins.
        const amount = Math.min(ledger.owed(), restOf(obstacle === "disputed" ? { ...money, disputes: [] } : money))
        alerts.push(...obstacleAlerts(money, ledger, obstacle, amount))
        return { alerts, holds, owed, obstacle }
    }
    for (const problem of ["dropped", "cancelled"] as const) {
        for (const row of ledger.inState([problem]).filter(row => row.owed > 0)) {
            alerts.push({ problem, amount: Math.min(row.owed, owed), occasion: row.id })
            obstacle = problem
        }
    }
    return { refund: Math.min(ledger.owed(["recorded"]), shown), alerts, holds, owed, obstacle }
}

function planStanding(money: Money, ledger: Ledger, standing: Standing): Decision {
    const rest = restOf(money)
    const obstacle = obstacleOf(money) ?? (inState(money, "cancelled").length > 0 ? "kept" : undefined)
    const withoutOrder = { owed: Math.min(ledger.owed(), rest), obstacle: "lost" } as const
    switch (standing.is) {
    case "accepted":
        return planAccepted(money, ledger, standing)
    case "rejected":
        if (!obstacle) return { refund: rest, owed: rest }
        return { alerts: obstacleAlerts(money, ledger, obstacle, rest), owed: rest, obstacle }
    case "doubtful":
        return { alerts: [{ problem: "doubtful", amount: rest }] }
    case "marked":
        // After an obstacle, staff were asked to settle the payment themselves.
        return obstacle ? {} : { alerts: [{ problem: "marked", amount: rest }] }
    case "lost":
        return { ...withoutOrder, alerts: [{ problem: "lost", amount: rest }] }
    case "pruned":
        return withoutOrder
    }
}

/** The alert about what the last matching has assumed, as far as the payment could cover it. */
export function planOverlap(money: Money, ledger: Ledger): Alert {
    const amount = Math.min(ledger.assumed, restOf({ ...money, disputes: [] }) - ledger.owed())
    return { problem: "overlap", amount, occasion: `row ${ledger.rows.length}` }
}

/** `standing` must have been read after the reports of `planReports`. */
export function planRefund(money: Money, ledger: Ledger, standing: Standing): Plan {
    const { refund = 0, alerts = [], holds = [], owed = 0, obstacle = null } = planStanding(money, ledger, standing)
    const debt: Debt = { owed, delayed: sum(inState(money, "waiting", "unfunded")), obstacle: null }
    // Staff must not be asked to pay an amount of which the service is about to pay a part.
    if (owed > 0 && refund === 0) debt.obstacle = obstacle
    if (owed === 0 && inState(money, "unfunded").length > 0) debt.obstacle = "unfunded"
    return { refund, debt, alerts, holds: [...holds, ...holdsAtStripe(money)] }
}
