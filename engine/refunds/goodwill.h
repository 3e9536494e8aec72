/* goodwill: the refunds that the shop has marked as paying for none of the order's units. Since format 8.
 *
 * The order that has the payment keeps their sum, and unit_worth.c counts it as if the order still held that money. A failed refund
 * leaves the sum as it is, because the shop still owes the money. Since format 10, a withdrawn refund lowers it. */
#ifndef ENGINE_GOODWILL_H
#define ENGINE_GOODWILL_H

#include <sys/param.h>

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

/* Call it when `amount` has been taken off the order's refunds. A total does not tell which refund was withdrawn, so goodwill goes
 * first: too little of it makes a return ask for its amount, whereas too much would hide a refund, which is then paid twice. */
static inline void order_lower_goodwill(struct engine *e, uint32_t slot, int64_t amount,
                                        bool is_withdrawn)
{
    int64_t before = order_goodwill(e, slot);
    if (before == 0 || amount == 0 || !rule_in_force(e, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        return;
    }
    int64_t left = is_withdrawn ? MAX(before - amount, 0) : before;
    left = MIN(left, order_more_at(e, slot)->refunded_amount);
    edit_details(e, slot)->has_goodwill = left > 0 ? 1 : 0;
    order_hold_edit(e, slot)->goodwill_amount = left;
}

#endif
