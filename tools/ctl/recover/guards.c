/* What recover refuses on any host: an old cluster that still runs, a revoked credential, and an unsafe place for its files. */
#include <sodium.h>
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
bool guards_check_nodes(struct recovery *r)
{
    const struct recover_survey survey = nodes_survey(r, &r->record);
    char cluster_id[CTL_CLUSTER_SIZE];
    if (nodes_find_other_leader(r, &survey, cluster_id)) {
        ctl_say("cluster %s is still running on these hosts, and has a leader", cluster_id);
    } else if (r->has_backup && survey.held_address[0] != '\0') {
        ctl_say("the node at %s already belongs to a recovered cluster, and this command would "
                "begin a second one",
                survey.held_address);
        ctl_hint("holdfastctl recover " RECOVER_BUNDLE
                 ", with the file from the host that was recovered first");
    } else if (2 * survey.silent > survey.count) {
        ctl_say("nodes listen at the addresses %s, but do not answer, so they may still be selling",
                r->members);
    } else {
        note_index(r, survey.other_index);
        r->old_index = survey.other_index;
        memcpy(r->unasked, survey.unasked, sizeof r->unasked);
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
    return r->record.stage >= STAGE_STARTED || (guards_check_nodes(r) && check_old_data(r));
}

/* The export may be older than the revocation, and the restored node would then not answer this command. */
static bool check_credential(const struct recovery *r, const struct engine *e)
{
    const char *file = ctl_text(&r->session, "cluster-key-file");
    struct link_keys keys;
    bool good = ctl_read_keys(file, &keys) == CTL_OK;
    if (good && engine_is_revoked(e, str_from(keys.credential.name))) {
        ctl_say("the credential %s in %s has been revoked", keys.credential.name, file);
        installation_hint_credential(r);
        good = false;
    }
    sodium_memzero(&keys, sizeof keys);
    return good;
}

bool guards_check_snapshot(struct recovery *r, const char *origin)
{
    struct engine *e;
    char error[SNAPSHOT_ERROR_SIZE];
    if (snapshot_load(r->snapshot, &r->header, NULL, &e, error) < 0) {
        ctl_say("%s is incomplete or damaged: %s", origin, error);
        ctl_hint("copy it again from the host with the backup");
        return false;
    }
    bool good = check_credential(r, e);
    engine_destroy(e);
    return good;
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
