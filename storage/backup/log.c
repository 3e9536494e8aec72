#include "storage/backup/log.h"

#include <inttypes.h>

#include "base/check.h"
#include "storage/backup/segment_internal.h"

void backup_log_init(struct backup_log *log, const struct backup_folder *folder,
                     uint64_t first_index, struct text *warnings)
{
    *log = (struct backup_log){.segments = &folder->files[BACKUP_SEGMENT],
                               .cluster_id = folder->cluster_id,
                               .warnings = warnings,
                               .next_index = first_index};
}

void backup_log_close(struct backup_log *log)
{
    if (log->reader != NULL) {
        segment_reader_close(log->reader);
        log->reader = NULL;
    }
}

/* Opens the last unread segment that starts at or before next_index, if there is one. */
static bool open_segment(struct backup_log *log)
{
    const struct backup_file *found = NULL;
    while (log->following < log->segments->count &&
           log->segments->items[log->following].index <= log->next_index) {
        found = &log->segments->items[log->following++];
    }
    if (found != NULL) {
        backup_log_close(log);
        log->reader = segment_reader_open(found->path, log->cluster_id, found->index);
    }
    return found != NULL;
}

static int fail_gap(const struct backup_log *log, const char *cut_short, char *error)
{
    CHECK(log->segments->items != NULL);
    const struct backup_file *following = &log->segments->items[log->following];
    return backup_fail(
        error,
        "%s%sthe log has a gap: the entries %" PRIu64 " to %" PRIu64 " are missing before %s",
        cut_short != NULL ? cut_short : "", cut_short != NULL ? ": is truncated, so " : "",
        log->next_index, following->index - 1, following->path);
}

/* No segment continues the one that ended with `status`. Returns 0 if that is the log's end. */
static int classify_end(const struct backup_log *log, enum segment_status status, char *error)
{
    const struct backup_file *file = &log->segments->items[log->following - 1];
    if (status == SEGMENT_DAMAGED || status == SEGMENT_UNREADABLE) {
        return -1;
    }
    if (log->following < log->segments->count) {
        return fail_gap(log, status == SEGMENT_CLOSED ? NULL : file->path, error);
    }
    /* A running writer may have closed it after the folder was listed. */
    if (status == SEGMENT_CLOSED &&
        file->size >= segment_reader_offset(log->reader) + RECORD_HEAD_SIZE) {
        return backup_fail(error, "the log has a gap: the segment after %s is missing", file->path);
    }
    if (status == SEGMENT_UNFINISHED && log->warnings != NULL) {
        text_appendf(log->warnings, "%s, which is ignored\n", error);
    }
    return 0;
}

int backup_log_next(struct backup_log *log, struct segment_record *record,
                    char error[static BACKUP_ERROR_SIZE])
{
    if (log->reader == NULL && !open_segment(log)) {
        return log->segments->count == 0 ? 0 : fail_gap(log, NULL, error);
    }
    for (;;) {
        enum segment_status status = segment_reader_next(log->reader, record, error);
        if (status == SEGMENT_RECORD) {
            if (record->index == log->next_index) {
                log->next_index++;
                return 1;
            }
            continue;
        }
        const char *ended = log->segments->items[log->following - 1].path;
        if (!open_segment(log)) {
            return classify_end(log, status, error);
        }
        if (status != SEGMENT_CLOSED && log->warnings != NULL) {
            text_appendf(log->warnings, "%s: its end is damaged, but no entry is missing\n", ended);
        }
    }
}
