/* waiting: the index of the entries that have a rank.
 *
 * The entries for one SKU in one sale form a queue, ordered by rank. Several queues compete for the stock of a part if their
 * SKUs contain it. A SKU without parts is its own only part. Every function takes O(log n) for each queue that it visits. */
#ifndef ENGINE_WAITING_H
#define ENGINE_WAITING_H

#include "engine/state/state.h"

void waiting_place(struct engine *e, struct memory *memory);
void waiting_insert(struct engine *e, uint32_t member);
void waiting_remove(struct engine *e, uint32_t member);
/* The same for a waiting entry of a draw that has no rank yet. Only waiting_units sees it. */
void waiting_insert_unranked(struct engine *e, uint32_t member);
void waiting_remove_unranked(struct engine *e, uint32_t member);
/* For offers.c: the queues for the offers in this record of the sale move to `closed_turns`, or back. */
void waiting_close_queues(struct engine *e, uint32_t sale, const struct sale *s);
void waiting_reopen_queues(struct engine *e, uint32_t sale, const struct sale *s);
/* The tree that has the queue of this position. */
const struct rank_tree *waiting_tree(const struct engine *e, struct rank_key position);

/* The next SKU after this one that contains the part and has a queue in any sale, in no particular order. 0 begins and
 * ends the sequence. */
uint32_t waiting_next_sku(const struct engine *e, uint32_t part, uint32_t sku);
/* Likewise, the next sale that has a queue for the part, from the oldest to the newest. It skips most closed sales, and the
 * caller must ignore the other closed ones. */
uint32_t waiting_next_sale(const struct engine *e, uint32_t part, uint32_t sale);
/* The same with every closed sale. */
uint32_t waiting_next_of_all_sales(const struct engine *e, uint32_t part, uint32_t sale);

/* The position before all entries of a queue. */
static inline struct rank_key waiting_queue(uint32_t sku, uint32_t sale)
{
    return (struct rank_key){.sku = sku, .sale = sale};
}

/* The position that a member's entry would have in the queue for this SKU. */
struct rank_key waiting_position(const struct engine *e, uint32_t sku, uint32_t member);

/* The first member of a queue, from this position on, that wants at most so many units of the queue's SKU; 0: none. */
uint32_t waiting_first(const struct engine *e, struct rank_key from, int64_t units_max);
/* The entries of a queue before this position, and from it on. */
struct rank_sum waiting_before(const struct engine *e, struct rank_key position);
struct rank_sum waiting_from(const struct engine *e, struct rank_key position);
/* The units that the entries for a SKU in a sale want, with or without a rank, if each wants at most units_max.
 * It counts up to `enough`. */
uint64_t waiting_units(const struct engine *e, uint32_t sku, uint32_t sale, int64_t units_max,
                       uint64_t enough);
/* Of two members, the one that has its turn first. Either can be 0. */
uint32_t waiting_earlier(const struct engine *e, uint32_t a, uint32_t b);

#endif
