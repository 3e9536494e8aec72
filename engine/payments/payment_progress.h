/* payment_progress: payments that are under way. */
#ifndef ENGINE_PAYMENT_PROGRESS_H
#define ENGINE_PAYMENT_PROGRESS_H

#include "engine/state/state.h"

/* The reply has the order's status and deadline, and in `detail` whether a payment is under way now. RESULT_INVALID: the sale
 * does not hold orders for payments. */
enum result payment_progress(struct engine *e, const struct command *c, struct reply *r);

#endif
