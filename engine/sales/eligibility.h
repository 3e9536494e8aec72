/* eligibility: who is eligible to order in a sale. */
#ifndef ENGINE_ELIGIBILITY_H
#define ENGINE_ELIGIBILITY_H

#include "engine/state/state.h"

enum result eligibility_grant(struct engine *e, const struct intent *in, struct reply *r);
enum result eligibility_revoke(struct engine *e, const struct intent *in, struct reply *r);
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

#endif
