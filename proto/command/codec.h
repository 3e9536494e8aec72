/* codec: describes bytes once, and reads and writes them by the same description.
 *
 * A function goes through the fields of a struct in the order of their bytes, and says of each what it may be. With
 * `reading` it fills the struct, else it writes what the struct has, and changes nothing in it. What it may not be makes
 * the whole malformed in both directions, so that whatever is written can be read again. Within proto/ only. */
#ifndef PROTO_CODEC_H
#define PROTO_CODEC_H

#include "base/str.h"
#include "proto/limits.h"

#define CODEC_INLINE static inline __attribute__((always_inline))

struct codec {
    uint8_t *at, *end; /* only read from when reading */
    bool reading;
    bool failed; /* bytes are missing, or a value has another encoding than its own */
    bool wrong;  /* a value that is not allowed; begin with true to leave names unchecked */
    bool odd_id; /* an id that format 1 does not know */
};

static inline struct codec codec_reader(const void *data, size_t size)
{
    uint8_t *at = (uint8_t *)(uintptr_t)data;
    return (struct codec){at, at + size, true, false, false, false};
}

static inline struct codec codec_writer(void *out, size_t size)
{
    return (struct codec){out, (uint8_t *)out + size, false, false, false, false};
}

CODEC_INLINE size_t codec_left(const struct codec *c)
{
    return (size_t)(c->end - c->at);
}

CODEC_INLINE void code_rule(struct codec *c, bool holds)
{
    c->wrong |= !holds;
}

/* Each value has one encoding: fingerprints of commands compare bytes. */
CODEC_INLINE void code_only_if(struct codec *c, bool holds)
{
    c->failed |= !holds;
}

/* Whether fields follow that came later, and are only there if they are used. */
#define CODE_MORE(c, used) ((c)->reading ? codec_left(c) > 0 : (used))

/* Numbers, and arrays of bytes, as they are in memory. */
CODEC_INLINE void code_bytes(struct codec *c, void *value, size_t size)
{
    if (c->failed || codec_left(c) < size) {
        c->failed = true;
        if (c->reading) {
            memset(value, 0, size);
        }
        return;
    }
    if (c->reading) {
        memcpy(value, c->at, size);
    } else {
        memcpy(c->at, value, size);
    }
    c->at += size;
}

CODEC_INLINE void code_u8(struct codec *c, uint8_t *v, uint8_t min, uint8_t max)
{
    code_bytes(c, v, sizeof *v);
    code_rule(c, *v >= min && *v <= max);
}

CODEC_INLINE void code_u32(struct codec *c, uint32_t *v, uint32_t min, uint32_t max)
{
    code_bytes(c, v, sizeof *v);
    code_rule(c, *v >= min && *v <= max);
}

CODEC_INLINE void code_u64(struct codec *c, uint64_t *v, uint64_t min, uint64_t max)
{
    code_bytes(c, v, sizeof *v);
    code_rule(c, *v >= min && *v <= max);
}

CODEC_INLINE void code_i64(struct codec *c, int64_t *v, int64_t min, int64_t max)
{
    code_bytes(c, v, sizeof *v);
    code_rule(c, *v >= min && *v <= max);
}

/* A text of any kind, its length in a byte before it. Read ones borrow. Returns it: whoever looks at *s right after it was
 * written waits for memory. */
CODEC_INLINE struct str code_str(struct codec *c, struct str *s)
{
    struct str text = {"", 0};
    uint8_t len = 0;
    if (!c->reading) {
        text = *s;
        len = (uint8_t)text.len;
        code_only_if(c, text.len <= UINT8_MAX);
    }
    code_bytes(c, &len, sizeof len);
    code_only_if(c, len <= codec_left(c));
    if (c->failed) {
        len = 0;
    } else if (c->reading) {
        text = (struct str){(const char *)c->at, len};
    } else if (len > 0) {
        memcpy(c->at, text.ptr, len);
    }
    c->at += len;
    if (c->reading) {
        *s = text;
    }
    return text;
}

/* Of a SKU, sale, user or lease. */
CODEC_INLINE void code_id(struct codec *c, struct str *s)
{
    struct str id = code_str(c, s);
    if (!c->wrong && !str_is_identifier(id, ID_SIZE_MAX)) {
        c->odd_id = true;
        code_rule(c, str_is_name(id, ID_SIZE_MAX));
    }
}

void code_id_or_none(struct codec *c, struct str *s);
void code_key(struct codec *c, struct str *s); /* of a payment, or its event */
void code_key_or_none(struct codec *c, struct str *s);
void code_reference(struct codec *c, struct str *s);
void code_prose(struct codec *c, struct str *s, uint32_t size_max);
void code_long_prose(struct codec *c, struct str *s,
                     uint32_t size_max); /* its length has two bytes */
void code_flag(struct codec *c, bool *v);
void code_time(struct codec *c, int64_t *ms);
void code_currency(struct codec *c, char v[static CURRENCY_SIZE + 1]);

/* The last field, which came later: it is only there if it is not empty, or not 0. */
void code_later_prose(struct codec *c, struct str *s, uint32_t size_max);
void code_later_time(struct codec *c, int64_t *ms);

#endif
