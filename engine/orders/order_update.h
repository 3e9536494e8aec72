/* order_update: changes the deadline or the texts of an order. */
#ifndef ENGINE_ORDER_UPDATE_H
#define ENGINE_ORDER_UPDATE_H

#include "engine/state/state.h"

enum result order_extend(struct engine *e, const struct command *c, struct reply *r);
enum result order_refer(struct engine *e, const struct command *c, struct reply *r);
enum result order_describe(struct engine *e, const struct command *c, struct reply *r);

/* Of an unpaid order. */
void order_set_deadline(struct engine *e, uint32_t slot, int64_t pay_by_ms);
/* One change of the order, whose status stays, and its event. */
void order_tell_update(struct engine *e, uint32_t slot, const struct command *c);

#endif
