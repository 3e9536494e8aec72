/* The people of a rush come when they are due, and what they witness convicts only who is guilty. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "tools/bench/crowd/people.h"
#include "tools/bench/rush/witness.h"

#define ALLOWED WITNESS_ALLOWED_MS
#define END_MS  10000

static void test_due(void **state)
{
    (void)state;
    struct people p;
    people_init(&p, 5, 100);
    people_plan(&p, 0, 30);
    people_plan(&p, 1, 10);
    people_plan(&p, 2, 10);
    people_plan(&p, 3, 5000); /* beyond the span: at its end */
    p.list[2].urgent = true;
    people_advance(&p, 10); /* that millisecond is not over */
    assert_int_equal(people_take(&p), NOBODY);
    people_advance(&p, 20);
    people_plan(&p, 4, 5); /* overdue: as soon as possible */
    assert_int_equal(people_take(&p), 2);
    assert_int_equal(people_take(&p), 1);
    assert_int_equal(people_take(&p), NOBODY);
    people_advance(&p, 100);
    assert_int_equal(people_take(&p), 4);
    assert_int_equal(people_take(&p), 0);
    assert_int_equal(people_take(&p), NOBODY);
    people_advance(&p, 101);
    assert_int_equal(people_take(&p), 3);
    people_advance(&p, 2000); /* nobody comes again in a later round of the ring */
    assert_int_equal(people_take(&p), NOBODY);
    people_plan(&p, 1, 2050);
    people_advance(&p, 2050);
    assert_int_equal(people_take(&p), NOBODY);
    people_advance(&p, 2051);
    assert_int_equal(people_take(&p), 1);
    people_close(&p);
}

static void test_cancel(void **state)
{
    (void)state;
    struct people p;
    people_init(&p, 3, 100);
    for (uint32_t i = 0; i < 3; i++) {
        people_plan(&p, i, 10);
    }
    assert_false(people_cancel(&p, 1, 11));
    assert_true(people_cancel(&p, 1, 10));
    people_advance(&p, 20);
    assert_false(people_cancel(&p, 0, 10)); /* already in the queue */
    assert_int_equal(people_take(&p), 2);
    assert_int_equal(people_take(&p), 0);
    assert_int_equal(people_take(&p), NOBODY);
    assert_int_equal(sizeof(struct person), 20); /* the README states this size */
    people_close(&p);
}

/* An order, and somebody who is refused. */
struct witness_case {
    uint64_t stock;
    uint32_t sent_ms, answered_ms, may_return_ms, returned_ms; /* 0: not at all */
    uint32_t refused_sent_ms, refused_ms;
    uint64_t wrong, oversold;
};

static const struct witness_case witness_cases[] = {
    {1, 0, 0, 0, 0, 100, 110, 1, 0},                             /* nobody has ordered */
    {0, 0, 0, 0, 0, 100, 110, 0, 0},                             /* there was nothing */
    {1, 5000, 5010, 0, 0, 5020, 5030, 0, 0},                     /* somebody was faster */
    {1, 5000, 5010, 0, 0, 4990, 5000, 0, 0},                     /* perhaps faster */
    {1, 5000, 5010, 0, 0, 4980, 4999, 1, 0},                     /* certainly not */
    {2, 5000, 5010, 0, 0, 5020, 5030, 1, 0},                     /* there was another one */
    {1, 100, 110, 200, 210, 211 + ALLOWED, 220 + ALLOWED, 1, 0}, /* it was back for long */
    {1, 100, 110, 200, 210, 210 + ALLOWED, 220 + ALLOWED, 0, 0}, /* the copy may have been older */
    {1, 100, 110, 200, WITNESS_NEVER, 9000, 9010, 0, 0},         /* it may not have come back */
    {1, 100, WITNESS_NEVER, 0, 0, 9000, 9010, 0, 0},             /* nobody knows who has it */
    {0, 100, 110, 0, 0, 100, 110, 0, 1},                         /* it did not exist */
    {0, 100, 110, 110, 120, 100, 110, 0, 0}, /* it may have been back before the answer */
};

static void test_witness(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(witness_cases); i++) {
        const struct witness_case *c = &witness_cases[i];
        struct witness w;
        witness_init(&w, END_MS);
        if (c->sent_ms != 0) {
            witness_granted(&w, c->sent_ms, c->answered_ms);
        }
        if (c->may_return_ms != 0) {
            witness_returned(&w, c->may_return_ms, c->returned_ms);
        }
        witness_refused(&w, c->refused_sent_ms, c->refused_ms);
        uint64_t wrong = witness_count_wrong(&w, c->stock);
        uint64_t oversold = witness_count_oversold(&w, c->stock);
        if (wrong != c->wrong || oversold != c->oversold) {
            fail_msg("case %zu: %d wrong, %d oversold", i, (int)wrong, (int)oversold);
        }
        witness_close(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_due),
        cmocka_unit_test(test_cancel),
        cmocka_unit_test(test_witness),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
