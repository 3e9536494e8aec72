/* The queue in front of wal_core, and who writes.
 *
 *     loop:   wal_append → copy into the block being gathered → take_off: seal, give to the kernel
 *     kernel: write (durable)
 *     loop:   landed_cb → durable(ticket, index, term), and the next one takes off
 *
 * While a write is under way everything that arrives gathers in one block: group commit without a
 * timer. Records are copied once, from the log cache into the block that goes to the device, so the
 * caller may free or truncate its cache at any moment.
 *
 * What takes more than a write (the next segment, dropping the log, trimming) is left to a thread,
 * and so is every write where wal_flight cannot be had:
 *
 *     loop:   wal_append → signal
 *     thread: take the oldest block → seal, write (durable) → publish ticket → uv_async_send
 *     loop:   wal_durable_async_cb → durable(ticket, index, term)
 *
 * That thread, and two more, are in wal_threads.c.
 *
 * One mutex guards what both sides touch (struct shared part below). The core belongs to the
 * writing thread while that is awake. While it sleeps the loop may use the core, under the mutex.
 * Failure modes: see wal.h; every error of the disk ends in wal_die. */
#include "raft/log/wal.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "raft/log/wal_format.h"
#include "raft/log/wal_internal.h"

#define SEGMENT_SIZE_DEFAULT (64u << 20)
#define SPARES_MIN           2u
#define SPARES_MAX           4u
#define FREE_BATCHES_MAX     4u /* blocks kept for reuse */

/* The end of this process, at once: no destructor may run and no other thread may answer a client.
 * What hangs in the disk outlives even _exit: a thread, and with it every open file, or a write of
 * the kernel's, and with it the lock on the directory (wal_flight.h). The lock may well stay that
 * long: what hangs could still be written, and nobody else must write there meanwhile. But the peers
 * and gateways shall see now that nobody is here, so the links are shut. */
_Noreturn static void end_process(int status)
{
    DIR *files = opendir("/proc/self/fd");
    for (struct dirent *e; files != NULL && (e = readdir(files)) != NULL;) {
        int fd = (int)strtol(e->d_name, NULL, 10);
        if (fd > STDERR_FILENO) {          /* the next process may inherit the same log socket */
            (void)shutdown(fd, SHUT_RDWR); /* what is no socket refuses */
        }
    }
    log_exit(status);
}

/* A failed write is the end of this process: what is on disk is unknown, and to acknowledge
 * anything further would be a guess. */
_Noreturn void wal_die(const struct wal *w, const char *what)
{
    log_error("log: %s/%s", w->directory, what);
    log_error("log: stopping: after a failed write the content of the disk is unknown. The other "
              "nodes continue. Check the disk (space, errors), then start this node again");
    end_process(WAL_EXIT_CODE);
}

/* No write has failed, so the disk holds what it would after a crash, and a restart is safe. */
_Noreturn void wal_die_stuck(struct wal *w, uint64_t age_ns)
{
    char what[WAL_WATCH_WHAT_SIZE];
    wal_watch_what(&w->watch, what);
    log_error("log: %s/%s: no answer from the disk for %llu ms", w->directory, what,
              (unsigned long long)(age_ns / 1000000));
    log_error("log: stopping: the disk is stuck (--log-write-deadline). The other nodes continue. "
              "systemd or holdfastctl serve will start this node again; while the disk hangs, the "
              "old process keeps the directory locked");
    end_process(WAL_EXIT_STALLED);
}

/* ---- batches (mutex held) ---- */

static struct wal_batch *batch_get(struct wal *w)
{
    struct wal_batch *b = w->free;
    if (b != NULL) {
        w->free = b->next;
        w->free_count--;
    } else {
        b = check_malloc(sizeof *b);
        b->memory = aligned_alloc(WAL_BLOCK_SIZE, w->batch_capacity);
        CHECK(b->memory != NULL);
    }
    b->next = NULL;
    b->ticket = w->ticket_last;
    wal_block_init(&b->block, b->memory, w->batch_capacity);
    return b;
}

static void batch_destroy(struct wal_batch *b)
{
    free(b->memory);
    free(b);
}

static void batch_put(struct wal *w, struct wal_batch *b)
{
    if (w->free_count >= FREE_BATCHES_MAX) {
        batch_destroy(b);
        return;
    }
    b->next = w->free;
    w->free = b;
    w->free_count++;
}

/* The oldest one leaves the queue. */
struct wal_batch *wal_batch_take(struct wal *w)
{
    struct wal_batch *b = w->head;
    w->head = b->next;
    if (w->head == NULL) {
        w->tail = NULL;
    }
    return b;
}

void wal_batch_written(struct wal *w, struct wal_batch *b, const struct wal_write *write,
                       uint64_t duration_ns)
{
    w->spare_failed = false; /* try again: there may be space now */
    w->stats.writes++;
    w->stats.bytes += write->size;
    w->stats.records += b->block.count;
    histogram_add(&w->write_ns, duration_ns);
    w->queued_bytes -= b->block.size - sizeof(struct wal_write_header);
    w->ticket_durable = b->ticket;
    w->index_durable = w->core.last_index;
    w->term_durable = w->core.last_term;
    w->room = wal_core_room(&w->core);
    w->trim_forced |= write->resets;
    batch_put(w, b);
    pthread_cond_broadcast(&w->written);
}

static struct wal_batch *batch_append(struct wal *w)
{
    struct wal_batch *b = batch_get(w);
    if (w->tail != NULL) {
        w->tail->next = b;
    } else {
        w->head = b;
    }
    w->tail = b;
    return b;
}

/* ---- ordinary writes, by the loop's thread (mutex held) ---- */

/* What only the thread does, and what it should not wait with. */
static bool chore_is_due(const struct wal *w)
{
    return w->stopping || w->spare_ready || w->trim_forced || w->trim_wanted > w->trim_done ||
           (!w->spare_busy && !w->spare_failed && wal_core_wants_spare(&w->core));
}

static void take_off(struct wal *w)
{
    struct wal_batch *b = wal_batch_take(w);
    struct wal_write *write = &w->flying_write;
    if (wal_core_seal(&w->core, &b->block, write) != 0) {
        wal_die(w, w->core.error);
    }
    w->flying = b;
    w->flying_ns = clock_monotonic_ns();
    wal_watch_write_begin(&w->watch_io, write->size, write->offset);
    int rv = wal_flight_start(w->flight, write);
    if (rv < 0) {
        (void)wal_core_write_ended(&w->core, write, rv);
        wal_die(w, w->core.error);
    }
}

/* Nobody may be writing: then the next batch takes off. True when the thread has to be woken
 * instead. */
static bool write_next(struct wal *w)
{
    if (!w->writer_waits || w->flying != NULL) {
        return false; /* whoever is at work goes on with the next one */
    }
    if (w->flight == NULL || chore_is_due(w)) {
        return true;
    }
    if (w->head == NULL) {
        return false;
    }
    if (w->head->block.has_reset || wal_core_needs_segment(&w->core, &w->head->block)) {
        return true;
    }
    take_off(w);
    return false;
}

static void land(struct wal *w, int result)
{
    struct wal_batch *b = w->flying;
    wal_watch_end(&w->watch);
    if (wal_core_write_ended(&w->core, &w->flying_write, result) != 0) {
        wal_die(w, w->core.error);
    }
    w->flying = NULL;
    wal_batch_written(w, b, &w->flying_write, clock_monotonic_ns() - w->flying_ns);
    if (write_next(w)) {
        pthread_cond_signal(&w->work);
    }
}

/* Blocks the loop until more is on the disk. */
static void wait_written(struct wal *w)
{
    if (w->flying == NULL) {
        pthread_cond_wait(&w->written, &w->mutex);
        return;
    }
    pthread_mutex_unlock(&w->mutex); /* the watchdog wants it */
    int result = wal_flight_wait(w->flight);
    pthread_mutex_lock(&w->mutex);
    land(w, result);
    uv_async_send(&w->async); /* `durable` is called by the loop, as ever */
}

/* ---- the queue (mutex held) ---- */

/* A disk that stands still must not eat all memory: wait for it. */
static void queue_wait_for_room(struct wal *w)
{
    static struct log_repeat repeat;
    if (w->queued_bytes <= WAL_QUEUE_SIZE_MAX) {
        return;
    }
    log_repeated(&repeat, LOG_LEVEL_WARN,
                 "log: %zu bytes are waiting to be written to disk: new writes are delayed",
                 w->queued_bytes);
    while (w->queued_bytes > WAL_QUEUE_SIZE_MAX) {
        wait_written(w);
    }
}

static void queue_record(struct wal *w, const struct record_header *record)
{
    if (w->tail == NULL || !wal_block_add(&w->tail->block, record)) {
        batch_append(w);
        CHECK(wal_block_add(&w->tail->block, record));
    }
    w->queued_bytes += record_size(record);
}

/* Ends a request. Unlocks first: the writer, woken with the mutex held, would only go to sleep
 * again. */
static uint64_t queue_finish_unlock(struct wal *w)
{
    uint64_t ticket = w->tail->ticket = ++w->ticket_last;
    bool wake = write_next(w);
    pthread_mutex_unlock(&w->mutex);
    if (wake) {
        pthread_cond_signal(&w->work);
    }
    return ticket;
}

/* ---- open and close ---- */

static void wal_report(struct wal *w)
{
    pthread_mutex_lock(&w->mutex);
    uint64_t ticket = w->ticket_durable, index = w->index_durable, term = w->term_durable;
    pthread_mutex_unlock(&w->mutex);
    if (ticket > w->ticket_reported) {
        FAILPOINT("wal/before-report",
                  "the loop has heard that entries are on the disk, the core has not");
        w->ticket_reported = ticket;
        w->durable(w->ctx, ticket, index, term);
    }
}

static void wal_durable_async_cb(uv_async_t *async)
{
    struct wal *w = async->data;
    wal_report(w);
}

static void landed_cb(void *ctx, int result)
{
    struct wal *w = ctx;
    pthread_mutex_lock(&w->mutex);
    land(w, result);
    pthread_mutex_unlock(&w->mutex);
    wal_report(w);
}

static void log_recovered(const struct wal *w, const struct wal_recovered *r)
{
    if (r->fresh) {
        log_info("log: %s: new log", w->directory);
        return;
    }
    log_info("log: %s: recovered entries %llu to %llu, term %llu, vote %llu, segments %zu",
             w->directory, (unsigned long long)r->base_index + 1,
             (unsigned long long)r->base_index + r->count, (unsigned long long)r->term,
             (unsigned long long)r->vote, w->core.segments_count);
    if (r->torn_bytes > 0) {
        log_info("log: %s: the last write of the log was incomplete (%llu bytes) and is discarded",
                 w->directory, (unsigned long long)r->torn_bytes);
    }
}

void wal_start(struct wal *w, uv_loop_t *loop)
{
    CHECK(uv_async_init(loop, &w->async, wal_durable_async_cb) == 0);
    w->async.data = w;
    CHECK(pthread_mutex_init(&w->mutex, NULL) == 0);
    CHECK(pthread_cond_init(&w->work, NULL) == 0);
    CHECK(pthread_cond_init(&w->written, NULL) == 0);
    pthread_condattr_t monotonic;
    CHECK(pthread_condattr_init(&monotonic) == 0);
    CHECK(pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC) == 0);
    CHECK(pthread_cond_init(&w->prepare, &monotonic) == 0);
    CHECK(pthread_cond_init(&w->watch_end, &monotonic) == 0);
    pthread_condattr_destroy(&monotonic);
    if (w->may_fly && wal_io_posix_is_direct(w->io)) {
        w->flight = wal_flight_create(loop, wal_io_posix_lock(w->io), landed_cb, w);
    }
    wal_threads_start(w);
}

int wal_open(uv_loop_t *loop, const struct wal_config *config, wal_durable_cb durable, void *ctx,
             struct wal **wal, struct wal_recovered *recovered)
{
    uint64_t size = config->segment_size > 0 ? config->segment_size : SEGMENT_SIZE_DEFAULT;
    size = wal_round_up(size);
    if (size < WAL_BLOCK_SIZE + wal_round_up(RECORD_SPAN_MAX + sizeof(struct wal_write_header)) ||
        size > WAL_SEGMENT_SIZE_MAX) {
        log_error("log: a segment cannot have %llu bytes: the minimum is %llu (one entry of the "
                  "largest size), the maximum %u",
                  (unsigned long long)size,
                  (unsigned long long)(WAL_BLOCK_SIZE + wal_round_up(RECORD_SPAN_MAX + 64)),
                  WAL_SEGMENT_SIZE_MAX);
        return -1;
    }
    struct wal *w = check_calloc(1, sizeof *w);
    w->durable = durable;
    w->ctx = ctx;
    w->directory = check_strdup(config->directory);
    w->batch_capacity = wal_block_capacity_max(size);
    w->may_fly = !config->thread_only;
    histogram_init(&w->write_ns);
    w->io = wal_io_posix_create(config->directory, config->sync);
    if (w->io == NULL) {
        goto err_after_alloc;
    }
    wal_watch_init(&w->watch);
    wal_watch_io_init(&w->watch_io, w->io, &w->watch);
    w->deadline_ns = config->write_deadline_ms * 1000000u;
    struct wal_core_config core_config = {.node_id = config->node_id,
                                          .segment_size = size,
                                          .spares_min = 0, /* see below */
                                          .spares_max = SPARES_MAX};
    memcpy(core_config.cluster_id, config->cluster_id, WAL_CLUSTER_ID_SIZE);
    if (wal_core_open(&w->core, &core_config, &w->watch_io.io, recovered) != 0) {
        log_error("log: %s/%s", w->directory, w->core.error);
        goto err_after_io;
    }
    if (!config->sync) {
        log_warn("log: %s: writes are not synced (log_sync=false): nothing is durable",
                 w->directory);
    }
    log_recovered(w, recovered);
    w->core.config.spares_min = SPARES_MIN; /* from now on, by the preparer: open waits for none */
    w->term = recovered->term;
    w->last_index = w->index_durable = w->core.last_index;
    w->term_durable = w->core.last_term;
    w->stats.segments = w->core.segments_count;
    w->stats.spares = w->core.spares_count;

    if (loop != NULL) {
        wal_start(w, loop);
    }
    *wal = w;
    return 0;

err_after_io:
    wal_watch_close(&w->watch);
    wal_io_posix_destroy(w->io);
err_after_alloc:
    free(w->directory);
    free(w);
    return -1;
}

static void wal_close_cb(uv_handle_t *handle)
{
    struct wal *w = handle->data;
    wal_report(w);
    for (struct wal_batch *b = w->free; b != NULL;) {
        struct wal_batch *next = b->next;
        batch_destroy(b);
        b = next;
    }
    pthread_mutex_destroy(&w->mutex);
    pthread_cond_destroy(&w->work);
    pthread_cond_destroy(&w->written);
    pthread_cond_destroy(&w->prepare);
    pthread_cond_destroy(&w->watch_end);
    wal_core_close(&w->core);
    wal_watch_close(&w->watch);
    wal_io_posix_destroy(w->io);
    void (*done)(void *) = w->done;
    void *done_ctx = w->done_ctx;
    free(w->directory);
    free(w);
    if (done != NULL) {
        done(done_ctx);
    }
}

void wal_close(struct wal *w, void (*done)(void *ctx), void *ctx)
{
    w->done = done;
    w->done_ctx = ctx;
    pthread_mutex_lock(&w->mutex);
    w->stopping = true;
    while (w->flying != NULL) {
        wait_written(w);
    }
    pthread_mutex_unlock(&w->mutex);
    wal_threads_end(w);
    CHECK(w->head == NULL);
    wal_flight_destroy(w->flight);
    uv_close((uv_handle_t *)&w->async, wal_close_cb);
}

/* ---- requests ---- */

uint64_t wal_append(struct wal *w, const struct record_header *const *records, size_t count)
{
    CHECK(count > 0);
    FAILPOINT("wal/before-append", "entries are in memory, not yet with the log's thread");
    pthread_mutex_lock(&w->mutex);
    queue_wait_for_room(w);
    for (size_t i = 0; i < count; i++) {
        const struct record_header *record = records[i];
        CHECK(record->type != RECORD_VOTE);
        CHECK(record->term <= w->term);
        CHECK(record->index > 0);
        CHECK(record->index <= w->last_index + 1);
        CHECK(record_size(record) <= RECORD_SPAN_MAX);
        queue_record(w, record);
        w->last_index = record->index;
    }
    uint64_t ticket = queue_finish_unlock(w);
    FAILPOINT("wal/after-append", "entries are with the log's thread, being written or not");
    return ticket;
}

uint64_t wal_set_vote(struct wal *w, uint64_t term, uint64_t vote)
{
    CHECK(term >= w->term);
    _Alignas(8) uint8_t record[RECORD_VOTE_SPAN];
    record_encode_vote(record, term, vote);
    pthread_mutex_lock(&w->mutex);
    w->term = term;
    queue_record(w, (const struct record_header *)(const void *)record);
    return queue_finish_unlock(w);
}

uint64_t wal_reset(struct wal *w, uint64_t index, uint64_t term)
{
    CHECK(term <= w->term);
    pthread_mutex_lock(&w->mutex);
    wal_block_add_reset(&batch_append(w)->block, index, term);
    w->last_index = index;
    return queue_finish_unlock(w);
}

void wal_trim(struct wal *w, uint64_t upto_index)
{
    pthread_mutex_lock(&w->mutex);
    if (upto_index > w->trim_wanted) {
        w->trim_wanted = upto_index;
        if (write_next(w)) {
            pthread_cond_signal(&w->work);
        }
    }
    pthread_mutex_unlock(&w->mutex);
}

void wal_wait(struct wal *w, uint64_t ticket)
{
    CHECK(ticket <= w->ticket_last);
    pthread_mutex_lock(&w->mutex);
    while (w->ticket_durable < ticket) {
        wait_written(w);
    }
    pthread_mutex_unlock(&w->mutex);
}

uint64_t wal_durable_ticket(struct wal *w)
{
    pthread_mutex_lock(&w->mutex);
    uint64_t ticket = w->ticket_durable;
    pthread_mutex_unlock(&w->mutex);
    return ticket;
}

size_t wal_queued_bytes(struct wal *w)
{
    pthread_mutex_lock(&w->mutex);
    size_t bytes = w->queued_bytes;
    pthread_mutex_unlock(&w->mutex);
    return bytes;
}

uint64_t wal_write_age_ms(struct wal *w)
{
    return wal_watch_age_ns(&w->watch) / 1000000;
}

void wal_get_stats(struct wal *w, struct wal_stats *stats)
{
    pthread_mutex_lock(&w->mutex);
    *stats = w->stats;
    w->write_ns_copy = w->write_ns;
    pthread_mutex_unlock(&w->mutex);
    stats->write_ns = &w->write_ns_copy;
}
