/* stories_format_3: see stories_format_3.h. */
#include "tests/golden/stories_format_3.h"

#include <string.h>

#include "engine/views.h"
#include "tests/golden/sales.h"

static uint64_t version_of(struct life *l, uint64_t order)
{
    struct order_view v;
    return life_find_order(l, order, &v) ? v.version : 1;
}

/* A change that is right, one that is too late, and the first one again. */
static void change_twice(struct life *l, struct command *c, uint64_t version)
{
    const char *key = life_new_key(l);
    c->if_version = version;
    c->key = str_from(key);
    (void)life_submit(l, c);
    c->key = str_from(life_new_key(l));
    (void)life_submit(l, c);
    c->key = str_from(key);
    (void)life_submit(l, c);
}

/* Who changes something names the version that was read, or whether it is there. */
static void story_conditions(struct life *l)
{
    struct sku_view sku;
    struct sale_view sale;
    uint64_t order = life_place_order(l, l->user, 1);
    if (order != 0) {
        struct command name = {.kind = COMMAND_ORDER_REFERENCE, .order_reference.order = order};
        name.order_reference.reference = str_from("cart 2");
        change_twice(l, &name, version_of(l, order));
        struct command extend = {.kind = COMMAND_ORDER_EXTEND, .order_extend.order = order};
        extend.order_extend.extend_ms = 10;
        change_twice(l, &extend, version_of(l, order));
        struct command cancel = {.kind = COMMAND_ORDER_CANCEL, .order_cancel.order = order};
        change_twice(l, &cancel, version_of(l, order) + below(l, 2));
    }
    (void)engine_get_sku(l->engine, str_from(sales_skus[0]), &sku);
    struct command adjust = {.kind = COMMAND_STOCK_ADJUST};
    adjust.stock_adjust.sku = str_from(sales_skus[0]);
    adjust.stock_adjust.delta = 1;
    adjust.stock_adjust.reason = str_from("");
    change_twice(l, &adjust,
                 one_in(l, 2) ? sku.version : command_if_stock(sku.version, sku.received));
    struct command clear = {.kind = COMMAND_SALE_CLEAR, .sale_control.sale = l->sale.id};
    clear.sale_control.by = str_from("");
    if (engine_get_sale(l->engine, l->sale.id, &sale) && !sale.rehearsal) {
        change_twice(l, &clear, sale.version);
    }
    struct command deny = {.kind = COMMAND_DENY_PUT, .deny = {str_from("d"), str_from("bot"), 0}};
    change_twice(l, &deny, one_in(l, 4) ? COMMAND_IF_PRESENT : COMMAND_IF_ABSENT);
    struct command pardon = {.kind = COMMAND_DENY_REMOVE, .deny.user = str_from("d")};
    change_twice(l, &pardon, COMMAND_IF_PRESENT);
    struct command revoke = {.kind = COMMAND_ELIGIBILITY_REVOKE,
                             .eligibility = {l->sale.id, l->user}};
    change_twice(l, &revoke, COMMAND_IF_PRESENT);
}

/* A user asks for a right, then the shop grants it: in a draft, before the window, and in it. */
static void ask_for_rights(struct life *l)
{
    static const char *const askers[] = {"u:b", "u:c", "u:d"};
    for (uint32_t i = 0; i < 3; i++) {
        struct command c = {.kind = COMMAND_ELIGIBILITY_GRANT, .scope = str_from(askers[i])};
        c.eligibility.sale = l->sale.id;
        c.eligibility.user = str_from(askers[i] + 2);
        (void)life_submit(l, &c);
        if (one_in(l, 2)) {
            (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, c.eligibility.user);
        }
        (void)life_place_order(l, c.eligibility.user, 1);
    }
}

static void story_invitations(struct life *l)
{
    const struct command_sale before = l->sale;
    l->sale.eligibility_required = true;
    l->sale.granted_by = (uint8_t)below(l, GRANTED_BY_MAX + 1);
    l->sale.open_to_all_ms = one_in(l, 2) ? l->now_ms + 50 : 0;
    if (one_in(l, 2)) {
        l->sale.eligibility_opens_ms = l->now_ms + 20;
        l->sale.eligibility_closes_ms = l->now_ms + 40;
    }
    l->sale.draft = true;
    (void)life_put_sale(l);
    ask_for_rights(l);
    l->sale.draft = false;
    (void)life_put_sale(l);
    ask_for_rights(l);
    life_wait_until(l, l->now_ms + 20);
    ask_for_rights(l);
    life_wait_until(l, l->now_ms + 30);
    ask_for_rights(l);
    l->sale = before;
    (void)life_put_sale(l);
}

/* The total that went back, as the platform tells it: higher and lower, in order or not. */
static void tell_totals(struct life *l, const char *payment, uint64_t order, int64_t amount)
{
    const int64_t since_ms = l->now_ms;
    for (int i = 0; i < 6; i++) {
        struct command c = {.kind = COMMAND_PAYMENT_REFUNDED};
        c.payment_refunded.payment = str_from(payment);
        c.payment_refunded.order = order;
        c.payment_refunded.amount = (int64_t)below(l, 4) * amount / 3;
        memcpy(c.payment_refunded.currency, one_in(l, 9) ? "USD" : "EUR", 4);
        c.payment_refunded.reason = str_from("");
        c.payment_refunded.as_of_ms = since_ms + (int64_t)below(l, 8);
        (void)life_submit(l, &c);
        if (one_in(l, 5)) {
            struct command returned = {.kind = COMMAND_PAYMENT_RETURNED};
            returned.payment_returned.payment = str_from(payment);
            returned.payment_returned.by = str_from("ann");
            (void)life_submit(l, &returned);
        }
    }
}

/* Money of an order, of a payment that was late, and of one without an order goes back and comes again. */
static void story_regained(struct life *l)
{
    static const char *const buyers[] = {"a", "b", "c", "d", "e"};
    uint64_t order = 0;
    struct order_view v = {0};
    for (uint32_t i = 0; order == 0 && i < 5; i++) { /* some have reached their limit */
        (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, str_from(buyers[i]));
        order = life_place_order(l, str_from(buyers[i]), 1);
    }
    for (int i = 0; i < 3; i++) {
        const char *payment = life_new_key(l);
        struct command c = {.kind = COMMAND_PAYMENT_REPORT, .payment.order = i < 2 ? order : 0};
        c.key = str_from(payment);
        c.payment.amount = life_find_order(l, order, &v) && i < 2 ? v.amount : 300;
        memcpy(c.payment.currency, "EUR", sizeof c.payment.currency);
        c.payment.event = str_from("event");
        (void)life_submit(l, &c);
        tell_totals(l, payment, c.payment.order, c.payment.amount);
        c.payment.event = str_from("again");
        (void)life_submit(l, &c);
    }
    life_refund_order(l, order, one_in(l, 2));
}

/* What costs nothing is paid at once, and can be cancelled or paid all the same. */
static void story_gifts(struct life *l)
{
    int64_t price = l->sale.offers[0].unit_price;
    l->sale.offers[0].unit_price = 0;
    (void)life_put_sale(l);
    for (int i = 0; i < 3; i++) {
        uint64_t order = life_place_order(l, l->user, 1);
        life_pay_amount(l, one_in(l, 2) ? order : 0, one_in(l, 5) ? 1 : 0, "EUR");
        life_wait_for_deadline(l, one_in(l, 4) ? order : 0);
        life_cancel_order(l, order, l->user);
    }
    l->sale.offers[0].unit_price = price;
    (void)life_put_sale(l);
}

/* PostgreSQL lost what it had; and a limit is raised. */
static void story_cluster(struct life *l)
{
    struct command ack = {.kind = COMMAND_PERSIST_ACK, .persist_ack.count = l->shards};
    uint64_t lost = 1 + below(l, 8), newest = engine_events_next(l->engine) - 1;
    life_acknowledge(l);
    for (uint32_t i = 0; i < l->shards; i++) {
        uint64_t sequence = newest > lost * i ? newest - lost * i : 0;
        ack.persist_ack.acks[i] = (struct command_ack){i, sequence};
    }
    (void)life_submit(l, &ack);
    (void)life_place_order(l, l->user, 1);
    struct command raise = {.kind = COMMAND_LIMITS_RAISE};
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_LEASES; i++) {
        command_limits_set(&raise.limits_raise, i, 1);
    }
    raise.limits_raise.leases_max = 2 + below(l, 3);
    raise.limits_raise.orders_max = 2000 + below(l, 3) * 500;
    (void)life_submit(l, &raise);
}

static const char *some_note(struct life *l)
{
    static const char *const notes[] = {"", "ring twice", "für Oma",
                                        "leave it with the neighbours"};
    return notes[below(l, 4)];
}

/* The order is placed with a note or gets it later; another takes its place; then it is paid, or given up. */
static void story_texts(struct life *l)
{
    struct command place = {.kind = COMMAND_ORDER_PLACE};
    place.order_place.sale = l->sale.id;
    place.order_place.user = l->user;
    place.order_place.lines_count = 1;
    place.order_place.lines[0] = (struct command_line){.sku = l->sale.offers[0].sku, .quantity = 1};
    place.order_place.reference = str_from(one_in(l, 2) ? "cart 4" : "");
    place.order_place.note = str_from(some_note(l));
    place.order_place.price.agreed = one_in(l, 2);
    place.order_place.price.amount_max = place.order_place.price.agreed ? 1000000 : 0;
    struct reply r = life_submit(l, &place);
    uint64_t order = r.result == RESULT_OK ? r.order : 0;
    for (int i = 0; i < 2 && order != 0; i++) {
        struct command describe = {.kind = COMMAND_ORDER_DESCRIBE, .order_describe.order = order};
        describe.order_describe.given = 1 + below(l, 3);
        if (describe.order_describe.given != 1u << ORDER_TEXT_REFERENCE) {
            describe.order_describe.note = str_from(some_note(l));
        }
        (void)life_submit(l, &describe);
        life_ask_again(l);
    }
    if (order != 0 && one_in(l, 2)) {
        struct command replace = {.kind = COMMAND_ORDER_REPLACE, .order_replace.order = order};
        replace.order_replace.lines_count = 1;
        replace.order_replace.lines[0] = place.order_place.lines[0];
        replace.order_replace.note = str_from(some_note(l));
        r = life_submit(l, &replace);
        order = r.result == RESULT_OK ? r.order : order;
    }
    if (order != 0 && one_in(l, 2)) {
        life_pay_order(l, order);
    } else if (order != 0) {
        life_cancel_order(l, order, l->user);
    }
}

void (*const stories_format_3[STORIES_FORMAT_3])(struct life *l) = {
    story_conditions, story_invitations, story_regained, story_gifts, story_cluster, story_texts,
};
