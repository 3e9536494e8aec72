/* order_evict: recalled orders leave memory early when their room is needed. */
#ifndef ENGINE_ORDER_EVICT_H
#define ENGINE_ORDER_EVICT_H

#include "engine/state/state.h"

/* Puts a recalled order at the end of the queue of those that can be evicted. */
void order_evict_enqueue(struct engine *e, uint32_t slot);
/* When order_evict_step has work to do; INT64_MAX if it has none. */
int64_t order_evict_due_ms(const struct engine *e);
/* Does a bounded part of the eviction of the first order in the queue. */
void order_evict_step(struct engine *e);
/* Evicts this recalled order although there is room, if its grace period is over and PostgreSQL has its last change. */
void order_evict_if_idle(struct engine *e, uint32_t slot);

#endif
