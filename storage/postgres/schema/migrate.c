/* See migrate.h. */
#include "storage/postgres/schema/migrate.h"

#include <libpq-fe.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/log.h"
#include "base/str.h"
#include "base/text.h"
#include "storage/postgres/connection/connect.h"
#include "storage/postgres/connection/servers.h"

/* A migration waits for locks that a backup with pg_dump, or a VACUUM, may hold for hours, and whoever writes queues up
 * behind it. So it gives up soon, and is repeated when writing has had its turn. Longer than PostgreSQL waits before it
 * stops its own VACUUM (deadlock_timeout), shorter than the persister waits. */
#define LOCK_TIMEOUT  "1500ms"
#define PAUSE_S       3
#define DEADLOCKS_MAX 10 /* in a row, of one migration */

struct migrate_run {
    PGconn *conn;
    enum migrate_result result;
    /* The last query: PostgreSQL undid its transaction, and it can be run again. */
    bool deadlocked, locked_out;
    size_t applied;       /* migrations that the database has */
    bool other_functions; /* it has other ones than this binary */
    char *error;
    size_t error_size;
};

const char *migrate_result_name(enum migrate_result r)
{
    static const char *const names[] = {"ok",    "unreachable", "busy",     "drift",
                                        "newer", "failed",      "encoding", "moving"};
    return (unsigned)r < ARRAY_COUNT(names) ? names[r] : "unknown";
}

int migrate_describe_url(const char *url, char *out, size_t size)
{
    char *ignored = NULL; /* may quote what it did not understand, a password too: never shown */
    PQconninfoOption *options = PQconninfoParse(url, &ignored);
    PQfreemem(ignored);
    if (options == NULL) {
        str_copy(out, size, STR_LITERAL("malformed connection string"));
        return -1;
    }
    struct text t = TEXT_INIT;
    for (const PQconninfoOption *o = options; o->keyword != NULL; o++) {
        bool secret = strchr(o->dispchar, '*') != NULL;
        if (o->val != NULL && o->val[0] != '\0' && !secret) {
            text_appendf(&t, "%s%s=%s", t.len > 0 ? " " : "", o->keyword, o->val);
        }
    }
    PQconninfoFree(options);
    str_copy(out, size, (struct str){text_cstring(&t), (uint32_t)t.len});
    text_close(&t);
    return 0;
}

/* The first line of a message, without the newline. */
static void fail(struct migrate_run *run, enum migrate_result result, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static void fail(struct migrate_run *run, enum migrate_result result, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(run->error, run->error_size, format, args);
    va_end(args);
    run->error[strcspn(run->error, "\n")] = '\0';
    run->result = result;
}

/* Runs one or more statements. Returns the last result (PQclear is the caller's), or NULL after
 * fail. */
static PGresult *query(struct migrate_run *run, const char *sql, const char *what)
{
    PGresult *r = PQexec(run->conn, sql);
    ExecStatusType status = PQresultStatus(r);
    if (status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK) {
        return r;
    }
    const char *sqlstate = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    run->deadlocked = sqlstate != NULL && strcmp(sqlstate, "40P01") == 0;
    run->locked_out = sqlstate != NULL && strcmp(sqlstate, "55P03") == 0; /* lock_not_available */
    if (PQstatus(run->conn) != CONNECTION_OK || sqlstate == NULL) {
        fail(run, MIGRATE_UNREACHABLE, "%s: %s", what, PQerrorMessage(run->conn));
    } else if (run->locked_out) {
        fail(run, MIGRATE_BUSY, "%s: another migration is running", what);
    } else {
        fail(run, MIGRATE_FAILED, "%s: %s (SQLSTATE %s)", what,
             message != NULL ? message : "refused", sqlstate);
    }
    PQclear(r);
    return NULL;
}

static bool execute(struct migrate_run *run, const char *sql, const char *what)
{
    PGresult *r = query(run, sql, what);
    PQclear(r);
    return r != NULL;
}

/* up: in a session of its own, for the lock. Else in one transaction that only reads, which any
 * server and any pooler can serve. */
static bool open_session(struct migrate_run *run, const char *url, uint64_t timeout_ms, bool up)
{
    char error[CONNECT_ERROR_SIZE], sql[160];
    const struct connect_config config = {.url = url,
                                          .application_name = "holdfast migrate",
                                          .purpose = up ? CONNECT_SESSION : CONNECT_READ,
                                          .timeout_ms = timeout_ms};
    run->conn = connect_database(&config, error);
    if (run->conn == NULL) {
        fail(run, MIGRATE_UNREACHABLE, "%s", error);
        return false;
    }
    const char *set = up ? "SET" : "SET LOCAL";
    snprintf(sql, sizeof sql,
             "%s%s lock_timeout = %llu; %s client_min_messages = warning; %s timezone = 'UTC'",
             up ? "" : "BEGIN READ ONLY; ", set, (unsigned long long)timeout_ms, set, set);
    return execute(run, sql, "session");
}

/* Compares what the database recorded with what the binary has. On success *states is filled for
 * every known migration. */
static bool compare(struct migrate_run *run, struct migrate_state *states)
{
    PGresult *there =
        query(run, "SELECT to_regclass('holdfast.schema_migrations') IS NOT NULL", "status");
    if (there == NULL) {
        return false;
    }
    bool recorded = PQgetvalue(there, 0, 0)[0] == 't';
    PQclear(there);
    for (size_t i = 0; i < migrations_count; i++) {
        states[i] = (struct migrate_state){.migration = &migrations[i]};
    }
    if (!recorded) {
        return true;
    }
    PGresult *rows = query(run,
                           "SELECT version, name, sha256, "
                           "to_char(applied_at, 'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"'), "
                           "obj_description('holdfast.schema_migrations'::regclass) "
                           "FROM holdfast.schema_migrations ORDER BY version",
                           "status");
    if (rows == NULL) {
        return false;
    }
    bool ok = true;
    for (int i = 0; i < PQntuples(rows) && ok; i++) {
        const char *version = PQgetvalue(rows, i, 0);
        const char *name = PQgetvalue(rows, i, 1);
        ok = false;
        if ((size_t)i >= migrations_count) {
            fail(run, MIGRATE_NEWER,
                 "the database has migration %s (%s), but this binary knows only %zu migrations: "
                 "use a newer binary",
                 version, name, migrations_count);
        } else if (strtoul(version, NULL, 10) != migrations[i].version) {
            fail(run, MIGRATE_DRIFT, "migration %u is not recorded, but %s (%s) is",
                 migrations[i].version, version, name);
        } else if (strcmp(name, migrations[i].name) != 0 ||
                   strcmp(PQgetvalue(rows, i, 2), migrations[i].sha256) != 0) {
            fail(run, MIGRATE_DRIFT,
                 "migration %s (%s) was applied with different content than this binary has",
                 version, name);
        } else {
            states[i].applied = true;
            str_copy(states[i].applied_at, sizeof states[i].applied_at,
                     str_from(PQgetvalue(rows, i, 3)));
            ok = true;
        }
    }
    run->applied = (size_t)PQntuples(rows);
    run->other_functions =
        run->applied > 0 && strcmp(PQgetvalue(rows, 0, 4), schema_functions_sha256) != 0;
    PQclear(rows);
    return ok;
}

/* The same for what changes tables while nodes write, which lock them in an order of their own. */
static PGresult *query_patiently(struct migrate_run *run, const char *sql, const char *what)
{
    struct log_repeat waiting = {0};
    PGresult *r = query(run, sql, what);
    for (int deadlocks = 0;
         r == NULL && (run->locked_out || (run->deadlocked && deadlocks < DEADLOCKS_MAX));) {
        deadlocks += run->deadlocked;
        if (PQtransactionStatus(run->conn) != PQTRANS_IDLE && !execute(run, "ROLLBACK", what)) {
            return NULL;
        }
        if (run->locked_out) {
            log_repeated(&waiting, LOG_LEVEL_WARN,
                         "migration step '%s' is waiting for a backup, a VACUUM or another long "
                         "transaction to end; the nodes continue to write",
                         what);
            nanosleep(&(struct timespec){.tv_sec = PAUSE_S}, NULL);
        }
        run->result = MIGRATE_OK;
        run->error[0] = '\0';
        r = query(run, sql, what);
    }
    return r;
}

/* All functions, and the checksum by which the next run knows them. */
static void append_functions(struct text *sql)
{
    text_appendf(sql, "%s\nCOMMENT ON TABLE holdfast.schema_migrations IS '%s';\n",
                 schema_functions, schema_functions_sha256);
}

/* Runs the statements in one transaction, and frees them. */
static bool apply(struct migrate_run *run, struct text *sql, const char *what)
{
    text_appendf(sql, "COMMIT");
    PGresult *r = query_patiently(run, text_cstring(sql), what);
    text_close(sql);
    PQclear(r);
    return r != NULL; /* else the connection is closed next, and the transaction with it */
}

/* Versions are recorded last: a run that was interrupted does all of it again. */
static bool apply_schema(struct migrate_run *run)
{
    struct text sql = TEXT_INIT, records = TEXT_INIT;
    text_appendf(&sql, "BEGIN;\n%s", schema_tables);
    append_functions(&sql);
    text_appendf(&sql, "%s", schema_triggers);
    if (!apply(run, &sql, "the schema")) {
        return false;
    }
    PGresult *rows = query_patiently(run, schema_older_rows, "rows of earlier releases");
    PQclear(rows);
    if (rows == NULL) {
        return false;
    }
    text_appendf(&records, "BEGIN;\n");
    for (const struct migration *m = &migrations[run->applied]; m < &migrations[migrations_count];
         m++) {
        text_appendf(&records,
                     "INSERT INTO holdfast.schema_migrations (version, name, sha256) "
                     "VALUES (%u, '%s', '%s');\n",
                     m->version, m->name, m->sha256);
    }
    return apply(run, &records, "its versions");
}

static bool replace_functions(struct migrate_run *run)
{
    struct text sql = TEXT_INIT;
    text_appendf(&sql, "BEGIN;\n");
    append_functions(&sql);
    return apply(run, &sql, "the functions");
}

/* Another encoding than UTF8 is refused while nothing is there. A database that is in use already
 * goes on, with a warning. */
static bool check_encoding(struct migrate_run *run, const struct migrate_state *states)
{
    char line[CONNECT_ERROR_SIZE];
    if (!connect_has_other_encoding(run->conn, line, sizeof line)) {
        return true;
    }
    snprintf(run->error, run->error_size, "%s", line);
    run->result = states[0].applied ? MIGRATE_OK : MIGRATE_ENCODING;
    return states[0].applied;
}

/* One partition after the other, so that each is held up only while its own part is built. A run that was
 * interrupted goes on here. */
static bool build_indexes(struct migrate_run *run)
{
    bool missing = true;
    while (missing) {
        PGresult *r = query_patiently(run, "SELECT holdfast.build_index()", "an index");
        if (r == NULL) {
            return false;
        }
        missing = !PQgetisnull(r, 0, 0);
        PQclear(r);
    }
    return true;
}

/* Whether a move was interrupted: its tables would miss the migration. */
static bool check_unfinished_moves(struct migrate_run *run)
{
    PGresult *there =
        query(run, "SELECT to_regclass('holdfast.moved_shards') IS NOT NULL", "moves");
    bool may_have = there != NULL && PQgetvalue(there, 0, 0)[0] == 't';
    PQclear(there);
    if (!may_have) {
        return there != NULL;
    }
    PGresult *r = query(run,
                        "SELECT shard, target FROM holdfast.moved_shards WHERE NOT done"
                        " ORDER BY shard LIMIT 1",
                        "moves");
    bool none = r != NULL && PQntuples(r) == 0;
    if (r != NULL && !none) {
        const char *shard = PQgetvalue(r, 0, 0);
        fail(run, MIGRATE_MOVING,
             "the move of shard %s is not finished: nothing was migrated. First run "
             "holdfastctl shard move %s --to %s",
             shard, shard, PQgetvalue(r, 0, 1));
    }
    PQclear(r);
    return none;
}

/* holdfastctl shard move copies tables as they are, so it and a migration exclude each other. The lock is held until
 * the session ends. */
static bool lock_out_moves(struct migrate_run *run)
{
    PGresult *r = query(run, "SELECT pg_try_advisory_lock_shared(" SERVERS_MOVE_LOCK ")", "lock");
    bool is_free = r != NULL && PQgetvalue(r, 0, 0)[0] == 't';
    if (r != NULL && !is_free) {
        fail(run, MIGRATE_MOVING,
             "holdfastctl shard move is running: nothing was migrated. Run this again when it is "
             "done");
    }
    PQclear(r);
    return is_free;
}

static bool apply_missing(struct migrate_run *run, struct migrate_state *states)
{
    if (!execute(run, "SELECT pg_advisory_lock(" MIGRATE_LOCK ")", "lock") ||
        !execute(run, "SET lock_timeout = '" LOCK_TIMEOUT "'", "session") ||
        !execute(run,
                 "BEGIN; CREATE SCHEMA IF NOT EXISTS holdfast;"
                 "CREATE TABLE IF NOT EXISTS holdfast.schema_migrations ("
                 "version integer PRIMARY KEY, name text NOT NULL, sha256 text NOT NULL,"
                 "applied_at timestamptz NOT NULL DEFAULT now()); COMMIT",
                 "schema") ||
        !lock_out_moves(run) || !check_unfinished_moves(run) || !compare(run, states)) {
        return false;
    }
    size_t before = run->applied;
    if ((before < migrations_count && !apply_schema(run)) ||
        (before == migrations_count && run->other_functions && !replace_functions(run)) ||
        !build_indexes(run) || !compare(run, states)) {
        return false;
    }
    for (size_t i = before; i < migrations_count; i++) {
        states[i].applied_now = true;
    }
    return true;
}

static enum migrate_result run_migrate(const char *url, uint64_t timeout_ms, bool up,
                                       migrate_cb report, void *ctx, char *error, size_t error_size)
{
    struct migrate_run run = {.error = error, .error_size = error_size};
    CHECK(error_size > 0);
    error[0] = '\0';
    struct migrate_state *states = check_calloc(migrations_count, sizeof *states);
    if (open_session(&run, url, timeout_ms, up) && compare(&run, states) &&
        check_encoding(&run, states) && (!up || apply_missing(&run, states))) {
        for (size_t i = 0; i < migrations_count && report != NULL; i++) {
            report(ctx, &states[i]);
        }
        if (run.applied == migrations_count && run.other_functions) {
            snprintf(
                error, error_size,
                "the database's functions are from another release: run holdfastctl migrate up");
        }
    }
    PQfinish(run.conn); /* and with the session, the lock */
    free(states);
    return run.result;
}

enum migrate_result migrate_up(const char *url, uint64_t timeout_ms, migrate_cb report, void *ctx,
                               char *error, size_t error_size)
{
    return run_migrate(url, timeout_ms, true, report, ctx, error, error_size);
}

enum migrate_result migrate_status(const char *url, uint64_t timeout_ms, migrate_cb report,
                                   void *ctx, char *error, size_t error_size)
{
    return run_migrate(url, timeout_ms, false, report, ctx, error, error_size);
}

enum migrate_result migrate_check_moves(const char *url, uint64_t timeout_ms, char *error,
                                        size_t error_size)
{
    struct migrate_run run = {.error = error, .error_size = error_size};
    error[0] = '\0';
    if (open_session(&run, url, timeout_ms, false)) {
        (void)check_unfinished_moves(&run);
    }
    PQfinish(run.conn);
    return run.result;
}
