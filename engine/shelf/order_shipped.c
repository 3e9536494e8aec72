/* See order_shipped.h. Every change is an event of its own, so PostgreSQL follows `shipped` with one rule. */
#include "engine/shelf/order_shipped.h"

#include "engine/event_queue.h"
#include "engine/orders/order_settle.h"
#include "engine/sales/stock.h"
#include "engine/shelf/shelf.h"

static enum event_kind kind_of(enum shipment_cause cause)
{
    switch (cause) {
    case SHIPMENT_SHIP:
        return EVENT_ORDER_SHIPPED;
    case SHIPMENT_UNSHIP:
        return EVENT_ORDER_UNSHIPPED;
    case SHIPMENT_IMPORT:
        return EVENT_ORDER_SHIPMENT_IMPORTED;
    case SHIPMENT_REFUND:
    case SHIPMENT_EXCHANGE:
        return EVENT_ORDER_UPDATED;
    case SHIPMENT_NONE:
        break;
    }
    CHECK_UNREACHABLE();
}

/* sign: 1 or -1. */
static void change_shipped(struct engine *e, uint32_t slot, const uint32_t *units, int32_t sign,
                           enum shipment_cause cause, const struct command *c)
{
    struct order_line held[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX];
    uint32_t count = order_lines_left(e, slot, held);
    bool changes = false;
    order_get_shipped(e, slot, shipped);
    for (uint32_t i = 0; i < count; i++) {
        if (units[i] > 0) {
            CHECK(units[i] <= (sign > 0 ? held[i].quantity - shipped[i] : shipped[i]));
            shipped[i] = sign > 0 ? shipped[i] + units[i] : shipped[i] - units[i];
            stock_ship(e, held[i].sku, sign * (int64_t)units[i]);
            changes = true;
        }
    }
    if (!changes) {
        return;
    }
    CHECK(order_at(e, slot)->status == ORDER_PAID);
    order_set_shipped(e, slot, shipped);
    order_set_status(e, slot, ORDER_PAID);

    struct event *v = event_add_order(e, kind_of(cause), slot);
    v->marks |= EVENT_HAS_SHIPMENT;
    v->result = (uint8_t)cause;
    event_set_by(e, c);
    event_refund_edit(e, event_newest(e))->lines_count = count;
    for (uint32_t i = 0; i < count; i++) {
        *event_edit_refunded_line(e, i) = (struct refunded_line){
            .quantity = sign * (int32_t)units[i], .total_quantity = shipped[i]};
    }
}

void order_raise_shipped(struct engine *e, uint32_t slot, const uint32_t *units,
                         enum shipment_cause cause, const struct command *c)
{
    change_shipped(e, slot, units, 1, cause, c);
}

void order_lower_shipped(struct engine *e, uint32_t slot, const uint32_t *units,
                         enum shipment_cause cause, const struct command *c)
{
    change_shipped(e, slot, units, -1, cause, c);
}

void shipments_note_first(struct engine *e)
{
    if (rule_in_force(e, RULE_UNRESTOCKED_UNITS_STAY) && !shipments_are_recorded(e)) {
        scalars_edit(e, 0)->first_shipment_event = e->root->event_next;
        CHECK(shipments_are_recorded(e));
    }
}

void shipments_note_earlier(struct engine *e)
{
    bool has_shipped = scalars_at(e, 0)->first_import_event != 0;
    for (uint32_t sku = 1; !has_shipped && sku <= table_used(e, TABLE_SKU); sku++) {
        has_shipped = sku_shelf_at(e, sku)->shipped > 0;
    }
    if (has_shipped) {
        shipments_note_first(e);
    }
}

void shipments_note_import(struct engine *e)
{
    if (scalars_at(e, 0)->first_import_event == 0) {
        scalars_edit(e, 0)->first_import_event = e->root->event_next;
    }
}

bool order_shipped_is_unknown(const struct engine *e, uint32_t slot)
{
    const struct scalars *all = scalars_at(e, 0);
    uint64_t written_off = order_shelf_at(e, slot)->written_off_event;
    bool was_recording = shipments_are_recorded(e) && written_off >= all->first_shipment_event;
    return (order_at(e, slot)->marks & ORDER_REHEARSED) == 0 && !order_has_shipped(e, slot) &&
           written_off < all->first_import_event && !was_recording;
}
