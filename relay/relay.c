/* See relay.h.
 *
 *     row is new, or changed ──> the old courier is asked to end ──> it has ended ──> a new one
 *     row is gone or disabled ─> the courier is asked to end ──────> it has ended ──> nothing
 *
 * One step a tick, so that a courier that waits for its sink holds up nobody.
 *
 * Failure modes: PostgreSQL is away → the couriers go on as they are, and see for themselves. A courier cannot
 * start, because a file of certificates cannot be read now → again after AGAIN_MS. */
#include "relay/relay.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/metrics.h"

#define MEASURE_MS 5000  /* between measurements of how far the sinks are */
#define READY_MS   10000 /* for which a list of sinks is fresh */
#define AGAIN_MS   20000 /* between attempts to start a courier */

struct served {
    struct outbox_sink sink;                                /* the row, as last read */
    bool is_row;                                            /* false: it is gone */
    struct courier *courier;                                /* NULL: none */
    char version[sizeof((struct outbox_sink *)0)->version]; /* of the row it was last started for */
    uint64_t again_ms; /* when to start it again, for it could not; 0: it could */
    struct outbox_figures figures;
};

struct relay {
    struct courier_config config;
    struct outbox outbox;
    bool connected, overfull;
    uint64_t measure_ms;             /* when next */
    char trouble[OUTBOX_ERROR_SIZE]; /* with PostgreSQL, as last told */
    struct outbox_sink rows[RELAY_SINKS_MAX + 1];
    pthread_mutex_t lock; /* of what follows */
    uint64_t read_ms;     /* when the rows were last read; 0: never */
    size_t count;
    struct served sinks[RELAY_SINKS_MAX * 2]; /* those that end still beside those that begin */
};

struct relay *relay_create(const struct courier_config *config)
{
    struct relay *r = check_calloc(1, sizeof *r);
    r->config = *config;
    pthread_mutex_init(&r->lock, NULL);
    return r;
}

/* ---- rows and couriers ---- */

/* Returns how many rows there are, or -1. */
static int read_rows(struct relay *r)
{
    if (!r->connected && outbox_open(&r->outbox, r->config.postgres_url) != 0) {
        return -1;
    }
    r->connected = true;
    return outbox_list_sinks(&r->outbox, r->rows, ARRAY_COUNT(r->rows));
}

static void lose_connection(struct relay *r)
{
    if (strcmp(r->trouble, outbox_error(&r->outbox)) != 0) {
        str_copy(r->trouble, sizeof r->trouble, str_from(outbox_error(&r->outbox)));
        log_warn("PostgreSQL: %s", r->trouble);
    }
    outbox_close(&r->outbox);
    r->connected = false;
}

static struct served *find(struct relay *r, const char *name)
{
    for (size_t i = 0; i < r->count; i++) {
        if (strcmp(r->sinks[i].sink.name, name) == 0) {
            return &r->sinks[i];
        }
    }
    return NULL;
}

static void take_rows(struct relay *r, size_t count)
{
    for (size_t i = 0; i < r->count; i++) {
        r->sinks[i].is_row = false;
    }
    for (size_t i = 0; i < count; i++) {
        struct served *s = find(r, r->rows[i].name);
        if (s == NULL && r->count < ARRAY_COUNT(r->sinks)) {
            s = &r->sinks[r->count++];
            *s = (struct served){.courier = NULL};
        }
        if (s != NULL) {
            s->sink = r->rows[i];
            s->is_row = true;
        }
    }
}

/* Brings a sink one step nearer to what its row says. Returns false when nothing is left of it. */
static bool step(const struct relay *r, struct served *s, uint64_t now_ms)
{
    bool wanted = s->is_row && s->sink.enabled;
    bool changed = strcmp(s->version, s->sink.version) != 0;
    if (s->courier != NULL && (!wanted || changed)) {
        courier_stop(s->courier);
    }
    if (s->courier != NULL && courier_has_ended(s->courier)) {
        courier_join(s->courier);
        s->courier = NULL;
    }
    bool again = s->again_ms != 0 && now_ms >= s->again_ms;
    if (s->courier == NULL && wanted && (changed || again)) {
        struct courier_config config = r->config;
        config.sink = s->sink;
        memcpy(s->version, s->sink.version, sizeof s->version);
        s->courier = courier_start(&config);
        s->again_ms = s->courier == NULL ? now_ms + AGAIN_MS : 0;
    }
    return s->courier != NULL || s->is_row;
}

static int measure(struct relay *r)
{
    for (size_t i = 0; i < r->count; i++) {
        struct outbox_figures figures;
        if (outbox_measure(&r->outbox, r->sinks[i].sink.name, &figures) < 0) {
            return -1;
        }
        pthread_mutex_lock(&r->lock);
        r->sinks[i].figures = figures;
        pthread_mutex_unlock(&r->lock);
    }
    return 0;
}

void relay_tick(struct relay *r)
{
    uint64_t now_ms = clock_monotonic_ms();
    int count = read_rows(r);
    pthread_mutex_lock(&r->lock);
    if (count >= 0) {
        take_rows(r, (size_t)count < RELAY_SINKS_MAX ? (size_t)count : RELAY_SINKS_MAX);
        r->read_ms = now_ms;
    }
    for (size_t i = r->count; i-- > 0;) {
        if (!step(r, &r->sinks[i], now_ms)) {
            r->sinks[i] = r->sinks[--r->count];
        }
    }
    pthread_mutex_unlock(&r->lock);

    if (count > RELAY_SINKS_MAX && !r->overfull) {
        log_error("more than %d sinks: those after %s receive no events", RELAY_SINKS_MAX,
                  r->rows[RELAY_SINKS_MAX - 1].name);
    }
    r->overfull = count > RELAY_SINKS_MAX;
    if (count >= 0 && now_ms >= r->measure_ms) {
        r->measure_ms = now_ms + MEASURE_MS;
        count = measure(r);
    }
    if (count < 0) {
        lose_connection(r);
    } else if (r->trouble[0] != '\0') {
        log_info("PostgreSQL is back");
        r->trouble[0] = '\0';
    }
}

void relay_destroy(struct relay *r)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->sinks[i].courier != NULL) {
            courier_stop(r->sinks[i].courier);
        }
    }
    for (size_t i = 0; i < r->count; i++) {
        if (r->sinks[i].courier != NULL) {
            courier_join(r->sinks[i].courier);
        }
    }
    if (r->connected) {
        outbox_close(&r->outbox);
    }
    pthread_mutex_destroy(&r->lock);
    free(r);
}

/* ---- what is told ---- */

bool relay_is_ready(struct relay *r)
{
    pthread_mutex_lock(&r->lock);
    bool ready = r->read_ms != 0 && clock_monotonic_ms() - r->read_ms < READY_MS;
    pthread_mutex_unlock(&r->lock);
    return ready;
}

enum family {
    PENDING,
    OLDEST,
    UNDELIVERED,
    DELIVERIES,
    DURATION,
    SERVING,
    AWAY,
    ENABLED,
    FAMILIES
};

static const struct {
    const char *name, *type, *help;
} families[FAMILIES] = {
    [PENDING] =
        {"holdfast_outbox_pending", "gauge",
         "Events not yet sent to the sink, excluding those it refused. This is an estimate, which "
         "assumes that events are spread evenly over the shards. Labels: sink."},
    [OLDEST] = {"holdfast_outbox_oldest_seconds", "gauge",
                "Age of the oldest event not yet sent; 0 if there is none. Labels: sink."},
    [UNDELIVERED] = {"holdfast_outbox_undelivered", "gauge",
                     "Events that were refused (retry, dead) or wait behind one (waiting). Labels: "
                     "sink, state."},
    [DELIVERIES] =
        {"holdfast_outbox_deliveries_total", "counter",
         "Delivery attempts. Labels: sink, result (delivered, refused, away if the sink asked to "
         "wait, silent if it was not reached or timed out, gone after status 410)."},
    [DURATION] = {"holdfast_outbox_delivery_duration_seconds", "histogram",
                  "Time from sending an event to the sink's response. Labels: sink."},
    [SERVING] = {"holdfast_outbox_serving", "gauge",
                 "1 while this relay serves the sink. Labels: sink."},
    [AWAY] = {"holdfast_outbox_away", "gauge",
              "1 while the sink is unavailable and its events wait. Labels: sink."},
    [ENABLED] =
        {"holdfast_outbox_enabled", "gauge",
         "0 if an operator or the sink itself (410 Gone) disabled deliveries. Labels: sink."},
};

static void write_sink(struct text texts[static FAMILIES], const struct served *s)
{
    static const char *const results[] = {[OUTCOME_DELIVERED] = "delivered",
                                          [OUTCOME_REFUSED] = "refused",
                                          [OUTCOME_AWAY] = "away",
                                          [OUTCOME_SILENT] = "silent",
                                          [OUTCOME_GONE] = "gone"};
    static const char *const states[] = {
        [OUTBOX_RETRY] = "retry", [OUTBOX_WAITING] = "waiting", [OUTBOX_DEAD] = "dead"};
    struct courier_figures f = {.serving = false};
    char label[SINK_NAME_SIZE + 16], labels[sizeof label + 32];
    histogram_init(&f.duration);
    if (s->courier != NULL) {
        courier_read_figures(s->courier, &f);
    }
    snprintf(label, sizeof label, "sink=\"%s\"", s->sink.name);
    const struct {
        enum family family;
        uint64_t value;
    } plain[] = {{PENDING, s->figures.pending},
                 {SERVING, f.serving},
                 {AWAY, f.away},
                 {ENABLED, s->sink.enabled}};
    for (size_t i = 0; i < ARRAY_COUNT(plain); i++) {
        metrics_sample_u64(&texts[plain[i].family], families[plain[i].family].name, label,
                           plain[i].value);
    }
    metrics_sample(&texts[OLDEST], families[OLDEST].name, label, s->figures.oldest_s);
    for (size_t i = 0; i < ARRAY_COUNT(states); i++) {
        snprintf(labels, sizeof labels, "%s,state=\"%s\"", label, states[i]);
        metrics_sample_u64(&texts[UNDELIVERED], families[UNDELIVERED].name, labels,
                           s->figures.undelivered[i]);
    }
    for (size_t i = 0; i < ARRAY_COUNT(results); i++) {
        snprintf(labels, sizeof labels, "%s,result=\"%s\"", label, results[i]);
        metrics_sample_u64(&texts[DELIVERIES], families[DELIVERIES].name, labels, f.answers[i]);
    }
    metrics_histogram_seconds(&texts[DURATION], families[DURATION].name, label, &f.duration);
}

void relay_write_metrics(struct relay *r, struct text *t)
{
    struct text texts[FAMILIES];
    for (int i = 0; i < FAMILIES; i++) {
        texts[i] = TEXT_INIT;
        metrics_family(&texts[i], families[i].name, families[i].type, families[i].help);
    }
    pthread_mutex_lock(&r->lock);
    for (size_t i = 0; i < r->count; i++) {
        if (r->sinks[i].is_row) {
            write_sink(texts, &r->sinks[i]);
        }
    }
    pthread_mutex_unlock(&r->lock);
    for (int i = 0; i < FAMILIES; i++) {
        text_append(t, texts[i].data, texts[i].len);
        text_close(&texts[i]);
    }
}
