/* order_update: changes the deadline or the texts of an order. */
#ifndef ENGINE_ORDER_UPDATE_H
#define ENGINE_ORDER_UPDATE_H

#include "engine/state/state.h"

enum result order_extend(struct engine *e, const struct command *c, struct reply *r);
enum result order_refer(struct engine *e, const struct command *c, struct reply *r);
enum result order_describe(struct engine *e, const struct command *c, struct reply *r);

#endif
