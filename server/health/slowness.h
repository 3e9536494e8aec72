/* slowness: whether this node has been short of CPU time, or its log's disk has been slow, for several seconds.
 *
 * Time is divided into windows. A bad window adds one point, and a good one removes two. A condition begins at
 * SLOWNESS_POINTS and ends at 0, so a single pause of any length never causes it.
 *
 * A busy event loop is not short of CPU time, because another node would be just as busy. Only long pauses in which its
 * thread did not run count, such as those of a CPU quota, a hypervisor or swapping.
 *
 * This module does no I/O: all measurements arrive as arguments. */
#ifndef SERVER_SLOWNESS_H
#define SERVER_SLOWNESS_H

#include <stdbool.h>
#include <stdint.h>

#define SLOWNESS_WINDOW_MS      1000
#define SLOWNESS_POINTS         8
#define SLOWNESS_PAUSE_MS       50     /* the shortest pause that counts */
#define SLOWNESS_PAUSED_PERCENT 60     /* of a bad window */
#define SLOWNESS_WRITE_MS       50     /* the mean duration of a write in a bad window */
#define SLOWNESS_MEMORY_MS      600000 /* see slowness_has_spare_cpu */

/* Taken at each tick of the node. */
struct slowness_sample {
    uint64_t now_ms;
    uint64_t cpu_ms;            /* that the loop's thread has used */
    uint64_t writes, writes_ms; /* the number and total duration of finished writes to the log */
    uint64_t write_age_ms;      /* of the write in progress */
};

struct slowness_condition {
    unsigned points;
    bool holds;
};

/* Zeroed, it is ready. */
struct slowness {
    struct slowness_condition starved, slow_disk;
    uint64_t write_ms;         /* the mean of the last bad window */
    uint64_t suspect_until_ms; /* see slowness_has_spare_cpu */
    struct slowness_sample previous, window_start;
    uint64_t paused_ms; /* in this window */
};

/* Whether the next sample ends a window. Only such a sample needs the figures of the disk. */
bool slowness_ends_window(const struct slowness *s, uint64_t now_ms);
void slowness_add(struct slowness *s, const struct slowness_sample *sample);

/* Whether this node may replace a leader that is short of CPU time. A quota can be enough for a follower but not for a
 * leader, so a node that was short itself does not qualify for SLOWNESS_MEMORY_MS. */
bool slowness_has_spare_cpu(const struct slowness *s);

#endif
