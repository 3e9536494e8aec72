/* The kernel marks the end of a write on an eventfd, which the loop polls; the result itself is
 * fetched by the loop's thread (DEFER_TASKRUN: it is never interrupted for it).
 *
 * Failure modes: Linux 6.18 on overlayfs now and then ends a write without a mark. So the loop
 * also looks every LOOK_MS.
 *
 * This gave 5 to 8% more orders than the thread. A linked fdatasync instead of O_DSYNC gave 10%
 * fewer, because the kernel runs it on a thread. Plain non-blocking appends return EAGAIN on
 * common file systems. */
#include "raft/log/wal_flight.h"

#include <errno.h>
#include <liburing.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/log.h"

#define RING_ENTRIES 2u
#define LOOK_MS      100

struct wal_flight {
    struct io_uring ring;
    int over; /* eventfd: readable when the kernel is done with what it was given */
    uv_poll_t poll;
    uv_timer_t look;
    unsigned handles; /* that are not closed yet */
    wal_flight_cb landed;
    void *ctx;
    bool flying;
    struct wal_write left;
};

/* ---- the ring ---- */

static int ring_open(struct wal_flight *f, int lock)
{
    int rv = io_uring_queue_init(RING_ENTRIES, &f->ring,
                                 IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_DEFER_TASKRUN);
    if (rv < 0) {
        return rv;
    }
    f->over = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    rv = f->over < 0 ? -errno : io_uring_register_eventfd(&f->ring, f->over);
    rv = rv == 0 ? io_uring_register_files(&f->ring, &lock, 1) : rv;
    if (rv < 0) {
        if (f->over >= 0) {
            close(f->over);
        }
        io_uring_queue_exit(&f->ring);
    }
    return rv;
}

static void submit(struct wal_flight *f)
{
    struct io_uring_sqe *entry = io_uring_get_sqe(&f->ring);
    CHECK(entry != NULL);
    io_uring_prep_write(entry, f->left.file, f->left.data, (unsigned)f->left.size, f->left.offset);
    int rv;
    do {
        rv = io_uring_submit(&f->ring);
    } while (rv == -EINTR || rv == -EAGAIN || rv == -EBUSY); /* short of memory: it passes */
    CHECK(rv == 1);
}

/* The kernel has written so much, or failed. True: the whole write is over, with *result. */
static bool advance(struct wal_flight *f, int written, int *result)
{
    if (written == -EINTR || written == -EAGAIN) {
        written = 0;
    } else if (written <= 0 || written % (int)WAL_BLOCK_SIZE != 0) {
        *result = written < 0 ? written : -EIO; /* O_DIRECT could not continue from there */
        return true;
    }
    f->left.data += written;
    f->left.offset += (uint64_t)written;
    f->left.size -= (size_t)written;
    if (f->left.size > 0) {
        submit(f);
        return false;
    }
    *result = wal_io_posix_after_write();
    return true;
}

/* True when the write has come to its end. */
static bool reap(struct wal_flight *f, int *result)
{
    uint64_t count;
    struct io_uring_cqe *end;
    /* To fetch the result marks the eventfd once more, so it is reset afterwards; and what ended
     * right before that must not be missed. */
    (void)io_uring_get_events(&f->ring);
    (void)!read(f->over, &count, sizeof count);
    if (f->flying && io_uring_cq_ready(&f->ring) == 0) {
        (void)io_uring_get_events(&f->ring);
    }
    if (!f->flying || io_uring_peek_cqe(&f->ring, &end) != 0) {
        return false;
    }
    int written = end->res;
    io_uring_cqe_seen(&f->ring, end);
    f->flying = !advance(f, written, result);
    return !f->flying;
}

static void land(struct wal_flight *f)
{
    int result;
    if (reap(f, &result)) {
        f->landed(f->ctx, result);
    }
}

static void over_cb(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    land(poll->data);
}

static void look_cb(uv_timer_t *look)
{
    struct wal_flight *f = look->data;
    if (f->flying) {
        land(f);
    }
}

/* ---- public ---- */

struct wal_flight *wal_flight_create(uv_loop_t *loop, int lock, wal_flight_cb landed, void *ctx)
{
    struct wal_flight *f = check_calloc(1, sizeof *f);
    f->landed = landed;
    f->ctx = ctx;
    int rv = ring_open(f, lock);
    if (rv < 0) {
        log_info("log: io_uring is not available: using a thread for all writes reason=\"%s\"",
                 strerror(-rv));
        free(f);
        return NULL;
    }
    CHECK(uv_poll_init(loop, &f->poll, f->over) == 0);
    f->poll.data = f;
    CHECK(uv_poll_start(&f->poll, UV_READABLE, over_cb) == 0);
    CHECK(uv_timer_init(loop, &f->look) == 0);
    f->look.data = f;
    CHECK(uv_timer_start(&f->look, look_cb, LOOK_MS, LOOK_MS) == 0);
    f->handles = 2;
    return f;
}

static void closed_cb(uv_handle_t *handle)
{
    struct wal_flight *f = handle->data;
    if (--f->handles == 0) {
        close(f->over);
        free(f);
    }
}

void wal_flight_destroy(struct wal_flight *f)
{
    if (f == NULL) {
        return;
    }
    CHECK(!f->flying);
    io_uring_queue_exit(&f->ring);
    uv_close((uv_handle_t *)&f->poll, closed_cb);
    uv_close((uv_handle_t *)&f->look, closed_cb);
}

int wal_flight_start(struct wal_flight *f, const struct wal_write *write)
{
    CHECK(!f->flying);
    int rv = wal_io_posix_before_write(write->file, write->offset, write->data, write->size);
    if (rv == 0) {
        f->flying = true;
        f->left = *write;
        submit(f);
    }
    return rv;
}

int wal_flight_wait(struct wal_flight *f)
{
    CHECK(f->flying);
    int result;
    while (!reap(f, &result)) {
        struct pollfd over = {.fd = f->over, .events = POLLIN};
        (void)poll(&over, 1, LOOK_MS);
    }
    return result;
}

bool wal_flight_is_over(const struct wal_flight *f)
{
    struct pollfd over = {.fd = f->over, .events = POLLIN};
    return poll(&over, 1, 0) == 1;
}
