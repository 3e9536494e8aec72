/* An order stores the total of its refunds, and not what each was for. Its balance compares that total, without goodwill, with
 * what was paid for the units that it has given back:
 *
 *     positive   unassigned money: it may have been for any unit that the order still has
 *     negative   the shop has kept a fee, or rounding has left a remainder
 *
 * The balance needs no stored field, so it is the same for an order from before a format raise or from PostgreSQL. A refund of
 * units for less than their price lowers it, which assigns the earlier money to those units. docs/internals/design/sales.md. */
#include "engine/refunds/unit_worth.h"

#include <sys/param.h>

#include "engine/orders/order_extras.h"
#include "engine/refunds/goodwill.h"
#include "engine/refunds/unit_worth_older.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"

int64_t order_money_held(const struct engine *e, uint32_t slot)
{
    bool has_sum = rule_in_force(e, RULE_REFUNDS_ARE_SUMMED);
    return order_at(e, slot)->amount - (has_sum ? order_more_at(e, slot)->refunded_amount : 0);
}

int64_t order_refunded_without_goodwill(const struct engine *e, uint32_t slot)
{
    int64_t refunded = order_at(e, slot)->amount - order_money_held(e, slot);
    return MAX(refunded - order_goodwill(e, slot), 0);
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

/* Returns the price of the units that are gone, if those that remain have this price. */
static int64_t price_of_gone_units(const struct engine *e, struct order_pair pair, int64_t price)
{
    return MAX(order_goods_amount(e, pair.money) - order_credit_for(e, pair.units, price), 0);
}

/* Returns how much rounding can have held back: a minor unit for each unit's share of a discount, and another for its share of an
 * exchange's credit. */
static int64_t rounding_max(const struct engine *e, struct order_pair pair, uint32_t units_left)
{
    int64_t ordered = order_units(e, order_at(e, pair.money));
    if (pair.money != pair.units) {
        return 2 * (ordered + order_units(e, order_at(e, pair.units)));
    }
    int64_t goods = order_goods_amount(e, pair.money);
    return order_paid_for(e, pair.money, goods) < goods ? ordered - units_left : 0;
}

struct unit_worth unit_worth_of(const struct engine *e, struct order_pair pair,
                                const uint32_t units[static ORDER_LINES_MAX])
{
    if (!rule_in_force(e, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        return unit_worth_by_price_cuts(e, pair, units);
    }
    struct order_line left[ORDER_LINES_MAX];
    uint32_t count = order_lines_left(e, pair.units, left);
    int64_t price = 0;
    int64_t given = 0;
    bool is_last = true;
    for (uint32_t i = 0; i < count; i++) {
        price += left[i].unit_price * (int64_t)left[i].quantity;
        given += left[i].unit_price * (int64_t)units[i];
        is_last = is_last && units[i] == left[i].quantity;
    }
    int64_t held = order_money_held(e, pair.money);
    int64_t gone_price = price_of_gone_units(e, pair, price);
    /* It is rounded down once, so it is at least the sum of their refunds, each of which was rounded down. */
    int64_t gone = order_paid_for(e, pair.money, gone_price);
    int64_t balance = order_refunded_without_goodwill(e, pair.money) - gone;

    struct unit_worth worth = {.paid = order_pair_paid_for(e, pair, given),
                               .unassigned = MAX(balance, 0)};
    worth.refund = MIN(worth.paid, held);
    if (is_last) { /* The charges go back too, and so does the remainder of rounding. */
        bool keeps_fee = -balance > rounding_max(e, pair, lines_units(left, count));
        worth.refund = keeps_fee ? MIN(order_at(e, pair.money)->amount - gone, held) : held;
    }
    /* The tax on returned units has never paid for those that remain. */
    int64_t deduction = MAX(balance - order_charges_for(e, pair.money, gone_price), 0);
    worth.credit = MAX(worth.paid - deduction, 0);
    int64_t spare = held - order_pair_paid_for(e, pair, price - given);
    worth.spendable = MIN(worth.credit, MAX(spare, 0));
    return worth;
}

void unit_worth_report_deduction(const struct engine *e, int64_t amount, int64_t money_left,
                                 struct reply *r)
{
    if (amount <= 0 || !rule_in_force(e, RULE_REFUNDS_CAN_BE_GOODWILL)) {
        return;
    }
    r->deducted_amount = amount;
    if (money_left == 0) {
        r->detail = DEDUCTION_NO_MONEY_LEFT;
    } else if (rule_in_force(e, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        r->detail = DEDUCTION_EARLIER_REFUND;
    } else {
        r->detail = DEDUCTION_PRICE_CUT;
    }
}
