/* checkpoint_schedule: when a node takes a checkpoint, and how fast its blocks are handed over.
 *
 * Why: a checkpoint costs its node processor time, and its disk one large sync. When all nodes took
 * theirs in the same second, and as fast as they could, a rush came nearly to a stand
 * (docs/internals/design/storage.md). So the nodes take turns, and each spreads its own over some
 * seconds: the majority is always free of it.
 *
 * Nothing is said between the nodes. Their wall clocks agree well enough: time is cut into
 * intervals, and each member's begin at an offset of its own. What is counted in entries and bytes
 * is due the earlier, the later a member stands in the list, so that a rush after a pause does not
 * make it due on all at once.
 *
 * Pure: no clock, no state. */
#ifndef SERVER_CHECKPOINT_SCHEDULE_H
#define SERVER_CHECKPOINT_SCHEDULE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The hand-over is over after a sixth of the way to the next one, so that three nodes do not meet;
 * in time no longer than this. */
#define CHECKPOINT_SPREAD        6u
#define CHECKPOINT_SPREAD_MAX_MS 10000u

struct checkpoint_limits {
    uint64_t entries, size; /* between two checkpoints at most; size: bytes of batches */
    /* from one to the next, > 0; half as much again at most, after a start or after one that entries
     * or bytes made due */
    uint64_t interval_ms;
};

/* What has passed since the last checkpoint, or since the begin of one. */
struct checkpoint_since {
    uint64_t entries, size, ms;
};

/* Whether one is due. wall_ms: time of day. place: this node's among the members, 0 ≤ place <
 * places. */
bool checkpoint_is_due(const struct checkpoint_limits *limits, const struct checkpoint_since *since,
                       uint64_t wall_ms, unsigned place, unsigned places);

/* How many of `total` blocks may still wait to be handed over, so long after the begin. */
size_t checkpoint_may_wait(const struct checkpoint_limits *limits, size_t total,
                           const struct checkpoint_since *begin);

#endif
