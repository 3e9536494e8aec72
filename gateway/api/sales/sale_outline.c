/* See sale_outline.h. */
#include "gateway/api/sales/sale_outline.h"

#include <string.h>
#include <xxhash.h>

static bool is_sold_out(const Holdfast__Offer *offer)
{
    return offer->available + offer->oversell_allowance <= 0;
}

static const Holdfast__Offer *find_offer(const Holdfast__Sale *s, struct str sku)
{
    for (size_t i = 0; i < s->n_offers; i++) {
        if (str_equal(str_from(s->offers[i]->sku), sku)) {
            return s->offers[i];
        }
    }
    return NULL;
}

uint8_t sale_outline_find_sold_out(const Holdfast__Sale *s, const struct command_order *o)
{
    for (uint32_t i = 0; i < o->lines_count; i++) {
        const Holdfast__Offer *offer = find_offer(s, o->lines[i].sku);
        if (offer == NULL) {
            return 0;
        }
        if (is_sold_out(offer)) {
            return (uint8_t)(i + 1);
        }
    }
    return 0;
}

bool sale_outline_has_sold_out(const Holdfast__Sale *s)
{
    for (size_t i = 0; i < s->n_offers; i++) {
        if (is_sold_out(s->offers[i])) {
            return true;
        }
    }
    return false;
}

uint64_t sale_outline_hash(const Holdfast__Sale *s)
{
    uint64_t sold_out = 0;
    _Static_assert(SALE_OFFERS_MAX <= 64, "each offer has a bit");
    for (size_t i = 0; i < s->n_offers && i < SALE_OFFERS_MAX; i++) {
        sold_out |= (uint64_t)is_sold_out(s->offers[i]) << i;
    }
    const uint64_t parts[] = {s->version, s->phase, s->n_offers, sold_out};
    return XXH3_64bits_withSeed(parts, sizeof parts, XXH3_64bits(s->id, strlen(s->id))) | 1;
}
