/* The texts of an order besides its reference (proto/record/order_text.h). They stand beside its record, packed: number, length,
 * bytes, and so on to a number 0. So a new one needs no table of its own. Since format 3.
 *
 * An event keeps those that the order had then.
 *
 * A new kind of text needs a new data format, because older programs do not know its number. */
#include "engine/orders/order_texts.h"

#include "engine/orders/order_details.h"
#include "engine/state/derived.h"

#define PACKED_MAX(ID, name, size_max, format, by_buyers) +2 + (size_max)
_Static_assert((0 ORDER_TEXTS(PACKED_MAX)) - 2 - REFERENCE_SIZE_MAX < sizeof(struct order_texts),
               "all texts fit, and the 0 behind them");
#undef PACKED_MAX

static void unpack(const uint8_t *packed, struct str texts[static ORDER_TEXT_COUNT])
{
    while (*packed != 0) {
        CHECK(*packed < ORDER_TEXT_COUNT);
        texts[*packed] = (struct str){(const char *)packed + 2, packed[1]};
        packed += 2 + packed[1];
    }
}

static void pack(const struct str texts[static ORDER_TEXT_COUNT], struct order_texts *out)
{
    struct order_texts packed = {{0}}; /* first, for a text may lie in *out */
    uint8_t *to = packed.packed;
    for (uint8_t i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        if (texts[i].len > 0) {
            *to++ = i;
            *to++ = (uint8_t)texts[i].len;
            memcpy(to, texts[i].ptr, texts[i].len);
            to += texts[i].len;
        }
    }
    *out = packed;
}

void order_texts_get(const struct engine *e, uint32_t slot,
                     struct str texts[static ORDER_TEXT_COUNT])
{
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        texts[i] = (struct str){"", 0};
    }
    texts[ORDER_TEXT_REFERENCE] = order_reference(e, slot);
    if ((order_at(e, slot)->marks & ORDER_HAS_TEXTS) != 0) {
        unpack(order_texts_at(e, slot)->packed, texts);
    }
}

void order_texts_set(struct engine *e, uint32_t slot,
                     const struct str texts[static ORDER_TEXT_COUNT])
{
    if (!str_equal(order_reference(e, slot), texts[ORDER_TEXT_REFERENCE])) {
        order_set_reference(e, slot, texts[ORDER_TEXT_REFERENCE]);
    }
    bool had = (order_at(e, slot)->marks & ORDER_HAS_TEXTS) != 0, has = false;
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        has = has || texts[i].len > 0;
    }
    if (had || has) {
        order_edit(e, slot)->marks |= ORDER_HAS_TEXTS;
        pack(texts, order_texts_edit(e, slot));
    }
}

void event_texts_keep(struct engine *e, struct event *v, uint32_t event, uint32_t order)
{
    if ((order_at(e, order)->marks & ORDER_HAS_TEXTS) != 0) {
        v->marks |= EVENT_HAS_TEXTS;
        memcpy(event_texts_edit(e, event)->packed, order_texts_at(e, order)->packed,
               sizeof(struct order_texts));
    }
}

void event_texts_get(const struct engine *e, uint32_t event,
                     struct str texts[static ORDER_TEXT_COUNT])
{
    for (int i = ORDER_TEXT_REFERENCE + 1; i < ORDER_TEXT_COUNT; i++) {
        texts[i] = (struct str){"", 0};
    }
    if ((event_at(e, event)->marks & EVENT_HAS_TEXTS) != 0) {
        unpack(event_texts_at(e, event)->packed, texts);
    }
}
