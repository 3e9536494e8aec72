/* What is read of a payment event's body, and what is said of the rest. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/check.h"
#include "gateway/api/request/json_payment.h"
#include "proto/record/currency.h"

#define ORDER "\"order_id\":\"00000G0008041\""
#define MONEY "\"amount\":250,\"currency\":\"EUR\""
#define PAID  "\"type\":\"payment.succeeded\","

static const struct {
    const char *body;
    bool succeeded, has_order;
    const char *id;
    int64_t amount;
    const char *currency;
    int64_t paid_ms;
    uint16_t faults;
    const char *unreadable;
} cases[] = {
    {"{" PAID ORDER "," MONEY "}", true, true, "", 250, "EUR", 0, 0, ""},
    {"{" PAID ORDER ",\"amount\":0,\"currency\":\"jPy\"}", true, true, "", 0, "JPY", 0, 0, ""},
    {"{" PAID "\"timestamp\":\"x\",\"data\":{\"payment_id\":\"pi_1\"," ORDER "," MONEY
     ",\"paid_at\":\"2026-11-22T17:00:00.5+01:00\",\"more\":{}}}",
     true, true, "pi_1", 250, "EUR", 1795363200500, 0, ""},
    /* "data" beside the fields is something else of the platform's */
    {"{" PAID ORDER "," MONEY ",\"data\":{\"amount\":1}}", true, true, "", 250, "EUR", 0, 0, ""},
    {"{" PAID "\"payment_id\":4711," ORDER "," MONEY "}", true, true, "4711", 250, "EUR", 0, 0, ""},
    /* Platforms choose their ids, and one payment stays one payment. */
    {"{" PAID "\"payment_id\":\"..\"," ORDER "," MONEY "}", true, true, "~2E~2E", 250, "EUR", 0, 0,
     ""},
    {"{" PAID "\"payment_id\":\"ch/81=\"," ORDER "," MONEY "}", true, true, "ch~2F81~3D", 250,
     "EUR", 0, 0, ""},
    {"{" PAID "\"payment_id\":\"\\u00e4 1\"," ORDER "," MONEY "}", true, true, "~C3~A4~201", 250,
     "EUR", 0, 0, ""},
    {"{" PAID "\"payment_id\":1.5," ORDER "," MONEY "}", true, true, "", 250, "EUR", 0,
     PAYMENT_ID_UNREADABLE, "payment_id 1.5"},
    {"{" PAID "\"payment_id\":\"\"," ORDER "," MONEY "}", true, true, "", 250, "EUR", 0,
     PAYMENT_ID_UNREADABLE, "payment_id "},
    {"{" PAID "\"payment_id\":null,\"paid_at\":null," ORDER "," MONEY "}", true, true, "", 250,
     "EUR", 0, 0, ""},
    {"{" PAID ORDER "," MONEY ",\"paid_at\":1795363200}", true, true, "", 250, "EUR", 1795363200000,
     0, ""},
    {"{" PAID ORDER "," MONEY ",\"paid_at\":\"1795363200\"}", true, true, "", 250, "EUR",
     1795363200000, 0, ""},
    {"{" PAID ORDER "," MONEY ",\"paid_at\":1795363200000}", true, true, "", 250, "EUR", 0,
     PAYMENT_TIME_UNREADABLE, "paid_at 1795363200000"},
    {"{" PAID ORDER "," MONEY ",\"paid_at\":\"9223372038650139008\"}", true, true, "", 250, "EUR",
     0, PAYMENT_TIME_UNREADABLE, "paid_at 9223372038650139008"},
    {"{" PAID ORDER "," MONEY ",\"paid_at\":\"\\u001b[1m \\u009b1m \u00a9\"}", true, true, "", 250,
     "EUR", 0, PAYMENT_TIME_UNREADABLE, "paid_at  [1m   1m \u00a9"},
    {"{" PAID ORDER "," MONEY ",\"paid_at\":\"2026-12-21 06:58:11\"}", true, true, "", 250, "EUR",
     0, PAYMENT_TIME_UNREADABLE, "paid_at 2026-12-21 06:58:11"},
    {"{" PAID ORDER ",\"amount\":19.99,\"currency\":\"EUR\"}", true, true, "", 0,
     CURRENCY_UNREADABLE, 0, PAYMENT_AMOUNT_UNREADABLE, "amount 19.99, currency EUR"},
    {"{" PAID ORDER ",\"amount\":1999.0,\"currency\":\"EUR\"}", true, true, "", 1999, "EUR", 0, 0,
     ""},
    {"{" PAID ORDER ",\"amount\":100000000000000000000,\"currency\":\"EUR\"}", true, true, "", 0,
     CURRENCY_UNREADABLE, 0, PAYMENT_AMOUNT_UNREADABLE,
     "amount \"100000000000000000000\", currency EUR"},
    {"{" PAID ORDER ",\"amount\":1e300,\"currency\":\"EUR\"}", true, true, "", 0,
     CURRENCY_UNREADABLE, 0, PAYMENT_AMOUNT_UNREADABLE, "amount 1e300, currency EUR"},
    {"{" PAID ORDER ",\"amount\":-1,\"currency\":\"EUR\"}", true, true, "", 0, CURRENCY_UNREADABLE,
     0, PAYMENT_AMOUNT_UNREADABLE, "amount -1, currency EUR"},
    {"{" PAID ORDER ",\"amount\":250}", true, true, "", 0, CURRENCY_UNREADABLE, 0,
     PAYMENT_CURRENCY_UNREADABLE, "amount 250"},
    {"{" PAID ORDER ",\"amount\":\"1.999,00\\n\",\"currency\":\"€\"}", true, true, "", 0,
     CURRENCY_UNREADABLE, 0, PAYMENT_AMOUNT_UNREADABLE | PAYMENT_CURRENCY_UNREADABLE,
     "amount \"1.999,00\\n\", currency €"},
    {"{" PAID ORDER ",\"amount\":\"79900\",\"currency\":\"EUR\"}", true, true, "", 0,
     CURRENCY_UNREADABLE, 0, PAYMENT_AMOUNT_UNREADABLE, "amount \"79900\", currency EUR"},
    {"{" PAID ORDER ",\"amount\":250,\"currency\":\"E1R\"}", true, true, "", 0, CURRENCY_UNREADABLE,
     0, PAYMENT_CURRENCY_UNREADABLE, "amount 250, currency E1R"},
    {"{" PAID MONEY "}", true, false, "", 250, "EUR", 0, PAYMENT_ORDER_MISSING, ""},
    {"{" PAID "\"order_id\":7," MONEY "}", true, false, "", 250, "EUR", 0, PAYMENT_ORDER_UNREADABLE,
     "order_id 7"},
    {"{" PAID "\"order_id\":\"7\"," MONEY "}", true, false, "", 250, "EUR", 0,
     PAYMENT_ORDER_UNREADABLE, "order_id 7"},
    {"{" PAID "\"order_id\":\"0000000000000\"," MONEY "}", true, false, "", 250, "EUR", 0,
     PAYMENT_ORDER_UNREADABLE, "order_id 0000000000000"},
    {"{" PAID "\"order_id\":\"happybirthday\"," MONEY "}", true, false, "", 250, "EUR", 0,
     PAYMENT_ORDER_UNREADABLE, "order_id happybirthday"},
    {"{" PAID "\"order_id\":\" 00000-goo08 O4l \"," MONEY "}", true, true, "", 250, "EUR", 0, 0,
     ""},
    {"{" PAID "\"order_id\":\"00000G00080411\"," MONEY "}", true, false, "", 250, "EUR", 0,
     PAYMENT_ORDER_UNREADABLE, "order_id 00000G00080411"},
    {"{\"type\":\"payment.succeeded\"}", true, false, "", 0, CURRENCY_UNREADABLE, 0,
     PAYMENT_ORDER_MISSING | PAYMENT_AMOUNT_UNREADABLE | PAYMENT_CURRENCY_UNREADABLE, ""},
    {"{\"type\":\"payment.created\"," ORDER "," MONEY "}", false, false, "", 0, "", 0, 0, ""},
    {"{\"type\":\"payment.failed\"," ORDER "," MONEY "}", false, true, "", 0, "", 0,
     PAYMENT_ID_MISSING, ""},
    {"{\"type\":\"payment.pending\",\"data\":{\"payment_id\":7," ORDER "}}", false, true, "7", 0,
     "", 0, 0, ""},
    {"{\"type\":7}", false, false, "", 0, "", 0, 0, ""},
    {"{}", false, false, "", 0, "", 0, 0, ""},
};

static void test_bodies(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(cases); i++) {
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        if (!json_payment_read(str_from(cases[i].body), &root, &b, &fault)) {
            fail_msg("%s: %s", cases[i].body, fault.detail);
        }
        if (b.succeeded != cases[i].succeeded || (b.order != 0) != cases[i].has_order ||
            !str_equal(b.id, str_from(cases[i].id)) || b.amount != cases[i].amount ||
            strcmp(b.currency, cases[i].currency) != 0 || b.paid_ms != cases[i].paid_ms ||
            b.faults != cases[i].faults || strcmp(b.unreadable, cases[i].unreadable) != 0) {
            fail_msg("%s: order %d, id %.*s, %lld %s, paid at %lld, faults %u, unreadable %s",
                     cases[i].body, b.order != 0, (int)b.id.len, b.id.len > 0 ? b.id.ptr : "",
                     (long long)b.amount, b.currency, (long long)b.paid_ms, b.faults, b.unreadable);
        }
        json_decref(root);
    }
}

/* What cannot be kept stands in a field that nobody reads: the payment is read all the same. */
static void test_careless(void **state)
{
    static const char *const more[] = {
        "\"trace\":123456789012345678901234",
        "\"x\":[-99999999999999999999,1e999,-1E+999]",
        "\"name\":\"cut \\ud83d\"",
        "\"name\":\"\\ude00 \\uD83D\\uDE00 \\ud83dx\"",
        "\"name\":\"\\u0000\"",
        "\"n\\u0000\":\"\\\"1e999\"",
        "\"name\":\"M\xFCller \xF0\x9F\x98\"",
        "\"name\":\"two\nlines\tand a tab\"",
        "\"x\":1,\"x\":2",
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(more); i++) {
        char body[256];
        snprintf(body, sizeof body, "%s{" PAID ORDER "," MONEY ",%s}",
                 i % 2 == 0 ? "" : "\xEF\xBB\xBF", more[i]);
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        if (!json_payment_read(str_from(body), &root, &b, &fault)) {
            fail_msg("%s: %s", body, fault.detail);
        }
        assert_true(b.succeeded && b.order != 0 && b.amount == 250 && b.faults == 0);
        json_decref(root);
    }
}

/* What has no room ends between two characters. */
static void test_long_text(void **state)
{
    char body[512] = "{\"type\":\"payment.succeeded\",\"order_id\":\"";
    json_t *root;
    struct json_fault fault;
    struct payment_body b;
    (void)state;
    for (int i = 0; i < 70; i++) {
        strcat(body, "ä");
    }
    strcat(body, "\"}");
    assert_true(json_payment_read(str_from(body), &root, &b, &fault));
    assert_int_equal(strlen(b.unreadable), strlen("order_id ") + 59 * strlen("ä"));
    assert_true(str_is_utf8(str_from(b.unreadable)));
    json_decref(root);
}

/* An id that has no room as a key is told from others by its end. */
static void test_long_id(void **state)
{
    char ids[2][KEY_SIZE_MAX + 1];
    (void)state;
    for (int i = 0; i < 2; i++) {
        char body[512];
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        snprintf(body, sizeof body, "{" PAID ORDER "," MONEY ",\"payment_id\":\"%0150d\"}", i);
        assert_true(json_payment_read(str_from(body), &root, &b, &fault));
        assert_true(b.id.len == KEY_SIZE_MAX && str_is_identifier(b.id, KEY_SIZE_MAX));
        str_copy(ids[i], sizeof ids[i], b.id);
        json_decref(root);
    }
    assert_string_not_equal(ids[0], ids[1]);
}

static void test_explained(void **state)
{
    char all[PAYMENT_FAULTS_SIZE];
    (void)state;
    json_payment_explain(0, all);
    assert_string_equal(all, "");
    json_payment_explain(PAYMENT_ORDER_MISSING | PAYMENT_CURRENCY_UNREADABLE, all);
    assert_string_equal(
        all, "order_id is missing. Send the ID that POST /v1/orders returned, or the order's "
             "reference as a string. currency must be three letters (ISO 4217), "
             "such as EUR.");
    json_payment_explain(UINT16_MAX, all);
    assert_non_null(strstr(all, "paid_at is neither"));
    assert_non_null(strstr(all, "Several orders have this reference"));
}

static void test_no_object(void **state)
{
    static const char *const bodies[] = {"",
                                         "null",
                                         "[]",
                                         "{\"type\":",
                                         "{\"a\":1",
                                         "{\"a\":\"\\u00\"}",
                                         "{\"a\":\"\\ud83d",
                                         "{\"a\":1e999",
                                         "{\"a\":1} {}",
                                         "{\"a\":\"\\"};
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(bodies); i++) {
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        assert_false(json_payment_read(str_from(bodies[i]), &root, &b, &fault));
        assert_true(fault.set);
        json_decref(root);
    }
}

#define BACK "\"type\":\"payment.refunded\","

static void test_refunds(void **state)
{
    static const struct {
        const char *body, *id;
        int64_t amount;
        uint16_t faults;
        const char *reason, *unreadable;
    } refunds[] = {
        {"{" BACK "\"payment_id\":\"ch\"," ORDER ",\"refunded_amount\":5,\"currency\":\"eur\","
         "\"reason\":\"chargeback\"}",
         "ch", 5, 0, "chargeback", ""},
        /* The payment tells the order; what else it costs does not matter. */
        {"{" BACK "\"data\":{\"payment_id\":7,\"refunded_amount\":5,\"currency\":\"EUR\","
         "\"amount\":\"x\"}}",
         "7", 5, 0, "", ""},
        {"{" BACK "\"payment_id\":\"ch\",\"refunded_amount\":0,\"currency\":\"EUR\"}", "ch", 0,
         PAYMENT_REFUND_UNREADABLE, "", ""},
        {"{" BACK "\"payment_id\":\"ch\",\"refunded_amount\":\"5\",\"currency\":\"EUR\"}", "ch", 0,
         PAYMENT_REFUND_UNREADABLE, "", "refunded_amount \"5\", currency EUR"},
        {"{" BACK "\"payment_id\":\"ch\",\"amount\":5,\"currency\":\"EUR\"}", "ch", 0,
         PAYMENT_REFUND_UNREADABLE, "", "currency EUR"},
        {"{" BACK "\"payment_id\":\"a b\",\"refunded_amount\":5,\"currency\":\"EUR\",\"reason\":7}",
         "a~20b", 5, 0, "", ""},
        {"{" BACK "\"payment_id\":{},\"refunded_amount\":5,\"currency\":\"EUR\"}", "", 5,
         PAYMENT_ID_MISSING, "", "payment_id {}"},
        {"{" BACK "\"refunded_amount\":5,\"currency\":\"EUR\"}", "", 5, PAYMENT_ID_MISSING, "", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(refunds); i++) {
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        assert_true(json_payment_read(str_from(refunds[i].body), &root, &b, &fault));
        assert_true(b.refunded && !b.succeeded);
        assert_true(str_equal(b.id, str_from(refunds[i].id)));
        assert_int_equal(b.amount, refunds[i].amount);
        assert_int_equal(b.faults, refunds[i].faults);
        assert_true(str_equal(b.reason, str_from(refunds[i].reason)));
        assert_string_equal(b.unreadable, refunds[i].unreadable);
        json_decref(root);
    }
}

/* The shop's own name stands for the order's id, if that is missing. */
static void test_reference(void **state)
{
    static const struct {
        const char *body, *reference;
        bool has_order;
        uint16_t faults;
        const char *unreadable;
    } given[] = {
        {"{" PAID MONEY ",\"reference\":\"HS 3001 \u20ac\"}", "HS 3001 \u20ac", false, 0, ""},
        {"{" PAID MONEY ",\"order_id\":null,\"reference\":\"A\"}", "A", false, 0, ""},
        {"{" PAID MONEY "," ORDER ",\"reference\":\"A\"}", "", true, 0, ""},
        {"{" PAID "\"reference\":\"x\",\"data\":{" MONEY ",\"reference\":\"A\"}}", "A", false, 0,
         ""},
        {"{" PAID MONEY ",\"reference\":\" A\"}", "", false, PAYMENT_ORDER_MISSING, "reference  A"},
        {"{" PAID MONEY ",\"reference\":7}", "", false, PAYMENT_ORDER_MISSING, "reference 7"},
        {"{" BACK
         "\"payment_id\":\"c\",\"refunded_amount\":5,\"currency\":\"EUR\",\"reference\":\"A\"}",
         "A", false, 0, ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(given); i++) {
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        assert_true(json_payment_read(str_from(given[i].body), &root, &b, &fault));
        assert_true(str_equal(b.reference, str_from(given[i].reference)));
        assert_int_equal(b.order != 0, given[i].has_order);
        assert_int_equal(b.faults, given[i].faults);
        assert_string_equal(b.unreadable, given[i].unreadable);
        json_decref(root);
    }
}

/* With a time the total may be 0 again. */
static void test_as_of(void **state)
{
    static const struct {
        const char *fields;
        int64_t as_of_ms;
        uint16_t faults;
    } given[] = {
        {"\"refunded_amount\":0,\"as_of\":1795363200", 1795363200000, 0},
        {"\"refunded_amount\":5,\"as_of\":\"2026-11-22T16:00:00.250Z\"", 1795363200250, 0},
        {"\"refunded_amount\":5,\"as_of\":null", 0, 0},
        {"\"refunded_amount\":5,\"as_of\":\"now\"", 0, PAYMENT_AS_OF_UNREADABLE},
        {"\"refunded_amount\":0,\"as_of\":\"now\"", 0,
         PAYMENT_AS_OF_UNREADABLE | PAYMENT_REFUND_UNREADABLE},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_COUNT(given); i++) {
        char body[256];
        json_t *root;
        struct json_fault fault;
        struct payment_body b;
        snprintf(body, sizeof body, "{" BACK "\"payment_id\":\"c\",\"currency\":\"EUR\",%s}",
                 given[i].fields);
        assert_true(json_payment_read(str_from(body), &root, &b, &fault));
        assert_int_equal(b.as_of_ms, given[i].as_of_ms);
        assert_int_equal(b.faults, given[i].faults);
        json_decref(root);
    }
}

/* What does not fit is cut between two characters. */
static void test_long_reason(void **state)
{
    char body[512] = "{" BACK "\"payment_id\":\"ch\",\"refunded_amount\":5,\"currency\":\"EUR\","
                     "\"reason\":\"x";
    json_t *root;
    struct json_fault fault;
    struct payment_body b;
    (void)state;
    for (int i = 0; i < 70; i++) {
        strcat(body, "ü");
    }
    strcat(body, "\"}");
    assert_true(json_payment_read(str_from(body), &root, &b, &fault));
    assert_int_equal(b.reason.len, REASON_SIZE_MAX - 1);
    json_decref(root);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bodies),      cmocka_unit_test(test_careless),
        cmocka_unit_test(test_long_text),   cmocka_unit_test(test_explained),
        cmocka_unit_test(test_no_object),   cmocka_unit_test(test_refunds),
        cmocka_unit_test(test_long_reason), cmocka_unit_test(test_long_id),
        cmocka_unit_test(test_reference),   cmocka_unit_test(test_as_of),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
