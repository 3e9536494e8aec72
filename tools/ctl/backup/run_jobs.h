/* run_jobs: the slow work of the backup service: snapshots, verification, pruning and dumps.
 *
 * One job runs at a time, in a child process with low priority. The log is therefore saved without a
 * pause, and a verification that runs out of memory does not end the service. What is due follows from
 * the files in the folder, so a restart needs no other state; it verifies the newest snapshot again.
 *
 * Failure modes: a job logs why it failed, and is retried with a growing delay. */
#ifndef TOOLS_CTL_BACKUP_RUN_JOBS_H
#define TOOLS_CTL_BACKUP_RUN_JOBS_H

#include <sys/types.h>

#include "tools/ctl/backup/run_log.h"
#include "tools/ctl/postgres/servers.h"

#define RUN_OVERDUE_MS     600000 /* a job that is this late is reported */
#define RUN_FAILURES_SHOWN 3 /* in a row; fewer are normal while a node or a database restarts */

struct run_options {
    const char *directory;
    uint64_t snapshot_every_ms, keep_ms;
    const char *checkout_url; /* or NULL */
    bool no_postgres;
    struct ctl_servers servers; /* not connected; none with no_postgres or without a URL */
};

/* In the order of their priority. */
enum run_job { JOB_VERIFY, JOB_PRUNE, JOB_DUMP, JOB_SNAPSHOT, JOB_KINDS };

/* The exit status of a job. */
enum run_result {
    JOB_DONE,
    JOB_FAILED,
    JOB_FOUND_GAP, /* JOB_VERIFY: the snapshot is good, but the previous one does not lead to it */
};

struct run_jobs {
    /* Set by the caller, who zeroes the rest. */
    struct run_options *options;
    struct run_log *log; /* with its ctl and folder */

    pid_t child; /* 0: no job runs */
    enum run_job running;
    struct backup_file subject;  /* the newest snapshot when the job started */
    struct backup_file checked;  /* the last snapshot whose verification ended */
    struct backup_file verified; /* the last one that passed it */
    uint64_t gap_index;          /* of the first snapshot after the last gap */
    bool has_gap, must_prune;
    uint64_t started_ms; /* monotonic: of the service */
    struct {
        unsigned failures; /* in a row */
        uint64_t not_before_ms;
    } retries[JOB_KINDS];
};

/* Collects a job that has ended, and starts the next one that is due. It does not wait. */
void run_jobs_step(struct run_jobs *jobs);
/* Kills the job that runs. */
void run_jobs_stop(struct run_jobs *jobs);

/* As fork. The child has a low priority and only the standard streams, and ends with its parent. */
pid_t run_jobs_fork(void);
/* Kills and collects such a child, unless *child is 0, and sets it to 0. */
void run_jobs_kill(pid_t *child);

/* The newest snapshot in the folder, or NULL. */
const struct backup_file *run_jobs_newest_snapshot(const struct run_jobs *jobs);
/* Whether a snapshot and the log after it lead to the last saved record, as far as is known. */
bool run_jobs_log_is_usable(const struct run_jobs *jobs);
/* Fills in verified_ms, unverified, gap and lacks_database. */
void run_jobs_describe(const struct run_jobs *jobs, Holdfast__BackupState *state);

/* The jobs themselves (run_tasks.c). Each runs in the child process and blocks. */
enum run_result run_verify(const struct run_jobs *jobs);
enum run_result run_snapshot(const struct run_jobs *jobs);
enum run_result run_dump(const struct run_jobs *jobs);
enum run_result run_prune(const struct run_jobs *jobs);

#endif
