/* Owns: the ring. See socket_batch.h. */
#include "gateway/http/socket_batch.h"

#include <errno.h>
#include <liburing.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/log.h"

#define CALL_FLAGS (MSG_DONTWAIT | MSG_NOSIGNAL)

struct socket_batch {
    bool has_ring;
    struct io_uring ring;
};

/* A ring bypasses seccomp, so this one can only receive and send. liburing 2.3 does not export its helpers for that. */
static int open_ring(struct io_uring *ring)
{
    const struct io_uring_restriction allowed[] = {
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_RECV},
        {.opcode = IORING_RESTRICTION_SQE_OP, .sqe_op = IORING_OP_SEND},
    };
    /* One thread uses it and is never to be interrupted for it. Linux 6.0 knows both. */
    int result = io_uring_queue_init(SOCKET_BATCH_MAX, ring,
                                     IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_COOP_TASKRUN |
                                         IORING_SETUP_R_DISABLED);
    if (result != 0) {
        return result;
    }
    unsigned fd = (unsigned)ring->ring_fd;
    result = io_uring_register(fd, IORING_REGISTER_RESTRICTIONS, allowed, ARRAY_COUNT(allowed));
    if (result == 0) {
        result = io_uring_register(fd, IORING_REGISTER_ENABLE_RINGS, nullptr, 0);
    }
    if (result != 0) {
        io_uring_queue_exit(ring);
    }
    return result;
}

struct socket_batch *socket_batch_create(void)
{
    struct socket_batch *b = check_calloc(1, sizeof *b);
    int result = open_ring(&b->ring);
    b->has_ring = result == 0;
    if (!b->has_ring) {
        log_info("io_uring is not available: using one system call per response reason=%s",
                 strerror(-result));
    }
    return b;
}

void socket_batch_destroy(struct socket_batch *b)
{
    if (b == NULL) {
        return;
    }
    if (b->has_ring) {
        io_uring_queue_exit(&b->ring);
    }
    free(b);
}

static int fd_of(const struct socket_call *c)
{
    int fd;
    CHECK(uv_fileno((const uv_handle_t *)c->socket, &fd) == 0);
    return fd;
}

static void run_alone(struct socket_call *c)
{
    int fd = fd_of(c);
    do {
        c->result = c->send ? send(fd, c->data, c->size, CALL_FLAGS)
                            : recv(fd, c->data, c->size, CALL_FLAGS);
    } while (c->result < 0 && errno == EINTR);
    if (c->result < 0) {
        c->result = -errno;
    }
}

void socket_batch_run(struct socket_batch *b, struct socket_call *calls, unsigned count)
{
    CHECK(count <= SOCKET_BATCH_MAX);
    if (!b->has_ring || count == 1) {
        for (unsigned i = 0; i < count; i++) {
            run_alone(&calls[i]);
        }
        return;
    }
    for (unsigned i = 0; i < count; i++) {
        struct io_uring_sqe *entry = io_uring_get_sqe(&b->ring);
        CHECK(entry != NULL);
        if (calls[i].send) {
            io_uring_prep_send(entry, fd_of(&calls[i]), calls[i].data, calls[i].size, CALL_FLAGS);
        } else {
            io_uring_prep_recv(entry, fd_of(&calls[i]), calls[i].data, calls[i].size, CALL_FLAGS);
        }
        io_uring_sqe_set_data64(entry, i);
    }
    for (unsigned done = 0; done < count;) {
        /* All are over when it returns, unless the kernel was short of memory for them. */
        int result = io_uring_submit_and_wait(&b->ring, 1);
        CHECK(result >= 0 || result == -EINTR || result == -EAGAIN || result == -EBUSY);
        struct io_uring_cqe *end;
        unsigned head, seen = 0;
        io_uring_for_each_cqe(&b->ring, head, end)
        {
            calls[io_uring_cqe_get_data64(end)].result = end->res;
            seen++;
        }
        io_uring_cq_advance(&b->ring, seen);
        done += seen;
    }
}
