/** What staff are told about a payment that needs a person. The mail adds the order, the payment and an amount. */
const NO_MORE = "The service makes no further refunds of this payment."
const IN_ALL = "The amount is the total for this payment. Subtract what you have paid after earlier mails about it."

export const ADVICE = {
    failed: `A refund has failed at Stripe, so the buyer does not have the money. ${NO_MORE} Pay the buyer by other means. `
        + "If holdfast does not show the refund, record it with the reason \"manual\", or with `holdfastctl payment returned` "
        + `if the payment is on the list of payments to refund. ${IN_ALL} If you have tried a refund again and it has failed `
        + "again, subtract that attempt too.",
    refused: `Stripe has refused a refund. ${NO_MORE} Refund it in Stripe's dashboard, or pay the buyer by other means. `
        + IN_ALL,
    disputed: "A refund has not been made, because the payment is disputed. Do not pay the buyer by other means: the dispute "
        + "may return the money. If you win it and holdfast no longer shows the refund, record the refund again. "
        + "If you lose it, pay only what the buyer is still owed.",
    marked: "The payment did not pay an order, but it is not on holdfast's list of payments to refund. Stripe still has the "
        + "money. Unless you have delivered something for it, refund it in Stripe's dashboard.",
    lost: "holdfast no longer has this payment's order or its units, which can happen after a restore. The service has not "
        + "refunded the payment. Either ship the order, or refund the payment in Stripe's dashboard.",
    differs: "This payment was recorded manually with a different amount than Stripe charged. Stripe's amount is given below. "
        + "A full refund in holdfast will not return the difference.",
    mismatch: "The amount paid does not match the order's total with the delivery, tax and discount that Stripe reports, so "
        + "it is being refunded. If this happens to other orders too, pause the sale and check the tax and delivery options.",
    cancelled: "A refund was cancelled at Stripe, so the shop has the money again. The buyer may have been told of the refund. "
        + "The order is on hold: release it on the staff page, or record the refund again.",
    kept: "A refund was cancelled at Stripe, but this payment has paid no order, so it is on holdfast's list of payments to "
        + `refund. ${NO_MORE} Refund it in Stripe's dashboard, or run \`holdfastctl payment returned\` if you keep the money.`,
    unfunded: "Your Stripe balance does not cover a refund, so the buyer does not have the money yet. Add funds at Stripe, "
        + "which then completes the refund. Do not refund it again.",
    stale: "Money came back after a dispute or a refund that was not completed. holdfast still counted the amount below as "
        + "refunded, but the service cannot confirm that you owe it. The service removes it from the order's refunds, and does "
        + "not pay it. The order is on hold. Compare it with the payment at Stripe, record a refund again if one that you owe "
        + "the buyer is missing, and release the order on the staff page.",
    dropped: "After a won dispute, a cancelled refund or a restore, holdfast has removed a recorded refund that the "
        + "buyer has not received. Record it again, unless you have already done so or no longer owe it. The order is on hold "
        + "until you release it on the staff page.",
    overlap: "Money went back at Stripe while a refund that is recorded in holdfast had not been made yet. The amount below "
        + "was counted towards that refund, so the buyer gets it only once. If the buyer is to get both, record another "
        + "refund of this amount. Subtract what you have recorded after earlier mails about this payment. If the buyer is to "
        + "get it only once, do nothing.",
}

export type Problem = keyof typeof ADVICE

export const NO_PERMISSION = "Refunds are not being made, because the key in stripe.key_file lacks a permission. The buyers do "
    + "not have their money, even if holdfast shows an order as refunded. Run `holdfast-checkout check`, and grant what is "
    + "missing in Stripe's dashboard. The service then makes the refunds, so do not make them yourself."
