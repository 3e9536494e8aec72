/* What recover refuses on any host: an old cluster that still runs or has later orders, a revoked credential, and an unsafe
 * place for its files. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "raft/log/wal_inspect.h"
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

/* What the log of an old node shows. */
struct old_log {
    uint64_t last_change;
    bool is_rolled_back; /* It ends in the hold after a rollback, so its changes are not wanted. */
};

/* An idle leader logs the time, and what PostgreSQL has acknowledged. Neither is a change. */
static void read_record_cb(void *ctx, const struct wal_inspect_segment *, uint64_t,
                           const struct record_header *record)
{
    struct old_log *log = ctx;
    struct batch_reader batch;
    const void *data;
    size_t size;
    if (record->type != RECORD_COMMAND) {
        return;
    }
    bool is_readable = batch_open(&batch, record_data(record), record->size) == 0;
    bool is_change = !is_readable;
    while (is_readable && batch_next(&batch, &data, &size) > 0) {
        struct command c;
        unsigned kind = command_kind_of(data, size);
        if (kind == COMMAND_HOLD_SET && command_decode(&c, data, size) == 0) {
            log->is_rolled_back = c.hold_set.reason == HOLD_REASON_ROLLBACK;
        }
        is_change = is_change || kind != COMMAND_PERSIST_ACK;
    }
    if (is_change && record->index > log->last_change) {
        log->last_change = record->index;
    }
}

/* Returns the last index of an intact data directory that may hold a wanted change. Any entry that has left the log may. */
static uint64_t find_last_change(const char *data_dir, const struct data_dir_report *report)
{
    char path[PATH_MAX];
    struct wal_inspection inspection;
    struct old_log log = {.last_change = report->base_index};
    if (snprintf(path, sizeof path, "%s/log", data_dir) >= (int)sizeof path ||
        wal_inspect(path, read_record_cb, &log, &inspection) < 0) {
        return report->last_index;
    }
    wal_inspection_close(&inspection);
    return log.is_rolled_back ? 0 : log.last_change;
}

static bool check_old_data(struct recovery *r)
{
    if (installation_has_data_of(r, r->record.cluster_id)) {
        return true;
    }
    struct data_dir_report *report = check_calloc(1, sizeof *report);
    enum data_dir_result result = data_dir_verify(r->setup.data_dir, report);
    note_index(r, report->last_index);
    if (result == DATA_DIR_OK) {
        uint64_t last_change = find_last_change(r->setup.data_dir, report);
        r->old_index = last_change > r->old_index ? last_change : r->old_index;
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

/* A bundle and an interrupted recovery carry a decision that was made earlier. After a rollback, the nodes have the wrong
 * history. */
bool guards_check_newer_nodes(const struct recovery *r)
{
    if (!r->has_backup || r->record.stage != STAGE_NONE || source_find_target(r) != nullptr ||
        r->has_two_histories || r->old_index <= r->record.index) {
        return true;
    }
    ctl_say("the data of an old node is intact, and has %" PRIu64
            " log entries more than the backup. They may include orders, whose units the "
            "recovered cluster would sell again",
            r->old_index - r->record.index);
    ctl_hint("to keep them, start the old nodes that are intact: " RECOVER_SURVIVOR_ADVICE
             ". To give them up, name the backup's state with --index %" PRIu64
             ", or an earlier one with --time",
             r->record.index);
    return false;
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
