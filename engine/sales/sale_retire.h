/* sale_retire: forgets the members of an ended sale. */
#ifndef ENGINE_SALE_RETIRE_H
#define ENGINE_SALE_RETIRE_H

#include "engine/state/state.h"

/* Retires one member of an ended sale, or parks the sale until nothing needs its members. */
void sale_retire_step(struct engine *e, uint32_t sale);
/* The member must have no orders; the caller takes it out of the sale's chain. */
void member_remove(struct engine *e, uint32_t member);
/* An order of the member has left memory, so the member and its sale may be ready to retire. */
void sale_note_order_left(struct engine *e, uint32_t member);
/* The sale is new, or has a new definition. */
void sale_schedule_retirement(struct engine *e, uint32_t sale);

#endif
