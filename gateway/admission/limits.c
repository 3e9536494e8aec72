/* Owns: the grammar of a limit. */
#include "gateway/admission/limits.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"

#define RATE_MAX 1000000000u /* a second */

static const char *const class_names[CLASSES] = {"orders", "reads",          "waits",  "forward",
                                                 "files",  "forward_events", "service"};
static const char *const subject_names[] = {"address", "user", "key", "all"};

const char *request_class_name(enum request_class c)
{
    return class_names[c];
}

static struct str next_word(struct str *rest)
{
    uint32_t end = 0;
    while (end < rest->len && rest->ptr[end] != ' ') {
        end++;
    }
    struct str word = {rest->ptr, end};
    end += end < rest->len ? 1 : 0;
    *rest = (struct str){rest->ptr + end, rest->len - end};
    return word;
}

/* Copies with single blanks, for the text is a name. False: too long, or not printable ASCII. */
static bool copy_words(struct limit *l, const char *text)
{
    size_t size = 0;
    for (const char *p = text; *p != '\0'; p++) {
        bool blank = *p == ' ' || *p == '\t';
        if (blank && (size == 0 || l->text[size - 1] == ' ')) {
            continue;
        }
        if (size == LIMIT_TEXT_SIZE_MAX || (!blank && (*p < '!' || *p > '~')) || *p == '"' ||
            *p == '\\') {
            return false;
        }
        l->text[size++] = blank ? ' ' : *p;
    }
    size -= size > 0 && l->text[size - 1] == ' ' ? 1 : 0;
    l->text[size] = '\0';
    return true;
}

static bool parse_subject(struct limit *l, struct str word)
{
    for (size_t i = 0; i < ARRAY_COUNT(subject_names); i++) {
        if (str_equal(word, str_from(subject_names[i]))) {
            l->subject = (enum limit_subject)i;
            return true;
        }
    }
    return false;
}

/* A class, any, or a method with the path behind it. */
static bool parse_object(struct limit *l, struct str word, struct str *rest,
                         limit_find_route find_route)
{
    l->classes = 1u << CLASS_ORDERS | 1u << CLASS_READS | 1u << CLASS_WAITS;
    l->route = -1;
    if (str_equal(word, STR_LITERAL("any"))) {
        /* A limit that all share would let forwarded requests crowd out orders. */
        l->classes |= l->subject == LIMIT_ADDRESS ? 1u << CLASS_FORWARD : 0;
        return true;
    }
    for (unsigned c = 0; c < CLASS_FILES; c++) {
        if (str_equal(word, str_from(class_names[c]))) {
            l->classes = 1u << c;
            l->with_token = c == CLASS_ORDERS;
            return true;
        }
    }
    l->classes |= 1u << CLASS_FILES;
    l->with_token = true;
    l->route = find_route(word, next_word(rest));
    return l->route >= 0;
}

/* "100/s" */
static bool parse_rate(struct limit *l, struct str word)
{
    const char *slash = memchr(word.ptr, '/', word.len);
    uint64_t count, unit_ns;
    if (slash == NULL || slash + 2 != word.ptr + word.len ||
        !str_to_u64((struct str){word.ptr, (uint32_t)(slash - word.ptr)}, &count) || count == 0) {
        return false;
    }
    unit_ns = slash[1] == 's'   ? 1000000000ull
              : slash[1] == 'm' ? 60000000000ull
              : slash[1] == 'h' ? 3600000000000ull
                                : 0;
    if (count > unit_ns / (1000000000u / RATE_MAX)) {
        return false;
    }
    l->rate.interval_ns = unit_ns / count;
    return l->rate.interval_ns > 0;
}

static bool parse_count(struct str *rest, uint32_t *count)
{
    uint64_t n;
    if (!str_to_u64(next_word(rest), &n) || n < 1 || n > 1000000) {
        return false;
    }
    *count = (uint32_t)n;
    return true;
}

/* What follows WHO and WHAT. NULL, or what is wrong. */
static const char *parse_amounts(struct limit *l, struct str rest)
{
    while (rest.len > 0) {
        struct str word = next_word(&rest);
        if (str_equal(word, STR_LITERAL("sale"))) {
            struct str sale = next_word(&rest);
            if (!str_is_name(sale, ID_SIZE_MAX) || !str_copy(l->sale, sizeof l->sale, sale)) {
                return "sale needs a sale ID";
            }
        } else if (str_equal(word, STR_LITERAL("burst"))) {
            if (!parse_count(&rest, &l->rate.burst)) {
                return "burst needs a number from 1 to 1000000";
            }
        } else if (str_equal(word, STR_LITERAL("at-once"))) {
            if (!parse_count(&rest, &l->at_once)) {
                return "at-once needs a number from 1 to 1000000";
            }
        } else if (!parse_rate(l, word)) {
            return "write a rate as 100/s, 100/m or 100/h; the other options are sale ID, burst N "
                   "and at-once N";
        }
    }
    if (l->rate.interval_ns == 0 && l->at_once == 0) {
        return "it sets no limit: add a rate such as 100/s, or at-once N";
    }
    if (l->rate.interval_ns == 0 && l->rate.burst != 0) {
        return "burst needs a rate such as 100/s";
    }
    return NULL;
}

bool limit_parse(struct limit *l, const char *text, limit_find_route find_route, char *why,
                 size_t why_size)
{
    const char *wrong = NULL;
    memset(l, 0, sizeof *l);
    if (!copy_words(l, text)) {
        wrong = "it must have at most 256 ASCII characters, without quotes or backslashes";
    } else {
        struct str rest = str_from(l->text);
        struct str who = next_word(&rest), what = next_word(&rest);
        if (!parse_subject(l, who)) {
            wrong = "it must begin with address, user, key or all";
        } else if (!parse_object(l, what, &rest, find_route)) {
            wrong =
                "the second word must be orders, reads, waits, forward, any, or a route such as "
                "POST /v1/orders";
        } else {
            wrong = parse_amounts(l, rest);
        }
    }
    if (l->rate.interval_ns != 0 && l->rate.burst == 0) {
        uint64_t second = 1000000000u / l->rate.interval_ns;
        l->rate.burst = second > 1 ? (uint32_t)(second < 1000000 ? second : 1000000) : 1;
    }
    if (wrong != NULL) {
        snprintf(why, why_size, "%s", wrong);
    }
    return wrong == NULL;
}
