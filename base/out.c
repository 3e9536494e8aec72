#include "base/out.h"

#include <stdarg.h>
#include <stdio.h>

void out_enlarge(struct out *o, size_t size)
{
    size_t capacity = o->capacity * 2;
    while (capacity - o->size < size) {
        capacity *= 2;
    }
    char *grown = check_malloc(capacity);
    memcpy(grown, o->data, o->size);
    if (o->data != o->initial) {
        free(o->data);
    }
    o->data = grown;
    o->capacity = capacity;
}

void out_u64(struct out *o, uint64_t value)
{
    char *start = out_reserve(o, out_count_digits(value));
    out_grow(o, (size_t)(out_write_u64(start, value) - start));
}

void out_i64(struct out *o, int64_t value)
{
    if (value < 0) {
        out_char(o, '-');
        out_u64(o, 0 - (uint64_t)value);
    } else {
        out_u64(o, (uint64_t)value);
    }
}

void out_format(struct out *o, const char *format, ...)
{
    va_list args, again;
    va_start(args, format);
    va_copy(again, args);
    size_t size = (size_t)vsnprintf(NULL, 0, format, args);
    (void)vsnprintf(out_reserve(o, size + 1), size + 1, format, again);
    out_grow(o, size);
    va_end(again);
    va_end(args);
}
