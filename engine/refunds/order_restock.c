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
#include "engine/refunds/order_refund.h"
#include "engine/sales/parts.h"
#include "engine/sales/stock.h"
#include "engine/state/derived.h"

void order_units_missing(const struct engine *e, const struct order_line *lines,
                         const uint32_t *units, uint32_t count, uint32_t *missing)
{
    for (uint32_t i = 0; i < count; i++) {
        int64_t most = 0;
        for (uint32_t k = 0; k < sku_parts_count(e, lines[i].sku); k++) {
            struct stock_part p = sku_part(e, lines[i].sku, k);
            int64_t left = sku_more_at(e, p.sku)->missing;
            for (uint32_t earlier = 0; earlier < i && left > 0; earlier++) {
                left -= (int64_t)missing[earlier] * sku_part_quantity(e, lines[earlier].sku, p.sku);
            }
            int64_t incomplete = (left + p.quantity - 1) / p.quantity;
            most = incomplete > most ? incomplete : most;
        }
        missing[i] = most < units[i] ? (uint32_t)most : units[i];
    }
}

bool order_restock_is_meant(const struct engine *e, const struct command *c, uint32_t slot)
{
    return c->order_refund.no_money && c->order_refund.restock &&
           order_at(e, slot)->status == ORDER_REFUNDED;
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
    if (!event_room_for(e, 3 + 2 * (int64_t)entries)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    order_reopen(e, pair.units, c);
    refusal = plan_refund(e, c, holder, &p, r); /* now that no money is left */
    CHECK(refusal == RESULT_OK);
    order_apply_refund(e, pair.units, &p, c);
    if (!p.whole) {
        struct command write_off = *c;
        write_off.order_refund.restock = false;
        plan_rest(e, pair.units, &p);
        p.were_gone = true;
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
    order_units_missing(e, lines, units, count, missing);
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
        if (sku_at(e, item->sku)->received <= STOCK_MAX - item->held) {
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
