/* run: one run of the property test, and its comparisons of the engine with the model. */
#ifndef TESTS_UNIT_ENGINE_COMPARE_RUN_H
#define TESTS_UNIT_ENGINE_COMPARE_RUN_H

#include <inttypes.h>

#include "base/check.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/unit/engine/block_store.h"
#include "tests/unit/engine/model_parts.h"
#include "tests/unit/engine/random/commands.h"

#define BATCH_MAX 6

struct staged {
    uint32_t table, number, size;
    uint8_t data[ENGINE_BLOCK_SIZE_MAX];
};

/* What the engine has shown after a batch, by the model's numbers of the SKUs. */
struct books {
    struct sku_view skus[MODEL_SKUS_MAX];
    int64_t reserved[MODEL_SKUS_MAX], sold[MODEL_SKUS_MAX]; /* by the orders in memory */
};

struct run {
    uint64_t seed;
    uint64_t step;
    struct random_commands random;
    struct engine *engine, *second; /* second: loaded from a checkpoint, follows */
    struct model *model;
    struct fairness *fairness; /* NULL: no format of this program is checked */
    uint64_t index;
    struct reply got[BATCH_MAX], got_second[BATCH_MAX];
    struct reply wanted[BATCH_MAX];
    struct block_store store; /* the last durable checkpoint */
    struct staged *staged;
    size_t staged_count, staged_max;
    bool checkpointing;
    uint64_t frozen_index, frozen_digest;
    struct books books;
};

/* What all runs have reached. */
extern struct seen {
    uint64_t results[RESULT_MAX + 1], events[EVENT_KIND_MAX + 1], paths[PATH_COUNT];
    uint64_t audited, replays, checkpoints, restarts;
} seen;

/* check: the function it stands in, by which tests/planted asks for it. */
#define fail(run, ...) fail_of((run), __func__, __VA_ARGS__)

_Noreturn void __attribute__((format(printf, 3, 4)))
fail_of(const struct run *r, const char *check, const char *format, ...);

#define EXPECT(run, condition, what)                                                               \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fail(run, "%s:%d: %s: %s", __FILE__, __LINE__, what, #condition);                      \
        }                                                                                          \
    } while (0)

static inline uint32_t below(struct run *r, uint32_t bound)
{
    return (uint32_t)prng_below(&r->random.prng, bound);
}

static inline bool one_in(struct run *r, uint32_t n)
{
    return prng_one_in(&r->random.prng, n);
}

/* run.c */
void print_coverage(bool of_catalogue, bool demand);

/* books.c */
/* After compare_sku of all SKUs: each order, and then the units of all. */
void check_order_books(struct run *r, const struct order_view *v);
void check_stock_books(struct run *r, bool all_in_memory);
void check_event_books(struct run *r, const struct event_view *v);

/* sales.c */
void compare_sku(struct run *r, int i);
void compare_sale(struct run *r, int i);
void compare_users(struct run *r);
void compare_pages(struct run *r);
void compare_lines(struct run *r);

/* orders.c */
void compare_order(struct run *r, int i);
void compare_returns(struct run *r);
void compare_lists(struct run *r);
void compare_found(struct run *r);

/* events.c */
void compare_events(struct run *r);
void compare_audit_log(struct run *r);

/* checkpoints.c */
void end_checkpoint(struct run *r);
void maybe_checkpoint(struct run *r);

#endif
