/* persist status; migrate up|status. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "net/client/cluster_health.h"
#include "storage/postgres/schema/migrate.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/servers.h"

/* How a node of any release begins the error that tells it (storage/postgres/writer/persister_start.c). */
#define OTHER_CLUSTER "the database belongs to another cluster"
#define AHEAD         "the database is ahead of this cluster"
#define REPLACED      "a restore has replaced this one"
#define LACKING       "the database lacks events that were acknowledged"

static json_t *list_servers(const Holdfast__PersistStatusResult *s)
{
    json_t *servers = json_array();
    for (size_t i = 0; i < s->n_servers; i++) {
        json_array_append_new(servers, ctl_fields(s->servers[i], "name, postgres_url, connected, "
                                                                 "shards, sequence, error"));
    }
    return servers;
}

static json_t *record_of(const Holdfast__PersistStatusResult *s)
{
    json_t *record = ctl_fields(s, "configured, connected, postgres_url, error, events_first, "
                                   "events_next, events_rewritten");
    json_t *shards = json_array(), *attention = json_array();
    for (size_t i = 0; i < s->n_shards; i++) {
        json_array_append_new(shards, ctl_fields(s->shards[i], "shard, sequence"));
    }
    for (size_t i = 0; i < s->n_attention; i++) {
        json_array_append_new(attention, ctl_json_text(s->attention[i]));
    }
    json_object_set_new(record, "events_total",
                        ctl_json_u64(s->events_next > 0 ? s->events_next - 1 : 0));
    json_object_set_new(record, "events_pending", ctl_json_u64(s->events_next - s->events_first));
    json_object_set_new(record, "shards", shards);
    json_object_set_new(record, "servers", list_servers(s));
    json_object_set_new(record, "attention", attention);
    json_object_set_new(record, "sinks_suspect", json_boolean(s->sinks_suspect));
    return record;
}

/* Which of several servers the leader does not write to. */
static void say_away(const Holdfast__PersistStatusResult *s)
{
    for (size_t i = 0; i < s->n_servers && s->n_servers > 1; i++) {
        if (!s->servers[i]->connected) {
            const char *error =
                s->servers[i]->error; /* empty: it connects for the first time, or anew */
            ctl_say("server '%s': %s; the events of its shards wait in memory", s->servers[i]->name,
                    error[0] != '\0' ? error : "the leader is connecting to it");
        }
    }
}

enum ctl_exit persist_status(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(PERSIST_STATUS, NULL, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK) {
        return rv;
    }
    const Holdfast__PersistStatusResult *s = response->persist_status;
    bool well = !s->configured || s->connected;
    ctl_print(ctl,
              "configured, connected, postgres_url=POSTGRESQL, events_total=EVENTS, "
              "events_pending=TO PERSIST, error=LAST ERROR",
              record_of(s));
    if (s->n_servers > 1 &&
        ctl->output.format == OUTPUT_TABLE) { /* the record is about the worst one */
        fputc('\n', ctl->output.file);
        ctl_print(ctl, "name=SERVER, connected, shards, sequence=UP TO, postgres_url=POSTGRESQL",
                  list_servers(s));
    }
    say_away(s);
    for (size_t i = 0; i < s->n_attention; i++) {
        ctl_say("%s", s->attention[i]);
    }
    if (s->events_rewritten > 0) {
        ctl_say("%" PRIu64 " events that PostgreSQL had lost were written again",
                s->events_rewritten);
    }
    if (s->schema_warning[0] != '\0') {
        ctl_say("warning: %s", s->schema_warning);
    }
    if (s->sinks_suspect) {
        ctl_say("warning: %s", CLUSTER_SINKS_SUSPECT);
    }
    bool other = strstr(s->error, OTHER_CLUSTER) != NULL, complete = s->n_attention == 0;
    bool ahead = strstr(s->error, AHEAD) != NULL, lacking = strstr(s->error, LACKING) != NULL;
    bool replaced = strstr(s->error, REPLACED) != NULL;
    bool several = s->n_servers > 1; /* then it was said which one */
    ctl_free(response);
    if (!well && replaced) {
        ctl_say("a restore has replaced this cluster, so these nodes have outdated data");
        ctl_hint("docs/operations/rollback.md");
    } else if (!well && other) {
        ctl_say("the database belongs to another cluster; events wait in memory until this cluster "
                "adopts it");
        ctl_hint("holdfastctl persist adopt, if this cluster permanently replaces the other one");
    } else if (!well && ahead) {
        ctl_say("the events in the database differ from those of this cluster, so nothing is "
                "written to it; events wait in memory");
        ctl_hint("docs/operations/rollback.md. After persist adopt: "
                 "docs/reference/manual-restore.md, When it is refused");
    } else if (!well && lacking) {
        ctl_say("writing has stopped because the database lacks events: bring back the server that "
                "has the complete data");
        ctl_hint("with a continuous backup: docs/operations/backup-and-restore.md, Restore only "
                 "PostgreSQL");
        ctl_hint("holdfastctl persist accept-loss --dry-run, if you have neither");
    } else if (!well) {
        if (!several) {
            ctl_say("the leader has no connection to PostgreSQL; events wait in memory until it is "
                    "back");
        }
        ctl_hint("docs/operations/postgresql.md explains the LAST ERROR");
    }
    return well && complete ? CTL_OK : CTL_FAILURE;
}

/* ---- migrations ---- */

struct migration_rows {
    json_t *records;
    size_t missing, applied_now;
};

static void add_migration(void *ctx, const struct migrate_state *state)
{
    struct migration_rows *rows = ctx;
    rows->missing += state->applied ? 0 : 1;
    rows->applied_now += state->applied_now ? 1 : 0;
    json_array_append_new(rows->records,
                          json_pack("{s:i, s:s, s:s, s:b, s:b, s:s}", "version",
                                    (int)state->migration->version, "name", state->migration->name,
                                    "sha256", state->migration->sha256, "applied",
                                    (int)state->applied, "applied_now", (int)state->applied_now,
                                    "applied_at", state->applied_at));
}

/* Why it failed, and what to do. */
static enum ctl_exit explain_migrate(enum migrate_result result)
{
    switch (result) {
    case MIGRATE_OK:
    case MIGRATE_UNREACHABLE:
        ctl_hint("holdfastctl persist status, or another --postgres-url");
        return CTL_UNREACHABLE;
    case MIGRATE_BUSY:
        ctl_hint("the same command again: another run holds the lock");
        return CTL_UNREACHABLE;
    case MIGRATE_MOVING:
        ctl_hint("holdfastctl shard list");
        return CTL_REFUSED;
    case MIGRATE_ENCODING:
        ctl_hint("another --postgres-url");
        return CTL_REFUSED;
    case MIGRATE_DRIFT:
    case MIGRATE_NEWER:
        ctl_hint("the holdfastctl of the version that last migrated this database");
        return CTL_REFUSED;
    case MIGRATE_FAILED:
        ctl_hint("holdfastctl migrate status");
        return CTL_FAILURE;
    }
    return CTL_FAILURE;
}

/* One server's database; the rows of several name it. */
static enum ctl_exit migrate_server(struct ctl *ctl, const struct postgres_server *server, bool up,
                                    struct migration_rows *rows)
{
    char error[512] = "";
    size_t before = json_array_size(rows->records);
    enum migrate_result result =
        up ? migrate_up(server->url, ctl->timeout_ms, add_migration, rows, error, sizeof error)
           : migrate_status(server->url, ctl->timeout_ms, add_migration, rows, error, sizeof error);
    if (result != MIGRATE_OK) {
        ctl_say("migrate: %s: %s", migrate_result_name(result), error);
        return explain_migrate(result);
    }
    if (error[0] != '\0') {
        ctl_say("warning: %s", error);
    }
    for (size_t i = before; i < json_array_size(rows->records); i++) {
        json_object_set_new(json_array_get(rows->records, i), "server", json_string(server->name));
    }
    return CTL_OK;
}

/* Whether all servers can be migrated: none is before all can. */
static enum ctl_exit check_moves(struct ctl *ctl, const struct ctl_servers *s)
{
    char error[512];
    for (size_t i = 0; i < s->known.count && s->known.count > 1; i++) {
        enum migrate_result result =
            migrate_check_moves(s->known.items[i].url, ctl->timeout_ms, error, sizeof error);
        if (result != MIGRATE_OK) {
            ctl_say("migrate: %s: %s", migrate_result_name(result), error);
            return explain_migrate(result);
        }
    }
    return CTL_OK;
}

#define COLUMNS "version, name, applied, applied_now=JUST NOW, applied_at=AT"

static enum ctl_exit migrate(struct ctl *ctl, bool up)
{
    struct ctl_servers s;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    struct migration_rows rows = {.records = json_array()};
    rv = rv == CTL_OK && up ? check_moves(ctl, &s) : rv;
    for (size_t i = 0; i < s.known.count && (rv == CTL_OK || !up); i++) {
        enum ctl_exit one = migrate_server(ctl, &s.known.items[i], up, &rows);
        if (one != CTL_OK && s.known.count > 1) {
            ctl_say("the error occurred on the PostgreSQL server '%s'", s.known.items[i].name);
        }
        rv = rv == CTL_OK ? one : rv;
    }
    if (rows.applied_now > 0) {
        (void)ctl_note(ctl, CTL_OK, AUDIT_MIGRATE_UP, "", "%zu migrations", rows.applied_now);
    }
    if (rv != CTL_OK && (up || json_array_size(rows.records) == 0)) {
        json_decref(rows.records);
        servers_release(&s);
        return rv;
    }
    ctl_print(ctl, s.known.count == 1 ? COLUMNS : COLUMNS ", server", rows.records);
    servers_release(&s);
    if (rv != CTL_OK) {
        return rv;
    }
    if (!up && rows.missing > 0) {
        ctl_say("%zu migrations are missing", rows.missing);
        ctl_hint("holdfastctl migrate up");
        return CTL_FAILURE;
    }
    return CTL_OK;
}

/* ---- before a cluster begins ---- */

static void count_missing(void *ctx, const struct migrate_state *state)
{
    *(size_t *)ctx += state->applied ? 0 : 1;
}

/* Only if something is missing: a role that may not change the schema can see that nothing is. */
enum ctl_exit migrate_if_needed(struct ctl *ctl, const struct postgres_server *server)
{
    char error[512] = "";
    size_t missing = 0;
    enum migrate_result result =
        migrate_status(server->url, ctl->timeout_ms, count_missing, &missing, error, sizeof error);
    if (result == MIGRATE_OK && missing > 0) {
        result = migrate_up(server->url, ctl->timeout_ms, NULL, NULL, error, sizeof error);
    }
    if (result != MIGRATE_OK) {
        ctl_say("migrate: %s: %s", migrate_result_name(result), error);
        return CTL_FAILURE;
    }
    if (missing > 0) {
        ctl_say("%zu migrations were applied to the PostgreSQL server '%s'", missing, server->name);
    }
    return CTL_OK;
}

void migrations_prepare(struct ctl *ctl, struct ctl_servers *s, const char *cluster)
{
    char writer[CTL_CLUSTER_SIZE];
    if (s->known.count == 0) {
        return;
    }
    enum ctl_exit rv = servers_connect_any_schema(ctl, CONNECT_READ, SERVERS_HOLD_ANY, s);
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        servers_read_cluster(s->connections[i], writer);
        if (writer[0] != '\0' && strcmp(writer, cluster) != 0) {
            ctl_say("the database belongs to cluster %s", writer);
            rv = CTL_REFUSED;
        }
    }
    rv = rv == CTL_OK ? check_moves(ctl, s) : rv;
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        rv = migrate_if_needed(ctl, &s->known.items[i]);
    }
    if (rv != CTL_OK) {
        ctl_say("PostgreSQL was not migrated; the cluster starts anyway");
        ctl_hint("holdfastctl migrate up; until then, events wait in memory");
    }
}

enum ctl_exit migrations_up(struct ctl *ctl)
{
    return migrate(ctl, true);
}

enum ctl_exit migrations_status(struct ctl *ctl)
{
    return migrate(ctl, false);
}
