/* See shipment.h.
 *
 * A warehouse calls `ship` between picking and posting, so every refusal means that the parcel must stay. The checks are, in
 * this order: the order is paid and holds its units; it has the named units; its row can be trusted; the shelf has them. */
#include "engine/shelf/shipment.h"

#include <sys/param.h>

#include "engine/event_queue.h"
#include "engine/orders/demand.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_settle.h"
#include "engine/recovery/hold.h"
#include "engine/sales/stock.h"
#include "engine/sales/stock_change.h"
#include "engine/shelf/order_shipped.h"
#include "engine/shelf/shelf.h"
#include "engine/state/derived.h"
#include "proto/record/shard.h"

struct shipment {
    uint32_t count;                             /* of the order's lines */
    struct order_line movable[ORDER_LINES_MAX]; /* the most that the command can name */
    uint32_t units[ORDER_LINES_MAX];            /* that it names */
    int64_t total;
};

static enum result check_order(const struct engine *e, uint32_t slot, struct reply *r)
{
    const struct order *o = order_at(e, slot);
    bool is_rehearsed = (o->marks & ORDER_REHEARSED) != 0;
    if (o->status == ORDER_PAID && !order_was_exchanged(e, slot) && !is_rehearsed) {
        return RESULT_OK;
    }
    order_reply(o, r);
    r->token = order_replaced_by(e, slot);
    r->detail = is_rehearsed ? SHIP_ORDER_REHEARSED : 0;
    return RESULT_ORDER_NOT_SHIPPABLE;
}

static enum result plan_named_units(const struct engine *e, const struct command *c,
                                    struct shipment *s, struct reply *r)
{
    struct line_sums named;
    lines_sum(c->order_ship.lines, c->order_ship.lines_count, &named);
    for (uint32_t i = 0; i < named.count; i++) {
        const struct command_line *line = &named.line[i];
        uint32_t sku = sku_find(e, line->sku, hash_str(&e->secret, line->sku));
        uint32_t at = 0;
        while (at < s->count && s->movable[at].sku != sku) {
            at++;
        }
        if (at == s->count) {
            r->line = named.mention[i];
            return refuse_not_found(r, SUBJECT_ORDER_SKU);
        }
        if (line->quantity > s->movable[at].quantity) {
            r->line = named.mention[i];
            r->detail = s->movable[at].quantity;
            return RESULT_SHIPMENT_TOO_LARGE;
        }
        s->units[at] = line->quantity;
        s->total += line->quantity;
    }
    return RESULT_OK;
}

static enum result plan_shipment(const struct engine *e, const struct command *c, uint32_t slot,
                                 struct shipment *s, struct reply *r)
{
    uint32_t shipped[ORDER_LINES_MAX];
    order_get_shipped(e, slot, shipped);
    s->count = order_lines_left(e, slot, s->movable);
    s->total = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        CHECK(shipped[i] <= s->movable[i].quantity);
        uint32_t unshipped = s->movable[i].quantity - shipped[i];
        s->movable[i].quantity = c->kind == COMMAND_ORDER_SHIP ? unshipped : shipped[i];
        s->units[i] = c->order_ship.lines_count == 0 ? s->movable[i].quantity : 0;
        s->total += s->units[i];
    }
    enum result refusal = plan_named_units(e, c, s, r);
    return refusal == RESULT_OK && s->total == 0 ? RESULT_SHIPMENT_TOO_LARGE : refusal;
}

static enum result check_on_hand(struct engine *e, const struct shipment *s, struct reply *r)
{
    struct demand taken;
    taken.count = 0;
    for (uint32_t i = 0; i < s->count; i++) {
        demand_hold(e, &taken, (struct order_line){s->movable[i].sku, s->units[i], 0});
    }
    for (uint32_t i = 0; i < s->count; i++) {
        uint32_t sku = s->movable[i].sku;
        for (uint32_t k = 0; s->units[i] > 0 && k < sku_parts_count(e, sku); k++) {
            uint32_t part = sku_part(e, sku, k).sku;
            int64_t lacking = demand_item(&taken, part)->held - shelf_figures_of(e, part).on_hand;
            if (lacking > 0) {
                e->about.sku = part;
                r->line = i + 1;
                r->detail = sku_has_parts(e, sku) ? k + 1 : 0;
                r->amount = lacking;
                return RESULT_NOT_ON_HAND;
            }
        }
    }
    return RESULT_OK;
}

static int64_t count_unshipped(const struct engine *e, uint32_t slot)
{
    struct order_line held[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX];
    int64_t units = 0;
    order_get_shipped(e, slot, shipped);
    for (uint32_t i = 0, count = order_lines_left(e, slot, held); i < count; i++) {
        units += held[i].quantity - shipped[i];
    }
    return units;
}

enum result order_ship(struct engine *e, const struct command *c, struct reply *r)
{
    if (c->order_ship.lines_count > 0 && c->key.len == 0) {
        return RESULT_INVALID; /* A retry would ship further units. */
    }
    uint32_t slot = order_settle(e, c->order_ship.order);
    if (slot == 0) {
        return refuse_order(e, c->order_ship.order, r);
    }
    struct shipment s;
    enum result refusal;
    if ((refusal = check_order(e, slot, r)) != RESULT_OK ||
        (refusal = plan_shipment(e, c, slot, &s, r)) != RESULT_OK) {
        return refusal;
    }
    if (order_needs_confirmation(e, slot, c)) {
        order_reply(order_at(e, slot), r);
        return RESULT_ORDER_OUTDATED;
    }
    /* A repeated shipment has happened, and its delivery may be lost too. */
    bool needs_shelf = c->kind == COMMAND_ORDER_SHIP && !hold_is_repeating(e, c);
    if (needs_shelf && (refusal = check_on_hand(e, &s, r)) != RESULT_OK) {
        return refusal;
    }
    if (!event_room_for_shipment(e, s.count)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    CHECK(s.total > 0);
    int64_t unshipped = count_unshipped(e, slot);
    if (c->order_ship.is_import) {
        shipments_note_import(e);
    }
    if (c->kind == COMMAND_ORDER_SHIP) {
        shipments_note_first(e);
        edit_details(e, slot)->exchanges_closed = 1;
        order_raise_shipped(e, slot, s.units,
                            c->order_ship.is_import ? SHIPMENT_IMPORT : SHIPMENT_SHIP, c);
    } else {
        order_lower_shipped(e, slot, s.units, SHIPMENT_UNSHIP, c);
    }
    order_reply(order_at(e, slot), r);
    r->moved_units = s.total;
    r->unshipped_units = count_unshipped(e, slot);
    CHECK(r->unshipped_units == unshipped + (c->kind == COMMAND_ORDER_SHIP ? -s.total : s.total));
    return RESULT_OK;
}

enum result shipped_import(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t sku;
    enum result refusal = stock_find_own(e, c->shipped_import.sku, &sku, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    const struct sku_shelf *shelf = sku_shelf_at(e, sku);
    int64_t units = MIN(c->shipped_import.units - shelf->shipped_imported,
                        sku_at(e, sku)->sold_retired - shelf->shipped_retired);
    if (units <= 0) {
        return RESULT_OK;
    }
    int64_t lacking = units - shelf_figures_of(e, sku).on_hand;
    if (lacking > 0) {
        r->amount = lacking;
        return RESULT_NOT_ON_HAND;
    }
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    shipments_note_first(e);
    shipments_note_import(e);
    stock_ship(e, sku, units);
    stock_retire(e, sku, 0, units);
    sku_shelf_edit(e, sku)->shipped_imported += units;
    (void)event_add(e, EVENT_STOCK_SHIPMENT_IMPORTED,
                    shard_of_user(c->shipped_import.sku, e->root->shards));
    event_stock_describe(e, sku)->change = units;
    CHECK(shelf_figures_of(e, sku).on_hand >= 0);
    CHECK(sku_shelf_at(e, sku)->shipped_retired <= sku_at(e, sku)->sold_retired);
    r->moved_units = units;
    return RESULT_OK;
}
