/* See persister_worker.h: the thread's work, what it shares with the loop, and the figures.
 * Everything shared is under one mutex that is only ever held for copying. */
#include "storage/postgres/writer/persister_worker.h"

#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "storage/postgres/schema/migrate.h"
#include "storage/postgres/writer/persister_figures.h"
#include "storage/postgres/writer/persister_pace.h"
#include "storage/postgres/writer/persister_queue.h"
#include "storage/postgres/writer/persister_stream.h"
#include "storage/postgres/writer/persister_thread.h"

#define WINDOW_EVENTS_MIN 64    /* to which windows shrink when transactions fail */
#define LOG_AGAIN_MS      30000 /* the same error is logged again after this time */

/* Short, so that the status does not advise `migrate up` after it has run. */
constexpr uint64_t UNMIGRATED_RETRY_MS = 500;

struct worker {
    /* for good */
    struct persister_config config;
    char *url;
    struct persister_thread *thread;

    _Atomic uint64_t ceiling; /* persister_set_ceiling, plus 1; 0: there is none */

    pthread_mutex_t mutex;
    struct { /* under it */
        /* the loop's orders */
        uint64_t generation; /* grows with each order */
        bool stopping;
        uint64_t term;
        uint64_t *floors;  /* for each shard, all before it must be there */
        bool lost;         /* worker_note_loss was called since the thread last looked */
        uint64_t answered; /* the last question that worker_answer has answered */
        bool is_own;       /* that answer */
        /* events */
        struct persister_queue queue;
        size_t wake_at;       /* the thread wants to be woken at so many */
        bool starved;         /* an offer found no room */
        bool hurry;           /* worker_hurry was called for events that are still in the queue */
        uint64_t *watermarks; /* of each shard when the stream was opened, or SHARD_ELSEWHERE */
        uint64_t seen_sequence, seen_index; /* the last event offered, of whichever shard */
        /* news */
        struct worker_news news;
        /* figures. Name and URL never change */
        struct persister_status status;
        uint64_t streams;
        uint64_t rows[COPY_COUNT];
        struct histogram duration;
    } shared;

    /* the thread's own */
    struct stream stream;
    uint64_t generation;
    uint64_t *floors;
    uint64_t term;
    bool leading;
    size_t
        window_max; /* events; shrinks when transactions fail, so that a slow server gets through */
    struct pace pace;
    uint64_t whole_at_ms;  /* when the last whole window was built */
    uint64_t whole_end;    /* the last event that it covers */
    uint64_t whole_due_ms; /* when a small window is whole again */
    uint64_t look_at_ms;   /* when to look for other shards */
    uint64_t sinks_at_ms;  /* when to check whether the sinks are still suspect */
    uint64_t retry_at_ms, backoff_ms;
    bool creating;     /* it was said that the shards' tables are being created */
    bool start_failed; /* the error shown is of a start: over when a start succeeds */
    bool ahead;        /* the last stream found events there that are not this cluster's */
    uint64_t question; /* counts the witnesses that the loop was asked about */
    bool has_asked;    /* about that of this stream */
    uint64_t logged_at_ms;
    char logged[256];
    const struct persister_event *peeked[PERSISTER_BATCH_EVENTS_MAX];
};

/* ---- for the loop's thread ---- */

static void give_order(struct worker *w, bool leading, uint64_t term, const uint64_t *floors)
{
    pthread_mutex_lock(&w->mutex);
    w->shared.generation++;
    w->shared.status.leading = leading;
    w->shared.term = term;
    if (floors != NULL) {
        memcpy(w->shared.floors, floors, w->config.shards * sizeof *floors);
    }
    w->shared.news =
        (struct worker_news){.ended = w->shared.news.ended}; /* they were of the old order */
    w->shared.status.fenced = w->shared.status.connected = w->shared.status.ahead = false;
    w->shared.status.error[0] = '\0';
    pthread_mutex_unlock(&w->mutex);
    persister_thread_wake(w->thread);
}

void worker_lead(struct worker *w, uint64_t term, const uint64_t *floors)
{
    give_order(w, true, term, floors);
}

void worker_follow(struct worker *w)
{
    give_order(w, false, 0, NULL);
}

void worker_set_ceiling(struct worker *w, uint64_t sequence)
{
    w->ceiling = sequence + 1;
}

void worker_answer(struct worker *w, uint64_t question, bool is_own)
{
    pthread_mutex_lock(&w->mutex);
    w->shared.answered = question;
    w->shared.is_own = is_own;
    pthread_mutex_unlock(&w->mutex);
    persister_thread_wake(w->thread);
}

void worker_note_loss(struct worker *w)
{
    pthread_mutex_lock(&w->mutex);
    w->shared.lost = true;
    pthread_mutex_unlock(&w->mutex);
    persister_thread_wake(w->thread);
}

size_t worker_offer(struct worker *w, uint64_t stream, const struct event_view *events,
                    size_t count)
{
    size_t taken = 0;
    bool wake = false;
    pthread_mutex_lock(&w->mutex);
    if (w->shared.news.stream == stream) {
        for (; taken < count; taken++) {
            const struct event_view *e = &events[taken];
            CHECK(e->sequence == events[0].sequence + taken && e->shard < w->config.shards);
            if (w->shared.watermarks[e->shard] != SHARD_ELSEWHERE) {
                if (w->shared.status.queue_events == PERSISTER_QUEUE_EVENTS_MAX ||
                    !persister_queue_push(&w->shared.queue, e)) {
                    break;
                }
                w->shared.status.queue_events++;
            }
            w->shared.seen_sequence = e->sequence;
            w->shared.seen_index = e->index;
        }
        wake = w->shared.queue.events >= w->shared.wake_at || (taken < count && !w->shared.starved);
        w->shared.starved = w->shared.starved || taken < count;
        w->shared.wake_at = wake ? SIZE_MAX : w->shared.wake_at; /* once */
    }
    pthread_mutex_unlock(&w->mutex);
    if (wake) {
        persister_thread_wake(w->thread);
    }
    return taken;
}

void worker_hurry(struct worker *w)
{
    pthread_mutex_lock(&w->mutex);
    bool wake = !w->shared.hurry && w->shared.queue.events > 0;
    w->shared.hurry = w->shared.hurry || wake;
    pthread_mutex_unlock(&w->mutex);
    if (wake) {
        persister_thread_wake(w->thread);
    }
}

void worker_take_news(struct worker *w, struct worker_news *news, uint64_t *watermarks)
{
    pthread_mutex_lock(&w->mutex);
    *news = w->shared.news;
    if (news->opened) {
        memcpy(watermarks, w->shared.watermarks, w->config.shards * sizeof *watermarks);
    }
    w->shared.news.opened = w->shared.news.room = false;
    w->shared.news.acked = w->shared.news.question = 0;
    pthread_mutex_unlock(&w->mutex);
}

void worker_get_status(struct worker *w, struct persister_status *out)
{
    pthread_mutex_lock(&w->mutex);
    *out = w->shared.status;
    pthread_mutex_unlock(&w->mutex);
}

void worker_get_figures(struct worker *w, struct persister_figures *out)
{
    worker_get_status(w, &out->status);
    out->is_only = w->config.place == PERSISTER_ONLY;
    pthread_mutex_lock(&w->mutex);
    memcpy(out->rows, w->shared.rows, sizeof out->rows);
    out->streams = w->shared.streams;
    out->duration = w->shared.duration;
    pthread_mutex_unlock(&w->mutex);
}

void worker_stop(struct worker *w)
{
    pthread_mutex_lock(&w->mutex);
    w->shared.stopping = true;
    w->shared.generation++;
    pthread_mutex_unlock(&w->mutex);
    persister_thread_wake(w->thread);
}

/* ---- the thread ---- */

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

static uint64_t later(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > b_ms ? a_ms : b_ms;
}

/* Ends the stream and drops the queue: no offer gets in until the next stream is open. The loop is
 * told, so that it does not go on offering in vain. */
static void end_stream(struct worker *w)
{
    stream_reset(&w->stream);
    w->has_asked = false;
    pthread_mutex_lock(&w->mutex);
    w->shared.news.stream = 0;
    w->shared.news.opened = w->shared.news.room = false;
    w->shared.starved = false;
    w->shared.status.queue_events = 0;
    w->shared.status.connected = false;
    persister_queue_clear(&w->shared.queue);
    pthread_mutex_unlock(&w->mutex);
    persister_thread_wake_loop(w->thread);
}

/* The loop gave an order since the last look: what was under way is void. Returns false to stop. */
static bool take_order(struct worker *w, uint64_t now_ms)
{
    pthread_mutex_lock(&w->mutex);
    bool stopping = w->shared.stopping;
    bool changed = w->shared.generation != w->generation;
    w->generation = w->shared.generation;
    w->leading = w->shared.status.leading;
    w->stream.mark_sinks = w->stream.mark_sinks || w->shared.lost;
    w->shared.lost = false;
    if (changed) {
        w->term = w->shared.term;
        memcpy(w->floors, w->shared.floors, w->config.shards * sizeof *w->floors);
        w->shared.status.error[0] = '\0';
    }
    pthread_mutex_unlock(&w->mutex);
    if (changed || stopping) {
        end_stream(w);
        w->creating = w->start_failed = w->ahead = false;
        w->backoff_ms = 0;
        w->retry_at_ms = now_ms;
        w->window_max = PERSISTER_BATCH_EVENTS_MAX;
    }
    return !stopping;
}

/* The first start with a new database takes seconds, or longer on a busy server. Until then the last
 * error would say that the migrations are missing, after somebody has applied them. */
static void publish_creating(struct worker *w)
{
    if (w->creating) {
        return;
    }
    w->creating = w->start_failed = true;
    log_info("persister: creating the tables of %u shards (%s)", w->config.shards,
             w->shared.status.url);
    pthread_mutex_lock(&w->mutex);
    snprintf(w->shared.status.error, sizeof w->shared.status.error,
             "creating the tables of %u shards: this can take a minute", w->config.shards);
    pthread_mutex_unlock(&w->mutex);
}

static bool exceeds_ceiling(const struct worker *w, uint64_t sequence)
{
    uint64_t end = w->ceiling;
    return end != 0 && sequence >= end;
}

/* Only the loop can compare the witness with the engine. Asks it, or passes its answer on. */
static void compare_witness(struct worker *w, uint64_t now_ms)
{
    bool asks = !w->has_asked;
    w->has_asked = true;
    w->question += asks;
    pthread_mutex_lock(&w->mutex);
    if (asks && w->shared.generation == w->generation) {
        w->shared.news.question = w->question;
        w->shared.news.witness = w->stream.witness;
    }
    bool is_answered = w->shared.answered == w->question, is_own = w->shared.is_own;
    pthread_mutex_unlock(&w->mutex);
    if (asks) {
        persister_thread_wake_loop(w->thread);
    } else if (is_answered) {
        w->has_asked = false;
        /* Without the migrations, the stream does not get as far as check_ceiling. */
        bool is_beyond =
            w->stream.schema < SCHEMA_SERVED && exceeds_ceiling(w, w->stream.witness.sequence);
        stream_take_verdict(&w->stream, is_own && !is_beyond, now_ms);
    }
}

/* Fails a stream whose database has events that this cluster cannot have written. */
static bool check_ceiling(struct worker *w)
{
    struct stream *s = &w->stream;
    for (uint32_t i = 0; i < w->config.shards; i++) {
        if (stream_holds(s, i) && exceeds_ceiling(w, s->watermarks[i])) {
            stream_fail_ahead(s, s->watermarks[i]);
            return false;
        }
    }
    return true;
}

static void publish_open(struct worker *w)
{
    uint64_t needed = stream_persisted(&w->stream) + 1, wanted = stream_first_wanted(&w->stream);
    uint64_t persisted = wanted > 0 ? wanted - 1 : 0; /* 0: no shard lies there */
    w->ahead = w->ahead && wanted < needed;
    pthread_mutex_lock(&w->mutex);
    w->shared.streams++;
    w->shared.status.ahead = w->ahead && w->shared.generation == w->generation;
    w->shared.status.connected =
        !w->ahead; /* it may be so again: known when events were compared */
    w->shared.status.persisted_sequence = persisted;
    w->shared.seen_sequence = persisted;
    w->shared.status.shards = 0;
    memcpy(w->shared.watermarks, w->stream.watermarks,
           w->config.shards * sizeof *w->shared.watermarks);
    for (uint32_t i = 0; i < w->config.shards; i++) {
        w->shared.status.shards += stream_holds(&w->stream, i);
    }
    uint32_t shards = w->shared.status.shards;
    if (w->start_failed) {
        w->shared.status.error[0] = '\0';
    }
    if (w->shared.generation == w->generation) {
        w->shared.news.stream = w->shared.streams;
        w->shared.news.opened = true;
        w->shared.news.wanted = wanted;
        w->shared.news.acked = persisted; /* perhaps the last stream's acknowledgement was lost */
    }
    pthread_mutex_unlock(&w->mutex);
    w->creating = w->start_failed = false;
    w->whole_end = persisted;
    pace_init(&w->pace, w->config.shards, shards);
    log_info("persister: writing to PostgreSQL (%s) term=%" PRIu64 " sequence=%" PRIu64
             " shards=%u",
             w->shared.status.url, w->term, wanted, shards);
    const char *encoding = w->stream.runs[0].lane.encoding;
    if (encoding[0] != '\0') {
        log_warn("persister: %s. Characters outside its encoding are written as \\uXXXX", encoding);
    }
    w->logged[0] = '\0';
    persister_thread_wake_loop(w->thread);
}

static void publish_persisted(struct worker *w, const struct window *window)
{
    FAILPOINT("persister/before-told", "events are in PostgreSQL, the loop does not know");
    w->ahead = false;
    pthread_mutex_lock(&w->mutex);
    w->shared.status.persisted_sequence = window->last_sequence;
    w->shared.status.connected = true;
    w->shared.status.ahead = false;
    w->shared.status.events_total += window->written;
    w->shared.status.transactions_total = w->stream.transactions;
    w->shared.duration = *w->stream.duration;
    for (int i = 0; i < COPY_COUNT; i++) {
        w->shared.rows[i] += window->rows[i];
    }
    w->shared.status.error[0] = '\0';
    CHECK(w->shared.status.queue_events >= window->events);
    w->shared.status.queue_events -= window->events;
    if (w->shared.generation == w->generation) {
        if (window->whole) {
            w->shared.news.acked = window->last_sequence;
        }
        if (w->shared.starved && w->shared.status.queue_events <= PERSISTER_QUEUE_EVENTS_MAX / 2) {
            w->shared.starved = false;
            w->shared.news.room = true;
        }
    }
    pthread_mutex_unlock(&w->mutex);
    persister_thread_wake_loop(w->thread);
}

/* The stream failed: say why, and when to begin again. */
static void give_up(struct worker *w, uint64_t now_ms)
{
    const struct persister_config *c = &w->config;
    bool fenced = w->stream.fenced;
    uint64_t backoff_max_ms = w->stream.unmigrated
                                  ? earlier(c->connect_backoff_max_ms, UNMIGRATED_RETRY_MS)
                                  : c->connect_backoff_max_ms;
    w->ahead = w->ahead || w->stream.ahead;
    if (w->stream.moved) {
        log_info("persister: %s (%s)", w->stream.error, w->shared.status.url);
        end_stream(w);
        w->retry_at_ms = now_ms + c->connect_backoff_min_ms;
        return;
    }
    if (strcmp(w->logged, w->stream.error) != 0 || now_ms >= w->logged_at_ms + LOG_AGAIN_MS) {
        log_warn("persister: %s%s (%s)", w->stream.error, fenced ? "" : "; trying again",
                 w->shared.status.url);
        memcpy(w->logged, w->stream.error, sizeof w->logged);
        w->logged_at_ms = now_ms;
    }
    char error[sizeof w->shared.status.error];
    memcpy(error, w->stream.error, sizeof error);
    end_stream(w);
    pthread_mutex_lock(&w->mutex);
    memcpy(w->shared.status.error, error, sizeof error);
    w->shared.status.errors_total++;
    w->shared.status.ahead = w->ahead && w->shared.generation == w->generation;
    w->shared.status.fenced = fenced && w->shared.generation == w->generation;
    pthread_mutex_unlock(&w->mutex);
    if (fenced) {
        w->retry_at_ms = UINT64_MAX; /* idle until the next order */
        return;
    }
    w->backoff_ms = w->backoff_ms == 0 ? c->connect_backoff_min_ms : 2 * w->backoff_ms;
    w->backoff_ms = earlier(w->backoff_ms, backoff_max_ms);
    w->retry_at_ms = now_ms + w->backoff_ms;
    w->window_max = w->window_max / 2 > WINDOW_EVENTS_MIN ? w->window_max / 2 : WINDOW_EVENTS_MIN;
}

/* The oldest events in the queue as a window, if there are at least so many; else one with 0 events.
 * All of them together also cover the events of other servers' shards that came after them. */
static struct window peek_window(struct worker *w, size_t least)
{
    struct window window = {.events = 0};
    size_t waiting = w->shared.queue.events;
    if (waiting >= least) {
        window.events = persister_queue_peek(&w->shared.queue, w->peeked, w->window_max);
    }
    if (window.events == waiting) {
        window.last_sequence = w->shared.seen_sequence;
        window.last_index = w->shared.seen_index;
    } else if (window.events > 0) {
        window.last_sequence = w->peeked[window.events - 1]->sequence;
        window.last_index = w->peeked[window.events - 1]->index;
    }
    return window;
}

static void build_window(struct worker *w, struct window *window, uint64_t now_ms)
{
    window->whole = window->events >= w->config.shards || now_ms >= w->whole_due_ms;
    if (window->whole) {
        w->whole_at_ms = now_ms;
        w->whole_due_ms = now_ms + PERSISTER_WHOLE_MS;
        w->whole_end = window->last_sequence;
    }
    stream_build(&w->stream, w->peeked, window, now_ms); /* blocks stay until they are released */
    pace_note_window(&w->pace, window->events, now_ms);
    pthread_mutex_lock(&w->mutex);
    persister_queue_release(&w->shared.queue, window->events);
    pthread_mutex_unlock(&w->mutex);
}

/* Builds windows while there are events to build them of: a full one if there is room, a small one
 * if nothing else is under way and it is due (persister_pace.h). Returns when to look again; sets
 * what number of events should wake the thread before. */
static uint64_t build_windows(struct worker *w, uint64_t now_ms)
{
    for (;;) {
        bool room = stream_has_room(&w->stream), idle = room && stream_is_idle(&w->stream);
        pthread_mutex_lock(&w->mutex);
        size_t waiting = w->shared.queue.events;
        uint64_t due_ms = pace_due_ms(&w->pace, waiting, w->shared.hurry || w->shared.starved);
        size_t least = !room ? SIZE_MAX : idle && now_ms >= due_ms ? 1 : w->window_max;
        struct window window = peek_window(w, least);
        bool gathering = idle && waiting < w->pace.enough && w->pace.enough < least;
        w->shared.wake_at = !room          ? SIZE_MAX
                            : waiting == 0 ? 1
                            : gathering    ? w->pace.enough
                                           : least;
        w->shared.hurry = w->shared.hurry && window.events < waiting;
        pthread_mutex_unlock(&w->mutex);
        if (window.events == 0) {
            return idle && waiting > 0 ? due_ms : UINT64_MAX;
        }
        build_window(w, &window, now_ms);
    }
}

/* When no more events come, or only those of other servers' shards, a window without any moves the watermarks that are
 * behind. Returns when. */
static uint64_t move_the_rest(struct worker *w, uint64_t now_ms)
{
    pthread_mutex_lock(&w->mutex);
    struct window window = peek_window(w, SIZE_MAX);
    bool done = w->shared.queue.events > 0 || w->shared.status.shards == 0 ||
                window.last_sequence <= w->whole_end;
    pthread_mutex_unlock(&w->mutex);
    if (done || !stream_is_idle(&w->stream)) { /* busy: its socket will tell */
        return UINT64_MAX;
    }
    if (now_ms < w->whole_due_ms) {
        return w->whole_due_ms;
    }
    build_window(w, &window, now_ms);
    return UINT64_MAX;
}

/* With several servers, now and then: looks whether other shards lie there. Returns when to do so again. */
static uint64_t look_around(struct worker *w, uint64_t now_ms)
{
    if (w->config.place == PERSISTER_ONLY) {
        return UINT64_MAX;
    }
    if (now_ms < w->look_at_ms) {
        return w->look_at_ms;
    }
    w->look_at_ms = now_ms + PERSISTER_LOOK_MS;
    stream_look(&w->stream);
    return w->look_at_ms;
}

/* While the sinks are suspect, checks now and then whether an operator has cleared the mark. Returns when to do so
 * again. */
static uint64_t watch_sinks(struct worker *w, uint64_t now_ms)
{
    struct stream *s = &w->stream;
    pthread_mutex_lock(&w->mutex);
    bool changed = w->shared.status.sinks_suspect != s->sinks_suspect;
    w->shared.status.sinks_suspect = s->sinks_suspect;
    pthread_mutex_unlock(&w->mutex);
    if (changed && s->sinks_suspect) {
        log_warn("persister: PostgreSQL has lost data, so webhooks may be missing: check "
                 "holdfastctl webhook list (%s)",
                 w->shared.status.url);
    }
    if (s->sinks_suspect && now_ms >= w->sinks_at_ms) {
        s->check_sinks = true;
        w->sinks_at_ms = now_ms + PERSISTER_LOOK_MS;
    }
    return s->sinks_suspect ? w->sinks_at_ms : UINT64_MAX;
}

static void publish_schema(struct worker *w)
{
    pthread_mutex_lock(&w->mutex);
    w->shared.status.schema = w->stream.schema;
    pthread_mutex_unlock(&w->mutex);
}

static void publish_leaving(struct worker *w)
{
    pthread_mutex_lock(&w->mutex);
    memcpy(w->shared.status.leaving, w->stream.leaving, sizeof w->shared.status.leaving);
    w->shared.status.leaving_count = w->stream.leaving_count;
    pthread_mutex_unlock(&w->mutex);
}

/* Returns whether a window was persisted since the last call. */
static bool take_persisted(struct worker *w, uint64_t now_ms)
{
    struct window window;
    bool any = false;
    while (stream_take_persisted(&w->stream, &window)) {
        publish_persisted(w, &window);
        if (window.whole && window.events < w->config.shards) { /* the slower, the fewer */
            uint64_t pause_ms = 10 * (now_ms - w->whole_at_ms);
            w->whole_due_ms =
                later(w->whole_due_ms, now_ms + earlier(pause_ms, PERSISTER_WHOLE_MAX_MS));
        }
        w->backoff_ms = 0;
        w->window_max = 2 * w->window_max < PERSISTER_BATCH_EVENTS_MAX ? 2 * w->window_max
                                                                       : PERSISTER_BATCH_EVENTS_MAX;
        any = true;
    }
    return any;
}

/* Returns when to be called again, whatever happens. */
static uint64_t advance(struct worker *w, uint32_t ready, uint64_t now_ms)
{
    struct stream *s = &w->stream;
    if (s->state == STREAM_IDLE) {
        if (!w->leading || now_ms < w->retry_at_ms) {
            return w->leading ? w->retry_at_ms : UINT64_MAX;
        }
        stream_begin(s, w->term, w->floors, now_ms);
        s->check_sinks = true;
        ready = 0;
    }
    bool opening = s->state == STREAM_STARTING;
    enum stream_state state = stream_tick(s, ready, now_ms);
    if (state == STREAM_STARTING && s->step == START_VERDICT) {
        compare_witness(w, now_ms);
        state = s->state;
    }
    if (opening) {
        publish_schema(w);
    }
    if (state == STREAM_STARTING && s->step == START_CREATE) {
        publish_creating(w);
    }
    if (state == STREAM_OPEN && opening) {
        w->whole_due_ms = 0;
        if (check_ceiling(w)) {
            publish_open(w);
        }
    }
    if (stream_take_looked(s)) {
        publish_leaving(w);
    }
    take_persisted(w, now_ms);
    uint64_t look_again_ms = UINT64_MAX;
    if (s->state == STREAM_OPEN) {
        look_again_ms = build_windows(w, now_ms);
        look_again_ms = earlier(look_again_ms, move_the_rest(w, now_ms));
        look_again_ms = earlier(look_again_ms, look_around(w, now_ms));
        look_again_ms = earlier(look_again_ms, watch_sinks(w, now_ms));
        if (take_persisted(w, now_ms)) { /* there was nothing to write in it: no socket will tell */
            return now_ms;
        }
    }
    if (s->state == STREAM_FAILED) {
        w->creating = false;
        w->start_failed = opening && state == STREAM_FAILED;
        give_up(w, now_ms);
        return w->retry_at_ms;
    }
    return earlier(look_again_ms, stream_deadline_ms(s));
}

bool worker_step(struct worker *w, uint32_t ready, uint64_t now_ms, uint64_t *until_ms)
{
    if (take_order(w, now_ms)) {
        *until_ms = advance(w, ready, now_ms);
        return true;
    }
    pthread_mutex_lock(&w->mutex);
    w->shared.news.ended = true;
    pthread_mutex_unlock(&w->mutex);
    return false;
}

uint32_t worker_poll(const struct worker *w, struct pollfd *fds)
{
    for (uint32_t i = 0; i < w->stream.lanes; i++) {
        const struct lane *lane = &w->stream.runs[i].lane;
        fds[i] = (struct pollfd){.fd = lane_fd(lane), .events = lane->poll_events};
    }
    return w->stream.lanes;
}

struct worker *worker_create(const struct persister_config *config, struct persister_thread *thread)
{
    struct worker *w = check_calloc(1, sizeof *w);
    w->config = *config;
    w->config.url = w->url = strdup(config->url);
    w->floors = calloc(config->shards, sizeof *w->floors);
    w->shared.floors = calloc(config->shards, sizeof *w->shared.floors);
    w->shared.watermarks = calloc(config->shards, sizeof *w->shared.watermarks);
    CHECK(w->url != NULL && w->floors != NULL && w->shared.floors != NULL &&
          w->shared.watermarks != NULL);
    struct persister_status *status = &w->shared.status;
    str_copy(status->name, sizeof status->name, str_from(config->name));
    w->config.name = status->name;
    w->thread = thread;
    migrate_describe_url(w->url, status->url, sizeof status->url);
    pthread_mutex_init(&w->mutex, NULL);
    histogram_init(&w->shared.duration);
    persister_queue_init(&w->shared.queue);
    stream_init(&w->stream, &w->config);
    return w;
}

void worker_destroy(struct worker *w)
{
    stream_close(&w->stream);
    persister_queue_close(&w->shared.queue);
    pthread_mutex_destroy(&w->mutex);
    free(w->shared.watermarks);
    free(w->shared.floors);
    free(w->floors);
    free(w->url);
    free(w);
}
