/* What the cluster's limits can go up to, by what each member has room for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/command/capacity.h"
#include "server/health/limits_raise.h"

static const struct command_limits in_force = {10, 10, 1000, 2000, 3000, 4000, 10, 500, 8, 7};

static void expect_users(const struct command_limits *rooms, size_t count, uint32_t users)
{
    struct command_limits out;
    assert_int_equal(limits_raise_plan(&in_force, rooms, count, &out), users > in_force.users_max);
    assert_int_equal(out.users_max, users);
    assert_int_equal(out.events_max, in_force.events_max);
    assert_int_equal(out.idempotency_retention_ms, in_force.idempotency_retention_ms);
}

/* The least that anybody has. */
static void test_rolling_restart(void **state)
{
    (void)state;
    struct command_limits rooms[] = {in_force, in_force, in_force};
    expect_users(rooms, 3, 1000);
    rooms[0].users_max = 9000;
    expect_users(rooms, 3, 1000);
    rooms[1].users_max = 8000;
    expect_users(rooms, 3, 1000);
    rooms[2].users_max = 7000;
    expect_users(rooms, 3, 7000);
}

/* Down, or of a program that does not tell. */
static void test_a_member_that_does_not_report(void **state)
{
    (void)state;
    struct command_limits rooms[] = {in_force, {0}, in_force};
    rooms[0].users_max = rooms[2].users_max = 9000;
    expect_users(rooms, 3, 1000);
}

static void test_each_limit_on_its_own(void **state)
{
    (void)state;
    struct command_limits rooms[] = {in_force, in_force}, out;
    rooms[0].users_max = rooms[1].users_max = 1001;
    rooms[0].skus_max = 11;
    rooms[1].orders_max = 3001;
    rooms[0].leases_max = rooms[1].leases_max = 5; /* never lower */
    assert_true(limits_raise_plan(&in_force, rooms, 2, &out));
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_EVENTS; i++) {
        assert_int_equal(command_limits_get(&out, i),
                         i == LIMIT_USERS ? 1001 : command_limits_get(&in_force, i));
    }
}

static void test_events_max(void **state)
{
    (void)state;
    struct command_limits room = in_force, out;
    room.events_max = 9000;
    assert_true(limits_raise_plan(&in_force, &room, 1, &out));
    assert_int_equal(out.events_max, 9000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_rolling_restart),
        cmocka_unit_test(test_a_member_that_does_not_report),
        cmocka_unit_test(test_each_limit_on_its_own),
        cmocka_unit_test(test_events_max),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
