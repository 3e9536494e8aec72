#include "proto/command/footprint.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/limits.h"

#define MIB (UINT64_C(1) << 20)

/* Bytes of tables and indexes for each unit of a limit: {plain, largest}. */
static const uint64_t unit_sizes[LIMIT_EVENTS + 1][2] = {
    [LIMIT_SKUS] = {360, 892},    [LIMIT_SALES] = {2392, 9874},
    [LIMIT_USERS] = {74, 629},    [LIMIT_ELIGIBILITIES] = {50, 301},
    [LIMIT_ORDERS] = {180, 1620}, [LIMIT_IDEMPOTENCY] = {116, 190},
    [LIMIT_LEASES] = {183, 183},  [LIMIT_EVENTS] = {58, 2007},
};
/* The tables that no limit sizes: mainly the audit log, and changes of sales that wait for PostgreSQL. */
static const uint64_t fixed_sizes[2] = {9 * MIB, 38 * MIB};
#define RETURN_SIZE 685 /* a payment to return, with its notes */

#define PROCESS_SIZE     (48 * MIB)  /* code, connections and the checkpoint's queue */
#define DIRTY_PAGES_SIZE (512 * MIB) /* LMDB keeps up to this much of what a checkpoint changed */
#define LOG_WRITE_SIZE   4096        /* each write to the log is padded to a multiple of this */
#define SPARE_SEGMENTS   7           /* spare and partly used */
#define CHECKPOINT_SHARE 3           /* its file is at most this many times the state */
#define OPTION_VALUE_MAX                                                                           \
    (UINT64_C(1) << 44) /* larger options count as this, so that no sum overflows */

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t bounded(uint64_t option)
{
    return smaller(option, OPTION_VALUE_MAX);
}

uint64_t footprint_state(const struct command_limits *limits, enum filling filling)
{
    uint64_t size = fixed_sizes[filling];
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_EVENTS; i++) {
        size += command_limits_get(limits, i) * unit_sizes[i][filling];
    }
    if (filling == FILLING_LARGEST) {
        size += smaller(limits->orders_max, RETURNS_MAX) * RETURN_SIZE;
    }
    return size;
}

/* The entries that a node keeps, both in memory and on disk. */
static uint64_t log_size(const struct footprint *node, enum filling filling)
{
    uint64_t between = bounded(node->checkpoint_size);
    if (filling == FILLING_PLAIN) {
        return between;
    }
    uint64_t trailing = bounded(node->trailing_entries) * BATCH_SIZE_MAX;
    uint64_t held = bounded(node->catch_up_log_size);
    /* The log grows on while a checkpoint is written. */
    return 2 * between + (trailing > held ? trailing : held);
}

uint64_t footprint_memory(const struct footprint *node, enum filling filling)
{
    uint64_t state = footprint_state(&node->limits, filling);
    return PROCESS_SIZE + state + smaller(state, DIRTY_PAGES_SIZE) + log_size(node, filling);
}

uint64_t footprint_disk(const struct footprint *node, enum filling filling)
{
    uint64_t padding = 2 * bounded(node->checkpoint_entries) * LOG_WRITE_SIZE;
    return log_size(node, filling) + padding + SPARE_SEGMENTS * bounded(node->segment_size) +
           CHECKPOINT_SHARE * footprint_state(&node->limits, filling) + bounded(node->low_space);
}

#define LOWER  ", or lower orders-max, users-max and the other limits before the cluster is created"
#define STAYS  ", because a cluster's limits cannot be lowered"
#define MANUAL " (docs/operations/sizing.md)"

struct footprint_verdict footprint_judge(const struct footprint *node, bool in_force,
                                         enum resource resource, uint64_t available)
{
    static const char *const cures[2][2] = {
        [RESOURCE_MEMORY] = {"give the node more memory" LOWER MANUAL,
                             "give the node more memory" STAYS MANUAL},
        [RESOURCE_DISK] = {"give the node a larger disk" LOWER MANUAL,
                           "give the node a larger disk" STAYS MANUAL},
    };
    bool of_memory = resource == RESOURCE_MEMORY;
    uint64_t needed =
        of_memory ? footprint_memory(node, FILLING_PLAIN) : footprint_disk(node, FILLING_PLAIN);
    struct footprint_verdict v = {.cure = needed > available ? cures[resource][in_force] : NULL};
    snprintf(v.detail, sizeof v.detail,
             "the %s limits need %" PRIu64
             " MiB of %s when they are reached, and the %s has %" PRIu64 " MiB",
             in_force ? "cluster's" : "configured", (needed + MIB - 1) / MIB,
             of_memory ? "memory" : "disk space",
             of_memory ? "host or its control group" : "data directory's file system",
             available / MIB);
    return v;
}
