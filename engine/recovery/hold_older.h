/* hold_older: the holds in data formats 1 to 8, which have no field for them. Only hold.c and the raise use it.
 *
 * In these formats the engine does not enforce a hold: the leader that wrote the log stopped the time of its batches. */
#ifndef ENGINE_HOLD_OLDER_H
#define ENGINE_HOLD_OLDER_H

#include "engine/state/state.h"

/* HOLD_REASON_RESTORE from hold_older_begin until time advances, and otherwise HOLD_REASON_NONE. */
enum hold_reason hold_older_reason(const struct engine *e);
/* Whether the state has the lease that marks the hold after a rollback. It lasts 1 ms, and so ends when time advances. */
bool hold_older_has_rollback(const struct engine *e);
void hold_older_begin(struct engine *e, uint64_t generation);
bool hold_older_is_repeating(const struct engine *e, const struct command *c);

#endif
