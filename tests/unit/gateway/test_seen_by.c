/* What a user has just been told is kept for a while, for this user alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gateway/api/sales/seen_by.h"

#define NOON_MS 43200000u

static const struct str alice = {"alice", 5}, bob = {"bob", 3};

static void test_the_newest_index_is_kept_for_a_while(void **state)
{
    static struct seen_by s;
    (void)state;
    assert_int_equal(seen_by_index(&s, alice, NOON_MS), 0);
    seen_by_note(&s, alice, 1000000007, NOON_MS);
    seen_by_note(&s, alice, 1000000003, NOON_MS + 1); /* an answer that was overtaken */
    assert_int_equal(seen_by_index(&s, alice, NOON_MS + SEEN_BY_AGE_MS), 1000000007);
    assert_int_equal(seen_by_index(&s, bob, NOON_MS), 0);
    assert_int_equal(seen_by_index(&s, alice, NOON_MS + 2 * SEEN_BY_AGE_MS), 0);
}

/* As after a restore: the log begins again. */
static void test_an_old_index_makes_way_for_a_lower_one(void **state)
{
    static struct seen_by s;
    (void)state;
    uint64_t later_ms = NOON_MS + 2 * SEEN_BY_AGE_MS;
    seen_by_note(&s, alice, 500, NOON_MS);
    seen_by_note(&s, alice, 20, later_ms);
    assert_int_equal(seen_by_index(&s, alice, later_ms), 20);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_newest_index_is_kept_for_a_while),
        cmocka_unit_test(test_an_old_index_makes_way_for_a_lower_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
