/* order_find: sorts and selects order ids. */
#ifndef ENGINE_ORDER_FIND_H
#define ENGINE_ORDER_FIND_H

#include "engine/state/state.h"

/* Lets ids[at] sink in a heap whose least id is its first; makes such a heap. */
void order_ids_sink(uint64_t *ids, size_t count, size_t at);
void order_ids_heapify(uint64_t *ids, size_t count);
/* The largest first. */
void order_ids_sort(uint64_t *ids, size_t count);
/* Adds an id to the `max` largest that are kept. */
void order_ids_keep(uint64_t *ids, size_t *count, size_t max, uint64_t id);

#endif
