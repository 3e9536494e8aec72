/* Reads of the log must not slow orders down. Records are copied from memory as they are, and the
 * tick answers at most one request, so all readers together get NODE_LOG_READ_SIZE_MAX per tick.
 *
 * No-ops and configurations are included, because only contiguous indexes prove that nothing is
 * missing. Reports are not replicated, because each would create a log entry that has to be
 * saved in turn. Their age does not use cluster time, which stands still during a hold. */
#include "server/group/backup_source.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/metrics.h"
#include "raft/record.h"

_Static_assert(NODE_LOG_READ_SIZE_MAX >= RECORD_SPAN_MAX, "every record fits into a response");

struct log_read {
    struct requester *requester;
    uint64_t id, after_index, deadline_ms;
};

struct backup_source {
    struct group *group;
    struct log_read reads[NODE_LOG_READS_MAX]; /* oldest first */
    size_t reads_count;
    bool has_report;
    uint64_t report_ms; /* loop time */
    Holdfast__BackupState report;
};

struct backup_source *backup_source_create(struct group *g)
{
    struct backup_source *b = check_calloc(1, sizeof *b);
    b->group = g;
    return b;
}

void backup_source_destroy(struct backup_source *b)
{
    CHECK(b->reads_count == 0);
    free(b);
}

void backup_source_read(struct backup_source *b, struct requester *from,
                        const Holdfast__Request *request)
{
    if (b->reads_count == NODE_LOG_READS_MAX) {
        group_respond_status(b->group, from, request->id, HOLDFAST__STATUS__STATUS_BUSY, "");
        return;
    }
    requester_retain(from);
    b->reads[b->reads_count++] = (struct log_read){
        .requester = from,
        .id = request->id,
        .after_index = request->log_read->after_index,
        .deadline_ms = uv_now(b->group->loop) + group_request_timeout_ms(request)};
}

static void answer_read(struct group *g, const struct log_read *read)
{
    Holdfast__LogReadResult body = HOLDFAST__LOG_READ_RESULT__INIT;
    Holdfast__Response response = HOLDFAST__RESPONSE__INIT;
    struct text records = TEXT_INIT;
    body.applied_index = replica_applied_index(g->replica);
    for (uint64_t index = read->after_index; index < body.applied_index; index++) {
        const struct record_header *record = replica_applied_record(g->replica, index + 1);
        if (record == NULL || records.len + record_size(record) > NODE_LOG_READ_SIZE_MAX) {
            break;
        }
        text_append(&records, record, record_size(record));
    }
    const struct record_header *after = replica_applied_record(g->replica, read->after_index);
    body.after_crc32c = after != NULL ? after->crc32c : 0;
    body.trimmed = records.len == 0 && read->after_index < body.applied_index;
    body.records = (ProtobufCBinaryData){records.len, (uint8_t *)records.data};
    body.cluster_id = (ProtobufCBinaryData){sizeof g->config.cluster_id, g->config.cluster_id};
    response.body_case = HOLDFAST__RESPONSE__BODY_LOG_READ;
    response.log_read = &body;
    group_respond(g, read->requester, read->id, &response);
    text_close(&records);
}

static void remove_read(struct backup_source *b, size_t position)
{
    requester_release(b->reads[position].requester);
    b->reads_count--;
    memmove(&b->reads[position], &b->reads[position + 1],
            (b->reads_count - position) * sizeof b->reads[0]);
}

void backup_source_tick(struct backup_source *b, uint64_t now_ms)
{
    struct group *g = b->group;
    if (b->has_report && now_ms > b->report_ms + NODE_LOG_HOLD_MS) {
        replica_hold_log(g->replica, 0);
    }
    for (size_t i = 0; i < b->reads_count; i++) {
        const struct log_read *read = &b->reads[i];
        if (read->after_index < replica_applied_index(g->replica) || now_ms >= read->deadline_ms ||
            read->requester->gone) {
            answer_read(g, read);
            remove_read(b, i);
            return;
        }
    }
}

void backup_source_end(struct backup_source *b)
{
    while (b->reads_count > 0) {
        group_respond_status(b->group, b->reads[0].requester, b->reads[0].id,
                             HOLDFAST__STATUS__STATUS_REFUSED, "this node is stopping");
        remove_read(b, 0);
    }
}

void backup_source_report(struct backup_source *b, struct requester *from,
                          const Holdfast__Request *request)
{
    struct group *g = b->group;
    const Holdfast__BackupState *report = request->backup_report;
    if (report->cluster_id.len != sizeof g->config.cluster_id ||
        memcmp(report->cluster_id.data, g->config.cluster_id, sizeof g->config.cluster_id) != 0) {
        group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_REFUSED,
                             "the report is about another cluster");
        return;
    }
    /* The request's memory is gone after this call, so no pointer into it may stay. */
    b->report = *report;
    b->report.base = (ProtobufCMessage)PROTOBUF_C_MESSAGE_INIT(report->base.descriptor);
    b->report.cluster_id = (ProtobufCBinaryData){0, NULL};
    b->report_ms = uv_now(g->loop);
    b->has_report = true;
    replica_hold_log(g->replica, report->saved_index);
    group_respond_status(g, from, request->id, HOLDFAST__STATUS__STATUS_OK, "");
}

bool backup_source_get_state(const struct backup_source *b, Holdfast__BackupState *state)
{
    *state = b->report;
    state->age_ms += uv_now(b->group->loop) - b->report_ms;
    state->lacks_database = state->lacks_database && persist_driver_configured(b->group->persist);
    return b->has_report;
}

void backup_source_write_metrics(const struct backup_source *b, struct text *t)
{
    Holdfast__BackupState s;
    bool exists = backup_source_get_state(b, &s) && s.restorable;
    metrics_single(t, "holdfast_backup_exists", "gauge",
                   "1 when a backup service has reported a restorable backup to this node.",
                   exists);
    if (!exists) {
        return;
    }
    metrics_single(
        t, "holdfast_backup_age_seconds", "gauge",
        "Age of the backup: it contains everything that was committed at least this long ago.",
        (double)s.age_ms / 1e3);
    metrics_single(t, "holdfast_backup_saved_index", "gauge", "Newest log index in the backup.",
                   (double)s.saved_index);
    metrics_single(t, "holdfast_backup_verified_timestamp_seconds", "gauge",
                   "When the newest verified snapshot was saved; 0: none is verified.",
                   (double)s.verified_ms / 1e3);
    const char *name = "holdfast_backup_problem";
    metrics_family(t, "holdfast_backup_problem", "gauge",
                   "1 while the backup has this problem. Labels: problem (unverified, gap, or "
                   "database if it lacks a dump of PostgreSQL).");
    metrics_sample_u64(t, name, "problem=\"unverified\"", s.unverified != 0);
    metrics_sample_u64(t, name, "problem=\"gap\"", s.gap != 0);
    metrics_sample_u64(t, name, "problem=\"database\"", s.lacks_database != 0);
}
