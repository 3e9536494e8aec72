/* clock_watch: see clock_watch.h. */
#include "server/clock/clock_watch.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"
#include "server/clock/clock.h"

_Static_assert(CLOCK_SOURCES_MAX == REPLICA_MEMBERS_MAX, "every voter is a source");

struct clock_watch {
    struct cluster_clock clock;
    /* Loop time: */
    uint64_t members_ms, hand_over_ms;
    uint64_t warned_suspect_ms, warned_split_ms, warned_apart_ms; /* 0: not yet */
    uint64_t split_since_ms; /* no majority agrees since; 0: one does */
    uint64_t hand_overs_total;
    uint64_t suspended_seen_ms;  /* of the host, since it booted */
    uint64_t suspended_total_ms; /* since this process began */
};

/* ---- what the group asks ---- */

static void heard_cb(void *ctx, int64_t batch_ms, bool fresh, uint64_t monotonic_ns)
{
    struct clock_watch *w = ctx;
    cluster_clock_heard(&w->clock, batch_ms, fresh, monotonic_ns);
}

static void log_anchor(const struct cluster_clock *c);

static void lead_cb(void *ctx, int64_t last_ms)
{
    struct clock_watch *w = ctx;
    cluster_clock_lead(&w->clock, last_ms, clock_monotonic_ns(), clock_wall_ms());
    log_anchor(&w->clock);
}

static void follow_cb(void *ctx)
{
    struct clock_watch *w = ctx;
    cluster_clock_follow(&w->clock);
}

static bool ready_cb(void *ctx)
{
    const struct clock_watch *w = ctx;
    return cluster_clock_ready(&w->clock);
}

static int64_t now_cb(void *ctx)
{
    struct clock_watch *w = ctx;
    return cluster_clock_now_ms(&w->clock, clock_monotonic_ns());
}

static void read_cb(void *ctx, struct replica_clock *clock)
{
    const struct clock_watch *w = ctx;
    uint64_t now_ns = clock_monotonic_ns();
    int64_t wall_ms = clock_wall_ms();
    *clock = (struct replica_clock){
        .monotonic_ns = now_ns,
        .wall_ms = wall_ms > 0 ? (uint64_t)wall_ms : 0,
        .cluster_ns = (uint64_t)cluster_clock_known_ns(&w->clock, now_ns),
        .leads = cluster_clock_ready(&w->clock),
        .suspect = clock_peers_suspect(&w->clock.peers),
    };
}

static void sample_cb(void *ctx, uint64_t from_id, bool from_leader,
                      const struct replica_clock *clock, uint64_t sent_ns, uint64_t received_ns)
{
    struct clock_watch *w = ctx;
    const struct clock_sample sample = {
        .sent_ns = sent_ns,
        .received_ns = received_ns,
        .peer_ns = clock->monotonic_ns,
        .peer_wall_ms = (int64_t)clock->wall_ms,
        .peer_cluster_ns = (int64_t)clock->cluster_ns,
        .peer_suspect = clock->suspect,
    };
    cluster_clock_sample(&w->clock, from_id, from_leader, &sample);
}

const struct group_clock clock_watch_callbacks = {.heard = heard_cb,
                                                  .lead = lead_cb,
                                                  .follow = follow_cb,
                                                  .ready = ready_cb,
                                                  .now_ms = now_cb,
                                                  .read = read_cb,
                                                  .sample = sample_cb};

static void look_up_members(struct clock_watch *w, const struct group *g)
{
    struct replica_info info;
    uint64_t ids[CLOCK_PEERS_MAX];
    size_t count = 0;
    bool votes = false;
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_member *m = &info.peers[i].member;
        if (m->role == REPLICA_VOTER && m->id == info.id) {
            votes = true;
        } else if (m->role == REPLICA_VOTER && count < CLOCK_PEERS_MAX) {
            ids[count++] = m->id;
        }
    }
    clock_peers_set(&w->clock.peers, ids, count, votes);
}

/* ---- warnings ---- */

/* True when it is time to say it, for the first time or again. */
static bool say_now(uint64_t *said_ms, uint64_t now_ms)
{
    if (*said_ms != 0 && now_ms - *said_ms < CLOCK_WATCH_WARN_MS) {
        return false;
    }
    *said_ms = now_ms;
    return true;
}

static void warn_suspect(struct clock_watch *w, uint64_t now_ms)
{
    const struct clock_peers *p = &w->clock.peers;
    if (!clock_peers_suspect(p)) {
        if (w->warned_suspect_ms != 0) {
            log_info("clock: this node's clocks agree with the majority again");
            w->warned_suspect_ms = 0;
        }
        return;
    }
    int64_t offset_ms;
    if (!say_now(&w->warned_suspect_ms, now_ms)) {
        return;
    }
    if (p->wall_doubt.suspect && clock_peers_offset_ms(p, &offset_ms)) {
        log_warn("clock: this node's wall clock is off by %+lld ms from the time that %zu of %zu "
                 "voters agree on: it will not lead while another voter can; check the time "
                 "service of this host",
                 (long long)offset_ms, p->wall.count, p->count + p->votes);
    }
    if (p->pace_doubt.suspect) {
        log_warn("clock: this node's monotonic clock drifts by %+lld ppm from the majority's: it "
                 "will not lead while another voter can; check the time service and the clock "
                 "source of this host",
                 (long long)(-p->pace_ppb / 1000));
    }
}

static void warn_split(struct clock_watch *w, uint64_t now_ms)
{
    const struct clock_peers *p = &w->clock.peers;
    size_t needed = clock_peers_needed(p);
    if (p->wall.found || needed == 0 || p->wall_sources < needed) {
        w->split_since_ms = 0;
        return;
    }
    if (w->split_since_ms == 0) {
        w->split_since_ms = now_ms;
    }
    if (now_ms - w->split_since_ms >= CLOCK_SUSPECT_AFTER_MS &&
        say_now(&w->warned_split_ms, now_ms)) {
        log_warn(
            "clock: %zu voters report their wall clocks, but no majority of %zu agrees within %d "
            "ms: the cluster's time follows the monotonic clocks only; check the time services",
            p->wall_sources, p->count + p->votes, 2 * CLOCK_TOLERANCE_MS);
    }
}

static void warn_apart(struct clock_watch *w, uint64_t now_ms)
{
    int64_t ms = w->clock.wall_difference_ms;
    if (w->clock.leading && (ms > CLOCK_WATCH_APART_MS || ms < -CLOCK_WATCH_APART_MS) &&
        say_now(&w->warned_apart_ms, now_ms)) {
        log_warn("clock: the cluster's time is %lld ms %s the wall clocks of the majority and is "
                 "being corrected at %d ppm: sales open and close by the cluster's time",
                 (long long)(ms > 0 ? ms : -ms), ms > 0 ? "behind" : "ahead of", CLOCK_SLEW_PPM);
    }
}

/* Monotonic clocks stand still while their host is suspended. If all hosts were, nobody else measured the
 * time, and the cluster's stood still, too: only the wall clocks know. */
static void warn_suspended(struct clock_watch *w)
{
    uint64_t seen_ms =
        clock_suspended_ms(); /* of two clocks, so it can be a little less than before */
    if (seen_ms > w->suspended_seen_ms + CLOCK_WATCH_SUSPENDED_MS) {
        uint64_t for_ms = seen_ms - w->suspended_seen_ms;
        log_warn("clock: this host was suspended for %llu s: if all hosts were, the cluster's time "
                 "is behind, and sales open late (check holdfastctl status)",
                 (unsigned long long)(for_ms + 500) / 1000);
        w->suspended_total_ms += for_ms;
        w->suspended_seen_ms = seen_ms;
    }
}

/* ---- handing over ---- */

/* The voter with good clocks that has the most of the log; 0: none is there. */
static uint64_t find_successor(const struct clock_watch *w, const struct group *g)
{
    struct replica_info info;
    uint64_t best = 0, best_match = 0;
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_peer_info *p = &info.peers[i];
        bool can = p->member.id != info.id && p->member.role == REPLICA_VOTER && p->connected &&
                   !p->unwilling && clock_peers_good(&w->clock.peers, p->member.id);
        if (can && p->match_index > best_match) {
            best = p->member.id;
            best_match = p->match_index;
        }
    }
    return best;
}

static void hand_over(struct clock_watch *w, struct group *g, uint64_t now_ms)
{
    if (!clock_peers_disagrees(&w->clock.peers) ||
        (w->hand_over_ms != 0 && now_ms - w->hand_over_ms < CLOCK_WATCH_HAND_OVER_MS)) {
        return;
    }
    uint64_t to_id = find_successor(w, g);
    if (to_id != 0 && group_hand_over(g, to_id) == REPLICA_OK) {
        w->hand_over_ms = now_ms;
        w->hand_overs_total++;
        log_warn("clock: this node disagrees with the majority's clocks: transferring leadership "
                 "to node %llu",
                 (unsigned long long)to_id);
    }
}

void clock_watch_tick(struct clock_watch *w, struct group *g, uint64_t now_ms, bool leaves)
{
    if (w->members_ms == 0 || now_ms - w->members_ms >= CLOCK_WATCH_MEMBERS_MS) {
        w->members_ms = now_ms;
        look_up_members(w, g);
    }
    enum clock_anchor before = w->clock.anchor;
    cluster_clock_tick(&w->clock, clock_monotonic_ns(), clock_wall_ms());
    if (w->clock.anchor != before) {
        log_anchor(&w->clock);
    }
    warn_suspended(w);
    warn_suspect(w, now_ms);
    warn_split(w, now_ms);
    warn_apart(w, now_ms);
    if (g->role == REPLICA_LEADER && g->ready && !leaves) {
        hand_over(w, g, now_ms);
    }
}

/* Where this leadership's time begins. */
static void log_anchor(const struct cluster_clock *c)
{
    switch (c->anchor) {
    case CLOCK_ANCHOR_NONE:
        log_info("clock: waiting for the clocks of a majority");
        return;
    case CLOCK_ANCHOR_TOLD:
        return; /* as it should be */
    case CLOCK_ANCHOR_OTHERS:
        log_info("clock: the cluster's time continues from what the other voters report");
        return;
    case CLOCK_ANCHOR_FLOOR:
        log_info("clock: the cluster's time continues from the last batches received and may be "
                 "slightly late");
        return;
    case CLOCK_ANCHOR_AGREED:
        log_info("clock: the cluster's time begins at the wall clock on which %zu of %zu voters "
                 "agree, never before the last replicated time",
                 c->peers.wall.count, c->peers.count + c->peers.votes);
        return;
    case CLOCK_ANCHOR_ALONE:
        log_warn("clock: no majority of wall clocks agreed within %d ms: the cluster's time begins "
                 "at the earliest one known, never before the last replicated time",
                 CLOCK_ANCHOR_WAIT_MS);
        return;
    }
}

/* ---- life, status ---- */

struct clock_watch *clock_watch_create(void)
{
    struct clock_watch *w = check_calloc(1, sizeof *w);
    cluster_clock_init(&w->clock);
    w->suspended_seen_ms = clock_suspended_ms();
    return w;
}

void clock_watch_destroy(struct clock_watch *w)
{
    free(w);
}

const struct cluster_clock *clock_watch_clock(const struct clock_watch *w)
{
    return &w->clock;
}

/* ---- metrics ---- */

void clock_watch_write_metrics(const struct clock_watch *w, struct text *t)
{
    const struct clock_peers *p = &w->clock.peers;
    int64_t offset_ms;
    (void)clock_peers_offset_ms(p, &offset_ms);
    metrics_single(t, "holdfast_clock_offset_seconds", "gauge",
                   "This node's wall clock minus the majority's; 0 without a majority.",
                   (double)offset_ms / 1e3);
    metrics_single(
        t, "holdfast_clock_suspect", "gauge",
        "1 while this node's clocks disagree with the majority's: it does not lead while "
        "others can.",
        clock_peers_suspect(p));
    metrics_single(t, "holdfast_clock_agreed", "gauge",
                   "1 while a majority of wall clocks agrees, as this node sees it.",
                   p->wall.found);
    metrics_single(t, "holdfast_clock_pace_ppm", "gauge",
                   "Drift of the majority's monotonic clocks relative to this node's.",
                   (double)p->pace_ppb / 1e3);
    metrics_single(t, "holdfast_clock_difference_seconds", "gauge",
                   "The agreed wall clock minus the cluster's time.",
                   (double)w->clock.wall_difference_ms / 1e3);
    metrics_single(t, "holdfast_clock_suspended_seconds_total", "counter",
                   "Time that this host was suspended while the node was running.",
                   (double)w->suspended_total_ms / 1e3);
    metrics_single(t, "holdfast_clock_hand_overs_total", "counter",
                   "Leadership transfers caused by this node's clocks.",
                   (double)w->hand_overs_total);
}
