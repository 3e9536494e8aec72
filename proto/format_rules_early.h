/* format_rules_early: the rules that data formats 2 to 6 introduced. These formats are final, so new rules go into
 * format_rules.h. The texts are for readers of the code; no program prints them. */
#ifndef PROTO_FORMAT_RULES_EARLY_H
#define PROTO_FORMAT_RULES_EARLY_H

/* clang-format off */
#define FORMAT_RULES_EARLY(RULE) \
    /*   name                       format, behaviour from that format on */ \
    RULE(ORDER_LINES_ARE_SUMMED,    2, "a retry may list its order lines in another order") \
    RULE(LATER_TABLES,              2, "the state has tables beyond those of format 1") \
    RULE(PAYMENTS_ARE_LISTED,       2, "payments to refund are listed, and orders know their payment; see payment_older.c") \
    RULE(REFUSALS_GIVE_DETAILS,     2, "a refusal names the limit, what is left, the unpaid order or the eligibility window") \
    RULE(REFUSALS_LEAVE_ROOM,       2, "the keys of refused orders neither fill their table nor stay until the sale ends") \
    RULE(TRIES_ARE_LIMITED,         2, "a user cannot give up orders without end") \
    RULE(REFUNDS_ARE_SUMMED,        2, "orders, events and replies say how much money and how many units were refunded") \
    RULE(ORDERS_ARE_RECALLED,       2, "an order that has left memory can come back from PostgreSQL") \
    RULE(ORDERS_ARE_LINKED,         2, "an order and its replacement name each other") \
    RULE(VERSIONS_DO_NOT_WRAP,      2, "the version of an order carries over into a side table") \
    RULE(FREE_ORDERS_ARE_PAID,      2, "an order that costs nothing is paid when it is placed") \
    RULE(STRIKES_ARE_NUMBERED,      2, "a strike has a number, by which a payment takes it back") \
    RULE(EVENTS_NAME_THE_KEY,       2, "an event names the API key that caused it") \
    RULE(STOCK_HAS_LEDGER,          2, "every change of the received units is an event") \
    RULE(STOCK_LEVELS_ARE_REPORTED, 2, "an event reports that a SKU is low, sold out or back") \
    RULE(SALES_HAVE_HISTORY,        2, "a change of a sale is recorded with its author") \
    RULE(SALES_CAN_REOPEN,          2, "a closed sale can open again while its users are in memory") \
    RULE(WAITING_LINES,             2, "sales have waiting lines and draws") \
    RULE(EVENTS_ARE_KEPT,           3, "stored events stay in the queue, in case PostgreSQL loses them") \
    RULE(FIRST_RAISE_IS_KEPT,       3, "the log index at which format 1 ended has a field of its own") \
    RULE(WHOLE_REPLY_IS_KEPT,       3, "a retry gets all fields of the original reply") \
    RULE(GIFTS_ACT_AS_UNPAID,       3, "a free order can still be confirmed or cancelled") \
    RULE(PARTIAL_RETURN_HAS_EVENT,  3, "an event reports that a part of a listed payment was refunded") \
    RULE(REFUNDS_CAN_FAIL,          3, "the newest refunded total counts, even if it is lower") \
    RULE(SHOP_INVITES,              3, "the shop can grant eligibility when users cannot") \
    RULE(CLEARING_FREES_KEYS,       4, "clearing a rehearsal frees its idempotency keys") \
    RULE(ERASURE_CHECKS_OWNER,      5, "erasing a person renames only the credentials that the person owns") \
    RULE(ORDERS_ARE_EXCHANGED,      5, "a paid order can have a successor, and payments follow a hand-over") \
    RULE(EXTRAS_COUNT_IN_PAYMENTS,  5, "extras can make the amount of a payment right, also after it was rejected") \
    RULE(WRONG_AMOUNT_SPARES,       5, "a buyer who paid a wrong amount earns no strike") \
    RULE(PENDING_PAYMENT_HOLDS,     5, "a payment under way moves the deadline, and its failure moves it back") \
    RULE(WON_DISPUTE_RESTORES,      5, "units that the last refund wrote off are sold again if its money comes back") \
    RULE(UNPAID_ROW_HAS_NO_PAYMENT, 5, "a recall ignores the payment of an order that ended unpaid") \
    RULE(LINE_HOLDS,                5, "units can be kept for the first entry of a waiting line") \
    RULE(TURNS_BY_PART,             6, "kits can wait, and line holds are recorded for each part; see turn_older.c") \
    RULE(AWAITED_UNITS_STAY,        6, "buyers' exchanges and late payments leave enough for the waiting entries") \
    RULE(LATE_PAYMENT_HAS_LIMITS,   6, "a payment that was sent late is subject to limits and waiting lines") \
    RULE(PAYMENTS_GET_REVIEWS,      6, "a listed payment that may have paid its order has a reason for review") \
    RULE(LOST_PAYMENT_ENDS_HOLD,    6, "a payment is no longer under way once it is refunded or pays another order") \
    RULE(RECALL_CHECKS_LINKS,       6, "a recall checks the order's successor, and compares its payment with the list") \
    RULE(DISPUTE_KEEPS_REFUNDS,     6, "winning a dispute keeps the refunds that the shop has recorded") \
    RULE(WRITE_OFFS_CAN_RESTOCK,    6, "units that a refund wrote off can be restocked, except for missing ones") \
    RULE(EXTRAS_HAVE_VERSION,       6, "an order records the version in which the shop changed its extras") \
    RULE(SUCCESSOR_CONTINUES,       6, "a successor counts as the same purchase, and stays closed to exchanges") \
    RULE(STAYING_UNITS_KEEP_PRICE,  6, "an exchange does not reprice an order line that does not grow") \
    RULE(ONLY_SWAPS_ARE_EVEN,       6, "a buyer gets dearer units only by swapping one SKU for one other") \
    RULE(AUDIT_KEEPS_AMOUNTS,       6, "an audit entry has the waived difference or the end of a denial")
/* clang-format on */

#endif
