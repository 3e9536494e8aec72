/* order_strike: the ID by which an order knows its strike after it has left memory. Since format 8.
 *
 * The ID is the strike's number (denial.c). It is a field of the order, so it reaches PostgreSQL with the order's events and
 * comes back with a recall. An event must therefore follow when it is removed, or the strike could be taken back twice. */
#ifndef ENGINE_ORDER_STRIKE_H
#define ENGINE_ORDER_STRIKE_H

#include "engine/orders/order_details.h"

/* 0: it has no strike, or one of an older format. */
static inline uint32_t order_strike_id(const struct engine *e, uint32_t slot)
{
    return order_details_at(e, slot)->has_strike_id != 0 ? order_payment_at(e, slot)->strike : 0;
}

static inline void order_set_strike_id(struct engine *e, uint32_t slot, uint32_t id)
{
    edit_details(e, slot)->has_strike_id = 1;
    order_payment_edit(e, slot)->strike = id;
}

/* The strike itself stays until payment_forgive. */
static inline void order_remove_strike_id(struct engine *e, uint32_t slot)
{
    if (order_strike_id(e, slot) != 0) {
        edit_details(e, slot)->has_strike_id = 0;
    }
}

#endif
