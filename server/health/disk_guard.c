#include "server/health/disk_guard.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "base/check.h"
#include "base/log.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "server/group/group.h"
#include "server/health/peer_survey.h"

/* A member that can take over. */
struct successor {
    uint64_t id, free_bytes; /* free_bytes 0: none */
};

struct disk_guard {
    struct group *group;
    char *directory;
    uint64_t limit;
    bool known, low;
    uint64_t free_bytes, size_bytes;
    uint64_t refused_total, refused_told, hand_overs_total;
    /* measuring */
    uv_work_t work;
    bool measuring, told_late;
    uint64_t begun_ms;
    struct statvfs measured;
    int error, told_error;
    /* the log's disk */
    uint64_t slow_ms, slow_total, slow_hand_overs_total;
    bool slow;
    /* asking the others: only while this node leads and is short of space */
    struct peer_survey *survey;
    struct successor successors[REPLICA_MEMBERS_MAX];
    size_t successors_count;
};

/* ---- decisions ---- */

bool disk_guard_judge(bool was_low, uint64_t free_bytes, uint64_t limit)
{
    uint64_t until = was_low ? limit + limit / DISK_GUARD_HEADROOM : limit;
    return free_bytes < until;
}

bool disk_guard_admits(struct disk_guard *g, const struct command *c)
{
    /* Repeated, a command that was answered costs nothing, and "nothing happened" would be wrong. */
    if (!g->low || !command_kind_is(c->kind, KIND_GROWS) ||
        engine_knows_key(g->group->engine, c->scope, c->key)) {
        return true;
    }
    g->refused_total++;
    return false;
}

uint64_t disk_guard_slow_ms(uint64_t deadline_ms)
{
    uint64_t slow_ms = deadline_ms / DISK_GUARD_SLOW_DIVISOR;
    return slow_ms < DISK_GUARD_SLOW_MAX_MS ? slow_ms : DISK_GUARD_SLOW_MAX_MS;
}

/* ---- a disk that does not answer ---- */

/* Nothing of what handing over needs waits for our disk: the others have the entries, the request
 * to stand for election leaves at once, and our own vote for the successor is not needed. */
static void leave_slow_disk(struct disk_guard *g, uint64_t now_ms)
{
    struct group *group = g->group;
    uint64_t age_ms = replica_log_age_ms(group->replica);
    bool leads = group->role == REPLICA_LEADER;
    if (age_ms < g->slow_ms) {
        if (g->slow) {
            log_info("the log's disk answers again");
            g->slow = false;
        }
        return;
    }
    if (!g->slow) {
        g->slow = true;
        g->slow_total++;
        log_warn("the log's disk has not answered for %llu ms%s", (unsigned long long)age_ms,
                 leads ? ": handing leadership over" : "");
    }
    if (leads && now_ms - group->transfer_ms >= DISK_GUARD_SLOW_RETRY_MS &&
        group_hand_over(group, 0) == REPLICA_OK) {
        g->slow_hand_overs_total++;
    }
}

bool disk_guard_silent(const struct disk_guard *g)
{
    return g->slow;
}

/* ---- measuring ---- */

static void take_measurement(struct disk_guard *g)
{
    if (g->error != 0) {
        if (g->error != g->told_error) {
            log_warn("%s: free space cannot be measured: %s", g->directory, strerror(g->error));
        }
        g->told_error = g->error;
        return;
    }
    g->told_error = 0;
    g->free_bytes = (uint64_t)g->measured.f_bavail * g->measured.f_frsize;
    g->size_bytes = (uint64_t)g->measured.f_blocks * g->measured.f_frsize;
    g->known = true;
    bool low = disk_guard_judge(g->low, g->free_bytes, g->limit);
    if (low && !g->low) {
        log_warn("%s: %llu MiB free, less than --low-space %llu MiB: while this node leads, new "
                 "orders are refused (docs/operations/disks.md)",
                 g->directory, (unsigned long long)(g->free_bytes >> 20),
                 (unsigned long long)(g->limit >> 20));
    } else if (!low && g->low) {
        log_info("%s: %llu MiB free: enough space again; commands refused in the meantime: %llu",
                 g->directory, (unsigned long long)(g->free_bytes >> 20),
                 (unsigned long long)(g->refused_total - g->refused_told));
        g->refused_told = g->refused_total;
    }
    g->low = low;
}

static void measure_work(uv_work_t *work)
{
    struct disk_guard *g = container_of(work, struct disk_guard, work);
    g->error = statvfs(g->directory, &g->measured) != 0 ? errno : 0;
}

static void measure_done(uv_work_t *work, int status)
{
    struct disk_guard *g = container_of(work, struct disk_guard, work);
    CHECK(status == 0);
    g->measuring = false;
    g->told_late = false;
    take_measurement(g);
}

static void measure(struct disk_guard *g, uint64_t now_ms)
{
    if (g->measuring) {
        if (!g->told_late && now_ms - g->begun_ms >= DISK_GUARD_LATE_MS) {
            g->told_late = true;
            log_warn(
                "%s: the file system has not reported its free space for %d s: is the disk stuck?",
                g->directory, DISK_GUARD_LATE_MS / 1000);
        }
        return;
    }
    if (now_ms - g->begun_ms >= DISK_GUARD_INTERVAL_MS) {
        g->begun_ms = now_ms;
        g->measuring = true;
        CHECK(uv_queue_work(g->group->loop, &g->work, measure_work, measure_done) == 0);
    }
}

/* ---- a member with more room ---- */

static void peer_told_cb(void *ctx, uint64_t id, const Holdfast__NodeStatusResult *m)
{
    struct disk_guard *g = ctx;
    /* It must not be about to refuse, too, by the measure that would end our own state. */
    bool room = !m->disk_low && m->disk_free_bytes > 0 &&
                !disk_guard_judge(true, m->disk_free_bytes, g->limit);
    if (m->ready && !m->draining && room && g->successors_count < ARRAY_COUNT(g->successors)) {
        g->successors[g->successors_count++] = (struct successor){id, m->disk_free_bytes};
    }
}

/* The voter with the most room; NULL: none has any. */
static struct successor *find_roomiest(struct disk_guard *g)
{
    struct successor *best = NULL;
    struct replica_member member;
    for (size_t i = 0; i < g->successors_count; i++) {
        struct successor *s = &g->successors[i];
        if (s->free_bytes > 0 && (best == NULL || s->free_bytes > best->free_bytes) &&
            replica_get_member(g->group->replica, s->id, &member) && member.role == REPLICA_VOTER) {
            best = s;
        }
    }
    return best;
}

/* Everybody has answered: to the one with the most room. One that must not lead for another reason,
 * such as its clock, is refused: then to the next. */
static void hand_over(struct disk_guard *g)
{
    for (struct successor *to; (to = find_roomiest(g)) != NULL; to->free_bytes = 0) {
        if (group_hand_over(g->group, to->id) == REPLICA_OK) {
            g->hand_overs_total++;
            log_info("space is low on this node, but not on node %llu: handing leadership over",
                     (unsigned long long)to->id);
            break;
        }
    }
    g->successors_count = 0;
}

static void seek_successor(struct disk_guard *g, uint64_t now_ms, bool draining)
{
    struct group *group = g->group;
    bool seeks = g->low && group->role == REPLICA_LEADER && group->ready && !draining;
    if (!seeks) {
        peer_survey_rest(g->survey);
        g->successors_count = 0;
    } else if (peer_survey_tick(g->survey, now_ms)) {
        hand_over(g);
    }
}

/* ---- life ---- */

struct disk_guard *disk_guard_create(struct group *group, const char *directory, uint64_t limit,
                                     uint64_t deadline_ms)
{
    struct disk_guard *g = check_calloc(1, sizeof *g);
    g->group = group;
    g->limit = limit;
    g->slow_ms = disk_guard_slow_ms(deadline_ms);
    g->directory = check_strdup(directory);
    g->survey = peer_survey_create(group, peer_told_cb, g);
    g->begun_ms = uv_now(group->loop);
    measure_work(&g->work);
    take_measurement(g);
    return g;
}

void disk_guard_tick(struct disk_guard *g, uint64_t now_ms, bool draining)
{
    leave_slow_disk(g, now_ms);
    measure(g, now_ms);
    seek_successor(g, now_ms, draining);
}

void disk_guard_renew_key(struct disk_guard *g)
{
    peer_survey_renew_key(g->survey);
}

bool disk_guard_close(struct disk_guard *g)
{
    if (g->survey != NULL && peer_survey_close(g->survey)) {
        g->survey = NULL;
    }
    if (g->measuring || g->survey != NULL) {
        return false;
    }
    free(g->directory);
    free(g);
    return true;
}

void disk_guard_get_info(const struct disk_guard *g, struct disk_guard_info *info)
{
    *info = (struct disk_guard_info){.known = g->known,
                                     .low = g->low,
                                     .free_bytes = g->free_bytes,
                                     .size_bytes = g->size_bytes,
                                     .limit = g->limit,
                                     .refused_total = g->refused_total,
                                     .hand_overs_total = g->hand_overs_total,
                                     .slow_total = g->slow_total,
                                     .slow_hand_overs_total = g->slow_hand_overs_total};
}
