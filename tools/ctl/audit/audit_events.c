/* The events in PostgreSQL: watermarks, outbox, and how far each sink has got. See audit.h. */
#include <inttypes.h>
#include <stdio.h>

#include "tools/ctl/audit/audit.h"

/* ---- watermarks ---- */

static void check_watermarks(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    char sql[320];
    snprintf(sql, sizeof sql,
             "SELECT w.shard::text, w.sequence, coalesce(max(o.sequence), 0),"
             " coalesce(max(o.sequence) FILTER (WHERE o.sequence < %" PRIu64 "), 0)"
             " FROM holdfast.watermark w LEFT JOIN holdfast.outbox o USING (shard)"
             " GROUP BY w.shard, w.sequence",
             e->events_next);
    PGresult *rows = audit_query(a, c, "watermarks", sql);
    if (rows == NULL) {
        return;
    }
    size_t wrong = 0, needed = 0;
    char example[160] = "";
    for (uint32_t i = 0; i < e->shards; i++) {
        /* a shard without events has its row when the persister comes by */
        needed += e->acked[i] != 0;
    }
    for (int i = 0; i < PQntuples(rows); i++) {
        int64_t shard = audit_number(rows, i, 0);
        uint64_t watermark = (uint64_t)audit_number(rows, i, 1),
                 newest = (uint64_t)audit_number(rows, i, 2),
                 newest_awaited = (uint64_t)audit_number(rows, i, 3);
        bool known = shard >= 0 && shard < e->shards;
        needed -= known && e->acked[shard] != 0;
        /* What the engine has let go of must be there; a row above its watermark was not written by
         * a persister. */
        if (!known || watermark < e->acked[shard] || newest > watermark) {
            wrong++;
            snprintf(example, sizeof example,
                     "; shard %" PRId64 ": %" PRIu64 " in the engine, %" PRIu64
                     " in PostgreSQL, newest event %" PRIu64,
                     shard, known ? e->acked[shard] : 0, watermark, newest);
        } else if (newest_awaited > e->acked[shard] || watermark >= e->events_end) {
            /* It may be ahead: the engine is told of events, and each watermark moves with those of other shards. */
            wrong++;
            snprintf(example, sizeof example,
                     "; shard %" PRId64 ": %" PRIu64 " in the engine, %" PRIu64 " in PostgreSQL",
                     shard, e->acked[shard], watermark);
        }
    }
    int count = PQntuples(rows);
    PQclear(rows);
    audit_verdict(a, "watermarks", "PostgreSQL",
                  wrong == 0 && needed == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%d of %u shards, %zu wrong%s", count, e->shards, wrong, example);
}

/* ---- outbox ---- */

int64_t audit_read_pruned(const struct audit *a)
{
    int64_t most = 0;
    for (size_t i = 0; i < a->servers.known.count; i++) {
        PGresult *rows =
            PQexec(a->servers.connections[i],
                   "SELECT greatest(outbox_through, gone_through) FROM holdfast.pruned");
        int64_t through = PQntuples(rows) == 1 ? audit_number(rows, 0, 0) : 0;
        most = through > most ? through : most;
        PQclear(rows);
    }
    return most;
}

/* Every event since the pruned part, once. The sum of their numbers tells whether one is on two servers and
 * another on none. Shards are written side by side, so the events that were not awaited may have holes: they
 * are left to the next audit. Events that the engine never created are counted. */
static void check_outbox(struct audit *a, const struct audit_engine *e, PGconn *c, int64_t pruned)
{
    char sql[400];
    snprintf(sql, sizeof sql,
             "SELECT coalesce(min(sequence), 0)::text, coalesce(max(sequence), 0)::text, count(*),"
             " count(DISTINCT sequence), count(DISTINCT id), coalesce(sum(sequence), 0)"
             " FROM holdfast.outbox WHERE sequence > %" PRId64 " AND (sequence < %" PRIu64
             " OR sequence >= %" PRIu64 ")",
             pruned, e->events_next, e->events_end);
    PGresult *rows = audit_query(a, c, "outbox", sql);
    if (rows == NULL) {
        return;
    }
    int64_t first = INT64_MAX, last = pruned, count = 0, distinct = 0, ids = 0, sum = 0;
    for (int i = 0; i < PQntuples(rows); i++) { /* a server's */
        int64_t events = audit_number(rows, i, 2), from = audit_number(rows, i, 0),
                to = audit_number(rows, i, 1);
        first = events > 0 && from < first ? from : first;
        last = to > last ? to : last;
        count += events;
        distinct += audit_number(rows, i, 3);
        ids += audit_number(rows, i, 4);
        sum += audit_number(rows, i, 5);
    }
    first = count > 0 ? first : pruned + 1;
    int64_t expected = (int64_t)e->events_next - 1;
    PQclear(rows);
    bool single = count == distinct && count == ids &&
                  (count != last - pruned || 2 * sum == (pruned + 1 + last) * count);
    bool whole = first == pruned + 1 && last == pruned + count && last == expected;
    audit_verdict(a, "outbox", "PostgreSQL", single && whole ? AUDIT_GOOD : AUDIT_WRONG,
                  "%" PRId64 " events of %" PRId64 " to %" PRId64 " expected: %" PRId64
                  " missing, %" PRId64 " double",
                  count, pruned + 1, expected,
                  (last > expected ? last : expected) - pruned - distinct, count - distinct);
}

/* holdfast.order_id_text(o.id) as one expression. The function runs a subquery for each order, which takes
 * longer than all other checks together. */
#define DIGIT(shift)                                                                               \
    "substr('0123456789ABCDEFGHJKMNPQRSTVWXYZ', (o.id >> " #shift " & 31)::integer + 1, 1)"
#define DIGITS(a, b, c, d) DIGIT(a) "," DIGIT(b) "," DIGIT(c) "," DIGIT(d) ","
#define ORDER_ID_TEXT                                                                              \
    "concat(" DIGITS(60, 55, 50, 45) DIGITS(40, 35, 30, 25) DIGITS(20, 15, 10, 5) DIGIT(0) ")"

/* The last event of each order tells its status; every order has a first one, unless that was
 * pruned: of what was pruned only the last event of each order is kept. */
static void check_outbox_orders(struct audit *a, PGconn *c, int64_t pruned)
{
    char sql[2600];
    snprintf(sql, sizeof sql,
             "WITH events AS ("
             "  SELECT aggregateid, (array_agg(CASE"
             "   WHEN type IN ('order.updated', 'order.partially_refunded', 'order.exchanged',"
             "    'order.exchange_placed', 'order.shipped', 'order.unshipped',"
             "    'order.shipment_imported') THEN"
             "   'order.' || replace(payload ->> 'status', 'pending_payment', 'placed')"
             "   ELSE type END ORDER BY sequence DESC))[1] AS last,"
             "  bool_or(type IN ('order.placed', 'order.exchange_placed') OR sequence <= %" PRId64
             ") AS placed"
             "  FROM holdfast.%s WHERE aggregatetype = 'order' AND type LIKE 'order.%%'"
             "  GROUP BY aggregateid)"
             " SELECT count(*), min(coalesce(o.id_text, e.aggregateid))"
             " FROM (SELECT id, status, " ORDER_ID_TEXT
             " AS id_text FROM holdfast.orders o OFFSET 0) o"
             " FULL JOIN events e ON e.aggregateid = o.id_text"
             " WHERE o.id IS NULL OR e.aggregateid IS NULL OR NOT e.placed OR"
             " e.last <> 'order.' ||"
             " CASE o.status WHEN 'pending_payment' THEN 'placed' ELSE o.status::text END",
             pruned, pruned > 0 ? "events" : "outbox");
    PGresult *rows = audit_query(a, c, "outbox = orders", sql);
    if (rows == NULL) {
        return;
    }
    int64_t wrong = audit_number(rows, 0, 0);
    const char *example = PQgetvalue(rows, 0, 1);
    audit_verdict(a, "outbox = orders", "PostgreSQL", wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%" PRId64 " orders whose events tell something else%s%s", wrong,
                  wrong > 0 ? ", such as " : "", example);
    PQclear(rows);
}

void audit_events(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    int64_t pruned = audit_read_pruned(a);
    check_watermarks(a, e, c);
    check_outbox(a, e, c, pruned);
    check_outbox_orders(a, c, pruned);
}

void audit_events_of_orders(struct audit *a, PGconn *c)
{
    check_outbox_orders(a, c, audit_read_pruned(a));
}

/* ---- sinks ---- */

/* What the tables of the relay can tell. A cursor beyond the watermark would pass over events that
 * are yet to come; a refused event beyond the cursor is read again, and one without its row can
 * never be delivered. */
void audit_sinks(struct audit *a, PGconn *c)
{
    PGresult *rows = audit_query(
        a, c, "sink",
        "SELECT s.name, s.enabled::integer, count(u.sequence), count(u.sequence) FILTER (WHERE "
        "o.id IS NULL),"
        " count(u.sequence) FILTER (WHERE u.sequence > coalesce(d.sequence, 0)),"
        " (SELECT count(*) FROM holdfast.delivered p LEFT JOIN holdfast.watermark w USING (shard)"
        "  WHERE p.sink = s.name AND p.sequence > coalesce(w.sequence, 0))"
        " FROM holdfast.sinks s LEFT JOIN holdfast.undelivered u ON u.sink = s.name"
        " LEFT JOIN holdfast.delivered d ON d.sink = u.sink AND d.shard = u.shard"
        " LEFT JOIN holdfast.outbox o ON o.shard = u.shard AND o.sequence = u.sequence"
        " GROUP BY s.name ORDER BY s.name");
    for (int i = 0; rows != NULL && i < PQntuples(rows); i++) {
        int64_t gone = audit_number(rows, i, 3), beyond = audit_number(rows, i, 4),
                ahead = audit_number(rows, i, 5);
        audit_verdict(a, "sink", PQgetvalue(rows, i, 0),
                      gone == 0 && beyond == 0 && ahead == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                      "%s; %" PRId64 " events refused, %" PRId64
                      " of them gone from the outbox, %" PRId64 " beyond its cursor; %" PRId64
                      " cursors beyond the watermark",
                      audit_number(rows, i, 1) != 0 ? "enabled" : "disabled",
                      audit_number(rows, i, 2), gone, beyond, ahead);
    }
    PQclear(rows);
}
