/* See courier.h.
 *
 * Happy path, again and again (serve): read what is new, send what may go, collect answers, note
 * what came of them. One session lasts as long as its connection to PostgreSQL and its memory of
 * the cursors are good; whatever goes wrong there ends it, and the next one begins at what is
 * noted. Nothing is repaired in place: what had been delivered since is delivered again.
 *
 * Failure modes: the sink is away → it rests, its cursors stand. An event is refused →
 * `undelivered`. That is full → nothing new is read until there is room. Somebody moved a cursor (a
 * replay) → a new session. Another relay serves the sink → we ask again each second.
 *
 * What a receiver said is noted, and not logged: it may quote people's data. */
#include "relay/courier.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <xxhash.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "net/client/sink_health.h"
#include "relay/window.h"

#define POLL_MS     50    /* between looks for new events, while there are none */
#define NOTE_MS     100   /* between notes of what came of events */
#define PASS_MS     1000  /* between notes of cursors that passed over nothing */
#define DUE_MS      1000  /* between looks for refused events whose time has come */
#define AGAIN_MS    1000  /* between sessions */
#define CHECK_MS    10000 /* between connection checks of an idle sink */
#define RETRIES_MAX 256   /* refused events that are read at once */
#define ANSWERS_MAX 64    /* taken at once */

/* An event in a slot of the window. */
struct sending {
    struct event *event;
    uint64_t sent_ns;
    struct silence silence;
    uint64_t pause_ms; /* when it was refused: until the next attempt, or LADDER_END */
    char *error;
};

struct courier {
    struct courier_config config;
    pthread_t thread;
    atomic_bool stopping, ended;
    pthread_mutex_t lock; /* of figures */
    struct courier_figures figures;
    /* the thread's own */
    struct outbox outbox;
    struct sink *sink;
    struct window *window;
    struct sending sendings[COURIER_SLOTS];
    struct outbox_shard shards[SHARDS_MAX];
    struct outbox_notes notes;
    struct backoff backoff;
    uint64_t answers;                   /* that the sink ever gave */
    uint64_t answers_then;              /* the same, when it was last away or silent */
    uint64_t answers_checked;           /* the same, when the last check began */
    uint64_t undelivered;               /* rows */
    uint64_t look_ms, due_ms, check_ms; /* when next */
    uint64_t noted_ms;                  /* when last */
    uint32_t unnoted;                   /* events of which there is something to note */
    struct log_repeat given_up;         /* all are in the outbox: holdfastctl outbox list */
    char gone[SINK_ERROR_SIZE];         /* what the sink said when it wanted no more */
    char trouble[OUTBOX_ERROR_SIZE];    /* with PostgreSQL, as last told */
    char away[SINK_ERROR_SIZE];         /* why the sink is away; empty: it is not */
    char noted_away[SINK_ERROR_SIZE];   /* the same, as PostgreSQL has it */
};

enum session {
    SESSION_GOES_ON,
    SESSION_ENDED,  /* asked to, or the sink wants no more */
    SESSION_MOVED,  /* a cursor is not where we left it: begin again there */
    SESSION_FAILED, /* outbox_error says why */
};

static const char *name_of(const struct courier *c)
{
    return c->config.sink.name;
}

static void forget(struct sending *s)
{
    free(s->event);
    free(s->error);
    *s = (struct sending){.event = NULL};
}

/* ---- read ---- */

static void add_event(void *ctx, struct event *e, bool blocked)
{
    struct courier *c = ctx;
    uint32_t slot = window_add(c->window, e->shard, e->sequence,
                               XXH3_64bits(e->aggregate.ptr, e->aggregate.len), blocked);
    c->sendings[slot] = (struct sending){.event = e};
    c->unnoted += blocked;
}

/* Reads as much as there is room for. Negative: PostgreSQL. */
static int read_new(struct courier *c, uint64_t now_ms)
{
    struct outbox_range ranges[SHARDS_MAX];
    int64_t covered = 0;
    uint32_t count = 0; /* up to the last shard that has something new */
    bool more = false;
    for (uint32_t i = 0; i < SHARDS_MAX; i++) {
        ranges[i] = (struct outbox_range){window_covered(c->window, i), c->shards[i].watermark};
        count = ranges[i].after < ranges[i].last ? i + 1 : count;
    }
    if (count > 0 && outbox_read(&c->outbox, name_of(c), ranges, count, window_room(c->window),
                                 &covered, add_event, c) < 0) {
        return -1;
    }
    for (uint32_t i = 0; i < count; i++) {
        int64_t to = ranges[i].last < covered ? ranges[i].last : covered;
        if (to > ranges[i].after) {
            window_cover(c->window, i, to);
        }
        more = more || ranges[i].last > covered;
    }
    c->look_ms = more ? now_ms : now_ms + POLL_MS;
    return 0;
}

static void add_due(void *ctx, struct event *e, bool blocked)
{
    struct courier *c = ctx;
    (void)blocked;
    if (e->id.len == 0) {
        outbox_notes_refuse(&c->notes, e, OUTBOX_DEAD, 0, "the event is gone from the outbox");
        c->unnoted++;
        free(e);
        return;
    }
    uint32_t slot = window_add_retry(c->window, e->shard, e->sequence,
                                     XXH3_64bits(e->aggregate.ptr, e->aggregate.len));
    if (slot == WINDOW_NONE) {
        free(e);
        return;
    }
    c->sendings[slot] = (struct sending){.event = e};
}

static int read_due(struct courier *c, uint64_t now_ms)
{
    uint32_t room = window_room(c->window);
    c->due_ms = now_ms + DUE_MS;
    if (outbox_count_undelivered(&c->outbox, name_of(c), &c->undelivered) < 0) {
        return -1;
    }
    return c->undelivered == 0 || room == 0
               ? 0
               : outbox_read_due(&c->outbox, name_of(c), room < RETRIES_MAX ? room : RETRIES_MAX,
                                 add_due, c);
}

/* Whether somebody moved a cursor: a replay, a cluster that was restored from a backup, new shards.
 */
static bool was_moved(const struct courier *c)
{
    for (uint32_t i = 0; i < SHARDS_MAX; i++) {
        if (c->shards[i].delivered != window_noted(c->window, i)) {
            return true;
        }
    }
    return false;
}

static enum session read_events(struct courier *c, uint64_t now_ms)
{
    bool resting = rest_left_ms(&c->backoff.tried, now_ms) > 0;
    if (now_ms >= c->due_ms && !resting && read_due(c, now_ms) < 0) {
        return SESSION_FAILED;
    }
    if (now_ms < c->look_ms || window_room(c->window) < COURIER_SLOTS / 2) {
        return SESSION_GOES_ON;
    }
    if (c->undelivered >= c->config.undelivered_max) { /* until somebody or time makes room */
        c->look_ms = now_ms + POLL_MS;
        return SESSION_GOES_ON;
    }
    if (outbox_look(&c->outbox, name_of(c), c->shards) < 0) {
        return SESSION_FAILED;
    }
    if (was_moved(c)) {
        return SESSION_MOVED;
    }
    return read_new(c, now_ms) < 0 ? SESSION_FAILED : SESSION_GOES_ON;
}

/* ---- send ---- */

static uint32_t take_event(struct courier *c, uint64_t now_ms)
{
    if (rest_left_ms(&c->backoff.all, now_ms) > 0) {
        return WINDOW_NONE;
    }
    return rest_left_ms(&c->backoff.tried, now_ms) > 0 ? window_take_untried(c->window)
                                                       : window_take(c->window);
}

static void send_events(struct courier *c, uint64_t now_ms)
{
    uint32_t slot;
    while ((slot = take_event(c, now_ms)) != WINDOW_NONE) {
        struct sending *s = &c->sendings[slot];
        FAILPOINT("relay/send", "an event is to be sent");
        s->sent_ns = clock_monotonic_ns();
        sink_send(c->sink, slot, s->event);
    }
}

/* Buyers need the checkout service before there is any event for it. Other receivers get no checks, which would fill their
 * logs and wake those that run on demand. */
static void check_idle_sink(struct courier *c, uint64_t now_ms)
{
    if (!sink_is_checkout(name_of(c), c->config.sink.url)) {
        return;
    }
    if (window_in_flight(c->window) > 0 || c->backoff.tried.away) {
        c->check_ms = now_ms + CHECK_MS;
    } else if (now_ms >= c->check_ms) {
        c->check_ms = now_ms + CHECK_MS;
        c->answers_checked = c->answers;
        sink_check(c->sink);
    }
}

/* ---- collect ---- */

/* What may stand in the log of an answer. */
static const char *brief(const struct answer *a, char out[static 16])
{
    snprintf(out, 16, "HTTP %u", a->status);
    return a->status > 0 ? out : a->error;
}

static void refuse(struct courier *c, const struct answer *a)
{
    char what[16];
    struct sending *s = &c->sendings[a->slot];
    s->event->attempts++;
    s->pause_ms = ladder_pause_ms(&c->config.ladder, s->event->attempts, a->retry_after_ms);
    s->error = check_strdup(a->error);
    window_refuse(c->window, a->slot);
    c->unnoted++;
    if (s->pause_ms == LADDER_END) {
        log_repeated(&c->given_up, LOG_LEVEL_WARN,
                     "sink=%s gave up on an event after %" PRIu32 " attempts event=%" PRId64
                     " type=%s error=\"%s\"",
                     name_of(c), s->event->attempts, s->event->sequence, s->event->type.ptr,
                     brief(a, what));
    }
}

/* The receiver speaks of itself, and not of the event: there were too many, it says when to come again, or its stream
 * is full. */
static bool is_about_sink(const struct answer *a)
{
    return a->outcome == OUTCOME_AWAY &&
           (a->status == 429 || a->retry_after_ms > 0 || a->status == 0);
}

/* The sink takes nothing for now, as it seems through no fault of the event. If others were answered since it was last
 * so, it may be the event all the same, and they do not rest for it: the next ones show whether the sink is away. */
static void put_back(struct courier *c, const struct answer *a, uint64_t now_ms)
{
    char what[16];
    bool others_go = c->answers > c->answers_then && !is_about_sink(a);
    bool blames_sink = is_about_sink(a) || window_is_untried(c->window, a->slot);
    c->answers_then = c->answers;
    window_return(c->window, a->slot);
    if (others_go) {
        return;
    }
    if (!c->backoff.tried.away) {
        log_warn("sink=%s is unavailable, events wait error=\"%s\"", name_of(c), brief(a, what));
    }
    str_copy(c->away, sizeof c->away, str_from(brief(a, what)));
    backoff_fail(&c->backoff, now_ms, a->retry_after_ms, blames_sink);
}

static void end_rest(struct courier *c)
{
    if (c->away[0] != '\0') {
        log_info("sink=%s is available again", name_of(c));
    }
    c->away[0] = '\0';
    backoff_end(&c->backoff);
}

static void take_answer(struct courier *c, const struct answer *a, uint64_t now_ms)
{
    struct sending *s = &c->sendings[a->slot];
    enum outcome outcome = a->outcome;
    bool away = outcome == OUTCOME_SILENT || outcome == OUTCOME_AWAY;
    if (away && !is_about_sink(a) && silence_is_refusal(&s->silence, c->answers)) {
        outcome = OUTCOME_REFUSED;
    }
    c->answers += a->outcome == OUTCOME_DELIVERED || a->outcome == OUTCOME_REFUSED;
    switch (outcome) {
    case OUTCOME_DELIVERED:
        window_deliver(c->window, a->slot);
        c->unnoted++;
        end_rest(c);
        break;
    case OUTCOME_REFUSED:
        refuse(c, a);
        end_rest(c);
        break;
    case OUTCOME_AWAY:
    case OUTCOME_SILENT:
        put_back(c, a, now_ms);
        break;
    case OUTCOME_GONE:
        window_return(c->window, a->slot);
        str_copy(c->gone, sizeof c->gone, str_from(a->error));
        break;
    }
    pthread_mutex_lock(&c->lock);
    c->figures.answers[outcome]++;
    c->figures.dead += s->pause_ms == LADDER_END;
    c->figures.away = c->away[0] != '\0';
    histogram_add(&c->figures.duration, clock_monotonic_ns() - s->sent_ns);
    pthread_mutex_unlock(&c->lock);
    if (outcome == OUTCOME_DELIVERED && !s->event->retried) {
        forget(s); /* its cursor is all there is to note */
    }
}

/* A failed check is reported, but delays no event. What events have shown in the meantime takes precedence. */
static void apply_check(struct courier *c, const struct answer *a)
{
    if (c->backoff.tried.away || c->answers > c->answers_checked) {
        return;
    }
    bool failed = a->error[0] != '\0';
    if (!failed) {
        end_rest(c);
    } else if (c->away[0] == '\0') {
        log_warn("sink=%s is unavailable error=\"%s\"", name_of(c), a->error);
    }
    str_copy(c->away, sizeof c->away, str_from(a->error));
    pthread_mutex_lock(&c->lock);
    c->figures.away = failed;
    pthread_mutex_unlock(&c->lock);
}

/* Waits up to timeout_ms for the first answer. */
static void collect_answers(struct courier *c, uint64_t timeout_ms)
{
    struct answer answers[ANSWERS_MAX];
    size_t count;
    do {
        count = sink_collect(c->sink, answers, ANSWERS_MAX, timeout_ms);
        uint64_t now_ms = clock_monotonic_ms();
        for (size_t i = 0; i < count; i++) {
            if (answers[i].slot == SINK_CHECK_SLOT) {
                apply_check(c, &answers[i]);
            } else {
                take_answer(c, &answers[i], now_ms);
            }
        }
        timeout_ms = 0;
    } while (count == ANSWERS_MAX);
}

/* ---- note ---- */

static enum session note(struct courier *c, uint64_t now_ms)
{
    enum window_state state;
    uint32_t slot;
    int64_t from, to;
    for (uint32_t i = 0; i < SHARDS_MAX; i++) {
        if (window_move(c->window, i, &from, &to)) {
            outbox_notes_move(&c->notes, i, from, to);
        }
    }
    while ((slot = window_pass(c->window, &state)) != WINDOW_NONE) {
        struct sending *s = &c->sendings[slot];
        if (state == WINDOW_DELIVERED) {
            outbox_notes_deliver(&c->notes, s->event);
            c->due_ms = now_ms; /* who waited behind it is next */
        } else if (state == WINDOW_BEHIND) {
            outbox_notes_refuse(&c->notes, s->event, OUTBOX_WAITING, 0, NULL);
        } else {
            outbox_notes_refuse(&c->notes, s->event,
                                s->pause_ms == LADDER_END ? OUTBOX_DEAD : OUTBOX_RETRY, s->pause_ms,
                                s->error);
        }
        forget(s);
    }
    c->noted_ms = now_ms;
    c->unnoted = 0;
    c->undelivered += json_array_size(c->notes.refusals);
    if (c->notes.moves == NULL && c->notes.refusals == NULL && c->notes.deliveries == NULL) {
        return SESSION_GOES_ON;
    }
    int rv = outbox_write(&c->outbox, name_of(c), &c->notes);
    return rv < 0 ? SESSION_FAILED : rv == 0 ? SESSION_MOVED : SESSION_GOES_ON;
}

static bool is_note_due(const struct courier *c, uint64_t now_ms)
{
    return c->unnoted >= COURIER_SLOTS / 4 ||
           now_ms - c->noted_ms >= (c->unnoted > 0 ? NOTE_MS : PASS_MS);
}

static int note_away(struct courier *c)
{
    str_copy(c->noted_away, sizeof c->noted_away, str_from(c->away));
    return outbox_note_trouble(&c->outbox, name_of(c), c->away[0] != '\0' ? c->away : NULL);
}

/* ---- sessions ---- */

static enum session serve(struct courier *c)
{
    /* Another relay may have noted that the sink is away. */
    if (outbox_begin(&c->outbox, name_of(c), c->shards) < 0 || note_away(c) < 0) {
        return SESSION_FAILED;
    }
    for (uint32_t i = 0; i < SHARDS_MAX; i++) {
        window_begin(c->window, i, c->shards[i].delivered);
    }
    c->look_ms = c->due_ms = c->noted_ms = c->unnoted = 0;
    for (;;) {
        uint64_t now_ms = clock_monotonic_ms();
        bool ending = atomic_load(&c->stopping) || c->gone[0] != '\0';
        if (ending && window_in_flight(c->window) == 0) {
            enum session last = note(c, now_ms);
            return last == SESSION_GOES_ON ? SESSION_ENDED : last;
        }
        enum session next = ending ? SESSION_GOES_ON : read_events(c, now_ms);
        if (next == SESSION_GOES_ON) {
            if (!ending) {
                send_events(c, now_ms);
                check_idle_sink(c, now_ms);
            }
            bool more = c->look_ms <= now_ms && window_room(c->window) >= COURIER_SLOTS / 2;
            collect_answers(c, more && !ending ? 0 : POLL_MS);
            next = is_note_due(c, now_ms) ? note(c, now_ms) : next;
            bool is_noted = strcmp(c->away, c->noted_away) == 0;
            if ((is_noted ? outbox_stay(&c->outbox) : note_away(c)) < 0) {
                next = SESSION_FAILED;
            }
        }
        if (next != SESSION_GOES_ON) {
            return next;
        }
    }
}

/* Sleeps; false when it is time to end. */
static bool pause_for(const struct courier *c, uint64_t ms)
{
    uint64_t end_ms = clock_monotonic_ms() + ms;
    while (!atomic_load(&c->stopping) && clock_monotonic_ms() < end_ms) {
        nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
    }
    return !atomic_load(&c->stopping);
}

static void set_serving(struct courier *c, bool serving)
{
    pthread_mutex_lock(&c->lock);
    c->figures.serving = serving;
    pthread_mutex_unlock(&c->lock);
}

static enum session run_session(struct courier *c)
{
    int mine = 0;
    if (outbox_open(&c->outbox, c->config.postgres_url) != 0) {
        return SESSION_FAILED;
    }
    do {
        mine = outbox_lock(&c->outbox, name_of(c));
    } while (mine == 0 && pause_for(c, AGAIN_MS));
    if (mine <= 0) {
        return mine < 0 ? SESSION_FAILED : SESSION_ENDED;
    }
    if (c->trouble[0] != '\0') {
        log_info("sink=%s PostgreSQL is back", name_of(c));
        c->trouble[0] = '\0';
    }
    set_serving(c, true);
    enum session end = serve(c);
    set_serving(c, false);
    return end;
}

/* Waits for what is under way, so that no event is sent twice at the same time, and forgets
 * everything. */
static void clear(struct courier *c, enum session end)
{
    while (window_in_flight(c->window) > 0) {
        collect_answers(c, POLL_MS);
        if (end == SESSION_MOVED && outbox_stay(&c->outbox) < 0) {
            end = SESSION_FAILED; /* another relay may serve the sink now */
        }
    }
    window_clear(c->window);
    for (uint32_t i = 0; i < COURIER_SLOTS; i++) {
        forget(&c->sendings[i]);
    }
}

static void *run(void *arg)
{
    struct courier *c = arg;
    enum session end;
    do {
        end = run_session(c);
        if (end == SESSION_ENDED && c->gone[0] != '\0') {
            log_warn("sink=%s answered 410 Gone and is disabled", name_of(c));
            end = outbox_disable(&c->outbox, name_of(c), c->gone) < 0 ? SESSION_FAILED : end;
        }
        if (end == SESSION_MOVED) {
            log_info("sink=%s cursor was changed in PostgreSQL: continuing from there", name_of(c));
        }
        if (end == SESSION_FAILED && strcmp(c->trouble, outbox_error(&c->outbox)) != 0) {
            str_copy(c->trouble, sizeof c->trouble, str_from(outbox_error(&c->outbox)));
            log_warn("sink=%s PostgreSQL: %s", name_of(c), c->trouble);
        }
        clear(c, end);
        outbox_close(&c->outbox);
    } while (end != SESSION_ENDED && (end == SESSION_MOVED || pause_for(c, AGAIN_MS)));
    atomic_store(&c->ended, true);
    return NULL;
}

/* ---- from outside ---- */

/* The sink, or NULL after saying why there is none. */
static struct sink *open_sink(const struct courier_config *given)
{
    char error[SINK_ERROR_SIZE] = "a secret must be whsec_ followed by 24 to 64 bytes in base64";
    struct sink_config config = {.url = given->sink.url,
                                 .source = given->source,
                                 .ca_file = given->ca_file,
                                 .timeout_ms = given->timeout_ms,
                                 .in_flight_max = given->in_flight_max};
    struct str secrets = str_from(given->sink.secrets);
    struct sink *sink = NULL;
    if (secrets.len == 0 || webhook_secrets_parse(&config.secrets, secrets) == 0) {
        sink = sink_open(&config, error);
    }
    if (sink == NULL) {
        log_error("sink=%s cannot be used: %s", given->sink.name, error);
    }
    return sink;
}

struct courier *courier_start(const struct courier_config *config)
{
    struct courier *c = check_calloc(1, sizeof *c);
    c->config = *config;
    pthread_mutex_init(&c->lock, NULL);
    histogram_init(&c->figures.duration);
    c->sink = open_sink(&c->config);
    if (c->sink == NULL) {
        free(c);
        return NULL;
    }
    c->window = window_create(COURIER_SLOTS, config->in_flight_max);
    CHECK(pthread_create(&c->thread, NULL, run, c) == 0);
    return c;
}

void courier_stop(struct courier *c)
{
    atomic_store(&c->stopping, true);
}

bool courier_has_ended(const struct courier *c)
{
    return atomic_load(&c->ended);
}

void courier_join(struct courier *c)
{
    CHECK(pthread_join(c->thread, NULL) == 0);
    sink_close(c->sink);
    window_destroy(c->window);
    outbox_notes_clear(&c->notes);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

void courier_read_figures(struct courier *c, struct courier_figures *f)
{
    pthread_mutex_lock(&c->lock);
    *f = c->figures;
    pthread_mutex_unlock(&c->lock);
}
