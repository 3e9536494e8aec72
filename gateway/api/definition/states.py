"""The states and outcomes that responses report, each with its meaning."""
from kinds import choice

BUYER_STATE = choice("the buyer's current situation in this sale", {
    "soon": "The buyer cannot do anything yet. In a draw, entries have closed and the buyer has none; any remaining units "
            "can be ordered from `until`.",
    "eligibility": "The sale requires eligibility, and the buyer can obtain it now.",
    "granted": "The buyer has eligibility, and the sale opens later.",
    "exhausted": "The buyer needs eligibility but cannot obtain it, for example because the limit is reached or only the "
                 "shop grants it (`sale.eligibility_granted_by`). The sale will not open to everyone.",
    "waiting": "The buyer can order within a minute. At `until`, a page can switch to `open` without polling.",
    "open": "The buyer can order or, before a sale with a waiting line or draw opens, enter.",
    "line": "The buyer is in the waiting line. After a draw, the buyer has won and gets an order when the sale opens.",
    "draw": "The buyer has entered a draw that has not been made yet.",
    "not_drawn": "Others won all units. The buyer keeps a position behind them, and `entry` shows the chance of getting a "
                 "unit.",
    "turn": "The buyer got `order` from the waiting line and must pay it.",
    "pending": "The buyer placed `order` directly and must pay it.",
    "paid": "`order` is paid and was not handed over.",
    "sold_out": "No unit is available, or the winners of the draw get all of them. Units of unpaid orders may return.",
    "expired": "The payment deadline has passed, or the payment came too late and will be refunded.",
    "denied": "The buyer is on the denylist.",
    "paused": "The sale is paused.",
    "closed": "The sale has ended.",
})

REQUEST_STATE = choice("the outcome of the request", {
    "pending": "The outcome is not known yet.",
    "placed": "The order was placed, and `order_id` identifies it.",
    "refused": "The order was refused with `problem`.",
    "not_placed": "Nothing happened. Send the order again.",
    "in_line": "The SKU was sold out, and the user entered the waiting line with `entry_id`.",
})

PAYMENT_OUTCOME = choice("the effect of the event", {
    "paid": "The order is paid.",
    "refund_due": "The payment came too late, and you must refund it.",
    "rejected": "The payment cannot pay this order. Refund it, or correct the report. If it has a `review_reason`, check it "
                "first.",
    "unmatched": "The event names no existing order. Refund the payment, or correct the report. If it has a `review_reason`, "
                 "check it first.",
    "ignored": "Nothing changed, and `reason` says why.",
    "refunded": "A refund was recorded.",
    "pending": "A payment is under way.",
    "failed": "The payment that was under way has failed.",
})

ENTRY_STATE = choice("the state of the entry", {
    "waiting": "The buyer is waiting for a turn.",
    "ordered": "The entry became the order in `order_id`.",
    "left": "The buyer left the waiting line or draw.",
    "over": "The entry will not get a turn.",
})

SINK_STATE = choice("the state of delivery", {
    "delivering": "The receiver is getting its events.",
    "refusing": "It is getting events, but has refused some.",
    "behind": "It has undelivered events that are older than 30 seconds.",
    "away": "It is unavailable, and `reason` says why.",
    "disabled": "It gets nothing until you run `holdfastctl webhook enable`.",
})
