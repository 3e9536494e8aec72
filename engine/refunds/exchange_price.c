/* The prices of an exchange. docs/internals/design/sales.md.
 *
 * A waived difference is an extra, so that a later refund cannot return it as money. If some
 * order lines stay, format 6 lowers the prices of the new ones instead, so that refunding one
 * that stays returns what it cost.
 *
 * Units of equal price today are exchanged evenly, so that a size can be swapped after a price
 * change. Since format 6, a buyer's own exchange for units that cost more than was paid must
 * replace one SKU with one other and yield no more parts, because cheap SKUs could hide a gain.
 *
 * Since format 7, a buyer gets more units only for money that the order still holds: not for a discount, and not for money that
 * was refunded. Goodwill spoils no exchange for as many units (unit_worth.c). */
#include "engine/refunds/exchange_price.h"

#include "engine/orders/order_extras.h"
#include "engine/refunds/unit_worth.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"

static int64_t larger(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Since format 6, an order line that does not grow stays out of the comparison of prices, and keeps its own. */
static uint32_t units_staying(const struct engine *e, const struct order_request *q, uint32_t sku)
{
    const struct order_line *held =
        rule_in_force(e, RULE_STAYING_UNITS_KEEP_PRICE) ? order_request_held(q, sku) : NULL;
    for (uint32_t i = 0; held != NULL && i < q->count; i++) {
        if (q->line[i].sku == sku && q->line[i].quantity <= held->quantity) {
            return q->line[i].quantity;
        }
    }
    return 0;
}

/* A catalogue knows no other price than that of the order line. */
static int64_t price_today(const struct engine *e, uint32_t sale, const struct order_line *l)
{
    if (sale_is_catalogue(e, sale)) {
        return l->unit_price;
    }
    const struct offer *offer = sale_offer(e, sale, l->sku);
    return offer != NULL ? offer->unit_price : 0;
}

/* The units of one of the two orders that do not stay. */
struct side {
    uint32_t units;
    int64_t price;
    int64_t price_today;       /* at the sale's present prices */
    int64_t parts, free_parts; /* a pack of three has three; the free ones cost nothing */
    int64_t pack_size;         /* the most that one unit has of one part */
    bool is_on_offer;
};

static struct side sum_side(const struct engine *e, const struct order_request *q,
                            const struct order_line *lines, uint32_t count)
{
    struct side side = {.is_on_offer = true};
    for (const struct order_line *l = lines; l < lines + count; l++) {
        const struct offer *offer = sale_offer(e, q->sale, l->sku);
        uint32_t units = l->quantity - units_staying(e, q, l->sku);
        side.units += units;
        side.price += l->unit_price * (int64_t)units;
        side.price_today += price_today(e, q->sale, l) * (int64_t)units;
        side.is_on_offer = side.is_on_offer && (offer != NULL || units == 0);
        for (uint32_t i = 0; units > 0 && i < sku_parts_count(e, l->sku); i++) {
            int64_t pack_size = sku_part(e, l->sku, i).quantity;
            int64_t parts = units * pack_size;
            side.pack_size = larger(side.pack_size, pack_size);
            side.parts += parts;
            side.free_parts += order_lower_price(e, q->replaced, l) == 0 ? parts : 0;
        }
    }
    return side;
}

/* What one order has more of than the other. It counts parts, so that a pack of three is three units. */
struct surplus {
    uint32_t skus;
    int64_t parts, of_one_part;
};

static struct surplus find_surplus(const struct engine *e, const struct order_line *lines,
                                   uint32_t count, const struct order_line *others,
                                   uint32_t others_count)
{
    struct surplus s = {0};
    for (const struct order_line *l = lines; l < lines + count; l++) {
        int64_t units = l->quantity;
        for (uint32_t i = 0; i < others_count; i++) {
            units -= others[i].sku == l->sku ? others[i].quantity : 0;
        }
        s.skus += units > 0 ? 1 : 0;
        for (uint32_t i = 0; units > 0 && i < sku_parts_count(e, l->sku); i++) {
            int64_t parts = units * sku_part(e, l->sku, i).quantity;
            s.parts += parts;
            s.of_one_part = parts > s.of_one_part ? parts : s.of_one_part;
        }
    }
    return s;
}

/* One SKU replaces one other, and nothing is gained. With more SKUs, cheap ones could hide a gain, or prices could be shifted
 * to the order line that is refunded later. */
static bool is_swap(const struct engine *e, const struct order_request *q)
{
    struct surplus given = find_surplus(e, q->held, q->held_count, q->line, q->count);
    struct surplus taken = find_surplus(e, q->line, q->count, q->held, q->held_count);
    return given.skus == 1 && taken.skus == 1 && taken.parts <= given.parts &&
           taken.of_one_part <= given.of_one_part;
}

/* In an even exchange the new units take over the price of the old ones, in proportion to their own. */
static void take_over_prices(const struct engine *e, struct order_request *q, struct side given,
                             struct side taken)
{
    __extension__ typedef __int128 wide;
    q->amount = 0;
    for (struct order_line *l = q->line; l < q->line + q->count; l++) {
        if (units_staying(e, q, l->sku) == 0) {
            wide price = (wide)price_today(e, q->sale, l) * given.price / taken.price_today;
            l->unit_price = price < UNIT_PRICE_MAX ? (int64_t)price : UNIT_PRICE_MAX;
        }
        q->amount += l->unit_price * (int64_t)l->quantity;
    }
}

/* More units or larger packs. One kit for one article is no gain, although it has more parts. */
static bool is_gain(struct side given, struct side taken)
{
    return taken.parts > given.parts &&
           (taken.units > given.units || taken.pack_size > given.pack_size);
}

/* Counts what refunds and discounts leave unpaid of the new units. */
static void count_money(const struct engine *e, struct exchange *x, struct side given,
                        struct side taken, bool costs_the_same)
{
    const struct order_pair pair = {.money = x->money, .units = x->old};
    uint32_t units[ORDER_LINES_MAX] = {0};
    for (uint32_t i = 0; i < x->q.held_count; i++) {
        units[i] = x->q.held[i].quantity - units_staying(e, &x->q, x->q.held[i].sku);
    }
    const struct unit_worth worth = unit_worth_of(e, pair, units);
    int64_t unpaid = 0;
    x->refunded = worth.paid - worth.credit;
    if (x->by_buyer && is_gain(given, taken)) {
        unpaid = taken.price_today - worth.spendable;
    } else if (x->refunded > 0 && !costs_the_same) {
        /* Discounts and waivers move to the new units, as far as the price of the old ones goes. */
        unpaid = larger(taken.price - given.price, 0) +
                 order_pair_paid_for(e, pair, smaller(taken.price, given.price)) - worth.credit;
    }
    x->profit = larger(x->profit, unpaid);
    if (x->command->order_exchange.waive_difference) {
        x->waived = larger(x->waived, unpaid);
    }
}

/* A buyer must not turn a rise in price or a waiver into more units. An order's waived difference lowers the refund of all its order lines
 * alike, so beside one that stays, a waiver lowers the prices of the new ones instead. */
void exchange_compare_prices(const struct engine *e, struct exchange *x)
{
    struct order_request *q = &x->q;
    const struct side given = sum_side(e, q, q->held, q->held_count);
    const struct side taken = sum_side(e, q, q->line, q->count);
    bool costs_the_same = taken.units > 0 && given.is_on_offer && taken.is_on_offer &&
                          taken.price_today == given.price_today;
    int64_t unpaid = taken.price_today - order_credit_for(e, x->old, given.price);
    bool profits =
        rule_in_force(e, RULE_ONLY_SWAPS_ARE_EVEN) && x->by_buyer && unpaid > 0 && !is_swap(e, q);
    x->profit = profits ? unpaid : 0;
    bool is_waived = x->command->order_exchange.waive_difference && taken.price > given.price;
    x->keeps_units = taken.units < q->units;
    x->even = x->paid && ((costs_the_same && !profits) || (is_waived && x->keeps_units));
    if (x->even && taken.price_today > 0 && taken.price != given.price) {
        take_over_prices(e, q, given, taken);
    }
    x->waived = x->paid && is_waived && !costs_the_same ? taken.price - given.price : 0;
    x->adds_gifts = taken.free_parts > given.free_parts;
    if (x->paid && rule_in_force(e, RULE_ONLY_HELD_MONEY_BUYS)) {
        count_money(e, x, given, taken, costs_the_same);
    }
    /* Prices that a waiver has lowered were rounded down, and the remainder was not refunded. */
    if (x->repeats_cart) {
        x->even = x->even || x->command->order_exchange.waive_difference;
        x->profit = 0;
    }
}

enum result exchange_check_price(const struct engine *e, const struct exchange *x, struct reply *r)
{
    int64_t difference = x->even ? 0 : x->q.amount - x->held_price;
    difference = x->profit > 0 ? x->profit : difference;
    bool refused = x->by_buyer
                       ? difference != 0
                       : x->paid && difference > 0 && !x->command->order_exchange.waive_difference;
    if (!refused) {
        return RESULT_OK;
    }
    r->amount = difference;
    memcpy(r->currency, order_at(e, x->old)->currency, sizeof r->currency);
    return RESULT_PRICE_DIFFERS;
}
