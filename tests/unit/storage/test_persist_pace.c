/* persister_pace: steady streams of events, millisecond by millisecond. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/postgres/writer/persister_pace.h"

struct seen {
    uint64_t windows, events_max, wait_max_ms;
};

static struct pace pace;
static uint64_t now_ms, oldest_ms;
static size_t waiting;

static void begin(uint32_t shards, uint32_t held)
{
    pace_init(&pace, shards, held);
    now_ms = 1000;
    waiting = 0;
}

static struct seen run(uint64_t per_second, uint64_t duration_ms, bool hurry)
{
    struct seen seen = {0};
    for (uint64_t end_ms = now_ms + duration_ms; now_ms < end_ms; now_ms++) {
        oldest_ms = waiting == 0 ? now_ms : oldest_ms;
        waiting += (now_ms + 1) * per_second / 1000 - now_ms * per_second / 1000;
        if (waiting > 0 && now_ms >= pace_due_ms(&pace, waiting, hurry)) {
            uint64_t wait_ms = now_ms - oldest_ms;
            seen.windows++;
            seen.events_max = waiting > seen.events_max ? waiting : seen.events_max;
            seen.wait_max_ms = wait_ms > seen.wait_max_ms ? wait_ms : seen.wait_max_ms;
            pace_note_window(&pace, waiting, now_ms);
            waiting = 0;
        }
    }
    return seen;
}

static void test_a_trickle_is_written_at_once(void **unused)
{
    (void)unused;
    begin(64, 64);
    struct seen seen = run(50, 2000, false);
    assert_int_equal(seen.windows, 100);
    assert_int_equal(seen.wait_max_ms, 0);
    seen = run(400, 2000, false);
    assert_in_range(seen.wait_max_ms, 1, 10);
    assert_in_range(seen.windows, 190, 200);
}

static void test_a_rush_is_gathered_within_limits(void **unused)
{
    (void)unused;
    begin(64, 64);
    assert_in_range(run(2000, 1000, false).wait_max_ms, 240, 250);
    assert_int_equal(run(2000, 2000, false).windows, 8);
    struct seen seen = run(30000, 2000, false);
    assert_in_range(seen.events_max, 2048, 2048 + 30);
    assert_in_range(seen.windows, 28, 30);
}

static void test_the_delay_is_short_again_after_a_rush(void **unused)
{
    (void)unused;
    begin(64, 64);
    run(5000, 2000, false);
    assert_in_range(run(50, 1000, false).wait_max_ms, 0, 250);
    assert_int_equal(run(50, 1000, false).wait_max_ms, 0);
}

static void test_hurry(void **unused)
{
    (void)unused;
    begin(64, 64);
    run(5000, 2000, false);
    run(5000, 1, true);
    assert_int_equal(waiting, 0);
    assert_int_equal(run(5000, 1000, true).windows, 100);
}

static void test_servers_share_the_limit(void **unused)
{
    (void)unused;
    begin(64, 16);
    assert_in_range(run(10000, 2000, false).events_max, 512, 512 + 10);
}

static void test_many_shards_are_written_less_often(void **unused)
{
    (void)unused;
    begin(1024, 1024);
    assert_int_equal(run(100000, 1280, false).windows, 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_trickle_is_written_at_once),
        cmocka_unit_test(test_a_rush_is_gathered_within_limits),
        cmocka_unit_test(test_the_delay_is_short_again_after_a_rush),
        cmocka_unit_test(test_hurry),
        cmocka_unit_test(test_servers_share_the_limit),
        cmocka_unit_test(test_many_shards_are_written_less_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
