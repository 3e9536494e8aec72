/* user: users, their part in each sale, their rights and denials. */
#ifndef ENGINE_USER_H
#define ENGINE_USER_H

#include "engine/state/state.h"

enum result eligibility_grant(struct engine *e, const struct intent *in, struct reply *r);
enum result eligibility_revoke(struct engine *e, const struct intent *in, struct reply *r);
enum result denial_put(struct engine *e, const struct command *c, struct reply *r);
enum result denial_remove(struct engine *e, const struct command *c, struct reply *r);

/* ---- user.c: users and members ---- */

struct str user_id(const struct engine *e, const struct user *u);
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
/* Adds the user, too, if it is not known yet (0). */
uint32_t member_add(struct engine *e, uint32_t sale, uint32_t *user, struct str id, uint64_t hash);
/* The member must have no orders; the caller takes it out of the sale's chain. */
void member_remove(struct engine *e, uint32_t member);

/* ---- eligibility.c ---- */

/* Whether the sale's limits allow one more right. */
bool eligibility_rights_left(const struct engine *e, uint32_t sale);
/* Whether the member can still use its right, if it has one. */
bool eligibility_in_time(const struct engine *e, uint32_t member);
void eligibility_take_away(struct engine *e, uint32_t member);
/* The time to use it is over: it ends, unless there is an order. */
void eligibility_end(struct engine *e, uint32_t member);
/* An order of the member has ended unpaid: the right may be unused again, and too old. */
void eligibility_order_ended(struct engine *e, uint32_t member);
/* The member is about to be forgotten. */
void eligibility_forget(struct engine *e, uint32_t member);

/* ---- denial.c ---- */

bool user_denied(const struct engine *e, const struct user *u);
/* Returns the strike's number, 0 when there is none to take back. */
uint32_t denial_strike(struct engine *e, uint32_t user, const struct sale *s);
/* That strike was none, nor is there a denial that would not have come without it. */
void denial_take_back(struct engine *e, uint32_t user, uint32_t strike);
void denial_end(struct engine *e, uint32_t user);

#endif
