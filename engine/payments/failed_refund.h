/* failed_refund: the debt that a failed refund leaves, in the list of payments to refund. Since format 10. */
#ifndef ENGINE_FAILED_REFUND_H
#define ENGINE_FAILED_REFUND_H

#include "engine/state/state.h"

/* Returns the slot of the payment's debt if it is still listed, or else 0. */
uint32_t failed_refund_find(const struct engine *e, struct str payment);
/* Checks that a further debt can be listed, beside so many other events. Returns RESULT_OK, or a refusal that means "try again". */
[[nodiscard]] enum result failed_refund_check_room(const struct engine *e, struct str payment,
                                                   int64_t events, struct reply *r);
/* Lists so much of the order's refunds as owed, in addition to what is listed already. */
void failed_refund_list(struct engine *e, struct str payment, uint32_t order, int64_t amount);
/* The platform has sent money again, so at most `owed` of this debt remains. It adds at most one event. */
void failed_refund_lower(struct engine *e, uint32_t slot, int64_t owed);

#endif
