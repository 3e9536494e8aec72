/* The engine against PostgreSQL: see audit.h. Here are the rounds, the sums of stock and the
 * eligibilities; rows, ledger, events and money have files of their own. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/audit/audit.h"
#include "tools/ctl/postgres/postgres.h"

#define POLL_MS 50
#define AWAY_WAIT_MS                                                                               \
    2000 /* the events of a server that is away do not come, however long one waits */

PGresult *audit_query(struct audit *a, PGconn *first, const char *check, const char *sql)
{
    PGresult *answers[SERVERS_MAX];
    for (size_t i = 0; i < a->servers.known.count; i++) {
        PGconn *c = i == 0 ? first : a->servers.connections[i];
        answers[i] = PQexec(c, sql);
        if (PQresultStatus(answers[i]) != PGRES_TUPLES_OK) {
            audit_verdict(a, check, "PostgreSQL", AUDIT_WRONG, "%s", postgres_error(c));
            for (size_t k = 0; k <= i; k++) {
                PQclear(answers[k]);
            }
            return NULL;
        }
    }
    return audit_merge(answers, a->servers.known.count);
}

int64_t audit_number(const PGresult *rows, int row, int column)
{
    return strtoll(PQgetvalue(rows, row, column), NULL, 10);
}

/* Waits until the engine knows that every event below `next` is persisted. */
static enum ctl_exit wait_drained(struct audit *a, uint64_t next, struct audit_engine *e,
                                  bool *drained, struct audit_persist *p)
{
    uint64_t wait_ms = ctl_value(a->ctl, "wait")->u64;
    if (a->servers.away_count > 0 && wait_ms > AWAY_WAIT_MS) {
        wait_ms = AWAY_WAIT_MS;
    }
    uint64_t deadline_ms = clock_monotonic_ms() + wait_ms;
    for (;;) {
        enum ctl_exit rv = audit_persist_read(a, p, e->acked, e->shards);
        if (rv != CTL_OK) {
            return rv;
        }
        *drained = p->configured && p->events_first >= next;
        if (*drained || !p->configured || clock_monotonic_ms() >= deadline_ms) {
            return CTL_OK;
        }
        clock_sleep_ms(POLL_MS);
    }
}

/* ---- sums per SKU ---- */

struct held {
    int64_t reserved, sold;
};

/* Adds what the orders for one SKU hold to that SKU, or to its parts. Returns false if the engine does not know it. */
static bool add_held(const struct known_skus *skus, struct held *held, const PGresult *rows, int i)
{
    struct known_share shares[SKU_PARTS_MAX];
    size_t count = known_skus_expand(skus, str_from(PQgetvalue(rows, i, 0)), shares);
    for (const struct known_share *s = shares; s < shares + count; s++) {
        held[s->sku - skus->skus].reserved += audit_number(rows, i, 1) * s->quantity;
        held[s->sku - skus->skus].sold += audit_number(rows, i, 2) * s->quantity;
    }
    return count > 0;
}

static void check_stock_sums(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    static const char sql[] =
        "SELECT sku, sum(units) FILTER (WHERE status = 'pending_payment'),"
        " sum(units) FILTER (WHERE status = 'paid') FROM ("
        " SELECT l.sku, o.status, l.quantity - l.refunded AS units FROM holdfast.order_lines l"
        " JOIN holdfast.orders o ON o.id = l.order_id AND o.shard = l.shard"
        " UNION ALL SELECT sku, status, quantity - refunded FROM holdfast.pruned_lines) x"
        " GROUP BY sku ORDER BY sku COLLATE \"C\"";
    PGresult *rows = audit_query(a, c, "stock by SKU", sql);
    if (rows == NULL) {
        return;
    }
    size_t wrong = 0;
    char example[200] = "";
    struct held *held = check_calloc(e->skus.count + 1, sizeof *held);
    for (int i = 0; i < PQntuples(rows); i++) {
        if (!add_held(&e->skus, held, rows, i)) {
            wrong++; /* SKUs are never removed */
            snprintf(example, sizeof example, "; unknown SKU %s", PQgetvalue(rows, i, 0));
        }
    }
    PQclear(rows);
    int64_t reserved_sum = 0, sold_sum = 0;
    for (size_t i = 0; i < e->skus.count; i++) {
        const struct known_sku *s = &e->skus.skus[i];
        if (s->parts_count > 0) {
            continue;
        }
        reserved_sum += s->reserved;
        sold_sum += s->sold;
        if (held[i].reserved != s->reserved || held[i].sold != s->sold) {
            wrong++;
            snprintf(example, sizeof example,
                     "; %s: reserved %" PRId64 ", sold %" PRId64 " in the engine, %" PRId64
                     " and %" PRId64 " in PostgreSQL",
                     s->id, s->reserved, s->sold, held[i].reserved, held[i].sold);
        }
    }
    free(held);
    audit_verdict(a, "stock by SKU", "PostgreSQL", wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%zu SKUs, %" PRId64 " reserved, %" PRId64 " sold, %zu wrong%s", e->skus.count,
                  reserved_sum, sold_sum, wrong, example);
}

/* ---- eligibilities ---- */

static bool is_over(const struct audit_engine *e, const char *name)
{
    size_t len = strcspn(name, AUDIT_BETWEEN_IDS);
    for (size_t i = 0; i < e->sales_count; i++) {
        if (strlen(e->sales[i].id) == len && memcmp(e->sales[i].id, name, len) == 0) {
            return e->sales[i].over;
        }
    }
    return false;
}

static const char *right_in_words(const char *name, char words[static 180])
{
    int sale = (int)strcspn(name, AUDIT_BETWEEN_IDS);
    snprintf(words, 180, "user %s of sale %.*s", name + sale + 1, sale, name);
    return words;
}

static void check_eligibilities(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    PGresult *rows = audit_query(
        a, c, "eligibilities",
        "SELECT sale_id || '" AUDIT_BETWEEN_IDS "' || user_id FROM holdfast.eligibilities"
        " WHERE granted ORDER BY (sale_id || '" AUDIT_BETWEEN_IDS "' || user_id) COLLATE \"C\"");
    if (rows == NULL) {
        return;
    }
    size_t at = 0, wrong = 0, retired = 0;
    char example[240] = "", words[180];
    for (int i = 0; i < PQntuples(rows); i++) {
        const char *name = PQgetvalue(rows, i, 0);
        while (at < e->rights_count && strcmp(e->rights[at].name, name) < 0) {
            wrong++;
            snprintf(example, sizeof example, "; %s has no row",
                     right_in_words(e->rights[at++].name, words));
        }
        if (at < e->rights_count && strcmp(e->rights[at].name, name) == 0) {
            at++;
        } else if (is_over(e, name)) {
            retired++;
        } else {
            wrong++;
            snprintf(example, sizeof example, "; %s is not known to the engine",
                     right_in_words(name, words));
        }
    }
    for (; at < e->rights_count; at++) {
        wrong++;
        snprintf(example, sizeof example, "; %s has no row",
                 right_in_words(e->rights[at].name, words));
    }
    PQclear(rows);
    audit_verdict(a, "eligibilities", "PostgreSQL", wrong == 0 ? AUDIT_GOOD : AUDIT_WRONG,
                  "%zu granted, %zu of sales that are over, %zu wrong%s", e->rights_count, retired,
                  wrong, example);
}

static bool check_identity(struct audit *a, const struct audit_engine *e, PGconn *c)
{
    PGresult *rows =
        audit_query(a, c, "cluster", "SELECT cluster_id::text, shards::text FROM holdfast.cluster");
    if (rows == NULL) {
        return false;
    }
    bool there = PQntuples(rows) == 1;
    bool good = there && strcmp(PQgetvalue(rows, 0, 0), e->cluster_id) == 0 &&
                audit_number(rows, 0, 1) == (int64_t)e->shards;
    audit_verdict(a, "cluster", "PostgreSQL", good ? AUDIT_GOOD : AUDIT_WRONG,
                  there ? "id %s, %s shards" : "%sno persister has written here%s",
                  there ? PQgetvalue(rows, 0, 0) : "", there ? PQgetvalue(rows, 0, 1) : "");
    PQclear(rows);
    return good;
}

/* A lock on each partition and index that a check has read would stay until the end of the transaction: with 1024 shards
 * PostgreSQL has no room for those of all checks. The moment that is read stays the same. */
void audit_release_locks(const struct audit *a)
{
    for (size_t i = 0; i < a->servers.known.count; i++) {
        PQclear(PQexec(a->servers.connections[i], "ROLLBACK TO SAVEPOINT nothing_read"));
    }
}

/* ---- a server is away ---- */

/* Leaves the orders whose shards lie on the servers that answer. */
static void keep_orders_there(const struct audit *a, struct audit_engine *e)
{
    bool there[SHARDS_MAX] = {false};
    for (size_t i = 0; i < a->servers.known.count; i++) {
        PGresult *r = PQexec(a->servers.connections[i], "SELECT shard FROM holdfast.watermark");
        for (int row = 0; row < PQntuples(r); row++) {
            there[audit_number(r, row, 0) % SHARDS_MAX] = true;
        }
        PQclear(r);
    }
    size_t kept = 0;
    for (size_t i = 0; i < e->orders_count; i++) {
        if (there[e->orders[i].shard % SHARDS_MAX]) {
            e->orders[kept++] = e->orders[i];
        } else {
            audit_order_close(&e->orders[i]);
        }
    }
    e->orders_count = kept;
}

/* What can be told of each server by itself. */
static void check_some(struct audit *a, struct audit_engine *e, PGconn *c, bool drained)
{
    for (size_t i = 0; i < a->servers.away_count; i++) {
        audit_verdict(a, "PostgreSQL server", a->servers.away[i], AUDIT_WRONG,
                      "is unreachable: its data was not looked at");
    }
    if (drained && audit_replay(a, e)) {
        keep_orders_there(a, e);
        audit_rows_compare(a, e);
        audit_release_locks(a);
    }
    audit_verdict(a, "sums of the cluster", "PostgreSQL", AUDIT_OPEN,
                  "not compared: %sstock, exchanges, eligibilities, watermarks and the outbox need "
                  "every server",
                  drained ? "" : "orders, ");
    audit_events_of_orders(a, c);
    audit_release_locks(a);
    audit_money(a, c);
    audit_release_locks(a);
    audit_sinks(a, c);
}

/* ---- a round ---- */

static void check_all(struct audit *a, struct audit_engine *e, PGconn *c)
{
    if (!audit_replay(a, e)) {
        return;
    }
    audit_rows_compare(a, e);
    audit_release_locks(a);
    check_stock_sums(a, e, c);
    audit_release_locks(a);
    audit_exchanges(a, e, c);
    audit_release_locks(a);
    audit_ledger(a, e, c);
    audit_shipments(a, e, c);
    audit_release_locks(a);
    check_eligibilities(a, e, c);
    audit_release_locks(a);
    audit_events(a, e, c);
    audit_release_locks(a);
    audit_money(a, c);
    audit_release_locks(a);
    audit_sinks(a, c);
}

/* Begins a snapshot on every server, and sets e->events_end. */
static enum ctl_exit begin_reading(struct audit *a, struct audit_engine *e)
{
    for (size_t i = 0; i < a->servers.known.count; i++) {
        PGconn *c = a->servers.connections[i];
        postgres_begin(c, "ISOLATION LEVEL REPEATABLE READ, READ ONLY", 0);
        PQclear(PQexec(c, "SELECT")); /* the first statement chooses the moment */
        PQclear(PQexec(c, "SAVEPOINT nothing_read"));
    }
    return audit_engine_read_end(a, &e->events_end);
}

/* Whether the outbox still has the events that came while the engine was read. */
static bool can_replay(const struct audit *a, const struct audit_engine *e)
{
    return e->events_end == e->events_before || audit_read_pruned(a) < (int64_t)e->events_before;
}

/* Everything once. *stable is false if nothing was compared, because recent events were pruned. */
static enum ctl_exit run_round(struct audit *a, PGconn *c, bool *stable)
{
    struct audit_engine e;
    struct audit_persist p;
    bool drained = false;
    enum ctl_exit rv = audit_engine_read(a, &e);
    rv = rv == CTL_OK ? wait_drained(a, e.events_next, &e, &drained, &p) : rv;
    *stable = true;
    bool away = a->servers.away_count > 0;
    if (rv == CTL_OK && !drained) {
        audit_verdict(a, "persister caught up", "leader", AUDIT_WRONG, "%s%s%s",
                      !p.configured ? "the nodes have no PostgreSQL"
                      : p.connected ? "it is connected but behind"
                                    : "no connection",
                      p.error[0] != '\0' ? ": " : "", p.error);
    } else if (rv == CTL_OK) {
        audit_verdict(a, "persister caught up", "leader", AUDIT_GOOD, "%" PRIu64 " events",
                      e.events_next - 1);
    }
    if (rv == CTL_OK && (drained || away)) {
        rv = begin_reading(a, &e);
        bool ours = rv == CTL_OK && check_identity(a, &e, c);
        *stable = !ours || !drained || can_replay(a, &e);
        if (ours && *stable && away) {
            check_some(a, &e, c, drained);
        } else if (ours && *stable) {
            check_all(a, &e, c);
        }
        for (size_t i = 0; i < a->servers.known.count; i++) {
            PQclear(PQexec(a->servers.connections[i], "ROLLBACK"));
        }
    }
    audit_engine_close(&e);
    return rv;
}

enum ctl_exit audit_postgres(struct audit *a)
{
    enum ctl_exit rv = servers_connect_some(a->ctl, &a->servers);
    if (rv != CTL_OK) {
        audit_verdict(a, "PostgreSQL", "-", AUDIT_WRONG, "not looked at");
        return rv;
    }
    PGconn *c = a->servers.connections[0];
    bool green = a->green, stable = false;
    json_t *before = json_copy(a->verdicts);
    for (int round = 0; round < AUDIT_ROUNDS; round++) {
        json_decref(a->verdicts);
        a->verdicts = json_copy(before);
        a->green = green;
        rv = run_round(a, c, &stable);
        if (rv != CTL_OK || stable) {
            break;
        }
    }
    if (rv == CTL_OK && !stable) {
        audit_verdict(
            a, "one moment", "PostgreSQL", AUDIT_WRONG,
            "the newest events were pruned in each of %d rounds: wait for outbox prune to finish",
            AUDIT_ROUNDS);
    }
    json_decref(before);
    return rv;
}
