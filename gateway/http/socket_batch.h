/* socket_batch: receives from and sends to many sockets with one system call.
 *
 * Why: to enter the kernel and come back costs as much as what it does there for a small message,
 * and more on many virtual machines. io_uring takes a list of what is to be done
 * (docs/internals/design/gateway.md).
 *
 * What it refuses: to wait. Each call is done as with MSG_DONTWAIT, and all are over on return.
 *
 * Failure modes: this system has no io_uring (Linux 6.0 or newer has), or does not allow it to us,
 * as many containers do: one system call for each, and nothing else differs. */
#ifndef GATEWAY_SOCKET_BATCH_H
#define GATEWAY_SOCKET_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>
#include <uv.h>

#define SOCKET_BATCH_MAX 64 /* calls at once */

struct socket_call {
    uv_tcp_t *socket; /* open */
    bool send;        /* else: receive */
    void *data;
    size_t size;
    ssize_t result; /* bytes; 0 of a receive: the peer has ended; or -errno, -EAGAIN: not now */
};

struct socket_batch;
struct socket_batch *socket_batch_create(void);
void socket_batch_destroy(struct socket_batch *b);
/* Does up to SOCKET_BATCH_MAX calls, each on another socket, and sets their results. */
void socket_batch_run(struct socket_batch *b, struct socket_call *calls, unsigned count);

#endif
