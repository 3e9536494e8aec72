/* Who changed what of a sale: since format 2 every change leaves events, from which PostgreSQL keeps
 * the history.
 *
 * One event tells of the sale's own fields, and one of each offer that changed, with the values before
 * and after. That is more than an event has room for, so it stands in a record of its own
 * (sale_change), which goes when PostgreSQL has the event. Without room for all of them a new definition
 * is refused. Pausing and closing never are: when nothing at all is left of the backlog, they are not told.
 *
 * A cluster without PostgreSQL keeps no history. */
#include "engine/sales/sale_history.h"

#include "engine/event_queue.h"
#include "engine/state/derived.h"
#include "proto/record/shard.h"

void sale_terms_read(const struct engine *e, uint32_t slot, struct sale_terms *out)
{
    out->sale = *sale_at(e, slot);
    out->more = *sale_more_at(e, slot);
    out->line = *sale_line_at(e, slot);
    out->claims = *sale_claims_at(e, slot);
    out->settings = *sale_settings_at(e, slot);
    memcpy(out->offers, offer_at(e, slot * SALE_OFFERS_MAX), sizeof out->offers);
}

static int64_t currency_number(const char currency[static CURRENCY_SIZE])
{
    return (int64_t)currency[0] << 16 | (int64_t)currency[1] << 8 | currency[2];
}

_Static_assert(TERM_LATER + SALE_LATER_COUNT <= SALE_TERMS_MAX,
               "further options need a side table of struct sale_change");

static void list_terms(const struct sale_terms *t, int64_t out[static SALE_TERMS_MAX])
{
    const struct sale *s = &t->sale;
    out[TERM_CURRENCY] = currency_number(s->currency);
#define EARLY(kind, member, record, field, term, ...) out[term] = (int64_t)t->record.field;
#define LATER(kind, member, ...)                                                                   \
    out[TERM_LATER + SALE_LATER_##member] = (int64_t)t->settings.member;
    SALE_EARLY_OPTIONS(EARLY)
    SALE_LATER_OPTIONS(LATER)
#undef EARLY
#undef LATER
    out[TERM_DRAWN] = t->line.value_size > 0 ? 1 : 0;
    out[TERM_PAUSED] = s->paused;
    out[TERM_CLOSED] = s->closed;
}

static void list_offer_terms(const struct offer *o, int64_t out[static SALE_TERMS_MAX])
{
    if (o != NULL) {
        out[TERM_UNIT_PRICE] = o->unit_price;
        out[TERM_UNITS_PER_ORDER] = o->units_per_order_max;
        out[TERM_OVERSELL] = o->oversell_allowance;
    }
}

/* NULL: not on offer. */
static const struct offer *offer_of(const struct sale_terms *t, uint32_t sku)
{
    for (uint32_t i = 0; i < t->sale.offers_count; i++) {
        if (t->sale.offer_skus[i] == sku) {
            return &t->offers[i];
        }
    }
    return NULL;
}

static bool offer_differs(const struct offer *a, const struct offer *b)
{
    return a == NULL || b == NULL || memcmp(a, b, sizeof *a) != 0;
}

/* The SKUs whose offers differ: first those on offer now, then those that went. */
static uint32_t changed_offers(const struct sale_terms *old, const struct sale_terms *now,
                               uint32_t skus[static 2 * SALE_OFFERS_MAX])
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < now->sale.offers_count; i++) {
        uint32_t sku = now->sale.offer_skus[i];
        if (offer_differs(offer_of(old, sku), &now->offers[i])) {
            skus[count++] = sku;
        }
    }
    for (uint32_t i = 0; i < old->sale.offers_count; i++) {
        uint32_t sku = old->sale.offer_skus[i];
        if (offer_of(now, sku) == NULL) {
            skus[count++] = sku;
        }
    }
    return count;
}

static bool claims_differ(const struct sale_terms *old, const struct sale_terms *now)
{
    return memcmp(&old->claims, &now->claims, sizeof old->claims) != 0;
}

static bool own_terms_differ(const struct sale_terms *old, const struct sale_terms *now)
{
    int64_t before[SALE_TERMS_MAX] = {0}, after[SALE_TERMS_MAX] = {0};
    list_terms(old, before);
    list_terms(now, after);
    return old->sale.version == 0 || memcmp(before, after, sizeof before) != 0 ||
           claims_differ(old, now) || old->sale.title_size != now->sale.title_size ||
           memcmp(old->sale.title, now->sale.title, sizeof old->sale.title) != 0;
}

static bool has_history(const struct engine *e)
{
    return rule_in_force(e, RULE_SALES_HAVE_HISTORY) && has_database(e);
}

static uint32_t records_left(const struct engine *e)
{
    return SALE_CHANGES - 1 - slab_live(e, TABLE_SALE_CHANGE);
}

bool sale_history_has_room(const struct engine *e, const struct sale_terms *old,
                           const struct sale_terms *now)
{
    uint32_t skus[2 * SALE_OFFERS_MAX];
    uint32_t events = changed_offers(old, now, skus) + (own_terms_differ(old, now) ? 1 : 0);
    return !has_history(e) || events == 0 ||
           (event_room_for(e, events) && events <= records_left(e));
}

/* The record of a new event; its terms are still to be filled in. */
static uint32_t add(struct engine *e, uint32_t sale, struct str by)
{
    const struct sale *s = sale_at(e, sale);
    uint32_t slot = slab_take(e, TABLE_SALE_CHANGE);
    event_add(e, EVENT_SALE_CHANGED, shard_of_user(sale_id(s), e->root->shards));
    event_more_edit(e, event_newest(e))->sale_change = slot;
    struct sale_change *c = sale_change_edit(e, slot);
    c->sale = sale;
    c->version = s->version;
    by = str_utf8_prefix(by, sizeof c->by); /* a scope can be longer */
    c->by_size = (uint8_t)by.len;
    memcpy(c->by, by.ptr, by.len);
    return slot;
}

static void add_own(struct engine *e, uint32_t slot, const struct sale_terms *old,
                    const struct sale_terms *now, struct str by)
{
    uint32_t change = add(e, slot, by);
    struct sale_change *c = sale_change_edit(e, change);
    c->existed = old->sale.version != 0 ? 1 : 0;
    c->exists = 1;
    list_terms(old, c->before);
    list_terms(now, c->after);
    c->title_before_size = old->sale.title_size;
    memcpy(c->title_before, old->sale.title, sizeof c->title_before);
    c->title_after_size = now->sale.title_size;
    memcpy(c->title_after, now->sale.title, sizeof c->title_after);
    if (claims_differ(old, now)) {
        *claims_change_edit(e, change) = (struct claims_change){old->claims, now->claims};
    }
}

void sale_history_add(struct engine *e, uint32_t slot, const struct sale_terms *old, struct str by)
{
    struct sale_terms now;
    uint32_t skus[2 * SALE_OFFERS_MAX];
    if (!has_history(e) || event_room(e) < 1 || records_left(e) < 1) {
        return;
    }
    sale_terms_read(e, slot, &now);
    if (own_terms_differ(old, &now)) {
        add_own(e, slot, old, &now, by);
    }
    for (uint32_t i = 0, count = changed_offers(old, &now, skus); i < count; i++) {
        const struct offer *before = offer_of(old, skus[i]), *after = offer_of(&now, skus[i]);
        struct sale_change *c = sale_change_edit(e, add(e, slot, by));
        c->sku = skus[i];
        c->existed = before != NULL ? 1 : 0;
        c->exists = after != NULL ? 1 : 0;
        list_offer_terms(before, c->before);
        list_offer_terms(after, c->after);
    }
}
