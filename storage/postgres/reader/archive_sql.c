/* See archive_sql.h. */
#include "storage/postgres/reader/archive_sql.h"

#include <inttypes.h>
#include <stdio.h>

#include "engine/views/payment_find.h"
#include "proto/record/records.h"
#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/reader/archive_columns.h"
#include "storage/postgres/reader/archive_history.h"

/* For each extra "AMOUNT SIZE LABEL", where SIZE counts the label's bytes. */
#define EXTRAS_SQL(extras)                                                                         \
    "CASE WHEN jsonb_typeof(" extras ") = 'array' THEN"                                            \
    " (SELECT string_agg(concat_ws(' ', e ->> 'amount',"                                           \
    " length(convert_to(e ->> 'label', 'UTF8')), e ->> 'label'), '' ORDER BY n)"                   \
    " FROM jsonb_array_elements(" extras ") WITH ORDINALITY AS y(e, n)) END"

/* The units that left the stock with the last refund of a refunded order, as an object by SKU. One that was paid too late had
 * none. OFFSET 0: once for each order. */
#define CONSUMED_SQL(outcome)                                                                      \
    " LEFT JOIN LATERAL (SELECT CASE WHEN o.status = 'refunded' AND " outcome                      \
    " IS DISTINCT FROM 'refund_due' THEN (SELECT jsonb_object_agg(u ->> 'sku', u -> 'quantity')"   \
    " FROM (SELECT * FROM holdfast.refunds WHERE order_id = o.id ORDER BY sequence DESC LIMIT 1) " \
    "r,"                                                                                           \
    " jsonb_array_elements(r.units) u WHERE NOT r.restocked) END AS units OFFSET 0) c ON true"

/* The last refund of an order that has such units. */
#define WRITE_OFF_EVENT_SQL                                                                        \
    "CASE WHEN c.units IS NOT NULL THEN"                                                           \
    " (SELECT max(sequence) FROM holdfast.refunds WHERE order_id = o.id) END"

/* How many of those units were shipped, likewise by SKU: that refund lowered `shipped` in an event between the previous refund and
 * itself. The inner OFFSET 0: by the index of orders. */
#define CONSUMED_SHIPPED_SQL                                                                       \
    " LEFT JOIN LATERAL (SELECT CASE WHEN c.units IS NOT NULL THEN"                                \
    " (SELECT jsonb_object_agg(t.sku, t.units) FROM (SELECT s.sku, -sum(s.quantity) AS units"      \
    " FROM (SELECT * FROM holdfast.shipments WHERE order_id = o.id OFFSET 0) s"                    \
    " WHERE s.cause = 'refund' AND s.quantity < 0"                                                 \
    " AND s.sequence > coalesce((SELECT sequence FROM holdfast.refunds WHERE order_id = o.id"      \
    " ORDER BY sequence DESC OFFSET 1 LIMIT 1), 0) GROUP BY s.sku) t) END AS units OFFSET 0) h"    \
    " ON true"

/* Whether the platform has reported a refund that the shop had not recorded. OFFSET 0: by the index of orders. */
#define PLATFORM_REFUND_SQL                                                                        \
    "CASE WHEN o.refunded_amount > 0 THEN (SELECT count(*)"                                        \
    " FROM (SELECT * FROM holdfast.refunds WHERE order_id = o.id OFFSET 0) f"                      \
    " WHERE f.refunded_by = 'platform' AND f.amount > 0) END"

/* A list does not join the payments. The argument is the order's shard. */
#define OUTCOME_SQL                                                                                \
    "(SELECT outcome FROM holdfast.payments WHERE order_id = o.id AND shard = %s"                  \
    " AND outcome IN ('paid', 'refund_due') ORDER BY sequence DESC LIMIT 1)"

/* One order line of COLUMN_LINES. The arguments are SQL expressions. */
static void put_line(const char *consumed, const char *consumed_shipped, struct text *sql)
{
    text_appendf(sql,
                 "concat(l.quantity, ',', l.unit_price, ',', l.refunded, ',', l.shipped, ',', %s,"
                 " ',', %s, ',', l.sku, chr(10))",
                 consumed, consumed_shipped);
}

/* The columns from COLUMN_EXTRAS on, of the order `o`. */
static void put_fields(struct text *sql)
{
    text_appendf(sql, ", " EXTRAS_SQL("o.extras") ", getdatabaseencoding()");
    for (size_t i = 1; i < record_order.count; i++) {
        const struct record_field *f = &record_order.fields[i];
        if (!archive_has_column(f)) {
            continue;
        }
        if ((f->how & SHOW_KINDS) == SHOW_TIME) {
            text_appendf(sql, ", (date_part('epoch', o.%s) * 1000)::bigint", f->json);
        } else {
            text_appendf(sql, ", o.%s", f->json);
        }
    }
    text_appendf(sql, ", pg_backend_pid() AS pid");
}

/* Returns exactly one row. id, shard: SQL expressions. */
static void put_order_query(const struct archive_question *q, const char *id, const char *shard,
                            struct text *sql)
{
    text_appendf(sql,
                 "SELECT (SELECT replace(cluster_id::text, '-', '') FROM holdfast.cluster),"
                 " (SELECT sequence FROM " ARCHIVE_WATERMARK " WHERE shard = %s), 1, 0, 0, 0,"
                 " o.id, %s, p.payment_id, (SELECT string_agg(",
                 shard, q->with_shelf ? WRITE_OFF_EVENT_SQL ", " PLATFORM_REFUND_SQL : "0, 0");
    put_line("c.units ->> l.sku", q->with_shelf ? "h.units ->> l.sku" : "0", sql);
    text_appendf(sql,
                 ", '' ORDER BY l.line) FROM holdfast.order_lines l"
                 " WHERE l.order_id = %s AND l.shard = %s)",
                 id, shard);
    put_fields(sql);
    text_appendf(sql,
                 " FROM (SELECT 1) AS always"
                 " LEFT JOIN (SELECT * FROM holdfast.orders WHERE id = %s AND shard = %s) o"
                 " ON true"
                 " LEFT JOIN (SELECT payment_id, outcome FROM holdfast.payments WHERE order_id = %s"
                 " AND shard = %s AND outcome IN ('paid', 'refund_due')"
                 " ORDER BY sequence + 0 DESC LIMIT 1) p" /* + 0: not by the primary key */
                 " ON true%s%s",
                 id, shard, id, shard, CONSUMED_SQL("p.outcome"),
                 q->with_shelf ? CONSUMED_SHIPPED_SQL : "");
}

/* Planning the query costs several times as much as running it, so the session keeps a plan for each shard. */
static void put_order_read(const struct archive_question *q, struct archive_session *session,
                           struct text *sql)
{
    char id[24];
    snprintf(id, sizeof id, "%" PRIu64, q->id);
    char shard[16];
    snprintf(shard, sizeof shard, "%u", q->shard);
    if (!session->is_own || q->shard >= ARCHIVE_PREPARED_SHARDS_MAX) {
        put_order_query(q, id, shard, sql);
        return;
    }
    int detail = q->with_shelf ? DETAIL_SHELF : DETAIL_CONSUMED;
    if (!session->is_prepared[q->shard][detail]) {
        session->is_prepared[q->shard][detail] = true;
        text_appendf(sql, "PREPARE order_%u_%d (bigint) AS ", q->shard, detail);
        put_order_query(q, "$1", shard, sql);
        text_appendf(sql, ";");
    }
    text_appendf(sql,
                 "SET LOCAL plan_cache_mode = force_generic_plan;SET LOCAL enable_seqscan = off;"
                 "EXECUTE order_%u_%d (%s)",
                 q->shard, detail, id);
}

void archive_put_skus(struct archive_skus skus, struct text *sql)
{
    text_appendf(sql, "ARRAY[");
    for (size_t i = 0; i < skus.count; i++) {
        text_appendf(sql, "%s", i > 0 ? "," : "");
        sql_put_literal(sql, skus.items[i].sku);
    }
    text_appendf(sql, "]::text[]");
}

static void put_time(struct text *sql, const char *value, const char *comparison, int64_t ms)
{
    text_appendf(sql, " AND %s %s 'epoch'::timestamptz + %" PRId64 " * interval '1 ms'", value,
                 comparison, ms);
}

/* An id from which on no order was placed before a time: where a list of older ones begins, among millions
 * of newer ones. Ids grow with time, and no index has times: a binary search by id, which reads some 30 rows.
 * One partition does, if it is known to lie here (shard; NULL: none is). Without orders there it is the largest id. */
static void put_first_id_since(struct text *sql, const uint32_t *shard, int64_t ms)
{
    char partition[32] = "true";
    if (shard != NULL) {
        snprintf(partition, sizeof partition, "shard = %u", *shard);
    }
    text_appendf(sql,
                 "(WITH RECURSIVE s(low, high, found) AS ("
                 "SELECT 0::bigint, max(id) + 1, %" PRId64 " FROM holdfast.orders WHERE %s"
                 " UNION ALL SELECT CASE WHEN p.older THEN p.id + 1 ELSE s.low END,"
                 " CASE WHEN p.older THEN s.high ELSE s.low + (s.high - s.low) / 2 END,"
                 " CASE WHEN p.older THEN s.found ELSE p.id END"
                 " FROM s CROSS JOIN LATERAL (SELECT id, true",
                 INT64_MAX, partition);
    put_time(sql, "created_at", "<", ms);
    text_appendf(sql,
                 " AS older FROM holdfast.orders WHERE %s AND id >= s.low + (s.high - s.low) / 2"
                 " ORDER BY id LIMIT 1) p WHERE s.low < s.high) SELECT min(found) FROM s)",
                 partition);
}

static bool is_by_payment(const struct archive_question *q)
{
    return q->payment[0] != '\0' && q->filter.reference.len == 0;
}

/* The window of a list by payment. OFFSET 0 makes the search begin at the index of payment IDs. */
static void put_orders_of_payment(const struct archive_question *q, struct text *sql)
{
    text_appendf(
        sql,
        "SELECT o.*, p.payment_id FROM (SELECT DISTINCT ON (order_id) order_id, shard, payment_id"
        " FROM (SELECT * FROM holdfast.payments"
        " WHERE outcome IN ('paid', 'refund_due') AND payment_id IN (");
    for (size_t i = 0; i < PAYMENT_SUFFIX_COUNT; i++) {
        text_appendf(sql, "%s", i > 0 ? ", " : "");
        sql_put_literal(sql, str_from(q->payment));
        text_appendf(sql, " || '%s'", PAYMENT_SUFFIXES[i]);
    }
    text_appendf(sql, ") OFFSET 0) y) p, LATERAL (SELECT * FROM holdfast.orders"
                      " WHERE id = p.order_id AND shard = p.shard OFFSET 0) o");
}

/* What an index finds: the orders in question, newest first. */
static void put_window(const struct archive_question *q, uint32_t limit, struct text *sql)
{
    const struct order_filter *f = &q->filter;
    text_appendf(sql, "SELECT * FROM holdfast.orders WHERE id < %" PRIu64,
                 f->before != 0 ? f->before : (uint64_t)INT64_MAX);
    if (f->user.len > 0) {
        text_appendf(sql, " AND shard = %u AND user_id = ", q->shard);
        sql_put_literal(sql, f->user);
    }
    if (f->sale.len > 0) {
        /* PostgreSQL expects no orders in a sale that is newer than its statistics, and would read all of them to find one. */
        bool has_better_index = f->user.len > 0 || f->reference.len > 0;
        text_appendf(sql, " AND %s = ", has_better_index ? "sale_id || ''" : "sale_id");
        sql_put_literal(sql, f->sale);
    }
    if (f->reference.len > 0) {
        text_appendf(sql, " AND reference = ");
        sql_put_literal(sql, f->reference);
    }
    if (f->to_ms != 0) {
        static const uint32_t first = 0;
        text_appendf(sql, " AND id < ");
        put_first_id_since(sql,
                           f->user.len > 0        ? &q->shard
                           : q->is_one_of_several ? NULL
                                                  : &first,
                           f->to_ms);
    }
    text_appendf(sql, " ORDER BY id DESC LIMIT %u", limit);
}

/* Rows with a rare status could be anywhere among millions. One query looks at a bounded number, so it takes a
 * bounded time, and the caller goes on from there. Orders of a time lie together, but for some at its end. */
static uint32_t window_rows(const struct archive_question *q)
{
    const struct order_filter *f = &q->filter;
    return f->statuses != 0 || order_filter_selects_units(f) ? ARCHIVE_WINDOW
           : f->from_ms != 0 || f->to_ms != 0                ? q->limit + ARCHIVE_WINDOW / 20
                                                             : q->limit;
}

/* The conditions for `sku` and `unshipped`. They have no index, because every order would pay for one. OFFSET 0 keeps the
 * search order by order, so that it ends when the page is full. */
static void put_has_units(const struct archive_question *q, struct text *sql)
{
    bool unshipped = q->filter.unshipped;
    text_appendf(sql,
                 " AND %s AND EXISTS (SELECT FROM holdfast.order_lines l WHERE l.order_id = w.id"
                 " AND l.shard = w.shard AND l.quantity > l.refunded%s",
                 unshipped ? "status = 'paid' AND NOT rehearsal"
                           : "status IN ('pending_payment', 'paid')",
                 unshipped ? " + l.shipped" : "");
    if (q->skus.count >
        0) { /* The planner would weigh each item of a plain array in each partition. */
        text_appendf(sql, " AND (l.sku IN (SELECT unnest(");
        archive_put_skus(q->skus, sql);
        text_appendf(sql, "))) IS TRUE");
    }
    text_appendf(sql, " OFFSET 0)");
}

/* The orders of the window `w` that match, up to the limit. */
static void put_page_orders(const struct archive_question *q, struct text *sql)
{
    const struct order_filter *f = &q->filter;
    text_appendf(sql, "SELECT * FROM w WHERE true");
    if (f->statuses != 0) {
        const char *before = " AND status IN (";
        for (unsigned s = ORDER_PENDING_PAYMENT; s <= ORDER_REFUNDED; s++) {
            if ((f->statuses >> s & 1) != 0) {
                text_appendf(sql, "%s'%s'", before, order_status_name((enum order_status)s));
                before = ", ";
            }
        }
        text_appendf(sql, ")");
    }
    if (f->from_ms != 0) {
        put_time(sql, "created_at", ">=", f->from_ms);
    }
    if (f->to_ms != 0) {
        put_time(sql, "created_at", "<", f->to_ms);
    }
    if (order_filter_selects_units(f)) {
        put_has_units(q, sql);
    }
    text_appendf(sql, " ORDER BY id DESC LIMIT %u", q->limit);
}

/* The order lines of a page, and one more if it must end early. */
static void put_page_rows(const struct archive_question *q, struct text *sql)
{
    const struct order_filter *f = &q->filter;
    text_appendf(sql, "SELECT o.*, y.* FROM (SELECT * FROM page ORDER BY id DESC) o");
    /* A user's orders are in one shard. Given its number, PostgreSQL plans for that partition alone. */
    char shard[16] = "o.shard";
    if (f->user.len > 0) {
        snprintf(shard, sizeof shard, "%u", q->shard);
    }
    if (q->with_consumed) {
        text_appendf(sql, CONSUMED_SQL(OUTCOME_SQL), shard);
    }
    text_appendf(sql,
                 " LEFT JOIN LATERAL (SELECT l.line, l AS order_line, %s AS consumed"
                 " FROM holdfast.order_lines l WHERE l.order_id = o.id AND l.shard = %s",
                 q->with_consumed ? "c.units ->> l.sku" : "0", shard);
    text_appendf(sql, " OFFSET 0) y ON true ORDER BY o.id DESC, y.line LIMIT %d",
                 ORDER_PAGE_LINES_MAX + 1);
}

/* COLUMN_PAID_ORDER. Each OFFSET 0 makes the search begin at the index of payment IDs, so a new payment reads no order. */
static void put_paid_order(const struct archive_question *q, struct text *sql)
{
    text_appendf(sql, " (SELECT max(p.order_id) FROM (SELECT order_id FROM holdfast.payments"
                      " WHERE outcome IN ('paid', 'refund_due') AND payment_id = ");
    sql_put_literal(sql, str_from(q->payment));
    text_appendf(sql,
                 " OFFSET 0) p WHERE EXISTS (SELECT FROM holdfast.orders r WHERE r.reference = ");
    sql_put_literal(sql, q->filter.reference);
    text_appendf(sql, " AND r.id >= p.order_id"
                      " AND p.order_id IN (r.id, r.paid_with)"
                      " OFFSET 0))");
}

/* Orders are as old as their ids are low: the window is the last one when it ends before the time that is asked
 * for. */
static void put_list_query(const struct archive_question *q, struct text *sql)
{
    const struct order_filter *f = &q->filter;
    /* A search for units reads its window only as far as it must: the end matters only if the page is not full. */
    bool is_lazy = order_filter_selects_units(f);
    bool windowed = is_lazy || f->statuses != 0 || f->from_ms != 0 || f->to_ms != 0;
    text_appendf(sql, "WITH w AS %sMATERIALIZED (", windowed && !is_lazy ? "" : "NOT ");
    if (is_by_payment(q)) {
        put_orders_of_payment(q, sql);
    } else {
        put_window(q, window_rows(q), sql);
    }
    text_appendf(sql, "), page AS (");
    put_page_orders(q, sql);
    text_appendf(sql,
                 ") SELECT (SELECT replace(cluster_id::text, '-', '') FROM holdfast.cluster),");
    if (f->user.len > 0) {
        text_appendf(sql, " (SELECT sequence FROM " ARCHIVE_WATERMARK " WHERE shard = %u), 1, 0",
                     q->shard);
    } else {
        text_appendf(sql,
                     " (SELECT min(sequence) FROM " ARCHIVE_WATERMARK "), " ARCHIVE_SHARDS_SQL);
    }
    if (windowed) {
        text_appendf(sql, ", (SELECT CASE WHEN count(*) = %u", window_rows(q));
        if (f->from_ms != 0) {
            put_time(sql, "min(created_at)", ">=", f->from_ms);
        }
        text_appendf(sql, " THEN min(id) ELSE 0 END FROM w");
        if (is_lazy) {
            text_appendf(sql, " WHERE (SELECT count(*) FROM page) < %u", q->limit);
        }
    } else {
        text_appendf(sql, ", (SELECT 0");
    }
    text_appendf(sql, "),");
    if (q->payment[0] != '\0' && !is_by_payment(q)) {
        put_paid_order(q, sql);
    } else {
        text_appendf(sql, " 0");
    }
    text_appendf(sql, ", r.id, 0, 0, %s, ", is_by_payment(q) ? "r.payment_id" : "NULL");
    put_line("r.consumed", "0", sql);
    put_fields(sql);
    text_appendf(sql, " FROM (SELECT 1) AS always LEFT JOIN (");
    put_page_rows(q, sql);
    /* Only the first row of an order has its fields, so that a long cart costs little more than its order lines. */
    text_appendf(sql, ") r ON true LEFT JOIN LATERAL (SELECT r.* WHERE r.line = 1) o ON true,"
                      " LATERAL (SELECT (r.order_line).*) l ORDER BY r.id DESC, l.line");
}

/* A page or a batch has few orders: each one's lines by index, also before PostgreSQL has statistics. */
#define BY_INDEX_SQL                                                                               \
    "SET LOCAL enable_hashjoin = off;SET LOCAL enable_mergejoin = off;SET LOCAL enable_seqscan = " \
    "off;"

/* The settings end with the query, so they do no harm behind a pooler that gives the session to others.
 * jit: compiling a plan over many partitions takes longer than running it. Numbers stand in the text,
 * so that PostgreSQL plans for the one partition. */
static void put_settings(const struct archive_question *q, uint64_t timeout_ms, struct text *sql)
{
    text_appendf(sql,
                 "SET LOCAL statement_timeout = %" PRIu64
                 ";SET LOCAL search_path = pg_catalog;SET LOCAL jit = off;",
                 timeout_ms);
    /* The histories of sales and stock have no partitions. */
    if (q->is_one_of_several &&
        (q->history.kind == HISTORY_NONE || q->history.kind == HISTORY_MONEY)) {
        text_appendf(sql,
                     "SELECT set_config('holdfast.shards',"
                     " (SELECT coalesce(array_agg(shard), '{}')::text FROM holdfast.watermark),"
                     " true);");
    }
}

void archive_write_sql(const struct archive_question *q, struct archive_session *session,
                       uint64_t timeout_ms, struct text *sql)
{
    put_settings(q, timeout_ms, sql);
    if (q->history.kind != HISTORY_NONE) {
        archive_write_history_sql(&q->history, sql);
    } else if (q->id != 0) {
        put_order_read(q, session, sql);
    } else {
        text_appendf(sql, BY_INDEX_SQL);
        put_list_query(q, sql);
    }
}

/* The query of a single order runs for each ID in turn, and the rows come in that order.
 * ids, shards: SQL expressions for two arrays. */
static void put_batch_query(const struct archive_question *q, const char *ids, const char *shards,
                            struct text *sql)
{
    text_appendf(sql,
                 "SELECT found.* FROM unnest(%s::bigint[], %s::integer[])"
                 " WITH ORDINALITY AS wanted(id, shard, place), LATERAL (",
                 ids, shards);
    put_order_query(q, "wanted.id", "wanted.shard", sql);
    text_appendf(sql, " OFFSET 0) AS found ORDER BY wanted.place");
}

void archive_write_batch_sql(const struct archive_question *const *questions, size_t count,
                             struct archive_session *session, uint64_t timeout_ms, struct text *sql)
{
    const struct archive_question *q = questions[0];
    int detail = q->with_shelf ? DETAIL_SHELF : DETAIL_CONSUMED;
    struct text ids = TEXT_INIT;
    struct text shards = TEXT_INIT;
    for (size_t i = 0; i < count; i++) {
        const char *before = i == 0 ? "'{" : ",";
        const char *after = i + 1 == count ? "}'" : "";
        text_appendf(&ids, "%s%" PRIu64 "%s", before, questions[i]->id, after);
        text_appendf(&shards, "%s%u%s", before, questions[i]->shard, after);
    }
    put_settings(q, timeout_ms, sql);
    text_appendf(sql, BY_INDEX_SQL);
    if (session->is_own && !session->is_batch_prepared[detail]) {
        session->is_batch_prepared[detail] = true;
        text_appendf(sql, "PREPARE orders_%d AS ", detail);
        put_batch_query(q, "$1", "$2", sql);
        text_appendf(sql, ";");
    }
    if (session->is_own) {
        text_appendf(sql,
                     "SET LOCAL plan_cache_mode = force_generic_plan;EXECUTE orders_%d (%s, %s)",
                     detail, text_cstring(&ids), text_cstring(&shards));
    } else {
        put_batch_query(q, text_cstring(&ids), text_cstring(&shards), sql);
    }
    text_close(&ids);
    text_close(&shards);
}
