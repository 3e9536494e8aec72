/* See json_mend.h. */
#include "gateway/api/request/json_mend.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/str.h"

#define REPLACEMENT "\\uFFFD"
#define ESCAPE_SIZE 6 /* of \uXXXX */

/* A number grows by its two quotes, and has at least five digits then: 1e999. */
#define MENDED_SIZE_MAX(size) (2 * (size_t)(size) + 1)

struct mending {
    const char *at, *end;
    char *out;
};

static void keep(struct mending *m, size_t size)
{
    memcpy(m->out, m->at, size);
    m->out += size;
    m->at += size;
}

static void put(struct mending *m, const char *text)
{
    size_t size = strlen(text);
    memcpy(m->out, text, size);
    m->out += size;
}

/* The value of \uXXXX at this place; -1: there is none. */
static long escape_at(const struct mending *m, const char *at)
{
    char digits[5] = "";
    if (m->end - at < ESCAPE_SIZE || at[0] != '\\' || at[1] != 'u') {
        return -1;
    }
    memcpy(digits, at + 2, 4);
    return strspn(digits, "0123456789abcdefABCDEF") == 4 ? strtol(digits, NULL, 16) : -1;
}

static void mend_escape(struct mending *m)
{
    long value = escape_at(m, m->at);
    bool first = value >= 0xD800 && value <= 0xDBFF, second = value >= 0xDC00 && value <= 0xDFFF;
    long next = first ? escape_at(m, m->at + ESCAPE_SIZE) : -1;
    if (first && next >= 0xDC00 && next <= 0xDFFF) {
        keep(m, 2 * (size_t)ESCAPE_SIZE);
    } else if (value == 0 || first || second) {
        put(m, REPLACEMENT);
        m->at += ESCAPE_SIZE;
    } else {
        keep(m, m->end - m->at >= 2 ? 2 : 1);
    }
}

/* One character, which may have several bytes. */
static void mend_character(struct mending *m)
{
    size_t left = (size_t)(m->end - m->at);
    for (uint32_t size = 1; size <= 4 && size <= left; size++) {
        if (str_is_utf8((struct str){m->at, size}) && (unsigned char)*m->at >= ' ') {
            keep(m, size);
            return;
        }
    }
    put(m, "?");
    m->at++;
}

static void mend_text(struct mending *m)
{
    keep(m, 1);
    while (m->at < m->end && *m->at != '"') {
        if (*m->at == '\\') {
            mend_escape(m);
        } else {
            mend_character(m);
        }
    }
    keep(m, m->at < m->end ? 1 : 0);
}

static void mend_number(struct mending *m)
{
    size_t size = 0;
    while (m->at + size < m->end && strchr("+-.0123456789eE", m->at[size]) != NULL &&
           m->at[size] != '\0') {
        size++;
    }
    char *number =
        check_malloc(size + 1); /* strndup may look for an end that a body does not have */
    str_copy(number, size + 1, (struct str){m->at, (uint32_t)size});
    errno = 0;
    bool whole = strpbrk(number, ".eE") == NULL;
    bool fits =
        whole ? (strtoll(number, NULL, 10), errno != ERANGE) : isfinite(strtod(number, NULL));
    put(m, fits ? "" : "\"");
    keep(m, size);
    put(m, fits ? "" : "\"");
    free(number);
}

struct json_mended json_mend(struct str body)
{
    char *ptr = check_malloc(MENDED_SIZE_MAX(body.len));
    struct mending m = {body.ptr, body.ptr + body.len, ptr};
    m.at += str_mark_size(body);
    while (m.at < m.end) {
        if (*m.at == '"') {
            mend_text(&m);
        } else if (*m.at == '-' || (*m.at >= '0' && *m.at <= '9')) {
            mend_number(&m);
        } else {
            keep(&m, 1);
        }
    }
    return (struct json_mended){ptr, (size_t)(m.out - ptr)};
}
