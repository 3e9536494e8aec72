/* cheaper_sales: the closed sales whose buyers can still get a SKU of another sale at a lower price. */
#ifndef ENGINE_CHEAPER_SALES_H
#define ENGINE_CHEAPER_SALES_H

#include "engine/views.h"

/* Finds the next such sale, newest first. The cursor is 0 before the first call and after the last. False: there is none. */
bool engine_next_cheaper_sale(const struct engine *e, struct str than, uint64_t *cursor,
                              struct sale_view *out);

#endif
