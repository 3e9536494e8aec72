/* user: users, and their part in each sale. */
#ifndef ENGINE_USER_H
#define ENGINE_USER_H

#include "engine/state/state.h"

uint32_t user_find(const struct engine *e, struct str id, uint64_t hash);
uint32_t user_add(struct engine *e, struct str id, uint64_t hash);
/* Forgets a user of whom nothing is known any more. */
void user_release(struct engine *e, uint32_t user);
uint32_t member_find(const struct engine *e, uint32_t sale, uint32_t user);
/* The same by their ids; also of an empty engine. */
uint32_t member_look_up(const struct engine *e, struct str sale, struct str user);
/* RESULT_OK, or the refusal when there is no room for those that are still to be added (0). */
enum result member_check_room(const struct engine *e, uint32_t user, uint32_t member,
                              struct reply *r);
/* Whether the member's total has room for so many more units. member: 0 for a new one. */
bool member_can_count(const struct engine *e, uint32_t member, uint32_t units);
/* Adds the user, too, if it is not known yet (0). */
uint32_t member_add(struct engine *e, uint32_t sale, uint32_t *user, struct str id, uint64_t hash);

#endif
