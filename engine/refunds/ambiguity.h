/* ambiguity: refuses a refund or an exchange that leaves out a field although it decides what happens to the units or the
 * money. Only commands of format 10 say what they left out (command.omitted). Nothing here changes the state. */
#ifndef ENGINE_AMBIGUITY_H
#define ENGINE_AMBIGUITY_H

#include "engine/refunds/refund_plan.h"

/* Both return RESULT_OK or RESULT_AMBIGUOUS_REQUEST.
 * holder: the order that gives back the units of the plan. leaves_fewer: a hand-over gives the new owner fewer units than that
 * order has. */
[[nodiscard]] enum result ambiguity_check_units(const struct engine *e, const struct command *c,
                                                uint32_t holder, const struct plan *p,
                                                bool leaves_fewer, struct reply *r);
/* Refuses a refund without units that may repeat one that the platform has reported. */
[[nodiscard]] enum result ambiguity_check_repetition(const struct engine *e,
                                                     const struct command *c,
                                                     struct order_pair pair, struct reply *r);

#endif
