/* What the jobs of the backup service do: see run_jobs.h. */
#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "server/start/replay.h"
#include "tools/ctl/backup/pg_program.h"
#include "tools/ctl/backup/run_jobs.h"
#include "tools/ctl/backup/run_prune.h"
#include "tools/ctl/cluster/snapshot_download.h"

#define FIRST_DUMP_WAIT_MS 120000 /* creating the shards can take a minute */
#define FIRST_DUMP_POLL_MS 250

enum run_result run_snapshot(const struct run_jobs *jobs)
{
    const struct backup_folder *folder = jobs->log->folder;
    struct snapshot_download download = {.ctl = jobs->log->ctl};
    char path[BACKUP_PATH_SIZE];
    if (folder->files[BACKUP_SNAPSHOT].count > 0 && run_log_has_two_histories(jobs->log)) {
        return JOB_FAILED;
    }
    run_prune_unfinished(folder);
    bool ok = snapshot_download_open(&download) == CTL_OK;
    uint64_t index = ok ? replay_snapshot_index(&download.header) : 0;
    if (ok && (index == 0 ||
               memcmp(download.header.cluster_id, folder->cluster_id, CLUSTER_ID_SIZE) != 0)) {
        log_error("the snapshot of node %" PRIu64 " is from another cluster or a newer release",
                  download.node);
        ok = false;
    }
    backup_folder_path(folder, BACKUP_SNAPSHOT, index, NULL, path);
    ok = ok && snapshot_download_write(&download, path, true) == CTL_OK;
    if (ok) {
        log_info("saved %s bytes=%" PRIu64, path, download.size);
    }
    snapshot_download_close(&download);
    return ok ? JOB_DONE : JOB_FAILED;
}

/* Does what a restore would do: loads the snapshot and applies the saved log. */
static int replay_newest(const struct run_jobs *jobs, char error[static BACKUP_ERROR_SIZE])
{
    const struct replay_target target = {jobs->log->saved_index, INT64_MAX};
    struct replay *replay;
    if (replay_open(jobs->log->folder, &jobs->subject, NULL, &replay, error) < 0) {
        return -1;
    }
    enum replay_status status = REPLAY_APPLIED;
    while (status == REPLAY_APPLIED && replay_index(replay) < target.index) {
        status = replay_step(replay, target, error);
    }
    replay_close(replay);
    return status == REPLAY_BROKEN ? -1 : 0;
}

enum run_result run_verify(const struct run_jobs *jobs)
{
    struct backup_folder *folder = jobs->log->folder;
    const struct backup_files *snapshots = &folder->files[BACKUP_SNAPSHOT];
    const struct backup_file *newest = &jobs->subject;
    char error[BACKUP_ERROR_SIZE];
    if (replay_newest(jobs, error) < 0) {
        log_error("verification failed: %s; a new snapshot will be saved", error);
        return JOB_FAILED;
    }
    bool compares = snapshots->count > 1;
    if (compares &&
        replay_compare(folder, &snapshots->items[snapshots->count - 2], newest, error) < 0) {
        log_warn("%s is intact, but replaying the log from the previous snapshot does not "
                 "reproduce it: %s",
                 newest->path, error);
        return JOB_FOUND_GAP;
    }
    log_info("verified %s%s", newest->path,
             compares ? " and the log since the previous snapshot" : "");
    return JOB_DONE;
}

/* After a restore, the database belongs to the old cluster until `persist adopt`. The new cluster's log
 * could not roll such a dump forward. An additional server has no cluster id before its first shard. */
static bool is_own_database(const struct backup_folder *folder, PGconn *connection)
{
    char ours[CTL_CLUSTER_SIZE];
    char theirs[CTL_CLUSTER_SIZE];
    cluster_id_format(folder->cluster_id, ours);
    servers_read_cluster(connection, theirs);
    if (strcmp(ours, theirs) == 0) {
        return true;
    }
    if (theirs[0] == '\0') {
        log_warn("no cluster has written to the database yet, or this role may not read it");
    } else {
        log_warn("the database belongs to cluster %s, not to %s; after a restore, run holdfastctl "
                 "persist adopt",
                 theirs, ours);
    }
    return false;
}

static bool dump_server(const struct run_jobs *jobs, const char *server, PGconn *connection)
{
    char path[BACKUP_PATH_SIZE];
    char error[BACKUP_ERROR_SIZE];
    /* The snapshot was complete before the dump begins, so its log can roll the dump forward. */
    backup_folder_path(jobs->log->folder, BACKUP_DUMP, jobs->subject.index, server, path);
    if (pg_program_dump(connection, "holdfast", path, error) < 0) {
        log_error("PostgreSQL server '%s': %s", server, error);
        return false;
    }
    log_info("saved and verified %s", path);
    return true;
}

/* Whether the leader says that it is not connected to PostgreSQL and nothing was ever written. */
static bool awaits_first_connection(struct ctl *ctl)
{
    Holdfast__Response *response;
    const char *wrong;
    bool awaits = false;
    if (ctl_ask_quietly(ctl, ASK(PERSIST_STATUS, NULL, CLIENT_TARGET_LEADER), &response, &wrong) ==
        CTL_OK) {
        const Holdfast__PersistStatusResult *status = response->persist_status;
        awaits = status->configured && !status->connected;
        for (size_t i = 0; i < status->n_shards; i++) {
            awaits = awaits && status->shards[i]->sequence == 0;
        }
    }
    ctl_free(response);
    return awaits;
}

/* A new cluster creates its shards when it first connects. Until then, the database looks incomplete.
 * Only the first attempt waits, so a database that stays away is reported like any other failure. */
static void wait_for_new_cluster(const struct run_jobs *jobs)
{
    uint64_t interval_ms = jobs->options->snapshot_every_ms;
    uint64_t until_ms = clock_monotonic_ms() +
                        (interval_ms < FIRST_DUMP_WAIT_MS ? interval_ms : FIRST_DUMP_WAIT_MS);
    if (jobs->log->folder->files[BACKUP_DUMP].count > 0 || jobs->retries[JOB_DUMP].failures > 0 ||
        !awaits_first_connection(jobs->log->ctl)) {
        return;
    }
    log_info("the first dump waits until the cluster has connected to PostgreSQL");
    do {
        clock_sleep_ms(FIRST_DUMP_POLL_MS);
    } while (clock_monotonic_ms() < until_ms && awaits_first_connection(jobs->log->ctl));
}

enum run_result run_dump(const struct run_jobs *jobs)
{
    struct ctl_servers *servers = &jobs->options->servers;
    run_prune_unfinished(jobs->log->folder);
    wait_for_new_cluster(jobs);
    bool ok = !run_log_has_two_histories(jobs->log) &&
              servers_connect_any_schema(jobs->log->ctl, CONNECT_READ, SERVERS_HOLD_SHARDS,
                                         servers) == CTL_OK &&
              is_own_database(jobs->log->folder, servers->connections[0]);
    for (size_t i = 0; ok && i < servers->known.count; i++) {
        ok = dump_server(jobs, servers->known.items[i].name, servers->connections[i]);
    }
    servers_release(servers);
    return ok ? JOB_DONE : JOB_FAILED;
}

enum run_result run_prune(const struct run_jobs *jobs)
{
    const struct run_options *options = jobs->options;
    const struct run_retention retention = {
        .now_ms = clock_wall_ms(),
        .keep_ms = options->keep_ms,
        .verified_index = jobs->verified.index,
        .servers = options->no_postgres ? NULL : &options->servers.known};
    char error[BACKUP_ERROR_SIZE];
    if (run_prune_folder(jobs->log->folder, &retention, error) < 0) {
        log_error("%s", error);
        return JOB_FAILED;
    }
    return JOB_DONE;
}
