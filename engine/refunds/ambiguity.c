/* See ambiguity.h. `shipped` is checked first, because it decides which units `restock` is about.
 *
 *     omitted    by default                    refused if the request gives back
 *     shipped    takes unshipped units first   a part of an order line that has shipped and unshipped units
 *     restock    an exchange restocks          shipped units, which their buyer may still have
 *     restock    a hand-over restocks          more units than it takes, which their owner may expect to keep
 *     restock    a refund writes off           unshipped units, which are on the shelf or have not arrived
 *     additional adds to earlier refunds       only money, which the platform may have returned and reported already */
#include "engine/refunds/ambiguity.h"

#include "engine/orders/demand.h"
#include "engine/shelf/order_shipped.h"
#include "engine/shelf/shelf.h"
#include "engine/state/derived.h"

static enum result refuse(struct reply *r, enum ambiguity ambiguity)
{
    r->detail = ambiguity;
    return RESULT_AMBIGUOUS_REQUEST;
}

/* Returns the position of the request's first order line with this SKU, counted from 1. */
static uint32_t find_mention(const struct engine *e, const struct command *c, uint32_t sku)
{
    const struct command_line *lines;
    for (uint32_t i = 0, count = command_lines(c, &lines); i < count; i++) {
        if (str_equal(lines[i].sku, sku_id(sku_at(e, sku)))) {
            return i + 1;
        }
    }
    CHECK_UNREACHABLE(); /* Only a named order line can be given back in part. */
}

static enum result check_shipped(const struct engine *e, const struct command *c, uint32_t holder,
                                 const struct plan *p, struct reply *r)
{
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, holder, shipped);
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t held = p->left[i].quantity;
        if (shipped_among(p->units[i], held, shipped[i], true) !=
            shipped_among(p->units[i], held, shipped[i], false)) {
            r->line = find_mention(e, c, p->left[i].sku);
            return refuse(r, AMBIGUOUS_SHIPPED);
        }
    }
    return RESULT_OK;
}

/* Missing units are gone either way. In a shop that records no shipments, all units look unshipped, so only backorders are a
 * reason to ask there. */
static bool writes_off_unshipped(const struct engine *e, const struct plan *p)
{
    struct demand d;
    plan_demand(e, p, &d);
    for (const struct demand_item *item = d.item; item < d.item + d.count; item++) {
        bool is_unshipped = item->held - item->shipped > sku_more_at(e, item->sku)->missing;
        if (is_unshipped && (shipments_are_recorded(e) || stock_available(e, item->sku) < 0)) {
            return true;
        }
    }
    return false;
}

static enum result check_restock(const struct engine *e, const struct command *c,
                                 const struct plan *p, struct reply *r)
{
    bool is_exchange = c->kind == COMMAND_ORDER_EXCHANGE;
    if (is_exchange ? !plan_has_shipped(p) : !writes_off_unshipped(e, p)) {
        return RESULT_OK;
    }
    uint32_t shipped = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        shipped += p->shipped[i];
    }
    /* These select the advice: one value covers both kinds of units, and `amount` alone cannot be combined with a restock. */
    r->moved_units = shipped < plan_units(p) ? shipped : 0;
    r->amount = !is_exchange && c->order_refund.lines_count == 0 ? c->order_refund.amount : 0;
    return refuse(r, is_exchange ? AMBIGUOUS_RETURN : AMBIGUOUS_UNSHIPPED);
}

enum result ambiguity_check_units(const struct engine *e, const struct command *c, uint32_t holder,
                                  const struct plan *p, bool leaves_fewer, struct reply *r)
{
    CHECK(c->kind == COMMAND_ORDER_REFUND || c->kind == COMMAND_ORDER_EXCHANGE);
    if ((c->omitted & COMMAND_FIELD_SHIPPED) != 0 &&
        check_shipped(e, c, holder, p, r) != RESULT_OK) {
        return RESULT_AMBIGUOUS_REQUEST;
    }
    /* Only a paid order has units in the stock. */
    bool asks =
        (c->omitted & COMMAND_FIELD_RESTOCK) != 0 && order_at(e, holder)->status == ORDER_PAID;
    if (!asks) {
        return RESULT_OK;
    }
    return leaves_fewer ? refuse(r, AMBIGUOUS_HAND_OVER) : check_restock(e, c, p, r);
}

/* The platform's refunds name no units and are never goodwill, so they are a part of the unassigned money. */
enum result ambiguity_check_repetition(const struct engine *e, const struct command *c,
                                       struct order_pair pair, struct reply *r)
{
    if ((c->omitted & COMMAND_FIELD_ADDITIONAL) == 0 || c->order_refund.lines_count > 0 ||
        c->order_refund.amount == 0 || order_details_at(e, pair.money)->has_platform_refund == 0) {
        return RESULT_OK;
    }
    int64_t unassigned = unit_worth_of(e, pair, (const uint32_t[ORDER_LINES_MAX]){}).unassigned;
    if (c->order_refund.amount > unassigned) {
        return RESULT_OK;
    }
    r->refunded_amount = unassigned;
    memcpy(r->currency, order_at(e, pair.money)->currency, sizeof r->currency);
    return refuse(r, AMBIGUOUS_REPETITION);
}
