/* From events to rows: what is merged, and what is not. Whether PostgreSQL understands it is what
 * the integration tests show. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <jansson.h>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/views.h"
#include "storage/postgres/writer/persister.h"
#include "storage/postgres/writer/persister_json.h"
#include "storage/postgres/writer/persister_rows.h"
#include "tests/unit/storage/persist_events.h"

static const uint8_t cluster[16] = {0x9a, 1, 2,  3,  0xff, 5,  0x67, 0x89,
                                    8,    9, 10, 11, 12,   13, 14,   15};

static void add_simple(enum event_kind kind, uint64_t id, enum order_status status,
                       uint64_t version)
{
    struct event_view v = add(kind, id, status, version);
    keep(&v);
}

/* A cursor over COPY BINARY data. */
struct copy {
    struct reader r;
};

static struct copy copy_open(const struct text *t)
{
    struct copy c = {reader_init(t->data, t->len)};
    const void *header = reader_bytes(&c.r, 19);
    assert_non_null(header);
    assert_memory_equal(header, "PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0", 19);
    return c;
}

/* The next tuple's fields; returns their count, 0 at the end. */
static int copy_next(struct copy *c, struct str *fields)
{
    int n = (int16_t)__builtin_bswap16(reader_u16(&c->r));
    if (n == -1) {
        assert_int_equal(reader_left(&c->r), 0);
        return 0;
    }
    for (int i = 0; i < n; i++) {
        uint32_t len = __builtin_bswap32(reader_u32(&c->r));
        fields[i] =
            len == UINT32_MAX ? (struct str){NULL, 0} : (struct str){reader_bytes(&c->r, len), len};
    }
    assert_false(c->r.failed);
    return n;
}

static uint64_t number(struct str field)
{
    uint64_t value = 0;
    for (uint32_t i = 0; i < field.len; i++) {
        value = value << 8 | (uint8_t)field.ptr[i];
    }
    return value;
}

static void test_merging(void **unused)
{
    (void)unused;
    count = 0;
    add_simple(EVENT_ORDER_PLACED, 1, ORDER_PENDING_PAYMENT,
               1); /* placed, paid, refunded: one row */
    add_simple(EVENT_ORDER_PLACED, 2, ORDER_PENDING_PAYMENT, 1); /* only placed */
    add_simple(EVENT_ORDER_PAID, 1, ORDER_PAID, 2);
    add_simple(EVENT_ORDER_EXPIRED, 3, ORDER_EXPIRED,
               2); /* of an earlier batch: two changes, one */
    struct event_view refund = add(EVENT_ORDER_REFUNDED, 1, ORDER_REFUNDED, 3);
    refund.restocked = true;
    refund.reason = STR_LITERAL("damaged");
    keep(&refund);
    add_simple(EVENT_ORDER_REFUND_DUE, 3, ORDER_REFUND_DUE, 3);
    add_simple(EVENT_PAYMENT_REJECTED, 4, ORDER_CANCELLED, 2); /* changes no order */
    add_simple(EVENT_ELIGIBILITY_GRANTED, 5, ORDER_NONE, 0);
    add_simple(EVENT_ELIGIBILITY_REVOKED, 5, ORDER_NONE, 0);
    add_simple(EVENT_ELIGIBILITY_GRANTED, 6, ORDER_NONE, 0);

    struct persister_rows rows;
    persister_rows_init(&rows);
    for (int round = 0; round < 2; round++) { /* the second builds into used memory */
        persister_rows_build(&rows, cluster, events, count);
        assert_int_equal(rows.copy_rows[COPY_ORDERS], 2);
        assert_int_equal(rows.copy_rows[COPY_ORDER_LINES], 4);
        assert_int_equal(rows.copy_rows[COPY_PAYMENTS], 3);
        assert_int_equal(rows.copy_rows[COPY_OUTBOX], count);
        assert_int_equal(rows.change_orders.count, 1);
        assert_int_equal(rows.put_eligibilities.count, 2);
        struct str f[16];
        struct copy c = copy_open(&rows.copies[COPY_ORDERS]);
        assert_int_equal(copy_next(&c, f), 15);
        assert_int_equal(number(f[0]), 1 << 22);
        assert_true(str_equal(f[2], STR_LITERAL("refunded")));
        assert_int_equal(number(f[3]), 3);
        assert_int_equal(number(f[9]), refund.index);
        assert_int_equal(number(f[13]), 1);
        assert_true(str_equal(f[14], STR_LITERAL("damaged")));
        assert_int_equal(copy_next(&c, f), 15);
        assert_true(str_equal(f[2], STR_LITERAL("pending_payment")));
        assert_null(f[13].ptr);
        assert_null(f[14].ptr);
        assert_int_equal(copy_next(&c, f), 0);
        assert_string_equal(text_cstring(&rows.change_orders.values[2]), "{refund_due}");
        c = copy_open(&rows.copies[COPY_PAYMENTS]);
        static const char *const outcomes[] = {"paid", "refund_due", "rejected"};
        for (int i = 0; i < 3; i++) {
            assert_int_equal(copy_next(&c, f), 12);
            assert_true(str_equal(f[7], str_from(outcomes[i])));
            assert_int_equal(number(f[3]), 1991);
        }
        assert_int_equal(copy_next(&c, f), 0);
        c = copy_open(&rows.copies[COPY_OUTBOX]);
        for (size_t i = 0; i < count; i++) {
            uint8_t id[16];
            assert_int_equal(copy_next(&c, f), 9);
            persister_event_id(cluster, i + 1, id);
            assert_memory_equal(f[0].ptr, id, 16);
            assert_int_equal(number(f[7]), i + 1);
        }
        assert_int_equal(copy_next(&c, f), 0);
    }

    persister_rows_build(&rows, cluster, events, 0);
    for (int i = 0; i < COPY_COUNT; i++) {
        assert_int_equal(rows.copy_rows[i], 0);
    }
    assert_int_equal(rows.change_orders.count + rows.put_eligibilities.count, 0);
    persister_rows_close(&rows);
}

/* As many different orders and eligibilities as a batch holds: the merge tables are at their
 * fullest. */
static void test_largest_batch(void **unused)
{
    (void)unused;
    size_t n = PERSISTER_BATCH_EVENTS_MAX;
    count = 0;
    struct event_view v = add(EVENT_ORDER_PAID, 1, ORDER_PAID, 2);
    const size_t size = PERSISTER_EVENT_SIZE_MAX;
    uint8_t *blocks = malloc(n * size);
    const struct persister_event **all = calloc(n, sizeof *all);
    assert_true(blocks != NULL && all != NULL);
    for (size_t i = 0; i < n; i++) {
        v.sequence = i + 1;
        v.order.id = (i + 1) << 10;
        persister_event_write(&v, blocks + i * size);
        all[i] = (const struct persister_event *)(void *)(blocks + i * size);
    }
    struct persister_rows rows;
    persister_rows_init(&rows);
    persister_rows_build(&rows, cluster, all, n);
    assert_int_equal(rows.change_orders.count, n);
    assert_int_equal(rows.copy_rows[COPY_OUTBOX], n);
    persister_rows_close(&rows);
    free(blocks);
    free(all);
}

/* An order that stays paid says now and in all, for itself and for each line. */
static void test_partial_refund(void **unused)
{
    (void)unused;
    count = 0;
    struct event_view v = add(EVENT_ORDER_PARTIALLY_REFUNDED, 1, ORDER_PAID, 4);
    v.refund = (struct refund_view){
        .amount = 500, .total_amount = 600, .quantity = {0, 1}, .total_quantity = {0, 2}};
    expect_payload(
        &v, "order.partially_refunded",
        "{\"order\":\"0000000040000\",\"status\":\"paid\",\"version\":4,\"lines\":["
        "{\"sku\":\"red\",\"quantity\":1,\"unit_price\":990,\"refunded_now\":0,\"refunded\":0},"
        "{\"sku\":\"blue\",\"quantity\":2,\"unit_price\":500,\"refunded_now\":1,\"refunded\":2}],"
        "\"amount\":1990,\"currency\":\"EUR\",\"pay_by\":\"1970-01-01T00:15:01.000Z\","
        "\"refunded_now\":500,\"refunded_amount\":600,\"restocked\":false,\"sale\":\"spring\","
        "\"user\":\"u1\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
        "\"sequence\":1}");
    struct persister_rows rows;
    persister_rows_init(&rows);
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.refunds),
                        "SELECT holdfast.put_refund(4194304, 1, 600, '{0,2}');");
    /* Of an order that was there before and is refunded whole, change_orders knows everything. */
    count = 0;
    add_simple(EVENT_ORDER_REFUNDED, 1, ORDER_REFUNDED, 5);
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.refunds), "");
    persister_rows_close(&rows);
}

/* Titles are people's text: none gets into a statement. */
static void test_sale_change(void **unused)
{
    (void)unused;
    const int64_t terms[SALE_TERMS_MAX] = {0};
    count = 0;
    struct event_view v = add(EVENT_SALE_CHANGED, 2, ORDER_NONE, 8);
    v.sale_change = (struct sale_change_view){.existed = true,
                                              .exists = true,
                                              .title_before = STR_LITERAL("Anna's sale"),
                                              .title_after = STR_LITERAL("Ben's sale"),
                                              .before = terms,
                                              .after = terms};
    keep(&v);
    struct persister_rows rows;
    persister_rows_init(&rows);
    persister_rows_build(&rows, cluster, events, count);
    assert_string_equal(text_cstring(&rows.later), "SELECT holdfast.keep_sale_change(1, 2);");
    persister_rows_close(&rows);
}

/* Payments without an order in memory: one that no order is for, and its return. */
static void test_payments(void **unused)
{
    (void)unused;
    count = 0;
    struct event_view v = {.sequence = 7,
                           .index = 100,
                           .time_ms = 1795359600123,
                           .kind = EVENT_PAYMENT_UNMATCHED,
                           .shard = 3,
                           .payment = STR_LITERAL("ch_1"),
                           .amount = 500,
                           .currency = "EUR",
                           .reason = STR_LITERAL("NOT_FOUND"),
                           .paid_ms = 1795359600000,
                           .note = STR_LITERAL("evt_1"),
                           .unreadable = STR_LITERAL("order_id \"7\"")};
    expect_payload(&v, "payment.unmatched",
                   "{\"payment\":\"ch_1\",\"paid_amount\":500,\"paid_currency\":\"EUR\","
                   "\"reason\":\"NOT_FOUND\",\"paid_at\":\"2026-11-22T15:00:00.000Z\","
                   "\"unreadable\":\"order_id "
                   "\\\"7\\\"\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,"
                   "\"sequence\":7}");
    struct persister_rows rows;
    persister_rows_init(&rows);
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.later), "SELECT holdfast.keep_unreadable(7, 3);");
    assert_int_equal(rows.change_orders.count + rows.put_eligibilities.count, 0);
    struct str f[16];
    struct copy c = copy_open(&rows.copies[COPY_PAYMENTS]);
    assert_int_equal(copy_next(&c, f), 12);
    assert_null(f[2].ptr); /* no order */
    assert_true(str_equal(f[10], STR_LITERAL("evt_1")));
    assert_int_equal(number(f[11]), (1795359600000 - 946684800000) * 1000);
    assert_non_null(strstr(persister_rows_copy_sql(&rows, COPY_PAYMENTS), "event_id, paid_at)"));
    assert_int_equal(copy_next(&c, f), 0);

    v.kind = EVENT_PAYMENT_RETURNED;
    v.sequence = 9;
    v.reported = 7;
    v.payment_order = 1ull << 22;
    v.paid_ms = 0;
    v.note = STR_LITERAL("o'neil \\a\"");
    v.unreadable = (struct str){"", 0};
    expect_payload(
        &v, "payment.returned",
        "{\"payment\":\"ch_1\",\"order\":\"0000000040000\",\"paid_amount\":500,"
        "\"paid_currency\":\"EUR\",\"reason\":\"NOT_FOUND\",\"reported\":7,"
        "\"returned_by\":\"o'neil \\\\a\\\"\",\"occurred_at\":\"2026-11-22T15:00:00.123Z\","
        "\"log_index\":100,\"sequence\":9}");
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.later),
                        "SELECT holdfast.return_payment(7, 3, 1795359600123, E'o''neil \\\\a\"');");
    assert_int_equal(rows.copy_rows[COPY_PAYMENTS], 0); /* its row is there already */
    assert_int_equal(rows.copy_rows[COPY_OUTBOX], 1);

    /* It had gone back in part before, and a part of it comes again. */
    v.refund = (struct refund_view){.amount = 400, .total_amount = 500};
    v.note = (struct str){"", 0};
    expect_payload(
        &v, "payment.returned",
        "{\"payment\":\"ch_1\",\"order\":\"0000000040000\",\"paid_amount\":500,"
        "\"paid_currency\":\"EUR\",\"reason\":\"NOT_FOUND\",\"reported\":7,"
        "\"refunded_now\":400,\"refunded_amount\":500,"
        "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,\"sequence\":9}");
    v.kind = EVENT_PAYMENT_PARTIALLY_RETURNED;
    v.refund = (struct refund_view){.amount = -500, .total_amount = 0};
    expect_payload(
        &v, "payment.partially_returned",
        "{\"payment\":\"ch_1\",\"order\":\"0000000040000\",\"paid_amount\":500,"
        "\"paid_currency\":\"EUR\",\"reason\":\"NOT_FOUND\",\"reported\":7,"
        "\"refunded_now\":-500,\"refunded_amount\":0,"
        "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,\"sequence\":9}");
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.later), "SELECT holdfast.return_part(9, 3);");
    assert_int_equal(rows.copy_rows[COPY_PAYMENTS], 0);

    /* An ordinary payment needs only its row. */
    count = 0;
    add_simple(EVENT_ORDER_PAID, 1, ORDER_PAID, 2);
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.later), "");
    persister_rows_close(&rows);
}

/* Details take more columns of orders that are new, and a statement for those that are there. */
static void test_details(void **unused)
{
    (void)unused;
    struct persister_rows rows;
    struct str f[15 + ORDER_FIELD_COUNT];
    persister_rows_init(&rows);
    count = 0;
    struct event_view v = add(EVENT_ORDER_PLACED, 1, ORDER_PENDING_PAYMENT, 1);
    v.order.reference = STR_LITERAL("cart 1");
    v.order.replaces = 5;
    v.rehearsal = v.order.rehearsal = v.order.from_line = true;
    keep(&v);
    add_simple(EVENT_ORDER_PLACED, 2, ORDER_PENDING_PAYMENT, 1);
    persister_rows_build(&rows, cluster, events, 2);
    struct copy c = copy_open(&rows.copies[COPY_ORDERS]);
    assert_int_equal(copy_next(&c, f), ARRAY_COUNT(f));
    assert_true(str_equal(f[15], STR_LITERAL("cart 1")));
    assert_memory_equal(f[16].ptr, "\1", 1);
    assert_memory_equal(f[17].ptr, "\1", 1);
    assert_memory_equal(f[18].ptr, "\0\0\0\0\0\0\0\5", 8);
    assert_null(f[19].ptr);
    assert_int_equal(copy_next(&c, f), ARRAY_COUNT(f));
    assert_null(f[15].ptr);
    assert_memory_equal(f[16].ptr, "\0", 1);
    assert_memory_equal(f[17].ptr, "\0", 1);
    assert_null(f[18].ptr);
    assert_string_equal(text_cstring(&rows.later), "");

    count = 0;
    v = add(EVENT_ORDER_UPDATED, 1, ORDER_PENDING_PAYMENT, 2);
    v.order.reference = STR_LITERAL("o'neil\\1");
    keep(&v);
    persister_rows_build(&rows, cluster, events, 1);
    assert_int_equal(rows.order_fields, 0);
    assert_int_equal(rows.change_orders.count, 1);
    assert_string_equal(text_cstring(&rows.later),
                        "SELECT holdfast.put_details(4194304, 1, 901000, E'o''neil\\\\1', 0);");

    count = 0;
    v = add(EVENT_ORDER_CANCELLED, 1, ORDER_CANCELLED, 3);
    v.order.replaced_by = 6;
    keep(&v);
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(text_cstring(&rows.later),
                        "SELECT holdfast.put_details(4194304, 1, 901000, E'', 6);");
    persister_rows_close(&rows);
}

static struct event_view add_with_all_fields(enum event_kind kind)
{
    struct event_view v = add(kind, 1, ORDER_PENDING_PAYMENT, 1);
    v.order.reference = STR_LITERAL("cart 1");
    v.order.from_line = v.order.rehearsal = v.order.payment_pending = true;
    v.order.extras_version = 1;
    v.order.exchanges_closed = true;
    v.order.goodwill_amount = 200;
    v.order.strike_id = 7;
    v.order.replaces = 2 << 22;
    v.order.replaced_by = 3 << 22;
    v.order.paid_with = 4 << 22;
    v.order.note = STR_LITERAL("\"fragile\"");
    v.order.extras = (struct extras){1, {{STR_LITERAL("Ben's van"), 490}}};
    v.has_texts = v.has_extras = true;
    assert_int_equal(order_fields_set_in(&v.order), (1U << ORDER_FIELD_COUNT) - 1);
    return v;
}

/* JSON needs six bytes for each byte of this text. */
static struct str longest_text(uint32_t size)
{
    static char text[PERSISTER_EVENT_SIZE_MAX];
    memset(text, '\1', sizeof text);
    return (struct str){text, size};
}

static void test_largest_order(void **unused)
{
    (void)unused;
    count = 0;
    struct event_view v = add_with_all_fields(EVENT_ORDER_PLACED);
    v.sale = v.user = longest_text(ID_SIZE_MAX);
    v.order.amount = 0;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        v.order.texts[i] = longest_text(order_text_rules[i].size_max);
    }
    v.order.lines_count = ORDER_LINES_MAX;
    for (int i = 0; i < ORDER_LINES_MAX; i++) {
        v.order.lines[i] = (struct line_view){
            .sku = longest_text(ID_SIZE_MAX), .quantity = UINT32_MAX, .unit_price = INT64_MAX};
    }
    v.order.extras.count = EXTRAS_MAX;
    for (int i = 0; i < EXTRAS_MAX; i++) {
        v.order.extras.items[i] =
            (struct extra){longest_text(EXTRA_LABEL_SIZE_MAX), -INT64_MAX / EXTRAS_MAX};
    }
    keep(&v);

    struct text payload = TEXT_INIT;
    persister_write_payload(&payload, events[0]); /* it checks its own bound */
    json_t *event = json_loads(text_cstring(&payload), JSON_REJECT_DUPLICATES, NULL);
    assert_int_equal(json_array_size(json_object_get(event, "lines")), ORDER_LINES_MAX);
    assert_int_equal(json_array_size(json_object_get(event, "extras")), EXTRAS_MAX);
    assert_int_equal(json_string_length(json_object_get(event, "note")), v.order.note.len);
    json_decref(event);
    text_close(&payload);

    struct persister_rows rows;
    struct str f[15 + ORDER_FIELD_COUNT];
    persister_rows_init(&rows);
    persister_rows_build(&rows, cluster, events, 1);
    struct copy c = copy_open(&rows.copies[COPY_ORDERS]);
    assert_int_equal(copy_next(&c, f), ARRAY_COUNT(f));
    assert_true(str_equal(f[15 + ORDER_FIELD_NOTE], v.order.note));
    persister_rows_close(&rows);
}

static void test_every_optional_field_reaches_event_and_row(void **unused)
{
    (void)unused;
    struct persister_rows rows;
    struct str f[15 + ORDER_FIELD_COUNT];
    persister_rows_init(&rows);
    count = 0;
    struct event_view v = add_with_all_fields(EVENT_ORDER_PLACED);
    v.order.lines_count = 1;
    expect_payload(
        &v, "order.placed",
        "{\"order\":\"0000000040000\",\"status\":\"pending_payment\",\"version\":1,\"lines\":["
        "{\"sku\":\"red\",\"quantity\":1,\"unit_price\":990}],\"amount\":1990,\"currency\":\"EUR\","
        "\"pay_by\":\"1970-01-01T00:15:01.000Z\",\"sale\":\"spring\",\"user\":\"u1\","
        "\"reference\":\"cart 1\",\"from_line\":true,\"rehearsal\":true,"
        "\"replaces\":\"0000000080000\",\"replaced_by\":\"00000000C0000\","
        "\"note\":\"\\\"fragile\\\"\",\"extras\":[{\"label\":\"Ben's van\",\"amount\":490}],"
        "\"goods_amount\":1500,\"paid_with\":\"00000000G0000\",\"payment_pending\":true,"
        "\"extras_version\":1,\"exchanges_closed\":true,\"goodwill_amount\":200,\"strike_id\":7,"
        "\"occurred_at\":\"2026-11-22T15:00:00.123Z\",\"log_index\":100,\"sequence\":1}");
    persister_rows_build(&rows, cluster, events, 1);
    assert_non_null(strstr(persister_rows_copy_sql(&rows, COPY_ORDERS),
                           "reason, reference, from_line, rehearsal, replaces, replaced_by, note, "
                           "extras, paid_with, payment_pending, extras_version, exchanges_closed, "
                           "goodwill_amount, strike_id)"));
    struct copy c = copy_open(&rows.copies[COPY_ORDERS]);
    assert_int_equal(copy_next(&c, f), 28);
    assert_int_equal(number(f[19]), 3 << 22);
    assert_true(str_equal(f[20], v.order.note));
    assert_true(str_equal(f[21], STR_LITERAL("\1[{\"label\":\"Ben's van\",\"amount\":490}]")));
    assert_int_equal(number(f[22]), 4 << 22);
    assert_int_equal(number(f[23]), 1);
    assert_int_equal(number(f[24]), 1);
    assert_int_equal(number(f[25]), 1);
    assert_int_equal(number(f[26]), 200);
    assert_int_equal(number(f[27]), 7);

    count = 0;
    v = add_with_all_fields(EVENT_ORDER_UPDATED);
    keep(&v);
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(
        text_cstring(&rows.later),
        "SELECT holdfast.put_totals(E'[{\"id\":4194304,\"shard\":1,\"amount\":1990,"
        "\"extras\":[{\"label\":\"Ben''s van\",\"amount\":490}],\"paid_with\":16777216,"
        "\"payment_pending\":true,\"extras_version\":1,\"exchanges_closed\":true,"
        "\"goodwill_amount\":200,\"strike_id\":7}]');"
        "SELECT holdfast.put_details(4194304, 1, 901000, E'cart 1', 12582912);"
        "SELECT holdfast.put_texts(4194304, 1, '{note}', E'\"fragile\"');");
    rows.has_batches = true;
    persister_rows_build(&rows, cluster, events, 1);
    assert_string_equal(strstr(text_cstring(&rows.later), "\"exchanges_closed\""),
                        "\"exchanges_closed\":true,\"goodwill_amount\":200,\"strike_id\":7,"
                        "\"pay_by_ms\":901000,\"reference\":\"cart 1\","
                        "\"replaced_by\":12582912,\"note\":\"\\\\\"fragile\\\\\"\"}]');");
    persister_rows_close(&rows);
}

/* Every shipment closes exchanges, and put_totals would write each order's row a second time. */
static void test_a_change_closes_exchanges(void **unused)
{
    (void)unused;
    struct persister_rows rows;
    persister_rows_init(&rows);
    count = 0;
    struct event_view v = add(EVENT_ORDER_PAID, 1, ORDER_PAID, 2);
    v.order.exchanges_closed = true;
    keep(&v);
    persister_rows_build(&rows, cluster, events, count);
    assert_int_equal(rows.change_orders.parameters, 9);
    const struct text *closed = &rows.change_orders.values[8];
    assert_memory_equal(closed->data + closed->len - 5, "\0\0\0\1\1", 5);
    assert_int_equal(rows.later.len, 0);

    count = 0;
    v.has_extras = true; /* The last one was removed. */
    keep(&v);
    persister_rows_build(&rows, cluster, events, count);
    assert_non_null(strstr(text_cstring(&rows.later), "\"exchanges_closed\":true"));
    persister_rows_close(&rows);
}

/* The row may still have goodwill, and change_orders does not remove it. */
static void test_full_refund_after_a_withdrawn_one(void **unused)
{
    (void)unused;
    struct persister_rows rows;
    persister_rows_init(&rows);
    rows.has_batches = true;
    count = 0;
    struct event_view v = add(EVENT_ORDER_PARTIALLY_REFUNDED, 1, ORDER_PAID, 4);
    v.refund = (struct refund_view){.amount = -500};
    keep(&v);
    v = add(EVENT_ORDER_REFUNDED, 1, ORDER_REFUNDED, 5);
    keep(&v);
    persister_rows_build(&rows, cluster, events, count);
    assert_non_null(strstr(text_cstring(&rows.later),
                           "put_totals(E'[{\"id\":4194304,\"shard\":1,\"amount\":1990}]')"));
    persister_rows_close(&rows);
}

static void test_shipments(void **unused)
{
    (void)unused;
    struct persister_rows rows;
    persister_rows_init(&rows);
    count = 0;
    add_simple(EVENT_ORDER_PAID, 1, ORDER_PAID, 2);
    persister_rows_build(&rows, cluster, events, count);
    assert_int_equal(rows.later.len, 0);

    struct event_view v = add(EVENT_ORDER_UNSHIPPED, 1, ORDER_PAID, 4);
    v.shipment = SHIPMENT_UNSHIP;
    v.by = STR_LITERAL("tom");
    v.refund = (struct refund_view){.quantity = {0, -1}, .total_quantity = {1, 1}};
    keep(&v);
    v = add(EVENT_STOCK_SHIPMENT_IMPORTED, 2, ORDER_NONE, 0);
    v.stock = (struct stock_change_view){.sku = STR_LITERAL("it's"), .change = 7};
    keep(&v);
    persister_rows_build(&rows, cluster, events, count);
    assert_int_equal(rows.copy_rows[COPY_STOCK_CHANGES], 0);
    assert_string_equal(
        text_cstring(&rows.later),
        "SELECT holdfast.put_shipments(E'[{\"sequence\":2,\"shard\":1,\"log_index\":101,"
        "\"time_ms\":1795359600124,\"cause\":\"unship\",\"changed_by\":\"tom\","
        "\"skus\":[\"red\",\"blue\"],\"quantities\":[0,-1],\"id\":4194304,\"shipped\":[1,1]},"
        "{\"sequence\":3,\"shard\":2,\"log_index\":102,\"time_ms\":1795359600125,"
        "\"cause\":\"import\",\"skus\":[\"it''s\"],\"quantities\":[7]}]');");
    persister_rows_close(&rows);
}

static void test_event_id(void **unused)
{
    (void)unused;
    static const uint8_t expected[16] = {0x9a, 1, 2, 3, 0xff, 5, 0x86, 0x78,
                                         0x80, 0, 0, 0, 0,    0, 0x01, 0x02};
    uint8_t id[16];
    persister_event_id(cluster, 0x102, id);
    assert_memory_equal(id, expected, 16);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_merging),
        cmocka_unit_test(test_largest_batch),
        cmocka_unit_test(test_partial_refund),
        cmocka_unit_test(test_sale_change),
        cmocka_unit_test(test_payments),
        cmocka_unit_test(test_details),
        cmocka_unit_test(test_largest_order),
        cmocka_unit_test(test_every_optional_field_reaches_event_and_row),
        cmocka_unit_test(test_a_change_closes_exchanges),
        cmocka_unit_test(test_full_refund_after_a_withdrawn_one),
        cmocka_unit_test(test_shipments),
        cmocka_unit_test(test_event_id),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
