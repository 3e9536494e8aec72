/* out: bytes of an answer under construction. Starts in memory that its owner embeds and moves to
 * the heap only when an answer outgrows it, so that the small answers of the hot path cost no
 * allocation. Not NUL-terminated. */
#ifndef GATEWAY_OUT_H
#define GATEWAY_OUT_H

#include <stdlib.h>

#include "base/check.h"
#include "base/str.h"

struct out {
    char *data;
    size_t size, capacity;
    char *initial; /* the embedded memory; data differs from it once grown */
};

static inline void out_init(struct out *o, char *memory, size_t capacity)
{
    *o = (struct out){memory, 0, capacity, memory};
}

static inline void out_close(struct out *o)
{
    if (o->data != o->initial) {
        free(o->data);
    }
    o->data = o->initial;
    o->size = 0;
}

/* The content is somebody's constant: it is not copied unless something is added. */
static inline void out_lend(struct out *o, const void *data, size_t size)
{
    out_close(o);
    out_init(o, (char *)(uintptr_t)data, size);
    o->size = size;
}

/* For out_reserve: moves the bytes to where size more fit. */
void out_enlarge(struct out *o, size_t size);

/* Room for size more bytes; add them with out_grow. Out of memory aborts. */
static inline char *out_reserve(struct out *o, size_t size)
{
    if (__builtin_expect(o->capacity - o->size < size, 0)) {
        out_enlarge(o, size);
    }
    return o->data + o->size;
}

static inline void out_grow(struct out *o, size_t size)
{
    o->size += size;
}

static inline void out_bytes(struct out *o, const void *data, size_t size)
{
    char *to = out_reserve(o, size);
    if (size > 0) {
        memcpy(to, data, size);
    }
    o->size += size;
}

static inline void out_str(struct out *o, struct str s)
{
    out_bytes(o, s.ptr, s.len);
}

#define out_literal(o, literal) out_bytes(o, "" literal, sizeof(literal) - 1)

static inline void out_char(struct out *o, char c)
{
    *out_reserve(o, 1) = c;
    o->size++;
}

#define OUT_NUMBER_SIZE_MAX 20 /* of 64 bits in decimal, with or without a sign */

static inline size_t out_count_digits(uint64_t value)
{
    size_t count = 1;
    for (uint64_t limit = 10; count < OUT_NUMBER_SIZE_MAX && value >= limit; limit *= 10) {
        count++;
    }
    return count;
}

/* Writes a number into reserved memory, and returns its end. The digits go straight to their places: to copy bytes that were
 * just written one by one, a processor waits. */
static inline char *out_write_u64(char *to, uint64_t value)
{
    char *end = to + out_count_digits(value);
    for (char *at = end; value >= 10; value /= 10) {
        *--at = (char)('0' + value % 10);
    }
    *to = (char)('0' + value);
    return end;
}

static inline char *out_write_i64(char *to, int64_t value)
{
    if (value < 0) {
        *to = '-';
        return out_write_u64(to + 1, 0 - (uint64_t)value);
    }
    return out_write_u64(to, (uint64_t)value);
}

/* Decimal. */
void out_u64(struct out *o, uint64_t value);
void out_i64(struct out *o, int64_t value);
/* As printf. Not for the hot path. */
void out_format(struct out *o, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
