/* The backup directory: which state is restored from it, and above which log index the new cluster begins. */
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/order_id.h"
#include "server/start/replay.h"
#include "server/start/restore.h"
#include "tools/ctl/recover/recover.h"

/* A backup outside these ages suggests a wrong clock, or a wrong copy. */
#define AGE_MIN_MS (-60000)
#define AGE_MAX_MS 86400000

/* The log adds to the state of the last snapshot, which is nearly empty in a new cluster. */
#define SNAPSHOT_MARGIN (UINT64_C(1) << 20)

/* ---- the folders ---- */

struct folders {
    struct backup_folder *items;
    size_t count;
};

/* One that cannot be read has no folders. */
static struct folders list_folders(const char *directory)
{
    char ignored[BACKUP_ERROR_SIZE];
    struct folders f = {NULL, 0};
    return backup_folders_list(directory, &f.items, &f.count, ignored) == 0
               ? f
               : (struct folders){NULL, 0};
}

/* The operand may be one cluster's folder. Then the other clusters are beside it. */
static struct folders list_family(const char *directory)
{
    char path[PATH_MAX];
    uint8_t id[CLUSTER_ID_SIZE];
    if (realpath(directory, path) != NULL && cluster_id_parse(strrchr(path, '/') + 1, id) == 0) {
        struct folders all = list_folders(dirname(path));
        if (all.count > 0) {
            return all;
        }
        backup_folders_close(all.items, 0);
    }
    return list_folders(directory);
}

static const struct backup_folder *find_folder(const struct folders *f, const char *cluster_id)
{
    for (size_t i = 0; i < f->count; i++) {
        char id[CTL_CLUSTER_SIZE];
        cluster_id_format(f->items[i].cluster_id, id);
        if (strcmp(id, cluster_id) == 0) {
            return &f->items[i];
        }
    }
    return NULL;
}

/* Raises what is known of earlier clusters, and closes the list. Returns the size of the largest recent snapshot. */
static uint64_t note_folders(struct recovery *r, struct folders f)
{
    uint64_t size = 0;
    for (size_t i = 0; i < f.count; i++) {
        for (size_t kind = 0; kind < BACKUP_KINDS; kind++) {
            const struct backup_files *files = &f.items[i].files[kind];
            if (files->count == 0) {
                continue;
            }
            const struct backup_file *last = &files->items[files->count - 1];
            char ignored[BACKUP_ERROR_SIZE];
            struct snapshot_header header;
            r->saved_index = last->index > r->saved_index ? last->index : r->saved_index;
            if (kind == BACKUP_SNAPSHOT &&
                replay_read_header(&f.items[i], last, &header, ignored) == 0) {
                r->known_ms = header.wall_ms > r->known_ms ? header.wall_ms : r->known_ms;
                size = last->size > size ? last->size : size;
            }
        }
    }
    backup_folders_close(f.items, f.count);
    return size;
}

/* The gap passes whatever the known clusters may have written last. */
bool source_choose_first_index(struct recovery *r)
{
    if (!r->has_backup || r->record.stage != STAGE_NONE) {
        return true;
    }
    uint64_t known = r->saved_index > r->known_index ? r->saved_index : r->known_index;
    known = r->record.index > known ? r->record.index : known;
    known = r->earlier.first_index > known ? r->earlier.first_index : known;
    uint64_t gap = restore_choose_gap(r->known_ms, clock_wall_ms());
    if (known > ORDER_ID_INDEX_MAX - RESTORE_INDEX_GAP / 2 - gap) {
        ctl_say("an earlier cluster has reached log index %" PRIu64
                ", so no order IDs are left for another one",
                known);
        return false;
    }
    r->record.first_index = known + gap + 1;
    return true;
}

/* ---- the state ---- */

const char *source_find_target(const struct recovery *r)
{
    const struct ctl *ctl = r->setup.ctl;
    return ctl_given(ctl, "time") ? "time" : ctl_given(ctl, "index") ? "index" : NULL;
}

static void write_request(struct recovery *r, const char *directory)
{
    char path[PATH_MAX];
    const char *target = source_find_target(r);
    struct text request = TEXT_INIT;
    text_appendf(&request, "%s", realpath(directory, path) != NULL ? path : directory);
    if (target != NULL) {
        text_appendf(&request, " --%s %s", target, ctl_text(r->setup.ctl, target));
    }
    json_t *stored = ctl_json_text(text_cstring(&request)); /* as the record will have it */
    (void)str_copy(r->record.request, sizeof r->record.request,
                   str_from(json_string_value(stored)));
    json_decref(stored);
    text_close(&request);
}

/* The same words can mean the next disaster: the earlier recovery was given up before it had restored the node, or its cluster
 * has since sold, lost its data or lost its majority. */
static bool continues_earlier(struct recovery *r)
{
    const struct recover_record *earlier = &r->earlier;
    if (earlier->stage == STAGE_NONE || strcmp(earlier->request, r->record.request) != 0 ||
        !installation_has_data_of(r, earlier->cluster_id)) {
        return false;
    }
    if (earlier->stage == STAGE_BEGUN) {
        return true;
    }
    const struct recover_survey survey = nodes_survey(r, earlier);
    if (survey.has_begun && !survey.has_leader) {
        return false;
    }
    bool is_waiting = survey.restored > 0 && !survey.has_begun;
    if (earlier->stage == STAGE_FINISHED && !is_waiting && !survey.is_on_hold) {
        return false;
    }
    r->needs_bundle = r->needs_bundle && survey.restored < survey.count;
    return true;
}

static bool find_own_folder(struct recovery *r, const char *directory)
{
    struct folders f = list_folders(directory);
    const struct backup_folder *folder = find_folder(&f, r->record.from_id);
    if (folder != NULL) {
        memcpy(r->folder, folder->path, sizeof r->folder);
    } else {
        ctl_say("%s no longer has the backup of cluster %s, whose recovery was interrupted",
                directory, r->record.from_id);
        ctl_hint("put that backup back, or move %s away to begin a new recovery",
                 files_path(&r->setup, RECOVER_RECORD).text);
    }
    backup_folders_close(f.items, f.count);
    return folder != NULL;
}

static json_t *replay(const struct recovery *r, const char *directory, const char *target,
                      const char *value)
{
    char option[PATH_MAX] = "";
    if (target != NULL) {
        snprintf(option, sizeof option, "--%s=%s", target, value);
    }
    ctl_say("reading the backup");
    return installation_run_ctl(
        target != NULL
            ? HOST_WORDS("backup", "restore", "--no-postgres", option, "--", directory, r->snapshot)
            : HOST_WORDS("backup", "restore", "--no-postgres", "--", directory, r->snapshot));
}

static bool replay_again(struct recovery *r, const char *directory)
{
    char index[24];
    snprintf(index, sizeof index, "%" PRIu64, r->record.index);
    json_t *result = find_own_folder(r, directory) ? replay(r, r->folder, "index", index) : NULL;
    json_decref(result);
    return result != NULL;
}

static bool replay_anew(struct recovery *r, const char *directory)
{
    struct recover_record *record = &r->record;
    const char *target = source_find_target(r);
    json_t *result =
        replay(r, directory, target, target != NULL ? ctl_text(r->setup.ctl, target) : NULL);
    if (result == NULL) {
        return false;
    }
    const char *from;
    const char *time;
    const char *postgres;
    json_int_t index;
    bool is_relative;
    char url[SETUP_URL_SIZE];
    CHECK(json_unpack(result, "{s:s, s:I, s:s}", "cluster_id", &from, "index", &index, "postgres",
                      &postgres) == 0);
    time =
        json_string_value(json_object_get(result, "time")); /* null in a cluster that did nothing */
    CHECK(time == NULL || parse_time(time, &record->time_ms, &is_relative) == 0);
    snprintf(record->from_id, sizeof record->from_id, "%s", from);
    record->index = (uint64_t)index;
    record->has_database =
        strcmp(postgres, "not used") != 0 &&
        (ctl_given(&r->session, "postgres-url") ||
         files_read_option(&r->setup, "node.ini", "postgres-url", url, sizeof url) ||
         files_read_option(&r->setup, "node.ini", "postgres-url-file", url, sizeof url));
    json_decref(result);
    state_make_cluster_id(record->cluster_id);
    memcpy(record->members, r->members, sizeof record->members);
    return find_own_folder(r, directory);
}

bool source_read(struct recovery *r, const char *directory)
{
    write_request(r, directory);
    r->needs_bundle = strchr(r->members, ',') != NULL;
    if (continues_earlier(r)) {
        r->record = r->earlier;
    }
    if (r->record.stage >= STAGE_STARTED && !r->needs_bundle) {
        return true;
    }
    if (!guards_check_old_cluster(r)) {
        return false;
    }
    uint64_t size = note_folders(r, list_family(directory));
    if (files_exist(&r->setup, services[SERVICE_BACKUP].file)) {
        (void)note_folders(r, list_folders(r->setup.backup_dir));
    }
    uint64_t copies = r->needs_bundle || source_find_target(r) != NULL ? 2 : 1;
    if (!preflight_writable(".", copies * (size + SNAPSHOT_MARGIN))) {
        ctl_hint("the same command in another working directory");
        return false;
    }
    return r->record.stage == STAGE_NONE ? replay_anew(r, directory) : replay_again(r, directory);
}

/* ---- checks ---- */

static void warn_of_clock(const struct recovery *r)
{
    char end[CLOCK_RFC3339_SIZE];
    char now[CLOCK_RFC3339_SIZE];
    int64_t end_ms = r->record.time_ms > r->known_ms ? r->record.time_ms : r->known_ms;
    int64_t now_ms = clock_wall_ms();
    if (now_ms - end_ms < AGE_MIN_MS || now_ms - end_ms > AGE_MAX_MS) {
        clock_format_rfc3339(end_ms, end);
        clock_format_rfc3339(now_ms, now);
        ctl_say("warning: the backup dates from %s, and this host's clock shows %s", end, now);
        ctl_hint("if the clock is wrong, correct it first. Payment deadlines and sales go by "
                 "cluster time, which starts from that clock and never goes back");
    }
}

/* A running cluster stores its members itself, so node.ini may have missed a change. Only the IDs are compared, because new
 * hosts have new addresses. */
static void warn_of_members(const struct recovery *r)
{
    struct replica_member voters[REPLICA_MEMBERS_MAX];
    struct checkup_member m;
    size_t count = restore_read_voters(&r->header, voters);
    size_t listed = 0;
    for (const char *at = r->members; checkup_next_member(&at, &m);) {
        listed++;
    }
    bool is_same = listed == count;
    struct text old = TEXT_INIT;
    for (size_t i = 0; i < count; i++) {
        is_same = is_same && installation_find_member(r, voters[i].id, &m);
        text_appendf(&old, "%s%" PRIu64 "=%s", i > 0 ? "," : "", voters[i].id, voters[i].address);
    }
    if (count > 0 && !is_same) {
        ctl_say("warning: the old cluster had other voters than the new one will have: %s",
                r->members);
        ctl_hint("if node.ini is outdated, set this on every host first: member = %s",
                 text_cstring(&old));
    }
    text_close(&old);
}

/* A restore changes the cluster's ID, so an export of the configuration can be older or newer than the backup. */
bool source_check(const struct recovery *r, const char *directory)
{
    const char *from = r->record.from_id;
    const char *configured = r->setup.cluster_id;
    if (r->record.stage != STAGE_NONE) {
        return true;
    }
    warn_of_clock(r);
    warn_of_members(r);
    if (source_find_target(r) == NULL && r->saved_index > r->record.index + 1) {
        ctl_say("warning: there is a newer backup beside this one or in %s. It reaches log index "
                "%" PRIu64 ", and this one ends at %" PRIu64,
                r->setup.backup_dir, r->saved_index, r->record.index);
    }
    if (strcmp(from, configured) == 0) {
        return true;
    }
    struct folders family = list_family(directory);
    bool is_related =
        strcmp(from, r->earlier.from_id) == 0 || find_folder(&family, configured) != NULL;
    backup_folders_close(family.items, family.count);
    ctl_say("%sthe backup is of cluster %s, but this host is configured for cluster %s",
            is_related ? "warning: " : "", from, configured);
    if (!is_related) {
        ctl_hint("the backup and the configuration of the same shop. If the configuration only "
                 "dates from before or after a restore, set cluster-id = %s in %s",
                 from, files_path(&r->setup, "node.ini").text);
    }
    return is_related;
}

bool source_check_dumps(const struct recovery *r)
{
    char error[BACKUP_ERROR_SIZE] = "it has no dump";
    if (!r->needs_dump) {
        return true;
    }
    struct folders f = list_folders(r->folder);
    const struct backup_folder *folder = find_folder(&f, r->record.from_id);
    bool has_dump = false;
    for (size_t i = folder != NULL ? folder->files[BACKUP_DUMP].count : 0; !has_dump && i-- > 0;) {
        has_dump = backup_dump_verify(folder->files[BACKUP_DUMP].items[i].path, error) == 0;
    }
    backup_folders_close(f.items, f.count);
    if (!has_dump) {
        ctl_say("the database is empty, and %s cannot fill it: %s", r->folder, error);
        ctl_hint("another copy of the backup, or restore your own backup of PostgreSQL first");
    }
    return has_dump;
}
