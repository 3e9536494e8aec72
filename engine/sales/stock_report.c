/* Events for whoever shows products or orders new ones: stock is low, sold out, available again.
 *
 * The last unit of a product can come and go many times a minute: somebody does not pay in time, and the
 * next one has it. So what gets worse is reported at once, and what gets better when it has been so for
 * STOCK_BETTER_MS without a break. In between nothing is said, and each SKU makes at most one event of
 * each kind in that time.
 *
 *     available     more than low_units ──> 1..low_units ──> 0 or less
 *     reported as                        low             sold_out
 *                   available <────────────────────────── (also with 1..low_units)
 *
 * A level that lasted shorter than a batch is never reported. Events are made between the commands, when
 * a batch begins: none of them needs room for one more. Without room the report waits. */
#include "engine/sales/stock_report.h"

#include "engine/event_queue.h"
#include "engine/state/derived.h"
#include "proto/record/shard.h"

#define STOCK_BETTER_MS 10000
#define RETRY_MS        1000 /* until there may be room for an event */

static enum stock_level level_of(const struct engine *e, uint32_t slot)
{
    int64_t available = sku_at(e, slot)->available;
    return available <= 0                                 ? STOCK_SOLD_OUT
           : available <= sku_more_at(e, slot)->low_units ? STOCK_LOW
                                                          : STOCK_PLENTY;
}

void stock_watch(struct engine *e, uint32_t slot)
{
    if (!rule_in_force(e, RULE_STOCK_LEVELS_ARE_REPORTED)) {
        return;
    }
    const struct sku_more *old = sku_more_at(e, slot);
    enum stock_level level = level_of(e, slot);
    enum stock_turn turn = level == old->level  ? STOCK_TURN_NONE
                           : level > old->level ? STOCK_TURN_WORSE
                                                : STOCK_TURN_BETTER;
    if (turn == old->turn) {
        return;
    }
    struct sku_more *s = sku_more_edit(e, slot);
    s->turn = (uint8_t)turn;
    if (turn == STOCK_TURN_NONE) {
        s->report_ms = 0;
        due_heap_remove(&e->stock_reports, slot);
    } else {
        s->report_ms = e->root->time_ms + (turn == STOCK_TURN_BETTER ? STOCK_BETTER_MS : 0);
        due_heap_put(&e->stock_reports, slot, s->report_ms);
    }
}

static void add_event(struct engine *e, enum event_kind kind, uint32_t slot)
{
    (void)event_add(e, kind, shard_of_user(sku_id(sku_at(e, slot)), e->root->shards));
    event_stock_describe(e, slot);
}

void stock_report(struct engine *e, uint32_t slot)
{
    struct sku_more *s = sku_more_edit(e, slot);
    enum stock_level level = level_of(e, slot);
    bool silent = s->level == STOCK_LOW && level == STOCK_PLENTY;
    if (!silent && !event_room_for(e, 1)) {
        s->report_ms = e->root->time_ms + RETRY_MS;
        due_heap_put(&e->stock_reports, slot, s->report_ms);
        return;
    }
    if (!silent) {
        add_event(e,
                  level == STOCK_SOLD_OUT      ? EVENT_STOCK_SOLD_OUT
                  : s->level == STOCK_SOLD_OUT ? EVENT_STOCK_AVAILABLE
                                               : EVENT_STOCK_LOW,
                  slot);
    }
    due_heap_remove(&e->stock_reports, slot);
    s->level = (uint8_t)level;
    s->turn = STOCK_TURN_NONE;
    s->report_ms = 0;
}
