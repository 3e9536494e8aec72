/* rehearsal: clears a rehearsal. */
#ifndef ENGINE_REHEARSAL_H
#define ENGINE_REHEARSAL_H

#include "engine/state/state.h"

enum result sale_clear(struct engine *e, const struct command *c, struct reply *r);

#endif
