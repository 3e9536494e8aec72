/* Limits of the cluster: how full they are said to be, and that they can be raised. Everything is done twice: by
 * an engine that was given room for larger limits from the beginning, and by one that was not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/cluster/limits.h"
#include "engine/engine.h"
#include "engine/views.h"
#include "proto/format.h"
#include "tests/unit/engine/apply.h"
#include "tests/unit/engine/block_store.h"

#define CLOSES_MS    10000
#define RETENTION_MS 1000

struct world {
    struct engine *engine, *roomy;
    struct block_store store; /* checkpoints of the former */
    uint64_t index;
    int64_t time_ms;
};

static struct reply apply(struct world *w, struct command c)
{
    c.scope = c.scope.len > 0 ? c.scope : STR_LITERAL("sys");
    w->index++;
    struct reply r = apply_command(w->engine, w->index, w->time_ms, &c);
    struct reply other = apply_command(w->roomy, w->index, w->time_ms, &c);
    assert_memory_equal(&r, &other, sizeof r);
    return r;
}

static void expect_sound(const struct engine *e)
{
    char text[256];
    if (engine_check(e, text, sizeof text) != 0) {
        fail_msg("%s", text);
    }
}

static void end(struct world *w)
{
    expect_sound(w->engine);
    expect_sound(w->roomy);
    assert_true(engine_digest(w->engine) == engine_digest(w->roomy));
    engine_destroy(w->engine);
    engine_destroy(w->roomy);
    block_store_clear(&w->store);
}

static void put_sku(struct world *w, const char *id, enum result expected)
{
    struct command c = {.kind = COMMAND_SKU_PUT, .sku_put = {.sku = str_from(id)}};
    c.sku_put.expected_version = COMMAND_VERSION_ANY;
    assert_int_equal(apply(w, c).result, expected);
}

static const struct command_limits large = {90, 90, 900, 900, 900, 900, 90, 0, 0, 0};

/* A sale of a thing of which there are plenty. */
static void begin(struct world *w, struct command_limits limits, uint32_t format)
{
    *w = (struct world){.engine = engine_create(), .roomy = engine_create(), .time_ms = 1000};
    struct command_limits room = large;
    room.events_max = 2000;
    engine_make_room(w->roomy, &room);
    struct command c = {.kind = COMMAND_INIT, .init = {.shards = 1, .limits = limits}};
    assert_int_equal(apply(w, c).result, RESULT_OK);
    c = (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {format}};
    assert_int_equal(apply(w, c).result, RESULT_OK);
    put_sku(w, "A", RESULT_OK);
    c = (struct command){.kind = COMMAND_STOCK_ADJUST,
                         .key = STR_LITERAL("stock"),
                         .stock_adjust = {.sku = STR_LITERAL("A"), .delta = 100000}};
    assert_int_equal(apply(w, c).result, RESULT_OK);
    c = (struct command){.kind = COMMAND_SALE_PUT,
                         .sale_put = {.id = STR_LITERAL("s"),
                                      .expected_version = COMMAND_VERSION_ANY,
                                      .currency = "EUR",
                                      .closes_ms = CLOSES_MS,
                                      .payment_timeout_ms = 100,
                                      .orders_per_user_max = 9,
                                      .offers_count = 1,
                                      .offers = {{STR_LITERAL("A"), 5, 1, 0}}}};
    assert_int_equal(apply(w, c).result, RESULT_OK);
}

/* By a user of that number, under a key of that number. */
static struct reply place(struct world *w, unsigned number)
{
    char user[24], key[24];
    snprintf(user, sizeof user, "user-%u", number);
    snprintf(key, sizeof key, "key-%u", number);
    return apply(w, (struct command){.kind = COMMAND_ORDER_PLACE,
                                     .key = str_from(key),
                                     .order_place = {.sale = STR_LITERAL("s"),
                                                     .user = str_from(user),
                                                     .lines_count = 1,
                                                     .lines = {{STR_LITERAL("A"), 1}}}});
}

static void expect_use(const struct world *w, enum engine_limit limit, uint64_t used, uint64_t max,
                       enum limit_level level)
{
    struct limit_use uses[LIMITS_COUNT];
    engine_read_limits(w->engine, uses);
    const struct limit_use *u = &uses[limit - 1];
    assert_int_equal(u->limit, limit);
    assert_int_equal(u->used, used);
    assert_int_equal(u->max, max);
    assert_int_equal(u->level, level);
}

static void test_users(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){4, 4, 10, 50, 50, 50, 4, 1000, 8, RETENTION_MS}, 2);
    for (unsigned i = 1; i <= 10; i++) {
        assert_int_equal(place(&w, i).result, RESULT_OK);
        expect_use(&w, LIMIT_USERS, i, 10,
                   i < 8    ? LIMIT_LEVEL_ROOM
                   : i < 10 ? LIMIT_LEVEL_NEAR
                            : LIMIT_LEVEL_REACHED);
    }
    assert_int_equal(place(&w, 11).result, RESULT_CAPACITY);
    end(&w);
}

static void test_skus(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){2, 4, 10, 50, 50, 50, 4, 1000, 8, RETENTION_MS}, 2);
    expect_use(&w, LIMIT_SKUS, 1, 2, LIMIT_LEVEL_ROOM);
    put_sku(&w, "B", RESULT_OK);
    expect_use(&w, LIMIT_SKUS, 2, 2, LIMIT_LEVEL_REACHED);
    put_sku(&w, "C", RESULT_CAPACITY);
    end(&w);
}

/* Orders go away by themselves: a table that is mostly full is what it is there for. */
static void test_orders(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){4, 4, 100, 100, 10, 50, 4, 1000, 8, RETENTION_MS}, 2);
    for (unsigned i = 1; i <= 10; i++) {
        assert_int_equal(place(&w, i).result, RESULT_OK);
        expect_use(&w, LIMIT_ORDERS, i, 10,
                   i < 9    ? LIMIT_LEVEL_ROOM
                   : i < 10 ? LIMIT_LEVEL_NEAR
                            : LIMIT_LEVEL_REACHED);
    }
    assert_int_equal(place(&w, 11).result, RESULT_CAPACITY);
    end(&w);
}

/* Without PostgreSQL finished orders stay until their room is needed: nobody has to do anything. */
static void test_orders_that_can_be_forgotten(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){4, 4, 100, 100, 10, 50, 4, 1000, 8, RETENTION_MS}, 2);
    struct command c = {.kind = COMMAND_DATABASE_SET, .database_set = {.none = true}};
    assert_int_equal(apply(&w, c).result, RESULT_OK);
    for (unsigned i = 1; i <= 9; i++) {
        assert_int_equal(place(&w, i).result, RESULT_OK);
    }
    expect_use(&w, LIMIT_ORDERS, 9, 10, LIMIT_LEVEL_NEAR);
    w.time_ms = CLOSES_MS; /* nobody has paid */
    put_sku(&w, "B", RESULT_OK);
    expect_use(&w, LIMIT_ORDERS, 9, 10, LIMIT_LEVEL_NEAR);
    w.time_ms = CLOSES_MS + RETENTION_MS;
    put_sku(&w, "C", RESULT_OK);
    expect_use(&w, LIMIT_ORDERS, 9, 10, LIMIT_LEVEL_ROOM);
    end(&w);
}

/* The last sixteenth is for payments: an order is refused before. */
static void test_events(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){4, 4, 100, 100, 100, 50, 4, 64, 8, RETENTION_MS}, 2);
    unsigned number = 0;
    enum limit_level before = LIMIT_LEVEL_ROOM;
    bool near = false;
    while (place(&w, ++number).result == RESULT_OK) {
        struct limit_use uses[LIMITS_COUNT];
        engine_read_limits(w.engine, uses);
        before = uses[LIMIT_EVENTS - 1].level;
        near = near || before == LIMIT_LEVEL_NEAR;
    }
    assert_true(near);
    assert_int_equal(before, LIMIT_LEVEL_REACHED); /* told before somebody was refused */
    end(&w);
}

/* Those who get no order leave a part of the table to everybody else. */
static void test_keys(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){4, 4, 100, 100, 100, 32, 4, 1000, 8, RETENTION_MS}, 2);
    struct command c = {.kind = COMMAND_SALE_PAUSE, .sale_control = {.sale = STR_LITERAL("s")}};
    c.sale_control.expected_version = COMMAND_VERSION_ANY;
    assert_int_equal(apply(&w, c).result, RESULT_OK);
    unsigned number = 1;
    for (; number < 28; number++) { /* and the key of the stock */
        assert_int_equal(place(&w, number).result, RESULT_SALE_PAUSED);
        expect_use(&w, LIMIT_IDEMPOTENCY, number + 1, 32, LIMIT_LEVEL_ROOM);
    }
    assert_int_equal(place(&w, number++).result, RESULT_SALE_PAUSED);
    expect_use(&w, LIMIT_IDEMPOTENCY, 29, 32, LIMIT_LEVEL_NEAR);
    assert_int_equal(place(&w, number++).result, RESULT_SALE_PAUSED);
    expect_use(&w, LIMIT_IDEMPOTENCY, 30, 32, LIMIT_LEVEL_REACHED);
    assert_int_equal(place(&w, number++).result, RESULT_CAPACITY);
    end(&w);
}

/* ---- raising them ---- */

static struct reply raise(struct world *w, struct command_limits to)
{
    return apply(w, (struct command){.kind = COMMAND_LIMITS_RAISE, .limits_raise = to});
}

/* Goes on with what a checkpoint holds, in memory that is laid out in yet another way. */
static void restart(struct world *w)
{
    uint64_t digest = engine_digest(w->engine);
    block_store_checkpoint(&w->store, w->engine);
    engine_destroy(w->engine);
    w->store.room.orders_max += 33;
    w->engine = block_store_load(&w->store, w->index, digest, true);
    assert_true(engine_digest(w->engine) == digest);
}

/* Full tables, and what was answered before is answered again. */
static void test_raise(void **state)
{
    (void)state;
    struct world w;
    const struct command_limits small = {2, 1, 10, 10, 10, 10, 2, 1000, 8, RETENTION_MS};
    begin(&w, small, 3);
    put_sku(&w, "B", RESULT_OK);
    put_sku(&w, "C", RESULT_CAPACITY);
    uint64_t orders[10];
    for (unsigned i = 0; i < 10; i++) {
        orders[i] = place(&w, i).order;
    }
    for (unsigned i = 10; i < 12; i++) {
        assert_int_equal(place(&w, i).result, RESULT_CAPACITY);
    }
    struct command unknown = {.kind = COMMAND_STOCK_ADJUST,
                              .key = STR_LITERAL("lost"),
                              .stock_adjust = {.sku = STR_LITERAL("X"), .delta = 1}};
    assert_int_equal(apply(&w, unknown).result, RESULT_NOT_FOUND);
    struct command_limits more = {3, 2, 12, 12, 12, 12, 2, 0, 0, 0};
    assert_int_equal(raise(&w, more).result, RESULT_OK);
    for (int round = 0; round < 2; round++) {
        for (unsigned i = 0; i < 10; i++) {
            struct reply r = place(&w, i);
            assert_int_equal(r.result, RESULT_OK);
            assert_true(r.order == orders[i] && (r.flags & REPLY_REPLAYED) != 0);
        }
        struct reply r = apply(&w, unknown);
        assert_int_equal(r.result, RESULT_NOT_FOUND);
        assert_true((r.flags & REPLY_REPLAYED) != 0);
        expect_sound(w.engine);
        restart(&w);
    }
    expect_use(&w, LIMIT_USERS, 10, 12, LIMIT_LEVEL_NEAR);
    for (unsigned i = 10; i < 12; i++) {
        assert_int_equal(place(&w, i).result, RESULT_OK);
    }
    assert_int_equal(place(&w, 12).result, RESULT_CAPACITY); /* although there is room */
    put_sku(&w, "C", RESULT_OK);
    put_sku(&w, "D", RESULT_CAPACITY);
    end(&w);
}

static void expect_limits(const struct command_limits *now, const struct command_limits *expected)
{
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_EVENTS; i++) {
        assert_int_equal(command_limits_get(now, i), command_limits_get(expected, i));
    }
    assert_int_equal(now->expiries_per_batch_max, expected->expiries_per_batch_max);
    assert_int_equal(now->idempotency_retention_ms, expected->idempotency_retention_ms);
}

/* A thread may be at it while the state moves to a larger layout. */
static void test_raise_while_memory_is_warmed(void **state)
{
    (void)state;
    struct world w;
    begin(&w, (struct command_limits){4, 4, 10, 10, 10, 10, 2, 64, 8, RETENTION_MS}, 3);
    const struct engine_memory warmed = engine_index_memory(w.engine);
    assert_int_equal(raise(&w, large).result, RESULT_OK);
    assert_true(engine_index_memory(w.engine).at != warmed.at);
    for (size_t i = 0; i < warmed.size; i++) {
        *((volatile uint8_t *)warmed.at + i) += 0;
    }
    end(&w);
}

static void test_raise_never_lowers(void **state)
{
    (void)state;
    struct world w;
    struct command_limits now;
    begin(&w, (struct command_limits){4, 4, 10, 10, 10, 10, 2, 64, 8, RETENTION_MS}, 3);
    assert_int_equal(raise(&w, (struct command_limits){1, 1, 20, 1, 1, 1, 1}).result, RESULT_OK);
    engine_get_limits(w.engine, &now);
    const struct command_limits expected = {4, 4, 20, 10, 10, 10, 2, 64, 8, RETENTION_MS};
    expect_limits(&now, &expected);
    uint64_t digest = engine_digest(w.engine);
    assert_int_equal(raise(&w, (struct command_limits){1, 1, 1, 1, 1, 1, 1}).result, RESULT_OK);
    assert_true(engine_digest(w.engine) != digest); /* its index alone */
    engine_get_limits(w.engine, &now);
    expect_limits(&now, &expected);
    end(&w);
}

/* Nodes of older formats run beside this one. */
static void test_raise_needs_its_format(void **state)
{
    (void)state;
    struct world w;
    struct command_limits now;
    begin(&w, (struct command_limits){4, 4, 10, 10, 10, 10, 2, 64, 8, RETENTION_MS}, 2);
    assert_int_equal(raise(&w, large).result, RESULT_INVALID);
    engine_get_limits(w.engine, &now);
    assert_int_equal(now.users_max, 10);
    end(&w);
}

#define RING 24

static struct reply raise_events(struct world *w, uint32_t events_max)
{
    return raise(w, (struct command_limits){1, 1, 1, 1, 1, 1, 1, events_max, 0, 0});
}

static void acknowledge(struct world *w, uint64_t sequence)
{
    struct command c = {.kind = COMMAND_PERSIST_ACK};
    c.persist_ack.count = 1;
    c.persist_ack.acks[0].sequence = sequence;
    assert_int_equal(apply(w, c).result, RESULT_OK);
}

/* Makes one event whose side tables are in use. It adds as many units as its sequence number says. */
static enum result add_stock_event(struct world *w)
{
    char key[32];
    uint64_t sequence = engine_events_next(w->engine);
    snprintf(key, sizeof key, "stock-%llu", (unsigned long long)w->index);
    struct command c = {.kind = COMMAND_STOCK_ADJUST,
                        .key = str_from(key),
                        .stock_adjust = {.sku = STR_LITERAL("A"), .delta = (int64_t)sequence}};
    return (enum result)apply(w, c).result;
}

/* Reads the events of add_stock_event, from this one to the newest. */
static void expect_stock_events(const struct world *w, uint64_t from)
{
    for (uint64_t sequence = from; sequence < engine_events_next(w->engine); sequence++) {
        struct event_view v;
        assert_int_equal(engine_read_events(w->engine, sequence, &v, 1), 1);
        assert_int_equal(v.stock.change, sequence);
    }
    expect_sound(w->engine);
    assert_true(engine_digest(w->engine) == engine_digest(w->roomy));
}

/* Fills the ring with kept events, and with 10 that PostgreSQL lacks. */
static void turn_ring(struct world *w, uint32_t events)
{
    for (uint32_t i = 0; i < events + 10; i++) {
        assert_int_equal(add_stock_event(w), RESULT_OK);
        if (i < events) {
            acknowledge(w, engine_events_next(w->engine) - 1);
        }
    }
}

/* At every position of a ring that has wrapped. With a small raise, the moved events wrap again. */
static void test_raise_keeps_events(void **state)
{
    (void)state;
    static const uint32_t steps[] = {1, 7, 3 * RING};
    for (uint32_t round = 0; round < RING * ARRAY_COUNT(steps); round++) {
        struct world w;
        uint32_t events_max = RING;
        begin(&w, (struct command_limits){4, 4, 9, 9, 9, 900, 2, RING, 8, RETENTION_MS}, 7);
        for (int raises = 0; raises < 2; raises++) {
            turn_ring(&w, events_max + round % RING);
            block_store_checkpoint(&w.store, w.engine); /* the next one has only what changes */
            uint64_t oldest = engine_events_oldest(w.engine);
            assert_true(oldest < engine_events_first(w.engine));
            events_max += steps[round / RING];
            assert_int_equal(raise_events(&w, events_max).result, RESULT_OK);
            restart(&w);
            acknowledge(&w, oldest - 1); /* PostgreSQL has lost the kept events */
            assert_int_equal(engine_events_first(w.engine), oldest);
            expect_stock_events(&w, oldest);
            while (add_stock_event(&w) == RESULT_OK) {
            }
            assert_true(engine_events_next(w.engine) - oldest >= events_max - events_max / 16);
            expect_stock_events(&w, oldest);
            acknowledge(&w, engine_events_next(w.engine) - 1);
        }
        end(&w);
    }
}

static void test_raise_of_events_needs_its_format(void **state)
{
    (void)state;
    struct world w;
    struct command_limits now;
    begin(&w, (struct command_limits){4, 4, 10, 10, 10, 10, 2, 64, 8, RETENTION_MS}, 6);
    assert_int_equal(raise_events(&w, 65).result, RESULT_INVALID);
    engine_get_limits(w.engine, &now);
    assert_int_equal(now.events_max, 64);
    end(&w);
}

static void note_refund(struct world *w, unsigned number)
{
    char payment[24];
    snprintf(payment, sizeof payment, "payment-%u", number);
    struct command c = {.kind = COMMAND_PAYMENT_REFUNDED,
                        .scope = STR_LITERAL("pay"),
                        .payment_refunded = {.payment = str_from(payment), .amount = 5}};
    memcpy(c.payment_refunded.currency, "EUR", 4);
    (void)apply(w, c);
}

/* Whether the payment, reported now, is known to have gone back. */
static bool is_refunded(struct world *w, unsigned number)
{
    char payment[24];
    snprintf(payment, sizeof payment, "payment-%u", number);
    uint64_t before = engine_events_next(w->engine);
    struct command c = {.kind = COMMAND_PAYMENT_REPORT,
                        .scope = STR_LITERAL("pay"),
                        .key = str_from(payment),
                        .payment = {.amount = 5}};
    memcpy(c.payment.currency, "EUR", 4);
    (void)apply(w, c);
    return engine_events_next(w->engine) - before == 2; /* it came, and it is back */
}

/* A ring as long as orders_max holds them: the newest stay, and new ones go behind them. */
static void test_raise_keeps_refunds(void **state)
{
    (void)state;
    for (unsigned noted = 3; noted <= 10; noted++) { /* the others must fit into the list */
        struct world w;
        begin(&w, (struct command_limits){4, 4, 90, 90, 4, 90, 2, 1000, 8, RETENTION_MS}, 3);
        for (unsigned i = 0; i < noted; i++) {
            note_refund(&w, i);
        }
        struct command_limits more = {1, 1, 1, 1, 7, 1, 1, 0, 0, 0};
        assert_int_equal(raise(&w, more).result, RESULT_OK);
        expect_sound(w.engine);
        for (unsigned i = noted; i < noted + 3; i++) {
            note_refund(&w, i);
        }
        expect_sound(w.engine);
        for (unsigned i = 0; i < noted + 3; i++) {
            assert_int_equal(is_refunded(&w, i), i + 4 >= noted);
        }
        end(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_users),
        cmocka_unit_test(test_skus),
        cmocka_unit_test(test_orders),
        cmocka_unit_test(test_orders_that_can_be_forgotten),
        cmocka_unit_test(test_events),
        cmocka_unit_test(test_keys),
        cmocka_unit_test(test_raise),
        cmocka_unit_test(test_raise_while_memory_is_warmed),
        cmocka_unit_test(test_raise_never_lowers),
        cmocka_unit_test(test_raise_needs_its_format),
        cmocka_unit_test(test_raise_keeps_events),
        cmocka_unit_test(test_raise_of_events_needs_its_format),
        cmocka_unit_test(test_raise_keeps_refunds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
