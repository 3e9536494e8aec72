/* payment_older: what payment.h decides, in data format 1. */
#ifndef ENGINE_PAYMENT_OLDER_H
#define ENGINE_PAYMENT_OLDER_H

#include "engine/state/state.h"

enum result payment_older_pay(struct engine *e, const struct command *c, struct reply *r);

#endif
