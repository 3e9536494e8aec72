/* Each name gets its burst and then its rate, whatever it and other names have tried before. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/name_limit.h"

static unsigned take_many(struct name_limit *limit, const char *name, uint64_t now_ms)
{
    unsigned taken = 0;
    for (int i = 0; i < 100; i++) {
        taken += name_limit_take(limit, name, 20, 500, now_ms) ? 1 : 0;
    }
    return taken;
}

static void test_a_flood_keeps_its_rate(void **state)
{
    static struct name_limit limit;
    unsigned taken = 0;
    (void)state;
    assert_int_equal(take_many(&limit, "viewer/vera", 1000), 20);
    for (uint64_t ms = 1300; ms <= 31000; ms += 300) {
        taken += take_many(&limit, "viewer/vera", ms);
    }
    assert_int_equal(taken, 60);
    assert_int_equal(take_many(&limit, "warehouse/tom", 31000), 20);
    assert_int_equal(take_many(&limit, "", 31000), 20);
    assert_int_equal(take_many(&limit, "viewer/vera", 1000000), 20);
}

static void test_slots_are_reused(void **state)
{
    static struct name_limit limit;
    char name[16];
    (void)state;
    for (int i = 0; i < NAME_LIMIT_SLOTS; i++) {
        snprintf(name, sizeof name, "name-%d", i);
        assert_true(name_limit_take(&limit, name, 20, 500, 1000));
    }
    assert_int_equal(take_many(&limit, "late", 1499), 0);
    assert_int_equal(take_many(&limit, "late", 1500), 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_flood_keeps_its_rate),
        cmocka_unit_test(test_slots_are_reused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
