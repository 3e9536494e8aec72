/* When a node counts as short of CPU time, its disk as slow, and a leader as cut off from PostgreSQL. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "server/health/postgres_reach.h"
#include "server/health/slowness.h"

static struct slowness slowness;
static struct slowness_sample sample;

static int begin(void **state)
{
    (void)state;
    slowness = (struct slowness){.paused_ms = 0};
    sample = (struct slowness_sample){.now_ms = 5000};
    slowness_add(&slowness, &sample);
    return 0;
}

/* In each tick, the thread runs for cpu_ms and one write finishes. */
static void run(uint64_t seconds, uint64_t tick_ms, uint64_t cpu_ms, uint64_t write_ms)
{
    for (uint64_t ms = 0; ms < seconds * 1000; ms += tick_ms) {
        sample.now_ms += tick_ms;
        sample.cpu_ms += cpu_ms;
        sample.writes++;
        sample.writes_ms += write_ms;
        slowness_add(&slowness, &sample);
    }
}

static void test_idle_busy_or_frozen_once_is_not_starved(void **state)
{
    (void)state;
    run(60, 10, 0, 1);
    assert_true(slowness_has_spare_cpu(&slowness));
    run(60, 200, 190, 1);
    assert_true(slowness_has_spare_cpu(&slowness));
    run(3600, 3600000, 0, 1);
    assert_false(slowness.starved.holds);
    run(1, 10, 1, 1);
    assert_true(slowness_has_spare_cpu(&slowness));
}

static void test_a_quota_is_noticed_and_remembered(void **state)
{
    (void)state;
    run(SLOWNESS_POINTS - 1, 100, 10, 90);
    assert_false(slowness.starved.holds || slowness_has_spare_cpu(&slowness));
    run(1, 100, 10, 90);
    assert_true(slowness.starved.holds);
    assert_false(slowness.slow_disk.holds);
    run(SLOWNESS_POINTS, 10, 1, 1);
    assert_false(slowness.starved.holds || slowness_has_spare_cpu(&slowness));
    run(SLOWNESS_MEMORY_MS / 1000, 10, 1, 1);
    assert_true(slowness_has_spare_cpu(&slowness));
}

static void test_a_slow_disk(void **state)
{
    (void)state;
    run(60, 10, 1, SLOWNESS_WRITE_MS - 1);
    assert_false(slowness.slow_disk.holds);
    run(SLOWNESS_POINTS, 10, 1, 200);
    assert_true(slowness.slow_disk.holds);
    assert_int_equal(slowness.write_ms, 200);
    run(SLOWNESS_POINTS, 10, 1, 1);
    assert_false(slowness.slow_disk.holds);
}

static void test_cut_off_only_while_a_peer_could_write(void **state)
{
    (void)state;
    struct postgres_reach r = {.stalled = 1,
                               .has_result = true,
                               .result = {.unreachable = 1},
                               .cut_off = {.first_ended_ms = 10000, .last_begun_ms = 51000}};
    assert_true(postgres_reach_is_cut_off(&r, 10000, 60000));
    /* An outage for all has just ended, and the leader's probe is still waiting for its timeout. */
    assert_false(postgres_reach_is_cut_off(&r, 4000, 60000));
    /* One has just begun, and the peer has not noticed yet. */
    r.cut_off.first_ended_ms = 59000;
    assert_false(postgres_reach_is_cut_off(&r, 10000, 60000));
    /* The persister that has stalled writes to another server. */
    r.cut_off.first_ended_ms = 10000;
    r.stalled = 2;
    assert_false(postgres_reach_is_cut_off(&r, 10000, 60000));
}

static bool offers_to_lead(struct postgres_reach *r, uint64_t now_ms)
{
    r->writable = (struct probe_streak){.first_ended_ms = now_ms - 5000, .last_begun_ms = now_ms};
    return postgres_reach_writable_ms(r, now_ms) > 0;
}

static void test_a_node_that_fails_as_soon_as_it_leads_is_passed_over(void **state)
{
    (void)state;
    struct postgres_reach r = {.followed_ms = 10000};
    postgres_reach_resign(&r, 100000);
    assert_true(offers_to_lead(&r, 110000));
    r.followed_ms = 110000;
    postgres_reach_resign(&r, 120000);
    assert_false(offers_to_lead(&r, 130000));
    assert_true(offers_to_lead(&r, 120000 + POSTGRES_REACH_MEMORY_MS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_idle_busy_or_frozen_once_is_not_starved, begin),
        cmocka_unit_test_setup(test_a_quota_is_noticed_and_remembered, begin),
        cmocka_unit_test_setup(test_a_slow_disk, begin),
        cmocka_unit_test(test_cut_off_only_while_a_peer_could_write),
        cmocka_unit_test(test_a_node_that_fails_as_soon_as_it_leads_is_passed_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
