/* cart: what only the orders of a catalogue sale can do, and what they cannot. */
#ifndef ENGINE_CART_H
#define ENGINE_CART_H

#include "engine/orders/gate.h"

/* Whether the command's sender and order lines suit this sale, which may be of either kind. */
enum result cart_check(const struct engine *e, uint32_t sale, const struct command *c,
                       struct reply *r);
/* The same for any command but ORDER_PLACE. It passes if its order or sale is not found. */
enum result cart_check_command(const struct engine *e, const struct command *c, struct reply *r);
/* The price of an order line that the command names at this position, counted from 1. */
enum result cart_find_price(const struct order_request *q, const struct command_line *line,
                            uint32_t sku, uint32_t mention, int64_t *price, struct reply *r);

#endif
