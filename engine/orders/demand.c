/* Two order lines can take from the same stock: an adult's ticket and a child's, or a kit and one of its parts. Each check and
 * each ledger entry is therefore about their sum.
 *
 * If their offers have different oversell allowances, the smallest applies, so that the sequence
 * of the order lines does not matter. */
#include "engine/orders/demand.h"

#include "engine/sales/parts.h"
#include "engine/state/derived.h"

struct demand_item *demand_item(struct demand *d, uint32_t sku)
{
    uint32_t at = 0;
    while (at < d->count && d->item[at].sku != sku) {
        at++;
    }
    if (at == d->count) {
        CHECK(d->count < ARRAY_COUNT(d->item));
        d->item[d->count++] = (struct demand_item){.sku = sku, .allowance = UINT32_MAX};
    }
    return &d->item[at];
}

void demand_want(const struct engine *e, struct demand *d, struct order_line line,
                 uint32_t allowance)
{
    for (uint32_t i = 0; i < sku_parts_count(e, line.sku); i++) {
        struct stock_part p = sku_part(e, line.sku, i);
        struct demand_item *item = demand_item(d, p.sku);
        uint32_t of_part = part_allowance(p, allowance);
        item->wanted += (int64_t)line.quantity * p.quantity;
        item->allowance = of_part < item->allowance ? of_part : item->allowance;
    }
}

void demand_hold(const struct engine *e, struct demand *d, struct order_line line)
{
    for (uint32_t i = 0; i < sku_parts_count(e, line.sku); i++) {
        struct stock_part p = sku_part(e, line.sku, i);
        demand_item(d, p.sku)->held += (int64_t)line.quantity * p.quantity;
    }
}
