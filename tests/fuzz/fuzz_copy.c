/* Events as rows for PostgreSQL: COPY BINARY streams, array parameters, statements, the outbox's JSON
 * (storage/postgres/writer/persister_event.h, persister_rows.h, persister_json.h, persister_escape.h).
 *
 * Input: a script that makes a window of events of all kinds: users, orders, amounts, texts with any
 * bytes that UTF-8 allows. Events of one order follow each other as the engine makes them: placed
 * first. Asserted, for the events as they are and as a database without UTF-8 gets them: each stream
 * is whole by the format's own rules, read here by a second reader: header, the columns that its
 * statement names, the size of each column's type, trailer, as many rows as counted, UTF-8 without
 * NUL; the statements are those that the events need, and no text ends its literal; each payload
 * parses (by jansson) and says what the event says; ids of events are never equal. */
#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "engine/state/event_kind.h"
#include "proto/record/order_id.h"
#include "storage/postgres/writer/persister_escape.h"
#include "storage/postgres/writer/persister_json.h"
#include "storage/postgres/writer/persister_rows.h"
#include "tests/fuzz/events.h"
#include "tests/fuzz/fuzz.h"

#define SHIPMENT_ROW_SIZE_MAX 2048 /* with every byte of its texts escaped */

static struct persister_rows rows;
static const uint8_t cluster_id[16] = {1, 2, 3};

static const char *const functions[CALLS] = {
    "put_refund",      "put_details", "return_payment", "keep_sale_change",
    "keep_unreadable", "return_part", "put_totals",     "put_shipments"};

void fuzz_begin(void)
{
    persister_rows_init(&rows);
}

/* ---- a second reader of what PostgreSQL gets ---- */

static uint32_t big32(struct reader *r)
{
    return __builtin_bswap32(reader_u32(r));
}

static uint16_t big16(struct reader *r)
{
    return __builtin_bswap16(reader_u16(r));
}

/* Else: the size of the type. */
#define TYPE_TEXT  0
#define TYPE_JSONB UINT32_MAX

/* By the column's name: docs/reference/sql-schema.md. */
static uint32_t column_type(enum persister_copy table, struct str column)
{
    static const struct {
        const char *name;
        uint32_t type;
    } columns[] = {
        {"aggregateid", TYPE_TEXT},
        {"aggregatetype", TYPE_TEXT},
        {"amount", 8},
        {"available", 8},
        {"change", 8},
        {"changed_at", 8},
        {"changed_by", TYPE_TEXT},
        {"changed_index", 8},
        {"created_at", 8},
        {"created_index", 8},
        {"currency", TYPE_TEXT},
        {"event_id", TYPE_TEXT},
        {"exchanges_closed", 1},
        {"extras", TYPE_JSONB},
        {"extras_version", 8},
        {"from_line", 1},
        {"goodwill_amount", 8},
        {"id", 8},
        {"kind", TYPE_TEXT},
        {"line", 2},
        {"log_index", 8},
        {"missing", 8},
        {"note", TYPE_TEXT},
        {"order_id", 8},
        {"outcome", TYPE_TEXT},
        {"paid_at", 8},
        {"paid_with", 8},
        {"pay_by", 8},
        {"payload", TYPE_JSONB},
        {"payment_id", TYPE_TEXT},
        {"payment_pending", 1},
        {"quantity", 4},
        {"reason", TYPE_TEXT},
        {"received", 8},
        {"received_at", 8},
        {"reference", TYPE_TEXT},
        {"rehearsal", 1},
        {"replaced_by", 8},
        {"replaces", 8},
        {"reserved", 8},
        {"restocked", 1},
        {"sale_id", TYPE_TEXT},
        {"sequence", 8},
        {"shard", 4},
        {"sku", TYPE_TEXT},
        {"sold", 8},
        {"status", TYPE_TEXT},
        {"strike_id", 8},
        {"type", TYPE_TEXT},
        {"unit_price", 8},
        {"user_id", TYPE_TEXT},
        {"version", 8},
    };
    if (table == COPY_OUTBOX && str_equal(column, STR_LITERAL("id"))) {
        return 16;
    }
    for (size_t i = 0; i < ARRAY_COUNT(columns); i++) {
        if (str_equal(column, str_from(columns[i].name))) {
            return columns[i].type;
        }
    }
    fprintf(stderr, "column_type lacks the column %.*s\n", (int)column.len, column.ptr);
    CHECK_UNREACHABLE();
}

/* The next column that a COPY statement names; *at: behind the last one. */
static struct str next_column(const char **at)
{
    *at += strspn(*at, ", ");
    struct str column = {*at, (uint32_t)strcspn(*at, ",)")};
    *at += column.len;
    return column;
}

static void check_text(struct str text, bool ascii)
{
    CHECK(str_is_utf8(text));
    for (uint32_t i = 0; i < text.len; i++) {
        CHECK(text.ptr[i] != '\0' && (!ascii || (text.ptr[i] & 0x80) == 0));
    }
}

static void check_field(uint32_t type, struct str value, bool ascii)
{
    if (type == TYPE_TEXT) {
        check_text(value, ascii);
    } else if (type == TYPE_JSONB) {
        CHECK(value.len > 0 && value.ptr[0] == 1); /* jsonb's version on the wire */
        check_text((struct str){value.ptr + 1, value.len - 1}, ascii);
        json_t *root = json_loadb(value.ptr + 1, value.len - 1, JSON_REJECT_DUPLICATES, NULL);
        CHECK(root != NULL && (json_is_object(root) || json_array_size(root) > 0));
        json_decref(root);
    } else {
        CHECK(value.len == type);
    }
}

static void check_stream(enum persister_copy table, bool ascii)
{
    struct reader r = reader_init(rows.copies[table].data, rows.copies[table].len);
    const void *signature = reader_bytes(&r, 11);
    CHECK(signature != NULL && memcmp(signature, "PGCOPY\n\377\r\n\0", 11) == 0);
    CHECK(big32(&r) == 0 && big32(&r) == 0);
    const char *sql = persister_rows_copy_sql(&rows, table);
    size_t count = 0;
    for (uint16_t fields; (fields = big16(&r)) != UINT16_MAX; count++) {
        CHECK(!r.failed);
        const char *at = strchr(sql, '(') + 1;
        for (; *at != ')'; fields--) {
            uint32_t type = column_type(table, next_column(&at)), size = big32(&r);
            CHECK(fields > 0);
            if (size != UINT32_MAX) {
                struct str value = {reader_bytes(&r, size), size};
                CHECK(value.ptr != NULL);
                check_field(type, value, ascii);
            }
        }
        CHECK(fields == 0);
    }
    CHECK(!r.failed && reader_left(&r) == 0);
    CHECK(count == rows.copy_rows[table]);
}

/* Reads a literal, '…' or E'…', whose quote is at *at; returns what it says. */
static struct str read_literal(const char **at, bool escaped, char *out, size_t size)
{
    size_t len = 0;
    const char *p = *at + 1;
    for (; *p != '\'' || p[1] == '\''; p++) {
        CHECK(*p != '\0' && len < size);
        if (*p == '\'' || (escaped && *p == '\\')) {
            CHECK(p[0] == p[1]);
            p++;
        }
        out[len++] = *p;
    }
    *at = p + 1;
    return (struct str){out, (uint32_t)len};
}

/* Of some event: the numbers of a refund have a literal, too. */
static bool is_told(const struct events *m, struct str text)
{
    for (size_t i = 0; i < m->count; i++) {
        if (str_equal(text, m->events[i]->note) ||
            str_equal(text, m->events[i]->values[ORDER_FIELD_REFERENCE].text) ||
            str_equal(text, m->events[i]->values[ORDER_FIELD_NOTE].text)) {
            return true;
        }
    }
    return text.len > 1 && text.ptr[0] == '{' && text.ptr[text.len - 1] == '}';
}

/* The argument of put_totals or put_shipments: an array of objects with this number. */
static bool is_batch(struct str text, const char *member)
{
    json_t *root = json_loadb(text.ptr, text.len, JSON_REJECT_DUPLICATES, NULL);
    bool is = json_is_integer(json_object_get(json_array_get(root, 0), member));
    json_decref(root);
    return is;
}

static void check_statements(const struct events *m, const struct text *statements,
                             size_t calls[static CALLS])
{
    static const char begin[] = "SELECT holdfast.";
    const char *at = text_cstring(statements);
    CHECK(strlen(at) == statements->len);
    while (*at != '\0') {
        CHECK(strncmp(at, begin, sizeof begin - 1) == 0);
        at += sizeof begin - 1;
        struct str function = {at, (uint32_t)strcspn(at, "(")};
        int i = 0;
        while (i < CALLS && !str_equal(function, str_from(functions[i]))) {
            i++;
        }
        CHECK(i < CALLS);
        calls[i]++;
        for (at += function.len + 1; *at != ')';) {
            static char text[EVENTS_MAX * ORDER_LINES_MAX * SHIPMENT_ROW_SIZE_MAX];
            if (*at == '\'') {
                struct str literal = read_literal(&at, at[-1] == 'E', text, sizeof text);
                CHECK(i == CALL_PUT_TOTALS      ? is_batch(literal, "amount")
                      : i == CALL_PUT_SHIPMENTS ? is_batch(literal, "sequence")
                                                : is_told(m, literal));
            } else {
                CHECK(isdigit((unsigned char)*at) || strchr("-, E", *at) != NULL);
                at++;
            }
        }
        CHECK(at[1] == ';');
        at += 2;
    }
}

static void check_parameters(const struct persister_parameters *p)
{
    if (p->count == 0) {
        return;
    }
    for (int i = 0; i < p->parameters; i++) {
        const struct text *t = &p->values[i];
        if (p->formats[i] == 0) {
            CHECK(t->len >= 2 && t->data[0] == '{' && t->data[t->len - 1] == '}');
            continue;
        }
        struct reader r = reader_init(t->data, t->len);
        CHECK(big32(&r) == 1);
        (void)big32(&r);
        (void)big32(&r);
        CHECK(big32(&r) == p->count);
        CHECK(big32(&r) == 1);
        for (size_t k = 0; k < p->count; k++) {
            uint32_t size = big32(&r);
            CHECK(size == UINT32_MAX || reader_bytes(&r, size) != NULL || size == 0);
        }
        CHECK(!r.failed && reader_left(&r) == 0);
    }
}

static bool says(const json_t *root, const char *key, struct str text)
{
    const json_t *value = json_object_get(root, key);
    return json_is_string(value) && json_string_length(value) == text.len &&
           (text.len == 0 || memcmp(json_string_value(value), text.ptr, text.len) == 0);
}

static int64_t number(const json_t *root, const char *key)
{
    CHECK(json_is_integer(json_object_get(root, key)));
    return json_integer_value(json_object_get(root, key));
}

static void check_extras(const json_t *root, const struct persister_event *e)
{
    const union persister_value *v = &e->values[ORDER_FIELD_EXTRAS];
    const json_t *extras = json_object_get(root, "extras");
    int64_t amount = v->extras.count > 0 ? number(root, "goods_amount") : e->order_amount;
    CHECK(json_array_size(extras) == v->extras.count && (extras != NULL) == (v->extras.count > 0));
    for (uint32_t i = 0; i < v->extras.count; i++) {
        struct str label = v->extras.items[i].label;
        CHECK(memchr(label.ptr, '\0', label.len) != NULL ||
              says(json_array_get(extras, i), "label", label));
        amount += number(json_array_get(extras, i), "amount");
    }
    CHECK(amount == e->order_amount);
}

static void check_optional_field(const json_t *root, const struct persister_event *e, int field)
{
    const char *key = order_field_rules[field].name;
    const json_t *value = json_object_get(root, key);
    uint64_t id;
    CHECK((value != NULL) == order_fields_have(e->fields, field));
    if (value == NULL) {
        return;
    }
    switch (order_field_rules[field].kind) {
    case ORDER_KIND_FLAG:
    case ORDER_KIND_BOOLEAN:
        CHECK(json_is_true(value));
        break;
    case ORDER_KIND_ORDER:
        CHECK(order_id_parse(str_from(json_string_value(value)), &id) == 0);
        CHECK(id == e->values[field].number);
        break;
    case ORDER_KIND_NUMBER:
        CHECK((uint64_t)json_integer_value(value) == e->values[field].number);
        break;
    case ORDER_KIND_TEXT:
        CHECK(says(root, key, e->values[field].text));
        break;
    case ORDER_KIND_EXTRAS:
        break;
    }
}

static void check_order(const json_t *root, const struct persister_event *e)
{
    uint64_t id;
    struct str reason = e->reason;
    CHECK(order_id_parse(str_from(json_string_value(json_object_get(root, "order"))), &id) == 0);
    CHECK(id == e->order);
    CHECK(json_array_size(json_object_get(root, "lines")) == e->lines_count);
    CHECK(number(root, "amount") == e->order_amount);
    check_extras(root, e);
    for (int i = 0; i < ORDER_FIELD_COUNT; i++) {
        check_optional_field(root, e, i);
    }
    CHECK(!persister_event_has_payment(e) || says(root, "payment", e->payment));
    CHECK(reason.len == 0 || memchr(reason.ptr, '\0', reason.len) != NULL ||
          says(root, "reason", reason));
}

static void check_payload(const struct persister_event *e)
{
    struct text t = TEXT_INIT;
    persister_write_payload(&t, e);
    json_t *root = json_loadb(t.data, t.len, JSON_REJECT_DUPLICATES, NULL);
    CHECK(root != NULL);
    CHECK((uint64_t)number(root, "sequence") == e->sequence);
    CHECK((uint64_t)number(root, "log_index") == e->index);
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(e->time_ms, time);
    CHECK(says(root, "occurred_at", str_from(time)));
    if (e->stock != NULL) {
        CHECK(says(root, "sku", e->stock->sku));
        CHECK(number(root, "available") == e->stock->available);
    } else if (event_is_about_payment(e->kind)) {
        CHECK(says(root, "payment", e->payment));
        CHECK(number(root, "paid_amount") == e->paid_amount);
    } else if (e->sale_change != NULL) {
        CHECK(says(root, "sale", e->sale));
        CHECK(says(root, "by", e->by));
        CHECK(json_is_object(json_object_get(root, "fields")));
    } else {
        CHECK(says(root, "sale", e->sale));
        CHECK(says(root, "user", e->user));
    }
    if (persister_event_has_order(e)) {
        check_order(root, e);
    }
    json_decref(root);
    text_close(&t);
}

/* With has_batches, one statement replaces those for single orders. */
static void check_batches(const struct events *m)
{
    size_t calls[CALLS] = {0};
    rows.has_batches = true;
    persister_rows_build(&rows, cluster_id, m->events, m->count);
    rows.has_batches = false;
    check_statements(m, &rows.later, calls);
    size_t single =
        m->calls[CALL_PUT_TOTALS] + m->calls[CALL_PUT_REFUND] + m->calls[CALL_PUT_DETAILS];
    CHECK(calls[CALL_PUT_TOTALS] == (single > 0 ? 1 : 0));
    CHECK(rows.refunds.len == 0 && calls[CALL_PUT_DETAILS] == 0);
}

/* ascii: the events are escaped. */
static void check_rows(const struct events *m, bool ascii)
{
    persister_rows_build(&rows, cluster_id, m->events, m->count);
    for (int table = 0; table < COPY_COUNT; table++) {
        check_stream((enum persister_copy)table, ascii);
    }
    CHECK(rows.copy_rows[COPY_OUTBOX] == m->count);
    check_parameters(&rows.change_orders);
    check_parameters(&rows.put_eligibilities);
    size_t calls[CALLS] = {0};
    check_statements(m, &rows.refunds, calls);
    check_statements(m, &rows.later, calls);
    CHECK(memcmp(calls, m->calls, sizeof calls) == 0);
    for (size_t i = 0; i < m->count; i++) {
        check_payload(m->events[i]);
    }
    check_batches(m);
}

void fuzz_one(const uint8_t *data, size_t size)
{
    static struct events made;
    struct reader r = reader_init(data, size);
    events_make(&made, &r);
    if (made.count == 0) {
        return;
    }
    check_rows(&made, false);
    struct arena escaped;
    arena_init(&escaped);
    persister_escape_events(made.events, made.count, &escaped);
    check_rows(&made, true);
    arena_close(&escaped);
    uint8_t before[16] = {0}, id[16];
    for (uint64_t sequence = 1; sequence <= made.count; sequence++) {
        persister_event_id(cluster_id, sequence, id);
        CHECK(memcmp(id, before, sizeof id) != 0);
        memcpy(before, id, sizeof id);
    }
}

/* Bytes without a pattern that choices could follow; the first one chooses the kind of event. */
static void seed(const char *name, unsigned number, size_t size)
{
    uint8_t out[1024];
    char file[32];
    uint64_t state = number * 0x9E3779B97F4A7C15u;
    CHECK(size <= sizeof out);
    for (size_t i = 0; i < size; i++) {
        state = state * 6364136223846793005u + 1442695040888963407u;
        out[i] = (uint8_t)(state >> 56);
    }
    out[0] = (uint8_t)(number - 1);
    snprintf(file, sizeof file, "%s-%u", name, number);
    fuzz_seed(file, out, size);
}

void fuzz_seeds(void)
{
    for (unsigned kind = 1; kind <= EVENT_KIND_MAX; kind++) {
        seed("kind", kind, 160);
        seed("many", kind, 1024);
    }
}
