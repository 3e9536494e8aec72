/* The log's three threads.
 *
 * The writer does what takes more than a write into a segment that is there, and every write where
 * wal_flight cannot be had: see wal.c.
 *
 * The preparer makes spares: a segment of zeros takes as long as a hundred group commits. It
 * writes them in pieces and rests after each, so that the log's own writes, and those of whoever
 * else lives on this disk, pass in between; it does not rest while the writer waits for the spare.
 *
 * The watchdog looks how long the disk has been silent (wal_watch.h): the loop may be blocked, by a
 * full queue or in wal_close, when the deadline comes. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "raft/log/wal_format.h"
#include "raft/log/wal_internal.h"

/* How a spare is written while nobody waits for it. Calmly, in small pieces with long rests, so
 * that a synced write behind one waits a tenth of a millisecond, and seldom. In a hurry, in large
 * ones with short rests, when the log would need it before it is there at that pace. A disk that
 * takes PREPARE_SLOW_NS for a piece takes it for each, and gets large ones. The rest is a
 * multiple of what the piece took, at most PREPARE_REST_MAX_NS. */
#define PREPARE_PIECE_SIZE  (128u << 10)
#define PREPARE_MARGIN      (8u << 20)
#define PREPARE_SLOW_NS     5000000u
#define PREPARE_REST_CALM   9u
#define PREPARE_REST_HURRY  1u
#define PREPARE_REST_MAX_NS 200000000u

/* ---- the writing thread ---- */

static void writer_collect_spare(struct wal *w)
{
    if (w->spare_ready) {
        w->spare_ready = false;
        wal_core_add_spare(&w->core, w->spare_number);
    }
    /* Not when stopping: the preparer may be gone, and nobody would ever answer. */
    if (!w->stopping && !w->spare_busy && !w->spare_failed && wal_core_wants_spare(&w->core)) {
        w->spare_number = wal_core_reserve_spare(&w->core);
        w->spare_busy = true;
        pthread_cond_signal(&w->prepare);
    }
    w->stats.segments = w->core.segments_count;
    w->stats.spares = w->core.spares_count;
    w->room = wal_core_room(&w->core);
}

static void writer_trim(struct wal *w)
{
    uint64_t upto = w->trim_wanted;
    bool forced = w->trim_forced;
    if (upto <= w->trim_done && !forced) {
        return;
    }
    w->trim_done = upto;
    w->trim_forced = false;
    pthread_mutex_unlock(&w->mutex);
    if (wal_core_trim(&w->core, upto) != 0) {
        wal_die(w, w->core.error);
    }
    pthread_mutex_lock(&w->mutex);
}

static void writer_write(struct wal *w, struct wal_batch *b)
{
    /* Rather wait for a spare that is nearly made than make another beside it. */
    bool waits =
        w->core.spares_count == 0 && w->spare_busy && wal_core_needs_segment(&w->core, &b->block);
    if (waits) {
        w->spare_urgent = true;
        wal_watch_begin(&w->watch, "spare segment: waiting for it to be written");
        pthread_cond_signal(&w->prepare);
    }
    while (waits && w->core.spares_count == 0 && w->spare_busy) {
        pthread_cond_wait(&w->work, &w->mutex);
        writer_collect_spare(w);
    }
    if (waits) {
        w->spare_urgent = false;
        wal_watch_end(&w->watch);
    }
    pthread_mutex_unlock(&w->mutex);
    struct wal_write write;
    if (wal_core_seal(&w->core, &b->block, &write) != 0) {
        wal_die(w, w->core.error);
    }
    uint64_t began = clock_monotonic_ns();
    if (wal_core_write(&w->core, &write) != 0) {
        wal_die(w, w->core.error);
    }
    uint64_t duration = clock_monotonic_ns() - began;

    pthread_mutex_lock(&w->mutex);
    wal_batch_written(w, b, &write, duration);
    pthread_mutex_unlock(&w->mutex); /* the loop takes it as soon as it wakes */
    uv_async_send(&w->async);
    pthread_mutex_lock(&w->mutex);
}

static void writer_sleep(struct wal *w)
{
    w->writer_waits = true;
    pthread_cond_wait(&w->work, &w->mutex);
    w->writer_waits = false;
}

static void *writer_main(void *arg)
{
    struct wal *w = arg;
    pthread_mutex_lock(&w->mutex);
    for (;;) {
        if (w->flying != NULL) {
            writer_sleep(w); /* who lands it looks whether there is something for us */
            continue;
        }
        writer_collect_spare(w);
        if (w->head != NULL) {
            writer_write(w, wal_batch_take(w));
        } else if (w->trim_wanted > w->trim_done || w->trim_forced) {
            writer_trim(w);
        } else if (w->stopping) {
            break;
        } else {
            writer_sleep(w);
            continue;
        }
        /* Under constant load the queue is never empty: trimming must not starve. */
        writer_trim(w);
    }
    pthread_mutex_unlock(&w->mutex);
    if (wal_core_mark(&w->core) != 0) {
        log_warn(
            "log: %s/%s: the marker of a clean stop cannot be written: the log itself is complete",
            w->directory, w->core.error);
    }
    return NULL;
}

/* ---- the watching thread ---- */

static void *watchdog_main(void *arg)
{
    struct wal *w = arg;
    pthread_mutex_lock(&w->mutex);
    while (w->watching) {
        struct timespec until;
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_nsec += WAL_WATCH_INTERVAL_MS * 1000000L;
        until.tv_sec += until.tv_nsec / 1000000000L;
        until.tv_nsec %= 1000000000L;
        (void)pthread_cond_timedwait(&w->watch_end, &w->mutex, &until);
        pthread_mutex_unlock(&w->mutex);
        if (w->flight != NULL && wal_flight_is_over(w->flight)) {
            wal_watch_progress(&w->watch); /* the loop is late, not the disk */
        }
        uint64_t age_ns = wal_watch_observe(&w->watch, clock_monotonic_ns());
        if (w->deadline_ns > 0 && age_ns >= w->deadline_ns) {
            wal_die_stuck(w, age_ns);
        }
        pthread_mutex_lock(&w->mutex);
    }
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

/* ---- the preparing thread ---- */

/* The preparer's rest. Mutex held; returns early when the writer waits for the spare, or at the
 * end. */
static void prepare_rest(struct wal *w, uint64_t rest_ns)
{
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    rest_ns =
        (rest_ns < PREPARE_REST_MAX_NS ? rest_ns : PREPARE_REST_MAX_NS) + (uint64_t)until.tv_nsec;
    until.tv_sec += (time_t)(rest_ns / 1000000000u);
    until.tv_nsec = (long)(rest_ns % 1000000000u);
    int rv = 0;
    while (!w->spare_urgent && !w->stopping && rv == 0) {
        rv = pthread_cond_timedwait(&w->prepare, &w->mutex, &until);
    }
}

/* Before each piece of a segment of zeros, on whatever thread writes it: wal_io_piece_cb. */
static size_t next_piece(void *ctx, uint64_t left, uint64_t took_ns)
{
    struct wal *w = ctx;
    pthread_mutex_lock(&w->mutex);
    bool prepares = pthread_equal(pthread_self(), w->preparer) != 0;
    bool hurry = left + PREPARE_MARGIN > w->room;
    if (prepares) {
        prepare_rest(w, took_ns * (hurry ? PREPARE_REST_HURRY : PREPARE_REST_CALM));
    }
    bool urgent = !prepares || w->spare_urgent;
    if (urgent) {
        wal_watch_progress(&w->watch); /* the disk answers; it is only slow */
    }
    bool go_on = urgent || !w->stopping;
    pthread_mutex_unlock(&w->mutex);
    return !go_on                                          ? 0
           : urgent || hurry || took_ns >= PREPARE_SLOW_NS ? WAL_IO_PIECE_SIZE_MAX
                                                           : PREPARE_PIECE_SIZE;
}

static void *preparer_main(void *arg)
{
    static struct log_repeat repeat;
    struct wal *w = arg;
    pthread_mutex_lock(&w->mutex);
    for (;;) {
        while (!w->spare_busy && !w->stopping) {
            pthread_cond_wait(&w->prepare, &w->mutex);
        }
        if (w->stopping) {
            break;
        }
        uint64_t number = w->spare_number;
        uint64_t size = w->core.config.segment_size;
        pthread_mutex_unlock(&w->mutex);
        int rv = wal_spare_create(w->io, number, size);
        pthread_mutex_lock(&w->mutex);
        if (rv == 0) {
            log_repeated_over(&repeat, "log: %s: spare segments can be created again",
                              w->directory);
        } else if (!w->stopping) {
            /* Not yet fatal: trimming may give us a segment before one is needed. Each batch asks
             * again. */
            log_repeated(&repeat, LOG_LEVEL_WARN,
                         "log: %s: cannot create a spare segment of %llu bytes: %s", w->directory,
                         (unsigned long long)size, strerror(-rv));
        }
        w->spare_busy = false;
        w->spare_ready = rv == 0;
        w->spare_failed = rv < 0;
        pthread_cond_signal(&w->work);
    }
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

/* ---- start and end ---- */

void wal_threads_start(struct wal *w)
{
    w->watching = true;
    wal_io_posix_set_piece_cb(w->io, next_piece, w);
    pthread_mutex_lock(&w->mutex); /* threads know their ids only when all are stored */
    CHECK(pthread_create(&w->writer, NULL, writer_main, w) == 0);
    CHECK(pthread_create(&w->preparer, NULL, preparer_main, w) == 0);
    CHECK(pthread_create(&w->watchdog, NULL, watchdog_main, w) == 0);
    pthread_mutex_unlock(&w->mutex);
}

void wal_threads_end(struct wal *w)
{
    pthread_cond_broadcast(&w->work);
    pthread_cond_broadcast(&w->prepare);
    pthread_join(w->preparer, NULL);
    pthread_mutex_lock(&w->mutex);
    w->spare_busy = false; /* asked for too late */
    pthread_cond_broadcast(&w->work);
    pthread_mutex_unlock(&w->mutex);
    pthread_join(w->writer, NULL);
    pthread_mutex_lock(&w->mutex);
    w->watching = false;
    pthread_cond_signal(&w->watch_end);
    pthread_mutex_unlock(&w->mutex);
    pthread_join(w->watchdog, NULL);
}
