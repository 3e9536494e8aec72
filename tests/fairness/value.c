/* Value: no command gives a buyer more than was paid for.
 *
 * Each rule is about one command, and together they bound every sequence: an unpaid order has true prices, an exchange creates no
 * value, and a refund returns what its units cost. The checker follows that cost through exchanges by itself, because the prices
 * in the engine's orders are what it checks. */
#include "tests/fairness/internal.h"

#define ROUNDING 1 /* minor units by which a refund may exceed its exact share */

/* What was paid for one unit of each order line: its price less its share of the discounts, without rounding. */
struct order_cost {
    uint64_t order;
    uint32_t count;
    struct {
        struct name sku;
        double cost;
    } lines[FAIRNESS_SKUS_MAX];
};

static int64_t price_of(const struct holding *h)
{
    int64_t price = 0;
    for (uint32_t i = 0; i < h->count; i++) {
        price += h->lines[i].unit_price * h->lines[i].units;
    }
    return price;
}

/* ---- what units cost ---- */

/* h is paid, and has or had units of this SKU. */
static double unit_cost(const struct fairness *f, const struct holding *h,
                        const struct held_line *line)
{
    for (size_t i = f->costs_count; h->paid_with != 0 && i-- > 0;) {
        const struct order_cost *c = &f->costs[i];
        for (uint32_t j = 0; c->order == h->id && j < c->count; j++) {
            if (str_equal(name_str(&c->lines[j].sku), name_str(&line->sku))) {
                return c->lines[j].cost;
            }
        }
    }
    if (h->paid_with != 0) {
        return (double)line->unit_price; /* an earlier format made this exchange */
    }
    if (h->goods <= h->discounts) {
        return 0;
    }
    return (double)line->unit_price * (double)(h->goods - h->discounts) / (double)h->goods;
}

/* An order line that stays keeps its cost. The new ones share the rest, less the money that went back, by today's prices. If they
 * are all free today, any of them may carry it. */
static void record_costs(struct fairness *f, const struct holding *after, int64_t refunded)
{
    const struct holding *before = &f->before;
    struct order_cost c = {.order = after->id, .count = after->count};
    double rest = -(double)refunded;
    double today = 0;
    for (uint32_t i = 0; i < before->count; i++) {
        rest += unit_cost(f, before, &before->lines[i]) * (double)before->lines[i].units;
    }
    for (uint32_t i = 0; i < after->count; i++) {
        const struct held_line *line = &after->lines[i];
        const struct held_line *old = line_staying(before, line);
        c.lines[i].sku = line->sku;
        if (old != NULL) {
            c.lines[i].cost = unit_cost(f, before, old);
            rest -= c.lines[i].cost * (double)line->units;
        } else {
            today += (double)(price_today(f->engine, after, line) * line->units);
        }
    }
    rest = rest > 0 ? rest : 0;
    for (uint32_t i = 0; i < after->count; i++) {
        const struct held_line *line = &after->lines[i];
        if (line_staying(before, line) == NULL) {
            c.lines[i].cost = today > 0 ? rest * (double)price_today(f->engine, after, line) / today
                                        : rest / (double)line->units;
        }
    }
    f->costs = array_grow(f->costs, f->costs_count, sizeof *f->costs);
    f->costs[f->costs_count++] = c;
}

/* ---- unpaid orders ---- */

static void check_prices(struct fairness *f, const struct holding *after)
{
    for (const struct held_line *l = after->lines; l < after->lines + after->count; l++) {
        const struct held_line *old = line_staying(&f->before, l);
        bool as_before = old != NULL && l->unit_price == old->unit_price;
        require(f, VALUE_UNPAID_ORDER,
                as_before || l->unit_price == price_today(f->engine, after, l),
                "%s is ordered at %" PRId64 ", which is neither its price nor was", l->sku.text,
                l->unit_price);
    }
}

static void check_extras(struct fairness *f, const struct holding *after)
{
    const struct holding *before = &f->before;
    if (before->id != 0 && strcmp(before->currency, after->currency) != 0) {
        return;
    }
    bool discount_grows = after->discounts > before->discounts ||
                          (double)after->discounts * (double)before->goods >
                              (double)before->discounts * (double)after->goods;
    require(f, VALUE_UNPAID_ORDER, after->charges >= before->charges && !discount_grows,
            "a buyer sheds a charge, or gets a larger discount");
}

/* ---- exchanges ---- */

static void check_staying_prices(struct fairness *f, const struct holding *after)
{
    for (const struct held_line *l = after->lines; l < after->lines + after->count; l++) {
        const struct held_line *old = line_staying(&f->before, l);
        if (old != NULL) {
            require(f, VALUE_REPRICED, l->unit_price == old->unit_price,
                    "%s stays in an exchange, and its price changes from %" PRId64 " to %" PRId64,
                    l->sku.text, old->unit_price, l->unit_price);
        }
    }
}

static void check_more_units(struct fairness *f, const struct holding *after)
{
    int64_t units_before = holding_parts(f->engine, &f->before);
    int64_t units_after = holding_parts(f->engine, after);
    int64_t paid = price_of(&f->before);
    int64_t today = 0;
    if (units_after <= units_before) {
        return;
    }
    for (const struct held_line *l = after->lines; l < after->lines + after->count; l++) {
        const struct held_line *old = line_staying(&f->before, l);
        if (old != NULL) {
            paid -= old->unit_price * l->units;
        } else {
            today += price_today(f->engine, after, l) * l->units;
        }
    }
    require(f, VALUE_MORE_UNITS, today <= paid,
            "a buyer's exchange turns %" PRId64 " units into %" PRId64
            "; the new ones cost %" PRId64 ", and %" PRId64 " was paid for the old ones",
            units_before, units_after, today, paid);
}

static void check_paid_exchange(struct fairness *f, const struct holding *after, int64_t refunded)
{
    bool by_buyer = command_is_of_user(&f->command);
    if (by_buyer) {
        check_more_units(f, after);
    }
    if (by_buyer || !f->command.order_exchange.waive_difference) {
        require(f, VALUE_CREATED, price_of(after) + refunded <= price_of(&f->before),
                "an exchange turns units for %" PRId64 " into units for %" PRId64
                " and a refund of %" PRId64,
                price_of(&f->before), price_of(after), refunded);
    }
    if (is_enforced(f, VALUE_REFUND)) {
        record_costs(f, after, refunded);
    }
}

/* ---- refunds ---- */

/* The units are those of the newest order of an exchange, and the money is that of the first. The command may name either. */
static void check_refund(struct fairness *f, const struct reply *reply)
{
    const struct command *c = &f->command;
    const struct holding *named = &f->before;
    struct holding money;
    struct order_view units;
    holding_read(f->engine, named->paid_with != 0 ? named->paid_with : named->id, &money);
    if (c->order_refund.lines_count == 0 || command_refund_states_both(c) || money.id == 0) {
        return;
    }
    CHECK(engine_get_order(f->engine, named->replaced_by != 0 ? named->replaced_by : named->id,
                           &units));
    if (units.status == ORDER_REFUNDED) {
        require(f, VALUE_REFUND, reply->refunded_amount == money.amount,
                "after the last order line, %" PRId64 " of %" PRId64 " are refunded",
                reply->refunded_amount, money.amount);
        return;
    }
    struct holding holder;
    double cost = 0;
    holding_read(f->engine, units.id, &holder);
    struct holding returned = holder;
    returned.count = 0;
    for (const struct line_view *l = units.lines; l < units.lines + units.lines_count; l++) {
        struct held_line line = {.sku = name_copy(l->sku), .unit_price = l->unit_price};
        for (uint32_t i = 0; i < c->order_refund.lines_count; i++) {
            if (str_equal(c->order_refund.lines[i].sku, l->sku)) {
                line.units += c->order_refund.lines[i].quantity;
            }
        }
        cost += unit_cost(f, &holder, &line) * (double)line.units;
        returned.lines[returned.count++] = line;
    }
    money_check_return(f, &money, &holder, &returned, reply->amount);
    /* The order has kept a fee if it stays paid without units. */
    cost += holding_units(&holder) == 0 ? (double)money.charges : 0;
    require(f, VALUE_REFUND, (double)reply->amount <= cost + ROUNDING,
            "a refund returns %" PRId64 " for units that cost %.0f", reply->amount, cost);
}

void value_check_command(struct fairness *f, const struct holding *after, const struct reply *reply)
{
    enum command_kind kind = f->command.kind;
    bool is_payment = kind == COMMAND_PAYMENT_APPLY || kind == COMMAND_PAYMENT_REPORT;
    if (kind == COMMAND_ORDER_REFUND) {
        check_refund(f, reply);
        return;
    }
    if (is_payment || after->id == 0 || after->id == f->before.id) {
        return; /* it has created no order */
    }
    if (kind == COMMAND_ORDER_EXCHANGE) {
        check_staying_prices(f, after);
    }
    if (after->paid_with != 0) {
        check_paid_exchange(f, after, reply->refunded_amount);
        money_check_exchange(f, after, reply->refunded_amount);
        return;
    }
    check_prices(f, after);
    if (command_is_of_user(&f->command) && kind != COMMAND_ORDER_PLACE) {
        check_extras(f, after);
    }
}
