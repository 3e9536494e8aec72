/* existing: chooses the SKUs, sales, users, orders and payments that commands name. Most choices exist and suit the command, so
 * that long sequences succeed. Some do not, so that every refusal occurs. */
#include "proto/record/order_id.h"
#include "tests/generator/internal.h"

#define LISTED_MAX    8 /* eligibilities, entries or payments, of which one is chosen */
#define NEWEST_ORDERS 6 /* most commands are about one of these */
#define RECENT_EVENTS 32

struct str some_sku(struct generator *g)
{
    const struct generator_population *p = &g->population;
    uint32_t count = one_in(g, 8) ? p->skus.count : p->skus_usual;
    return str_from(p->skus.items[below(g, count)]);
}

bool find_sale(struct generator *g, bool (*accepts)(const struct sale_view *),
               struct sale_view *out)
{
    const struct generator_names *sales = &g->population.sales;
    uint32_t first = below(g, sales->count);
    for (uint32_t i = 0; i < sales->count; i++) {
        struct str id = str_from(sales->items[(first + i) % sales->count]);
        if (engine_get_sale(g->engine, id, out) && !out->catalogue &&
            (accepts == NULL || accepts(out))) {
            out->id = id;
            return true;
        }
    }
    return false;
}

bool is_not_closed(const struct sale_view *sale)
{
    return sale->phase != SALE_CLOSED;
}

static bool is_open(const struct sale_view *sale)
{
    return sale->phase == SALE_OPEN;
}

struct str some_sale(struct generator *g)
{
    struct sale_view sale;
    if (has_catalogue(g) && !one_in(g, g->population.contested ? 2 : 4)) {
        return str_from(g->population.catalogue);
    }
    bool wants_open = g->population.lenient && !one_in(g, 3);
    if (!one_in(g, 20) && find_sale(g, wants_open ? is_open : NULL, &sale)) {
        return sale.id;
    }
    return some_of(g, g->population.sales);
}

struct str some_offer(struct generator *g, struct str sale, int64_t price)
{
    struct sale_view v;
    if (!engine_get_sale(g->engine, sale, &v) || one_in(g, 50)) {
        return one_in(g, 5) ? UNKNOWN_SKU : some_sku(g);
    }
    if (v.catalogue) {
        return some_cart_sku(g);
    }
    if (g->population.contested && one_in(g, 2)) {
        return keep(g, v.offers[0].sku);
    }
    const struct offer_view *offer = &v.offers[below(g, v.offers_count)];
    for (int tries = 0; tries < 2 && price >= 0 && offer->unit_price != price; tries++) {
        offer = &v.offers[below(g, v.offers_count)];
    }
    return keep(g, offer->sku);
}

struct str some_eligible_user(struct generator *g, struct str sale)
{
    struct eligibility_view listed[LISTED_MAX];
    uint64_t cursor = 0;
    size_t count = engine_list_eligibilities(g->engine, sale, &cursor, listed, LISTED_MAX);
    if (count == 0 || one_in(g, 3)) {
        return some_user(g);
    }
    const struct eligibility_view *v = &listed[below(g, (uint32_t)count)];
    return v->granted ? keep(g, v->user) : some_user(g);
}

struct str some_waiting_user(struct generator *g, struct str sale)
{
    struct entry_view listed[LISTED_MAX];
    uint64_t cursor = 0;
    size_t count = engine_list_entries(g->engine, sale, &cursor, listed, LISTED_MAX);
    if (count == 0 || one_in(g, 3)) {
        return some_user(g);
    }
    return keep(g, listed[below(g, (uint32_t)count)].user);
}

bool read_order(struct generator *g, uint64_t id, struct order_view *out)
{
    if (id == 0 || !g->orders.read(g->orders.context, id, out)) {
        return false;
    }
    out->sale = keep(g, out->sale);
    out->user = keep(g, out->user);
    out->payment = keep(g, out->payment);
    for (uint32_t i = 0; i < out->lines_count; i++) {
        out->lines[i].sku = keep(g, out->lines[i].sku);
    }
    return true;
}

bool find_order(struct generator *g, uint32_t statuses, bool archived,
                bool (*accepts)(const struct order_view *), struct order_view *out)
{
    uint64_t ids[GENERATOR_ORDERS_MAX];
    uint32_t count = g->orders.list(g->orders.context, statuses, archived, ids);
    uint32_t first = below(g, count <= NEWEST_ORDERS || one_in(g, 4) ? count : NEWEST_ORDERS);
    for (uint32_t i = 0; i < count; i++) {
        if (read_order(g, ids[(first + i) % count], out) && (accepts == NULL || accepts(out))) {
            return true;
        }
    }
    return false;
}

bool was_exchanged(const struct order_view *o)
{
    bool was_paid = o->status == ORDER_PAID || o->status == ORDER_REFUNDED;
    return was_paid && (o->replaced_by != 0 || o->paid_with != 0);
}

/* No batch is large enough to place it. */
uint64_t unknown_order(struct generator *g)
{
    if (is_hostile(g)) {
        return UINT64_MAX - below(g, 3);
    }
    uint64_t index = 1 + below(g, 9);
    return order_id_make(index, BATCH_COMMANDS_MAX / 2 - below(g, 3), 0);
}

struct order_view some_order(struct generator *g, uint32_t statuses)
{
    struct order_view o;
    uint32_t wanted = one_in(g, g->population.lenient ? 8 : 2) ? ANY_STATUS : statuses;
    bool archived = wanted != UNPAID && one_in(g, 3);
    if (!one_in(g, 30) &&
        (find_order(g, wanted, archived, NULL, &o) || find_order(g, wanted, !archived, NULL, &o) ||
         find_order(g, ANY_STATUS, false, NULL, &o))) {
        return o;
    }
    return (struct order_view){.id = unknown_order(g), .sale = NO_TEXT, .currency = "EUR"};
}

bool find_return(struct generator *g, struct return_view *out)
{
    struct return_view listed[LISTED_MAX];
    uint64_t cursor = 0;
    size_t count = engine_list_returns(g->engine, &cursor, listed, LISTED_MAX);
    if (count == 0) {
        return false;
    }
    *out = listed[below(g, (uint32_t)count)];
    out->payment = keep(g, out->payment);
    return true;
}

/* Mostly a payment that must be returned, or else one that a recent event names. */
struct str some_payment(struct generator *g)
{
    struct return_view returnable;
    if (!one_in(g, 4) && find_return(g, &returnable)) {
        return returnable.payment;
    }
    uint64_t next = engine_events_next(g->engine);
    for (uint64_t back = 1 + below(g, RECENT_EVENTS / 2); back <= RECENT_EVENTS && back < next;
         back++) {
        struct event_view v;
        if (engine_read_events(g->engine, next - back, &v, 1) == 1 && v.payment.len > 0) {
            return keep(g, v.payment);
        }
    }
    return used_key(g);
}
