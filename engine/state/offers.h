/* offers: the index from a part to the sales that offer it, by itself or in a kit.
 *
 * Sales are never removed, so closed ones are only counted, and the others are listed. A sale that closes by time can stay
 * listed for some batches, and for different ones on each node. A rule must therefore decide the same in both cases. */
#ifndef ENGINE_OFFERS_H
#define ENGINE_OFFERS_H

#include "engine/state/state.h"

void offers_place(struct engine *e, struct memory *memory);
/* A change of a sale takes it out of the index by its former record, before its sale_course changes, and adds it again. */
void offers_remove_sale(struct engine *e, uint32_t sale, const struct sale *old);
void offers_add_sale(struct engine *e, uint32_t sale);
/* Takes a bounded number of sales whose closing time has passed off the lists. */
void offers_unlist_closed(struct engine *e);

/* Visits each listed sale of a part once, in no particular order. Begin with only `part` set. */
struct offers_walk {
    uint32_t part;
    uint32_t use, offer;
};
/* 0 ends the walk. */
uint32_t offers_next_sale(const struct engine *e, struct offers_walk *walk);

/* How many sales offer the part, listed or not. */
uint32_t offers_count_sales(const struct engine *e, uint32_t part);
/* Whether this addition to the part (struct sku_additions) is the first after the closing of a sale that is not listed. */
bool offers_closed_before(const struct engine *e, uint32_t part, uint32_t addition);
/* This addition has left the part's list, and the later ones have moved up. */
void offers_note_merge(struct engine *e, uint32_t part, uint32_t addition);

/* For engine_check: whether the index agrees with the records. */
bool offers_are_right(const struct engine *e);

#endif
