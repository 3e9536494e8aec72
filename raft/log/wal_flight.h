/* wal_flight: a write of the log that the kernel carries out while the loop goes on.
 *
 * Why: most writes of the log are ordinary ones, into a segment that is there. A thread for them
 * costs two changes of thread for each, on the way to every answer. io_uring needs none
 * (docs/internals/design/storage.md).
 *
 * What it owns: a ring, and what of the write is not on the disk yet. What it refuses: a second
 * write at once (wal_core.h, invariant 1); anything but writing.
 *
 * Happy path: wal_flight_start hands the write to the kernel and returns; the loop calls `landed`
 * when it is durable.
 *
 * A process may end while its write is under way, and the write may still reach the disk after
 * that. So the ring keeps the lock of the log's directory: whoever starts next waits for it.
 *
 * Failure modes: no io_uring of Linux 6.1 or newer, or not for us: wal_flight_create says so, and
 * the log's thread writes everything. An error of the disk is the result of the write. */
#ifndef RAFT_WAL_FLIGHT_H
#define RAFT_WAL_FLIGHT_H

#include <uv.h>

#include "raft/log/wal_core.h"

/* On the loop's thread. result: 0, it is durable; or a negative errno. */
typedef void (*wal_flight_cb)(void *ctx, int result);

struct wal_flight;
/* lock: the descriptor that holds the lock of the log's directory. Afterwards all but
 * wal_flight_is_over belongs to the loop's thread. NULL, told in the log: it cannot be had here. */
struct wal_flight *wal_flight_create(uv_loop_t *loop, int lock, wal_flight_cb landed, void *ctx);
/* Nothing may be under way. NULL is allowed. The rest is freed by the loop. */
void wal_flight_destroy(struct wal_flight *f);

/* The file is open with O_DIRECT and O_DSYNC. File and data stay as they are until it has landed.
 * 0, or a negative errno: nothing is under way. */
int wal_flight_start(struct wal_flight *f, const struct wal_write *write);
/* Blocks until the write under way is over, and returns its result; `landed` is not called. */
int wal_flight_wait(struct wal_flight *f);
/* Any thread: the disk has answered, whether or not the loop has heard of it. */
bool wal_flight_is_over(const struct wal_flight *f);

#endif
