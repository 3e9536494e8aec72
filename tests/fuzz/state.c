/* Owns: applying the examples, gathering and sorting the blocks. */
#include "tests/fuzz/state.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "tests/fuzz/commands.h"
#include "tests/unit/engine/apply.h"

static void gather(void *ctx, const struct engine_block *block)
{
    struct state *s = ctx;
    if (block->size == 0) {
        return; /* what was there and is no more is not in a file */
    }
    CHECK(s->count < STATE_BLOCKS_MAX);
    struct state_block *b = &s->blocks[s->count++];
    b->table = block->table;
    b->number = block->number;
    b->size = block->size;
    memcpy(b->data, block->data, block->size);
}

static int by_key(const void *a, const void *b)
{
    const struct state_block *x = a, *y = b;
    uint64_t left = (uint64_t)x->table << 32 | x->number,
             right = (uint64_t)y->table << 32 | y->number;
    return (left > right) - (left < right);
}

struct state *state_make(void)
{
    struct state *s = calloc(1, sizeof *s);
    struct command c;
    CHECK(s != NULL);
    s->engine = engine_create();
    for (unsigned i = 0; commands_example(i, &c); i++) {
        apply_command(s->engine, ++s->index, 2000 + i, &c);
    }
    engine_checkpoint_begin(s->engine, gather, s);
    while (engine_checkpoint_step(s->engine, 100) > 0) {
    }
    engine_checkpoint_end(s->engine, false);
    qsort(s->blocks, s->count, sizeof s->blocks[0], by_key);
    s->digest = engine_digest(s->engine);
    return s;
}
