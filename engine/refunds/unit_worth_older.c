/* In formats 7 to 9, a refund of an amount counts against the units as far as their price has fallen, unless it is marked as
 * goodwill. Before format 7, it never counts against them. The last unit returns all money that remains. */
#include "engine/refunds/unit_worth_older.h"

#include <sys/param.h>

#include "engine/orders/order_extras.h"
#include "engine/state/derived.h"

/* Returns how much of this money belongs to units that are worth between `least` and `paid`. */
static int64_t within(int64_t money, int64_t least, int64_t paid)
{
    return money > paid ? paid : MAX(money, least);
}

struct unit_worth unit_worth_by_price_cuts(const struct engine *e, struct order_pair pair,
                                           const uint32_t units[static ORDER_LINES_MAX])
{
    struct order_line left[ORDER_LINES_MAX];
    int64_t all = 0, given = 0;                 /* at the order's prices */
    int64_t staying_lower = 0, given_lower = 0; /* at the lower ones */
    bool is_last = true;
    for (uint32_t i = 0, count = order_lines_left(e, pair.units, left); i < count; i++) {
        int64_t lower_price = order_lower_price(e, pair.units, &left[i]);
        all += left[i].unit_price * (int64_t)left[i].quantity;
        given += left[i].unit_price * (int64_t)units[i];
        given_lower += lower_price * (int64_t)units[i];
        staying_lower += lower_price * (int64_t)(left[i].quantity - units[i]);
        is_last = is_last && units[i] == left[i].quantity;
    }
    int64_t paid = order_pair_paid_for(e, pair, given);
    bool counts_refunds = rule_in_force(e, RULE_ONLY_HELD_MONEY_BUYS);
    int64_t least = counts_refunds ? order_pair_paid_for(e, pair, given_lower) : paid;
    int64_t charges = order_charges_for(e, pair.money, order_credit_for(e, pair.units, all));
    int64_t staying = order_pair_paid_for(e, pair, staying_lower);
    int64_t held = order_money_held(e, pair.money);
    int64_t spare = MAX(held - staying, 0);
    int64_t unmarked = order_refunded_without_goodwill(e, pair.money);
    int64_t with_goodwill = MAX(order_at(e, pair.money)->amount - unmarked - staying, 0);
    return (struct unit_worth){
        .paid = paid,
        .refund = is_last ? held : MIN(within(with_goodwill, least, paid), held),
        .credit = within(with_goodwill - charges, least, paid),
        .spendable = MIN(within(spare - charges, least, paid), spare),
    };
}
