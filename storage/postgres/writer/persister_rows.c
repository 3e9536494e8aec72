/* See persister_rows.h. Formats: PostgreSQL's COPY BINARY (documentation of COPY, "Binary Format")
 * and array_recv: all integers big-endian, times as microseconds since 2000-01-01. */
#include "storage/postgres/writer/persister_rows.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/clock.h"
#include "engine/views.h"
#include "proto/record/order_id.h"
#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/writer/persister.h"
#include "storage/postgres/writer/persister_json.h"
#include "storage/postgres/writer/persister_merge.h"
#include "storage/postgres/writer/persister_shipments.h"
#include "storage/postgres/writer/persister_totals.h"

/* The columns that put_order writes before the optional ones. */
#define ORDER_CORE_COLUMNS                                                                         \
    "id, shard, status, version, amount, created_at, pay_by, changed_at, created_index, "          \
    "changed_index, currency, sale_id, user_id, restocked, reason"
#define ORDER_CORE_COLUMNS_COUNT 15

static const char *const copy_sql[COPY_COUNT] = {
    [COPY_ORDER_LINES] =
        "COPY holdfast.order_lines (order_id, shard, line, quantity, unit_price, sku) "
        "FROM STDIN (FORMAT binary)",
    [COPY_PAYMENTS] =
        "COPY holdfast.payments (sequence, shard, order_id, amount, log_index, received_at, "
        "currency, outcome, payment_id, reason, event_id, paid_at) FROM STDIN (FORMAT binary)",
    [COPY_STOCK_CHANGES] =
        "COPY holdfast.stock_changes (sku, sequence, shard, kind, change, received, available, "
        "reserved, sold, missing, order_id, log_index, changed_at, changed_by, reason) "
        "FROM STDIN (FORMAT binary)",
    [COPY_OUTBOX] =
        "COPY holdfast.outbox (id, aggregatetype, aggregateid, type, payload, shard, log_index, "
        "sequence, created_at) FROM STDIN (FORMAT binary)",
};
const char *const persister_change_orders_sql =
    "SELECT holdfast.change_orders($1, $2, $3::holdfast.order_status[], $4, $5, $6, $7, $8, $9)";
const char *const persister_put_eligibilities_sql =
    "SELECT holdfast.put_eligibilities($1, $2, $3, $4, $5, $6, $7)";

/* Types of pg_type.dat that cannot change. */
enum {
    OID_BOOL = 16,
    OID_INT8 = 20,
    OID_INT4 = 23,
    OID_TEXT = 25,
    OID_TIMESTAMPTZ = 1184,
    OID_BOOL_ARRAY = 1000,
    OID_INT4_ARRAY = 1007,
    OID_TEXT_ARRAY = 1009,
    OID_INT8_ARRAY = 1016,
    OID_TIMESTAMPTZ_ARRAY = 1185
};

#define EPOCH_2000_MS 946684800000ll

/* ---- binary writing: room is reserved by the row, then filled without further checks ---- */

static char *put_u16(char *at, uint16_t value)
{
    store_u16(at, __builtin_bswap16(value));
    return at + 2;
}

static char *put_u32(char *at, uint32_t value)
{
    store_u32(at, __builtin_bswap32(value));
    return at + 4;
}

static char *put_u64(char *at, uint64_t value)
{
    store_u64(at, __builtin_bswap64(value));
    return at + 8;
}

/* Fields: a length, then the value. */
static char *field_i16(char *at, uint16_t value)
{
    return put_u16(put_u32(at, 2), value);
}

static char *field_i32(char *at, uint32_t value)
{
    return put_u32(put_u32(at, 4), value);
}

static char *field_i64(char *at, uint64_t value)
{
    return put_u64(put_u32(at, 8), value);
}

static char *field_time(char *at, int64_t ms)
{
    return field_i64(at, (uint64_t)((ms - EPOCH_2000_MS) * 1000));
}

static char *field_null(char *at)
{
    return put_u32(at, UINT32_MAX);
}

static char *field_bool(char *at, bool value)
{
    at = put_u32(at, 1);
    *at = value ? 1 : 0;
    return at + 1;
}

/* Identifiers and literals: no byte in them needs care. */
static char *field_str(char *at, struct str s)
{
    at = put_u32(at, s.len);
    memcpy(at, s.ptr, s.len);
    return at + s.len;
}

/* People's text: PostgreSQL cannot store NUL, so U+FFFD stands for it. At most three times as long.
 */
static char *field_text(char *at, struct str s)
{
    char *start = at + 4;
    char *to = start;
    for (uint32_t i = 0; i < s.len; i++) {
        if (s.ptr[i] == '\0') {
            *to++ = (char)0xEF;
            *to++ = (char)0xBF;
            *to++ = (char)0xBD;
        } else {
            *to++ = s.ptr[i];
        }
    }
    put_u32(at, (uint32_t)(to - start));
    return to;
}

static char *field_text_or_null(char *at, struct str s)
{
    return s.len > 0 ? field_text(at, s) : field_null(at);
}

/* Ends the row that was written into reserved room. */
static void grow_to(struct text *t, const char *at)
{
    t->len = (size_t)(at - t->data);
    CHECK(t->len < t->capacity);
    t->data[t->len] = '\0';
}

static void copy_begin(struct text *t)
{
    static const char header[19] = "PGCOPY\n\377\r\n"; /* then flags and extension length, both 0 */
    text_clear(t);
    text_append(t, header, sizeof header);
}

static void copy_end(struct text *t)
{
    text_append(t, "\xFF\xFF", 2);
}

/* ---- arrays ---- */

static void array_begin(struct persister_parameters *p, int i, uint32_t array_type)
{
    p->types[i] = array_type;
    p->formats[i] = array_type != 0;
    text_clear(&p->values[i]);
    if (array_type != 0) {
        text_append(&p->values[i], (char[20]){0}, 20); /* the header, filled by array_end */
    } else {
        text_append(&p->values[i], "{", 1);
    }
}

static void array_end(struct persister_parameters *p, int i, uint32_t element_type)
{
    if (p->types[i] == 0) {
        p->values[i].data[p->values[i].len - 1] = '}'; /* in place of the last comma */
        return;
    }
    char *at = put_u32(p->values[i].data, 1); /* dimensions */
    at = put_u32(at, 1);                      /* there may be NULLs */
    at = put_u32(at, element_type);
    at = put_u32(at, (uint32_t)p->count);
    put_u32(at, 1); /* lower bound */
}

/* Elements of an array and fields of a row have the same form. */
static void append_i32(struct text *t, uint32_t value)
{
    grow_to(t, field_i32(text_reserve(t, 8), value));
}

static void append_i64(struct text *t, uint64_t value)
{
    grow_to(t, field_i64(text_reserve(t, 12), value));
}

static void append_time(struct text *t, int64_t ms)
{
    grow_to(t, field_time(text_reserve(t, 12), ms));
}

static void append_str(struct text *t, struct str s)
{
    grow_to(t, field_text(text_reserve(t, 4 + 3 * (size_t)s.len), s));
}

static void append_null(struct text *t)
{
    grow_to(t, field_null(text_reserve(t, 4)));
}

static void append_bool(struct text *t, bool value)
{
    grow_to(t, field_bool(text_reserve(t, 5), value));
}

/* ---- rows ---- */

/* Names of the type holdfast.order_status. */
static struct str status_name(const struct persister_event *e)
{
    return str_from(order_status_name(e->status));
}

static struct str outcome_name(const struct persister_event *e)
{
    return e->kind == EVENT_ORDER_PAID          ? STR_LITERAL("paid")
           : e->kind == EVENT_ORDER_REFUND_DUE  ? STR_LITERAL("refund_due")
           : e->kind == EVENT_PAYMENT_UNMATCHED ? STR_LITERAL("unmatched")
                                                : STR_LITERAL("rejected");
}

/* Bytes that the texts of one event take at most in a row, NULs replaced. */
static size_t texts_size(const struct persister_event *e)
{
    return (size_t)e->sale.len + e->user.len + e->payment.len + 3 * (size_t)e->reason.len;
}

static char *field_order_or_null(char *at, uint64_t order)
{
    return order != 0 ? field_i64(at, order) : field_null(at);
}

static void put_extras(struct text *t, const union persister_value *extras)
{
    size_t start = t->len;
    text_append(t, "\0\0\0\0\1", 5); /* the size, known at the end, and jsonb_recv's version */
    persister_append_extras(t, extras);
    put_u32(t->data + start, (uint32_t)(t->len - start - 4));
}

static void put_optional_column(struct text *t, const struct persister_event *e, int field)
{
    enum order_field_kind kind = order_field_rules[field].kind;
    bool is_set = order_fields_have(e->fields, field);
    if (!is_set && kind != ORDER_KIND_BOOLEAN) {
        append_null(t);
        return;
    }
    switch (kind) {
    case ORDER_KIND_FLAG:
    case ORDER_KIND_BOOLEAN:
        append_bool(t, is_set);
        break;
    case ORDER_KIND_ORDER:
    case ORDER_KIND_NUMBER:
        append_i64(t, e->values[field].number);
        break;
    case ORDER_KIND_TEXT:
        append_str(t, e->values[field].text);
        break;
    case ORDER_KIND_EXTRAS:
        put_extras(t, &e->values[field]);
        break;
    }
}

static void put_order(struct persister_rows *r, const struct merged *m)
{
    struct text *t = &r->copies[COPY_ORDERS];
    const struct persister_event *p = m->placed, *l = m->last;
    size_t size = 256 + texts_size(p) + (m->refunded != NULL ? texts_size(m->refunded) : 0);
    char *at = text_reserve(t, size);
    at = put_u16(at, (uint16_t)(ORDER_CORE_COLUMNS_COUNT + __builtin_popcount(r->order_fields)));
    at = field_i64(at, p->order);
    at = field_i32(at, p->shard);
    at = field_str(at, status_name(l));
    at = field_i64(at, l->version);
    at = field_i64(at, (uint64_t)l->order_amount);
    at = field_time(at, p->created_ms);
    at = field_time(at, l->pay_by_ms);
    at = field_time(at, l->time_ms);
    at = field_i64(at, p->created_index);
    at = field_i64(at, l->index);
    at = field_str(at, str_from(p->order_currency));
    at = field_str(at, p->sale);
    at = field_str(at, p->user);
    if (m->refunded != NULL) {
        at = field_bool(at, m->refunded->restocked);
        at = field_text_or_null(at, m->refunded->reason);
    } else {
        at = field_null(field_null(at));
    }
    grow_to(t, at);
    for (uint32_t rest = r->order_fields; rest != 0; rest &= rest - 1) {
        put_optional_column(t, l, __builtin_ctz(rest));
    }
}

static void put_lines(struct text *t, const struct persister_event *p)
{
    for (uint16_t i = 0; i < p->lines_count; i++) {
        const struct persister_line *l = &p->lines[i];
        char *at = text_reserve(t, 64 + (size_t)l->sku.len);
        at = put_u16(at, 6);
        at = field_i64(at, p->order);
        at = field_i32(at, p->shard);
        at = field_i16(at, i + 1);
        at = field_i32(at, l->quantity);
        at = field_i64(at, (uint64_t)l->unit_price);
        grow_to(t, field_str(at, l->sku));
    }
}

static void put_payment(struct text *t, const struct persister_event *e)
{
    char *at = text_reserve(t, 176 + texts_size(e) + 3 * (size_t)e->note.len);
    at = put_u16(at, 12);
    at = field_i64(at, e->sequence);
    at = field_i32(at, e->shard);
    at = field_order_or_null(at, e->order);
    at = field_i64(at, (uint64_t)e->paid_amount);
    at = field_i64(at, e->index);
    at = field_time(at, e->time_ms);
    at = field_str(at, str_from(e->paid_currency));
    at = field_str(at, outcome_name(e));
    at = field_str(at, e->payment);
    at = field_text_or_null(at, e->reason);
    at = str_equal(e->note, e->payment) ? field_null(at) : field_text_or_null(at, e->note);
    at = e->paid_ms != 0 ? field_time(at, e->paid_ms) : field_null(at);
    grow_to(t, at);
}

static void put_stock_change(struct text *t, const struct persister_event *e)
{
    const struct stock_change_view *s = e->stock;
    char *at = text_reserve(t, 256 + 3 * ((size_t)s->sku.len + s->by.len + s->reason.len));
    at = put_u16(at, 15);
    at = field_text(at, s->sku);
    at = field_i64(at, e->sequence);
    at = field_i32(at, e->shard);
    at = field_str(at, str_from(stock_change_kind_name(s->kind)));
    at = field_i64(at, (uint64_t)s->change);
    at = field_i64(at, (uint64_t)s->received);
    at = field_i64(at, (uint64_t)s->available);
    at = field_i64(at, (uint64_t)s->reserved);
    at = field_i64(at, (uint64_t)s->sold);
    at = field_i64(at, (uint64_t)s->missing);
    at = field_order_or_null(at, s->order);
    at = field_i64(at, e->index);
    at = field_time(at, e->time_ms);
    at = field_text_or_null(at, s->by);
    grow_to(t, field_text_or_null(at, s->reason));
}

void persister_event_id(const uint8_t cluster_id[16], uint64_t sequence, uint8_t id[16])
{
    memcpy(id, cluster_id, 6);
    id[6] = (uint8_t)(0x80 | cluster_id[6] >> 4); /* version 8 */
    id[7] = (uint8_t)(cluster_id[6] << 4 | cluster_id[7] >> 4);
    store_u64(id + 8,
              __builtin_bswap64(1ull << 63 | (sequence & ((1ull << 62) - 1)))); /* variant 10 */
}

/* An id as a part of "SALE/USER": a slash in it, and hence a percent sign, is percent-encoded. At
 * most three times as long. */
static char *put_part(char *at, struct str id)
{
    for (uint32_t i = 0; i < id.len; i++) {
        if (id.ptr[i] == '/' || id.ptr[i] == '%') {
            memcpy(at, id.ptr[i] == '/' ? "%2F" : "%25", 3);
            at += 3;
        } else {
            *at++ = id.ptr[i];
        }
    }
    return at;
}

static void put_outbox(struct text *t, const uint8_t cluster_id[16],
                       const struct persister_event *e)
{
    size_t sku_size = e->stock != NULL ? e->stock->sku.len : 0;
    char *at = text_reserve(t, 256 + e->payment.len + 3 * (sku_size + e->sale.len + e->user.len));
    at = put_u16(at, 9);
    at = put_u32(at, 16);
    persister_event_id(cluster_id, e->sequence, (uint8_t *)at);
    at += 16;
    if (persister_event_has_order(e)) {
        char id[ORDER_ID_TEXT_SIZE];
        order_id_format(e->order, id);
        at = field_str(at, STR_LITERAL("order"));
        at = field_str(at, (struct str){id, ORDER_ID_TEXT_SIZE - 1});
    } else if (e->stock != NULL) {
        at = field_str(at, STR_LITERAL("sku"));
        at = field_text(at, e->stock->sku);
    } else if (e->sale_change != NULL) {
        at = field_str(at, STR_LITERAL("sale"));
        at = field_text(at, e->sale);
    } else if (event_is_about_payment(e->kind)) {
        at = field_str(at, STR_LITERAL("payment"));
        at = field_str(at, e->payment);
    } else {
        at = field_str(at, STR_LITERAL("eligibility"));
        char *size_at = at;
        at = put_part(put_u32(at, 0), e->sale);
        *at++ = '/';
        at = put_part(at, e->user);
        put_u32(size_at, (uint32_t)(at - size_at - 4));
    }
    at = field_str(at, str_from(event_kind_name(e->kind)));
    grow_to(t, at);
    size_t start = t->len;
    at = put_u32(text_reserve(t, 5), 0); /* the size, known at the end */
    *at = 1;                             /* version of jsonb_recv's format: then the text */
    grow_to(t, at + 1);
    persister_write_payload(t, e);
    put_u32(t->data + start, (uint32_t)(t->len - start - 4));
    at = text_reserve(t, 64);
    at = field_i32(at, e->shard);
    at = field_i64(at, e->index);
    at = field_i64(at, e->sequence);
    grow_to(t, field_time(at, e->time_ms));
}

/* Parameters of persister_change_orders_sql. The third has no binary form: an enum's type is only
 * known to the database. */
static void put_changes(struct persister_parameters *p, const struct persister_merge *m)
{
    static const uint32_t types[] = {OID_INT8_ARRAY, OID_INT4_ARRAY,        0,
                                     OID_INT8_ARRAY, OID_TIMESTAMPTZ_ARRAY, OID_INT8_ARRAY,
                                     OID_BOOL_ARRAY, OID_TEXT_ARRAY,        OID_BOOL_ARRAY};
    static const uint32_t elements[] = {OID_INT8, OID_INT4, 0,        OID_INT8, OID_TIMESTAMPTZ,
                                        OID_INT8, OID_BOOL, OID_TEXT, OID_BOOL};
    struct text *v = p->values;
    p->count = 0;
    p->parameters = ARRAY_COUNT(types);
    for (int i = 0; i < p->parameters; i++) {
        array_begin(p, i, types[i]);
    }
    for (size_t i = 0; i < m->orders_count; i++) {
        const struct merged *x = &m->orders[i];
        if (x->placed != NULL) {
            continue;
        }
        p->count++;
        append_i64(&v[0], x->last->order);
        append_i32(&v[1], x->last->shard);
        text_append_str(&v[2], status_name(x->last));
        text_append(&v[2], ",", 1);
        append_i64(&v[3], x->last->version);
        append_time(&v[4], x->last->time_ms);
        append_i64(&v[5], x->last->index);
        if (x->refunded != NULL) {
            append_bool(&v[6], x->refunded->restocked);
        } else {
            append_null(&v[6]);
        }
        struct str reason = x->refunded != NULL ? x->refunded->reason : (struct str){"", 0};
        if (reason.len > 0) {
            append_str(&v[7], reason);
        } else {
            append_null(&v[7]);
        }
        if (order_fields_have(x->last->fields, ORDER_FIELD_EXCHANGES_CLOSED)) {
            append_bool(&v[8], true);
        } else {
            append_null(&v[8]);
        }
    }
    for (int i = 0; i < p->parameters && p->count > 0; i++) {
        array_end(p, i, elements[i]);
    }
}

static void put_eligibilities(struct persister_parameters *p, const struct persister_merge *m)
{
    static const uint32_t types[] = {OID_TEXT_ARRAY, OID_TEXT_ARRAY,        OID_INT4_ARRAY,
                                     OID_BOOL_ARRAY, OID_TIMESTAMPTZ_ARRAY, OID_INT8_ARRAY,
                                     OID_INT8_ARRAY};
    static const uint32_t elements[] = {OID_TEXT,        OID_TEXT, OID_INT4, OID_BOOL,
                                        OID_TIMESTAMPTZ, OID_INT8, OID_INT8};
    struct text *v = p->values;
    p->count = m->eligibilities_count;
    p->parameters = ARRAY_COUNT(types);
    for (int i = 0; i < p->parameters; i++) {
        array_begin(p, i, types[i]);
    }
    for (size_t i = 0; i < m->eligibilities_count; i++) {
        const struct persister_event *e = m->eligibilities[i].last;
        append_str(&v[0], e->sale);
        append_str(&v[1], e->user);
        append_i32(&v[2], e->shard);
        append_bool(&v[3], e->kind == EVENT_ELIGIBILITY_GRANTED);
        append_time(&v[4], e->time_ms);
        append_i64(&v[5], e->index);
        append_i64(&v[6], e->sequence);
    }
    for (int i = 0; i < p->parameters && p->count > 0; i++) {
        array_end(p, i, elements[i]);
    }
}

/* Without has_batches, each refund is a statement of its own. */
static void put_refund(struct persister_rows *r, const struct merged *m)
{
    const struct persister_event *e = m->gave_back;
    if (r->has_batches || !merged_needs_refund(m)) {
        return;
    }
    text_appendf(&r->refunds, "SELECT holdfast.put_refund(%" PRId64 ", %u, %" PRId64 ", '{",
                 (int64_t)e->order, e->shard, e->refunded_amount);
    for (uint32_t i = 0; i < e->lines_count; i++) {
        text_appendf(&r->refunds, "%s%u", i > 0 ? "," : "", e->lines[i].refunded);
    }
    text_appendf(&r->refunds, "}');");
}

/* What few payments need beyond their row, and the end of a payment that was to be returned. */
static void put_payment_more(struct persister_rows *r, const struct persister_event *e)
{
    bool returned = e->kind == EVENT_PAYMENT_RETURNED;
    if (e->kind == EVENT_PAYMENT_PARTIALLY_RETURNED) {
        text_appendf(&r->later, "SELECT holdfast.return_part(%" PRIu64 ", %u);", e->sequence,
                     e->shard);
        return;
    }
    if (!returned && (e->unreadable.len > 0 || e->review != REVIEW_NONE)) {
        text_appendf(&r->later, "SELECT holdfast.keep_unreadable(%" PRIu64 ", %u);", e->sequence,
                     e->shard);
    }
    if (returned) {
        text_appendf(&r->later, "SELECT holdfast.return_payment(%" PRIu64 ", %u, %" PRId64 ", ",
                     e->reported, e->shard, e->time_ms);
        sql_put_literal(&r->later, e->note);
        text_appendf(&r->later, ");");
    }
}

/* Without has_batches, the deadline, texts and successor of each existing row are statements of their own. */
static void put_details(struct persister_rows *r, const struct merged *m)
{
    const struct persister_event *e = m->last;
    if (r->has_batches || !merged_needs_details(m)) {
        return;
    }
    text_appendf(&r->later, "SELECT holdfast.put_details(%" PRIu64 ", %u, %" PRId64 ", ", e->order,
                 e->shard, e->pay_by_ms);
    sql_put_literal(&r->later, e->values[ORDER_FIELD_REFERENCE].text);
    text_appendf(&r->later, ", %" PRIu64 ");", e->values[ORDER_FIELD_REPLACED_BY].number);
    if (e->has_texts) {
        text_appendf(&r->later, "SELECT holdfast.put_texts(%" PRIu64 ", %u, '{note}', ", e->order,
                     e->shard);
        sql_put_literal(&r->later, e->values[ORDER_FIELD_NOTE].text);
        text_appendf(&r->later, ");");
    }
}

/* New rows get the optional columns only if one of them has such a field. */
static void choose_order_columns(struct persister_rows *r, const struct persister_merge *m)
{
    r->order_fields = 0;
    for (size_t i = 0; i < m->orders_count; i++) {
        if (m->orders[i].placed != NULL && m->orders[i].last->fields != 0) {
            r->order_fields = (1U << ORDER_FIELD_COUNT) - 1;
        }
    }
    text_clear(&r->orders_sql);
    text_appendf(&r->orders_sql, "COPY holdfast.orders (" ORDER_CORE_COLUMNS);
    order_fields_append_names(&r->orders_sql, r->order_fields, "");
    text_appendf(&r->orders_sql, ") FROM STDIN (FORMAT binary)");
}

/* The history of sales takes what it needs from the outbox. */
static void put_sale_change(struct persister_rows *r, const struct persister_event *e)
{
    text_appendf(&r->later, "SELECT holdfast.keep_sale_change(%" PRIu64 ", %u);", e->sequence,
                 e->shard);
}

void persister_rows_build(struct persister_rows *r, const uint8_t cluster_id[16],
                          const struct persister_event *const *events, size_t count)
{
    CHECK(count <= PERSISTER_BATCH_EVENTS_MAX);
    struct persister_merge *m = r->merge;
    persister_merge_events(m, events, count);
    for (int i = 0; i < COPY_COUNT; i++) {
        copy_begin(&r->copies[i]);
        r->copy_rows[i] = 0;
    }
    text_clear(&r->refunds);
    text_clear(&r->later);
    text_clear(&r->missing);
    choose_order_columns(r, m);
    persister_totals_write(r);
    persister_shipments_write(&r->later, events, count, &r->json);
    for (size_t i = 0; i < m->orders_count; i++) {
        put_refund(r, &m->orders[i]);
        put_details(r, &m->orders[i]);
        if (m->orders[i].placed != NULL) {
            put_order(r, &m->orders[i]);
            put_lines(&r->copies[COPY_ORDER_LINES], m->orders[i].placed);
            r->copy_rows[COPY_ORDERS]++;
            r->copy_rows[COPY_ORDER_LINES] += m->orders[i].placed->lines_count;
        }
    }
    for (size_t i = 0; i < count; i++) {
        put_outbox(&r->copies[COPY_OUTBOX], cluster_id, events[i]);
        r->copy_rows[COPY_OUTBOX]++;
        if (events[i]->kind == EVENT_STOCK_CHANGED) {
            put_stock_change(&r->copies[COPY_STOCK_CHANGES], events[i]);
            r->copy_rows[COPY_STOCK_CHANGES]++;
        }
        if (persister_event_has_payment(events[i])) {
            put_payment(&r->copies[COPY_PAYMENTS], events[i]);
            r->copy_rows[COPY_PAYMENTS]++;
        }
        put_payment_more(r, events[i]);
        if (events[i]->sale_change != NULL) {
            put_sale_change(r, events[i]);
        }
    }
    for (int i = 0; i < COPY_COUNT; i++) {
        copy_end(&r->copies[i]);
    }
    put_changes(&r->change_orders, m);
    put_eligibilities(&r->put_eligibilities, m);
}

const char *persister_rows_copy_sql(const struct persister_rows *r, enum persister_copy copy)
{
    return copy == COPY_ORDERS ? text_cstring(&r->orders_sql) : copy_sql[copy];
}

void persister_rows_init(struct persister_rows *r)
{
    *r = (struct persister_rows){.merge = malloc(sizeof(struct persister_merge))};
    CHECK(r->merge != NULL);
}

void persister_rows_close(struct persister_rows *r)
{
    for (int i = 0; i < COPY_COUNT; i++) {
        text_close(&r->copies[i]);
    }
    for (int i = 0; i < PERSISTER_PARAMETERS_MAX; i++) {
        text_close(&r->change_orders.values[i]);
        text_close(&r->put_eligibilities.values[i]);
    }
    text_close(&r->orders_sql);
    text_close(&r->json);
    text_close(&r->refunds);
    text_close(&r->later);
    text_close(&r->missing);
    free(r->merge);
    r->merge = NULL;
}
