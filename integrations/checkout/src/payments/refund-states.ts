/** What each state of Stripe's refunds and disputes means. The results have holdfast's minor units. */
import type Stripe from "stripe"
import { fromStripe } from "./currency.js"
import type { Entry } from "./ledger.js"

const SETTLEMENT = "holdfast_settled_"
/** This key of a PaymentIntent's metadata names the first waiver that came after a call-off. */
export const CALL_OFF_WAIVER = "holdfast_call_off_waiver"

export interface Refund {
    id: string
    amount: number
    /** The service has made it. Otherwise somebody has made it at Stripe. */
    own: boolean
    /** The ID of the last recorded refund that it is for. Earlier releases name none. */
    entry: string | undefined
    time: number
    /** For a refund from the time of release 0.3.0, when that release was replaced. */
    upgradeTime: number | undefined
    /** A refund is `waiting` for the buyer's bank details, or `unfunded` until the shop's balance covers it. */
    state: "sent" | "waiting" | "unfunded" | "failed" | "cancelled"
    /** It waits or has failed because the shop's balance is too low. */
    lacksFunds: boolean
}

export interface Dispute {
    id: string
    /** What it has taken from the shop so far, without fees. */
    amount: number
    /** What it has taken and given back. */
    reinstated: number
    blocksRefunds: boolean
    hold: string | undefined
}

const REFUND_STATES: Record<string, Refund["state"]> = {
    succeeded: "sent",
    pending: "sent",
    requires_action: "waiting",
    failed: "failed",
    canceled: "cancelled",
}

interface DisputeRule {
    /** Without this, the order is on hold only if the dispute has taken money. */
    hold?: string
    /** Without this, refunds are blocked only if the dispute has taken money and Stripe forbids them. */
    blocksRefunds?: true
    /** The money is gone even if no balance transaction shows it. */
    lost?: true
}

const INQUIRY: DisputeRule = { hold: "the buyer's bank has opened an inquiry" }
const CHARGEBACK: DisputeRule = { hold: "the payment is disputed", blocksRefunds: true }

const DISPUTE_RULES: Record<string, DisputeRule> = {
    warning_needs_response: INQUIRY,
    warning_under_review: INQUIRY,
    warning_closed: {},
    needs_response: CHARGEBACK,
    under_review: CHARGEBACK,
    appeal_needs_response: CHARGEBACK,
    appeal_under_review: CHARGEBACK,
    won: {},
    lost: { lost: true },
    prevented: { hold: "the buyer has tried to dispute the payment" },
}

export function sum(items: { amount: number }[]): number {
    return items.reduce((total, item) => total + item.amount, 0)
}

/** A refund with an unknown status counts as waiting, so it is neither repeated nor announced to the buyer. */
export function parseRefund(refund: Stripe.Refund, unmarkedUntil: Date | null): Refund {
    const unfunded = refund.status === "pending" && refund.pending_reason === "insufficient_funds"
    const beforeUpgrade = refund.created * 1000 <= (unmarkedUntil?.getTime() ?? 0)
    // Release 0.3.0 took a cancellation for a failure, so staff may have paid this refund and later ones by other means.
    const status = beforeUpgrade && refund.status === "canceled" ? "failed" : refund.status
    return {
        id: refund.id,
        amount: fromStripe(refund.amount, refund.currency),
        own: Boolean(refund.metadata?.holdfast_refund) || beforeUpgrade,
        entry: refund.metadata?.holdfast_refund,
        time: refund.created * 1000,
        upgradeTime: beforeUpgrade ? unmarkedUntil?.getTime() : undefined,
        state: unfunded ? "unfunded" : REFUND_STATES[status ?? ""] ?? "waiting",
        lacksFunds: unfunded || refund.failure_reason === "insufficient_funds",
    }
}

/** What staff have settled is noted on the PaymentIntent, where a restore of the database cannot lose it. */
export function settlementMetadata(id: string, state: "settled" | "waived", amount: number, listed: number): Stripe.MetadataParam {
    return { [SETTLEMENT + id]: `${state} ${amount} ${Date.now()} ${listed}` }
}

export function parseSettlements(metadata: Stripe.Metadata = {}): Entry[] {
    return Object.entries(metadata).flatMap(([id, text]) => {
        const [, state, amount, time, listed] = /^(settled|waived) (\d{1,15}) (\d+) (\d{1,15})$/.exec(text) ?? []
        if (!id.startsWith(SETTLEMENT) || !state) return []
        return { id, state: state as Entry["state"], amount: Number(amount), time: Number(time), listed: Number(listed) }
    })
}

/** In Stripe's units of the payment's currency. Balance transactions have the account's currency, each at its own rate. */
function amountTaken(dispute: Stripe.Dispute, rule: DisputeRule): number {
    if (!dispute.balance_transactions.some(({ amount }) => amount < 0)) return rule.lost ? dispute.amount : 0
    let taken = 0
    let roundingError = 0
    for (const { amount, currency, exchange_rate: rate } of dispute.balance_transactions) {
        if (amount !== 0 && !rate && currency !== dispute.currency) return dispute.status === "won" ? 0 : dispute.amount
        taken -= amount / (rate ?? 1)
        if (rate) roundingError += 1 / rate
    }
    if (taken <= roundingError) return 0
    return taken >= dispute.amount - roundingError ? dispute.amount : taken
}

/** A dispute with an unknown status counts as an open chargeback. */
export function parseDispute(dispute: Stripe.Dispute): Dispute {
    const rule = DISPUTE_RULES[dispute.status] ?? CHARGEBACK
    const amount = fromStripe(amountTaken(dispute, rule), dispute.currency)
    const hasCredit = dispute.balance_transactions.some(transaction => transaction.amount > 0)
    return {
        id: dispute.id,
        amount,
        reinstated: hasCredit || dispute.status === "won" ? fromStripe(dispute.amount, dispute.currency) - amount : 0,
        blocksRefunds: rule.blocksRefunds ?? (amount > 0 && !dispute.is_charge_refundable),
        hold: rule.hold ?? (amount > 0 ? "a dispute has returned money to the buyer" : undefined),
    }
}
