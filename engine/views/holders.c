/* Which orders in memory hold units of a SKU: for whoever must tell buyers that units are missing.
 *
 * Unpaid ones are all in the queue of deadlines. For paid ones every record is looked at: only clusters
 * without PostgreSQL ask that, which has the others. */
#include "engine/orders/demand.h"
#include "engine/orders/order.h"
#include "engine/sales/stock.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "engine/views/order_find.h"

/* Units of the SKU that the order still holds, also as parts; 0: it is not one of those. */
static int64_t units_held(const struct engine *e, uint32_t slot, uint32_t sku,
                          const struct order_filter *f)
{
    const struct order *o = order_at(e, slot);
    struct order_line lines[ORDER_LINES_MAX];
    if (o->id == 0 || (f->before != 0 && o->id >= f->before) ||
        (f->statuses >> o->status & 1) == 0) {
        return 0;
    }
    struct demand d;
    d.count = 0;
    for (uint32_t i = 0, count = order_lines_left(e, slot, lines); i < count; i++) {
        demand_hold(e, &d, lines[i]);
    }
    return demand_item(&d, sku)->held;
}

size_t engine_find_holders(const struct engine *e, struct str sku, const struct order_filter *f,
                           uint64_t *ids, size_t max)
{
    uint32_t slot = engine_initialized(e) ? sku_find(e, sku, hash_str(&e->secret, sku)) : 0;
    bool unpaid = f->statuses == 1u << ORDER_PENDING_PAYMENT;
    uint32_t end = slot == 0 ? 0 : unpaid ? e->pending.count : order_used(e);
    size_t count = 0;
    for (uint32_t i = 0; i < end; i++) {
        uint32_t order = unpaid ? e->pending.slot[(ptrdiff_t)i * e->pending.step] : i + 1;
        if (units_held(e, order, slot, f) == 0) {
            continue;
        }
        uint64_t id = order_at(e, order)->id;
        order_ids_keep(ids, &count, max, id);
    }
    order_ids_sort(ids, count);
    return count;
}
