/* shelf: the units of a SKU that are physically there. Since format 9. docs/internals/design/stock.md
 *
 *     on_hand = received + withheld + to_restock - shipped
 *
 * A shelf moves with every delivery, write-off, correction, shipment, refund and exchange. Ordering, paying and cancelling an
 * unpaid order do not move it, so buyers cannot spoil a count. All shelves move at the raise to format 9, when the withheld
 * units have been imported, and at the end of a hold.
 *
 * A SKU's stock_version is the log index of its last move. A restore skips indexes, so no version is issued twice. Two moves in
 * one batch share a version, which is why no reply carries one: a read sees only whole batches. */
#ifndef ENGINE_SHELF_H
#define ENGINE_SHELF_H

#include "engine/state/state.h"

struct shelf_figures {
    int64_t shipped, to_restock, on_hand;
    uint64_t stock_version;
    int64_t moved_ms;
};

/* All 0 in older formats. A kit has what its scarcest part allows, and the last move of any part. */
struct shelf_figures shelf_figures_of(const struct engine *e, uint32_t sku);

/* The most unshipped units of a SKU without parts that a refund or an exchange can take out of `received`. If they stay on hand,
 * they join those that wait for a restock, and so cannot be among them. The result can be negative. */
int64_t shelf_count_removable(const struct engine *e, uint32_t sku, bool stays_on_hand);

/* Whether the shop records shipments, which it does from its first one on. Only then does a unit that is not marked as shipped
 * prove anything. Always false before format 10. */
bool shipments_are_recorded(const struct engine *e);

/* Does nothing in older formats. */
void shelf_note_move(struct engine *e, uint32_t sku);
void shelf_note_all_moved(struct engine *e, int64_t time_ms);

/* Whether the units on hand of a SKU without parts were counted after this event. Units that the event wrote off are then
 * accounted for: the count has found them, or they are not there. */
bool shelf_was_counted_after(const struct engine *e, uint32_t sku, uint64_t event);

#endif
