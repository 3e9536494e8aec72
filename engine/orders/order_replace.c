/* An order that is not paid yet: cancelling it, in whole or in part, and replacing it.
 *
 * Another order takes its place in one step. What the old one holds counts as free for the new one,
 * in stock and limits; if the new one is refused, the old one stands as it was. So nobody can take
 * the units in between, and nobody loses an order by asking for another.
 *
 *     replace      new lines; prices and checks are those of any new order. So is the deadline if the
 *                  shop asks; a buyer keeps the old one, and cannot hold units for ever. A cart's never gets shorter
 *     cancel part  the rest of the old order, at its prices and until its deadline: never refused
 *                  because of sale, stock or limits, for it only gives back
 *
 * The old order is cancelled. The new one has an id of its own, which the answer names, and unless the
 * command brings others the texts of the old one. Each keeps the id of the other. The extras move to the new order, so that
 * a buyer cannot shed a charge. If its order lines cost another amount, the discounts are dropped. Only the shop can
 * calculate the charges for that amount, so since format 10 a buyer cannot make such a change while the order has any. */
#include "engine/orders/order_replace.h"

#include "engine/event_queue.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_place.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_texts.h"
#include "engine/refunds/order_refund.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/state/derived.h"

/* Finds an order that this user may still give up. */
static enum result find_unpaid(struct engine *e, uint64_t id, struct str user, uint32_t *slot,
                               struct reply *r)
{
    *slot = order_settle(e, id);
    if (*slot == 0) {
        return refuse_order(e, id, r);
    }
    const struct order *o = order_at(e, *slot);
    struct str owner = user_id(e, user_at(e, member_at(e, o->member)->user));
    if (user.len > 0 && !str_equal(user, owner)) {
        return RESULT_FORBIDDEN;
    }
    if (o->status != ORDER_PENDING_PAYMENT) {
        order_reply(o, r);
        r->token = order_replaced_by(e, *slot);
        return RESULT_ORDER_NOT_CANCELLABLE;
    }
    return RESULT_OK;
}

enum result order_check_no_payment_pending(const struct engine *e, uint32_t slot, struct reply *r)
{
    const struct order *o = order_at(e, slot);
    if (!order_has_payment_pending(o)) {
        return RESULT_OK;
    }
    order_reply(o, r);
    r->pay_by_ms = o->pay_by_ms;
    return RESULT_PAYMENT_PENDING;
}

void order_request_begin_instead(const struct engine *e, uint32_t slot, struct order_request *q)
{
    const struct order *o = order_at(e, slot);
    order_request_begin(q);
    q->member = o->member;
    q->sale = member_at(e, o->member)->sale;
    q->user = member_at(e, o->member)->user;
    q->way = WAY_REPLACEMENT;
    q->replaced = slot;
    q->held_count = order_lines_left(e, slot, q->held);
    q->held_orders = 1;
    q->held_units = lines_units(q->held, q->held_count);
    order_texts_get(e, slot, q->texts);
}

static bool keeps_currency(const struct engine *e, const struct order_request *q)
{
    return q->rest_of != 0 || order_has_sale_currency(e, q->replaced);
}

/* Whether a buyer asks for goods of another price, although the shop has calculated charges for the present ones. A buyer's
 * exchange never changes the price. */
static bool buyer_outdates_charges(const struct engine *e, const struct command *c,
                                   const struct order_request *q)
{
    if (!command_is_of_user(c) || !rule_in_force(e, RULE_PAYMENT_FITS_ITS_ORDER) ||
        (keeps_currency(e, q) && q->amount == order_goods_amount(e, q->replaced))) {
        return false;
    }
    struct extras extras;
    order_extras_get(e, q->replaced, &extras);
    for (uint32_t i = 0; i < extras.count; i++) {
        if (extras.items[i].amount >= 0) { /* free delivery can depend on the goods too */
            return true;
        }
    }
    return false;
}

static enum result refuse_charges(struct reply *r)
{
    r->detail = FORBIDDEN_CHARGES;
    return RESULT_FORBIDDEN;
}

static void inherit_extras(const struct engine *e, const struct order_request *q,
                           struct extras *out)
{
    bool same_currency = keeps_currency(e, q);
    bool same_price = q->amount == order_goods_amount(e, q->replaced);
    uint32_t kept = 0;
    order_extras_get(e, q->replaced, out);
    for (uint32_t i = 0; same_currency && i < out->count; i++) {
        if (same_price || out->items[i].amount >= 0) {
            out->items[kept++] = out->items[i];
        }
    }
    out->count = kept;
}

void order_place_instead(struct engine *e, const struct command *c, struct order_request *q,
                         struct reply *r)
{
    struct demand d;
    struct extras extras;
    int64_t missing[ARRAY_COUNT(d.item)]; /* before the old order is given up */
    order_request_demand(e, q, &d);
    for (uint32_t i = 0; i < d.count; i++) {
        missing[i] = sku_more_at(e, d.item[i].sku)->missing;
    }
    order_set_links(e, q->replaced, 0, order_request_id(e, q->user)); /* its last event tells it */
    order_give_up(e, q->replaced, c);
    for (uint32_t i = 0; i < d.count && d.item[i].wanted > 0; i++) {
        stock_reserve_again(e, q->sale, d.item[i].sku, d.item[i].wanted, missing[i]);
    }
    inherit_extras(e, q, &extras);
    q->extras = &extras;
    order_request_place(e, q, r);
    q->extras = NULL;
    if (!rule_in_force(e, RULE_WHOLE_REPLY_IS_KEPT)) {
        r->created_ms = 0; /* no answer had room for it */
    }
}

enum result order_replace(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot;
    enum result refusal = find_unpaid(e, c->order_replace.order, c->order_replace.user, &slot, r);
    if (refusal != RESULT_OK ||
        (refusal = order_check_no_payment_pending(e, slot, r)) != RESULT_OK) {
        return refusal;
    }
    struct order_request q;
    order_request_begin_instead(e, slot, &q);
    q.keeps_deadline = c->order_replace.user.len > 0;
    if (sale_is_catalogue(e, q.sale)) {
        int64_t new_deadline_ms =
            e->root->time_ms + (int64_t)sale_at(e, q.sale)->payment_timeout_ms;
        q.keeps_deadline = q.keeps_deadline || order_at(e, slot)->pay_by_ms > new_deadline_ms;
        q.rest_of = slot; /* the prices that it keeps are in the old order's currency */
    }
    q.price = c->order_replace.price;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        q.texts[i] = c->order_replace.texts[i].len > 0 ? c->order_replace.texts[i] : q.texts[i];
    }
    if (sale_is_draft(e, q.sale)) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    for (uint32_t i = 0; i < c->order_replace.lines_count; i++) {
        const struct command_line *l = &c->order_replace.lines[i];
        uint32_t sku = sku_find(e, l->sku, hash_str(&e->secret, l->sku));
        refusal = order_request_line(e, l, i, sku, &q, r);
        if (refusal != RESULT_OK) {
            return refusal;
        }
    }
    if (buyer_outdates_charges(e, c, &q)) {
        return refuse_charges(r);
    }
    refusal = order_request_check(e, &q, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }

    /* Must succeed from here. */
    order_place_instead(e, c, &q, r);
    return RESULT_OK;
}

/* What is left of the held lines without those of the command. */
static enum result take_back(struct engine *e, const struct command *c, struct order_request *q,
                             struct reply *r)
{
    struct order_line left[ORDER_LINES_MAX];
    struct line_sums back;
    memcpy(left, q->held, q->held_count * sizeof left[0]);
    lines_sum(c->order_cancel.lines, c->order_cancel.lines_count, &back);
    for (uint32_t i = 0; i < back.count; i++) {
        const struct command_line *l = &back.line[i];
        uint32_t sku = sku_find(e, l->sku, hash_str(&e->secret, l->sku)), at = 0;
        while (at < q->held_count && left[at].sku != sku) {
            at++;
        }
        if (sku == 0 || at == q->held_count) {
            r->line = back.mention[i];
            return refuse_not_found(r, SUBJECT_ORDER_SKU);
        }
        if (l->quantity > left[at].quantity) {
            r->line = back.mention[i];
            r->detail = left[at].quantity;
            return RESULT_CANCEL_TOO_LARGE;
        }
        left[at].quantity -= l->quantity;
    }
    for (uint32_t i = 0; i < q->held_count; i++) {
        if (left[i].quantity > 0) {
            q->line[q->count++] = left[i];
            q->units += left[i].quantity;
            q->amount += left[i].unit_price * (int64_t)left[i].quantity;
        }
    }
    return RESULT_OK;
}

/* A gift can be cancelled for as long as an order that waits for its payment, but not by its buyer once it may have shipped. */
static enum result cancel_gift(struct engine *e, uint32_t slot, const struct command *c,
                               struct reply *r)
{
    bool has_shipped = order_has_shipped(e, slot);
    if (rule_in_force(e, RULE_CLOSED_GIFT_STAYS) && command_is_of_user(c) &&
        (order_details_at(e, slot)->exchanges_closed != 0 || has_shipped)) {
        r->detail = CANCEL_ORDER_CLOSED;
        return RESULT_ORDER_NOT_CANCELLABLE;
    }
    if (!event_room_for(e, has_shipped ? 2 : 1)) {
        *r = e->blank; /* it tells already why the order cannot be cancelled as others can */
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    order_give_back(e, slot, c);
    order_reply(order_at(e, slot), r);
    return RESULT_OK;
}

enum result order_cancel(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot;
    enum result refusal = find_unpaid(e, c->order_cancel.order, c->order_cancel.user, &slot, r);
    if (refusal == RESULT_ORDER_NOT_CANCELLABLE && c->order_cancel.lines_count == 0 &&
        order_is_gift(e, slot) && e->root->time_ms < order_at(e, slot)->pay_by_ms) {
        return cancel_gift(e, slot, c, r);
    }
    if (refusal == RESULT_OK && (command_is_of_user(c) || c->order_cancel.lines_count > 0)) {
        refusal = order_check_no_payment_pending(e, slot, r);
    }
    if (refusal != RESULT_OK) {
        return refusal;
    }
    struct order_request q;
    q.count = 0;
    if (c->order_cancel.lines_count > 0) {
        order_request_begin_instead(e, slot, &q);
        q.rest_of = slot;
        q.keeps_deadline = true;
        refusal = take_back(e, c, &q, r);
        if (refusal == RESULT_OK && q.count > 0) {
            refusal = buyer_outdates_charges(e, c, &q) ? refuse_charges(r)
                                                       : order_request_check_room(e, &q, r);
        }
        if (refusal != RESULT_OK) {
            return refusal;
        }
    }

    /* Must succeed from here. */
    if (q.count > 0) {
        order_place_instead(e, c, &q, r);
        return RESULT_OK;
    }
    order_give_up(e, slot, c);
    order_reply(order_at(e, slot), r);
    return RESULT_OK;
}
