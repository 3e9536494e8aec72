#include "tests/unit/engine/apply.h"

#include "base/check.h"
#include "engine/engine.h"
#include "proto/command/batch.h"

static void keep_reply(void *ctx, uint32_t position, const struct reply *reply)
{
    CHECK(position == 0);
    *(struct reply *)ctx = *reply;
}

struct reply apply_encoded(struct engine *e, uint64_t index, int64_t time_ms, const void *command,
                           size_t size)
{
    uint8_t batch[COMMAND_SIZE_MAX + 64];
    struct batch_builder b;
    struct reply reply = {0};
    batch_begin(&b, batch, sizeof batch);
    if (size > 0) {
        CHECK(batch_add(&b, command, size));
    }
    engine_apply(e, index, batch, batch_end(&b, time_ms), keep_reply, &reply);
    return reply;
}

struct reply apply_command(struct engine *e, uint64_t index, int64_t time_ms,
                           const struct command *c)
{
    uint8_t encoded[COMMAND_SIZE_MAX];
    size_t size = command_encode(c, encoded, sizeof encoded);
    CHECK(size > 0);
    return apply_encoded(e, index, time_ms, encoded, size);
}
