/* Writes the state of a replay as a snapshot file.
 *
 * The engine hands over only the blocks that changed since it was loaded. They are sorted and
 * merged with the blocks of the loaded snapshot, in two passes, because the header comes first and
 * holds the number of blocks. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/crc32c.h"
#include "engine/checkpoint.h"
#include "engine/state/status.h"
#include "server/group/checkpoint_driver.h"
#include "server/start/replay_internal.h"

#define CHUNK_SIZE (1u << 20)

struct change {
    struct engine_block block; /* first, for compare_blocks */
    void *copy;                /* of its data */
};

struct merge {
    struct change *changed;
    size_t count, capacity, merged;
    uint64_t blocks, digest;        /* of the output of this pass */
    struct snapshot_writer *writer; /* NULL in the first pass */
    struct text chunk;
    char write_error[SNAPSHOT_ERROR_SIZE];
};

static void collect_cb(void *ctx, const struct engine_block *block)
{
    struct merge *m = ctx;
    if (m->count == m->capacity) {
        m->capacity = 2 * m->capacity + 256;
        m->changed = check_realloc(m->changed, m->capacity * sizeof *m->changed);
    }
    struct change *change = &m->changed[m->count++];
    *change = (struct change){.block = *block};
    if (block->size > 0) {
        change->copy = memcpy(check_malloc(block->size), block->data, block->size);
    }
    change->block.data = change->copy;
}

static int compare_blocks(const void *left, const void *right)
{
    const struct engine_block *a = left;
    const struct engine_block *b = right;
    if (a->table != b->table) {
        return a->table < b->table ? -1 : 1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

static void collect_changes(struct merge *m, struct engine *engine)
{
    engine_checkpoint_begin(engine, collect_cb, m);
    while (engine_checkpoint_step(engine, 4096) > 0) {
    }
    engine_checkpoint_end(engine, true);
    if (m->count > 0) {
        qsort(m->changed, m->count, sizeof *m->changed, compare_blocks);
    }
}

static int flush_chunk(struct merge *m)
{
    if (m->chunk.len == 0) {
        return 0;
    }
    int result = snapshot_writer_put(m->writer, m->chunk.data, m->chunk.len,
                                     crc32c(0, m->chunk.data, m->chunk.len), m->write_error);
    text_clear(&m->chunk);
    return result;
}

static int emit(struct merge *m, const struct engine_block *block)
{
    if (block->size == 0) {
        return 0;
    }
    m->blocks++;
    m->digest += engine_block_digest(block);
    if (m->writer == NULL) {
        return 0;
    }
    const uint32_t head[3] = {block->table, block->number, block->size};
    text_append(&m->chunk, head, sizeof head);
    text_append(&m->chunk, block->data, block->size);
    return m->chunk.len >= CHUNK_SIZE ? flush_chunk(m) : 0;
}

static int merge_cb(void *ctx, const struct engine_block *old)
{
    struct merge *m = ctx;
    bool is_replaced = false;
    while (m->merged < m->count && compare_blocks(&m->changed[m->merged].block, old) <= 0) {
        is_replaced = compare_blocks(&m->changed[m->merged].block, old) == 0;
        if (emit(m, &m->changed[m->merged++].block) < 0) {
            return -1;
        }
    }
    return is_replaced ? 0 : emit(m, old);
}

static int merge_pass(struct merge *m, const char *base, uint64_t digest, char *error)
{
    struct snapshot_reader *reader;
    struct snapshot_header header;
    m->merged = 0;
    m->blocks = 0;
    m->digest = 0;
    if (snapshot_reader_open(base, &reader, &header, error) < 0) {
        return -1;
    }
    int result = snapshot_reader_blocks(reader, merge_cb, m, error);
    snapshot_reader_close(reader);
    while (result == 0 && m->merged < m->count) {
        result = emit(m, &m->changed[m->merged++].block);
    }
    result = result < 0 ? result : flush_chunk(m);
    if (m->write_error[0] != '\0') {
        return backup_fail(error, "%s", m->write_error);
    }
    if (result == 0 && m->digest != digest) {
        return backup_fail(error, "%s: changed while it was being replayed", base);
    }
    return result;
}

static int write_file(struct merge *m, const char *base, const char *path,
                      struct snapshot_header *header, char *error)
{
    if (merge_pass(m, base, header->digest, error) < 0) {
        return -1;
    }
    header->blocks_count = m->blocks;
    if (snapshot_writer_open(path, false, header, &m->writer, error) < 0) {
        return -1;
    }
    if (merge_pass(m, base, header->digest, error) < 0) {
        snapshot_writer_abort(m->writer);
        return -1;
    }
    return snapshot_writer_commit(m->writer, error);
}

/* Accepts the file of an earlier run with the same target. */
static int reuse_file(struct replay *r, const char *path, struct snapshot_header *header,
                      char *error)
{
    struct snapshot_reader *reader;
    if (replay_match(r, path, error) < 0 ||
        snapshot_reader_open(path, &reader, header, error) < 0) {
        return backup_fail(error, "%s: already exists with other contents; choose another name",
                           path);
    }
    snapshot_reader_close(reader);
    return 0;
}

int replay_save(struct replay *r, const char *path, struct snapshot_header *header,
                char error[static BACKUP_ERROR_SIZE])
{
    struct stat st;
    char violation[256];
    if (lstat(path, &st) == 0) {
        return reuse_file(r, path, header, error);
    }
    if (engine_check_data(r->engine, violation, sizeof violation) > 0) {
        return backup_fail(error, "%s: the replayed state violates an invariant: %s",
                           r->folder->path, violation);
    }
    *header = (struct snapshot_header){.index = engine_index(r->engine),
                                       .term = r->position.term,
                                       .digest = engine_digest(r->engine),
                                       .time_ms = engine_time_ms(r->engine),
                                       .wall_ms = clock_wall_ms(),
                                       .node_id = r->node_id,
                                       .version = HOLDFAST_VERSION};
    memcpy(header->cluster_id, r->folder->cluster_id, sizeof header->cluster_id);
    header->position_size = (uint32_t)position_encode(&r->position, header->position);
    struct merge m = {0};
    collect_changes(&m, r->engine);
    int result = write_file(&m, r->base->path, path, header, error);
    for (size_t i = 0; i < m.count; i++) {
        free(m.changed[i].copy);
    }
    free(m.changed);
    text_close(&m.chunk);
    return result;
}
