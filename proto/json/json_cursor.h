/* json_cursor: a place in a JSON text, for readers that make no tree of it. */
#ifndef GATEWAY_JSON_CURSOR_H
#define GATEWAY_JSON_CURSOR_H

#include <stdbool.h>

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

#endif
