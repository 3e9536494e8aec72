/* to_restock: units that a refund at the payment platform has left on the shelf. Since format 10. docs/internals/design/stock.md
 *
 * The platform cannot say what becomes of units, so its refund takes them out of `received`. In a shop that records shipments, the
 * unshipped ones are known to be there, and this figure keeps them on hand until they are counted or return with their order.
 *
 * All SKUs here are without parts. Nothing fails, and nothing that is available depends on the figure. */
#ifndef ENGINE_TO_RESTOCK_H
#define ENGINE_TO_RESTOCK_H

#include "engine/state/state.h"

/* Does nothing unless the shop records shipments. */
void to_restock_add(struct engine *e, uint32_t sku, int64_t units);
/* So many unshipped units are back in `received`. If the figure did not include them all, it stops at 0. */
void to_restock_remove(struct engine *e, uint32_t sku, int64_t units);
/* A count has found the units, or they are not there. */
void to_restock_clear(struct engine *e, uint32_t sku);

#endif
