/** What staff are told about a payment that needs a person. The mail adds the order, the payment and an amount. */
const NO_MORE = "The service makes no further refunds of this payment."
const UNCOUNTED = "Refunds of other amounts do not reduce it, so mark it as not owed if they were meant for it."
const SETTLE = "Refund exactly this amount in Stripe's dashboard, or pay the buyer by other means and mark it as paid on the "
    + `staff page. ${UNCOUNTED}`
const LISTED = "The order stays under \"Refunds owed\" on the staff page until that is settled."
const IN_ALL = "The amount is the total for this payment that is still owed, so it replaces those of earlier mails. If you have "
    + "already paid it by other means, only mark it as paid."
const DECIDE = "Record it again with exactly this amount and no units, or mark it on the staff page as paid or as not owed. "
    + UNCOUNTED
const UNCONFIRMED = "Stripe has answered a partial refund with an error, but may still make it. Otherwise the service makes it "
    + "after about a day. Do not refund this payment in any other way, or the buyer may be paid twice."

/** Why a debt needs a person, for the staff page. */
export const OBSTACLES = {
    failed: `A refund has failed. Do not record it again. ${SETTLE}`,
    refused: `Stripe has refused the refund. Do not record it again. ${SETTLE}`,
    kept: `The refund of a payment that paid no order was cancelled. ${SETTLE}`,
    cancelled: `A refund was cancelled at Stripe. ${DECIDE}`,
    dropped: `A promised refund was not made, and holdfast does not have it. ${DECIDE}`,
    disputed: "The payment is disputed. Pay nothing unless you have lost the dispute and it did not return this money.",
    lost: "holdfast no longer has the order. Refund it in Stripe's dashboard.",
    unfunded: "Add funds to your Stripe balance.",
    unconfirmed: UNCONFIRMED,
    forbidden: "The Stripe key lacks a permission. Once you grant it, the service makes the refund.",
}

export type Obstacle = keyof typeof OBSTACLES

export const ADVICE = {
    failed: `A refund has failed at Stripe, so the buyer does not have the money. ${NO_MORE} Do not record it again. Pay the buyer `
        + `by other means, and mark it as paid on the staff page, under "Refunds owed". ${IN_ALL}`,
    refused: `Stripe has refused a refund. ${NO_MORE} ${SETTLE} ${LISTED} ${IN_ALL}`,
    disputed: "A refund has not been made, because the payment is disputed. Do not pay the buyer by other means: the dispute "
        + "may return the money. If you win it, the service makes the refund or writes to you again. "
        + "If you lose it, pay only what the buyer is still owed.",
    doubtful: "The order was already recorded as paid, for example with `holdfastctl order pay`, and holdfast cannot tell whether "
        + "that was this payment. The service has not refunded it. If the buyer has paid twice, refund it in Stripe's dashboard. "
        + "Otherwise run `holdfastctl payment returned`, get the delivery address from Stripe, and make any later refund there.",
    marked: "The payment did not pay an order, but it is not on holdfast's list of payments to refund. Stripe still has the "
        + "money. Unless you have delivered something for it, refund it in Stripe's dashboard.",
    lost: "holdfast no longer has this payment's order or its units, which can happen after a restore. The service has not "
        + "refunded the payment. Either ship the order, or refund the payment in Stripe's dashboard.",
    differs: "This payment was recorded manually with a different amount than Stripe charged. Stripe's amount is given below. "
        + "A full refund in holdfast will not return the difference.",
    mismatch: "The amount paid does not match the order's total with the delivery, tax and discount that Stripe reports, so "
        + "it is being refunded. If this happens to other orders too, pause the sale and check the tax and delivery options.",
    cancelled: "A refund was cancelled at Stripe, so the shop has the money again. The buyer may have been told of the refund. "
        + `${DECIDE} ${LISTED} Units that were restocked or refunded separately do not return to the order. The order is on hold.`,
    kept: "A refund was cancelled at Stripe, but this payment has paid no order, so it is on holdfast's list of payments to "
        + `refund. ${NO_MORE} ${SETTLE} Run \`holdfastctl payment returned\` if you keep the money.`,
    unconfirmed: UNCONFIRMED,
    stale: "After a dispute, a restore or a refund that was not completed, holdfast still counted the amount below as "
        + "refunded, but the service cannot confirm that you owe it. The service removes it from the order's refunds, and does "
        + "not pay it. The order is on hold. Compare it with the payment at Stripe, record a refund again if one that you owe "
        + "the buyer is missing, and release the order on the staff page.",
    dropped: "After a won dispute, a cancelled refund or a restore, holdfast lacks a promised refund that the "
        + `buyer has not received. ${DECIDE} ${LISTED} The order is on hold until you release it.`,
    retained: "The drop was called off, but you still have the amount below. It is not listed, because staff have marked "
        + "a refund as not owed. If they have paid that refund after all, first make sure that it is recorded. If they paid "
        + "without Stripe, use `holdfastctl order refund ORDER --amount AMOUNT --reason manual`, because the staff page "
        + "would pay it again. What is then left to refund is from a won dispute: record a refund for it.",
    overlap: "One refund was made while another was still open, or the service cannot tell their sequence. The amount below "
        + "was counted towards the other refund, so the buyer gets it only once. If the buyer is to get both, record another "
        + "refund of this amount, unless you have already done so. If the buyer is to get it only once, do nothing.",
    repeated: "The service has refunded more than is recorded, by the amount below. Unless a restore has lost the record, Stripe "
        + "has completed a refund that it had answered with an error, and the buyer gets it twice. Cancel one refund in Stripe's "
        + "dashboard and mark it as not owed, or contact the buyer.",
}

export type Problem = keyof typeof ADVICE

export const NO_FUNDS = "Your Stripe balance has not covered some refunds, so their buyers do not have the money. Add funds at "
    + "Stripe, which then completes the refunds to cards. Other refunds have failed, and you must repeat them in Stripe's "
    + "dashboard. \"Refunds owed\" on the staff page lists each payment with what to do."

export const NO_PERMISSION = "Refunds are not being made, because the key in stripe.key_file lacks a permission. The buyers do "
    + "not have their money, even if holdfast shows an order as refunded. Run `holdfast-checkout check`, and grant what is "
    + "missing in Stripe's dashboard. The service then makes the refunds, so do not make them yourself."
