/* The bundle for the other hosts: the record as one line of JSON, followed by the snapshot, which has its own checksums.
 *
 * All hosts get the same file, because each knows its node's ID from node.ini. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/file.h"
#include "tools/ctl/recover/recover.h"

#define HEADER_SIZE_MAX (4 * sizeof(struct recover_record))

/* Writes a new file: the header, then the rest of the input. */
static bool copy(const char *header, FILE *input, const char *input_name, const char *path)
{
    static char buffer[1 << 16];
    mode_t mask = umask(077);
    FILE *output = fopen(path, "wxe");
    (void)umask(mask);
    bool good = output != NULL && fputs(header, output) >= 0;
    for (size_t size; good && (size = fread(buffer, 1, sizeof buffer, input)) > 0;) {
        good = fwrite(buffer, 1, size, output) == size;
    }
    if (good && ferror(input) != 0) {
        ctl_say("cannot read %s: %s", input_name, strerror(errno));
        (void)fclose(output);
        return false;
    }
    good = good && fflush(output) == 0 && fsync(fileno(output)) == 0;
    if (!good) {
        ctl_say("cannot write %s: %s", path, strerror(errno));
        ctl_hint("the same command in another working directory");
    }
    if (output != NULL) {
        (void)fclose(output);
    }
    return good;
}

bool recover_bundle_write(const struct recovery *r)
{
    char path[sizeof r->work_dir + 16];
    snprintf(path, sizeof path, "%s/bundle", r->work_dir);
    FILE *snapshot = fopen(r->snapshot, "re");
    if (snapshot == NULL) {
        ctl_say("cannot read %s: %s", r->snapshot, strerror(errno));
        return false;
    }
    json_t *record = recover_record_pack(&r->record);
    char *json = json_dumps(record, JSON_COMPACT);
    struct text header = TEXT_INIT;
    CHECK(json != NULL);
    text_appendf(&header, "%s\n", json);
    bool good = copy(text_cstring(&header), snapshot, r->snapshot, path);
    if (good && (rename(path, RECOVER_BUNDLE) != 0 || file_sync(".") != 0)) {
        ctl_say("cannot write " RECOVER_BUNDLE ": %s", strerror(errno));
        good = false;
    }
    text_close(&header);
    free(json);
    json_decref(record);
    (void)fclose(snapshot);
    return good;
}

/* ---- reading ---- */

static bool read_header(struct recovery *r, FILE *input, const char *name)
{
    static char line[HEADER_SIZE_MAX];
    json_t *record = fgets(line, sizeof line, input) != NULL ? json_loads(line, 0, NULL) : NULL;
    bool good = recover_record_unpack(&r->record, record, name);
    if (!good) {
        ctl_hint("a backup directory, or the " RECOVER_BUNDLE
                 " that recover has written on the host "
                 "with the backup. For a single snapshot, see docs/reference/manual-restore.md");
    }
    json_decref(record);
    return good;
}

/* In any order. */
static bool has_same_members(const struct recovery *r)
{
    struct checkup_member theirs;
    struct checkup_member ours;
    for (const char *at = r->record.members; checkup_next_member(&at, &theirs);) {
        if (!installation_find_member(r, strtoull(theirs.id, NULL, 10), &ours) ||
            strcmp(ours.raft, theirs.raft) != 0 || strcmp(ours.node, theirs.node) != 0) {
            return false;
        }
    }
    return strlen(r->record.members) == strlen(r->members);
}

static bool check_host(const struct recovery *r)
{
    const struct recover_record *record = &r->record;
    if (!has_same_members(r)) {
        ctl_say("the bundle has the members %s, but %s lists %s", record->members,
                files_path(&r->setup, "node.ini").text, r->members);
        ctl_hint("the same line `member` on every host");
        return false;
    }
    if (r->earlier.first_index > record->first_index) {
        ctl_say("this host has been part of a later recovery than that of the bundle");
        ctl_hint("the newest " RECOVER_BUNDLE);
        return false;
    }
    return true;
}

/* A node that has voted must not forget that, so it is restored at most once. */
static bool continue_earlier(struct recovery *r)
{
    if (strcmp(r->earlier.cluster_id, r->record.cluster_id) == 0) {
        r->record.stage = r->earlier.stage;
    }
    if (r->record.stage >= STAGE_STARTED && !installation_has_data_of(r, r->record.cluster_id)) {
        ctl_say("this node has already been a member of cluster %s, and has lost its data since",
                r->record.cluster_id);
        ctl_hint("start the node, which then copies the data from the others. If they have lost "
                 "it too, run recover with the backup directory again");
        return false;
    }
    return true;
}

/* A new host remembers no earlier recovery, so only the running cluster can tell whether the bundle is still current. That it
 * accepts this host's credential also proves that both belong to the same shop. */
static bool check_cluster(struct recovery *r)
{
    if (installation_has_data_of(r, r->record.cluster_id)) {
        return true;
    }
    const struct recover_survey survey = nodes_survey(r, &r->record);
    if (survey.has_begun && !survey.has_leader) {
        ctl_say("the bundle is outdated: its cluster %s has already run, and has no leader now",
                r->record.cluster_id);
        ctl_hint("start the other nodes. If most of them have lost their data, run recover with "
                 "the backup directory again, which writes a new bundle");
        return false;
    }
    if (survey.restored == 0) {
        ctl_say("no node of the bundle's cluster %s answers at %s", r->record.cluster_id,
                r->members);
        ctl_hint(
            "start the services on the host that wrote the bundle, and check that this host "
            "reaches it with the keys of the same shop. If that host is lost, run recover with "
            "the backup directory again");
        return false;
    }
    r->joins_empty = survey.has_leader && !survey.is_on_hold;
    return true;
}

bool recover_bundle_read(struct recovery *r, const char *path)
{
    bool is_stdin = strcmp(path, "-") == 0;
    const char *name = is_stdin ? "the input" : path;
    FILE *input = is_stdin ? stdin : fopen(path, "re");
    if (input == NULL) {
        ctl_say("cannot read %s: %s", path, strerror(errno));
        return false;
    }
    bool good =
        read_header(r, input, name) && check_host(r) && continue_earlier(r) &&
        (r->record.stage >= STAGE_STARTED || (copy("", input, name, r->snapshot) &&
                                              guards_check_snapshot(r, name) && check_cluster(r)));
    if (!is_stdin) {
        (void)fclose(input);
    }
    return good;
}
