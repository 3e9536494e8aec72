/* turns_run: turns waiting entries into orders. */
#ifndef ENGINE_TURNS_RUN_H
#define ENGINE_TURNS_RUN_H

#include "engine/state/state.h"

/* commands: how many the batch has. */
void turns_run(struct engine *e, uint32_t commands);

#endif
