/* sales: commands about sales, their eligibilities, waiting lines, draws and pages. */
#include <string.h>

#include "tests/generator/internal.h"

#define KITS_OFFERED_MAX 3

static struct command_offer make_offer(struct generator *g, struct str sku)
{
    struct command_offer offer = {.sku = sku};
    offer.unit_price = 10 * generator_number(g, 0, 4, UNIT_PRICE_MAX / 10);
    offer.units_per_order_max = is_hostile(g) ? QUANTITY_MAX : 1 + below(g, 6);
    if (one_in(g, 3)) {
        offer.oversell_allowance = (uint32_t)generator_number(g, 0, 3, UINT32_MAX);
    }
    return offer;
}

static void make_offers(struct generator *g, struct command_sale *d)
{
    const struct generator_population *p = &g->population;
    /* The name of a sale mostly decides its first SKU, so that a change keeps most offers. */
    uint32_t first = one_in(g, 3) ? below(g, p->skus_usual) : (uint8_t)d->id.ptr[d->id.len - 1];
    bool fills_order = p->skus.count >= OFFERED_LINES_MAX && one_in(g, 2);
    uint32_t count = fills_order ? p->skus.count : 1 + below(g, 4);
    for (uint32_t i = 0; i < count; i++) {
        struct str sku = str_from(p->skus.items[(first % p->skus_usual + i) % p->skus.count]);
        d->offers[d->offers_count++] = make_offer(g, sku);
    }
    if (one_in(g, 60)) {
        d->offers[0].sku = UNKNOWN_SKU;
    }
    for (uint32_t i = 0; i < p->kits.count && i < KITS_OFFERED_MAX; i++) {
        struct str kit = str_from(p->kits.items[(first + i) % p->kits.count]);
        struct sku_view v;
        if (engine_get_sku(g->engine, kit, &v) && !one_in(g, 3)) {
            uint32_t at = one_in(g, 4) ? below(g, d->offers_count) : d->offers_count++;
            d->offers[at] = make_offer(g, kit);
        }
    }
}

static void make_times(struct generator *g, struct command_sale *d)
{
    int64_t lasts_ms = one_in(g, 6) ? 300 : g->population.sale_ms;
    d->opens_ms = one_in(g, 8) ? 0 : g->now_ms;
    if (one_in(g, 3)) {
        d->opens_ms = g->now_ms + below(g, 300);
    }
    int64_t from_ms = d->opens_ms > g->now_ms ? d->opens_ms - g->now_ms : 0;
    d->closes_ms = some_time(g, from_ms + 1, from_ms + lasts_ms);
    if (one_in(g, 3)) {
        d->eligibility_opens_ms = g->now_ms + below(g, 50);
        d->eligibility_closes_ms = d->eligibility_opens_ms + below(g, 200);
        if (is_hostile(g)) { /* the window only has an end */
            d->eligibility_opens_ms = 0;
        }
    }
    if (d->eligibility_closes_ms > d->closes_ms) {
        d->closes_ms = d->eligibility_closes_ms;
    }
    d->payment_timeout_ms = some_duration(g);
    d->denial_ms = one_in(g, 3) ? 0 : some_duration(g);
    d->open_to_all_ms = uses(g, 2, 4) ? some_time(g, 0, 500) : 0;
}

static void make_buyer_limits(struct generator *g, struct command_sale *d)
{
    d->eligibility_required = one_in(g, 3);
    d->orders_per_user_max = is_hostile(g) ? UINT32_MAX : 1 + below(g, 3);
    d->units_per_user_max = one_in(g, 2) ? 1 + below(g, 12) : 0;
    d->eligibility_limit = one_in(g, 2) ? 1 + below(g, g->population.users.count * 2 / 3) : 0;
    if (one_in(g, 2)) {
        d->eligibility_ratio_permille = 50 * (uint32_t)generator_number(g, 1, 12, UINT32_MAX / 50);
    }
    d->strikes_max = below(g, 4);
    d->granted_by = uses(g, 3, 1) ? (uint8_t)below(g, GRANTED_BY_MAX + 1) : 0;
}

static void make_allocation(struct generator *g, struct command_sale *d)
{
    d->allocation = uses(g, 2, 2) ? (uint8_t)below(g, ALLOCATION_MAX + 1) : ALLOCATION_FIRST_COME;
    d->line_payment_timeout_ms = uses(g, 2, 2) ? some_duration(g) : 0;
    if (d->allocation == ALLOCATION_DRAW) {
        int64_t left_ms = d->closes_ms - g->now_ms;
        d->draws_ms = g->now_ms + below(g, (uint32_t)(left_ms < 400 ? left_ms : 400));
        d->draw_source = some_name(g, DRAW_TEXT_SIZE_MAX);
    }
}

static void make_claims(struct generator *g, struct command_claims *claims)
{
    static const char *const names[SALE_CLAIMS_MAX] = {
        "captcha_at", "https://shop.example/phone.verified", "age", "member"};
    claims->count = uses(g, 2, 4) ? (uint8_t)(1 + below(g, SALE_CLAIMS_MAX)) : 0;
    for (uint32_t i = 0; i < claims->count; i++) {
        struct command_claim *claim = &claims->items[i];
        claim->name = i == 0 && is_hostile(g) ? some_name(g, CLAIM_SIZE_MAX) : str_from(names[i]);
        claim->max_age_ms = (uint64_t)CLAIM_AGE_MS_MIN * below(g, 3);
    }
}

/* Long sequences, such as an exchange and its refund, need a sale that refuses little and has the options of format 5. */
static void make_lenient(struct generator *g, struct command_sale *d)
{
    const struct generator_population *p = &g->population;
    d->draft = false;
    d->eligibility_required = false;
    d->expected_version = COMMAND_VERSION_ANY;
    d->claims.count = 0;
    if (d->orders_per_user_max < 4) {
        d->orders_per_user_max += 3;
    }
    d->units_per_user_max *= 3;
    d->payment_timeout_ms = p->timeout_ms / 2 + below(g, p->timeout_ms);
    d->closes_ms = g->now_ms + 500 + p->sale_ms / 2 + below(g, p->sale_ms);
    if (!one_in(g, 8)) {
        memcpy(d->currency, "EUR", sizeof d->currency);
    }
    if (!p->contested && !one_in(g, 8)) {
        d->allocation = ALLOCATION_FIRST_COME;
        d->draws_ms = 0;
        d->draw_source = NO_TEXT;
    }
    if (g->format >= 5) {
        d->buyer_exchange_until = one_in(g, 4) ? 0 : d->closes_ms + below(g, 2000);
        d->pending_payment_timeout_ms = one_in(g, 6) ? 0 : 1000 + below(g, 400);
        d->line_hold_ms = one_in(g, p->contested ? 8 : 2) ? 0 : 1 + below(g, 400);
    }
    for (uint32_t i = 0; i < d->offers_count; i++) {
        if (d->offers[i].units_per_order_max < 3) {
            d->offers[i].units_per_order_max += 4;
        }
        if (one_in(g, 3)) { /* shares of a discount are then rounded */
            d->offers[i].unit_price += one_in(g, 2) ? below(g, 400) : 7;
        }
    }
    if (d->offers_count > 1 && one_in(g, 3)) { /* buyers can only exchange at the same price */
        d->offers[1].unit_price = d->offers[0].unit_price;
    }
}

void make_sale(struct generator *g, struct command *c)
{
    struct command_sale *d = &c->sale_put;
    if (uses(g, 8, 4) && change_closed_sale(g, d)) {
        return;
    }
    struct order_view unpaid;
    bool has_orders = is_hostile(g) && find_order(g, UNPAID, false, NULL, &unpaid);
    d->id = has_orders ? unpaid.sale : some_of(g, g->population.sales);
    d->title = some_prose(g, TITLE_SIZE_MAX);
    d->expected_version = some_version(g);
    memcpy(d->currency, one_in(g, 4) ? "JPY" : "EUR", sizeof d->currency);
    d->late_payment = (uint8_t)below(g, 2);
    d->draft = uses(g, 2, 15);
    d->figures_hidden = uses(g, 2, 8);
    d->reopen = uses(g, 2, 2);
    d->rehearsal = uses(g, 2, 4);
    d->by = some_by(g);
    make_times(g, d);
    make_buyer_limits(g, d);
    make_allocation(g, d);
    make_claims(g, &d->claims);
    make_offers(g, d);
#define CHOOSE(kind, member, flag, heading, since, min, max, about)                                \
    if ((void *)&d->member != &d->catalogue && uses(g, since, 3)) {                                \
        int64_t usual = (max) - (min) > 400 ? (min) + 400 : (max);                                 \
        d->member = (SALE_TYPE_##kind)generator_number(g, min, usual, max);                        \
    }
    SALE_LATER_OPTIONS(CHOOSE)
#undef CHOOSE
    if (g->population.lenient && !one_in(g, 6)) {
        make_lenient(g, d);
    }
}

static bool is_exchanged_in_rehearsal(const struct order_view *o)
{
    return o->rehearsal && o->paid_with != 0;
}

void make_sale_control(struct generator *g, struct command *c)
{
    struct order_view o;
    bool clears = c->kind == COMMAND_SALE_CLEAR;
    c->sale_control.sale = some_sale(g);
    c->sale_control.expected_version = clears && !is_hostile(g) ? 0 : some_version(g);
    c->sale_control.by = some_by(g);
    if (clears && !one_in(g, 3) && find_order(g, PAID, false, is_exchanged_in_rehearsal, &o)) {
        c->sale_control.sale = o.sale;
    }
}

void make_eligibility(struct generator *g, struct command *c)
{
    c->eligibility.sale = some_sale(g);
    if (c->kind == COMMAND_ELIGIBILITY_REVOKE) {
        c->eligibility.user = some_eligible_user(g, c->eligibility.sale);
        return;
    }
    c->eligibility.user = some_user(g);
    c->eligibility.use_by_ms = uses(g, 2, 3) ? some_time(g, 0, g->population.timeout_ms) : 0;
}

static bool has_open_draw(const struct sale_view *sale)
{
    return sale->allocation == ALLOCATION_DRAW && sale->draw_stage == DRAW_OPEN;
}

/* While a draw is open, most users enter it for the same SKU. */
void make_line_entry(struct generator *g, struct command *c)
{
    struct sale_view draw;
    if (!one_in(g, 4) && find_sale(g, has_open_draw, &draw)) {
        c->line.sale = draw.id;
        c->line.user = some_user(g);
        c->line.wish = (struct command_line){.sku = keep(g, draw.offers[0].sku), .quantity = 1};
        return;
    }
    c->line.sale = some_sale(g);
    c->line.user = some_eligible_user(g, c->line.sale);
    c->line.wish.sku = some_offer(g, c->line.sale, -1);
    c->line.wish.quantity = g->population.contested || one_in(g, 3) ? some_quantity(g, 4) : 1;
}

void make_line_exit(struct generator *g, struct command *c)
{
    c->line.sale = some_sale(g);
    c->line.user = some_waiting_user(g, c->line.sale);
}

bool awaits_draw(const struct sale_view *sale)
{
    return sale->allocation == ALLOCATION_DRAW && sale->draw_stage == DRAW_SEALED;
}

void make_draw(struct generator *g, struct command *c)
{
    struct sale_view draw;
    c->sale_draw.sale = !one_in(g, 6) && find_sale(g, awaits_draw, &draw) ? draw.id : some_sale(g);
    c->sale_draw.value = some_name(g, DRAW_TEXT_SIZE_MAX);
    c->sale_draw.by = some_by(g);
}

/* It matters only to a sealed draw, which chance would seldom name. */
void make_draw_stored(struct generator *g, struct command *c)
{
    c->draw_stored.sale = some_sale(g);
    for (uint32_t i = 0; i < g->population.sales.count; i++) {
        struct str id = str_from(g->population.sales.items[i]);
        struct sale_view sale;
        if (engine_get_sale(g->engine, id, &sale) && sale.draw_entries > 0) {
            c->draw_stored.sale = id;
        }
    }
}

/* Long fields make a page fill several records. A hostile page has every field at its longest. */
void make_page(struct generator *g, struct command *c)
{
    struct sale_page *page = &c->page_set.page;
    bool full = is_hostile(g);
    c->page_set.sale = one_in(g, 3) ? NO_TEXT : some_sale(g);
    for (uint32_t n = 0; n < (full ? PAGE_FIELD_COUNT : 3); n++) {
        uint32_t i = full ? n : below(g, PAGE_FIELD_COUNT);
        uint32_t size_max = page_rules[i].size_max;
        page->named |= 1u << i;
        page->texts[i] = full ? longest_prose(size_max) : some_prose(g, size_max);
    }
}
