/* unit_worth_older: what units are worth before format 10. */
#ifndef ENGINE_UNIT_WORTH_OLDER_H
#define ENGINE_UNIT_WORTH_OLDER_H

#include "engine/refunds/unit_worth.h"

/* Like unit_worth_of, but no money counts as unassigned. */
struct unit_worth unit_worth_by_price_cuts(const struct engine *e, struct order_pair pair,
                                           const uint32_t units[static ORDER_LINES_MAX]);

#endif
