/* Unit tests of token_claim: claims as identity providers write them, and when they are good enough. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "base/check.h"
#include "gateway/auth/token_claim.h"

#define NOW_MS 1766271600000 /* 2025-12-20T23:00:00Z */

static void test_reading(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        int64_t claim;
    } cases[] = {
        {"1766271600", NOW_MS},
        {"1766271600.25", NOW_MS + 250},
        {"1.7662716e9", NOW_MS},
        {"\"1766271600\"", NOW_MS},
        {"\"1766271600.5\"", NOW_MS + 500},
        {"1766271600123", NOW_MS + 123}, /* milliseconds */
        {"\"1766271600123\"", NOW_MS + 123},
        {"\"2025-12-20T23:00:00Z\"", NOW_MS},
        {"\"2025-12-21T00:00:00.5+01:00\"", NOW_MS + 500},
        {"true", TOKEN_CLAIM_TRUE},
        {"\"true\"", TOKEN_CLAIM_TRUE},
        {"false", TOKEN_CLAIM_ABSENT},
        {"\"false\"", TOKEN_CLAIM_ABSENT},
        {"null", TOKEN_CLAIM_ABSENT},
        {"0", TOKEN_CLAIM_ABSENT}, /* a column that was never set */
        {"\"0\"", TOKEN_CLAIM_ABSENT},
        {"\"\"", TOKEN_CLAIM_ABSENT},
        {"-1", TOKEN_CLAIM_UNREADABLE},
        {"1e300", TOKEN_CLAIM_UNREADABLE},
        {"1766271600123456", TOKEN_CLAIM_UNREADABLE}, /* microseconds */
        {"\"yes\"", TOKEN_CLAIM_UNREADABLE},
        {"\"2025-12-20\"", TOKEN_CLAIM_UNREADABLE},
        {"\"2025-12-20T23:00:00\"", TOKEN_CLAIM_UNREADABLE}, /* of which zone? */
        {"\"1766271600 \"", TOKEN_CLAIM_UNREADABLE},
        {"\"1.2.3\"", TOKEN_CLAIM_UNREADABLE},
        {"\"1e9\"", TOKEN_CLAIM_UNREADABLE},
        {"\"17662716001766271600176627160017\"", TOKEN_CLAIM_UNREADABLE},
        {"[1766271600]", TOKEN_CLAIM_UNREADABLE},
        {"{}", TOKEN_CLAIM_UNREADABLE},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        json_t *value = json_loads(cases[i].json, JSON_DECODE_ANY, NULL);
        assert_non_null(value);
        if (token_claim_read(value) != cases[i].claim) {
            fail_msg("%s is %lld", cases[i].json, (long long)token_claim_read(value));
        }
        json_decref(value);
    }
    assert_true(token_claim_read(NULL) == TOKEN_CLAIM_ABSENT);
}

static void test_checking(void **state)
{
    (void)state;
    const uint64_t age = 600000;
    const int64_t leeway = 5000;
    static const struct {
        int64_t claim;
        enum claim_fault timed, any; /* with an age, and without */
    } cases[] = {
        {NOW_MS, CLAIM_GOOD, CLAIM_GOOD},
        {NOW_MS - 600000, CLAIM_GOOD, CLAIM_GOOD},
        {NOW_MS - 600001, CLAIM_TOO_OLD, CLAIM_GOOD},
        {NOW_MS + 5000, CLAIM_GOOD, CLAIM_GOOD},
        {NOW_MS + 5001, CLAIM_IN_FUTURE, CLAIM_IN_FUTURE},
        {TOKEN_CLAIM_TRUE, CLAIM_WITHOUT_TIME, CLAIM_GOOD},
        {TOKEN_CLAIM_ABSENT, CLAIM_ABSENT, CLAIM_ABSENT},
        {TOKEN_CLAIM_UNREADABLE, CLAIM_UNREADABLE, CLAIM_UNREADABLE},
    };
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        assert_int_equal(token_claim_check(cases[i].claim, age, NOW_MS, leeway), cases[i].timed);
        assert_int_equal(token_claim_check(cases[i].claim, 0, NOW_MS, leeway), cases[i].any);
    }
}

/* A page asks its user in the last minutes before the sale, not before, and not twice. */
static void test_when_it_is_needed(void **state)
{
    (void)state;
    const uint64_t age = 600000;
    const int64_t opens = NOW_MS + 3600000, none = TOKEN_CLAIM_ABSENT;
    assert_false(token_claim_is_needed(none, age, NOW_MS, opens, 0));
    assert_false(token_claim_is_needed(none, age, opens - 300001, opens, 0));
    assert_true(token_claim_is_needed(none, age, opens - 300000, opens, 0));
    /* Passed then, it lasts for five minutes after the sale has opened. */
    assert_false(token_claim_is_needed(opens - 300000, age, opens - 299000, opens, 0));
    assert_false(token_claim_is_needed(opens - 300000, age, opens - 1, opens, 0));
    assert_false(token_claim_is_needed(opens - 300000, age, opens + 300000, opens + 300000, 0));
    assert_true(token_claim_is_needed(opens - 300000, age, opens + 300001, opens + 300001, 0));
    /* An older one is good now, and would end in the rush. */
    assert_true(token_claim_is_needed(opens - 400000, age, opens - 299000, opens, 0));
    assert_false(token_claim_is_needed(opens - 400000, age, opens, opens, 0));
    /* Without an age it can be had at any time. */
    assert_true(token_claim_is_needed(none, 0, NOW_MS, opens, 0));
    assert_false(token_claim_is_needed(TOKEN_CLAIM_TRUE, 0, NOW_MS, opens, 0));
}

static void test_details(void **state)
{
    (void)state;
    for (enum claim_fault f = CLAIM_ABSENT; f <= CLAIM_TOO_OLD; f++) {
        assert_non_null(strstr(claim_fault_detail(f), "`claim`"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reading),
        cmocka_unit_test(test_checking),
        cmocka_unit_test(test_when_it_is_needed),
        cmocka_unit_test(test_details),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
