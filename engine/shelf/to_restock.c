/* See to_restock.h. */
#include "engine/shelf/to_restock.h"

#include <sys/param.h>

#include "engine/shelf/shelf.h"

static void change(struct engine *e, uint32_t sku, int64_t units)
{
    if (units != 0) {
        sku_to_restock_edit(e, sku)->units += units;
        CHECK(sku_to_restock_at(e, sku)->units >= 0);
        shelf_note_move(e, sku);
    }
}

void to_restock_add(struct engine *e, uint32_t sku, int64_t units)
{
    CHECK(units >= 0);
    if (shipments_are_recorded(e)) {
        change(e, sku, MIN(units, STOCK_MAX - sku_to_restock_at(e, sku)->units));
    }
}

void to_restock_remove(struct engine *e, uint32_t sku, int64_t units)
{
    CHECK(units >= 0);
    change(e, sku, -MIN(units, sku_to_restock_at(e, sku)->units));
}

void to_restock_clear(struct engine *e, uint32_t sku)
{
    change(e, sku, -sku_to_restock_at(e, sku)->units);
}
