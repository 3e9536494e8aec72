/* idempotency: answers under keys. */
#ifndef ENGINE_IDEMPOTENCY_H
#define ENGINE_IDEMPOTENCY_H

#include "engine/state/state.h"

/* Answers a command whose key is known. Returns false when it is new. */
bool idempotency_answer(struct engine *e, const struct intent *in, struct reply *r);
/* Whether there is room for one more answer. */
bool idempotency_has_room(const struct engine *e, bool of_refused_order);
/* Remembers the answer under the command's key. */
void idempotency_store(struct engine *e, const struct intent *in, const struct reply *r);
/* Forgets an answer, or waits on when the sale it names goes on longer. */
void idempotency_retire(struct engine *e, uint32_t answer);
/* Whether the answer to this payment is known; then also which order it paid, 0 for none. */
bool idempotency_order(const struct engine *e, struct hash128 key, uint64_t *order);

#endif
