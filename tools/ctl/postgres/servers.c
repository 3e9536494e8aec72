#include "tools/ctl/postgres/servers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/limits.h"
#include "proto/schema_version.h"
#include "tools/ctl/core/host_config.h"

#define FILE_HINT                                                                                  \
    "the same command with --postgres-servers-file FILE, where FILE has a line NAME URL for each " \
    "additional server; holdfastctl shard list"

/* The further servers belong to the URL that was configured with them. With another one in --postgres-url, such as that
 * of a copy to try a restore with, they would be changed together with a database that is not theirs. */
static const char *servers_file(const struct ctl *ctl)
{
    const struct ctl_value *file = ctl_value(ctl, "postgres-servers-file");
    const struct ctl_value *url = ctl_value(ctl, "postgres-url");
    const char *configured = host_config_value("HOLDFAST_POSTGRES_URL");
    bool theirs = file->explicit || !url->explicit ||
                  (configured != NULL && strcmp(configured, url->text) == 0);
    return theirs ? file->text : NULL;
}

/* Keeps the one that --server names. Most commands have no such option. */
static enum ctl_exit choose(struct ctl *ctl, struct ctl_servers *s)
{
    const struct ctl_value *chosen = parse_find(&ctl->arguments, "server");
    const char *name = chosen != NULL ? chosen->text : NULL;
    if (name == NULL || s->known.count == 0) {
        return CTL_OK;
    }
    const struct postgres_server *server = servers_find(&s->known, name);
    if (server == NULL) {
        ctl_say("there is no PostgreSQL server '%s' in --postgres-servers-file; '%s' is the server "
                "of --postgres-url",
                name, SERVERS_FIRST_NAME);
        ctl_hint("%s", servers_file(ctl) == NULL ? FILE_HINT : "holdfastctl shard list");
        servers_release(s);
        return CTL_USAGE;
    }
    s->known.items[0] = *server;
    s->known.count = 1;
    s->single = true;
    return CTL_OK;
}

enum ctl_exit servers_given(struct ctl *ctl, bool required, struct ctl_servers *s)
{
    const char *url;
    char error[512];
    *s = (struct ctl_servers){.known = {.count = 0}};
    enum ctl_exit rv = postgres_url(ctl, required, &url);
    if (rv != CTL_OK) {
        return rv;
    }
    if (servers_read(&s->known, url, servers_file(ctl), error, sizeof error) < 0) {
        return ctl_usage(ctl, "%s", error);
    }
    return choose(ctl, s);
}

/* Refuses when the last of `count` connections leads to the database of an earlier one: it would count twice, and
 * lock itself out. No two servers started in the same microsecond. */
static enum ctl_exit refuse_twice(const struct ctl_servers *s, size_t count)
{
    char last[100] = "";
    for (size_t i = count; i-- > 0 && count > 1;) {
        char is[100];
        postgres_value(s->connections[i],
                       "SELECT pg_postmaster_start_time()::text || current_database()", NULL, is,
                       sizeof is);
        bool same = i + 1 < count && is[0] != '\0' && strcmp(is, last) == 0;
        if (i + 1 == count) {
            str_copy(last, sizeof last, str_from(is));
        }
        if (same) {
            ctl_say("the PostgreSQL server '%s' of --postgres-servers-file is the same database as "
                    "'%s'%s",
                    s->known.items[count - 1].name, s->known.items[i].name,
                    i == 0 ? ", the server of --postgres-url" : "");
            ctl_hint("set --postgres-url to the postgres-url from the nodes' configuration");
            return CTL_USAGE;
        }
    }
    return CTL_OK;
}

void servers_read_cluster(PGconn *c, char id[static CTL_CLUSTER_SIZE])
{
    id[0] = '\0';
    if (postgres_value(c,
                       "SELECT FROM pg_class WHERE oid = to_regclass('holdfast.cluster')"
                       " AND has_table_privilege(oid, 'SELECT')",
                       NULL, NULL, 0) == 1) {
        postgres_value(c, "SELECT cluster_id FROM holdfast.cluster", NULL, id, CTL_CLUSTER_SIZE);
    }
}

/* Says so when the servers belong to different clusters, and returns whether they do. */
static bool are_mixed(const struct ctl_servers *s)
{
    char first[CTL_CLUSTER_SIZE] = "", id[CTL_CLUSTER_SIZE];
    size_t of = 0;
    for (size_t i = 0; i < s->known.count && s->known.count > 1; i++) {
        servers_read_cluster(s->connections[i], id);
        if (first[0] != '\0' && id[0] != '\0' && strcmp(first, id) != 0) {
            ctl_say("the PostgreSQL server '%s' belongs to cluster %s, and '%s' to cluster %s",
                    s->known.items[i].name, id, s->known.items[of].name, first);
            ctl_hint(
                "a --postgres-url and a --postgres-servers-file that belong to the same cluster");
            return true;
        }
        if (first[0] == '\0') {
            str_copy(first, sizeof first, str_from(id));
            of = i;
        }
    }
    return false;
}

/* False also if the query fails: the command's own statements then explain why. */
static bool is_unmigrated(PGconn *c)
{
    char version[16];
    if (postgres_value(c,
                       "SELECT FROM pg_class WHERE oid = to_regclass('holdfast.schema_migrations')"
                       " AND has_table_privilege(oid, 'SELECT')",
                       nullptr, nullptr, 0) != 1) {
        return postgres_value(c, SCHEMA_IS_OLDER_SQL, nullptr, nullptr, 0) == 1;
    }
    return postgres_value(c, SCHEMA_VERSION_SQL, nullptr, version, sizeof version) == 1 &&
           strtoul(version, nullptr, 10) < SCHEMA_SERVED;
}

enum ctl_exit servers_check_schema(const struct ctl_servers *s)
{
    for (size_t i = 0; i < s->known.count; i++) {
        if (is_unmigrated(s->connections[i])) {
            ctl_say("the database on the PostgreSQL server '%s' is not migrated to schema version "
                    "%u; nothing was changed",
                    s->known.items[i].name, SCHEMA_SERVED);
            ctl_hint("holdfastctl migrate up, then the same command again");
            return CTL_REFUSED;
        }
    }
    return CTL_OK;
}

static enum ctl_exit connect_each(struct ctl *ctl, enum connect_purpose purpose,
                                  struct ctl_servers *s)
{
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        s->connections[i] = postgres_connect(ctl, s->known.items[i].url, purpose);
        if (s->connections[i] != NULL) {
            rv = refuse_twice(s, i + 1);
            continue;
        }
        if (s->known.count > 1) {
            ctl_say("the PostgreSQL server '%s' is unreachable, and this command needs it",
                    s->known.items[i].name);
        }
        rv = CTL_UNREACHABLE;
    }
    return rv == CTL_OK && are_mixed(s) ? CTL_REFUSED : rv;
}

enum ctl_exit servers_connect_some(struct ctl *ctl, struct ctl_servers *s)
{
    size_t there = 0, count = s->known.count;
    for (size_t i = 0; i < count; i++) {
        PGconn *c = postgres_connect(ctl, s->known.items[i].url, CONNECT_READ);
        if (c != NULL) {
            s->known.items[there] = s->known.items[i];
            s->connections[there++] = c;
            enum ctl_exit rv = refuse_twice(s, there);
            if (rv != CTL_OK) {
                servers_release(s);
                return rv;
            }
        } else if (count > 1) {
            const char *name = s->known.items[i].name;
            ctl_say("the PostgreSQL server '%s' is unreachable: its data is not shown", name);
            str_copy(s->away[s->away_count++], SERVER_NAME_SIZE, str_from(name));
        }
    }
    s->known.count = there;
    if (there == 0) {
        servers_release(s);
        return CTL_UNREACHABLE;
    }
    (void)are_mixed(s); /* reading does no harm */
    enum ctl_exit rv = servers_check_schema(s);
    if (rv != CTL_OK) {
        servers_release(s);
    }
    return rv;
}

/* ---- whether these are all ---- */

/* What the databases say of the cluster's shards. */
struct shards_held {
    bool held[SHARDS_MAX], moving[SHARDS_MAX];
    size_t count;      /* of the cluster; 0: no node has written to any */
    json_t *elsewhere; /* names of servers that shards have left for: keys */
};

static enum ctl_exit read_held(struct ctl *ctl, PGconn *c, struct shards_held *h)
{
    /* The backup service also dumps a schema that is too old to have holdfast.moved_shards. */
    static const struct postgres_statement lying = {
        .sql = "SELECT c.shards, w.shard, to_regclass('holdfast.moved_shards') IS NOT NULL AS moved"
               " FROM holdfast.cluster c LEFT JOIN holdfast.watermark w ON w.shard < c.shards"};
    static const struct postgres_statement left = {
        .sql = "SELECT shard, target, done FROM holdfast.moved_shards"};
    json_t *records, *record;
    size_t i;
    enum ctl_exit rv = postgres_run(ctl, c, &lying, &records);
    json_array_foreach(records, i, record)
    {
        const json_t *shard = json_object_get(record, "shard");
        h->count = (size_t)json_integer_value(json_object_get(record, "shards"));
        if (json_is_integer(shard) && json_integer_value(shard) < SHARDS_MAX) {
            h->held[json_integer_value(shard)] = true;
        }
    }
    bool moved = json_is_true(json_object_get(json_array_get(records, 0), "moved"));
    json_decref(records);
    if (rv != CTL_OK || !moved) {
        return rv;
    }
    rv = postgres_run(ctl, c, &left, &records);
    json_array_foreach(records, i, record)
    {
        json_int_t shard = json_integer_value(json_object_get(record, "shard"));
        if (json_is_true(json_object_get(record, "done"))) {
            const char *target = json_string_value(json_object_get(record, "target"));
            json_object_set_new(h->elsewhere, target, json_integer(shard));
        } else if (shard < SHARDS_MAX) {
            h->moving[shard] = true;
        }
    }
    json_decref(records);
    return rv;
}

/* The relay's role, which may see and settle what sinks get, may not read where the shards lie. */
static bool may_read_held(PGconn *c)
{
    static const char sql[] =
        "SELECT bool_and(coalesce(has_table_privilege(to_regclass(t)::oid, 'SELECT'), true)) FROM"
        " unnest(ARRAY['holdfast.cluster', 'holdfast.watermark', 'holdfast.moved_shards']) t";
    char may[2];
    postgres_value(c, sql, NULL, may, sizeof may);
    return may[0] != 'f';
}

bool servers_has_shards(const struct ctl_servers *s, size_t server)
{
    PGconn *c = s->connections[server];
    bool first = strcmp(s->known.items[server].name, SERVERS_FIRST_NAME) == 0;
    return first || !may_read_held(c) || /* all lie on the first until they are moved */
           postgres_value(c, "SELECT FROM holdfast.watermark LIMIT 1", NULL, NULL, 0) != 0;
}

/* The servers that shards have left for, and that nobody named here: " (such as 'b', 'c')". */
static void append_elsewhere(const struct ctl_servers *s, const struct shards_held *h,
                             struct text *t)
{
    const char *name;
    json_t *shard;
    size_t named = 0;
    json_object_foreach(h->elsewhere, name, shard)
    {
        if (servers_find(&s->known, name) == NULL && !h->held[json_integer_value(shard)]) {
            text_appendf(t, "%s'%s'", named++ == 0 ? ", others on " : ", ", name);
        }
    }
}

/* moving: whether shards that are on their way count. missed: what that means for the user. */
static enum ctl_exit check_complete(struct ctl *ctl, struct ctl_servers *s, bool moving,
                                    const char *missed)
{
    struct shards_held h = {.elsewhere = json_object()};
    enum ctl_exit rv = CTL_OK;
    for (size_t i = 0; i < s->known.count && moving; i++) {
        if (!may_read_held(s->connections[i])) {
            json_decref(h.elsewhere);
            return CTL_OK;
        }
    }
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        postgres_begin(s->connections[i], "READ ONLY", ctl->timeout_ms);
        rv = read_held(ctl, s->connections[i], &h);
        PQclear(PQexec(s->connections[i], "ROLLBACK"));
    }
    size_t held = 0, on_way = 0;
    for (size_t i = 0; i < SHARDS_MAX; i++) {
        held += h.held[i];
        on_way += !h.held[i] && h.moving[i];
    }
    if (rv == CTL_OK && held + (moving ? on_way : 0) < h.count) {
        struct text others = TEXT_INIT;
        append_elsewhere(s, &h, &others);
        ctl_say("the specified PostgreSQL servers hold %zu of the cluster's %zu shards%s%s; %s",
                held, h.count, text_cstring(&others),
                on_way > 0 ? ", and a move is not finished" : "", missed);
        text_close(&others);
        if (on_way == 0 && json_object_size(h.elsewhere) == 0) {
            ctl_say("if the cluster is new, its leader is still creating the shards, which can "
                    "take a minute");
        }
        ctl_hint("%s", held + on_way < h.count ? FILE_HINT : "holdfastctl shard list");
        rv = CTL_REFUSED;
    }
    json_decref(h.elsewhere);
    return rv;
}

static enum ctl_exit connect_all(struct ctl *ctl, enum connect_purpose purpose,
                                 enum servers_hold hold, bool needs_schema, struct ctl_servers *s)
{
    enum ctl_exit rv = connect_each(ctl, purpose, s);
    if (rv == CTL_OK && needs_schema) {
        rv = servers_check_schema(s);
    }
    if (rv == CTL_OK && hold != SERVERS_HOLD_ANY && !s->single) {
        rv = check_complete(ctl, s, hold == SERVERS_HOLD_ROWS, "nothing was changed");
    }
    if (rv != CTL_OK) {
        servers_release(s);
    }
    return rv;
}

enum ctl_exit servers_connect(struct ctl *ctl, enum connect_purpose purpose, enum servers_hold hold,
                              struct ctl_servers *s)
{
    return connect_all(ctl, purpose, hold, true, s);
}

enum ctl_exit servers_connect_any_schema(struct ctl *ctl, enum connect_purpose purpose,
                                         enum servers_hold hold, struct ctl_servers *s)
{
    return connect_all(ctl, purpose, hold, false, s);
}

enum ctl_exit servers_check_all(struct ctl *ctl, struct ctl_servers *s)
{
    return check_complete(ctl, s, false, "nothing was changed");
}

void servers_release(struct ctl_servers *s)
{
    for (size_t i = 0; i < SERVERS_MAX; i++) {
        PQfinish(s->connections[i]);
        s->connections[i] = NULL;
    }
    servers_close(&s->known);
}

/* ---- reading from all ---- */

enum ctl_exit servers_collect(struct ctl *ctl, struct ctl_servers *s,
                              const struct postgres_statement *statement, json_t **rows)
{
    struct postgres_statement one = *statement;
    enum ctl_exit rv = CTL_OK;
    one.wanted = NULL;
    *rows = json_array();
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        json_t *records, *record;
        size_t k;
        rv = postgres_read(ctl, s->connections[i], &one, &records);
        json_array_foreach(records, k, record)
        {
            json_object_set_new(record, "server", json_string(s->known.items[i].name));
            json_array_append(*rows, record);
        }
        json_decref(records);
    }
    if (rv == CTL_OK && !s->single && s->away_count == 0) {
        enum ctl_exit all = check_complete(ctl, s, true, "data on other servers is not shown");
        rv = all != CTL_REFUSED ? all : CTL_OK;
    }
    if (rv == CTL_OK && statement->wanted != NULL && json_array_size(*rows) == 0) {
        ctl_say("there is no %s %s", statement->wanted, statement->values[0]);
        ctl_hint("%s", statement->hint);
        rv = CTL_REFUSED;
    }
    if (rv != CTL_OK) {
        json_decref(*rows);
        *rows = NULL;
    }
    return rv;
}

enum ctl_exit servers_outcome(const struct ctl_servers *s)
{
    return s->away_count > 0 ? CTL_UNREACHABLE : CTL_OK;
}

/* ---- one change on all ---- */

/* The connection to server `at` was lost within its COMMIT. Those behind it have not changed. */
static void say_unknown(const struct ctl_servers *s, size_t at, const char *hint)
{
    ctl_say("PostgreSQL server '%s': %s: it is unknown whether the change was committed there",
            s->known.items[at].name, postgres_error(s->connections[at]));
    for (size_t i = at + 1; i < s->known.count; i++) {
        ctl_say("PostgreSQL server '%s': nothing was changed", s->known.items[i].name);
    }
    for (size_t i = at; hint == NULL && i < s->known.count; i++) {
        ctl_hint("the same command with --server %s", s->known.items[i].name);
    }
    if (hint != NULL) {
        ctl_hint("%s", hint);
    }
}

/* COMMIT on each, after the statement succeeded on all. */
static enum ctl_exit commit_all(struct ctl_servers *s, const char *unknown_hint)
{
    for (size_t i = 0; i < s->known.count; i++) {
        PGresult *end = PQexec(s->connections[i], "COMMIT");
        bool done = strcmp(PQcmdStatus(end), "COMMIT") == 0;
        PQclear(end);
        if (!done) {
            say_unknown(s, i, unknown_hint);
            return CTL_UNKNOWN;
        }
    }
    return CTL_OK;
}

/* A new server has no sinks until its first shard brings them, and that may be days after it was named. */
static void keep_those_with(struct ctl_servers *s, const char *sink)
{
    bool has[SERVERS_MAX];
    size_t kept = 0, any = 0;
    for (size_t i = 0; i < s->known.count; i++) {
        has[i] = postgres_value(s->connections[i], "SELECT FROM holdfast.sinks WHERE name = $1",
                                sink, NULL, 0) != 0; /* after a failure the change says why */
        any += has[i];
    }
    for (size_t i = 0; i < s->known.count && any > 0; i++) {
        PGconn *c = s->connections[i];
        s->connections[i] = NULL;
        if (has[i]) {
            s->known.items[kept] = s->known.items[i];
            s->connections[kept++] = c;
        } else {
            PQfinish(c);
        }
    }
    s->known.count = any > 0 ? kept : s->known.count;
}

enum ctl_exit servers_change(struct ctl *ctl, struct ctl_servers *s,
                             const struct postgres_statement *statement, uint64_t timeout_ms,
                             bool dry, json_t **records)
{
    enum ctl_exit rv = CTL_OK;
    *records = json_array();
    if (statement->sink != NULL && s->known.count > 1) {
        keep_those_with(s, statement->sink);
    }
    for (size_t i = 0; i < s->known.count && rv == CTL_OK; i++) {
        json_t *one;
        postgres_begin(s->connections[i], "", timeout_ms);
        PQclear(PQexec(s->connections[i], "SET LOCAL synchronous_commit = on"));
        rv = postgres_run(ctl, s->connections[i], statement, &one);
        if (rv == CTL_OK) {
            json_array_append_new(*records, one);
        }
    }
    rv = rv == CTL_OK && !dry ? commit_all(s, statement->unknown_hint) : rv;
    for (size_t i = 0; i < s->known.count && (dry || rv != CTL_OK); i++) {
        PQclear(PQexec(s->connections[i], "ROLLBACK"));
    }
    if (rv != CTL_OK) {
        json_decref(*records);
        *records = NULL;
    }
    return rv;
}

json_t *servers_sum(const json_t *records)
{
    json_t *total = json_copy(json_array_get(json_array_get(records, 0), 0)), *value;
    const char *name;
    void *next;
    for (size_t i = 1; i < json_array_size(records); i++) {
        const json_t *one = json_array_get(json_array_get(records, i), 0);
        json_object_foreach_safe(total, next, name, value)
        {
            if (json_is_integer(value)) {
                json_int_t more = json_integer_value(json_object_get(one, name));
                json_object_set_new(total, name, json_integer(json_integer_value(value) + more));
            }
        }
    }
    return total;
}

enum ctl_exit servers_command(struct ctl *ctl, const struct postgres_statement *statement,
                              const char *columns)
{
    struct ctl_servers s;
    json_t *records;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    rv = rv == CTL_OK ? servers_connect(ctl, CONNECT_WRITE, SERVERS_HOLD_ROWS, &s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    rv = servers_change(ctl, &s, statement, ctl->timeout_ms, false, &records);
    if (rv == CTL_OK) {
        ctl_print(ctl, columns, json_incref(json_array_get(json_array_get(records, 0), 0)));
        json_decref(records);
    }
    servers_release(&s);
    return rv;
}
