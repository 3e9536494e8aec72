/* order_replace: cancels or replaces an order. */
#ifndef ENGINE_ORDER_REPLACE_H
#define ENGINE_ORDER_REPLACE_H

#include "engine/state/state.h"

enum result order_cancel(struct engine *e, const struct command *c, struct reply *r);
enum result order_replace(struct engine *e, const struct command *c, struct reply *r);

struct order_request;
/* Begins a request that takes the place of the order in this slot. */
void order_request_begin_instead(const struct engine *e, uint32_t slot, struct order_request *q);
/* Cancels that order, which is unpaid, and places this one. All checks have passed. */
void order_place_instead(struct engine *e, const struct command *c, struct order_request *q,
                         struct reply *r);
/* RESULT_OK, or the refusal to change an order for which a payment is under way. */
enum result order_check_no_payment_pending(const struct engine *e, uint32_t slot, struct reply *r);

#endif
