#include "tools/ctl/postgres/postgres.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"

enum ctl_exit postgres_url(struct ctl *ctl, bool required, const char **url)
{
    const struct ctl_value *v = ctl_value(ctl, "postgres-url");
    char error[CONNECT_ERROR_SIZE];
    *url = v->text;
    if (v->explicit && !connect_url_fits_command_line(v->text, "--postgres-url", error)) {
        ctl_say("%s", error);
        ctl_hint("PGPASSFILE, or HOLDFAST_POSTGRES_URL in the environment");
        return CTL_USAGE;
    }
    if (!v->given && required) {
        return ctl_usage(ctl,
                         "no database specified: give --postgres-url or HOLDFAST_POSTGRES_URL");
    }
    return CTL_OK;
}

PGconn *postgres_connect(struct ctl *ctl, const char *url, enum connect_purpose purpose)
{
    char error[CONNECT_ERROR_SIZE];
    const struct connect_config config = {.url = url,
                                          .application_name = "holdfastctl",
                                          .purpose = purpose,
                                          .timeout_ms = ctl->timeout_ms};
    PGconn *connection = connect_database(&config, error);
    if (connection == NULL) {
        ctl_say("PostgreSQL: %s", error);
        ctl_hint("holdfastctl persist status");
    }
    return connection;
}

const char *postgres_error(const PGconn *c)
{
    static _Thread_local char joined[CONNECT_ERROR_SIZE];
    struct text all = TEXT_INIT;
    const char *line = PQerrorMessage(c);
    while (*(line += strspn(line, " \t\n")) != '\0') {
        size_t size = strcspn(line, "\n");
        bool is_excerpt = strncmp(line, "LINE ", strlen("LINE ")) == 0 || line[0] == '^';
        if (!is_excerpt) {
            text_appendf(&all, "%s%.*s", all.len > 0 ? " " : "", (int)size, line);
        }
        line += size;
    }
    (void)str_copy(joined, sizeof joined,
                   str_utf8_prefix(str_from(text_cstring(&all)), sizeof joined - 1));
    text_close(&all);
    return joined;
}

void postgres_begin(PGconn *c, const char *mode, uint64_t timeout_ms)
{
    struct text sql = TEXT_INIT;
    text_appendf(
        &sql,
        "BEGIN %s; SET LOCAL jit = off; SET LOCAL client_min_messages = warning;"
        "SET LOCAL idle_in_transaction_session_timeout = '10min';" /* nodes are asked, too */
        "SET LOCAL statement_timeout = %llu",
        mode, (unsigned long long)timeout_ms);
    PQclear(PQexec(c, text_cstring(&sql)));
    text_close(&sql);
}

bool postgres_execute(PGconn *c, const char *sql)
{
    PGresult *result = PQexec(c, sql);
    bool done = PQresultStatus(result) == PGRES_COMMAND_OK;
    PQclear(result);
    return done;
}

int postgres_value(PGconn *c, const char *sql, const char *value, char *to, size_t size)
{
    PGresult *r = PQexecParams(c, sql, value != NULL ? 1 : 0, NULL, &value, NULL, NULL, 0);
    int rows = PQresultStatus(r) == PGRES_TUPLES_OK ? PQntuples(r) : -1;
    if (to != NULL) {
        str_copy(to, size, str_from(rows > 0 ? PQgetvalue(r, 0, 0) : ""));
    }
    PQclear(r);
    return rows;
}

/* Says why a statement failed, and what that means for the exit status. */
static enum ctl_exit explain(const struct ctl *ctl, const PGresult *result, const char *hint)
{
    const char *state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char *message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    static const struct {
        const char *state;
        enum ctl_exit rv;
        const char *hint;
    } known[] = {
        {"42883", CTL_REFUSED, "holdfastctl migrate up"}, /* no such function */
        {"42P01", CTL_REFUSED, "holdfastctl migrate up"}, /* no such table */
        {"3F000", CTL_REFUSED, "holdfastctl migrate up"}, /* no such schema */
        {"42501", CTL_REFUSED, "another role: docs/reference/sql-schema.md, Privileges"},
        {"57014", CTL_UNREACHABLE, "the same command with a longer --timeout"},
    };
    state = state != NULL ? state : "";
    ctl_say("PostgreSQL: %s; nothing was changed", message != NULL ? message : "no response");
    for (size_t i = 0; i < ARRAY_COUNT(known); i++) {
        if (strcmp(state, known[i].state) == 0) {
            ctl_hint("%s", known[i].hint);
            return known[i].rv;
        }
    }
    if (strncmp(state, "HF", 2) == 0) {
        ctl_hint("%s", hint);
        return CTL_REFUSED;
    }
    if (strncmp(state, "22", 2) == 0 || strncmp(state, "23", 2) == 0) { /* a value that cannot be */
        ctl_hint("holdfastctl %s --help", ctl->arguments.command->path);
        return CTL_USAGE;
    }
    return CTL_FAILURE;
}

enum ctl_exit postgres_run(struct ctl *ctl, PGconn *c, const struct postgres_statement *s,
                           json_t **records)
{
    struct text sql = TEXT_INIT;
    *records = NULL;
    text_appendf(&sql, "WITH r AS (%s) SELECT coalesce(json_agg(r), '[]') FROM r", s->sql);
    PGresult *rows = PQexecParams(c, text_cstring(&sql), s->count, NULL, s->values, NULL, NULL, 0);
    text_close(&sql);
    enum ctl_exit rv = CTL_OK;
    if (PQresultStatus(rows) != PGRES_TUPLES_OK) {
        rv = explain(ctl, rows, s->hint);
    } else if ((*records = json_loads(PQgetvalue(rows, 0, 0), 0, NULL)) == NULL) {
        ctl_say("PostgreSQL: the response is not valid UTF-8");
        rv = CTL_FAILURE;
    }
    PQclear(rows);
    if (rv == CTL_OK && s->wanted != NULL && json_array_size(*records) == 0) {
        ctl_say("there is no %s %s", s->wanted, s->values[0]);
        ctl_hint("%s", s->hint);
        json_decref(*records);
        *records = NULL;
        rv = CTL_REFUSED;
    }
    return rv;
}

enum ctl_exit postgres_read(struct ctl *ctl, PGconn *c, const struct postgres_statement *s,
                            json_t **records)
{
    postgres_begin(c, "READ ONLY", ctl->timeout_ms);
    enum ctl_exit rv = postgres_run(ctl, c, s, records);
    PQclear(PQexec(c, "ROLLBACK"));
    return rv;
}

enum ctl_exit postgres_change(struct ctl *ctl, PGconn *c, const struct postgres_statement *s,
                              uint64_t timeout_ms, bool dry, json_t **records)
{
    postgres_begin(c, "", timeout_ms);
    PQclear(PQexec(c, "SET LOCAL synchronous_commit = on"));
    enum ctl_exit rv = postgres_run(ctl, c, s, records);
    PGresult *end = PQexec(c, dry || rv != CTL_OK ? "ROLLBACK" : "COMMIT");
    if (rv == CTL_OK && !dry && strcmp(PQcmdStatus(end), "COMMIT") != 0) {
        ctl_say("PostgreSQL: %s: it is unknown whether the change was committed",
                postgres_error(c));
        ctl_hint("the same command again: it reports if the change was already made");
        json_decref(*records);
        *records = NULL;
        rv = CTL_UNKNOWN;
    }
    PQclear(end);
    return rv;
}
