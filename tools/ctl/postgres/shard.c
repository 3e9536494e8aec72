/* shard list, shard move. */
#include "tools/ctl/postgres/shard.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/postgres/schema/migrate.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/interrupt.h"

/* Ours among all users of advisory locks: one move at a time. */
#define LOCK_SQL                                                                                   \
    "SELECT pg_try_advisory_lock(" SERVERS_MOVE_LOCK "), shards,"                                  \
    " replace(cluster_id::text, '-', ''),"                                                         \
    " (SELECT max(version) FROM holdfast.schema_migrations),"                                      \
    " pg_try_advisory_lock_shared(" MIGRATE_LOCK ") FROM holdfast.cluster"

/* ---- list ---- */

/* Adds what a server says of its shards. */
static enum ctl_exit list_server(const struct ctl_servers *s, size_t i, json_t *records)
{
    static const char sql[] =
        "SELECT w.shard, 'ok', w.sequence, (SELECT sum(pg_total_relation_size(c.oid))"
        " FROM holdfast.shard_tables() t JOIN pg_class c"
        " ON c.relnamespace = 'holdfast'::regnamespace"
        " AND c.relname = holdfast.part_name(t.name, w.shard)) FROM holdfast.watermark w"
        " UNION ALL SELECT m.shard, 'left for ' || m.target, m.sequence, NULL"
        " FROM holdfast.moved_shards m WHERE NOT m.done ORDER BY 1, 2";
    PGresult *r = PQexec(s->connections[i], sql);
    if (PQresultStatus(r) != PGRES_TUPLES_OK) {
        ctl_say("PostgreSQL server '%s': %s", s->known.items[i].name,
                postgres_error(s->connections[i]));
        PQclear(r);
        return CTL_FAILURE;
    }
    for (int row = 0; row < PQntuples(r); row++) {
        json_t *bytes = PQgetisnull(r, row, 3)
                            ? json_null()
                            : json_integer(strtoll(PQgetvalue(r, row, 3), NULL, 10));
        json_array_append_new(
            records,
            json_pack("{s:I, s:s, s:s, s:I, s:o}", "shard",
                      (json_int_t)strtoll(PQgetvalue(r, row, 0), NULL, 10), "server",
                      s->known.items[i].name, "state", PQgetvalue(r, row, 1), "sequence",
                      (json_int_t)strtoll(PQgetvalue(r, row, 2), NULL, 10), "bytes", bytes));
    }
    PQclear(r);
    return CTL_OK;
}

static int compare_records(const void *a, const void *b)
{
    json_int_t x = json_integer_value(json_object_get(*(json_t *const *)a, "shard"));
    json_int_t y = json_integer_value(json_object_get(*(json_t *const *)b, "shard"));
    return x < y ? -1 : x > y;
}

/* The shards that lie on no server that answers, as shard move takes them: "3, 8-15". */
static void say_unknown(const struct ctl_servers *s, const bool *unknown, uint32_t shards)
{
    struct text t = TEXT_INIT;
    for (uint32_t first = 0; first < shards; first++) {
        uint32_t last = first;
        while (unknown[first] && last + 1 < shards && unknown[last + 1]) {
            last++;
        }
        if (unknown[first]) {
            text_appendf(&t, last > first ? "%s%u-%u" : "%s%u", t.len > 0 ? ", " : "", first, last);
            first = last;
        }
    }
    if (t.len > 0) {
        ctl_say("the location of these shards is unknown while '%s'%s unreachable: %s", s->away[0],
                s->away_count > 1 ? " and others are" : " is", text_cstring(&t));
        ctl_hint("holdfastctl persist status");
    }
    text_close(&t);
}

/* Each shard lies on one server, and none is under way. */
static enum ctl_exit judge(struct ctl_servers *s, uint32_t shards)
{
    static bool unknown[SHARDS_MAX];
    uint32_t wrong = 0;
    for (uint32_t shard = 0; shard < shards; shard++) {
        struct shard_place p;
        enum ctl_exit rv = shard_find(s, shard, &p);
        if (rv != CTL_OK) {
            return rv;
        }
        unknown[shard] = s->away_count > 0 && p.homes == 0 && p.left < 0;
        if (p.homes != 1 && !unknown[shard] && wrong++ == 0) {
            ctl_say("shard %u is on %s", shard,
                    p.homes > 1 ? "more than one server"
                    : p.left >= 0
                        ? "no server: its move is not finished"
                        : "none of these servers: list all servers in --postgres-servers-file");
            if (p.left >= 0) {
                ctl_hint("holdfastctl shard move %u --to SERVER", shard);
            }
        }
    }
    say_unknown(s, unknown, shards);
    return wrong == 0 ? servers_outcome(s) : CTL_FAILURE;
}

/* The number of shards, which the first server's cluster row has. */
static uint32_t read_shards(const struct ctl_servers *s)
{
    char shards[12];
    postgres_value(s->connections[0], "SELECT shards FROM holdfast.cluster", NULL, shards,
                   sizeof shards);
    return (uint32_t)atoi(shards);
}

enum ctl_exit shards_list(struct ctl *ctl)
{
    struct ctl_servers s;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    rv = rv == CTL_OK ? servers_connect_some(ctl, &s) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *records = json_array();
    for (size_t i = 0; i < s.known.count && rv == CTL_OK; i++) {
        rv = list_server(&s, i, records);
    }
    if (rv == CTL_OK) {
        ctl_print(ctl, "shard, server, state, sequence=UP TO, bytes",
                  output_sorted(records, compare_records));
        rv = judge(&s, read_shards(&s));
    } else {
        json_decref(records);
    }
    servers_release(&s);
    return rv;
}

/* ---- move ---- */

static bool has_unfinished_move(const struct ctl_servers *s)
{
    for (size_t i = 0; i < s->known.count; i++) {
        if (postgres_value(s->connections[i], "SELECT FROM holdfast.moved_shards WHERE NOT done",
                           nullptr, nullptr, 0) > 0) {
            return true;
        }
    }
    return false;
}

/* All servers belong to one cluster, have one schema, and nobody else moves shards. A server that is new
 * gets the cluster's row. */
static enum ctl_exit lock_servers(struct ctl_servers *s, uint32_t *shards)
{
    char first[3][40] = {""};
    for (size_t i = 0; i < s->known.count; i++) {
        const char *name = s->known.items[i].name;
        PGresult *r = PQexec(s->connections[i], LOCK_SQL);
        bool there = PQresultStatus(r) == PGRES_TUPLES_OK && PQntuples(r) == 1;
        enum ctl_exit rv = CTL_OK;
        if (!there) {
            ctl_say("no node has written to the PostgreSQL server '%s' yet", name);
            ctl_hint("add the server to the nodes' postgres-servers-file");
            rv = CTL_REFUSED;
        } else if (PQgetvalue(r, 0, 0)[0] != 't') {
            ctl_say("another shard move is in progress");
            ctl_hint("the same command again when that has finished");
            rv = CTL_REFUSED;
        } else if (PQgetvalue(r, 0, 4)[0] != 't') {
            ctl_say("holdfastctl migrate up is running on the PostgreSQL server '%s': no shard was "
                    "moved",
                    name);
            ctl_hint("the same command again when that has finished");
            rv = CTL_REFUSED;
        }
        for (int k = 0; rv == CTL_OK && k < 3; k++) {
            static const char *const what[] = {"number of shards", "cluster", "schema"};
            const char *value = PQgetvalue(r, 0, 1 + k);
            if (i > 0 && strcmp(value, first[k]) != 0) {
                ctl_say("the PostgreSQL server '%s' has a different %s than '%s'", name, what[k],
                        s->known.items[0].name);
                ctl_hint("%s", k == 2 ? "holdfastctl migrate up" : "another server");
                rv = CTL_REFUSED;
            }
            str_copy(first[k], sizeof first[k], str_from(value));
        }
        PQclear(r);
        if (rv != CTL_OK) {
            return rv;
        }
    }
    *shards = (uint32_t)atoi(first[0]);
    return CTL_OK;
}

/* Whether a node writes to this server when it leads. */
static enum ctl_exit check_node(struct ctl *ctl, uint64_t id, const char *server)
{
    Holdfast__Response *response;
    const char *wrong;
    if (ctl_ask_quietly(ctl, ASK(PERSIST_STATUS, NULL, id), &response, &wrong) != CTL_OK) {
        ctl_say("node %" PRIu64
                " does not respond (%s): cannot check that it is configured with the server '%s'",
                id, wrong, server);
        return CTL_OK;
    }
    bool known = false;
    if (response->body_case == HOLDFAST__RESPONSE__BODY_PERSIST_STATUS) {
        const Holdfast__PersistStatusResult *r = response->persist_status;
        for (size_t i = 0; i < r->n_servers; i++) {
            known = known || strcmp(r->servers[i]->name, server) == 0;
        }
    }
    ctl_free(response);
    if (!known) {
        ctl_say("node %" PRIu64
                " is not configured with the server '%s': as leader, it would not write to it",
                id, server);
        ctl_hint("add the server to the postgres-servers-file of every node, and restart the nodes "
                 "one at a time");
    }
    return known ? CTL_OK : CTL_REFUSED;
}

static enum ctl_exit check_nodes(struct ctl *ctl, const char *server)
{
    struct ctl_member members[CTL_NODES_MAX];
    size_t count;
    enum ctl_exit rv = ctl_members(ctl, members, &count);
    for (size_t i = 0; i < count && rv == CTL_OK; i++) {
        rv = check_node(ctl, members[i].id, server);
    }
    return rv;
}

/* "7" or "32-63": false when it is neither, or beyond the last shard. */
static bool read_range(const char *text, uint32_t shards, uint32_t *first, uint32_t *last)
{
    char *end;
    unsigned long from = strtoul(text, &end, 10), to = from;
    bool good = text[0] >= '0' && text[0] <= '9';
    if (good && *end == '-' && end[1] >= '0' && end[1] <= '9') {
        to = strtoul(end + 1, &end, 10);
    }
    *first = (uint32_t)from;
    *last = (uint32_t)to;
    return good && *end == '\0' && from <= to && to < shards;
}

/* After Ctrl-C: where the shard is now, and how to go on. */
static void say_interrupted(struct ctl *ctl, struct ctl_servers *s, uint32_t shard, uint32_t last,
                            int target)
{
    const char *to = s->known.items[target].name, *command = ctl->arguments.command->path;
    struct shard_place p;
    char shards[32];
    snprintf(shards, sizeof shards, last > shard ? "%u-%u" : "%u", shard, last);
    if (shard_find(s, shard, &p) != CTL_OK) {
        ctl_say("interrupted: the location of shard %u is unknown", shard);
        ctl_hint("holdfastctl shard list");
    } else if (p.home >= 0) {
        ctl_say("interrupted: shard %u is on '%s', and its events are written normally", shard,
                s->known.items[p.home].name);
        ctl_hint("holdfastctl %s %s --to %s continues the move", command, shards, to);
    } else {
        const char *from = p.left >= 0 ? s->known.items[p.left].name : to;
        ctl_say("interrupted: shard %u has left '%s' and is not on '%s' yet: its events wait in "
                "memory until the move is finished",
                shard, from, to);
        ctl_hint("holdfastctl %s %s --to %s continues the move; holdfastctl %s %u --to %s moves "
                 "the shard back",
                 command, shards, to, command, shard, from);
    }
}

static enum ctl_exit move_range(struct ctl *ctl, struct ctl_servers *s, uint32_t first,
                                uint32_t last, int target, json_t *records)
{
    for (uint32_t shard = first; shard <= last; shard++) {
        struct shard_moved moved;
        uint64_t begin_ms = clock_monotonic_ms();
        enum ctl_exit rv =
            interrupt_came() ? CTL_FAILURE : shard_move(ctl, s, shard, target, &moved);
        if (interrupt_came() && rv != CTL_OK) {
            say_interrupted(ctl, s, shard, last, target);
        }
        if (rv != CTL_OK) {
            return rv;
        }
        json_array_append_new(records,
                              json_pack("{s:i, s:s, s:I, s:I, s:I}", "shard", (int)shard, "server",
                                        s->known.items[target].name, "rows", (json_int_t)moved.rows,
                                        "paused_ms", (json_int_t)moved.paused_ms, "duration_ms",
                                        (json_int_t)(clock_monotonic_ms() - begin_ms)));
    }
    return CTL_OK;
}

static enum ctl_exit move_all(struct ctl *ctl, struct ctl_servers *s, int target)
{
    const struct ctl_value *given = ctl_value(ctl, "SHARD");
    uint32_t shards = 0, first, last;
    enum ctl_exit rv = lock_servers(s, &shards);
    for (size_t i = 0; i < given->items_count && rv == CTL_OK; i++) {
        if (!read_range(given->items[i], shards, &first, &last)) {
            ctl_say("'%s' is not a valid shard: give a number from 0 to %u, or a range such as 2-5",
                    given->items[i], shards - 1);
            rv = CTL_USAGE;
        }
    }
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *records = json_array();
    interrupt_catch(s->connections, s->known.count);
    for (size_t i = 0; i < given->items_count && rv == CTL_OK; i++) {
        (void)read_range(given->items[i], shards, &first, &last);
        rv = move_range(ctl, s, first, last, target, records);
        /* A move that fails can have moved some shards of the range. */
        (void)ctl_note(ctl, rv == CTL_OK ? CTL_OK : CTL_UNKNOWN, AUDIT_SHARD_MOVE, given->items[i],
                       "to %s", s->known.items[target].name);
    }
    ctl_print(ctl, "shard, server, rows, paused_ms:time=EVENTS WAITED, duration_ms:time=DURATION",
              records);
    return rv;
}

enum ctl_exit shards_move(struct ctl *ctl)
{
    struct ctl_servers s;
    const char *to = ctl_text(ctl, "to");
    enum ctl_exit rv = servers_given(ctl, true, &s);
    if (rv != CTL_OK) {
        return rv;
    }
    const struct postgres_server *target = servers_find(&s.known, to);
    if (target == NULL) {
        ctl_say("there is no PostgreSQL server '%s' in --postgres-servers-file", to);
        ctl_hint("holdfastctl shard list");
        rv = CTL_USAGE;
    }
    rv = rv == CTL_OK ? check_nodes(ctl, to) : rv;
    rv = rv == CTL_OK ? servers_connect_any_schema(ctl, CONNECT_SESSION, SERVERS_HOLD_ANY, &s) : rv;
    /* `migrate up` refuses a database until its interrupted move is finished. */
    if (rv == CTL_OK && !has_unfinished_move(&s)) {
        rv = servers_check_schema(&s);
    }
    rv = rv == CTL_OK ? move_all(ctl, &s, (int)(target - s.known.items)) : rv;
    servers_release(&s);
    return rv;
}
