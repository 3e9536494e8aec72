#include "tools/ctl/serve/stream.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/ctl/core/ctl.h"

#define QUEUE_SIZE_MAX (4u << 20) /* as much again can be with the writer */
#define LAST_READS_MAX 64         /* a process that has left its group may never stop writing */
#define TEXT_PREFIX    "%-16s | "

static const struct service self = {.unit = "serve", .program = "holdfastctl"};
static const char *const level_names[] = {"error", "warn", "info", "debug"};

static struct {
    enum log_format format;
    pthread_mutex_t mutex; /* of all that follows */
    pthread_cond_t changed;
    struct text queue;
    uint64_t dropped; /* lines after those in the queue */
    bool is_writing;
} stream = {.mutex = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

/* ---- formats ---- */

/* A message in the form that base/log gives it. */
static void format_message(struct text *to, const struct service *from, enum log_level level,
                           const char *message)
{
    char when[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(clock_wall_ms(), when);
    if (stream.format == LOG_FORMAT_TEXT) {
        text_appendf(to, TEXT_PREFIX "%s %s %s: %s\n", from->unit, when, level_names[level],
                     from->program, message);
        return;
    }
    json_t *object =
        json_pack("{ss ss ss ss so}", "service", from->unit, "time", when, "level",
                  level_names[level], "program", from->program, "message", ctl_json_text(message));
    char *line = json_dumps(object, JSON_COMPACT | JSON_ENSURE_ASCII);
    CHECK(line != NULL);
    text_appendf(to, "%s\n", line);
    free(line);
    json_decref(object);
}

/* Whether the line is a JSON object to which the service can be added as the first of several members. */
static bool is_json_record(const char *line)
{
    json_t *object =
        line[0] == '{' ? json_loads(line, JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL, NULL) : NULL;
    bool is_record = json_object_size(object) > 0 && json_object_get(object, "service") == NULL;
    json_decref(object);
    return is_record;
}

static void format_line(struct text *to, const struct stream_source *source, const char *line)
{
    if (stream.format == LOG_FORMAT_TEXT) {
        text_appendf(to, TEXT_PREFIX "%s\n", source->service->unit, line);
    } else if (is_json_record(line)) {
        text_appendf(to, "{\"service\":\"%s\",%s\n", source->service->unit, line + 1);
    } else {
        format_message(to, source->service, source->level, line);
    }
}

/* ---- the writer ---- */

/* The size of the next write: whole lines, and at most PIPE_BUF unless one line is longer. A pipe takes all of such a
 * write or nothing, so an exit during a stall leaves no partial line. */
static size_t next_write_size(const char *lines, size_t size)
{
    const char *end = memrchr(lines, '\n', size < PIPE_BUF ? size : PIPE_BUF);
    end = end != NULL ? end : memchr(lines, '\n', size);
    return end != NULL ? (size_t)(end - lines) + 1 : size;
}

static void write_lines(const struct text *lines)
{
    for (size_t at = 0; at < lines->len;) {
        const char *rest = lines->data + at;
        ssize_t written = write(STDERR_FILENO, rest, next_write_size(rest, lines->len - at));
        if (written > 0) {
            at += (size_t)written;
        } else if (errno == EAGAIN) {
            (void)poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        } else if (errno != EINTR) {
            return; /* There is nowhere to report it, and the services go on without a log. */
        }
    }
}

/* Swaps the empty `lines` with the queue as soon as that has any. Returns how many were dropped after them. */
static uint64_t wait_for_lines(struct text *lines)
{
    pthread_mutex_lock(&stream.mutex);
    stream.is_writing = false;
    pthread_cond_broadcast(&stream.changed);
    while (stream.queue.len == 0) {
        pthread_cond_wait(&stream.changed, &stream.mutex);
    }
    struct text empty = *lines;
    uint64_t dropped = stream.dropped;
    *lines = stream.queue;
    stream.queue = empty;
    stream.dropped = 0;
    stream.is_writing = true;
    pthread_mutex_unlock(&stream.mutex);
    return dropped;
}

static void *run_writer(void *unused)
{
    (void)unused;
    for (struct text lines = TEXT_INIT;; text_clear(&lines)) {
        uint64_t dropped = wait_for_lines(&lines);
        if (dropped > 0) {
            char message[96];
            snprintf(message, sizeof message,
                     "the log was not read fast enough: dropped %" PRIu64 " lines", dropped);
            format_message(&lines, &self, LOG_LEVEL_WARN, message);
        }
        write_lines(&lines);
    }
    return NULL;
}

/* Takes `count` whole lines. */
static void enqueue(struct text *lines, uint64_t count)
{
    pthread_mutex_lock(&stream.mutex);
    if (stream.queue.len >= QUEUE_SIZE_MAX) {
        stream.dropped += count;
    } else if (count > 0) {
        text_append(&stream.queue, lines->data, lines->len);
        pthread_cond_broadcast(&stream.changed);
    }
    pthread_mutex_unlock(&stream.mutex);
    text_close(lines);
}

static void log_cb(void *ctx, enum log_level level, const char *message)
{
    (void)ctx;
    struct text line = TEXT_INIT;
    format_message(&line, &self, level, message);
    enqueue(&line, 1);
}

int stream_open(enum log_format format)
{
    pthread_t writer;
    stream.format = format;
    int error = pthread_create(&writer, NULL, run_writer, NULL);
    if (error == 0) {
        pthread_detach(writer);
        log_set_sink(log_cb, NULL);
    }
    return error;
}

void stream_finish(uint64_t timeout_ms)
{
    uint64_t until_ms = clock_monotonic_ms() + timeout_ms;
    struct timespec until = {(time_t)(until_ms / 1000), (long)(until_ms % 1000) * 1000000};
    pthread_mutex_lock(&stream.mutex);
    while ((stream.queue.len > 0 || stream.is_writing) &&
           pthread_cond_clockwait(&stream.changed, &stream.mutex, CLOCK_MONOTONIC, &until) == 0) {
    }
    pthread_mutex_unlock(&stream.mutex);
}

/* ---- sources ---- */

/* Passes on the finished lines, and with `is_last` also the rest. */
static void pass_on(struct stream_source *source, bool is_last)
{
    struct text lines = TEXT_INIT;
    uint64_t count = 0;
    char *at = source->unfinished, *end = at + source->size;
    bool is_full = source->size == sizeof source->unfinished - 1;
    while (at < end) {
        char *line_end = memchr(at, '\n', (size_t)(end - at));
        if (line_end == NULL && !is_last && !(is_full && count == 0)) {
            break;
        }
        line_end = line_end != NULL ? line_end : end;
        for (char *zero = at; (zero = memchr(zero, '\0', (size_t)(line_end - zero))) != NULL;) {
            *zero = '?';
        }
        *line_end = '\0';
        format_line(&lines, source, at);
        count++;
        at = line_end < end ? line_end + 1 : end;
    }
    source->size = (size_t)(end - at);
    memmove(source->unfinished, at, source->size);
    enqueue(&lines, count);
}

static void end_source(struct stream_source *source)
{
    pass_on(source, true);
    close(source->fd);
    source->fd = -1;
}

bool stream_read(struct stream_source *source)
{
    ssize_t size = read(source->fd, source->unfinished + source->size,
                        sizeof source->unfinished - 1 - source->size);
    if (size > 0 && source->service != NULL) {
        source->size += (size_t)size;
        pass_on(source, false);
    } else if (size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR)) {
        end_source(source);
    }
    return size > 0;
}

void stream_close_source(struct stream_source *source)
{
    for (int i = 0; i < LAST_READS_MAX && source->fd >= 0 && stream_read(source); i++) {
    }
    if (source->fd >= 0) {
        end_source(source);
    }
}
