/* line_check: the invariants of waiting lines and draws. */
#ifndef ENGINE_LINE_CHECK_H
#define ENGINE_LINE_CHECK_H

#include "engine/state/state.h"

/* The first thing that is wrong with lines and draws; NULL: nothing. */
const char *line_check(const struct engine *e);
/* The same for their progress: every hold will end, and nobody waits beside free units. line_check must have passed. */
const char *line_check_turns(const struct engine *e);

#endif
