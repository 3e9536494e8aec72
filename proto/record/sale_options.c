/* See sale_options.h. In the order in which a definition is read: what is wrong first is told.
 * The build links this file alone into write_sale_options, so it calls only the C library. */
#include "proto/record/sale_options.h"

#include <stddef.h>
#include <string.h>

#include "base/check.h"

#define TYPE_FLAG     SALE_OPTION_YES
#define TYPE_WORD     SALE_OPTION_WORD
#define TYPE_U32      SALE_OPTION_NUMBER
#define TYPE_U64      SALE_OPTION_NUMBER
#define TYPE_DURATION SALE_OPTION_NUMBER
#define TYPE_TIME     SALE_OPTION_TIME

/* clang-format off */
#define ROW(json, option, of_type, member, ...) \
    {.name = (json), .flag = (option), .type = (of_type), .at = offsetof(struct command_sale, member), \
     .size = sizeof(((struct command_sale *)0)->member), __VA_ARGS__},
#define EARLY(kind, member, record, field, term, json, option, ...) ROW(json, option, TYPE_##kind, member, __VA_ARGS__)
#define LATER(kind, member, option, heading, format, low, high, text) \
    ROW(#member, option, TYPE_##kind, member, .later = true, .nonzero_min = (low), .max = (high), .about = (text))

const struct sale_option sale_options[] = {
    ROW("title", "title", SALE_OPTION_TEXT, title, .max = TITLE_SIZE_MAX)
    ROW("currency", "currency", SALE_OPTION_CURRENCY, currency, .needed = true)
    SALE_EARLY_OPTIONS(EARLY)
    ROW("draw_source", "draw-source", SALE_OPTION_TEXT, draw_source, .max = DRAW_TEXT_SIZE_MAX)
    SALE_LATER_OPTIONS(LATER)
};
/* clang-format on */
const size_t sale_options_count = ARRAY_COUNT(sale_options);

const struct sale_option *sale_option_find(const char *name)
{
    for (size_t i = 0; i < sale_options_count; i++) {
        if (strcmp(sale_options[i].name, name) == 0) {
            return &sale_options[i];
        }
    }
    return NULL;
}

void *sale_option_member(const struct sale_option *o, struct command_sale *sale)
{
    return (char *)sale + o->at;
}

void sale_option_set(const struct sale_option *o, struct command_sale *sale, int64_t value)
{
    void *member = sale_option_member(o, sale);
    if (o->size == 1) { /* also yes or no */
        *(uint8_t *)member = (uint8_t)value;
    } else if (o->size == 4) {
        *(uint32_t *)member = (uint32_t)value;
    } else {
        *(int64_t *)member = value;
    }
}

const char *sale_option_word(const struct sale_option *o, int64_t value)
{
    return value >= o->min && value <= o->max ? o->words[value - o->min] : NULL;
}
