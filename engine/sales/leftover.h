/* leftover: how many of the free units of a part a closed sale has left over. */
#ifndef ENGINE_LEFTOVER_H
#define ENGINE_LEFTOVER_H

#include "engine/state/state.h"

/* All free units if the sale has not stopped selling the part, or nothing was added since. Negative if units are missing or oversold. */
int64_t leftover_units(const struct engine *e, uint32_t sale, uint32_t part);
/* A sale offers this SKU. Additions to other SKUs are not remembered, so that a large catalogue needs no memory for them. */
void leftover_note_offer(struct engine *e, uint32_t sku);
/* The terms or the state of a sale have changed. */
void leftover_note_terms(struct engine *e, uint32_t sale, const struct sale *old);
/* Units are about to be added to a part. */
void leftover_note_addition(struct engine *e, uint32_t part);
/* Call it before a refund or an exchange in this sale restocks the part. Since format 10, a catalogue's return is an addition. */
void leftover_note_restock(struct engine *e, uint32_t sale, uint32_t part);
/* An order of this sale has released so many units of a SKU; negative: it has taken them. */
void leftover_change(struct engine *e, uint32_t sale, uint32_t sku, int64_t units);

#endif
