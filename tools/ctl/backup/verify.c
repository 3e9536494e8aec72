/* backup verify: reads every file of a backup, replays the log from snapshot to snapshot, and
 * lists the ranges that can be restored. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "server/start/replay.h"
#include "storage/backup/segment.h"
#include "tools/ctl/backup/checkout_dumps.h"
#include "tools/ctl/backup/restore.h"

struct verify {
    const struct backup_folder *folder;
    json_t *ranges;
    struct text problems, warnings;
    char error[BACKUP_ERROR_SIZE];
    /* the range that is being replayed; replay is NULL between two ranges */
    struct replay *replay;
    uint64_t from_index;
    int64_t from_ms;
    json_int_t snapshots;
    bool *is_dump_intact;
};

/* The replay and the check of single files can find the same problem. */
static void add_problem(struct verify *v)
{
    if (strstr(text_cstring(&v->problems), v->error) == NULL) {
        text_appendf(&v->problems, "%s\n", v->error);
    }
}

static void check_segment(struct verify *v, const struct backup_file *file, bool is_newest)
{
    struct segment_reader *reader =
        segment_reader_open(file->path, v->folder->cluster_id, file->index);
    struct segment_record record;
    enum segment_status status = SEGMENT_RECORD;
    while (status == SEGMENT_RECORD) {
        status = segment_reader_next(reader, &record, v->error);
    }
    segment_reader_close(reader);
    if (status == SEGMENT_CLOSED || (is_newest && status == SEGMENT_OPEN)) {
        return;
    }
    if (is_newest && status == SEGMENT_UNFINISHED) {
        text_appendf(&v->warnings, "%s, which is ignored\n", v->error);
        return;
    }
    if (status == SEGMENT_OPEN) {
        backup_fail(v->error, "%s: the file is truncated", file->path);
    }
    add_problem(v);
}

static void begin_range(struct verify *v, const struct backup_file *snapshot)
{
    if (replay_open(v->folder, snapshot, NULL, &v->replay, v->error) < 0) {
        add_problem(v);
        return;
    }
    v->from_index = snapshot->index;
    v->from_ms = replay_time_ms(v->replay);
    v->snapshots = 1;
}

/* Returns the number of intact dumps in the range. */
static json_int_t end_range(struct verify *v)
{
    const struct backup_files *dumps = &v->folder->files[BACKUP_DUMP];
    char cluster[CTL_CLUSTER_SIZE];
    uint64_t to_index = replay_index(v->replay);
    json_int_t intact = 0;
    for (size_t i = 0; i < dumps->count; i++) {
        uint64_t index = dumps->items[i].index;
        intact += v->is_dump_intact[i] && index >= v->from_index && index <= to_index;
    }
    cluster_id_format(v->folder->cluster_id, cluster);
    json_array_append_new(v->ranges,
                          json_pack("{s:s, s:I, s:o, s:I, s:o, s:I, s:I}", "cluster_id", cluster,
                                    "from_index", (json_int_t)v->from_index, "from_time",
                                    ctl_json_time(v->from_ms), "to_index", (json_int_t)to_index,
                                    "to_time", ctl_json_time(replay_time_ms(v->replay)),
                                    "snapshots", v->snapshots, "dumps", intact));
    replay_close(v->replay);
    v->replay = NULL;
    return intact;
}

/* A backup without dumps is no error, because the shop may back up PostgreSQL itself. */
static void end_newest_range(struct verify *v)
{
    if (replay_run(v->replay, REPLAY_NEWEST, v->error) == REPLAY_BROKEN) {
        add_problem(v);
    }
    bool has_database = replay_database_shards(v->replay) > 0;
    if (end_range(v) == 0 && has_database) {
        text_appendf(&v->warnings,
                     "%s: has no dump of PostgreSQL for its newest state. If the database is lost, "
                     "you will need your own backup of it\n",
                     v->folder->path);
    }
}

/* Continues the current range up to a snapshot and compares the two, or starts a new range there. */
static void check_snapshot(struct verify *v, const struct backup_file *snapshot)
{
    struct snapshot_header header;
    if (replay_read_header(v->folder, snapshot, &header, v->error) < 0) {
        add_problem(v);
        return;
    }
    if (v->replay != NULL) {
        /* REPLAY_END is no problem: the log may not have been saved up to this snapshot yet. */
        enum replay_status status =
            replay_run(v->replay, (struct replay_target){snapshot->index, INT64_MAX}, v->error);
        if (status == REPLAY_REACHED && replay_match(v->replay, snapshot->path, v->error) == 0) {
            v->snapshots++;
            return;
        }
        if (status != REPLAY_END) {
            add_problem(v);
        }
        if (status == REPLAY_REACHED) {
            return;
        }
        (void)end_range(v);
    }
    begin_range(v, snapshot);
}

static void check_folder(struct verify *v)
{
    const struct backup_files *snapshots = &v->folder->files[BACKUP_SNAPSHOT];
    const struct backup_files *segments = &v->folder->files[BACKUP_SEGMENT];
    const struct backup_files *dumps = &v->folder->files[BACKUP_DUMP];
    v->is_dump_intact = check_calloc(dumps->count + 1, sizeof *v->is_dump_intact);
    for (size_t i = 0; i < dumps->count; i++) {
        v->is_dump_intact[i] = backup_dump_verify(dumps->items[i].path, v->error) == 0;
        if (!v->is_dump_intact[i]) {
            add_problem(v);
        }
    }
    if (backup_folder_check_dumps(v->folder, v->error) < 0) {
        add_problem(v);
    }
    if (snapshots->count == 0) {
        backup_fail(v->error, "%s: has no snapshot", v->folder->path);
        add_problem(v);
    }
    for (size_t i = 0; i < snapshots->count; i++) {
        check_snapshot(v, &snapshots->items[i]);
    }
    if (v->replay != NULL) {
        end_newest_range(v);
    }
    for (size_t i = 0; i < segments->count; i++) {
        check_segment(v, &segments->items[i], i + 1 == segments->count);
    }
    free(v->is_dump_intact);
}

static void check_checkout_dumps(struct verify *v, const char *directory)
{
    struct backup_folder folder;
    if (checkout_dumps_list(directory, &folder, v->error) < 0 ||
        (access(folder.path, F_OK) == 0 && backup_folder_check_dumps(&folder, v->error) < 0)) {
        add_problem(v);
    }
    for (size_t i = 0; i < folder.files[BACKUP_DUMP].count; i++) {
        const char *path = folder.files[BACKUP_DUMP].items[i].path;
        /* A running service may have pruned it meanwhile. */
        if (backup_dump_verify(path, v->error) < 0 && access(path, F_OK) == 0) {
            add_problem(v);
        }
    }
    backup_folder_close(&folder);
}

static int compare_ranges(const void *left, const void *right)
{
    json_int_t a = json_integer_value(json_object_get(*(json_t *const *)left, "from_index"));
    json_int_t b = json_integer_value(json_object_get(*(json_t *const *)right, "from_index"));
    return (a > b) - (a < b);
}

enum ctl_exit backup_verify(struct ctl *ctl)
{
    struct backup_folder *folders;
    size_t count;
    enum ctl_exit rv = restore_list_folders(ctl, &folders, &count);
    if (rv != CTL_OK) {
        return rv;
    }
    struct verify v = {.ranges = json_array()};
    for (size_t i = 0; i < count; i++) {
        v.folder = &folders[i];
        check_folder(&v);
    }
    backup_folders_close(folders, count);
    check_checkout_dumps(&v, ctl_text(ctl, "DIR"));
    ctl_print(ctl, "cluster_id=CLUSTER, from_index, from_time, to_index, to_time, snapshots, dumps",
              output_sorted(v.ranges, compare_ranges));
    rv = v.problems.len > 0 ? CTL_FAILURE : CTL_OK;
    restore_say_lines("warning: ", &v.warnings);
    restore_say_lines("", &v.problems);
    if (rv != CTL_OK) {
        ctl_hint("get these files from another copy of the backup; the listed ranges can be "
                 "restored without them");
    }
    return rv;
}
