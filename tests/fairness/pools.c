/* The stock of all pools, now and at the checker's previous observation. */
#include "tests/fairness/internal.h"

void pools_add(struct fairness *f, struct str sku)
{
    struct sku_view v;
    CHECK(engine_get_sku(f->engine, sku, &v));
    for (size_t i = 0; i < f->pools_count; i++) {
        if (str_equal(name_str(&f->pools[i].id), sku)) {
            return;
        }
    }
    if (v.parts.count == 0) {
        CHECK(f->pools_count < POOLS_MAX);
        f->pools[f->pools_count++] = (struct pool){.id = name_copy(sku)};
    }
}

void pools_read(struct fairness *f)
{
    for (struct pool *p = f->pools; p < f->pools + f->pools_count; p++) {
        struct sku_view v;
        CHECK(engine_get_sku(f->engine, name_str(&p->id), &v));
        p->free_before = p->free;
        p->received_before = p->received;
        p->free = v.received - v.reserved - v.sold;
        p->received = v.received;
        if (p->received > p->received_before && is_enforced(f, ORDER_NEXT_SALE)) {
            p->additions++;
        }
    }
}

void pools_add_write_offs(const struct fairness *f, struct taken *taken)
{
    for (const struct pool *p = f->pools; p < f->pools + f->pools_count; p++) {
        if (p->received < p->received_before) {
            taken_add_units(taken, name_str(&p->id), p->received_before - p->received, false);
        }
    }
}
