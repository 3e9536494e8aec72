#include "tools/ctl/backup/run_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/clock.h"
#include "raft/record.h"

#define SEGMENT_SIZE    (64u << 20) /* a segment is closed when it reaches this size */
#define READ_WAIT_MS    250         /* how long a node waits for a record */
#define READ_TIMEOUT_MS 1000        /* a node that takes longer is replaced */
#define REOPEN_MS       2000 /* after a failed write; opening reads the whole newest segment */
#define SOURCE_REST_MS  5000 /* a node that failed is the last choice for this long */

_Static_assert((int)SEGMENT_BATCH == (int)RECORD_COMMAND && (int)SEGMENT_NOOP == (int)RECORD_NOOP &&
                   (int)SEGMENT_CONFIGURATION == (int)RECORD_CHANGE,
               "types are stored as they come");

/* ---- the segments ---- */

void run_log_close(struct run_log *log)
{
    if (log->writer != NULL) {
        segment_writer_close(log->writer);
        log->writer = NULL;
    }
}

static void fail_write(struct run_log *log, const char *error)
{
    log_repeated(&log->write_failure, LOG_LEVEL_ERROR, "cannot save the log: %s", error);
    run_log_close(log);
    log->reopen_ms = clock_monotonic_ms() + REOPEN_MS;
}

/* The checksum that the nodes have for the last saved record, or 0. The newest segment may be empty. */
static uint32_t read_last_crc32c(const struct run_log *log)
{
    const struct backup_files *segments = &log->folder->files[BACKUP_SEGMENT];
    size_t count = segments->count;
    while (count > 0 && segments->items[count - 1].index > log->saved_index) {
        count--;
    }
    if (count == 0) {
        return 0;
    }
    const struct backup_file *file = &segments->items[count - 1];
    struct segment_reader *reader =
        segment_reader_open(file->path, log->folder->cluster_id, file->index);
    struct segment_record r;
    char error[BACKUP_ERROR_SIZE];
    uint32_t crc = 0;
    while (segment_reader_next(reader, &r, error) == SEGMENT_RECORD) {
        if (r.index == log->saved_index && r.size <= RECORD_DATA_SIZE_MAX) {
            struct record_header *encoded = check_malloc(record_span((uint32_t)r.size));
            record_encode(encoded, (enum record_type)r.type, r.index, r.term, r.payload,
                          (uint32_t)r.size);
            crc = encoded->crc32c;
            free(encoded);
        }
    }
    segment_reader_close(reader);
    return crc;
}

static bool begin_segment(struct run_log *log, uint64_t first_index)
{
    char error[BACKUP_ERROR_SIZE];
    if (segment_writer_begin(log->writer, first_index, error) < 0 ||
        backup_folder_refresh(log->folder, error) < 0) {
        fail_write(log, error);
        return false;
    }
    log->saved_index = first_index - 1;
    log->has_position = true;
    return true;
}

void run_log_rotate(struct run_log *log)
{
    if (log->writer != NULL && log->has_position) {
        (void)begin_segment(log, segment_writer_next_index(log->writer));
    }
}

static bool open_writer(struct run_log *log)
{
    char error[BACKUP_ERROR_SIZE];
    int result = segment_writer_open(log->folder, &log->writer, error);
    if (result < 0) {
        log->writer = NULL;
        fail_write(log, error);
        return false;
    }
    uint64_t next_index = segment_writer_next_index(log->writer);
    log->has_position = next_index != 0;
    log->saved_index = log->has_position ? next_index - 1 : 0;
    log->last_crc32c = read_last_crc32c(log);
    if (result > 0) {
        log_error("%s; the log continues in a new segment", error);
        run_log_rotate(log);
    }
    return log->writer != NULL;
}

/* Returns false at the first record that is damaged or out of order. */
static bool append_records(struct run_log *log, ProtobufCBinaryData records)
{
    char error[BACKUP_ERROR_SIZE];
    for (size_t at = 0; at < records.len;) {
        const struct record_header *r = (const void *)(records.data + at);
        if (record_check(r, records.len - at) != RECORD_VALID) {
            return false;
        }
        struct segment_record record = {r->index, r->term, (enum segment_type)r->type,
                                        record_data(r), r->size};
        if (segment_writer_append(log->writer, &record, error) < 0) {
            log_repeated(&log->write_failure, LOG_LEVEL_ERROR, "%s", error);
            return false;
        }
        log->last_crc32c = r->crc32c;
        at += record_size(r);
    }
    return true;
}

static bool sync_records(struct run_log *log)
{
    char error[BACKUP_ERROR_SIZE];
    if (segment_writer_sync(log->writer, error) < 0) {
        fail_write(log, error);
        return false;
    }
    uint64_t index = segment_writer_next_index(log->writer) - 1;
    if (index > log->saved_index) {
        log_repeated_over(&log->write_failure, "the log is being saved again");
    }
    log->saved_index = index;
    log->synced_ms = clock_monotonic_ms();
    if (segment_writer_size(log->writer) >= SEGMENT_SIZE) {
        run_log_rotate(log);
    }
    return true;
}

/* ---- the nodes ---- */

static bool is_serving(const struct client_node_info *node)
{
    return node->connected && node->ready && node->id != 0;
}

static struct run_source *source_at(struct run_log *log, const struct client_info *cluster,
                                    size_t position)
{
    struct run_source *source = &log->sources[position];
    if (source->id != cluster->nodes[position].id) {
        *source = (struct run_source){.id = cluster->nodes[position].id};
    }
    return source;
}

/* The current source if it is still good, else another follower, else the leader. If all have failed
 * recently, they take turns. Returns a position in cluster->nodes, or -1. */
static int choose_source(struct run_log *log, const struct client_info *cluster, uint64_t now_ms)
{
    int best = -1;
    uint64_t best_cost = UINT64_MAX;
    for (size_t i = 0; i < cluster->nodes_count; i++) {
        const struct client_node_info *node = &cluster->nodes[i];
        const struct run_source *source = source_at(log, cluster, i);
        bool rests = source->failed_ms != 0 && now_ms - source->failed_ms < SOURCE_REST_MS;
        /* A node that is not ready may still have committed records, such as the last survivor. */
        uint64_t cost = rests                            ? source->failed_ms + 4
                        : !node->ready                   ? 3
                        : node->id == cluster->leader_id ? 2
                                                         : node->id != log->source_id;
        if (node->connected && cost < best_cost) {
            best = (int)i;
            best_cost = cost;
        }
    }
    return best;
}

static uint64_t highest_applied_index(const struct client_info *cluster)
{
    uint64_t index = 0;
    for (size_t i = 0; i < cluster->nodes_count; i++) {
        const struct client_node_info *node = &cluster->nodes[i];
        index = node->connected && node->applied_index > index ? node->applied_index : index;
    }
    return index;
}

/* Starts a segment after the node's checkpoint. The node has the log from there on, and a new snapshot
 * is not older than that. */
static void start_after_checkpoint(struct run_log *log, uint64_t node)
{
    Holdfast__Response *response;
    const char *wrong;
    if (ctl_read_status_quietly(log->ctl, node, READ_TIMEOUT_MS, &response, &wrong) != CTL_OK) {
        return;
    }
    const Holdfast__NodeStatusResult *status = response->node_status;
    uint64_t first_index = status->checkpoint_index + 1;
    bool is_ours = status->cluster_id.len == CLUSTER_ID_SIZE &&
                   memcmp(status->cluster_id.data, log->folder->cluster_id, CLUSTER_ID_SIZE) == 0;
    ctl_free(response);
    uint64_t saved_index = log->saved_index;
    if (!is_ours || first_index <= saved_index || !begin_segment(log, first_index)) {
        return;
    }
    if (saved_index != 0 && first_index > saved_index + 1) {
        log_warn("gap: the log entries %" PRIu64 " to %" PRIu64
                 " are no longer on any node; the backup continues with a new snapshot",
                 saved_index + 1, first_index - 1);
    }
    log->first_index = first_index;
    log->last_crc32c = 0;
    log->same_history = true;
    memset(log->sources, 0, sizeof log->sources);
}

bool run_log_has_two_histories(struct run_log *log)
{
    Holdfast__Response *response;
    const char *wrong;
    bool has_two = ctl_read_status_quietly(log->ctl, CLIENT_TARGET_LEADER, READ_TIMEOUT_MS,
                                           &response, &wrong) == CTL_OK &&
                   response->node_status->two_histories;
    ctl_free(response);
    if (has_two) {
        log_repeated(&log->other_history, LOG_LEVEL_ERROR,
                     "the backup keeps its snapshots and dumps as they are: " ADVICE_TWO_HISTORIES);
    }
    return has_two;
}

/* Accepts a gap when every serving node has trimmed the next record. Without a leader, the node that has
 * it may still be starting. */
static void check_gap(struct run_log *log, const struct client_info *cluster)
{
    uint64_t trimmed_id = 0;
    for (size_t i = 0; cluster->leader_serves && i < cluster->nodes_count; i++) {
        const struct run_source *source = source_at(log, cluster, i);
        if (!is_serving(&cluster->nodes[i])) {
            continue;
        }
        if (!source->has_trimmed) {
            return;
        }
        trimmed_id = source->id;
    }
    if (trimmed_id != 0 && !log->has_differed && !run_log_has_two_histories(log)) {
        start_after_checkpoint(log, trimmed_id);
    }
}

/* Whether the node's log continues the saved one. It does not if the cluster was created again with the
 * same id, or if all data directories were replaced by older copies. */
static bool continues_backup(struct run_log *log, const Holdfast__LogReadResult *result,
                             bool is_leader)
{
    bool is_behind = result->applied_index < log->saved_index;
    bool differs = result->after_crc32c != 0 && log->last_crc32c != 0 &&
                   result->after_crc32c != log->last_crc32c;
    if (differs || (is_behind && is_leader)) {
        log_repeated(
            &log->other_history, LOG_LEVEL_ERROR,
            "nothing is being saved: %s ends with log entry %" PRIu64
            ", which the cluster does not have. If the nodes were rolled back, keep that folder: "
            "docs/operations/rollback.md. If the cluster was recreated with the "
            "same id, move that folder away and restart the backup",
            log->folder->path, log->saved_index);
        log->has_differed = true;
    }
    return !differs && !is_behind;
}

/* Saves the records of one response. Returns false if another node should be asked. */
static bool save_response(struct run_log *log, const struct client_info *cluster,
                          struct run_source *source, const Holdfast__LogReadResult *result)
{
    if (result->cluster_id.len != CLUSTER_ID_SIZE ||
        memcmp(result->cluster_id.data, log->folder->cluster_id, CLUSTER_ID_SIZE) != 0) {
        return false;
    }
    source->has_trimmed = result->trimmed;
    if (result->trimmed ||
        !continues_backup(log, result,
                          cluster->leader_serves && source->id == cluster->leader_id)) {
        return false;
    }
    log->same_history = true;
    log->has_differed = false;
    log_repeated_over(&log->read_failure, "the log is being read again");
    return append_records(log, result->records) &&
           (result->records.len > 0 || result->applied_index >= highest_applied_index(cluster));
}

/* Asks one node. Returns its applied index, or 0 if it did not deliver. */
static uint64_t read_from(struct run_log *log, const struct client_info *cluster,
                          struct run_source *source)
{
    Holdfast__LogRead body = HOLDFAST__LOG_READ__INIT;
    Holdfast__Response *response;
    const char *wrong;
    uint64_t applied_index = 0;
    body.after_index = segment_writer_next_index(log->writer) - 1;
    const struct ctl_question *question =
        ASK(LOG_READ, &body, source->id, .timeout_ms = READ_TIMEOUT_MS,
            .node_timeout_ms = READ_WAIT_MS);
    if (ctl_ask_quietly(log->ctl, question, &response, &wrong) == CTL_OK) {
        bool delivered = save_response(log, cluster, source, response->log_read);
        applied_index = delivered ? response->log_read->applied_index : 0;
    }
    ctl_free(response);
    return applied_index;
}

bool run_log_step(struct run_log *log, const struct client_info *cluster)
{
    uint64_t begun_ms = clock_monotonic_ms();
    log->same_history = false; /* the nodes may have been replaced since the last step */
    int position = choose_source(log, cluster, begun_ms);
    if (position < 0) {
        if (log->source_id != 0) {
            log_repeated(&log->read_failure, LOG_LEVEL_WARN, "no node can be reached");
        }
        return false;
    }
    if (log->writer == NULL && (begun_ms < log->reopen_ms || !open_writer(log))) {
        return false;
    }
    struct run_source *source = &log->sources[position];
    bool serves = is_serving(&cluster->nodes[position]);
    if (!log->has_position) {
        if (serves) {
            start_after_checkpoint(log, source->id);
        }
        return log->has_position;
    }
    uint64_t applied_index = read_from(log, cluster, source);
    if (applied_index == 0) {
        source->failed_ms = clock_monotonic_ms();
        if (sync_records(log)) {
            check_gap(log, cluster);
        }
        return false;
    }
    if (log->source_id != source->id) {
        log->source_id = source->id;
        log_info("following the log of node %" PRIu64 " from index %" PRIu64, source->id,
                 log->saved_index + 1);
    }
    bool has_more = segment_writer_next_index(log->writer) <= applied_index;
    if (has_more && clock_monotonic_ms() - log->synced_ms < RUN_SYNC_MS) {
        return true;
    }
    if (!sync_records(log)) {
        return false;
    }
    if (!has_more && serves && log->saved_index >= highest_applied_index(cluster)) {
        log->complete_ms = begun_ms;
    }
    return has_more;
}
