/* Random commands about sales, their waiting lines and their pages. */
#include <string.h>

#include "tests/unit/engine/random/internal.h"

static void make_allocation(struct random_commands *r, struct command_sale *d)
{
    d->allocation = one_in(r, 2) ? (uint8_t)below(r, ALLOCATION_MAX + 1) : ALLOCATION_FIRST_COME;
    d->line_payment_timeout_ms = one_in(r, 2) ? 0 : 1 + below(r, 400);
    if (d->allocation == ALLOCATION_DRAW) {
        int64_t left = d->closes_ms - r->time_ms;
        d->draws_ms = r->time_ms + below(r, (uint32_t)(left < 600 ? left : 600));
        d->draw_source = PICK(r, values);
    }
}

static void make_claims(struct random_commands *r, struct command_claims *c)
{
    c->count = one_in(r, 4) ? (uint8_t)(1 + below(r, ARRAY_COUNT(claims))) : 0;
    for (uint32_t i = 0; i < c->count; i++) {
        c->items[i].name = str_from(claims[i % ARRAY_COUNT(claims)]);
        c->items[i].max_age_ms = one_in(r, 2) ? 0 : CLAIM_AGE_MS_MIN * (1 + below(r, 2));
    }
}

/* A sale that refuses little, and has the options that the theme needs. */
static void suit_theme(struct random_commands *r, struct command_sale *d)
{
    d->draft = d->eligibility_required = false;
    d->expected_version = COMMAND_VERSION_ANY;
    d->claims.count = 0;
    d->orders_per_user_max += 3;
    d->units_per_user_max *= 3;
    d->payment_timeout_ms += 200;
    d->closes_ms += r->theme == THEME_AFTER_SALE ? 500 : 9000;
    d->buyer_exchange_until = one_in(r, 4) ? 0 : d->closes_ms + below(r, 2000);
    if (!one_in(r, 8)) {
        memcpy(d->currency, "EUR", 4);
    }
    if (r->theme != THEME_WAITING && !one_in(r, 8)) {
        d->allocation = ALLOCATION_FIRST_COME;
        d->draws_ms = 0;
        d->draw_source = str_from("");
    }
    if (r->theme == THEME_PAYING) {
        d->pending_payment_timeout_ms = 1000 + below(r, 400);
    } else if (r->theme == THEME_WAITING) {
        d->line_hold_ms = 1 + below(r, 400);
    }
    for (uint32_t i = 0; i < d->offers_count; i++) {
        d->offers[i].units_per_order_max += 2;
        d->offers[i].unit_price += one_in(r, 3) ? 7 : 0; /* shares are rounded */
    }
}

void make_sale(struct random_commands *r, struct command_sale *d)
{
    int64_t now = r->time_ms;
    d->id = PICK(r, sales);
    d->title = PICK(r, titles);
    d->expected_version = some_version(r);
    memcpy(d->currency, one_in(r, 4) ? "JPY" : "EUR", 4);
    d->opens_ms = now + (one_in(r, 3) ? below(r, 300) : 0);
    d->closes_ms = d->opens_ms + 1 + below(r, one_in(r, 6) ? 300 : 9000);
    if (one_in(r, 3)) {
        d->eligibility_opens_ms = now + below(r, 50);
        d->eligibility_closes_ms = d->eligibility_opens_ms + below(r, 200);
        if (d->eligibility_closes_ms > d->closes_ms) {
            d->closes_ms = d->eligibility_closes_ms;
        }
    }
    d->payment_timeout_ms = 1 + below(r, 400);
    d->late_payment = (uint8_t)below(r, 2);
    d->eligibility_required = one_in(r, 3);
    d->orders_per_user_max = 1 + below(r, 3);
    d->units_per_user_max = one_in(r, 2) ? 0 : 1 + below(r, 12);
    d->eligibility_limit = one_in(r, 2) ? 0 : 1 + below(r, 4);
    d->eligibility_ratio_permille = one_in(r, 2) ? 0 : 50 * (1 + below(r, 12));
    d->strikes_max = below(r, 3);
    d->denial_ms = one_in(r, 3) ? 0 : 1 + below(r, 300);
    if (r->model->format >= 2) {
        d->draft = one_in(r, 15);
        d->figures_hidden = one_in(r, 8);
        d->reopen = one_in(r, 2);
        d->rehearsal = one_in(r, 4);
        d->open_to_all_ms = one_in(r, 4) ? now + below(r, 500) : 0;
        d->by = one_in(r, 3) ? PICK(r, users) : str_from("");
        make_allocation(r, d);
        make_claims(r, &d->claims);
    }
    if (r->model->format >= 3) {
        d->granted_by = (uint8_t)below(r, GRANTED_BY_MAX + 1);
    }
#define CHOOSE(kind, member, flag, heading, since, min, max, about)                                \
    if (r->model->format >= (since) && one_in(r, 3)) {                                             \
        d->member = (SALE_TYPE_##kind)((min) + (uint64_t)below(r, 400) % ((max) - (min) + 1));     \
    }
    SALE_LATER_OPTIONS(CHOOSE)
#undef CHOOSE
    uint32_t first = below(r, 4), count = 1 + below(r, 4);
    for (uint32_t i = 0; i < count; i++) {
        d->offers[d->offers_count++] = (struct command_offer){
            str_from(skus[one_in(r, 60) && i == 0 ? 4 : (first + i) % 4]),
            (int64_t)below(r, 5) * 10, 1 + below(r, 6), one_in(r, 3) ? below(r, 4) : 0};
    }
    offer_kits(r, d);
    if (r->theme != THEME_ALL && r->model->format >= 5 && !one_in(r, 6)) {
        suit_theme(r, d);
    }
}

/* Mostly one that exists. */
struct str some_sale(struct random_commands *r)
{
    const struct model *m = r->model;
    return m->sales_count > 0 && !one_in(r, 20)
               ? m->sales[below(r, (uint32_t)m->sales_count)].now.id
               : PICK(r, sales);
}

/* A user, mostly one who may order there. */
struct str some_user(struct random_commands *r, struct str sale)
{
    const struct model *m = r->model;
    for (int i = 0; i < m->members_count && !one_in(r, 3); i++) {
        const struct model_member *x = &m->members[below(r, (uint32_t)m->members_count)];
        if (x->granted && str_equal(m->sales[x->sale].now.id, sale)) {
            return m->users[x->user].id;
        }
    }
    return PICK(r, users);
}

/* Often in a draw that is open, for the same as others. */
void make_wish(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    struct command place = {.kind = COMMAND_ORDER_PLACE};
    make_order(r, &place);
    c->line.sale = place.order_place.sale;
    c->line.user = place.order_place.user;
    c->line.wish = place.order_place.lines[0];
    for (int i = 0; i < m->sales_count; i++) {
        const struct command_sale *d = &m->sales[i].now;
        if (d->allocation == ALLOCATION_DRAW && r->time_ms < d->draws_ms && !one_in(r, 4)) {
            c->line.sale = d->id;
            c->line.user = PICK(r, users);
            c->line.wish = (struct command_line){d->offers[0].sku, 1};
        }
    }
}

/* Mostly a sale that draws, and needs a value. */
void make_draw(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->sale_draw.sale = some_sale(r);
    for (int i = 0; i < m->sales_count && !one_in(r, 6); i++) {
        if (m->sales[i].stage == DRAW_SEALED) {
            c->sale_draw.sale = m->sales[i].now.id;
        }
    }
    c->sale_draw.value = PICK(r, values);
    c->sale_draw.by = one_in(r, 3) ? PICK(r, users) : str_from("");
}

/* A few fields, some as long as they may be: pages come to fill several records. */
void make_page(struct random_commands *r, struct command *c)
{
    static char letters[DESCRIPTION_SIZE_MAX + 26];
    for (size_t i = 0; i < sizeof letters; i++) {
        letters[i] = (char)('a' + i % 26);
    }
    c->page_set.sale = one_in(r, 3) ? str_from("") : some_sale(r);
    for (int n = 0; n < 3; n++) {
        uint32_t i = below(r, PAGE_FIELD_COUNT), sizes[] = {0, 5, page_rules[i].size_max};
        c->page_set.page.named |= 1u << i;
        c->page_set.page.texts[i] = (struct str){letters + below(r, 26), sizes[below(r, 3)]};
    }
}
