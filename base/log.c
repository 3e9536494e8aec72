#include "base/log.h"

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/output/line_writer.h"
#include "base/str.h"

#define LINE_SIZE_MAX 2048 /* a longer message is cut */

static const char *log_name = "holdfast";
static _Atomic enum log_level log_level_max = LOG_LEVEL_INFO; /* other threads log, too */
static _Atomic enum log_format log_format_now = LOG_FORMAT_TEXT;
static const char *const level_names[] = {"error", "warn", "info", "debug"};

static struct line_writer *service_writer; /* NULL: callers write by themselves */
static _Atomic uint64_t *service_dropped;  /* shared with forked children */

/* ---- the journal ---- */

/* systemd names the journal's socket by device and inode (sd-daemon(3)). The variable is inherited by
 * programs whose stderr goes elsewhere. */
static bool is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    struct stat st;
    char own[64];
    if (stream == NULL || fstat(STDERR_FILENO, &st) != 0) {
        return false;
    }
    snprintf(own, sizeof own, "%llu:%llu", (unsigned long long)st.st_dev,
             (unsigned long long)st.st_ino);
    return strcmp(stream, own) == 0;
}

const char *log_priority(enum log_level level)
{
    static const char *const priorities[] = {"<3>", "<4>", "<6>", "<7>"};
    static atomic_int journal; /* 0: not looked yet, 1: no, 2: yes */
    int known = atomic_load(&journal);
    if (known == 0) {
        known = is_journal() ? 2 : 1;
        atomic_store(&journal, known);
    }
    return known == 2 ? priorities[level] : "";
}

/* ---- JSON ---- */

#define JSON_END "\"}\n"

struct json_line {
    char data[PIPE_BUF]; /* so that the lines of processes that share a pipe do not mix */
    size_t len;
};

/* Appends all of the bytes, or none if there would be no room left for JSON_END. */
static bool json_append(struct json_line *line, const char *bytes, size_t size)
{
    if (line->len + size > sizeof line->data - strlen(JSON_END)) {
        return false;
    }
    memcpy(line->data + line->len, bytes, size);
    line->len += size;
    return true;
}

/* The size of the UTF-8 character that text begins with, and its code point; 0: it is none. */
static uint32_t read_character(const char *text, uint32_t *code)
{
    unsigned char first = (unsigned char)text[0];
    uint32_t size = first < 0x80 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    if (strnlen(text, size) < size || !str_is_utf8((struct str){.ptr = text, .len = size})) {
        return 0;
    }
    *code = size == 1 ? first : first & (0x7Fu >> size);
    for (uint32_t i = 1; i < size; i++) {
        *code = *code << 6 | ((unsigned char)text[i] & 0x3Fu);
    }
    return size;
}

/* Appends as many whole characters as fit. A byte that is not UTF-8 becomes U+FFFD. Escapes all that a terminal acts
 * on or that a reader may take for a line end. */
static void json_append_escaped(struct json_line *line, const char *text)
{
    for (bool fits = true; fits && *text != '\0';) {
        uint32_t code = 0xFFFD, size = read_character(text, &code);
        char escape[16];
        if (code == '"' || code == '\\' || code == '\n') {
            fits = json_append(line, code == '"' ? "\\\"" : code == '\\' ? "\\\\" : "\\n", 2);
        } else if (size == 0 || code < 0x20 || (code >= 0x7F && code <= 0x9F) ||
                   (code >= 0x2028 && code <= 0x202E) || (code >= 0x2066 && code <= 0x2069)) {
            fits =
                json_append(line, escape, (size_t)snprintf(escape, sizeof escape, "\\u%04x", code));
        } else {
            fits = json_append(line, text, size);
        }
        text += size > 0 ? size : 1;
    }
}

static size_t format_json(char out[static PIPE_BUF], const char *when, const char *program,
                          enum log_level level, const char *message)
{
    static const char between[] = "\",\"message\":\"";
    struct json_line line;
    char name[64];
    snprintf(name, sizeof name, "%s", program);
    line.len = (size_t)snprintf(line.data, sizeof line.data,
                                "%s{\"time\":\"%s\",\"level\":\"%s\",\"program\":\"",
                                log_priority(level), when, level_names[level]);
    json_append_escaped(&line, name);
    (void)json_append(&line, between, strlen(between));
    json_append_escaped(&line, message);
    memcpy(line.data + line.len, JSON_END, strlen(JSON_END));
    line.len += strlen(JSON_END);
    memcpy(out, line.data, line.len);
    return line.len;
}

/* ---- output ---- */

static void wait_within_budget(void)
{
    static _Thread_local uint64_t second, waited_ns;
    uint64_t begun_ns = clock_monotonic_ns();
    if (second != begun_ns / 1000000000) {
        second = begun_ns / 1000000000;
        waited_ns = 0;
    }
    if (waited_ns / 1000000 < LOG_WAIT_MS) {
        line_writer_wait(service_writer, LOG_WAIT_MS - waited_ns / 1000000);
        waited_ns += clock_monotonic_ns() - begun_ns;
    }
}

static void write_bytes(const char *bytes, size_t size)
{
    int error = errno;
    if (service_writer == NULL) {
        ssize_t written = write(STDERR_FILENO, bytes, size);
        (void)written; /* nowhere to report that the log itself cannot be written */
    } else if (line_writer_add(service_writer, bytes, size)) {
        wait_within_budget();
    }
    errno = error;
}

/* ---- lines ---- */

void log_init(const char *name, enum log_level level)
{
    file_hold_standard_streams();
    log_name = name;
    log_level_max = level;
}

void log_set_level(enum log_level level)
{
    log_level_max = level;
}

/* Writes what was printed to the stream stderr: unchanged as text, or each line as a warning in JSON. */
static ssize_t stream_write_cb(void *cookie, const char *bytes, size_t size)
{
    (void)cookie;
    if (log_format_now == LOG_FORMAT_TEXT) {
        for (size_t at = 0; at < size; at += BUFSIZ) {
            write_bytes(bytes + at, size - at < BUFSIZ ? size - at : BUFSIZ);
        }
        return (ssize_t)size;
    }
    for (size_t at = 0; at < size;) {
        char line[LINE_SIZE_MAX];
        const char *end = memchr(bytes + at, '\n', size - at);
        size_t len = end != NULL ? (size_t)(end - bytes) - at : size - at;
        if (len > 0) {
            snprintf(line, sizeof line, "%.*s", (int)(len < sizeof line ? len : sizeof line),
                     bytes + at);
            log_write_as(log_name, LOG_LEVEL_WARN, line);
        }
        at += len + 1;
    }
    return (ssize_t)size;
}

/* Libraries print to the stream stderr, some with no way to stop it (libpq, about its password file). The GNU C library
 * lets a program replace that stream. */
static void choose_stream(enum log_format format)
{
    static FILE *original, *replacement;
    if (replacement == NULL) {
        original = stderr;
        replacement = fopencookie(NULL, "w", (cookie_io_functions_t){.write = stream_write_cb});
        CHECK(replacement != NULL && setvbuf(replacement, NULL, _IOLBF, 0) == 0);
    }
    fflush(stderr);
    stderr = format == LOG_FORMAT_JSON || log_is_service() ? replacement : original;
}

void log_set_format(enum log_format format)
{
    if (format != log_format_now) {
        choose_stream(format);
        log_format_now = format;
    }
}

enum log_format log_get_format(void)
{
    return log_format_now;
}

bool log_parse_format(const char *text, enum log_format *format)
{
    bool is_json = strcmp(text, "json") == 0;
    if (!is_json && strcmp(text, "text") != 0) {
        return false;
    }
    *format = is_json ? LOG_FORMAT_JSON : LOG_FORMAT_TEXT;
    return true;
}

static log_sink_cb log_sink;
static void *log_sink_ctx;

int log_parse_level(const char *text, enum log_level *level)
{
    for (size_t i = 0; i < ARRAY_COUNT(level_names); i++) {
        if (strcmp(text, level_names[i]) == 0) {
            *level = (enum log_level)i;
            return 0;
        }
    }
    return -1;
}

void log_set_sink(log_sink_cb sink, void *ctx)
{
    log_sink = sink;
    log_sink_ctx = ctx;
}

static size_t format_line(char line[static PIPE_BUF], const char *program, enum log_level level,
                          const char *message)
{
    char when[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(clock_wall_ms(), when);
    if (log_format_now == LOG_FORMAT_JSON) {
        return format_json(line, when, program, level, message);
    }
    int n = snprintf(line, LINE_SIZE_MAX - 1, "%s%s %s %s: %s", log_priority(level), when,
                     level_names[level], program, message);
    CHECK(n > 0);
    size_t len = strlen(line);
    line[len++] = '\n';
    return len;
}

void log_write_as(const char *program, enum log_level level, const char *message)
{
    char line[PIPE_BUF];
    write_bytes(line, format_line(line, program, level, message));
}

void log_write(enum log_level level, const char *format, ...)
{
    if (level > log_level_max) {
        return;
    }
    char message[LINE_SIZE_MAX];
    va_list args;
    va_start(args, format);
    vsnprintf(message, sizeof message, format, args);
    va_end(args);
    if (log_sink != NULL) {
        log_sink(log_sink_ctx, level, message);
    } else {
        log_write_as(log_name, level, message);
    }
}

void log_print(enum log_level level, const char *format, ...)
{
    char text[2 * PATH_MAX];
    va_list args;
    va_start(args, format);
    int size = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (size >= (int)sizeof text) {
        text[sizeof text - 2] = '\n';
    }
    if (log_format_now == LOG_FORMAT_TEXT) {
        fprintf(stderr, "%s%s", log_priority(level), text);
        fflush(stderr);
    } else {
        size_t len = strlen(text), name = strlen(log_name);
        if (len > 0 && text[len - 1] == '\n') {
            text[len - 1] = '\0';
        }
        bool is_named = strncmp(text, log_name, name) == 0 && strncmp(text + name, ": ", 2) == 0;
        log_write_as(log_name, level, is_named ? text + name + 2 : text);
    }
}

/* ---- services ---- */

_Static_assert(LINE_WRITER_NOTICE_SIZE >= PIPE_BUF, "room for any line");

static size_t format_notice_cb(uint64_t dropped, char line[static LINE_WRITER_NOTICE_SIZE])
{
    char message[96];
    snprintf(message, sizeof message, "the log was not read fast enough: dropped %llu lines",
             (unsigned long long)dropped);
    return format_line(line, log_name, LOG_LEVEL_WARN, message);
}

/* A program without threads of its own forks without any, unless its log is blocked. */
static void before_fork_cb(void)
{
    (void)line_writer_stop(service_writer);
}

static void in_child_cb(void)
{
    line_writer_reset(service_writer);
}

static void at_exit_cb(void)
{
    fflush(stderr);
    log_flush();
    (void)line_writer_stop(service_writer);
}

void log_start_service(void)
{
    CHECK(!log_is_service());
    service_dropped = mmap(NULL, sizeof *service_dropped, PROT_READ | PROT_WRITE,
                           MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(service_dropped != MAP_FAILED);
    const struct line_writer_config config = {.fd = STDERR_FILENO,
                                              .queue_size = LOG_QUEUE_SIZE,
                                              .dropped_total = service_dropped,
                                              .format_notice = format_notice_cb};
    service_writer = line_writer_create(&config);
    choose_stream(log_format_now);
    CHECK(pthread_atfork(before_fork_cb, NULL, in_child_cb) == 0 && atexit(at_exit_cb) == 0);
}

bool log_is_service(void)
{
    return service_writer != NULL;
}

void log_flush(void)
{
    if (log_is_service()) {
        line_writer_wait(service_writer, LOG_FLUSH_MS);
    }
}

_Noreturn void log_exit(int status)
{
    log_flush();
    _exit(status);
}

uint64_t log_dropped_total(void)
{
    return log_is_service() ? *service_dropped : 0;
}

bool log_is_blocked(void)
{
    return log_is_service() && line_writer_blocked_ms(service_writer) >= LOG_BLOCKED_MS;
}

/* ---- lines that repeat ---- */

uint64_t log_repeat_due(struct log_repeat *r, uint64_t now_ms)
{
    atomic_fetch_add(&r->count, 1);
    uint_fast64_t said_ms = atomic_load(&r->said_ms);
    if (said_ms != 0 && now_ms - said_ms < LOG_REPEAT_MS) {
        return 0;
    }
    /* Of several threads one says it. */
    return atomic_compare_exchange_strong(&r->said_ms, &said_ms, now_ms)
               ? atomic_exchange(&r->count, 0)
               : 0;
}

__attribute__((format(printf, 3, 0))) static void
write_counted(enum log_level level, uint64_t suppressed, const char *format, va_list args)
{
    char message[LINE_SIZE_MAX];
    vsnprintf(message, sizeof message, format, args);
    if (suppressed > 0) {
        log_write(level, "%.1900s suppressed=%llu", message, (unsigned long long)suppressed);
    } else {
        log_write(level, "%s", message);
    }
}

void log_repeated(struct log_repeat *r, enum log_level level, const char *format, ...)
{
    uint64_t times = log_repeat_due(r, clock_monotonic_ms());
    if (times > 0) {
        va_list args;
        va_start(args, format);
        write_counted(level, times - 1, format, args);
        va_end(args);
    }
}

void log_repeated_over(struct log_repeat *r, const char *format, ...)
{
    if (atomic_load(&r->said_ms) == 0 || atomic_exchange(&r->said_ms, 0) == 0) {
        return;
    }
    va_list args;
    va_start(args, format);
    write_counted(LOG_LEVEL_INFO, atomic_exchange(&r->count, 0), format, args);
    va_end(args);
}
