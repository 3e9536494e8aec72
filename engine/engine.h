/* engine: the replicated state machine. Stock, sales, eligibilities, orders, payments, leases,
 * denials.
 *
 * Pure: no I/O, no clock, no randomness, no floats, no threads, and after COMMAND_INIT no
 * allocation but from memory reserved there. Two engines that applied the same batches at the same
 * indexes are equal, byte for byte in what a checkpoint holds, and so are their digests.
 * docs/internals/design/engine.md tells why.
 *
 * What it owns: every business decision. What it refuses: to know who asks (the gateway
 * authenticates), how a batch got here (raft/), where it is stored (storage/).
 *
 * This header creates an engine and applies batches. views.h and state/status.h read the state, and
 * checkpoint.h saves and loads it.
 *
 * Happy path: engine_apply(batch) → due reservations, leases and denials end, in deadline order →
 * each command: idempotency, checks in one precedence order, "must succeed from here", changes →
 * one reply each, events appended to the queue that PostgreSQL is fed from.
 *
 * Failure modes: a refusal is a reply; a batch that does not decode, or a broken invariant, is a
 * bug or damage: CHECK aborts, for a node that no longer understands its state must not go on. */
#ifndef ENGINE_ENGINE_H
#define ENGINE_ENGINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/store/memory_part.h"

struct command_limits;
struct engine;
struct reply;

/* An empty engine: every command but COMMAND_INIT is refused with RESULT_CAPACITY until that is
 * applied. When the system refuses the memory, here or for the limits, the process says which limit of
 * the system is in the way and ends with status 1. */
struct engine *engine_create(void);
void engine_destroy(struct engine *e);

/* Has memory laid out for these limits, so that they can be raised later (COMMAND_LIMITS_RAISE) without
 * anybody waiting for it. What is smaller than the state's own limits counts for nothing. Before COMMAND_INIT is
 * applied and the first block is loaded. */
void engine_make_room(struct engine *e, const struct command_limits *room);

/* Reserves what a cluster with these limits needs and gives it back: ends the process as above before
 * the limits are part of a log, where nobody can change them. */
void engine_try_limits(const struct command_limits *limits, uint32_t shards);

/* Backs all memory that the limits reserve, now, in huge pages where the system has them, so that
 * no apply waits for the kernel to clear a page, and address translation costs less. For
 * benchmarks, and for nodes with memory of their own: takes as much memory as the limits could ever
 * need (gigabytes for millions of orders), and the caller waits a second or two for each gigabyte:
 * between COMMAND_INIT and the first client, never while serving. Does nothing before COMMAND_INIT;
 * changes no state. Where the system refuses huge pages, small ones are touched. */
void engine_populate(struct engine *e);

/* The memory that commands touch at random, the hash indexes: a few bytes for each order, user and
 * key that the limits allow. Size 0 before COMMAND_INIT. The rest is filled from its beginning: see
 * engine_memory_ahead. */
struct engine_memory engine_index_memory(const struct engine *e);

/* Where the next records will be put: out[i] is the first `size` bytes of the i-th table or queue
 * behind what it has ever used, fewer at its end, none when it is full. All of size 0 before
 * COMMAND_INIT. */
#define ENGINE_AHEAD_COUNT 82
void engine_memory_ahead(const struct engine *e, size_t size,
                         struct engine_memory out[ENGINE_AHEAD_COUNT]);

/* Backs it with memory now, so that no apply waits for the kernel to find a page; in huge pages
 * where they are to be had. On any thread, while the engine works: contents stay. The engine must not
 * go away meanwhile. 0, or -1 where the system cannot do that (Linux before 5.14). */
int engine_memory_warm(struct engine_memory part);

/* Gets the replies of one batch, in command order. position: of the command in its batch. The reply
 * is lent until return. */
typedef void (*engine_reply_cb)(void *ctx, uint32_t position, const struct reply *reply);

/* Applies one batch (proto/command/batch.h) at a log index that is greater than the last one. reply may
 * be NULL. Replicated time becomes max(last, batch time). At most limits.expiries_per_batch_max due
 * things end in one batch: see engine_next_due_ms (views.h). */
void engine_apply(struct engine *e, uint64_t index, const void *batch, size_t size,
                  engine_reply_cb reply, void *ctx);

/* ---- digest ---- */

/* Digest of the whole state, a function of the state only. Costs what changed since the last call,
 * or since engine_settle had nothing left: 0.1 to 0.2 µs for each block. */
uint64_t engine_digest(struct engine *e);
/* The digest that COMMAND_DIGEST_MARK left at `index`; the last 16 marks are remembered (not part
 * of the state). Exact at that index, but worked out afterwards, by engine_settle. A mark that
 * follows before the last one is worked out waits for it, within its apply. */
enum engine_mark {
    ENGINE_MARK_UNKNOWN, /* not among those remembered */
    ENGINE_MARK_PENDING, /* ask again after engine_settle */
    ENGINE_MARK_KNOWN,
};
enum engine_mark engine_get_mark(const struct engine *e, uint64_t index, uint64_t *digest);

/* What applies and checkpoints leave for later, so that they need not hold the caller up: hashes
 * for the digest, and blocks of a checkpoint that failed. Does up to blocks_max of it, 0.1 to
 * 0.2 µs each; to be called between applies, little and often. Returns how much is left. */
size_t engine_settle(struct engine *e, size_t blocks_max);

/* Verifies every invariant of docs/internals/architecture.md by a full scan: for tests, the simulator and
 * audit. Returns the number of violations and describes the first in `text`. */
uint64_t engine_check(const struct engine *e, char *text, size_t size);
/* The same without the progress of waiting lines: a late turn is no reason to refuse a backup. */
uint64_t engine_check_data(const struct engine *e, char *text, size_t size);

#endif
