/* payment_check: whether an order takes a payment. */
#ifndef ENGINE_PAYMENT_CHECK_H
#define ENGINE_PAYMENT_CHECK_H

#include "engine/orders/gate.h"

/* What becomes of a payment. With RESULT_OK, one that is not accepted makes its order refund_due. */
struct payment_outcome {
    enum result result;
    bool in_time;           /* the order is still waiting */
    bool accepted;          /* it will be paid */
    bool forgiven;          /* its strike is taken back */
    enum late_refusal late; /* why its order becomes refund_due */
};

/* refunded: what went back of the payment before. is_retimed: the order waits for the refund of this very payment. The result
 * is RESULT_ARCHIVED if the user's totals must be recalled first. */
struct payment_outcome payment_check(struct engine *e, uint32_t slot, const struct command *c,
                                     int64_t refunded, bool is_retimed);
/* Whether an expired order may take its units again. It can return RESULT_ARCHIVED too. WAY_LATE_PAYMENT includes
 * WAY_LATE_PAYMENT_AS_ORDER. */
enum result payment_check_units(struct engine *e, uint32_t slot, enum way way);

#endif
