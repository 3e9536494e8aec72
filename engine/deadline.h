/* deadline: what ends by itself. */
#ifndef ENGINE_DEADLINE_H
#define ENGINE_DEADLINE_H

#include "engine/state/state.h"

void deadlines_run(struct engine *e);

#endif
