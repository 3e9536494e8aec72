/* payment_settle: what a payment changes in its order. */
#ifndef ENGINE_PAYMENT_SETTLE_H
#define ENGINE_PAYMENT_SETTLE_H

#include "engine/payments/payment_check.h"

/* Pays the order, makes it refund_due or rejects the payment. The caller has checked the room for one event. */
void payment_settle(struct engine *e, uint32_t slot, const struct command *c,
                    struct payment_outcome outcome);
/* Adds the reported payment to the newest event. why: see returnable_why. */
void payment_describe_event(struct engine *e, struct event *v, const struct command *c,
                            uint8_t why);
/* The strike for an order that expired is taken back. */
void payment_forgive(struct engine *e, uint32_t slot);
/* Whether a payment with this result needs one more event, because it is rejected but removes the order's strike ID. */
bool payment_rejection_updates(const struct engine *e, uint32_t slot, enum result result);

#endif
