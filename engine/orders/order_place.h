/* order_place: checks and places an order. */
#ifndef ENGINE_ORDER_PLACE_H
#define ENGINE_ORDER_PLACE_H

#include "engine/orders/gate.h"

enum result order_place(struct engine *e, const struct intent *in, struct reply *r);
void order_request_begin(struct order_request *q);
/* Adds line i of a command; sku: 0 if there is none of that name. */
enum result order_request_line(struct engine *e, const struct command_line *l, uint32_t i,
                               uint32_t sku, struct order_request *q, struct reply *r);
/* All refusals once the lines are there, in their order. */
enum result order_request_check(struct engine *e, const struct order_request *q, struct reply *r);
/* The last of them: room for what follows. */
enum result order_request_check_room(const struct engine *e, const struct order_request *q,
                                     struct reply *r);
/* The id that an order of this user gets from the present command. */
uint64_t order_request_id(const struct engine *e, uint32_t user);
/* Writes the order's records, and counts it. It is unpaid, but has no units, deadline or event yet. Returns its slot. */
uint32_t order_request_store(struct engine *e, const struct order_request *q);
/* User and member are there. If it replaces an order, that one has ended, and the units are reserved already. */
void order_request_place(struct engine *e, const struct order_request *q, struct reply *r);

#endif
