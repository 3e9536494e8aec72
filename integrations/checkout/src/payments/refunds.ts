/**
 * Money that goes back: refunds and disputes at Stripe, refunds that the shop records in holdfast, and payments that
 * holdfast did not accept. This file reads both sides, and executes what refund-plan.ts decides.
 */
import { isDeepStrictEqual } from "node:util"
import type { Schemas } from "@holdfast/client"
import Stripe from "stripe"
import type { Queryable } from "../database.js"
import { NotYet } from "../jobs.js"
import { queueMail, warnStaff } from "../mail/queue.js"
import type { Service } from "../service.js"
import { toStripe } from "./currency.js"
import { setHolds, type Hold } from "./holds.js"
import { ADVICE, NO_PERMISSION } from "./refund-advice.js"
import {
    checkDebt, firstCheckpoint, holdsAtStripe, planRefund, planReports, planStaleReport,
    type Alert, type Checkpoint, type Money, type Report, type Standing,
} from "./refund-plan.js"
import { OWN_REFUND, parseDispute, parseRefund, sum } from "./refund-states.js"
import { nextReportTime, updateSession, type SessionRow } from "./sessions.js"

/** Amounts are in holdfast's minor units. */
interface Payment {
    id: string
    amount: number
    currency: string
}

type Entry = Schemas["OrderPayments"]["refunds"][number]

/** The columns of a session that only this file reads. */
interface Stored {
    hold_causes: string[]
    reported: Report & { checkpoint?: Checkpoint } | null
    /** Older refunds count as the service's own. */
    unmarked_until: Date | null
}

/** The reason of a refund that the shop pays without Stripe. */
const MANUAL = /^\s*manual\b/i

/** The reason of a hold that only staff can end. Its causes start with this text. */
const TO_CHECK = "its refunds need to be checked"

/** An older order may have been pruned. */
const LOST_AGE_MAX_MS = 30 * 24 * 3600_000

async function all<T>(pages: AsyncIterable<T>): Promise<T[]> {
    const items = []
    for await (const item of pages) items.push(item)
    return items
}

function isRefusal(error: unknown): error is Error {
    return error instanceof Stripe.errors.StripeInvalidRequestError || error instanceof Stripe.errors.StripeCardError
}

/** The order's refunds without those that Stripe has not made. Earlier releases did not store their reports. */
export async function refundedSoFar(db: Queryable, order: Schemas["Order"]): Promise<number> {
    const { rows: [row] } = await db.query<Pick<Stored, "reported">>(`
        SELECT reported FROM checkout.sessions
        WHERE order_id = $1 AND state = 'paid' AND (reported IS NOT NULL OR as_of IS NULL)`, [order.order_id])
    return row ? Math.min(row.reported?.total ?? 0, order.refunded_amount) : order.refunded_amount
}

export class Refunds {
    /** Whether the payment was on holdfast's list of payments to refund at the last `report`. */
    private listed = false

    private constructor(private readonly service: Service, private readonly db: Queryable, private readonly row: SessionRow,
                        private readonly payment: Payment, private readonly money: Money, private readonly stored: Stored) {}

    static async read(service: Service, db: Queryable, row: SessionRow, payment: Payment,
                      intent: Stripe.PaymentIntent | undefined, charge: Stripe.Charge | undefined): Promise<Refunds> {
        const query = { payment_intent: payment.id }
        let refunds = charge?.refunds?.data ?? []
        if (charge && charge.refunds?.has_more !== false) refunds = await all(service.stripe.refunds.list(query))
        const disputes = charge && (charge.disputed || row.as_of) ? await all(service.stripe.disputes.list(query)) : []
        const stored = (await db.query<Stored>(
            "SELECT hold_causes, reported, unmarked_until FROM checkout.sessions WHERE id = $1", [row.id])).rows[0]!
        const money = {
            paid: payment.amount,
            refunds: refunds.map(refund => parseRefund(refund, stored.unmarked_until)),
            disputes: disputes.map(parseDispute),
            manual: Number(row.manual_refunds),
            refused: Boolean(intent?.metadata.holdfast_refund_refused),
        }
        const found = new Refunds(service, db, row, payment, money, stored)
        // A new hold comes before any report, because a report can make the order paid again.
        const holds = holdsAtStripe(money)
        if (holds.some(hold => !stored.hold_causes.includes(hold.cause))) await found.hold(holds)
        return found
    }

    /** Tells holdfast what has gone back, if anything ever has. */
    async report(): Promise<void> {
        for (const report of planReports(this.money, this.stored.reported)) {
            if (report.total === 0 && report.refundIds.length === 0 && !this.row.as_of) return
            await this.send(report)
        }
    }

    private async send(report: Report): Promise<void> {
        const outcome = await this.service.holdfast.reportPayment({
            type: "payment.refunded", payment_id: this.payment.id, order_id: this.row.order_id,
            refunded_amount: report.total, currency: this.payment.currency, reason: report.reason,
            as_of: await nextReportTime(this.db, this.row),
        }, this.service.config.holdfast.payment_secret_file.newest)
        if (outcome.outcome === "ignored" && outcome.reason !== "NOT_FOUND") {
            throw new Error(`holdfast ignores the refunds of ${this.payment.id}: ${outcome.detail ?? outcome.reason}`)
        }
        this.listed = outcome.state === "to_return"
        await this.store({ ...this.stored.reported, ...report })
    }

    private async store(reported: Stored["reported"]): Promise<void> {
        if (isDeepStrictEqual(reported, this.stored.reported)) return
        await this.db.query("UPDATE checkout.sessions SET reported = $2 WHERE id = $1", [this.row.id, reported])
        this.stored.reported = reported
    }

    /** For a payment that did not pay its order, with holdfast's response to its report. */
    async returnPayment({ outcome, reason, detail }: Schemas["PaymentOutcome"]): Promise<void> {
        if (reason === "AMOUNT_MISMATCH") await this.alert({ problem: "mismatch", amount: this.payment.amount }, detail)
        if (outcome === "unmatched") return this.execute({ is: "lost" })
        // If the money had gone back before the first report, holdfast ignores it even after a won dispute has listed it.
        if (outcome === "ignored" && !this.listed) return this.execute({ is: "marked" })
        if (this.payment.amount > 0) return this.execute({ is: "rejected" })
        await this.service.holdfast.call("paymentReturned", { path: { payment: this.payment.id } })
    }

    /** For a payment that has paid an order which holdfast no longer has, or no longer as paid. */
    orderIsGone(): Promise<void> {
        return this.execute({ is: Date.now() - this.row.created_at.getTime() < LOST_AGE_MAX_MS ? "lost" : "pruned" })
    }

    /** For a payment that has paid its order, after `report`. */
    async executeRecorded(order: Schemas["Order"] | undefined): Promise<void> {
        if (!order) return this.orderIsGone()
        if (order.refunded_amount === 0 && !this.row.as_of) {
            return this.execute({ is: "accepted", order, lines: order.lines, recorded: 0, hidden: 0 })
        }
        const { refunds } = await this.service.holdfast.call("getOrderPayments", { path: { order: order.order_id } })
        if (sum(refunds) !== order.refunded_amount) throw new NotYet("holdfast has not written the refund to PostgreSQL yet.")
        const byShop = refunds.filter(refund => refund.by !== "platform")
        if (await this.countManual(byShop) > 0) {
            await this.report()
            return this.executeRecorded(await this.service.order(order.order_id))
        }
        const recorded = sum(byShop) - this.money.manual
        const hidden = await this.confirmDebt(refunds, recorded)
        const exchanged = order.replaced_by ? await this.service.order(order.replaced_by) : undefined
        const { lines } = exchanged ?? order
        await this.execute({ is: "accepted", order, lines, recorded, hidden })
    }

    /**
     * Returns the amount of new manual refunds. Their total never falls, because the buyer keeps the money even if a restore
     * of holdfast loses an entry. The entries are remembered, because erasing the buyer in holdfast deletes their reasons.
     */
    private async countManual(byShop: Entry[]): Promise<number> {
        const known = this.row.manual_entries
        const entries = byShop.map(({ refunded_at, amount, reason }, index) => ({ id: `${index} ${refunded_at}`, amount, reason }))
            .filter(({ id, reason }) => MANUAL.test(reason ?? "") || known?.ids.includes(id))
        const present = { ids: entries.map(({ id }) => id), amount: sum(entries) }
        if (isDeepStrictEqual(present, known)) return 0
        const added = Math.max(present.amount - (known?.amount ?? this.money.manual), 0)
        this.money.manual += added
        await updateSession(this.db, this.row, { manual_refunds: String(this.money.manual), manual_entries: present })
        return added
    }

    private lastCheckpoint(entries: Entry[]): Checkpoint {
        const { reported, unmarked_until: upgrade } = this.stored
        if (reported?.checkpoint) return reported.checkpoint
        const earlier = entries.filter(entry => upgrade && new Date(entry.refunded_at) <= upgrade)
        const recorded = sum(earlier.filter(entry => entry.by !== "platform" && !MANUAL.test(entry.reason ?? "")))
        return firstCheckpoint(this.money.refunds.filter(refund => refund.beforeUpgrade), recorded)
    }

    /** Returns the hidden debt. The checkpoint is stored last, so that a run after a crash finds the same difference. */
    private async confirmDebt(entries: Entry[], recorded: number): Promise<number> {
        const { hidden, stale, dropped, checkpoint } = checkDebt(this.money, entries, recorded, this.lastCheckpoint(entries))
        const occasion = String(entries.length)
        if (stale > 0 || dropped > 0) {
            await this.hold([...holdsAtStripe(this.money), { cause: `${TO_CHECK} ${occasion}`, reason: TO_CHECK }])
        }
        if (dropped > 0) await this.alert({ problem: "dropped", amount: dropped, occasion })
        if (stale > 0) {
            await this.alert({ problem: "stale", amount: stale, occasion })
            await this.send(planStaleReport(this.money, stale))
            await this.report()
            throw new NotYet("holdfast counted money as refunded that has come back.")
        }
        // Until the first report, the first checkpoint stays valid.
        if (this.stored.reported) await this.store({ ...this.stored.reported, checkpoint })
        return hidden
    }

    private async execute(standing: Standing): Promise<void> {
        let plan = planRefund(this.money, standing)
        let refusal: string | undefined
        await this.hold(plan.holds)
        if (plan.refund > 0) {
            try {
                refusal = await this.refund(plan.refund)
            } catch (error) {
                if (error instanceof Stripe.errors.StripePermissionError) await warnStaff(this.service, "refunds", NO_PERMISSION)
                throw error
            }
            plan = planRefund(this.money, standing)
            await this.hold(plan.holds)
        }
        for (const alert of plan.alerts) await this.alert(alert, refusal)
        await this.mailBuyer()
    }

    private async hold(present: Hold[]): Promise<void> {
        const lasting = this.stored.hold_causes
            .filter(cause => cause.startsWith(TO_CHECK) && !present.some(hold => hold.cause === cause))
        const holds = [...present, ...lasting.map(cause => ({ cause, reason: TO_CHECK }))]
        const causes = holds.map(hold => hold.cause)
        // The hold of an earlier release has no causes.
        if (this.row.hold === null && isDeepStrictEqual(causes, this.stored.hold_causes)) return
        await setHolds(this.db, this.row.id, holds)
        this.stored.hold_causes = causes
    }

    /** Returns Stripe's reason if it refuses. */
    private async refund(amount: number): Promise<string | undefined> {
        const { stripe } = this.service
        const { refunds, disputes } = this.money
        const payment = { payment_intent: this.payment.id }
        try {
            // Stripe forgets a key after a day, but by then the refund is in the list that this job has read. The key has no
            // amount, so that an earlier attempt that is still in transit cannot be executed beside this one.
            const made = await stripe.refunds.create(
                { ...payment, amount: toStripe(amount, this.payment.currency), metadata: OWN_REFUND },
                { idempotencyKey: `holdfast-refund-${this.payment.id}-${refunds.length}-${disputes.length}` })
            refunds.push(parseRefund(made, null))
        } catch (error) {
            if (!isRefusal(error)) throw error
            // A refund or a chargeback that has come since the job read them explains the refusal, and the next run sees it.
            if ((await all(stripe.refunds.list(payment))).length !== refunds.length) throw error
            if (!isDeepStrictEqual((await all(stripe.disputes.list(payment))).map(parseDispute), disputes)) throw error
            // It is noted at Stripe, where a restore of the database cannot lose it.
            await stripe.paymentIntents.update(this.payment.id, { metadata: { holdfast_refund_refused: "true" } })
            this.money.refused = true
            return error.message
        }
        await this.report()
    }

    private async mailBuyer(): Promise<void> {
        const { order_id: order, sale_id: sale, user_id: user } = this.row
        for (const { id, amount } of this.money.refunds.filter(refund => refund.state === "sent")) {
            await queueMail(this.service, this.db,
                { kind: "refunded", refund: id, order, sale, user, amount, accepted: this.row.state === "paid" })
        }
    }

    private async alert({ problem, amount, occasion = "" }: Alert, detail = ""): Promise<void> {
        await queueMail(this.service, this.db, {
            kind: "staff", occasion: `${this.payment.id} ${problem} ${occasion}`, advice: `${ADVICE[problem]} ${detail}`.trim(),
            payment: { id: this.payment.id, order: this.row.order_id, sale: this.row.sale_id, amount },
        })
    }
}
