/* order_settle: ends a reservation. */
#ifndef ENGINE_ORDER_SETTLE_H
#define ENGINE_ORDER_SETTLE_H

#include "engine/state/state.h"

/* Ends a reservation because its user does not want it. */
void order_give_up(struct engine *e, uint32_t slot, const struct command *c);
/* Ends a reservation that costs nothing. */
void order_pay_free(struct engine *e, uint32_t slot);
/* Ends a reservation whose deadline is over. */
void order_expire(struct engine *e, uint32_t slot);
/* Finds the order of a command, expired if it is overdue; 0: none. */
uint32_t order_settle(struct engine *e, uint64_t id);
/* Sets the status, perhaps the same: a new version, and a new time to leave memory. */
void order_set_status(struct engine *e, uint32_t slot, enum order_status status);
/* The order as it is now, for the answer to a command that is about it. */
void order_reply(const struct order *o, struct reply *r);
/* Ends a reservation: out of pending_payment, into status. */
void order_end(struct engine *e, uint32_t slot, enum order_status status);

#endif
