/* line: who waits for units, in a line or for a draw, and gets them first. */
#ifndef ENGINE_LINE_H
#define ENGINE_LINE_H

#include "engine/state/state.h"

struct order_request;

enum result line_enter(struct engine *e, const struct command *c, struct reply *r);
enum result line_leave(struct engine *e, const struct command *c, struct reply *r);
enum result sale_draw(struct engine *e, const struct command *c, struct reply *r);

/* ---- entry.c: who waits in the line of a sale ---- */

/* As it is shown: a waiting one is over while the sale cannot sell to it. */
enum entry_state entry_state_of(const struct engine *e, uint32_t member);
/* The user of the request, which has one line, waits for it. */
enum result entry_make(struct engine *e, struct order_request *q, struct str user,
                       uint64_t user_hash, struct reply *r);
/* It does not wait any more. */
void entry_end(struct engine *e, uint32_t member, enum entry_state state);
void entry_forget(struct engine *e, uint32_t member);
/* A draw has ranked it: it waits for its turn. */
void entry_set_rank(struct engine *e, uint32_t member, uint64_t rank);
/* Puts it into the trees that its record names. */
void entry_place(struct engine *e, uint32_t member);

/* ---- turns.c ---- */

/* Somebody may have a turn for units of this SKU, for something has changed. */
void turns_look(struct engine *e, uint32_t sku);
/* The same after a change of a sale, which may be going on again. */
void turns_wake(struct engine *e, uint32_t sku);
/* Nobody waits for it whose sale goes on. */
void turns_forget(struct engine *e, uint32_t sku);
/* Whether a waiting entry wants no more of it than what is free: nobody else is served before. */
bool turns_come_first(const struct engine *e, uint32_t sku);
/* When the next can have theirs; INT64_MAX: nobody, or there is no room for orders. */
int64_t turns_next_ms(const struct engine *e);
/* commands: how many the batch has. */
void turns_run(struct engine *e, uint32_t commands);

/* ---- draw.c ---- */

/* Nobody enters or leaves the list any more. */
bool draw_is_closed(const struct engine *e, uint32_t sale);
bool draw_is_done(const struct engine *e, uint32_t sale);
/* Takes part of the first draw that is due a step further. */
void draws_run(struct engine *e);
/* When a draw goes on by itself; 0: it does not. */
int64_t draw_due_ms(const struct sale_line *l);
/* The draw may be due at another time. */
void draw_schedule(struct engine *e, uint32_t sale);
/* Its entries are forgotten: it can be played again. */
void draw_begin_again(struct engine *e, uint32_t sale);
void draw_reset(struct sale_line *l);
/* Entries of its list. */
uint32_t draw_size(const struct engine *e, uint32_t sale);

/* ---- line_check.c ---- */

/* The first thing that is wrong with lines and draws; NULL: nothing. */
const char *line_check(const struct engine *e);

#endif
