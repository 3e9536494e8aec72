/* Debian's PostgreSQL on this host: the server `main`, with a role and a database named holdfast.
 *
 * The server's other databases are never changed, and of its configuration only the certificate (local_tls.c). A
 * comment on the role marks it as made for this
 * cluster, in the transaction that creates it; the database is ours if that role owns it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "tools/ctl/check/checkup.h"
#include "tools/ctl/postgres/postgres.h"
#include "tools/ctl/setup/setup.h"

#define ROLE_COMMENT "Created by holdfastctl setup for the cluster "

/* Debian's unit does not restart a server that has ended, for example because its disk was full. */
static const char drop_in[] =
    "# Written by holdfastctl setup. To switch it off, remove the settings but keep the file.\n"
    "[Unit]\nStartLimitIntervalSec=0\n\n"
    "[Service]\nRestart=on-failure\nRestartSec=5\n"
    "# A server that pg_ctlcluster has already stopped must not count as failed.\n"
    "ExecStop=\nExecStop=-/usr/bin/pg_ctlcluster --skip-systemctl-redirect -m fast %i stop\n"
    "# The unit itself ignores the server's exit status.\n"
    "ExecStopPost=/bin/sh -c 'test \"$${EXIT_STATUS:-0}\" = 0'\n";

struct server {
    char version[16], port[8];
    bool is_online, has_programs;
};

/* Finds the server named main. After an upgrade of Debian there are two: then it is the one that node.ini names, or else
 * the newest one that runs. */
static bool find_server(const struct setup *setup, struct server *found)
{
    struct text list = TEXT_INIT;
    char url[SETUP_URL_SIZE] = "";
    (void)files_read_option(setup, "node.ini", "postgres-url", url, sizeof url);
    *found = (struct server){.is_online = false};
    char *rest =
        host_run(HOST_WORDS("pg_lsclusters", "--no-header"), &list) == 0 ? list.data : NULL;
    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        struct server s;
        char name[16], status[64];
        if (sscanf(line, "%15s %15s %7s %63s", s.version, name, s.port, status) == 4 &&
            strcmp(name, "main") == 0) {
            s.is_online = strncmp(status, "online", 6) == 0;
            s.has_programs = strstr(status, "binaries_missing") == NULL;
            char address[32];
            snprintf(address, sizeof address, "@localhost:%s/", s.port);
            bool is_named = strstr(url, address) != NULL;
            *found = is_named || s.is_online || !found->is_online ? s : *found;
            rest = is_named ? NULL : rest;
        }
    }
    text_close(&list);
    return found->version[0] != '\0';
}

bool local_postgres_is_running(struct setup *s)
{
    struct server server;
    bool runs = find_server(s, &server) && server.is_online;
    if (runs) {
        snprintf(s->url, sizeof s->url, "postgresql://holdfast@localhost:%s/holdfast", server.port);
    }
    return runs;
}

static struct setup_path unit_name(const struct server *server)
{
    struct setup_path unit;
    snprintf(unit.text, sizeof unit.text, "postgresql@%s-main", server->version);
    return unit;
}

static struct setup_path drop_in_path(const struct server *server)
{
    struct setup_path path;
    snprintf(path.text, sizeof path.text,
             "/etc/systemd/system/postgresql@%s-main.service.d/holdfast.conf", server->version);
    return path;
}

static bool has_drop_in(const struct server *server)
{
    return access(drop_in_path(server).text, F_OK) == 0;
}

/* The package brings the newest version, which a server that already has its programs does not need. */
static bool needs_package(const struct server *server)
{
    return !server->has_programs && !host_has_package("postgresql");
}

/* Debian enables a server's unit at each boot if its start.conf says "auto". */
static bool starts_at_boot(const struct server *server)
{
    return units_is("is-enabled", "postgresql") && units_is("is-enabled", unit_name(server).text);
}

void local_postgres_describe_start(struct setup *s, struct text *t)
{
    struct server server;
    bool exists = find_server(s, &server);
    if (!local_postgres_is_running(s)) {
        text_appendf(t, "%s",
                     needs_package(&server) ? "install Debian's package postgresql, and start it"
                                            : "start this host's PostgreSQL");
    } else if (!starts_at_boot(&server)) {
        text_appendf(t, "have this host's PostgreSQL start at boot");
    }
    if (!exists || !has_drop_in(&server)) {
        text_appendf(t, "%shave systemd restart PostgreSQL after a failure",
                     t->len > 0 ? "; " : "");
    }
}

static bool create_server(void)
{
    struct text version = TEXT_INIT;
    bool good = host_run(HOST_WORDS("perl", "-MPgCommon", "-e",
                                    "print PgCommon::get_newest_version('postgres')"),
                         &version) == 0 &&
                host_must(HOST_WORDS("pg_createcluster", text_cstring(&version), "main")) &&
                host_must(HOST_WORDS("systemctl", "daemon-reload"));
    text_close(&version);
    return good;
}

bool local_postgres_start(struct setup *s)
{
    struct server server;
    (void)find_server(s, &server);
    if (needs_package(&server) && !host_install_package("postgresql")) {
        return false;
    }
    if (!find_server(s, &server) && !(create_server() && find_server(s, &server))) {
        ctl_say("the PostgreSQL server 'main' could not be created");
        return false;
    }
    const struct setup_path unit = unit_name(&server);
    if (!has_drop_in(&server) && !units_write_drop_in(drop_in_path(&server).text, drop_in)) {
        return false;
    }
    if (!host_must(HOST_WORDS("systemctl", "enable", "postgresql")) ||
        !(starts_at_boot(&server) || host_must(HOST_WORDS("systemctl", "enable", unit.text))) ||
        !(server.is_online || host_must(HOST_WORDS("systemctl", "start", unit.text))) ||
        !local_postgres_is_running(s)) {
        ctl_say("PostgreSQL failed to start");
        ctl_hint("read /var/log/postgresql/postgresql-%s-main.log", server.version);
        return false;
    }
    return local_postgres_check(s);
}

/* ---- as the user postgres ---- */

struct request {
    const struct setup *setup;
    struct server server;
    bool creates;
};

struct state {
    bool has_role, has_database, is_foreign;
    char error[CONNECT_ERROR_SIZE];
};

static void read_state(PGconn *c, const struct setup *s, struct state *state)
{
    char comment[256], owner[64];
    int roles = postgres_value(
        c, "SELECT shobj_description(oid, 'pg_authid') FROM pg_roles WHERE rolname = 'holdfast'",
        NULL, comment, sizeof comment);
    int databases = postgres_value(
        c, "SELECT pg_get_userbyid(datdba) FROM pg_database WHERE datname = 'holdfast'", NULL,
        owner, sizeof owner);
    if (roles < 0 || databases < 0) {
        snprintf(state->error, sizeof state->error, "%s", PQerrorMessage(c));
    }
    state->has_role = roles > 0;
    state->has_database = databases > 0;
    /* A restore gives the cluster another ID than the comment has. */
    bool is_ours = strncmp(comment, ROLE_COMMENT, strlen(ROLE_COMMENT)) == 0 &&
                   (s->progress >= PROGRESS_CONFIGURED ||
                    strcmp(comment + strlen(ROLE_COMMENT), s->cluster_id) == 0);
    state->is_foreign =
        (state->has_role && !is_ours) || (state->has_database && strcmp(owner, "holdfast") != 0);
}

static bool execute(PGconn *c, const char *sql, struct state *state)
{
    PGresult *result = PQexec(c, sql);
    bool good = PQresultStatus(result) == PGRES_COMMAND_OK;
    if (!good) {
        snprintf(state->error, sizeof state->error, "%s", PQerrorMessage(c));
    }
    PQclear(result);
    return good;
}

/* The server gets only a hash of the password, which is safe in its log and needs no quoting. */
static bool create_role(PGconn *c, const struct setup *s, struct state *state)
{
    struct text sql = TEXT_INIT;
    char *hash = PQencryptPasswordConn(c, s->password, "holdfast", "scram-sha-256");
    CHECK(hash != NULL);
    text_appendf(&sql,
                 "CREATE ROLE holdfast LOGIN PASSWORD '%s';"
                 "COMMENT ON ROLE holdfast IS '" ROLE_COMMENT "%s'",
                 hash, s->cluster_id);
    bool good = execute(c, text_cstring(&sql), state);
    PQfreemem(hash);
    text_close(&sql);
    return good;
}

bool local_postgres_find_port(const struct setup *s, char port[static 8])
{
    struct server server;
    bool exists = find_server(s, &server);
    memcpy(port, server.port, sizeof server.port);
    return exists;
}

PGconn *local_postgres_connect(const char *port, char *error)
{
    char url[128];
    (void)unsetenv("HOME");
    snprintf(url, sizeof url, "host=/var/run/postgresql port=%s user=postgres dbname=postgres",
             port);
    const struct connect_config config = {
        .url = url, .application_name = "holdfastctl", .purpose = CONNECT_WRITE};
    return connect_database(&config, error);
}

static void serve_request(const void *question, void *result)
{
    const struct request *r = question;
    struct state *state = result;
    PGconn *c = local_postgres_connect(r->server.port, state->error);
    if (c == NULL) {
        return;
    }
    state->error[0] = '\0';
    /* The statements of a killed setup may still be running. */
    (void)postgres_value(c, "SELECT pg_advisory_lock(hashtext('holdfastctl setup'))", NULL, NULL,
                         0);
    read_state(c, r->setup, state);
    if (r->creates && state->error[0] == '\0' && !state->is_foreign &&
        (state->has_role || create_role(c, r->setup, state)) && !state->has_database) {
        (void)execute(c,
                      "CREATE DATABASE holdfast OWNER holdfast ENCODING 'UTF8' LOCALE 'C' "
                      "TEMPLATE template0",
                      state);
    }
    PQfinish(c);
}

static bool ask_server(const struct setup *s, bool creates, struct state *state)
{
    struct request r = {.setup = s, .creates = creates};
    *state = (struct state){.has_role = false};
    const struct passwd *user = find_server(s, &r.server) ? host_user(s, "postgres") : NULL;
    if (user == NULL || !checkup_run_as(user, serve_request, &r, state, sizeof *state)) {
        snprintf(state->error, sizeof state->error, "cannot run as the user postgres");
    }
    return state->error[0] == '\0' && !state->is_foreign;
}

static bool explain(const struct state *state)
{
    if (state->error[0] != '\0') {
        ctl_say("cannot use the PostgreSQL server on this host: %s", state->error);
        ctl_hint("fix this problem, or create a database yourself and pass --postgres URL");
    } else {
        ctl_say("PostgreSQL already has a role or a database named holdfast, which this setup did "
                "not create");
        ctl_hint("--postgres URL with an empty database; or, if the existing data is not needed, "
                 "run in psql: DROP DATABASE holdfast; DROP ROLE holdfast");
    }
    return false;
}

/* A server that does not answer cannot say what it has. A shop that has its data also had its database. */
void local_postgres_describe_database(struct setup *s, struct text *t)
{
    struct server server;
    struct state state;
    (void)ask_server(s, false, &state);
    bool is_unknown = state.error[0] != '\0' && find_server(s, &server);
    bool is_live = s->progress >= PROGRESS_CONFIGURED && !steps_data_is_lost(s);
    if (!state.has_database && !(is_unknown && is_live)) {
        text_appendf(t, "create the role and the database holdfast in PostgreSQL%s",
                     is_unknown ? ", unless they exist" : "");
        text_appendf(t, "%s",
                     is_live ? ", to replace the lost database: see docs/operations/postgresql.md, "
                               "Recover from a larger data loss"
                             : "");
    }
}

bool local_postgres_check(struct setup *s)
{
    struct state state;
    return ask_server(s, false, &state) ||
           (s->progress >= PROGRESS_CONFIGURED && state.error[0] == '\0') || explain(&state);
}

bool local_postgres_create_database(struct setup *s)
{
    struct state state;
    const char *passfile = files_content(s, "pgpass");
    if (passfile == NULL) {
        return false;
    }
    database_read_passfile(s, passfile);
    return ask_server(s, true, &state) || explain(&state);
}
