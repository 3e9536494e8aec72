/* order_shipped: how many units of each order line have left the shelf. Since format 9.
 *
 * Of a paid order, these are among the units that it holds, and each SKU's `shipped` is their sum. A refunded order keeps the
 * numbers of the units that its last refund wrote off, outside that sum, so that a won dispute restores them as they were.
 *
 * Arrays have one item for each order line. */
#ifndef ENGINE_ORDER_SHIPPED_H
#define ENGINE_ORDER_SHIPPED_H

#include "engine/orders/order.h"
#include "engine/state/event_kind.h"

/* These change the order and its SKUs, and add one event, unless all `units` are 0. The caller has made sure of room for it. */
void order_raise_shipped(struct engine *e, uint32_t slot, const uint32_t *units,
                         enum shipment_cause cause, const struct command *c);
void order_lower_shipped(struct engine *e, uint32_t slot, const uint32_t *units,
                         enum shipment_cause cause, const struct command *c);

/* Call it before the event of a shipment or of an import is added. */
void shipments_note_first(struct engine *e);
/* Call it right after the raise to format 10, because format 9 does not note the first shipment. It reads every SKU. */
void shipments_note_earlier(struct engine *e);

/* Call it before the event of an imported shipment is added. */
void shipments_note_import(struct engine *e);
/* Whether nobody has said if the written-off units of this refunded order had been shipped. The import of a shop's earlier
 * shipments covers only paid orders, so that is true of the refunds before it. Since format 10, it is not true of those after the
 * shop's first shipment, because an import can also be the late record of a single parcel. */
bool order_shipped_is_unknown(const struct engine *e, uint32_t slot);

/* Of so many units that an order line gives back, those that are shipped. */
static inline uint32_t shipped_among(uint32_t given_back, uint32_t held, uint32_t shipped,
                                     bool shipped_first)
{
    if (shipped_first) {
        return given_back < shipped ? given_back : shipped;
    }
    uint32_t unshipped = held - shipped;
    return given_back > unshipped ? given_back - unshipped : 0;
}

#endif
