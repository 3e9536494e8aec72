/* See shard_copy.h. */
#include "tools/ctl/postgres/shard_copy.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/str.h"
#include "base/text.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/postgres/interrupt.h"
#include "tools/ctl/postgres/postgres.h"

PGresult *shard_run(PGconn *c, const char *sql, const char *state, bool *expected)
{
    PGresult *r = PQexec(c, sql);
    ExecStatusType status = PQresultStatus(r);
    if (status == PGRES_TUPLES_OK || status == PGRES_COMMAND_OK) {
        return r;
    }
    const char *is = PQresultErrorField(r, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    if (state != NULL && is != NULL && strcmp(is, state) == 0) {
        *expected = true;
    } else if (!interrupt_came()) { /* else the user ended it */
        ctl_say("PostgreSQL: %s", message != NULL ? message : postgres_error(c));
    }
    PQclear(r);
    return NULL;
}

/* The rest of a COPY that nobody wants any more. */
static void stop_copy(PGconn *source)
{
    char error[256], *line;
    PGcancel *cancel = PQgetCancel(source);
    (void)PQcancel(cancel, error, sizeof error);
    PQfreeCancel(cancel);
    while (PQgetCopyData(source, &line, 0) > 0) {
        PQfreemem(line);
    }
}

/* COPY of rows, a table or a query in parentheses, into a table. Returns how many, or -1. */
static int64_t copy_rows(PGconn *source, const char *rows_of, PGconn *target, const char *table,
                         const char *columns)
{
    struct text sql = TEXT_INIT;
    text_appendf(&sql, "COPY %s TO STDOUT", rows_of);
    PGresult *out = PQexec(source, text_cstring(&sql));
    text_clear(&sql);
    text_appendf(&sql, "COPY %s (%s) FROM STDIN", table, columns);
    PGresult *in = PQexec(target, text_cstring(&sql));
    text_close(&sql);
    bool good = PQresultStatus(out) == PGRES_COPY_OUT && PQresultStatus(in) == PGRES_COPY_IN;
    PQclear(out);
    PQclear(in);
    char *line = NULL;
    int size = 0;
    while (good && (size = PQgetCopyData(source, &line, 0)) > 0) {
        good = PQputCopyData(target, line, size) == 1 && !interrupt_came();
        PQfreemem(line);
    }
    good = good && size == -1; /* the end, and not an error */
    if (!good) {
        stop_copy(source);
    }
    int64_t rows = -1;
    if (PQputCopyEnd(target, good ? NULL : "the source failed") == 1) {
        PGresult *end = PQgetResult(target);
        if (good && PQresultStatus(end) == PGRES_COMMAND_OK) {
            rows = strtoll(PQcmdTuples(end), NULL, 10);
        }
        PQclear(end);
    }
    PGresult *rest;
    while ((rest = PQgetResult(source)) != NULL) {
        good = good && PQresultStatus(rest) == PGRES_COMMAND_OK;
        PQclear(rest);
    }
    while ((rest = PQgetResult(target)) != NULL) {
        PQclear(rest);
    }
    if (interrupt_came()) {
        return -1;
    }
    if (!good || rows < 0) {
        char of_source[CONNECT_ERROR_SIZE];
        (void)str_copy(of_source, sizeof of_source, str_from(postgres_error(source)));
        ctl_say("%s could not be copied: %s%s%s", table, of_source, of_source[0] != '\0' ? " " : "",
                postgres_error(target));
        return -1;
    }
    return rows;
}

/* ---- tables ---- */

/* Of the schema, as the target has it. */
struct table {
    const char *name; /* of the whole table */
    const char
        *part; /* the shard's part of it while it lies on a server; NULL: it has none of its own */
    const char *moving;  /* its part on the way */
    const char *columns; /* all that can be written */
    const char *key;     /* those of the primary key */
};

static PGresult *find_tables(PGconn *target, uint32_t shard)
{
    char sql[640];
    snprintf(
        sql, sizeof sql,
        "SELECT t.name, CASE WHEN t.is_partitioned THEN holdfast.part_name(t.name, %u) END,"
        " holdfast.moving_name(t.name, %u), t.columns,"
        " (SELECT string_agg(quote_ident(a.attname), ', ') FROM pg_index i"
        "  JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = ANY (i.indkey::int2[])"
        "  WHERE i.indisprimary AND i.indrelid = ('holdfast.' || quote_ident(t.name))::regclass)"
        " FROM holdfast.shard_tables() t",
        shard, shard);
    return shard_run(target, sql, NULL, NULL);
}

static struct table table_at(const PGresult *tables, int row)
{
    return (struct table){.name = PQgetvalue(tables, row, 0),
                          .part = PQgetisnull(tables, row, 1) ? NULL : PQgetvalue(tables, row, 1),
                          .moving = PQgetvalue(tables, row, 2),
                          .columns = PQgetvalue(tables, row, 3),
                          .key = PQgetvalue(tables, row, 4)};
}

/* Runs what the format makes: true, or false after saying why. */
static bool execute(PGconn *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
static bool execute(PGconn *c, const char *format, ...)
{
    char sql[4096];
    va_list args;
    va_start(args, format);
    int size = vsnprintf(sql, sizeof sql, format, args);
    va_end(args);
    CHECK(size > 0 && (size_t)size < sizeof sql);
    PGresult *r = shard_run(c, sql, NULL, NULL);
    PQclear(r);
    return r != NULL;
}

/* A number that a query gives; -1 after saying why there is none. */
static int64_t count_rows(PGconn *c, const char *table)
{
    char sql[200];
    snprintf(sql, sizeof sql, "SELECT count(*) FROM holdfast.%s", table);
    PGresult *r = shard_run(c, sql, NULL, NULL);
    int64_t count = r != NULL ? strtoll(PQgetvalue(r, 0, 0), NULL, 10) : -1;
    PQclear(r);
    return count;
}

/* Copies the rows of a table on the source that the condition, which may be empty, lets through. */
static bool copy_table(PGconn *source, const char *from, const char *condition, PGconn *target,
                       const char *to, const struct table *t, struct shard_copy *copy)
{
    struct text rows_of = TEXT_INIT;
    text_appendf(&rows_of, "(SELECT %s FROM holdfast.%s%s)", t->columns, from, condition);
    int64_t rows = copy_rows(source, text_cstring(&rows_of), target, to, t->columns);
    text_close(&rows_of);
    copy->rows += rows > 0 ? (uint64_t)rows : 0;
    return rows >= 0;
}

/* ---- while the shard is written ---- */

/* The table for the copy gets its indexes now, so that the target need not build them when it takes the shard. That
 * of the changes is made here, too: if it may not be, nothing has happened yet. */
static bool copy_part(PGconn *source, PGconn *target, const struct table *t,
                      struct shard_copy *copy)
{
    char to[160];
    snprintf(to, sizeof to, "holdfast.%s", t->moving);
    return execute(
               target,
               "DROP TABLE %s; CREATE TABLE %s (LIKE holdfast.%s INCLUDING DEFAULTS"
               " INCLUDING CONSTRAINTS INCLUDING GENERATED INCLUDING STORAGE INCLUDING INDEXES);"
               " CREATE TEMP TABLE changed_%s (LIKE %s INCLUDING GENERATED)",
               to, to, t->name, t->moving, to) &&
           copy_table(source, t->part, "", target, to, t, copy);
}

/* All tables are copied as they are at one moment, and since says which transactions may have come later. */
static bool begin_snapshot(PGconn *source, struct shard_copy *copy)
{
    if (!execute(source, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")) {
        return false;
    }
    PGresult *r = shard_run(
        source, "SELECT txid_snapshot_xmin(txid_current_snapshot()) & 4294967295", NULL, NULL);
    if (r != NULL) {
        str_copy(copy->since, sizeof copy->since, str_from(PQgetvalue(r, 0, 0)));
    }
    PQclear(r);
    return r != NULL;
}

bool shard_copy_begin(PGconn *source, PGconn *target, uint32_t shard, struct shard_copy *copy)
{
    if (!execute(target, "SELECT holdfast.expect_shard(%u)", shard) ||
        !begin_snapshot(source, copy)) {
        return false;
    }
    PGresult *tables = find_tables(target, shard);
    bool good = tables != NULL;
    for (int i = 0; good && i < PQntuples(tables); i++) {
        struct table t = table_at(tables, i);
        good = t.part == NULL || copy_part(source, target, &t, copy);
    }
    PQclear(tables);
    return execute(source, "COMMIT") && good;
}

/* ---- while its events wait ---- */

static bool copy_changes(PGconn *source, PGconn *target, const struct table *t,
                         struct shard_copy *copy)
{
    char condition[80], changed[160], to[160];
    snprintf(condition, sizeof condition, " WHERE age(xmin) <= age('%s'::xid)", copy->since);
    snprintf(changed, sizeof changed, "pg_temp.changed_%s", t->moving);
    snprintf(to, sizeof to, "holdfast.%s", t->moving);
    if (!copy_table(source, t->moving, condition, target, changed, t, copy) ||
        !execute(target,
                 "ANALYZE %s; DELETE FROM %s WHERE (%s) IN (SELECT %s FROM %s);"
                 " INSERT INTO %s (%s) SELECT %s FROM %s; DROP TABLE %s",
                 changed, to, t->key, t->key, changed, to, t->columns, t->columns, changed,
                 changed)) {
        return false;
    }
    int64_t wanted = count_rows(source, t->moving), there = count_rows(target, t->moving);
    if (wanted < 0 || there < 0) {
        return false;
    }
    return wanted == there || (execute(target, "TRUNCATE %s", to) &&
                               copy_table(source, t->moving, "", target, to, t, copy));
}

/* Where its events go: sinks are rows, too. */
static bool copy_sinks(PGconn *source, PGconn *target)
{
    PGresult *sinks =
        shard_run(source, "SELECT coalesce(json_agg(s), '[]') FROM holdfast.sinks s", NULL, NULL);
    if (sinks == NULL) {
        return false;
    }
    const char *const values[] = {PQgetvalue(sinks, 0, 0)};
    PGresult *r =
        PQexecParams(target, "SELECT holdfast.copy_sinks($1)", 1, NULL, values, NULL, NULL, 0);
    bool good = PQresultStatus(r) == PGRES_TUPLES_OK;
    if (!good && !interrupt_came()) {
        ctl_say("the sinks could not be copied: %s", postgres_error(target));
    }
    PQclear(r);
    PQclear(sinks);
    return good;
}

bool shard_copy_finish(PGconn *source, PGconn *target, uint32_t shard, struct shard_copy *copy)
{
    bool begun = copy->since[0] != '\0';
    if (!begun && !execute(target, "SELECT holdfast.expect_shard(%u)", shard)) {
        return false;
    }
    PGresult *tables = find_tables(target, shard);
    bool good = tables != NULL;
    for (int i = 0; good && i < PQntuples(tables); i++) {
        struct table t = table_at(tables, i);
        char to[160];
        snprintf(to, sizeof to, "holdfast.%s", t.moving);
        good = begun && t.part != NULL ? copy_changes(source, target, &t, copy)
                                       : copy_table(source, t.moving, "", target, to, &t, copy);
    }
    PQclear(tables);
    return good && copy_sinks(source, target);
}

bool shard_copy_forget(PGconn *c, uint32_t shard)
{
    char sql[320];
    snprintf(sql, sizeof sql,
             "SELECT format('DROP TABLE holdfast.%%I', relname) FROM pg_class"
             " WHERE relnamespace = 'holdfast'::regnamespace AND relkind = 'r'"
             " AND relname LIKE 'moving\\_%%' AND relname LIKE '%%\\_%04u'",
             shard);
    PGresult *r = shard_run(c, sql, NULL, NULL);
    bool good = r != NULL;
    for (int i = 0; good && i < PQntuples(r); i++) {
        good = execute(c, "%s", PQgetvalue(r, i, 0));
    }
    PQclear(r);
    return good;
}
