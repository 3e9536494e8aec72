#include "proto/record/sale_page.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "base/check.h"
#include "proto/format.h"

#define RULE(ID, name, syntax, size_max, format) {#name, PAGE_IS_##syntax, size_max, format},
const struct page_rule page_rules[PAGE_FIELD_COUNT] = {PAGE_FIELDS(RULE)};
#undef RULE

uint32_t sale_page_format(const struct sale_page *page)
{
    uint32_t format = FORMAT_INITIAL;
    for (int i = 0; i < PAGE_FIELD_COUNT; i++) {
        if ((page->named >> i & 1) != 0) {
            format = format_max(format, page_rules[i].format);
        }
    }
    return format;
}

static bool is_among(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static bool begins(struct str s, const char *front)
{
    return s.len >= strlen(front) && strncasecmp(s.ptr, front, strlen(front)) == 0;
}

struct str url_origin(struct str url)
{
    uint32_t host = begins(url, "https://") ? 8 : begins(url, "http://") ? 7 : 0, end = host;
    for (; host > 0 && end < url.len && !is_among(url.ptr[end], "/?#"); end++) {
        if (!isalnum((unsigned char)url.ptr[end]) && !is_among(url.ptr[end], ".-_:[]")) {
            return STR_LITERAL(""); /* also a user and a password */
        }
    }
    return (struct str){url.ptr, end > host ? end : 0};
}

bool language_is_tag(struct str s)
{
    uint32_t letters = 0;
    while (letters < s.len && isalpha((unsigned char)s.ptr[letters])) {
        letters++;
    }
    uint32_t behind = s.len > letters ? s.len - letters - 1 : 0; /* the dash */
    bool good = s.len <= LANGUAGE_SIZE_MAX && (letters == 2 || letters == 3) &&
                (s.len == letters || (s.ptr[letters] == '-' && behind >= 2 && behind <= 4));
    /* Browsers throw an error for other tags: a country, a script, or a region's number. */
    for (uint32_t i = letters + 1; good && i < s.len; i++) {
        good = behind == 3 ? isdigit((unsigned char)s.ptr[i]) : isalpha((unsigned char)s.ptr[i]);
    }
    return good;
}

static bool is_colour(struct str s)
{
    bool good = (s.len == 4 || s.len == 7) && s.ptr[0] == '#';
    for (uint32_t i = 1; good && i < s.len; i++) {
        good = isxdigit((unsigned char)s.ptr[i]);
    }
    return good;
}

/* Joiners and marks of direction are allowed: emoji and some scripts need them. */
static bool is_text(struct str s, const char *controls)
{
    bool good = str_is_utf8(s);
    for (uint32_t i = 0; good && i < s.len; i++) {
        unsigned char c = (unsigned char)s.ptr[i];
        good = (c >= ' ' && c != 0x7f) || is_among(s.ptr[i], controls);
    }
    return good;
}

static const char *trouble_of_url(struct str s)
{
    if (url_origin(s).len > 0) {
        bool good = is_text(s, "") && memchr(s.ptr, ' ', s.len) == NULL;
        return good ? NULL : "a URL without spaces: write each space as %20";
    }
    return s.len > 8 && (begins(s, "https://") || begins(s, "http://"))
               ? "a URL with a host and without a password; write a non-ASCII host name in "
                 "Punycode (xn--…)"
               : "a complete URL, such as https://shop.example/help";
}

/* NULL, or what it must be. */
static const char *trouble_of(const struct page_rule *r, struct str s)
{
    switch (r->syntax) {
    case PAGE_IS_LINE:
        return is_text(s, "") ? NULL : "one line of text in UTF-8";
    case PAGE_IS_PROSE:
        return is_text(s, "\r\n\t") ? NULL : "text in UTF-8";
    case PAGE_IS_URL:
        return trouble_of_url(s);
    case PAGE_IS_COLOUR:
        return is_colour(s) ? NULL : "a colour in hex digits, such as #7a1f5c";
    case PAGE_IS_LANGUAGE:
        return language_is_tag(s) ? NULL : "a language code, such as de or pt-BR";
    case PAGE_IS_ROBOTS:
        return str_equal(s, STR_LITERAL("index")) || str_equal(s, STR_LITERAL("noindex"))
                   ? NULL
                   : "index or noindex";
    }
    CHECK_UNREACHABLE();
}

bool sale_page_name(struct sale_page *page, enum page_field field, struct str text,
                    char why[static PAGE_WHY_SIZE])
{
    const struct page_rule *r = &page_rules[field];
    text = str_trim(text);
    const char *trouble = text.len > 0 ? trouble_of(r, text) : NULL;
    if (trouble != NULL) {
        snprintf(why, PAGE_WHY_SIZE, "This must be %s.", trouble);
        return false;
    }
    if (text.len > r->size_max) {
        snprintf(why, PAGE_WHY_SIZE, "This may have at most %u bytes of UTF-8; it has %u.",
                 r->size_max, text.len);
        return false;
    }
    page->texts[field] = text;
    page->named |= 1u << field;
    return true;
}
