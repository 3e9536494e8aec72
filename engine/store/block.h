/* block: the unit in which the state is hashed, saved and loaded. */
#ifndef ENGINE_BLOCK_H
#define ENGINE_BLOCK_H

#include <stdint.h>

/* The whole state is a set of blocks (table, number) of at most ENGINE_BLOCK_SIZE_MAX bytes. A
 * block that is absent is empty. Indexes and maps are rebuilt when loading. */
#define ENGINE_BLOCK_SIZE_MAX 1024

struct engine_block {
    uint32_t table;
    uint32_t number;
    const void *data; /* lent until return */
    uint32_t size;    /* 0: the block has become empty: delete it */
};
typedef void (*engine_block_cb)(void *ctx, const struct engine_block *block);

/* What a block adds to the digest of the state: engine_digest is the sum over all blocks, so a
 * stream of them can be judged without an engine. Of blocks as they are handed over: never all
 * zeros. */
uint64_t engine_block_digest(const struct engine_block *block);

#endif
