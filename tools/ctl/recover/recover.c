/* holdfastctl recover: the checks, the plan and the confirmation. See recover.h. */
#include "tools/ctl/recover/recover.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"

/* The checkpoint is larger than the snapshot, and the log needs its first segment. */
#define DATA_SIZE_FACTOR 2
#define LOG_SIZE_MIN     (64ULL << 20)

/* ---- the temporary files ---- */

static void remove_work_dir(const struct recovery *r)
{
    DIR *d = opendir(r->work_dir);
    if (d == NULL) {
        return;
    }
    for (const struct dirent *e; (e = readdir(d)) != NULL;) {
        (void)unlinkat(dirfd(d), e->d_name, 0);
    }
    closedir(d);
    (void)rmdir(r->work_dir);
}

/* Its name is fixed, so that a run removes what a killed one has left. */
static bool create_work_dir(struct recovery *r)
{
    struct stat status;
    char name[sizeof r->work_dir];
    snprintf(name, sizeof name, ".holdfast-recover-%zu", r->setup.node_id);
    if (!guards_check_outside_data(r, ".") || !guards_check_working_directory()) {
        return false;
    }
    if (lstat(name, &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == geteuid()) {
        memcpy(r->work_dir, name, sizeof name);
        remove_work_dir(r);
    }
    if (mkdir(name, 0700) != 0) {
        ctl_say("cannot create %s in the working directory: %s", name, strerror(errno));
        ctl_hint("the same command in a directory that has room for a snapshot");
        return false;
    }
    memcpy(r->work_dir, name, sizeof name);
    snprintf(r->snapshot, sizeof r->snapshot, "%s/snapshot", name);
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
    if (!guards_check_outside_data(r, operand) || !source_read(r, operand) || !check_space(r)) {
        return false;
    }
    return r->record.stage >= STAGE_STARTED ||
           (source_check(r, operand) && recover_database_inspect(r) && source_check_dumps(r));
}

/* Somebody who repeats a finished recovery may only want to see its summary again. */
static void mention_earlier(const struct recovery *r)
{
    if (r->record.stage == STAGE_NONE && r->earlier.stage >= STAGE_STARTED &&
        strcmp(r->record.request, r->earlier.request) == 0 &&
        installation_has_data_of(r, r->earlier.cluster_id)) {
        ctl_say("note: this host has already been recovered with this command, as cluster %s",
                r->earlier.cluster_id);
    }
}

static void warn_of_newer_node(const struct recovery *r)
{
    if (r->has_backup && source_find_target(r) == NULL && r->old_index > r->record.index) {
        ctl_say("warning: the data of an old node is intact, and has %" PRIu64
                " log entries more than the backup",
                r->old_index - r->record.index);
        ctl_hint(
            "start the old cluster if you can. Otherwise 'holdfastctl snapshot save --node ID' "
            "keeps those entries: see docs/reference/manual-restore.md");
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
    host_clear_environment();
    (void)host_lock_directory(s);
    bool good = installation_read(r) && recover_record_read(r) && create_work_dir(r) &&
                check_all(r, operand);
    mention_earlier(r);
    if (good) {
        warn_of_newer_node(r);
    }
    if (!good) {
        ctl_say("nothing was changed");
        return CTL_FAILURE;
    }
    return carry_out(r);
}

enum ctl_exit recover_run(struct ctl *ctl)
{
    struct recovery *r = check_calloc(1, sizeof *r);
    r->setup = (struct setup){.ctl = ctl, .answers = json_object(), .files = json_object()};
    enum ctl_exit rv = recover(r);
    remove_work_dir(r);
    ctl_close(&r->session);
    json_decref(r->losses);
    json_decref(r->setup.answers);
    json_decref(r->setup.files);
    free(r);
    return rv;
}
