/* checkpoint: saves the state as blocks (engine/store/block.h) while it keeps changing, and loads it again. */
#ifndef ENGINE_CHECKPOINT_H
#define ENGINE_CHECKPOINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/state/index.h"
#include "engine/store/block.h"

struct engine;

/* Freezes the set of blocks changed since the last successful checkpoint, as they are now, and
 * hands each to put, once, with its content of this moment: some by engine_checkpoint_step, and a
 * block that a later apply is about to change just before it does. One checkpoint at a time.
 * Constant time, once engine_checkpoint_ready. */
void engine_checkpoint_begin(struct engine *e, engine_block_cb put, void *ctx);
/* Hands over up to blocks_max more. Returns how many are left. */
size_t engine_checkpoint_step(struct engine *e, size_t blocks_max);
/* The digest of the state when it began. Known when the step has returned 0, until the end. */
uint64_t engine_checkpoint_digest(const struct engine *e);
/* Ends it. durable false: the next checkpoint takes these blocks again, and engine_settle puts them
 * back. Constant time. */
void engine_checkpoint_end(struct engine *e, bool durable);
/* False: blocks of a failed one are still to be put back, which the next begin would do at once. */
bool engine_checkpoint_ready(const struct engine *e);

/* ---- loading ---- */

/* Loading: an engine fresh from engine_create. The root block comes first; finish rebuilds and verifies.
 * Returns 0, or -1 when the blocks are no state of index and digest (then only destroy it). */
int engine_load_block(struct engine *e, const struct engine_block *block);
/* The format that a block says the state has, 0 for a block that does not tell (all but the root).
 * So that a newer state can be named as such before engine_load_block refuses it. */
uint64_t engine_block_format(const struct engine_block *block);
/* Whether a block says that the state has a format and limits that engine_load_block takes: 0, or
 * -1. 0 for a block that does not tell. Takes no memory: the tables of a state are reserved at once,
 * and not every host has room for them beside a state that is in use. */
int engine_judge_block(const struct engine_block *block);
int engine_load_finish(struct engine *e, uint64_t index, uint64_t digest);
/* The same in pieces, for a caller with threads: engine_load_check, and when that returned 0 each
 * part of engine_load_index once. Parts touch nothing that is another's: they may run at the same
 * time, on as many threads; nothing else may be asked of the engine meanwhile. */
int engine_load_check(struct engine *e, uint64_t index, uint64_t digest);
void engine_load_index(struct engine *e, unsigned part);

#define REBASE_BLOCKS_MAX 2

/* Makes a loaded state that of another cluster (a restored backup,
 * docs/internals/design/backups.md): its cluster id is this one from now on, it is on hold
 * (recovery/hold.h), and the next lease tokens are larger by at least `tokens` than they would
 * be, so that none is given twice. They are also larger than those of every cluster with a lower
 * `generation`, which counts from 1 and grows with each restore. At most REBASE_BLOCKS_MAX
 * blocks of the state change, and none is added: put gets them.
 * Deterministic: equal states stay equal. Before the first apply and outside of a checkpoint. */
void engine_rebase(struct engine *e, const uint8_t cluster_id[16], uint64_t tokens,
                   uint64_t generation, engine_block_cb put, void *ctx);

#endif
