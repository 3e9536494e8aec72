/* The rules of catalogue sales, from docs/internals/design/sales.md. */
#include "proto/format_rules.h"
#include "tests/unit/engine/model_commands.h"

bool model_is_catalogue(const struct model *m, int sale)
{
    return sale >= 0 && m->sales[sale].now.catalogue;
}

bool model_cart_yields(const struct model *m, const struct model_order *o)
{
    return model_is_catalogue(m, o->sale) &&
           format_has_rule(m->format, RULE_SALES_LEAVE_DRAWN_UNITS);
}

/* ---- requests that do not suit the kind of sale ---- */

enum result model_invalid(struct model *m, enum invalid_request why, uint32_t line, struct reply *r)
{
    m->reached[PATH_INVALID_TOO_MANY_LINES + (why - INVALID_TOO_MANY_LINES)]++;
    r->detail = why;
    r->line = line;
    return RESULT_INVALID;
}

uint32_t model_second_price(const struct command_line *lines, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t k = 0; k < i; k++) {
            bool differs = lines[k].has_price != lines[i].has_price ||
                           lines[k].unit_price != lines[i].unit_price;
            if (differs && str_equal(lines[k].sku, lines[i].sku)) {
                return i + 1;
            }
        }
    }
    return 0;
}

enum result model_check_request(struct model *m, int sale, const struct command *c, struct reply *r)
{
    const struct command_line *lines = NULL;
    uint32_t count = command_lines(c, &lines), first_priced = 0;
    uint64_t units = 0;
    for (uint32_t i = count; i > 0; i--) {
        units += lines[i - 1].quantity;
        first_priced = lines[i - 1].has_price ? i : first_priced;
    }
    if (!model_is_catalogue(m, sale)) {
        if (count > 16) {
            return model_invalid(m, INVALID_TOO_MANY_LINES, 0, r);
        }
        return first_priced != 0 ? model_invalid(m, INVALID_PRICE_NOT_ALLOWED, first_priced, r)
                                 : RESULT_OK;
    }
    if (model_sender(c).len > 0) {
        m->reached[PATH_CART_FORBIDDEN]++;
        r->detail = FORBIDDEN_CATALOGUE;
        return RESULT_FORBIDDEN;
    }
    if (c->kind == COMMAND_ORDER_PLACE && c->order_place.or_line) {
        return model_invalid(m, INVALID_IN_CATALOGUE, 0, r);
    }
    if (model_second_price(lines, count) != 0) {
        return model_invalid(m, INVALID_SECOND_PRICE, model_second_price(lines, count), r);
    }
    return units > 16000000 ? model_invalid(m, INVALID_TOO_MANY_UNITS, 0, r) : RESULT_OK;
}

enum result model_check_kind_of_sale(struct model *m, const struct command *c, struct reply *r)
{
    if (!format_has_rule(m->format, RULE_CATALOGUE_SALES) || c->kind == COMMAND_NOTE) {
        return RESULT_OK;
    }
    bool needs_offers = c->kind == COMMAND_ELIGIBILITY_GRANT || c->kind == COMMAND_LINE_ENTER ||
                        c->kind == COMMAND_PAGE_SET;
    if (needs_offers && model_is_catalogue(m, model_find_sale(m, command_about(c)))) {
        return model_invalid(m, INVALID_IN_CATALOGUE, 0, r);
    }
    int order = model_find_order(m, command_order(c));
    return order >= 0 ? model_check_request(m, m->orders[order].sale, c, r) : RESULT_OK;
}

/* ---- prices ---- */

enum result model_price_cart(struct model *m, const struct command *c,
                             const struct model_order *old, struct model_order *o,
                             const uint32_t *mention, struct reply *r)
{
    const struct command_line *lines = NULL;
    if (!model_is_catalogue(m, o->sale) || command_lines(c, &lines) == 0) {
        return RESULT_OK;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        const struct command_line *stated = &lines[mention[i] - 1];
        int64_t old_price = 0;
        bool is_held = model_units_held(old, o->lines[i].sku, &old_price) > 0;
        bool is_repriced = is_held && stated->has_price && stated->unit_price != old_price;
        if (!is_held && !stated->has_price && model_goods(old) > 0) {
            return model_invalid(m, INVALID_PRICE_MISSING, mention[i], r);
        }
        if (is_repriced && c->kind == COMMAND_ORDER_EXCHANGE) {
            return model_invalid(m, INVALID_PRICE_IS_FIXED, mention[i], r);
        }
        o->lines[i].price = stated->has_price ? stated->unit_price : old_price;
        m->reached[PATH_CART_PRICE_KEPT] += !stated->has_price && old_price > 0;
        m->reached[PATH_CART_REPRICED] += is_repriced;
    }
    return RESULT_OK;
}

/* ---- the pool of order lines, in records of four ---- */

static uint32_t records_of(const struct model_order *o)
{
    return o->lines_count == 1 ? 0 : (o->lines_count + 3) / 4;
}

uint32_t model_line_records(const struct model *m)
{
    uint32_t records = 0;
    for (int i = 0; i < m->orders_count; i++) {
        records += m->orders[i].gone ? 0 : records_of(&m->orders[i]);
    }
    return records;
}

bool model_order_fits(struct model *m, const struct model_order *o)
{
    if (m->order_slots.live == m->limits.orders_max) {
        return false;
    }
    bool fits = model_line_records(m) + records_of(o) <= 4 * m->limits.orders_max;
    m->reached[o->gone ? PATH_POOL_FULL_AT_RECALL : PATH_POOL_FULL] += !fits;
    return fits;
}

/* ---- what a run has reached ---- */

static void count_new_cart(struct model *m, const struct model_order *o)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    bool is_long = o->lines_count > OFFERED_LINES_MAX;
    m->reached[PATH_CART_FREE] += o->amount == 0;
    m->reached[PATH_CART_LONGEST] += o->lines_count == ORDER_LINES_MAX;
    m->reached[PATH_CART_REPLACED] += is_long && o->replaces != 0;
    m->reached[PATH_CART_CURRENCY_KEPT] += strcmp(o->currency, d->currency) != 0;
    for (uint32_t i = OFFERED_LINES_MAX; i < o->lines_count; i++) {
        m->reached[PATH_CART_KIT] += m->skus[o->lines[i].sku].has_parts;
    }
}

void model_count_cart_event(struct model *m, enum event_kind kind, const struct model_order *o)
{
    if (!model_is_catalogue(m, o->sale)) {
        return;
    }
    if (kind == EVENT_ORDER_PLACED) {
        count_new_cart(m, o);
    }
    m->reached[PATH_CART_EXCHANGED] +=
        kind == EVENT_ORDER_EXCHANGED && o->lines_count > OFFERED_LINES_MAX;
    m->reached[PATH_CART_PAID_LATE] += kind == EVENT_ORDER_PAID && m->time >= o->pay_by;
    m->reached[PATH_CART_REFUND_DUE] += kind == EVENT_ORDER_REFUND_DUE;
}
