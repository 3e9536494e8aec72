#include "server/group/persist_driver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/metrics.h"
#include "engine/cluster/limits.h"
#include "engine/state/stats.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "proto/command/command.h"
#include "proto/schema_version.h"
#include "storage/postgres/writer/persister_pace.h"

#define CONNECT_BACKOFF_MIN_MS 100
#define CONNECT_BACKOFF_MAX_MS 5000
#define REWRITTEN_TOLD_MS      86400000
#define BACKLOG_SPARE          (8 * PACE_EVENTS_MAX) /* windows of orders: gathered, written, acknowledged */

struct feed { /* of one server */
    struct persist_driver *driver;
    uint64_t want; /* next to offer; 0: nothing is wanted */
    struct persist_loss loss;
    bool look;             /* whether it lacks something that it had acknowledged */
    bool held[SHARDS_MAX]; /* shards that lie there, as it said last in this lead */
    bool loss_noted;       /* the persister was told of a loss since writing began */
    bool has_own_history;  /* by the last comparison in this lead */
    struct feed *rival;    /* says that it has one of them, too; NULL: none */
    uint32_t disputed;     /* that shard */
};

struct persist_driver {
    uv_loop_t *loop;
    const struct postgres_servers *servers;
    uint8_t cluster_id[16];
    persist_propose_cb propose;
    void *propose_ctx;
    struct persister *persisters[SERVERS_MAX];
    struct feed feeds[SERVERS_MAX];
    size_t count;                /* of persisters; 0 until started */
    bool leading, told;          /* told: the persisters know that we lead */
    const struct engine *engine; /* of the last step; valid while leading and told */
    uint64_t term;
    uint32_t shards;
    /* Highest watermark in PostgreSQL of each shard, and when it was last proposed. */
    uint64_t acked[SHARDS_MAX];
    uint64_t proposed[SHARDS_MAX];
    uint64_t proposed_ms;
    uint64_t now_ms, moved_ms; /* of the last step; when a server last said what lies there */
    bool dirty;                /* some acked is above its proposed */
    struct event_view *views;
    size_t views_count;
    void (*done)(void *ctx);
    void *done_ctx;
};

int persist_driver_create(uv_loop_t *loop, const struct postgres_servers *servers,
                          const uint8_t cluster_id[16], persist_propose_cb propose, void *ctx,
                          struct persist_driver **out)
{
    struct persist_driver *d = check_calloc(1, sizeof *d);
    d->loop = loop;
    d->servers = servers;
    d->propose = propose;
    d->propose_ctx = ctx;
    memcpy(d->cluster_id, cluster_id, sizeof d->cluster_id);
    *out = d;
    return 0;
}

bool persist_driver_configured(const struct persist_driver *d)
{
    return d->servers->count > 0;
}

static void want_cb(void *ctx, uint64_t sequence)
{
    struct feed *feed = ctx;
    feed->want = sequence;
}

/* The first shard that both have; SHARDS_MAX: none. */
static uint32_t find_disputed(const struct feed *a, const struct feed *b)
{
    uint32_t shard = 0;
    while (shard < SHARDS_MAX && !(a->held[shard] && b->held[shard])) {
        shard++;
    }
    return shard;
}

/* What was heard of a shard before may be of a server that was failed over since, to a state before it. */
static void opened_cb(void *ctx, const uint64_t *watermarks)
{
    struct feed *opened = ctx;
    struct persist_driver *d = opened->driver;
    persist_loss_open(&opened->loss, watermarks, d->shards);
    opened->look = true;
    opened->loss_noted = false;
    for (uint32_t i = 0; i < d->shards; i++) {
        opened->held[i] = watermarks[i] != SHARD_ELSEWHERE;
        if (opened->held[i] && d->acked[i] > watermarks[i]) {
            d->acked[i] = watermarks[i];
            d->proposed[i] = 0;
        }
    }
    d->moved_ms = d->now_ms;
    for (size_t i = 0; i < d->count; i++) {
        struct feed *feed = &d->feeds[i];
        feed->rival = NULL;
        for (size_t k = 0; k < d->count && feed->rival == NULL; k++) {
            feed->disputed = k == i ? SHARDS_MAX : find_disputed(feed, &d->feeds[k]);
            feed->rival = feed->disputed < SHARDS_MAX ? &d->feeds[k] : NULL;
        }
    }
}

/* While both write. A shard that has just moved is disputed for a second, until its old server was asked
 * again; if that is away, the new one need not wait. */
static bool is_disputed(const struct persist_driver *d, const struct feed *feed)
{
    struct persister_status status = {.connected = false};
    if (feed->rival != NULL) {
        persister_get_status(d->persisters[feed->rival - d->feeds], &status);
    }
    return status.connected;
}

static void acked_cb(void *ctx, const struct command_ack *acks, size_t count)
{
    struct feed *feed = ctx;
    struct persist_driver *d = feed->driver;
    for (size_t i = 0; i < count; i++) {
        CHECK(acks[i].shard < d->shards);
        if (acks[i].sequence > feed->loss.there[acks[i].shard]) {
            feed->loss.there[acks[i].shard] = acks[i].sequence;
        }
        if (acks[i].sequence > d->acked[acks[i].shard]) {
            d->acked[acks[i].shard] = acks[i].sequence;
            d->dirty = true;
        }
    }
}

/* A ready leader has applied everything that earlier leaders wrote, and it keeps every event that is not acknowledged. */
static bool is_own_cb(void *ctx, const struct persister_witness *witness)
{
    struct feed *feed = ctx;
    const struct persist_driver *d = feed->driver;
    uint64_t last = engine_events_next(d->engine) - 1;
    enum event_comparison newest = engine_compare_event(d->engine, witness->newest);
    bool is_own = witness->sequence <= last && newest != EVENT_IS_FOREIGN;
    feed->has_own_history = is_own;
    if (is_own && newest == EVENT_IS_SAME) {
        /* A backup may have rolled the database beyond what was offered to it. */
        persister_set_ceiling(d->persisters[feed - d->feeds], last);
    }
    return is_own;
}

int persist_driver_start(struct persist_driver *d, uint32_t shards)
{
    static const struct persister_callbacks callbacks = {want_cb, acked_cb, opened_cb, is_own_cb};
    struct persister_config config = {.loop = d->loop,
                                      .shards = shards,
                                      .connect_backoff_min_ms = CONNECT_BACKOFF_MIN_MS,
                                      .connect_backoff_max_ms = CONNECT_BACKOFF_MAX_MS};
    memcpy(config.cluster_id, d->cluster_id, sizeof config.cluster_id);
    d->shards = shards;
    if (d->views == NULL) {
        d->views = check_calloc(PERSIST_OFFER_MAX, sizeof d->views[0]);
    }
    while (d->count < d->servers->count) { /* after a failure it goes on there */
        struct feed *feed = &d->feeds[d->count];
        feed->driver = d;
        config.url = d->servers->items[d->count].url;
        config.name = d->servers->items[d->count].name;
        config.place = d->servers->count == 1 ? PERSISTER_ONLY
                       : d->count == 0        ? PERSISTER_FIRST
                                              : PERSISTER_FURTHER;
        if (persister_create(&config, &callbacks, feed, &d->persisters[d->count]) < 0) {
            return -1;
        }
        d->count++;
    }
    return 0;
}

static void forget_wants(struct persist_driver *d)
{
    for (size_t i = 0; i < d->count; i++) {
        struct feed *feed = &d->feeds[i];
        *feed = (struct feed){.driver = d, .loss = feed->loss};
        persist_loss_forget(&feed->loss);
    }
}

void persist_driver_lead(struct persist_driver *d, uint64_t term)
{
    d->leading = true;
    d->told = false;
    d->term = term;
    d->moved_ms = d->now_ms;
    forget_wants(d);
    memset(d->proposed, 0, sizeof d->proposed); /* what was on its way may be lost */
    /* What an earlier lead heard may be of a database that was failed over since, to a state before
     * it. What is there now the persister says before it wants anything. */
    memset(d->acked, 0, sizeof d->acked);
    d->dirty = false;
}

void persist_driver_follow(struct persist_driver *d)
{
    for (size_t i = 0; i < d->count && d->leading && d->told; i++) {
        persister_follow(d->persisters[i]);
    }
    d->leading = false;
    forget_wants(d);
}

/* What each shard's database must have: all that left the engine, and it leaves after it is
 * acknowledged. With several servers the others' events may have left, too. */
static void lead_persister(const struct persist_driver *d, const struct engine *e, size_t server)
{
    uint64_t floors[SHARDS_MAX], first = engine_events_oldest(e);
    for (uint32_t i = 0; i < d->shards; i++) {
        uint64_t acked = engine_events_acked(e, i);
        floors[i] = d->count > 1 && acked + 1 < first ? acked + 1 : first;
    }
    persister_lead(d->persisters[server], d->term, floors);
}

/* Whether the engine believes no more than the server has. Looked at when writing begins, now and then, and when events
 * are to be passed over. */
static bool is_believed(struct persist_driver *d, const struct engine *e, struct feed *feed)
{
    if (!feed->look && feed->want >= engine_events_first(e)) {
        return true;
    }
    /* A shard may seem to lack something on the server that it has left: another one may say that it lies there. */
    bool settled = d->count == 1 || d->now_ms >= d->moved_ms + PERSIST_SETTLE_MS;
    enum persist_loss_state state =
        persist_loss_look(&feed->loss, e, d->now_ms, settled ? d->propose : NULL, d->propose_ctx);
    feed->look = state == PERSIST_LOSS_BACK;
    if (state == PERSIST_LOSS_BACK && settled && !feed->loss_noted) {
        feed->loss_noted = true;
        persister_note_loss(d->persisters[feed - d->feeds]);
    }
    if (state == PERSIST_LOSS_GONE && settled) { /* the persister refuses the server, and says so */
        feed->want = 0;
        persist_loss_forget(&feed->loss);
        lead_persister(d, e, (size_t)(feed - d->feeds));
    }
    return state == PERSIST_LOSS_NONE;
}

/* Whether gathering more events for a window could cause BACKLOG_FULL. An unpaid order takes a second place, for its
 * end, and the last part of the backlog is kept for payments. */
static bool is_backlog_tight(const struct engine *e)
{
    struct command_limits limits;
    struct engine_stats stats;
    engine_get_limits(e, &limits);
    engine_get_stats(e, &stats);
    return stats.events + stats.orders_pending + BACKLOG_SPARE >
           limits.events_max - limits.events_max / 8;
}

/* Called only when leading begins and before an offer, so the events of a cluster that is refused never reach the
 * database's numbers. It holds for all servers, because shards move between them. */
static void set_ceiling(const struct persist_driver *d, const struct engine *e)
{
    for (size_t i = 0; i < d->count; i++) {
        persister_set_ceiling(d->persisters[i], engine_events_next(e) - 1);
    }
}

/* Events that another server has, and that have left the engine, are passed over. */
static void offer(struct persist_driver *d, struct engine *e)
{
    if (d->count > 1 && persist_driver_history(d, e) == PERSIST_HISTORY_OTHER) {
        return; /* the other servers must not get a part of this history */
    }
    d->views_count = 0;
    for (size_t i = 0; i < d->count; i++) {
        struct feed *feed = &d->feeds[i];
        if (feed->want == 0 || is_disputed(d, feed) || !is_believed(d, e, feed)) {
            continue;
        }
        uint64_t first = engine_events_first(e);
        uint64_t from = feed->want > first ? feed->want : first;
        if (from >= engine_events_next(e)) {
            continue;
        }
        if (d->views_count == 0 || d->views[0].sequence != from) { /* mostly all want the same */
            d->views_count = engine_read_events(e, from, d->views, PERSIST_OFFER_MAX);
        }
        set_ceiling(d, e);
        size_t taken = persister_offer(d->persisters[i], d->views, d->views_count);
        persist_loss_count(&feed->loss, d->views, taken, d->servers->items[i].name);
        feed->want = taken < d->views_count ? 0 : from + taken; /* not all: want is called again */
        if (is_backlog_tight(e)) {
            persister_hurry(d->persisters[i]);
        }
    }
}

/* Watermarks that the engine does not show yet. */
static void acknowledge(struct persist_driver *d, struct engine *e, uint64_t now_ms)
{
    bool again = now_ms - d->proposed_ms >= PERSIST_ACK_RETRY_MS;
    if (!d->dirty && !again) {
        return;
    }
    for (size_t i = 0; i < d->count && again; i++) {
        d->feeds[i].look = true;
    }
    struct command c = {.kind = COMMAND_PERSIST_ACK, .scope = STR_LITERAL("sys")};
    d->dirty = false;
    for (uint32_t shard = 0; shard < d->shards; shard++) {
        bool known = d->acked[shard] <= engine_events_acked(e, shard);
        if (known || (d->acked[shard] <= d->proposed[shard] && !again)) {
            continue;
        }
        if (c.persist_ack.count == PERSIST_ACKS_MAX) {
            d->dirty = true; /* the others next time */
            break;
        }
        c.persist_ack.acks[c.persist_ack.count++] = (struct command_ack){shard, d->acked[shard]};
    }
    if (c.persist_ack.count == 0) {
        d->proposed_ms = again ? now_ms : d->proposed_ms;
        return;
    }
    if (FAILPOINT_DROP("persister/before-ack", "PostgreSQL has events, the engine is to be told") ||
        !d->propose(d->propose_ctx, &c)) {
        d->dirty = true;
        return;
    }
    d->proposed_ms = now_ms;
    for (uint32_t i = 0; i < c.persist_ack.count; i++) {
        d->proposed[c.persist_ack.acks[i].shard] = c.persist_ack.acks[i].sequence;
    }
}

void persist_driver_step(struct persist_driver *d, struct engine *e, uint64_t now_ms)
{
    d->now_ms = now_ms;
    if (d->count == 0 || d->count < d->servers->count || !d->leading) {
        return;
    }
    if (!engine_has_database(e)) {
        static struct log_repeat repeat;
        log_repeated(
            &repeat, LOG_LEVEL_WARN,
            "nothing is written to PostgreSQL: this cluster is set to run without a database "
            "(holdfastctl cluster database). Remove postgres-url from the configuration");
        return;
    }
    d->engine = e;
    if (!d->told) {
        set_ceiling(d, e);
        d->told = true;
        for (size_t i = 0; i < d->count; i++) {
            lead_persister(d, e, i);
        }
    }
    offer(d, e);
    acknowledge(d, e, now_ms);
}

bool persist_driver_get_status(const struct persist_driver *d, size_t server,
                               struct persister_status *status)
{
    if (server >= d->count) {
        return false;
    }
    persister_get_status(d->persisters[server], status);
    const struct feed *feed = &d->feeds[server];
    if (status->connected && is_disputed(d, feed)) {
        snprintf(
            status->error, sizeof status->error,
            "shard %u is also on the PostgreSQL server '%s': nothing is written to either server",
            feed->disputed, d->servers->items[feed->rival - d->feeds].name);
    }
    return true;
}

bool persist_driver_has_compared(const struct persist_driver *d, size_t server)
{
    return d->feeds[server].has_own_history;
}

static enum persist_history find_history(const struct persist_driver *d, size_t server)
{
    struct persister_status status;
    if (!d->told) {
        return PERSIST_HISTORY_PENDING;
    }
    persister_get_status(d->persisters[server], &status);
    if (status.ahead || status.fenced) {
        return PERSIST_HISTORY_OTHER;
    }
    if (persist_driver_has_compared(d, server)) {
        return PERSIST_HISTORY_SAME;
    }
    bool has_refused = status.error[0] != '\0' && status.schema != 0;
    return has_refused ? PERSIST_HISTORY_UNKNOWN : PERSIST_HISTORY_PENDING;
}

enum persist_history persist_driver_history(const struct persist_driver *d, const struct engine *e)
{
    enum persist_history all = PERSIST_HISTORY_SAME;
    for (size_t i = 0; i < d->servers->count && engine_has_database(e); i++) {
        enum persist_history one = find_history(d, i);
        all = one > all ? one : all;
    }
    return all;
}

bool persist_driver_is_away(const struct persist_driver *d)
{
    struct persister_status status;
    return d != NULL && persist_driver_get_status(d, 0, &status) && !status.connected;
}

bool persist_driver_awaits_schema(const struct persist_driver *d)
{
    struct persister_status status;
    return d != nullptr && persist_driver_get_status(d, 0, &status) &&
           status.schema < SCHEMA_SERVED;
}

static uint64_t count_rewritten(const struct persist_driver *d, uint64_t since_ms)
{
    uint64_t events = 0;
    for (size_t i = 0; i < d->count; i++) {
        const struct persist_loss *l = &d->feeds[i].loss;
        events += l->lost_ms >= since_ms ? l->events_total + l->events : 0;
    }
    return events;
}

uint64_t persist_driver_rewritten_lately(const struct persist_driver *d)
{
    return count_rewritten(d, d->now_ms > REWRITTEN_TOLD_MS ? d->now_ms - REWRITTEN_TOLD_MS : 0);
}

bool persist_driver_sinks_suspect(const struct persist_driver *d)
{
    struct persister_status status = {.sinks_suspect = false};
    for (size_t i = 0; d->leading && i < d->count && !status.sinks_suspect; i++) {
        persister_get_status(d->persisters[i], &status);
    }
    return status.sinks_suspect;
}

/* ---- shards that lie on no server ---- */

static bool is_held(const struct persist_driver *d, uint32_t shard)
{
    bool held = false;
    for (size_t i = 0; i < d->count; i++) {
        held = held || d->feeds[i].held[shard];
    }
    return held;
}

/* Those that a server has given up, unless they are being moved. Marks them in told. */
static uint32_t write_leaving(const struct persist_driver *d, const struct persister_status *s,
                              bool *told, struct text *lines)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < s->leaving_count; i++) {
        const struct persister_leaving *l = &s->leaving[i];
        if (l->shard >= d->shards || told[l->shard] || is_held(d, l->shard)) {
            continue;
        }
        told[l->shard] = true;
        if (l->is_moving) {
            continue;
        }
        count++;
        text_appendf(lines,
                     "shard %u is on no PostgreSQL server, and its events wait in memory: its move "
                     "is not finished; run holdfastctl shard move %u --to %s\n",
                     l->shard, l->shard, l->target);
    }
    return count;
}

uint32_t persist_driver_write_missing(const struct persist_driver *d, struct text *lines)
{
    bool told[SHARDS_MAX] = {false}, all_connected = true;
    uint32_t count = 0, others = 0, first = 0;
    if (!d->leading || d->count < 2 || d->now_ms < d->moved_ms + PERSIST_SETTLE_MS) {
        return 0;
    }
    for (size_t i = 0; i < d->count; i++) {
        struct persister_status status;
        persister_get_status(d->persisters[i], &status);
        count += write_leaving(d, &status, told, lines);
        all_connected = all_connected && status.connected;
    }
    for (uint32_t shard = 0; shard < d->shards && all_connected; shard++) {
        if (!told[shard] && !is_held(d, shard)) {
            first = others++ == 0 ? shard : first;
        }
    }
    if (others > 0) {
        text_appendf(
            lines,
            "%u of %u shards, starting with shard %u, are on none of the PostgreSQL servers that "
            "the leader knows, and their events wait in memory: run holdfastctl shard list\n",
            others, d->shards, first);
    }
    return count + others;
}

void persist_driver_write_metrics(const struct persist_driver *d, struct text *t)
{
    struct text lines = TEXT_INIT;
    if (d->count > 0) {
        persister_write_metrics(d->persisters, d->count, t);
        metrics_single(t, "holdfast_persist_shards_missing", "gauge",
                       "Shards that the leader finds on no PostgreSQL server.",
                       persist_driver_write_missing(d, &lines));
        metrics_single(t, "holdfast_persist_sinks_suspect", "gauge",
                       "1 if PostgreSQL has lost data and nobody has checked the webhooks since.",
                       persist_driver_sinks_suspect(d));
        metrics_single(t, "holdfast_persist_rewritten_events_total", "counter",
                       "Events that PostgreSQL had lost, and that were written again.",
                       (double)count_rewritten(d, 0));
    }
    text_close(&lines);
}

static void finish(struct persist_driver *d)
{
    void (*done)(void *) = d->done;
    void *done_ctx = d->done_ctx;
    free(d->views);
    free(d);
    done(done_ctx);
}

static void destroyed_cb(void *ctx)
{
    struct persist_driver *d = ctx;
    d->count--;
    if (d->count == 0) {
        finish(d);
    }
}

void persist_driver_destroy(struct persist_driver *d, void (*done)(void *ctx), void *ctx)
{
    d->done = done;
    d->done_ctx = ctx;
    size_t count = d->count;
    if (count == 0) {
        finish(d);
    }
    for (size_t i = 0; i < count; i++) {
        persister_destroy(d->persisters[i], destroyed_cb, d);
    }
}
