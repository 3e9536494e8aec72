/* payment_progress: payments that are under way. */
#ifndef ENGINE_PAYMENT_PROGRESS_H
#define ENGINE_PAYMENT_PROGRESS_H

#include "engine/state/state.h"

/* The reply has the order's status and deadline, and in `detail` whether a payment is under way now. RESULT_INVALID: the sale
 * does not hold orders for payments. */
enum result payment_progress(struct engine *e, const struct command *c, struct reply *r);
/* If the money of this payment is gone, the order with this id, or the one that it was handed over to, stops waiting for it.
 * Returns whether that ended its hold. */
bool payment_end_hold(struct engine *e, uint64_t order, struct str id);

#endif
