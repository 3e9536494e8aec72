/* A refund of an amount does not say what it was for. Since format 7, it counts against the units as far as their price has
 * fallen, and beyond that as returned charges or goodwill. A refund that is marked as goodwill never counts against them.
 * docs/internals/design/sales.md. */
#include "engine/refunds/unit_worth.h"

#include "engine/orders/order_extras.h"
#include "engine/refunds/goodwill.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"

int64_t order_money_held(const struct engine *e, uint32_t slot)
{
    bool has_sum = rule_in_force(e, RULE_REFUNDS_ARE_SUMMED);
    return order_at(e, slot)->amount - (has_sum ? order_more_at(e, slot)->refunded_amount : 0);
}

int64_t order_pair_paid_for(const struct engine *e, struct order_pair pair, int64_t price)
{
    return order_paid_for(e, pair.money, order_credit_for(e, pair.units, price));
}

int64_t order_lower_price(const struct engine *e, uint32_t slot, const struct order_line *l)
{
    if (sale_is_catalogue(e, order_sale(e, slot))) {
        return l->unit_price;
    }
    const struct offer *offer =
        order_has_sale_currency(e, slot) ? sale_offer(e, order_sale(e, slot), l->sku) : NULL;
    return offer != NULL && offer->unit_price < l->unit_price ? offer->unit_price : l->unit_price;
}

struct unit_worth unit_worth_of(const struct engine *e, struct order_pair pair,
                                const uint32_t units[static ORDER_LINES_MAX])
{
    struct order_line left[ORDER_LINES_MAX];
    int64_t all = 0, given = 0;                 /* at the order's prices */
    int64_t staying_lower = 0, given_lower = 0; /* at the lower ones */
    for (uint32_t i = 0, count = order_lines_left(e, pair.units, left); i < count; i++) {
        int64_t lower_price = order_lower_price(e, pair.units, &left[i]);
        all += left[i].unit_price * (int64_t)left[i].quantity;
        given += left[i].unit_price * (int64_t)units[i];
        given_lower += lower_price * (int64_t)units[i];
        staying_lower += lower_price * (int64_t)(left[i].quantity - units[i]);
    }
    int64_t paid = order_pair_paid_for(e, pair, given);
    int64_t money = order_money_held(e, pair.money) - order_pair_paid_for(e, pair, staying_lower);
    int64_t refunded = order_at(e, pair.money)->amount - order_money_held(e, pair.money);
    int64_t goodwill = order_goodwill(e, pair.money);
    int64_t with_goodwill = money + (goodwill < refunded ? goodwill : refunded);
    bool counts_refunds = rule_in_force(e, RULE_ONLY_HELD_MONEY_BUYS);
    return (struct unit_worth){
        .paid = paid,
        .least = counts_refunds ? order_pair_paid_for(e, pair, given_lower) : paid,
        .money_left = money > 0 ? money : 0,
        .money_with_goodwill = with_goodwill > 0 ? with_goodwill : 0,
        .charges = order_charges_for(e, pair.money, order_credit_for(e, pair.units, all)),
    };
}

int64_t unit_worth_within(struct unit_worth worth, int64_t money)
{
    if (money > worth.paid) {
        return worth.paid;
    }
    return money > worth.least ? money : worth.least;
}

void unit_worth_report_deduction(const struct engine *e, int64_t amount, enum deduction reason,
                                 struct reply *r)
{
    if (amount > 0 && rule_in_force(e, RULE_REFUNDS_CAN_BE_GOODWILL)) {
        r->deducted_amount = amount;
        r->detail = reason;
    }
}
