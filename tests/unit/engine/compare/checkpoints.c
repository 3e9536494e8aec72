/* Takes checkpoints in slices while commands go on, lets some fail, and restarts from them. */
#include <stdlib.h>

#include "engine/checkpoint.h"
#include "tests/unit/engine/compare/run.h"

static void stage(void *ctx, const struct engine_block *block)
{
    struct run *r = ctx;
    for (size_t i = 0; i < r->staged_count; i++) {
        EXPECT(r, r->staged[i].table != block->table || r->staged[i].number != block->number,
               "a block was handed over twice");
    }
    if (r->staged_count == r->staged_max) {
        r->staged_max = r->staged_max * 2 + 64;
        r->staged = realloc(r->staged, r->staged_max * sizeof *r->staged);
        CHECK(r->staged != NULL);
    }
    struct staged *s = &r->staged[r->staged_count++];
    s->table = block->table;
    s->number = block->number;
    s->size = block->size;
    if (block->size > 0) {
        memcpy(s->data, block->data, block->size);
    }
}

static struct engine *load(struct run *r, uint64_t index, uint64_t digest)
{
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_EVENTS; i++) { /* or none */
        command_limits_set(&r->store.room, i, one_in(r, 2) ? below(r, 100) : 0);
    }
    struct engine *e = block_store_load(&r->store, index, digest, one_in(r, 2));
    char text[256];
    EXPECT(r, engine_digest(e) == digest, "digest of a loaded engine");
    EXPECT(r, engine_index(e) == index, "index of a loaded engine");
    if (engine_check(e, text, sizeof text) != 0) {
        fail(r, "engine_check of a loaded engine: %s", text);
    }
    return e;
}

/* Ends the checkpoint under way; what a disk would hold afterwards is checked by loading it. */
void end_checkpoint(struct run *r)
{
    bool durable = !one_in(r, 4);
    while (durable && engine_checkpoint_step(r->engine, 3) > 0) {
    }
    EXPECT(r, !durable || engine_checkpoint_digest(r->engine) == r->frozen_digest,
           "digest of a checkpoint");
    engine_checkpoint_end(r->engine, durable);
    r->checkpointing = false;
    for (size_t i = 0; durable && i < r->staged_count; i++) {
        const struct staged *s = &r->staged[i];
        block_store_put(&r->store, &(struct engine_block){s->table, s->number, s->data, s->size});
    }
    r->staged_count = 0;
    seen.checkpoints++;
    if (durable) {
        engine_destroy(load(r, r->frozen_index, r->frozen_digest));
    }
}

static void begin_checkpoint(struct run *r)
{
    r->frozen_index = r->index;
    /* Of its twin, so that it has to work its own out while it goes on. */
    r->frozen_digest = engine_digest(r->second != NULL ? r->second : r->engine);
    engine_checkpoint_begin(r->engine, stage, r);
    r->checkpointing = true;
}

/* Restarts: the loaded engine takes the place of the main or of the second one. */
static void restart(struct run *r)
{
    if (r->checkpointing) {
        end_checkpoint(r);
    }
    engine_checkpoint_begin(r->engine, block_store_put, &r->store);
    while (engine_checkpoint_step(r->engine, 5) > 0) {
    }
    engine_checkpoint_end(r->engine, true);
    struct engine *loaded = load(r, r->index, engine_digest(r->engine));
    if (one_in(r, 2)) {
        struct engine *old = r->engine; /* the loaded one continues from the same checkpoint */
        r->engine = loaded;
        loaded = old;
    }
    engine_destroy(r->second);
    r->second = loaded;
    seen.restarts++;
}

void maybe_checkpoint(struct run *r)
{
    if (!r->checkpointing && one_in(r, 10)) {
        begin_checkpoint(r);
    } else if (r->checkpointing && one_in(r, 3)) {
        engine_checkpoint_step(r->engine, below(r, 6));
    } else if (r->checkpointing && one_in(r, 6)) {
        end_checkpoint(r);
    } else if (one_in(r, 20)) {
        restart(r);
    }
}
