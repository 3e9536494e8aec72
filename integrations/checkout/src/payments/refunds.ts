/**
 * Money that goes back: refunds and disputes at Stripe, refunds that the shop records in holdfast, and payments that
 * holdfast did not accept.
 *
 * The service keeps no ledger. It first tells holdfast the total that has gone back according to Stripe. Whatever
 * holdfast then has beyond that total is still owed to the buyer.
 */
import type { Schemas } from "@holdfast/client"
import Stripe from "stripe"
import type { Queryable } from "../database.js"
import { NotYet } from "../jobs.js"
import { queueMail } from "../mail/queue.js"
import type { Service } from "../service.js"
import { fromStripe, toStripe } from "./currency.js"
import { nextReportTime, updateSession, type SessionRow } from "./sessions.js"

/** Amounts are in holdfast's minor units. */
interface Payment {
    id: string
    amount: number
    currency: string
}

/** The reason of a refund that the shop pays without Stripe. */
const MANUAL = /^\s*manual\b/i

/** An older order may have been pruned. */
const LOST_AGE_MAX_MS = 30 * 24 * 3600_000

const NO_MORE = "The service makes no further refunds of this payment."
const IN_ALL = "The amount is the total for this payment. Subtract what you have paid after earlier mails about it."
const ADVICE = {
    failed: `A refund has failed at Stripe, so the buyer does not have the money. ${NO_MORE} Pay the buyer by other means. `
        + "If holdfast does not show the refund, record it with the reason \"manual\", or with `holdfastctl payment returned` "
        + `if the payment is on the list of payments to refund. ${IN_ALL}`,
    refused: `Stripe has refused a refund. ${NO_MORE} Refund it in Stripe's dashboard, or pay the buyer by other means. `
        + IN_ALL,
    disputed: "A refund has not been made, because the payment is disputed. Do not pay the buyer by other means: the dispute "
        + "may return the money. If you win it and holdfast no longer shows the refund, record the refund again.",
    marked: "The payment did not pay an order, but it is not on holdfast's list of payments to refund. Stripe still has the "
        + "money. Unless you have delivered something for it, refund it in Stripe's dashboard.",
    lost: "holdfast no longer has this payment's order or its units, which can happen after a restore. The service has not "
        + "refunded the payment. Either ship the order, or refund the payment in Stripe's dashboard.",
    differs: "This payment was recorded manually with a different amount than Stripe charged. Stripe's amount is given below. "
        + "A full refund in holdfast will not return the difference.",
    mismatch: "The amount paid does not match the order's total with the delivery, tax and discount that Stripe reports, so "
        + "it is being refunded. If this happens to other orders too, pause the sale and check the tax and delivery options.",
}

const sum = (items: { amount: number }[]) => items.reduce((total, item) => total + item.amount, 0)
const hasFailed = (refund: Stripe.Refund) => refund.status === "failed" || refund.status === "canceled"

async function all<T>(pages: AsyncIterable<T>): Promise<T[]> {
    const items = []
    for await (const item of pages) items.push(item)
    return items
}

export class Refunds {
    /** Whether the payment was on holdfast's list of payments to refund at the last `report`. */
    private listed = false

    private constructor(private readonly service: Service, private readonly db: Queryable, private readonly row: SessionRow,
                        private readonly payment: Payment, private readonly refunds: Stripe.Refund[],
                        private readonly disputes: Stripe.Dispute[], private refused: boolean) {}

    static async read(service: Service, db: Queryable, row: SessionRow, payment: Payment,
                      intent: Stripe.PaymentIntent | undefined, charge: Stripe.Charge | undefined): Promise<Refunds> {
        const query = { payment_intent: payment.id }
        const refunds = !charge ? [] : charge.refunds?.has_more === false ? charge.refunds.data
            : await all(service.stripe.refunds.list(query))
        const disputes = charge && (charge.disputed || row.as_of) ? await all(service.stripe.disputes.list(query)) : []
        const refused = Boolean(intent?.metadata.holdfast_refund_refused)
        const found = new Refunds(service, db, row, payment, refunds, disputes, refused)
        // This comes before any report, because a report can make the order paid again.
        await found.updateHold()
        return found
    }

    private get refunded(): number {
        return fromStripe(sum(this.refunds.filter(refund => !hasFailed(refund))), this.payment.currency)
    }

    /** An inquiry moves no money, and a dispute that was won has moved it twice. */
    private get withdrawn(): number {
        return fromStripe(sum(this.disputes.filter(dispute => sum(dispute.balance_transactions) < 0)), this.payment.currency)
    }

    private get total(): number {
        return Math.min(this.refunded + this.withdrawn + Number(this.row.manual_refunds), this.payment.amount)
    }

    private get failed(): number {
        return fromStripe(sum(this.refunds.filter(hasFailed)), this.payment.currency)
    }

    /** Why the service must not refund. After a failure or a refusal, staff may have paid the buyer by other means. */
    private get obstacle(): "disputed" | "failed" | "refused" | undefined {
        return this.withdrawn > 0 ? "disputed" : this.failed > 0 ? "failed" : this.refused ? "refused" : undefined
    }

    /** Tells holdfast what has gone back, if anything ever has. */
    async report(): Promise<void> {
        const total = this.total
        if (total === 0 && this.refunds.length === 0 && !this.row.as_of) return
        const outcome = await this.service.holdfast.reportPayment({
            type: "payment.refunded", payment_id: this.payment.id, order_id: this.row.order_id, refunded_amount: total,
            currency: this.payment.currency, as_of: await nextReportTime(this.db, this.row),
            ...total > 0 && { reason: this.withdrawn > 0 ? "chargeback" : "refund" },
        }, this.service.config.holdfast.payment_secret_file.newest)
        if (outcome.outcome === "ignored" && outcome.reason !== "NOT_FOUND") {
            throw new Error(`holdfast ignores the refunds of ${this.payment.id}: ${outcome.detail ?? outcome.reason}`)
        }
        this.listed = outcome.state === "to_return"
    }

    /** For a payment that did not pay its order, with holdfast's response to its report. */
    async returnPayment({ outcome, reason, detail }: Schemas["PaymentOutcome"]): Promise<void> {
        const rest = this.payment.amount - this.total
        if (reason === "AMOUNT_MISMATCH") await this.alert("mismatch", "", this.payment.amount, detail)
        if (outcome === "unmatched") {
            // Staff may have shipped an order that a restore has lost.
            if (rest > 0) await this.alert("lost", "", rest)
        } else if (outcome === "ignored" && !this.listed) {
            // If the money had gone back before the first report, holdfast ignores it even after a won dispute has listed it.
            if (rest > 0 && !this.obstacle) await this.alert("marked", "", rest)
        } else if (this.payment.amount === 0) {
            await this.service.holdfast.call("paymentReturned", { path: { payment: this.payment.id } })
        } else {
            await this.payBack(rest, this.payment.amount - this.withdrawn)
        }
        await this.mailBuyer()
    }

    /** For a payment that has paid an order which holdfast no longer has, or no longer as paid. */
    async orderIsGone(): Promise<void> {
        const rest = this.payment.amount - this.total
        if (rest > 0 && Date.now() - this.row.created_at.getTime() < LOST_AGE_MAX_MS) await this.alert("lost", "", rest)
        await this.mailBuyer()
    }

    /** For a payment that has paid its order, after `report`. */
    async executeRecorded(order: Schemas["Order"] | undefined): Promise<void> {
        if (order) {
            if (order.status === "paid" && order.amount !== this.payment.amount) {
                await this.alert("differs", "", this.payment.amount)
            }
            const recorded = order.refunded_amount > 0 || this.obstacle ? await this.readRecorded(order) : 0
            await this.payBack(order.refunded_amount - this.total, recorded)
        }
        await this.mailBuyer()
    }

    /** Counts the manual refunds into the row, and returns the sum of the other refunds that the shop has recorded. */
    private async readRecorded(order: Schemas["Order"]): Promise<number> {
        const { refunds } = await this.service.holdfast.call("getOrderPayments", { path: { order: order.order_id } })
        if (sum(refunds) !== order.refunded_amount) throw new NotYet("holdfast has not written the refund to PostgreSQL yet.")
        const recorded = refunds.filter(refund => refund.by !== "platform")
        // The sum is stored and never falls, because erasing the buyer in holdfast deletes the reasons.
        const known = Number(this.row.manual_refunds)
        const manual = Math.max(sum(recorded.filter(refund => MANUAL.test(refund.reason ?? ""))), known)
        if (manual > known) {
            await updateSession(this.db, this.row, { manual_refunds: String(manual) })
            await this.report()
        }
        return sum(recorded) - manual
    }

    /** A failed refund of the whole order makes it paid again, although its buyer no longer expects it. */
    private async updateHold(): Promise<void> {
        const hold = this.failed > 0 ? "a refund has failed" : this.withdrawn > 0 ? "the payment is disputed" : null
        if (hold !== this.row.hold) await updateSession(this.db, this.row, { hold })
    }

    /** Refunds what is `owed`, or tells the staff why not. `promised` is all that Stripe was ever meant to refund. */
    private async payBack(owed: number, promised: number): Promise<void> {
        const refusal = owed > 0 && !this.obstacle ? await this.refund(owed) : undefined
        const { obstacle } = this
        // A chargeback or a failure can hide a refund from holdfast's total, so `owed` alone is not enough.
        const unpaid = Math.max(owed, promised - this.refunded, this.failed)
        if (obstacle && unpaid > 0) await this.alert(obstacle, `${promised} ${this.failed}`, unpaid, refusal)
    }

    /** Returns Stripe's reason if it refuses. */
    private async refund(amount: number): Promise<string | undefined> {
        const { stripe } = this.service
        const payment = { payment_intent: this.payment.id }
        try {
            // Stripe forgets a key after a day, but by then the refund is in the list that this job has read. The key has no
            // amount, so that an earlier attempt that is still in transit cannot be executed beside this one.
            this.refunds.push(await stripe.refunds.create({ ...payment, amount: toStripe(amount, this.payment.currency) },
                { idempotencyKey: `holdfast-refund-${this.payment.id}-${this.refunds.length}-${this.disputes.length}` }))
        } catch (error) {
            if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) throw error
            // A refund or a dispute that has come since the job read them explains the refusal, and the next run sees it.
            const movements = [...await all(stripe.refunds.list(payment)), ...await all(stripe.disputes.list(payment))]
            if (movements.length !== this.refunds.length + this.disputes.length) throw error
            // It is noted at Stripe, where a restore of the database cannot lose it.
            await stripe.paymentIntents.update(this.payment.id, { metadata: { holdfast_refund_refused: "true" } })
            this.refused = true
            return error.message
        }
        await this.report()
    }

    private async mailBuyer(): Promise<void> {
        const { order_id: order, sale_id: sale, user_id: user } = this.row
        for (const { id, amount } of this.refunds.filter(({ status }) => status === "succeeded" || status === "pending")) {
            await queueMail(this.service, this.db, {
                kind: "refunded", refund: id, order, sale, user, amount: fromStripe(amount, this.payment.currency),
                accepted: this.row.state === "paid",
            })
        }
    }

    /** Mails the staff, once for each `occasion` of a problem. */
    private async alert(problem: keyof typeof ADVICE, occasion: string, amount: number, detail = ""): Promise<void> {
        await queueMail(this.service, this.db, {
            kind: "staff", occasion: `${this.payment.id} ${problem} ${occasion}`, advice: `${ADVICE[problem]} ${detail}`.trim(),
            payment: { id: this.payment.id, order: this.row.order_id, sale: this.row.sale_id, amount },
        })
    }
}
