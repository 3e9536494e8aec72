/* sim_statements: what the persister says to PostgreSQL, statement by statement, and what
 * PostgreSQL does then. Everything else is a violation: a new statement has to be taught here. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "engine/state/event_kind.h"
#include "storage/postgres/schema/migrate.h"
#include "tests/sim/sql/wire.h"

/* ---- answering ---- */

static void answer_begin(struct sim_session *x, int columns)
{
    text_clear(&x->building.cells);
    x->building.rows = 0;
    x->building.columns = columns;
}

static void answer_number(struct sim_session *x, uint64_t value)
{
    text_appendf(&x->building.cells, "%" PRIu64, value);
    text_append(&x->building.cells, "", 1);
}

enum sim_outcome sim_statement_refuse(struct sim_session *x, const char *sqlstate,
                                      const char *error)
{
    if (x->building.sqlstate[0] == '\0') {
        snprintf(x->building.sqlstate, sizeof x->building.sqlstate, "%s", sqlstate);
        snprintf(x->building.error, sizeof x->building.error, "%s", error);
    }
    return STATEMENT_REFUSED;
}

/* ---- functions ---- */

/* {1,2,3} */
static size_t read_list(const char **at, uint64_t *out, size_t max)
{
    size_t count = 0;
    while (**at != '{') {
        (*at)++;
    }
    while (**at != '}' && count < max) {
        out[count++] = argument(at);
    }
    return count;
}

static struct sim_op *set_watermark(struct sim_session *x, uint32_t shard)
{
    struct sim_op *op = sim_ops_add(&x->ops);
    op->kind = OP_WATERMARK;
    op->shard = shard;
    op->watermark = x->db->rows.watermarks[shard];
    return op;
}

static bool later_term(const struct sim_database *db, uint64_t term)
{
    for (uint32_t i = 0; i < SIM_SHARDS_MAX; i++) {
        if (db->rows.watermarks[i].exists && db->rows.watermarks[i].term > term) {
            return true;
        }
    }
    return false;
}

static enum sim_outcome run_advance(struct sim_session *x, const char *sql)
{
    struct sim_database *db = x->db;
    bool fenced = (db->sim->options.database_guards_off & SIM_GUARD_FENCE) == 0;
    uint64_t shards[SIM_SHARDS_MAX], expected[SIM_SHARDS_MAX];
    uint64_t term = argument(&sql);
    size_t count = read_list(&sql, shards, SIM_SHARDS_MAX);
    size_t also = read_list(&sql, expected, SIM_SHARDS_MAX);
    uint64_t sequence = argument(&sql), index = argument(&sql);
    CHECK(count == also && count > 0);
    size_t touched = 0;
    for (size_t i = 0; i < count; i++) {
        const struct sim_watermark *w = &db->rows.watermarks[shards[i]];
        bool fits = w->exists && (w->term == term || !fenced) && w->sequence == expected[i] &&
                    w->sequence < sequence;
        if (!fits) {
            continue;
        }
        if (!sim_session_lock(x, (uint32_t)shards[i])) {
            /* looked at again when it has it: what changed meanwhile counts */
            return STATEMENT_WAITS;
        }
        touched++;
    }
    if (touched < count) {
        return later_term(db, term) && fenced
                   ? sim_statement_refuse(x, "HF001", "fenced: does not write here any more")
                   : sim_statement_refuse(x, "HF002", "watermarks are not where they were left");
    }
    for (size_t i = 0; i < count; i++) {
        struct sim_op *op = set_watermark(x, (uint32_t)shards[i]);
        op->watermark.sequence = sequence;
        op->watermark.index = index;
    }
    if ((db->sim->options.database_guards_off & SIM_GUARD_WATERMARK) != 0) {
        bool explicit_transaction = x->explicit_transaction;
        (void)sim_session_commit(x);
        x->transaction = x->explicit_transaction = explicit_transaction;
    }
    return STATEMENT_DONE;
}

static enum sim_outcome run_take_fence(struct sim_session *x, const char *sql)
{
    struct sim_database *db = x->db;
    uint64_t term = argument(&sql), shards = argument(&sql);
    if (term > x->term) {
        sim_violation(db->sim, "node %u takes the fence for term %llu, but it was elected in %llu",
                      x->node + 1, (unsigned long long)term, (unsigned long long)x->term);
    }
    for (uint32_t i = 0; i < SIM_SHARDS_MAX; i++) {
        if (db->rows.watermarks[i].exists && !sim_session_lock(x, i)) {
            return STATEMENT_WAITS;
        }
    }
    uint64_t touched = 0;
    bool fenced = (db->sim->options.database_guards_off & SIM_GUARD_FENCE) == 0;
    for (uint32_t i = 0; i < shards; i++) {
        const struct sim_watermark *w = &db->rows.watermarks[i];
        if (w->exists && (w->term <= term || !fenced)) {
            touched++;
            struct sim_op *op = set_watermark(x, i);
            op->watermark.term = w->term > term ? w->term : term;
        }
    }
    return touched == shards
               ? STATEMENT_DONE
               : sim_statement_refuse(x, "HF001", "fenced: a leader of a later term writes here");
}

static enum sim_outcome run_create_shards(struct sim_session *x, const char *sql)
{
    uint64_t first = argument(&sql), last = argument(&sql);
    CHECK(last < SIM_SHARDS_MAX);
    if (sim_database_any_lock(x->db, x)) {
        return STATEMENT_WAITS; /* LOCK TABLE ... IN SHARE ROW EXCLUSIVE MODE */
    }
    for (uint64_t i = first; i <= last; i++) {
        if (!x->db->rows.watermarks[i].exists) {
            struct sim_op *op = set_watermark(x, (uint32_t)i);
            op->watermark = (struct sim_watermark){.exists = true};
        }
    }
    return STATEMENT_DONE;
}

/* The next of {a,b,c}. */
static void list_text(const char **at, char out[static SIM_NAME_SIZE])
{
    size_t size = strcspn(*at + 1, ",}");
    memset(out, 0, SIM_NAME_SIZE);
    CHECK(size < SIM_NAME_SIZE);
    memcpy(out, *at + 1, size);
    *at += 1 + size;
}

static enum sim_outcome run_change_orders(struct sim_session *x)
{
    const struct text *p = x->request.parameters;
    uint64_t count;
    struct cursor ids = array_of(&p[0], &count), shards = array_of(&p[1], &count),
                  versions = array_of(&p[3], &count), times = array_of(&p[4], &count),
                  indexes = array_of(&p[5], &count), restocks = array_of(&p[6], &count),
                  reasons = array_of(&p[7], &count), closed = array_of(&p[8], &count);
    const char *statuses = p[2].data;
    for (uint64_t i = 0; i < count; i++) {
        struct sim_op *op = sim_ops_add(&x->ops);
        struct sim_row_order *o = &op->row.order;
        bool null;
        op->kind = OP_CHANGE_ORDER;
        op->row.table = ROW_ORDER;
        op->row.key = o->id = field_number(&ids, NULL);
        o->shard = field_number(&shards, NULL);
        list_text(&statuses, o->status);
        o->version = field_number(&versions, NULL);
        o->changed = (int64_t)field_number(&times, NULL);
        o->changed_index = field_number(&indexes, NULL);
        o->restocked = (int64_t)field_number(&restocks, &null);
        o->restocked = null ? -1 : o->restocked;
        TEXT(&reasons, o->reason);
        o->total.exchanges_closed = field_number(&closed, &null);
        if (sim_rows_judge(&x->db->rows, op) != NULL) {
            return sim_statement_refuse(x, "HF003",
                                        "orders to change are missing or already newer");
        }
    }
    if (ids.failed || shards.failed || versions.failed || times.failed || indexes.failed ||
        restocks.failed || reasons.failed || closed.failed) {
        sim_violation(x->db->sim, "change_orders: parameters that cannot be read");
    }
    return STATEMENT_DONE;
}

static enum sim_outcome run_put_totals(struct sim_session *x, const char *sql)
{
    if (!sim_json_put_totals(&x->ops, strchr(sql, '\'') + 1)) {
        sim_violation(x->db->sim, "put_totals of an order that the transaction does not change");
    }
    return STATEMENT_DONE;
}

static enum sim_outcome run_put_shipments(struct sim_session *x, const char *sql, size_t size)
{
    char *statement = strndup(sql, size);
    CHECK(statement != NULL);
    bool is_valid = sim_json_put_shipments(&x->ops, statement);
    free(statement);
    if (!is_valid) {
        sim_violation(x->db->sim, "put_shipments of an order that the transaction does not change");
    }
    return STATEMENT_DONE;
}

static enum sim_outcome run_put_eligibilities(struct sim_session *x)
{
    const struct text *p = x->request.parameters;
    uint64_t count;
    struct cursor sales = array_of(&p[0], &count), users = array_of(&p[1], &count),
                  shards = array_of(&p[2], &count), grants = array_of(&p[3], &count),
                  times = array_of(&p[4], &count), indexes = array_of(&p[5], &count),
                  sequences = array_of(&p[6], &count);
    for (uint64_t i = 0; i < count; i++) {
        struct sim_op *op = sim_ops_add(&x->ops);
        struct sim_row_eligibility *g = &op->row.eligibility;
        op->kind = OP_PUT;
        op->row.table = ROW_ELIGIBILITY;
        TEXT(&sales, g->sale);
        TEXT(&users, g->user);
        g->shard = field_number(&shards, NULL);
        g->granted = field_number(&grants, NULL);
        g->changed = (int64_t)field_number(&times, NULL);
        g->index = field_number(&indexes, NULL);
        g->sequence = field_number(&sequences, NULL);
        op->row.key = sim_row_eligibility_key(g->sale, g->user);
        if (sim_rows_judge(&x->db->rows, op) != NULL) {
            return sim_statement_refuse(x, "HF003", "eligibilities are already newer");
        }
    }
    if (sales.failed || users.failed || shards.failed || grants.failed || times.failed ||
        indexes.failed || sequences.failed) {
        sim_violation(x->db->sim, "put_eligibilities: parameters that cannot be read");
    }
    return STATEMENT_DONE;
}

/* ---- the others ---- */

static enum sim_outcome run_set(struct sim_session *x, const char *sql)
{
    static const char *const others[] = {"client_min_messages = warning",
                                         "default_transaction_isolation = 'read committed'",
                                         "search_path = pg_catalog",
                                         "tcp_keepalives_idle",
                                         "tcp_keepalives_interval",
                                         "tcp_keepalives_count",
                                         "tcp_user_timeout"};
    sql += strlen("SET ");
    const char *at = sql;
    if (starts(sql, "lock_timeout")) {
        x->lock_timeout_ms = argument(&at);
    } else if (starts(sql, "statement_timeout")) {
        x->statement_timeout_ms = argument(&at);
    } else if (starts(sql, "idle_in_transaction_session_timeout")) {
        x->idle_timeout_ms = argument(&at);
    } else {
        bool known = false;
        for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
            known = known || starts(sql, others[i]);
        }
        if (!known) {
            unknown(x, sql);
        }
    }
    return STATEMENT_DONE;
}

static enum sim_outcome run_insert_cluster(struct sim_session *x, const char *sql)
{
    struct sim_op *op = sim_ops_add(&x->ops);
    op->kind = OP_CLUSTER;
    const char *id = strchr(sql, '\'');
    CHECK(id != NULL && strlen(id) > 34);
    memcpy(op->cluster, id + 1, 32);
    const char *at = id + 34;
    op->shards = argument(&at);
    return STATEMENT_DONE;
}

static enum sim_outcome select_cluster(struct sim_session *x)
{
    const struct sim_database *db = x->db;
    const char *cluster = db->rows.cluster;
    uint64_t shards = db->rows.shards;
    for (size_t i = 0; shards == 0 && i < x->ops.count; i++) { /* what this transaction inserted */
        if (x->ops.ops[i].kind == OP_CLUSTER) {
            cluster = x->ops.ops[i].cluster;
            shards = x->ops.ops[i].shards;
        }
    }
    answer_begin(x, 2);
    text_append(&x->building.cells, cluster, strlen(cluster) + 1);
    answer_number(x, shards);
    x->building.rows = 1;
    return STATEMENT_DONE;
}

static enum sim_outcome select_watermarks(struct sim_session *x, const char *sql, bool count_only)
{
    const char *at = sql;
    uint64_t below = argument(&at), count = 0;
    answer_begin(x, count_only ? 1 : 3);
    for (uint32_t i = 0; i < below; i++) {
        const struct sim_watermark *w = &x->db->rows.watermarks[i];
        if (w->exists && !count_only) {
            answer_number(x, i);
            answer_number(x, w->sequence);
            answer_number(x, w->index);
        }
        count += w->exists;
    }
    x->building.rows = count_only ? 1 : (int)count;
    if (count_only) {
        answer_number(x, count);
    }
    return STATEMENT_DONE;
}

static enum sim_outcome select_witness(struct sim_session *x)
{
    const struct sim_rows *rows = &x->db->rows;
    uint64_t term = 0, sequence = 0;
    for (uint32_t i = 0; i < SIM_SHARDS_MAX; i++) {
        const struct sim_watermark *w = &rows->watermarks[i];
        term = w->term > term ? w->term : term;
        sequence = w->sequence > sequence ? w->sequence : sequence;
    }
    const struct sim_row *newest = NULL;
    for (uint64_t at = sequence; at > 0 && newest == NULL; at--) {
        newest = sim_rows_find(rows, ROW_OUTBOX, at);
    }
    answer_begin(x, newest != NULL ? 5 : 2);
    answer_number(x, term);
    answer_number(x, sequence);
    if (newest != NULL) {
        answer_number(x, newest->outbox.sequence);
        answer_number(x, newest->outbox.index);
        answer_number(x, (uint64_t)(newest->outbox.created / 1000 + EPOCH_2000_MS));
    }
    x->building.rows = 1;
    return STATEMENT_DONE;
}

static enum sim_outcome run_evict(struct sim_session *x, const char *sql)
{
    const char *at = strstr(sql, "term > ");
    CHECK(at != NULL);
    bool later = later_term(x->db, argument(&at));
    uint64_t count = 0;
    for (struct sim_session *other = x->db->sessions; other != NULL; other = other->next) {
        if (other != x && !other->server_gone && !later) {
            sim_session_kill(other, 100);
            count++;
        }
    }
    answer_begin(x, 1);
    answer_number(x, count);
    x->building.rows = 1;
    return STATEMENT_DONE;
}

static enum sim_outcome run_end(struct sim_session *x)
{
    if (x->failed) {
        sim_session_rollback(x);
        snprintf(x->building.tag, sizeof x->building.tag, "ROLLBACK");
        return STATEMENT_DONE;
    }
    const char *sqlstate = sim_session_commit(x);
    if (sqlstate != NULL) {
        return sim_statement_refuse(x, sqlstate, "could not commit");
    }
    snprintf(x->building.tag, sizeof x->building.tag, "COMMIT");
    return STATEMENT_DONE;
}

enum sim_outcome sim_statement_run(struct sim_session *x, const char *sql, size_t size)
{
    if (x->failed && !starts(sql, "COMMIT")) {
        return sim_statement_refuse(x, "25P02", "current transaction is aborted");
    }
    if (starts(sql, "COMMIT")) {
        return run_end(x);
    } else if (starts(sql, "BEGIN")) {
        x->transaction = x->explicit_transaction = true;
        return STATEMENT_DONE;
    }
    x->transaction = true;
    /* Nobody migrates here, and no session ends because it is idle. */
    static const char *const without_effect[] = {
        "SELECT pg_advisory_xact_lock_shared(" MIGRATE_LOCK ");",
        "SELECT set_config(name, '0', false) FROM pg_settings WHERE name = "
        "'idle_session_timeout';"};
    for (size_t i = 0; i < sizeof without_effect / sizeof without_effect[0]; i++) {
        sql += starts(sql, without_effect[i]) ? strlen(without_effect[i]) : 0;
    }
    if (starts(sql, "COPY ")) {
        return sim_statement_copy(x, sql, size);
    } else if (starts(sql, "SELECT holdfast.advance(")) {
        return run_advance(x, sql);
    } else if (starts(sql, "SELECT holdfast.change_orders($1, $2, $3::holdfast.order_status[], $4, "
                           "$5, $6, $7, $8, $9)")) {
        return run_change_orders(x);
    } else if (starts(sql, "SELECT holdfast.put_eligibilities($1, $2, $3, $4, $5, $6, $7)")) {
        return run_put_eligibilities(x);
    } else if (starts(sql, "SELECT holdfast.put_totals(")) {
        return run_put_totals(x, sql);
    } else if (starts(sql, "SELECT holdfast.put_shipments(")) {
        return run_put_shipments(x, sql, size);
    } else if (starts(sql, "SELECT holdfast.return_payment(") ||
               starts(sql, "SELECT holdfast.return_part(") ||
               starts(sql, "SELECT holdfast.keep_unreadable(") ||
               starts(sql, "SELECT holdfast.keep_sale_change(")) {
        return STATEMENT_DONE; /* columns and rows that the ledger does not have */
    } else if (starts(sql, "SELECT holdfast.take_fence(")) {
        return run_take_fence(x, sql);
    } else if (starts(sql, "SELECT holdfast.create_shards(")) {
        return run_create_shards(x, sql);
    } else if (starts(sql, "SELECT set_config('synchronous_commit', CASE "
                           "current_setting('synchronous_commit') WHEN "
                           "'off' THEN 'on' ")) {
        x->sync = true;
        return STATEMENT_DONE;
    } else if (starts(sql, "SET ")) {
        return run_set(x, sql);
    } else if (starts(sql, "SELECT coalesce(max(version), 0) FROM holdfast.schema_migrations")) {
        answer_begin(x, 1);
        answer_number(x, migrations_count);
        x->building.rows = 1;
        return STATEMENT_DONE;
    } else if (starts(sql, "INSERT INTO holdfast.cluster (cluster_id, shards) VALUES (")) {
        return run_insert_cluster(x, sql);
    } else if (starts(sql, "SELECT replace(cluster_id::text, '-', ''), shards, ")) {
        return select_cluster(x);
    } else if (starts(sql, "UPDATE holdfast.cluster SET sinks_suspect_since = ") ||
               starts(sql, "SELECT 1 FROM holdfast.cluster WHERE sinks_suspect_since ")) {
        answer_begin(x, 1); /* No row: the simulated database has no sinks. */
        return STATEMENT_DONE;
    } else if (starts(sql, "SELECT w.term, w.sequence, x.sequence, x.log_index, ")) {
        return select_witness(x);
    } else if (starts(sql, "SELECT count(*) FROM holdfast.watermark WHERE shard < ")) {
        return select_watermarks(x, sql, true);
    } else if (starts(sql, "SELECT shard, sequence, log_index FROM holdfast.watermark "
                           "WHERE shard < ")) {
        return select_watermarks(x, sql, false);
    } else if (starts(sql, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity ")) {
        return run_evict(x, sql);
    }
    unknown(x, sql);
}
