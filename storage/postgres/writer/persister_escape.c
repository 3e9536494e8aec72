/* See persister_escape.h. People's texts are ids, references, labels and reasons; keys are ASCII. */
#include "storage/postgres/writer/persister_escape.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "engine/views.h"

#define ESCAPE_SIZE 6 /* \uXXXX */

/* The character at s, which is well-formed UTF-8 and not ASCII, and its length. */
static uint32_t decode(const char *s, uint32_t *len)
{
    const unsigned char *b = (const unsigned char *)s;
    *len = b[0] >= 0xF0 ? 4 : b[0] >= 0xE0 ? 3 : 2;
    uint32_t c = b[0] & (0x7Fu >> *len);
    for (uint32_t i = 1; i < *len; i++) {
        c = c << 6 | (b[i] & 0x3Fu);
    }
    return c;
}

static bool is_plain(char c)
{
    return (c & 0x80) == 0 && c != '\0';
}

struct escape {
    struct arena *arena;
    bool any; /* text needed it */
};

/* NUL, which PostgreSQL cannot store at all, becomes a question mark. */
static void escape(struct escape *x, struct str *s)
{
    uint32_t plain = 0, len;
    while (plain < s->len && is_plain(s->ptr[plain])) {
        plain++;
    }
    if (plain == s->len) {
        return;
    }
    char *start = arena_alloc(x->arena, ESCAPE_SIZE * (size_t)s->len + 1), *at = start;
    for (uint32_t i = 0; i < s->len; i += len) {
        if ((s->ptr[i] & 0x80) == 0) {
            *at++ = s->ptr[i] != '\0' ? s->ptr[i] : '?';
            len = 1;
            continue;
        }
        uint32_t c = decode(s->ptr + i, &len);
        if (c >= 0x10000) {
            at += sprintf(at, "\\u%04x", 0xD800u + ((c - 0x10000) >> 10));
            c = 0xDC00u + (c & 0x3FF);
        }
        at += sprintf(at, "\\u%04x", c);
    }
    *s = (struct str){start, (uint32_t)(at - start)};
    x->any = true;
}

struct str persister_escape_text(struct str text, struct arena *arena)
{
    escape(&(struct escape){.arena = arena}, &text);
    return text;
}

static void *copy(struct escape *x, const void *from, size_t size)
{
    return size > 0 ? memcpy(arena_alloc(x->arena, size), from, size) : NULL;
}

static const struct stock_change_view *escape_stock(struct escape *x,
                                                    const struct persister_event *e)
{
    struct stock_change_view *stock = copy(x, e->stock, sizeof *stock);
    escape(x, &stock->sku);
    escape(x, &stock->by);
    escape(x, &stock->reason);
    return stock;
}

static void escape_claims(struct escape *x, struct command_claims *claims)
{
    for (uint32_t i = 0; i < claims->count; i++) {
        escape(x, &claims->items[i].name);
    }
}

static const struct sale_change_view *escape_sale_change(struct escape *x,
                                                         const struct persister_event *e)
{
    struct sale_change_view *c = copy(x, e->sale_change, sizeof *c);
    escape(x, &c->sku);
    escape(x, &c->title_before);
    escape(x, &c->title_after);
    escape_claims(x, &c->claims_before);
    escape_claims(x, &c->claims_after);
    return c;
}

static void escape_extras(struct escape *x, union persister_value *v)
{
    struct extra *items = copy(x, v->extras.items, v->extras.count * sizeof *items);
    for (uint32_t i = 0; i < v->extras.count; i++) {
        escape(x, &items[i].label);
    }
    v->extras.items = items;
}

static const union persister_value *escape_values(struct escape *x, const struct persister_event *e)
{
    union persister_value *values = copy(x, e->values, ORDER_FIELD_COUNT * sizeof *values);
    for (int i = 0; i < ORDER_FIELD_COUNT; i++) {
        union persister_value *v = &values[i];
        switch (order_field_rules[i].kind) {
        case ORDER_KIND_FLAG:
        case ORDER_KIND_BOOLEAN:
        case ORDER_KIND_ORDER:
        case ORDER_KIND_NUMBER:
            break;
        case ORDER_KIND_TEXT:
            escape(x, &v->text);
            break;
        case ORDER_KIND_EXTRAS:
            escape_extras(x, v);
            break;
        }
    }
    return values;
}

static const struct persister_event *escape_event(struct escape *x, const struct persister_event *e)
{
    struct persister_event *to = copy(x, e, sizeof *e);
    struct str *const texts[] = {&to->sale, &to->user, &to->payment,   &to->reason,
                                 &to->by,   &to->note, &to->unreadable};
    for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
        escape(x, texts[i]);
    }
    struct persister_line *lines = copy(x, e->lines, e->lines_count * sizeof *lines);
    for (uint32_t i = 0; i < e->lines_count; i++) {
        escape(x, &lines[i].sku);
    }
    to->lines = lines;
    to->values = escape_values(x, e);
    to->stock = e->stock != NULL ? escape_stock(x, e) : NULL;
    to->sale_change = e->sale_change != NULL ? escape_sale_change(x, e) : NULL;
    return to;
}

void persister_escape_events(const struct persister_event **events, size_t count,
                             struct arena *arena)
{
    for (size_t i = 0; i < count; i++) {
        struct escape x = {.arena = arena};
        const struct persister_event *escaped = escape_event(&x, events[i]);
        events[i] = x.any ? escaped : events[i];
    }
}
