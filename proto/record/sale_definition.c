#include "proto/record/sale_definition.h"
#include "proto/command/command.h"
#include "proto/node.pb-c.h"

void sale_definition_read(const Holdfast__Sale *s, struct command_sale *out)
{
    *out = (struct command_sale){.id = str_from(s->id),
                                 .title = str_from(s->title),
                                 .expected_version = s->version,
                                 .draw_source = str_from(s->draw_source)};
    str_copy(out->currency, sizeof out->currency, str_from(s->currency));
#define READ(kind, member, ...) out->member = (SALE_TYPE_##kind)s->member;
    SALE_OPTIONS(READ)
#undef READ
    out->granted_by = (uint8_t)sale_shown(s).granted_by;
    for (size_t i = 0; i < s->n_claims && i < SALE_CLAIMS_MAX; i++) {
        out->claims.items[out->claims.count++] =
            (struct command_claim){str_from(s->claims[i]->name), s->claims[i]->max_age_ms};
    }
    for (size_t i = 0; i < s->n_offers && i < SALE_OFFERS_MAX; i++) {
        const Holdfast__Offer *o = s->offers[i];
        out->offers[out->offers_count++] =
            (struct command_offer){.sku = str_from(o->sku),
                                   .unit_price = o->unit_price,
                                   .units_per_order_max = o->units_per_order_max,
                                   .oversell_allowance = o->oversell_allowance};
    }
}

Holdfast__Sale sale_shown(const Holdfast__Sale *s)
{
    Holdfast__Sale shown = *s;
    if (s->granted_by_now == GRANTED_BY_SHOP) {
        shown.granted_by = GRANTED_BY_SHOP;
    }
    if (strcmp(s->changed_by, "k:ctl") == 0) {
        shown.changed_by = (char *)(uintptr_t) "holdfastctl";
    } else if (s->changed_by[0] != '\0' && s->changed_by[1] == ':') {
        shown.changed_by += 2;
    }
    return shown;
}

/* The encoding holds every field, also those that come later. */
static size_t encode(const struct command_sale *s, uint8_t out[static COMMAND_SIZE_MAX])
{
    struct command c = {.kind = COMMAND_SALE_PUT, .sale_put = *s};
    c.sale_put.expected_version = COMMAND_VERSION_ANY;
    return command_encode(&c, out, COMMAND_SIZE_MAX);
}

bool sale_definition_equal(const struct command_sale *a, const struct command_sale *b)
{
    uint8_t one[COMMAND_SIZE_MAX], other[COMMAND_SIZE_MAX];
    size_t size = encode(a, one);
    return size > 0 && size == encode(b, other) && memcmp(one, other, size) == 0;
}

bool command_claims_equal(const struct command_claims *a, const struct command_claims *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++) {
        same = str_equal(a->items[i].name, b->items[i].name) &&
               a->items[i].max_age_ms == b->items[i].max_age_ms;
    }
    return same;
}
