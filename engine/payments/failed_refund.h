/* failed_refund: the debt that a failed refund leaves, in the list of payments to refund. Since format 10. */
#ifndef ENGINE_FAILED_REFUND_H
#define ENGINE_FAILED_REFUND_H

#include "engine/state/state.h"

/* Returns the slot of the payment's debt if it is still listed, or else 0. */
uint32_t failed_refund_find(const struct engine *e, struct str payment);
/* Whether a refund of this payment has ever failed, as far as the list remembers. */
bool failed_refund_is_known(const struct engine *e, struct str payment);
/* Returns the ID of the payment that this debt is of. It is incomplete if it left no room for the suffix. */
struct str failed_refund_payment(const struct returnable *debt);
/* Checks the room for a further debt, for so many events, and for that of an entry which it replaces.
 * Returns RESULT_OK, or a refusal that means "try again". */
[[nodiscard]] enum result failed_refund_check_room(const struct engine *e, struct str payment,
                                                   int64_t events, struct reply *r);
/* Lists so much of the order's refunds as owed, in addition to what is listed already. covered: so much more has failed, but the
 * buyer has it through a dispute. */
void failed_refund_list(struct engine *e, struct str payment, uint32_t order, int64_t amount,
                        int64_t covered);
/* The platform has sent money again, so at most `owed` of this debt remains. It adds at most one event. */
void failed_refund_lower(struct engine *e, uint32_t slot, int64_t owed);

#endif
