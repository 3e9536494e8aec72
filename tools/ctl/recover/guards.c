/* What recover refuses on any host: an old cluster that still runs, a full disk, and files among the old data. */
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/check.h"
#include "server/start/data_dir.h"
#include "tools/ctl/recover/recover.h"

#define MIB (1ULL << 20)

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
    struct recover_status status;
    if (installation_probe_nodes(r).listening == 0) {
        return true;
    }
    if (installation_ask(r, CLIENT_TARGET_LEADER, &status)) {
        if (strcmp(status.cluster_id, r->record.cluster_id) == 0) {
            return true;
        }
        ctl_say("cluster %s is still running on these hosts, and has a leader", status.cluster_id);
    } else if (installation_ask(r, CLIENT_TARGET_ANY, &status)) {
        if (strcmp(status.cluster_id, r->record.cluster_id) != 0) {
            note_index(r, status.last_index);
            r->old_index = status.last_index;
        }
        return true;
    } else {
        ctl_say(
            "a node listens at one of the addresses %s, but does not answer, so it may still be "
            "selling",
            r->members);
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
    r->old_index = result == DATA_DIR_OK ? report->last_index : r->old_index;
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

bool guards_check_outside_data(const struct recovery *r, const char *path)
{
    char inner[PATH_MAX];
    char data[PATH_MAX];
    if (realpath(path, inner) == NULL || realpath(r->setup.data_dir, data) == NULL) {
        return true;
    }
    size_t length = strlen(data);
    if (strncmp(inner, data, length) != 0 || (inner[length] != '/' && inner[length] != '\0')) {
        return true;
    }
    ctl_say("%s is in the data directory, which recover moves aside", inner);
    ctl_hint("a working directory and a backup outside %s", data);
    return false;
}

bool guards_check_space(const char *path, uint64_t bytes, const char *cure)
{
    char copy[PATH_MAX];
    struct statvfs disk;
    char *existing = str_copy(copy, sizeof copy, str_from(path)) ? copy : NULL;
    while (existing != NULL && statvfs(existing, &disk) != 0) {
        existing = strlen(existing) > 1 ? dirname(existing) : NULL;
    }
    if (existing == NULL || (uint64_t)disk.f_bavail * disk.f_frsize >= bytes) {
        return true;
    }
    ctl_say("the disk of %s has %" PRIu64 " MiB free, and recover needs %" PRIu64 " MiB",
            strcmp(path, ".") == 0 ? "the working directory" : path,
            (uint64_t)(disk.f_bavail * disk.f_frsize / MIB), (uint64_t)((bytes + MIB - 1) / MIB));
    ctl_hint("%s", cure);
    return false;
}
