/* Brings the audit's copy of the engine forward to the snapshot of PostgreSQL: see audit.h.
 *
 * The copy was read page by page while commands were applied, so each page has a log index of its own. The
 * snapshot is later than all pages, and each of its shards has its own last event. A shard's rows and events
 * are committed together, so the outbox holds exactly the changes that separate a page from the rows:
 *
 *     a record as its page had it + its events with a higher log index = its row in the snapshot
 *
 * Only events from e->events_before to e->events_end are applied. The engine created those during this audit,
 * so no difference that existed before the audit can be explained away by them.
 *
 * Pausing the persister instead would delay events. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "proto/record/order_text.h"
#include "tools/ctl/audit/audit.h"

#define ORDER_EVENT "aggregatetype = 'order' AND type LIKE 'order.%%'" /* for a format string */

/* Begins a query in which `recent` holds the events to apply. The planner's statistics know nothing of the newest
 * events, and with an estimate of one row it would choose a nested loop. */
static struct text begin_query(const struct audit_engine *e)
{
    struct text sql = TEXT_INIT;
    text_appendf(&sql,
                 "SET LOCAL enable_nestloop = off;"
                 "WITH recent AS (SELECT * FROM holdfast.outbox"
                 " WHERE sequence >= %" PRIu64 " AND sequence < %" PRIu64 ")",
                 e->events_before, e->events_end);
    return sql;
}

/* Runs and frees the query. Returns NULL after a red verdict. */
static PGresult *run_query(struct audit *a, const char *check, struct text *sql)
{
    PGresult *rows = audit_query(a, a->servers.connections[0], check, text_cstring(sql));
    text_close(sql);
    audit_release_locks(a);
    return rows;
}

/* ---- orders ---- */

enum order_column {
    ID,
    LAST_INDEX,
    PLACED_INDEX,
    STATUS,
    VERSION,
    AMOUNT,
    FIXED,
    TERMS,
    REFUNDS,
    SHIPPED
};

#define EVENT_TOTAL                                                                                \
    AUDIT_TOTAL_SQL("p -> 'extras'", "holdfast.order_id(p ->> 'paid_with')",                       \
                    "p ? 'payment_pending'")

/* Returns one row for each order with recent events. The texts have the form of struct audit_order. */
static PGresult *query_orders(struct audit *a, const struct audit_engine *e)
{
    struct text sql = begin_query(e);
    text_appendf(
        &sql,
        ", changed AS (SELECT aggregateid, max(log_index) AS last_index,"
        "  max(log_index) FILTER (WHERE type IN ('order.placed', 'order.exchange_placed')) AS "
        "placed_index,"
        "  (array_agg(payload ORDER BY sequence DESC))[1] AS p,"
        "  (array_agg(payload ORDER BY sequence DESC) FILTER (WHERE payload ? "
        "'refunded_amount'))[1]"
        "   AS refund,"
        "  (array_agg(payload ORDER BY sequence DESC) FILTER (WHERE payload ? 'shipment_cause'))[1]"
        "   AS shipment FROM recent WHERE " ORDER_EVENT " GROUP BY aggregateid)"
        " SELECT aggregateid, last_index, placed_index, p ->> 'status', p ->> 'version',"
        " p ->> 'amount', concat_ws(' ', p ->> 'user', p ->> 'sale', p ->> 'currency',"
        "  (SELECT string_agg(concat(l ->> 'sku', '=', l ->> 'quantity', '@', l ->> 'unit_price'),"
        "   ' ' ORDER BY n) FROM jsonb_array_elements(p -> 'lines') WITH ORDINALITY x(l, n))),"
        " concat_ws(' ', (extract(epoch FROM (p ->> 'pay_by')::timestamptz) * 1000)::bigint,"
        "  coalesce(p ->> 'reference', '')");
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        text_appendf(&sql, ", p ->> '%s'", order_text_rules[i].name);
    }
    text_appendf(
        &sql, ", CASE WHEN p ?| ARRAY['replaces', 'replaced_by', 'rehearsal'] THEN"
              "  concat(coalesce(holdfast.order_id(p ->> 'replaces'), 0), '<',"
              "   coalesce(holdfast.order_id(p ->> 'replaced_by'), 0)) END,"
              "  CASE WHEN p ? 'rehearsal' THEN 'rehearsal' END) || " EVENT_TOTAL ","
              " CASE WHEN refund IS NOT NULL THEN"
              "  (SELECT CASE WHEN (refund ->> 'refunded_amount')::bigint > 0"
              "    OR sum((l ->> 'refunded')::bigint) > 0 THEN concat(refund ->> 'refunded_amount',"
              "    ' ', string_agg(l ->> 'refunded', ',' ORDER BY n)) ELSE '' END"
              "   FROM jsonb_array_elements(refund -> 'lines') WITH ORDINALITY x(l, n)) END,"
              " CASE WHEN shipment IS NOT NULL THEN"
              "  (SELECT CASE WHEN sum((l ->> 'shipped')::bigint) > 0"
              "    THEN string_agg(l ->> 'shipped', ',' ORDER BY n) ELSE '' END"
              "   FROM jsonb_array_elements(shipment -> 'lines') WITH ORDINALITY x(l, n)) END"
              " FROM changed");
    return run_query(a, "orders", &sql);
}

static void replace_text(char **text, const char *value)
{
    free(*text);
    *text = check_strdup(value);
}

/* Adds an order that no page had: it is new, it was recalled, or it left memory before its page was read. */
static struct audit_order *add_order(struct audit_engine *e, uint64_t id, const PGresult *rows,
                                     int i)
{
    struct audit_order *o = &e->orders[e->orders_count++];
    *o = (struct audit_order){.id = id,
                              .shard = order_id_shard(id),
                              .created_index = order_id_index(id),
                              .fixed = check_strdup(PQgetvalue(rows, i, FIXED)),
                              .refunds_unknown = PQgetisnull(rows, i, PLACED_INDEX) != 0};
    o->shipped_unknown = o->refunds_unknown;
    return o;
}

static bool replay_orders(struct audit *a, struct audit_engine *e)
{
    PGresult *rows = query_orders(a, e);
    if (rows == NULL) {
        return false;
    }
    size_t listed = e->orders_count;
    e->orders =
        check_realloc(e->orders, (listed + (size_t)PQntuples(rows) + 1) * sizeof *e->orders);
    for (int i = 0; i < PQntuples(rows); i++) {
        struct audit_order wanted = {.id = 0};
        if (order_id_parse(str_from(PQgetvalue(rows, i, ID)), &wanted.id) != 0) {
            continue; /* "outbox = orders" reports it */
        }
        struct audit_order *o = bsearch(&wanted, e->orders, listed, sizeof *o, audit_order_compare);
        o = o != NULL ? o : add_order(e, wanted.id, rows, i);
        uint64_t last_index = (uint64_t)audit_number(rows, i, LAST_INDEX);
        if (last_index <= o->index) {
            continue;
        }
        o->index = last_index;
        o->status = audit_status_parse(PQgetvalue(rows, i, STATUS));
        o->version = (uint64_t)audit_number(rows, i, VERSION);
        o->amount = audit_number(rows, i, AMOUNT);
        replace_text(&o->terms, PQgetvalue(rows, i, TERMS));
        if (PQgetisnull(rows, i, REFUNDS) == 0) {
            replace_text(&o->refunds, PQgetvalue(rows, i, REFUNDS));
            o->refunds_unknown = false;
        }
        if (PQgetisnull(rows, i, SHIPPED) == 0) {
            replace_text(&o->shipped, PQgetvalue(rows, i, SHIPPED));
            o->shipped_unknown = false;
        }
        e->orders_replayed++;
    }
    PQclear(rows);
    audit_engine_sort(e);
    return true;
}

/* ---- eligibilities ---- */

/* The last event of an eligibility says all that is compared, so the index of its page does not matter. */
static bool replay_rights(struct audit *a, struct audit_engine *e)
{
    struct text sql = begin_query(e);
    text_appendf(&sql, " SELECT concat(payload ->> 'sale', '" AUDIT_BETWEEN_IDS
                       "', payload ->> 'user'), (array_agg(type ORDER BY sequence DESC))[1]"
                       " FROM recent WHERE aggregatetype = 'eligibility' GROUP BY 1");
    PGresult *rows = run_query(a, "eligibilities", &sql);
    if (rows == NULL) {
        return false;
    }
    size_t listed = e->rights_count;
    e->rights =
        check_realloc(e->rights, (listed + (size_t)PQntuples(rows) + 1) * sizeof *e->rights);
    for (int i = 0; i < PQntuples(rows); i++) {
        struct audit_right wanted = {.name = PQgetvalue(rows, i, 0)};
        struct audit_right *r = bsearch(&wanted, e->rights, listed, sizeof *r, audit_right_compare);
        if (r == NULL) {
            r = &e->rights[e->rights_count++];
            r->name = check_strdup(wanted.name);
        }
        r->revoked = strcmp(PQgetvalue(rows, i, 1), "eligibility.granted") != 0;
    }
    PQclear(rows);
    audit_engine_sort(e);
    return true;
}

/* ---- stock ---- */

/* Returns by how much each log entry changed the reserved, sold, received and shipped units of each SKU, as it was ordered.
 *
 * An order holds the units that it has not refunded or exchanged: as reserved while it is pending, as sold while it is paid.
 * An event changes a SKU by what the order holds after it, less what it held before. The status before is that of
 * the previous event, which for a recalled order can be weeks old; pruning keeps the last event of each order. */
static PGresult *query_stock(struct audit *a, const struct audit_engine *e)
{
    struct text sql = begin_query(e);
    text_appendf(
        &sql,
        ", changed AS MATERIALIZED (SELECT aggregateid, holdfast.order_id(aggregateid) AS id FROM"
        "  (SELECT DISTINCT aggregateid FROM recent WHERE " ORDER_EVENT ") x),"
        " history AS (SELECT changed.id, shard, sequence, log_index, type, payload,"
        "  payload ->> 'status' AS status,"
        "  lag(payload ->> 'status') OVER (PARTITION BY changed.id ORDER BY sequence)"
        "  AS status_before"
        "  FROM holdfast.events JOIN changed USING (aggregateid) WHERE " ORDER_EVENT "),"
        " steps AS (SELECT h.id, l.line, h.sequence, l.sku, h.log_index, h.status, h.status_before,"
        "  l.quantity - l.refunded AS units_left,"
        "  coalesce((h.payload -> 'lines' -> (l.line - 1) ->> 'refunded_now')::integer,"
        "   CASE h.type WHEN 'order.refunded' THEN l.quantity ELSE 0 END) AS refunded_now"
        "  FROM history h JOIN holdfast.order_lines l ON l.order_id = h.id AND l.shard = h.shard"
        "  WHERE h.sequence >= %" PRIu64 " AND h.sequence < %" PRIu64 "),"
        " held AS (SELECT *, units_left + sum(refunded_now)"
        "  OVER (PARTITION BY id, line ORDER BY sequence DESC) AS units_before FROM steps),"
        " moves AS (SELECT sku, log_index,"
        "  CASE status WHEN 'pending_payment' THEN units_before - refunded_now ELSE 0 END -"
        "  CASE status_before WHEN 'pending_payment' THEN units_before ELSE 0 END AS reserved,"
        "  CASE status WHEN 'paid' THEN units_before - refunded_now ELSE 0 END -"
        "  CASE status_before WHEN 'paid' THEN units_before ELSE 0 END AS sold, 0 AS received,"
        "  0 AS shipped FROM held UNION ALL SELECT payload ->> 'sku', log_index, 0, 0,"
        "  (payload ->> 'change')::bigint, 0 FROM recent WHERE type = 'stock.changed'"
        "  UNION ALL SELECT l ->> 'sku', log_index, 0, 0, 0, (l ->> 'shipped_now')::bigint"
        "  FROM recent, jsonb_array_elements(coalesce(payload -> 'lines', "
        "jsonb_build_array(payload))) l"
        "  WHERE payload ? 'shipment_cause')"
        " SELECT sku, log_index::text, sum(reserved), sum(sold), sum(received), sum(shipped)"
        " FROM moves GROUP BY sku, log_index",
        e->events_before, e->events_end);
    return run_query(a, "stock by SKU", &sql);
}

/* Adds the SKUs that were created after the last page. Only the engine knows their parts, which never change. */
static bool add_new_skus(struct audit *a, struct known_skus *all, const PGresult *rows)
{
    int i = 0;
    while (i < PQntuples(rows) && known_skus_find(all, str_from(PQgetvalue(rows, i, 0))) != NULL) {
        i++;
    }
    if (i == PQntuples(rows)) {
        return true;
    }
    struct known_skus later = {.count = 0};
    bool read = known_skus_read(a->ctl, CLIENT_TARGET_LEADER, 0, &later) == CTL_OK;
    if (read) {
        known_skus_add_new(all, &later);
    } else {
        audit_verdict(a, "stock by SKU", "leader", AUDIT_WRONG, "its SKUs cannot be read");
    }
    known_skus_clear(&later);
    return read;
}

/* Changes only the figures that are compared with PostgreSQL. */
static bool replay_stock(struct audit *a, struct audit_engine *e)
{
    PGresult *rows = query_stock(a, e);
    bool good = rows != NULL && add_new_skus(a, &e->skus, rows);
    for (int i = 0; good && i < PQntuples(rows); i++) {
        struct known_share shares[SKU_PARTS_MAX];
        size_t count = known_skus_expand(&e->skus, str_from(PQgetvalue(rows, i, 0)), shares);
        for (const struct known_share *share = shares; share < shares + count; share++) {
            struct known_sku *s = &e->skus.skus[share->sku - e->skus.skus];
            if ((uint64_t)audit_number(rows, i, 1) > s->index) {
                s->reserved += audit_number(rows, i, 2) * share->quantity;
                s->sold += audit_number(rows, i, 3) * share->quantity;
                s->received += audit_number(rows, i, 4) * share->quantity;
                s->shipped += audit_number(rows, i, 5) * share->quantity;
            }
        }
    }
    PQclear(rows);
    return good;
}

bool audit_replay(struct audit *a, struct audit_engine *e)
{
    return e->events_end == e->events_before ||
           (replay_orders(a, e) && replay_rights(a, e) && replay_stock(a, e));
}
