/* payment: applies a reported payment. */
#ifndef ENGINE_PAYMENT_H
#define ENGINE_PAYMENT_H

#include "engine/state/state.h"

enum result order_pay(struct engine *e, const struct intent *in, struct reply *r);
/* The command reports that no money came, and pays nothing. Nothing happened, so its answer is not kept:
 * the same payment may be reported again when there is money. */
bool payment_is_none(const struct engine *e, const struct intent *in, enum result result);

#endif
