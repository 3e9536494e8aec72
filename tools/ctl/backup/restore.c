/* backup restore: chooses a cluster's folder, replays it into a snapshot file, and then brings
 * PostgreSQL up to that file (restore_database.c). */
#include "tools/ctl/backup/restore.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "server/start/replay.h"

void restore_say_lines(const char *prefix, struct text *lines)
{
    for (const char *line = text_cstring(lines); *line != '\0';) {
        size_t length = strcspn(line, "\n");
        ctl_say("%s%.*s", prefix, (int)length, line);
        line += length + (line[length] == '\n');
    }
    text_close(lines);
}

enum ctl_exit restore_list_folders(struct ctl *ctl, struct backup_folder **folders, size_t *count)
{
    char error[BACKUP_ERROR_SIZE];
    if (backup_folders_list(ctl_text(ctl, "DIR"), folders, count, error) < 0) {
        ctl_say("%s", error);
        return CTL_FAILURE;
    }
    if (*count == 0) {
        ctl_say("%s: contains no backup", ctl_text(ctl, "DIR"));
        ctl_hint("the directory that 'holdfastctl backup run' writes, or a copy of it");
        return CTL_FAILURE;
    }
    return CTL_OK;
}

/* ---- the target and its folder ---- */

static enum ctl_exit read_target(struct ctl *ctl, struct replay_target *target)
{
    const struct ctl_value *time = ctl_value(ctl, "time");
    const struct ctl_value *index = ctl_value(ctl, "index");
    *target = REPLAY_NEWEST;
    if (time->given && index->given) {
        return ctl_usage(ctl, "--time and --index cannot be used together");
    }
    if (index->given) {
        target->index = index->u64;
    }
    ctl->now_ms = clock_wall_ms(); /* no cluster can be asked for its time */
    return time->given ? ctl_resolve_time(ctl, time, &target->time_ms) : CTL_OK;
}

static uint64_t highest_index(const struct backup_folder *folder)
{
    uint64_t highest = 0;
    for (size_t kind = 0; kind < BACKUP_KINDS; kind++) {
        const struct backup_files *files = &folder->files[kind];
        if (files->count > 0 && files->items[files->count - 1].index > highest) {
            highest = files->items[files->count - 1].index;
        }
    }
    return highest;
}

/* Whether the cluster was being backed up at the target. The time at which the first snapshot was
 * saved counts, because a restored cluster starts with the cluster time of its predecessor. */
static bool began_before(const struct backup_folder *folder, struct replay_target target)
{
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    char ignored[BACKUP_ERROR_SIZE];
    for (size_t i = 0; i < snapshots->count && target.time_ms != INT64_MAX; i++) {
        struct snapshot_header header;
        if (replay_read_header(folder, &snapshots->items[i], &header, ignored) == 0) {
            return header.wall_ms <= target.time_ms;
        }
    }
    return target.index == UINT64_MAX ||
           (snapshots->count > 0 && snapshots->items[0].index <= target.index);
}

/* When the newest snapshot up to the target's time was saved, or 0. */
static int64_t last_saved_ms(const struct backup_folder *folder, struct replay_target target)
{
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    char ignored[BACKUP_ERROR_SIZE];
    for (size_t i = snapshots->count; i-- > 0;) {
        struct snapshot_header header;
        if (replay_read_header(folder, &snapshots->items[i], &header, ignored) == 0 &&
            header.wall_ms <= target.time_ms) {
            return header.wall_ms;
        }
    }
    return 0;
}

static void ask_for_folder(void)
{
    ctl_hint("pass one cluster's folder as DIR; holdfastctl backup verify DIR lists the clusters");
}

/* The newest cluster that had begun at the target, or else the oldest one. A restore raises the log
 * index, so a higher index means a newer cluster, unless that restore was abandoned. Returns NULL,
 * with a message, if the times of the snapshots suggest that. */
static const struct backup_folder *choose_folder(const struct backup_folder *folders, size_t count,
                                                 struct replay_target target)
{
    const struct backup_folder *chosen = NULL;
    const struct backup_folder *oldest = &folders[0];
    for (size_t i = 0; i < count; i++) {
        uint64_t highest = highest_index(&folders[i]);
        oldest = highest < highest_index(oldest) ? &folders[i] : oldest;
        if (began_before(&folders[i], target) &&
            (chosen == NULL || highest > highest_index(chosen))) {
            chosen = &folders[i];
        }
    }
    for (size_t i = 0; chosen != NULL && i < count; i++) {
        if (began_before(&folders[i], target) &&
            last_saved_ms(&folders[i], target) > last_saved_ms(chosen, target)) {
            ctl_say("%s has the highest log index, but %s has a later snapshot, so one of them may "
                    "be an abandoned restore: nothing was restored",
                    chosen->path, folders[i].path);
            ask_for_folder();
            return NULL;
        }
    }
    chosen = chosen != NULL ? chosen : oldest;
    if (count > 1) {
        ctl_say("the directory holds %zu clusters; restoring %s. To restore another one, pass its "
                "folder as DIR",
                count, chosen->path);
    }
    return chosen;
}

/* ---- the snapshot file ---- */

static void explain_failure(const struct replay *reached, const char *error)
{
    char time[CLOCK_RFC3339_SIZE];
    ctl_say("%s", error);
    if (reached == NULL) {
        ctl_hint("holdfastctl backup verify DIR, which shows what can be restored");
        return;
    }
    clock_format_rfc3339(replay_time_ms(reached), time);
    ctl_say("nothing was restored. The newest state that can be restored before this point is at "
            "index %" PRIu64 ", time %s",
            replay_index(reached), time);
    ctl_hint("another copy of the backup, or the same command with --index %" PRIu64
             " and without --time",
             replay_index(reached));
}

static void describe_point(const struct replay *replay, struct restore_point *point)
{
    const struct engine *e = replay_engine(replay);
    struct audit_view newest;
    point->index = replay_index(replay);
    point->last_event = engine_events_next(e) > 0 ? engine_events_next(e) - 1 : 0;
    point->audit_id = engine_read_audit_log(e, 0, &newest, 1) > 0 ? newest.id : 0;
    point->shards = replay_database_shards(replay);
}

/* point->shards stays 0 if the cluster has no database. is_guess: the user has not said which of
 * several clusters is meant. */
static enum ctl_exit write_snapshot(const char *path, struct replay_target target, bool is_guess,
                                    struct restore_point *point, struct snapshot_header *header)
{
    char error[BACKUP_ERROR_SIZE];
    struct text warnings = TEXT_INIT;
    struct replay *replay;
    enum ctl_exit rv = CTL_FAILURE;
    int result = replay_to(point->folder, target, &warnings, &replay, error);
    restore_say_lines("warning: ", &warnings);
    if (result < 0) {
        explain_failure(replay, error);
    } else if (is_guess && replay_is_on_hold(replay)) {
        ctl_say("the selected cluster was still on hold after an earlier restore, which may have "
                "been abandoned: nothing was restored");
        ask_for_folder();
        rv = CTL_REFUSED;
    } else {
        describe_point(replay, point);
        rv = replay_save(replay, path, header, error) < 0 ? CTL_FAILURE : CTL_OK;
        if (rv != CTL_OK) {
            ctl_say("%s", error);
        }
    }
    replay_close(replay);
    return rv;
}

static void print_result(struct ctl *ctl, const struct restore_point *point,
                         const struct snapshot_header *header, const char *postgres)
{
    char cluster[CTL_CLUSTER_SIZE];
    char digest[17];
    cluster_id_format(header->cluster_id, cluster);
    snprintf(digest, sizeof digest, "%016" PRIx64, header->digest);
    ctl_print(ctl,
              "file, cluster_id=CLUSTER, index, time=CLUSTER TIME, digest, last_event, "
              "postgres=POSTGRESQL",
              json_pack("{s:o, s:s, s:I, s:o, s:s, s:I, s:s}", "file",
                        ctl_json_text(ctl_text(ctl, "FILE")), "cluster_id", cluster, "index",
                        (json_int_t)point->index, "time", ctl_json_time(header->time_ms), "digest",
                        digest, "last_event", (json_int_t)point->last_event, "postgres", postgres));
}

static enum ctl_exit restore_folder(struct ctl *ctl, const struct backup_folder *folder,
                                    struct replay_target target, bool is_guess,
                                    struct ctl_servers *servers)
{
    const char *path = ctl_text(ctl, "FILE");
    const char *postgres = "skipped";
    struct restore_point point = {.folder = folder};
    struct snapshot_header header;
    enum ctl_exit rv = write_snapshot(path, target, is_guess, &point, &header);
    if (rv != CTL_OK) {
        return rv;
    }
    if (point.shards == 0) {
        postgres = "not used";
    } else if (servers->known.count > 0) {
        rv = servers_connect_any_schema(ctl, CONNECT_WRITE, SERVERS_HOLD_ANY, servers);
        rv = rv == CTL_OK ? restore_database(ctl, servers, &point, &postgres) : rv;
    } else if (!ctl_given(ctl, "no-postgres")) {
        ctl_say("warning: PostgreSQL was not restored. If the database was lost, repeat the "
                "command with --postgres-url");
    }
    if (rv != CTL_OK) {
        ctl_say("%s is complete, but PostgreSQL is not fully restored. Run the same command again "
                "to continue, once the cause is removed",
                path);
        return rv;
    }
    print_result(ctl, &point, &header, postgres);
    return CTL_OK;
}

enum ctl_exit backup_restore(struct ctl *ctl)
{
    struct ctl_servers servers = {0};
    struct replay_target target;
    struct backup_folder *folders = NULL;
    size_t count = 0;
    bool no_postgres = ctl_given(ctl, "no-postgres");
    if (no_postgres && ctl_value(ctl, "postgres-url")->explicit) {
        return ctl_usage(ctl, "--postgres-url and --no-postgres cannot be used together");
    }
    if (strcmp(ctl_text(ctl, "FILE"), "-") == 0) {
        return ctl_usage(ctl, "FILE must be a file, not standard output");
    }
    enum ctl_exit rv = read_target(ctl, &target);
    rv = rv == CTL_OK && !no_postgres ? servers_given(ctl, false, &servers) : rv;
    rv = rv == CTL_OK ? restore_list_folders(ctl, &folders, &count) : rv;
    if (rv == CTL_OK) {
        const struct backup_folder *folder = choose_folder(folders, count, target);
        bool is_guess = count > 1 && !ctl_given(ctl, "index");
        rv = folder != NULL ? restore_folder(ctl, folder, target, is_guess, &servers) : CTL_REFUSED;
    }
    backup_folders_close(folders, count);
    servers_release(&servers);
    return rv;
}
