/* turn: which waiting entry gets the free units of a part. These functions decide, and turns.h schedules them. */
#ifndef ENGINE_TURN_H
#define ENGINE_TURN_H

#include "engine/state/state.h"

struct turn {
    uint32_t member; /* whose turn it is; 0: nobody's */
    /* Otherwise, the member for whom free units are kept, how many, and until when. All are 0 if none are kept. */
    uint32_t kept_for;
    int64_t kept_units, kept_until_ms;
    int64_t spare_units; /* that others can take meanwhile, whatever their oversell allowance */
    bool is_paused;      /* its sale is, so kept_until_ms moves on with the time */
};

/* How many of these free units of a part are not kept. */
static inline int64_t turn_spare(struct turn t, int64_t free)
{
    return t.kept_for != 0 && t.spare_units < free ? t.spare_units : free;
}

struct turn turn_find(const struct engine *e, uint32_t part);
/* What an order must leave of a part. Unlike turn_find, this skips entries that exceed lowered limits. */
struct turn turn_find_claim(const struct engine *e, uint32_t part);
/* Whether an entry of this sale could have its turn if the sale were open. */
bool turn_is_owed(const struct engine *e, uint32_t sale);
/* The units of a part that entries wait for in sales that have not ended, including draws that are not drawn yet.
 * If they want more than is available, the result may be any positive number from the available units up. */
int64_t turn_units_awaited(const struct engine *e, uint32_t part);
/* Whether the sale has not ended and gives no turns now, so that other sales leave units to its entries; since format 10. */
bool turn_sale_is_idle(const struct engine *e, uint32_t sale);
/* As turn_units_awaited, but only for the idle sales to which the direct orders of this drop leave units. */
int64_t turn_units_awaited_elsewhere(const struct engine *e, uint32_t part, uint32_t sale);
/* Whether a draw that is neither drawn nor over has an entry for the part, even one that cannot be filled now. */
bool turn_awaits_draw(const struct engine *e, uint32_t part);

#endif
