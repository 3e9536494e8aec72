/* Life of the process: its parts are created, get their turns, and are closed.
 *
 * Start: identity (new, member or refilling) → sessions listened for, which get no more than the
 * status → checkpoint and log loaded on a thread (start.c) → node_join: the group takes them over,
 * peers are listened for. Whatever is wrong is said before anything else is answered.
 *
 * Drain (SIGTERM): no commands are taken any more, leadership is handed over, what was taken is
 * answered; then the listener of monitoring, sessions and the group close, in this order, each when
 * the one before is gone. */
#include "server/node.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "engine/engine.h"
#include "net/status_http.h"
#include "server/clock/clock.h"
#include "server/clock/clock_watch.h"
#include "server/group/members.h"
#include "server/health/disk_guard.h"
#include "server/health/health.h"
#include "server/health/leader_guard.h"
#include "server/health/limits_raise.h"
#include "server/health/own_config.h"
#include "server/node_internal.h"
#include "server/session/notes.h"
#include "server/session/pass_on.h"
#include "server/session/reports.h"
#include "server/session/session.h"
#include "server/start/founding.h"
#include "server/start/identity.h"
#include "server/start/start.h"

/* If the write of the identity is lost, the node refills again or is refused. */
static void settled_cb(void *ctx)
{
    struct node *n = ctx;
    const struct node_options *o = n->options;
    FAILPOINT("identity/before-settle", "the log is whole, the identity says that it is not");
    if (identity_set(o->data_dir, o->id, o->cluster_id, IDENTITY_MEMBER) == 0) {
        log_info("the log is whole: this node is a full member from now on");
    }
}

/* A drained leader sends commands away only while it hands over. When nobody else can lead it serves
 * them: time goes on, and reservations would expire that nobody can pay. */
static bool gives_way(const struct node *n)
{
    return n->drained && n->leaving_ms != 0 && uv_now(n->loop) - n->leaving_ms < NODE_HAND_OVER_MS;
}

bool node_takes_submits(const struct node *n)
{
    return n->group->role == REPLICA_LEADER && !n->draining && !gives_way(n);
}

void node_note_willing(struct node *n)
{
    replica_set_willing(n->group->replica,
                        !n->drained && !disk_guard_silent(n->disk) &&
                            !clock_peers_suspect(&clock_watch_clock(n->clock)->peers));
}

/* ---- turns and ticks ---- */

static void check_cb(uv_check_t *check)
{
    struct node *n = container_of(check, struct node, check);
    group_turn(n->group, n->draining);
}

static void tick_removed(struct node *n)
{
    const struct node_options *o = n->options;
    void (*ended)(void *) = n->ended;
    n->ended = NULL;
    if (ended != NULL) {
        log_warn(
            "this node was removed from its cluster and stops now. Its data in %s is no longer "
            "needed; to use this machine again, move the data away and add the node again",
            o->data_dir);
        (void)identity_set(o->data_dir, o->id, o->cluster_id, IDENTITY_REMOVED);
        ended(n->ended_ctx);
    }
}

static bool has_other_voters(const struct group *g)
{
    struct replica_info info;
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        const struct replica_member *m = &info.peers[i].member;
        if (m->role == REPLICA_VOTER && m->id != g->config.id) {
            return true;
        }
    }
    return false;
}

static void begin_close(struct node *n);

/* A drained leader: somebody can take over since leaving_ms, and is asked to for NODE_HAND_OVER_MS. If
 * that fails, this node serves again until the next attempt. */
static void tick_leave(struct node *n, uint64_t now_ms)
{
    if (n->group->role != REPLICA_LEADER || replica_successor(n->group->replica) == 0) {
        n->leaving_ms = 0;
    } else if (n->leaving_ms == 0 || now_ms - n->leaving_ms >= NODE_LEAVE_AGAIN_MS) {
        n->leaving_ms = now_ms;
    }
}

static void tick_drain(struct node *n, uint64_t now_ms)
{
    struct group *g = n->group;
    bool leads = g->role == REPLICA_LEADER;
    bool idle = submit_queue_is_idle(g->queue);
    tick_leave(n, now_ms);
    if (leads && idle && !node_takes_submits(n) &&
        now_ms - g->transfer_ms >= NODE_TRANSFER_RETRY_MS) {
        (void)group_hand_over(g, 0);
    }
    if (!n->draining) {
        return;
    }
    /* Alone: what was taken is answered, and nobody could lead. With others who could, but are not
     * there, it waits a while. */
    bool waits = leads && !g->removed && has_other_voters(g);
    uint64_t patience_ms = !idle ? NODE_DRAIN_MS : waits ? NODE_HAND_OVER_MS : 0;
    if (now_ms - n->drain_begun_ms >= patience_ms) {
        begin_close(n);
    }
}

static void measure_lag(struct node *n)
{
    uint64_t now_ns = uv_hrtime();
    uint64_t lag_ns = now_ns > n->tick_expected_ns ? now_ns - n->tick_expected_ns : 0;
    histogram_add(&n->loop_lag_ns, lag_ns);
    n->tick_expected_ns = now_ns + NODE_TICK_MS * 1000000ull;
}

/* The order of ticks of the process. That of the group's parts: group_tick. */
static void tick_cb(uv_timer_t *timer)
{
    struct node *n = container_of(timer, struct node, tick);
    uint64_t now_ms = uv_now(n->loop);
    measure_lag(n);
    if (n->closing) {
        begin_close(n);
        return;
    }
    start_tick(n->start, now_ms);
    own_config_tick(n->config, now_ms);
    if (start_is_loading(n->start)) {
        return;
    }
    bool leaves = n->draining || n->drained;
    disk_guard_tick(n->disk, now_ms, n->draining);
    leader_guard_tick(n->guard, now_ms, leaves);
    clock_watch_tick(n->clock, n->group, now_ms, leaves);
    node_note_willing(n);
    pass_on_tick(n->pass_on, now_ms);
    notes_tick(n->notes, now_ms);
    limits_raise_tick(n->limits, now_ms, leaves);
    group_tick(n->group, now_ms, n->draining);
    if (n->founding != NULL) {
        founding_tick(n->founding, now_ms);
    }
    if (n->group->removed) {
        tick_removed(n);
    }
    if (leaves) {
        tick_drain(n, now_ms);
    }
}

/* ---- start ---- */

int node_join(struct node *n, enum identity_state identity, struct group_state *state)
{
    if (founding_judge_log(n->options, &identity, state) < 0 || group_join(n->group, state) < 0) {
        return -1;
    }
    if (replica_is_blank(n->group->replica)) {
        n->founding = founding_open(n, identity);
    }
    CHECK(uv_check_start(&n->check, check_cb) == 0);
    return 0;
}

static struct group *create_group(struct node *n)
{
    const struct node_options *o = n->options;
    const struct group_host host = {.clock = &clock_watch_callbacks,
                                    .clock_ctx = n->clock,
                                    .settled = settled_cb,
                                    .answered = session_answered,
                                    .find_older_service = session_find_older_service,
                                    .ctx = n};
    struct group_config config = {
        .id = o->id,
        .members_count = o->members_count,
        .shards = o->shards,
        .limits = o->limits,
        .room = o->room,
        .checkpoints = {o->checkpoint_entries, o->checkpoint_size, o->checkpoint_interval_ms},
        .catch_up_rate = o->catch_up_rate,
        .postgres = &o->postgres};
    config.keys = o->keys;
    memcpy(config.cluster_id, o->cluster_id, sizeof config.cluster_id);
    for (size_t i = 0; i < o->members_count; i++) {
        struct replica_member *m = &config.members[i];
        m->id = o->members[i].id;
        m->role = REPLICA_VOTER;
        CHECK(replica_address_join(o->members[i].raft_address, o->members[i].node_address,
                                   m->address)); /* node_options_parse did it, too */
    }
    return group_create(n->loop, &config, &host);
}

/* Without data a cluster may begin here, with the limits of the options: what cannot be is said now, and
 * not when they are committed. Returns 0, or -1 after saying what is wrong. */
static int try_limits(const struct node_options *o)
{
    struct identity i;
    int rv = identity_read(o->data_dir, &i);
    bool blank = rv == 1 || i.state == IDENTITY_WAITING || i.state == IDENTITY_TOLD;
    if (rv < 0 || (blank && node_options_check_limits() != OPTIONS_OK)) {
        return -1;
    }
    if (blank && o->new_cluster) {
        engine_try_limits(&o->limits, o->shards);
    }
    return 0;
}

int node_start(uv_loop_t *loop, const struct node_options *options, struct node **out)
{
    enum identity_state state;
    struct node *n = check_calloc(1, sizeof *n);
    n->loop = loop;
    n->options = options;
    n->started_ms = uv_now(loop);
    histogram_init(&n->loop_lag_ns);
    /* On failure the process ends: nothing is torn down. */
    if (try_limits(options) < 0 ||
        identity_claim(options->data_dir, options->id, options->cluster_id, options->new_cluster,
                       &state) < 0) {
        return -1;
    }
    n->clock = clock_watch_create();
    n->group = create_group(n);
    n->disk = disk_guard_create(n->group, options->data_dir, options->low_space,
                                options->log_write_deadline_ms);
    n->guard = leader_guard_create(n->group);
    n->pass_on = pass_on_create(n);
    n->notes = notes_create(n);
    n->reports = reports_create();
    n->config = own_config_create(options);
    n->limits = limits_raise_create(n->group);
    CHECK(uv_timer_init(loop, &n->tick) == 0);
    CHECK(uv_check_init(loop, &n->check) == 0);
    n->tick_expected_ns = uv_hrtime() + NODE_TICK_MS * 1000000ull;
    CHECK(uv_timer_start(&n->tick, tick_cb, NODE_TICK_MS, NODE_TICK_MS) == 0);
    n->start = start_begin(n, state);
    n->sessions = sessions_create(n);
    if (n->sessions == NULL || health_listen(n) < 0) {
        return -1;
    }
    *out = n;
    return 0;
}

void node_renew_key(struct node *n)
{
    sessions_set_key(n->sessions, &n->options->keys);
    n->group->config.keys = n->options->keys;
    disk_guard_renew_key(n->disk);
    leader_guard_renew_key(n->guard);
    pass_on_renew_key(n->pass_on);
    limits_raise_renew_key(n->limits);
    if (n->founding != NULL) {
        founding_renew_key(n->founding);
    }
    if (n->group->replica != NULL) {
        replica_set_key(n->group->replica, &n->options->keys);
    } else {
        log_warn("this node is still starting: reload it again after the start, or some "
                 "connections keep the old cluster key");
    }
}

void node_compare_limits(struct node *n)
{
    start_compare_limits(n->start);
}

/* ---- stop ---- */

static void handle_closed_cb(uv_handle_t *handle)
{
    struct node *n = handle->data;
    if (--n->parts_open > 0) {
        return;
    }
    void (*stopped)(void *) = n->stopped;
    void *ctx = n->stopped_ctx;
    sessions_destroy(n->sessions);
    notes_destroy(n->notes);
    reports_destroy(n->reports);
    own_config_destroy(n->config);
    start_destroy(n->start);
    clock_watch_destroy(n->clock);
    free(n);
    stopped(ctx);
}

static void group_closed_cb(void *ctx)
{
    struct node *n = ctx;
    n->parts_open = 2;
    n->tick.data = n->check.data = n;
    uv_close((uv_handle_t *)&n->tick, handle_closed_cb);
    uv_close((uv_handle_t *)&n->check, handle_closed_cb);
}

static void sessions_closed_cb(void *ctx)
{
    struct node *n = ctx;
    group_close(n->group, group_closed_cb, n);
}

static void http_closed_cb(void *ctx)
{
    struct node *n = ctx;
    n->http = NULL;
}

/* Called by the tick until nothing is in the hands of other threads. */
static void begin_close(struct node *n)
{
    if (!n->closing && n->http != NULL) {
        status_http_close(n->http, http_closed_cb, n);
    }
    n->closing = true;
    group_end(n->group);
    if (n->disk != NULL && disk_guard_close(n->disk)) {
        n->disk = NULL;
    }
    if (n->guard != NULL && leader_guard_close(n->guard)) {
        n->guard = NULL;
    }
    if (n->pass_on != NULL && pass_on_close(n->pass_on)) {
        n->pass_on = NULL;
    }
    if (n->limits != NULL && limits_raise_close(n->limits)) {
        n->limits = NULL;
    }
    if (n->founding != NULL && founding_close(n->founding)) {
        n->founding = NULL;
    }
    bool busy = n->http != NULL || n->disk != NULL || n->guard != NULL || n->pass_on != NULL ||
                n->limits != NULL || n->founding != NULL || group_is_busy(n->group);
    if (!busy && n->parts_open == 0) {
        n->parts_open = 1; /* once */
        log_info("closing");
        sessions_close(n->sessions, sessions_closed_cb, n);
    }
}

void node_watch_end(struct node *n, void (*ended)(void *ctx), void *ctx)
{
    n->ended = ended;
    n->ended_ctx = ctx;
}

void node_drain(struct node *n, void (*stopped)(void *ctx), void *ctx)
{
    CHECK(!n->draining);
    if (start_is_loading(n->start)) {
        log_info("stopped while starting: no request was accepted yet");
        log_exit(0);
    }
    log_info("draining");
    n->draining = true;
    n->drain_begun_ms = uv_now(n->loop);
    n->stopped = stopped;
    n->stopped_ctx = ctx;
}
