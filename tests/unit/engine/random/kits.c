/* Random SKUs, with and without parts. */
#include "tests/unit/engine/random/internal.h"

void make_kit(struct random_commands *r, struct command *c, struct str id)
{
    struct sku_parts *parts = &c->sku_put.parts;
    uint32_t first = below(r, one_in(r, 2) ? 1 : 4); /* many share the first SKU */
    c->sku_put.sku = id;
    parts->count = one_in(r, 2) ? 1 : 1 + below(r, 3);
    for (uint32_t i = 0; i < parts->count; i++) {
        parts->items[i].sku = !one_in(r, 12) ? str_from(skus[(first + i) % 4])
                              : one_in(r, 2) ? PICK(r, kits)
                                             : PICK(r, skus);
        parts->items[i].quantity = one_in(r, 2) ? 1 : 1 + below(r, 3);
    }
}

/* The parts that the SKU has, in the opposite order. */
static void repeat_parts(const struct model *m, const struct model_sku *s, struct sku_parts *parts)
{
    parts->count = s->parts_count;
    for (uint32_t i = 0; i < s->parts_count; i++) {
        int part = s->parts[s->parts_count - 1 - i];
        parts->items[i] = (struct sku_part){m->skus[part].id, s->takes[part]};
    }
}

void make_sku(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->sku_put.sku = str_from(skus[below(r, 4)]);
    c->sku_put.title = PICK(r, titles);
    c->sku_put.expected_version = some_version(r);
    c->sku_put.sets_low_units = m->format >= 2 && one_in(r, 2);
    c->sku_put.low_units = c->sku_put.sets_low_units ? below(r, 6) : 0;
    if (m->skus_count < 4 || !uses_format_5(r, 2)) {
        return;
    }
    make_kit(r, c, one_in(r, 8) ? c->sku_put.sku : PICK(r, kits));
    c->sku_put.low_units = one_in(r, 4) ? c->sku_put.low_units : 0;
    for (int i = 0; i < m->skus_count; i++) {
        if (m->skus[i].has_parts && str_equal(m->skus[i].id, c->sku_put.sku) && !one_in(r, 3)) {
            repeat_parts(m, &m->skus[i], &c->sku_put.parts);
            c->sku_put.parts.count = one_in(r, 2) ? 0 : c->sku_put.parts.count;
        }
    }
}

struct str some_stock(struct random_commands *r)
{
    if (r->theme == THEME_WAITING && one_in(r, 2)) {
        return str_from(skus[0]);
    }
    return one_in(r, 25) ? PICK(r, kits) : str_from(skus[below(r, one_in(r, 20) ? 5 : 4)]);
}

void offer_kits(struct random_commands *r, struct command_sale *d)
{
    const struct model *m = r->model;
    for (size_t k = 0; k < ARRAY_COUNT(kits); k++) {
        int i = model_find_sku(m, str_from(kits[k]));
        if (i >= 0 && !one_in(r, 3)) {
            uint32_t at = one_in(r, 4) ? below(r, d->offers_count) : d->offers_count++;
            d->offers[at] = (struct command_offer){m->skus[i].id, (int64_t)below(r, 5) * 10,
                                                   1 + below(r, 6), one_in(r, 3) ? below(r, 3) : 0};
        }
    }
}
