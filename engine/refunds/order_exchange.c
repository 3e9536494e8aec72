/* Exchange and hand-over: other units, another user, or both, in one step.
 * docs/internals/design/sales.md.
 *
 * An order's id contains the shard of its user, and its order lines never change. So an exchange creates an order, and what the
 * old one holds counts as free for it. If the new one is refused, the old one stays as it was.
 *
 *     unpaid   the old order is cancelled, as by a replacement, and the new one keeps its deadline
 *     paid     the old order stays paid and gives back its units; the new one is paid, and costs nothing
 *
 * Money never moves: the first order keeps the payment. It names the order that holds the units now (replaced_by), and each
 * later order names it (paid_with). So a refund or a chargeback needs two orders, however many exchanges there were.
 *
 * The sale's phase and eligibility are not checked, for the units were sold before. exchange_price.c compares the prices.
 *
 * A sale's orders_placed and orders_paid count the new order too, as its rows do. An order that
 * has a successor cannot be closed to exchanges, so a shop that closes before it ships never
 * ships units that were given back. */
#include "engine/refunds/order_exchange.h"

#include <sys/param.h>

#include "engine/event_queue.h"
#include "engine/orders/cart.h"
#include "engine/orders/demand.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_place.h"
#include "engine/orders/order_replace.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_update.h"
#include "engine/recovery/hold.h"
#include "engine/refunds/ambiguity.h"
#include "engine/refunds/exchange_price.h"
#include "engine/refunds/order_refund.h"
#include "engine/refunds/order_restock.h"
#include "engine/refunds/refund_plan.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/leftover.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/stock_change.h"
#include "engine/sales/user.h"
#include "engine/shelf/order_shipped.h"
#include "engine/shelf/shelf.h"
#include "engine/state/derived.h"

#define REASON                                                                                     \
    STR_LITERAL("exchange") /* of the refund and the ledger entries that an exchange makes */

static enum result refuse_exchange(const struct engine *e, uint32_t slot, uint32_t why,
                                   struct reply *r)
{
    order_reply(order_at(e, slot), r);
    r->token = order_replaced_by(e, slot);
    r->detail = why;
    return RESULT_ORDER_NOT_EXCHANGEABLE;
}

static enum result check_buyer(const struct engine *e, const struct exchange *x, struct reply *r)
{
    const struct command *c = x->command;
    const struct member *m = member_at(e, order_at(e, x->old)->member);
    if (!str_equal(command_owner(c), user_id(e, user_at(e, m->user)))) {
        return RESULT_FORBIDDEN;
    }
    if (e->root->time_ms >= (int64_t)sale_settings_at(e, m->sale)->buyer_exchange_until ||
        sale_is_draft(e, m->sale) || c->order_exchange.user.len > 0 ||
        c->order_exchange.waive_difference || !c->order_exchange.restock ||
        c->order_exchange.accept_outdated) {
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if (order_details_at(e, x->old)->exchanges_closed != 0) {
        r->detail = EXCHANGE_ORDER_CLOSED;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if (sale_phase_at(sale_at(e, m->sale), e->root->time_ms) == SALE_PAUSED) {
        r->sale_phase = SALE_PAUSED;
        return RESULT_SALE_PAUSED;
    }
    return RESULT_OK;
}

/* Finds the order, and the one that has its payment. */
static enum result find_orders(struct engine *e, struct exchange *x, struct reply *r)
{
    uint64_t id = x->command->order_exchange.order;
    x->old = x->money = order_settle(e, id);
    if (x->old == 0) {
        return refuse_order(e, id, r);
    }
    enum result refusal = x->by_buyer ? check_buyer(e, x, r) : RESULT_OK;
    if (refusal != RESULT_OK) {
        return refusal;
    }
    const struct order *o = order_at(e, x->old);
    x->paid = o->status == ORDER_PAID;
    if (o->status == ORDER_PENDING_PAYMENT) {
        return order_check_no_payment_pending(e, x->old, r);
    }
    if (!x->paid || order_was_exchanged(e, x->old)) {
        return refuse_exchange(e, x->old, 0, r);
    }
    struct order_pair pair;
    refusal = order_pair_find(e, x->old, &pair, r);
    x->money = pair.money;
    if (refusal == RESULT_OK &&
        order_at(e, x->money)->status != ORDER_PAID) { /* a rehearsal is being cleared */
        return refuse_exchange(e, x->old, EXCHANGE_NO_UNITS, r);
    }
    return refusal;
}

/* Every exchange counts, even a hand-over: the new order is not outdated, so its units could return to stock unchecked. */
static enum result check_outdated(const struct engine *e, const struct exchange *x, struct reply *r)
{
    if (!order_needs_confirmation(e, x->old, x->command)) {
        return RESULT_OK;
    }
    CHECK(x->paid); /* An unpaid order never leaves memory. */
    if (x->by_buyer) {
        r->detail = EXCHANGE_ORDER_OUTDATED;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    order_reply(order_at(e, x->old), r);
    return RESULT_ORDER_OUTDATED;
}

/* A SKU that the order holds keeps its price and needs no offer, unless more of it is wanted. If the sale has changed its
 * currency since, it offers nothing for this order. */
static enum result add_line(struct engine *e, struct exchange *x, uint32_t sku,
                            const struct command_line *wanted, uint32_t mention, struct reply *r)
{
    struct order_request *q = &x->q;
    uint32_t quantity = wanted->quantity;
    bool is_cart = sale_is_catalogue(e, q->sale);
    const struct order_line *held = sku != 0 ? order_request_held(q, sku) : NULL;
    const struct offer *offer = sku != 0 ? sale_offer(e, q->sale, sku) : NULL;
    bool has_them = held != NULL && quantity <= held->quantity;
    if (!has_them && (offer == NULL || (!is_cart && !order_has_sale_currency(e, q->replaced)))) {
        r->line = mention;
        return refuse_not_found(r, SUBJECT_SKU);
    }
    int64_t held_price = held != NULL ? held->unit_price : 0;
    int64_t price = has_them ? held_price : offer->unit_price;
    if (is_cart && cart_find_price(q, wanted, sku, mention, &price, r) != RESULT_OK) {
        return RESULT_INVALID;
    }
    if (is_cart && held != NULL && price != held_price && !x->repeats_cart) {
        return refuse_invalid(r, INVALID_PRICE_IS_FIXED, mention);
    }
    uint32_t at = q->count++;
    q->line[at] = (struct order_line){sku, quantity, price};
    q->units_max[at] = has_them ? quantity : offer->units_per_order_max;
    q->allowance[at] = offer != NULL ? offer->oversell_allowance : 0;
    q->mention[at] = mention;
    q->units += quantity;
    q->amount += q->line[at].unit_price * (int64_t)quantity;
    return RESULT_OK;
}

static enum result add_lines(struct engine *e, struct exchange *x, struct reply *r)
{
    const struct command *c = x->command;
    const struct order_request *q = &x->q;
    struct line_sums wanted;
    enum result refusal = RESULT_OK;
    lines_sum(c->order_exchange.lines, c->order_exchange.lines_count, &wanted);
    for (uint32_t i = 0; refusal == RESULT_OK && i < wanted.count; i++) {
        struct str id = wanted.line[i].sku;
        refusal = add_line(e, x, sku_find(e, id, hash_str(&e->secret, id)), &wanted.line[i],
                           wanted.mention[i], r);
    }
    for (uint32_t i = 0; wanted.count == 0 && i < q->held_count; i++) {
        if (q->held[i].quantity > 0) {
            const struct command_line same = {.quantity = q->held[i].quantity};
            CHECK(add_line(e, x, q->held[i].sku, &same, 0, r) == RESULT_OK);
        }
    }
    return refusal;
}

static bool has_same_units(const struct order_request *q)
{
    bool same = q->units == q->held_units;
    for (uint32_t i = 0; same && i < q->count; i++) {
        const struct order_line *held = order_request_held(q, q->line[i].sku);
        same = held != NULL && held->quantity == q->line[i].quantity;
    }
    return same;
}

static void divide_shipped(const struct engine *e, struct exchange *x)
{
    const struct order_request *q = &x->q;
    uint32_t shipped[ORDER_LINES_MAX];
    if (!order_get_shipped(e, x->old, shipped)) {
        return;
    }
    for (uint32_t i = 0; i < q->held_count; i++) {
        uint32_t at = 0;
        while (at < q->count && q->line[at].sku != q->held[i].sku) {
            at++;
        }
        uint32_t held = q->held[i].quantity;
        uint32_t kept = at < q->count ? MIN(q->line[at].quantity, held) : 0;
        x->returned_shipped[i] =
            shipped_among(held - kept, held, shipped[i], x->command->order_exchange.shipped_first);
        x->returns_shipped = x->returns_shipped || x->returned_shipped[i] > 0;
        if (kept > 0) {
            x->kept_shipped[at] = shipped[i] - x->returned_shipped[i];
        }
    }
}

/* A buyer gives back only unshipped units, and always restocks them. */
static enum result check_meaning(const struct engine *e, const struct exchange *x, struct reply *r)
{
    if (x->by_buyer || !x->paid) {
        return RESULT_OK;
    }
    struct plan p;
    plan_nothing(e, x->old, &p);
    for (uint32_t i = 0; i < p.count; i++) {
        p.units[i] = p.left[i].quantity;
        p.shipped[i] = x->returned_shipped[i];
        for (uint32_t k = 0; k < x->q.count; k++) {
            if (x->q.line[k].sku == p.left[i].sku) {
                p.units[i] -= MIN(x->q.line[k].quantity, p.units[i]);
            }
        }
    }
    bool leaves_fewer = x->handed_over && x->q.units < x->q.held_units;
    return ambiguity_check_units(e, x->command, x->old, &p, leaves_fewer, r);
}

/* Without restocking, only the units of SKUs that both orders have serve the new one. A kit that is gone has taken its parts. */
static void set_gone_aside(const struct engine *e, struct exchange *x)
{
    struct order_request *q = &x->q;
    for (struct order_line *held = q->held; held < q->held + q->held_count; held++) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < q->count; i++) {
            kept = q->line[i].sku == held->sku ? q->line[i].quantity : kept;
        }
        if (kept < held->quantity) {
            demand_hold_shipped(e, &x->gone,
                                (struct order_line){held->sku, held->quantity - kept, 0},
                                x->returned_shipped[held - q->held]);
            x->gone_units[held - q->held] = held->quantity - kept;
            held->quantity = kept;
        }
    }
}

/* Describes the new order. */
static enum result make_request(struct engine *e, struct exchange *x, struct reply *r)
{
    struct order_request *q = &x->q;
    struct str user = x->command->order_exchange.user;
    order_request_begin_instead(e, x->old, q);
    q->rest_of = x->old;
    q->keeps_deadline = true;
    x->repeats_cart = sale_is_catalogue(e, q->sale) && hold_is_repeating(e, x->command);
    if (q->held_units == 0) {
        return refuse_exchange(e, x->old, EXCHANGE_NO_UNITS, r);
    }
    for (uint32_t i = 0; i < q->held_count; i++) {
        x->held_price += q->held[i].unit_price * (int64_t)q->held[i].quantity;
    }
    enum result refusal = add_lines(e, x, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    e->about.sku = q->line[0].sku;
    x->handed_over = user.len > 0 && !str_equal(user, user_id(e, user_at(e, q->user)));
    if (!x->handed_over && has_same_units(q)) {
        return refuse_exchange(e, x->old, EXCHANGE_NO_CHANGE, r);
    }
    divide_shipped(e, x);
    if (x->by_buyer && x->returns_shipped) { /* They would go on sale before they are back. */
        r->detail = EXCHANGE_ORDER_CLOSED;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if ((refusal = check_meaning(e, x, r)) != RESULT_OK) {
        return refusal;
    }
    exchange_compare_prices(e, x);
    if (x->paid && !x->command->order_exchange.restock) {
        set_gone_aside(e, x);
    }
    if (!x->handed_over) {
        return RESULT_OK;
    }
    x->user_hash = hash_str(&e->secret, user);
    q->recipient = user;
    q->user = user_find(e, user, x->user_hash);
    q->member = q->user != 0 ? member_find(e, q->sale, q->user) : 0;
    q->held_orders = q->held_units = 0; /* they count for the other user */
    for (int i = 0; x->paid && i < ORDER_TEXT_COUNT; i++) {
        q->texts[i] = (struct str){"", 0}; /* they are personal data of the other user */
    }
    return RESULT_OK;
}

static enum way find_way(const struct engine *e, const struct exchange *x)
{
    bool adds_units = x->q.units > x->q.held_units;
    if (!x->by_buyer && hold_is_repeating(e, x->command)) {
        return x->command->is_booked ? WAY_BOOKED_EXCHANGE : WAY_REPEATED_EXCHANGE;
    }
    if (x->handed_over) {
        return WAY_HAND_OVER;
    }
    if (x->by_buyer) {
        return adds_units ? WAY_BUYER_ADDS : WAY_BUYER_SWAPS;
    }
    return adds_units ? WAY_STAFF_ADD : WAY_STAFF_SWAP;
}

static enum result check_units(struct engine *e, struct exchange *x, struct reply *r)
{
    struct order_request *q = &x->q;
    /* Free units come with no payment and no confirmation by the shop, so only an open sale that needs neither gives them. */
    if (x->by_buyer && x->adds_gifts && rule_in_force(e, RULE_EXCHANGE_ADDS_NO_GIFTS) &&
        (!gate_is_open(e, q) || sale_settings_at(e, q->sale)->free_orders_wait != 0)) {
        r->detail = EXCHANGE_ADDS_GIFTS;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    q->way = find_way(e, x);
    enum result result = gate_check(e, q, r);
    if (result == RESULT_ARCHIVED) {
        r->order = x->command->order_exchange.order;
    }
    return result;
}

/* Units that both orders have stay sold, so nobody else can take them in between. */
static void move_units(struct engine *e, const struct exchange *x)
{
    const struct command *c = x->command;
    struct stock_entry entry = {.kind = STOCK_REFUND,
                                .by = stock_changed_by(c, c->order_exchange.by),
                                .reason = REASON,
                                .order = order_at(e, x->old)->id};
    struct demand d;
    order_request_demand(e, &x->q, &d);
    int64_t removable[ARRAY_COUNT(x->gone.item)];
    for (uint32_t i = 0; i < x->gone.count; i++) {
        removable[i] = shelf_count_removable(e, x->gone.item[i].sku, false);
    }
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, x->old, shipped);
    order_lower_shipped(e, x->old, shipped, SHIPMENT_EXCHANGE, c);
    if (x->gone.count > 0) {
        order_date_write_off(e, x->old, false);
        order_note_write_off(e, x->old, x->gone_units, false);
    }
    for (const struct demand_item *i = d.item; i < d.item + d.count; i++) {
        if (i->wanted > 0 || i->held > 0) {
            shelf_note_move(e, i->sku);
        }
        if (i->wanted > i->held) {
            if (x->q.way == WAY_BOOKED_EXCHANGE) {
                stock_note_missing(e, i->sku, i->wanted - i->held);
            }
            stock_sell(e, x->q.sale, i->sku, i->wanted - i->held);
        } else if (i->wanted < i->held) {
            leftover_note_restock(e, x->q.sale, i->sku);
            stock_restock(e, x->q.sale, i->sku, i->held - i->wanted);
        }
    }
    for (uint32_t i = 0; i < x->gone.count; i++) {
        order_consume_units(e, &x->gone.item[i], removable[i], entry, c);
    }
}

/* The old order gives back its units, and stops counting against its user's limits. */
static void empty_old_order(struct engine *e, const struct exchange *x, uint64_t new_id)
{
    struct plan p;
    plan_rest(e, x->old, &p);
    p.amount = 0;
    order_uncount(e, x->old);
    order_add_refunded(e, x->old, 0, p.units);
    order_set_links(e, x->old, 0, new_id);
    order_set_status(e, x->old, ORDER_PAID);
    event_add_order(e, EVENT_ORDER_EXCHANGED, x->old)->restocked =
        x->command->order_exchange.restock ? 1 : 0;
    event_set_by(e, x->command);
    event_describe_refund(e, x->old, &p, true);
    if (x->handed_over) {
        eligibility_order_ended(e, order_at(e, x->old)->member);
    }
    if (x->money != x->old) {
        order_set_links(e, x->money, 0, new_id);
        order_tell_update(e, x->money, x->command);
    }
}

/* The credit pays for the new order, whose amount is therefore zero. Returns its slot. */
static uint32_t add_paid_order(struct engine *e, struct exchange *x, int64_t credit)
{
    struct order_request *q = &x->q;
    const struct extras extras = {credit < q->amount ? 2 : 1,
                                  {{STR_LITERAL(EXTRA_LABEL_EXCHANGE), -credit},
                                   {STR_LITERAL(EXTRA_LABEL_WAIVED), credit - q->amount}}};
    q->extras = &extras;
    uint32_t slot = order_request_store(e, q);
    q->extras = NULL;
    order_total_edit(e, slot)->paid_with = order_at(e, x->money)->id;
    struct order *o = order_edit(e, slot);
    o->status = ORDER_PAID;
    o->pay_by_ms = e->root->time_ms;
    o->due_ms = sale_retention_end(e, q->sale, o->changed_ms);
    due_heap_put(&e->retiring, slot, o->due_ms);
    sale_edit(e, q->sale)->orders_paid++;
    event_add_order(e, EVENT_ORDER_EXCHANGE_PLACED, slot);
    event_set_by(e, x->command);
    order_raise_shipped(e, slot, x->kept_shipped, SHIPMENT_EXCHANGE, x->command);
    return slot;
}

static void exchange_paid(struct engine *e, struct exchange *x, struct reply *r)
{
    int64_t credit = order_credit_for(e, x->old, x->held_price);
    /* What was waived earlier stays with its units, and does not pay for those that stay. */
    int64_t needed = x->keeps_units ? order_credit_for(e, x->old, x->q.amount) : x->q.amount;
    int64_t surplus = credit > needed ? credit - needed : 0;
    move_units(e, x);
    empty_old_order(e, x, order_request_id(e, x->q.user));
    const struct order *o = order_at(e, add_paid_order(e, x, credit - surplus));
    order_reply(o, r);
    r->created_ms = o->created_ms;
    r->pay_by_ms = o->pay_by_ms;
    r->token = order_at(e, x->money)->id;
    int64_t difference = x->even ? 0 : order_paid_for(e, x->money, surplus);
    int64_t refund = difference - x->refunded;
    r->refunded_amount =
        order_refund_money(e, x->money, refund > 0 ? refund : 0, x->command->scope, REASON);
    unit_worth_report_deduction(e, difference - r->refunded_amount, order_money_held(e, x->money),
                                r);
}

enum result order_exchange(struct engine *e, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID;
    }
    struct exchange x = {.command = c, .by_buyer = command_is_of_user(c)};
    enum result refusal;
    if ((refusal = find_orders(e, &x, r)) != RESULT_OK ||
        (refusal = check_outdated(e, &x, r)) != RESULT_OK ||
        (refusal = make_request(e, &x, r)) != RESULT_OK ||
        (refusal = check_units(e, &x, r)) != RESULT_OK ||
        (refusal = exchange_check_price(e, &x, r)) != RESULT_OK ||
        (refusal = order_request_check_room(e, &x.q, r)) != RESULT_OK) {
        return refusal;
    }
    /* One event of each of the three orders, one of a refund, and the entries of the ledger. */
    uint32_t shipments = order_has_shipped(e, x.old) ? 2 : 0; /* of the old and the new order */
    if (x.paid && !event_room_for(e, 4 + shipments + x.gone.count)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    e->waived = x.waived;
    if (x.q.member == 0) {
        x.q.member = member_add(e, x.q.sale, &x.q.user, c->order_exchange.user, x.user_hash);
    }
    if (x.paid) {
        exchange_paid(e, &x, r);
    } else {
        order_place_instead(e, c, &x.q, r);
    }
    return RESULT_OK;
}
