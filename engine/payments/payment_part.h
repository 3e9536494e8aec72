/* payment_part: payments that were returned in part. */
#ifndef ENGINE_PAYMENT_PART_H
#define ENGINE_PAYMENT_PART_H

#include "engine/state/state.h"

/* Adds an event about a payment that is in the list of those to return, or was. Returns what stands beside it. */
struct event_payment *payment_event_add(struct engine *e, enum event_kind kind,
                                        uint32_t returnable);
/* So much of the payment went back until now, in all, and not all of it. It is in the list, or is again. The caller has
 * made sure of room there, and for an event. */
void payment_part_returned(struct engine *e, uint32_t returnable, int64_t total);
/* How many payments to return went back in part, and an event for each. */
uint32_t payment_parts(const struct engine *e);
void payment_parts_tell(struct engine *e);

#endif
