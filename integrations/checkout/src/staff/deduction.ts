/** Tells staff that holdfast has refunded less than was paid, and why. The text is kept in the order's history. */
import type { Schemas } from "@holdfast/client"
import { moneyOf, type OrderDetails } from "./orders.js"

const DEDUCTED = " was deducted. "

/** The text to append to a description. It is empty without a deduction. */
export function describeDeduction(deduction: Schemas["Deduction"] | undefined, { sale }: OrderDetails): string {
    return deduction ? `. ${moneyOf(deduction.amount, sale)}${DEDUCTED}${deduction.detail}` : ""
}

export function hasDeduction(description: string): boolean {
    return description.includes(DEDUCTED)
}
