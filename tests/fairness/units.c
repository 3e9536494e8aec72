/* Counts units by pool: those that an order holds, that a command took, and that a request needs. */
#include "tests/fairness/internal.h"

struct name name_copy(struct str text)
{
    struct name name = {.text = ""};
    CHECK(str_copy(name.text, sizeof name.text, text));
    return name;
}

const struct offer_view *offer_find(const struct sale_view *sale, struct str sku)
{
    for (uint32_t i = 0; i < sale->offers_count; i++) {
        if (str_equal(sale->offers[i].sku, sku)) {
            return &sale->offers[i];
        }
    }
    return NULL;
}

struct sku_parts parts_read(const struct engine *e, struct str sku)
{
    struct sku_view v;
    CHECK(engine_get_sku(e, sku, &v));
    if (v.parts.count > 0) {
        return v.parts;
    }
    return (struct sku_parts){.count = 1, .items = {{.sku = v.id, .quantity = 1}}};
}

int64_t pool_free(const struct engine *e, struct str pool)
{
    struct sku_view v;
    CHECK(engine_get_sku(e, pool, &v));
    return v.received - v.reserved - v.sold;
}

/* ---- orders ---- */

void holding_read(const struct engine *e, uint64_t order, struct holding *out)
{
    struct order_view v;
    if (order == 0 || !engine_get_order(e, order, &v)) {
        *out = (struct holding){.id = 0};
        return;
    }
    *out = (struct holding){.id = v.id,
                            .replaced_by = v.replaced_by,
                            .paid_with = v.paid_with,
                            .status = v.status,
                            .sale = name_copy(v.sale),
                            .amount = v.amount};
    memcpy(out->currency, v.currency, sizeof out->currency);
    for (uint32_t i = 0; i < v.extras.count; i++) {
        int64_t amount = v.extras.items[i].amount;
        out->charges += amount > 0 ? amount : 0;
        out->discounts += amount < 0 ? -amount : 0;
    }
    bool has_units = v.status == ORDER_PENDING_PAYMENT || v.status == ORDER_PAID;
    for (const struct line_view *l = v.lines; l < v.lines + v.lines_count; l++) {
        out->goods += l->unit_price * l->quantity;
        if (has_units && l->quantity > l->refunded) {
            out->lines[out->count++] = (struct held_line){.sku = name_copy(l->sku),
                                                          .units = l->quantity - l->refunded,
                                                          .unit_price = l->unit_price};
        }
    }
}

const struct held_line *holding_find(const struct holding *h, struct str sku)
{
    for (uint32_t i = 0; i < h->count; i++) {
        if (str_equal(name_str(&h->lines[i].sku), sku)) {
            return &h->lines[i];
        }
    }
    return NULL;
}

/* ---- what was taken ---- */

static void taken_add_units(struct taken *t, struct str pool, int64_t units)
{
    for (uint32_t i = 0; i < t->count; i++) {
        if (str_equal(t->items[i].pool, pool)) {
            t->items[i].units += units;
            return;
        }
    }
    CHECK(t->count < ARRAY_COUNT(t->items));
    t->items[t->count].pool = pool;
    t->items[t->count++].units = units;
}

void taken_add(const struct engine *e, struct taken *t, const struct holding *h, int sign)
{
    for (const struct held_line *l = h->lines; l < h->lines + h->count; l++) {
        struct sku_parts parts = parts_read(e, name_str(&l->sku));
        for (uint32_t i = 0; i < parts.count; i++) {
            taken_add_units(t, parts.items[i].sku, sign * l->units * parts.items[i].quantity);
        }
    }
}

int64_t taken_from(const struct taken *t, struct str pool)
{
    for (uint32_t i = 0; t != NULL && i < t->count; i++) {
        if (str_equal(t->items[i].pool, pool)) {
            return t->items[i].units;
        }
    }
    return 0;
}

/* ---- requests ---- */

bool request_read(const struct engine *e, const struct sale_view *sale, struct str user,
                  struct command_line wish, struct request *out)
{
    const struct offer_view *offer = offer_find(sale, wish.sku);
    if (offer == NULL) {
        return false;
    }
    struct sku_parts parts = parts_read(e, wish.sku);
    bool draws = sale->allocation == ALLOCATION_DRAW;
    bool drawn = draws && sale->draw_stage == DRAW_DONE;
    *out = (struct request){.sale = sale->id,
                            .user = user,
                            .sku = offer->sku,
                            .quantity = wish.quantity,
                            .selling = sale->phase == SALE_OPEN && !sale->draft && draws == drawn,
                            .drawn = drawn,
                            .hold_ms = (int64_t)sale->line_hold_ms,
                            .count = parts.count};
    for (uint32_t i = 0; i < parts.count; i++) {
        struct sku_view pool;
        int64_t per_unit = parts.items[i].quantity;
        CHECK(engine_get_sku(e, parts.items[i].sku, &pool));
        out->needs[i] = (struct need){.pool = pool.id,
                                      .units = per_unit * wish.quantity,
                                      .free = pool_free(e, pool.id),
                                      .allowance = per_unit * offer->oversell_allowance,
                                      .unpaid = pool.reserved};
    }
    return true;
}

const struct need *request_need(const struct request *r, struct str pool)
{
    for (uint32_t i = 0; i < r->count; i++) {
        if (str_equal(r->needs[i].pool, pool)) {
            return &r->needs[i];
        }
    }
    return NULL;
}

bool requests_compete(const struct request *a, const struct request *b)
{
    for (uint32_t i = 0; i < a->count; i++) {
        if (request_need(b, a->needs[i].pool) != NULL) {
            return true;
        }
    }
    return false;
}

static bool is_covered(const struct request *r, const struct taken *taken, bool with_unpaid)
{
    for (const struct need *n = r->needs; n < r->needs + r->count; n++) {
        int64_t units = n->free + n->allowance + taken_from(taken, n->pool);
        if (n->units > units + (with_unpaid ? n->unpaid : 0)) {
            return false;
        }
    }
    return true;
}

bool request_fits(const struct request *r, const struct taken *taken)
{
    return is_covered(r, taken, false);
}

bool request_is_fillable(const struct request *r, const struct taken *taken)
{
    return is_covered(r, taken != NULL && taken->is_unpaid ? NULL : taken, true);
}
