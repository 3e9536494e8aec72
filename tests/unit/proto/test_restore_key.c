/* Which keys and event IDs mark a repeated command, and how the recovery fields of format 9 are encoded. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/check.h"
#include "proto/recovery/restore_key.h"
#include "tests/unit/proto/command_samples.h"

static struct command keyed(enum command_kind kind, const char *scope, const char *key)
{
    struct command c = command_sample(kind);
    c.scope = str_from(scope);
    c.key = str_from(key);
    return c;
}

static void test_only_published_keys_mark_a_command(void **state)
{
    static const struct {
        const char *scope, *key;
        enum command_kind kind;
        bool marks;
    } cases[] = {
        {"k:ctl", "restore-12-hold-0123456789abcdef", COMMAND_STOCK_ADJUST, true},
        {"k:ctl", "restore-12-retake-1-0123456789abcdef.2", COMMAND_STOCK_ADJUST, true},
        {"k:ctl", "restore-12-record-0123456789abcdef", COMMAND_STOCK_COUNT, true},
        {"k:ctl", "restore-fix", COMMAND_ORDER_EXCHANGE, true},
        {"k:ctl", "restore-fix", COMMAND_ORDER_SHIP, true},
        {"k:erp", "restore-fix", COMMAND_ORDER_SHIP, false},
        {"k:ctl", "restore-fix", COMMAND_STOCK_ADJUST, false},
        {"k:ctl", "restore-fix", COMMAND_STOCK_COUNT, false},
        {"k:ctl", "restore-2027-01-04", COMMAND_STOCK_ADJUST, false},
        {"k:ctl", "restore-12-0123456789abcdef", COMMAND_STOCK_ADJUST, false},
        {"k:ctl", "restore--hold-0123456789abcdef", COMMAND_STOCK_ADJUST, false},
        {"k:ctl", "restore-12-hold-0123456789abcdef0", COMMAND_STOCK_ADJUST, false},
        {"k:ctl", "restore-12-hold-0123456789abcdeg", COMMAND_STOCK_ADJUST, false},
        {"k:erp", "restore-12-hold-0123456789abcdef", COMMAND_STOCK_ADJUST, false},
        {"k:erp", "restore-fix", COMMAND_ORDER_EXCHANGE, false},
        {"k:ctl", "restore-", COMMAND_ORDER_EXCHANGE, false},
        {"k:ctl", "restore-12-refund-0123456789abcdef", COMMAND_ORDER_REFUND, true},
        {"k:ctl", "restore-fix", COMMAND_ORDER_REFUND, false},
        {"k:ctl", "restore-12-cancel-0123456789abcdef", COMMAND_ORDER_CANCEL, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        const struct command c = keyed(cases[i].kind, cases[i].scope, cases[i].key);
        if (restore_key_marks(&c) != cases[i].marks) {
            fail_msg("%s in %s", cases[i].key, cases[i].scope);
        }
    }
}

/* The lists of older formats have not booked their refunds in advance, even if they are applied after a raise. */
static void test_only_booked_steps_are_booked(void **state)
{
    static const struct {
        const char *scope, *key;
        enum command_kind kind;
        bool is_booked;
    } cases[] = {
        {"k:ctl", "restore-12-booked-refund-7-0123456789abcdef", COMMAND_ORDER_REFUND, true},
        {"k:ctl", "restore-12-booked-exchange-0123456789abcdef.2", COMMAND_ORDER_EXCHANGE, true},
        {"k:ctl", "restore-12-booked-report-7-0123456789abcdef", COMMAND_PAYMENT_REFUNDED, true},
        {"k:ctl", "restore-12-refund-7-0123456789abcdef", COMMAND_ORDER_REFUND, false},
        {"k:ctl", "restore-12-exchange-0123456789abcdef", COMMAND_ORDER_EXCHANGE, false},
        {"k:ctl", "restore-booked-fix", COMMAND_ORDER_EXCHANGE, false},
        {"k:erp", "restore-12-booked-refund-7-0123456789abcdef", COMMAND_ORDER_REFUND, false},
        {"k:ctl", "restore-12-booked-hold-0123456789abcdef", COMMAND_STOCK_ADJUST, false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        const struct command c = keyed(cases[i].kind, cases[i].scope, cases[i].key);
        if (restore_key_is_booked(&c) != cases[i].is_booked) {
            fail_msg("%s in %s", cases[i].key, cases[i].scope);
        }
    }
}

/* Saved lists contain these keys, and an interrupted run finds its steps by them. */
static void test_written_forms_never_change(void **state)
{
    (void)state;
    char key[KEY_SIZE_MAX + 1];
    restore_key_write(key, 41, "hold-missing", "A");
    assert_string_equal(key, "restore-41-hold-missing-f96658555f24a760");
    struct command c = keyed(COMMAND_STOCK_ADJUST, "k:ctl", key);
    assert_true(restore_key_marks(&c));

    c = command_sample(COMMAND_PAYMENT_REPORT);
    c.payment.event = STR_LITERAL("restore-replayed");
    assert_true(restore_key_marks(&c));
    c.payment.event = STR_LITERAL("restore-other");
    assert_false(restore_key_marks(&c));
    assert_true(restore_key_has_prefix(&c));
}

static void test_fields_leave_the_body_unchanged(void **state)
{
    (void)state;
    for (int has_author = 0; has_author <= 1; has_author++) {
        uint8_t plain[COMMAND_SIZE_MAX], marked[COMMAND_SIZE_MAX];
        struct command c = command_sample(COMMAND_STOCK_ADJUST), before, after;
        c.author.from = str_from(has_author ? "192.0.2.7" : "");
        c.if_version = 3;
        assert_int_equal(command_decode(&before, plain, command_encode(&c, plain, sizeof plain)),
                         0);
        c.is_repeated = true;
        c.withheld_change = -STOCK_MAX;
        assert_int_equal(command_decode(&after, marked, command_encode(&c, marked, sizeof marked)),
                         0);

        assert_false(command_has_recovery_fields(&before));
        assert_true(after.is_repeated);
        assert_int_equal(after.withheld_change, -STOCK_MAX);
        assert_int_equal(after.if_version, 3);
        assert_int_equal(author_is_known(&after.author), has_author);
        assert_int_equal(command_format(&after), 9);
        assert_int_equal(after.body_size, before.body_size);
        assert_memory_equal(after.body, before.body, before.body_size);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_published_keys_mark_a_command),
        cmocka_unit_test(test_only_booked_steps_are_booked),
        cmocka_unit_test(test_written_forms_never_change),
        cmocka_unit_test(test_fields_leave_the_body_unchanged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
