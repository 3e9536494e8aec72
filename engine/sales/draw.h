/* draw: seals and ranks a draw. */
#ifndef ENGINE_DRAW_H
#define ENGINE_DRAW_H

#include "engine/state/state.h"

/* Takes part of the first draw that is due a step further. */
void draws_run(struct engine *e);
/* The draw may be due at another time. */
void draw_schedule(struct engine *e, uint32_t sale);
/* Its entries are forgotten: it can be played again. */
void draw_begin_again(struct engine *e, uint32_t sale);
void draw_reset(struct sale_line *l);
/* Entries of its list. */
uint32_t draw_size(const struct engine *e, uint32_t sale);
/* The next sale after this one whose draw has entries in memory. 0 begins and ends the sequence. */
uint32_t draw_next_sale(const struct engine *e, uint32_t sale);
/* Whether the sale's members must stay in memory until COMMAND_DRAW_STORED arrives. */
bool draw_awaits_storage(const struct engine *e, uint32_t sale);
enum result draw_stored(struct engine *e, const struct command *c, struct reply *r);

#endif
