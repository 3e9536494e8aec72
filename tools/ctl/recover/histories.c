/* A recovery after a rollback, when the cluster has two histories. docs/internals/design/backups.md
 *
 * The restored state must belong to PostgreSQL's history, and must have no order ID that the other history used too. All later
 * events of both become losses. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "server/start/replay_database.h"
#include "tools/ctl/postgres/history_split.h"
#include "tools/ctl/recover/recover.h"

/* Lowers *index to before the first order whose ID a stray order has too. */
static bool exclude_reused_ids(struct recovery *r, PGconn *c, uint64_t *index)
{
    char time_ms[24];
    json_t *records = NULL;
    snprintf(time_ms, sizeof time_ms, "%" PRId64, r->record.time_ms);
    const struct postgres_statement statement = {
        .sql = "SELECT count(*) AS strays, min(o.created_index) AS reused FROM holdfast.set_aside s"
               " LEFT JOIN holdfast.orders o ON o.shard = s.shard AND o.id = CASE"
               "  WHEN s.content ->> 'type' IN ('order.placed', 'order.exchange_placed')"
               "  THEN holdfast.order_id(s.content -> 'payload' ->> 'order') END"
               "  AND o.created_at <> (s.content ->> 'created_at')::timestamptz"
               " WHERE s.cluster_id = $1::uuid AND" HISTORY_IS_STRAY_SINCE "$2::bigint",
        VALUES(r->record.from_id, time_ms)};
    bool good = postgres_read(&r->session, c, &statement, &records) == CTL_OK;
    const json_t *row = json_array_get(records, 0);
    uint64_t reused = (uint64_t)json_integer_value(json_object_get(row, "reused"));
    r->has_two_histories =
        r->has_two_histories || json_integer_value(json_object_get(row, "strays")) > 0;
    *index = reused != 0 && reused <= *index ? reused - 1 : *index;
    json_decref(records);
    return good;
}

static bool save_replay(struct recovery *r, struct replay *replay)
{
    char error[BACKUP_ERROR_SIZE];
    snprintf(r->abandoned, sizeof r->abandoned, "%s/abandoned", r->work_dir);
    if (rename(r->snapshot, r->abandoned) != 0) {
        ctl_say("cannot rename %s: %s", r->snapshot, strerror(errno));
        return false;
    }
    r->record.index = replay_index(replay);
    r->record.time_ms = replay_time_ms(replay);
    if (replay_save(replay, r->snapshot, &r->header, error) < 0) {
        ctl_say("%s", error);
        return false;
    }
    return true;
}

/* Replaces the chosen state by the newest one up to the target. If the backup has none, that is a failure only if is_needed. */
static bool go_back(struct recovery *r, struct replay_target target, bool is_needed)
{
    char error[BACKUP_ERROR_SIZE];
    struct backup_folder folder;
    struct replay *replay = NULL;
    bool good = backup_folder_init(&folder, r->folder, "", error) == 0;
    memcpy(folder.cluster_id, r->header.cluster_id, sizeof folder.cluster_id);
    if (good && backup_folder_refresh(&folder, error) == 0) {
        (void)replay_to(&folder, target, NULL, &replay, error); /* a state before a gap will do */
    }
    if (replay == NULL && is_needed) {
        ctl_say("%s", error);
        ctl_hint("an older copy of the backup: see \"If recover refuses\" in "
                 "docs/operations/rollback.md");
    }
    good = replay != NULL ? save_replay(r, replay) : !is_needed;
    replay_close(replay);
    backup_folder_close(&folder);
    return good;
}

bool histories_choose_state(struct recovery *r, const struct ctl_servers *servers)
{
    char time[CLOCK_RFC3339_SIZE];
    struct history_split split;
    uint64_t unique_index = r->record.index;
    bool good = history_split_find_in_file(&r->session, servers, r->snapshot, &split) == CTL_OK;
    for (size_t i = 0; good && i < servers->known.count; i++) {
        good = exclude_reused_ids(r, servers->connections[i], &unique_index);
    }
    if (!good) {
        return false;
    }
    if (split.has_diverged || split.common.index < r->header.index) {
        r->has_two_histories = true;
        clock_format_rfc3339(split.common.time_ms, time);
        ctl_say("the backup and the database have different histories since %s. Their last common "
                "state is restored, and the later changes of both become losses",
                time);
        return go_back(r, split.common, split.has_diverged);
    }
    if (unique_index < r->record.index && source_find_target(r) == NULL) {
        ctl_say("the rolled-back nodes have used order IDs again. The state before the first of "
                "these orders is restored, so that no payment can pay a stranger's order");
        ctl_hint(
            "to keep all orders of the backup, and check such payments yourself: --index %" PRIu64,
            r->record.index);
        r->has_later_changes = true;
        return go_back(r, (struct replay_target){.index = unique_index, .time_ms = INT64_MAX},
                       true);
    }
    return true;
}

bool histories_record_strays(const char *snapshot, const struct ctl_servers *servers)
{
    char error[BACKUP_ERROR_SIZE];
    if (replay_database_record_strays(snapshot, &servers->known, error) < 0) {
        ctl_say("cannot record the backup's later changes in the database: %s", error);
        return false;
    }
    return true;
}
