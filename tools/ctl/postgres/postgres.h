/* postgres: the database that the user names, for whatever works without a node. */
#ifndef TOOLS_CTL_POSTGRES_H
#define TOOLS_CTL_POSTGRES_H

#include <libpq-fe.h>

#include "base/check.h"
#include "storage/postgres/connection/connect.h"
#include "tools/ctl/core/ctl.h"

/* The URL from --postgres-url or the environment. A password in the flag is refused: everybody on
 * the machine could read it; in the environment it is taken. When none is given: *url is NULL, and
 * CTL_USAGE with a message if it is required. */
enum ctl_exit postgres_url(struct ctl *ctl, bool required, const char **url);

/* Connects, each host within the command's timeout. NULL after saying why. PQfinish is the caller's.
 * What is to be set is set in a transaction (postgres_begin): then poolers do no harm. */
PGconn *postgres_connect(struct ctl *ctl, const char *url, enum connect_purpose purpose);

/* Begins a transaction whose statements may take timeout_ms each, 0: as long as they like. mode:
 * "READ ONLY", "". JIT is off: compiling a statement over many partitions takes seconds, running it
 * milliseconds. */
void postgres_begin(PGconn *c, const char *mode, uint64_t timeout_ms);

/* The connection's last error as one line, without the excerpt of the statement that libpq appends. It is valid until
 * this thread calls the function again. */
const char *postgres_error(const PGconn *c);

struct postgres_statement {
    const char *sql; /* one that gives rows; $1, $2, … are the values */
    const char *const *values;
    int count;
    /* What $1 names: "sink"; when no row comes, there is none. NULL: that is fine. */
    const char *wanted;
    /* What to try then, and when the schema's own functions refuse (SQLSTATE HF…). */
    const char *hint;
    /* servers_change: what to try when a COMMIT was not answered. NULL: the same on the servers that are left */
    const char *unknown_hint;
    const char *sink; /* servers_change: only the servers that have this sink. NULL: all */
};

/* .sql = "… $1 … $2", VALUES(first, second) */
#define VALUES(...)                                                                                \
    .values = (const char *const[]){__VA_ARGS__},                                                  \
    .count = ARRAY_COUNT(((const char *const[]){__VA_ARGS__}))

/* Runs a statement that gives no rows. Prints nothing. */
bool postgres_execute(PGconn *c, const char *sql);

/* The end of a query for the sessions in which a leader writes events. The server ends those of a lost host after about 15 s.
 * The sessions that copy the audit log and the lists of draws have the same name, but those of release 0.7.0 can outlast their
 * host by hours. */
#define POSTGRES_FROM_WRITERS                                                                      \
    " FROM pg_stat_activity WHERE datname = current_database()"                                    \
    " AND application_name = 'holdfast persister'"                                                 \
    " AND coalesce(query, '') !~ 'holdfast[.](audit_log|draw_)'"

/* The rows that a question gives, -1: it failed. value: of $1, NULL: there is none. to: the first column of the first row,
 * "" without one; may be NULL. */
int postgres_value(PGconn *c, const char *sql, const char *value, char *to, size_t size);

/* Runs a statement within the caller's transaction. CTL_OK: *records is an array with an object a
 * row, its columns by name, the caller's to release; else it was explained. */
enum ctl_exit postgres_run(struct ctl *ctl, PGconn *c, const struct postgres_statement *s,
                           json_t **records);

/* The same in a transaction of its own, for what only reads. */
enum ctl_exit postgres_read(struct ctl *ctl, PGconn *c, const struct postgres_statement *s,
                            json_t **records);

/* On a connection, a statement that changes something, in a transaction of its own, which is rolled
 * back in the end when `dry`. CTL_UNKNOWN: the connection was lost before the commit was answered.
 */
enum ctl_exit postgres_change(struct ctl *ctl, PGconn *c, const struct postgres_statement *s,
                              uint64_t timeout_ms, bool dry, json_t **records);

/* For to_char(… AT TIME ZONE 'UTC', …): a time as people and programs get it. */
#define POSTGRES_RFC3339 "'YYYY-MM-DD\"T\"HH24:MI:SS.MS\"Z\"'"

#endif
