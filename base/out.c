#include "base/out.h"

#include <stdarg.h>
#include <stdio.h>

void out_u64(struct out *o, uint64_t value)
{
    char digits[20];
    size_t at = sizeof digits;
    do {
        digits[--at] = (char)('0' + value % 10);
        value /= 10;
    } while (value != 0);
    out_bytes(o, digits + at, sizeof digits - at);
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
