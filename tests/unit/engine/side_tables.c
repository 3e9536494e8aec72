/* What schema.h promises of a table that comes with a later format, shown on tables of format 2. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/orders/order.h"
#include "engine/state/state.h"
#include "engine/views.h"
#include "tests/unit/engine/apply.h"
#include "tests/unit/engine/block_store.h"

struct world {
    struct engine *engine;
    struct block_store store;
    uint64_t index;
    int64_t time_ms;
};

static struct reply apply(struct world *w, struct command c)
{
    char key[24];
    snprintf(key, sizeof key, "%u", (unsigned)w->index);
    c.scope = STR_LITERAL("sys");
    if (c.kind == COMMAND_STOCK_ADJUST || c.kind == COMMAND_ORDER_PLACE) {
        c.key = str_from(key);
    }
    return apply_command(w->engine, ++w->index, w->time_ms, &c);
}

static void begin(struct world *w)
{
    *w = (struct world){.engine = engine_create(), .time_ms = 1000};
    struct command c = {.kind = COMMAND_INIT};
    c.init.shards = 1;
    c.init.limits = (struct command_limits){4, 4, 8, 8, 8, 8, 4, 64, 8, 10};
    assert_int_equal(apply(w, c).result, RESULT_OK);
    c = (struct command){.kind = COMMAND_SKU_PUT, .sku_put = {.sku = STR_LITERAL("A")}};
    c.sku_put.expected_version = COMMAND_VERSION_ANY;
    assert_int_equal(apply(w, c).result, RESULT_OK);
    c = (struct command){.kind = COMMAND_STOCK_ADJUST,
                         .stock_adjust = {.sku = STR_LITERAL("A"), .delta = 9}};
    assert_int_equal(apply(w, c).result, RESULT_OK);
    c = (struct command){.kind = COMMAND_SALE_PUT,
                         .sale_put = {.id = STR_LITERAL("s"),
                                      .expected_version = COMMAND_VERSION_ANY,
                                      .currency = "EUR",
                                      .closes_ms = 2000,
                                      .payment_timeout_ms = 100,
                                      .orders_per_user_max = 9,
                                      .offers_count = 1,
                                      .offers = {{STR_LITERAL("A"), 5, 1, 0}}}};
    assert_int_equal(apply(w, c).result, RESULT_OK);
}

static void end(struct world *w)
{
    engine_destroy(w->engine);
    block_store_clear(&w->store);
}

static uint32_t place(struct world *w)
{
    struct command c = {.kind = COMMAND_ORDER_PLACE,
                        .order_place = {.sale = STR_LITERAL("s"),
                                        .user = STR_LITERAL("u"),
                                        .lines_count = 1,
                                        .lines = {{STR_LITERAL("A"), 1}}}};
    struct reply r = apply(w, c);
    assert_int_equal(r.result, RESULT_OK);
    return order_find(w->engine, r.order);
}

static uint32_t newest_event(const struct world *w)
{
    return (uint32_t)((engine_events_next(w->engine) - 1) % w->engine->root->events_max);
}

static void raise_format(struct world *w)
{
    assert_int_equal(
        apply(w, (struct command){.kind = COMMAND_FORMAT_RAISE, .format_raise = {2}}).result,
        RESULT_OK);
}

static void expect_sound(const struct world *w)
{
    char text[256];
    uint64_t violations = engine_check(w->engine, text, sizeof text);
    if (violations != 0) {
        fail_msg("%s", text);
    }
}

/* Goes on with what a checkpoint holds. */
static void restart(struct world *w, bool reverse)
{
    block_store_checkpoint(&w->store, w->engine);
    uint64_t digest = engine_digest(w->engine);
    engine_destroy(w->engine);
    w->engine = block_store_load(&w->store, w->index, digest, reverse);
    assert_true(engine_digest(w->engine) == digest);
}

static void test_fields_of_a_side_table(void **state)
{
    (void)state;
    struct world w;
    begin(&w);
    uint32_t first = place(&w), second = place(&w);
    uint64_t before = engine_digest(w.engine);
    raise_format(&w);
    assert_int_equal(order_payment_at(w.engine, first)->strike, 0);
    order_payment_edit(w.engine, second)->strike = 7;
    assert_true(engine_digest(w.engine) != before);
    expect_sound(&w);
    for (int i = 0; i < 2; i++) { /* in order, then the other way round */
        restart(&w, i == 1);
        assert_int_equal(order_payment_at(w.engine, first)->strike, 0);
        assert_int_equal(order_payment_at(w.engine, second)->strike, 7);
        expect_sound(&w);
    }
    end(&w);
}

/* The next order that gets the slot must find nothing there, and equal states equal digests. */
static void test_a_free_record_has_nothing_beside_it(void **state)
{
    (void)state;
    struct world with, without;
    for (int i = 0; i < 2; i++) {
        struct world *w = i == 0 ? &with : &without;
        begin(w);
        raise_format(w);
        uint32_t slot = place(w);
        if (w == &with) {
            order_payment_edit(w->engine, slot)->strike = 7;
            event_details_edit(w->engine, newest_event(w))->pay_by_ms = 8;
            restart(w, false);
        }
        w->time_ms = 5000; /* expired, and its sale is over */
        raise_format(w);   /* any command: time passes */
        uint64_t last = engine_events_next(w->engine) - 1;
        struct command c = {.kind = COMMAND_PERSIST_ACK, .persist_ack = {1, {{0, last}}}};
        assert_int_equal(apply(w, c).result, RESULT_OK);
        w->time_ms = 9000;
        raise_format(w);
        assert_int_equal(slab_live(w->engine, TABLE_ORDER), 0);
        assert_int_equal(order_payment_at(w->engine, slot)->strike, 0);
        expect_sound(w);
    }
    assert_true(engine_digest(with.engine) == engine_digest(without.engine));
    restart(&with, false);
    assert_int_equal(with.store.blocks[TABLE_ORDER_PAYMENT][0].size, 0); /* not in a checkpoint */
    end(&with);
    end(&without);
}

static void test_a_table_with_slots_of_its_own(void **state)
{
    (void)state;
    struct world w;
    begin(&w);
    raise_format(&w);
    uint32_t a = slab_take(w.engine, TABLE_PAYMENT_NOTE),
             b = slab_take(w.engine, TABLE_PAYMENT_NOTE);
    payment_note_edit(w.engine, a)->size = 1;
    payment_note_edit(w.engine, b)->size = 2;
    place(&w);
    event_payment_edit(w.engine, newest_event(&w))->note = b; /* Every note needs an owner. */
    slab_give(w.engine, TABLE_PAYMENT_NOTE, a);
    restart(&w, true);
    assert_int_equal(slab_live(w.engine, TABLE_PAYMENT_NOTE), 1);
    assert_int_equal(payment_note_at(w.engine, b)->size, 2);
    expect_sound(&w);
    assert_int_equal(slab_take(w.engine, TABLE_PAYMENT_NOTE), a);
    end(&w);
}

static void test_nothing_of_it_before_its_format(void **state)
{
    (void)state;
    struct world w;
    char text[256];
    begin(&w);
    uint32_t slot = place(&w);
    expect_sound(&w);
    assert_false(format_in_force(w.engine, 2));
    order_payment_edit(w.engine, slot)->strike = 7; /* a rule that forgot to ask */
    (void)engine_digest(w.engine);
    assert_int_equal(engine_check(w.engine, text, sizeof text), 1);
    assert_string_equal(text, "table 26 is in use, and format 2 is not in force");
    end(&w);
}

static void test_a_record_beside_a_free_one_is_found(void **state)
{
    (void)state;
    struct world w;
    char text[256];
    begin(&w);
    raise_format(&w);
    uint32_t slot = slab_take(w.engine, TABLE_LINES);
    slab_give(w.engine, TABLE_LINES, slot);
    expect_sound(&w);
    slot = slab_take(w.engine, TABLE_ORDER);
    slab_give(w.engine, TABLE_ORDER, slot);
    order_payment_edit(w.engine, slot)->strike = 7;
    assert_int_equal(engine_check(w.engine, text, sizeof text), 1);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_fields_of_a_side_table),
        cmocka_unit_test(test_a_free_record_has_nothing_beside_it),
        cmocka_unit_test(test_a_table_with_slots_of_its_own),
        cmocka_unit_test(test_nothing_of_it_before_its_format),
        cmocka_unit_test(test_a_record_beside_a_free_one_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
