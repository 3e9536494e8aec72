/**
 * Money that goes back: refunds and disputes at Stripe, refunds that the shop records in holdfast, and payments that
 * holdfast did not accept. This file compares refund-facts.ts with holdfast, and executes what refund-plan.ts decides.
 */
import { isDeepStrictEqual } from "node:util"
import type { Schemas } from "@holdfast/client"
import Stripe from "stripe"
import { ConfigError } from "../config.js"
import type { Queryable } from "../database.js"
import { CALL_OFF_REASON, findCallOff, requestUndo } from "../drops/call-off.js"
import { unlessMissing } from "../errors.js"
import { ISOLATED, NotYet, type Job } from "../jobs.js"
import { queueMail, warnStaff } from "../mail/queue.js"
import type { Service } from "../service.js"
import { toStripe } from "./currency.js"
import type { Debt } from "./debts.js"
import { LATE_REFUND, setHolds, type Hold } from "./holds.js"
import type { Entry, Ledger } from "./ledger.js"
import { ADVICE, NO_FUNDS, NO_PERMISSION } from "./refund-advice.js"
import { all, type Facts, type Payment, type Stored } from "./refund-facts.js"
import {
    compareDebts, confirmedDebt, emptiesCharge, holdsAtStripe, keptAfterDispute, planOverlap, planRefund, planReports,
    planStaleReport, type Alert, type Money, type Plan, type Report, type Standing,
} from "./refund-plan.js"
import { CALL_OFF_WAIVER, parseDispute, parseRefund, sum } from "./refund-states.js"
import { nextReportTime, updateSession, type SessionRow } from "./sessions.js"

/** The reason of a refund that the shop pays without Stripe. */
const MANUAL = /^\s*manual\b/i

const TO_CHECK = "its refunds need to be checked"

/** The reasons of the holds that only staff can end. Their causes start with these texts. */
const LASTING = [TO_CHECK, LATE_REFUND]

/** An older order may have been pruned. */
const LOST_AGE_MAX_MS = 30 * 24 * 3600_000

/** A refund that Stripe answered with an error gets this long to appear there, before it may be repeated with a new key. */
const NEW_KEY_AFTER_MS = 180_000

function isRefusal(error: unknown): error is Error {
    return error instanceof Stripe.errors.StripeInvalidRequestError || error instanceof Stripe.errors.StripeCardError
        || error instanceof ConfigError
}

/** Whether an earlier request with the key has ended, and Stripe is going to give this error for the rest of the day. */
function isKeyUsedUp(error: unknown): boolean {
    return error instanceof Stripe.errors.StripeIdempotencyError
        || error instanceof Stripe.errors.StripeAPIError && error.headers?.["idempotent-replayed"] === "true"
}

export class Refunds {
    /** Whether the payment was on holdfast's list of payments to refund at the last `report`. */
    private listed = false
    private readonly db: Queryable
    private readonly payment: Payment
    private readonly money: Money
    private readonly settlements: Entry[]
    private readonly stored: Stored
    private readonly ledger: Ledger

    private constructor(private readonly service: Service, private readonly job: Job, private readonly row: SessionRow,
                        facts: Facts) {
        this.db = job.db
        this.payment = facts.payment
        this.money = facts.money
        this.settlements = facts.settlements
        this.stored = facts.stored
        this.ledger = facts.ledger
    }

    static async begin(service: Service, job: Job, row: SessionRow, facts: Facts): Promise<Refunds> {
        const refunds = new Refunds(service, job, row, facts)
        // A new hold comes before any report, because a report can make the order paid again.
        const holds = holdsAtStripe(facts.money)
        if (holds.some(hold => !facts.stored.hold_causes.includes(hold.cause))) await refunds.hold(holds)
        return refunds
    }

    private get stripe(): Stripe {
        return this.service.stripeFor(this.job)
    }

    /** Tells holdfast what has gone back, if anything ever has. */
    async report(): Promise<void> {
        for (const report of planReports(this.money, this.stored.reported)) {
            if (report.total === 0 && report.refundIds.length === 0 && !this.row.as_of) return
            if (!await this.isKnown(report)) await this.send(report)
        }
    }

    /** Any report brings an old order back into holdfast's memory for a day, and a call-off leaves thousands to reread. */
    private async isKnown(report: Report): Promise<boolean> {
        if (this.row.state !== "paid" || report.total !== this.payment.amount || report.disputed > 0) return false
        if (!isDeepStrictEqual(report, this.stored.reported)) return false
        const found = await unlessMissing(this.service.holdfast.call("getOrderPayments", { path: { order: this.row.order_id } }))
        // After a restore, the same refund may have been recorded anew.
        const reported = found?.refunds.filter(({ by, refunded_at }) => by === "platform" || new Date(refunded_at) <= this.row.as_of!)
        return sum(reported ?? []) === report.total
    }

    /** The ledger has the debt of a refund that has come back, so the service withdraws that refund from holdfast. */
    private async send(report: Report): Promise<void> {
        const withdraws = report.reason === "refund" && this.mayLowerTotal(report)
        const outcome = await this.service.holdfast.reportPayment({
            type: "payment.refunded", payment_id: this.payment.id, order_id: this.row.order_id,
            refunded_amount: report.total, currency: this.payment.currency, reason: withdraws ? "withdrawn" : report.reason,
            as_of: await nextReportTime(this.db, this.row),
        }, this.service.config.holdfast.payment_secret_file.newest)
        if (outcome.outcome === "ignored" && outcome.reason !== "NOT_FOUND") {
            throw new Error(`holdfast ignores the refunds of ${this.payment.id}: ${outcome.detail ?? outcome.reason}`)
        }
        this.listed = outcome.state === "to_return"
        if (isDeepStrictEqual(report, this.stored.reported)) return
        await this.db.query("UPDATE checkout.sessions SET reported = $2 WHERE id = $1", [this.row.id, report])
        this.stored.reported = report
    }

    /** After a restore or a crash, holdfast can have a higher total than the stored one. */
    private mayLowerTotal({ total }: Report): boolean {
        const known = this.ledger.inState(["failed", "cancelled"]).map(({ id }) => id)
        return total < (this.stored.reported?.total ?? 0)
            || this.money.refunds.some(({ id, state }) => (state === "failed" || state === "cancelled") && !known.includes(id))
    }

    /** For a payment that did not pay its order, with holdfast's response to its report. */
    async returnPayment({ outcome, reason, review_reason, detail, order_id }: Schemas["PaymentOutcome"]): Promise<void> {
        this.ledger.match(this.settlements, this.money.refunds)
        if (outcome === "rejected" && review_reason) return this.execute({ is: "doubtful" })
        if (reason === "AMOUNT_MISMATCH") await this.alert({ problem: "mismatch", amount: this.payment.amount }, detail)
        if (outcome === "unmatched") return this.execute({ is: "lost" })
        // If the money had gone back before the first report, holdfast ignores it even after a won dispute has listed it.
        if (outcome === "ignored" && !this.listed) return this.execute({ is: "marked" })
        if (outcome === "refund_due") await this.holdLateOrder(order_id ?? this.row.order_id)
        if (this.payment.amount > 0) return this.execute({ is: "rejected" })
        await this.service.holdfast.call("paymentReturned", { path: { payment: this.payment.id } })
    }

    /** The hold is stored before the order is read, so an order that the shop accepts is either held or not refunded. */
    private async holdLateOrder(id: string): Promise<void> {
        await this.hold([...holdsAtStripe(this.money), { cause: LATE_REFUND, reason: LATE_REFUND }])
        if ((await this.service.order(id))?.status === "paid") throw new NotYet("The shop has just accepted the late payment.")
    }

    /** For a payment that has paid an order which holdfast no longer has, or no longer as paid. */
    orderIsGone(): Promise<void> {
        // Without the order's manual refunds, a new ledger would have debts that were paid long ago.
        if (this.ledger.rows.length > 0) this.ledger.match(this.settlements, this.money.refunds)
        return this.execute({ is: Date.now() - this.row.created_at.getTime() < LOST_AGE_MAX_MS ? "lost" : "pruned" })
    }

    /** For a payment that has paid its order, after `report`. */
    async executeRecorded(order: Schemas["Order"] | undefined): Promise<void> {
        if (!order) return this.orderIsGone()
        if (order.refunded_amount === 0 && !this.row.as_of && this.ledger.rows.length === 0) {
            return this.execute({ is: "accepted", order, lines: order.lines })
        }
        const { refunds } = await this.service.holdfast.call("getOrderPayments", { path: { order: order.order_id } })
        if (sum(refunds) !== order.refunded_amount) throw new NotYet("holdfast has not written the refund to PostgreSQL yet.")
        const byShop = refunds.filter(({ by }) => by !== "platform")
        const entries = byShop.map(({ refunded_at, amount, reason, lines }, index): Entry => {
            const id = `${index} ${refunded_at}`
            const isManual = MANUAL.test(reason ?? "") || this.row.manual_entries?.ids.includes(id)
            const isForGoods = lines.length > 0 || reason === "exchange"
            return { id, state: isManual ? "manual" : "recorded", amount, time: Date.parse(refunded_at), isForGoods }
        })
        const calledOff = entries[byShop.findIndex(({ reason, amount }) => reason === CALL_OFF_REASON && amount > 0)]
        if (calledOff && !this.ledger.has(this.row.call_off_entry)) {
            await updateSession(this.db, this.row, { call_off_entry: calledOff.id })
        }
        if (await this.countManual(entries.filter(entry => entry.state === "manual")) > 0) {
            await this.report()
            return this.executeRecorded(await this.service.order(order.order_id))
        }
        // Staff were told of a debt when holdfast took a refund back, or at an unknown time when Stripe refused one.
        const notices = refunds.filter(({ amount }) => amount < 0)
            .map(({ amount, refunded_at }) => ({ amount: -amount, time: Date.parse(refunded_at) }))
        if (this.money.refused) notices.push({ amount: this.money.paid, time: 0 })
        this.ledger.match([...entries, ...this.settlements], this.money.refunds, confirmedDebt(this.money, refunds), notices)
        await this.recoverCallOffEntry()
        await this.alert(planOverlap(this.money, this.ledger))
        await this.agreeWithHoldfast(order.refunded_amount, String(refunds.length))
        await this.completeCallOff(order)
        const exchanged = order.replaced_by ? await this.service.order(order.replaced_by) : undefined
        const { lines } = exchanged ?? order
        await this.execute({ is: "accepted", order, lines })
    }

    /**
     * Returns the amount of new manual refunds. Their total never falls, because the buyer keeps the money even if a restore
     * of holdfast loses an entry. The entries are remembered, because erasing the buyer in holdfast deletes their reasons.
     */
    private async countManual(entries: Entry[]): Promise<number> {
        const known = this.row.manual_entries
        const counted = Number(this.row.manual_refunds)
        const present = { ids: entries.map(({ id }) => id), amount: sum(entries) }
        if (isDeepStrictEqual(present, known)) return 0
        const added = Math.max(present.amount - (known?.amount ?? counted), 0)
        this.money.manual += added
        await updateSession(this.db, this.row, { manual_refunds: String(counted + added), manual_entries: present })
        return added
    }

    /** If a call-off has recorded no refund, a restored database learns only from Stripe which waivers came after it. */
    private async recoverCallOffEntry(): Promise<void> {
        const isWaiver = ({ id }: { id: string }) => id === this.payment.intent?.metadata[CALL_OFF_WAIVER]
        const previous = this.ledger.rows[this.ledger.rows.findIndex(isWaiver) - 1]
        if (previous && !this.ledger.rowsAfter(this.row.call_off_entry).some(isWaiver)) {
            await updateSession(this.db, this.row, { call_off_entry: previous.id })
        }
    }

    /**
     * A call-off could not refund what a dispute had taken at the time. Repeating it refunds the whole rest, so the amount is
     * only listed if staff have since waived a part of that rest, or are still to decide about one.
     */
    private async completeCallOff({ sale_id, order_id }: Schemas["Order"]): Promise<void> {
        const kept = keptAfterDispute(this.money, this.ledger)
        if (kept <= 0 || !await findCallOff(this.db, sale_id)) return
        if (!this.ledger.isLeftToSupportAfter(this.row.call_off_entry)) {
            // That job asks the stored ledger the same question.
            await this.ledger.store(this.db, this.row.id)
            return requestUndo(this.service, this.db, sale_id, order_id)
        }
        const since = this.ledger.rowsAfter(this.row.call_off_entry)
        const waived = this.settlements.filter(({ id, state }) => state === "waived" && since.some(row => row.id === id))
            .reduce((total, { listed = 0 }) => total + listed, 0)
        const won = this.money.disputes.filter(({ reinstated }) => reinstated > 0)
        await this.alert({ problem: "retained", amount: Math.min(kept, waived), occasion: String(won.length) })
        if (kept <= waived) return
        await this.holdForCheck(`row ${this.ledger.rows.length}`)
        this.ledger.addDropped(kept - waived)
    }

    /** Where holdfast and the ledger differ, the service pays the smaller debt and leaves the difference to the staff. */
    private async agreeWithHoldfast(refunded: number, occasion: string): Promise<void> {
        const { stale, dropped } = compareDebts(this.money, this.ledger, refunded)
        if (stale > 0 || dropped > 0) await this.holdForCheck(occasion)
        if (dropped > 0) this.ledger.drop(dropped)
        if (stale > 0) {
            await this.alert({ problem: "stale", amount: stale, occasion })
            await this.ledger.store(this.db, this.row.id)
            await this.send(planStaleReport(this.money, stale))
            await this.report()
            throw new NotYet("holdfast counted money as refunded that has come back.")
        }
    }

    private async execute(standing: Standing): Promise<void> {
        let plan = await this.plan(standing)
        let refusal: string | undefined
        if (plan.refund > 0) {
            try {
                refusal = await this.refund(plan.refund)
            } catch (error) {
                if (error instanceof Stripe.errors.StripePermissionError) {
                    await this.storeDebt({ ...plan.debt, obstacle: "forbidden" })
                    await warnStaff(this.service, "refunds", NO_PERMISSION)
                } else if (isKeyUsedUp(error) && !emptiesCharge(this.money, plan.refund)) {
                    await this.storeDebt({ ...plan.debt, obstacle: "unconfirmed" })
                    await this.alert({ problem: "unconfirmed", amount: plan.refund, occasion: String(this.money.refunds.length) })
                    // eslint-disable-next-line preserve-caught-error -- messageOf would append a cause to the text in the job's row.
                    throw new Error(`${ISOLATED} Stripe has answered a partial refund with an error.`)
                }
                throw error
            }
            plan = await this.plan(standing)
        }
        for (const alert of plan.alerts) await this.alert(alert, refusal)
        if (plan.debt.obstacle && this.money.refunds.some(refund => refund.lacksFunds)) {
            await warnStaff(this.service, "balance", NO_FUNDS)
        }
        await this.mailBuyer()
    }

    /** Makes a plan, and stores the state that it describes. */
    private async plan(standing: Standing): Promise<Plan> {
        const plan = planRefund(this.money, this.ledger, standing)
        await this.hold(plan.holds)
        await this.ledger.store(this.db, this.row.id)
        await this.storeDebt(plan.debt)
        return plan
    }

    private async storeDebt(debt: Debt): Promise<void> {
        if (isDeepStrictEqual(debt, this.stored.debt)) return
        await this.db.query("UPDATE checkout.sessions SET owed = $2, delayed = $3, obstacle = $4 WHERE id = $1",
            [this.row.id, debt.owed, debt.delayed, debt.obstacle])
        this.stored.debt = debt
    }

    private holdForCheck(occasion: string): Promise<void> {
        return this.hold([...holdsAtStripe(this.money), { cause: `${TO_CHECK} ${occasion}`, reason: TO_CHECK }])
    }

    private async hold(present: Hold[]): Promise<void> {
        const lasting = this.stored.hold_causes.filter(cause => !present.some(hold => hold.cause === cause))
            .flatMap(cause => LASTING.filter(reason => cause.startsWith(reason)).map(reason => ({ cause, reason })))
        const holds = [...present, ...lasting]
        const causes = holds.map(hold => hold.cause)
        // The hold of an earlier release has no causes.
        if (this.row.hold === null && isDeepStrictEqual(causes, this.stored.hold_causes)) return
        await setHolds(this.db, this.row.id, holds)
        this.stored.hold_causes = causes
    }

    /** Returns Stripe's reason if it refuses. */
    private async refund(amount: number): Promise<string | undefined> {
        const { stripe } = this
        const { refunds, disputes } = this.money
        const payment = { payment_intent: this.payment.id }
        try {
            refunds.push(parseRefund(await this.createRefund(amount), null))
            this.ledger.match([], refunds)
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

    /**
     * Stripe forgets a key after a day, but by then the refund is in the list that this job has read. The key has no amount,
     * so that an earlier attempt that is still in transit cannot be executed beside this one.
     *
     * Stripe may still complete a request that it has answered with 500. A new key is safe only if no money is left for that.
     */
    private async createRefund(amount: number): Promise<Stripe.Refund> {
        const { id, currency } = this.payment
        const key = `holdfast-refund-${id}-${this.money.refunds.length}-${this.money.disputes.length}`
        const metadata = { holdfast_refund: this.ledger.inState(["recorded"]).at(-1)?.id ?? id }
        const create = (idempotencyKey: string) =>
            this.stripe.refunds.create({ payment_intent: id, amount: toStripe(amount, currency), metadata }, { idempotencyKey })
        try {
            return await create(key)
        } catch (error) {
            const hasWaited = this.job.failingSince && Date.now() - this.job.failingSince.getTime() > NEW_KEY_AFTER_MS
            if (!isKeyUsedUp(error) || !hasWaited || !emptiesCharge(this.money, amount)) throw error
            return create(`${key}-${Date.now()}`)
        }
    }

    private async mailBuyer(): Promise<void> {
        const { order_id: order, sale_id: sale, user_id: user } = this.row
        for (const { id, amount } of this.money.refunds.filter(refund => refund.state === "sent")) {
            await queueMail(this.service, this.db,
                { kind: "refunded", refund: id, order, sale, user, amount, accepted: this.row.state === "paid" })
        }
    }

    private async alert({ problem, amount, occasion = "" }: Alert, detail = ""): Promise<void> {
        if (amount <= 0 && problem !== "mismatch") return
        await queueMail(this.service, this.db, {
            kind: "staff", occasion: `${this.payment.id} ${problem} ${occasion}`, advice: `${ADVICE[problem]} ${detail}`.trim(),
            payment: { id: this.payment.id, order: this.row.order_id, sale: this.row.sale_id, amount },
        })
    }
}
