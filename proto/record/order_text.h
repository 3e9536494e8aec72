/* order_text: the texts that people give an order, with it or later. One row each: commands, the state, requests and
 * holdfastctl go through this list. A text is also an optional field (order_fields.h); see docs/internals/changing.md.
 *
 * Wire and storage values: a text keeps its place, and new ones come last. */
#ifndef PROTO_ORDER_TEXT_H
#define PROTO_ORDER_TEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"
#include "proto/limits.h"

/* clang-format off */
#define ORDER_FURTHER_TEXTS(TEXT) \
    TEXT(NOTE,      note,      120,                3,            true)
#define ORDER_TEXTS(TEXT) \
    /*   id         name       bytes at most       since format  buyers give it, too */ \
    TEXT(REFERENCE, reference, REFERENCE_SIZE_MAX, 2,            false) \
    ORDER_FURTHER_TEXTS(TEXT)
/* clang-format on */

#define ORDER_TEXT_ID(ID, name, size_max, format, by_buyers) ORDER_TEXT_##ID,
enum order_text { ORDER_TEXTS(ORDER_TEXT_ID) ORDER_TEXT_COUNT };
#undef ORDER_TEXT_ID

/* Members of a struct that has them, by name and by number; empty: there is none. */
#define ORDER_TEXT_MEMBER(ID, name, size_max, format, by_buyers) struct str name;
#define ORDER_TEXT_MEMBERS                                                                         \
    union {                                                                                        \
        struct str texts[ORDER_TEXT_COUNT];                                                        \
        struct {                                                                                   \
            ORDER_TEXTS(ORDER_TEXT_MEMBER)                                                         \
        };                                                                                         \
    }

/* Of all together. */
#define ORDER_TEXT_SIZE(ID, name, size_max, format, by_buyers) +(size_max)
#define ORDER_TEXTS_SIZE_MAX                                   (0 ORDER_TEXTS(ORDER_TEXT_SIZE))

struct order_text_rule {
    const char *name; /* of the field, the column and the option */
    uint32_t size_max;
    uint32_t format;
    bool by_buyers;
};
extern const struct order_text_rule order_text_rules[ORDER_TEXT_COUNT];

/* What somebody wrote, in place: what buyers write begins and ends with what can be seen. false: it cannot be this text,
 * and a sentence says why. */
enum { ORDER_TEXT_WHY_SIZE = 160 };
bool order_text_take(int i, struct str *s, char why[static ORDER_TEXT_WHY_SIZE]);

/* Whether there is one besides the reference. */
static inline bool order_texts_more(const struct str texts[static ORDER_TEXT_COUNT])
{
    bool any = false;
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        any = any || texts[i].len > 0;
    }
    return any;
}
/* The format that must be in force for those that are there; 1: there is none. */
uint32_t order_texts_format(const struct str texts[static ORDER_TEXT_COUNT]);
/* The same for a set of texts, as bits by enum order_text. */
uint32_t order_texts_given_format(uint32_t given);

#endif
