/* See shelf.h. */
#include "engine/shelf/shelf.h"

#include <sys/param.h>

#include "engine/sales/parts.h"
#include "engine/state/derived.h"

static struct shelf_figures figures_of_part(const struct engine *e, uint32_t part)
{
    CHECK(!sku_has_parts(e, part));
    const struct sku_shelf *shelf = sku_shelf_at(e, part);
    const struct scalars *all = scalars_at(e, 0);
    int64_t to_restock = sku_to_restock_at(e, part)->units;
    return (struct shelf_figures){
        .shipped = shelf->shipped,
        .to_restock = to_restock,
        .on_hand =
            sku_at(e, part)->received + withheld_units(e, part) + to_restock - shelf->shipped,
        .stock_version = MAX(shelf->moved_index, all->shelves_moved_index),
        .moved_ms = MAX(shelf->moved_ms, all->shelves_moved_ms),
    };
}

struct shelf_figures shelf_figures_of(const struct engine *e, uint32_t sku)
{
    if (!rule_in_force(e, RULE_SHELF_IS_KNOWN)) {
        return (struct shelf_figures){.stock_version = 0};
    }
    if (!sku_has_parts(e, sku)) {
        return figures_of_part(e, sku);
    }
    struct shelf_figures kit = {.on_hand = INT64_MAX};
    int64_t received = INT64_MAX;
    int64_t in_stock = INT64_MAX; /* on hand, without those to restock */
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        const struct stock_part p = sku_part(e, sku, i);
        const struct shelf_figures f = figures_of_part(e, p.sku);
        received = MIN(received, part_makes(p, sku_at(e, p.sku)->received));
        kit.on_hand = MIN(kit.on_hand, part_makes(p, f.on_hand));
        in_stock = MIN(in_stock, part_makes(p, f.on_hand - f.to_restock));
        kit.stock_version = MAX(kit.stock_version, f.stock_version);
        kit.moved_ms = MAX(kit.moved_ms, f.moved_ms);
    }
    kit.shipped = MAX(received - in_stock, 0);
    kit.to_restock = kit.on_hand - in_stock;
    return kit;
}

int64_t shelf_count_removable(const struct engine *e, uint32_t sku, bool stays_on_hand)
{
    int64_t in_stock = sku_at(e, sku)->received - sku_shelf_at(e, sku)->shipped;
    return stays_on_hand ? in_stock : in_stock + sku_to_restock_at(e, sku)->units;
}

bool shipments_are_recorded(const struct engine *e)
{
    return scalars_at(e, 0)->first_shipment_event != 0;
}

void shelf_note_move(struct engine *e, uint32_t sku)
{
    if (!rule_in_force(e, RULE_SHELF_IS_KNOWN)) {
        return;
    }
    for (uint32_t i = 0; i < sku_parts_count(e, sku); i++) {
        struct sku_shelf *shelf = sku_shelf_edit(e, sku_part(e, sku, i).sku);
        CHECK(shelf->moved_index <= e->root->index);
        shelf->moved_index = e->root->index;
        shelf->moved_ms = e->root->time_ms;
    }
}

void shelf_note_all_moved(struct engine *e, int64_t time_ms)
{
    struct scalars *all = scalars_edit(e, 0);
    all->shelves_moved_index = e->root->index;
    all->shelves_moved_ms = MAX(all->shelves_moved_ms, time_ms);
}

bool shelf_was_counted_after(const struct engine *e, uint32_t sku, uint64_t event)
{
    return sku_shelf_at(e, sku)->counted_event > event;
}
