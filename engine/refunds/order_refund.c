/* Refunds: the whole order, some of its units, or an amount of money.
 *
 * Happy path: find the order → work out what goes back (refund_plan.c), never more than is left → must
 * succeed: units leave `sold`, the member's units shrink, what was refunded is added up beside the
 * order, one event.
 *
 * The order's own record stays what was ordered: repeated requests are answered from it. It stays
 * `paid` as long as something is left of it, and becomes `refunded` when its last unit or, with an
 * amount, its last money goes back; if a refund states both, when neither is left. An order that is to be refunded as a whole (`refund_due`) can
 * have given back a part at the payment platform: what is due then is the rest.
 *
 * Money can come again, too (order_regain): a refund failed at the payment platform, or a dispute was won. Its event
 * is that of a partial refund of less than nothing, so sums over refunds stay right. Since format 5 the units that left the
 * stock with the last refund count as sold again then.
 *
 * Shipped units stop counting as shipped first, in an event of its own (shelf/order_shipped.h). They were not on the shelf, so
 * writing them off makes up for no missing unit. Nor does a refund that a restore has booked in advance (command.is_booked).
 *
 * Restocked units are not restored, because they may have been sold since. Before format 6, a
 * won dispute also restores units whose chargeback only offset missing ones, and these must be
 * written off again. */
#include "engine/refunds/order_refund.h"

#include "engine/event_queue.h"
#include "engine/orders/demand.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/returnable.h"
#include "engine/recovery/hold.h"
#include "engine/refunds/ambiguity.h"
#include "engine/refunds/goodwill.h"
#include "engine/refunds/order_restock.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/leftover.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"
#include "engine/shelf/order_shipped.h"
#include "engine/shelf/shelf.h"
#include "engine/shelf/shortfall.h"
#include "engine/shelf/to_restock.h"
#include "engine/state/derived.h"

void order_consume_units(struct engine *e, const struct demand_item *item, int64_t removable,
                         struct stock_entry entry, const struct command *c)
{
    int64_t present = c->is_booked ? item->held : item->shipped; /* These cancel no missing unit. */
    if (present > 0) {
        stock_restore(e, item->sku, -present);
    }
    entry.change = -present - stock_consume(e, item->sku, item->held - present, removable);
    if (entry.change != 0 && rule_in_force(e, RULE_STOCK_HAS_LEDGER)) {
        stock_add_entry(e, item->sku, &entry);
    }
}

static uint32_t count_entries(const struct engine *e, const struct plan *p, bool gone)
{
    struct demand d;
    plan_demand(e, p, &d);
    return gone && rule_in_force(e, RULE_STOCK_HAS_LEDGER) ? d.count : 0;
}

/* Call it before the units are consumed. */
static void keep_unshipped(struct engine *e, const struct demand_item *item, int64_t removable,
                           const struct command *c)
{
    int64_t unshipped = item->held - item->shipped;
    int64_t absent = c->is_booked ? 0 : stock_count_absent(e, item->sku, unshipped, removable);
    to_restock_add(e, item->sku, unshipped - absent);
}

/* The units leave the SKU's sold ones. */
static void move_units(struct engine *e, uint32_t slot, const struct command *c,
                       const struct plan *p)
{
    struct stock_entry entry = {.kind = STOCK_REFUND,
                                .by = stock_changed_by(c, c->order_refund.by),
                                .reason = c->order_refund.reason,
                                .order = order_at(e, slot)->id};
    struct demand d;
    plan_demand(e, p, &d);
    order_lower_shipped(e, slot, p->shipped, SHIPMENT_REFUND, c);
    if (!c->order_refund.restock && d.count > 0) {
        order_date_write_off(e, slot, p->whole);
    }
    if (!c->order_refund.restock && !p->were_gone && !p->are_absent && d.count > 0) {
        order_note_write_off(e, slot, p->units, p->whole);
    }
    for (uint32_t i = 0; i < d.count; i++) {
        if (p->were_gone) {
            entry.change = -d.item[i].held;
            stock_restore(e, d.item[i].sku, entry.change);
            stock_add_entry(e, d.item[i].sku, &entry);
        } else if (c->order_refund.restock) {
            leftover_note_restock(e, order_sale(e, slot), d.item[i].sku);
            stock_restock(e, order_sale(e, slot), d.item[i].sku, d.item[i].held);
        } else {
            /* The shipped units of the plan look unshipped by now. */
            int64_t removable =
                shelf_count_removable(e, d.item[i].sku, p->stays_on_hand) - d.item[i].shipped;
            if (p->stays_on_hand) {
                keep_unshipped(e, &d.item[i], removable, c);
            }
            order_consume_units(e, &d.item[i], removable, entry, c);
        }
    }
    if (p->whole && d.count > 0 && !c->order_refund.restock &&
        rule_in_force(e, RULE_WON_DISPUTE_RESTORES)) {
        order_edit(e, slot)->marks |= ORDER_UNITS_CONSUMED;
        order_set_shipped(e, slot, p->shipped);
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

void event_describe_refund(struct engine *e, uint32_t slot, const struct plan *p, bool paid)
{
    const struct order *o = order_at(e, slot);
    struct event_refund *v = event_refund_edit(e, event_newest(e));
    struct order_line ordered[ORDER_LINES_MAX];
    order_lines(e, o, ordered);
    v->amount = p->amount;
    v->total_amount = o->amount - p->amount_left + p->amount;
    v->lines_count = p->count;
    for (uint32_t i = 0; i < p->count; i++) {
        struct refunded_line *line = event_edit_refunded_line(e, i);
        line->quantity = paid ? (int32_t)p->units[i] : 0;
        line->total_quantity = ordered[i].quantity - p->left[i].quantity + p->units[i];
    }
}

void order_apply_refund(struct engine *e, uint32_t slot, const struct plan *p,
                        const struct command *c)
{
    enum order_status before = (enum order_status)order_at(e, slot)->status;
    bool paid = before == ORDER_PAID;
    if (paid) {
        move_units(e, slot, c, p);
    }
    if (paid && p->whole) {
        order_uncount(e, slot);
        eligibility_order_ended(e, order_at(e, slot)->member);
    } else if (!p->whole) {
        add_refunded(e, slot, p);
    }
    bool is_goodwill = c->order_refund.goodwill && p->amount > 0;
    if (is_goodwill) {
        order_add_goodwill(e, slot, p->amount,
                           order_at(e, slot)->amount - p->amount_left + p->amount);
    }
    order_set_status(e, slot, p->whole ? ORDER_REFUNDED : before);
    struct event *v =
        event_add_order(e, p->whole ? EVENT_ORDER_REFUNDED : EVENT_ORDER_PARTIALLY_REFUNDED, slot);
    v->restocked = paid && c->order_refund.restock ? 1 : 0;
    v->marks |= is_goodwill ? EVENT_GOODWILL : 0;
    v->text = text_put(e, c->order_refund.reason);
    event_set_by(e, c);
    if (!p->whole || !p->first || (!paid && rule_in_force(e, RULE_REFUNDS_ARE_SUMMED))) {
        event_describe_refund(e, slot, p, paid);
    }
}

void order_refund_late(struct engine *e, uint32_t slot, const struct command *c)
{
    struct plan p;
    plan_rest(e, slot, &p);
    order_set_status(e, slot, ORDER_REFUNDED);
    event_add_order(e, EVENT_ORDER_REFUNDED, slot);
    event_set_by(e, c);
    event_describe_refund(e, slot, &p, false);
}

void order_refund_late_part(struct engine *e, uint32_t slot, const struct command *c)
{
    struct plan p;
    plan_nothing(e, slot, &p);
    p.amount = c->order_refund.amount;
    order_apply_refund(e, slot, &p, c);
}

int64_t order_refund_money(struct engine *e, uint32_t slot, int64_t amount, struct str scope,
                           struct str reason)
{
    const struct command c = {
        .kind = COMMAND_ORDER_REFUND, .scope = scope, .order_refund = {.reason = reason}};
    struct plan p;
    plan_nothing(e, slot, &p);
    p.amount = amount < p.amount_left ? amount : p.amount_left;
    if (p.amount > 0) {
        order_apply_refund(e, slot, &p, &c);
    }
    return p.amount;
}

/* ---- money that comes again ---- */

/* The units that count as sold again when the money of this order comes back, unless a limit has no room for them.
 * assumes_shipped applies if it is unknown whether they had been shipped. */
static void plan_restored(const struct engine *e, uint32_t slot, bool assumes_shipped,
                          struct plan *p, struct demand *d)
{
    const struct order *o = order_at(e, slot);
    plan_rest(e, slot, p);
    if (assumes_shipped && order_shipped_is_unknown(e, slot)) {
        memcpy(p->shipped, p->units, sizeof p->shipped);
    }
    plan_demand(e, p, d);
    bool restores =
        (o->marks & ORDER_UNITS_CONSUMED) != 0 && member_can_count(e, o->member, plan_units(p));
    for (uint32_t i = 0; i < d->count; i++) {
        restores = restores && sku_at(e, d->item[i].sku)->received <= STOCK_MAX - d->item[i].held;
    }
    if (!restores) {
        memset(p->units, 0, sizeof p->units);
        memset(p->shipped, 0, sizeof p->shipped);
        d->count = 0;
    }
}

/* Unshipped units stayed on the shelf when they were written off. After a count they are in the stock already, if they exist, so
 * the order takes them from there. */
static void restore_units(struct engine *e, uint32_t slot, const struct demand_item *item,
                          const struct command *c)
{
    bool was_counted =
        shelf_was_counted_after(e, item->sku, order_shelf_at(e, slot)->written_off_event);
    int64_t counted = was_counted ? item->held - item->shipped : 0;
    stock_restore(e, item->sku, item->held);
    if (counted > 0) {
        stock_receive(e, item->sku, -counted);
    }
    if (item->held > counted) {
        stock_add_entry(e, item->sku,
                        &(struct stock_entry){STOCK_REFUND, item->held - counted,
                                              stock_changed_by(c, c->order_refund.by),
                                              c->order_refund.reason, order_at(e, slot)->id});
    }
}

void order_end_to_restock(struct engine *e, uint32_t slot, const struct plan *p)
{
    struct demand d;
    plan_demand(e, p, &d);
    for (const struct demand_item *item = d.item; item < d.item + d.count; item++) {
        if (!shelf_was_counted_after(e, item->sku, order_shelf_at(e, slot)->written_off_event)) {
            to_restock_remove(e, item->sku, item->held - item->shipped);
        }
    }
}

/* A refunded order counts again. restored: its units that do. */
static void reopen(struct engine *e, uint32_t slot, const struct command *c, bool late,
                   struct plan *restored)
{
    struct demand d;
    struct plan gone; /* what it gave back until its last refund is all that was kept */
    /* A won dispute must not send a parcel twice, and a restocking must not add a unit twice. */
    plan_restored(e, slot, !c->order_refund.restock || c->order_refund.shipped_first, restored, &d);
    plan_rest(e, slot, &gone);
    if (late || d.count > 0) { /* late: it held none when it was refunded */
        memset(gone.units, 0, sizeof gone.units);
    }
    order_add_refunded(e, slot, gone.amount, gone.units);
    struct member *m = member_edit(e, order_at(e, slot)->member);
    m->orders += late || order_was_exchanged(e, slot) ? 0 : 1;
    m->units += plan_units(restored);
    order_edit(e, slot)->marks &= (uint8_t)~ORDER_UNITS_CONSUMED;
    order_set_shipped(e, slot, (const uint32_t[ORDER_LINES_MAX]){0});
    for (uint32_t i = 0; i < d.count; i++) {
        restore_units(e, slot, &d.item[i], c);
    }
    if (!c->order_refund.restock) { /* A restock keeps only the units that it names. */
        order_end_to_restock(e, slot, restored);
    }
}

static void regain(struct engine *e, uint32_t slot, int64_t amount, const struct command *c,
                   bool late)
{
    const struct order *o = order_at(e, slot);
    struct plan p, restored = {.count = 0};
    bool was_whole = o->status == ORDER_REFUNDED;
    if (was_whole) {
        reopen(e, slot, c, late, &restored);
    }
    plan_nothing(e, slot, &p);
    CHECK(amount >= 0 && amount <= o->amount - p.amount_left);
    p.amount = -amount;
    order_more_edit(e, slot)->refunded_amount -= amount;
    order_lower_goodwill(e, slot, amount,
                         str_equal(c->order_refund.reason, STR_LITERAL("withdrawn")));
    order_set_status(e, slot,
                     !was_whole ? (enum order_status)o->status
                     : late     ? ORDER_REFUND_DUE
                                : ORDER_PAID);
    /* In this order: adding the event may free a text, and the slot of the new text is a part of the state. */
    struct event *v = event_add_order(e, EVENT_ORDER_PARTIALLY_REFUNDED, slot);
    v->text = text_put(e, c->order_refund.reason);
    event_set_by(e, c);
    event_describe_refund(e, slot, &p, false);
    for (uint32_t i = 0; i < restored.count; i++) {
        event_edit_refunded_line(e, i)->quantity = -(int32_t)restored.units[i];
    }
    order_raise_shipped(e, slot, restored.shipped, SHIPMENT_REFUND, c);
}

void order_regain(struct engine *e, uint32_t slot, int64_t amount, struct str reason, bool late)
{
    const struct command c = {.kind = COMMAND_ORDER_REFUND,
                              .scope = STR_LITERAL("k:platform"),
                              .order_refund = {.reason = reason, .by = STR_LITERAL("platform")}};
    regain(e, slot, amount, &c, late);
}

uint32_t order_count_restorable(const struct engine *e, uint32_t slot)
{
    struct plan p;
    struct demand d;
    plan_restored(e, slot, false, &p, &d);
    return d.count;
}

void order_reopen(struct engine *e, uint32_t slot, const struct command *c)
{
    regain(e, slot, 0, c, false);
}

/* holder: 0, or the other order whose units count as sold again. */
static enum result plan_regain(const struct engine *e, uint32_t slot, uint32_t *holder,
                               int64_t *events, struct reply *r)
{
    struct order_pair pair = {slot, slot};
    if (order_at(e, slot)->status == ORDER_REFUNDED &&
        order_pair_find(e, slot, &pair, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    struct plan restored;
    struct demand d;
    plan_restored(e, pair.units, true, &restored, &d);
    *holder = pair.units != slot && d.count > 0 ? pair.units : 0;
    *events = (*holder != 0 ? 2 : 1) + (int64_t)d.count + (plan_has_shipped(&restored) ? 1 : 0);
    return RESULT_OK;
}

enum result order_regain_events(const struct engine *e, uint32_t slot, int64_t *events,
                                struct reply *r)
{
    uint32_t holder;
    return plan_regain(e, slot, &holder, events, r);
}

enum result order_regain_paid(struct engine *e, uint32_t slot, int64_t amount, struct str reason,
                              struct reply *r)
{
    uint32_t holder;
    int64_t events;
    if (plan_regain(e, slot, &holder, &events, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (!event_room_for(e, events)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    order_regain(e, slot, amount, reason, false);
    if (holder != 0) {
        order_regain(e, holder, 0, reason, false);
    }
    return RESULT_OK;
}

/* ---- rehearsals, gifts and the command ---- */

void order_refund_rest(struct engine *e, uint32_t slot, struct str scope, struct str reason)
{
    struct plan p;
    uint32_t returnable = payment_to_return(e, slot);
    const struct command c = {
        .kind = COMMAND_ORDER_REFUND,
        .scope = scope,
        .order_refund = {.order = order_at(e, slot)->id, .restock = true, .reason = reason}};
    plan_rest(e, slot, &p);
    order_apply_refund(e, slot, &p, &c);
    payment_refunded(e, returnable, stock_changed_by(&c, (struct str){"", 0}));
}

bool order_is_gift(const struct engine *e, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    const struct order_payment *p = order_payment_at(e, slot);
    if (!rule_in_force(e, RULE_GIFTS_ACT_AS_UNPAID) || o->status != ORDER_PAID ||
        (o->marks & ORDER_WAS_FREE) == 0 || (p->key.low | p->key.high) != 0) {
        return false;
    }
    struct order_line left[ORDER_LINES_MAX];
    return lines_units(left, order_lines_left(e, slot, left)) == order_units(e, o);
}

void order_give_back(struct engine *e, uint32_t slot, const struct command *c)
{
    CHECK(!order_may_be_outdated(e, slot)); /* A recalled order is never a gift. */
    struct order_line left[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, slot, shipped);
    order_lower_shipped(e, slot, shipped, SHIPMENT_REFUND, c);
    for (uint32_t i = 0, count = order_lines_left(e, slot, left); i < count; i++) {
        stock_restock(e, order_sale(e, slot), left[i].sku, left[i].quantity);
    }
    order_uncount(e, slot);
    eligibility_order_ended(e, order_at(e, slot)->member);
    order_set_status(e, slot, ORDER_CANCELLED);
    sale_edit(e, member_at(e, order_at(e, slot)->member)->sale)->orders_cancelled++;
    event_add_order(e, EVENT_ORDER_CANCELLED, slot);
    event_set_by(e, c);
}

/* After an exchange, either order refunds the money of one and the units of the other. */
static enum result find_pair(const struct engine *e, uint32_t slot, struct order_pair *pair,
                             struct reply *r)
{
    enum result refusal = order_pair_find(e, slot, pair, r);
    if (order_at(e, pair->money)->status != ORDER_PAID ||
        order_at(e, pair->units)->status != ORDER_PAID) {
        *pair = (struct order_pair){slot, slot};
    }
    return refusal;
}

/* Whether a refund of everything asks to restock the units of an exchange whose new order is lost, pruned or forgotten. */
static bool restocks_unknown_units(const struct engine *e, const struct command *c, uint32_t slot,
                                   const struct plan *p)
{
    return rule_in_force(e, RULE_LOST_EXCHANGE_IS_REFUSED) && c->order_refund.restock && p->whole &&
           order_was_exchanged(e, slot) && order_find(e, order_replaced_by(e, slot)) == 0 &&
           !hold_is_repeating(e, c);
}

static void refund_pair(struct engine *e, struct order_pair pair, const struct plan *p,
                        const struct command *c)
{
    struct plan part;
    if (p->whole || p->amount > 0) {
        plan_part(e, p, pair, pair.money, &part);
        order_apply_refund(e, pair.money, &part, c);
    }
    if (p->whole || plan_units(p) > 0) {
        plan_part(e, p, pair, pair.units, &part);
        order_apply_refund(e, pair.units, &part, c);
    }
}

/* The units that the last refund writes off can come back, by a restock or with the money. Missing ones and backorders must
 * not, so since format 6 they leave the order in a step before it. This moves them from *p to *missing. */
static void split_off_missing(const struct engine *e, uint32_t holder, struct plan *p,
                              struct plan *missing)
{
    plan_nothing(e, holder, missing);
    missing->stays_on_hand = p->stays_on_hand; /* the other parts of their kits */
    missing->are_absent = true;
    if (!p->whole || !rule_in_force(e, RULE_WRITE_OFFS_CAN_RESTOCK)) {
        return;
    }
    uint32_t unshipped[ORDER_LINES_MAX];
    for (uint32_t i = 0; i < p->count; i++) {
        unshipped[i] = p->units[i] - p->shipped[i];
    }
    order_units_missing(e, p->left, unshipped, p->count, p->stays_on_hand, missing->units);
    for (uint32_t i = 0; i < p->count; i++) {
        p->units[i] -= missing->units[i];
        p->left[i].quantity -= missing->units[i];
        p->first = p->first && missing->units[i] == 0;
    }
}

static enum result refund(struct engine *e, const struct command *c, bool by_platform,
                          struct reply *r)
{
    bool part = c->order_refund.lines_count > 0 || c->order_refund.amount > 0;
    if (part && c->key.len == 0) {
        return RESULT_INVALID; /* refunding a unit twice is not refunding it once */
    }
    uint32_t slot = order_settle(e, c->order_refund.order);
    if (slot == 0) {
        return refuse_order(e, c->order_refund.order, r);
    }
    if (order_restock_is_meant(e, c, slot)) {
        return order_restock(e, c, slot, r);
    }
    const struct order *o = order_at(e, slot);
    bool paid = o->status == ORDER_PAID;
    bool has_nothing = order_was_exchanged(e, slot) && order_paid_with(e, slot) != 0;
    if (has_nothing || (!paid && (o->status != ORDER_REFUND_DUE || part))) {
        order_reply(o, r);
        r->token = order_replaced_by(e, slot);
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    struct order_pair pair;
    struct plan p;
    enum result refusal;
    if ((refusal = find_pair(e, slot, &pair, r)) != RESULT_OK ||
        (refusal = plan_refund(e, c, pair, &p, r)) != RESULT_OK) {
        return refusal;
    }
    if (paid && plan_units(&p) > 0 && order_needs_confirmation(e, pair.units, c)) {
        order_reply(order_at(e, slot), r);
        return RESULT_ORDER_OUTDATED;
    }
    if ((refusal = ambiguity_check_repetition(e, c, pair, r)) != RESULT_OK ||
        (refusal = ambiguity_check_units(e, c, pair.units, &p, false, r)) != RESULT_OK ||
        (refusal = plan_check_amount(e, &p, pair, r)) != RESULT_OK) {
        return refusal;
    }
    if (restocks_unknown_units(e, c, slot, &p)) {
        order_reply(o, r);
        r->token = order_replaced_by(e, slot);
        r->detail = SUBJECT_LOST_ORDER;
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    uint32_t returnable = payment_to_return(e, slot);
    bool writes_off = paid && !c->order_refund.restock;
    p.stays_on_hand = by_platform;
    struct plan missing = {.count = 0};
    if (writes_off && !c->is_booked) {
        split_off_missing(e, pair.units, &p, &missing);
    }
    uint32_t events =
        (returnable != 0 || pair.money != pair.units ? 2u : 1u) + count_entries(e, &p, writes_off);
    events += plan_units(&missing) > 0 ? 1 + count_entries(e, &missing, true) : 0;
    events += plan_has_shipped(&p) ? 1 : 0;
    if (!event_room_for(e, events)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    if (plan_units(&missing) > 0) {
        order_apply_refund(e, pair.units, &missing, c);
    }
    if (pair.money == pair.units) {
        order_apply_refund(e, slot, &p, c);
    } else {
        refund_pair(e, pair, &p, c);
    }
    payment_refunded(e, returnable, stock_changed_by(c, (struct str){"", 0}));
    order_reply(o, r);
    r->amount = p.amount;
    unit_worth_report_deduction(e, p.paid - p.amount, p.amount_left - p.amount, r);
    r->refunded_amount = rule_in_force(e, RULE_REFUNDS_ARE_SUMMED)
                             ? order_at(e, pair.money)->amount - p.amount_left + p.amount
                             : 0;
    return RESULT_OK;
}

enum result order_refund(struct engine *e, const struct command *c, struct reply *r)
{
    return refund(e, c, false, r);
}

enum result order_refund_by_platform(struct engine *e, const struct command *c, struct reply *r)
{
    return refund(e, c, true, r);
}
