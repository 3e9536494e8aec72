/* user_past: what a user has bought in a sale by orders that have left memory. */
#ifndef ENGINE_USER_PAST_H
#define ENGINE_USER_PAST_H

#include "engine/state/state.h"

/* NULL: only PostgreSQL knows. member is 0 for a user who is not in memory. */
const struct member_past *user_past_find(const struct engine *e, uint32_t sale, uint32_t member);
/* A paid order of the member leaves memory with so many units. */
void user_past_add_order(struct engine *e, uint32_t member, uint32_t units);
/* A paid order of the member has come back. */
void user_past_reset(struct engine *e, uint32_t member);
/* The member leaves memory. */
void user_past_forget(struct engine *e, uint32_t member);
enum result user_recall(struct engine *e, const struct command *c, struct reply *r);

#endif
