/* See persister_stream.h: windows, and the transactions that the lanes make of them.
 *
 * A transaction, in its order:
 *     BEGIN
 *     holdfast.advance(term, shards, where they are, last sequence)   refused: roll back everything
 *     holdfast.change_orders, holdfast.put_eligibilities              if there is something to
 *     COPY orders, order_lines, payments, stock_changes, outbox
 *     holdfast.put_totals, put_shipments, return_payment, …           if something is refunded, …
 *     COMMIT
 *
 * advance comes first: it locks the watermarks, so that the fence of a later leader waits for this
 * transaction, and no row is written by one that is too late. The watermarks must be exactly where
 * this stream left them: a transaction of an earlier connection, still under way in the server when
 * its answer was given up, either commits before and makes this one fail, or fails itself.
 *
 * Two lanes each write half of the shards, because one backend would be the bottleneck. They use
 * simple queries, because libpq's pipeline mode forbids COPY. Binary rows need no escaping.
 * Large windows spread the cost of opening the partitions: 16,384 events need 15 to 25% less CPU
 * time per order than 4,096 (persister_bench).
 *
 * Events are acknowledged only after all watermarks have advanced, every 0.2 to 2 s. Small
 * windows advance only those of their own shards, because any open transaction, such as
 * pg_dump's, keeps old row versions that each update must walk over.
 *
 * Sequence numbers cannot reveal a database that is ahead, because a new leader may not yet have
 * applied what its predecessor wrote. A stream therefore first checks that the events under a
 * watermark happened at or before its log index. */
#include "storage/postgres/writer/persister_stream.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/histogram.h"
#include "storage/postgres/connection/servers.h"
#include "storage/postgres/writer/persister_escape.h"
#include "storage/postgres/writer/persister_missing.h"

#define BATCHED_SHARDS_MAX 128 /* a batch of refunds locks the order lines of every shard */

#define COMPARED_MAX 65536 /* events at the start of a stream that PostgreSQL has already */
#define MISSING_MAX  65536 /* events after an order had no row in which others may have none */

void stream_init(struct stream *s, const struct persister_config *config)
{
    *s = (struct stream){
        .url = config->url,
        .shards = config->shards,
        .place = config->place,
        .lanes = config->shards < PERSISTER_LANES ? config->shards : PERSISTER_LANES,
        .watermarks = calloc(config->shards, sizeof *s->watermarks),
        .indexes = calloc(config->shards, sizeof *s->indexes),
        .offsets = calloc(config->shards + 1, sizeof *s->offsets),
        .sorted = calloc(PERSISTER_BATCH_EVENTS_MAX, sizeof(struct persister_event *)),
        .duration = malloc(sizeof *s->duration),
    };
    CHECK(s->watermarks != NULL && s->indexes != NULL && s->offsets != NULL && s->sorted != NULL &&
          s->duration != NULL);
    histogram_init(s->duration);
    arena_init(&s->escaped);
    memcpy(s->cluster_id, config->cluster_id, sizeof s->cluster_id);
    for (uint32_t i = 0; i < s->lanes; i++) {
        for (int k = 0; k < PERSISTER_WINDOWS; k++) {
            persister_rows_init(&s->runs[i].rows[k]);
        }
    }
}

void stream_close(struct stream *s)
{
    stream_reset(s);
    for (uint32_t i = 0; i < s->lanes; i++) {
        for (int k = 0; k < PERSISTER_WINDOWS; k++) {
            persister_rows_close(&s->runs[i].rows[k]);
            text_close(&s->runs[i].begin[k]);
        }
    }
    text_close(&s->sql);
    arena_close(&s->escaped);
    free(s->duration);
    free(s->sorted);
    free(s->offsets);
    free(s->indexes);
    free(s->watermarks);
}

void stream_begin(struct stream *s, uint64_t term, const uint64_t *floors, uint64_t now_ms)
{
    CHECK(s->state == STREAM_IDLE);
    s->state = STREAM_STARTING;
    s->step = START_CONNECT;
    s->term = term;
    s->floors = floors;
    lane_open(&s->runs[0].lane, s->url, now_ms);
}

void stream_reset(struct stream *s)
{
    for (uint32_t i = 0; i < s->lanes; i++) {
        struct lane_run *run = &s->runs[i];
        lane_close(&run->lane);
        run->session = false;
        run->step = RUN_NONE;
        run->window = 0;
    }
    s->state = STREAM_IDLE;
    s->built = s->persisted = 0;
    s->created = s->evictions = 0;
    s->fenced = s->unmigrated = s->ahead = s->moved = s->look = s->looked = false;
    s->error[0] = '\0';
}

void stream_fail(struct stream *s, const char *error)
{
    str_copy(s->error, sizeof s->error, str_from(error));
    s->state = STREAM_FAILED;
}

void stream_fail_lane(struct stream *s, const struct lane *lane)
{
    char error[sizeof lane->error + 32];
    int n = snprintf(error, sizeof error, "%s", lane->error);
    if (lane->sqlstate[0] != '\0') {
        snprintf(error + n, sizeof error - (size_t)n, " (SQLSTATE %s)", lane->sqlstate);
    }
    stream_fail(s, error);
}

uint64_t stream_persisted(const struct stream *s)
{
    uint64_t least = UINT64_MAX;
    for (uint32_t i = 0; i < s->shards; i++) {
        least = s->watermarks[i] < least ? s->watermarks[i] : least;
    }
    return least;
}

uint64_t stream_first_wanted(const struct stream *s)
{
    uint64_t needed = stream_persisted(s) + 1, first = needed;
    for (uint32_t i = 0; i < s->shards; i++) {
        if (stream_holds(s, i) && s->floors[i] < first) {
            first = s->floors[i] > 0 ? s->floors[i] : 1;
        }
    }
    /* While another server is away, the engine keeps millions that are here. */
    return needed - first > COMPARED_MAX ? needed - COMPARED_MAX : first;
}

bool stream_holds(const struct stream *s, uint32_t shard)
{
    return s->watermarks[shard] != SHARD_ELSEWHERE;
}

void stream_look(struct stream *s)
{
    s->look = true;
}

bool stream_take_looked(struct stream *s)
{
    bool looked = s->looked;
    s->looked = false;
    return looked;
}

bool stream_has_room(const struct stream *s)
{
    return s->state == STREAM_OPEN && s->built - s->persisted < PERSISTER_WINDOWS;
}

bool stream_is_idle(const struct stream *s)
{
    return s->built == s->persisted;
}

uint64_t stream_deadline_ms(const struct stream *s)
{
    uint64_t deadline = UINT64_MAX;
    for (uint32_t i = 0; i < s->lanes; i++) {
        const struct lane *lane = &s->runs[i].lane;
        if ((lane->state == LANE_CONNECTING || lane->state == LANE_BUSY) &&
            lane->deadline_ms < deadline) {
            deadline = lane->deadline_ms;
        }
    }
    return deadline;
}

/* ---- windows ---- */

/* Of an event that the shard's watermark covers: PostgreSQL has this one, and no other under its number. Else
 * the database has seen more than this cluster, say because persist adopt was given another backup than the one
 * that the cluster was restored from. Left out like the others, the event would be lost. */
static bool check_covered(struct stream *s, const struct persister_event *e)
{
    bool acknowledged = e->sequence < s->floors[e->shard]; /* kept for another server's sake */
    if (acknowledged || e->index <= s->indexes[e->shard]) {
        return true;
    }
    char error[sizeof s->error];
    snprintf(error, sizeof error,
             PERSISTER_AHEAD ": it has a different event %" PRIu64 " (log index up to %" PRIu64
                             " there, %" PRIu64 " here). Nothing is written; events wait in memory",
             e->sequence, s->indexes[e->shard], e->index);
    stream_fail(s, error);
    s->ahead = true;
    return false;
}

/* Sorts by shard, keeping the order within one: s->sorted, of shard i from offsets[i] to offsets[i
 * + 1]. Leaves out what a shard's watermark has already. False: the stream has failed. */
static bool sort_by_shard(struct stream *s, const struct persister_event *const *events,
                          size_t count)
{
    memset(s->offsets, 0, (s->shards + 1) * sizeof *s->offsets);
    for (size_t i = 0; i < count; i++) {
        CHECK(events[i]->shard < s->shards);
        bool is_new = events[i]->sequence > s->watermarks[events[i]->shard];
        if (!is_new && !check_covered(s, events[i])) {
            return false;
        }
        s->offsets[events[i]->shard] += is_new;
    }
    uint32_t end = 0;
    for (uint32_t i = 0; i <= s->shards; i++) { /* counts become ends */
        end += i < s->shards ? s->offsets[i] : 0;
        s->offsets[i] = end;
    }
    for (size_t i = count; i-- > 0;) { /* ends become starts, from the back: stable */
        const struct persister_event *e = events[i];
        if (e->sequence > s->watermarks[e->shard]) {
            s->sorted[--s->offsets[e->shard]] = e;
        }
    }
    return true;
}

/* Whether the window moves the shard's watermark. */
static bool moves(const struct stream *s, const struct window *w, uint32_t shard)
{
    bool has_events = s->offsets[shard] < s->offsets[shard + 1];
    return s->watermarks[shard] < w->last_sequence && (w->whole || has_events);
}

/* "BEGIN; SELECT holdfast.advance(…)" for the shards that the window moves; nothing if there are none. */
static void write_begin(struct stream *s, const struct lane_run *run, const struct window *w,
                        struct text *sql)
{
    bool any = false;
    text_clear(sql);
    text_appendf(sql, "BEGIN; SELECT holdfast.advance(%" PRIu64 ", '{", s->term);
    for (uint32_t i = run->first_shard; i < run->end_shard; i++) {
        if (moves(s, w, i)) {
            text_appendf(sql, "%s%u", any ? "," : "", i);
            any = true;
        }
    }
    if (!any) {
        text_clear(sql);
        return;
    }
    text_appendf(sql, "}', '{");
    any = false;
    for (uint32_t i = run->first_shard; i < run->end_shard; i++) {
        if (moves(s, w, i)) {
            text_appendf(sql, "%s%" PRIu64, any ? "," : "", s->watermarks[i]);
            s->watermarks[i] = w->last_sequence;
            any = true;
        }
    }
    text_appendf(sql, "}', %" PRIu64 ", %" PRIu64 ");", w->last_sequence, w->last_index);
}

void stream_build(struct stream *s, const struct persister_event *const *events,
                  const struct window *window, uint64_t now_ms)
{
    size_t count = window->events;
    CHECK(stream_has_room(s));
    CHECK(count <= PERSISTER_BATCH_EVENTS_MAX);
    uint64_t slot = s->built % PERSISTER_WINDOWS;
    struct window *w = &s->windows[slot];
    *w = (struct window){
        .last_sequence = window->last_sequence,
        .last_index = window->last_index,
        .events = count,
        .whole = window->whole,
        .lanes_left = s->lanes,
    };
    CHECK(count == 0 || w->last_sequence - events[0]->sequence >= count - 1);
    if (!sort_by_shard(s, events, count)) {
        return;
    }
    w->written = s->offsets[s->shards];
    if (count > 0 && events[0]->sequence <= s->escape_until) {
        persister_escape_events(s->sorted, s->offsets[s->shards], &s->escaped);
    }
    for (uint32_t i = 0; i < s->lanes; i++) {
        struct lane_run *run = &s->runs[i];
        struct persister_rows *rows = &run->rows[slot];
        uint32_t first = s->offsets[run->first_shard], end = s->offsets[run->end_shard];
        write_begin(s, run, w, &run->begin[slot]);
        rows->has_batches = s->shards <= BATCHED_SHARDS_MAX;
        persister_rows_build(rows, s->cluster_id, s->sorted + first, end - first);
        if (count > 0 && events[0]->sequence <= s->missing_until) {
            persister_missing_write(&rows->missing, rows->merge, s->sorted + first, end - first);
        }
        for (int k = 0; k < COPY_COUNT; k++) {
            w->rows[k] += rows->copy_rows[k];
        }
    }
    arena_reset(&s->escaped);
    s->built++;
    stream_tick(s, 0, now_ms);
}

bool stream_take_persisted(struct stream *s, struct window *out)
{
    struct window *w = &s->windows[s->persisted % PERSISTER_WINDOWS];
    if (s->state != STREAM_OPEN || s->persisted == s->built || w->lanes_left > 0) {
        return false;
    }
    *out = *w;
    s->persisted++;
    return true;
}

/* ---- the transaction of one lane ---- */

/* Appends the COPYs and COMMIT to s->sql and sends it. */
static void send_copies(struct stream *s, struct lane_run *run, const struct persister_rows *rows,
                        uint64_t now_ms)
{
    const struct text *copies[COPY_COUNT];
    size_t count = 0;
    FAILPOINT("persister/before-rows", "new rows and COMMIT are to be sent");
    for (int i = 0; i < COPY_COUNT; i++) {
        if (rows->copy_rows[i] > 0) {
            text_appendf(&s->sql, "%s;", persister_rows_copy_sql(rows, (enum persister_copy)i));
            copies[count++] = &rows->copies[i];
        }
    }
    text_append(&s->sql, text_cstring(&rows->refunds), rows->refunds.len);
    text_append(&s->sql, text_cstring(&rows->later), rows->later.len);
    text_appendf(&s->sql, "COMMIT");
    run->step = RUN_COPY;
    lane_query(&run->lane, text_cstring(&s->sql), copies, count, now_ms);
}

static void run_committed(struct lane_run *run, struct window *w)
{
    w->lanes_left--;
    run->window++;
    run->step = RUN_NONE;
}

/* Sends the request that comes after the present step. */
static void run_advance(struct stream *s, struct lane_run *run, uint64_t now_ms)
{
    uint64_t slot = run->window % PERSISTER_WINDOWS;
    struct window *w = &s->windows[slot];
    const struct persister_rows *rows = &run->rows[slot];
    bool changes = rows->change_orders.count > 0, eligibilities = rows->put_eligibilities.count > 0;
    if (run->step == RUN_NONE &&
        FAILPOINT_ERROR("persister/before-begin", "a window is built") < 0) {
        stream_fail(s, "a failpoint before BEGIN");
    } else if (run->step == RUN_BEGIN &&
               FAILPOINT_ERROR("persister/after-watermark",
                               "in a transaction the watermark has moved, rows have not") < 0) {
        stream_fail(s, "a failpoint after the watermark");
    } else if (run->step == RUN_NONE) {
        run->started_ns = clock_monotonic_ns();
        if (run->begin[slot].len == 0) {
            run_committed(run, w);
            return;
        }
        text_clear(&s->sql);
        text_append(&s->sql, text_cstring(&run->begin[slot]), run->begin[slot].len);
        text_append(&s->sql, text_cstring(&rows->missing), rows->missing.len);
        if (changes || eligibilities) {
            run->step = RUN_BEGIN;
            lane_query(&run->lane, text_cstring(&s->sql), NULL, 0, now_ms);
        } else {
            send_copies(s, run, rows, now_ms);
        }
    } else if (run->step == RUN_BEGIN && changes) {
        run->step = RUN_CHANGES;
        lane_query_parameters(&run->lane, persister_change_orders_sql, &rows->change_orders,
                              now_ms);
    } else if (run->step <= RUN_CHANGES && eligibilities) {
        run->step = RUN_ELIGIBILITIES;
        lane_query_parameters(&run->lane, persister_put_eligibilities_sql, &rows->put_eligibilities,
                              now_ms);
    } else if (run->step <= RUN_ELIGIBILITIES) {
        text_clear(&s->sql);
        send_copies(s, run, rows, now_ms);
    } else if (strcmp(run->lane.tag, "COMMIT") == 0) { /* and not ROLLBACK, which is no error */
        if (FAILPOINT_ERROR("persister/after-commit",
                            "PostgreSQL has said COMMIT, nobody else knows") < 0) {
            stream_fail(s, "a failpoint after COMMIT");
            return;
        }
        histogram_add(s->duration, clock_monotonic_ns() - run->started_ns);
        s->transactions++;
        run_committed(run, w);
    } else {
        stream_fail(s, "PostgreSQL did not commit");
    }
}

/* A row of the answer: a shard that lies here, or with the name of a server, one that has left for it. Returns
 * whether it lies here. */
static bool read_place(struct stream *s, int row)
{
    const struct lane *lane = &s->runs[0].lane;
    struct str target = str_from(lane_value(lane, row, 1));
    if (target.len > 0 && s->leaving_count < PERSISTER_LEAVING_MAX) {
        struct persister_leaving *l = &s->leaving[s->leaving_count++];
        l->shard = (uint32_t)atoi(lane_value(lane, row, 0));
        str_copy(l->target, sizeof l->target, target);
        l->is_moving = lane_value(lane, row, 2)[0] == 't';
    }
    return target.len == 0;
}

/* The first lane asks whether the same shards lie here, then takes the answer. */
static void look(struct stream *s, struct lane_run *run, uint64_t now_ms)
{
    if (run->step == RUN_NONE) {
        text_clear(&s->sql);
        text_appendf(&s->sql,
                     "SELECT shard, '', false FROM holdfast.watermark WHERE shard < %u"
                     " UNION ALL SELECT shard, target, EXISTS (SELECT FROM pg_locks"
                     "  WHERE locktype = 'advisory' AND granted"
                     "  AND (classid::bigint << 32 | objid::bigint) = " SERVERS_MOVE_LOCK ")"
                     " FROM holdfast.moved_shards WHERE NOT done",
                     s->shards);
        run->step = RUN_LOOK;
        lane_query(&run->lane, text_cstring(&s->sql), NULL, 0, now_ms);
        return;
    }
    uint32_t held = 0, found = 0;
    bool same = true;
    for (uint32_t i = 0; i < s->shards; i++) {
        held += stream_holds(s, i);
    }
    s->leaving_count = 0;
    for (int i = 0; i < lane_rows(&run->lane); i++) {
        if (read_place(s, i)) {
            same = same && stream_holds(s, (uint32_t)atoi(lane_value(&run->lane, i, 0)));
            found++;
        }
    }
    run->step = RUN_NONE;
    s->look = false;
    s->looked = true;
    if (!same || held != found) {
        s->moved = true;
        stream_fail(s, "shards have moved: looking up their servers");
    }
}

static bool has_sinks_work(const struct stream *s, const struct lane_run *run)
{
    if (run->step != RUN_NONE) {
        return run->step == RUN_SINKS || run->step == RUN_MARK_SINKS;
    }
    return run == &s->runs[0] && (s->mark_sinks || s->check_sinks);
}

/* The first lane sets or reads the mark that sinks may be missing, then takes the answer. */
static void do_sinks_work(struct stream *s, struct lane_run *run, uint64_t now_ms)
{
    if (run->step == RUN_NONE) {
        run->step = s->mark_sinks ? RUN_MARK_SINKS : RUN_SINKS;
        lane_query(&run->lane,
                   s->mark_sinks
                       ? "UPDATE holdfast.cluster SET sinks_suspect_since = now() RETURNING 1"
                       : "SELECT 1 FROM holdfast.cluster WHERE sinks_suspect_since IS NOT NULL",
                   NULL, 0, now_ms);
        return;
    }
    s->sinks_suspect = lane_rows(&run->lane) > 0;
    s->mark_sinks = s->mark_sinks && run->step != RUN_MARK_SINKS;
    s->check_sinks = false;
    run->step = RUN_NONE;
}

static void run_tick(struct stream *s, struct lane_run *run, uint64_t now_ms)
{
    while (s->state == STREAM_OPEN && run->lane.state == LANE_IDLE) {
        if (run->lane.sqlstate[0] != '\0') {
            s->moved = strcmp(run->lane.sqlstate, "HF006") == 0;
            if (strcmp(run->lane.sqlstate, "22P05") == 0) { /* untranslatable_character */
                s->escape_until = s->windows[run->window % PERSISTER_WINDOWS].last_sequence;
            }
            if (strcmp(run->lane.sqlstate, "HF003") == 0) {
                s->missing_until =
                    s->windows[run->window % PERSISTER_WINDOWS].last_sequence + MISSING_MAX;
            }
            if (run->step == RUN_MARK_SINKS && strcmp(run->lane.sqlstate, "42501") == 0) {
                s->mark_sinks = false; /* insufficient_privilege: a warning must not stop writing */
            }
            s->fenced = strcmp(run->lane.sqlstate, "HF001") == 0;
            stream_fail_lane(s, &run->lane);
        } else if (has_sinks_work(s, run)) {
            do_sinks_work(s, run, now_ms);
        } else if (run->step == RUN_LOOK ||
                   (run->step == RUN_NONE && s->look && run == &s->runs[0])) {
            look(s, run, now_ms);
        } else if (run->step != RUN_NONE || run->window < s->built) {
            run_advance(s, run, now_ms);
        } else {
            break;
        }
    }
}

enum stream_state stream_tick(struct stream *s, uint32_t ready, uint64_t now_ms)
{
    for (uint32_t i = 0; i < s->lanes && (s->state == STREAM_STARTING || s->state == STREAM_OPEN);
         i++) {
        if (lane_tick(&s->runs[i].lane, ready >> i & 1, now_ms) == LANE_FAILED) {
            stream_fail_lane(s, &s->runs[i].lane);
        }
    }
    if (s->state == STREAM_STARTING) {
        stream_start_tick(s, now_ms);
    }
    for (uint32_t i = 0; i < s->lanes && s->state == STREAM_OPEN; i++) {
        run_tick(s, &s->runs[i], now_ms);
    }
    return s->state;
}
