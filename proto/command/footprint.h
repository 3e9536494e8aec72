/* footprint: the memory and the disk that a node needs when all of its limits are reached.
 *
 * The node's warning, `holdfastctl check` and `holdfastctl setup` all use these formulas. Tools cannot see the engine's
 * tables, so tests/unit/engine/footprint.c compares the numbers with them. */
#ifndef PROTO_FOOTPRINT_H
#define PROTO_FOOTPRINT_H

#include <stdint.h>

#include "proto/command/capacity.h"

/* What the limits are filled with. */
enum filling {
    /* Paid orders with one line, users with short IDs, and a log that nobody holds back. A host with less than this
     * cannot reach its limits. */
    FILLING_PLAIN,
    /* Every record with all of its optional parts, and the longest log. A host with this much always can. */
    FILLING_LARGEST,
};

/* The options of holdfastd that determine its needs. */
struct footprint {
    struct command_limits limits;
    uint64_t segment_size, checkpoint_size, checkpoint_entries, trailing_entries;
    uint64_t catch_up_log_size, low_space;
};

/* All results are in bytes. */

/* One copy of the state, with its indexes. */
uint64_t footprint_state(const struct command_limits *limits, enum filling filling);
/* The whole process, with the checkpoint's copy of changed records. */
uint64_t footprint_memory(const struct footprint *node, enum filling filling);
/* The data directory, and the space that must stay free. */
uint64_t footprint_disk(const struct footprint *node, enum filling filling);

enum resource { RESOURCE_MEMORY, RESOURCE_DISK };

struct footprint_verdict {
    char detail[160]; /* what is needed and what there is */
    const char *cure; /* NULL: there is enough */
};

/* Compares the plain filling with the memory of the host, or with the size of the data directory's file system.
 * in_force: the limits are those of an existing cluster, so they cannot be lowered. */
struct footprint_verdict footprint_judge(const struct footprint *node, bool in_force,
                                         enum resource resource, uint64_t available);

#endif
