/* order_outdated: orders whose rows cannot be trusted, because PostgreSQL has lost events. */
#ifndef ENGINE_ORDER_OUTDATED_H
#define ENGINE_ORDER_OUTDATED_H

#include "engine/state/state.h"

/* Applies COMMAND_LOSS_RECORD. */
enum result loss_record(struct engine *e, const struct command *c);

/* Whether the order in this slot was placed before an accepted loss, and was loaded from PostgreSQL. */
bool order_may_be_outdated(const struct engine *e, uint32_t slot);

/* Whether this refund, exchange or shipment must not move units of the order in this slot: the order may be outdated, and the
 * caller has not confirmed it. */
bool order_needs_confirmation(const struct engine *e, uint32_t slot, const struct command *c);

/* When an order that is being recalled leaves again unless it changes. One that may be outdated leaves within seconds, because it
 * may claim the sold units of a correct order. Before format 10, that one cannot be recalled meanwhile (recall_stock.c). */
int64_t order_limit_stay(const struct engine *e, uint64_t id, int64_t due_ms);

/* Call it before the order in this slot leaves memory. */
void order_note_outdated_left(struct engine *e, uint32_t slot);

#endif
