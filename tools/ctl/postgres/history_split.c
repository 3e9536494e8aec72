/* See history_split.h. */
#include "tools/ctl/postgres/history_split.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"

/* Reads the server's first event from this sequence on. stamp->sequence is 0 if there is none. */
static enum ctl_exit read_event(struct ctl *ctl, PGconn *c, uint64_t from,
                                struct event_stamp *stamp)
{
    char sequence[24];
    json_t *records = NULL;
    snprintf(sequence, sizeof sequence, "%" PRIu64, from);
    const struct postgres_statement statement = {
        .sql =
            "SELECT sequence, log_index, (extract(epoch FROM created_at) * 1000)::bigint AS time_ms"
            " FROM holdfast.outbox WHERE sequence >= $1 ORDER BY sequence LIMIT 1",
        VALUES(sequence)};
    enum ctl_exit rv = postgres_read(ctl, c, &statement, &records);
    const json_t *row = json_array_get(records, 0);
    stamp->sequence = (uint64_t)json_integer_value(json_object_get(row, "sequence"));
    stamp->index = (uint64_t)json_integer_value(json_object_get(row, "log_index"));
    stamp->time_ms = json_integer_value(json_object_get(row, "time_ms"));
    json_decref(records);
    return rv;
}

/* A binary search, because no event after a foreign one is the state's own. */
static enum ctl_exit find_first_foreign(struct ctl *ctl, PGconn *c, const struct engine *e,
                                        struct event_stamp *first)
{
    uint64_t low = engine_events_oldest(e);
    uint64_t high = engine_events_next(e);
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        enum ctl_exit rv = read_event(ctl, c, middle, first);
        if (rv != CTL_OK) {
            return rv;
        }
        if (first->sequence == 0 || engine_compare_event(e, *first) == EVENT_IS_FOREIGN) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return read_event(ctl, c, low, first);
}

static void end_before(struct replay_target *common, struct event_stamp event)
{
    common->index = event.index - 1 < common->index ? event.index - 1 : common->index;
    common->time_ms = event.time_ms < common->time_ms ? event.time_ms : common->time_ms;
}

enum ctl_exit history_split_find(struct ctl *ctl, const struct ctl_servers *s,
                                 const struct snapshot_header *h, const struct engine *e,
                                 struct history_split *split)
{
    char cluster[CTL_CLUSTER_SIZE];
    cluster_id_format(h->cluster_id, cluster);
    *split = (struct history_split){.common = REPLAY_NEWEST};
    for (size_t i = 0; i < s->known.count; i++) {
        char owner[CTL_CLUSTER_SIZE];
        struct event_stamp theirs;
        struct event_stamp own;
        servers_read_cluster(s->connections[i], owner);
        if (strcmp(owner, cluster) != 0) {
            continue;
        }
        enum ctl_exit rv = find_first_foreign(ctl, s->connections[i], e, &theirs);
        if (rv != CTL_OK) {
            return rv;
        }
        if (theirs.sequence != 0) {
            end_before(&split->common, theirs);
        }
        if (engine_get_event_stamp(e, theirs.sequence, &own)) {
            end_before(&split->common, own);
        }
    }
    struct event_stamp last = {.index = 0};
    (void)engine_get_event_stamp(e, engine_events_next(e) - 1, &last);
    split->has_diverged = last.index > split->common.index || h->time_ms > split->common.time_ms;
    return CTL_OK;
}

enum ctl_exit history_split_find_in_file(struct ctl *ctl, const struct ctl_servers *s,
                                         const char *snapshot, struct history_split *split)
{
    struct snapshot_header header;
    struct engine *e;
    char error[SNAPSHOT_ERROR_SIZE];
    if (snapshot_load(snapshot, &header, NULL, &e, error) < 0) {
        ctl_say("%s", error);
        return CTL_FAILURE;
    }
    enum ctl_exit rv = history_split_find(ctl, s, &header, e, split);
    engine_destroy(e);
    return rv;
}

enum ctl_exit history_split_check(const struct history_split *split)
{
    char time[CLOCK_RFC3339_SIZE];
    if (!split->has_diverged) {
        return CTL_OK;
    }
    clock_format_rfc3339(split->common.time_ms, time);
    ctl_say(
        "the backup and the database have different histories since %s, after log index %" PRIu64
        " at the latest, so they cannot be joined",
        time, split->common.index);
    ctl_hint("holdfastctl recover, which finds their last common state, or a backup from before "
             "that point: docs/operations/rollback.md");
    return CTL_REFUSED;
}
