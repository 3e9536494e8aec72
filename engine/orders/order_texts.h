/* order_texts: the texts of an order. */
#ifndef ENGINE_ORDER_TEXTS_H
#define ENGINE_ORDER_TEXTS_H

#include "engine/state/state.h"

/* All that it has, its reference too; they borrow from the state. */
void order_texts_get(const struct engine *e, uint32_t slot,
                     struct str texts[static ORDER_TEXT_COUNT]);
void order_texts_set(struct engine *e, uint32_t slot,
                     const struct str texts[static ORDER_TEXT_COUNT]);
/* The event, in its slot of the ring, keeps those that the order has now, without the reference; and gives them back. */
void event_texts_keep(struct engine *e, struct event *v, uint32_t event, uint32_t order);
void event_texts_get(const struct engine *e, uint32_t event,
                     struct str texts[static ORDER_TEXT_COUNT]);

#endif
