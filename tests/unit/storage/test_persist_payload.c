/* The payload of each kind of event in the outbox, to the letter. */
#include "tests/unit/storage/persist_events.h"

/* PostgreSQL need not sort them. */
static void test_keys_of_a_new_order_are_in_the_order_of_jsonb(void **unused)
{
    (void)unused;
    count = 0;
    struct event_view v = add(EVENT_ORDER_PLACED, 1, ORDER_PENDING_PAYMENT, 1);
    keep(&v);
    struct text t = TEXT_INIT;
    persister_write_payload(&t, events[0]);
    json_t *payload = json_loads(text_cstring(&t), 0, NULL);
    assert_int_equal(json_object_size(payload), 12);
    const char *before = "";
    for (void *i = json_object_iter(payload); i != NULL; i = json_object_iter_next(payload, i)) {
        const char *key = json_object_iter_key(i);
        assert_true(strlen(before) < strlen(key) ||
                    (strlen(before) == strlen(key) && strcmp(before, key) < 0));
        before = key;
    }
    json_decref(payload);
    text_close(&t);
}

static void test_payload(void **unused)
{
    (void)unused;
    count = 0;
    struct event_view v = add(EVENT_ORDER_PLACED, 1, ORDER_PENDING_PAYMENT, 1);
    expect_payload(
        &v, "order.placed",
        "{\"order\":\"0000000040000\",\"status\":\"pending_payment\",\"version\":1,\"lines\":["
        "{\"sku\":\"red\",\"quantity\":1,\"unit_price\":990},"
        "{\"sku\":\"blue\",\"quantity\":2,\"unit_price\":500}],\"amount\":1990,\"currency\":"
        "\"EUR\","
        "\"pay_by\":\"1970-01-01T00:15:01.000Z\",\"sale\":\"spring\",\"user\":\"u1\","
        "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,\"sequence\":1}");
    count = 0;
    v = add(EVENT_PAYMENT_REJECTED, 1, ORDER_CANCELLED, 2);
    v.order.lines_count = 1;
    v.reason = STR_LITERAL("ORDER_NOT_PAYABLE");
    v.amount = -5;
    expect_payload(
        &v, "payment.rejected",
        "{\"order\":\"0000000040000\",\"status\":\"cancelled\",\"version\":2,\"lines\":["
        "{\"sku\":\"red\",\"quantity\":1,\"unit_price\":990}],\"amount\":1990,\"currency\":\"EUR\","
        "\"pay_by\":\"1970-01-01T00:15:01.000Z\",\"payment\":\"evt.1\",\"paid_amount\":-5,"
        "\"paid_currency\":\"USD\",\"reason\":\"ORDER_NOT_PAYABLE\",\"sale\":\"spring\","
        "\"user\":\"u1\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
        "\"sequence\":1}");
    count = 0;
    v = add(EVENT_ELIGIBILITY_REVOKED, 2, ORDER_NONE, 0);
    expect_payload(
        &v, "eligibility.revoked",
        "{\"sale\":\"spring\",\"user\":\"u2\",\"granted\":false,"
        "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,\"sequence\":1}");
    count = 0;
    v = add(EVENT_STOCK_CHANGED, 2, ORDER_NONE, 0);
    v.stock = (struct stock_change_view){.sku = STR_LITERAL("mug \"red\""),
                                         .by = STR_LITERAL("ann"),
                                         .reason = STR_LITERAL("broken"),
                                         .kind = STOCK_COUNT,
                                         .change = -2,
                                         .received = 98,
                                         .available = 90,
                                         .reserved = 3,
                                         .sold = 6,
                                         .missing = 1};
    expect_payload(
        &v, "stock.changed",
        "{\"sku\":\"mug \\\"red\\\"\",\"kind\":\"count\",\"change\":-2,\"received\":98,"
        "\"available\":90,\"reserved\":3,\"sold\":6,\"missing\":1,\"by\":\"ann\","
        "\"reason\":\"broken\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
        "\"sequence\":1}");
    count = 0;
    v = add(EVENT_STOCK_CHANGED, 2, ORDER_NONE, 0);
    v.stock = (struct stock_change_view){
        .sku = STR_LITERAL("mug"), .kind = STOCK_REFUND, .change = -1, .order = 1ull << 22};
    expect_payload(
        &v, "stock.changed",
        "{\"sku\":\"mug\",\"kind\":\"refund\",\"change\":-1,\"received\":0,"
        "\"available\":0,\"reserved\":0,\"sold\":0,\"missing\":0,"
        "\"order\":\"0000000040000\",\"by\":\"\",\"reason\":\"\","
        "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,\"sequence\":1}");
    count = 0;
    v = add(EVENT_STOCK_LOW, 2, ORDER_NONE, 0);
    v.stock = (struct stock_change_view){
        .sku = STR_LITERAL("mug"), .received = 9, .available = 2, .reserved = 3, .sold = 4};
    expect_payload(&v, "stock.low",
                   "{\"sku\":\"mug\",\"received\":9,\"available\":2,\"reserved\":3,\"sold\":4,"
                   "\"missing\":0,\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
                   "\"sequence\":1}");
    int64_t before[SALE_TERMS_MAX] = {0}, after[SALE_TERMS_MAX] = {0};
    after[TERM_CLOSES] = 1000;
    after[TERM_DRAFT] = 1;
    after[TERM_GRANTED_BY] = GRANTED_BY_SHOP; /* it was not named */
    before[TERM_ORDERS_PER_USER] = 2;
    after[TERM_CURRENCY] = before[TERM_CURRENCY] = 'E' << 16 | 'U' << 8 | 'R';
    count = 0;
    v = add(EVENT_SALE_CHANGED, 2, ORDER_NONE, 8);
    v.by = STR_LITERAL("anna");
    v.sale_change = (struct sale_change_view){.existed = true,
                                              .exists = true,
                                              .title_before = STR_LITERAL("a \"b\""),
                                              .title_after = STR_LITERAL(""),
                                              .before = before,
                                              .after = after};
    expect_payload(
        &v, "sale.changed",
        "{\"sale\":\"spring\",\"version\":8,\"fields\":{\"title\":{\"old\":\"a \\\"b\\\"\",\"new\":"
        "\"\"},\"closes_at\":{\"old\":null,\"new\":\"1970-01-01T00:00:01.000Z\"},"
        "\"orders_per_user_max\":{\"old\":2,\"new\":0},\"draft\":{\"old\":false,\"new\":true},"
        "\"eligibility_granted_by\":{\"old\":null,\"new\":\"shop\"}},"
        "\"by\":\"anna\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
        "\"sequence\":1}");
    /* Claims: names of people's choice. */
    count = 0;
    v = add(EVENT_SALE_CHANGED, 2, ORDER_NONE, 8);
    v.sale_change = (struct sale_change_view){
        .existed = true,
        .exists = true,
        .before = before,
        .after = before,
        .claims_after = {2, {{STR_LITERAL("https://x/\"a\""), 600000}, {STR_LITERAL("human"), 0}}}};
    expect_payload(&v, "sale.changed",
                   "{\"sale\":\"spring\",\"version\":8,\"fields\":{\"token_claims\":{\"old\":[],"
                   "\"new\":[{\"name\":\"https://x/\\\"a\\\"\",\"max_age_ms\":600000},"
                   "{\"name\":\"human\",\"max_age_ms\":0}]}},\"by\":\"\","
                   "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
                   "\"sequence\":1}");
    /* A sale that is new with them had nothing before. */
    count = 0;
    v = add(EVENT_SALE_CHANGED, 2, ORDER_NONE, 1);
    v.sale_change = (struct sale_change_view){.exists = true,
                                              .before = before,
                                              .after = before,
                                              .claims_after = {1, {{STR_LITERAL("human"), 0}}}};
    expect_payload(&v, "sale.changed",
                   "{\"sale\":\"spring\",\"version\":1,\"fields\":{\"token_claims\":{\"old\":null,"
                   "\"new\":[{\"name\":\"human\",\"max_age_ms\":0}]}},\"by\":\"\","
                   "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
                   "\"sequence\":1}");
    /* An offer that went. */
    count = 0;
    v = add(EVENT_SALE_CHANGED, 2, ORDER_NONE, 9);
    before[TERM_UNIT_PRICE] = 79900;
    v.sale_change = (struct sale_change_view){
        .sku = STR_LITERAL("red"), .existed = true, .before = before, .after = after};
    expect_payload(&v, "sale.changed",
                   "{\"sale\":\"spring\",\"version\":9,\"sku\":\"red\",\"fields\":{\"unit_price\":{"
                   "\"old\":79900,"
                   "\"new\":null},\"units_per_order_max\":{\"old\":0,\"new\":null},\"oversell_"
                   "allowance\":{\"old\":"
                   "0,\"new\":null}},\"by\":\"\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\","
                   "\"log_index\":100,\"sequence\":1}");
    /* Escapes: quote, backslash, control characters; NUL, which jsonb cannot hold; UTF-8 as it is.
     */
    count = 0;
    v = add(EVENT_ORDER_REFUNDED, 1, ORDER_REFUNDED, 3);
    v.order.lines_count = 0;
    v.reason = (struct str){"a\"b\\c\nd\x1f\0\xC3\xA9", 11};
    v.by = STR_LITERAL("anna");
    expect_payload(
        &v, "order.refunded",
        "{\"order\":\"0000000040000\",\"status\":\"refunded\",\"version\":3,\"lines\":[],"
        "\"amount\":1990,\"currency\":\"EUR\",\"pay_by\":\"1970-01-01T00:15:01.000Z\","
        "\"refunded_now\":0,\"refunded_amount\":0,\"restocked\":false,\"by\":\"anna\",\"reason\":"
        "\"a\\\"b\\\\c\\u000ad\\u001f\\ufffd\xC3\xA9\","
        "\"sale\":\"spring\",\"user\":\"u1\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\","
        "\"log_index\":100,\"sequence\":1}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_payload),
        cmocka_unit_test(test_keys_of_a_new_order_are_in_the_order_of_jsonb),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
