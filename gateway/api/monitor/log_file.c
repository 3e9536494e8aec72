/* Owns: two buffers, and the file.
 *
 * Happy path: a line is added to `next` → a timer, or a full buffer, hands it over as `writing` → a thread of
 * libuv's pool writes it → the buffers change places.
 *
 * Failure modes: the disk is slower than the requests → `next` is full, lines are lost and counted. The disk
 * is full → said once a minute, and those lines are lost. */
#include "gateway/api/monitor/log_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"

#define BUFFER_SIZE (1u << 20)
#define FLUSH_MS    200
#define FILE_MODE   0640 /* collectors of logs and traces read as members of the group */

struct log_file {
    const char *what;
    uv_loop_t *loop;
    char *path;      /* NULL: none */
    int fd, next_fd; /* -1: none; next_fd takes the place of fd when nothing is being written */
    bool changes;    /* next_fd counts */
    char *next, *writing;
    size_t next_size, writing_size;
    bool busy;
    int error; /* of the last write, as errno */
    uv_work_t request;
    uv_timer_t timer;
    uint64_t lost;
    struct log_repeat repeat;
};

static void close_file(int fd)
{
    if (fd >= 0 && fd != STDOUT_FILENO) {
        close(fd);
    }
}

static void change(struct log_file *f)
{
    if (f->changes && !f->busy) {
        close_file(f->fd);
        f->fd = f->next_fd;
        f->changes = false;
    }
}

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
 * socket only a small one. Returns 0 or errno. */
static int write_lines(int fd, const char *lines, size_t size)
{
    struct stat status;
    bool regular = fstat(fd, &status) == 0 && S_ISREG(status.st_mode);
    for (size_t done = 0; done < size;) {
        size_t left = size - done;
        ssize_t n = write(fd, lines + done, regular ? left : atomic_size(lines + done, left));
        if (n < 0 && errno != EINTR) {
            return errno;
        }
        done += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

static void write_cb(uv_work_t *request)
{
    struct log_file *f = request->data;
    f->error = write_lines(f->fd, f->writing, f->writing_size);
}

static void flush(struct log_file *f);

static void written_cb(uv_work_t *request, int status)
{
    struct log_file *f = request->data;
    (void)status;
    if (f->error != 0) {
        log_repeated(&f->repeat, LOG_LEVEL_ERROR, "cannot write the %s %s: %s", f->what,
                     f->path != NULL ? f->path : "", uv_strerror(-f->error));
    }
    f->busy = false;
    change(f);
    if (f->next_size > BUFFER_SIZE / 2) {
        flush(f);
    }
}

static void flush(struct log_file *f)
{
    if (f->busy || f->next_size == 0) {
        return;
    }
    if (f->fd < 0) {
        f->next_size = 0;
        return;
    }
    char *full = f->next;
    f->writing_size = f->next_size;
    f->next = f->writing;
    f->writing = full;
    f->next_size = 0;
    f->busy = true;
    f->request.data = f;
    CHECK(uv_queue_work(f->loop, &f->request, write_cb, written_cb) == 0);
}

static void timer_cb(uv_timer_t *timer)
{
    flush(timer->data);
}

void log_file_add(struct log_file *f, const struct out *lines)
{
    if (f->next == NULL || f->next_size + lines->size > BUFFER_SIZE) {
        f->lost++;
        return;
    }
    memcpy(f->next + f->next_size, lines->data, lines->size);
    f->next_size += lines->size;
    if (f->next_size > BUFFER_SIZE / 2) {
        flush(f);
    }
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
    f->fd = -1;
    return f;
}

/* A new file gets FILE_MODE whatever the umask is. An existing one keeps the mode that its owner chose. */
static int open_file(const char *path)
{
    int flags = O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC;
    int fd = open(path, flags | O_EXCL, FILE_MODE);
    if (fd < 0) {
        return open(path, flags, FILE_MODE);
    }
    (void)fchmod(fd, FILE_MODE); /* a file system without modes is no reason to write nothing */
    return fd;
}

int log_file_set(struct log_file *f, const char *path)
{
    int fd = -1;
    if (path != NULL) {
        fd = strcmp(path, "-") == 0 ? STDOUT_FILENO : open_file(path);
        if (fd < 0) {
            log_error("cannot open the %s %s: %s", f->what, path, strerror(errno));
            return -1;
        }
    }
    if (path != NULL && f->next == NULL) {
        f->next = check_malloc(BUFFER_SIZE);
        f->writing = check_malloc(BUFFER_SIZE);
        CHECK(uv_timer_init(f->loop, &f->timer) == 0);
        f->timer.data = f;
        CHECK(uv_timer_start(&f->timer, timer_cb, FLUSH_MS, FLUSH_MS) == 0);
    }
    char *copy = path != NULL ? check_strdup(path) : NULL; /* path may be f->path */
    free(f->path);
    f->path = copy;
    if (f->changes) {
        close_file(f->next_fd); /* it was never written to */
    }
    f->next_fd = fd;
    f->changes = true;
    if (path == NULL) {
        flush(f);
    }
    change(f);
    return 0;
}

void log_file_close(struct log_file *f)
{
    if (f == NULL) {
        return;
    }
    CHECK(!f->busy && !f->changes);
    int error = f->fd >= 0 ? write_lines(f->fd, f->next, f->next_size) : 0;
    if (error != 0) {
        log_error("cannot write the last lines of the %s %s: %s", f->what, f->path,
                  strerror(error));
    }
    close_file(f->fd);
    free(f->path);
    free(f->next);
    free(f->writing);
    free(f);
}
