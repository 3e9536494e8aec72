/* A SKU with parts has no stock of its own. Orders name it, and each move of its units (stock.c) moves those of its parts.
 * Parts are fixed when the SKU is created and have no parts themselves, so there is no cycle, and an order gives back exactly
 * what it took. docs/internals/design/sales.md.
 *
 * This file derives what is shown of such a SKU: each figure is what the scarcest part allows. */
#include "engine/sales/parts.h"

#include "engine/state/derived.h"

static int64_t smaller(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static struct stock_figures own_figures(const struct engine *e, uint32_t sku)
{
    const struct sku *s = sku_at(e, sku);
    return (struct stock_figures){stock_available(e, sku), s->reserved, s->sold, s->received,
                                  sku_more_at(e, sku)->missing};
}

/* Reserved are the units that could be made in addition if every reservation of a part ended. */
struct stock_figures stock_figures_of(const struct engine *e, uint32_t sku)
{
    if (!sku_has_parts(e, sku)) {
        return own_figures(e, sku);
    }
    int64_t available = INT64_MAX, unsold = INT64_MAX, all = INT64_MAX, received = INT64_MAX;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        struct stock_figures f = own_figures(e, p.sku);
        available = smaller(available, part_makes(p, f.available));
        unsold = smaller(unsold, part_makes(p, f.available + f.reserved));
        all = smaller(all, part_makes(p, f.available + f.reserved + f.sold));
        received = smaller(received, part_makes(p, f.received));
    }
    return (struct stock_figures){available, unsold - available, all - unsold, received,
                                  all - received};
}

void stock_witness(const struct engine *e, uint32_t sku, struct reply *r)
{
    const struct sku *s = sku_at(e, sku);
    struct stock_figures f = /* without `missing`, which lies in another cache line */
        s->parts_count == 0
            ? (struct stock_figures){stock_available(e, sku), s->reserved, s->sold, 0, 0}
            : stock_figures_of(e, sku);
    r->available = f.available;
    r->reserved = f.reserved;
    r->sold = f.sold;
}

int64_t stock_free(const struct engine *e, uint32_t sku)
{
    int64_t units = INT64_MAX;
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct stock_part p = sku_part(e, sku, i);
        units = smaller(units, part_makes(p, sku_at(e, p.sku)->available));
    }
    return units;
}

static void raise_allowance(struct engine *e, uint32_t sku, uint32_t allowance)
{
    if (allowance > sku_at(e, sku)->oversell_allowance) {
        sku_edit(e, sku)->oversell_allowance = allowance;
    }
}

void stock_allow_overselling(struct engine *e, uint32_t sku, uint32_t allowance)
{
    raise_allowance(e, sku, allowance);
    for (uint32_t i = 0; i < sku_at(e, sku)->parts_count; i++) {
        struct stock_part p = sku_part(e, sku, i);
        raise_allowance(e, p.sku, part_allowance(p, allowance));
    }
}

static bool share_a_part(const struct engine *e, uint32_t a, uint32_t b)
{
    for (uint32_t i = 0; i < sku_parts_count(e, a); i++) {
        for (uint32_t j = 0; j < sku_parts_count(e, b); j++) {
            if (sku_part(e, a, i).sku == sku_part(e, b, j).sku) {
                return true;
            }
        }
    }
    return false;
}

uint64_t sale_units(const struct engine *e, uint32_t sale)
{
    const struct sale *s = sale_at(e, sale);
    int64_t received[SALE_OFFERS_MAX];
    bool has_parts = false;
    for (uint32_t i = 0; i < s->offers_count; i++) {
        received[i] = stock_figures_of(e, s->offer_skus[i]).received;
        has_parts = has_parts || sku_has_parts(e, s->offer_skus[i]);
    }
    uint64_t units = 0;
    for (uint32_t i = 0; i < s->offers_count; i++) {
        bool counts = received[i] > 0; /* oversold and written off: below zero */
        for (uint32_t j = 0; has_parts && counts && j < s->offers_count; j++) {
            bool larger = j < i ? received[j] >= received[i] : received[j] > received[i];
            counts = !larger || !share_a_part(e, s->offer_skus[i], s->offer_skus[j]);
        }
        units += counts ? (uint64_t)received[i] : 0;
    }
    return units;
}
