/* See shortfall.h. */
#include "engine/shelf/shortfall.h"

#include <sys/param.h>

#include "engine/orders/demand.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/shelf/shelf.h"
#include "engine/state/derived.h"

/* Returns the units that a part of an ordered SKU lacks. */
typedef int64_t (*lacking_fn)(const struct engine *e, void *context, uint32_t sku,
                              struct stock_part part);

/* Two order lines can share a part, and each lacking unit counts only for the first. */
static void count_incomplete(const struct engine *e, lacking_fn lacking, void *context,
                             const struct order_line *lines, const uint32_t *units, uint32_t count,
                             uint32_t *incomplete)
{
    for (uint32_t i = 0; i < count; i++) {
        int64_t most = 0;
        for (uint32_t k = 0; k < sku_parts_count(e, lines[i].sku); k++) {
            const struct stock_part p = sku_part(e, lines[i].sku, k);
            int64_t left = lacking(e, context, lines[i].sku, p);
            for (uint32_t earlier = 0; earlier < i && left > 0; earlier++) {
                left -=
                    (int64_t)incomplete[earlier] * sku_part_quantity(e, lines[earlier].sku, p.sku);
            }
            if (left > 0) {
                most = MAX(most, (left + p.quantity - 1) / p.quantity);
            }
        }
        incomplete[i] = (uint32_t)MIN(most, units[i]);
    }
}

/* All units that an order gives back. */
struct given_back {
    struct demand demand;
    bool stays_on_hand;
};

static int64_t count_absent(const struct engine *e, void *context, uint32_t, struct stock_part part)
{
    struct given_back *given = context;
    return stock_count_absent(e, part.sku, demand_item(&given->demand, part.sku)->held,
                              shelf_count_removable(e, part.sku, given->stays_on_hand));
}

void order_units_missing(const struct engine *e, const struct order_line *lines,
                         const uint32_t *units, uint32_t count, bool stays_on_hand,
                         uint32_t *missing)
{
    struct given_back given;
    given.demand.count = 0;
    given.stays_on_hand = stays_on_hand;
    for (uint32_t i = 0; i < count; i++) {
        demand_hold(e, &given.demand, (struct order_line){lines[i].sku, units[i], 0});
    }
    count_incomplete(e, count_absent, &given, lines, units, count, missing);
}

/* Shipped units are part of both `sold` and `received`, so they cancel out. */
static int64_t count_uncovered(const struct engine *e, void *sale_slot, uint32_t sku,
                               struct stock_part part)
{
    uint32_t sale = *(const uint32_t *)sale_slot;
    int64_t lacking = sku_at(e, part.sku)->sold - sku_at(e, part.sku)->received;
    if (lacking <= 0) {
        return 0;
    }
    if (sale_is_catalogue(e, sale)) {
        return lacking + MIN(sku_shelf_at(e, part.sku)->floor, 0);
    }
    const struct offer *offer = sale_offer(e, sale, sku);
    return lacking - (offer != NULL ? part_allowance(part, offer->oversell_allowance) : 0);
}

int64_t order_units_uncovered(const struct engine *e, uint32_t slot)
{
    if (!rule_in_force(e, RULE_SHELF_IS_KNOWN)) {
        return 0;
    }
    struct order_line lines[ORDER_LINES_MAX];
    uint32_t units[ORDER_LINES_MAX];
    uint32_t uncovered[ORDER_LINES_MAX];
    uint32_t count = order_lines(e, order_at(e, slot), lines);
    order_get_shipped(e, slot, units); /* A free order can ship before it is confirmed. */
    for (uint32_t i = 0; i < count; i++) {
        CHECK(units[i] <= lines[i].quantity);
        units[i] = lines[i].quantity - units[i];
    }
    uint32_t sale = order_sale(e, slot);
    count_incomplete(e, count_uncovered, &sale, lines, units, count, uncovered);
    int64_t total = 0;
    for (uint32_t i = 0; i < count; i++) {
        total += uncovered[i];
    }
    return total;
}
