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

const ADVICE = {
    failed: "A refund has failed at Stripe, so the buyer does not have the money. The service makes no further refunds of this "
        + "payment. Pay the buyer by other means. If holdfast does not show the refund, record it with the reason \"manual\", "
        + "or with `holdfastctl payment returned` if the payment is on the list of payments to refund.",
    disputed: "A refund was recorded for a payment that is disputed, and Stripe has not executed it. If you win the dispute "
        + "and holdfast no longer shows the refund, record it again.",
    refused: "Stripe refuses a refund. The service keeps trying.",
    marked: "The payment did not pay an order, but it is not on holdfast's list of payments to refund. Stripe still has the "
        + "money. If it belongs to the buyer, refund it in Stripe's dashboard.",
}

const sum = (items: { amount: number }[]) => items.reduce((total, item) => total + item.amount, 0)
const hasFailed = (refund: Stripe.Refund) => refund.status === "failed" || refund.status === "canceled"

async function all<T>(pages: AsyncIterable<T>): Promise<T[]> {
    const items = []
    for await (const item of pages) items.push(item)
    return items
}

export class Refunds {
    private constructor(private readonly service: Service, private readonly db: Queryable, private readonly row: SessionRow,
                        private readonly payment: Payment, private readonly refunds: Stripe.Refund[],
                        private readonly disputes: Stripe.Dispute[]) {}

    static async read(service: Service, db: Queryable, row: SessionRow, payment: Payment, charge: Stripe.Charge | undefined):
        Promise<Refunds> {
        const query = { payment_intent: payment.id }
        const refunds = !charge ? [] : charge.refunds?.has_more === false ? charge.refunds.data
            : await all(service.stripe.refunds.list(query))
        const disputes = charge && (charge.disputed || row.as_of) ? await all(service.stripe.disputes.list(query)) : []
        return new Refunds(service, db, row, payment, refunds, disputes)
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

    /** Tells holdfast what has gone back, if anything ever has. Returns holdfast's total if it names one. */
    async report(): Promise<number | undefined> {
        const total = this.total
        if (total === 0 && this.refunds.length === 0 && !this.row.as_of) return undefined
        const outcome = await this.service.holdfast.reportPayment({
            type: "payment.refunded", payment_id: this.payment.id, order_id: this.row.order_id, refunded_amount: total,
            currency: this.payment.currency, as_of: await nextReportTime(this.db, this.row),
            ...this.withdrawn > 0 && { reason: "chargeback" },
        }, this.service.config.holdfast.payment_secret_file.newest)
        if (outcome.outcome === "ignored" && outcome.reason !== "NOT_FOUND") {
            throw new Error(`holdfast ignores the refunds of ${this.payment.id}: ${outcome.detail ?? outcome.reason}`)
        }
        return outcome.refunded_amount
    }

    /** For a payment that did not pay its order, with holdfast's response to its report. */
    async returnPayment({ outcome }: Schemas["PaymentOutcome"]): Promise<void> {
        const rest = this.payment.amount - this.total
        if (outcome === "ignored") {
            if (rest > 0 && !this.refunds.some(hasFailed)) await this.alert("marked", "", rest)
        } else if (this.payment.amount === 0) {
            await this.service.holdfast.call("paymentReturned", { path: { payment: this.payment.id } })
        } else if (rest > 0) {
            await this.refund(rest)
        }
        await this.sendMails()
    }

    /** For a payment that has paid its order. */
    async executeRecorded(): Promise<void> {
        const order = await this.service.order(this.row.order_id)
        if (order) {
            const forStripe = order.refunded_amount > 0 ? await this.readRecorded(order) : 0
            await this.updateHold()
            // A refund that was recorded after `order` was read may be a manual one. Its event runs the job again.
            const owed = Math.min(await this.report() ?? order.refunded_amount, order.refunded_amount) - this.total
            if (owed > 0) await this.refund(owed)
            if (this.withdrawn > 0 && forStripe > this.refunded) {
                await this.alert("disputed", forStripe, forStripe - this.refunded)
            }
        }
        await this.sendMails()
    }

    /** Counts the manual refunds into the row, and returns the sum of the other refunds that the shop has recorded. */
    private async readRecorded(order: Schemas["Order"]): Promise<number> {
        const { refunds } = await this.service.holdfast.call("getOrderPayments", { path: { order: order.order_id } })
        if (sum(refunds) !== order.refunded_amount) throw new NotYet("holdfast has not written the refund to PostgreSQL yet.")
        const recorded = refunds.filter(refund => refund.by !== "platform")
        // The sum is stored and never falls, because erasing the buyer in holdfast deletes the reasons.
        const known = Number(this.row.manual_refunds)
        const manual = Math.max(sum(recorded.filter(refund => MANUAL.test(refund.reason ?? ""))), known)
        if (manual > known) await updateSession(this.db, this.row, { manual_refunds: String(manual) })
        return sum(recorded) - manual
    }

    /** A failed refund of the whole order makes it paid again, although its buyer no longer expects it. */
    private async updateHold(): Promise<void> {
        const hold = this.refunds.some(hasFailed) ? "a refund has failed"
            : this.withdrawn > 0 ? "the payment is disputed" : null
        if (hold !== this.row.hold) await updateSession(this.db, this.row, { hold })
    }

    private async refund(amount: number): Promise<void> {
        // Staff may have paid a failed refund by other means, so what holdfast shows is no longer known to be owed.
        if (this.refunds.some(hasFailed)) {
            const failed = fromStripe(sum(this.refunds.filter(hasFailed)), this.payment.currency)
            return amount === failed ? undefined : this.alert("failed", this.total + amount, amount)
        }
        try {
            // Stripe forgets a key after a day, but by then the refund is in the list that this job has read. The key has no
            // amount, so that an earlier attempt that is still in transit cannot be executed beside this one.
            this.refunds.push(await this.service.stripe.refunds.create(
                { payment_intent: this.payment.id, amount: toStripe(amount, this.payment.currency) },
                { idempotencyKey: `holdfast-refund-${this.payment.id}-${this.refunds.length}-${this.closedDisputes}` }))
        } catch (error) {
            if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) throw error
            await this.alert("refused", this.total + amount, amount, error.message)
            throw error
        }
        await this.report()
    }

    /** Stripe repeats a refusal for the same key, so the end of a dispute must change the key. */
    private get closedDisputes(): number {
        return this.disputes.filter(dispute => ["won", "lost", "warning_closed"].includes(dispute.status)).length
    }

    private async sendMails(): Promise<void> {
        const { order_id: order, sale_id: sale, user_id: user } = this.row
        for (const refund of this.refunds) {
            const amount = fromStripe(refund.amount, this.payment.currency)
            if (hasFailed(refund)) await this.alert("failed", refund.id, amount)
            else await queueMail(this.service, this.db,
                { kind: "refunded", refund: refund.id, order, sale, user, amount, accepted: this.row.state === "paid" })
        }
    }

    /** Mails the staff, once for each `occasion` of a problem. */
    private async alert(problem: keyof typeof ADVICE, occasion: string | number, amount: number, detail = ""): Promise<void> {
        await queueMail(this.service, this.db, {
            kind: "staff", occasion: `${this.payment.id} ${problem} ${occasion}`, order: this.row.order_id,
            sale: this.row.sale_id, payment: this.payment.id, amount, advice: `${ADVICE[problem]} ${detail}`.trim(),
        })
    }
}
