/* See days.h. */
#include "tests/unit/engine/warehouse/days.h"

#include "base/check.h"

constexpr int64_t FEE_AMOUNT = 3;

static int64_t below(struct day *d, int64_t bound)
{
    return (int64_t)prng_below(&d->prng, (uint64_t)bound);
}

static bool one_in(struct day *d, uint64_t n)
{
    return prng_one_in(&d->prng, n);
}

static bool is_empty(struct basket b)
{
    return b.of[CUP] == 0 && b.of[SAUCER] == 0 && b.of[KIT] == 0;
}

/* Often all of the units, and sometimes none. */
static struct basket some_of(struct day *d, struct basket b)
{
    bool takes_all = one_in(d, 2);
    for (int sku = 0; !takes_all && sku < SKUS; sku++) {
        b.of[sku] = below(d, b.of[sku] + 1);
    }
    return b;
}

static struct basket new_basket(struct day *d)
{
    struct basket b = {.of = {0}};
    do {
        b.of[below(d, SKUS)]++;
    } while (one_in(d, 2));
    return b;
}

static struct return_terms some_terms(struct day *d)
{
    struct return_terms terms = {.restock = one_in(d, 2)};
    terms.shipped_first = one_in(d, 2);
    terms.omitted = (uint8_t)below(d, SHOP_FIELDS + 1);
    return terms;
}

/* ---- the shelves ---- */

static void continue_count(struct day *d, int part)
{
    struct warehouse *w = &d->warehouse;
    if (w->shelves[part].count.stage == COUNT_LOOKED_UP) {
        warehouse_take_count(w, part);
    } else if (w->shelves[part].count.stage == COUNT_TAKEN) {
        d->totals->outdated_counts += warehouse_send_count(w, part) == RESULT_STALE_VERSION;
    } else if (one_in(d, 4)) { /* A count without a version must be sent immediately. */
        warehouse_take_count(w, part);
        CHECK(warehouse_send_count(w, part) == RESULT_OK);
    } else {
        warehouse_look_up(w, part);
    }
}

static void work_at_shelf(struct day *d, int part)
{
    struct warehouse *w = &d->warehouse;
    int64_t units = 1 + below(d, 2 + part);
    int64_t choice = below(d, 20);
    if (choice < 2 && w->shelves[part].present < 6) {
        warehouse_book_delivery(w, part, units + 1);
    } else if (choice < 7) {
        warehouse_put_away(w, part);
    } else if (choice < 8) {
        (one_in(d, 2) ? warehouse_break : warehouse_lose)(w, part, units);
    } else if (choice < 10) {
        warehouse_book_breakage(w, part);
    } else {
        continue_count(d, part);
    }
}

/* ---- the orders ---- */

/* A cart that gains units must leave the floor. */
static void note_cart(struct day *d, struct parcels *p, struct basket before, struct basket after,
                      struct reply reply)
{
    if (reply.result != RESULT_OK) {
        return;
    }
    *p = (struct parcels){.order = reply.order};
    for (int part = 0; part < PARTS; part++) {
        const struct sku_view v = shop_read_sku(&d->warehouse.shop, part);
        if (basket_parts(after, part) > basket_parts(before, part) && v.available < v.floor) {
            d->warehouse.violation = VIOLATION_FLOOR;
        }
    }
}

static void work_on_unpaid(struct day *d, struct parcels *p, struct basket held)
{
    struct shop *shop = &d->warehouse.shop;
    if (one_in(d, 8)) {
        (void)shop_cancel(shop, p->order);
    } else if (one_in(d, 5)) {
        const struct basket wanted = new_basket(d);
        note_cart(d, p, held, wanted, shop_replace(shop, p->order, wanted));
    } else {
        warehouse_confirm(&d->warehouse, p);
    }
}

static void work_on_paid(struct day *d, struct parcels *p, struct basket held)
{
    struct warehouse *w = &d->warehouse;
    int64_t choice = below(d, 14);
    if (choice < 6) {
        for (int sku = 0; sku < SKUS; sku++) {
            held.of[sku] -= p->sent.of[sku];
        }
        if (is_empty(p->picked)) {
            warehouse_pick(w, p, some_of(d, held));
        }
        return;
    }
    const struct basket units = some_of(d, choice == 6 ? p->sent : held);
    if (choice == 6 && !is_empty(units)) {
        d->totals->corrections += warehouse_unship(w, p, units) == RESULT_OK;
    } else if (choice < 9 && !is_empty(units)) {
        int64_t fee = one_in(d, 6) ? FEE_AMOUNT : 0;
        d->totals->refunds += returns_refund(w, p, units, some_terms(d), fee) == RESULT_OK;
    } else if (choice == 9) {
        const struct basket wanted = new_basket(d);
        d->totals->exchanges += returns_exchange(w, p, wanted, some_terms(d)) == RESULT_OK;
    } else if (choice == 12) {
        returns_refund_scratch(w, p, one_in(d, 2));
    } else if (choice == 13) {
        int sku = (int)below(d, SKUS);
        if (held.of[sku] > 0) {
            returns_advance(w, p, sku);
        }
    } else {
        (void)returns_dispute(w, p, false);
    }
}

static void work_on_refunded(struct day *d, struct parcels *p, struct basket written_off)
{
    const struct basket units = some_of(d, written_off);
    if (one_in(d, 2) || is_empty(units)) {
        struct basket shipped;
        (void)returns_dispute(&d->warehouse, p, true);
        d->totals->disputes_won +=
            shop_read_order(&d->warehouse.shop, p->order, &written_off, &shipped) == ORDER_PAID;
    } else {
        struct return_terms terms = some_terms(d);
        terms.restock = true;
        d->totals->restocks += returns_refund(&d->warehouse, p, units, terms, 0) == RESULT_OK;
    }
}

/* Returns whether the platform had anything to do. */
static bool work_at_platform(struct day *d, struct parcels *p)
{
    if (p->money.is_disputed) {
        return false;
    }
    if (d->has_failures && p->money.last_refund > 0 && one_in(d, 2)) {
        returns_fail(&d->warehouse, p);
        d->totals->failed_refunds++;
        return true;
    }
    if (p->money.debt > 0) {
        returns_execute(&d->warehouse, p);
        return true;
    }
    return false;
}

static void work_on_order(struct day *d, struct parcels *p)
{
    struct warehouse *w = &d->warehouse;
    struct basket held = {.of = {0}};
    if (!is_empty(p->picked) && !one_in(d, 3)) {
        bool is_shipped = warehouse_ship(w, p) == RESULT_OK;
        (*(is_shipped ? &d->totals->shipments : &d->totals->shipments_refused))++;
        return;
    }
    if (one_in(d, 2) && work_at_platform(d, p)) {
        return;
    }
    if (p->order == 0 || (one_in(d, 3) && warehouse_is_done(w, p))) {
        const struct basket wanted = new_basket(d);
        note_cart(d, p, held, wanted, shop_place(&w->shop, wanted));
        return;
    }
    struct basket shipped;
    enum order_status status = shop_read_order(&w->shop, p->order, &held, &shipped);
    if (status == ORDER_PAID) {
        work_on_paid(d, p, held);
    } else if (status == ORDER_REFUNDED) {
        work_on_refunded(d, p, held);
    } else if (status == ORDER_PENDING_PAYMENT || status == ORDER_EXPIRED) {
        work_on_unpaid(d, p, held);
    }
}

void day_open(struct day *d, struct shop_backend *backend, uint32_t format, uint64_t seed,
              struct day_totals *totals)
{
    *d = (struct day){.prng = prng_init(seed), .totals = totals};
    d->has_failures = one_in(d, 2);
    warehouse_open(&d->warehouse, backend, format);
    for (int part = 0; part < PARTS && one_in(d, 2); part++) {
        CHECK(shop_set_floor(&d->warehouse.shop, part, below(d, 7) - 4).result == RESULT_OK);
    }
}

enum violation day_step(struct day *d)
{
    struct warehouse *w = &d->warehouse;
    uint64_t counts_before = w->current_counts;
    uint64_t questions_before = w->questions;
    if (one_in(d, 2)) {
        work_at_shelf(d, (int)below(d, PARTS));
    } else {
        work_on_order(d, &w->orders[below(d, WAREHOUSE_ORDERS)]);
    }
    d->totals->current_counts += w->current_counts - counts_before;
    d->totals->questions += w->questions - questions_before;
    return warehouse_check(w);
}
