/* order_details: an order's reference and its links to other orders. */
#ifndef ENGINE_ORDER_DETAILS_H
#define ENGINE_ORDER_DETAILS_H

#include "engine/state/state.h"

static inline struct order_details *edit_details(struct engine *e, uint32_t slot)
{
    if ((order_at(e, slot)->marks & ORDER_HAS_DETAILS) == 0) {
        order_edit(e, slot)->marks |= ORDER_HAS_DETAILS;
    }
    return order_details_edit(e, slot);
}

/* The newest holder; the others follow by order_details.older. 0: none. */
uint32_t order_find_reference(const struct engine *e, struct str reference);
/* Empty: it has none any more. */
void order_set_reference(struct engine *e, uint32_t slot, struct str reference);
void order_drop_reference(struct engine *e, uint32_t slot);
/* Ids of the orders before and after it; 0 leaves what there is. */
void order_set_links(struct engine *e, uint32_t slot, uint64_t replaces, uint64_t replaced_by);
uint64_t order_replaced_by(const struct engine *e, uint32_t slot); /* 0: none did */

#endif
