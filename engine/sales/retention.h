/* retention: lets finished orders and stored responses follow a closing time that has become earlier. Since format 8. */
#ifndef ENGINE_RETENTION_H
#define ENGINE_RETENTION_H

#include "engine/state/state.h"

/* Some records may be due later than their sale now requires. */
void retention_request_pass(struct engine *e);

static inline bool retention_pass_is_running(const struct engine *e)
{
    return scalars_at(e, 0)->retention_slot != 0;
}

/* Does one batch's share of the running pass. */
void retention_pass_step(struct engine *e);

#endif
