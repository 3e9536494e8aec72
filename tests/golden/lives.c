/* Long lives of a few users, to be recorded (record.c): in sales whose parameters take every pair
 * of interesting values (sales.h), each user collects strikes, is denied, pardoned, and denied
 * again, meets limits and empty shelves, pays late, twice, wrongly, is refunded. Answers are looked
 * at only to go on from there.
 *
 * Each sale is lived through in stories, one a rule; time jumps from deadline to deadline. At the
 * end what is due leaves memory, step by step, and all invariants must hold.
 *
 *     lives [FORMAT]      the data format that is in force; 1 by default */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/views.h"
#include "proto/format.h"
#include "proto/record/order_id.h"
#include "tests/golden/life.h"
#include "tests/golden/sales.h"
#include "tests/golden/stories_format_2.h"
#if FORMAT_NEWEST >=                                                                               \
    3 /* else it records what an earlier commit decides, which does not know their commands */
#include "tests/golden/stories_format_3.h"
#endif
#if FORMAT_NEWEST >= 4
#include "tests/golden/stories_format_4.h"
#endif
#if FORMAT_NEWEST >= 5
#include "tests/golden/stories_format_5.h"
#else
#define STORIES_FORMAT_5_SKUS 0
#endif
#include "tests/unit/engine/apply.h"

#define SALES_PER_RUN 6
#define USERS         5
#define ORDERS        6 /* that a user has at a time */

static const char *const users[USERS] = {"a", "b", "c", "d", "e"};
static const char *const sales[SALES_PER_RUN] = {"s0", "s1", "s2", "s3", "s4", "s5"};

/* ---- stories ---- */

/* Most stories need somebody who may order. When no right is left, others lose theirs; when that
 * does not help, the sale asks for none from then on. */
static void admit(struct life *l, struct str user)
{
    struct denial_view v;
    if (engine_get_denial(l->engine, user, &v) && v.denied) {
        life_pardon_user(l, user);
    }
    if (!l->sale.eligibility_required ||
        life_change_right(l, COMMAND_ELIGIBILITY_GRANT, user).result == RESULT_OK) {
        return;
    }
    for (int i = 0; i < USERS; i++) {
        struct eligibility_view e;
        if (engine_get_eligibility(l->engine, l->sale.id, str_from(users[i]), &e) && e.granted) {
            (void)life_change_right(l, COMMAND_ELIGIBILITY_REVOKE, str_from(users[i]));
        }
    }
    if (life_change_right(l, COMMAND_ELIGIBILITY_GRANT, user).result != RESULT_OK) {
        l->sale.eligibility_required = false;
        (void)life_put_sale(l);
    }
}

/* Reservations that nobody pays in time, until the denial, and on from there. */
static void story_strikes(struct life *l)
{
    uint32_t strikes = l->sale.strikes_max < 6 ? l->sale.strikes_max : 6;
    for (uint32_t i = 0; i < 2 * strikes + 2; i++) {
        uint64_t order = life_place_order(l, l->user, 1);
        uint64_t second = one_in(l, 4) ? life_place_order(l, l->user, 1) : 0;
        struct denial_view denial;
        if (order == 0 && engine_get_denial(l->engine, l->user, &denial) && denial.denied) {
            if (denial.until_ms != 0 && one_in(l, 2)) {
                life_wait_until(l, denial.until_ms);
            } else {
                life_pardon_user(l, l->user);
            }
            continue;
        }
        if (order == 0) {
            return;
        }
        life_wait_for_deadline(l, order);
        if (one_in(l, 3)) {
            life_pay_order(l, order);
            life_refund_order(l, one_in(l, 2) ? order : 0, one_in(l, 2));
        }
        life_pay_order(l, second);
    }
}

/* Orders until the limit; more when one of them has ended. */
static void story_limits(struct life *l)
{
    uint32_t most = l->sale.offers[0].units_per_order_max;
    life_cancel_order(l, life_place_order(l, l->user, most), l->user);
    life_cancel_order(l, life_place_order(l, l->user, most < QUANTITY_MAX ? most + 1 : most),
                      l->user);
    uint64_t order[ORDERS], last = 0;
    unsigned count = 0;
    while (count < ORDERS && (order[count] = life_place_order(l, l->user, 1 + below(l, 2))) != 0) {
        last = order[count++];
    }
    (void)life_place_order(l, l->user, 1);
    life_ask_again(l);
    if (one_in(l, 2)) {
        life_pay_order(l, last);
        (void)life_place_order(l, l->user, 1);
        life_refund_order(l, last, one_in(l, 2));
    } else {
        life_cancel_order(l, last, l->user);
    }
    (void)life_place_order(l, l->user, 1);
    life_ask_again(l);
    for (unsigned i = 0; i < count; i++) {
        life_cancel_order(l, order[i], str_from(""));
    }
}

/* The last units, those below zero, and stock taken away while some are reserved. */
static void story_last_units(struct life *l)
{
    int64_t before = life_available(l);
    life_adjust_stock(l, sales_skus[0], (int64_t)below(l, 6) - before);
    uint64_t order[USERS];
    for (int i = 0; i < USERS; i++) {
        admit(l, str_from(users[i]));
        order[i] = life_place_order(l, str_from(users[i]), 1 + below(l, 2));
    }
    life_adjust_stock(l, sales_skus[0], -1);
    life_adjust_stock(l, sales_skus[0], 1);
    life_adjust_stock(l, sales_skus[0], -life_available(l));
    life_ask_again(l);
    life_pay_order(l, order[0]);
    life_cancel_order(l, order[1], str_from(users[1]));
    (void)life_place_order(l, str_from(users[2]), 1);
    for (int i = 1; i < USERS; i++) {
        life_wait_for_deadline(l, order[i]);
    }
    life_acknowledge(l); /* the reservations end, before anybody looks at what is available */
    life_adjust_stock(l, sales_skus[0], (int64_t)below(l, 2) - life_available(l));
    for (int i = 1; i < USERS; i++) { /* late: the units are gone, but for what may be oversold */
        life_pay_order(l, order[i]);
    }
    (void)life_place_order(l, l->user, 1);
    life_refund_order(l, order[0], one_in(l, 2));
    if (life_available(l) < before) {
        life_adjust_stock(l, sales_skus[0], before - life_available(l));
    }
}

/* Places orders until one is refused; returns how many. */
static unsigned place_all(struct life *l, uint64_t order[static ORDERS])
{
    unsigned count = 0;
    while (count < ORDERS && (order[count] = life_place_order(l, l->user, 1)) != 0) {
        count++;
    }
    return count;
}

/* All that a user may have, too late, and all once more: the late payments go beyond the limits. */
static void story_late(struct life *l)
{
    uint64_t late[ORDERS], order[ORDERS];
    unsigned late_count = place_all(l, late);
    life_wait_for_deadline(l, late_count > 0 ? late[0] : 0);
    admit(l, l->user);
    unsigned count = place_all(l, order);
    struct command_sale whole = l->sale;
    if (whole.offers_count > 1 && one_in(l, 2)) { /* what was ordered is no longer on offer */
        l->sale.offers[0] = l->sale.offers[--l->sale.offers_count];
        (void)life_put_sale(l);
    }
    for (unsigned i = 0; i < late_count; i++) {
        life_pay_order(l, late[i]);
    }
    l->sale = whole;
    (void)life_put_sale(l);
    life_ask_again(l);
    for (unsigned i = 0; i < count; i++) {
        life_cancel_order(l, order[i], str_from(""));
    }
    (void)life_place_order(l, l->user, 1);
    for (unsigned i = 0; i < late_count; i++) {
        life_refund_order(l, late[i], i % 2 == 0);
    }
}

/* Everything that can be done to an order, in time and late, and again. */
static void story_payments(struct life *l)
{
    uint64_t order = life_place_order(l, l->user, 1);
    if (one_in(l, 2)) {
        life_wait_for_deadline(l, order);
    }
    life_pay_amount(l, order, 1, "EUR");
    life_pay_amount(l, order, 0, "USD");
    life_pay_order(l, order);
    life_pay_order(l, order); /* reported again under another id */
    life_ask_again(l);
    life_cancel_order(l, order, l->user);
    if (one_in(l, 2)) {
        life_refund_order(l, order, one_in(l, 2));
        life_refund_order(l, order, true);
        life_pay_order(l, order);
    }
    order = life_place_order(l, l->user, 1);
    life_refund_order(l, order, true);
    life_cancel_order(l, order, str_from(users[below(l, USERS)]));
    life_cancel_order(l, order, str_from(""));
    life_pay_order(l, order);
    (void)life_place_order(l, l->user, 1);
    uint64_t unknown = order_id_make(l->index, 7, 0);
    life_pay_order(l, unknown);
    life_cancel_order(l, unknown, l->user);
    life_refund_order(l, unknown, true);
}

/* Denied by hand, for a time and for good, with reservations that end meanwhile. */
static void story_denial(struct life *l)
{
    uint64_t orders[ORDERS];
    uint64_t order = place_all(l, orders) > 0 ? orders[0] : 0;
    struct order_view v;
    int64_t until_ms =
        (life_find_order(l, order, &v) ? v.pay_by_ms : l->now_ms) + 1000 + below(l, 900);
    life_deny_user(l, l->user, one_in(l, 3) ? 0 : until_ms);
    (void)life_place_order(l, l->user, 1);
    (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, l->user);
    life_wait_for_deadline(l, order);
    life_pay_order(l, order);
    (void)life_place_order(l, l->user, 1);
    life_deny_user(l, l->user, one_in(l, 3) ? 0 : l->now_ms + below(l, 5));
    life_wait_until(l, until_ms);
    (void)life_place_order(l, l->user, 1);
    life_pardon_user(l, l->user);
    (void)life_place_order(l, l->user, 1);
}

static void story_rights(struct life *l)
{
    for (int i = 0; i < USERS; i++) {
        (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, str_from(users[i]));
    }
    (void)life_place_order(l, l->user, 1);
    (void)life_change_right(l, COMMAND_ELIGIBILITY_REVOKE, l->user);
    (void)life_change_right(l, COMMAND_ELIGIBILITY_REVOKE, l->user);
    (void)life_place_order(l, l->user, 1);
    (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, l->user);
}

static void story_pause(struct life *l)
{
    uint64_t order = life_place_order(l, l->user, 1), other = life_place_order(l, l->user, 1);
    uint64_t version = life_control_sale(l, COMMAND_SALE_PAUSE, COMMAND_VERSION_ANY).version;
    (void)life_place_order(l, l->user, 1);
    (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, str_from(users[below(l, USERS)]));
    life_cancel_order(l, other, l->user);
    life_wait_for_deadline(l, one_in(l, 2) ? order : 0);
    life_pay_order(l, order);
    l->sale.title = str_from("another");
    (void)life_put_sale(l);
    (void)life_place_order(l, l->user, 1);
    (void)life_control_sale(l, COMMAND_SALE_RESUME, version + below(l, 2));
    (void)life_control_sale(l, COMMAND_SALE_RESUME, COMMAND_VERSION_ANY);
    life_ask_again(l);
}

static void story_leases(struct life *l)
{
    struct command c = {.kind = COMMAND_LEASE_ACQUIRE};
    c.lease.name = str_from("L");
    c.lease.owner = l->user;
    c.lease.ttl_ms = 1 + below(l, 300);
    struct reply r = life_submit(l, &c);
    struct command again = c;
    again.key.len = 0;
    again.lease.owner = str_from(users[below(l, USERS)]);
    (void)life_submit(l, &again);
    c.kind = one_in(l, 3) ? COMMAND_LEASE_RELEASE : COMMAND_LEASE_RENEW;
    c.key.len = 0;
    c.lease.owner = one_in(l, 4) ? again.lease.owner : l->user;
    c.lease.token = r.token + (r.token == 0 || one_in(l, 4) ? 1 : 0);
    c.lease.ttl_ms = c.kind == COMMAND_LEASE_RENEW ? 200 : 0;
    life_wait_until(l, one_in(l, 2) ? r.expires_ms : 0);
    (void)life_submit(l, &c);
    again.key.len = 0;
    (void)life_submit(l, &again);
}

/* Closed with orders that are not paid yet, and opened again, which is refused. */
static void story_closing(struct life *l)
{
    struct command_sale whole = l->sale;
    l->sale.eligibility_opens_ms = l->sale.eligibility_closes_ms = 0;
    l->sale.opens_ms = l->now_ms - 1;
    l->sale.closes_ms = l->now_ms; /* which is too late to say */
    (void)life_put_sale(l);
    l->sale = whole;
    life_wait_until(l, one_in(l, 2) ? l->sale.closes_ms - 50 : 0);
    uint64_t order = life_place_order(l, l->user, 1),
             late = life_place_order(l, str_from(users[0]), 1);
    uint64_t other = life_place_order(l, str_from(users[1]), 1);
    if (one_in(l, 2)) {
        l->sale.closes_ms += 1000;
        (void)life_put_sale(l);
    }
    if (one_in(l, 2)) {
        life_wait_until(l, l->sale.closes_ms);
    } else {
        (void)life_control_sale(l, COMMAND_SALE_CLOSE, COMMAND_VERSION_ANY);
    }
    (void)life_place_order(l, l->user, 1);
    (void)life_change_right(l, COMMAND_ELIGIBILITY_GRANT, l->user);
    life_pay_order(l, order);
    life_cancel_order(l, other, str_from(""));
    life_wait_for_deadline(l, late);
    life_pay_order(l, late);
    life_refund_order(l, order, one_in(l, 2));
    l->sale.closes_ms = l->now_ms + 5000;
    l->sale.opens_ms = l->now_ms;
    l->sale.eligibility_opens_ms = l->sale.eligibility_closes_ms = 0;
    (void)life_put_sale(l);
    (void)life_control_sale(l, COMMAND_SALE_RESUME, COMMAND_VERSION_ANY);
    (void)life_place_order(l, l->user, 1);
}

/* ---- lives ---- */

static bool is_closed(struct life *l)
{
    return l->now_ms >= l->sale.closes_ms;
}

static void live_sale(struct life *l)
{
    static void (*const stories[])(struct life *) = {
        story_strikes, story_limits, story_last_units, story_payments, story_denial, story_late,
        story_rights,  story_pause,  story_leases,     story_strikes,  story_denial,
    };
    int64_t units;
    sales_define(&l->prng, l->now_ms, &l->sale, &units);
    (void)life_put_sale(l);
    life_adjust_stock(l, sales_skus[0], units - life_available(l));
    story_rights(l);
    life_wait_until(l, l->sale.eligibility_opens_ms);
    story_rights(l);
    life_wait_until(l, l->sale.opens_ms);
    life_pay_order(l, l->left[0]);
    life_refund_order(l, l->left[0], one_in(l, 2));
    life_cancel_order(l, l->left[1], str_from(""));
    uint32_t first = below(l, ARRAY_COUNT(stories));
    for (uint32_t i = 0; i < ARRAY_COUNT(stories) && !is_closed(l); i++) {
        l->user = str_from(users[(first + i) % USERS]);
        admit(l, l->user);
        stories[(first + i) % ARRAY_COUNT(stories)](l);
        if (l->format >= 2 && !is_closed(l)) {
            stories_format_2[l->told++ % STORIES_FORMAT_2](l);
        }
#if FORMAT_NEWEST >= 3
        if (l->format >= 3 && !is_closed(l)) {
            stories_format_3[l->told % STORIES_FORMAT_3](l);
        }
#endif
#if FORMAT_NEWEST >= 4
        if (l->format >= 4 && !is_closed(l)) {
            stories_format_4[l->told % STORIES_FORMAT_4](l);
        }
#endif
#if FORMAT_NEWEST >= 5
        if (l->format >= 5 && !is_closed(l)) {
            admit(l, l->user);
            stories_format_5[below(l, STORIES_FORMAT_5)](l);
        }
#endif
    }
    l->left[0] = life_place_order(l, str_from(users[0]), 1);
    l->left[1] = life_place_order(l, str_from(users[1]), 1);
}

static void begin(struct life *l, uint32_t seed, uint32_t format)
{
    static const uint64_t retentions[] = {0, 100, 5000, DURATION_MS_MAX};
    static const uint32_t expiries[] = {1, 2, 100};
    *l = (struct life){
        .prng = prng_init(seed), .now_ms = 1000, .shards = 1 + seed % 3, .format = format};
    l->engine = engine_create();
    l->user = str_from(users[0]);
    struct command c = {.kind = COMMAND_INIT, .init.shards = l->shards};
    c.init.limits = (struct command_limits){.skus_max = SALES_SKUS,
                                            .sales_max = SALES_PER_RUN,
                                            .users_max = USERS,
                                            .eligibilities_max = USERS * SALES_PER_RUN,
                                            .orders_max = 2000,
                                            .idempotency_max = 4000,
                                            .leases_max = 2,
                                            .events_max = 200,
                                            .expiries_per_batch_max = expiries[seed % 3],
                                            .idempotency_retention_ms = retentions[seed % 4]};
    c.init.limits.skus_max += format >= 5 ? STORIES_FORMAT_5_SKUS : 0;
    (void)apply_command(l->engine, ++l->index, l->now_ms, &c);
    if (format > FORMAT_INITIAL) {
        struct command raise = {.kind = COMMAND_FORMAT_RAISE, .format_raise.format = format};
        (void)apply_command(l->engine, ++l->index, l->now_ms, &raise);
    }
    for (int i = 0; i < SALES_SKUS; i++) {
        struct command put = {.kind = COMMAND_SKU_PUT, .sku_put.sku = str_from(sales_skus[i])};
        put.sku_put.title = str_from("");
        (void)life_submit(l, &put);
        life_adjust_stock(l, sales_skus[i], 500);
    }
    const char *last = sales_skus[SALES_SKUS - 1];
    life_adjust_stock(l, last, STOCK_MAX - 500);
    life_adjust_stock(l, last, 1);
    life_adjust_stock(l, last, 500 - STOCK_MAX);
}

/* What is due leaves memory, step by step; who asks again is a newcomer then. */
static void end(struct life *l)
{
    life_acknowledge(l);
    for (int i = 0; i < 60 && engine_next_due_ms(l->engine) < TIME_MS_MAX; i++) {
        int64_t due_ms = engine_next_due_ms(l->engine);
        l->now_ms = due_ms > l->now_ms ? due_ms : l->now_ms;
        (void)apply_encoded(l->engine, ++l->index, l->now_ms, NULL, 0);
        if (i % 8 == 0) {
            life_ask_again(l);
            life_acknowledge(l);
        }
    }
    char text[256];
    if (engine_check(l->engine, text, sizeof text) != 0) {
        fprintf(stderr, "engine_check: %s\n", text);
        exit(1);
    }
    engine_destroy(l->engine);
}

int main(int argc, char **argv)
{
    unsigned commands = 0, defined = 0;
    uint32_t format = argc > 1 ? (uint32_t)atoi(argv[1]) : FORMAT_INITIAL;
    sales_begin(format);
    for (uint32_t seed = 1; !sales_complete(); seed++) {
        static struct life l;
        begin(&l, seed, format);
        for (int i = 0; i < SALES_PER_RUN; i++, defined++) {
            memset(&l.sale, 0, sizeof l.sale);
            l.sale.id = str_from(sales[i]);
            l.sale.title = str_from("");
            l.sale.expected_version = COMMAND_VERSION_ANY;
            live_sale(&l);
            if (i % 2 == 0 && !is_closed(&l)) { /* the same sale under other rules */
                live_sale(&l);
                defined++;
            }
            story_closing(&l);
        }
        end(&l);
        commands += l.commands;
    }
    printf("%u sales, %u commands\n", defined, commands);
    return 0;
}
