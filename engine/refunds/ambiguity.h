/* ambiguity: refuses a refund or an exchange that leaves out `shipped` or `restock` although the field decides what happens to its
 * units. Only commands of format 10 say what they left out (command.omitted). Nothing here changes the state. */
#ifndef ENGINE_AMBIGUITY_H
#define ENGINE_AMBIGUITY_H

#include "engine/refunds/refund_plan.h"

/* holder: the order that gives back the units of the plan. Returns RESULT_OK or RESULT_AMBIGUOUS_REQUEST. */
[[nodiscard]] enum result ambiguity_check_units(const struct engine *e, const struct command *c,
                                                uint32_t holder, const struct plan *p,
                                                struct reply *r);

#endif
