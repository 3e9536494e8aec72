/* Unit tests of the relay's times: ladder, rest, silence, and what HTTP's statuses mean. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "relay/ladder.h"

static void test_ladder(void **state)
{
    static const struct {
        uint32_t attempts;
        uint64_t retry_after_ms, pause_ms;
    } cases[] = {
        {1, 0, 5000},           {2, 0, 300000},
        {3, 0, LADDER_END},     {4, 0, LADDER_END},
        {1, 4000, 5000}, /* never sooner than the ladder says */
        {1, 60000, 60000},      {1, 10 * RETRY_AFTER_MAX_MS, RETRY_AFTER_MAX_MS},
        {3, 60000, LADDER_END},
    };
    const struct ladder l = {.pauses_ms = {5000, 300000}, .count = 2}, none = {.count = 0};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(ladder_pause_ms(&l, cases[i].attempts, cases[i].retry_after_ms),
                         cases[i].pause_ms);
    }
    assert_int_equal(ladder_pause_ms(&none, 1, 0), LADDER_END);
}

static void test_rest(void **state)
{
    (void)state;
    struct rest r = {0};
    uint64_t now = 1000000;
    assert_int_equal(rest_left_ms(&r, now), 0);
    for (uint64_t pause = 1000; pause < 200000; pause *= 2) {
        uint64_t expected = pause < REST_MAX_MS ? pause : REST_MAX_MS;
        rest_begin(&r, now, 0);
        rest_begin(&r, now + 1, 0); /* the same outage */
        rest_begin(&r, now + expected - 1, 0);
        assert_int_equal(rest_left_ms(&r, now), expected);
        now += expected;
        assert_int_equal(rest_left_ms(&r, now), 0);
    }
    rest_end(&r);
    rest_begin(&r, now, 0);
    assert_int_equal(rest_left_ms(&r, now), REST_MIN_MS);
    assert_true(r.away);

    /* What the receiver asks for counts instead, and the longest of what it asks for. */
    r = (struct rest){0};
    rest_begin(&r, now, 30000);
    rest_begin(&r, now + 1, 2000);
    assert_int_equal(rest_left_ms(&r, now), 30000);
    rest_begin(&r, now, UINT64_MAX);
    assert_int_equal(rest_left_ms(&r, now), RETRY_AFTER_MAX_MS);
}

static void test_silence(void **state)
{
    (void)state;
    struct silence nobody = {0}, alone = {0}, last = {0};
    for (int i = 0; i < 100; i++) { /* the sink is down: not the event's fault, however often */
        assert_false(silence_is_refusal(&nobody, 500));
    }
    assert_false(silence_is_refusal(&nobody, 501));
    assert_true(silence_is_refusal(&nobody, 502)); /* others are answered each time: it is */
    assert_false(silence_is_refusal(&alone, 10));
    assert_false(silence_is_refusal(&alone, 11));
    assert_true(silence_is_refusal(&alone, 12));
    assert_false(silence_is_refusal(&last, 10)); /* others were under way when the sink went down */
    for (int i = 0; i < 100; i++) {
        assert_false(silence_is_refusal(&last, 20));
    }
}

static void test_status(void **state)
{
    (void)state;
    for (unsigned status = 100; status < 600; status++) {
        enum outcome expected = status / 100 == 2 ? OUTCOME_DELIVERED : OUTCOME_REFUSED;
        if (status == 429 || (status >= 502 && status <= 504)) {
            expected = OUTCOME_AWAY;
        }
        assert_int_equal(outcome_of_status(status), status == 410 ? OUTCOME_GONE : expected);
    }
}

static void test_repeated_failures_do_not_delay_untried_events(void **state)
{
    (void)state;
    struct backoff b = {.all = {.away = false}};
    uint64_t now_ms = 1000;
    backoff_fail(&b, now_ms, 0, true);
    assert_int_equal(rest_left_ms(&b.all, now_ms), REST_MIN_MS);
    for (int i = 0; i < 10; i++) {
        now_ms += rest_left_ms(&b.tried, now_ms);
        backoff_fail(&b, now_ms, 0, false);
        assert_int_equal(rest_left_ms(&b.all, now_ms), 0);
    }
    assert_int_equal(rest_left_ms(&b.tried, now_ms), REST_MAX_MS);
    backoff_fail(&b, now_ms, 0, true);
    assert_int_equal(rest_left_ms(&b.all, now_ms), 2 * REST_MIN_MS);

    /* A success ends the long pause, but not one that the sink has asked for. */
    backoff_fail(&b, now_ms, 5000, true);
    backoff_end(&b);
    assert_false(b.tried.away);
    assert_int_equal(rest_left_ms(&b.tried, now_ms), 0);
    assert_int_equal(rest_left_ms(&b.all, now_ms), 5000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_repeated_failures_do_not_delay_untried_events),
        cmocka_unit_test(test_ladder),
        cmocka_unit_test(test_rest),
        cmocka_unit_test(test_silence),
        cmocka_unit_test(test_status),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
