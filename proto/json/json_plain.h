/* json_plain: the bytes that stand for themselves in a JSON string, which is nearly all of them: printable ASCII
 * but for the quote and the backslash. Readers and the writer pass over them eight at a time. */
#ifndef PROTO_JSON_PLAIN_H
#define PROTO_JSON_PLAIN_H

#include "base/bytes.h"

/* How many of these eight bytes are plain, from the first on. Each term sets the highest bit of a byte that is not,
 * and only such a byte carries over into the next. */
static inline size_t json_plain_of_eight(const char *at)
{
    const uint64_t each = 0x0101010101010101u, bytes = load_u64(at);
    uint64_t control = bytes - ' ' * each, above = bytes | (bytes + each);
    uint64_t quote = (bytes ^ '"' * each) - each, backslash = (bytes ^ '\\' * each) - each;
    uint64_t others = (control | above | quote | backslash) & 0x80 * each;
    return others == 0 ? 8 : (size_t)__builtin_ctzll(others) / 8;
}

/* How many bytes at the beginning of the text are plain. */
static inline size_t json_plain_size(const char *text, size_t size)
{
    size_t at = 0;
    if (size < 8) {
        while (at < size && text[at] >= ' ' && text[at] <= '~' && text[at] != '"' &&
               text[at] != '\\') {
            at++;
        }
        return at;
    }
    for (; at + 8 < size; at += 8) {
        size_t plain = json_plain_of_eight(text + at);
        if (plain < 8) {
            return at + plain;
        }
    }
    return size - 8 + json_plain_of_eight(text + size - 8); /* overlaps what is known to be plain */
}

#endif
