/** What a refund or a change of size must ask, because only the staff know it. No answer is preselected. */
import { Refusal } from "./input.js"
import type { Visit } from "./layout.js"
import { moneyOf, unitsOf, type OrderDetails } from "./orders.js"

/** The questions with two answers. Their fields have the value "on" or "off". */
export const CHOICES = {
    restock: {
        legend: "Do the units go back on sale?",
        on: "Yes, they are in the warehouse and can be sold",
        off: "No, they are with the buyer, lost or damaged",
    },
    shipped: {
        legend: "Which units do you take back?",
        on: "Units that were shipped",
        off: "Units that have not been shipped yet",
    },
}

export type Choice = keyof typeof CHOICES

/** The form is shown again, with the message beside the field that lacks an answer. */
export class Question extends Refusal {
    constructor(readonly field: Choice | "amount" | "additional", message: string) {
        super(message, 409)
    }
}

export function answerTo({ field }: Visit, name: Choice): boolean | undefined {
    if (field(name) === "on") return true
    return field(name) === "off" ? false : undefined
}

/** Whether the order has both shipped and unshipped units of this SKU, and keeps some of them. */
export function dividesShipment({ order, shipped }: OrderDetails, { sku, quantity }: { sku: string, quantity: number }): boolean {
    const held = unitsOf(order).find(line => line.sku === sku)?.quantity ?? 0
    return quantity < held && shipped.has(sku) && shipped.get(sku)! < held
}

export function askShipped(): Question {
    return new Question("shipped", "Only some units of this article were shipped. Choose which ones you mean.")
}

export function askRestock(isImplied = false): Question {
    return new Question("restock", isImplied
        ? "This amount is all that remains, so the units are taken back too. Choose what happens to them. If the buyer keeps "
            + 'the order, tick "Goodwill" instead.'
        : "Choose what happens to the units.")
}

export function askAmount({ sale }: OrderDetails, paid: number, unassigned: number): Question {
    return new Question("amount", `${moneyOf(unassigned, sale)} was refunded earlier without naming units. Was that for these `
        + `units? If so, enter what is still due: ${moneyOf(Math.max(paid - unassigned, 0), sale)}. If not, enter what was paid `
        + `for them: ${moneyOf(paid, sale)}.`)
}

export function askAdditional({ sale }: OrderDetails, unassigned: number): Question {
    return new Question("additional", `${moneyOf(unassigned, sale)} was refunded earlier without naming units, at least partly `
        + "through Stripe's dashboard or a dispute. If your refund is one of those, it is recorded already, so do nothing.")
}
