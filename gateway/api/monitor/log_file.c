/* Owns: the lines that are being gathered, and the file.
 *
 * Happy path: a line is added to `next` → a timer, or a full buffer, hands that to the line_writer.
 *
 * Failure modes: the disk or the reader is slower than the requests → lines are lost and counted. The disk
 * is full → said once a minute, and those lines are lost. */
#include "gateway/api/monitor/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/output/line_writer.h"

#define BUFFER_SIZE (512u << 10)
#define QUEUE_SIZE  (1u << 20)
#define FLUSH_MS    200
#define CLOSE_MS    3000 /* for the last lines */
#define FILE_MODE   0640 /* The group bits are also the mask of the ACL by which a collector reads. */

struct log_file {
    const char *what;
    uv_loop_t *loop;
    char *path;                 /* NULL: none */
    struct line_writer *writer; /* NULL: there is no path, and all lines are written */
    char *next;
    size_t next_size;
    uv_timer_t timer;
    _Atomic uint64_t lost;
    struct log_repeat repeat;
};

static void flush(struct log_file *f)
{
    if (f->next_size > 0) {
        (void)line_writer_add(f->writer, f->next, f->next_size);
        f->next_size = 0;
    }
}

static void report_error(struct log_file *f)
{
    int error = line_writer_take_error(f->writer);
    if (error != 0) {
        log_repeated(&f->repeat, LOG_LEVEL_ERROR, "cannot write the %s %s: %s", f->what,
                     f->path != NULL ? f->path : "", uv_strerror(-error));
    }
}

static void close_if_written(struct log_file *f)
{
    if (line_writer_stop(f->writer)) {
        line_writer_destroy(f->writer);
        f->writer = NULL;
    }
}

static void timer_cb(uv_timer_t *timer)
{
    struct log_file *f = timer->data;
    if (f->writer == NULL) {
        return;
    }
    flush(f);
    report_error(f);
    if (f->path == NULL) {
        close_if_written(f);
    }
}

void log_file_add(struct log_file *f, const struct out *lines)
{
    if (f->writer == NULL || lines->size > BUFFER_SIZE) {
        f->lost++;
        return;
    }
    if (f->next_size + lines->size > BUFFER_SIZE) {
        flush(f);
    }
    memcpy(f->next + f->next_size, lines->data, lines->size);
    f->next_size += lines->size;
}

uint64_t log_file_lost(const struct log_file *f)
{
    return f->lost;
}

bool log_file_is_open(const struct log_file *f)
{
    return f->path != NULL;
}

/* ---- life ---- */

struct log_file *log_file_create(uv_loop_t *loop, const char *what)
{
    struct log_file *f = check_calloc(1, sizeof *f);
    f->what = what;
    f->loop = loop;
    return f;
}

/* A new file gets FILE_MODE whatever the umask is. An existing one keeps the mode that its owner chose. */
static int open_file(const char *path)
{
    if (strcmp(path, "-") == 0) {
        return fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
    }
    int flags = O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK;
    int fd = open(path, flags | O_WRONLY | O_EXCL, FILE_MODE);
    if (fd < 0) {
        fd = open(path, flags | O_WRONLY, FILE_MODE);
        /* A named pipe has no reader yet. With O_RDWR, it keeps the lines until one comes. */
        return fd < 0 && errno == ENXIO ? open(path, flags | O_RDWR, FILE_MODE) : fd;
    }
    (void)fchmod(fd, FILE_MODE); /* a file system without modes is no reason to write nothing */
    return fd;
}

/* Takes over fd. */
static void switch_file(struct log_file *f, int fd)
{
    if (f->writer != NULL) {
        line_writer_switch(f->writer, fd);
        return;
    }
    const struct line_writer_config config = {
        .fd = fd, .queue_size = QUEUE_SIZE, .dropped_total = &f->lost};
    f->writer = line_writer_create(&config);
}

int log_file_set(struct log_file *f, const char *path)
{
    if (path != NULL) {
        int fd = open_file(path);
        if (fd < 0) {
            log_error("cannot open the %s %s: %s", f->what, path, strerror(errno));
            return -1;
        }
        switch_file(f, fd);
    }
    if (path != NULL && f->next == NULL) {
        f->next = check_malloc(BUFFER_SIZE);
        CHECK(uv_timer_init(f->loop, &f->timer) == 0);
        f->timer.data = f;
        CHECK(uv_timer_start(&f->timer, timer_cb, FLUSH_MS, FLUSH_MS) == 0);
    }
    char *copy = path != NULL ? check_strdup(path) : NULL; /* path may be f->path */
    free(f->path);
    f->path = copy;
    return 0;
}

void log_file_close(struct log_file *f)
{
    if (f == NULL) {
        return;
    }
    if (f->writer != NULL) {
        flush(f);
        line_writer_wait(f->writer, CLOSE_MS);
        report_error(f);
        close_if_written(f);
    }
    if (f->writer != NULL) {
        log_error("cannot write the last lines of the %s: it is blocked", f->what);
        return; /* the writer's thread uses f until the process exits */
    }
    free(f->path);
    free(f->next);
    free(f);
}
