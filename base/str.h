/* A borrowed run of bytes: pointer and length, not NUL-terminated, never owned. */
#ifndef BASE_STR_H
#define BASE_STR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct str {
    const char *ptr;
    uint32_t len;
};

#define STR_LITERAL(literal) ((struct str){"" literal, (uint32_t)(sizeof(literal) - 1)})

/* Borrows a NUL-terminated string; NULL becomes the empty str. */
static inline struct str str_from(const char *cstring)
{
    return (struct str){cstring != NULL ? cstring : "",
                        cstring != NULL ? (uint32_t)strlen(cstring) : 0};
}

static inline bool str_equal(struct str a, struct str b)
{
    return a.len == b.len && (a.len == 0 || memcmp(a.ptr, b.ptr, a.len) == 0);
}

/* Copies at most size - 1 bytes and terminates. Returns true iff all of it fitted; size 0: false,
 * and nothing is written. */
static inline bool str_copy(char *to, size_t size, struct str from)
{
    if (size == 0) {
        return false;
    }
    size_t n = from.len < size ? from.len : size - 1;
    if (n > 0) {
        memcpy(to, from.ptr, n);
    }
    to[n] = '\0';
    return n == from.len;
}

/* Decimal digits and nothing else, 1 to 19 of them: true, and *value. */
bool str_to_u64(struct str s, uint64_t *value);

/* True iff the bytes are well-formed UTF-8 (RFC 3629: no surrogates, no overlong forms). */
bool str_is_utf8(struct str s);

/* The longest prefix of s that is well-formed UTF-8 and has at most size_max bytes. */
struct str str_utf8_prefix(struct str s, uint32_t size_max);

/* The byte-order mark of UTF-8, which some editors write in front of a file. */
#define STR_MARK "\xEF\xBB\xBF"
/* How many bytes the text's own mark has; 0: there is none. */
uint32_t str_mark_size(struct str s);

/* How many letters must be changed, added or removed to make b of a, for "did you mean"; SIZE_MAX when
 * one is longer than 40 bytes. */
size_t str_distance(struct str a, struct str b);

/* True iff s has 1..len_max bytes, all from [A-Za-z0-9._:@|+~-]: what idempotency keys and names of
 * API keys may consist of, and all ids under format 1. */
bool str_is_identifier(struct str s, uint32_t len_max);

/* True iff s has 1..len_max bytes of UTF-8 that can be seen, without a blank at its beginning or
 * end: what ids of SKUs, sales, users and leases may be. Every identifier is one. */
bool str_is_name(struct str s, uint32_t len_max);
/* Without what no name begins or ends with: blanks, line ends, invisible marks. Not UTF-8: as it is. */
struct str str_trim(struct str s);

#endif
