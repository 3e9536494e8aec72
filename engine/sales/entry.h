/* entry: who waits in the waiting line of a sale. */
#ifndef ENGINE_ENTRY_H
#define ENGINE_ENTRY_H

#include "engine/state/state.h"

/* As it is shown: a waiting one is over while the sale cannot sell to it. */
enum entry_state entry_state_of(const struct engine *e, uint32_t member);
/* It does not wait any more. */
void entry_end(struct engine *e, uint32_t member, enum entry_state state);
void entry_forget(struct engine *e, uint32_t member);
/* It has its rank, by arrival or from a draw: it waits for its turn. */
void entry_set_rank(struct engine *e, uint32_t member, uint64_t rank);

#endif
