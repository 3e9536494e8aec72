/* order_archive: orders that are not in memory. */
#ifndef ENGINE_ORDER_ARCHIVE_H
#define ENGINE_ORDER_ARCHIVE_H

#include "engine/state/state.h"

#include "proto/record/order_id.h"

static inline uint32_t note_slot(uint64_t id)
{
    return (uint32_t)((id >> 22) + (id >> 10)) % RECALL_NOTES; /* index and position */
}

/* Whether an earlier batch can have given this id to an order. */
static inline bool can_exist(const struct engine *e, uint64_t id)
{
    return order_id_index(id) < e->root->index && order_id_shard(id) < e->root->shards;
}

/* What a command gets whose order is neither in memory nor in PostgreSQL. */
enum result refuse_absent_order(const struct engine *e, uint64_t id, struct reply *r);
/* What a command gets whose order is not in memory: NOT_FOUND, or ARCHIVED when PostgreSQL may have
 * it. */
enum result refuse_order(const struct engine *e, uint64_t id, struct reply *r);
/* The same for an order that waits until its late payment is returned: it comes back from the time of pruned ones, too. */
enum result refuse_late_order(const struct engine *e, uint64_t id, struct reply *r);
/* Whether the order has left memory and can come back. If so, r names it. */
bool order_is_archived(const struct engine *e, uint64_t order, struct reply *r);
/* The state was restored, and its next batch has this index. The orders of the indexes in between are lost. */
void orders_note_restore(struct engine *e, uint64_t index);
/* An order without a key (order_has_key) leaves memory again. */
void recall_note_left(struct engine *e, uint64_t id);

#endif
