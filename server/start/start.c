/* Start: from a data directory to a node that takes part, while the loop goes on.
 *
 *     node_start: identity, then listening ──► start_begin
 *     thread of the pool    checkpoint opened, judged, loaded into a new engine → log recovered
 *     loop                  node_join: engine, store and log are taken over, peers are listened for
 *     then                  what the log holds behind the checkpoint is applied as the leader says
 *                           that it is committed
 *
 * Meanwhile NodeStatus and metrics are answered, with how far it is; a Submit gets NOT_LEADER, all
 * else BUSY. A line of the log says how far it is every START_LOG_MS.
 *
 * Failure modes: whatever is wrong is said and the process ends with status 1: nothing was taken or
 * promised yet, and the files are as they were. SIGTERM before node_join ends it at once. */
#include "server/start/start.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/host_memory.h"
#include "base/log.h"
#include "engine/cluster/limits.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/command/footprint.h"
#include "server/group/install.h"
#include "server/health/disk_guard.h"
#include "server/node_internal.h"
#include "server/start/founding.h"

#define START_LOG_MS 1000

struct start {
    uv_work_t work;
    struct node *node;
    enum identity_state identity;
    bool loading;
    uint64_t begun_ms;
    uint64_t logged_ms; /* loop time of the last line of log about it */
    struct log_repeat leaderless;
    bool limits_compared;
    uint64_t
        state_judged;  /* footprint_state of the limits that were last compared with the machine */
    atomic_uint phase; /* while it loads: the thread's */
    atomic_uint_fast64_t done, total;
    char directory[4096];
    int result; /* of the work */
    struct group_state state;
    uint64_t replay_from, replay_to; /* of the log, when it was recovered */
};

/* ---- thread ---- */

static void note_progress(void *ctx, uint64_t done, uint64_t total)
{
    struct start *s = ctx;
    atomic_store_explicit(&s->total, total, memory_order_relaxed);
    atomic_store_explicit(&s->done, done, memory_order_relaxed);
}

static int load_checkpoint(struct start *s)
{
    const struct node_options *o = s->node->options;
    struct checkpoint_meta meta;
    struct checkpoint_config config = {.directory = o->data_dir, .node_id = o->id};
    memcpy(config.cluster_id, o->cluster_id, sizeof config.cluster_id);
    if (checkpoint_open(&config, &s->state.store) < 0) {
        return -1;
    }
    s->state.engine = engine_create();
    engine_make_room(s->state.engine, &o->room);
    s->state.has_position = checkpoint_get_meta(s->state.store, &meta);
    if (!s->state.has_position) {
        return 0;
    }
    if (checkpoint_load_engine(s->state.store, s->state.engine, group_load_block, note_progress,
                               s) < 0) {
        return -1;
    }
    if (position_decode(&s->state.position, meta.position, meta.position_size) < 0) {
        log_error(
            "%s/checkpoint/gen-…/data.mdb: its position in the log is damaged. " ADVICE_REBUILD,
            o->data_dir);
        return -1;
    }
    if (engine_initialized(s->state.engine) &&
        memcmp(engine_cluster_id(s->state.engine), o->cluster_id, LINK_CLUSTER_ID_SIZE) != 0) {
        log_error("%s/checkpoint/gen-…/data.mdb: holds the state of another cluster: it was copied "
                  "here. " ADVICE_REBUILD,
                  o->data_dir);
        return -1;
    }
    log_info("checkpoint loaded index=%llu blocks=%llu took_ms=%llu",
             (unsigned long long)s->state.position.index, (unsigned long long)meta.blocks_count,
             (unsigned long long)(clock_monotonic_ms() - s->begun_ms));
    return 0;
}

static void work_cb(uv_work_t *work)
{
    struct start *s = container_of(work, struct start, work);
    s->result = FAILPOINT_ERROR("start/before-load", "the checkpoint is to be loaded") < 0
                    ? -1
                    : load_checkpoint(s);
    if (s->result == 0) {
        FAILPOINT("start/before-recover", "the checkpoint is loaded, the log is not read");
        atomic_store(&s->phase, STARTUP_REPLAYING);
        note_progress(s, 0, 0);
        s->result = replica_open(&s->state.config, &s->state.replica);
    }
}

/* ---- loop ---- */

static void fill_config(struct start *s, enum identity_state state)
{
    const struct node_options *o = s->node->options;
    snprintf(s->directory, sizeof s->directory, "%s/log", o->data_dir);
    s->state.config = (struct replica_config){.loop = s->node->loop,
                                              .id = o->id,
                                              .directory = s->directory,
                                              .listen_host = o->raft_host,
                                              .listen_port = o->raft_port,
                                              .start = identity_start(state),
                                              .election_timeout_ms = o->election_timeout_ms,
                                              .segment_size = o->segment_size,
                                              .trailing_entries = o->trailing_entries,
                                              .catch_up_log_size = o->catch_up_log_size,
                                              .log_sync = o->log_sync,
                                              .log_write_deadline_ms = o->log_write_deadline_ms};
    s->state.config.identity.keys = o->keys;
    memcpy(s->state.config.identity.cluster_id, o->cluster_id,
           sizeof s->state.config.identity.cluster_id);
    const struct group_config *group = &s->node->group->config;
    s->state.config.bootstrap_count = group->members_count;
    memcpy(s->state.config.bootstrap, group->members, sizeof group->members);
}

/* ---- options that the cluster does not follow ---- */

/* The other nodes connect to the address in the replicated list of members. A machine that was given
 * another one would wait for them in vain. */
static void warn_moved(const struct node *n)
{
    struct replica_member known;
    char own[REPLICA_ADDRESS_SIZE];
    const struct node_member *m = node_options_member(n->options, n->options->id);
    if (m != NULL && replica_get_member(n->group->replica, n->options->id, &known) &&
        strchr(known.address, '/') != NULL && /* format 1 of the list has only one of them */
        replica_address_join(m->raft_address, m->node_address, own) &&
        strcmp(known.address, own) != 0) {
        log_warn(
            "the cluster knows this node at %s, but its own --member says %s: other nodes connect "
            "to the first address (docs/operations/cluster.md, Change a node's address)",
            known.address, own);
    }
}

/* A cluster that is created with the configured limits is not told the same again. */
static void warn_small_machine(struct start *s, const struct command_limits *limits, bool in_force)
{
    const struct node_options *o = s->node->options;
    const struct footprint node = {.limits = *limits,
                                   .segment_size = o->segment_size,
                                   .checkpoint_size = o->checkpoint_size,
                                   .checkpoint_entries = o->checkpoint_entries,
                                   .trailing_entries = o->trailing_entries,
                                   .catch_up_log_size = o->catch_up_log_size,
                                   .low_space = o->low_space};
    uint64_t state = footprint_state(limits, FILLING_PLAIN);
    if (state == s->state_judged) {
        return;
    }
    s->state_judged = state;
    struct disk_guard_info disk;
    disk_guard_get_info(s->node->disk, &disk);
    const struct footprint_verdict verdicts[] = {
        footprint_judge(&node, in_force, RESOURCE_MEMORY, host_memory_total("")),
        footprint_judge(&node, in_force, RESOURCE_DISK,
                        disk.size_bytes > 0 ? disk.size_bytes : UINT64_MAX)};
    for (size_t i = 0; i < ARRAY_COUNT(verdicts); i++) {
        if (verdicts[i].cure != NULL) {
            log_warn("%s: %s", verdicts[i].detail, verdicts[i].cure);
        }
    }
}

/* As soon as the checkpoint or the log has told the limits, and after a reload. */
static void warn_limits(struct start *s)
{
    const struct engine *e = s->node->group->engine;
    if (!s->limits_compared && engine_initialized(e)) {
        struct command_limits limits;
        engine_get_limits(e, &limits);
        node_options_warn_limits(&limits, engine_shards(e));
        engine_get_room(e, &limits);
        warn_small_machine(s, &limits, true);
        s->limits_compared = true;
    }
}

void start_compare_limits(struct start *s)
{
    s->limits_compared = false;
}

static void done_cb(uv_work_t *work, int status)
{
    struct start *s = container_of(work, struct start, work);
    struct node *n = s->node;
    struct replica_info info;
    CHECK(status == 0);
    if (s->result < 0 || node_join(n, s->identity, &s->state) < 0) {
        log_error("not started");
        log_exit(1); /* what it holds, threads and all, ends with the process */
    }
    replica_get_info(n->group->replica, &info);
    s->loading = false;
    s->replay_from = s->state.has_position ? s->state.position.index : 0;
    s->replay_to = info.last_index;
    atomic_store(&s->phase, s->replay_to > s->replay_from ? STARTUP_REPLAYING : STARTUP_SERVING);
    s->logged_ms = uv_now(n->loop);
    warn_moved(n);
    if (founding_is_open(n->founding)) {
        warn_small_machine(s, &n->options->limits, false);
    }
    warn_limits(s);
}

struct start *start_begin(struct node *n, enum identity_state state)
{
    struct start *s = check_calloc(1, sizeof *s);
    s->node = n;
    s->identity = state;
    s->loading = true;
    s->begun_ms = clock_monotonic_ms();
    s->logged_ms = uv_now(n->loop);
    atomic_store(&s->phase, STARTUP_LOADING);
    fill_config(s, state);
    CHECK(uv_queue_work(n->loop, &s->work, work_cb, done_cb) == 0);
    return s;
}

void start_destroy(struct start *s)
{
    free(s);
}

bool start_is_loading(const struct start *s)
{
    return s->loading;
}

bool start_refills(const struct start *s)
{
    return s->state.config.start == REPLICA_REFILL;
}

struct startup_progress start_progress(const struct start *s)
{
    const struct group *g = s->node->group;
    struct startup_progress p = {.phase = atomic_load(&s->phase)};
    if (s->loading) {
        p.done = atomic_load_explicit(&s->done, memory_order_relaxed);
        p.total = atomic_load_explicit(&s->total, memory_order_relaxed);
    } else if (installs_active(g->installs)) {
        struct install_progress install;
        installs_get_progress(g->installs, &install);
        p = (struct startup_progress){STARTUP_INSTALLING, install.blocks, install.blocks_total};
    } else if (founding_is_open(s->node->founding)) {
        p = (struct startup_progress){.phase = STARTUP_WAITING};
    } else if (p.phase == STARTUP_REPLAYING) {
        uint64_t applied = replica_applied_index(g->replica);
        p.total = s->replay_to - s->replay_from;
        p.done = applied > s->replay_from ? applied - s->replay_from : 0;
        p.done = p.done < p.total ? p.done : p.total;
    }
    return p;
}

static void log_progress(struct start *s, const struct startup_progress *p)
{
    unsigned percent = p->total > 0 ? (unsigned)(p->done * 100 / p->total) : 0;
    const char *what = p->phase == STARTUP_LOADING ? "loading the checkpoint" : "replaying the log";
    if (p->phase == STARTUP_WAITING) {
        return; /* founding says what it waits for */
    }
    if (!s->loading &&
        s->node->group->leader_id == 0) { /* this can last: nothing moves meanwhile */
        log_repeated(&s->leaderless, LOG_LEVEL_INFO,
                     "starting: waiting for a leader to confirm which log entries are committed");
        return;
    }
    log_info("starting: %s percent=%u done=%llu total=%llu", what, percent,
             (unsigned long long)p->done, (unsigned long long)p->total);
}

void start_tick(struct start *s, uint64_t now_ms)
{
    const struct group *g = s->node->group;
    if (installs_active(g->installs)) {
        return; /* an install tells of itself */
    }
    if (atomic_load(&s->phase) == STARTUP_SERVING) {
        warn_limits(s); /* a new member has them from its peers only now */
        return;
    }
    struct startup_progress p = start_progress(s);
    bool leads = g->role == REPLICA_LEADER && g->ready;
    if (!s->loading && (p.done == p.total || leads)) {
        atomic_store(&s->phase, STARTUP_SERVING);
        log_info("the log is replayed entries=%llu", (unsigned long long)p.total);
        warn_limits(s);
        return;
    }
    if (now_ms - s->logged_ms >= START_LOG_MS) {
        s->logged_ms = now_ms;
        log_progress(s, &p);
    }
}
