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

int64_t pool_cart_allowance(const struct engine *e, struct str pool)
{
    struct sku_view v;
    CHECK(engine_get_sku(e, pool, &v));
    return (v.floor < 0 ? v.missing : 0) - v.floor;
}

/* ---- orders ---- */

static void read_order(const struct engine *e, uint64_t order, bool as_ordered, struct holding *out)
{
    struct order_view v;
    if (order == 0 || !engine_get_order(e, order, &v)) {
        *out = (struct holding){.id = 0};
        return;
    }
    *out = (struct holding){.id = v.id,
                            .version = v.version,
                            .replaced_by = v.replaced_by,
                            .paid_with = v.paid_with,
                            .status = v.status,
                            .sale = name_copy(v.sale),
                            .user = name_copy(v.user),
                            .rehearsal = v.rehearsal,
                            .exchanges_closed = v.exchanges_closed,
                            .pay_by_ms = v.pay_by_ms,
                            .amount = v.amount,
                            .goodwill = (int64_t)v.goodwill_amount,
                            .refunded = v.refunded_amount};
    memcpy(out->currency, v.currency, sizeof out->currency);
    for (uint32_t i = 0; i < v.extras.count; i++) {
        int64_t amount = v.extras.items[i].amount;
        out->charges += amount > 0 ? amount : 0;
        out->discounts += amount < 0 ? -amount : 0;
        if (v.paid_with != 0 &&
            str_equal(v.extras.items[i].label, STR_LITERAL(EXTRA_LABEL_WAIVED))) {
            out->waived = -amount;
        }
    }
    bool has_units = as_ordered || v.status == ORDER_PENDING_PAYMENT || v.status == ORDER_PAID;
    for (const struct line_view *l = v.lines; l < v.lines + v.lines_count; l++) {
        out->goods += l->unit_price * l->quantity;
        if (has_units && l->quantity > l->refunded) {
            out->lines[out->count++] = (struct held_line){.sku = name_copy(l->sku),
                                                          .units = l->quantity - l->refunded,
                                                          .unit_price = l->unit_price};
        }
    }
}

void holding_read(const struct engine *e, uint64_t order, struct holding *out)
{
    read_order(e, order, false, out);
}

void holding_read_ordered(const struct engine *e, uint64_t order, struct holding *out)
{
    read_order(e, order, true, out);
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

int64_t holding_units(const struct holding *h)
{
    int64_t units = 0;
    for (uint32_t i = 0; i < h->count; i++) {
        units += h->lines[i].units;
    }
    return units;
}

int64_t holding_parts(const struct engine *e, const struct holding *h)
{
    int64_t units = 0;
    for (const struct held_line *l = h->lines; l < h->lines + h->count; l++) {
        struct sku_parts parts = parts_read(e, name_str(&l->sku));
        for (uint32_t i = 0; i < parts.count; i++) {
            units += l->units * parts.items[i].quantity;
        }
    }
    return units;
}

const struct held_line *line_staying(const struct holding *before, const struct held_line *line)
{
    const struct held_line *old = holding_find(before, name_str(&line->sku));
    return old != NULL && line->units <= old->units ? old : NULL;
}

int64_t price_today(const struct engine *e, const struct holding *h, const struct held_line *line)
{
    struct sale_view sale;
    CHECK(h != NULL);
    CHECK(engine_get_sale(e, name_str(&h->sale), &sale));
    if (sale.catalogue) {
        return line->unit_price;
    }
    const struct offer_view *offer = offer_find(&sale, name_str(&line->sku));
    return offer != NULL && strcmp(sale.currency, h->currency) == 0 ? offer->unit_price : -1;
}

/* ---- what was taken ---- */

static const struct taken_item *taken_find(const struct taken *t, struct str pool)
{
    for (uint32_t i = 0; t != NULL && i < t->count; i++) {
        if (str_equal(t->items[i].pool, pool)) {
            return &t->items[i];
        }
    }
    return NULL;
}

void taken_add_units(struct taken *t, struct str pool, int64_t units, bool unpaid)
{
    const struct taken_item *found = taken_find(t, pool);
    size_t at = found != NULL ? (size_t)(found - t->items) : t->count;
    if (found == NULL) {
        CHECK(t->count < ARRAY_COUNT(t->items));
        t->items[t->count++] = (struct taken_item){.pool = pool};
    }
    t->items[at].units += units;
    t->items[at].unpaid += unpaid ? units : 0;
}

void taken_add(const struct engine *e, struct taken *t, const struct holding *h, int sign)
{
    for (const struct held_line *l = h->lines; l < h->lines + h->count; l++) {
        struct sku_parts parts = parts_read(e, name_str(&l->sku));
        for (uint32_t i = 0; i < parts.count; i++) {
            taken_add_units(t, parts.items[i].sku, sign * l->units * parts.items[i].quantity,
                            h->status == ORDER_PENDING_PAYMENT);
        }
    }
}

int64_t taken_from(const struct taken *t, struct str pool)
{
    const struct taken_item *item = taken_find(t, pool);
    return item != NULL ? item->units : 0;
}

/* ---- requests ---- */

bool request_read(const struct engine *e, const struct sale_view *sale, struct str user,
                  struct command_line wish, struct request *out)
{
    const struct offer_view any = {.sku = wish.sku, .units_per_order_max = QUANTITY_MAX};
    const struct offer_view *offer = sale->catalogue ? &any : offer_find(sale, wish.sku);
    if (offer == NULL) {
        return false;
    }
    struct sku_parts parts = parts_read(e, wish.sku);
    bool draws = sale->allocation == ALLOCATION_DRAW;
    bool drawn = draws && sale->draw_stage == DRAW_DONE;
    bool is_ready = !sale->draft && draws == drawn && engine_time_ms(e) >= sale->opens_ms;
    bool exceeds_limits =
        wish.quantity > offer->units_per_order_max ||
        (sale->units_per_user_max != 0 && wish.quantity > sale->units_per_user_max);
    *out = (struct request){.sale = sale->id,
                            .user = user,
                            .sku = offer->sku,
                            .quantity = wish.quantity,
                            .selling = sale->phase == SALE_OPEN && is_ready,
                            .paused = sale->phase == SALE_PAUSED && is_ready,
                            .drawn = drawn,
                            .too_large = exceeds_limits && engine_format(e) >= 7,
                            .hold_ms = (int64_t)sale->line_hold_ms,
                            .opens_ms = sale->opens_ms,
                            .closes_ms = sale->closes_ms,
                            .count = parts.count};
    for (uint32_t i = 0; i < parts.count; i++) {
        struct sku_view pool;
        int64_t per_unit = parts.items[i].quantity;
        CHECK(engine_get_sku(e, parts.items[i].sku, &pool));
        int64_t allowance = sale->catalogue ? pool_cart_allowance(e, pool.id)
                                            : per_unit * offer->oversell_allowance;
        out->needs[i] = (struct need){.pool = pool.id,
                                      .units = per_unit * wish.quantity,
                                      .free = pool_free(e, pool.id),
                                      .allowance = allowance,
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

static bool is_need_covered(const struct need *n, const struct taken *taken, bool with_unpaid)
{
    int64_t units = n->free + n->allowance + taken_from(taken, n->pool);
    const struct taken_item *item = taken_find(taken, n->pool);
    int64_t unpaid = n->unpaid - (item != NULL ? item->unpaid : 0);
    return n->units <= units + (with_unpaid ? unpaid : 0);
}

bool need_is_fillable(const struct need *n, const struct taken *taken)
{
    return is_need_covered(n, taken, true);
}

static bool is_covered(const struct request *r, const struct taken *taken, bool with_unpaid)
{
    if (r->too_large) {
        return false;
    }
    for (const struct need *n = r->needs; n < r->needs + r->count; n++) {
        if (!is_need_covered(n, taken, with_unpaid)) {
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
    return is_covered(r, taken, true);
}
