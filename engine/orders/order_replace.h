/* order_replace: cancels or replaces an order. */
#ifndef ENGINE_ORDER_REPLACE_H
#define ENGINE_ORDER_REPLACE_H

#include "engine/state/state.h"

enum result order_cancel(struct engine *e, const struct command *c, struct reply *r);
enum result order_replace(struct engine *e, const struct command *c, struct reply *r);

#endif
