/* greedy_staff: what staff and the payment platform do while the greedy buyers act. A sale changes in one respect at a time, and
 * prices divide each other, so that many exchanges are even. */
#include <string.h>

#include "tests/generator/greedy.h"
#include "tests/generator/internal.h"

#define OFFERS_MAX      6
#define UNITS_PER_ORDER 100

static void begin_as_staff(struct generator *g, enum command_kind kind, struct command *c)
{
    *c = (struct command){.kind = kind, .scope = STR_LITERAL("k:test"), .key = new_key(g)};
}

/* ---- sales ---- */

static int64_t some_unit_price(struct generator *g)
{
    static const int64_t prices[] = {1000, 1000, 1000, 1000, 500, 2000, 3000, 3000, 333, 0};
    return prices[below(g, ARRAY_COUNT(prices))];
}

static uint32_t some_allowance(struct generator *g, uint32_t features)
{
    return (features & GREEDY_ALLOWANCES) != 0 && one_in(g, 2) ? 1 + below(g, 3) : 0;
}

static uint64_t some_hold(struct generator *g, uint32_t features)
{
    bool holds = (features & GREEDY_HOLDS) != 0 && !one_in(g, 6);
    return holds ? 1 + below(g, g->population.timeout_ms) : 0;
}

/* Adds nothing if it chooses a SKU that does not exist or is on offer. */
static void add_offer(struct generator *g, uint32_t features, struct command_sale *d)
{
    const struct generator_population *p = &g->population;
    struct sku_view v;
    bool kit = (features & GREEDY_KITS) != 0 && one_in(g, 2);
    struct command_offer offer = {.sku = some_of(g, kit ? p->kits : p->skus),
                                  .units_per_order_max = UNITS_PER_ORDER};
    for (uint32_t i = 0; i < d->offers_count; i++) {
        if (str_equal(d->offers[i].sku, offer.sku)) {
            return;
        }
    }
    if (d->offers_count < OFFERS_MAX && engine_get_sku(g->engine, offer.sku, &v)) {
        offer.unit_price = some_unit_price(g);
        offer.oversell_allowance = some_allowance(g, features);
        d->offers[d->offers_count++] = offer;
    }
}

static void set_allocation(struct generator *g, struct command_sale *d)
{
    d->allocation = (uint8_t)below(g, ALLOCATION_MAX + 1);
    if (d->allocation == ALLOCATION_DRAW) {
        d->draws_ms = g->now_ms + 1 + below(g, g->population.timeout_ms);
        d->draw_source = STR_LITERAL("dice");
    }
}

/* Some sales open later, and buyers can exchange until long after the end. */
static uint32_t create_sale(struct generator *g, uint32_t features, struct command *out)
{
    const struct generator_population *p = &g->population;
    struct command_sale *d = &out->sale_put;
    struct sale_view running;
    bool drops = (features & GREEDY_DROPS) != 0;
    begin_as_staff(g, COMMAND_SALE_PUT, out);
    d->id = some_of(g, p->sales);
    if (engine_has_sale(g->engine, d->id) ||
        (drops && find_sale(g, is_not_closed, &running) && !one_in(g, 8))) {
        return 0;
    }
    uint32_t sale_ms = drops && !one_in(g, 4) ? p->sale_ms / 6 : p->sale_ms;
    memcpy(d->currency, "EUR", sizeof d->currency);
    d->opens_ms = g->now_ms + (one_in(g, 2) ? below(g, sale_ms / 2) : 0);
    d->closes_ms = d->opens_ms + p->timeout_ms + 1 + below(g, sale_ms);
    d->buyer_exchange_until = d->closes_ms + p->sale_ms;
    d->payment_timeout_ms = p->timeout_ms / 2 + below(g, p->timeout_ms);
    d->late_payment = one_in(g, 4) ? LATE_PAYMENT_REFUND : LATE_PAYMENT_ACCEPT_IF_AVAILABLE;
    d->eligibility_required = one_in(g, 8);
    d->orders_per_user_max = one_in(g, drops ? 2 : 4) ? 1 + below(g, 2) : 20;
    d->units_per_user_max = one_in(g, drops ? 3 : 8) ? 2 + below(g, 4) : 0;
    d->line_hold_ms = some_hold(g, features);
    if ((features & GREEDY_LINES) != 0) {
        set_allocation(g, d);
    }
    for (uint32_t tries = 2 + below(g, 2 * OFFERS_MAX); tries > 0; tries--) {
        add_offer(g, features, d);
    }
    return d->offers_count > 0 ? 1 : 0;
}

/* Makes the command that puts a sale as it is. Returns NULL if there is none. */
static struct command_sale *put_again(struct generator *g, struct command *c)
{
    struct sale_view v;
    struct command_sale *d = &c->sale_put;
    if (!find_sale(g, NULL, &v) || v.phase == SALE_CLOSED) {
        return NULL;
    }
    begin_as_staff(g, COMMAND_SALE_PUT, c);
    d->id = v.id;
    d->expected_version = COMMAND_VERSION_ANY;
    d->draw_source = keep(g, v.draw_source);
    memcpy(d->currency, v.currency, sizeof d->currency);
#define COPY(kind, member, ...) d->member = v.member;
    SALE_OPTIONS(COPY)
#undef COPY
    for (const struct offer_view *o = v.offers; o < v.offers + v.offers_count; o++) {
        d->offers[d->offers_count++] =
            (struct command_offer){.sku = keep(g, o->sku),
                                   .unit_price = o->unit_price,
                                   .units_per_order_max = o->units_per_order_max,
                                   .oversell_allowance = o->oversell_allowance};
    }
    return d;
}

/* One or two offers get a new price. */
static uint32_t change_prices(struct generator *g, uint32_t features, struct command *out)
{
    struct command_sale *d = put_again(g, out);
    (void)features;
    if (d == NULL) {
        return 0;
    }
    int64_t price = some_unit_price(g);
    for (int i = 0; i < 2; i++) {
        d->offers[below(g, d->offers_count)].unit_price = price;
    }
    return 1;
}

static uint32_t change_offers(struct generator *g, uint32_t features, struct command *out)
{
    struct command_sale *d = put_again(g, out);
    if (d == NULL) {
        return 0;
    }
    if (d->offers_count > 1 && one_in(g, 2)) {
        uint32_t gone = below(g, d->offers_count);
        d->offers[gone] = d->offers[--d->offers_count];
        return 1;
    }
    /* An offer that returns at another price is a change of its price. */
    if ((features & GREEDY_PRICE_CHANGES) != 0) {
        add_offer(g, features, d);
    }
    return 1;
}

static uint32_t change_terms(struct generator *g, uint32_t features, struct command *out)
{
    struct command_sale *d = put_again(g, out);
    if (d == NULL) {
        return 0;
    }
    struct command_offer *offer = &d->offers[below(g, d->offers_count)];
    switch (below(g, 4)) {
    case 0:
        offer->oversell_allowance = some_allowance(g, features);
        break;
    case 1:
        offer->units_per_order_max = one_in(g, 2) ? 1 + below(g, 3) : UNITS_PER_ORDER;
        break;
    case 2:
        d->line_hold_ms = some_hold(g, features);
        break;
    default:
        d->closes_ms += below(g, g->population.sale_ms / 2);
        break;
    }
    return 1;
}

static void make_control(struct generator *g, enum command_kind kind, struct str sale,
                         struct command *c)
{
    begin_as_staff(g, kind, c);
    c->sale_control.sale = sale;
    c->sale_control.expected_version = COMMAND_VERSION_ANY;
}

/* Mostly what lets the sale go on. */
static uint32_t control_sale(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view v;
    enum command_kind kind = COMMAND_SALE_RESUME;
    if (!find_sale(g, NULL, &v) || v.phase == SALE_CLOSED) {
        return 0;
    }
    if (awaits_draw(&v)) {
        begin_as_staff(g, COMMAND_SALE_DRAW, out);
        out->sale_draw.sale = v.id;
        out->sale_draw.value = new_key(g);
        return 1;
    }
    if (v.phase != SALE_PAUSED) {
        bool pauses = (features & GREEDY_PAUSES) != 0 && one_in(g, 10);
        if (!pauses && !one_in(g, 32)) {
            return 0;
        }
        kind = pauses ? COMMAND_SALE_PAUSE : COMMAND_SALE_CLOSE;
    }
    make_control(g, kind, v.id, out);
    return 1;
}

/* Entries wait although units are free, so a hold probably keeps them. */
static bool seems_to_keep_units(const struct sale_view *sale)
{
    if (sale->phase != SALE_OPEN || sale->line_hold_ms == 0 || sale->waiting == 0) {
        return false;
    }
    for (const struct offer_view *o = sale->offers; o < sale->offers + sale->offers_count; o++) {
        if (o->available > 0 && o->reserved > 0) {
            return true;
        }
    }
    return false;
}

static bool is_paused_with_entries(const struct sale_view *sale)
{
    return sale->phase == SALE_PAUSED && sale->waiting > 0;
}

/* Staff pause a sale during a hold, and resume it soon. */
static uint32_t interrupt_hold(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view v;
    (void)features;
    if (find_sale(g, is_paused_with_entries, &v)) {
        make_control(g, COMMAND_SALE_RESUME, v.id, out);
    } else if (find_sale(g, seems_to_keep_units, &v)) {
        make_control(g, COMMAND_SALE_PAUSE, v.id, out);
    } else {
        return 0;
    }
    return 1;
}

/* ---- stock and orders ---- */

static uint32_t change_stock(struct generator *g, uint32_t features, struct command *out)
{
    struct str sku = some_of(g, g->population.skus);
    (void)features;
    if (one_in(g, 8)) {
        begin_as_staff(g, COMMAND_STOCK_WRITE_OFF, out);
        out->stock_write_off.sku = sku;
        out->stock_write_off.units = 1 + below(g, 2);
        return 1;
    }
    begin_as_staff(g, COMMAND_STOCK_ADJUST, out);
    out->stock_adjust.sku = sku;
    out->stock_adjust.delta = one_in(g, 8) ? -1 : 1 + (int64_t)below(g, g->population.delivery_max);
    return 1;
}

static uint32_t pay(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    if (!find_greedy_order(g, features, one_in(g, 4) ? EXPIRED : UNPAID, &o)) {
        return 0;
    }
    *out = (struct command){.kind = COMMAND_PAYMENT_REPORT, .scope = STR_LITERAL("pay")};
    pay_order(g, &o, out);
    if (o.status == ORDER_EXPIRED && one_in(g, 8)) {
        out->payment.paid_ms = o.pay_by_ms - 1;
    }
    return 1;
}

static uint32_t set_extras(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    struct extras *x = &out->order_describe.extras;
    (void)features;
    if (!find_order(g, UNPAID, false, NULL, &o)) {
        return 0;
    }
    begin_as_staff(g, COMMAND_ORDER_DESCRIBE, out);
    out->order_describe.order = o.id;
    out->order_describe.sets_extras = true;
    if (one_in(g, 2)) {
        x->items[x->count++] = (struct extra){.label = STR_LITERAL("delivery"), .amount = 490};
    }
    if (x->count == 0 || one_in(g, 2)) {
        x->items[x->count++] = (struct extra){.label = STR_LITERAL("voucher"), .amount = -900};
    }
    return 1;
}

/* A buyer returns one unit, sometimes for a fee. After an exchange, either order may be named. */
static uint32_t refund_unit(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    if (!find_greedy_order(g, features, PAID, &o)) {
        return 0;
    }
    begin_as_staff(g, COMMAND_ORDER_REFUND, out);
    out->order_refund.order = o.paid_with != 0 && one_in(g, 2) ? o.paid_with : o.id;
    out->order_refund.restock = !one_in(g, 4);
    out->order_refund.lines_count = 1;
    const struct line_view *line = &o.lines[below(g, o.lines_count)];
    out->order_refund.lines[0].sku = line->sku;
    out->order_refund.lines[0].quantity = 1;
    if (g->format >= 10 && one_in(g, 3)) {
        out->order_refund.amount = line->unit_price / 2;
    }
    return 1;
}

/* Staff refund a price cut, or else some money as goodwill. */
static uint32_t refund_amount(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    struct sale_view sale;
    int64_t cut = 0;
    if (!find_greedy_order(g, features, PAID, &o) || !engine_get_sale(g->engine, o.sale, &sale)) {
        return 0;
    }
    for (const struct line_view *l = o.lines; l < o.lines + o.lines_count; l++) {
        cut += (l->unit_price - offer_price(&sale, l)) * (l->quantity - l->refunded);
    }
    begin_as_staff(g, COMMAND_ORDER_REFUND, out);
    out->order_refund.order = o.paid_with != 0 ? o.paid_with : o.id;
    out->order_refund.amount = cut > 0 ? cut : 100 * (1 + (int64_t)below(g, 9));
    out->order_refund.goodwill = g->format >= 8 && one_in(g, 2);
    return 1;
}

static bool is_free(const struct order_view *o)
{
    return o->amount == 0 && o->paid_with == 0;
}

/* The shop begins to ship a gift. */
static uint32_t close_gift(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    (void)features;
    if (g->format < 6 || !find_order(g, PAID, false, is_free, &o) || o.exchanges_closed) {
        return 0;
    }
    begin_as_staff(g, COMMAND_ORDER_DESCRIBE, out);
    out->order_describe.order = o.id;
    out->order_describe.sets_exchanges = true;
    out->order_describe.exchanges_closed = true;
    return 1;
}

static uint32_t exchange_for_buyer(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    if (!find_greedy_order(g, features, one_in(g, 5) ? UNPAID : PAID, &o)) {
        return 0;
    }
    begin_as_staff(g, COMMAND_ORDER_EXCHANGE, out);
    out->order_exchange.order = o.id;
    out->order_exchange.restock = !one_in(g, 4);
    out->order_exchange.waive_difference = (features & GREEDY_WAIVERS) != 0 && one_in(g, 2);
    out->order_exchange.user = one_in(g, 4) ? some_user(g) : NO_TEXT;
    out->order_exchange.lines_count = bargain_lines(g, &o, out->order_exchange.lines);
    return out->order_exchange.lines_count > 0 ? 1 : 0;
}

uint32_t make_staff_move(struct generator *g, uint32_t features, struct command *out)
{
    static const struct greedy_move moves[] = {
        {.weight = 8, .make = create_sale},
        {.weight = 5, .make = change_prices, .needs = GREEDY_PRICE_CHANGES},
        {.weight = 2, .make = change_offers, .needs = GREEDY_OFFER_CHANGES},
        {.weight = 1, .make = change_terms},
        {.weight = 12, .make = control_sale},
        {.weight = 16, .make = interrupt_hold, .needs = GREEDY_PAUSES},
        {.weight = 4, .make = change_stock},
        {.weight = 14, .make = pay},
        {.weight = 4, .make = set_extras, .needs = GREEDY_EXTRAS},
        {.weight = 6, .make = refund_unit},
        {.weight = 4, .make = refund_amount, .needs = GREEDY_AMOUNT_REFUNDS},
        {.weight = 2, .make = close_gift},
        {.weight = 6, .make = exchange_for_buyer, .needs = GREEDY_STAFF_EXCHANGES},
    };
    return make_greedy_move(g, features, moves, ARRAY_COUNT(moves), out);
}

uint32_t generator_return_step(struct generator *g, struct command out[static GENERATOR_STEP_MAX])
{
    struct order_view o;
    struct command c = {.kind = COMMAND_PAYMENT_REPORT, .scope = STR_LITERAL("pay")};
    if (!find_order(g, one_in(g, 4) ? PAID : EXPIRED, true, holds_units, &o)) {
        return 0;
    }
    if (o.status == ORDER_EXPIRED) {
        pay_order(g, &o, &c);
    } else {
        begin_as_staff(g, COMMAND_ORDER_EXCHANGE, &c);
        c.order_exchange.order = o.id;
        c.order_exchange.user = some_user(g);
    }
    return add_with_recalls(g, &c, out);
}
