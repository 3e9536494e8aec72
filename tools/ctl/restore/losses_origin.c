/* What the data format of the backup means for its losses. See losses.h.
 *
 * A leader raises a backup in a format below FORMAT_SERVED as soon as it starts, so commands always meet today's rules. Three
 * things remain of the older format:
 *
 * - The lost events and audit entries were written in it, unless the lost history has a raise. The cluster's state forgets that
 *   format, so the adoption stores it in the database.
 * - The withheld units are unknown until the leader has imported them from the adopted database. Nothing is settled before
 *   that, because the import changes the stock version of every SKU.
 * - An earlier release may have begun to settle the losses before the upgrade. Its events then precede the raise. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "proto/format.h"
#include "tools/ctl/restore/losses.h"

/* How long the leader may take to find the adopted database and to import the withheld units. */
constexpr uint64_t WAIT_MS = 60'000;
constexpr uint64_t POLL_MS = 100;
constexpr size_t MARK_SIZE = 160;

/* ---- the format and the time of the backup ---- */

/* The comment is "FORMAT (of TIME_MS) is the data format…". Release 0.7.0 wrote none.
 * It ends with the ID of the restored cluster, so that it does not apply to a later adoption. */
#define MARK_MIDDLE " is the data format of the backup of cluster "

#define MARK_TIME " (of "

void losses_mark_backup(const struct ctl_servers *s, const char *cluster, uint64_t format,
                        int64_t time_ms)
{
    for (size_t i = 0; i < s->known.count; i++) {
        PGconn *c = s->connections[i];
        char mark[MARK_SIZE], sql[256];
        snprintf(mark, sizeof mark, "%" PRIu64 MARK_TIME "%" PRId64 ")" MARK_MIDDLE "%.36s", format,
                 time_ms, cluster);
        char *literal = PQescapeLiteral(c, mark, strlen(mark));
        if (literal != nullptr) {
            snprintf(sql, sizeof sql, "COMMENT ON TABLE holdfast.set_aside IS %s", literal);
            /* Without the mark, the format is unknown, and the list only warns of more. */
            (void)postgres_execute(c, sql);
        }
        PQfreemem(literal);
    }
}

static int read_mark(PGconn *c, const char *cluster, char mark[static MARK_SIZE])
{
    return postgres_value(
        c,
        "SELECT m FROM obj_description('holdfast.set_aside'::regclass, 'pg_class') m"
        " WHERE m ILIKE '%" MARK_MIDDLE "' || $1",
        cluster, mark, MARK_SIZE);
}

/* Returns 0 if an earlier release has adopted the database, because it left no mark. */
static uint32_t read_backup_format(PGconn *c, const char *cluster)
{
    char mark[MARK_SIZE];
    return read_mark(c, cluster, mark) == 1 ? (uint32_t)strtoul(mark, nullptr, 10) : 0;
}

enum ctl_exit losses_read_backup_time(struct losses *l, const struct ctl_servers *s)
{
    char cluster[CTL_CLUSTER_SIZE];
    char mark[MARK_SIZE] = "";
    enum ctl_exit rv = ctl_read_cluster(l->ctl, cluster);
    if (rv != CTL_OK) {
        return rv;
    }
    if (read_mark(s->connections[0], cluster, mark) < 0) {
        return losses_fail_read(s->connections[0], nullptr);
    }
    const char *time = strstr(mark, MARK_TIME);
    if (time == nullptr) {
        ctl_say("the cluster is not on hold, and its losses cannot be listed again: this database "
                "was adopted by an earlier release, or has been replaced since");
        ctl_hint("the list that you saved, or the lost rows in the table holdfast.set_aside");
        return CTL_REFUSED;
    }
    l->backup.time_ms = strtoll(time + strlen(MARK_TIME), nullptr, 10);
    return CTL_OK;
}

/* Returns the format that an audit entry has put in force, or 0. It is about "format 6". */
static uint64_t read_raise(const json_t *entry)
{
    const char *number = strchr(losses_text(entry, "about"), ' ');
    bool is_raise = losses_is_action(entry, "format.raise") && number != nullptr;
    return is_raise ? strtoull(number, nullptr, 10) : 0;
}

bool losses_is_repeated_raise(const json_t *entry)
{
    return read_raise(entry) != 0 && read_raise(entry) <= FORMAT_SERVED;
}

bool losses_was_written_in(const struct losses *l, const json_t *entry, uint32_t format)
{
    bool was_in_force = l->origin.format >= format;
    for (size_t i = 0; !was_in_force && i < json_array_size(l->entries); i++) {
        const json_t *earlier = json_array_get(l->entries, i);
        was_in_force = read_raise(earlier) >= format &&
                       losses_number(earlier, "id") < losses_number(entry, "id");
    }
    return was_in_force;
}

/* ---- waiting for the leader ---- */

struct leader_state {
    bool is_importing;     /* its withheld units */
    uint64_t raised_index; /* of its last raise */
    uint64_t events_first, events_next;
    char error[300]; /* why it cannot write to PostgreSQL */
};

static enum ctl_exit read_import_state(struct ctl *ctl, struct leader_state *leader)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_read_status(ctl, CLIENT_TARGET_LEADER, &response);
    if (rv == CTL_OK) {
        const Holdfast__NodeStatusResult *s = response->node_status;
        leader->is_importing = s->persister_configured && !s->knows_withheld;
        leader->raised_index = s->format_raised_index;
        ctl_free(response);
    }
    return rv;
}

static enum ctl_exit read_event_state(struct ctl *ctl, struct leader_state *leader)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(PERSIST_STATUS, nullptr, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK) {
        const Holdfast__PersistStatusResult *s = response->persist_status;
        leader->events_first = s->configured ? s->events_first : s->events_next;
        leader->events_next = s->events_next;
        (void)str_copy(leader->error, sizeof leader->error, str_from(s->error));
    }
    ctl_free(response);
    return rv;
}

/* Waits until the leader knows its withheld units, and PostgreSQL has the events that the leader has now. */
static enum ctl_exit wait_for_leader(struct ctl *ctl, struct leader_state *leader)
{
    uint64_t deadline_ms = clock_monotonic_ms() + WAIT_MS;
    enum ctl_exit rv = read_event_state(ctl, leader);
    uint64_t events_next = leader->events_next;
    while (rv == CTL_OK && (leader->is_importing || leader->events_first < events_next)) {
        if (clock_monotonic_ms() >= deadline_ms) {
            ctl_say("the losses cannot be determined yet, because the leader has not caught up "
                    "with PostgreSQL since it raised the backup's data format%s%s",
                    leader->error[0] != '\0' ? ": " : "", leader->error);
            ctl_hint("holdfastctl persist status, then holdfastctl cluster resume --dry-run");
            return CTL_REFUSED;
        }
        clock_sleep_ms(POLL_MS);
        rv = read_import_state(ctl, leader);
        rv = rv == CTL_OK ? read_event_state(ctl, leader) : rv;
    }
    return rv;
}

/* ---- what the restored cluster has done ---- */

/* Sets *first to the log index of the restored cluster's first event, apart from those of the raise, or to UINT64_MAX. */
static enum ctl_exit find_first_change(const struct losses *l, const struct ctl_servers *s,
                                       uint64_t raised_index, uint64_t *first)
{
    char sql[256], value[24];
    snprintf(sql, sizeof sql,
             "SELECT min(log_index) FROM holdfast.outbox WHERE log_index > %" PRIu64
             " AND log_index <> %" PRIu64 " HAVING count(*) > 0",
             losses_old_below(l), raised_index);
    *first = UINT64_MAX;
    for (size_t i = 0; i < s->known.count; i++) {
        int found = postgres_value(s->connections[i], sql, nullptr, value, sizeof value);
        if (found < 0) {
            return losses_fail_read(s->connections[i], nullptr);
        }
        if (found == 1 && strtoull(value, nullptr, 10) < *first) {
            *first = strtoull(value, nullptr, 10);
        }
    }
    return CTL_OK;
}

enum ctl_exit losses_read_origin(struct losses *l, const struct ctl_servers *s)
{
    struct leader_state leader = {};
    char cluster[CTL_CLUSTER_SIZE];
    l->origin.unchanged_below = losses_old_below(l);
    enum ctl_exit rv = read_import_state(l->ctl, &leader);
    if (rv != CTL_OK || (!leader.is_importing && leader.raised_index < losses_old_below(l))) {
        return rv;
    }
    rv = wait_for_leader(l->ctl, &leader);
    rv = rv == CTL_OK ? ctl_read_cluster(l->ctl, cluster) : rv;
    if (rv != CTL_OK || leader.raised_index < losses_old_below(l)) {
        return rv;
    }
    l->origin.format = read_backup_format(s->connections[0], cluster);
    if (l->origin.format < FORMAT_SERVED) {
        rv = find_first_change(l, s, leader.raised_index, &l->origin.unchanged_below);
        l->origin.is_half_settled = l->origin.unchanged_below < leader.raised_index;
    }
    return rv;
}
