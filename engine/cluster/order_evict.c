/* While memory is nearly full, recalled orders that PostgreSQL has leave it, in the order of their recall. Since format 8.
 *
 * They can be recalled again, and the responses to their commands are stored apart from them, so retries stay safe.
 *
 * The command that asked for an order must still find it when it is retried. An order therefore stays for a grace period,
 * unless the recalled orders alone would fill the room that is kept free.
 *
 * An order whose last change PostgreSQL lacks moves to the end of the queue, so that an outage does not keep the others. */
#include "engine/cluster/order_evict.h"

#include "engine/cluster/database.h"
#include "engine/orders/order.h"
#include "engine/recovery/hold.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"

#define GRACE_MS           2000 /* twice the longest wait of a client after BUSY */
#define ORDERS_PER_COMMAND 2    /* a refund after an exchange needs both orders */

void order_evict_enqueue(struct engine *e, uint32_t slot)
{
    /* A record cannot tell the time 0 from none. */
    int64_t now_ms = e->root->time_ms > 0 ? e->root->time_ms : 1;
    order_edit(e, slot)->recalled_ms = now_ms;
    due_heap_put(&e->recalled, slot, now_ms);
}

static bool is_persisted(const struct engine *e, uint32_t slot)
{
    return order_at(e, slot)->last_event < e->root->event_first;
}

int64_t order_evict_due_ms(const struct engine *e)
{
    if (e->recalled.count == 0 || !orders_need_room(e)) {
        return INT64_MAX;
    }
    bool are_many = e->recalled.count > e->root->orders_max / ROOM_SHARE + ORDERS_PER_COMMAND;
    bool skips_grace = are_many && is_persisted(e, due_heap_first(&e->recalled));
    return due_heap_first_due(&e->recalled) + (skips_grace ? 0 : GRACE_MS);
}

void order_evict_step(struct engine *e)
{
    uint32_t slot = due_heap_first(&e->recalled);
    if (is_persisted(e, slot)) {
        order_forget(e, slot);
    } else {
        order_evict_enqueue(e, slot);
    }
}

void order_evict_if_idle(struct engine *e, uint32_t slot)
{
    CHECK(order_is_evictable(order_at(e, slot)));
    /* During a hold, the grace period would never end. */
    bool is_awaited =
        e->root->time_ms < order_at(e, slot)->recalled_ms + GRACE_MS && !hold_freezes_state(e);
    if (!is_awaited && is_persisted(e, slot)) {
        order_forget(e, slot);
    }
}

static uint32_t count_free(const struct engine *e, enum table_id id)
{
    return e->tables.table[id].records_allowed - 1 - slab_live(e, id);
}

uint32_t engine_recall_room(const struct engine *e)
{
    if (order_evict_due_ms(e) == INT64_MAX) {
        return UINT32_MAX;
    }
    const uint32_t line_records_max = (ORDER_LINES_MAX + LINES_PER_RECORD - 1) / LINES_PER_RECORD;
    const uint32_t rooms[] = {count_free(e, TABLE_ORDER), count_free(e, TABLE_USER),
                              count_free(e, TABLE_MEMBER),
                              count_free(e, TABLE_LINES) / line_records_max};
    uint32_t least = UINT32_MAX;
    for (size_t i = 0; i < ARRAY_COUNT(rooms); i++) {
        least = rooms[i] < least ? rooms[i] : least;
    }
    return least;
}
