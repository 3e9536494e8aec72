#include "proto/record/order_text.h"

#include <stdio.h>

#include "proto/format.h"

#define RULE(ID, name, size_max, format, by_buyers) {#name, size_max, format, by_buyers},
const struct order_text_rule order_text_rules[ORDER_TEXT_COUNT] = {ORDER_TEXTS(RULE)};
#undef RULE

bool order_text_take(int i, struct str *s, char why[static ORDER_TEXT_WHY_SIZE])
{
    const struct order_text_rule *r = &order_text_rules[i];
    *s = r->by_buyers ? str_trim(*s) : *s;
    if (str_is_name(*s, r->size_max) || (s->len == 0 && r->by_buyers)) {
        return true;
    }
    if (s->len > r->size_max) {
        snprintf(why, ORDER_TEXT_WHY_SIZE,
                 "A %s can have at most %u bytes of UTF-8; this one has %u.", r->name, r->size_max,
                 s->len);
    } else {
        snprintf(why, ORDER_TEXT_WHY_SIZE, "A %s must be one line of visible text%s.", r->name,
                 r->by_buyers ? ": this one contains a line break or an invisible character"
                              : ", not empty, and without leading or trailing spaces");
    }
    return false;
}

uint32_t order_texts_given_format(uint32_t given)
{
    uint32_t format = FORMAT_INITIAL;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        if ((given >> i & 1) != 0) {
            format = format_max(format, order_text_rules[i].format);
        }
    }
    return format;
}

uint32_t order_texts_format(const struct str texts[static ORDER_TEXT_COUNT])
{
    uint32_t given = 0;
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        given |= texts[i].len > 0 ? 1u << i : 0;
    }
    return order_texts_given_format(given);
}
