#include "server/start/replay_database.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "proto/command/command.h"
#include "storage/postgres/writer/audit_writer.h"
#include "storage/postgres/writer/draw_writer.h"
#include "storage/postgres/writer/persister.h"
#include "storage/postgres/writer/stray_writer.h"

#define OFFER_EVENTS_MAX   256
#define AUDIT_BACKLOG_MAX  32 /* entries that may wait in the engine, which keeps only the newest */
#define AUDIT_TIMEOUT_MS   30000
#define CONNECT_BACKOFF_MS 1000

struct feed {                    /* of one server */
    struct persister *persister; /* NULL: the server has no shard */
    uint64_t next;               /* the sequence to offer next */
    uint64_t offered, acked;     /* the last sequence of each */
    bool is_wanted;
    unsigned streams; /* connections that were opened */
};

struct roll {
    const struct replay_database *database;
    struct replay *replay;
    uv_loop_t loop;
    struct feed feeds[SERVERS_MAX];
    struct audit_writer *audit; /* NULL: the database has no audit log */
    uint64_t audit_id;          /* of the newest entry in the database */
    struct draw_writer *draws;
    uint64_t draws_stored; /* commands of that kind that were replayed */
    struct event_view events[OFFER_EVENTS_MAX];
    struct audit_view entries[AUDIT_WRITER_ENTRIES_MAX];
    char *error;
};

/* ---- the snapshot to start from ---- */

static bool can_supply_events(const struct engine *e, const struct replay_database *database)
{
    for (uint32_t shard = 0; shard < database->shards; shard++) {
        if (engine_events_acked(e, shard) > database->watermarks[shard]) {
            return false;
        }
    }
    return true;
}

static bool can_supply_audit_entries(const struct engine *e, const struct replay_database *database)
{
    struct audit_view first;
    return engine_read_audit_log_after(e, database->audit_id, &first, 1) == 0 ||
           first.number <= database->audit_number + 1;
}

static int open_start(const struct backup_folder *folder, uint64_t index, struct roll *roll,
                      struct text *warnings)
{
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    const struct backup_file *fallback = NULL;
    for (size_t i = snapshots->count; i-- > 0;) {
        struct replay *r;
        if (snapshots->items[i].index > index ||
            replay_open(folder, &snapshots->items[i], NULL, &r, roll->error) < 0) {
            continue;
        }
        if (can_supply_events(replay_engine(r), roll->database)) {
            if (can_supply_audit_entries(replay_engine(r), roll->database)) {
                roll->replay = r;
                return 0;
            }
            fallback = &snapshots->items[i];
        }
        replay_close(r);
    }
    if (fallback == NULL) {
        return backup_fail(roll->error,
                           "the database is older than every intact snapshot in %s, so the log "
                           "cannot bring it up to date; restore a newer backup of the database",
                           folder->path);
    }
    text_appendf(warnings,
                 "some audit entries after number %" PRIu64
                 " are in neither the database nor the backup\n",
                 roll->database->audit_number);
    return replay_open(folder, fallback, NULL, &roll->replay, roll->error);
}

/* ---- events ---- */

static void want_cb(void *ctx, uint64_t sequence)
{
    struct feed *feed = ctx;
    feed->next = sequence > feed->next ? sequence : feed->next;
    feed->is_wanted = true;
}

static void acked_cb(void *ctx, const struct command_ack *acks, size_t count)
{
    struct feed *feed = ctx;
    feed->acked = acks[count - 1].sequence; /* all shards of a server advance together */
}

static void opened_cb(void *ctx, const uint64_t *watermarks)
{
    struct feed *feed = ctx;
    (void)watermarks;
    feed->streams++;
}

static int start_feed(struct roll *roll, size_t server)
{
    static const struct persister_callbacks callbacks = {want_cb, acked_cb, opened_cb};
    const struct replay_database *database = roll->database;
    const struct engine *e = replay_engine(roll->replay);
    struct feed *feed = &roll->feeds[server];
    enum persister_place place = server == 0 ? PERSISTER_FIRST : PERSISTER_FURTHER;
    struct persister_config config = {.loop = &roll->loop,
                                      .url = database->servers->items[server].url,
                                      .name = database->servers->items[server].name,
                                      .place =
                                          database->servers->count == 1 ? PERSISTER_ONLY : place,
                                      .shards = database->shards,
                                      .connect_backoff_min_ms = CONNECT_BACKOFF_MS,
                                      .connect_backoff_max_ms = CONNECT_BACKOFF_MS};
    uint64_t floors[SHARDS_MAX];
    if (memchr(database->server_of, (int)server, database->shards) == NULL) {
        return 0;
    }
    memcpy(config.cluster_id, engine_cluster_id(e), sizeof config.cluster_id);
    if (persister_create(&config, &callbacks, feed, &feed->persister) < 0) {
        return backup_fail(roll->error, "the thread that writes to PostgreSQL cannot be started");
    }
    for (uint32_t shard = 0; shard < database->shards; shard++) {
        floors[shard] = database->watermarks[shard] + 1;
    }
    feed->next = engine_events_first(e); /* the database has the earlier ones */
    persister_lead(feed->persister, database->term > 0 ? database->term : 1, floors);
    return 0;
}

/* Waits a moment for the persisters. One that reconnects would want events that the engine may have
 * dropped, so every error is final. */
static int wait_for_persisters(struct roll *roll)
{
    uv_sleep(1);
    uv_run(&roll->loop, UV_RUN_NOWAIT);
    for (size_t i = 0; i < roll->database->servers->count; i++) {
        struct persister_status status;
        if (roll->feeds[i].persister == NULL) {
            continue;
        }
        persister_get_status(roll->feeds[i].persister, &status);
        if (status.errors_total > 0 || status.fenced || roll->feeds[i].streams > 1) {
            return backup_fail(roll->error, "PostgreSQL (%s): %s", status.name,
                               status.error[0] != '\0' ? status.error : "writing was interrupted");
        }
    }
    return 0;
}

static int offer_events(struct roll *roll, struct feed *feed)
{
    const struct engine *e = replay_engine(roll->replay);
    while (feed->persister != NULL && (!feed->is_wanted || feed->next < engine_events_next(e))) {
        if (!feed->is_wanted) {
            if (wait_for_persisters(roll) < 0) {
                return -1;
            }
            continue;
        }
        if (feed->next < engine_events_first(e)) {
            return backup_fail(roll->error,
                               "the cluster kept no events for PostgreSQL at log index %" PRIu64,
                               replay_index(roll->replay));
        }
        size_t count = engine_read_events(e, feed->next, roll->events, OFFER_EVENTS_MAX);
        size_t taken = persister_offer(feed->persister, roll->events, count);
        feed->next += taken;
        feed->offered = taken > 0 ? feed->next - 1 : feed->offered;
        feed->is_wanted = taken == count;
    }
    return 0;
}

/* ---- audit entries ---- */

/* Copies entries until fewer than `backlog` are waiting. */
static int copy_audit_entries(struct roll *roll, size_t backlog)
{
    const struct engine *e = replay_engine(roll->replay);
    uint64_t deadline_ms = 0;
    while (engine_read_audit_log_after(e, roll->audit_id, roll->entries, backlog) == backlog) {
        uint64_t now_ms = clock_monotonic_ms();
        uint64_t newest;
        deadline_ms = deadline_ms == 0 ? now_ms + AUDIT_TIMEOUT_MS : deadline_ms;
        if (now_ms > deadline_ms) {
            return backup_fail(roll->error, "PostgreSQL does not accept the audit entries");
        }
        if (!audit_writer_tick(roll->audit, now_ms, &newest)) {
            if (wait_for_persisters(roll) < 0) {
                return -1;
            }
        } else if (newest != roll->audit_id) {
            roll->audit_id = newest;
            deadline_ms = 0;
        } else {
            size_t count =
                engine_read_audit_log_after(e, newest, roll->entries, ARRAY_COUNT(roll->entries));
            audit_writer_put(roll->audit, roll->entries, count, now_ms);
        }
    }
    return 0;
}

/* ---- the lists of draws ---- */

/* After COMMAND_DRAW_STORED, a list leaves memory with the next log entry. The restored cluster itself copies the lists that it
 * still has. */
static int copy_draw_lists(struct roll *roll)
{
    const struct engine *e = replay_engine(roll->replay);
    struct engine_stats stats;
    engine_get_stats(e, &stats);
    if (stats.commands[COMMAND_DRAW_STORED] == roll->draws_stored) {
        return 0;
    }
    roll->draws_stored = stats.commands[COMMAND_DRAW_STORED];
    enum draw_round round;
    while ((round = draw_writer_tick(roll->draws, e, clock_monotonic_ms())) == DRAW_ROUND_RUNNING) {
        if (wait_for_persisters(roll) < 0) {
            return -1;
        }
    }
    if (round == DRAW_ROUND_FAILED) {
        return backup_fail(roll->error, "PostgreSQL does not accept the entry list of a draw: %s",
                           draw_writer_error(roll->draws));
    }
    return 0;
}

/* ---- the whole run ---- */

static int write_all(struct roll *roll, uint64_t index)
{
    size_t servers = roll->database->servers->count;
    enum replay_status status = REPLAY_APPLIED;
    while (status == REPLAY_APPLIED) {
        for (size_t i = 0; i < servers; i++) {
            if (offer_events(roll, &roll->feeds[i]) < 0) {
                return -1;
            }
        }
        if (copy_audit_entries(roll, AUDIT_BACKLOG_MAX) < 0 || copy_draw_lists(roll) < 0) {
            return -1;
        }
        status = replay_step(roll->replay, (struct replay_target){index, INT64_MAX}, roll->error);
    }
    if (status == REPLAY_END) {
        backup_fail(roll->error,
                    "the log has a gap: the entries %" PRIu64 " to %" PRIu64 " are missing",
                    replay_index(roll->replay) + 1, index);
    }
    for (size_t i = 0; i < servers && status == REPLAY_REACHED; i++) {
        while (roll->feeds[i].acked < roll->feeds[i].offered) {
            if (wait_for_persisters(roll) < 0) {
                return -1;
            }
        }
    }
    return status == REPLAY_REACHED ? copy_audit_entries(roll, 1) : -1;
}

int replay_database_run(const struct backup_folder *folder, uint64_t index,
                        const struct replay_database *database, struct text *warnings,
                        char error[static BACKUP_ERROR_SIZE])
{
    struct roll *roll = check_calloc(1, sizeof *roll);
    roll->database = database;
    roll->error = error;
    roll->audit_id = database->audit_id;
    roll->audit = audit_writer_create(database->servers->items[0].url, folder->cluster_id);
    roll->draws =
        draw_writer_create(database->servers->items[0].url, folder->cluster_id, NULL, NULL);
    CHECK(uv_loop_init(&roll->loop) == 0);
    int result = open_start(folder, index, roll, warnings);
    for (size_t i = 0; i < database->servers->count && result == 0; i++) {
        result = start_feed(roll, i);
    }
    result = result < 0 ? result : write_all(roll, index);
    for (size_t i = 0; i < database->servers->count; i++) {
        if (roll->feeds[i].persister != NULL) {
            persister_destroy(roll->feeds[i].persister, NULL, NULL);
        }
    }
    uv_run(&roll->loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&roll->loop) == 0);
    audit_writer_destroy(roll->audit);
    draw_writer_destroy(roll->draws);
    replay_close(roll->replay);
    free(roll);
    return result;
}

int replay_database_record_strays(const char *snapshot, const struct postgres_servers *servers,
                                  char error[static BACKUP_ERROR_SIZE])
{
    struct snapshot_header header;
    struct engine *e;
    if (snapshot_load(snapshot, &header, NULL, &e, error) < 0) {
        return -1;
    }
    int result = 0;
    for (size_t i = 0; i < servers->count && result == 0; i++) {
        struct stray_writer *writer = stray_writer_create(servers->items[i].url);
        enum stray_progress progress;
        while ((progress = stray_writer_tick(writer, e, clock_monotonic_ms())) == STRAYS_RUNNING) {
            uv_sleep(1);
        }
        if (progress == STRAYS_FAILED) {
            result = backup_fail(error, "PostgreSQL (%s): %s", servers->items[i].name,
                                 stray_writer_error(writer));
        }
        stray_writer_destroy(writer);
    }
    engine_destroy(e);
    return result;
}
