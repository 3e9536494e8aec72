/* turn_older: what turn.h decides, in data formats 2 to 5. */
#ifndef ENGINE_TURN_OLDER_H
#define ENGINE_TURN_OLDER_H

#include "engine/turns/turn.h"

struct turn turn_older_find(const struct engine *e, uint32_t part);
bool turn_older_is_owed(const struct engine *e, uint32_t sale);
/* It is nobody's turn: notes from when units are kept, and for whom that time is up. */
void turn_older_note_holds(struct engine *e, uint32_t part, uint32_t kept_for);
/* Whether a running hold has lost all its units, as by a write-off. The part is looked at only when that hold ends, although a
 * later sale with an oversell allowance may have free units until then. */
bool turn_older_hold_is_empty(const struct engine *e, uint32_t part);

#endif
