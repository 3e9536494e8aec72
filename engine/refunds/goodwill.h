/* goodwill: the refunds that the shop has marked as paying for none of the order's units. Since format 8.
 *
 * The order that has the payment keeps their sum, and unit_worth.c counts it as if the order still held that money. The sum never
 * falls: the platform does not tell which refund has failed, and the shop still owes the money. */
#ifndef ENGINE_GOODWILL_H
#define ENGINE_GOODWILL_H

#include "engine/orders/order_details.h"

static inline int64_t order_goodwill(const struct engine *e, uint32_t slot)
{
    return order_details_at(e, slot)->has_goodwill != 0 ? order_hold_at(e, slot)->goodwill_amount
                                                        : 0;
}

/* The sum does not grow beyond `refunded`, the total of all refunds, when a failed refund is recorded again. */
static inline void order_add_goodwill(struct engine *e, uint32_t slot, int64_t amount,
                                      int64_t refunded)
{
    int64_t before = order_goodwill(e, slot);
    int64_t added = amount < refunded - before ? amount : refunded - before;
    if (added > 0) {
        edit_details(e, slot)->has_goodwill = 1;
        order_hold_edit(e, slot)->goodwill_amount = before + added;
    }
}

#endif
