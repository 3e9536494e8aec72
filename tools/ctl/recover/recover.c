/* holdfastctl recover: the checks, the plan and the confirmation. See recover.h. */
#include "tools/ctl/recover/recover.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "tools/ctl/check/checkup.h"

/* The checkpoint is larger than the snapshot, and the log needs its first segment. */
#define DATA_SIZE_FACTOR 2
#define LOG_SIZE_MIN     (64ULL << 20)

/* ---- the temporary files ---- */

/* A copy of r->work_dir, for the signal handler. Empty until the directory is ours. */
static char work_dir[RECOVER_WORK_DIR_SIZE];

/* Calls only what a signal handler may call. */
static void remove_work_dir(void)
{
    static const char *const names[] = {"snapshot",    "snapshot.part", "newest",
                                        "newest.part", "abandoned",     "bundle"};
    int fd = open(work_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return;
    }
    for (size_t i = 0; i < ARRAY_COUNT(names); i++) {
        (void)unlinkat(fd, names[i], 0);
    }
    close(fd);
    (void)rmdir(work_dir);
}

static void remove_work_dir_and_end(int number)
{
    remove_work_dir();
    (void)signal(number, SIG_DFL);
    (void)raise(number);
}

/* The hidden directory has every order, so Ctrl-C must not leave it behind. */
static void catch_interruptions(void)
{
    static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    for (size_t i = 0; i < ARRAY_COUNT(numbers); i++) {
        if (signal(numbers[i], remove_work_dir_and_end) == SIG_IGN) {
            (void)signal(numbers[i], SIG_IGN);
        }
    }
}

/* It is named after the installation, whose lock this command holds, so that a run removes what a killed one has left. */
static bool create_work_dir(struct recovery *r)
{
    struct stat status;
    if (!guards_check_outside_data(r, ".") || !guards_check_working_directory()) {
        return false;
    }
    snprintf(r->work_dir, sizeof r->work_dir, ".holdfast-recover-%08" PRIx32,
             crc32c(0, r->setup.dir, strlen(r->setup.dir)));
    snprintf(r->snapshot, sizeof r->snapshot, "%s/snapshot", r->work_dir);
    if (lstat(r->work_dir, &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == geteuid()) {
        memcpy(work_dir, r->work_dir, sizeof work_dir);
        remove_work_dir();
    }
    if (mkdir(r->work_dir, 0700) != 0) {
        ctl_say("cannot create %s in the working directory: %s", r->work_dir, strerror(errno));
        ctl_hint("the same command in a directory that has room for a snapshot");
        return false;
    }
    memcpy(work_dir, r->work_dir, sizeof work_dir);
    catch_interruptions();
    return true;
}

/* ---- before the plan ---- */

static enum ctl_exit check_operand(struct recovery *r, const char *operand)
{
    struct ctl *ctl = r->setup.ctl;
    struct stat status = {0};
    if (strcmp(operand, "-") != 0 && stat(operand, &status) != 0) {
        ctl_say("%s: %s", operand, strerror(errno));
        ctl_hint("a copy of the backup directory, such as " SERVICES_BACKUP_DIR
                 "; on the other hosts, the " RECOVER_BUNDLE " that the first host has written");
        return CTL_FAILURE;
    }
    r->has_backup = S_ISDIR(status.st_mode);
    if (ctl_given(ctl, "time") && ctl_given(ctl, "index")) {
        return ctl_usage(ctl, "--time and --index cannot be used together");
    }
    if (!r->has_backup && (ctl_given(ctl, "time") || ctl_given(ctl, "index"))) {
        return ctl_usage(ctl, "--time and --index need a backup directory, not a bundle");
    }
    return CTL_OK;
}

static bool check_space(const struct recovery *r)
{
    struct stat snapshot;
    if (stat(r->snapshot, &snapshot) != 0 || installation_has_data_of(r, r->record.cluster_id)) {
        return true;
    }
    return preflight_writable(r->setup.data_dir,
                              DATA_SIZE_FACTOR * (uint64_t)snapshot.st_size + LOG_SIZE_MIN);
}

static bool check_all(struct recovery *r, const char *operand)
{
    if (!r->has_backup) {
        return recover_bundle_read(r, operand) && guards_check_old_cluster(r) && check_space(r);
    }
    if (!guards_check_outside_data(r, operand) || !source_read(r, operand) || !check_space(r) ||
        !recover_checkout_inspect(r, operand)) {
        return false;
    }
    return r->record.stage >= STAGE_STARTED ||
           (guards_check_snapshot(r, operand) && source_check(r, operand) &&
            recover_database_inspect(r) && recover_database_compare(r) && source_check_dumps(r) &&
            guards_check_newer_nodes(r) && source_choose_first_index(r));
}

/* Somebody who has stopped the node, or changed a word of the command, may not mean to begin again. */
static void mention_earlier(const struct recovery *r)
{
    const struct recover_record *earlier = &r->earlier;
    if (!r->has_backup || r->record.stage != STAGE_NONE || earlier->stage == STAGE_NONE ||
        !installation_has_data_of(r, earlier->cluster_id)) {
        return;
    }
    if (earlier->stage < STAGE_FINISHED) {
        ctl_say("note: this command does not continue the interrupted recovery from %s",
                earlier->request);
        ctl_hint("the same backup and options as before, to continue that recovery");
    } else if (strcmp(r->record.request, earlier->request) == 0 && !r->has_two_histories) {
        ctl_say("note: this host has already been recovered with this command, as cluster %s",
                earlier->cluster_id);
        ctl_hint(
            "to keep that cluster, make sure that its services run, and see holdfastctl status");
    }
}

/* These cannot be refusals: a lost host never answers, and once the recovery has begun, the database belongs to the new
 * cluster. */
static void warn_of_newer_nodes(const struct recovery *r)
{
    if (r->has_backup && (source_find_target(r) != NULL || r->has_two_histories)) {
        return; /* the old nodes' later state is not wanted */
    }
    if (r->old_index > r->record.index) {
        ctl_say("warning: the data of an old node is intact, and has %" PRIu64
                " log entries more than the backup. They may include orders, whose units the "
                "recovered cluster would sell again",
                r->old_index - r->record.index);
    }
    if (r->has_backup && r->unasked[0] != '\0') {
        ctl_say("warning: these members could not be asked: %s. If their data is intact, it may "
                "have orders that the backup lacks",
                r->unasked);
    }
    if (r->has_backup && r->unasked[0] != '\0') {
        ctl_hint("start the old nodes that are intact, and continue only if they are no "
                 "majority or report a rollback: " RECOVER_SURVIVOR_ADVICE);
    } else if (r->old_index > r->record.index) {
        ctl_hint("keep the old data, and check the last payments before you resume "
                 "selling: " RECOVER_SURVIVOR_ADVICE);
    }
}

/* ---- the plan ---- */

static enum ctl_exit carry_out(struct recovery *r)
{
    struct setup *s = &r->setup;
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(r->record.time_ms, time);
    json_t *plan = plan_make(s, recover_steps, recover_steps_count);
    size_t count = plan_print(s, plan);
    bool is_dry = ctl_given(s->ctl, "dry-run");
    enum ctl_exit rv = CTL_OK;
    if (!is_dry && r->record.stage < STAGE_STARTED) {
        rv = r->has_backup
                 ? ctl_confirm(s->ctl, "recover", "the shop will go back to its state of %s", time)
                 : ctl_confirm(s->ctl, "recover",
                               "this node will become a member of the restored cluster");
        /* The backup took time to read, and the question may have been open for hours. */
        if (rv == CTL_OK && !(guards_check_old_cluster(r) && guards_check_newer_nodes(r))) {
            ctl_say("nothing was changed");
            rv = CTL_FAILURE;
        }
    }
    if (rv == CTL_OK && !is_dry) {
        rv = plan_run(s, recover_steps, plan, count) ? CTL_OK : CTL_FAILURE;
    }
    json_decref(plan);
    if (rv == CTL_OK && !is_dry) {
        summary_print(r);
        rv = recover_record_write(r, STAGE_FINISHED) ? CTL_OK : CTL_FAILURE;
    }
    return rv;
}

static enum ctl_exit recover(struct recovery *r)
{
    struct setup *s = &r->setup;
    const char *operand = ctl_text(s->ctl, "BACKUP");
    enum ctl_exit rv = answers_choose_directories(s);
    rv = rv == CTL_OK ? check_operand(r, operand) : rv;
    if (rv != CTL_OK) {
        return rv;
    }
    if (s->uses_systemd && !preflight_system(s)) {
        return CTL_FAILURE;
    }
    checkup_clear_environment();
    (void)host_lock_directory(s); /* installation_read reports a missing directory */
    bool good = installation_read(r) && recover_record_read(r) && create_work_dir(r) &&
                check_all(r, operand);
    mention_earlier(r);
    if (!good) {
        ctl_say("nothing was changed");
        return CTL_FAILURE;
    }
    warn_of_newer_nodes(r);
    return carry_out(r);
}

enum ctl_exit recover_run(struct ctl *ctl)
{
    struct recovery *r = check_calloc(1, sizeof *r);
    r->setup = (struct setup){.ctl = ctl, .answers = json_object(), .files = json_object()};
    enum ctl_exit rv = recover(r);
    remove_work_dir();
    ctl_close(&r->session);
    parse_close(&r->session.arguments);
    json_decref(r->losses);
    json_decref(r->setup.answers);
    json_decref(r->setup.files);
    free(r);
    return rv;
}
