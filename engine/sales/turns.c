/* Turns: free units go to whoever waits for them, before they are on sale. docs/internals/adr/0053.
 *
 * After the commands of a batch, each SKU that is due is looked at: the first entry that wants no more
 * than what is free becomes an order, until nobody's wish fits or the batch has done its part. A SKU is
 * due when units of it came free, somebody entered, or a sale of it changed; and when a sale with
 * waiting entries opens or closes. When all those sales are over, `waited` of the SKU is 0 again: entries
 * that are left cost the next sale nothing, until one of theirs goes on.
 *
 * Without room for the order and its events all turns wait: orders leave memory, and PostgreSQL catches
 * up, in batches that run turns again. */
#include "engine/sales/turns.h"

#include "engine/event_queue.h"
#include "engine/sales/sale.h"

/* ---- which SKUs are due ---- */

void turns_set_due(struct engine *e, uint32_t sku, int64_t at_ms)
{
    const struct sku_more *old = sku_more_at(e, sku);
    if (old->has_turns == 0 || old->turns_ms != at_ms) {
        struct sku_more *s = sku_more_edit(e, sku);
        s->has_turns = 1;
        s->turns_ms = at_ms;
        due_heap_put(&e->turns_due, sku, at_ms);
    }
}

void turns_look(struct engine *e, uint32_t sku)
{
    if (sku_at(e, sku)->waited != 0) {
        turns_set_due(e, sku, e->root->time_ms);
    }
}

void turns_wake(struct engine *e, uint32_t sku)
{
    uint32_t slot = rank_tree_first(&e->turns, (struct rank_key){.sku = sku}, UINT32_MAX);
    if (slot != 0 && e->turns.nodes[slot].key.sku == sku && sku_at(e, sku)->waited == 0) {
        sku_edit(e, sku)->waited = 1;
    }
    turns_look(e, sku);
}

void sale_look(struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        turns_wake(e, s->offer_skus[i]);
    }
}

void turns_forget(struct engine *e, uint32_t sku)
{
    if (sku_at(e, sku)->waited != 0) {
        sku_edit(e, sku)->waited = 0;
    }
    if (sku_more_at(e, sku)->has_turns != 0) {
        struct sku_more *s = sku_more_edit(e, sku);
        s->has_turns = 0;
        s->turns_ms = 0;
        due_heap_remove(&e->turns_due, sku);
    }
}

int64_t turns_next_ms(const struct engine *e)
{
    bool room = e->turns_due.count > 0 && event_room_for(e, 2) && !slab_full(e, TABLE_ORDER);
    return room ? due_heap_first_due(&e->turns_due) : INT64_MAX;
}

/* ---- whose turn it is ---- */

/* The next sale with entries that wait for the SKU; 0: none. */
static uint32_t next_sale(const struct engine *e, uint32_t sku, uint32_t sale)
{
    struct rank_key from = {.sku = sku, .sale = sale + 1};
    uint32_t slot = rank_tree_first(&e->turns, from, UINT32_MAX);
    return slot != 0 && e->turns.nodes[slot].key.sku == sku ? e->turns.nodes[slot].key.sale : 0;
}

/* The first entry of one sale that wants no more than what is free; 0: none. */
static uint32_t first_of_sale(const struct engine *e, uint32_t sku, uint32_t sale)
{
    const struct offer *offer = sale_offer(e, sale, sku);
    int64_t free = offer == NULL ? 0 : sku_at(e, sku)->available + offer->oversell_allowance;
    if (free <= 0) {
        return 0;
    }
    uint32_t units = free < QUANTITY_MAX ? (uint32_t)free : QUANTITY_MAX;
    uint32_t slot = rank_tree_first(&e->turns, (struct rank_key){.sku = sku, .sale = sale}, units);
    const struct rank_key *key = &e->turns.nodes[slot].key;
    return slot != 0 && key->sku == sku && key->sale == sale ? slot : 0;
}

uint32_t turns_find(const struct engine *e, uint32_t sku, int64_t *change_ms)
{
    *change_ms = INT64_MAX;
    for (uint32_t sale = next_sale(e, sku, 0); sale != 0; sale = next_sale(e, sku, sale)) {
        const struct sale *s = sale_at(e, sale);
        enum sale_phase phase = sale_phase_at(s, e->root->time_ms);
        if (phase == SALE_CLOSED) {
            continue;
        }
        int64_t next_ms = e->root->time_ms < s->opens_ms ? s->opens_ms : s->closes_ms;
        *change_ms = next_ms < *change_ms ? next_ms : *change_ms;
        if (phase != SALE_OPEN || sale_is_draft(e, sale) ||
            (s->allocation == ALLOCATION_DRAW && !draw_is_done(e, sale))) {
            continue; /* a change of the sale, or the end of the draw, looks again */
        }
        uint32_t member = first_of_sale(e, sku, sale);
        if (member != 0) {
            return member;
        }
    }
    return 0;
}

bool turns_come_first(const struct engine *e, uint32_t sku)
{
    int64_t change_ms;
    return turns_find(e, sku, &change_ms) != 0;
}
