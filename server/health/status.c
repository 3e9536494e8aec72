/* What this node says of itself: NodeStatus, PersistStatus, metrics. */
#include "server/health/status.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/commit.h"
#include "base/log.h"
#include "base/metrics.h"
#include "engine/cluster/limits.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/format.h"
#include "server/clock/clock.h"
#include "server/clock/clock_watch.h"
#include "server/group/backup_source.h"
#include "server/group/chunk_source.h"
#include "server/group/format_raise.h"
#include "server/group/holds/hold.h"
#include "server/group/holds/two_histories.h"
#include "server/group/install.h"
#include "server/group/reads/read_requests.h"
#include "server/group/recalls.h"
#include "server/health/disk_guard.h"
#include "server/health/health.h"
#include "server/health/leader_guard.h"
#include "server/health/limits_report.h"
#include "server/node_internal.h"
#include "server/session/pass_on.h"
#include "server/session/session.h"
#include "server/start/founding.h"
#include "server/start/start.h"
#include "storage/postgres/reader/archive.h"

#define METRIC_SKUS_MAX 1000 /* with a label each; more are left to the API */

static Holdfast__Member *put_member(const struct group *g, const struct replica_peer_info *peer,
                                    struct arena *arena)
{
    Holdfast__Member *m = arena_alloc(arena, sizeof *m);
    char raft[REPLICA_ENDPOINT_SIZE], address[REPLICA_ENDPOINT_SIZE];
    replica_address_raft(peer->member.address, raft);
    (void)group_member_address(g, peer->member.id, address);
    holdfast__member__init(m);
    m->id = peer->member.id;
    m->raft_address = arena_text(arena, str_from(raft));
    m->node_address = arena_text(arena, str_from(address));
    m->role = (uint32_t)peer->member.role;
    m->connected = peer->connected;
    m->match_index = peer->match_index;
    bool self = peer->member.id == g->config.id;
    m->format_oldest = self ? group_format(g) : peer->formats.oldest;
    m->format_newest = self ? FORMAT_NEWEST : peer->formats.newest;
    return m;
}

/* Before there is a configuration to look at: whom the command line names. */
static void put_options_members(struct node *n, Holdfast__NodeStatusResult *m, struct arena *arena)
{
    const struct node_options *o = n->options;
    m->members = arena_alloc(arena, (o->members_count + 1) * sizeof(void *));
    for (size_t i = 0; i < o->members_count; i++) {
        Holdfast__Member *member = arena_alloc(arena, sizeof *member);
        holdfast__member__init(member);
        member->id = o->members[i].id;
        member->raft_address = arena_text(arena, str_from(o->members[i].raft_address));
        member->node_address = arena_text(arena, str_from(o->members[i].node_address));
        member->role = REPLICA_VOTER;
        m->members[m->n_members++] = member;
    }
}

void status_fill(struct node *n, Holdfast__NodeStatusResult *m, struct arena *arena)
{
    static char version[] = HOLDFAST_VERSION;
    struct startup_progress startup = start_progress(n->start);
    m->id = n->options->id;
    m->cluster_id.data = memcpy(arena_alloc(arena, LINK_CLUSTER_ID_SIZE), n->options->cluster_id,
                                LINK_CLUSTER_ID_SIZE);
    m->cluster_id.len = LINK_CLUSTER_ID_SIZE;
    m->version = version;
    m->commit = arena_text(arena, str_from(program_commit));
    if (credential_has_root(&n->options->keys.roots) && n->sessions != NULL) {
        const char *from;
        m->shared_key_links = sessions_shared_key(n->sessions, &from);
        m->shared_key_from = arena_text(arena, str_from(from));
    }
    char outdated[128];
    if (session_find_older_service(n, group_format(n->group), outdated, sizeof outdated)) {
        m->refused_program = arena_text(arena, str_from(outdated));
    }
    m->startup_phase = startup.phase;
    m->startup_done = startup.done;
    m->startup_total = startup.total;
    m->wall_ms = clock_wall_ms();
    m->uptime_ms = uv_now(n->loop) - n->started_ms;
    m->persister_configured = persist_driver_configured(n->group->persist);
    m->serves_backup = true;
    m->format_oldest = FORMAT_OLDEST;
    m->format_newest = FORMAT_NEWEST;
    if (start_is_loading(n->start)) {
        m->refilling = start_refills(n->start);
        m->stateless = true;
        put_options_members(n, m, arena);
        return;
    }
    const struct group *g = n->group;
    const struct cluster_clock *clock = clock_watch_clock(n->clock);
    struct replica_info info;
    struct checkpoint_meta meta;
    struct replica_position position;
    struct engine_stats stats;
    replica_get_info(g->replica, &info);
    engine_get_stats(g->engine, &stats);
    m->role = (uint32_t)g->role;
    m->ready = health_check(n, NULL) == NULL;
    m->term = info.term;
    m->leader_id = g->leader_id;
    m->takes_operator_notes = true;
    m->paces_audit_log = true;
    m->passes_on = n->pass_on != NULL && pass_on_offers(n->pass_on);
    m->last_index = info.last_index;
    m->commit_index = info.commit_index;
    m->applied_index = info.applied_index;
    m->first_index = info.first_index;
    if (checkpoint_get_meta(g->store, &meta) &&
        position_decode(&position, meta.position, meta.position_size) == 0) {
        m->checkpoint_index = position.index;
        m->checkpoint_wall_ms = meta.written_wall_ms;
    }
    m->time_ms = cluster_clock_estimate_ms(clock, clock_monotonic_ns());
    (void)clock_peers_offset_ms(&clock->peers, &m->clock_offset_ms);
    m->clock_suspect = clock_peers_suspect(&clock->peers);
    m->clock_apart_ms = clock->wall_difference_ms;
    m->founding_id = engine_founding_id(g->engine);
    m->stateless = m->founding_id == 0;
    m->orders = stats.orders;
    m->orders_placed = stats.orders_placed;
    m->orders_paid = stats.orders_paid;
    m->counts_paid = true;
    m->events_pending = stats.events;
    m->shards = engine_shards(g->engine);
    struct disk_guard_info disk;
    disk_guard_get_info(n->disk, &disk);
    m->disk_free_bytes = disk.free_bytes;
    m->disk_low_bytes = disk.limit;
    m->disk_low = disk.low;
    m->log_write_age_ms = replica_log_age_ms(g->replica);
    m->stderr_blocked = log_is_blocked();
    leader_guard_fill_status(n->guard, m);
    m->checkpoint_failures = g->checkpoints.failures;
    m->installing = installs_active(g->installs);
    m->elections = info.elections;
    m->draining = n->draining || n->drained;
    m->refilling = info.refilling;
    m->format = (uint32_t)engine_format(g->engine);
    if (group_awaits_raise(g)) {
        m->startup_phase = STARTUP_REPLAYING; /* Clients then read from other nodes. */
    }
    format_raise_put_status(g->format_raise, m);
    m->no_database = !engine_has_database(g->engine);
    m->on_hold_since_ms =
        engine_hold(g->engine) == HOLD_REASON_RESTORE ? engine_time_ms(g->engine) : 0;
    m->pruned_before = engine_pruned_before(g->engine);
    m->knows_withheld = engine_knows_withheld(g->engine);
    two_histories_put_status(g->histories, m);
    m->format_raised_index = engine_last_raise(g->engine).index;
    m->format_raised_ms = engine_last_raise(g->engine).time_ms;
    limits_report_fill(g->engine, m, arena);
    founding_fill_status(n->founding, m, arena);
    Holdfast__BackupState *backup = arena_alloc(arena, sizeof *backup);
    m->backup = backup_source_get_state(g->backup, backup) ? backup : NULL;
    if (info.peers_count == 0) {
        put_options_members(n, m, arena);
        return;
    }
    m->n_members = info.peers_count;
    m->members = arena_alloc(arena, (info.peers_count + 1) * sizeof(void *));
    for (size_t i = 0; i < info.peers_count; i++) {
        m->members[i] = put_member(g, &info.peers[i], arena);
    }
}

/* ---- metrics ---- */

static void gauge(struct text *t, const char *name, const char *help, uint64_t value)
{
    metrics_single(t, name, "gauge", help, (double)value);
}

static void counter(struct text *t, const char *name, const char *help, uint64_t value)
{
    metrics_single(t, name, "counter", help, (double)value);
}

static void write_raft(const struct group *g, struct text *t)
{
    struct replica_info info;
    char labels[64];
    replica_get_info(g->replica, &info);
    gauge(t, "holdfast_has_leader", "1 when a leader is known.", g->leader_id != 0);
    gauge(t, "holdfast_is_leader", "1 when this node is the leader and serves requests.",
          g->role == REPLICA_LEADER && g->ready);
    gauge(t, "holdfast_refilling",
          "1 while this node catches up after losing its disk and does not vote.", info.refilling);
    gauge(t, "holdfast_raft_term", "Current Raft term.", info.term);
    gauge(t, "holdfast_raft_commit_index", "Committed log index.", info.commit_index);
    gauge(t, "holdfast_raft_applied_index", "Applied log index.", info.applied_index);
    gauge(t, "holdfast_raft_log_segments", "Number of log files.", info.log_segments);
    counter(t, "holdfast_leader_changes_total", "Changes of leader seen.", g->leader_changes);
    counter(t, "holdfast_elections_total", "Elections started by this node.", info.elections);
    counter(t, "holdfast_append_bytes_total", "Bytes written to the log.", info.append_bytes);
    if (info.append_ns != NULL) {
        metrics_family(t, "holdfast_append_duration_seconds", "histogram",
                       "Duration of one synced write to the log.");
        metrics_histogram_seconds(t, "holdfast_append_duration_seconds", NULL, info.append_ns);
    }
    metrics_family(t, "holdfast_peer_lag_entries", "gauge",
                   "Log entries by which a node is behind; only the leader reports it. Labels: "
                   "peer (a node ID).");
    for (size_t i = 0; i < info.peers_count && g->role == REPLICA_LEADER; i++) {
        const struct replica_peer_info *p = &info.peers[i];
        snprintf(labels, sizeof labels, "peer=\"%llu\"", (unsigned long long)p->member.id);
        uint64_t behind = p->member.id == info.id || p->match_index > info.last_index
                              ? 0
                              : info.last_index - p->match_index;
        metrics_sample_u64(t, "holdfast_peer_lag_entries", labels, behind);
    }
}

static void write_submits(const struct group *g, struct text *t)
{
    static const double quantiles[] = {0.5, 0.9, 0.99};
    const struct submit_queue_stats *s = submit_queue_stats(g->queue);
    const char *name = "holdfast_proposals_total";
    metrics_family(t, "holdfast_proposals_total", "counter",
                   "Commands by outcome. Labels: result (ok, unknown, not_leader, busy).");
    metrics_sample_u64(t, name, "result=\"ok\"", s->ok_total);
    metrics_sample_u64(t, name, "result=\"unknown\"", s->unknown_total);
    metrics_sample_u64(t, name, "result=\"not_leader\"", s->not_leader_total);
    metrics_sample_u64(t, name, "result=\"busy\"", s->busy_total);
    gauge(t, "holdfast_proposals_pending", "Commands queued or in flight.",
          s->queued + s->in_flight);
    metrics_family(t, "holdfast_batch_commands", "summary", "Commands in one log entry.");
    for (size_t i = 0; i < ARRAY_COUNT(quantiles); i++) {
        char labels[32];
        snprintf(labels, sizeof labels, "quantile=\"%g\"", quantiles[i]);
        metrics_sample_u64(t, "holdfast_batch_commands", labels,
                           histogram_quantile(&s->batch_commands, quantiles[i]));
    }
    metrics_sample_u64(t, "holdfast_batch_commands_sum", NULL, s->batch_commands.sum);
    metrics_sample_u64(t, "holdfast_batch_commands_count", NULL, s->batch_commands.count);
    metrics_family(t, "holdfast_commit_duration_seconds", "histogram",
                   "Time from proposing a batch to its replies.");
    metrics_histogram_seconds(t, "holdfast_commit_duration_seconds", NULL, &s->wait_ns);
    metrics_family(t, "holdfast_apply_duration_seconds", "histogram", "Time to apply one batch.");
    metrics_histogram_seconds(t, "holdfast_apply_duration_seconds", NULL, &g->apply_ns);
}

static void write_engine(const struct group *g, struct text *t)
{
    struct engine_stats s;
    char labels[96];
    engine_get_stats(g->engine, &s);
    metrics_family(t, "holdfast_orders_total", "counter",
                   "Commands of all kinds, not only orders, applied since this node started. "
                   "Labels: result (OK or a refusal code).");
    for (uint32_t r = 0; r <= RESULT_MAX; r++) {
        snprintf(labels, sizeof labels, "result=\"%s\"", result_code((enum result)r));
        metrics_sample_u64(t, "holdfast_orders_total", labels, s.results[r]);
    }
    gauge(t, "holdfast_on_hold",
          "1 while the cluster does not sell after a restore, a rollback, or a start without "
          "PostgreSQL.",
          hold_is_on(g));
    gauge(t, "holdfast_orders", "Orders in memory.", s.orders);
    gauge(t, "holdfast_reservations_active", "Orders awaiting payment.", s.orders_pending);
    counter(t, "holdfast_reservations_expired_total", "Reservations that expired unpaid.",
            s.expired_reservations);
    metrics_single(t, "holdfast_expiry_lag_seconds", "gauge",
                   "How late the last reservation expired.", (double)s.expiry_lag_ms / 1e3);
    counter(t, "holdfast_idempotency_replays_total",
            "Retried commands answered with their original result.", s.replays);
    gauge(t, "holdfast_idempotency_keys", "Idempotency keys stored.", s.idempotency_keys);
    gauge(t, "holdfast_skus", "SKUs ever created.", s.skus);
    struct command_limits limits = {.skus_max = 0};
    if (engine_initialized(g->engine)) {
        engine_get_limits(g->engine, &limits);
    }
    gauge(t, "holdfast_skus_max", "Maximum number of SKUs ever created; 0 if not yet known.",
          limits.skus_max);
    gauge(t, "holdfast_users", "Users in memory.", s.users);
    gauge(t, "holdfast_eligibilities", "Eligibilities in memory.", s.eligibilities);
    gauge(t, "holdfast_leases", "Leases held.", s.leases);
    gauge(t, "holdfast_denials", "Users on the denylist.", s.denials);
    gauge(t, "holdfast_persist_lag_events", "Events not yet in PostgreSQL.", s.events);
    counter(t, "holdfast_invariant_violations_total", "Violations found by invariant checks.",
            read_requests_figures(g->reads)->violations_total);
}

static void write_stock(const struct group *g, struct text *t)
{
    struct sku_view views[64];
    uint64_t cursor = 0;
    size_t total = 0;
    metrics_family(t, "holdfast_stock_units", "gauge",
                   "Units of the first 1000 SKUs, except those with parts. Labels: sku, state "
                   "(available, reserved, sold).");
    do {
        size_t count = engine_list_skus(g->engine, &cursor, views, ARRAY_COUNT(views));
        for (size_t i = 0; i < count && total < METRIC_SKUS_MAX; i++, total++) {
            if (views[i].parts.count > 0) { /* a sum over SKUs would count its parts twice */
                continue;
            }
            char sku[2 * ID_SIZE_MAX + 4], labels[2 * ID_SIZE_MAX + 64];
            metrics_escape_label(views[i].id, sku, sizeof sku);
            const int64_t units[] = {views[i].available, views[i].reserved, views[i].sold};
            static const char *const states[] = {"available", "reserved", "sold"};
            for (size_t k = 0; k < ARRAY_COUNT(units); k++) {
                snprintf(labels, sizeof labels, "sku=\"%s\",state=\"%s\"", sku, states[k]);
                metrics_sample(t, "holdfast_stock_units", labels, (double)units[k]);
            }
        }
    } while (cursor != 0 && total < METRIC_SKUS_MAX);
}

static void write_installs(const struct group *g, struct text *t)
{
    struct install_progress p;
    const struct install_figures *f = installs_figures(g->installs);
    installs_get_progress(g->installs, &p);
    counter(t, "holdfast_installs_total", "Checkpoints installed from a peer.", f->done_total);
    counter(t, "holdfast_installs_resumed_total",
            "Checkpoint transfers that continued an interrupted one.", f->resumed_total);
    counter(t, "holdfast_installs_failed_total",
            "Checkpoint transfers that were interrupted or invalid; the leader retries them.",
            f->failed_total);
    counter(t, "holdfast_install_bytes_total", "Bytes of checkpoints pulled from peers.",
            f->bytes_total);
    gauge(t, "holdfast_install_blocks", "Blocks received in the current checkpoint transfer.",
          p.blocks);
    gauge(t, "holdfast_install_blocks_expected", "Total blocks of the current checkpoint transfer.",
          p.blocks_total);
    metrics_single(t, "holdfast_install_bytes_per_second", "gauge",
                   "Rate of the current checkpoint transfer since it started or continued.",
                   p.bytes_per_second);
    chunk_source_write_metrics(g->chunks, t);
}

static void write_checkpoints(const struct group *g, struct text *t)
{
    struct checkpoint_stats s;
    checkpoint_get_stats(g->store, &s);
    metrics_single(t, "holdfast_checkpoint_duration_seconds", "gauge",
                   "Time to write the last checkpoint, until it was durable.",
                   (double)s.last_duration_ns / 1e9);
    gauge(t, "holdfast_checkpoint_records", "Blocks written by the last checkpoint.",
          s.last_records);
    gauge(t, "holdfast_checkpoint_bytes", "Bytes written by the last checkpoint.", s.last_bytes);
    metrics_single(t, "holdfast_checkpoint_last_success_timestamp_seconds", "gauge",
                   "When the last checkpoint became durable.",
                   (double)s.last_success_wall_ms / 1e3);
    counter(t, "holdfast_checkpoints_total", "Checkpoints taken.", s.taken_total);
    counter(t, "holdfast_checkpoint_errors_total", "Checkpoints that failed.", s.failed_total);
    gauge(t, "holdfast_checkpoint_failures", "Failed checkpoints since the last successful one.",
          g->checkpoints.failures);
    gauge(t, "holdfast_checkpoint_used_bytes", "Size of the checkpoint file in use.", s.used_size);
    write_installs(g, t);
}

static void write_disk(struct node *n, struct text *t)
{
    struct disk_guard_info disk;
    disk_guard_get_info(n->disk, &disk);
    if (disk.known) {
        gauge(t, "holdfast_disk_free_bytes", "Free space of the data directory's file system.",
              disk.free_bytes);
        gauge(t, "holdfast_disk_size_bytes", "Size of the data directory's file system.",
              disk.size_bytes);
    }
    gauge(t, "holdfast_disk_low_bytes", "Free space below which a leader refuses new orders.",
          disk.limit);
    gauge(t, "holdfast_disk_low", "1 while free space is below holdfast_disk_low_bytes.", disk.low);
    counter(t, "holdfast_disk_low_refused_total", "Commands refused because free space was low.",
            disk.refused_total);
    counter(t, "holdfast_disk_low_hand_overs_total",
            "Leadership transfers to a node with more free space.", disk.hand_overs_total);
    metrics_single(t, "holdfast_log_write_age_seconds", "gauge",
                   "Age of the pending write to the log; 0 if no write is pending.",
                   (double)replica_log_age_ms(n->group->replica) / 1e3);
    counter(t, "holdfast_log_silences_total",
            "Times that a write to the log took long enough for a leader to transfer leadership.",
            disk.slow_total);
    counter(t, "holdfast_log_silence_hand_overs_total",
            "Leadership transfers because the log's disk did not respond.",
            disk.slow_hand_overs_total);
}

static void write_recalls(const struct group *g, struct text *t)
{
    const struct recall_figures *f = recalls_figures(g->recalls);
    metrics_family(
        t, "holdfast_recalls_total", "counter",
        "Archived orders loaded from PostgreSQL because a command refers to them. Labels: outcome "
        "(recalled, absent, refused, forbidden if another user owns the order, or away if "
        "PostgreSQL was unavailable).");
    metrics_sample_u64(t, "holdfast_recalls_total", "outcome=\"recalled\"", f->recalled_total);
    metrics_sample_u64(t, "holdfast_recalls_total", "outcome=\"absent\"", f->absent_total);
    metrics_sample_u64(t, "holdfast_recalls_total", "outcome=\"away\"", f->away_total);
    metrics_sample_u64(t, "holdfast_recalls_total", "outcome=\"refused\"", f->refused_total);
    metrics_sample_u64(t, "holdfast_recalls_total", "outcome=\"forbidden\"", f->forbidden_total);
}

static void write_process(struct node *n, struct text *t)
{
    char labels[128], cluster[CLUSTER_ID_TEXT_SIZE];
    cluster_id_format(n->options->cluster_id, cluster);
    snprintf(labels, sizeof labels,
             "version=\"" HOLDFAST_VERSION "\",program=\"holdfastd\","
             "cluster=\"%s\"",
             cluster);
    metrics_family(t, "holdfast_build_info", "gauge",
                   "Always 1; the labels identify the build. Labels: version, program, cluster.");
    metrics_sample_u64(t, "holdfast_build_info", labels, 1);
    gauge(t, "holdfast_format", "Data format of the cluster; 0 if this node has no state yet.",
          engine_format(n->group->engine));
    gauge(t, "holdfast_format_newest", "Newest data format that this program reads.",
          FORMAT_NEWEST);
    gauge(t, "holdfast_sessions", "Open connections from gateways, tools and nodes.",
          sessions_count(n->sessions));
    counter(t, "holdfast_reads_total", "Reads answered.",
            read_requests_figures(n->group->reads)->reads_total);
    metrics_family(t, "holdfast_loop_lag_seconds", "histogram",
                   "How late the event loop's timer fires.");
    metrics_histogram_seconds(t, "holdfast_loop_lag_seconds", NULL, &n->loop_lag_ns);
    clock_watch_write_metrics(n->clock, t);
    metrics_log(t);
    metrics_process(t);
}

static void write_startup(struct node *n, struct text *t)
{
    struct startup_progress p = start_progress(n->start);
    gauge(t, "holdfast_startup_phase",
          "0 serving, 1 loading the checkpoint, 2 replaying the log, 3 installing a checkpoint "
          "from a peer, 4 waiting for a cluster to start.",
          p.phase);
    metrics_single(t, "holdfast_startup_progress_ratio", "gauge",
                   "Progress of the startup phase, from 0 to 1.",
                   p.total > 0 ? (double)p.done / (double)p.total : p.phase == 0);
}

void metrics_write(struct node *n, struct text *t)
{
    write_recalls(n->group, t);
    write_process(n, t);
    write_startup(n, t);
    if (start_is_loading(n->start)) { /* of the rest what alerts are made of */
        gauge(t, "holdfast_has_leader", "1 when a leader is known.", 0);
        gauge(t, "holdfast_is_leader", "1 when this node is the leader and serves requests.", 0);
        gauge(t, "holdfast_refilling",
              "1 while this node catches up after losing its disk and does not vote.",
              start_refills(n->start));
        return;
    }
    write_raft(n->group, t);
    write_submits(n->group, t);
    write_engine(n->group, t);
    limits_report_write_metrics(n->group->engine, t);
    write_stock(n->group, t);
    write_checkpoints(n->group, t);
    backup_source_write_metrics(n->group->backup, t);
    write_disk(n, t);
    leader_guard_write_metrics(n->guard, t);
    metrics_single(t, "holdfast_persist_lag_seconds", "gauge",
                   "Age of the oldest event that is not yet in PostgreSQL.",
                   (double)persist_lag_ms(n) / 1e3);
    persist_driver_write_metrics(n->group->persist, t);
    if (n->group->archive != NULL) {
        archive_write_metrics(n->group->archive, t);
    }
}
