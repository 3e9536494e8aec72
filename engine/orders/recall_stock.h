/* recall_stock: whether the stock explains the units of a row that is being recalled. */
#ifndef ENGINE_RECALL_STOCK_H
#define ENGINE_RECALL_STOCK_H

#include "engine/orders/order.h"

/* lines: the row's order lines with their SKUs. It can evict another recalled order.
 *
 *     RESULT_OK         the row's paid units are among those of the orders that have left memory
 *     RESULT_INVALID    the row contradicts the stock
 *     RESULT_CAPACITY   other orders must leave memory first, so the leader repeats the recall */
[[nodiscard]] enum result recall_stock_check(struct engine *e, const struct order_view *row,
                                             const struct order_line *lines, struct reply *r);

#endif
