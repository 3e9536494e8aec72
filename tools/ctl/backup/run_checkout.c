#include "tools/ctl/backup/run_checkout.h"

#include <errno.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "storage/postgres/connection/connect.h"
#include "tools/ctl/backup/checkout_dumps.h"
#include "tools/ctl/backup/pg_program.h"
#include "tools/ctl/backup/run_prune.h"

#define INTERVAL_MS   120000
#define RETRY_STEP_MS 1000 /* is added to the delay with each failure */

/* ---- the child process ---- */

/* The dumps of a service that has started on an empty database must not displace the real ones. */
static int check_installation(const struct backup_folder *folder, const char *id, char *error)
{
    const struct backup_files *dumps = &folder->files[BACKUP_DUMP];
    if (dumps->count > 0 && strcmp(dumps->items[dumps->count - 1].server, id) != 0) {
        return backup_fail(error,
                           "it was emptied or replaced after the last dump in %s; restore that "
                           "dump, or move the folder away if you no longer need its buyers",
                           folder->path);
    }
    if (id[0] == '\0') {
        return backup_fail(error,
                           "it has no schema checkout; start the service, or correct the URL");
    }
    return 0;
}

static int save_dump(const struct run_options *options, PGconn *c, struct backup_folder *folder,
                     char *error)
{
    char id[BACKUP_SERVER_SIZE];
    char path[BACKUP_PATH_SIZE];
    uint64_t now_ms = (uint64_t)clock_wall_ms();
    if (backup_folder_create_named(options->directory, CHECKOUT_DUMPS_FOLDER, folder, error) < 0 ||
        checkout_dumps_read_installation(c, id, error) < 0 ||
        check_installation(folder, id, error) < 0) {
        return -1;
    }
    run_prune_unfinished(folder);
    backup_folder_path(folder, BACKUP_DUMP, now_ms, id, path);
    if (pg_program_dump(c, "checkout", path, error) < 0 ||
        backup_folder_refresh(folder, error) < 0) {
        return -1;
    }
    log_info("saved and verified %s", path);
    return checkout_dumps_prune(folder, now_ms, options->keep_ms, error);
}

static enum run_result dump_database(const struct run_options *options)
{
    char error[BACKUP_ERROR_SIZE];
    struct backup_folder folder = {0};
    const struct connect_config config = {
        .url = options->checkout_url, .application_name = "holdfastctl", .purpose = CONNECT_READ};
    PGconn *c = connect_database(&config, error);
    bool ok = c != NULL && save_dump(options, c, &folder, error) == 0;
    if (!ok) {
        log_error("cannot back up the checkout service's database: %s", error);
    }
    backup_folder_close(&folder);
    PQfinish(c);
    return ok ? JOB_DONE : JOB_FAILED;
}

/* ---- the schedule ---- */

static void finish_dump(struct run_checkout *checkout, bool ok)
{
    uint64_t interval_ms = checkout->options->snapshot_every_ms;
    interval_ms = interval_ms < INTERVAL_MS ? interval_ms : INTERVAL_MS;
    checkout->child = 0;
    checkout->failures = ok ? 0 : checkout->failures + 1;
    uint64_t retry_ms = (uint64_t)checkout->failures * RETRY_STEP_MS;
    checkout->due_ms =
        clock_monotonic_ms() + (!ok && retry_ms < interval_ms ? retry_ms : interval_ms);
}

void run_checkout_step(struct run_checkout *checkout)
{
    int status;
    if (checkout->child > 0 && waitpid(checkout->child, &status, WNOHANG) == checkout->child) {
        finish_dump(checkout, status == 0);
    }
    if (checkout->options->checkout_url == NULL || checkout->child > 0 ||
        clock_monotonic_ms() < checkout->due_ms) {
        return;
    }
    checkout->begun_ms = clock_monotonic_ms();
    checkout->child = run_jobs_fork();
    if (checkout->child == 0) {
        log_exit((int)dump_database(checkout->options));
    }
    if (checkout->child < 0) {
        log_error("cannot start the dump of the checkout service's database: %s", strerror(errno));
        finish_dump(checkout, false);
    }
}

bool run_checkout_is_failing(const struct run_checkout *checkout)
{
    return checkout->failures >= RUN_FAILURES_SHOWN ||
           (checkout->child > 0 && clock_monotonic_ms() - checkout->begun_ms >= RUN_OVERDUE_MS);
}
