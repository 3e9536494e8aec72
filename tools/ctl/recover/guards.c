/* What recover refuses on any host: an old cluster that still runs, and an unsafe place for its files. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "server/start/data_dir.h"
#include "tools/ctl/recover/recover.h"

static void hint_stop(const struct recovery *r)
{
    ctl_hint("if you want to replace it, stop it on every host first: %s",
             r->setup.uses_systemd ? "systemctl stop holdfastd" : "end holdfastctl serve");
}

static void note_index(struct recovery *r, uint64_t index)
{
    r->known_index = index > r->known_index ? index : r->known_index;
}

/* Nodes without a leader sell nothing, and recover stops each of them on its own host. */
static bool check_nodes(struct recovery *r)
{
    const struct recover_survey survey = nodes_survey(r, &r->record);
    char cluster_id[CTL_CLUSTER_SIZE];
    if (nodes_find_other_leader(r, &survey, cluster_id)) {
        ctl_say("cluster %s is still running on these hosts, and has a leader", cluster_id);
    } else if (2 * survey.silent > survey.count) {
        ctl_say("nodes listen at the addresses %s, but do not answer, so they may still be selling",
                r->members);
    } else {
        note_index(r, survey.other_index);
        r->old_index = survey.other_index;
        return true;
    }
    hint_stop(r);
    return false;
}

static bool check_old_data(struct recovery *r)
{
    if (installation_has_data_of(r, r->record.cluster_id)) {
        return true;
    }
    struct data_dir_report *report = check_calloc(1, sizeof *report);
    enum data_dir_result result = data_dir_verify(r->setup.data_dir, report);
    note_index(r, report->last_index);
    if (result == DATA_DIR_OK && report->last_index > r->old_index) {
        r->old_index = report->last_index;
    }
    free(report);
    if (result == DATA_DIR_IN_USE &&
        !(r->setup.uses_systemd && units_is("is-active", services[SERVICE_NODE].unit))) {
        ctl_say("a node is still running in %s", r->setup.data_dir);
        hint_stop(r);
        return false;
    }
    return true;
}

bool guards_check_old_cluster(struct recovery *r)
{
    return r->record.stage >= STAGE_STARTED || (check_nodes(r) && check_old_data(r));
}

bool guards_check_working_directory(void)
{
    struct stat status;
    if (geteuid() != 0 || stat(".", &status) != 0) {
        return true;
    }
    const char *sudo_uid = getenv("SUDO_UID");
    bool is_own =
        status.st_uid == 0 || (sudo_uid != NULL && status.st_uid == strtoul(sudo_uid, NULL, 10));
    bool is_shared = (status.st_mode & (S_IWGRP | S_IWOTH)) != 0 && (status.st_mode & S_ISVTX) == 0;
    if (is_own && !is_shared) {
        return true;
    }
    ctl_say(
        "other users can replace files in the working directory, where recover keeps the snapshot");
    ctl_hint("the same command in another working directory, such as /root");
    return false;
}

bool guards_check_outside_data(const struct recovery *r, const char *path)
{
    char inner[PATH_MAX];
    char data[PATH_MAX];
    if (realpath(path, inner) == NULL || realpath(r->setup.data_dir, data) == NULL ||
        !preflight_is_below(inner, data)) {
        return true;
    }
    ctl_say("%s is in the data directory, which recover moves aside", inner);
    ctl_hint("a working directory and a backup outside %s", data);
    return false;
}
