/* hold_older: the hold after a restore in data formats 1 to 8, which have no field for it. Only hold.c and the raise use it.
 *
 * In these formats the engine does not enforce the hold, and does not know the hold after a rollback. The leader does both
 * (server/group/holds/hold_older.h). */
#ifndef ENGINE_HOLD_OLDER_H
#define ENGINE_HOLD_OLDER_H

#include "engine/state/state.h"

/* HOLD_REASON_RESTORE from hold_older_begin until time advances, and otherwise HOLD_REASON_NONE. */
enum hold_reason hold_older_reason(const struct engine *e);
void hold_older_begin(struct engine *e, uint64_t generation);
bool hold_older_is_repeating(const struct engine *e, const struct command *c);

#endif
