/* See stored_text.h. */
#include "proto/record/stored_text.h"

#include <string.h>

#define ESCAPE_SIZE 6 /* \uXXXX */

bool stored_text_may_be_escaped(const char *encoding)
{
    return encoding != NULL && strcmp(encoding, "UTF8") != 0 && strcmp(encoding, "SQL_ASCII") != 0;
}

/* Returns the value of the escape at `at`, or 0 if there is none. */
static uint32_t read_escape(const char *at, const char *end)
{
    static const char digits[] = "0123456789abcdef";
    uint32_t value = 0;
    if (end - at < ESCAPE_SIZE || at[0] != '\\' || at[1] != 'u') {
        return 0;
    }
    for (int i = 2; i < ESCAPE_SIZE; i++) {
        const char *digit = memchr(digits, at[i], sizeof digits - 1);
        if (digit == NULL) {
            return 0;
        }
        value = value << 4 | (uint32_t)(digit - digits);
    }
    return value;
}

/* Reads an escaped character as UTF-8, or else one byte. Returns the number of bytes in out. */
static uint32_t read_next(const char **at, const char *end, char out[static 4])
{
    uint32_t c = read_escape(*at, end);
    uint32_t low = c >> 10 == 0xD800 >> 10 ? read_escape(*at + ESCAPE_SIZE, end) : 0;
    if (low >> 10 == 0xDC00 >> 10) {
        c = 0x10000 + ((c & 0x3FF) << 10 | (low & 0x3FF));
        *at += ESCAPE_SIZE;
    } else if (c < 0x80 || (c >= 0xD800 && c < 0xE000)) {
        out[0] = *(*at)++;
        return 1;
    }
    *at += ESCAPE_SIZE;
    uint32_t size = c < 0x800 ? 2 : c < 0x10000 ? 3 : 4;
    for (uint32_t i = size - 1; i > 0; i--, c >>= 6) {
        out[i] = (char)(0x80 | (c & 0x3F));
    }
    out[0] = (char)(0xF00 >> size | c);
    return size;
}

uint32_t stored_text_decode(char *text, uint32_t size)
{
    for (uint32_t i = 0; i < size; i++) {
        if ((text[i] & 0x80) != 0) {
            return size;
        }
    }
    uint32_t decoded = 0;
    for (const char *at = text; at < text + size;) {
        char bytes[4];
        uint32_t count = read_next(&at, text + size, bytes);
        memcpy(text + decoded, bytes, count);
        decoded += count;
    }
    return decoded;
}

struct reader {
    const char *at, *end;
    char bytes[4];
    uint32_t count, taken;
};

/* Returns the next decoded byte, or -1 at the end. */
static int read_byte(struct reader *r)
{
    if (r->taken == r->count) {
        if (r->at == r->end) {
            return -1;
        }
        r->count = read_next(&r->at, r->end, r->bytes);
        r->taken = 0;
    }
    return (unsigned char)r->bytes[r->taken++];
}

bool stored_text_equal(const char *a, const char *b)
{
    if (strcmp(a, b) == 0) {
        return true;
    }
    struct reader x = {.at = a, .end = a + strlen(a)}, y = {.at = b, .end = b + strlen(b)};
    for (int byte = 0; byte >= 0;) {
        byte = read_byte(&x);
        if (byte != read_byte(&y)) {
            return false;
        }
    }
    return true;
}
