/* PostgreSQL: reachable, its encoding, its schema, and what the role may do. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/file.h"
#include "storage/postgres/schema/migrate.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/postgres/postgres.h"

#define SUBJECT  "postgresql"
#define URL_SIZE 4096

static void count_missing(void *ctx, const struct migrate_state *state)
{
    *(size_t *)ctx += state->applied ? 0 : 1;
}

/* The tables that a node could not write to: docs/reference/sql-schema.md, Privileges. */
static void judge_rights(struct checkup *c, PGconn *connection)
{
    static const char lacking[] =
        "SELECT string_agg(relname, ', ' ORDER BY relname) FROM pg_class"
        " WHERE relnamespace = to_regnamespace('holdfast') AND relkind IN ('r', 'p')"
        " AND NOT relispartition AND relname <> 'sinks' AND NOT"
        " (has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(oid, 'SELECT')"
        " AND has_table_privilege(oid, 'INSERT') AND has_table_privilege(oid, 'UPDATE'))";
    char tables[256];
    if (postgres_value(connection, lacking, NULL, tables, sizeof tables) < 0) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "docs/reference/sql-schema.md, Privileges",
                     "the privileges of role %s could not be checked", PQuser(connection));
    } else if (tables[0] != '\0') {
        checkup_tell(c, VERDICT_WRONG, SUBJECT,
                     "the GRANTs in docs/reference/sql-schema.md, Privileges",
                     "role %s cannot write to these tables: %s", PQuser(connection), tables);
    } else {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "role %s has the privileges that a node needs",
                     PQuser(connection));
    }
}

static void judge_schema(struct checkup *c, PGconn *connection, const char *url)
{
    char error[512] = "", may[2];
    size_t missing = 0;
    enum migrate_result result =
        migrate_status(url, c->ctl->timeout_ms, count_missing, &missing, error, sizeof error);
    if (result != MIGRATE_OK) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, "holdfastctl migrate status", "schema: %s: %s",
                     migrate_result_name(result), error);
        return;
    }
    if (missing == 0) {
        checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "the schema is up to date");
        judge_rights(c, connection);
        return;
    }
    (void)postgres_value(connection, "SELECT has_database_privilege(current_database(), 'CREATE')",
                         NULL, may, sizeof may);
    checkup_tell(
        c, VERDICT_WARNING, SUBJECT,
        may[0] == 't'
            ? "holdfastctl migrate up; for a new cluster, cluster init applies the migrations"
            : "holdfastctl migrate up with a role that is allowed to create a schema",
        "%zu of %zu migrations are missing%s; events wait in memory until they are applied",
        missing, migrations_count,
        may[0] == 't' ? "" : ", and this role is not allowed to apply them");
}

static void judge(struct checkup *c, const char *url)
{
    char error[CONNECT_ERROR_SIZE], about[256], encoding[256];
    const struct connect_config config = {.url = url,
                                          .application_name = "holdfastctl",
                                          .purpose = CONNECT_SESSION,
                                          .timeout_ms = c->ctl->timeout_ms};
    PGconn *connection = connect_database(&config, error);
    if (connection == NULL) {
        checkup_tell(c, VERDICT_WRONG, SUBJECT, "docs/operations/postgresql.md", "%s", error);
        return;
    }
    (void)migrate_describe_url(url, about, sizeof about);
    checkup_tell(c, VERDICT_OK, SUBJECT, NULL, "connected to %s", about);
    if (connect_has_other_encoding(connection, encoding, sizeof encoding)) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT, "docs/operations/postgresql.md, Encodings", "%s",
                     encoding);
    }
    judge_schema(c, connection, url);
    PQfinish(connection);
}

/* The URL of a program. False: it has none, or one that only the program knows in full. */
static bool read_url(struct checkup *c, const struct checkup_program *p, char url[static URL_SIZE])
{
    const char *file = checkup_value(p, "postgres-url-file");
    const char *given = checkup_value(p, "postgres-url");
    if (file != NULL && file_read_line(file, url, URL_SIZE) == 0) {
        return true;
    }
    if (given != NULL && strstr(given, "...") != NULL) { /* --check-config leaves passwords out */
        checkup_tell(c, VERDICT_WARNING, SUBJECT,
                     "use postgres-url-file, or passfile= in the URL, so that the configuration "
                     "file contains no secret",
                     "%s has a password in postgres-url, so its database was not checked", p->file);
        return false;
    }
    return given != NULL && str_copy(url, URL_SIZE, str_from(given));
}

struct attempt {
    struct connect_config config;
    bool is_other_user;
};

static void try_connecting(const void *question, void *error)
{
    const struct attempt *a = question;
    if (a->is_other_user) {
        (void)unsetenv("HOME"); /* libpq would look for root's certificates */
    }
    PGconn *connection = connect_database(&a->config, error);
    if (connection != NULL) {
        *(char *)error = '\0';
    }
    PQfinish(connection);
}

bool checkup_try_database(const struct passwd *user, const char *url, uint64_t timeout_ms,
                          struct text *error)
{
    char reason[CONNECT_ERROR_SIZE] = "the check could not be run";
    const struct attempt a = {{.url = url,
                               .application_name = "holdfastctl",
                               .purpose = CONNECT_SESSION,
                               .timeout_ms = timeout_ms},
                              user != NULL};
    (void)checkup_run_as(user, try_connecting, &a, reason, sizeof reason);
    text_appendf(error, "%s", reason);
    return reason[0] == '\0';
}

/* The relay's role has other rights, and its database is that of a node, so only its own password file is in question. */
static void judge_relay(struct checkup *c, const struct checkup_program *relay)
{
    struct text error = TEXT_INIT;
    const char *url = checkup_value(relay, "postgres-url");
    if (url != NULL && strstr(url, "passfile=") != NULL && strstr(url, "...") == NULL &&
        !checkup_try_database(relay->user, url, c->ctl->timeout_ms, &error)) {
        checkup_tell(c, VERDICT_WARNING, SUBJECT,
                     "correct the URL or its password file: docs/operations/postgresql.md, Change "
                     "the password",
                     "the relay cannot connect with the URL in %s: %s", relay->file,
                     text_cstring(&error));
    }
    text_close(&error);
}

void checkup_database(struct checkup *c)
{
    size_t wrong = c->wrong;
    char known[CHECKUP_PROGRAMS_MAX + 1][URL_SIZE], *url = known[0];
    const char *own = ctl_text(c->ctl, "postgres-url");
    size_t count = 0;
    for (size_t i = 0; i <= c->programs_count; i++) {
        bool there = i < c->programs_count ? (strcmp(c->programs[i].name, "holdfastd") == 0 ||
                                              strcmp(c->programs[i].name, "holdfastctl") == 0) &&
                                                 read_url(c, &c->programs[i], url)
                                           : own != NULL && str_copy(url, URL_SIZE, str_from(own));
        for (size_t k = 0; k < count; k++) {
            there = there && strcmp(known[k], url) != 0;
        }
        if (there) {
            judge(c, url);
            url = known[++count];
        }
    }
    for (size_t i = 0; i < c->programs_count && c->wrong == wrong; i++) {
        if (strcmp(c->programs[i].name, "holdfast-relay") == 0) {
            judge_relay(c, &c->programs[i]);
        }
    }
}
