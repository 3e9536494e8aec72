/* The upper bounds of events that stay in memory after PostgreSQL has them
 * (docs/internals/design/postgresql.md): their number, and the changes of sales and the refunds of long carts among them. What is
 * within them can be written again; a shop can always change its sales. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/views.h"
#include "proto/command/catalogue.h"
#include "proto/format.h"
#include "tests/unit/engine/apply.h"

#define EVENTS_MAX       700000
#define KEPT_MAX         524288 /* whatever they are */
#define SALE_CHANGES_MAX 8192   /* half of what a cluster has room for */
#define REFUNDS_KEPT     256    /* of long carts */
#define REFUNDS_WAITING  500
#define CART_LINES       (OFFERED_LINES_MAX + 1)
#define TRIM_BATCHES     200 /* in which everything too old has gone */

struct world {
    struct engine *engine;
    uint64_t index;
};

static enum result apply(struct world *w, struct command c)
{
    c.scope = c.scope.len > 0 ? c.scope : STR_LITERAL("sys");
    return (enum result)apply_command(w->engine, ++w->index, 1000, &c).result;
}

static void begin(struct world *w)
{
    *w = (struct world){.engine = engine_create()};
    const struct command_limits limits = {1 + CART_LINES, 4, 10,         10, 10,
                                          EVENTS_MAX,     4, EVENTS_MAX, 8,  1000};
    struct command c = {.kind = COMMAND_INIT, .init = {.shards = 1, .limits = limits}};
    assert_int_equal(apply(w, c), RESULT_OK);
    c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {3}};
    assert_int_equal(apply(w, c), RESULT_OK);
    c = (struct command){.kind = COMMAND_SKU_PUT, .sku_put = {.sku = STR_LITERAL("A")}};
    c.sku_put.expected_version = COMMAND_VERSION_ANY;
    assert_int_equal(apply(w, c), RESULT_OK);
}

static void end(struct world *w)
{
    char text[256];
    if (engine_check(w->engine, text, sizeof text) != 0) {
        fail_msg("%s", text);
    }
    engine_destroy(w->engine);
}

/* PostgreSQL has all events up to this one. */
static void acknowledge(struct world *w, uint64_t sequence)
{
    struct command c = {.kind = COMMAND_PERSIST_ACK,
                        .persist_ack = {.count = 1, .acks = {{0, sequence}}}};
    assert_int_equal(apply(w, c), RESULT_OK);
}

static void acknowledge_all(struct world *w)
{
    uint64_t last = engine_events_next(w->engine) - 1;
    for (int i = 0; i < TRIM_BATCHES; i++) {
        acknowledge(w, last);
    }
    assert_int_equal(engine_events_first(w->engine), last + 1);
}

/* PostgreSQL has lost everything that can be written again, and then one event more than that. */
static void lose(struct world *w)
{
    uint64_t oldest = engine_events_oldest(w->engine);
    acknowledge(w, oldest - 2);
    assert_int_equal(engine_events_first(w->engine), engine_events_next(w->engine));
    acknowledge(w, oldest - 1);
    assert_int_equal(engine_events_first(w->engine), oldest);
    struct event_view v;
    assert_int_equal(engine_read_events(w->engine, oldest, &v, 1), 1);
    assert_int_equal(v.sequence, oldest);
}

static void receive(struct world *w, unsigned number)
{
    char key[16];
    snprintf(key, sizeof key, "%u", number);
    struct command c = {.kind = COMMAND_STOCK_ADJUST,
                        .key = str_from(key),
                        .stock_adjust = {.sku = STR_LITERAL("A"), .delta = 1}};
    assert_int_equal(apply(w, c), RESULT_OK);
}

static void test_number(void **state)
{
    (void)state;
    struct world w;
    unsigned number = 0;
    begin(&w);
    while (number < KEPT_MAX + 20000) {
        receive(&w, number++);
        if (number % 10000 == 0) {
            acknowledge(&w, engine_events_next(w.engine) - 1);
        }
    }
    acknowledge_all(&w);
    assert_int_equal(engine_events_next(w.engine) - engine_events_oldest(w.engine), KEPT_MAX);
    lose(&w);
    receive(&w, number++); /* there is room for new ones */
    acknowledge_all(&w);
    end(&w);
}

static enum result change_sale(struct world *w, unsigned number)
{
    char title[16];
    snprintf(title, sizeof title, "%u", number);
    struct command c = {.kind = COMMAND_SALE_PUT,
                        .sale_put = {.id = STR_LITERAL("s"),
                                     .title = str_from(title),
                                     .expected_version = COMMAND_VERSION_ANY,
                                     .currency = "EUR",
                                     .closes_ms = 10000,
                                     .payment_timeout_ms = 100,
                                     .orders_per_user_max = 9,
                                     .offers_count = 1,
                                     .offers = {{STR_LITERAL("A"), 5, 1, 0}}}};
    return apply(w, c);
}

static void test_changes_of_sales(void **state)
{
    (void)state;
    struct world w;
    unsigned number = 0;
    begin(&w);
    while (number < 3 * SALE_CHANGES_MAX) {
        assert_int_equal(change_sale(&w, number++), RESULT_OK);
        acknowledge(&w, engine_events_next(w.engine) - 1);
    }
    assert_int_equal(engine_events_next(w.engine) - engine_events_oldest(w.engine),
                     SALE_CHANGES_MAX);
    lose(&w);
    for (unsigned i = 0; i < SALE_CHANGES_MAX; i++) { /* while PostgreSQL is away */
        assert_int_equal(change_sale(&w, number++), RESULT_OK);
    }
    assert_int_equal(change_sale(&w, number++), RESULT_BACKLOG_FULL);
    acknowledge_all(&w);
    assert_int_equal(change_sale(&w, number++), RESULT_OK);
    end(&w);
}

/* Returns a paid cart with 1,000 units in each order line. Its SKUs are a, b and so on, to q. */
static uint64_t buy_long_cart(struct world *w)
{
    static const char names[] = "abcdefghijklmnopq";
    struct command c = {.kind = COMMAND_FORMAT_RAISE, .format_raise = {FORMAT_NEWEST}};
    assert_int_equal(apply(w, c), RESULT_OK);
    c = (struct command){.kind = COMMAND_SALE_PUT,
                         .sale_put = {.id = STR_LITERAL("shop"),
                                      .catalogue = true,
                                      .currency = "EUR",
                                      .closes_ms = CATALOGUE_CLOSES_MS,
                                      .payment_timeout_ms = 100,
                                      .orders_per_user_max = CATALOGUE_ORDERS_PER_USER}};
    assert_int_equal(apply(w, c), RESULT_OK);
    struct command cart = {.kind = COMMAND_ORDER_PLACE,
                           .key = STR_LITERAL("cart"),
                           .order_place = {.sale = STR_LITERAL("shop"),
                                           .user = STR_LITERAL("guest"),
                                           .lines_count = CART_LINES}};
    for (int i = 0; i < CART_LINES; i++) {
        struct str sku = {&names[i], 1};
        c = (struct command){.kind = COMMAND_SKU_PUT, .sku_put.sku = sku};
        assert_int_equal(apply(w, c), RESULT_OK);
        c = (struct command){
            .kind = COMMAND_STOCK_ADJUST, .key = sku, .stock_adjust = {.sku = sku, .delta = 2000}};
        assert_int_equal(apply(w, c), RESULT_OK);
        cart.order_place.lines[i] = (struct command_line){.sku = sku, .quantity = 1000};
    }
    uint64_t order = apply_command(w->engine, ++w->index, 1000, &cart).order;
    c = (struct command){.kind = COMMAND_PAYMENT_APPLY,
                         .key = STR_LITERAL("payment"),
                         .payment = {.order = order, .currency = "EUR"}};
    assert_int_equal(apply(w, c), RESULT_OK);
    return order;
}

static enum result refund_last_line(struct world *w, uint64_t order, unsigned number)
{
    char key[16];
    snprintf(key, sizeof key, "%u", number);
    struct command c = {.kind = COMMAND_ORDER_REFUND,
                        .key = str_from(key),
                        .order_refund = {.order = order,
                                         .restock = true,
                                         .lines_count = 1,
                                         .lines = {{.sku = STR_LITERAL("q"), .quantity = 1}}}};
    return apply(w, c);
}

static void test_refunds_of_long_carts(void **state)
{
    (void)state;
    struct world w;
    struct event_view v;
    unsigned number = 0;
    begin(&w);
    uint64_t order = buy_long_cart(&w);
    while (number < REFUNDS_WAITING) { /* while PostgreSQL is away */
        assert_int_equal(refund_last_line(&w, order, number++), RESULT_OK);
    }
    assert_int_equal(refund_last_line(&w, order, number), RESULT_BACKLOG_FULL);
    acknowledge_all(&w);
    assert_int_equal(engine_events_next(w.engine) - engine_events_oldest(w.engine), REFUNDS_KEPT);
    /* Kept events make room for as many again. */
    while (number < 2 * REFUNDS_WAITING) {
        assert_int_equal(refund_last_line(&w, order, number++), RESULT_OK);
    }
    acknowledge_all(&w);
    lose(&w);
    assert_int_equal(engine_read_events(w.engine, engine_events_first(w.engine), &v, 1), 1);
    assert_int_equal(v.refund.quantity[CART_LINES - 1], 1);
    assert_int_equal(v.refund.total_quantity[CART_LINES - 1], number - REFUNDS_KEPT + 1);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_number),
        cmocka_unit_test(test_changes_of_sales),
        cmocka_unit_test(test_refunds_of_long_carts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
