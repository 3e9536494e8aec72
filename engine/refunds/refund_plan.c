/* A refund names order lines, an amount of money, both, or neither, which is everything.
 *
 * Without an amount, an order line gives back its price, less its share of the order's discounts. Charges such as delivery go
 * back with the last unit, or as an amount. A fee that the shop has kept stays kept (unit_worth.c).
 *
 * Without that share, a buyer could return the discounted half of an order for its full price.
 * Charges are not divided, because holdfast cannot tell tax from delivery. */
#include "engine/refunds/refund_plan.h"

#include "engine/orders/fingerprint.h"
#include "engine/orders/order_archive.h"
#include "engine/sales/stock.h"
#include "engine/shelf/order_shipped.h"
#include "engine/state/derived.h"

enum result order_pair_find(const struct engine *e, uint32_t slot, struct order_pair *out,
                            struct reply *r)
{
    *out = (struct order_pair){slot, slot};
    uint64_t paid_with = order_paid_with(e, slot);
    if (paid_with != 0) {
        out->money = order_find(e, paid_with);
        return out->money != 0 ? RESULT_OK : refuse_order(e, paid_with, r);
    }
    if (!order_was_exchanged(e, slot)) {
        return RESULT_OK;
    }
    uint64_t holder = order_details_at(e, slot)->replaced_by;
    struct reply refusal = e->blank;
    if (order_find(e, holder) != 0) {
        out->units = order_find(e, holder);
    } else if (refuse_order(e, holder, &refusal) == RESULT_ARCHIVED) {
        r->order = holder;
        return RESULT_ARCHIVED;
    }
    return RESULT_OK;
}

void plan_nothing(const struct engine *e, uint32_t slot, struct plan *p)
{
    const struct order *o = order_at(e, slot);
    memset(p, 0, sizeof *p);
    p->count = order_lines_left(e, slot, p->left);
    p->amount_left = order_money_held(e, slot);
    p->first = p->amount_left == o->amount && lines_units(p->left, p->count) == order_units(e, o);
}

static void take_rest(const struct engine *e, uint32_t slot, struct plan *p)
{
    order_get_shipped(e, slot, p->shipped);
    p->whole = true;
    p->amount = p->amount_left;
    for (uint32_t i = 0; i < p->count; i++) {
        p->units[i] = p->left[i].quantity;
    }
}

void plan_rest(const struct engine *e, uint32_t slot, struct plan *p)
{
    plan_nothing(e, slot, p);
    take_rest(e, slot, p);
}

uint32_t plan_units(const struct plan *p)
{
    uint32_t units = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        units += p->units[i];
    }
    return units;
}

void plan_demand(const struct engine *e, const struct plan *p, struct demand *out)
{
    out->count = 0;
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->units[i] > 0) {
            demand_hold_shipped(e, out, (struct order_line){p->left[i].sku, p->units[i], 0},
                                p->shipped[i]);
        }
    }
}

bool plan_has_shipped(const struct plan *p)
{
    for (uint32_t i = 0; i < p->count; i++) {
        if (p->shipped[i] > 0) {
            return true;
        }
    }
    return false;
}

/* The units that the command names, and what was paid for them as far as it has not gone back already. */
static enum result plan_lines(const struct engine *e, const struct command *c,
                              struct order_pair pair, struct plan *p, struct reply *r)
{
    struct line_sums back;
    lines_sum(c->order_refund.lines, c->order_refund.lines_count, &back);
    for (uint32_t i = 0; i < back.count; i++) {
        const struct command_line *l = &back.line[i];
        uint32_t sku = sku_find(e, l->sku, hash_str(&e->secret, l->sku)), at = 0;
        while (at < p->count && p->left[at].sku != sku) {
            at++;
        }
        r->line = back.mention[i];
        if (sku == 0 || at == p->count) {
            return refuse_not_found(r, SUBJECT_ORDER_SKU);
        }
        p->units[at] = l->quantity;
        if (p->units[at] > p->left[at].quantity) {
            r->detail = p->left[at].quantity;
            return RESULT_REFUND_TOO_LARGE;
        }
    }
    r->line = 0;
    p->whole = true;
    order_get_shipped(e, pair.units, p->shipped);
    for (uint32_t i = 0; i < p->count; i++) {
        p->whole = p->whole && p->units[i] == p->left[i].quantity;
        p->shipped[i] = shipped_among(p->units[i], p->left[i].quantity, p->shipped[i],
                                      c->order_refund.shipped_first);
    }
    if (command_refund_states_both(c)) {
        p->amount = c->order_refund.amount;
        p->whole = p->whole && p->amount == p->amount_left;
        return RESULT_OK;
    }
    const struct unit_worth worth = unit_worth_of(e, pair, p->units);
    /* All remaining units get all remaining money, whatever an earlier refund was for. */
    p->unassigned = !p->whole && worth.refund > 0 ? worth.unassigned : 0;
    p->amount = worth.refund;
    p->paid = worth.paid;
    p->whole = p->whole && p->amount == p->amount_left;
    return RESULT_OK;
}

enum result plan_refund(const struct engine *e, const struct command *c, struct order_pair pair,
                        struct plan *p, struct reply *r)
{
    plan_nothing(e, pair.units, p);
    p->amount_left = order_money_held(e, pair.money);
    if (c->order_refund.amount > p->amount_left) {
        r->amount = p->amount_left;
        memcpy(r->currency, order_at(e, pair.money)->currency, sizeof r->currency);
        return RESULT_REFUND_TOO_LARGE;
    }
    if (c->order_refund.lines_count > 0) {
        return plan_lines(e, c, pair, p, r);
    }
    bool keeps_units = c->order_refund.goodwill && lines_units(p->left, p->count) > 0;
    if (c->order_refund.amount == 0 || (c->order_refund.amount == p->amount_left && !keeps_units)) {
        take_rest(e, pair.units, p);
    } else {
        p->amount = c->order_refund.amount;
    }
    return RESULT_OK;
}

enum result plan_check_amount(const struct engine *e, const struct plan *p, struct order_pair pair,
                              struct reply *r)
{
    if (p->unassigned == 0) {
        return RESULT_OK;
    }
    r->detail = AMBIGUOUS_AMOUNT;
    r->amount = p->paid;
    r->refunded_amount = p->unassigned;
    memcpy(r->currency, order_at(e, pair.money)->currency, sizeof r->currency);
    return RESULT_AMBIGUOUS_REQUEST;
}

void plan_part(const struct engine *e, const struct plan *p, struct order_pair pair, uint32_t slot,
               struct plan *out)
{
    plan_nothing(e, slot, out);
    out->whole = p->whole;
    out->stays_on_hand = p->stays_on_hand;
    if (slot == pair.money) {
        out->amount = p->amount;
    } else {
        memcpy(out->units, p->units, sizeof out->units);
        memcpy(out->shipped, p->shipped, sizeof out->shipped);
    }
}
