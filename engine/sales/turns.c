/* Turns: free units go to whoever waits for them, before they are on sale. docs/internals/adr/0053.
 *
 * After the commands of a batch, each SKU that is due is looked at: the first entry that wants no more
 * than what is free becomes an order, until nobody's wish fits or the batch has done its part. A SKU is
 * due when units of it came free, somebody entered, or a sale of it changed; and when a sale with
 * waiting entries opens or closes. When all those sales are over, `waited` of the SKU is 0 again: entries
 * that are left cost the next sale nothing, until one of theirs goes on.
 *
 * In a sale with line_hold_ms, units that are too few for the first entry are kept for it, and neither smaller entries nor direct
 * orders get them. When that time is up they pass, and units that come back later are kept again. Units are not kept if the
 * sale would close meanwhile.
 *
 * Here a SKU is one with stock of its own: an entry for a SKU with a part waits for that part.
 *
 * Without room for the order and its events all turns wait: orders leave memory, and PostgreSQL catches
 * up, in batches that run turns again. */
#include "engine/sales/turns.h"

#include "engine/event_queue.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"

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

void turns_note_return(struct engine *e, uint32_t sku)
{
    if (format_in_force(e, 5)) {
        sku_more_edit(e, sku)->returns++;
    }
    turns_look(e, sku);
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
        turns_wake(e, sku_part(e, s->offer_skus[i], 0).sku);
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

/* The units that the entries of a sale can get. If several offers take from the SKU, the smallest allowance counts. */
static int64_t free_for_sale(const struct engine *e, uint32_t sku, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    const struct sku *k = sku_at(e, sku);
    int64_t allowance = INT64_MAX;
    for (uint32_t i = 0; k->available + k->oversell_allowance > 0 && i < s->offers_count; i++) {
        struct stock_part p = sku_part(e, s->offer_skus[i], 0);
        if (p.sku == sku && sku_parts_count(e, s->offer_skus[i]) == 1) {
            uint32_t own =
                part_allowance(p, offer_at(e, sale * SALE_OFFERS_MAX + i)->oversell_allowance);
            allowance = own < allowance ? own : allowance;
        }
    }
    return allowance != INT64_MAX ? k->available + allowance : 0;
}

/* The first entry of one sale that wants no more than so many units; 0: none. */
static uint32_t first_of_sale(const struct engine *e, uint32_t sku, uint32_t sale, int64_t units)
{
    uint32_t slot = rank_tree_first(&e->turns, (struct rank_key){.sku = sku, .sale = sale},
                                    units < UINT32_MAX ? (uint32_t)units : UINT32_MAX);
    const struct rank_key *key = &e->turns.nodes[slot].key;
    return slot != 0 && key->sku == sku && key->sale == sale ? slot : 0;
}

/* Whether units that are kept for this entry now are kept for the full time. */
static bool hold_begins(const struct engine *e, uint32_t sku, uint32_t member)
{
    const struct entry_hold *h = entry_hold_at(e, member);
    return h->state == HOLD_NONE ||
           (h->state == HOLD_LAPSED && h->returns != sku_more_at(e, sku)->returns);
}

/* Until when the free units are kept for the first entry of a sale; 0: they are not. */
static int64_t kept_until(const struct engine *e, uint32_t sku, uint32_t sale, uint32_t first,
                          int64_t free)
{
    int64_t now = e->root->time_ms, wanted = e->turns.nodes[first].quantity;
    bool begins = hold_begins(e, sku, first);
    if (wanted <= free || (!begins && entry_hold_at(e, first)->state == HOLD_LAPSED)) {
        return 0;
    }
    int64_t until_ms = (begins ? now : entry_hold_at(e, first)->since_ms) +
                       (int64_t)sale_settings_at(e, sale)->line_hold_ms;
    return until_ms > now && until_ms < sale_at(e, sale)->closes_ms ? until_ms : 0;
}

struct turn turns_find(const struct engine *e, uint32_t sku)
{
    struct turn t = {.change_ms = INT64_MAX};
    for (uint32_t sale = next_sale(e, sku, 0); sale != 0; sale = next_sale(e, sku, sale)) {
        const struct sale *s = sale_at(e, sale);
        enum sale_phase phase = sale_phase_at(s, e->root->time_ms);
        if (phase == SALE_CLOSED) {
            continue;
        }
        int64_t next_ms = e->root->time_ms < s->opens_ms ? s->opens_ms : s->closes_ms;
        t.change_ms = next_ms < t.change_ms ? next_ms : t.change_ms;
        if (phase != SALE_OPEN || sale_is_draft(e, sale) ||
            (s->allocation == ALLOCATION_DRAW && !draw_is_done(e, sale))) {
            continue; /* a change of the sale, or the end of the draw, looks again */
        }
        int64_t free = free_for_sale(e, sku, sale);
        if (free <= 0) {
            continue;
        }
        uint32_t first = sale_settings_at(e, sale)->line_hold_ms != 0
                             ? first_of_sale(e, sku, sale, UINT32_MAX)
                             : 0;
        int64_t until_ms = first != 0 ? kept_until(e, sku, sale, first, free) : 0;
        if (until_ms != 0) {
            t.kept_for = first;
            t.change_ms = until_ms < t.change_ms ? until_ms : t.change_ms;
            return t;
        }
        t.member = first_of_sale(e, sku, sale, free);
        if (t.member != 0) {
            return t;
        }
    }
    return t;
}

void turns_note_holds(struct engine *e, uint32_t sku, uint32_t kept_for)
{
    for (uint32_t sale = next_sale(e, sku, 0); format_in_force(e, 5) && sale != 0;
         sale = next_sale(e, sku, sale)) {
        uint32_t first = first_of_sale(e, sku, sale, UINT32_MAX);
        const struct entry_hold *h = entry_hold_at(e, first);
        if (first == kept_for && hold_begins(e, sku, first)) {
            *entry_hold_edit(e, first) = (struct entry_hold){e->root->time_ms, 0, HOLD_RUNNING};
        } else if (first != kept_for && h->state == HOLD_RUNNING) {
            *entry_hold_edit(e, first) =
                (struct entry_hold){h->since_ms, sku_more_at(e, sku)->returns, HOLD_LAPSED};
        }
    }
}

bool turns_come_first(const struct engine *e, uint32_t sku)
{
    struct turn t = turns_find(e, sku);
    return t.member != 0 || t.kept_for != 0;
}

bool turns_are_owed(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    for (uint32_t i = 0; i < s->offers_count; i++) {
        uint32_t sku = sku_part(e, s->offer_skus[i], 0).sku;
        int64_t free = free_for_sale(e, sku, sale);
        if (free > 0 && first_of_sale(e, sku, sale, free) != 0 &&
            turns_find(e, sku).kept_for == 0) {
            return true;
        }
    }
    return false;
}
