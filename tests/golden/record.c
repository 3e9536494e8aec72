/* Records decisions (decisions.h) of whatever program it is linked into: record-decisions puts it
 * between a test of an earlier commit and that commit's engine. DECISIONS names the file, which
 * grows. DECISIONS_FORMAT: only runs that end in this data format are kept.
 *
 * A test may apply a batch to a second engine, too, which it has loaded from a checkpoint: the first
 * one counts. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/format.h"
#include "proto/limits.h"
#include "tests/golden/decisions.h"

#define STATE_EVERY 8 /* batches */

void __real_engine_apply(struct engine *e, uint64_t index, const void *batch, size_t size,
                         engine_reply_cb reply, void *ctx);
void __wrap_engine_apply(struct engine *e, uint64_t index, const void *batch, size_t size,
                         engine_reply_cb reply, void *ctx);

static FILE *run; /* in memory, until it is known to be kept */
static char *run_data;
static size_t run_size;
static uint64_t run_format;
static uint64_t last_index, batches;

struct tap {
    engine_reply_cb reply;
    void *ctx;
    uint8_t results[BATCH_COMMANDS_MAX];
    uint32_t count, sum;
};

static void tap_cb(void *ctx, uint32_t position, const struct reply *reply)
{
    struct tap *t = ctx;
    t->results[t->count++] = reply->result;
    t->sum = decisions_checksum(t->sum, reply);
    if (t->reply != NULL) {
        t->reply(t->ctx, position, reply);
    }
}

static void put(const void *data, size_t size)
{
    CHECK(fwrite(data, 1, size, run) == size);
}

static void end_run(void)
{
    if (run == NULL) {
        return;
    }
    CHECK(fclose(run) == 0);
    run = NULL;
    if (run_format == strtoull(getenv("DECISIONS_FORMAT"), NULL, 10)) {
        FILE *file = fopen(getenv("DECISIONS"), "ae");
        CHECK(file != NULL && fwrite(run_data, 1, run_size, file) == run_size);
        CHECK(fclose(file) == 0);
    }
    free(run_data);
}

static void begin_run(void)
{
    static bool asked;
    CHECK(asked || atexit(end_run) == 0);
    asked = true;
    end_run();
    run = open_memstream(&run_data, &run_size);
    CHECK(run != NULL);
    put(&(uint8_t){DECISIONS_RUN}, 1);
}

static void put_state(struct engine *e)
{
    uint8_t entry[9] = {DECISIONS_STATE};
    store_u64(entry + 1, engine_digest(e));
    put(entry, sizeof entry);
}

void __wrap_engine_apply(struct engine *e, uint64_t index, const void *batch, size_t size,
                         engine_reply_cb reply, void *ctx)
{
    static struct tap t;
    bool begins = engine_index(e) == 0;
    if (index <= last_index && !begins) {
        __real_engine_apply(e, index, batch, size, reply, ctx);
        return;
    }
    if (begins) {
        begin_run();
    }
    t = (struct tap){.reply = reply, .ctx = ctx};
    __real_engine_apply(e, index, batch, size, tap_cb, &t);
    uint8_t head[13] = {DECISIONS_BATCH}, sum[2];
    store_u64(head + 1, index);
    store_u32(head + 9, (uint32_t)size);
    store_u16(sum, (uint16_t)t.sum);
    put(head, sizeof head);
    put(batch, size);
    put(t.results, t.count);
    put(sum, sizeof sum);
    last_index = index;
    run_format = engine_format(e);
    if (++batches % STATE_EVERY == 0) {
        put_state(e);
    }
}

#if FORMAT_NEWEST >= 7 /* no earlier rule depends on the hold */
void __real_engine_rebase(struct engine *e, const uint8_t cluster_id[16], uint64_t tokens,
                          uint64_t generation, engine_block_cb block_cb, void *ctx);
void __wrap_engine_rebase(struct engine *e, const uint8_t cluster_id[16], uint64_t tokens,
                          uint64_t generation, engine_block_cb block_cb, void *ctx);

void __wrap_engine_rebase(struct engine *e, const uint8_t cluster_id[16], uint64_t tokens,
                          uint64_t generation, engine_block_cb block_cb, void *ctx)
{
    uint8_t numbers[16];
    store_u64(numbers, tokens);
    store_u64(numbers + 8, generation);
    put(&(uint8_t){DECISIONS_HOLD}, 1);
    put(cluster_id, 16);
    put(numbers, sizeof numbers);
    __real_engine_rebase(e, cluster_id, tokens, generation, block_cb, ctx);
}
#endif
