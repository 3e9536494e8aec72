/* order_exchange: moves the units of an order to a new order. */
#ifndef ENGINE_ORDER_EXCHANGE_H
#define ENGINE_ORDER_EXCHANGE_H

#include "engine/state/state.h"

/* The reply is about the new order. For a paid one, `token` is the order that has the payment, and `refunded_amount` what this
 * exchange has refunded of it. */
enum result order_exchange(struct engine *e, const struct command *c, struct reply *r);

#endif
