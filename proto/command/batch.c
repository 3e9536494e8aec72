/* Owns: batches, which are log entries with many commands: building, reading, and what only another
 * version can read. */
#include <stdio.h>

#include "base/bytes.h"
#include "base/check.h"
#include "proto/command/batch.h"
#include "proto/command/command.h"
#include "proto/format.h"

#define BATCH_HEADER_SIZE 16

void batch_begin(struct batch_builder *b, void *buffer, size_t capacity)
{
    CHECK(capacity >= BATCH_HEADER_SIZE);
    *b = (struct batch_builder){buffer, BATCH_HEADER_SIZE, capacity, 0};
}

bool batch_add(struct batch_builder *b, const void *command, size_t size)
{
    if (b->count == BATCH_COMMANDS_MAX || b->capacity - b->size < size + sizeof(uint32_t)) {
        return false;
    }
    store_u32(b->data + b->size, (uint32_t)size);
    memcpy(b->data + b->size + sizeof(uint32_t), command, size);
    b->size += sizeof(uint32_t) + size;
    b->count++;
    return true;
}

size_t batch_end(struct batch_builder *b, int64_t leader_time_ms)
{
    store_u32(b->data, BATCH_VERSION); /* one byte, and three that are zero */
    store_u32(b->data + 4, b->count);
    store_u64(b->data + 8, (uint64_t)leader_time_ms);
    return b->size;
}

int batch_open(struct batch_reader *b, const void *data, size_t size)
{
    const uint8_t *p = data;
    if (size < BATCH_HEADER_SIZE || load_u32(p) != BATCH_VERSION ||
        load_u32(p + 4) > BATCH_COMMANDS_MAX) {
        return -1;
    }
    b->count = load_u32(p + 4);
    b->leader_time_ms = (int64_t)load_u64(p + 8);
    b->at = p + BATCH_HEADER_SIZE;
    b->end = p + size;
    return 0;
}

static uint32_t raised_format(const void *command, size_t size)
{
    struct command c = {.kind = 0};
    return command_decode(&c, command, size) == 0 && c.kind == COMMAND_FORMAT_RAISE
               ? c.format_raise.format
               : 0;
}

int batch_judge(const void *data, size_t size, char *what, size_t what_size)
{
    struct batch_reader b;
    const void *command;
    size_t command_size;
    if (size >= BATCH_HEADER_SIZE && load_u32(data) != BATCH_VERSION) {
        snprintf(what, what_size, "a batch of version %u, where version %u is known",
                 load_u32(data), (unsigned)BATCH_VERSION);
        return -1;
    }
    if (batch_open(&b, data, size) < 0) {
        return 0; /* damage, not age: not ours to name */
    }
    while (batch_next(&b, &command, &command_size) > 0) {
        uint8_t kind = command_kind_of(command, command_size);
        if (kind > COMMAND_KIND_MAX) {
            snprintf(what, what_size, "a command of kind %u, where kinds up to %d are known", kind,
                     COMMAND_KIND_MAX);
            return -1;
        }
        if (command_is_newer(command, command_size)) {
            snprintf(what, what_size, "a command of kind %u with a field that is not known", kind);
            return -1;
        }
        uint32_t format = kind == COMMAND_FORMAT_RAISE ? raised_format(command, command_size) : 0;
        if (format > FORMAT_NEWEST) {
            snprintf(what, what_size, "the change to format %u, where formats up to %u are known",
                     format, FORMAT_NEWEST);
            return -1;
        }
    }
    return 0;
}

int batch_next(struct batch_reader *b, const void **command, size_t *size)
{
    size_t left = (size_t)(b->end - b->at);
    if (b->count == 0) {
        return left < 8 ? 0 : -1; /* the log pads entries to a multiple of 8 */
    }
    if (left < sizeof(uint32_t) || left - sizeof(uint32_t) < load_u32(b->at)) {
        return -1;
    }
    *size = load_u32(b->at);
    *command = b->at + sizeof(uint32_t);
    b->at += sizeof(uint32_t) + *size;
    b->count--;
    return 1;
}
