/* One server: connects to it within a deadline, and asks what it is. See connect_attempt.h.
 *
 * A pooler such as PgBouncer tells a client another process id than the server's own, so where they
 * are equal the session is one's own. Where they differ the pooler may still be in session mode. In
 * transaction mode it gives a server's session to somebody else as soon as the transaction ends:
 * one connection then meets different ones, or a second connection meets the same. In session mode
 * neither can happen, so there is no false alarm. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/str.h"
#include "storage/postgres/connection/connect_attempt.h"

#define SHARING_ROUNDS     3
#define SHARING_TIMEOUT_MS 2000 /* a pooler with a single session has none for the second */

static void ignore_notice(void *ctx, const PGresult *result)
{
    (void)ctx;
    (void)result;
}

/* False after the deadline, or when the attempt was cancelled. */
static bool wait_for(struct attempt *a, const PGconn *conn, short events, uint64_t deadline_ms)
{
    struct pollfd fds[2] = {{.fd = PQsocket(conn), .events = events},
                            {.fd = job_cancel_fd(a->job), .events = POLLIN}};
    uint64_t now_ms = clock_monotonic_ms();
    int n = now_ms < deadline_ms ? poll(fds, 2, (int)(deadline_ms - now_ms)) : 0;
    return n < 0 || (n > 0 && fds[1].revents == 0); /* n < 0: a signal, look again */
}

/* What libpq says without the address, which the caller names. One line. */
static void take_trouble(const PGconn *conn, char *trouble, size_t size)
{
    const char *message = PQerrorMessage(conn);
    const char *cause = strstr(message, "failed: ");
    str_copy(trouble, size, str_from(cause != NULL ? cause + strlen("failed: ") : message));
    trouble[strcspn(trouble, "\n")] = '\0';
}

static void set_silent(char *trouble, size_t size, uint64_t timeout_ms)
{
    snprintf(trouble, size,
             "no answer within %.1f s (wrong address, firewall, or an overloaded server?)",
             (double)timeout_ms / 1e3);
}

PGconn *attempt_connect(struct attempt *a, const char *const *keys, const char *const *values,
                        uint64_t timeout_ms, char *trouble, size_t size)
{
    uint64_t deadline_ms = clock_monotonic_ms() + timeout_ms;
    PGconn *conn = PQconnectStartParams(keys, values, 1);
    CHECK(conn != NULL);
    PQsetNoticeReceiver(conn, ignore_notice, NULL);
    PostgresPollingStatusType status =
        PQstatus(conn) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
    while (status == PGRES_POLLING_READING || status == PGRES_POLLING_WRITING) {
        short events = status == PGRES_POLLING_READING ? POLLIN : POLLOUT;
        if (!wait_for(a, conn, events, deadline_ms)) {
            set_silent(trouble, size, timeout_ms);
            PQfinish(conn);
            return NULL;
        }
        status = PQconnectPoll(conn);
    }
    if (status != PGRES_POLLING_OK) {
        take_trouble(conn, trouble, size);
        PQfinish(conn);
        return NULL;
    }
    return conn;
}

/* The one row of a query, or NULL after the deadline or an error. */
static PGresult *query(struct attempt *a, PGconn *conn, const char *sql, uint64_t deadline_ms)
{
    PGresult *row = NULL, *r;
    if (PQsendQuery(conn, sql) != 1) {
        return NULL;
    }
    do {
        while (PQisBusy(conn)) {
            if (!wait_for(a, conn, POLLIN, deadline_ms) || PQconsumeInput(conn) != 1) {
                PQclear(row);
                return NULL;
            }
        }
        r = PQgetResult(conn);
        if (r != NULL) {
            PQclear(row);
            row = r;
        }
    } while (r != NULL);
    if (PQresultStatus(row) != PGRES_TUPLES_OK || PQntuples(row) != 1) {
        PQclear(row);
        return NULL;
    }
    return row;
}

/* The process that serves the connection now; 0 when it does not say in time. */
static int ask_process(struct attempt *a, PGconn *conn, uint64_t deadline_ms)
{
    PGresult *r = query(a, conn, "SELECT pg_catalog.pg_backend_pid()", deadline_ms);
    int pid = r != NULL ? atoi(PQgetvalue(r, 0, 0)) : 0;
    PQclear(r);
    return pid;
}

static bool is_shared(struct attempt *a, PGconn *conn, const char *const *keys,
                      const char *const *values, int pid)
{
    char ignored[CONNECT_ERROR_SIZE];
    bool shared = false;
    PGconn *other = attempt_connect(a, keys, values, SHARING_TIMEOUT_MS, ignored, sizeof ignored);
    uint64_t deadline_ms = clock_monotonic_ms() + SHARING_TIMEOUT_MS;
    for (int i = 0; i < SHARING_ROUNDS && !shared && other != NULL; i++) {
        int theirs = ask_process(a, other, deadline_ms);
        if (theirs == 0) {
            break;
        }
        int ours = ask_process(a, conn, deadline_ms), again = ask_process(a, conn, deadline_ms);
        shared = theirs == pid || (ours != 0 && ours != pid) || (again != 0 && again != pid);
    }
    PQfinish(other);
    return shared;
}

bool attempt_look(struct attempt *a, PGconn *conn, const char *const *keys,
                  const char *const *values, uint64_t timeout_ms, struct server_state *state,
                  char *trouble, size_t size)
{
    /* Somebody may have the server end sessions that rest, or transactions that last: those of a node between two
     * sales, of an audit. Ours are kept, but a pooler's session is others', too.
     * Keepalives let the server end the session of a lost host, which would otherwise look like a running node for hours. */
    char sql[1024];
    snprintf(sql, sizeof sql,
             "SELECT pg_catalog.pg_backend_pid(), pg_catalog.pg_is_in_recovery(),"
             " pg_catalog.current_setting('transaction_read_only'),"
             " (SELECT count(pg_catalog.set_config(name, '0', false)) FROM pg_catalog.pg_settings"
             " WHERE name IN ('idle_session_timeout', 'transaction_timeout')"
             " AND setting <> '0' AND pg_catalog.pg_backend_pid() = %d),"
             " (SELECT count(pg_catalog.set_config('tcp_keepalives_' || name, value, false))"
             " FROM (VALUES ('idle', '5'), ('interval', '3'), ('count', '3')) k (name, value)"
             " WHERE pg_catalog.pg_backend_pid() = %d)",
             PQbackendPID(conn), PQbackendPID(conn));
    PGresult *r = query(a, conn, sql, clock_monotonic_ms() + timeout_ms);
    if (r == NULL) {
        take_trouble(conn, trouble, size);
        if (trouble[0] == '\0') {
            set_silent(trouble, size, timeout_ms);
        }
        return false;
    }
    int pid = atoi(PQgetvalue(r, 0, 0));
    *state = (struct server_state){.is_standby = PQgetvalue(r, 0, 1)[0] == 't',
                                   .is_read_only = strcmp(PQgetvalue(r, 0, 2), "on") == 0};
    PQclear(r);
    if (a->config->purpose == CONNECT_SESSION && pid != PQbackendPID(conn)) {
        state->is_shared = is_shared(a, conn, keys, values, pid);
    }
    return true;
}

bool connect_has_other_encoding(const PGconn *conn, char *line, size_t size)
{
    const char *encoding = PQparameterStatus(conn, "server_encoding");
    if (encoding == NULL || strcmp(encoding, "UTF8") == 0) {
        return false;
    }
    snprintf(line, size,
             "database %s has encoding %s, not UTF8: make a new one with "
             "CREATE DATABASE … ENCODING 'UTF8' TEMPLATE template0",
             PQdb(conn), encoding);
    return true;
}
