/* Refunds: the whole order, some of its units, or an amount of money.
 *
 * Happy path: find the order → work out what goes back (plan), never more than is left → must
 * succeed: units leave `sold`, the member's units shrink, what was refunded is added up beside the
 * order, one event.
 *
 * The order's own record stays what was ordered: repeated requests are answered from it. It stays
 * `paid` as long as something is left of it, and becomes `refunded` when its last unit or, with an
 * amount, its last money goes back. An order that is to be refunded as a whole (`refund_due`) can
 * have given back a part at the payment platform: what is due then is the rest.
 *
 * Money can come again, too (order_regain): a refund failed at the payment platform, or a dispute was won. Its event
 * is that of a partial refund of less than nothing, so sums over refunds stay right. */
#include "engine/orders/order_refund.h"

#include "engine/event_queue.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/returnable.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/stock.h"
#include "engine/sales/stock_change.h"

/* What goes back now. */
struct plan {
    uint32_t count;
    struct order_line left[ORDER_LINES_MAX]; /* of the order, before */
    uint32_t units[ORDER_LINES_MAX];
    int64_t amount, amount_left;
    bool first; /* nothing went back before */
    bool whole; /* nothing is left afterwards */
};

static int64_t refunded_before(const struct engine *e, uint32_t slot)
{
    return format_in_force(e, 2) ? order_more_at(e, slot)->refunded_amount : 0;
}

static uint32_t units_of(const struct order_line *lines, uint32_t count)
{
    uint32_t units = 0;
    for (uint32_t i = 0; i < count; i++) {
        units += lines[i].quantity;
    }
    return units;
}

/* The units that the command names, and their price as far as it has not gone back already. */
static enum result plan_lines(struct engine *e, const struct command *c, struct plan *p,
                              struct reply *r)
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
    for (uint32_t i = 0; i < p->count; i++) {
        p->amount += p->left[i].unit_price * (int64_t)p->units[i];
        p->whole = p->whole && p->units[i] == p->left[i].quantity;
    }
    /* With the last unit all money: also that of units whose refund had failed. */
    p->amount = p->whole || p->amount > p->amount_left ? p->amount_left : p->amount;
    return RESULT_OK;
}

static void plan_nothing(struct engine *e, uint32_t slot, struct plan *p)
{
    const struct order *o = order_at(e, slot);
    memset(p, 0, sizeof *p);
    p->count = order_lines_left(e, slot, p->left);
    p->amount_left = o->amount - refunded_before(e, slot);
    p->first = p->amount_left == o->amount && units_of(p->left, p->count) == order_units(e, o);
}

static void plan_rest(struct engine *e, uint32_t slot, struct plan *p)
{
    plan_nothing(e, slot, p);
    p->whole = true;
    p->amount = p->amount_left;
    for (uint32_t i = 0; i < p->count; i++) {
        p->units[i] = p->left[i].quantity;
    }
}

static enum result make_plan(struct engine *e, const struct command *c, uint32_t slot,
                             struct plan *p, struct reply *r)
{
    const struct order *o = order_at(e, slot);
    plan_nothing(e, slot, p);
    if (c->order_refund.lines_count > 0) {
        return plan_lines(e, c, p, r);
    }
    if (c->order_refund.amount > p->amount_left) {
        r->amount = p->amount_left;
        memcpy(r->currency, o->currency, sizeof r->currency);
        return RESULT_REFUND_TOO_LARGE;
    }
    if (c->order_refund.amount == 0 || c->order_refund.amount == p->amount_left) {
        plan_rest(e, slot, p);
    } else {
        p->amount = c->order_refund.amount;
    }
    return RESULT_OK;
}

/* The ledger is told of units that do not come back: one entry for each SKU. */
static uint32_t count_entries(const struct engine *e, const struct plan *p, bool gone)
{
    uint32_t count = 0;
    for (uint32_t i = 0; gone && format_in_force(e, 2) && i < p->count; i++) {
        count += p->units[i] > 0 ? 1 : 0;
    }
    return count;
}

/* The units leave the SKU's sold ones. */
static void move_units(struct engine *e, const struct command *c, const struct plan *p)
{
    for (uint32_t i = 0; i < p->count; i++) {
        uint32_t sku = p->left[i].sku;
        if (p->units[i] > 0 && c->order_refund.restock) {
            stock_restock(e, sku, p->units[i]);
        } else if (p->units[i] > 0) {
            int64_t gone = stock_consume(e, sku, p->units[i]);
            if (gone > 0 && format_in_force(e, 2)) {
                stock_add_entry(e, sku,
                                &(struct stock_entry){.kind = STOCK_REFUND,
                                                      .change = -gone,
                                                      .by = stock_changed_by(c, c->order_refund.by),
                                                      .reason = c->order_refund.reason,
                                                      .order = c->order_refund.order});
            }
        }
    }
}

static void add_refunded(struct engine *e, uint32_t slot, const struct plan *p)
{
    struct member *m = member_edit(e, order_at(e, slot)->member);
    for (uint32_t i = 0; i < p->count; i++) {
        m->units -= p->units[i];
    }
    order_add_refunded(e, slot, p->amount, p->units);
}

/* What the event that was just added refunds. paid: the order was, and held its units. */
static void describe(struct engine *e, uint32_t slot, const struct plan *p, bool paid)
{
    const struct order *o = order_at(e, slot);
    struct event_refund *v = event_refund_edit(e, event_newest(e));
    struct order_line ordered[ORDER_LINES_MAX];
    order_lines(e, o, ordered);
    v->amount = p->amount;
    v->total_amount = o->amount - p->amount_left + p->amount;
    v->lines_count = p->count;
    for (uint32_t i = 0; i < p->count; i++) {
        v->line[i].quantity = paid ? p->units[i] : 0;
        v->line[i].total_quantity = ordered[i].quantity - p->left[i].quantity + p->units[i];
    }
}

static void refund(struct engine *e, uint32_t slot, const struct plan *p, const struct command *c)
{
    enum order_status before = (enum order_status)order_at(e, slot)->status;
    bool paid = before == ORDER_PAID;
    if (paid) {
        move_units(e, c, p);
    }
    if (paid && p->whole) {
        order_uncount(e, slot);
        eligibility_order_ended(e, order_at(e, slot)->member);
    } else if (!p->whole) {
        add_refunded(e, slot, p);
    }
    order_set_status(e, slot, p->whole ? ORDER_REFUNDED : before);
    struct event *v =
        event_add_order(e, p->whole ? EVENT_ORDER_REFUNDED : EVENT_ORDER_PARTIALLY_REFUNDED, slot);
    v->restocked = paid && c->order_refund.restock ? 1 : 0;
    v->text = text_put(e, c->order_refund.reason);
    event_set_by(e, c);
    if (!p->whole || !p->first || (!paid && format_in_force(e, 2))) {
        describe(e, slot, p, paid);
    }
}

void order_refund_late(struct engine *e, uint32_t slot, const struct command *c)
{
    struct plan p;
    plan_rest(e, slot, &p);
    order_set_status(e, slot, ORDER_REFUNDED);
    event_add_order(e, EVENT_ORDER_REFUNDED, slot);
    event_set_by(e, c);
    describe(e, slot, &p, false);
}

void order_refund_late_part(struct engine *e, uint32_t slot, const struct command *c)
{
    struct plan p;
    plan_nothing(e, slot, &p);
    p.amount = c->order_refund.amount;
    refund(e, slot, &p, c);
}

void order_regain(struct engine *e, uint32_t slot, int64_t amount, struct str reason, bool late)
{
    const struct order *o = order_at(e, slot);
    const struct command c = {.kind = COMMAND_ORDER_REFUND, .scope = STR_LITERAL("k:platform")};
    struct plan p;
    bool was_whole = o->status == ORDER_REFUNDED;
    if (was_whole) { /* what it gave back until its last refund is all that was kept */
        plan_rest(e, slot, &p);
        if (late) {
            memset(p.units, 0, sizeof p.units); /* it held none when it was refunded */
        }
        order_add_refunded(e, slot, p.amount, p.units);
        member_edit(e, o->member)->orders += late ? 0 : 1;
    }
    plan_nothing(e, slot, &p);
    CHECK(amount > 0 && amount <= o->amount - p.amount_left);
    p.amount = -amount;
    order_more_edit(e, slot)->refunded_amount -= amount;
    order_set_status(e, slot,
                     !was_whole ? (enum order_status)o->status
                     : late     ? ORDER_REFUND_DUE
                                : ORDER_PAID);
    event_add_order(e, EVENT_ORDER_PARTIALLY_REFUNDED, slot)->text = text_put(e, reason);
    event_set_by(e, &c);
    describe(e, slot, &p, false);
}

void order_refund_rest(struct engine *e, uint32_t slot, struct str scope, struct str reason)
{
    struct plan p;
    uint32_t returnable = payment_to_return(e, slot);
    const struct command c = {
        .kind = COMMAND_ORDER_REFUND,
        .scope = scope,
        .order_refund = {.order = order_at(e, slot)->id, .restock = true, .reason = reason}};
    plan_rest(e, slot, &p);
    refund(e, slot, &p, &c);
    payment_refunded(e, returnable, stock_changed_by(&c, (struct str){"", 0}));
}

bool order_is_gift(const struct engine *e, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    const struct order_payment *p = order_payment_at(e, slot);
    if (!format_in_force(e, 3) || o->status != ORDER_PAID || (o->marks & ORDER_WAS_FREE) == 0 ||
        (p->key.low | p->key.high) != 0) {
        return false;
    }
    struct order_line left[ORDER_LINES_MAX];
    return units_of(left, order_lines_left(e, slot, left)) == order_units(e, o);
}

void order_give_back(struct engine *e, uint32_t slot, const struct command *c)
{
    struct order_line left[ORDER_LINES_MAX];
    for (uint32_t i = 0, count = order_lines_left(e, slot, left); i < count; i++) {
        stock_restock(e, left[i].sku, left[i].quantity);
    }
    order_uncount(e, slot);
    eligibility_order_ended(e, order_at(e, slot)->member);
    order_set_status(e, slot, ORDER_CANCELLED);
    sale_edit(e, member_at(e, order_at(e, slot)->member)->sale)->orders_cancelled++;
    event_add_order(e, EVENT_ORDER_CANCELLED, slot);
    event_set_by(e, c);
}

enum result order_refund(struct engine *e, const struct command *c, struct reply *r)
{
    bool part = c->order_refund.lines_count > 0 || c->order_refund.amount > 0;
    if (part && c->key.len == 0) {
        return RESULT_INVALID; /* refunding a unit twice is not refunding it once */
    }
    uint32_t slot = order_settle(e, c->order_refund.order);
    if (slot == 0) {
        return refuse_order(e, c->order_refund.order, r);
    }
    const struct order *o = order_at(e, slot);
    bool paid = o->status == ORDER_PAID;
    if (!paid && (o->status != ORDER_REFUND_DUE || part)) {
        order_reply(o, r);
        r->token = order_replaced_by(e, slot);
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    struct plan p;
    enum result refusal = make_plan(e, c, slot, &p, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    uint32_t returnable = payment_to_return(e, slot);
    uint32_t events =
        (returnable != 0 ? 2u : 1u) + count_entries(e, &p, paid && !c->order_refund.restock);
    if (!event_room_for(e, events)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    refund(e, slot, &p, c);
    payment_refunded(e, returnable, stock_changed_by(c, (struct str){"", 0}));
    order_reply(o, r);
    r->amount = p.amount;
    r->refunded_amount = format_in_force(e, 2) ? o->amount - p.amount_left + p.amount : 0;
    return RESULT_OK;
}
