/* The PostgreSQL part of backup restore.
 *
 * An empty database gets a dump (restore_dumps.c). Every schema is migrated. A database that is behind the
 * restored state is rolled forward from the log (server/start/replay_database.h). One that is ahead is left alone,
 * because persist adopt rewinds it. Every step commits atomically and depends only on what the
 * database holds, so an interrupted run can be repeated. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "server/start/replay_database.h"
#include "storage/postgres/schema/migrate.h"
#include "tools/ctl/backup/restore.h"
#include "tools/ctl/postgres/history_split.h"
#include "tools/ctl/restore/resume.h"

#define NO_SERVER UINT8_MAX
#define MOVED_CURE                                                                                 \
    "if a shard was moved after the dump, put the database aside on every server, so that all "    \
    "are "                                                                                         \
    "filled from the same dumps: ALTER SCHEMA holdfast RENAME TO holdfast_old"

static bool has_table(PGconn *c, const char *name)
{
    return postgres_value(c, "SELECT WHERE to_regclass($1) IS NOT NULL", name, NULL, 0) == 1;
}

static uint64_t member(const json_t *record, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(record, name));
}

/* Finds out whether a server is empty, and refuses one that holds another cluster's data. */
static enum ctl_exit inspect_server(struct ctl *ctl, struct ctl_servers *s, size_t server,
                                    const struct restore_point *point, bool *is_empty)
{
    static const struct postgres_statement statement = {
        .sql = "SELECT cluster_id::text FROM holdfast.cluster"};
    char cluster[CTL_CLUSTER_SIZE];
    json_t *records = NULL;
    enum ctl_exit rv = CTL_OK;
    /* The catalog answers even if this role may not use the schema. */
    if (postgres_value(s->connections[server],
                       "SELECT FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace"
                       " WHERE n.nspname = 'holdfast' AND c.relname = 'cluster'",
                       NULL, NULL, 0) != 0) {
        rv = postgres_read(ctl, s->connections[server], &statement, &records);
    }
    const char *owner =
        json_string_value(json_object_get(json_array_get(records, 0), "cluster_id"));
    cluster_id_format(point->folder->cluster_id, cluster);
    *is_empty = owner == NULL;
    if (owner != NULL && strcmp(owner, cluster) != 0) {
        ctl_say("the database on the server '%s' belongs to cluster %s, but the backup belongs to "
                "cluster %s; nothing was written to the database",
                s->known.items[server].name, owner, cluster);
        ctl_hint("--postgres-url with an empty database, or --no-postgres");
        rv = CTL_REFUSED;
    }
    json_decref(records);
    return rv;
}

/* The dump, or the database, can be that of an earlier release. A server without a schema is left to read_state. */
static enum ctl_exit migrate_servers(struct ctl *ctl, const struct ctl_servers *s)
{
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        char version[16];
        if (postgres_value(s->connections[i], "SELECT max(version) FROM holdfast.schema_migrations",
                           NULL, version, sizeof version) > 0 &&
            strtoul(version, NULL, 10) < migrations_count) {
            rv = migrate_if_needed(ctl, &s->known.items[i]);
        }
    }
    return rv;
}

static enum ctl_exit read_watermarks(struct ctl *ctl, struct ctl_servers *s, size_t server,
                                     struct replay_database *database)
{
    static const struct postgres_statement statement = {
        .sql = "SELECT shard, term, sequence FROM holdfast.watermark"};
    json_t *records = NULL;
    enum ctl_exit rv = postgres_read(ctl, s->connections[server], &statement, &records);
    for (size_t i = 0; i < json_array_size(records) && rv == CTL_OK; i++) {
        const json_t *record = json_array_get(records, i);
        uint64_t shard = member(record, "shard");
        uint64_t term = member(record, "term");
        if (shard >= database->shards || database->server_of[shard] != NO_SERVER) {
            ctl_say("shard %" PRIu64
                    " on the server '%s' is unknown or also exists on another server",
                    shard, s->known.items[server].name);
            ctl_hint(MOVED_CURE);
            rv = CTL_REFUSED;
        } else {
            database->server_of[shard] = (uint8_t)server;
            database->watermarks[shard] = member(record, "sequence");
            database->term = term > database->term ? term : database->term;
        }
    }
    json_decref(records);
    return rv;
}

static enum ctl_exit read_audit_log(struct ctl *ctl, PGconn *c, struct replay_database *database)
{
    static const struct postgres_statement statement = {
        .sql = "SELECT id, number FROM holdfast.audit_log ORDER BY id DESC LIMIT 1"};
    json_t *records = NULL;
    enum ctl_exit rv = postgres_read(ctl, c, &statement, &records);
    database->audit_id = member(json_array_get(records, 0), "id");
    database->audit_number = member(json_array_get(records, 0), "number");
    json_decref(records);
    return rv;
}

static enum ctl_exit read_state(struct ctl *ctl, struct ctl_servers *s,
                                struct replay_database *database)
{
    enum ctl_exit rv = CTL_OK;
    memset(database->server_of, NO_SERVER, sizeof database->server_of);
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        if (has_table(s->connections[i], "holdfast.watermark")) {
            rv = read_watermarks(ctl, s, i, database);
        } else if (i > 0) {
            ctl_say("warning: the backup has no dump of the server '%s'; run holdfastctl migrate "
                    "up before the nodes start",
                    s->known.items[i].name);
        } else {
            ctl_say("the database is empty, and the backup has no dump of it");
            ctl_hint("restore your own backup of PostgreSQL first, then run this command again");
            rv = CTL_REFUSED;
        }
    }
    if (rv != CTL_OK) {
        return rv;
    }
    if (database->term == 0 && memchr(database->server_of, 0, database->shards) == NULL) {
        memset(database->server_of, 0, database->shards); /* the persister creates the shards */
    }
    const uint8_t *missing = memchr(database->server_of, NO_SERVER, database->shards);
    if (missing != NULL) {
        ctl_say("shard %td was not found on any PostgreSQL server", missing - database->server_of);
        ctl_hint("list all servers in --postgres-servers-file; if a shard was being moved during "
                 "the dump, restore into empty databases with an earlier --index");
        ctl_hint(MOVED_CURE);
        return CTL_REFUSED;
    }
    return read_audit_log(ctl, s->connections[0], database);
}

static bool is_behind(const struct replay_database *database, const struct restore_point *point)
{
    bool behind = database->audit_id < point->audit_id;
    for (uint32_t shard = 0; shard < database->shards; shard++) {
        behind = behind || database->watermarks[shard] < point->last_event;
    }
    return behind;
}

/* Two writers would disturb each other. */
static enum ctl_exit refuse_if_in_use(const struct ctl_servers *s)
{
    for (size_t i = 0; i < s->known.count; i++) {
        if (postgres_value(s->connections[i], "SELECT" POSTGRES_FROM_WRITERS, NULL, NULL, 0) > 0) {
            ctl_say("a node is connected to the database on the server '%s'; nothing was written "
                    "to it",
                    s->known.items[i].name);
            ctl_hint(
                "stop the nodes first, or pass --no-postgres if you only need the snapshot file");
            return CTL_REFUSED;
        }
    }
    return CTL_OK;
}

static enum ctl_exit roll_forward(struct ctl *ctl, struct ctl_servers *s,
                                  const struct restore_point *point,
                                  const struct replay_database *database)
{
    char error[BACKUP_ERROR_SIZE];
    char last_event[24];
    struct text warnings = TEXT_INIT;
    int result = replay_database_run(point->folder, point->index, database, &warnings, error);
    restore_say_lines("warning: ", &warnings);
    if (result < 0) {
        ctl_say("%s", error);
        return CTL_FAILURE;
    }
    /* Every event is written now, so a watermark that is behind had no events to move it. */
    snprintf(last_event, sizeof last_event, "%" PRIu64, point->last_event);
    const struct postgres_statement statement = {
        .sql = "UPDATE holdfast.watermark SET sequence = $1 WHERE sequence < $1 RETURNING shard",
        VALUES(last_event)};
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        json_t *records = NULL;
        if (memchr(database->server_of, (int)i, database->shards) != NULL) {
            rv = postgres_change(ctl, s->connections[i], &statement, 0, false, &records);
        }
        json_decref(records);
    }
    return rv;
}

static enum ctl_exit catch_up(struct ctl *ctl, struct ctl_servers *s,
                              const struct restore_point *point,
                              const struct replay_database *database)
{
    struct history_split split;
    enum ctl_exit rv = refuse_if_in_use(s);
    rv = rv == CTL_OK ? history_split_find_in_file(ctl, s, ctl_text(ctl, "FILE"), &split) : rv;
    rv = rv == CTL_OK ? history_split_check(&split) : rv;
    rv = rv == CTL_OK ? resume_mark_rebuilt(s, point->folder->cluster_id) : rv;
    if (rv == CTL_OK) {
        rv = losses_mark_dump(s->connections[0], database->audit_id, point->audit_id);
    }
    return rv == CTL_OK ? roll_forward(ctl, s, point, database) : rv;
}

enum ctl_exit restore_database(struct ctl *ctl, struct ctl_servers *servers,
                               const struct restore_point *point, const char **outcome)
{
    struct replay_database database = {.servers = &servers->known, .shards = point->shards};
    bool is_empty[SERVERS_MAX] = {false};
    bool loaded = false;
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < servers->known.count && rv == CTL_OK; i++) {
        rv = inspect_server(ctl, servers, i, point, &is_empty[i]);
    }
    rv = rv == CTL_OK ? restore_dumps(servers, is_empty, point, &loaded) : rv;
    rv = rv == CTL_OK ? migrate_servers(ctl, servers) : rv;
    rv = rv == CTL_OK ? read_state(ctl, servers, &database) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    if (is_behind(&database, point)) {
        *outcome = loaded ? "restored" : "rolled forward";
        rv = catch_up(ctl, servers, point, &database);
    } else {
        *outcome = loaded ? "restored" : "unchanged";
        rv = loaded ? resume_mark_rebuilt(servers, point->folder->cluster_id) : CTL_OK;
    }
    return rv == CTL_OK ? losses_settle_webhooks(servers) : rv;
}
