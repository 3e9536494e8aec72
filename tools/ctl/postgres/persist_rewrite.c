/* See persist_rewrite.h. Lists are read from the leader page by page; each page is compared with every server, which knows
 * the shards that lie there, and what is missing is kept. */
#include "tools/ctl/postgres/persist_rewrite.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_fields.h"
#include "proto/record/order_id.h"
#include "proto/record/records.h"
#include "proto/record/shard.h"

static enum ctl_exit read_status(struct ctl *ctl, struct rewrite_leader *l)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(NODE_STATUS, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK) {
        l->has_withheld_in_ledger = !response->node_status->knows_withheld;
        ctl_free(response);
    }
    return rv;
}

enum ctl_exit rewrite_ask_leader(struct ctl *ctl, struct rewrite_leader *l)
{
    Holdfast__Response *response;
    *l = (struct rewrite_leader){0};
    enum ctl_exit rv = ctl_ask(ctl, ASK(PERSIST_STATUS, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__PersistStatusResult *s = response->persist_status;
    if (!s->configured) {
        ctl_say("the leader has no PostgreSQL configured: nothing was changed");
        ctl_hint("holdfastctl persist status");
        rv = CTL_REFUSED;
    } else {
        l->connected = s->connected;
        l->index = response->index;
        l->events_first = s->events_first;
        l->events_oldest = s->events_oldest;
        l->events_next = s->events_next;
        l->servers = s->n_servers;
        str_copy(l->error, sizeof l->error, str_from(s->error));
        for (size_t i = 0; i < s->n_shards && i < SHARDS_MAX; i++) {
            l->acked[i] = s->shards[i]->sequence;
            l->shards++;
        }
    }
    ctl_free(response);
    return rv == CTL_OK ? read_status(ctl, l) : rv;
}

/* ---- what the leader has in memory, with the names of the columns ---- */

/* Leaves out the optional fields that are not set, so that their columns become NULL. */
static void put_optional_fields(json_t *record, const Holdfast__Order *o)
{
    for (int i = 0; i < ORDER_FIELD_COUNT; i++) {
        const char *name = order_field_rules[i].name;
        const struct record_field *f = record_find(&record_order, name);
        struct record_value v;
        record_read(f, o, &v);
        if (v.kind == VALUE_NONE) {
            continue;
        }
        bool is_id = order_field_rules[i].kind == ORDER_KIND_ORDER;
        json_object_set_new(record, name, is_id ? json_integer(v.number) : ctl_record_value(f, o));
    }
}

static json_t *order_record(const void *item, uint32_t shards)
{
    const Holdfast__Order *o = item;
    const bool refunded = o->status == ORDER_REFUNDED;
    json_t *x = ctl_fields(
        o, "id, version, amount, refunded_amount, created_at=created_ms, pay_by=pay_by_ms, "
           "changed_at=changed_ms, created_index, changed_index, currency, sale_id=sale, "
           "user_id=user, rehearsal"); /* which cannot be NULL */
    json_t *lines = json_array();
    (void)shards;
    for (size_t i = 0; i < o->n_lines; i++) {
        json_t *line = ctl_fields(o->lines[i], "sku, quantity, unit_price, refunded");
        json_object_set_new(line, "shipped", json_integer(o->lines[i]->shipped));
        if (refunded) {
            json_object_set(line, "refunded", json_object_get(line, "quantity"));
        }
        json_array_append_new(lines, line);
    }
    if (refunded) {
        json_object_set(x, "refunded_amount", json_object_get(x, "amount"));
    }
    json_object_set_new(x, "shard", json_integer(order_id_shard(o->id)));
    json_object_set_new(x, "status", json_string(order_status_name(o->status)));
    json_object_set_new(x, "lines", lines);
    put_optional_fields(x, o);
    return x;
}

static json_t *eligibility_record(const void *item, uint32_t shards)
{
    const Holdfast__Eligibility *g = item;
    json_t *x = ctl_fields(g, "sale_id=sale, user_id=user, granted, changed_at=granted_ms");
    json_object_set_new(x, "shard", json_integer(shard_of_user(str_from(g->user), shards)));
    return x;
}

static const char *outcome_of(const char *reason)
{
    if (strcmp(reason, "LATE") == 0) {
        return "refund_due";
    }
    bool is_unmatched = strcmp(reason, "NOT_FOUND") == 0 || strcmp(reason, "REFUND_FAILED") == 0;
    return is_unmatched ? "unmatched" : "rejected";
}

static json_t *payment_record(const void *item, uint32_t shards)
{
    (void)shards;
    const Holdfast__Payment *p = item;
    json_t *x = ctl_fields(p, "sequence=reported, shard, order_id=order, amount, refunded_amount, "
                              "currency, received_at=received_ms, paid_at=paid_ms, payment_id=id, "
                              "reason, unreadable");
    json_object_set_new(x, "outcome", json_string(outcome_of(p->reason)));
    if (strcmp(p->reason, "LATE") == 0) {
        json_object_set_new(x, "reason", json_string(""));
    }
    return x;
}

/* ---- what PostgreSQL lacks of it ---- */

/* find: $1 is a page, an array of records; gives the numbers of those that are missing. OFFSET 0: each row is looked up in its
 * partition, however many there are. */
struct kind {
    Holdfast__Request__BodyCase what;
    json_t *(*record)(const void *item, uint32_t shards);
    const char *find;
};

/* A later event gives a row the newest version, but not the units that a lost event had refunded or shipped. */
static const struct kind orders = {
    HOLDFAST__REQUEST__BODY_LIST_ORDERS, order_record,
    "SELECT e.n FROM jsonb_array_elements($1::jsonb) WITH ORDINALITY e (x, n)"
    " JOIN holdfast.watermark w ON w.shard = (e.x ->> 'shard')::integer"
    " LEFT JOIN LATERAL (SELECT o.version FROM holdfast.orders o"
    "  WHERE o.id = (e.x ->> 'id')::bigint AND o.shard = w.shard OFFSET 0) r ON true"
    " WHERE r.version IS NULL OR r.version < (e.x ->> 'version')::bigint"
    " OR r.version = (e.x ->> 'version')::bigint AND e.x ->> 'status' = 'paid' AND EXISTS ("
    "  SELECT FROM holdfast.order_lines l"
    "  WHERE l.order_id = (e.x ->> 'id')::bigint AND l.shard = w.shard"
    "  AND NOT e.x -> 'lines' -> (l.line - 1) @> jsonb_build_object('refunded', l.refunded,"
    "   'shipped', l.shipped) OFFSET 0)"};
static const struct kind eligibilities = {
    HOLDFAST__REQUEST__BODY_LIST_ELIGIBILITIES, eligibility_record,
    "SELECT e.n FROM jsonb_array_elements($1::jsonb) WITH ORDINALITY e (x, n)"
    " JOIN holdfast.watermark w ON w.shard = (e.x ->> 'shard')::integer"
    " LEFT JOIN LATERAL (SELECT g.granted FROM holdfast.eligibilities g"
    "  WHERE g.user_id = e.x ->> 'user_id' AND g.sale_id = e.x ->> 'sale_id' AND g.shard = w.shard"
    "  OFFSET 0) r ON true"
    " WHERE coalesce(r.granted, false) <> (e.x ->> 'granted')::boolean"};
static const struct kind payments = {
    HOLDFAST__REQUEST__BODY_LIST_PAYMENTS, payment_record,
    "SELECT e.n FROM jsonb_array_elements($1::jsonb) WITH ORDINALITY e (x, n)"
    " JOIN holdfast.watermark w ON w.shard = (e.x ->> 'shard')::integer"
    " LEFT JOIN LATERAL (SELECT p.sequence FROM holdfast.payments p"
    "  WHERE p.sequence = (e.x ->> 'sequence')::bigint AND p.shard = w.shard OFFSET 0) r ON true"
    " WHERE r.sequence IS NULL"};

/* Adds to `missing` what a server lacks of a page. */
static enum ctl_exit compare(struct ctl *ctl, struct ctl_servers *s, const struct kind *k,
                             const json_t *page, json_t *missing)
{
    char *text = json_dumps(page, JSON_COMPACT);
    CHECK(text != NULL);
    const struct postgres_statement statement = {.sql = k->find, VALUES(text)};
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        json_t *rows, *row;
        size_t n;
        rv = postgres_read(ctl, s->connections[i], &statement, &rows);
        json_array_foreach(rows, n, row)
        {
            json_int_t number = json_integer_value(json_object_get(row, "n"));
            json_array_append(missing, json_array_get(page, (size_t)number - 1));
        }
        json_decref(rows);
    }
    free(text);
    return rv;
}

static enum ctl_exit find_kind(struct ctl *ctl, struct ctl_servers *s, uint32_t shards,
                               const struct kind *k, json_t **missing)
{
    Holdfast__List list = HOLDFAST__LIST__INIT;
    struct ctl_pages pages = {.question = {k->what, &list, CLIENT_TARGET_LEADER}};
    enum ctl_exit rv = CTL_OK;
    *missing = json_array();
    while (rv == CTL_OK && ctl_next_page(ctl, &pages)) {
        json_t *page = json_array();
        for (size_t i = 0; i < pages.count; i++) {
            json_array_append_new(page, k->record(pages.items[i], shards));
        }
        rv = compare(ctl, s, k, page, *missing);
        json_decref(page);
    }
    ctl_free(pages.page);
    return rv == CTL_OK ? pages.rv : rv;
}

enum ctl_exit rewrite_find(struct ctl *ctl, struct ctl_servers *s, struct rewrite_missing *m)
{
    struct rewrite_leader l;
    enum ctl_exit rv = rewrite_ask_leader(ctl, &l);
    m->events_next = l.events_next;
    rv = rv == CTL_OK ? find_kind(ctl, s, l.shards, &orders, &m->orders) : rv;
    rv = rv == CTL_OK ? find_kind(ctl, s, l.shards, &eligibilities, &m->eligibilities) : rv;
    return rv == CTL_OK ? find_kind(ctl, s, l.shards, &payments, &m->payments) : rv;
}

bool rewrite_any(const struct rewrite_missing *m)
{
    return json_array_size(m->orders) + json_array_size(m->eligibilities) +
               json_array_size(m->payments) >
           0;
}

void rewrite_release(struct rewrite_missing *m)
{
    json_decref(m->orders);
    json_decref(m->eligibilities);
    json_decref(m->payments);
}

/* ---- rows for it ---- */

/* $1: an array of records, of which a server takes those of its shards. */
static const char put_payments[] =
    "INSERT INTO holdfast.payments (sequence, shard, order_id, amount, refunded_amount, log_index,"
    "  received_at, paid_at, currency, outcome, payment_id, reason, unreadable)"
    " SELECT x.sequence, x.shard, nullif(x.order_id, 0), x.amount, x.refunded_amount, 0,"
    "  x.received_at, x.paid_at, x.currency, x.outcome, x.payment_id, nullif(x.reason, ''),"
    "  nullif(x.unreadable, '')"
    " FROM jsonb_populate_recordset(NULL::holdfast.payments, $1::jsonb) x"
    " JOIN holdfast.watermark w ON w.shard = x.shard"
    " ON CONFLICT DO NOTHING RETURNING 1 AS n";

/* $2: the events of that time; a later one has told the row more. */
static const char put_eligibilities[] =
    "INSERT INTO holdfast.eligibilities AS g (shard, granted, sequence, log_index, changed_at,"
    "  sale_id, user_id)"
    " SELECT x.shard, x.granted, 0, 0, coalesce(x.changed_at, now()), x.sale_id, x.user_id"
    " FROM jsonb_populate_recordset(NULL::holdfast.eligibilities, $1::jsonb) x"
    " JOIN holdfast.watermark w ON w.shard = x.shard"
    " ON CONFLICT (user_id, sale_id, shard) DO UPDATE SET granted = excluded.granted"
    "  WHERE g.sequence < $2::bigint RETURNING 1 AS n";

/* `unpaid` counts orders whose payment has no row. */
static void write_put_orders(struct text *sql)
{
    const uint32_t fields = UINT32_MAX >> (32 - ORDER_FIELD_COUNT);
    static const char columns[] =
        "id, shard, status, version, amount, refunded_amount, created_at, pay_by, changed_at,"
        " created_index, changed_index, currency, sale_id, user_id";
    text_appendf(sql, "INSERT INTO holdfast.orders AS o (%s", columns);
    order_fields_append_names(sql, fields, "");
    text_appendf(sql, ") SELECT %s", columns);
    order_fields_append_names(sql, fields, "");
    text_appendf(sql,
                 " FROM jsonb_populate_recordset(NULL::holdfast.orders, $1::jsonb)"
                 " WHERE shard IN (SELECT w.shard FROM holdfast.watermark w)"
                 " ON CONFLICT (id, shard) DO UPDATE SET"
                 " (status, version, amount, refunded_amount, pay_by, changed_at, changed_index");
    order_fields_append_names(sql, fields, "");
    text_appendf(sql, ") = (excluded.status, excluded.version, excluded.amount,"
                      " excluded.refunded_amount, excluded.pay_by, excluded.changed_at,"
                      " excluded.changed_index");
    order_fields_append_names(sql, fields, "excluded.");
    text_appendf(sql, ") WHERE o.version <= excluded.version"
                      " RETURNING (o.status IN ('paid', 'refund_due', 'refunded') AND o.amount > 0"
                      "  AND NOT EXISTS (SELECT FROM holdfast.payments p"
                      "   WHERE p.order_id = o.id AND p.shard = o.shard))::integer AS unpaid");
}

/* Of the orders that were just written: their rows are as new as these lines. */
static const char put_lines[] =
    "INSERT INTO holdfast.order_lines AS l (order_id, shard, line, quantity, unit_price, sku,"
    "  refunded, shipped)"
    " SELECT x.id, x.shard, e.n, (e.v ->> 'quantity')::integer, (e.v ->> 'unit_price')::bigint,"
    "  e.v ->> 'sku', (e.v ->> 'refunded')::integer, (e.v ->> 'shipped')::integer"
    " FROM jsonb_to_recordset($1::jsonb) x (id bigint, shard integer, version bigint, lines "
    "jsonb)"
    " JOIN holdfast.orders o ON o.id = x.id AND o.shard = x.shard AND o.version = x.version"
    " CROSS JOIN jsonb_array_elements(x.lines) WITH ORDINALITY e (v, n)"
    " ON CONFLICT (order_id, line, shard) DO UPDATE SET refunded = excluded.refunded,"
    "  shipped = excluded.shipped RETURNING 1 AS n";

/* Runs a statement with a part of `missing`, in the caller's transaction. *rows: how many were written. */
static enum ctl_exit put(struct ctl *ctl, PGconn *c, const char *sql, const char *const values[2],
                         json_int_t *rows, json_int_t *unpaid)
{
    bool timed = strstr(sql, "$2") != NULL;
    const struct postgres_statement statement = {
        .sql = sql, .values = values, .count = timed ? 2 : 1};
    json_t *records, *record;
    size_t i;
    enum ctl_exit rv = postgres_run(ctl, c, &statement, &records);
    json_array_foreach(records, i, record)
    {
        *unpaid += json_integer_value(json_object_get(record, "unpaid"));
        ++*rows;
    }
    json_decref(records);
    return rv;
}

/* Orders and their order lines. */
static enum ctl_exit put_orders(struct ctl *ctl, PGconn *c, const char *const values[2],
                                json_int_t *rows, json_int_t *unpaid)
{
    json_int_t lines = 0;
    struct text sql = TEXT_INIT;
    write_put_orders(&sql);
    enum ctl_exit rv = put(ctl, c, text_cstring(&sql), values, rows, unpaid);
    text_close(&sql);
    return rv == CTL_OK ? put(ctl, c, put_lines, values, &lines, unpaid) : rv;
}

/* Some records, on one server. sql: NULL for orders. */
static enum ctl_exit put_some(struct ctl *ctl, PGconn *c, const char *sql,
                              const char *const values[2], json_int_t *rows, json_int_t *unpaid)
{
    postgres_begin(c, "", ctl->timeout_ms);
    enum ctl_exit rv = sql != NULL ? put(ctl, c, sql, values, rows, unpaid)
                                   : put_orders(ctl, c, values, rows, unpaid);
    PGresult *end = PQexec(c, rv == CTL_OK ? "COMMIT" : "ROLLBACK");
    if (rv == CTL_OK && strcmp(PQcmdStatus(end), "COMMIT") != 0) {
        ctl_say("PostgreSQL: %s", postgres_error(c));
        ctl_hint("the same command again");
        rv = CTL_UNKNOWN;
    }
    PQclear(end);
    return rv;
}

static enum ctl_exit put_all(struct ctl *ctl, struct ctl_servers *s, const json_t *missing,
                             const char *sql, const char *events_next, json_int_t *rows,
                             json_int_t *unpaid)
{
    enum ctl_exit rv = CTL_OK;
    for (size_t at = 0; at < json_array_size(missing) && rv == CTL_OK; at += CTL_PAGE_ITEMS) {
        json_t *some = json_array();
        for (size_t i = at; i < at + CTL_PAGE_ITEMS && i < json_array_size(missing); i++) {
            json_array_append(some, json_array_get(missing, i));
        }
        char *text = json_dumps(some, JSON_COMPACT);
        CHECK(text != NULL);
        const char *const values[] = {text, events_next};
        for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
            rv = put_some(ctl, s->connections[i], sql, values, rows, unpaid);
        }
        free(text);
        json_decref(some);
    }
    return rv;
}

enum ctl_exit rewrite_missing(struct ctl *ctl, struct ctl_servers *s,
                              const struct rewrite_missing *m, struct rewritten *written)
{
    char next[24];
    json_int_t ignored = 0;
    snprintf(next, sizeof next, "%" PRIu64, m->events_next);
    enum ctl_exit rv =
        put_all(ctl, s, m->payments, put_payments, next, &written->payments, &ignored);
    rv = rv == CTL_OK ? put_all(ctl, s, m->orders, NULL, next, &written->orders, &written->unpaid)
                      : rv;
    return rv == CTL_OK ? put_all(ctl, s, m->eligibilities, put_eligibilities, next,
                                  &written->eligibilities, &ignored)
                        : rv;
}
