/* Orders, row by row: a merge of two sequences in order of id.
 *
 *     only in the engine    red: the persister has caught up with everything that was read
 *     only in PostgreSQL    fine when the order is finished (it left memory)
 *     in both               version, status, amount, content must be equal
 *
 * The engine's side includes the events that came after the reading (audit_replay.c). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "proto/record/order_text.h"
#include "proto/record/shard.h"
#include "proto/record/stored_text.h"
#include "tools/ctl/audit/audit.h"

#define FETCH_ROWS   "5000"
#define EXAMPLES_MAX 3
#define WRONG_TOTAL  "has an amount that is not the sum of its order lines and extras"
#define STATUSES     (ORDER_REFUNDED + 1)

struct row {
    uint64_t id, version, created_index;
    int64_t amount;
    uint32_t status, shard;
    bool right_shard;
    bool adds_up; /* the amount is the sum of the order lines and the extras */
    const char *fixed, *terms, *refunds, *shipped;
};

struct comparison {
    const struct audit_engine *e;
    size_t at; /* next order of the engine */
    uint64_t compared, retired, wrong;
    struct text examples;
    uint64_t last_id;
    struct {
        uint64_t engine_count, rows_count;
        int64_t engine_amount, rows_amount;
    } totals[STATUSES];
    uint64_t wrong_shards;
};

static void add_wrong(struct comparison *c, uint64_t id, const char *what)
{
    if (c->wrong < EXAMPLES_MAX) {
        char text[ORDER_ID_TEXT_SIZE];
        order_id_format(id, text);
        text_appendf(&c->examples, "; %s %s", text, what);
    }
    c->wrong++;
}

static void count_engine(struct comparison *c, const struct audit_order *o)
{
    if (o->status < STATUSES) {
        c->totals[o->status].engine_count++;
        c->totals[o->status].engine_amount += o->amount;
    }
}

static void count_row(struct comparison *c, const struct row *r)
{
    if (r->status < STATUSES) {
        c->totals[r->status].rows_count++;
        c->totals[r->status].rows_amount += r->amount;
    }
}

static void compare_both(struct comparison *c, const struct audit_order *o, const struct row *r)
{
    c->compared++;
    count_engine(c, o);
    count_row(c, r);
    char what[160];
    if (r->version != o->version) {
        snprintf(what, sizeof what, "is at version %" PRIu64 " instead of %" PRIu64, r->version,
                 o->version);
        add_wrong(c, o->id, what);
    } else if (r->status != o->status) {
        snprintf(what, sizeof what, "is %s instead of %s",
                 order_status_name((enum order_status)r->status),
                 order_status_name((enum order_status)o->status));
        add_wrong(c, o->id, what);
    } else if (r->amount != o->amount) {
        snprintf(what, sizeof what, "costs %" PRId64 " instead of %" PRId64, r->amount, o->amount);
        add_wrong(c, o->id, what);
    } else if (!stored_text_equal(r->fixed, o->fixed) || !stored_text_equal(r->terms, o->terms)) {
        add_wrong(
            c, o->id,
            "has a different user, sale, currency, deadline, reference, lines, extras or links");
    } else if (o->status == ORDER_PAID && !o->refunds_unknown &&
               strcmp(r->refunds, o->refunds != NULL ? o->refunds : "") != 0) {
        add_wrong(c, o->id, "has different refunds");
    } else if (!o->shipped_unknown &&
               strcmp(r->shipped, o->shipped != NULL ? o->shipped : "") != 0) {
        add_wrong(c, o->id, "has different shipped units");
    } else if (r->created_index != o->created_index) {
        add_wrong(c, o->id, "was placed at a different log index");
    } else if (!r->adds_up) {
        add_wrong(c, o->id, WRONG_TOTAL);
    }
}

/* Whether such an order can leave memory. A payment to refund stays listed without its order. */
static bool is_finished(uint32_t status)
{
    return status != ORDER_PENDING_PAYMENT;
}

static void compare_row(struct comparison *c, const struct row *r)
{
    const struct audit_engine *e = c->e;
    if (c->last_id == r->id) {
        add_wrong(c, r->id, "has two rows");
        return;
    }
    c->last_id = r->id;
    c->wrong_shards += r->right_shard ? 0 : 1;
    while (c->at < e->orders_count && e->orders[c->at].id < r->id) {
        count_engine(c, &e->orders[c->at]);
        add_wrong(c, e->orders[c->at++].id, "has no row");
    }
    if (c->at < e->orders_count && e->orders[c->at].id == r->id) {
        compare_both(c, &e->orders[c->at++], r);
    } else if (is_finished(r->status) && r->created_index <= e->index) {
        c->retired++;
        if (!r->adds_up) {
            add_wrong(c, r->id, WRONG_TOTAL);
        }
    } else {
        add_wrong(c, r->id, "is not known to the engine");
    }
}

uint32_t audit_status_parse(const char *name)
{
    for (uint32_t s = ORDER_PENDING_PAYMENT; s < STATUSES; s++) {
        if (strcmp(order_status_name((enum order_status)s), name) == 0) {
            return s;
        }
    }
    return ORDER_NONE;
}

/* The rows of one server, page by page. */
struct source {
    PGconn *connection;
    PGresult *rows;
    int at;
};

/* Sees to it that there is a next row, if the server has one. False after a red verdict. */
static bool fill_source(struct audit *a, struct source *s)
{
    if (s->rows != NULL && (s->at < PQntuples(s->rows) || PQntuples(s->rows) == 0)) {
        return true;
    }
    PQclear(s->rows);
    s->at = 0;
    s->rows = PQexec(s->connection, "FETCH " FETCH_ROWS " FROM audit_orders");
    if (PQresultStatus(s->rows) != PGRES_TUPLES_OK) {
        audit_verdict(a, "orders", "PostgreSQL", AUDIT_WRONG, "%s", postgres_error(s->connection));
        return false;
    }
    return true;
}

static uint64_t next_id(const struct source *s)
{
    return s->at < PQntuples(s->rows) ? strtoull(PQgetvalue(s->rows, s->at, 0), NULL, 10)
                                      : UINT64_MAX;
}

static void compare_result(struct comparison *c, const PGresult *rows, int i)
{
    struct text fixed = TEXT_INIT;
    const char *user = PQgetvalue(rows, i, 8), *lines = PQgetvalue(rows, i, 9);
    text_appendf(&fixed, "%s %s %s%s%s", user, PQgetvalue(rows, i, 7), PQgetvalue(rows, i, 6),
                 lines[0] != '\0' ? " " : "", lines);
    struct row r = {.id = strtoull(PQgetvalue(rows, i, 0), NULL, 10),
                    .shard = (uint32_t)strtoul(PQgetvalue(rows, i, 1), NULL, 10),
                    .status = audit_status_parse(PQgetvalue(rows, i, 2)),
                    .version = strtoull(PQgetvalue(rows, i, 3), NULL, 10),
                    .amount = strtoll(PQgetvalue(rows, i, 4), NULL, 10),
                    .created_index = strtoull(PQgetvalue(rows, i, 5), NULL, 10),
                    .adds_up = audit_number(rows, i, 4) == audit_number(rows, i, 12),
                    .fixed = text_cstring(&fixed),
                    .terms = PQgetvalue(rows, i, 11),
                    .refunds = PQgetvalue(rows, i, 10),
                    .shipped = PQgetvalue(rows, i, 13)};
    r.right_shard =
        r.shard == order_id_shard(r.id) && r.shard == shard_of_user(str_from(user), c->e->shards);
    compare_row(c, &r);
    text_close(&fixed);
}

/* The row with the lowest id of all servers. Returns 1, 0 at the end, -1 after a red verdict. */
static int compare_next(struct audit *a, struct comparison *c, struct source *sources)
{
    struct source *least = &sources[0];
    for (size_t i = 0; i < a->servers.known.count; i++) {
        if (!fill_source(a, &sources[i])) {
            return -1;
        }
        least = next_id(&sources[i]) < next_id(least) ? &sources[i] : least;
    }
    if (next_id(least) == UINT64_MAX) {
        return 0;
    }
    compare_result(c, least->rows, least->at++);
    return 1;
}

static void judge_totals(struct audit *a, const struct comparison *c)
{
    for (uint32_t s = ORDER_PENDING_PAYMENT; s < STATUSES; s++) {
        bool same = c->totals[s].engine_count == c->totals[s].rows_count &&
                    c->totals[s].engine_amount == c->totals[s].rows_amount;
        audit_verdict(a, "orders by status", order_status_name((enum order_status)s),
                      same ? AUDIT_GOOD : AUDIT_WRONG,
                      "engine: %" PRIu64 " of %" PRId64 " in sum; PostgreSQL: %" PRIu64
                      " of %" PRId64,
                      c->totals[s].engine_count, c->totals[s].engine_amount,
                      c->totals[s].rows_count, c->totals[s].rows_amount);
    }
}

/* Opens the cursor. False after a red verdict. */
static bool declare_orders(struct audit *a, PGconn *connection)
{
    struct text sql = TEXT_INIT, texts = TEXT_INIT;
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        text_appendf(&texts, " || coalesce(' ' || o.%s, '')", order_text_rules[i].name);
    }
    text_appendf(
        &sql,
        "DECLARE audit_orders NO SCROLL CURSOR FOR"
        " SELECT o.id, o.shard, o.status::text, o.version, o.amount, o.created_index,"
        " o.currency, o.sale_id, o.user_id, coalesce(l.lines, ''),"
        " CASE WHEN o.status = 'paid' AND (o.refunded_amount > 0 OR l.refunded > 0)"
        "  THEN o.refunded_amount || ' ' || l.refunds ELSE '' END,"
        " (extract(epoch FROM o.pay_by) * 1000)::bigint || ' ' || coalesce(o.reference, '')%s"
        "  || CASE WHEN o.replaces IS NOT NULL OR o.replaced_by IS NOT NULL OR o.rehearsal"
        "   THEN ' ' || coalesce(o.replaces, 0) || '<' || coalesce(o.replaced_by, 0) ||"
        "   CASE WHEN o.rehearsal THEN ' rehearsal' ELSE '' END ELSE '' END || %s,"
        " l.goods + CASE WHEN o.extras IS NULL THEN 0 ELSE (SELECT"
        "  coalesce(sum((x ->> 'amount')::bigint), 0) FROM jsonb_array_elements(o.extras) x) END,"
        " l.shipped FROM holdfast.orders o LEFT JOIN ("
        "   SELECT order_id, shard, sum(quantity::numeric * unit_price) AS goods,"
        "   string_agg(sku || '=' || quantity || '@' || unit_price, ' ' ORDER BY line) AS lines,"
        "   sum(refunded) AS refunded, string_agg(refunded::text, ',' ORDER BY line) AS refunds,"
        "   CASE WHEN bool_or(shipped <> 0) THEN string_agg(shipped::text, ',' ORDER BY line) END"
        "   AS shipped FROM holdfast.order_lines GROUP BY order_id, shard"
        " ) l ON l.order_id = o.id AND l.shard = o.shard"
        " ORDER BY o.id, o.shard",
        text_cstring(&texts), AUDIT_TOTAL_SQL("o.extras", "o.paid_with", "o.payment_pending"));
    PGresult *declared = PQexec(connection, text_cstring(&sql));
    text_close(&sql);
    text_close(&texts);
    bool good = PQresultStatus(declared) == PGRES_COMMAND_OK;
    PQclear(declared);
    if (!good) {
        audit_verdict(a, "orders", "PostgreSQL", AUDIT_WRONG, "%s", postgres_error(connection));
    }
    return good;
}

void audit_rows_compare(struct audit *a, const struct audit_engine *e)
{
    struct comparison c = {.e = e};
    struct source sources[SERVERS_MAX] = {{.at = 0}};
    int count = 1;
    for (size_t i = 0; i < a->servers.known.count && count > 0; i++) {
        sources[i].connection = a->servers.connections[i];
        count = declare_orders(a, sources[i].connection) ? 1 : -1;
    }
    while (count > 0) {
        count = compare_next(a, &c, sources);
    }
    for (size_t i = 0; i < a->servers.known.count; i++) {
        PQclear(sources[i].rows);
    }
    for (; count == 0 && c.at < e->orders_count; c.at++) {
        count_engine(&c, &e->orders[c.at]);
        add_wrong(&c, e->orders[c.at].id, "has no row");
    }
    if (count == 0) {
        audit_verdict(a, "orders row by row", "PostgreSQL", c.wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                      "%" PRIu64 " compared, %" PRIu64 " wrong, %" PRIu64 " only in PostgreSQL "
                      "(finished), %zu changed meanwhile%s",
                      c.compared, c.wrong, c.retired, e->orders_replayed,
                      text_cstring(&c.examples));
        audit_verdict(a, "orders by shard", "PostgreSQL",
                      c.wrong_shards == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                      "%" PRIu64 " rows in a wrong shard", c.wrong_shards);
        judge_totals(a, &c);
    }
    text_close(&c.examples);
}
