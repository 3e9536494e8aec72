/* unit_worth: how much of an order's money belongs to the units that it gives back, in a refund or an exchange. */
#ifndef ENGINE_UNIT_WORTH_H
#define ENGINE_UNIT_WORTH_H

#include "engine/orders/order.h"

/* The order that has the payment, and the order that holds the units. They differ only after an exchange. */
struct order_pair {
    uint32_t money, units;
};

struct unit_worth {
    int64_t paid; /* for these units */
    int64_t
        unassigned;    /* the order's refunded money that belongs to no units and is not goodwill */
    int64_t refund;    /* what a refund of these units returns if it states no amount */
    int64_t credit;    /* what they pay for in an exchange */
    int64_t spendable; /* the same, in a buyer's exchange for more units */
};

/* The money that an order with a payment still holds: its amount, less its refunds and chargebacks. */
int64_t order_money_held(const struct engine *e, uint32_t slot);
/* The money that it has refunded, other than as goodwill. */
int64_t order_refunded_without_goodwill(const struct engine *e, uint32_t slot);
/* What was paid for units of this price, after discounts and waived differences. */
int64_t order_pair_paid_for(const struct engine *e, struct order_pair pair, int64_t price);
/* The price of an order line, or today's price in the order's sale if that is lower. */
int64_t order_lower_price(const struct engine *e, uint32_t slot, const struct order_line *l);
/* units: how many of each order line are given back. */
struct unit_worth unit_worth_of(const struct engine *e, struct order_pair pair,
                                const uint32_t units[static ORDER_LINES_MAX]);

/* Reports in the reply that units refund so much less than was paid for them, if that is positive. money_left is what the order
 * holds afterwards. Since format 8. */
void unit_worth_report_deduction(const struct engine *e, int64_t amount, int64_t money_left,
                                 struct reply *r);

#endif
