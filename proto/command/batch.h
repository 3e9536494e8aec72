/* batch: many commands in one log entry.
 *
 *     batch   = u8 version, 3 zero bytes, u32 count, i64 leader time (ms),
 *               count × (u32 size, command) */
#ifndef PROTO_BATCH_H
#define PROTO_BATCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BATCH_VERSION 1

/* Building a batch in a caller's buffer. */
struct batch_builder {
    uint8_t *data;
    size_t size, capacity;
    uint32_t count;
};
void batch_begin(struct batch_builder *b, void *buffer, size_t capacity);
/* Returns false when it does not fit any more (size or BATCH_COMMANDS_MAX): nothing is added. */
bool batch_add(struct batch_builder *b, const void *command, size_t size);
/* Seals with the leader's time and returns the size. */
size_t batch_end(struct batch_builder *b, int64_t leader_time_ms);

/* Reading one. */
struct batch_reader {
    int64_t leader_time_ms;
    uint32_t count;
    const uint8_t *at, *end;
};
/* Returns 0, or -1 when it is no batch of a known version. */
int batch_open(struct batch_reader *b, const void *data, size_t size);
/* Is there something in a committed batch that only another version of this program knows? Writes
 * what, in words, and returns -1; else 0. Looks at versions and kinds, and at COMMAND_FORMAT_RAISE,
 * which stands before all that a newer format allows. */
int batch_judge(const void *data, size_t size, char *what, size_t what_size);
/* Borrows the next command's bytes. Returns 1, 0 at the end, -1 when the batch is malformed. */
int batch_next(struct batch_reader *b, const void **command, size_t *size);

#endif
