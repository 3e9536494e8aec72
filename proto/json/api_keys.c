#include "proto/json/api_keys.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/str.h"

static int by_digest(const void *a, const void *b)
{
    const struct api_key *x = a, *y = b;
    return memcmp(x->digest, y->digest, sizeof x->digest);
}

/* Of API keys. */
static const struct {
    const char *name;
    enum role role;
} roles[] = {{"admin", ROLE_ADMIN},        {"backend", ROLE_BACKEND},   {"finance", ROLE_FINANCE},
             {"manager", ROLE_MANAGER},    {"operator", ROLE_OPERATOR}, {"payments", ROLE_PAYMENTS},
             {"shop", ROLE_SHOP},          {"support", ROLE_SUPPORT},   {"viewer", ROLE_VIEWER},
             {"warehouse", ROLE_WAREHOUSE}};

static bool parse_role(struct str word, enum role *role)
{
    for (size_t i = 0; i < ARRAY_COUNT(roles); i++) {
        if (str_equal(word, str_from(roles[i].name))) {
            *role = roles[i].role;
            return true;
        }
    }
    return false;
}

void roles_list(unsigned bits, char *buffer, size_t size)
{
    unsigned left = 0;
    size_t at = 0;
    buffer[0] = '\0';
    for (size_t i = 0; i < ARRAY_COUNT(roles); i++) {
        left += (bits & (unsigned)roles[i].role) != 0 ? 1 : 0;
    }
    for (size_t i = 0; i < ARRAY_COUNT(roles) && at < size; i++) {
        if ((bits & (unsigned)roles[i].role) != 0) {
            left--;
            at += (size_t)snprintf(buffer + at, size - at, "%s%s", roles[i].name,
                                   left > 1    ? ", "
                                   : left == 1 ? " or "
                                               : "");
        }
    }
}

static struct str next_word(struct str *line)
{
    const char *p = line->ptr, *end = p + line->len;
    while (p < end && (*p == ' ' || *p == '\t' || *p == '\r')) {
        p++;
    }
    const char *start = p;
    while (p < end && *p != ' ' && *p != '\t' && *p != '\r') {
        p++;
    }
    *line = (struct str){p, (uint32_t)(end - p)};
    return (struct str){start, (uint32_t)(p - start)};
}

static const char *parse_key_line(struct api_keys *k, struct str line)
{
    struct str name = next_word(&line), role = next_word(&line), hex = next_word(&line);
    struct api_key key;
    size_t size;
    if (name.len == 0) {
        return NULL;
    }
    if (k->count == API_KEYS_MAX) {
        return "there are more than 256 keys";
    }
    if (!str_is_identifier(name, ID_SIZE_MAX)) {
        return "the name is not a valid identifier";
    }
    if (!parse_role(role, &key.role)) {
        return "the role must be admin, backend, finance, manager, operator, payments, shop, "
               "support, viewer or warehouse";
    }
    if (hex.len != 64 ||
        sodium_hex2bin(key.digest, sizeof key.digest, hex.ptr, hex.len, NULL, &size, NULL) != 0 ||
        size != sizeof key.digest) {
        return "the third word is not a SHA-256 as 64 hex digits: printf %s \"$KEY\" | sha256sum";
    }
    struct str rest = next_word(&line); /* sha256sum names its input */
    if ((rest.len != 0 && !str_equal(rest, STR_LITERAL("-"))) || next_word(&line).len != 0) {
        return "there is text after the SHA-256; a comment begins with #";
    }
    str_copy(key.name, sizeof key.name, name);
    for (size_t i = 0; i < k->count; i++) {
        if (by_digest(&k->keys[i], &key) == 0) {
            return "this key is given twice";
        }
        if (strcmp(k->keys[i].name, key.name) == 0 && k->keys[i].role != key.role) {
            return "an earlier line gives this name a different role; all keys of one name must "
                   "have the same role";
        }
    }
    k->keys[k->count++] = key;
    return NULL;
}

int api_keys_parse(struct api_keys *k, struct str text, char *why, size_t why_size)
{
    uint32_t mark = str_mark_size(text);
    k->count = 0;
    unsigned number = 0;
    text = (struct str){text.ptr + mark, text.len - mark};
    if (memchr(text.ptr, '\0', text.len) != NULL) {
        snprintf(why, why_size, "it is not plain text, or it is UTF-16: save it as UTF-8");
        return -1;
    }
    while (text.len > 0) {
        const char *lf = memchr(text.ptr, '\n', text.len);
        uint32_t len = lf != NULL ? (uint32_t)(lf - text.ptr) : text.len;
        const char *comment = memchr(text.ptr, '#', len);
        struct str line = {text.ptr, comment != NULL ? (uint32_t)(comment - text.ptr) : len};
        uint32_t step = lf != NULL ? len + 1 : len;
        number++;
        const char *wrong = parse_key_line(k, line);
        if (wrong != NULL) {
            snprintf(why, why_size, "line %u: %s", number, wrong);
            return -1;
        }
        text = (struct str){text.ptr + step, text.len - step};
    }
    qsort(k->keys, k->count, sizeof k->keys[0], by_digest);
    return 0;
}

const struct api_key *api_keys_find(const struct api_keys *k, const uint8_t digest[static 32])
{
    struct api_key wanted;
    memcpy(wanted.digest, digest, sizeof wanted.digest);
    return bsearch(&wanted, k->keys, k->count, sizeof k->keys[0], by_digest);
}
