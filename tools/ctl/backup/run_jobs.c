#include "tools/ctl/backup/run_jobs.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"

/* More log than this after a snapshot makes a restore slow. With much less, snapshots would be a
 * large part of the cost of a rush. */
#define LOG_SIZE_MAX   (2ull << 30)
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS   300000
#define JOB_NICENESS   10

static const struct {
    const char *name;
    enum run_result (*run)(const struct run_jobs *jobs);
} kinds[JOB_KINDS] = {
    [JOB_VERIFY] = {"the verification", run_verify},
    [JOB_PRUNE] = {"pruning", run_prune},
    [JOB_SNAPSHOT] = {"the snapshot", run_snapshot},
    [JOB_DUMP] = {"the PostgreSQL dump", run_dump},
};

/* ---- what the folder has ---- */

static const struct backup_files *files_of(const struct run_jobs *jobs, enum backup_kind kind)
{
    return &jobs->log->folder->files[kind];
}

const struct backup_file *run_jobs_newest_snapshot(const struct run_jobs *jobs)
{
    const struct backup_files *snapshots = files_of(jobs, BACKUP_SNAPSHOT);
    return snapshots->count > 0 ? &snapshots->items[snapshots->count - 1] : NULL;
}

static bool is_same_file(const struct backup_file *a, const struct backup_file *b)
{
    return a->index == b->index && a->modified_ms == b->modified_ms;
}

/* A time in the future counts as well, so that a clock that was set back does not stop the backup. */
static bool is_older(const struct backup_file *file, uint64_t limit_ms)
{
    int64_t age_ms = clock_wall_ms() - file->modified_ms;
    return age_ms >= (int64_t)limit_ms || age_ms < -(int64_t)(limit_ms + RUN_OVERDUE_MS);
}

bool run_jobs_log_is_usable(const struct run_jobs *jobs)
{
    const struct backup_file *newest = run_jobs_newest_snapshot(jobs);
    return newest != NULL && newest->index + 1 >= jobs->log->first_index &&
           (!is_same_file(newest, &jobs->checked) || is_same_file(newest, &jobs->verified));
}

static bool has_much_log_after(const struct run_jobs *jobs, const struct backup_file *snapshot)
{
    const struct backup_files *segments = files_of(jobs, BACKUP_SEGMENT);
    uint64_t size = 0;
    for (size_t i = 0; i < segments->count; i++) {
        size += segments->items[i].index > snapshot->index ? segments->items[i].size : 0;
    }
    return size >= LOG_SIZE_MAX && size >= snapshot->size;
}

/* Whether every server has a dump that is younger than the limit, with no gap in the log after it. */
static bool has_dumps(const struct run_jobs *jobs, uint64_t limit_ms)
{
    const struct postgres_servers *servers = &jobs->options->servers.known;
    const struct backup_files *dumps = files_of(jobs, BACKUP_DUMP);
    for (size_t s = 0; s < servers->count; s++) {
        bool found = false;
        for (size_t i = 0; i < dumps->count && !found; i++) {
            const struct backup_file *dump = &dumps->items[i];
            found = strcmp(dump->server, servers->items[s].name) == 0 &&
                    dump->index >= jobs->gap_index && !is_older(dump, limit_ms);
        }
        if (!found) {
            return false;
        }
    }
    return true;
}

static bool is_due(const struct run_jobs *jobs, enum run_job job)
{
    const struct backup_file *newest = run_jobs_newest_snapshot(jobs);
    const struct run_log *log = jobs->log;
    uint64_t interval_ms = jobs->options->snapshot_every_ms;
    bool usable = run_jobs_log_is_usable(jobs);
    switch (job) {
    case JOB_VERIFY:
        return usable && !is_same_file(newest, &jobs->checked) &&
               (log->saved_index >= newest->index || log->writer == NULL);
    case JOB_PRUNE:
        return jobs->must_prune && jobs->verified.index != 0;
    case JOB_SNAPSHOT:
        return log->same_history &&
               (!usable || is_older(newest, interval_ms) || has_much_log_after(jobs, newest));
    case JOB_DUMP:
        return log->same_history && usable && is_same_file(newest, &jobs->verified) &&
               !has_dumps(jobs, interval_ms);
    case JOB_KINDS:
        break;
    }
    return false;
}

void run_jobs_describe(const struct run_jobs *jobs, Holdfast__BackupState *state)
{
    const struct run_options *options = jobs->options;
    uint64_t limit_ms = 2 * options->snapshot_every_ms + RUN_OVERDUE_MS;
    bool had_time = clock_monotonic_ms() - jobs->started_ms >= RUN_OVERDUE_MS;
    state->verified_ms = jobs->verified.modified_ms;
    state->unverified = !is_same_file(&jobs->checked, &jobs->verified) ||
                        jobs->retries[JOB_SNAPSHOT].failures >= RUN_FAILURES_SHOWN ||
                        (had_time && is_older(&jobs->verified, limit_ms));
    state->gap = jobs->has_gap;
    state->lacks_database =
        !options->no_postgres &&
        (options->servers.known.count == 0 ||
         jobs->retries[JOB_DUMP].failures >= RUN_FAILURES_SHOWN ||
         (had_time && jobs->verified.index != jobs->gap_index && !has_dumps(jobs, limit_ms)));
}

/* ---- the child process ---- */

pid_t run_jobs_fork(void)
{
    pid_t parent = getpid();
    pid_t child = fork();
    if (child != 0) {
        return child;
    }
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid() != parent) {
        _exit(JOB_FAILED);
    }
    /* The locks and the connections are the parent's. A job that needs a node connects by itself. */
    closefrom(STDERR_FILENO + 1);
    (void)setpriority(PRIO_PROCESS, 0, JOB_NICENESS);
    return 0;
}

void run_jobs_kill(pid_t *child)
{
    if (*child > 0) {
        (void)kill(*child, SIGKILL);
        while (waitpid(*child, NULL, 0) < 0 && errno == EINTR) {
        }
        *child = 0;
    }
}

static void delay_retry(struct run_jobs *jobs, enum run_job job, unsigned failures)
{
    uint64_t delay_ms = (uint64_t)RETRY_FIRST_MS << (failures < 16 ? failures - 1 : 15);
    delay_ms = delay_ms < RETRY_MAX_MS ? delay_ms : RETRY_MAX_MS;
    jobs->retries[job].not_before_ms = clock_monotonic_ms() + delay_ms;
}

static void finish_verification(struct run_jobs *jobs, enum run_result result)
{
    jobs->checked = jobs->subject;
    if (result == JOB_FAILED) {
        /* The cure is a new snapshot. If that does not help, they must not fill the disk. */
        delay_retry(jobs, JOB_SNAPSHOT, jobs->retries[JOB_VERIFY].failures);
        return;
    }
    jobs->verified = jobs->subject;
    jobs->has_gap = result == JOB_FOUND_GAP;
    jobs->gap_index = jobs->has_gap ? jobs->subject.index : jobs->gap_index;
}

static void finish_job(struct run_jobs *jobs, enum run_result result)
{
    char error[BACKUP_ERROR_SIZE];
    enum run_job job = jobs->running;
    jobs->child = 0;
    jobs->retries[job].failures = result == JOB_FAILED ? jobs->retries[job].failures + 1 : 0;
    jobs->must_prune = job != JOB_PRUNE;
    if (job == JOB_VERIFY) {
        finish_verification(jobs, result);
    } else if (result == JOB_FAILED) {
        log_error("%s failed and will be retried", kinds[job].name);
        delay_retry(jobs, job, jobs->retries[job].failures);
    } else if (job == JOB_SNAPSHOT) {
        run_log_rotate(jobs->log); /* old log can be pruned only in whole segments */
        delay_retry(jobs, job, 1);
    }
    if (backup_folder_refresh(jobs->log->folder, error) < 0) {
        log_error("%s", error);
    }
}

static void start_job(struct run_jobs *jobs, enum run_job job)
{
    const struct backup_file *newest = run_jobs_newest_snapshot(jobs);
    jobs->running = job;
    jobs->subject = newest != NULL ? *newest : (struct backup_file){.index = 0};
    jobs->child = run_jobs_fork();
    if (jobs->child == 0) {
        jobs->log->ctl->session = NULL;
        log_exit((int)kinds[job].run(jobs));
    }
    if (jobs->child < 0) {
        log_error("cannot start %s: %s", kinds[job].name, strerror(errno));
        finish_job(jobs, JOB_FAILED);
    }
}

void run_jobs_stop(struct run_jobs *jobs)
{
    run_jobs_kill(&jobs->child);
}

static void collect_job(struct run_jobs *jobs)
{
    int status;
    if (waitpid(jobs->child, &status, WNOHANG) != jobs->child) {
        return;
    }
    if (WIFSIGNALED(status)) {
        log_error("%s was killed by signal %d", kinds[jobs->running].name, WTERMSIG(status));
    }
    bool is_known = WIFEXITED(status) && WEXITSTATUS(status) <= JOB_FOUND_GAP;
    finish_job(jobs, is_known ? (enum run_result)WEXITSTATUS(status) : JOB_FAILED);
}

void run_jobs_step(struct run_jobs *jobs)
{
    if (jobs->child > 0) {
        collect_job(jobs);
    }
    /* After a gap, nothing new can be restored until there is a snapshot, and a dump can take hours. */
    if (jobs->child > 0 && jobs->running == JOB_DUMP && !run_jobs_log_is_usable(jobs)) {
        run_jobs_stop(jobs);
    }
    for (enum run_job job = 0; job < JOB_KINDS && jobs->child == 0; job++) {
        if (clock_monotonic_ms() >= jobs->retries[job].not_before_ms && is_due(jobs, job)) {
            start_job(jobs, job);
        }
    }
}
