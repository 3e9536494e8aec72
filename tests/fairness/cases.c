/* Small stories in formats 5 and 6, with the rules that the checker must report for each. A story that breaks a rule has a twin
 * that differs in one respect and breaks none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/views.h"
#include "tests/fairness/internal.h"
#include "tests/fairness/search/script.h"

#define HOLD_MS      100
#define TIMEOUT_MS   10000
#define CLOSES_MS    100000
#define RETENTION_MS 1000

#define RULE(rule) (1u << (rule))
#define STAFF      "k:test"

static struct script script;
static struct trial trial;
static int64_t now_ms;

static const struct command_line nothing = {.quantity = 0};

static struct command_line units(uint32_t quantity, const char *sku)
{
    return (struct command_line){.sku = str_from(sku), .quantity = quantity};
}

/* ---- commands; each has a batch of its own ---- */

static uint64_t next_index(void)
{
    return 1 + (uint64_t)script.count * INDEX_STRIDE;
}

static struct reply submit(const char *scope, struct command c)
{
    char key[16];
    snprintf(key, sizeof key, "key-%u", script.count);
    c.scope = str_from(scope);
    c.key = str_from(key);
    assert_true(script_add(&script, next_index(), now_ms, &c));
    trial_continue(&trial, &script);
    return trial.reply;
}

static uint64_t succeed(const char *scope, struct command c)
{
    struct reply reply = submit(scope, c);
    assert_string_equal(result_code((enum result)reply.result), result_code(RESULT_OK));
    return reply.order;
}

static void wait_ms(int64_t duration_ms)
{
    now_ms += duration_ms;
    assert_true(script_add(&script, next_index(), now_ms, NULL));
    trial_continue(&trial, &script);
}

static void deliver(const char *sku, int64_t units)
{
    succeed(STAFF, (struct command){.kind = COMMAND_STOCK_ADJUST,
                                    .stock_adjust = {.sku = str_from(sku), .delta = units}});
}

/* A, B and C have no stock yet, and P is another offer of the pool A. */
static void begin_in_format(uint32_t format, uint32_t orders_max)
{
    const struct command_limits limits = {.skus_max = 5,
                                          .sales_max = 2,
                                          .users_max = 8,
                                          .eligibilities_max = 8,
                                          .orders_max = orders_max,
                                          .idempotency_max = 64,
                                          .leases_max = 1,
                                          .events_max = 128,
                                          .expiries_per_batch_max = 8,
                                          .idempotency_retention_ms = RETENTION_MS};
    const char *const skus[] = {"A", "B", "C"};
    script.count = 0;
    now_ms = 1000;
    trial_begin(&trial);
    succeed("sys", (struct command){.kind = COMMAND_INIT, .init = {.shards = 1, .limits = limits}});
    succeed("sys", (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {format}});
    for (size_t i = 0; i < ARRAY_COUNT(skus); i++) {
        succeed(STAFF, (struct command){.kind = COMMAND_SKU_PUT, .sku_put.sku = str_from(skus[i])});
    }
    const struct sku_parts parts = {.count = 1,
                                    .items = {{.sku = STR_LITERAL("A"), .quantity = 1}}};
    succeed(STAFF, (struct command){.kind = COMMAND_SKU_PUT,
                                    .sku_put = {.sku = STR_LITERAL("P"), .parts = parts}});
}

static void begin(uint32_t orders_max)
{
    begin_in_format(5, orders_max);
}

/* Ends the story. decided: a rule that must have had something to decide. */
static void expect(enum fairness_rule decided, uint32_t broken)
{
    assert_true(fairness_decisions(trial.checker, decided) > 0);
    assert_int_equal(trial.broken, broken);
    trial_end(&trial);
}

enum { A, B, C, P, OFFERS };

/* It is open, and offers everything at 1000. */
static struct command_sale usual_sale(const char *id)
{
    const char *const skus[OFFERS] = {"A", "B", "C", "P"};
    struct command_sale d = {.id = str_from(id),
                             .expected_version = COMMAND_VERSION_ANY,
                             .currency = "EUR",
                             .closes_ms = CLOSES_MS,
                             .buyer_exchange_until = 2 * (int64_t)CLOSES_MS,
                             .payment_timeout_ms = TIMEOUT_MS,
                             .orders_per_user_max = 9,
                             .offers_count = OFFERS};
    for (int i = 0; i < OFFERS; i++) {
        d.offers[i] = (struct command_offer){
            .sku = str_from(skus[i]), .unit_price = 1000, .units_per_order_max = 99};
    }
    return d;
}

static void put(const struct command_sale *d)
{
    succeed(STAFF, (struct command){.kind = COMMAND_SALE_PUT, .sale_put = *d});
}

static void control(enum command_kind kind)
{
    succeed(STAFF, (struct command){.kind = kind,
                                    .sale_control = {.sale = STR_LITERAL("s"),
                                                     .expected_version = COMMAND_VERSION_ANY}});
}

/* A buyer is given as the scope "u:NAME". */
static struct str user_of(const char *buyer)
{
    return str_from(buyer + 2);
}

static struct command order(const char *buyer, struct command_line first,
                            struct command_line second)
{
    return (struct command){.kind = COMMAND_ORDER_PLACE,
                            .order_place = {.sale = STR_LITERAL("s"),
                                            .user = user_of(buyer),
                                            .lines_count = second.quantity > 0 ? 2 : 1,
                                            .lines = {first, second}}};
}

static uint64_t reserve(const char *buyer, struct command_line line)
{
    return succeed(buyer, order(buyer, line, nothing));
}

static enum order_status pay(uint64_t id, int64_t amount)
{
    const struct command c = {.kind = COMMAND_PAYMENT_REPORT,
                              .payment = {.order = id, .amount = amount, .currency = "EUR"}};
    succeed("pay", c);
    return (enum order_status)trial.reply.order_status;
}

static uint64_t buy(const char *buyer, struct command_line first, struct command_line second)
{
    uint64_t id = succeed(buyer, order(buyer, first, second));
    assert_int_equal(pay(id, trial.reply.amount), ORDER_PAID);
    return id;
}

static void enter(const char *buyer, const char *sale, struct command_line wish)
{
    succeed(buyer, (struct command){
                       .kind = COMMAND_LINE_ENTER,
                       .line = {.sale = str_from(sale), .user = user_of(buyer), .wish = wish}});
}

static void leave(const char *buyer)
{
    succeed(buyer, (struct command){.kind = COMMAND_LINE_LEAVE,
                                    .line = {.sale = STR_LITERAL("s"), .user = user_of(buyer)}});
}

/* Staff waive the difference. */
static uint64_t exchange(const char *scope, uint64_t id, struct command_line first,
                         struct command_line second)
{
    return succeed(
        scope, (struct command){.kind = COMMAND_ORDER_EXCHANGE,
                                .order_exchange = {.order = id,
                                                   .restock = true,
                                                   .waive_difference = strcmp(scope, STAFF) == 0,
                                                   .lines_count = second.quantity > 0 ? 2 : 1,
                                                   .lines = {first, second}}});
}

static int64_t refund(uint64_t id, struct command_line line)
{
    succeed(STAFF,
            (struct command){.kind = COMMAND_ORDER_REFUND,
                             .order_refund = {.order = id, .lines_count = 1, .lines = {line}}});
    return trial.reply.amount;
}

/* ---- progress ---- */

/* Two units are free, and one is unpaid. */
static struct command_sale begin_with_hold(uint32_t orders_max)
{
    struct command_sale d = usual_sale("s");
    begin(orders_max);
    d.line_hold_ms = HOLD_MS;
    put(&d);
    deliver("A", 3);
    reserve("u:cy", units(1, "A"));
    return d;
}

static void test_hold_needs_a_request_that_can_be_filled(void **state)
{
    (void)state;
    for (uint32_t wanted = 3; wanted <= 4; wanted++) {
        begin_with_hold(16);
        enter("u:ann", "s", units(wanted, "A"));
        assert_int_equal(submit("u:bob", order("u:bob", units(1, "A"), nothing)).result,
                         RESULT_SOLD_OUT);
        expect(PROGRESS_UNFILLABLE, wanted == 4 ? RULE(PROGRESS_UNFILLABLE) : 0);
    }
}

static void test_hold_is_not_renewed(void **state)
{
    (void)state;
    for (int renews = 0; renews <= 1; renews++) {
        begin_with_hold(16);
        enter("u:ann", "s", units(3, "A"));
        (void)submit("u:bob", order("u:bob", units(1, "A"), nothing));
        wait_ms(HOLD_MS - 1);
        if (renews) {
            leave("u:ann");
            enter("u:ann", "s", units(3, "A"));
        }
        wait_ms(HOLD_MS / 2);
        assert_int_equal(submit("u:bob", order("u:bob", units(1, "A"), nothing)).result,
                         renews ? RESULT_SOLD_OUT : RESULT_OK);
        expect(PROGRESS_OVERDUE, renews ? RULE(PROGRESS_OVERDUE) : 0);
    }
}

static void test_hold_ends_with_its_offer(void **state)
{
    (void)state;
    for (int withdrawn = 0; withdrawn <= 1; withdrawn++) {
        struct command_sale d = begin_with_hold(16);
        enter("u:ann", "s", units(3, "P"));
        d.offers_count = withdrawn ? P : OFFERS;
        put(&d);
        enter("u:bob", "s", units(1, "A"));
        expect(PROGRESS_NO_HOLD, withdrawn ? RULE(PROGRESS_NO_HOLD) : 0);
    }
}

static void assert_waiting(const char *buyer)
{
    struct entry_view entry;
    assert_true(engine_get_entry(trial.engine, STR_LITERAL("s"), user_of(buyer), &entry));
    assert_int_equal(entry.state, ENTRY_WAITING);
}

static void test_pause_and_lack_of_room_are_exempt(void **state)
{
    (void)state;
    for (int paused = 0; paused <= 1; paused++) {
        begin_with_hold(2);
        enter("u:ann", "s", units(3, "A"));
        enter("u:bob", "s", units(1, "A"));
        if (paused) {
            control(COMMAND_SALE_PAUSE);
        } else {
            deliver("B", 1);
            reserve("u:di", units(1, "B"));
        }
        wait_ms(3 * (int64_t)HOLD_MS);
        wait_ms(3 * (int64_t)HOLD_MS);
        assert_waiting("u:bob");
        expect(PROGRESS_OVERDUE, 0);
    }
}

/* ---- value ---- */

static struct command_sale begin_with_stock(void)
{
    struct command_sale d = usual_sale("s");
    begin(16);
    deliver("A", 9);
    deliver("B", 9);
    deliver("C", 9);
    put(&d);
    return d;
}

static void test_price_rise_buys_no_more_units(void **state)
{
    (void)state;
    for (int paid_less = 0; paid_less <= 1; paid_less++) {
        struct command_sale d = begin_with_stock();
        d.offers[A].unit_price = paid_less ? 1000 : 3000;
        put(&d);
        uint64_t id = buy("u:ann", units(1, "A"), nothing);
        d.offers[A].unit_price = 3000;
        put(&d);
        exchange("u:ann", id, units(3, "B"), nothing);
        expect(VALUE_MORE_UNITS, paid_less ? RULE(VALUE_MORE_UNITS) : 0);
    }
}

static void test_order_line_that_stays_keeps_its_price(void **state)
{
    (void)state;
    for (int rises = 0; rises <= 1; rises++) {
        struct command_sale d = begin_with_stock();
        uint64_t id = buy("u:ann", units(1, "A"), units(1, "B"));
        d.offers[B].unit_price = d.offers[C].unit_price = rises ? 3000 : 1000;
        put(&d);
        id = exchange("u:ann", id, units(1, "A"), units(1, "C"));
        assert_int_equal(refund(id, units(1, "C")), rises ? 1500 : 1000);
        expect(VALUE_REPRICED, rises ? RULE(VALUE_REPRICED) | RULE(VALUE_REFUND) : 0);
    }
}

static void test_waived_units_refund_nothing(void **state)
{
    (void)state;
    for (int stays = 0; stays <= 1; stays++) {
        begin_with_stock();
        uint64_t id = buy("u:ann", units(1, "A"), nothing);
        id = exchange(STAFF, id, stays ? units(1, "A") : units(1, "B"), units(1, "C"));
        assert_int_equal(refund(id, units(1, "C")), 500);
        expect(VALUE_REFUND, stays ? RULE(VALUE_REFUND) : 0);
    }
}

/* ---- order ---- */

static void test_nobody_passes_an_entry_that_fits(void **state)
{
    (void)state;
    for (uint32_t wanted = 2; wanted <= 3; wanted++) {
        for (int by_turn = 0; by_turn <= 1; by_turn++) {
            struct command_sale d = usual_sale("s");
            enum fairness_rule rule = by_turn ? ORDER_TURN : ORDER_DIRECT;
            begin(16);
            d.offers[P].oversell_allowance = 1;
            put(&d);
            deliver("A", 1);
            enter("u:ann", "s", units(wanted, "P"));
            if (by_turn) {
                enter("u:bob", "s", units(1, "A"));
            } else {
                reserve("u:bob", units(1, "A"));
            }
            expect(rule, wanted == 2 ? RULE(rule) | RULE(PROGRESS_NO_HOLD) : 0);
        }
    }
}

static void test_exchange_without_restock_takes_a_unit(void **state)
{
    (void)state;
    for (int restocks = 0; restocks <= 1; restocks++) {
        struct command_sale d = usual_sale("s");
        begin(16);
        d.offers[P].oversell_allowance = 1;
        put(&d);
        deliver("A", 2);
        uint64_t id = buy("u:bob", units(1, "P"), nothing);
        enter("u:ann", "s", units(2, "P"));
        succeed(STAFF, (struct command){.kind = COMMAND_ORDER_EXCHANGE,
                                        .order_exchange = {.order = id,
                                                           .restock = restocks,
                                                           .lines_count = 1,
                                                           .lines = {units(1, "A")}}});
        expect(PROGRESS_NO_HOLD, RULE(PROGRESS_NO_HOLD) | (restocks ? 0 : RULE(ORDER_DIRECT)));
    }
}

/* The entry for the kit fits only after the exchange, which has given up a missing unit. */
static void test_exchange_of_a_missing_unit_passes_nobody(void **state)
{
    (void)state;
    const struct sku_parts parts = {.count = 2,
                                    .items = {{.sku = STR_LITERAL("A"), .quantity = 1},
                                              {.sku = STR_LITERAL("B"), .quantity = 1}}};
    struct command_sale d = usual_sale("s");
    begin_in_format(9, 16);
    succeed(STAFF, (struct command){.kind = COMMAND_SKU_PUT,
                                    .sku_put = {.sku = STR_LITERAL("K"), .parts = parts}});
    d.offers[P].sku = str_from("K");
    d.offers[P].oversell_allowance = 1;
    put(&d);
    deliver("A", 1);
    deliver("B", 9);
    uint64_t id = buy("u:bob", units(1, "A"), nothing);
    succeed(STAFF, (struct command){.kind = COMMAND_STOCK_WRITE_OFF,
                                    .stock_write_off = {.sku = STR_LITERAL("A"), .units = 1}});
    enter("u:ann", "s", units(1, "K"));
    assert_waiting("u:ann");
    succeed(STAFF, (struct command){.kind = COMMAND_ORDER_EXCHANGE,
                                    .order_exchange = {
                                        .order = id, .lines_count = 1, .lines = {units(1, "B")}}});
    expect(ORDER_DIRECT, 0);
}

static void test_exchange_leaves_the_units_of_the_next_sale(void **state)
{
    (void)state;
    for (int64_t delivered = 1; delivered <= 2; delivered++) {
        struct command_sale d = usual_sale("s");
        begin(16);
        put(&d);
        deliver("A", 1);
        uint64_t id = buy("u:ann", units(1, "A"), nothing);
        control(COMMAND_SALE_CLOSE);
        d = usual_sale("next");
        d.allocation = ALLOCATION_LINE;
        d.opens_ms = CLOSES_MS / 2;
        put(&d);
        enter("u:bob", "next", units(1, "B"));
        deliver("B", delivered);
        exchange("u:ann", id, units(1, "B"), nothing);
        expect(ORDER_EXCHANGE_EARLY, delivered == 1 ? RULE(ORDER_EXCHANGE_EARLY) : 0);
    }
}

static void test_exchange_leaves_the_units_of_a_larger_request(void **state)
{
    (void)state;
    for (uint32_t wanted = 2; wanted <= 3; wanted++) {
        struct command_sale d = usual_sale("s");
        begin(16);
        put(&d);
        deliver("A", 1);
        deliver("B", 2);
        uint64_t id = buy("u:ann", units(1, "A"), nothing);
        reserve("u:cy", units(1, "B"));
        enter("u:bob", "s", units(wanted, "B")); /* three can never be filled */
        exchange("u:ann", id, units(1, "B"), nothing);
        expect(ORDER_DIRECT, wanted == 2 ? RULE(ORDER_EXCHANGE) : 0);
    }
}

/* ---- over time, in format 6 ---- */

static struct command_sale begin_in_format_6(int64_t units_of_a)
{
    struct command_sale d = usual_sale("s");
    begin_in_format(6, 16);
    d.late_payment = LATE_PAYMENT_ACCEPT_IF_AVAILABLE;
    deliver("A", units_of_a);
    return d;
}

static void test_refunded_money_buys_nothing(void **state)
{
    (void)state;
    for (int refunded = 0; refunded <= 1; refunded++) {
        struct command_sale d = begin_in_format_6(3);
        d.offers[A].unit_price = 3000;
        put(&d);
        uint64_t id = buy("u:ann", units(1, "A"), nothing);
        d.offers[A].unit_price = 1000;
        put(&d);
        if (refunded) {
            succeed(STAFF, (struct command){.kind = COMMAND_ORDER_REFUND,
                                            .order_refund = {.order = id, .amount = 2000}});
        }
        exchange("u:ann", id, units(3, "A"), nothing);
        expect(VALUE_HELD_MONEY,
               refunded ? RULE(VALUE_HELD_MONEY) | RULE(VALUE_REFUNDED_MONEY) : 0);
    }
}

static void test_limits_outlast_the_retention(void **state)
{
    (void)state;
    for (uint32_t orders_max = 1; orders_max <= 2; orders_max++) {
        struct command_sale d = begin_in_format_6(3);
        struct order_view gone;
        d.orders_per_user_max = orders_max;
        put(&d);
        uint64_t late = reserve("u:ann", units(1, "A"));
        wait_ms(TIMEOUT_MS);
        uint64_t paid = buy("u:ann", units(1, "A"), nothing);
        wait_ms(CLOSES_MS);
        wait_ms(RETENTION_MS);
        assert_false(engine_get_order(trial.engine, paid, &gone));
        assert_int_equal(pay(late, 1000), ORDER_PAID);
        expect(LIMITS_OVER_TIME, orders_max == 1 ? RULE(LIMITS_OVER_TIME) : 0);
    }
}

static void test_pause_keeps_the_hold(void **state)
{
    (void)state;
    for (int paused = 0; paused <= 1; paused++) {
        struct command_sale d = begin_in_format_6(2);
        d.line_hold_ms = HOLD_MS;
        put(&d);
        uint64_t id = reserve("u:cy", units(1, "A"));
        reserve("u:di", units(1, "A"));
        enter("u:ann", "s", units(2, "A"));
        enter("u:bob", "s", units(1, "A"));
        succeed(STAFF, (struct command){.kind = COMMAND_ORDER_CANCEL, .order_cancel.order = id});
        if (paused) {
            control(COMMAND_SALE_PAUSE);
        }
        wait_ms(HOLD_MS / 2);
        control(COMMAND_SALE_RESUME);
        expect(ORDER_HOLD, paused ? RULE(ORDER_HOLD_PAUSED) : 0);
    }
}

static void test_next_sale_keeps_its_stock(void **state)
{
    (void)state;
    for (int left_over = 0; left_over <= 1; left_over++) {
        struct command_sale d = begin_in_format_6(1 + left_over);
        put(&d);
        uint64_t late = reserve("u:ann", units(1, "A"));
        wait_ms(TIMEOUT_MS);
        buy("u:bob", units(1, "A"), nothing);
        control(COMMAND_SALE_CLOSE);
        d = usual_sale("next");
        d.opens_ms = CLOSES_MS / 2;
        put(&d);
        deliver("A", 5);
        assert_int_equal(pay(late, 1000), ORDER_PAID);
        expect(ORDER_NEXT_SALE, left_over ? 0 : RULE(ORDER_NEXT_SALE));
    }
}

/* So much of the payment has gone back to the buyer by now. */
static enum order_status report_chargeback(uint64_t id, const char *payment, int64_t amount)
{
    wait_ms(1);
    succeed("pay", (struct command){.kind = COMMAND_PAYMENT_REFUNDED,
                                    .payment_refunded = {.payment = str_from(payment),
                                                         .order = id,
                                                         .amount = amount,
                                                         .currency = "EUR",
                                                         .reason = STR_LITERAL("chargeback"),
                                                         .as_of_ms = now_ms}});
    return (enum order_status)trial.reply.order_status;
}

/* A closed sale without free units, whose SKU the next sale offers. */
struct sold_out_sale {
    uint64_t late, paid, disputed;
    char disputed_payment[16];
};

static struct sold_out_sale sell_out_and_close(void)
{
    struct sold_out_sale s;
    struct command_sale d = begin_in_format_6(2);
    put(&d);
    s.late = reserve("u:ann", units(1, "A"));
    wait_ms(TIMEOUT_MS);
    s.paid = buy("u:bob", units(1, "A"), nothing);
    s.disputed = buy("u:cy", units(1, "A"), nothing);
    snprintf(s.disputed_payment, sizeof s.disputed_payment, "key-%u", script.count - 1);
    control(COMMAND_SALE_CLOSE);
    d = usual_sale("next");
    d.opens_ms = CLOSES_MS / 2;
    put(&d);
    return s;
}

static void test_dispute_leaves_the_leftover_unchanged(void **state)
{
    (void)state;
    for (int variant = 0; variant < 4; variant++) {
        bool is_left_over = (variant & 1) != 0, delivers_first = (variant & 2) != 0;
        struct sold_out_sale s = sell_out_and_close();
        if (delivers_first) {
            deliver("A", 5);
        }
        assert_int_equal(report_chargeback(s.disputed, s.disputed_payment, 1000), ORDER_REFUNDED);
        if (!delivers_first) {
            deliver("A", 5);
        }
        if (is_left_over) {
            succeed(STAFF, (struct command){.kind = COMMAND_ORDER_REFUND,
                                            .order_refund = {.order = s.paid, .restock = true}});
        }
        assert_int_equal(report_chargeback(s.disputed, s.disputed_payment, 0), ORDER_PAID);
        assert_int_equal(pay(s.late, 1000), ORDER_PAID);
        expect(ORDER_NEXT_SALE, is_left_over ? 0 : RULE(ORDER_NEXT_SALE));
    }
}

static void test_written_off_unit_is_left_over_once_restocked(void **state)
{
    (void)state;
    for (int restocked = 0; restocked <= 1; restocked++) {
        struct sold_out_sale s = sell_out_and_close();
        deliver("A", 5);
        assert_int_equal(report_chargeback(s.disputed, s.disputed_payment, 1000), ORDER_REFUNDED);
        if (restocked) {
            succeed(STAFF, (struct command){.kind = COMMAND_ORDER_REFUND,
                                            .order_refund = {.order = s.disputed,
                                                             .lines_count = 1,
                                                             .lines = {units(1, "A")},
                                                             .no_money = true,
                                                             .restock = true}});
        }
        assert_int_equal(pay(s.late, 1000), ORDER_PAID);
        expect(ORDER_NEXT_SALE, restocked ? 0 : RULE(ORDER_NEXT_SALE));
    }
}

/* The count has put the disputed unit on sale again, so the order takes another one. */
static void test_won_dispute_may_take_a_kept_unit(void **state)
{
    (void)state;
    const struct str a = STR_LITERAL("A");
    struct command_sale d = usual_sale("s");
    char payment[16];
    begin_in_format(9, 16);
    d.line_hold_ms = HOLD_MS;
    put(&d);
    deliver("A", 3);
    uint64_t disputed = buy("u:bob", units(1, "A"), nothing);
    snprintf(payment, sizeof payment, "key-%u", script.count - 1);
    assert_int_equal(report_chargeback(disputed, payment, 1000), ORDER_REFUNDED);
    succeed(STAFF,
            (struct command){
                .kind = COMMAND_STOCK_COUNT,
                .stock_count = {.sku = a, .counted = 3, .unshipped = -1, .is_on_hand = true}});
    uint64_t cancelled = reserve("u:cy", units(1, "A"));
    reserve("u:di", units(2, "A"));
    enter("u:ann", "s", units(2, "A"));
    succeed(STAFF, (struct command){.kind = COMMAND_ORDER_CANCEL, .order_cancel.order = cancelled});
    assert_int_equal(pool_free(trial.engine, a), 1);
    assert_int_equal(report_chargeback(disputed, payment, 0), ORDER_PAID);
    assert_int_equal(pool_free(trial.engine, a), 0);
    expect(ORDER_HOLD, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hold_needs_a_request_that_can_be_filled),
        cmocka_unit_test(test_hold_is_not_renewed),
        cmocka_unit_test(test_hold_ends_with_its_offer),
        cmocka_unit_test(test_pause_and_lack_of_room_are_exempt),
        cmocka_unit_test(test_price_rise_buys_no_more_units),
        cmocka_unit_test(test_order_line_that_stays_keeps_its_price),
        cmocka_unit_test(test_waived_units_refund_nothing),
        cmocka_unit_test(test_nobody_passes_an_entry_that_fits),
        cmocka_unit_test(test_exchange_without_restock_takes_a_unit),
        cmocka_unit_test(test_exchange_of_a_missing_unit_passes_nobody),
        cmocka_unit_test(test_exchange_leaves_the_units_of_the_next_sale),
        cmocka_unit_test(test_exchange_leaves_the_units_of_a_larger_request),
        cmocka_unit_test(test_refunded_money_buys_nothing),
        cmocka_unit_test(test_limits_outlast_the_retention),
        cmocka_unit_test(test_pause_keeps_the_hold),
        cmocka_unit_test(test_next_sale_keeps_its_stock),
        cmocka_unit_test(test_dispute_leaves_the_leftover_unchanged),
        cmocka_unit_test(test_written_off_unit_is_left_over_once_restocked),
        cmocka_unit_test(test_won_dispute_may_take_a_kept_unit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
