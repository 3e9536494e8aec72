/* The body of ORDER_PLACE, and the parts that other bodies share with it. It is inline so that command.c gets one copy that
 * only reads and one that only writes. Within proto/ only. */
#ifndef PROTO_COMMAND_PLACE_H
#define PROTO_COMMAND_PLACE_H

#include "proto/command/command_internal.h"

/* Behind the reference of an ORDER_PLACE, if it uses one of them or names a price: a mask. With texts or extras,
 * PLACE_PRICE says whether the price is there; else it ends the body, or is not there. */
enum { PLACE_OR_LINE = 1, PLACE_PRICE = 2, PLACE_TEXTS = 4, PLACE_EXTRAS = 8 };

static const struct str no_text = {"", 0};

enum line_prices { WITHOUT_PRICES, WITH_PRICES };

CODEC_INLINE void code_line(struct codec *c, struct command_line *l, enum line_prices prices)
{
    code_id(c, &l->sku);
    uint32_t word = c->reading ? 0 : l->quantity | (l->has_price ? COMMAND_LINE_HAS_PRICE : 0);
    code_bytes(c, &word, sizeof word);
    if (c->reading) {
        l->quantity = word & ~COMMAND_LINE_HAS_PRICE;
        l->has_price = (word & COMMAND_LINE_HAS_PRICE) != 0;
        l->unit_price = 0;
    }
    code_rule(c, l->quantity >= 1 && l->quantity <= QUANTITY_MAX);
    if (l->has_price) {
        code_rule(c, prices == WITH_PRICES);
        code_i64(c, &l->unit_price, 0, UNIT_PRICE_MAX);
    }
}

CODEC_INLINE void code_lines(struct codec *c, struct command_line lines[static ORDER_LINES_MAX],
                             uint8_t *count, uint8_t min, enum line_prices prices)
{
    code_u8(c, count, min, ORDER_LINES_MAX);
    code_only_if(c, *count <= ORDER_LINES_MAX);
    for (uint32_t i = 0; !c->failed && i < *count; i++) {
        code_line(c, &lines[i], prices);
    }
}

/* Ends a body, and is only there if it is used. */
CODEC_INLINE void code_price(struct codec *c, struct command_price *p)
{
    bool agreed = CODE_MORE(c, p->agreed);
    if (c->reading) {
        *p = (struct command_price){agreed, 0};
    }
    if (agreed) {
        code_i64(c, &p->amount_max, 0, INT64_MAX);
    }
    code_rule(c, agreed || p->amount_max == 0);
}

/* What a mask says: the price, and texts. */
void command_code_masked(struct codec *c, struct command *p, uint64_t mask,
                         struct command_price *price, struct str texts[static ORDER_TEXT_COUNT]);

CODEC_INLINE void code_order_place(struct codec *c, struct command *p)
{
    struct command_price *price = &p->order_place.price;
    struct str *texts = p->order_place.texts;
    code_id(c, &p->order_place.sale);
    code_id(c, &p->order_place.user);
    code_lines(c, p->order_place.lines, &p->order_place.lines_count, 1, WITH_PRICES);
    bool newer = CODE_MORE(c, command_place_is_newer(p)), has_mask = false;
    uint8_t mask = !c->reading && p->order_place.or_line ? PLACE_OR_LINE : 0;
    for (int i = 0; c->reading && i < ORDER_TEXT_COUNT; i++) {
        texts[i] = no_text;
    }
    if (c->reading) {
        p->order_place.extras.count = 0;
    }
    if (newer) {
        code_reference(c, &texts[ORDER_TEXT_REFERENCE]);
        if (!c->reading) {
            mask |= (order_texts_more(texts) ? PLACE_TEXTS : 0) |
                    (p->order_place.extras.count > 0 ? PLACE_EXTRAS : 0);
            mask |= (mask & (PLACE_TEXTS | PLACE_EXTRAS)) != 0 && price->agreed ? PLACE_PRICE : 0;
        }
        has_mask = CODE_MORE(c, mask != 0 || price->agreed);
    }
    if (has_mask) {
        code_u8(c, &mask, 0, UINT8_MAX);
    }
    bool masked = (mask & (PLACE_TEXTS | PLACE_EXTRAS)) != 0;
    if (c->reading) {
        p->newer_bits |=
            mask & ~(PLACE_OR_LINE | (masked ? PLACE_PRICE | PLACE_TEXTS | PLACE_EXTRAS : 0u));
        p->order_place.or_line = (mask & PLACE_OR_LINE) != 0;
    }
    if (masked) {
        command_code_masked(c, p, mask, price, texts);
    } else {
        code_price(c, price);
    }
    if ((mask & PLACE_EXTRAS) != 0) {
        command_code_extras(c, &p->order_place.extras, 1, EXTRA_AMOUNT_MAX);
    }
    code_only_if(c, newer == command_place_is_newer(p) &&
                        has_mask == (p->order_place.or_line || price->agreed || masked));
    code_rule(c, !p->order_place.or_line ||
                     (p->order_place.lines_count == 1 && (mask & PLACE_EXTRAS) == 0));
}

#endif
