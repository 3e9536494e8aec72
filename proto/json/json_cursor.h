/* json_cursor: a place in a JSON text, for readers that make no tree of it. */
#ifndef GATEWAY_JSON_CURSOR_H
#define GATEWAY_JSON_CURSOR_H

#include <stdbool.h>

#include "proto/json/json_plain.h"

struct cursor {
    const char *at, *end;
};

static inline bool cursor_is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static inline void skip_space(struct cursor *c)
{
    while (c->at < c->end && cursor_is_space(*c->at)) {
        c->at++;
    }
}

/* Goes behind this character, if it comes next. */
static inline bool take(struct cursor *c, char wanted)
{
    skip_space(c);
    if (c->at == c->end || *c->at != wanted) {
        return false;
    }
    c->at++;
    return true;
}

/* A string without escapes. Whether it is UTF-8 is the caller's to check. */
static inline bool take_string(struct cursor *c, struct str *out)
{
    if (!take(c, '"')) {
        return false;
    }
    const char *at = c->at;
    for (;; at++) {
        at += json_plain_size(at, (size_t)(c->end - at));
        if (at == c->end || (unsigned char)*at < 0x80) {
            break;
        }
    }
    if (at == c->end || *at != '"') {
        return false;
    }
    *out = (struct str){c->at, (uint32_t)(at - c->at)};
    c->at = at + 1;
    return true;
}

static inline bool is_at_end(struct cursor *c)
{
    skip_space(c);
    return c->at == c->end;
}

#endif
