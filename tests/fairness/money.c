/* Value over time: only money that the shop still holds buys anything in an exchange. value.c compares prices, and this file
 * compares them with the payment, after its discounts and refunds. */
#include "tests/fairness/internal.h"

#include "proto/format_rules.h"

#define ROUNDING 6 /* minor units; each of three sums is rounded for discounts and for waivers */

/* The share of the holder's prices that was paid, and neither discounted nor waived. */
static double paid_share(const struct holding *money, const struct holding *holder)
{
    if (money->goods <= money->discounts || holder->goods == 0) {
        return 0;
    }
    return (1 - (double)money->discounts / (double)money->goods) *
           (1 - (double)holder->waived / (double)holder->goods);
}

/* The lower of the order's price and today's: the shop may have refunded a price cut. */
static int64_t lower_price(const struct fairness *f, const struct holding *h,
                           const struct held_line *line)
{
    int64_t today = price_today(f->engine, h, line);
    return today >= 0 ? smaller(today, line->unit_price) : line->unit_price;
}

/* Before format 10, a fall of the price is the only sign that a refund without units was for them. */
static bool infers_price_cuts(const struct fairness *f)
{
    return !format_has_rule(engine_format(f->engine), RULE_LOOSE_REFUNDS_NEED_AMOUNT);
}

/* The price at which a unit must remain paid for. */
static int64_t owed_price(const struct fairness *f, const struct holding *h,
                          const struct held_line *line)
{
    return infers_price_cuts(f) ? lower_price(f, h, line) : line->unit_price;
}

/* The charges that belong to the units which the holder still has. */
static double charges_share(const struct holding *money, const struct holding *holder)
{
    double price = 0;
    for (const struct held_line *l = holder->lines; l < holder->lines + holder->count; l++) {
        price += (double)(l->unit_price * l->units);
    }
    if (price == 0 || money->goods == 0) {
        return 0;
    }
    double credit = price * (1 - (double)holder->waived / (double)holder->goods);
    /* The engine rounds the credit down. */
    return (double)money->charges * (double)(int64_t)credit / (double)money->goods;
}

/* The prices in an exchange, before discounts. */
struct trade {
    int64_t staying, given; /* at their owed prices */
    int64_t given_ordered;  /* at the prices of the order */
    int64_t given_today;    /* at today's prices, as far as they are on offer */
    int64_t taken;          /* at today's prices */
};

static struct trade read_trade(const struct fairness *f, const struct holding *after)
{
    const struct holding *before = &f->before;
    struct trade t = {.staying = 0};
    for (const struct held_line *l = before->lines; l < before->lines + before->count; l++) {
        const struct held_line *next = holding_find(after, name_str(&l->sku));
        int64_t staying = next != NULL && next->units <= l->units ? next->units : 0;
        t.staying += owed_price(f, before, l) * staying;
        t.given += owed_price(f, before, l) * (l->units - staying);
        t.given_today += larger(price_today(f->engine, before, l), 0) * (l->units - staying);
        t.given_ordered += l->unit_price * (l->units - staying);
    }
    for (const struct held_line *l = after->lines; l < after->lines + after->count; l++) {
        if (line_staying(before, l) == NULL) {
            t.taken += price_today(f->engine, after, l) * l->units;
        }
    }
    return t;
}

/* The most that one unit has of one part, among the order lines that the other order lacks or has fewer of. */
static int64_t largest_new_pack(const struct fairness *f, const struct holding *h,
                                const struct holding *other)
{
    int64_t largest = 0;
    for (const struct held_line *l = h->lines; l < h->lines + h->count; l++) {
        struct sku_parts parts = parts_read(f->engine, name_str(&l->sku));
        for (uint32_t i = 0; line_staying(other, l) == NULL && i < parts.count; i++) {
            largest = larger(largest, parts.items[i].quantity);
        }
    }
    return largest;
}

/* One kit for one article is no gain, unless the kit is a larger pack than any that the order had. */
static bool gains_units(const struct fairness *f, const struct holding *after)
{
    static const struct holding nothing;
    const struct holding *before = &f->before;
    return holding_parts(f->engine, after) > holding_parts(f->engine, before) &&
           (holding_units(after) > holding_units(before) ||
            largest_new_pack(f, after, before) > largest_new_pack(f, before, &nothing));
}

void money_check_exchange(struct fairness *f, const struct holding *after, int64_t refunded)
{
    struct holding money;
    holding_read(f->engine, after->paid_with, &money);
    const struct trade t = read_trade(f, after);
    double share = paid_share(&money, &f->before);
    /* What the shop holds, beyond the value of the units that stay. */
    double held = (double)(money.amount - money.refunded + refunded) - share * (double)t.staying;
    held = held > 0 ? held : 0;
    /* Charges such as tax do not make up for a price cut that was refunded. */
    double worth = held - charges_share(&money, &f->before);
    double least = infers_price_cuts(f) ? share * (double)t.given : 0;
    worth = worth > least ? worth : least;
    double with_goodwill = worth + (double)money.goodwill;
    if (!infers_price_cuts(f)) { /* Goodwill can have returned the charges. */
        worth = with_goodwill;
    }

    if (command_is_of_user(&f->command) && gains_units(f, after)) {
        double paid = share * (double)t.given_ordered;
        paid = held < paid ? held : paid;
        paid = worth < paid ? worth : paid;
        require(f, VALUE_HELD_MONEY, (double)t.taken <= paid + ROUNDING,
                "an exchange yields more units for %" PRId64 ", and the shop holds %.0f", t.taken,
                paid);
    }
    bool is_even = t.taken == t.given_today && refunded == 0;
    if (!f->command.order_exchange.waive_difference && !is_even) {
        double gets = share * (double)smaller(t.taken, t.given_ordered) + (double)refunded;
        require(f, VALUE_REFUNDED_MONEY, gets <= with_goodwill + ROUNDING,
                "an exchange yields %.0f for units worth %.0f", gets, worth);
    }
}

static double owed_sum(const struct fairness *f, const struct holding *h)
{
    int64_t sum = 0;
    for (const struct held_line *l = h->lines; l < h->lines + h->count; l++) {
        sum += owed_price(f, h, l) * l->units;
    }
    return (double)sum;
}

void money_check_return(struct fairness *f, const struct holding *money,
                        const struct holding *holder, const struct holding *returned,
                        int64_t refunded)
{
    double share = paid_share(money, holder);
    double worth = share * owed_sum(f, returned);
    bool rest_is_paid =
        (double)(money->amount - money->refunded) + (double)money->goodwill + ROUNDING >=
        share * owed_sum(f, holder);
    double allowed = infers_price_cuts(f) ? worth + ROUNDING : 0; /* if the rest is unpaid */
    require(f, VALUE_RETURN, rest_is_paid || (double)refunded <= allowed,
            "a return yields %" PRId64 " for units worth %.0f, and leaves the others unpaid",
            refunded, worth);
    require(f, VALUE_RETURN,
            money->refunded == money->amount || (double)refunded + ROUNDING >= worth,
            "a return yields only %" PRId64 " for units worth %.0f", refunded, worth);
    if (money->goodwill == 0 || money->refunded == money->amount) {
        return;
    }
    double paid = 0;
    for (const struct held_line *l = returned->lines; l < returned->lines + returned->count; l++) {
        paid += share * (double)(l->unit_price * l->units);
    }
    double spare = (double)(money->amount - money->refunded) + (double)money->goodwill -
                   share * owed_sum(f, holder);
    require(f, VALUE_RETURN, spare <= ROUNDING || (double)refunded + ROUNDING >= paid,
            "goodwill lowers a return from %.0f to %" PRId64, paid, refunded);
}

/* ---- gifts ---- */

/* A unit is free if it was when it was ordered, or is today. */
static int64_t free_parts(const struct fairness *f, const struct holding *h)
{
    struct holding gifts = {.count = 0};
    for (const struct held_line *l = h->lines; l < h->lines + h->count; l++) {
        if (lower_price(f, h, l) == 0) {
            gifts.lines[gifts.count++] = *l;
        }
    }
    return holding_parts(f->engine, &gifts);
}

void money_check_gifts(struct fairness *f, const struct holding *after)
{
    const struct holding *before = &f->before;
    struct sale_view sale;
    if (!command_is_of_user(&f->command) || before->status != ORDER_PAID) {
        return;
    }
    if (f->command.kind == COMMAND_ORDER_CANCEL && after->status != ORDER_PAID) {
        require(f, VALUE_CLOSED_GIFT, !before->exchanges_closed,
                "%s cancels a free order that is closed for shipping", before->user.text);
    }
    if (f->command.kind == COMMAND_ORDER_EXCHANGE && free_parts(f, after) > free_parts(f, before)) {
        CHECK(engine_get_sale(f->engine, name_str(&after->sale), &sale));
        require(f, VALUE_GIFTS, sale.phase == SALE_OPEN && !sale.free_orders_wait,
                "%s adds free units by an exchange, and could not order them", after->user.text);
    }
}
