/* See leader_guard.h. */
#include "server/health/leader_guard.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/log.h"
#include "base/metrics.h"
#include "server/group/group.h"
#include "server/group/holds/two_histories.h"
#include "server/health/peer_survey.h"
#include "server/health/postgres_reach.h"
#include "server/health/slowness.h"

/* A voter that has responded in this round of the survey, and could lead. */
struct candidate {
    uint64_t id, writable_ms;
    bool has_spare_cpu;
    bool is_slow;
};

struct leader_guard {
    struct group *group;
    struct slowness slowness;
    struct postgres_reach reach;
    struct peer_survey *survey;
    struct candidate candidates[REPLICA_MEMBERS_MAX];
    size_t candidates_count;
    uint64_t tried_id; /* the last successor; if this node still leads, that transfer has failed */
};

static void measure(struct leader_guard *g, uint64_t now_ms)
{
    struct timespec cpu;
    CHECK(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &cpu) == 0);
    struct slowness_sample sample = {
        .now_ms = now_ms,
        .cpu_ms = (uint64_t)cpu.tv_sec * 1000 + (uint64_t)cpu.tv_nsec / 1000000,
    };
    if (slowness_ends_window(&g->slowness, now_ms)) {
        struct replica_info info;
        replica_get_info(g->group->replica, &info);
        sample.writes = info.append_ns->count;
        sample.writes_ms = info.append_ns->sum / 1000000;
        sample.write_age_ms = replica_log_age_ms(g->group->replica);
    }
    bool was_starved = g->slowness.starved.holds;
    slowness_add(&g->slowness, &sample);
    if (g->slowness.starved.holds && !was_starved) {
        log_warn("this process is paused most of the time: check its CPU limit, and the load and "
                 "memory of its host");
    } else if (!g->slowness.starved.holds && was_starved) {
        log_info("this process is no longer paused most of the time");
    }
}

/* ---- finding a successor ---- */

static void survey_cb(void *ctx, uint64_t id, const Holdfast__NodeStatusResult *m)
{
    struct leader_guard *g = ctx;
    struct replica_member member;
    two_histories_note_peer(g->group->histories, m);
    if (m->ready && !m->draining && !m->disk_low &&
        replica_get_member(g->group->replica, id, &member) && member.role == REPLICA_VOTER &&
        g->candidates_count < ARRAY_COUNT(g->candidates)) {
        g->candidates[g->candidates_count++] =
            (struct candidate){.id = id,
                               .writable_ms = m->postgres_writable_ms,
                               .has_spare_cpu = m->has_spare_cpu,
                               .is_slow = m->cpu_starved || m->slow_log_write_ms > 0};
    }
}

/* Returns whether a transfer has begun. */
static bool try_candidate(struct leader_guard *g, const struct candidate *c, uint64_t now_ms)
{
    bool writes =
        persist_driver_configured(g->group->persist) && !postgres_reach_cannot_write(&g->reach);
    bool for_postgres = postgres_reach_is_cut_off(&g->reach, c->writable_ms, now_ms);
    bool for_cpu = g->slowness.starved.holds && c->has_spare_cpu && (!writes || c->writable_ms > 0);
    if (!(for_postgres || for_cpu) || group_hand_over(g->group, c->id) != REPLICA_OK) {
        return false;
    }
    g->tried_id = c->id;
    if (for_postgres) {
        postgres_reach_resign(&g->reach, now_ms);
        log_warn("this node cannot reach PostgreSQL, but node %" PRIu64
                 " can: handing leadership over (%s)",
                 c->id, g->reach.result.error);
    } else {
        log_warn("this node is short of CPU time, but node %" PRIu64
                 " is not: handing leadership over",
                 c->id);
    }
    return true;
}

static bool try_candidates(struct leader_guard *g, bool preferred, uint64_t now_ms)
{
    for (size_t i = 0; i < g->candidates_count; i++) {
        const struct candidate *c = &g->candidates[i];
        bool is_preferred = !c->is_slow && c->id != g->tried_id;
        if (is_preferred == preferred && try_candidate(g, c, now_ms)) {
            return true;
        }
    }
    return false;
}

void leader_guard_tick(struct leader_guard *g, uint64_t now_ms, bool is_leaving)
{
    measure(g, now_ms);
    postgres_reach_tick(&g->reach, g->group, now_ms);
    bool leads = g->group->role == REPLICA_LEADER && g->group->ready && !is_leaving;
    bool needs_peers = g->slowness.starved.holds || postgres_reach_is_in_doubt(&g->reach) ||
                       two_histories_needs_peers(g->group->histories);
    if (!leads || !needs_peers) {
        peer_survey_rest(g->survey);
        g->candidates_count = 0;
    } else if (peer_survey_tick(g->survey, now_ms)) {
        if (!try_candidates(g, true, now_ms)) {
            (void)try_candidates(g, false, now_ms);
        }
        g->candidates_count = 0;
    }
}

/* ---- reports ---- */

void leader_guard_request_probe(struct leader_guard *g)
{
    postgres_reach_request(&g->reach, uv_now(g->group->loop));
}

void leader_guard_fill_status(const struct leader_guard *g, Holdfast__NodeStatusResult *m)
{
    m->postgres_writable_ms = postgres_reach_writable_ms(&g->reach, uv_now(g->group->loop));
    m->postgres_cut_off = g->reach.has_resigned;
    m->cpu_starved = g->slowness.starved.holds;
    m->has_spare_cpu = slowness_has_spare_cpu(&g->slowness);
    m->slow_log_write_ms = g->slowness.slow_disk.holds ? g->slowness.write_ms : 0;
}

void leader_guard_write_metrics(const struct leader_guard *g, struct text *t)
{
    metrics_single(t, "holdfast_postgres_cut_off", "gauge",
                   "1 if this node gave up leadership because it could not reach PostgreSQL, until "
                   "it can again.",
                   g->reach.has_resigned);
}

/* ---- life ---- */

struct leader_guard *leader_guard_create(struct group *group)
{
    struct leader_guard *g = check_calloc(1, sizeof *g);
    g->group = group;
    g->survey = peer_survey_create(group, survey_cb, g);
    peer_survey_request_probes(g->survey);
    return g;
}

void leader_guard_renew_key(struct leader_guard *g)
{
    peer_survey_renew_key(g->survey);
}

bool leader_guard_close(struct leader_guard *g)
{
    postgres_reach_close(&g->reach);
    if (!peer_survey_close(g->survey)) {
        return false;
    }
    free(g);
    return true;
}
