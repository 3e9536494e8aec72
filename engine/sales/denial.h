/* denial: strikes and denials of users. */
#ifndef ENGINE_DENIAL_H
#define ENGINE_DENIAL_H

#include "engine/state/state.h"

enum result denial_put(struct engine *e, const struct command *c, struct reply *r);
enum result denial_remove(struct engine *e, const struct command *c, struct reply *r);
bool user_denied(const struct engine *e, const struct user *u);
/* The number that the user's next strike gets. */
uint32_t denial_next_strike(const struct engine *e, uint32_t user);
/* The sale must count strikes. Returns the strike's number, 0 when there is none to take back. */
uint32_t denial_strike(struct engine *e, uint32_t user, const struct sale *s);
/* That strike was none, nor is there a denial that would not have come without it. */
void denial_take_back(struct engine *e, uint32_t user, uint32_t strike);
void denial_end(struct engine *e, uint32_t user);

#endif
