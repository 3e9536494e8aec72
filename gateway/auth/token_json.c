/* See token_json.h. Whatever is no JSON stays for jansson to refuse. */
#include "gateway/auth/token_json.h"

#include <string.h>

#include "proto/json/json_cursor.h"

/* Behind the closing quote. */
static bool skip_string(struct cursor *c)
{
    if (!take(c, '"')) {
        return false;
    }
    while (c->at < c->end && *c->at != '"') {
        c->at += *c->at == '\\' && c->at + 1 < c->end ? 2 : 1;
    }
    return take(c, '"');
}

/* Behind the value, which begins here. */
static bool skip_value(struct cursor *c)
{
    size_t depth = 0;
    do {
        skip_space(c);
        if (c->at == c->end) {
            return false;
        }
        if (*c->at == '"') {
            if (!skip_string(c)) {
                return false;
            }
        } else if (strchr("[{", *c->at) != NULL && *c->at != '\0') {
            depth++;
            c->at++;
        } else if (depth > 0 && strchr("]}", *c->at) != NULL && *c->at != '\0') {
            depth--;
            c->at++;
        } else if (depth > 0 && (*c->at == ',' || *c->at == ':')) {
            c->at++;
        } else {
            const char *begin = c->at;
            while (c->at < c->end && !cursor_is_space(*c->at) &&
                   (*c->at == '\0' || strchr(",:[]{}\"", *c->at) == NULL)) {
                c->at++;
            }
            if (c->at == begin) {
                return false;
            }
        }
    } while (depth > 0);
    return true;
}

/* A name with escapes can be any: it counts as wanted. */
static bool is_wanted(const char *name, size_t size, const char *const *names)
{
    bool found = memchr(name, '\\', size) != NULL;
    for (; *names != NULL && !found; names++) {
        found = strlen(*names) == size && memcmp(*names, name, size) == 0;
    }
    return found;
}

json_t *token_json_load(uint8_t *text, size_t size, const char *const *names)
{
    const char *begin = (const char *)text;
    struct cursor c = {begin, begin + size};
    bool more = take(&c, '{');
    while (more) {
        skip_space(&c);
        const char *name = c.at + 1;
        more = skip_string(&c);
        size_t name_size = more ? (size_t)(c.at - 1 - name) : 0;
        more = more && take(&c, ':');
        skip_space(&c);
        const char *value = c.at;
        more = more && skip_value(&c);
        if (more && !is_wanted(name, name_size, names)) {
            memset(text + (value - begin), ' ', (size_t)(c.at - value));
            text[value - begin] = '0';
        }
        more = more && take(&c, ',');
    }
    json_t *root = json_loadb(begin, size, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, NULL);
    if (root != NULL && !json_is_object(root)) {
        json_decref(root);
        return NULL;
    }
    return root;
}
