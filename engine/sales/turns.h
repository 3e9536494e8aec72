/* turns: which waiting entry is served next. */
#ifndef ENGINE_TURNS_H
#define ENGINE_TURNS_H

#include "engine/state/state.h"

/* Somebody may have a turn for units of this SKU, for something has changed. */
void turns_look(struct engine *e, uint32_t sku);
/* The same after a change of a sale, which may be going on again. */
void turns_wake(struct engine *e, uint32_t sku);
/* Nobody waits for it whose sale goes on. */
void turns_forget(struct engine *e, uint32_t sku);
/* Whether a waiting entry wants no more of it than what is free: nobody else is served before. */
bool turns_come_first(const struct engine *e, uint32_t sku);
/* When the next can have theirs; INT64_MAX: nobody, or there is no room for orders. */
int64_t turns_next_ms(const struct engine *e);
/* Entries that wait for its SKUs may have their turns. */
void sale_look(struct engine *e, uint32_t sale);
/* Schedules the next look at the entries that wait for this SKU. */
void turns_set_due(struct engine *e, uint32_t sku, int64_t at_ms);
/* The member whose turn it is; 0: none.
 * change_ms: when a sale with entries opens or closes next, if nobody has a turn before; INT64_MAX: all are
 * over. */
uint32_t turns_find(const struct engine *e, uint32_t sku, int64_t *change_ms);

#endif
