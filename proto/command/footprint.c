#include "proto/command/footprint.h"

#include "proto/limits.h"

#define MIB (UINT64_C(1) << 20)

/* Bytes of tables and indexes for each unit of a limit: {plain, largest}. */
static const uint64_t unit_sizes[LIMIT_EVENTS + 1][2] = {
    [LIMIT_SKUS] = {296, 328},   [LIMIT_SALES] = {1800, 9030},
    [LIMIT_USERS] = {74, 629},   [LIMIT_ELIGIBILITIES] = {50, 260},
    [LIMIT_ORDERS] = {196, 940}, [LIMIT_IDEMPOTENCY] = {116, 190},
    [LIMIT_LEASES] = {183, 183}, [LIMIT_EVENTS] = {92, 1474},
};
#define RETURN_SIZE       685        /* a payment to return, with its notes */
#define FIXED_TABLES_SIZE (12 * MIB) /* those that no limit sizes, mainly the audit log */

#define PROCESS_SIZE     (48 * MIB) /* code, connections and the checkpoint's queue */
#define LOG_WRITE_SIZE   4096       /* each write to the log is padded to a multiple of this */
#define SPARE_SEGMENTS   7          /* spare and partly used */
#define CHECKPOINT_SHARE 3          /* its file is at most this many times the state */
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
    uint64_t size = FIXED_TABLES_SIZE;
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
    return PROCESS_SIZE + footprint_state(&node->limits, filling) + log_size(node, filling);
}

uint64_t footprint_disk(const struct footprint *node, enum filling filling)
{
    uint64_t padding = 2 * bounded(node->checkpoint_entries) * LOG_WRITE_SIZE;
    return log_size(node, filling) + padding + SPARE_SEGMENTS * bounded(node->segment_size) +
           CHECKPOINT_SHARE * footprint_state(&node->limits, filling) + bounded(node->low_space);
}
