/* A cart is an ordinary order whose prices come from the shop's request instead of from offers. Since format 8.
 * docs/internals/design/sales.md
 *
 * A gateway cannot tell from an order's ID which kind of sale it belongs to. So the engine makes the checks that depend on the
 * kind, and answers RESULT_INVALID with a detail. Like a gateway's own 400, that answer does not use up the idempotency key. */
#include "engine/orders/cart.h"

#include "engine/orders/fingerprint.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"

static enum result check_offered_lines(const struct command_line *lines, uint32_t count,
                                       struct reply *r)
{
    if (count > OFFERED_LINES_MAX) {
        return refuse_invalid(r, INVALID_TOO_MANY_LINES, 0);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (lines[i].has_price) {
            return refuse_invalid(r, INVALID_PRICE_NOT_ALLOWED, i + 1);
        }
    }
    return RESULT_OK;
}

enum result cart_check(const struct engine *e, uint32_t sale, const struct command *c,
                       struct reply *r)
{
    const struct command_line *lines = NULL;
    uint32_t count = command_lines(c, &lines);
    if (!sale_is_catalogue(e, sale)) {
        return check_offered_lines(lines, count, r);
    }
    if (command_is_of_user(c)) {
        r->detail = FORBIDDEN_CATALOGUE;
        return RESULT_FORBIDDEN;
    }
    if (c->kind == COMMAND_ORDER_PLACE && c->order_place.or_line) {
        return refuse_invalid(r, INVALID_IN_CATALOGUE, 0);
    }
    struct line_sums sums;
    lines_sum(lines, count, &sums);
    if (sums.second_price != 0) {
        return refuse_invalid(r, INVALID_SECOND_PRICE, sums.second_price);
    }
    uint32_t units = 0;
    for (uint32_t i = 0; i < count; i++) {
        units += lines[i].quantity;
    }
    return units > ORDER_UNITS_MAX ? refuse_invalid(r, INVALID_TOO_MANY_UNITS, 0) : RESULT_OK;
}

static enum result check_not_catalogue(const struct engine *e, struct str id, struct reply *r)
{
    uint32_t sale = sale_find(e, id);
    return sale != 0 && sale_is_catalogue(e, sale) ? refuse_invalid(r, INVALID_IN_CATALOGUE, 0)
                                                   : RESULT_OK;
}

enum result cart_check_command(const struct engine *e, const struct command *c, struct reply *r)
{
    if (c->kind == COMMAND_ELIGIBILITY_GRANT) {
        return check_not_catalogue(e, c->eligibility.sale, r);
    }
    if (c->kind == COMMAND_LINE_ENTER) {
        return check_not_catalogue(e, c->line.sale, r);
    }
    if (c->kind == COMMAND_PAGE_SET) {
        return check_not_catalogue(e, c->page_set.sale, r);
    }
    const struct command_line *lines = NULL;
    if (c->kind == COMMAND_NOTE || (command_lines(c, &lines) == 0 && !command_is_of_user(c))) {
        return RESULT_OK;
    }
    uint32_t slot = order_find(e, command_order(c));
    return slot != 0 ? cart_check(e, order_sale(e, slot), c, r) : RESULT_OK;
}

static bool holds_priced_line(const struct order_request *q)
{
    for (uint32_t i = 0; i < q->held_count; i++) {
        if (q->held[i].unit_price > 0) {
            return true;
        }
    }
    return false;
}

enum result cart_find_price(const struct order_request *q, const struct command_line *line,
                            uint32_t sku, uint32_t mention, int64_t *price, struct reply *r)
{
    *price = line->unit_price;
    if (line->has_price) {
        return RESULT_OK;
    }
    const struct order_line *held = order_request_held(q, sku);
    if (held != NULL) {
        *price = held->unit_price;
        return RESULT_OK;
    }
    return holds_priced_line(q) ? refuse_invalid(r, INVALID_PRICE_MISSING, mention) : RESULT_OK;
}
