/* reads: one call of each function by which a node reads the engine. */
#ifndef TESTS_BENCH_SCALE_READS_H
#define TESTS_BENCH_SCALE_READS_H

#include <stdint.h>

#include "engine/views.h"

/* What the call asks for. */
struct read_arguments {
    struct str id, user;
    uint64_t number;
    struct order_filter filter;
};

/* Returns 0 if the function found nothing, or answered no. */
typedef uint64_t (*read_function)(struct engine *e, const struct read_arguments *a);

/* By the function's name without "engine_"; NULL: there is none. */
read_function read_find(const char *name);

#endif
