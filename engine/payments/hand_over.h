/* hand_over: payment events that name an unpaid order which has since moved to another user. */
#ifndef ENGINE_HAND_OVER_H
#define ENGINE_HAND_OVER_H

#include "engine/state/state.h"

/* The order that this one has become by such moves, as far as memory knows. archived, unless NULL, gets 0 or the id of an order
 * that must be recalled to know more. */
uint64_t hand_over_follow(const struct engine *e, uint64_t id, uint64_t *archived);
/* Makes a payment event name that order, and sets in->archived. Other commands stay as they are. */
void hand_over_redirect(const struct engine *e, struct intent *in);
/* A payment report that seems to reuse an ID may name an order that has become the paid one. If memory cannot tell, this turns
 * the refusal in r into RESULT_ARCHIVED. */
void hand_over_check_conflict(const struct engine *e, const struct intent *in, struct reply *r);

#endif
