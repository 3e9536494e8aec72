/* Units that come back after their refund.
 *
 * The payment platform knows nothing about units, so its refund of all the money writes off those that the order still held
 * (ORDER_UNITS_CONSUMED). Staff restock them later with a refund of order lines and no money. That takes three steps whose events
 * every reader already knows, so all sums stay right and PostgreSQL can tell a recall what is still written off:
 *
 *     the units count as sold again ──▶ the named ones are restocked ──▶ the others are written off again
 *
 * Clearing a rehearsal restocks all of them, and also those of partial refunds and exchanges. Only orders of a rehearsal keep
 * count of the latter, at most WRITE_OFFS_MAX of them. They stay in memory for as long as their sale can be cleared, so a recall need not know the count. */
#include "engine/refunds/order_restock.h"

#include "engine/event_queue.h"
#include "engine/orders/demand.h"
#include "engine/orders/order.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_settle.h"
#include "engine/refunds/ambiguity.h"
#include "engine/refunds/order_refund.h"
#include "engine/sales/stock.h"
#include "engine/shelf/shelf.h"
#include "engine/shelf/shortfall.h"
#include "engine/shelf/to_restock.h"
#include "engine/state/derived.h"

bool order_restock_is_meant(const struct engine *e, const struct command *c, uint32_t slot)
{
    return c->order_refund.no_money && c->order_refund.restock &&
           order_at(e, slot)->status == ORDER_REFUNDED;
}

void order_date_write_off(struct engine *e, uint32_t slot, bool ends_order)
{
    bool is_rehearsed = (order_at(e, slot)->marks & ORDER_REHEARSED) != 0;
    /* An order of a rehearsal keeps the date of its first write-off, because all of them can come back. */
    bool keeps_date = order_details_at(e, slot)->write_off != 0;
    if (rule_in_force(e, RULE_SHELF_IS_KNOWN) && (ends_order || is_rehearsed) && !keeps_date) {
        order_shelf_edit(e, slot)->written_off_event = e->root->event_next;
    }
}

static bool is_counted(const struct engine *e, uint32_t slot, uint32_t sku)
{
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        if (!shelf_was_counted_after(e, sku_part(e, sku, i).sku,
                                     order_shelf_at(e, slot)->written_off_event)) {
            return false;
        }
    }
    return true;
}

/* Unshipped units that a count has seen are in the stock whether or not they are named, so they are not written off again. */
static void add_counted_units(const struct engine *e, uint32_t slot, struct plan *p)
{
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, slot, shipped);
    p->whole = true;
    for (uint32_t i = 0; i < p->count; i++) {
        if (is_counted(e, slot, p->left[i].sku)) {
            p->units[i] = p->shipped[i] + p->left[i].quantity - shipped[i];
        }
        p->whole = p->whole && p->units[i] == p->left[i].quantity;
    }
    p->whole = p->whole && p->amount == p->amount_left;
}

/* A count has seen only some parts of these kits. Those stay on hand when the kits are written off again. */
static void keep_counted_parts(struct engine *e, uint32_t slot, const struct plan *p)
{
    struct demand d;
    plan_demand(e, p, &d);
    for (const struct demand_item *item = d.item; item < d.item + d.count; item++) {
        if (shelf_was_counted_after(e, item->sku, order_shelf_at(e, slot)->written_off_event)) {
            to_restock_add(e, item->sku, item->held - item->shipped);
        }
    }
}

enum result order_restock(struct engine *e, const struct command *c, uint32_t slot, struct reply *r)
{
    struct order_pair pair;
    enum result refusal = order_pair_find(e, slot, &pair, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    const struct order_pair holder = {pair.units, pair.units};
    uint32_t entries = order_count_restorable(e, pair.units);
    if (entries == 0) {
        order_reply(order_at(e, slot), r);
        r->token = order_replaced_by(e, slot);
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    struct plan p;
    if ((refusal = plan_refund(e, c, holder, &p, r)) != RESULT_OK) {
        return refusal;
    }
    if (order_needs_confirmation(e, pair.units, c)) {
        order_reply(order_at(e, slot), r);
        return RESULT_ORDER_OUTDATED;
    }
    if ((refusal = ambiguity_check_units(e, c, pair.units, &p, false, r)) != RESULT_OK) {
        return refusal;
    }
    bool may_be_shipped = order_has_shipped(e, pair.units) || c->order_refund.shipped_first;
    int64_t steps = may_be_shipped ? 6 : 3; /* each can change `shipped`, too */
    if (!event_room_for(e, steps + 2 * (int64_t)entries)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    order_reopen(e, pair.units, c);
    refusal = plan_refund(e, c, holder, &p, r); /* now that no money is left */
    CHECK(refusal == RESULT_OK);
    add_counted_units(e, pair.units, &p);
    order_end_to_restock(e, pair.units, &p);
    order_apply_refund(e, pair.units, &p, c);
    if (!p.whole) {
        struct command write_off = *c;
        write_off.order_refund.restock = false;
        plan_rest(e, pair.units, &p);
        p.were_gone = true;
        keep_counted_parts(e, pair.units, &p);
        order_apply_refund(e, pair.units, &p, &write_off);
    }
    order_reply(order_at(e, slot), r);
    r->amount = 0;
    r->refunded_amount = order_at(e, pair.money)->amount;
    return RESULT_OK;
}

/* ---- rehearsals ---- */

static void demand_of_units(const struct engine *e, uint32_t slot, const uint32_t *units,
                            struct demand *out)
{
    struct order_line lines[ORDER_LINES_MAX];
    out->count = 0;
    for (uint32_t i = 0, count = order_lines(e, order_at(e, slot), lines); i < count; i++) {
        if (units[i] > 0) {
            demand_hold(e, out, (struct order_line){lines[i].sku, units[i], 0});
        }
    }
}

/* The order's record, which it takes if it has none. 0: all records are in use. */
static uint32_t take_write_off(struct engine *e, uint32_t slot)
{
    if (order_details_at(e, slot)->write_off != 0) {
        return order_details_at(e, slot)->write_off;
    }
    for (uint16_t i = 1; i <= WRITE_OFFS_MAX; i++) {
        uint64_t holder = write_off_at(e, i)->order;
        uint32_t holder_slot = holder != 0 ? order_find(e, holder) : 0;
        if (holder_slot == 0 || order_details_at(e, holder_slot)->write_off != i) {
            *write_off_edit(e, i) = (struct write_off){.order = order_at(e, slot)->id};
            edit_details(e, slot)->write_off = i;
            return i;
        }
    }
    return 0;
}

void order_note_write_off(struct engine *e, uint32_t slot, const uint32_t *units, bool ends_order)
{
    const struct order *o = order_at(e, slot);
    if ((o->marks & ORDER_REHEARSED) == 0 || !rule_in_force(e, RULE_WRITE_OFFS_CAN_RESTOCK)) {
        return;
    }
    if (ends_order) {
        edit_details(e, slot)->ended_unstocked = 1;
        return;
    }
    struct order_line lines[ORDER_LINES_MAX];
    uint32_t missing[ORDER_LINES_MAX];
    uint32_t count = order_lines(e, o, lines);
    order_units_missing(e, lines, units, count, false, missing);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t present = units[i] - missing[i];
        uint32_t record = present > 0 ? take_write_off(e, slot) : 0;
        if (record != 0) {
            write_off_edit(e, record)->units[i] += present;
        }
    }
}

static bool restock_counted(struct engine *e, uint32_t slot, const struct command *c)
{
    uint32_t record = order_details_at(e, slot)->write_off;
    if (record == 0) {
        return true;
    }
    struct demand d;
    demand_of_units(e, slot, write_off_at(e, record)->units, &d);
    if (!event_room_for(e, d.count)) {
        return false;
    }
    for (const struct demand_item *item = d.item; item < d.item + d.count; item++) {
        if (sku_at(e, item->sku)->received <= STOCK_MAX - item->held &&
            !is_counted(e, slot, item->sku)) {
            stock_receive(e, item->sku, item->held);
            stock_add_entry(e, item->sku,
                            &(struct stock_entry){.kind = STOCK_REFUND,
                                                  .change = item->held,
                                                  .by = stock_changed_by(c, c->order_refund.by),
                                                  .reason = c->order_refund.reason,
                                                  .order = order_at(e, slot)->id});
        }
    }
    *write_off_edit(e, record) = (struct write_off){0};
    edit_details(e, slot)->write_off = 0;
    return true;
}

bool order_restock_rehearsed(struct engine *e, uint32_t slot, struct str scope, struct str reason)
{
    if (!rule_in_force(e, RULE_WRITE_OFFS_CAN_RESTOCK)) {
        return true;
    }
    const struct command c = {
        .kind = COMMAND_ORDER_REFUND, .scope = scope, .order_refund = {.reason = reason}};
    if (!restock_counted(e, slot, &c)) {
        return false;
    }
    uint32_t entries = order_count_restorable(e, slot);
    if (entries == 0 || order_details_at(e, slot)->ended_unstocked == 0) {
        return true; /* staff have added the units of a refund before format 6 by hand */
    }
    if (!event_room_for(e, 2 + (int64_t)entries)) {
        return false;
    }
    order_reopen(e, slot, &c);
    order_refund_rest(e, slot, scope, reason);
    return true;
}
