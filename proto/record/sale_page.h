/* sale_page: what a shop says on the page of a sale: its name, pictures, colour and links. One row a field: the command, the
 * state, answers over HTTP and holdfastctl go through this list. docs/internals/design/checkout.md
 *
 * Wire and storage values: a field keeps its place, and new ones come last. */
#ifndef PROTO_SALE_PAGE_H
#define PROTO_SALE_PAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"
#include "proto/limits.h"

enum page_syntax {
    PAGE_IS_LINE,
    PAGE_IS_PROSE, /* several lines */
    PAGE_IS_URL,
    PAGE_IS_COLOUR,
    PAGE_IS_LANGUAGE,
    PAGE_IS_ROBOTS,
};

/* clang-format off */
#define PAGE_FIELDS(FIELD) \
    /*    id            name          syntax    bytes at most         since format */ \
    FIELD(SHOP,         shop,         LINE,     TITLE_SIZE_MAX,       4) \
    FIELD(DESCRIPTION,  description,  PROSE,    DESCRIPTION_SIZE_MAX, 4) \
    FIELD(PICTURE_URL,  picture_url,  URL,      URL_SIZE_MAX,         4) \
    FIELD(PICTURE_TEXT, picture_text, LINE,     TITLE_SIZE_MAX,       4) \
    FIELD(LOGO_URL,     logo_url,     URL,      URL_SIZE_MAX,         4) \
    FIELD(ACCENT,       accent,       COLOUR,   7,                    4) \
    FIELD(HOME_URL,     home_url,     URL,      URL_SIZE_MAX,         4) \
    FIELD(HELP_URL,     help_url,     URL,      URL_SIZE_MAX,         4) \
    FIELD(RETURNS_URL,  returns_url,  URL,      URL_SIZE_MAX,         4) \
    FIELD(TERMS_URL,    terms_url,    URL,      URL_SIZE_MAX,         4) \
    FIELD(PRIVACY_URL,  privacy_url,  URL,      URL_SIZE_MAX,         4) \
    FIELD(IMPRINT_URL,  imprint_url,  URL,      URL_SIZE_MAX,         4) \
    FIELD(PRICE_NOTE,   price_note,   LINE,     TITLE_SIZE_MAX,       4) \
    FIELD(LANGUAGE,     language,     LANGUAGE, LANGUAGE_SIZE_MAX,    4) \
    FIELD(ROBOTS,       robots,       ROBOTS,   7,                    4)
/* clang-format on */

#define PAGE_FIELD_ID(ID, name, syntax, size_max, format) PAGE_##ID,
enum page_field { PAGE_FIELDS(PAGE_FIELD_ID) PAGE_FIELD_COUNT };
#undef PAGE_FIELD_ID

/* Of all together. */
#define PAGE_FIELD_SIZE(ID, name, syntax, size_max, format) +(size_max)
#define PAGE_TEXTS_SIZE_MAX                                 (0 PAGE_FIELDS(PAGE_FIELD_SIZE))

/* By name and by number; empty: the shop has not said it. */
#define PAGE_FIELD_MEMBER(ID, name, syntax, size_max, format) struct str name;
struct sale_page {
    union {
        struct str texts[PAGE_FIELD_COUNT];
        struct {
            PAGE_FIELDS(PAGE_FIELD_MEMBER)
        };
    };
    /* Bits by enum page_field. Of a command: the fields that it changes. Of a view: those that are said for this sale, and
     * not for all. */
    uint32_t named;
};
#undef PAGE_FIELD_MEMBER

struct page_rule {
    const char *name;
    enum page_syntax syntax;
    uint32_t size_max;
    uint32_t format;
};
extern const struct page_rule page_rules[PAGE_FIELD_COUNT];

/* Names a field, with what somebody wrote, less the blanks around it; empty takes the field away. False: the field cannot
 * have this text, and a sentence says why. The state machine asks for less, so these rules need no data format. */
enum { PAGE_WHY_SIZE = 200 };
bool sale_page_name(struct sale_page *page, enum page_field field, struct str text,
                    char why[static PAGE_WHY_SIZE]);

/* The format that must be in force for the fields that the page names. */
uint32_t sale_page_format(const struct sale_page *page);

/* "https://shop.example:8443" of an address that the rules allow; empty: it is none. */
struct str url_origin(struct str url);

/* "de", "pt-BR", "zh-Hant". */
bool language_is_tag(struct str s);

#endif
