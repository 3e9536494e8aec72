/* layout: lays the state out in memory. */
#ifndef ENGINE_LAYOUT_H
#define ENGINE_LAYOUT_H

#include "engine/state/state.h"

/* Lays out all tables, maps and queues for the limits in the root record, and at least for e->room. */
void state_place(struct engine *e);
/* The same again, with all that there is: when the limits in force have outgrown it. */
void state_place_again(struct engine *e);

void limits_read(const struct root *r, struct command_limits *l);
void limits_write(struct root *r, const struct command_limits *l);
/* Sets e->layout: called before memory is laid out. */
void limits_choose_layout(struct engine *e);
/* The tables heed the limits in the root record from now on. */
void limits_put_in_force(struct engine *e);

#endif
