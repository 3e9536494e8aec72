/* life: see life.h. */
#include "tests/golden/life.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "engine/views.h"
#include "tests/golden/sales.h"
#include "tests/unit/engine/apply.h"

/* Kept for good: past commands refer to them. */
static const char *key_text(unsigned n)
{
    static char keys[8192][8];
    CHECK(n < ARRAY_COUNT(keys));
    snprintf(keys[n], sizeof keys[n], "%u", n);
    return keys[n];
}

const char *life_new_key(struct life *l)
{
    return key_text(l->keys++);
}

uint32_t below(struct life *l, uint32_t bound)
{
    return (uint32_t)prng_below(&l->prng, bound);
}

bool one_in(struct life *l, uint32_t n)
{
    return prng_one_in(&l->prng, n);
}

void life_acknowledge(struct life *l)
{
    struct command c = {.kind = COMMAND_PERSIST_ACK, .persist_ack.count = l->shards};
    for (uint32_t i = 0; i < l->shards; i++) {
        c.persist_ack.acks[i] = (struct command_ack){i, engine_events_next(l->engine) - 1};
    }
    (void)apply_command(l->engine, ++l->index, l->now_ms, &c);
}

static bool is_payment(enum command_kind kind)
{
    return kind == COMMAND_PAYMENT_APPLY || kind == COMMAND_PAYMENT_REPORT ||
           kind == COMMAND_PAYMENT_REFUNDED;
}

struct reply life_submit(struct life *l, struct command *c)
{
    if (c->scope.len == 0) {
        c->scope = is_payment(c->kind) ? STR_LITERAL("pay") : STR_LITERAL("u");
    }
    if (c->key.len == 0 && c->kind != COMMAND_PAYMENT_REFUNDED) {
        c->key = str_from(life_new_key(l));
    }
    if (++l->commands % 16 == 0) {
        life_acknowledge(l);
    }
    l->past[l->commands % PAST] = *c;
    return apply_command(l->engine, ++l->index, l->now_ms, c);
}

void life_ask_again(struct life *l)
{
    struct command c = l->past[below(l, PAST)];
    if (c.key.len > 0) {
        (void)apply_command(l->engine, ++l->index, l->now_ms, &c);
    }
}

void life_wait_until(struct life *l, int64_t then_ms)
{
    if (then_ms <= l->now_ms || then_ms >= TIME_MS_MAX) {
        return;
    }
    if (one_in(l, 4)) {
        (void)apply_encoded(l->engine, ++l->index, then_ms - 1, NULL, 0);
    }
    l->now_ms = then_ms;
    if (one_in(l, 4)) {
        (void)apply_encoded(l->engine, ++l->index, then_ms, NULL, 0);
    }
}

uint64_t life_place_order(struct life *l, struct str user, uint32_t quantity)
{
    struct command c = {.kind = COMMAND_ORDER_PLACE};
    c.order_place.sale = l->sale.id;
    c.order_place.user = user;
    c.order_place.lines_count = 1;
    c.order_place.lines[0] =
        (struct command_line){.sku = str_from(sales_skus[0]), .quantity = quantity};
    if (one_in(l, 6)) { /* all that is on offer, and the first once more */
        for (uint32_t i = 1; i <= l->sale.offers_count; i++) {
            const char *sku = sales_skus[i % l->sale.offers_count];
            c.order_place.lines[c.order_place.lines_count++] = (struct command_line){
                .sku = str_from(sku), .quantity = one_in(l, 2) ? 1 : 1 + below(l, 4)};
        }
    }
    struct reply r = life_submit(l, &c);
    return r.result == RESULT_OK ? r.order : 0;
}

bool life_find_order(struct life *l, uint64_t order, struct order_view *out)
{
    return order != 0 && engine_get_order(l->engine, order, out);
}

void life_pay_amount(struct life *l, uint64_t order, int64_t too_much, const char *currency)
{
    struct order_view v;
    struct command c = {.kind = COMMAND_PAYMENT_APPLY, .payment.order = order};
    memcpy(c.payment.currency, currency, sizeof c.payment.currency);
    c.payment.amount = life_find_order(l, order, &v) ? v.amount + too_much : 0;
    if (order != 0) {
        (void)life_submit(l, &c);
    }
}

void life_pay_order(struct life *l, uint64_t order)
{
    life_pay_amount(l, order, 0, "EUR");
}

void life_cancel_order(struct life *l, uint64_t order, struct str user)
{
    struct command c = {.kind = COMMAND_ORDER_CANCEL, .order_cancel = {order, user}};
    if (order != 0) {
        (void)life_submit(l, &c);
    }
}

void life_refund_order(struct life *l, uint64_t order, bool restock)
{
    struct command c = {.kind = COMMAND_ORDER_REFUND, .order_refund = {order, restock, {0}}};
    c.order_refund.reason = str_from(restock ? "" : "broken");
    if (order != 0) {
        (void)life_submit(l, &c);
    }
}

void life_wait_for_deadline(struct life *l, uint64_t order)
{
    struct order_view v;
    if (life_find_order(l, order, &v)) {
        life_wait_until(l, v.pay_by_ms);
    }
}

int64_t life_available(struct life *l)
{
    struct sku_view v;
    CHECK(engine_get_sku(l->engine, str_from(sales_skus[0]), &v));
    return v.available;
}

void life_adjust_stock(struct life *l, const char *sku, int64_t delta)
{
    struct command c = {.kind = COMMAND_STOCK_ADJUST};
    c.stock_adjust.sku = str_from(sku);
    c.stock_adjust.reason = str_from("");
    c.stock_adjust.delta = delta;
    if (delta != 0) {
        (void)life_submit(l, &c);
    }
}

struct reply life_change_right(struct life *l, enum command_kind kind, struct str user)
{
    struct command c = {.kind = kind, .eligibility = {l->sale.id, user}};
    return life_submit(l, &c);
}

void life_deny_user(struct life *l, struct str user, int64_t until_ms)
{
    struct command c = {.kind = COMMAND_DENY_PUT, .deny = {user, str_from("bot"), until_ms}};
    (void)life_submit(l, &c);
}

void life_pardon_user(struct life *l, struct str user)
{
    struct command c = {.kind = COMMAND_DENY_REMOVE, .deny.user = user};
    (void)life_submit(l, &c);
}

struct reply life_control_sale(struct life *l, enum command_kind kind, uint64_t expected_version)
{
    struct command c = {.kind = kind, .sale_control = {l->sale.id, expected_version}};
    return life_submit(l, &c);
}

struct reply life_put_sale(struct life *l)
{
    struct command c = {.kind = COMMAND_SALE_PUT, .sale_put = l->sale};
    return life_submit(l, &c);
}
