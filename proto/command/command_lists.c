/* The extras of an order and the parts of a SKU, as bytes. Several commands carry them. */
#include "proto/command/command_internal.h"

void command_code_extras(struct codec *c, struct extras *x, uint8_t count_min, int64_t amount_max)
{
    uint8_t count = c->reading ? 0 : (uint8_t)x->count;
    code_only_if(c, c->reading || x->count <= EXTRAS_MAX);
    code_u8(c, &count, count_min, EXTRAS_MAX);
    code_only_if(c, count <= EXTRAS_MAX);
    if (c->reading) {
        x->count = c->failed ? 0 : count;
    }
    for (uint32_t i = 0; !c->failed && i < count; i++) {
        code_prose(c, &x->items[i].label, EXTRA_LABEL_SIZE_MAX);
        code_rule(c, x->items[i].label.len > 0);
        code_i64(c, &x->items[i].amount, -amount_max, amount_max);
    }
}

void command_code_parts(struct codec *c, struct sku_parts *parts)
{
    uint8_t count = c->reading ? 0 : (uint8_t)parts->count;
    code_only_if(c, c->reading || parts->count <= SKU_PARTS_MAX);
    code_u8(c, &count, 1, SKU_PARTS_MAX);
    code_only_if(c, count <= SKU_PARTS_MAX);
    if (c->reading) {
        parts->count = c->failed ? 0 : count;
    }
    for (uint32_t i = 0; !c->failed && i < count; i++) {
        code_id(c, &parts->items[i].sku);
        code_u32(c, &parts->items[i].quantity, 1, PART_QUANTITY_MAX);
    }
}
