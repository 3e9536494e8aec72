/* The shop's controls over a closed sale: tightening its terms, and accepting a late payment. */
#include "tests/generator/internal.h"

static bool is_closed(const struct sale_view *sale)
{
    return sale->phase == SALE_CLOSED;
}

static void copy_definition(struct generator *g, const struct sale_view *v, struct command_sale *d)
{
    d->id = v->id;
    d->title = keep(g, v->title);
    d->expected_version = COMMAND_VERSION_ANY;
    d->draw_source = keep(g, v->draw_source);
    memcpy(d->currency, v->currency, sizeof d->currency);
#define COPY(kind, member, ...) d->member = v->member;
    SALE_OPTIONS(COPY)
#undef COPY
    d->claims = v->claims;
    for (uint32_t i = 0; i < d->claims.count; i++) {
        d->claims.items[i].name = keep(g, v->claims.items[i].name);
    }
    for (const struct offer_view *o = v->offers; o < v->offers + v->offers_count; o++) {
        d->offers[d->offers_count++] =
            (struct command_offer){.sku = keep(g, o->sku),
                                   .unit_price = o->unit_price,
                                   .units_per_order_max = o->units_per_order_max,
                                   .oversell_allowance = o->oversell_allowance};
    }
}

static void move_closing(struct generator *g, struct command_sale *d)
{
    int64_t closes_ms = some_time(g, -(int64_t)g->population.timeout_ms, 20);
    if (closes_ms > d->opens_ms && closes_ms > d->draws_ms &&
        closes_ms >= d->eligibility_opens_ms) {
        d->closes_ms = closes_ms;
    }
    if (d->eligibility_closes_ms > d->closes_ms) {
        d->eligibility_closes_ms = d->closes_ms;
    }
}

bool change_closed_sale(struct generator *g, struct command_sale *d)
{
    struct sale_view sale;
    if (!find_sale(g, is_closed, &sale)) {
        return false;
    }
    copy_definition(g, &sale, d);
    d->reopen = one_in(g, 10);
    if (one_in(g, 2)) {
        d->late_payment = one_in(g, 4) ? LATE_PAYMENT_ACCEPT_IF_AVAILABLE : LATE_PAYMENT_REFUND;
    }
    if (one_in(g, 3) && !d->catalogue) {
        d->buyer_exchange_until = one_in(g, 2) ? 0 : some_time(g, 0, g->population.timeout_ms);
    }
    if (one_in(g, 2)) {
        move_closing(g, d);
    }
    if (one_in(g, 10)) {
        d->payment_timeout_ms = some_duration(g);
    }
    return true;
}

void accept_late_payment(struct generator *g, struct command *c)
{
    struct order_view o;
    c->payment.accept_late = true;
    if (find_order(g, EXPIRED | 1U << ORDER_REFUND_DUE, false, NULL, &o)) {
        pay_order(g, &o, c);
        c->payment.paid_ms = one_in(g, 4) ? c->payment.paid_ms : 0;
    }
}
