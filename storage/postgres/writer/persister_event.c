/* See persister_event.h. */
#include "storage/postgres/writer/persister_event.h"

#include <string.h>

#include "base/check.h"

#define TEXTS_SIZE_MAX (2 * ID_SIZE_MAX + 4 * KEY_SIZE_MAX + REASON_SIZE_MAX)
_Static_assert(sizeof(struct persister_event) + TEXTS_SIZE_MAX + 24 +
                       ORDER_FIELD_COUNT * sizeof(union persister_value) + ORDER_TEXTS_SIZE_MAX +
                       EXTRAS_MAX * (sizeof(struct extra) + EXTRA_LABEL_SIZE_MAX) +
                       ORDER_LINES_MAX * (sizeof(struct persister_line) + ID_SIZE_MAX) <=
                   PERSISTER_EVENT_SIZE_MAX,
               "the largest event fits");
_Static_assert(sizeof(struct persister_event) + ID_SIZE_MAX + BY_SIZE_MAX + 16 +
                       sizeof(struct sale_change_view) + 2 * SALE_TERMS_MAX * sizeof(int64_t) +
                       ID_SIZE_MAX + 2 * TITLE_SIZE_MAX + 2 * SALE_CLAIMS_MAX * CLAIM_SIZE_MAX <=
                   PERSISTER_EVENT_SIZE_MAX,
               "the largest change of a sale fits");

/* Copies to the next multiple of 8 from *at, which moves on. */
static void *keep(char **at, const void *from, size_t size)
{
    char *kept = *at + -(uintptr_t)*at % 8;
    memcpy(kept, from, size);
    *at = kept + size;
    return kept;
}

/* Moves the text into the block. */
static void keep_text(char **at, struct str *s, uint32_t size_max)
{
    CHECK(s->len <= size_max);
    if (s->len > 0) {
        memcpy(*at, s->ptr, s->len);
    }
    s->ptr = *at;
    *at += s->len;
}

static void keep_stock(char **at, const struct event_view *e, struct persister_event *to)
{
    struct stock_change_view *stock = keep(at, &e->stock, sizeof e->stock);
    keep_text(at, &stock->sku, ID_SIZE_MAX);
    keep_text(at, &stock->by, BY_SIZE_MAX);
    keep_text(at, &stock->reason, REASON_SIZE_MAX);
    to->stock = stock;
    if (e->kind == EVENT_STOCK_SHIPMENT_IMPORTED) {
        to->shipment = SHIPMENT_IMPORT;
    }
}

static void keep_claims(char **at, struct command_claims *claims)
{
    for (uint32_t i = 0; i < claims->count; i++) {
        keep_text(at, &claims->items[i].name, CLAIM_SIZE_MAX);
    }
}

static void keep_sale_change(char **at, const struct event_view *e, struct persister_event *to)
{
    struct sale_change_view *c = keep(at, &e->sale_change, sizeof e->sale_change);
    c->before = keep(at, c->before, SALE_TERMS_MAX * sizeof c->before[0]);
    c->after = keep(at, c->after, SALE_TERMS_MAX * sizeof c->after[0]);
    keep_text(at, &c->sku, ID_SIZE_MAX);
    keep_text(at, &c->title_before, TITLE_SIZE_MAX);
    keep_text(at, &c->title_after, TITLE_SIZE_MAX);
    keep_claims(at, &c->claims_before);
    keep_claims(at, &c->claims_after);
    to->version = e->version;
    to->sale_change = c;
}

static void keep_extras(char **at, const struct extras *extras, union persister_value *to)
{
    CHECK(extras->count <= EXTRAS_MAX);
    struct extra *items = keep(at, extras->items, extras->count * sizeof *items);
    for (uint32_t i = 0; i < extras->count; i++) {
        keep_text(at, &items[i].label, EXTRA_LABEL_SIZE_MAX);
    }
    to->extras.items = items;
    to->extras.count = extras->count;
}

static const union persister_value no_values[ORDER_FIELD_COUNT];

static void keep_fields(char **at, const struct order_view *o, struct persister_event *to)
{
    for (int i = 0; i < ORDER_TEXT_COUNT; i++) {
        CHECK(o->texts[i].len <= order_text_rules[i].size_max);
    }
    union persister_value *values = keep(at, no_values, sizeof no_values);
    for (int i = 0; i < ORDER_FIELD_COUNT; i++) {
        if (!order_fields_have(to->fields, i)) {
            continue;
        }
        const void *member = (const char *)o + order_field_rules[i].view_at;
        switch (order_field_rules[i].kind) {
        case ORDER_KIND_FLAG:
        case ORDER_KIND_BOOLEAN:
            break; /* it is true */
        case ORDER_KIND_ORDER:
        case ORDER_KIND_NUMBER:
            values[i].number = *(const uint64_t *)member;
            break;
        case ORDER_KIND_TEXT:
            values[i].text = *(const struct str *)member;
            keep_text(at, &values[i].text, ORDER_TEXTS_SIZE_MAX);
            break;
        case ORDER_KIND_EXTRAS:
            keep_extras(at, member, &values[i]);
            break;
        }
    }
    to->values = values;
}

static void keep_order(char **at, const struct event_view *e, struct persister_event *to)
{
    const struct order_view *o = &e->order;
    CHECK(o->lines_count <= ORDER_LINES_MAX);
    to->order = o->id;
    to->version = e->version;
    to->order_amount = o->amount;
    to->created_ms = o->created_ms;
    to->pay_by_ms = o->pay_by_ms;
    to->created_index = o->created_index;
    memcpy(to->order_currency, o->currency, sizeof to->order_currency);
    struct persister_line *lines = (struct persister_line *)(void *)*at;
    *at += o->lines_count * sizeof *lines;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        lines[i] = (struct persister_line){.sku = o->lines[i].sku,
                                           .unit_price = o->lines[i].unit_price,
                                           .quantity = o->lines[i].quantity,
                                           .refunded_now = e->refund.quantity[i],
                                           .refunded = e->refund.total_quantity[i]};
        keep_text(at, &lines[i].sku, ID_SIZE_MAX);
    }
    to->lines_count = (uint8_t)o->lines_count;
    to->lines = lines;
    to->fields = order_fields_set_in(o);
    if (to->fields != 0) {
        keep_fields(at, o, to);
    }
}

size_t persister_event_write(const struct event_view *e, void *block)
{
    struct persister_event *to = block;
    char *at = (char *)(to + 1);
    *to = (struct persister_event){
        .kind = e->kind,
        .status = e->status,
        .shard = e->shard,
        .restocked = e->restocked,
        .lapsed = e->lapsed,
        .rehearsal = e->rehearsal,
        .has_texts = e->has_texts,
        .has_extras = e->has_extras,
        .review = (uint8_t)e->review,
        .shipment = (uint8_t)e->shipment,
        .pay_by_ms = e->use_by_ms,
        .sequence = e->sequence,
        .index = e->index,
        .time_ms = e->time_ms,
        .order = e->payment_order,
        .paid_amount = e->amount,
        .paid_ms = e->paid_ms,
        .reported = e->reported,
        .goodwill = e->refund.goodwill,
        .refunded_now = e->refund.amount,
        .refunded_amount = e->refund.total_amount,
        .sale = e->sale,
        .user = e->user,
        .payment = e->payment,
        .reason = e->reason,
        .by = e->by,
        .note = e->note,
        .unreadable = e->unreadable,
        .values = no_values,
    };
    memcpy(to->paid_currency, e->currency, sizeof to->paid_currency);
    if (event_is_about_stock(e->kind)) {
        keep_stock(&at, e, to);
    } else if (e->kind == EVENT_SALE_CHANGED) {
        keep_sale_change(&at, e, to);
    } else if (persister_event_has_order(to)) {
        keep_order(&at, e, to);
    }
    keep_text(&at, &to->sale, ID_SIZE_MAX);
    keep_text(&at, &to->user, ID_SIZE_MAX);
    keep_text(&at, &to->payment, KEY_SIZE_MAX);
    keep_text(&at, &to->reason, REASON_SIZE_MAX);
    keep_text(&at, &to->by, KEY_SIZE_MAX);
    keep_text(&at, &to->note, KEY_SIZE_MAX);
    keep_text(&at, &to->unreadable, KEY_SIZE_MAX);
    to->size = (uint32_t)(at - (char *)block + 7) & ~7u;
    return to->size;
}
