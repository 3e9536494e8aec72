/* format_rules: the rules that data formats 7 and later introduce, by name.
 *
 * Code asks for a rule with rule_in_force (engine/state/state.h) or format_has_rule. While a rule is not in force, the
 * behaviour beside it applies. The texts are for readers of the code; no program prints them.
 *
 * A new command or field needs no rule to be refused in older formats: see command/command_format.c. */
#ifndef PROTO_FORMAT_RULES_H
#define PROTO_FORMAT_RULES_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/format_rules_early.h"

/* clang-format off */
#define FORMAT_RULES(RULE) \
    /*   name                       format, behaviour in older formats */ \
    RULE(ONLY_HELD_MONEY_BUYS,      7, "refunds and discounts buy more in an exchange, and a return repeats a refunded price cut") \
    RULE(LIMITS_OUTLAST_RETENTION,  7, "orders that have left memory do not count against the limits per user") \
    RULE(REPLACEMENT_KEEPS_VERSION, 7, "a replacement accepts the extras of an outdated checkout") \
    RULE(PAUSE_KEEPS_HOLDS,         7, "a pause ends the holds of a waiting line") \
    RULE(PASSED_HOLD_IS_CHECKED,    7, "a line hold that passes to an older sale can delay turns until it ends") \
    RULE(NEXT_SALE_KEEPS_STOCK,     7, "buyers of a closed sale can take the stock of the next sale") \
    RULE(INSTANT_TURN_CAN_STRIKE,   7, "no order from a waiting line earns a strike") \
    RULE(CLOSED_GIFT_STAYS,         7, "a buyer can cancel a free order that is closed for shipping") \
    RULE(EXCHANGE_ADDS_NO_GIFTS,    7, "a buyer can add free units by an exchange at any time") \
    RULE(ONLY_FILLABLE_ENTRIES,     7, "entries that cannot be filled block exchanges and late payments") \
    RULE(IDLE_MEMBERS_RETIRE,       7, "all users of an ended sale stay in memory while one of its orders does") \
    RULE(DRAW_LIST_IS_STORED,       7, "the entries of a draw leave memory without waiting until PostgreSQL has their list") \
    RULE(RESTORE_KEEPS_DECISIONS,   7, "a restore can refuse a late payment or an exchange that was accepted") \
    RULE(EVENTS_MAX_CAN_GROW,       7, "events-max cannot be raised") \
    RULE(RECALLED_ORDERS_MAKE_ROOM, 8, "old orders that were loaded from PostgreSQL can keep new orders out of a full cluster") \
    RULE(RETENTION_FOLLOWS_CLOSING, 8, "an earlier closing time does not free the memory of a sale's finished orders sooner") \
    RULE(CLOSED_SALE_CAN_TIGHTEN,   8, "late payments and buyers' exchanges of a closed sale cannot be ended without reopening it") \
    RULE(SHOP_ACCEPTS_LATE_PAYMENT, 8, "the shop is not told why a late payment is refused, and cannot accept it") \
    RULE(REFUNDS_CAN_BE_GOODWILL,   8, "a refund cannot be marked as goodwill, and deductions from a return are not reported") \
    RULE(STRIKES_OUTLAST_RETENTION, 8, "a payment does not remove the strike of an order that has left memory") \
    RULE(OLD_PAYMENTS_STAY_MATCHED, 8, "after the retention time, a repeated payment report can be ignored or can hide a refund") \
    RULE(RESTORE_KEEPS_PREORDERS,   8, "a restore cannot hold back more units than are in stock") \
    RULE(CATALOGUE_SALES,           8, "there are no catalogue sales") \
    RULE(RECOVERY_STATE_IS_EXPLICIT, 9, "during the hold after a restore, an idempotency key that begins with restore- switches off the stock check") \
    RULE(WITHHELD_UNITS_ARE_COUNTED, 9, "SKUs do not show their withheld units, and a stock count after a restore needs PostgreSQL") \
    RULE(ACCEPTED_LOSS_IS_RECORDED, 9, "after persist accept-loss, outdated rows of PostgreSQL can put units on sale twice") \
    RULE(SHELF_IS_KNOWN,            9, "there are no shipments, units on hand or floors, and a confirmation does not report missing units") \
    RULE(RECALL_IS_NOT_AUDITED,     9, "a change to an order that has left memory can also leave an audit entry with ARCHIVE_AWAY") \
    RULE(UNRESTOCKED_UNITS_STAY,    10, "the platform's refund writes off units that are on the shelf, or that never arrived") \
    RULE(LOOSE_REFUNDS_NEED_AMOUNT, 10, "refunded money that belongs to no units is taken for a price cut, or is paid again") \
    RULE(FAILED_REFUND_STAYS_OWED,  10, "the failure of a recorded refund erases the debt, and the order can ship again") \
    RULE(CHARGEBACK_FINDS_ORDER,    10, "without a database, a payment ID can be forgotten while its order is in memory") \
    RULE(PAYMENT_FITS_ITS_ORDER,    10, "a payment without an order version, or a buyer's replacement, can keep outdated extras") \
    RULE(UNNAMED_PAYMENT_IS_REVIEWED, 10, "a payment is listed for refund without a review although it or the order's payment has no ID") \
    RULE(SALES_LEAVE_DRAWN_UNITS,   10, "a cart or another drop can take the units that the entries of a draw or a paused sale wait for") \
    RULE(CLOSED_SALE_GETS_NO_STOCK, 10, "a closed sale can take units that arrived after it closed") \
    RULE(LOST_EXCHANGE_IS_REFUSED,  10, "a restock of an order whose exchange was lost succeeds without restocking") \
    RULE(REFUSAL_SPARES_OTHERS,     10, "the refused recall of one outdated order can make another one unknown")
/* clang-format on */

#define RULE_NAME(name, format, before) RULE_##name,
/* The early rules come last, so that the others can index an array made from FORMAT_RULES. */
enum format_rule { FORMAT_RULES(RULE_NAME) FORMAT_RULES_EARLY(RULE_NAME) };
#undef RULE_NAME

/* The format that introduces a rule. */
static inline uint32_t rule_format(enum format_rule rule)
{
#define RULE_FORMAT(name, format, before) (format),
    static const uint8_t formats[] = {FORMAT_RULES(RULE_FORMAT) FORMAT_RULES_EARLY(RULE_FORMAT)};
#undef RULE_FORMAT
    return formats[rule];
}

static inline bool format_has_rule(uint64_t format, enum format_rule rule)
{
    return format >= rule_format(rule);
}

#endif
