/* unit_worth: how much of an order's money belongs to the units that it gives back, in a refund or an exchange. */
#ifndef ENGINE_UNIT_WORTH_H
#define ENGINE_UNIT_WORTH_H

#include "engine/orders/order.h"

/* The order that has the payment, and the order that holds the units. They differ only after an exchange. */
struct order_pair {
    uint32_t money, units;
};

struct unit_worth {
    int64_t paid;       /* for these units */
    int64_t least;      /* the same, less a fall of their price */
    int64_t money_left; /* all that the order holds, once the units that stay are paid for */
    int64_t money_with_goodwill; /* the same, had it made no refunds that are marked as goodwill */
    int64_t charges;             /* such as tax, of all units that the order still has */
};

/* The money that an order with a payment still holds: its amount, less its refunds and chargebacks. */
int64_t order_money_held(const struct engine *e, uint32_t slot);
/* What was paid for units of this price, after discounts and waived differences. */
int64_t order_pair_paid_for(const struct engine *e, struct order_pair pair, int64_t price);
/* The price of an order line, or today's price in the order's sale if that is lower. */
int64_t order_lower_price(const struct engine *e, uint32_t slot, const struct order_line *l);
/* units: how many of each order line are given back. */
struct unit_worth unit_worth_of(const struct engine *e, struct order_pair pair,
                                const uint32_t units[static ORDER_LINES_MAX]);
/* How much of this money belongs to the units. */
int64_t unit_worth_within(struct unit_worth worth, int64_t money);

/* Reports in the reply that units refund so much less than was paid for them, if that is positive. Since format 8. */
void unit_worth_report_deduction(const struct engine *e, int64_t amount, enum deduction reason,
                                 struct reply *r);

#endif
