/* group: see group.h. The hooks of the replica, and the order in which the parts get their turns.
 *
 * Close: persister, archive, replica, checkpoint, timers, each when the one before is gone. */
#include "server/group/group.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "net/client/client.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/format.h"
#include "server/group/backup_source.h"
#include "server/group/beginning.h"
#include "server/group/chunk_source.h"
#include "server/group/copies/audit_copy.h"
#include "server/group/copies/draw_copy.h"
#include "server/group/format_raise.h"
#include "server/group/holds/hold.h"
#include "server/group/holds/two_histories.h"
#include "server/group/holds/withheld_import.h"
#include "server/group/install.h"
#include "server/group/members.h"
#include "server/group/reads/order_reads.h"
#include "server/group/reads/read_requests.h"
#include "server/group/recalls.h"
#include "server/group/settings.h"
#include "server/group/snapshots.h"
#include "storage/postgres/reader/archive.h"

/* ---- hooks of the replica ---- */

/* A majority committed what this program cannot carry out. To skip it would be another state. */
_Noreturn static void die_outdated(uint64_t index, const char *what)
{
    log_error("log entry %llu holds %s: a newer version of holdfast wrote it, and this "
              "is " HOLDFAST_VERSION
              ". Nothing is damaged. Restart this node with the version that the other nodes run",
              (unsigned long long)index, what);
    log_exit(GROUP_EXIT_OUTDATED);
}

static void apply_hook(void *ctx, uint64_t index, uint64_t term, const void *data, size_t size)
{
    struct group *g = ctx;
    struct batch_reader batch;
    char what[128];
    uint64_t begun_ns = clock_monotonic_ns();
    if (batch_judge(data, size, what, sizeof what) < 0) {
        die_outdated(index, what);
    }
    CHECK(batch_open(&batch, data, size) == 0);
    bool ours = submit_queue_expects(g->queue, index, term);
    bool was_on_hold = hold_is_on(g);
    int64_t before_ms = engine_time_ms(g->engine);
    engine_apply(g->engine, index, data, size, ours ? submit_queue_reply_cb : NULL, g->queue);
    bool tells_time = batch.leader_time_ms > before_ms; /* during a hold, only after hold_end */
    bool fresh = tells_time && term == g->term && g->role != REPLICA_LEADER && g->leader_id != 0;
    if (fresh || (ours && tells_time)) {
        two_histories_note_selling(g->histories, index);
    }
    if (was_on_hold && !hold_is_on(g)) {
        log_info("the hold has ended: orders are accepted");
    }
    g->host.clock->heard(g->host.clock_ctx, batch.leader_time_ms, fresh, begun_ns);
    g->applied_index = index;
    if (batch.count > 0) {
        g->commands_index = index;
    }
    g->applied_bytes += size;
    g->idle_batch_ms = uv_now(g->loop);
    histogram_add(&g->apply_ns, clock_monotonic_ns() - begun_ns);
}

static void start_leading(struct group *g)
{
    g->host.clock->lead(g->host.clock_ctx, engine_time_ms(g->engine));
    persist_driver_lead(g->persist, g->term);
    two_histories_lead(g->histories);
    beginning_reset(g->beginning);
    if (engine_hold(g->engine) == HOLD_REASON_RESTORE) {
        log_warn("this cluster was restored from a backup and accepts no orders until its losses "
                 "are settled: see holdfastctl cluster resume --dry-run");
    }
}

static void role_changed_hook(void *ctx, enum replica_role role, bool ready, uint64_t term,
                              uint64_t leader_id)
{
    struct group *g = ctx;
    bool led = g->role == REPLICA_LEADER && g->ready;
    bool leads = role == REPLICA_LEADER && ready;
    if (leader_id != g->leader_id && leader_id != 0) {
        g->leader_changes++;
        log_info("leader id=%llu term=%llu", (unsigned long long)leader_id,
                 (unsigned long long)term);
    }
    bool same_leadership = led && leads && term == g->term;
    g->role = role;
    g->ready = ready;
    g->term = term;
    g->leader_id = leader_id;
    if (led && !same_leadership) {
        g->host.clock->follow(g->host.clock_ctx);
        two_histories_follow(g->histories);
        if (g->persist != NULL) {
            persist_driver_follow(g->persist);
        }
    }
    if (role != REPLICA_LEADER) {
        submit_queue_fail(g->queue);
        beginning_reset(g->beginning);
    }
    if (leads && !same_leadership && !g->ended) {
        log_info("leading term=%llu", (unsigned long long)term);
        start_leading(g);
    }
}

static int make_ticket_hook(void *ctx, struct replica_ticket *ticket)
{
    struct group *g = ctx;
    return install_make_ticket(g, ticket);
}

static void install_hook(void *ctx, const struct replica_ticket *ticket, uint64_t from_id)
{
    struct group *g = ctx;
    if (g->ended) {
        return; /* nobody would wait for it: the replica goes next, and needs no answer */
    }
    installs_begin(g->installs, ticket, from_id);
}

static void settled_hook(void *ctx)
{
    struct group *g = ctx;
    g->host.settled(g->host.ctx);
}

/* From a message or the log, within the replica: the process looks at it in its tick. */
static void removed_hook(void *ctx)
{
    struct group *g = ctx;
    g->removed = true;
}

static void clock_read_hook(void *ctx, struct replica_clock *clock)
{
    struct group *g = ctx;
    g->host.clock->read(g->host.clock_ctx, clock);
    clock->term = g->term;
}

static void clock_sample_hook(void *ctx, uint64_t from_id, const struct replica_clock *clock,
                              uint64_t sent_ns, uint64_t received_ns)
{
    struct group *g = ctx;
    bool from_leader = clock->leads && from_id == g->leader_id && clock->term == g->term;
    g->host.clock->sample(g->host.clock_ctx, from_id, from_leader, clock, sent_ns, received_ns);
}

/* ---- callbacks of the parts ---- */

static enum replica_status propose_cb(void *ctx, struct replica_submit *req, const void *data,
                                      size_t size, replica_submit_cb cb)
{
    struct group *g = ctx;
    return replica_submit(g->replica, req, data, size, cb);
}

static int64_t now_cb(void *ctx)
{
    struct group *g = ctx;
    return hold_stamp_ms(g, g->host.clock->now_ms(g->host.clock_ctx));
}

static uint64_t monotonic_cb(void *ctx)
{
    (void)ctx;
    return clock_monotonic_ns();
}

static void answered_cb(void *ctx, struct submit_work *work)
{
    struct group *g = ctx;
    if (!recalls_answered(g->recalls, work) && !withheld_import_answered(g->withheld, work)) {
        g->host.answered(g->host.ctx, work);
    }
}

static Holdfast__Status archived_cb(void *ctx, const struct submit_work *work, struct reply *reply)
{
    struct group *g = ctx;
    return recalls_answer(g->recalls, work, reply);
}

bool group_propose_own(struct group *g, const struct command *command)
{
    uint8_t encoded[COMMAND_SIZE_MAX];
    size_t size = command_encode(command, encoded, sizeof encoded);
    CHECK(size > 0);
    return submit_queue_add_own(g->queue, encoded, size);
}

static bool propose_own_cb(void *ctx, const struct command *command)
{
    struct group *g = ctx;
    CHECK(command_format(command) <= group_format(g));
    return g->role == REPLICA_LEADER && g->ready && !group_awaits_raise(g) &&
           group_propose_own(g, command);
}

/* ---- what others ask ---- */

uint32_t group_format(const struct group *g)
{
    return format_max((uint32_t)engine_format(g->engine), FORMAT_SERVED);
}

bool group_awaits_raise(const struct group *g)
{
    return engine_initialized(g->engine) && engine_format(g->engine) < FORMAT_SERVED;
}

bool group_member_address(const struct group *g, uint64_t id,
                          char address[static REPLICA_ENDPOINT_SIZE])
{
    struct replica_member member;
    address[0] = '\0';
    if (id != 0 && g->replica != NULL && replica_get_member(g->replica, id, &member)) {
        replica_address_node(member.address, address);
    }
    for (size_t i = 0; i < g->config.members_count && address[0] == '\0'; i++) {
        if (g->config.members[i].id == id) {
            replica_address_node(g->config.members[i].address, address);
        }
    }
    return address[0] != '\0';
}

struct client *group_connect_members(const struct group *g, bool direct)
{
    const char *endpoints[REPLICA_MEMBERS_MAX];
    char addresses[REPLICA_MEMBERS_MAX][REPLICA_ENDPOINT_SIZE];
    struct client_config config = {.silent = true, /* raft names peers that are away */
                                   .direct = direct,
                                   .loop = g->loop,
                                   .endpoints = endpoints,
                                   .node_id = g->config.id};
    struct replica_info info;
    struct client *client;
    replica_get_info(g->replica, &info);
    for (size_t i = 0; i < info.peers_count; i++) {
        uint64_t id = info.peers[i].member.id;
        if (id != g->config.id && group_member_address(g, id, addresses[i])) {
            endpoints[config.endpoints_count++] = addresses[i];
        }
    }
    config.keys = g->config.keys;
    memcpy(config.cluster_id, g->config.cluster_id, sizeof config.cluster_id);
    return config.endpoints_count > 0 && client_create(&config, &client) == 0 ? client : NULL;
}

enum replica_status group_hand_over(struct group *g, uint64_t to_id)
{
    g->transfer_ms = uv_now(g->loop);
    return replica_transfer(g->replica, to_id);
}

void group_respond(struct group *g, struct requester *to, uint64_t id, Holdfast__Response *r)
{
    r->id = id;
    r->index = engine_index(g->engine);
    r->time_ms = engine_time_ms(g->engine);
    requester_respond(to, r);
}

void group_respond_status(struct group *g, struct requester *to, uint64_t id,
                          Holdfast__Status status, const char *message)
{
    char text[256], address[REPLICA_ENDPOINT_SIZE];
    Holdfast__Response r = HOLDFAST__RESPONSE__INIT;
    str_copy(text, sizeof text, str_from(message));
    r.status = status;
    r.message = text;
    if (status == HOLDFAST__STATUS__STATUS_NOT_LEADER) {
        (void)group_member_address(g, g->leader_id, address);
        r.leader_id = g->leader_id;
        r.leader_address = address;
    } else if (status == HOLDFAST__STATUS__STATUS_BUSY) {
        r.retry_after_ms = submit_queue_retry_after_ms(g->queue);
    }
    group_respond(g, to, id, &r);
}

uint64_t group_request_timeout_ms(const Holdfast__Request *request)
{
    uint64_t timeout_ms = request->timeout_ms != 0 ? request->timeout_ms : NODE_REQUEST_TIMEOUT_MS;
    return timeout_ms < NODE_REQUEST_TIMEOUT_MAX_MS ? timeout_ms : NODE_REQUEST_TIMEOUT_MAX_MS;
}

/* ---- the state ---- */

static int judge_format(const struct engine_block *block)
{
    uint64_t format = engine_block_format(block);
    if (format > FORMAT_NEWEST || (format != 0 && format < FORMAT_OLDEST)) {
        log_error("this state is of format %llu, and this program (" HOLDFAST_VERSION
                  ") reads formats %u to %u. Nothing was changed. Run the release that wrote it, "
                  "or a later one",
                  (unsigned long long)format, FORMAT_OLDEST, FORMAT_NEWEST);
        return -1;
    }
    return 0;
}

int group_load_block(void *engine, const struct engine_block *block)
{
    return judge_format(block) == 0 ? engine_load_block(engine, block) : -1;
}

int group_judge_block(const struct engine_block *block)
{
    return judge_format(block) == 0 ? engine_judge_block(block) : -1;
}

struct engine *group_empty_engine(struct group *g)
{
    struct engine *old = g->engine;
    warm_up_stop(&g->warm_up); /* it touches the old one's memory */
    g->engine = engine_create();
    g->engine_absent = true;
    return old;
}

struct engine *group_replace_engine(struct group *g, struct engine *engine,
                                    const struct replica_position *position)
{
    struct engine *stood_in = g->engine;
    checkpoint_driver_resume(&g->checkpoints, engine, position);
    g->engine = engine;
    g->engine_absent = false;
    g->applied_index = position->index;
    g->commands_index = g->applied_index;
    warm_up_stop(&g->warm_up); /* of the former */
    g->host.clock->heard(g->host.clock_ctx, engine_time_ms(engine), false, clock_monotonic_ns());
    return stood_in;
}

/* ---- turns and ticks ---- */

static void let_time_pass(struct group *g)
{
    if (!engine_initialized(g->engine) || !submit_queue_is_idle(g->queue)) {
        return;
    }
    uint64_t idle_ms = uv_now(g->loop) - g->idle_batch_ms;
    if (idle_ms >= NODE_IDLE_BATCH_MS ||
        (!hold_is_on(g) && engine_next_due_ms(g->engine) <= now_cb(g))) {
        submit_queue_tick(g->queue);
    }
}

void group_turn(struct group *g, bool draining)
{
    if (g->ended) {
        return;
    }
    /* Nothing is stamped before it is known from where time goes on. */
    bool serves = g->role == REPLICA_LEADER && g->ready &&
                  g->host.clock->ready(g->host.clock_ctx) &&
                  !two_histories_is_undecided(g->histories);
    if (serves && engine_format(g->engine) < FORMAT_SERVED) {
        serves = beginning_turn(g->beginning, uv_now(g->loop));
    }
    uint64_t wait_ns = submit_queue_dispatch(g->queue, serves);
    if (wait_ns > 0) {
        fine_timer_start(&g->pace, wait_ns); /* ends the loop's wait: the next turn comes here */
    }
    if (serves && !draining) {
        let_time_pass(g);
    }
    if (engine_initialized(g->engine)) {
        persist_driver_step(g->persist, g->engine, uv_now(g->loop));
    }
    recalls_turn(g->recalls);
    read_requests_applied(g->reads);
    chunk_source_step(g->chunks); /* after all that orders need */
}

void group_tick(struct group *g, uint64_t now_ms, bool draining)
{
    warm_up_tick(&g->warm_up, g->loop, g->engine);
    if (!installs_active(g->installs)) {
        checkpoint_driver_settle(g->engine);
        checkpoint_driver_tick(&g->checkpoints, g->applied_index, g->applied_bytes);
        if (engine_initialized(g->engine) &&
            persist_driver_start(g->persist, engine_shards(g->engine)) < 0) {
            static struct log_repeat repeat;
            log_repeated(&repeat, LOG_LEVEL_WARN, "the persister cannot start; trying again");
        }
    }
    checkpoint_expire_pins(g->store, now_ms);
    installs_tick(g->installs, now_ms);
    snapshots_tick(g->snapshots, now_ms);
    backup_source_tick(g->backup, now_ms);
    read_requests_tick(g->reads, now_ms);
    order_reads_tick(g->order_reads, now_ms);
    members_tick(g->members, now_ms);
    settings_tick(g->settings, now_ms);
    if (!g->ended) {
        two_histories_tick(g->histories, now_ms);
        withheld_import_tick(g->withheld, now_ms);
        format_raise_tick(g->format_raise, now_ms);
        audit_copy_tick(g->audit_copy, now_ms);
        draw_copy_tick(g->draw_copy, now_ms);
    }
    group_turn(g, draining);
}

/* ---- life ---- */

struct group *group_create(uv_loop_t *loop, const struct group_config *config,
                           const struct group_host *host)
{
    static const struct submit_queue_callbacks queue_callbacks = {.propose = propose_cb,
                                                                  .now_ms = now_cb,
                                                                  .monotonic_ns = monotonic_cb,
                                                                  .answered = answered_cb,
                                                                  .archived = archived_cb};
    struct group *g = check_calloc(1, sizeof *g);
    g->loop = loop;
    g->config = *config;
    g->host = *host;
    histogram_init(&g->apply_ns);
    g->engine = engine_create();
    g->queue = submit_queue_create(&queue_callbacks, g);
    CHECK(persist_driver_create(loop, config->postgres, config->cluster_id, propose_own_cb, g,
                                &g->persist) == 0);
    if (config->postgres->count > 0) {
        struct archive_config archive = {.loop = loop, .servers = config->postgres};
        memcpy(archive.cluster_id, config->cluster_id, sizeof archive.cluster_id);
        CHECK(archive_create(&archive, &g->archive) == 0);
    }
    g->audit_copy = audit_copy_create(g);
    g->draw_copy = draw_copy_create(g);
    g->recalls = recalls_create(g);
    g->installs = installs_create(g);
    g->chunks = chunk_source_create(g);
    g->snapshots = snapshots_create(g);
    g->backup = backup_source_create(g);
    g->reads = read_requests_create(g);
    g->order_reads = order_reads_create(g);
    g->members = members_create(g);
    g->settings = settings_create(g);
    g->beginning = beginning_create(g);
    g->format_raise = format_raise_create(g);
    g->histories = two_histories_create(g);
    g->withheld = withheld_import_create(g);
    CHECK(fine_timer_init(&g->pace, loop) == 0);
    return g;
}

int group_join(struct group *g, struct group_state *state)
{
    static const struct replica_hooks hooks = {.apply = apply_hook,
                                               .role_changed = role_changed_hook,
                                               .make_ticket = make_ticket_hook,
                                               .install = install_hook,
                                               .settled = settled_hook,
                                               .removed = removed_hook,
                                               .clock_read = clock_read_hook,
                                               .clock_sample = clock_sample_hook};
    const struct replica_position *position = state->has_position ? &state->position : NULL;
    engine_destroy(g->engine); /* the empty one */
    g->engine = state->engine;
    g->store = state->store;
    g->applied_index = position != NULL ? position->index : 0;
    g->commands_index = g->applied_index;
    g->host.clock->heard(g->host.clock_ctx, engine_time_ms(g->engine), false, clock_monotonic_ns());
    if (checkpoint_attach(g->store, g->loop) < 0) {
        return -1;
    }
    if (state->config.start == REPLICA_REFILL) {
        log_info("refilling: this node does not vote until a leader has refilled it, or a new "
                 "cluster begins (holdfastctl cluster init)");
    }
    state->config.formats = (struct format_range){group_format(g), FORMAT_NEWEST};
    if (replica_start(state->replica, &state->config, &hooks, g, position) < 0) {
        return -1;
    }
    g->replica = state->replica;
    struct replica_info info;
    replica_get_info(g->replica, &info);
    g->loaded_index = info.last_index;
    checkpoint_driver_init(&g->checkpoints, g->loop, g->engine, g->replica, g->store,
                           &g->config.checkpoints);
    return 0;
}

void group_end(struct group *g)
{
    if (!g->ended) {
        g->ended = true;
        warm_up_stop(&g->warm_up);
        submit_queue_fail(g->queue);
        read_requests_end(g->reads);
        order_reads_end(g->order_reads);
        snapshots_end(g->snapshots);
        backup_source_end(g->backup);
        members_end(g->members);
        settings_end(g->settings);
        audit_copy_end(g->audit_copy);
        beginning_reset(g->beginning);
        installs_cancel(g->installs);
    }
}

bool group_is_busy(struct group *g)
{
    chunk_source_end(g->chunks);
    return installs_busy(g->installs) || chunk_source_is_busy(g->chunks) || g->warm_up.running;
}

static void handle_closed_cb(uv_handle_t *handle)
{
    struct group *g = handle->data;
    if (--g->handles_open > 0) {
        return;
    }
    void (*closed)(void *) = g->closed;
    void *ctx = g->closed_ctx;
    submit_queue_destroy(g->queue);
    recalls_destroy(g->recalls);
    engine_destroy(g->engine);
    chunk_source_destroy(g->chunks);
    installs_destroy(g->installs);
    snapshots_destroy(g->snapshots);
    backup_source_destroy(g->backup);
    read_requests_destroy(g->reads);
    order_reads_destroy(g->order_reads);
    members_destroy(g->members);
    settings_destroy(g->settings);
    audit_copy_destroy(g->audit_copy);
    draw_copy_destroy(g->draw_copy);
    beginning_destroy(g->beginning);
    format_raise_destroy(g->format_raise);
    two_histories_destroy(g->histories);
    withheld_import_destroy(g->withheld);
    free(g);
    closed(ctx);
}

static void store_closed_cb(void *ctx)
{
    struct group *g = ctx;
    g->handles_open = 2;
    g->pace.poll.data = g;
    fine_timer_close(&g->pace, handle_closed_cb);
    chunk_source_close(g->chunks, handle_closed_cb, g);
}

static void replica_closed_cb(void *ctx)
{
    struct group *g = ctx;
    checkpoint_driver_close(&g->checkpoints);
    checkpoint_close(g->store, store_closed_cb, g);
}

static void archive_closed_cb(void *ctx)
{
    struct group *g = ctx;
    replica_destroy(g->replica, replica_closed_cb, g);
}

static void persist_closed_cb(void *ctx)
{
    struct group *g = ctx;
    if (g->archive != NULL) {
        archive_destroy(g->archive, archive_closed_cb, g);
    } else {
        archive_closed_cb(g);
    }
}

static void checkpoints_idle_cb(void *ctx)
{
    struct group *g = ctx;
    struct persist_driver *persist = g->persist;
    /* The replica is closed later, and tells of changes of leadership until then. */
    g->persist = NULL;
    persist_driver_destroy(persist, persist_closed_cb, g);
}

void group_close(struct group *g, void (*closed)(void *ctx), void *ctx)
{
    g->closed = closed;
    g->closed_ctx = ctx;
    checkpoint_driver_pause(&g->checkpoints, checkpoints_idle_cb, g);
}
