/* persist adopt: a restored cluster takes over the old one's database
 * (docs/internals/design/backups.md).
 *
 * The work is holdfast.adopt's (storage/postgres/schema/functions/adopt.sql), in one transaction on each PostgreSQL
 * server: either the databases are the restored cluster's and exactly at the snapshot, or nothing happened. Here the
 * snapshot is proved and asked where that is. The command refuses while the old cluster is connected, because that
 * cluster would keep selling and could not get the database back. A database is refused that lacks orders which the
 * snapshot has in memory: holdfastctl order prune has deleted them since.
 *
 * It must be the snapshot that the new cluster was restored from. A newer one, and the cluster's next events
 * would count as written; an older one, and the database would lack events that the cluster has let go of. So
 * the new cluster's leader is asked where its log begins and which events it knows to be in PostgreSQL. Without its answer,
 * only a dry run continues.
 *
 * What was set aside is then settled: tools/ctl/restore/. */
#include "tools/ctl/postgres/adopt.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/check.h"
#include "base/clock.h"
#include "server/start/restore.h"
#include "storage/checkpoint/snapshot.h"
#include "tools/ctl/core/ctl.h"
#include "tools/ctl/core/note.h"
#include "tools/ctl/postgres/history_split.h"
#include "tools/ctl/postgres/servers.h"
#include "tools/ctl/restore/resume.h"

/* ---- does the old cluster still run ---- */

constexpr uint64_t POLL_MS = 100;
constexpr uint64_t DRY_WAIT_MS = 500;

/* Returns 1 and the host of a persister whose session outlasts the wait, 0 if there is none, or -1. The restored cluster
 * connects too, but is refused and leaves at once. */
static int find_writer(PGconn *c, uint64_t wait_ms, char *host, size_t size)
{
    char sessions[1024];
    uint64_t deadline_ms = clock_monotonic_ms() + wait_ms;
    int found = postgres_value(c, "SELECT ARRAY(SELECT pid" POSTGRES_FROM_WRITERS " LIMIT 64)",
                               nullptr, sessions, sizeof sessions);
    while (found > 0) {
        found =
            postgres_value(c,
                           "SELECT coalesce(host(client_addr), 'this host')" POSTGRES_FROM_WRITERS
                           " AND pid = ANY ($1::integer[]) LIMIT 1",
                           sessions, host, size);
        if (found <= 0 || clock_monotonic_ms() >= deadline_ms) {
            break;
        }
        clock_sleep_ms(POLL_MS);
    }
    return found;
}

/* A dry run changes nothing, so it may try a backup while the shop sells. */
static enum ctl_exit check_old_cluster(struct ctl *ctl, const struct ctl_servers *s,
                                       const char *from, bool dry)
{
    char owner[CTL_CLUSTER_SIZE], host[64];
    for (size_t i = 0; i < s->known.count; i++) {
        PGconn *c = s->connections[i];
        servers_read_cluster(c, owner);
        if (strcmp(owner, from) != 0) {
            continue; /* holdfast.adopt refuses it */
        }
        int found = find_writer(c, dry ? DRY_WAIT_MS : ctl->timeout_ms, host, sizeof host);
        if (found < 0) {
            ctl_say("cannot tell whether cluster %s still runs: %s", from, postgres_error(c));
            return CTL_FAILURE;
        }
        if (found > 0) {
            ctl_say(
                "cluster %s is still running: its node on %s is connected to the database, so %s",
                from, host, dry ? "only a dry run is possible" : "nothing was changed");
            ctl_hint("stop that node permanently. If its host has only just failed, try again in "
                     "a minute");
            return dry ? CTL_OK : CTL_REFUSED;
        }
    }
    return CTL_OK;
}

/* ---- is it the snapshot that the cluster was restored from ---- */

enum origin {
    ORIGIN_UNKNOWN, /* the new cluster does not answer */
    ORIGIN_THIS,
    ORIGIN_NEWER, /* than the file */
    ORIGIN_OLDER,
    ORIGIN_OTHER_ID, /* a restored cluster answers, but it does not have --cluster-id */
};

/* By what PostgreSQL was known to have: that does not change before the cluster has a database. */
static enum origin compare_events(const Holdfast__PersistStatusResult *s,
                                  const struct snapshot_contents *contents)
{
    enum origin origin = s->events_next > contents->last_event ? ORIGIN_THIS : ORIGIN_OLDER;
    for (size_t i = 0; i < s->n_shards && origin == ORIGIN_THIS && !s->connected; i++) {
        uint64_t acked = s->shards[i]->shard < contents->shards
                             ? contents->acked[s->shards[i]->shard]
                             : s->shards[i]->sequence;
        origin = s->shards[i]->sequence > acked   ? ORIGIN_NEWER
                 : s->shards[i]->sequence < acked ? ORIGIN_OLDER
                                                  : ORIGIN_THIS;
    }
    return origin;
}

/* Where the log of the new cluster's leader begins. It may have dropped its beginning since, so a later one
 * says nothing. 0: no leader of that cluster answers. `held` gets the id of another cluster that answers
 * instead and is on hold. *hold_ms: the time of the new cluster's backup, or 0 after the hold. */
static uint64_t read_first_index(struct ctl *ctl, char held[static CTL_CLUSTER_SIZE],
                                 int64_t *hold_ms)
{
    Holdfast__Response *response;
    const char *wrong;
    char id[CTL_CLUSTER_SIZE] = "";
    uint64_t first = 0;
    if (ctl_text(ctl, "cluster-key-file") == NULL ||
        ctl_read_status_quietly(ctl, CLIENT_TARGET_LEADER, ctl->timeout_ms, &response, &wrong) !=
            CTL_OK) {
        return 0;
    }
    const Holdfast__NodeStatusResult *s = response->node_status;
    if (s->cluster_id.len == LINK_CLUSTER_ID_SIZE) {
        cluster_id_format(s->cluster_id.data, id);
    }
    if (strcasecmp(id, ctl_text(ctl, "cluster-id")) == 0) {
        first = s->first_index;
        *hold_ms = s->on_hold_since_ms;
    } else if (s->on_hold_since_ms != 0) {
        memcpy(held, id, sizeof id);
    }
    ctl_free(response);
    return first;
}

static enum origin find_origin(struct ctl *ctl, const struct snapshot_header *h,
                               const struct snapshot_contents *contents,
                               char held[static CTL_CLUSTER_SIZE])
{
    Holdfast__Response *response;
    const char *wrong;
    int64_t hold_ms = 0;
    uint64_t first = read_first_index(ctl, held, &hold_ms);
    if (held[0] != '\0') {
        return ORIGIN_OTHER_ID;
    }
    if (first == 0) {
        return ORIGIN_UNKNOWN;
    }
    if (first < restore_first_index(h) || (hold_ms != 0 && hold_ms < h->time_ms)) {
        return ORIGIN_OLDER;
    }
    enum origin origin = ORIGIN_UNKNOWN;
    if (ctl_ask_quietly(ctl, ASK(PERSIST_STATUS, NULL, CLIENT_TARGET_LEADER), &response, &wrong) ==
            CTL_OK &&
        response->body_case == HOLDFAST__RESPONSE__BODY_PERSIST_STATUS) {
        origin = compare_events(response->persist_status, contents);
    }
    ctl_free(response);
    return origin;
}

/* Refuses the snapshot unless the new cluster confirms that it was restored from it. */
static enum ctl_exit check_origin(struct ctl *ctl, const struct snapshot_header *h,
                                  const struct snapshot_contents *contents, bool dry)
{
    const char *to = ctl_text(ctl, "cluster-id");
    char from[CTL_CLUSTER_SIZE], held[CTL_CLUSTER_SIZE] = "";
    cluster_id_format(h->cluster_id, from);
    if (strcasecmp(from, to) == 0) {
        return CTL_OK; /* no restored cluster: the database says so */
    }
    enum origin origin = find_origin(ctl, h, contents, held);
    if (origin == ORIGIN_OTHER_ID) {
        ctl_say("the restored cluster at the endpoints has the id %s, not %s: nothing was changed",
                held, to);
        ctl_hint("--cluster-id %s, or the --endpoints of cluster %s", held, to);
        return CTL_REFUSED;
    }
    if (origin == ORIGIN_OLDER || origin == ORIGIN_NEWER) {
        ctl_say("cluster %s was restored from %s backup than this one (index %" PRIu64
                "): nothing was changed",
                to, origin == ORIGIN_OLDER ? "an older" : "a newer", h->index);
        ctl_hint("use the file that you passed to snapshot restore: its INDEX in holdfastctl "
                 "snapshot inspect equals the FROM INDEX that snapshot restore printed");
        return CTL_REFUSED;
    }
    if (origin == ORIGIN_UNKNOWN) {
        ctl_say("no leader of cluster %s responds, so it is unknown whether the cluster was "
                "restored from this file, and %s",
                to, dry ? "only a dry run is possible" : "nothing was changed");
        ctl_hint("start the restored nodes, and pass their --endpoints and an admin credential");
        return dry ? CTL_OK : CTL_REFUSED;
    }
    return CTL_OK;
}

/* Refuses a second adoption by the same cluster. The old cluster's own id is left to holdfast.adopt. */
static enum ctl_exit check_not_adopted(struct ctl *ctl, const struct ctl_servers *s,
                                       const char *from)
{
    const char *to = ctl_text(ctl, "cluster-id");
    char owner[CTL_CLUSTER_SIZE];
    for (size_t i = 0; i < s->known.count; i++) {
        servers_read_cluster(s->connections[i], owner);
        if (strcasecmp(owner, to) != 0 || strcasecmp(owner, from) == 0) {
            return CTL_OK;
        }
    }
    ctl_say("the database already belongs to cluster %s: nothing was changed", to);
    ctl_hint("holdfastctl cluster resume --dry-run, which lists the losses");
    return CTL_REFUSED;
}

static enum ctl_exit confirm(struct ctl *ctl, const char *from)
{
    return ctl_confirm(ctl, ctl_text(ctl, "cluster-id"),
                       "the database will be rolled back to the snapshot, and cluster %s will "
                       "never be able to write to it again",
                       from);
}

/* The orders that the snapshot has in memory, if they were placed up to a log index: two arrays, their ids and the log
 * indexes at which they were placed. */
static void put_old_orders(const struct engine *e, uint64_t last_index, struct text *ids,
                           struct text *indexes)
{
    static struct order_view views[64];
    const struct str any = {"", 0};
    uint64_t cursor = 0;
    text_append(ids, "{", 1);
    text_append(indexes, "{", 1);
    do {
        size_t count = engine_list_orders(e, any, any, &cursor, views, ARRAY_COUNT(views));
        for (size_t i = 0; i < count; i++) {
            if (views[i].created_index <= last_index) {
                const char *comma = ids->len > 1 ? "," : "";
                text_appendf(ids, "%s%" PRIu64, comma, views[i].id);
                text_appendf(indexes, "%s%" PRIu64, comma, views[i].created_index);
            }
        }
    } while (cursor != 0);
    text_append(ids, "}", 1);
    text_append(indexes, "}", 1);
}

/* The number that a statement gives, of all servers the sum. */
static enum ctl_exit read_number(struct ctl *ctl, struct ctl_servers *s, const char *sql,
                                 const char *const values[2], json_int_t *number)
{
    const struct postgres_statement statement = {.sql = sql,
                                                 .values = values,
                                                 .count = values == NULL      ? 0
                                                          : values[1] == NULL ? 1
                                                                              : 2};
    json_t *records;
    enum ctl_exit rv = servers_change(ctl, s, &statement, ctl->timeout_ms, true, &records);
    if (rv == CTL_OK) {
        json_t *sum = servers_sum(records);
        *number = json_integer_value(json_object_get(sum, "n"));
        json_decref(sum);
        json_decref(records);
    }
    return rv;
}

/* Refuses a database from which orders were pruned that are in memory after a restore: their next change
 * would have no row. */
static enum ctl_exit check_pruned_orders(struct ctl *ctl, struct ctl_servers *s,
                                         const struct engine *e)
{
    json_int_t last_index = 0, missing = 0;
    /* The sum is no less than what each server has, which the statement below looks at. */
    enum ctl_exit rv =
        read_number(ctl, s, "SELECT coalesce(max(last_index), 0) AS n FROM holdfast.pruned_orders",
                    NULL, &last_index);
    if (rv != CTL_OK || last_index == 0) {
        return rv;
    }
    struct text ids = TEXT_INIT, indexes = TEXT_INIT;
    put_old_orders(e, (uint64_t)last_index, &ids, &indexes);
    rv = read_number(ctl, s,
                     "SELECT count(*) AS n FROM unnest($1::bigint[], $2::bigint[]) x (id, placed)"
                     " JOIN holdfast.watermark w ON w.shard = x.id & 1023"
                     " WHERE x.placed <= (SELECT max(last_index) FROM holdfast.pruned_orders)"
                     " AND NOT EXISTS (SELECT FROM holdfast.orders o"
                     "  WHERE o.id = x.id AND o.shard = x.id & 1023)",
                     (const char *const[]){text_cstring(&ids), text_cstring(&indexes)}, &missing);
    text_close(&ids);
    text_close(&indexes);
    if (rv == CTL_OK && missing > 0) {
        ctl_say("%lld orders in the backup have since been pruned from the database; nothing was "
                "changed",
                (long long)missing);
        ctl_hint("a newer backup, or another --postgres-url: docs/reference/manual-restore.md");
        rv = CTL_REFUSED;
    }
    return rv;
}

/* Refuses a snapshot of another history. One that was on hold since a rollback differs only by its log index, which is
 * lowered, because the adoption sets rows aside by that. */
static enum ctl_exit fit_history(struct ctl *ctl, const struct ctl_servers *s,
                                 struct snapshot_header *h, const struct engine *e)
{
    struct history_split split;
    enum ctl_exit rv = history_split_find(ctl, s, h, e, &split);
    h->index = split.common.index < h->index ? split.common.index : h->index;
    return rv == CTL_OK ? history_split_check(&split) : rv;
}

/* Whether a database lacks an event that the snapshot has. Then it knows nothing of the time after the snapshot. A watermark
 * is compared with its own shard's last event, because an idle shard's watermark lags. */
static enum ctl_exit check_behind(struct ctl *ctl, struct ctl_servers *s, const struct engine *e,
                                  bool *is_behind)
{
    static struct event_view views[64];
    uint64_t last[SHARDS_MAX] = {0};
    struct text sequences = TEXT_INIT;
    json_int_t shards = 0;
    for (uint64_t next = engine_events_first(e); next < engine_events_next(e);) {
        size_t count = engine_read_events(e, next, views, ARRAY_COUNT(views));
        for (size_t i = 0; i < count; i++) {
            last[views[i].shard] = views[i].sequence;
        }
        next += count;
    }
    for (size_t i = 0; i < SHARDS_MAX; i++) {
        text_appendf(&sequences, "%s%" PRIu64, i == 0 ? "{" : ",", last[i]);
    }
    text_append(&sequences, "}", 1);
    enum ctl_exit rv = read_number(
        ctl, s,
        "SELECT count(*) AS n FROM holdfast.watermark WHERE sequence < ($1::bigint[])[shard + 1]",
        (const char *const[]){text_cstring(&sequences), NULL}, &shards);
    text_close(&sequences);
    *is_behind = shards > 0;
    return rv;
}

#define COLUMNS                                                                                    \
    "cluster_id=CLUSTER, from_cluster_id=FROM CLUSTER, index, last_event, orders=ORDERS SET "      \
    "ASIDE, "                                                                                      \
    "changed_orders=ORDERS PUT BACK, payments, eligibilities, events, adopted"

/* Takes the record of the adoption. */
static void settle_and_print(struct ctl *ctl, struct ctl_servers *s,
                             const struct snapshot_header *h, json_t *record, bool was_behind)
{
    struct losses l;
    losses_init(&l, ctl,
                (struct backup_point){
                    .time_ms = h->time_ms, .index = h->index, .new_index = restore_first_index(h)},
                false);
    enum resume_outcome outcome =
        resume_after_adoption(&l, s, losses_text(record, "from_cluster_id"), was_behind);
    json_object_set_new(record, "selling", json_boolean(outcome == RESUME_SELLING));
    json_object_set(record, "losses", l.rows);
    ctl_print(ctl, COLUMNS ", selling", record);
    if (ctl->output.format == OUTPUT_TABLE && json_array_size(l.rows) > 0) {
        fputc('\n', ctl->output.file);
        losses_print(&l);
    }
    resume_explain(&l, outcome);
    losses_close(&l);
}

/* Adds the database's present cluster to a list in a comment. Its nodes then go on
 * hold if they ever start again. They read the list only once the database is another cluster's, so it can be written first. */
static void mark_replaced(const struct ctl_servers *s)
{
    static const char sql[] =
        "DO $$ BEGIN EXECUTE format('COMMENT ON TABLE holdfast.watermark IS %L', concat_ws(' ',"
        " coalesce(obj_description('holdfast.watermark'::regclass, 'pg_class'), 'replaced:'),"
        " (SELECT cluster_id FROM holdfast.cluster))); END $$";
    for (size_t i = 0; i < s->known.count; i++) {
        if (!postgres_execute(s->connections[i], sql)) {
            ctl_say("warning: cannot mark the old cluster as replaced, so its nodes would sell if "
                    "they started again: %s",
                    postgres_error(s->connections[i]));
        }
    }
}

/* *records: how many rows each server has set aside. */
static enum ctl_exit roll_back(struct ctl *ctl, struct ctl_servers *s,
                               const struct snapshot_header *h,
                               const struct snapshot_contents *contents, const char *to, bool dry,
                               json_t **records)
{
    char from[CTL_CLUSTER_SIZE], sequence[24], index[24];
    struct text acked = TEXT_INIT;
    cluster_id_format(h->cluster_id, from);
    snprintf(sequence, sizeof sequence, "%" PRIu64, contents->last_event);
    snprintf(index, sizeof index, "%" PRIu64, h->index);
    for (uint32_t i = 0; i < contents->shards; i++) {
        text_appendf(&acked, "%s%" PRIu64, i == 0 ? "{" : ",", contents->acked[i]);
    }
    text_append(&acked, "}", 1);
    const struct postgres_statement statement = {
        .sql = "SELECT * FROM holdfast.adopt($1::uuid, $2::uuid, $3, $4, $5::bigint[])",
        VALUES(from, to, sequence, index, text_cstring(&acked)),
        .hint = "holdfastctl snapshot inspect, and another --postgres-url: "
                "docs/reference/manual-restore.md"};
    if (!dry) {
        mark_replaced(s);
    }
    enum ctl_exit rv = servers_change(ctl, s, &statement, 0, dry, records);
    text_close(&acked);
    return rv;
}

enum ctl_exit adopt_before_start(struct ctl *ctl, struct ctl_servers *s, const char *snapshot,
                                 const char *cluster_id, bool dry)
{
    static struct snapshot_contents contents;
    struct snapshot_header header;
    struct engine *engine;
    char error[SNAPSHOT_ERROR_SIZE];
    json_t *records = NULL;
    if (snapshot_load(snapshot, &header, &contents, &engine, error) < 0) {
        ctl_say("%s", error);
        return CTL_FAILURE;
    }
    enum ctl_exit rv = check_pruned_orders(ctl, s, engine);
    rv = rv == CTL_OK ? fit_history(ctl, s, &header, engine) : rv;
    if (rv == CTL_OK && !dry) {
        losses_mark_backup(s, cluster_id, contents.format, header.time_ms);
    }
    engine_destroy(engine);
    rv = rv == CTL_OK ? roll_back(ctl, s, &header, &contents, cluster_id, dry, &records) : rv;
    json_decref(records);
    return rv;
}

static enum ctl_exit adopt(struct ctl *ctl, struct ctl_servers *s, const struct snapshot_header *h,
                           const struct snapshot_contents *contents, bool is_behind, bool dry)
{
    char from[CTL_CLUSTER_SIZE];
    const char *to = ctl_text(ctl, "cluster-id");
    json_t *records;
    cluster_id_format(h->cluster_id, from);
    enum ctl_exit rv = roll_back(ctl, s, h, contents, to, dry, &records);
    if (rv != CTL_OK) {
        return rv;
    }
    json_t *record =
        json_pack("{s:s, s:s, s:I, s:I}", "cluster_id", to, "from_cluster_id", from, "index",
                  (json_int_t)h->index, "last_event", (json_int_t)contents->last_event);
    json_t *rows = servers_sum(records); /* how many of each kind */
    json_object_update(record, rows);
    json_decref(rows);
    json_decref(records);
    json_object_set_new(record, "adopted", json_boolean(!dry));
    if (dry) {
        ctl_print(ctl, COLUMNS, record);
        return CTL_OK;
    }
    (void)ctl_note(ctl, rv, AUDIT_PERSIST_ADOPT, to, "from index %" PRIu64 " of cluster %s",
                   h->index, from);
    settle_and_print(ctl, s, h, record, is_behind);
    return CTL_OK;
}

enum ctl_exit persist_adopt(struct ctl *ctl)
{
    static struct snapshot_contents contents;
    const char *path = ctl_text(ctl, "FILE");
    bool dry = ctl_given(ctl, "dry-run");
    struct snapshot_header header;
    char error[SNAPSHOT_ERROR_SIZE], from[CTL_CLUSTER_SIZE];
    struct snapshot_reader *reader;
    struct ctl_servers s;
    enum ctl_exit rv = servers_given(ctl, true, &s);
    if (rv != CTL_OK) {
        return rv;
    }
    if (snapshot_reader_open(path, &reader, &header, error) < 0) {
        ctl_say("%s", error);
        servers_release(&s);
        return CTL_FAILURE;
    }
    snapshot_reader_close(reader);
    cluster_id_format(header.cluster_id, from);
    rv = servers_connect(ctl, CONNECT_WRITE, SERVERS_HOLD_ROWS, &s);
    if (rv != CTL_OK) {
        return rv;
    }
    rv = check_not_adopted(ctl, &s, from);
    struct engine *engine = NULL;
    if (rv == CTL_OK && snapshot_load(path, &header, &contents, &engine, error) < 0) {
        ctl_say("%s", error);
        rv = CTL_FAILURE;
    }
    rv = rv == CTL_OK ? fit_history(ctl, &s, &header, engine) : rv;
    rv = rv == CTL_OK ? check_origin(ctl, &header, &contents, dry) : rv;
    rv = rv == CTL_OK ? check_old_cluster(ctl, &s, from, dry) : rv;
    rv = rv == CTL_OK && !dry ? confirm(ctl, from) : rv;
    /* The question may have been open for hours. */
    rv = rv == CTL_OK && !dry ? check_old_cluster(ctl, &s, from, dry) : rv;
    rv = rv == CTL_OK ? check_pruned_orders(ctl, &s, engine) : rv;
    bool is_behind = false;
    rv = rv == CTL_OK && !dry ? check_behind(ctl, &s, engine, &is_behind) : rv;
    if (rv == CTL_OK && !dry) {
        losses_mark_backup(&s, ctl_text(ctl, "cluster-id"), contents.format, header.time_ms);
    }
    if (engine != NULL) {
        engine_destroy(engine);
    }
    rv = rv == CTL_OK ? adopt(ctl, &s, &header, &contents, is_behind, dry) : rv;
    servers_release(&s);
    return rv;
}
