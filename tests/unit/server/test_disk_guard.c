/* Decisions about a disk that is short of space or silent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/engine.h"
#include "server/group/group.h"
#include "server/health/disk_guard.h"
#include "tests/unit/engine/apply.h"

#define MIB (1ull << 20)

static void test_low_begins_below_the_limit_and_ends_above_it(void **state)
{
    (void)state;
    assert_false(disk_guard_judge(false, 1024 * MIB, 1024 * MIB));
    assert_true(disk_guard_judge(false, 1024 * MIB - 1, 1024 * MIB));
    /* What moves around the limit does not switch at each step. */
    assert_true(disk_guard_judge(true, 1024 * MIB, 1024 * MIB));
    assert_true(disk_guard_judge(true, 1280 * MIB - 1, 1024 * MIB));
    assert_false(disk_guard_judge(true, 1280 * MIB, 1024 * MIB));
}

static void test_no_limit_is_no_guard(void **state)
{
    (void)state;
    assert_false(disk_guard_judge(false, 0, 0));
    assert_false(disk_guard_judge(true, 0, 0));
}

/* Every kind of command is one or the other; new ones must be thought about here. */
static void test_what_grows_the_state_is_refused(void **state)
{
    (void)state;
    static const enum command_kind refused[] = {
        COMMAND_SKU_PUT,           COMMAND_STOCK_ADJUST,    COMMAND_SALE_PUT,
        COMMAND_ELIGIBILITY_GRANT, COMMAND_ORDER_PLACE,     COMMAND_LEASE_ACQUIRE,
        COMMAND_DENY_PUT,          COMMAND_STOCK_COUNT,     COMMAND_ORDER_REPLACE,
        COMMAND_ORDER_REFERENCE,   COMMAND_STOCK_WRITE_OFF, COMMAND_LINE_ENTER,
        COMMAND_ORDER_DESCRIBE,    COMMAND_PAGE_SET,        COMMAND_ORDER_EXCHANGE};
    size_t count = 0;
    for (int kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        count += command_kind_is((enum command_kind)kind, KIND_GROWS) ? 1 : 0;
    }
    assert_int_equal(count, sizeof refused / sizeof refused[0]);
    for (size_t i = 0; i < count; i++) {
        assert_true(command_kind_is(refused[i], KIND_GROWS));
    }
    assert_false(command_kind_is(COMMAND_ORDER_CANCEL, KIND_GROWS));
    assert_false(command_kind_is(COMMAND_PAYMENT_APPLY, KIND_GROWS));
    assert_false(command_kind_is(COMMAND_PAYMENT_REPORT, KIND_GROWS));
    assert_false(command_kind_is(COMMAND_PAYMENT_PROGRESS, KIND_GROWS));
    assert_false(command_kind_is(COMMAND_PERSIST_ACK, KIND_GROWS));
}

/* "Nothing happened" would be wrong: who believes it books the delivery again, with another key. */
static void test_what_was_answered_is_taken_again(void **state)
{
    (void)state;
    struct group group = {.engine = engine_create(), .loop = uv_default_loop()};
    struct command c = {.kind = COMMAND_INIT};
    c.init.shards = 1;
    c.init.limits = (struct command_limits){8, 8, 8, 8, 8, 8, 8, 64, 8, 1000};
    assert_int_equal(apply_command(group.engine, 1, 1000, &c).result, RESULT_OK);
    c = (struct command){.kind = COMMAND_SKU_PUT};
    c.sku_put.sku = STR_LITERAL("A");
    assert_int_equal(apply_command(group.engine, 2, 1000, &c).result, RESULT_OK);
    c = (struct command){
        .kind = COMMAND_STOCK_ADJUST, .scope = STR_LITERAL("k:a"), .key = STR_LITERAL("parcel")};
    c.stock_adjust.sku = STR_LITERAL("A");
    c.stock_adjust.delta = 100;
    struct disk_guard *guard = disk_guard_create(&group, "/", 1ull << 60, 10000); /* is low */
    assert_false(disk_guard_admits(guard, &c));
    assert_int_equal(apply_command(group.engine, 3, 1000, &c).result, RESULT_OK);
    assert_true(disk_guard_admits(guard, &c));
    c.key = STR_LITERAL("another");
    assert_false(disk_guard_admits(guard, &c));
    c.key = STR_LITERAL("");
    assert_false(disk_guard_admits(guard, &c));
    assert_true(disk_guard_close(guard));
    engine_destroy(group.engine);
}

static void test_leader_leaves_well_before_the_deadline(void **state)
{
    (void)state;
    assert_int_equal(disk_guard_slow_ms(10000), 2000);
    assert_int_equal(disk_guard_slow_ms(3600000), 2000);
    assert_int_equal(disk_guard_slow_ms(2500), 500);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_low_begins_below_the_limit_and_ends_above_it),
        cmocka_unit_test(test_no_limit_is_no_guard),
        cmocka_unit_test(test_what_grows_the_state_is_refused),
        cmocka_unit_test(test_what_was_answered_is_taken_again),
        cmocka_unit_test(test_leader_leaves_well_before_the_deadline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
