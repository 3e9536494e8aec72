/* order_recall: brings orders back from PostgreSQL. */
#ifndef ENGINE_ORDER_RECALL_H
#define ENGINE_ORDER_RECALL_H

#include "engine/state/state.h"

enum result order_recall(struct engine *e, const struct command *c, struct reply *r);
enum result orders_prune(struct engine *e, const struct command *c, struct reply *r);

#endif
