/* status: the position, format and settings of the state. These functions can be called at any time
 * between two applies. */
#ifndef ENGINE_STATUS_H
#define ENGINE_STATUS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"

/* Only a restore skips so many log indexes between two batches. */
#define RESTORE_GAP_MIN (1ull << 32)

struct engine;

uint64_t engine_index(const struct engine *e);   /* last applied; 0: none */
int64_t engine_time_ms(const struct engine *e);  /* replicated time */
bool engine_initialized(const struct engine *e); /* COMMAND_INIT was applied */
/* The format in force (proto/format.h), part of the replicated state; 0 before COMMAND_INIT. */
uint64_t engine_format(const struct engine *e);
/* Which log entry raised it last, and when, in replicated time; 0, 0: it is the one that
 * COMMAND_INIT made. */
struct engine_raise {
    uint64_t index;
    int64_t time_ms;
};
struct engine_raise engine_last_raise(const struct engine *e);
uint32_t engine_shards(const struct engine *e);
/* False: the cluster was told that it has no PostgreSQL. No events are kept for one, and orders are
 * forgotten for good when newer ones need their room. */
bool engine_has_database(const struct engine *e);
/* Whether COMMAND_DATABASE_SET can still say so; none false: take it back. */
bool engine_can_set_database(const struct engine *e, bool none);
/* An order that is not here may have been forgotten in such a cluster: nobody can tell. */
bool engine_may_have_forgotten(const struct engine *e, uint64_t order);
/* Orders that were placed before this log index no longer return to memory. 0: none were pruned. */
uint64_t engine_pruned_before(const struct engine *e);
/* An order that is not here is as old as orders that were pruned from PostgreSQL: it may have been one. */
bool engine_may_have_pruned(const struct engine *e, uint64_t order);
/* The order was placed before PostgreSQL lost events, so its row may be missing or outdated. Since format 9. */
bool engine_order_predates_loss(const struct engine *e, uint64_t order);
/* An order that is not here has an id from a time that a restore has lost, or it predates a loss and cannot have been pruned.
 * Restores are known since format 6. */
bool engine_may_have_lost(const struct engine *e, uint64_t order);
/* Whose totals a command needs that is answered RESULT_ARCHIVED with ARCHIVED_USER. Unlike the other functions, this one is
 * for the reply callback of that command, and the texts are valid until the callback returns. */
struct wanted_user {
    struct str sale, user;
};
struct wanted_user engine_wanted_user(const struct engine *e);
/* Likewise for a reply callback: the user who must own this order for the command to succeed; empty if anybody may. */
struct str engine_wanted_owner(const struct engine *e, uint64_t order);
/* Whether memory has recalled orders that will leave it when their room is needed. */
bool engine_can_evict_orders(const struct engine *e);
/* While recalled orders are leaving to make room: how many more are sure to fit now. At other times it is UINT32_MAX, because
 * waiting would not help. */
uint32_t engine_recall_room(const struct engine *e);
/* The cluster whose state it is: 16 bytes, all zero before COMMAND_INIT. */
const uint8_t *engine_cluster_id(const struct engine *e);
/* Distinguishes two foundings under one cluster id. It never changes after COMMAND_INIT, and is 0 only before. */
uint64_t engine_founding_id(const struct engine *e);

#endif
