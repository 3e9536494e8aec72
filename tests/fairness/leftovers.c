/* Order between sales: the buyers of a closed sale keep access to what it left over, and do not get the stock of the next sale.
 *
 * Units have no identity, so the checker keeps two bounds for each closed sale and pool. A buyer gets at most the upper bound
 * while another sale surely claims the pool, and is never refused the lower one. */
#include "tests/fairness/internal.h"

#define ADDITIONS_MAX 8 /* of stock to one pool; after more, there is no upper bound */

struct sale_record {
    struct name id;
    bool closed;
    int64_t opens_ms, closes_ms;
    uint64_t version;
    struct leftover {
        bool is_offered;
        bool
            has_stopped; /* the sale is closed, waits for its opening, or does not offer the pool */
        int64_t least, most;
        bool has_addition;  /* until staff add stock, all free units are left over */
    } leftovers[POOLS_MAX]; /* as f->pools */
};

static struct sale_record *record_find(const struct fairness *f, struct str sale)
{
    for (size_t i = 0; i < f->sales_count; i++) {
        if (str_equal(name_str(&f->sales[i].id), sale)) {
            return &f->sales[i];
        }
    }
    return NULL;
}

static size_t pool_index(const struct fairness *f, struct str pool)
{
    size_t i = 0;
    while (!str_equal(name_str(&f->pools[i].id), pool)) {
        i++;
        CHECK(i < f->pools_count);
    }
    return i;
}

static bool sale_has_pool(const struct engine *e, const struct sale_view *sale, struct str pool)
{
    for (const struct offer_view *o = sale->offers; o < sale->offers + sale->offers_count; o++) {
        struct sku_parts parts = parts_read(e, o->sku);
        for (uint32_t i = 0; i < parts.count; i++) {
            if (str_equal(parts.items[i].sku, pool)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- the bounds ---- */

void leftovers_note_put(struct fairness *f, struct str sale)
{
    if (record_find(f, sale) == NULL) {
        f->sales = array_grow(f->sales, f->sales_count, sizeof *f->sales);
        f->sales[f->sales_count++] = (struct sale_record){.id = name_copy(sale)};
    }
}

bool leftovers_sale_is_older(const struct fairness *f, struct str a, struct str b)
{
    for (const struct sale_record *s = f->sales; s < f->sales + f->sales_count; s++) {
        if (str_equal(name_str(&s->id), a) || str_equal(name_str(&s->id), b)) {
            return !str_equal(name_str(&s->id), b);
        }
    }
    return false;
}

/* The engine remembers only the last withdrawal of a pool, by whichever sale. */
static void note_offer(struct fairness *f, struct leftover *l, size_t pool, bool is_offered)
{
    l->is_offered = is_offered;
    l->has_addition = false;
    for (struct sale_record *s = f->sales; !is_offered && s < f->sales + f->sales_count; s++) {
        if (!s->leftovers[pool].is_offered) {
            s->leftovers[pool].has_addition = false;
        }
    }
}

void leftovers_begin(struct fairness *f)
{
    int64_t now_ms = engine_time_ms(f->engine);
    for (struct sale_record *s = f->sales; s < f->sales + f->sales_count; s++) {
        struct sale_view v;
        CHECK(engine_get_sale(f->engine, name_str(&s->id), &v));
        bool has_run = !s->closed && now_ms >= s->opens_ms; /* since the last look */
        bool has_changed = v.version != s->version;
        bool is_backdated = v.closes_ms < s->closes_ms && s->closes_ms <= now_ms;
        s->closes_ms = v.closes_ms;
        s->closed = v.phase == SALE_CLOSED;
        s->opens_ms = v.opens_ms;
        s->version = v.version;
        for (size_t i = 0; i < f->pools_count; i++) {
            struct leftover *l = &s->leftovers[i];
            if (!l->has_stopped || (has_run && l->is_offered)) {
                l->least = f->pools[i].free_before;
                l->has_addition = false;
            }
            if (is_backdated) { /* the stock at that time is not known */
                l->least = INT32_MIN;
            }
            if (has_changed &&
                l->is_offered != sale_has_pool(f->engine, &v, name_str(&f->pools[i].id))) {
                note_offer(f, l, i, !l->is_offered);
            }
            l->has_stopped = !v.catalogue && (s->closed || now_ms < v.opens_ms || !l->is_offered);
            l->most = larger(l->most, 0); /* orders may take added units while nobody claims them */
        }
    }
}

/* The upper bound counts the releases of all sales that have stopped, and the lower bound what all of them take. */
static void note_units(struct sale_record *s, size_t pool, int64_t units, bool is_own)
{
    struct leftover *l = &s->leftovers[pool];
    if (is_own || units > 0) {
        l->least -= units;
    }
    if (is_own || units < 0) {
        l->most -= units;
    }
}

void leftovers_note_taken(struct fairness *f, struct str sale, const struct taken *taken)
{
    const struct sale_record *taker = record_find(f, sale);
    for (uint32_t i = 0; i < taken->count; i++) {
        size_t pool = pool_index(f, taken->items[i].pool);
        if (!taker->leftovers[pool].has_stopped) {
            continue;
        }
        for (struct sale_record *s = f->sales; s < f->sales + f->sales_count; s++) {
            note_units(s, pool, taken->items[i].units, s == taker);
        }
    }
}

/* Units that an order writes off were noted as released, but do not become free. Those that it brings back, by a won dispute or a
 * late restock, count as released. */
void leftovers_note_write_offs(struct fairness *f, struct str sale)
{
    const struct sale_record *own = record_find(f, sale);
    for (size_t pool = 0; pool < f->pools_count; pool++) {
        if (!own->leftovers[pool].has_stopped) {
            continue;
        }
        int64_t added = f->pools[pool].received - f->pools[pool].received_before;
        for (struct sale_record *s = f->sales; s < f->sales + f->sales_count; s++) {
            if (added > 0) {
                note_units(s, pool, -added, s == own);
            } else {
                s->leftovers[pool].most += added; /* note_stock() lowers the other bound */
            }
        }
    }
}

static void note_stock(struct leftover *l, const struct pool *p, bool by_staff)
{
    int64_t added = p->received - p->received_before;
    l->least = smaller(l->least + smaller(added, 0), p->free);
    if (added > 0 && by_staff) {
        int64_t older = larger(p->free - added, 0);
        l->most = l->has_addition ? smaller(l->most, older) : older;
        l->has_addition = true;
    }
}

void leftovers_end(struct fairness *f, bool staff_changed_stock)
{
    for (struct sale_record *s = f->sales; s < f->sales + f->sales_count; s++) {
        for (size_t i = 0; i < f->pools_count; i++) {
            note_stock(&s->leftovers[i], &f->pools[i],
                       staff_changed_stock && is_enforced(f, ORDER_NEXT_SALE));
        }
    }
}

/* ---- the claims of other sales ---- */

static bool sells_to_anybody(const struct engine *e, const struct sale_view *sale)
{
    bool awaits_draw = sale->allocation == ALLOCATION_DRAW && sale->draw_stage != DRAW_DONE;
    bool needs_eligibility =
        sale->eligibility_required &&
        (sale->open_to_all_ms == 0 || engine_time_ms(e) < sale->open_to_all_ms);
    return sale->phase == SALE_OPEN && !awaits_draw && !needs_eligibility;
}

/* Of the sales that offer a pool, the one with the highest of these decides. */
enum terms { NOT_OFFERED, OTHER_TERMS, UNKNOWN_TERMS, SAME_TERMS, NOT_FOR_ANYBODY };

/* The checker compares the terms of an open sale only for a late payment of one order line. */
static enum terms terms_of_open_sale(const struct fairness *f, const struct sale_view *sale,
                                     const struct holding *order)
{
    if (f->command.kind == COMMAND_ORDER_EXCHANGE || order->count != 1) {
        return UNKNOWN_TERMS;
    }
    const struct held_line *line = &order->lines[0];
    struct denial_view denial;
    struct sale_view own;
    CHECK(engine_get_sale(f->engine, name_str(&order->sale), &own));
    for (uint32_t i = 0; i < sale->claims.count; i++) {
        uint32_t k = 0;
        while (k < own.claims.count &&
               !str_equal(own.claims.items[k].name, sale->claims.items[i].name)) {
            k++;
        }
        if (k == own.claims.count) {
            return OTHER_TERMS;
        }
    }
    if (strcmp(sale->currency, order->currency) != 0 ||
        (sale->units_per_user_max != 0 && line->units > sale->units_per_user_max) ||
        (engine_get_denial(f->engine, name_str(&order->user), &denial) && denial.denied)) {
        return OTHER_TERMS;
    }
    for (const struct offer_view *o = sale->offers; o < sale->offers + sale->offers_count; o++) {
        if (holding_find(order, o->sku) != NULL && o->unit_price <= line->unit_price &&
            line->units <= o->units_per_order_max) {
            return SAME_TERMS;
        }
    }
    return OTHER_TERMS;
}

enum claim { CLAIM_NONE, CLAIM_POSSIBLE, CLAIM_CERTAIN };

static enum claim strongest_claim(const struct fairness *f, const struct holding *order,
                                  struct str pool)
{
    if (engine_format(f->engine) >= 10) {
        return CLAIM_CERTAIN; /* Added units are protected even if no other sale offers them. */
    }
    enum terms deciding = NOT_OFFERED;
    for (const struct sale_record *s = f->sales; s < f->sales + f->sales_count; s++) {
        struct sale_view sale;
        CHECK(engine_get_sale(f->engine, name_str(&s->id), &sale));
        if (!s->closed && !sale.draft && !sale.rehearsal && sale_has_pool(f->engine, &sale, pool)) {
            enum terms terms = sells_to_anybody(f->engine, &sale)
                                   ? terms_of_open_sale(f, &sale, order)
                                   : NOT_FOR_ANYBODY;
            deciding = terms > deciding ? terms : deciding;
        }
    }
    if (deciding == UNKNOWN_TERMS) {
        return CLAIM_POSSIBLE;
    }
    return deciding == NOT_OFFERED || deciding == SAME_TERMS ? CLAIM_NONE : CLAIM_CERTAIN;
}

/* ---- the property ---- */

/* So far the order's offers may oversell the pool. */
static int64_t allowance_of(const struct fairness *f, const struct holding *order, struct str pool)
{
    struct sale_view sale;
    int64_t allowance = 0;
    CHECK(engine_get_sale(f->engine, name_str(&order->sale), &sale));
    for (const struct held_line *l = order->lines; l < order->lines + order->count; l++) {
        struct request r;
        const struct command_line wish = {.sku = name_str(&l->sku), .quantity = 1};
        if (request_read(f->engine, &sale, name_str(&order->user), wish, &r) &&
            request_need(&r, pool) != NULL) {
            allowance = larger(allowance, request_need(&r, pool)->allowance);
        }
    }
    return allowance;
}

void leftovers_check_taken(struct fairness *f, const struct holding *after,
                           const struct taken *taken)
{
    const struct sale_record *s = record_find(f, name_str(&after->sale));
    for (uint32_t i = 0; i < taken->count; i++) {
        struct str pool = taken->items[i].pool;
        int64_t units = taken->items[i].units;
        size_t at = pool_index(f, pool);
        const struct leftover *l = &s->leftovers[at];
        if (units <= 0 || !l->has_stopped || !l->has_addition ||
            f->pools[at].additions > ADDITIONS_MAX ||
            strongest_claim(f, after, pool) != CLAIM_CERTAIN) {
            continue;
        }
        require(f, ORDER_NEXT_SALE, l->most + allowance_of(f, after, pool) >= 0,
                "%s takes %" PRId64
                " x %.*s of another sale; the closed sale %s left over %" PRId64,
                after->user.text, units, STR_ARGS(pool), s->id.text, l->most + units);
    }
}

bool leftovers_promise(const struct fairness *f, const struct holding *wanted, struct str pool,
                       int64_t units)
{
    const struct sale_record *s = record_find(f, name_str(&wanted->sale));
    const struct leftover *l = &s->leftovers[pool_index(f, pool)];
    return !l->has_stopped || units <= l->least || strongest_claim(f, wanted, pool) == CLAIM_NONE;
}
