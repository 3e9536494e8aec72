/** The payments whose buyers are owed money, and how support settles a debt that the service cannot pay. */
import Stripe from "stripe"
import { serialized, type Queryable } from "../database.js"
import type { Debt } from "../payments/debts.js"
import { debtsEqualTo, Ledger } from "../payments/ledger.js"
import { OBSTACLES } from "../payments/refund-advice.js"
import { CALL_OFF_WAIVER, settlementMetadata } from "../payments/refund-states.js"
import type { Sale } from "../sales.js"
import type { Service } from "../service.js"
import { recordAction } from "./history.js"
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"
import { moneyOf, type OrderDetails } from "./orders.js"

export const OWED_PER_PAGE = 50

export interface OwedPayment extends Debt {
    id: string
    order_id: string
    sale_id: string
    payment_intent: string
    accepted: boolean
    call_off_entry: string | null
    /** Of all its refunds. Unlike `owed`, it can exceed what is left of the payment. */
    debts: number
    version: string
}

/** Those that need a person come first. One row beyond the page shows that there are more. */
export async function findOwed(service: Service, { order, page = 0 }: { order?: string, page?: number },
                               db: Queryable = service.db): Promise<OwedPayment[]> {
    const { rows } = await db.query<OwedPayment>(`
        SELECT id, order_id, sale_id, payment_intent, state = 'paid' AS accepted, owed::float8, delayed::float8, obstacle, call_off_entry,
               (SELECT coalesce(sum(owed), 0)::float8 FROM checkout.refunds WHERE session_id = s.id) AS debts,
               left(md5(concat(id, owed, ARRAY(SELECT id FROM checkout.refunds WHERE session_id = s.id ORDER BY id))), 20)
                   AS version
        FROM checkout.sessions s
        WHERE owed + delayed > 0 AND order_id = coalesce($1, order_id) AND NOT ($2 AND starts_with(id, 'cs_test_'))
        ORDER BY obstacle IS NULL, order_id, id LIMIT $3 + 1 OFFSET $4`, [order, service.live, OWED_PER_PAGE, page * OWED_PER_PAGE])
    return rows
}

export function describeDebt({ owed, delayed, obstacle }: Debt, sale: Sale | undefined): string {
    const money = (amount: number) => sale ? moneyOf(amount, sale) : `${amount} minor units`
    return [
        owed > 0 && `The buyer is owed ${money(owed)}.`,
        obstacle ? OBSTACLES[obstacle] : owed > 0 && "The service is making the refund.",
        delayed > 0 && `A refund of ${money(delayed)} is waiting at Stripe. Do not repeat it.`,
    ].filter(sentence => sentence).join(" ")
}

/** Otherwise the service or Stripe is going to pay it. */
export function canBeSettled({ owed, obstacle }: Debt): boolean {
    return owed > 0 && obstacle !== null && obstacle !== "forbidden" && obstacle !== "unconfirmed"
}

/** Recording repeats only a refund that was cancelled or removed. It would double any other debt that needs a person. */
export async function refuseRepetition(service: Service, { paid_with, sale }: OrderDetails, amount: number): Promise<void> {
    for (const payment of await findOwed(service, { order: paid_with })) {
        if (!payment.accepted || [null, "cancelled", "dropped"].includes(payment.obstacle)) continue
        if (amount === payment.delayed || debtsEqualTo(amount, (await Ledger.read(service.db, payment.id)).inState())) {
            throw new Refusal(`Nothing was recorded, because the buyer is already waiting for ${moneyOf(amount, sale)}. `
                + "See \"Refund owed\". If this is a further refund, record it once that one is settled.", 409)
        }
    }
}

export async function settleDebt({ service, staff, field }: Visit, { paid_with, sale }: OrderDetails, how: "settled" | "waived"):
    Promise<void> {
    await serialized(service.db, `staff ${paid_with}`, async db => {
        const payment = (await findOwed(service, { order: paid_with }, db)).find(({ version }) => version === field("seen"))
        if (!payment || !canBeSettled(payment) || how === "waived" && !payment.accepted) {
            throw new Refusal("The debt has changed or was already settled. Check the order again.", 409)
        }
        const metadata = settlementMetadata(payment.version, how, how === "waived" ? payment.debts : payment.owed, payment.owed)
        if (how === "waived" && payment.call_off_entry) {
            const since = (await Ledger.read(db, payment.id)).rowsAfter(payment.call_off_entry)
            metadata[CALL_OFF_WAIVER] = since.find(row => row.state === "waived")?.id ?? Object.keys(metadata)[0]!
        }
        await service.stripe.paymentIntents.update(payment.payment_intent, { metadata }).catch((error: unknown) => {
            if (!(error instanceof Stripe.errors.StripeError)) throw error
            throw new Refusal("Stripe has not confirmed the note on the payment. Submit the form again.", 503)
        })
        const amount = moneyOf(payment.owed, sale)
        await recordAction(db, staff, paid_with,
            how === "waived" ? `Marked ${amount} as not owed` : `Paid ${amount} by other means`)
        await db.query("UPDATE checkout.sessions SET owed = 0, obstacle = NULL WHERE id = $1", [payment.id])
        await service.jobs.request(db, "payment", payment.id)
    })
    service.jobs.wake("payment")
}
