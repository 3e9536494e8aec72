/* shortfall: the units of an order that are not there. A kit counts if it lacks any part. */
#ifndef ENGINE_SHORTFALL_H
#define ENGINE_SHORTFALL_H

#include "engine/orders/order.h"

/* For each order line, how many of its `units` are absent from the stock (stock_count_absent). Writing them off removes nothing
 * that could come back. stays_on_hand: see shelf_count_removable. */
void order_units_missing(const struct engine *e, const struct order_line *lines,
                         const uint32_t *units, uint32_t count, bool stays_on_hand,
                         uint32_t *missing);

/* The units of an order that was just paid, and that the shelf cannot cover after the orders that were paid before it.
 * Backorders within a cart's floor or an offer's oversell allowance do not count. 0 in older formats. */
int64_t order_units_uncovered(const struct engine *e, uint32_t slot);

#endif
