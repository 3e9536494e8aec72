/* See line_writer.h. A failed CHECK is logged through this module, so there is none while the mutex is held. */
#include "base/output/line_writer.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"

struct line_writer {
    struct line_writer_config config;
    _Atomic uint64_t write_begun_ms; /* 0: no write is in progress */
    atomic_int error;

    pthread_mutex_t mutex; /* of all that follows */
    pthread_cond_t has_work, has_written;
    pthread_t thread;
    bool has_thread, is_writing;
    int next_fd;      /* replaces config.fd after the current writes; -1: none */
    char *buffers[2]; /* one is the queue, and the other is being written */
    unsigned queue;
    size_t queued_size;
    uint64_t dropped; /* lines before those in the queue */
};

static bool is_idle(const struct line_writer *w)
{
    return w->queued_size == 0 && !w->is_writing;
}

static uint64_t count_lines(const char *lines, size_t size)
{
    uint64_t count = 0;
    const char *end = lines + size;
    for (const char *at = lines; (at = memchr(at, '\n', (size_t)(end - at))) != NULL; at++) {
        count++;
    }
    return count;
}

static void finish_switch(struct line_writer *w)
{
    if (w->next_fd >= 0 && !w->is_writing) {
        close(w->config.fd);
        w->config.fd = w->next_fd;
        w->next_fd = -1;
    }
}

/* ---- the thread ---- */

/* The whole lines that fit into PIPE_BUF, or else the first line. */
static size_t atomic_size(const char *lines, size_t size)
{
    if (size <= PIPE_BUF) {
        return size;
    }
    const char *end = memrchr(lines, '\n', PIPE_BUF);
    end = end != NULL ? end : memchr(lines, '\n', size);
    return end != NULL ? (size_t)(end - lines) + 1 : size;
}

/* Other processes may write to the same file. The kernel keeps a write to a regular file in one piece, but to a pipe or
 * socket only a small one. Returns the number of lines that could not be written. */
static uint64_t write_lines(struct line_writer *w, const char *lines, size_t size)
{
    int fd = w->config.fd;
    struct stat status;
    bool is_regular = fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
    while (size > 0) {
        w->write_begun_ms = clock_monotonic_ms();
        ssize_t written = write(fd, lines, is_regular ? size : atomic_size(lines, size));
        if (written >= 0) {
            lines += written;
            size -= (size_t)written;
        } else if (errno == EAGAIN) {
            (void)poll(&(struct pollfd){.fd = fd, .events = POLLOUT}, 1, -1);
        } else if (errno != EINTR) {
            w->error = errno;
            break;
        }
    }
    w->write_begun_ms = 0;
    return count_lines(lines, size);
}

/* The mutex is held, except during the writes. */
static void write_queue(struct line_writer *w)
{
    while (w->queued_size > 0 && !w->is_writing) {
        const char *lines = w->buffers[w->queue];
        size_t size = w->queued_size;
        uint64_t unreported = w->dropped;
        w->queue = 1 - w->queue;
        w->queued_size = 0;
        w->dropped = 0;
        w->is_writing = true;
        pthread_mutex_unlock(&w->mutex);

        char notice[LINE_WRITER_NOTICE_SIZE];
        if (unreported > 0 && w->config.format_notice != NULL &&
            write_lines(w, notice, w->config.format_notice(unreported, notice)) == 0) {
            unreported = 0;
        }
        uint64_t failed = write_lines(w, lines, size);
        *w->config.dropped_total += failed;

        pthread_mutex_lock(&w->mutex);
        w->dropped += unreported + failed;
        w->is_writing = false;
        finish_switch(w);
    }
    pthread_cond_broadcast(&w->has_written);
}

static void *run_thread(void *writer)
{
    struct line_writer *w = writer;
    pthread_mutex_lock(&w->mutex);
    while (w->has_thread && pthread_equal(w->thread, pthread_self())) {
        write_queue(w);
        pthread_cond_wait(&w->has_work, &w->mutex);
    }
    pthread_mutex_unlock(&w->mutex);
    return NULL;
}

/* The thread blocks all signals, because some programs receive theirs with sigwait or signalfd. */
static void start_thread(struct line_writer *w)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    w->has_thread = pthread_create(&w->thread, NULL, run_thread, w) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* ---- the callers ---- */

/* Frees at least half of the queue, which is more than half full. */
static void drop_older_lines(struct line_writer *w)
{
    char *queue = w->buffers[w->queue];
    size_t half = w->config.queue_size / 2;
    const char *end = memchr(queue + w->queued_size - half, '\n', half);
    size_t size = end != NULL ? (size_t)(end - queue) + 1 : w->queued_size;
    uint64_t count = count_lines(queue, size);
    w->queued_size -= size;
    memmove(queue, queue + size, w->queued_size);
    w->dropped += count;
    *w->config.dropped_total += count;
}

bool line_writer_add(struct line_writer *w, const char *lines, size_t size)
{
    CHECK(size <= w->config.queue_size / 2);
    pthread_mutex_lock(&w->mutex);
    bool was_idle = is_idle(w);
    if (w->queued_size + size > w->config.queue_size) {
        drop_older_lines(w);
    }
    memcpy(w->buffers[w->queue] + w->queued_size, lines, size);
    w->queued_size += size;
    if (!w->has_thread) {
        start_thread(w);
    }
    if (w->has_thread) {
        pthread_cond_broadcast(&w->has_work);
    } else {
        write_queue(w);
    }
    pthread_mutex_unlock(&w->mutex);
    return was_idle;
}

void line_writer_switch(struct line_writer *w, int fd)
{
    pthread_mutex_lock(&w->mutex);
    if (w->next_fd >= 0) {
        close(w->next_fd);
    }
    w->next_fd = fd;
    finish_switch(w);
    pthread_mutex_unlock(&w->mutex);
}

void line_writer_wait(struct line_writer *w, uint64_t timeout_ms)
{
    uint64_t until_ms = clock_monotonic_ms() + timeout_ms;
    struct timespec until = {(time_t)(until_ms / 1000), (long)(until_ms % 1000) * 1000000};
    pthread_mutex_lock(&w->mutex);
    while (!is_idle(w) &&
           pthread_cond_clockwait(&w->has_written, &w->mutex, CLOCK_MONOTONIC, &until) == 0) {
    }
    pthread_mutex_unlock(&w->mutex);
}

bool line_writer_stop(struct line_writer *w)
{
    pthread_mutex_lock(&w->mutex);
    pthread_t thread = w->thread;
    bool was_idle = is_idle(w);
    bool must_join = was_idle && w->has_thread;
    if (must_join) {
        w->has_thread = false;
        pthread_cond_broadcast(&w->has_work);
    }
    pthread_mutex_unlock(&w->mutex);
    if (must_join) {
        pthread_join(thread, NULL);
    }
    return was_idle;
}

uint64_t line_writer_blocked_ms(const struct line_writer *w)
{
    uint64_t begun_ms = w->write_begun_ms;
    return begun_ms != 0 ? clock_monotonic_ms() - begun_ms : 0;
}

int line_writer_take_error(struct line_writer *w)
{
    return atomic_exchange(&w->error, 0);
}

/* ---- life ---- */

void line_writer_reset(struct line_writer *w)
{
    *w = (struct line_writer){.config = w->config,
                              .mutex = PTHREAD_MUTEX_INITIALIZER,
                              .has_work = PTHREAD_COND_INITIALIZER,
                              .has_written = PTHREAD_COND_INITIALIZER,
                              .next_fd = -1,
                              .buffers = {w->buffers[0], w->buffers[1]}};
}

struct line_writer *line_writer_create(const struct line_writer_config *config)
{
    struct line_writer *w = check_malloc(sizeof *w);
    w->config = *config;
    w->buffers[0] = check_malloc(config->queue_size);
    w->buffers[1] = check_malloc(config->queue_size);
    line_writer_reset(w);
    return w;
}

void line_writer_destroy(struct line_writer *w)
{
    CHECK(!w->has_thread);
    close(w->config.fd);
    free(w->buffers[0]);
    free(w->buffers[1]);
    free(w);
}
