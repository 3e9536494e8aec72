#include "server/start/replay.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "proto/command/batch.h"
#include "server/group/checkpoint_driver.h"
#include "server/start/replay_internal.h"

uint64_t replay_snapshot_index(const struct snapshot_header *header)
{
    struct replica_position position;
    return position_decode(&position, header->position, header->position_size) == 0 ? position.index
                                                                                    : 0;
}

/* Checks that a snapshot is what its folder and its name say. */
static int check_header(const struct backup_folder *folder, const struct backup_file *file,
                        const struct snapshot_header *header, char *error)
{
    if (memcmp(header->cluster_id, folder->cluster_id, CLUSTER_ID_SIZE) != 0) {
        char other[CLUSTER_ID_TEXT_SIZE];
        cluster_id_format(header->cluster_id, other);
        return backup_fail(error, "%s: belongs to another cluster, %s", file->path, other);
    }
    if (replay_snapshot_index(header) != file->index || header->index > file->index) {
        return backup_fail(error, "%s: has the wrong name: its log index is %" PRIu64, file->path,
                           replay_snapshot_index(header));
    }
    return 0;
}

int replay_read_header(const struct backup_folder *folder, const struct backup_file *snapshot,
                       struct snapshot_header *header, char error[static BACKUP_ERROR_SIZE])
{
    struct snapshot_reader *reader;
    if (snapshot_reader_open(snapshot->path, &reader, header, error) < 0) {
        return -1;
    }
    snapshot_reader_close(reader);
    return check_header(folder, snapshot, header, error);
}

int replay_open(const struct backup_folder *folder, const struct backup_file *snapshot,
                struct text *warnings, struct replay **replay, char error[static BACKUP_ERROR_SIZE])
{
    struct snapshot_header header;
    struct engine *engine;
    if (snapshot_load(snapshot->path, &header, NULL, &engine, error) < 0) {
        return -1;
    }
    if (check_header(folder, snapshot, &header, error) < 0) {
        engine_destroy(engine);
        return -1;
    }
    struct replay *r = check_calloc(1, sizeof *r);
    r->folder = folder;
    r->base = snapshot;
    r->node_id = header.node_id;
    r->engine = engine;
    CHECK(position_decode(&r->position, header.position, header.position_size) == 0);
    backup_log_init(&r->log, folder, r->position.index + 1, warnings);
    *replay = r;
    return 0;
}

void replay_close(struct replay *r)
{
    if (r != NULL) {
        backup_log_close(&r->log);
        engine_destroy(r->engine);
        free(r);
    }
}

struct engine *replay_engine(const struct replay *r)
{
    return r->engine;
}

uint64_t replay_index(const struct replay *r)
{
    return r->position.index;
}

int64_t replay_time_ms(const struct replay *r)
{
    return engine_time_ms(r->engine);
}

bool replay_is_on_hold(const struct replay *r)
{
    return engine_hold(r->engine) == HOLD_REASON_RESTORE;
}

uint32_t replay_database_shards(const struct replay *r)
{
    return engine_has_database(r->engine) ? engine_shards(r->engine) : 0;
}

/* ---- applying entries ---- */

static enum replay_status refuse_entry(const struct replay *r, const char *what, char *error)
{
    backup_fail(error,
                "%s: log entry %" PRIu64 " holds %s; use the holdfastctl of the nodes' version",
                r->log.segments->items[r->log.following - 1].path, r->next.index, what);
    return REPLAY_BROKEN;
}

static enum replay_status apply_batch(struct replay *r, int64_t time_max_ms, char *error)
{
    struct batch_reader batch;
    char what[128];
    if (batch_open(&batch, r->next.payload, r->next.size) == 0 &&
        batch.leader_time_ms > time_max_ms) {
        return REPLAY_REACHED;
    }
    if (batch_judge(r->next.payload, r->next.size, what, sizeof what) < 0) {
        return refuse_entry(r, what, error);
    }
    engine_apply(r->engine, r->next.index, r->next.payload, r->next.size, NULL, NULL);
    return REPLAY_APPLIED;
}

static enum replay_status apply_configuration(struct replay *r, char *error)
{
    if (r->next.size > sizeof r->position.configuration) {
        return refuse_entry(r, "a configuration that is too large", error);
    }
    r->position.configuration_index = r->next.index;
    r->position.configuration_size = (uint32_t)r->next.size;
    memcpy(r->position.configuration, r->next.payload, r->next.size);
    return REPLAY_APPLIED;
}

enum replay_status replay_step(struct replay *r, struct replay_target target,
                               char error[static BACKUP_ERROR_SIZE])
{
    if (r->position.index >= target.index) {
        return REPLAY_REACHED;
    }
    int found = r->has_next ? 1 : backup_log_next(&r->log, &r->next, error);
    if (found <= 0) {
        return found == 0 ? REPLAY_END : REPLAY_BROKEN;
    }
    CHECK(r->next.index == r->position.index + 1);
    enum replay_status status = REPLAY_APPLIED;
    if (r->next.type == SEGMENT_BATCH) {
        status = apply_batch(r, target.time_ms, error);
    } else if (r->next.type == SEGMENT_CONFIGURATION) {
        status = apply_configuration(r, error);
    }
    r->has_next = status != REPLAY_APPLIED;
    if (status == REPLAY_APPLIED) {
        r->position.index = r->next.index;
        r->position.term = r->next.term;
    }
    return status;
}

enum replay_status replay_run(struct replay *r, struct replay_target target,
                              char error[static BACKUP_ERROR_SIZE])
{
    enum replay_status status = REPLAY_APPLIED;
    while (status == REPLAY_APPLIED) {
        status = replay_step(r, target, error);
    }
    return status;
}

/* ---- reaching a target ---- */

/* Returns NULL if no intact snapshot lies at or before the target. */
static struct replay *open_before(const struct backup_folder *folder, struct replay_target target,
                                  struct text *warnings, char *error)
{
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    for (size_t i = snapshots->count; i-- > 0;) {
        const struct backup_file *file = &snapshots->items[i];
        struct snapshot_header header;
        struct replay *r;
        if (file->index > target.index) {
            continue;
        }
        int result = replay_read_header(folder, file, &header, error);
        if (result == 0 && header.time_ms > target.time_ms) {
            continue;
        }
        if (result == 0 && replay_open(folder, file, warnings, &r, error) == 0) {
            return r;
        }
        if (warnings != NULL) {
            text_appendf(warnings, "skipping the snapshot %s\n", error);
        }
    }
    bool is_newest = target.index == UINT64_MAX && target.time_ms == INT64_MAX;
    backup_fail(error, "%s: has no intact snapshot%s", folder->path,
                is_newest ? "" : " that is old enough");
    return NULL;
}

/* The log has ended before the target. That is right only if the newest state was asked for, and
 * no snapshot shows that the cluster got further. */
static int check_end(const struct replay *r, struct replay_target target, char *error)
{
    const struct backup_files *snapshots = &r->folder->files[BACKUP_SNAPSHOT];
    const struct backup_file *newest = &snapshots->items[snapshots->count - 1];
    if (newest->index > r->position.index) {
        return backup_fail(error,
                           "the log has a gap: the entries %" PRIu64 " to %" PRIu64
                           " are missing before %s",
                           r->position.index + 1, newest->index, newest->path);
    }
    if (target.index != UINT64_MAX || target.time_ms != INT64_MAX) {
        return backup_fail(error, "%s: the backup ends before the requested %s", r->folder->path,
                           target.index != UINT64_MAX ? "index" : "time");
    }
    return 0;
}

int replay_to(const struct backup_folder *folder, struct replay_target target,
              struct text *warnings, struct replay **replay, char error[static BACKUP_ERROR_SIZE])
{
    struct replay *r = open_before(folder, target, warnings, error);
    *replay = r;
    if (r == NULL) {
        return -1;
    }
    enum replay_status status = replay_run(r, target, error);
    if (status == REPLAY_REACHED || engine_time_ms(r->engine) >= target.time_ms) {
        return 0;
    }
    return status == REPLAY_END ? check_end(r, target, error) : -1;
}

/* ---- comparing with a snapshot ---- */

static int add_digest_cb(void *ctx, const struct engine_block *block)
{
    *(uint64_t *)ctx += engine_block_digest(block);
    return 0;
}

int replay_match(struct replay *r, const char *path, char error[static BACKUP_ERROR_SIZE])
{
    struct snapshot_reader *reader;
    struct snapshot_header header;
    uint64_t digest = 0;
    if (snapshot_reader_open(path, &reader, &header, error) < 0) {
        return -1;
    }
    int result = snapshot_reader_blocks(reader, add_digest_cb, &digest, error);
    snapshot_reader_close(reader);
    if (result < 0) {
        return -1;
    }
    uint64_t replayed = engine_digest(r->engine);
    if (digest != replayed || header.digest != replayed ||
        replay_snapshot_index(&header) != r->position.index) {
        return backup_fail(error,
                           "%s: has log index %" PRIu64 " and digest %016" PRIx64 ", but %s and "
                           "the log give index %" PRIu64 " and digest %016" PRIx64,
                           path, replay_snapshot_index(&header), digest, r->base->path,
                           r->position.index, replayed);
    }
    return 0;
}

int replay_compare(const struct backup_folder *folder, const struct backup_file *from,
                   const struct backup_file *to, char error[static BACKUP_ERROR_SIZE])
{
    struct snapshot_header header;
    struct replay *r;
    if (replay_read_header(folder, to, &header, error) < 0 ||
        replay_open(folder, from, NULL, &r, error) < 0) {
        return -1;
    }
    enum replay_status status = replay_run(r, (struct replay_target){to->index, INT64_MAX}, error);
    if (status == REPLAY_END) {
        backup_fail(error, "the log ends at index %" PRIu64 ", before %s", r->position.index,
                    to->path);
    }
    int result = status == REPLAY_REACHED ? replay_match(r, to->path, error) : -1;
    replay_close(r);
    return result;
}
