/* Replays what an earlier release decided (decisions.h): the same replies, the same states.
 *
 * Usage: decisions FILE
 *
 * It fails when a rule has changed for the format that was in force: restarts replay old logs, and
 * nodes of both releases run side by side. The cure is to ask rule_in_force (engine/state/state.h), not
 * another file. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "engine/checkpoint.h"
#include "engine/engine.h"
#include "engine/state/status.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "tests/golden/decisions.h"

struct replay {
    struct engine *engine;
    unsigned run;
    uint64_t index;
    const uint8_t *results; /* of this batch */
    uint32_t count, sum;
    uint64_t batches, commands, states;
    uint64_t format; /* the newest that was in force */
    unsigned seen[COMMAND_KIND_MAX + 1], refused[RESULT_MAX + 1];
};

_Noreturn static void fail(const struct replay *r, const char *what)
{
    fprintf(stderr, "run %u, index %" PRIu64 ": %s\n", r->run, r->index, what);
    exit(1);
}

#define EXPECT(condition, ...)                                                                     \
    do {                                                                                           \
        if (!(condition)) {                                                                        \
            fprintf(stderr, __VA_ARGS__);                                                          \
            fputc('\n', stderr);                                                                   \
            exit(1);                                                                               \
        }                                                                                          \
    } while (0)

static void reply_cb(void *ctx, uint32_t position, const struct reply *reply)
{
    struct replay *r = ctx;
    if (reply->result != r->results[position]) {
        char what[128];
        snprintf(what, sizeof what, "command %u is answered %s, and was answered %s", position,
                 result_code((enum result)reply->result),
                 result_code((enum result)r->results[position]));
        fail(r, what);
    }
    r->sum = decisions_checksum(r->sum, reply);
    r->refused[reply->result]++;
    r->count++;
}

/* The fingerprint of a repeated command covers its bytes: they stay what they were. */
static void check_encoding(const struct replay *r, const void *command, size_t size)
{
    struct command c;
    uint8_t again[COMMAND_SIZE_MAX];
    if (command_decode(&c, command, size) != 0) {
        fail(r, "a command is refused that was well-formed");
    }
    if (command_encode(&c, again, sizeof again) != size || memcmp(again, command, size) != 0) {
        fail(r, "a command has other bytes than it had");
    }
}

static void replay_batch(struct replay *r, struct reader *in)
{
    struct batch_reader b;
    const void *command;
    size_t command_size;
    r->index = reader_u64(in);
    uint32_t size = reader_u32(in);
    const uint8_t *batch = reader_bytes(in, size);
    CHECK(batch != NULL && batch_open(&b, batch, size) == 0);
    uint32_t count = b.count;
    while (batch_next(&b, &command, &command_size) > 0) {
        check_encoding(r, command, command_size);
        r->seen[command_kind_of(command, command_size)]++;
    }
    r->results = reader_bytes(in, count);
    uint16_t sum = reader_u16(in);
    CHECK(!in->failed);
    r->count = r->sum = 0;
    engine_apply(r->engine, r->index, batch, size, reply_cb, r);
    CHECK(r->count == count);
    if ((uint16_t)r->sum != sum) {
        fail(r, "a reply has other fields than it had");
    }
    r->batches++;
    r->commands += count;
    r->format = engine_format(r->engine) > r->format ? engine_format(r->engine) : r->format;
}

static void ignore_block_cb(void *ctx, const struct engine_block *block)
{
    (void)ctx;
    (void)block;
}

static void replay_hold(struct replay *r, struct reader *in)
{
    const uint8_t *cluster_id = reader_bytes(in, 16);
    uint64_t tokens = reader_u64(in);
    uint64_t generation = reader_u64(in);
    CHECK(!in->failed);
    engine_rebase(r->engine, cluster_id, tokens, generation, ignore_block_cb, NULL);
}

static void replay_entry(struct replay *r, struct reader *in)
{
    switch (reader_u8(in)) {
    case DECISIONS_RUN:
        engine_destroy(r->engine);
        r->engine = engine_create();
        r->run++;
        return;
    case DECISIONS_BATCH:
        replay_batch(r, in);
        return;
    case DECISIONS_HOLD:
        replay_hold(r, in);
        return;
    case DECISIONS_STATE:
        if (engine_digest(r->engine) != reader_u64(in)) {
            fail(r, "the state is another one than it was");
        }
        r->states++;
        return;
    default:
        fail(r, "no entry of such a file");
    }
}

/* A recording that lacks a command or an answer of its format tests less than it seems to. */
static void check_coverage(const struct replay *r)
{
    static const struct {
        enum command_kind kind;
        enum result result;
    } newest[] = {[1] = {COMMAND_DIGEST_MARK, RESULT_CAPACITY},
                  [2] = {COMMAND_PAYMENT_REFUNDED, RESULT_PRICE_CHANGED},
                  [3] = {COMMAND_ORDER_DESCRIBE, RESULT_PRICE_CHANGED},
                  [4] = {COMMAND_PAGE_SET, RESULT_PRICE_CHANGED},
                  [5] = {COMMAND_PAYMENT_PROGRESS, RESULT_SKU_HAS_PARTS},
                  [6] = {COMMAND_PAYMENT_PROGRESS, RESULT_SKU_HAS_PARTS},
                  [7] = {COMMAND_DRAW_STORED, RESULT_SKU_HAS_PARTS},
                  [8] = {COMMAND_DRAW_STORED, RESULT_SKU_HAS_PARTS},
                  [9] = {COMMAND_SHIPPED_IMPORT, RESULT_NOT_ON_HAND}};
    CHECK(r->format < ARRAY_COUNT(newest));
    for (int kind = 1; kind <= (int)newest[r->format].kind; kind++) {
        EXPECT(r->seen[kind] > 0, "no command of kind %d", kind);
    }
    for (int result = 0; result <= (int)newest[r->format].result; result++) {
        EXPECT(r->refused[result] > 0, "no answer %s", result_code((enum result)result));
    }
}

int main(int argc, char **argv)
{
    static struct replay r;
    CHECK(argc == 2);
    FILE *f = fopen(argv[1], "re");
    CHECK(f != NULL && fseek(f, 0, SEEK_END) == 0);
    size_t size = (size_t)ftell(f);
    uint8_t *data = malloc(size);
    rewind(f);
    CHECK(data != NULL && fread(data, 1, size, f) == size);
    struct reader in = reader_init(data, size);
    while (reader_left(&in) > 0) {
        replay_entry(&r, &in);
    }
    engine_destroy(r.engine);
    free(data);
    fclose(f);
    check_coverage(&r);
    printf("%u runs, %" PRIu64 " batches, %" PRIu64 " commands, %" PRIu64 " states\n", r.run,
           r.batches, r.commands, r.states);
    return 0;
}
