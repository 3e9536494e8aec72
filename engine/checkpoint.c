/* Checkpoints. The tables do the work of saving one (store/table.c). Loading takes its blocks, then
 * verifies all of it once.
 *
 * Where a block goes depends on the limits, which stand in the root block: that comes first. Failure
 * modes: a block of no table or of the wrong size, one before the root block, a digest or index that
 * differs. All mean the same to the caller: these blocks are no state, destroy the engine. */
#include "engine/checkpoint.h"

#include "base/bytes.h"
#include "base/pages.h"
#include "engine/engine.h"
#include "engine/recovery/hold.h"
#include "engine/state/index.h"
#include "engine/state/layout.h"
#include "proto/format.h"

void engine_checkpoint_begin(struct engine *e, engine_block_cb put, void *ctx)
{
    tables_checkpoint_begin(&e->tables, put, ctx);
}

size_t engine_checkpoint_step(struct engine *e, size_t blocks_max)
{
    return tables_checkpoint_step(&e->tables, blocks_max);
}

uint64_t engine_checkpoint_digest(const struct engine *e)
{
    CHECK(e->tables.checkpointing);
    CHECK(e->tables.frozen_left == 0);
    return e->tables.frozen_digest;
}

void engine_checkpoint_end(struct engine *e, bool durable)
{
    tables_checkpoint_end(&e->tables, durable);
}

bool engine_checkpoint_ready(const struct engine *e)
{
    return !e->tables.returning;
}

/* ---- loading ---- */

static bool limits_plausible(const struct root *r)
{
    struct command_limits l;
    limits_read(r, &l);
    for (enum engine_limit i = LIMIT_SKUS; i <= LIMIT_EVENTS; i++) {
        if (command_limits_get(&l, i) < 1 || command_limits_get(&l, i) > LIMIT_VALUE_MAX) {
            return false;
        }
    }
    return r->sales_max <= SALES_MAX && r->shards >= 1 && r->shards <= SHARDS_MAX;
}

static bool format_foreign(uint64_t format)
{
    return format < FORMAT_OLDEST || format > FORMAT_NEWEST;
}

uint64_t engine_block_format(const struct engine_block *block)
{
    _Static_assert(offsetof(struct root, format) == 0, "first in every format");
    return block->table == TABLE_ROOT && block->size >= sizeof(uint64_t) ? load_u64(block->data)
                                                                         : 0;
}

/* Records are never moved, so a table is filled up to the last one in use. */
static void expect_records(const struct engine *e)
{
    for (unsigned id = 1; id < TABLE_COUNT; id++) {
        const struct table *t = &e->tables.table[id];
        if (table_rows[id].format > 1) {
            continue; /* not known yet how much of it is used */
        }
        size_t used = (size_t)slab_of(e, id)->used_max + 1;
        pages_expect(t->data, (used < t->records_max ? used : t->records_max) * t->record_size);
    }
}

static bool root_loadable(const struct root *r)
{
    return r->initialized == 0 ||
           (r->initialized == 1 && !format_foreign(r->format) && limits_plausible(r));
}

int engine_judge_block(const struct engine_block *block)
{
    struct root root;
    if (block->table != TABLE_ROOT) {
        return 0;
    }
    if (block->number != 0 || block->size != sizeof root) {
        return -1;
    }
    memcpy(&root, block->data, sizeof root);
    return root_loadable(&root) ? 0 : -1;
}

static int load_root(struct engine *e, const struct engine_block *block)
{
    if (e->memory.base != NULL || tables_load(&e->tables, block) != 0) {
        return -1;
    }
    if (!root_loadable(e->root)) {
        return -1;
    }
    if (e->root->initialized == 0) {
        return 0;
    }
    state_place(e);
    expect_records(e);
    return 0;
}

int engine_load_block(struct engine *e, const struct engine_block *block)
{
    if (block->size == 0) {
        return block->table < TABLE_COUNT ? 0 : -1; /* absent and empty are the same */
    }
    if (block->table == TABLE_ROOT) {
        return load_root(e, block);
    }
    return e->memory.base != NULL ? tables_load(&e->tables, block) : -1;
}

/* The digest vouches for the content; this keeps the rebuild within its tables all the same. */
static bool slabs_plausible(const struct engine *e)
{
    for (enum table_id i = 0; i < TABLE_COUNT && e->memory.base != NULL; i++) {
        const struct slab *s = slab_of(e, i);
        uint32_t slots = e->tables.table[i].records_allowed;
        if (s->live > s->used_max || s->free > s->used_max ||
            (s->used_max != 0 && s->used_max >= slots)) {
            return false;
        }
    }
    return true;
}

int engine_load_check(struct engine *e, uint64_t index, uint64_t digest)
{
    bool good = engine_digest(e) == digest && e->root->index == index && slabs_plausible(e);
    return good ? 0 : -1;
}

void engine_load_index(struct engine *e, unsigned part)
{
    CHECK(part < ENGINE_LOAD_PARTS);
    if (e->root->initialized != 0) {
        indexes_fill(e, part);
    }
}

int engine_load_finish(struct engine *e, uint64_t index, uint64_t digest)
{
    if (engine_load_check(e, index, digest) < 0) {
        return -1;
    }
    for (unsigned part = 0; part < ENGINE_LOAD_PARTS; part++) {
        engine_load_index(e, part);
    }
    return 0;
}

void engine_rebase(struct engine *e, const uint8_t cluster_id[16], uint64_t tokens,
                   uint64_t generation, engine_block_cb put, void *ctx)
{
    CHECK(!e->tables.checkpointing);
    struct root *root = table_edit(&e->tables.table[TABLE_ROOT], 0);
    CHECK(root == e->root);
    memcpy(root->cluster_id, cluster_id, sizeof root->cluster_id);
    root->lease_token += tokens;
    hold_begin_restore(e, generation);
    put(ctx, &(struct engine_block){.table = TABLE_ROOT, .data = root, .size = sizeof *root});
    if (rule_in_force(e, RULE_RECOVERY_STATE_IS_EXPLICIT)) {
        const struct scalars *s = scalars_at(e, 0);
        put(ctx, &(struct engine_block){.table = TABLE_SCALARS, .data = s, .size = sizeof *s});
    }
}
