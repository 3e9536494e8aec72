/* See persister_missing.h. */
#include "storage/postgres/writer/persister_missing.h"

#include <inttypes.h>

#include "engine/state/event_kind.h"
#include "storage/postgres/connection/sql_literal.h"
#include "storage/postgres/writer/persister_json.h"

static void put_time(struct text *sql, int64_t ms)
{
    text_appendf(sql, "'epoch'::timestamptz + %" PRId64 " * interval '1 ms', ", ms);
}

/* Its version is below that of any change. */
static void put_order(struct text *sql, const struct persister_event *e)
{
    text_appendf(sql,
                 "INSERT INTO holdfast.orders (id, shard, status, version, amount, created_at, "
                 "pay_by, changed_at, created_index, changed_index, currency, sale_id, user_id) "
                 "VALUES (%" PRIu64 ", %u, 'pending_payment', 0, %" PRId64 ", ",
                 e->order, e->shard, e->order_amount);
    put_time(sql, e->created_ms);
    put_time(sql, e->pay_by_ms);
    put_time(sql, e->created_ms);
    text_appendf(sql, "%" PRIu64 ", %" PRIu64 ", '%s', ", e->created_index, e->created_index,
                 e->order_currency);
    sql_put_literal(sql, e->sale);
    text_appendf(sql, ", ");
    sql_put_literal(sql, e->user);
    text_appendf(sql, ") ON CONFLICT DO NOTHING;");
}

static void put_lines(struct text *sql, const struct persister_event *e)
{
    for (uint32_t i = 0; i < e->lines_count; i++) {
        const struct persister_line *l = &e->lines[i];
        text_appendf(sql,
                     "INSERT INTO holdfast.order_lines (order_id, shard, line, quantity, "
                     "unit_price, sku) VALUES (%" PRIu64 ", %u, %u, %u, %" PRId64 ", ",
                     e->order, e->shard, i + 1, l->quantity, l->unit_price);
        sql_put_literal(sql, l->sku);
        text_appendf(sql, ") ON CONFLICT DO NOTHING;");
    }
}

/* The optional fields. */
static void put_fields(struct text *sql, const struct persister_event *e)
{
    if (e->fields == 0) {
        return;
    }
    struct text json = TEXT_INIT;
    text_appendf(&json, "{\"version\":0");
    persister_append_columns(&json, e, e->fields);
    text_appendf(&json, "}");
    text_appendf(sql, "UPDATE holdfast.orders SET (version");
    order_fields_append_names(sql, e->fields, "");
    text_appendf(sql, ") = (SELECT x.version");
    order_fields_append_names(sql, e->fields, "x.");
    text_appendf(sql, " FROM jsonb_populate_record(NULL::holdfast.orders, ");
    sql_put_literal(sql, (struct str){json.data, (uint32_t)json.len});
    text_appendf(sql, ") x) WHERE id = %" PRIu64 " AND shard = %u AND version = 0;", e->order,
                 e->shard);
    text_close(&json);
}

/* Of a payment that went back. Its event does not say when it came: when it was sent, or else now. */
static void put_payment(struct text *sql, const struct persister_event *e)
{
    struct str reason = e->reason;
    bool late = str_equal(reason, STR_LITERAL("LATE"));
    text_appendf(sql,
                 "INSERT INTO holdfast.payments (sequence, shard, order_id, amount, log_index, "
                 "received_at, currency, outcome, payment_id, reason) VALUES (%" PRIu64
                 ", %u, nullif(%" PRIu64 ", 0), %" PRId64 ", %" PRIu64 ", ",
                 e->reported, e->shard, e->order, e->paid_amount, e->index);
    put_time(sql, e->paid_ms != 0 ? e->paid_ms : e->time_ms);
    text_appendf(sql, "'%s', '%s', ", e->paid_currency,
                 late                                          ? "refund_due"
                 : str_equal(reason, STR_LITERAL("NOT_FOUND")) ? "unmatched"
                                                               : "rejected");
    sql_put_literal(sql, e->payment);
    text_appendf(sql, ", nullif(");
    sql_put_literal(sql, late ? STR_LITERAL("") : reason);
    text_appendf(sql, ", '')) ON CONFLICT DO NOTHING;");
}

/* Those that came within the same transaction get their rows there. */
static void put_payments(struct text *sql, const struct persister_event *const *events,
                         size_t count)
{
    uint64_t first = 0; /* event of the shard */
    for (size_t i = 0; i < count; i++) {
        const struct persister_event *e = events[i];
        first = i == 0 || e->shard != events[i - 1]->shard ? e->sequence : first;
        if (e->kind == EVENT_PAYMENT_RETURNED && e->reported < first) {
            put_payment(sql, e);
        }
    }
}

void persister_missing_write(struct text *sql, const struct persister_merge *m,
                             const struct persister_event *const *events, size_t count)
{
    for (size_t i = 0; i < m->orders_count; i++) {
        if (m->orders[i].placed == NULL) {
            put_order(sql, m->orders[i].last);
            put_lines(sql, m->orders[i].last);
            put_fields(sql, m->orders[i].last);
        }
    }
    put_payments(sql, events, count);
}
