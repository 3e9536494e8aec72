/* order_fields: the optional fields of an order. Every order has the same core: ID, sale, user, status, order lines, amount and
 * times. Any other field is a row of this table, and is left out wherever it is 0, false or empty.
 *
 * A field has one name: in struct order_view, node.proto, HTTP responses, -o json, event payloads and holdfast.orders. The row
 * drives all code that converts between these (records.c, storage/postgres/ and `holdfastctl persist accept-loss`).
 * docs/internals/changing.md lists what else a new field needs. */
#ifndef PROTO_ORDER_FIELDS_H
#define PROTO_ORDER_FIELDS_H

#include <stddef.h>
#include <stdint.h>

#include "base/text.h"
#include "proto/record/order_view.h"

/* clang-format off */
#define ORDER_FIELDS(FIELD) \
    /*    id               name             kind */ \
    FIELD(REFERENCE,       reference,       TEXT) \
    FIELD(FROM_LINE,       from_line,       BOOLEAN) \
    FIELD(REHEARSAL,       rehearsal,       BOOLEAN) \
    FIELD(REPLACES,        replaces,        ORDER) \
    FIELD(REPLACED_BY,     replaced_by,     ORDER) \
    FIELD(NOTE,            note,            TEXT) \
    FIELD(EXTRAS,          extras,          EXTRAS) \
    FIELD(PAID_WITH,       paid_with,       ORDER) \
    FIELD(PAYMENT_PENDING, payment_pending, FLAG) \
    FIELD(EXTRAS_VERSION,  extras_version,  NUMBER) \
    FIELD(EXCHANGES_CLOSED, exchanges_closed, FLAG) \
    FIELD(GOODWILL_AMOUNT, goodwill_amount, NUMBER) \
    FIELD(STRIKE_ID,       strike_id,       NUMBER)
/* clang-format on */

enum order_field_kind {
    ORDER_KIND_FLAG,    /* bool; the column is true or NULL */
    ORDER_KIND_BOOLEAN, /* bool; the column is true or false */
    ORDER_KIND_ORDER,   /* uint64_t; an order ID, which is a string in JSON and a number in SQL */
    ORDER_KIND_TEXT,    /* struct str; it also has a row in order_text.h */
    ORDER_KIND_EXTRAS,  /* struct extras */
    ORDER_KIND_NUMBER,  /* uint64_t; the column is a bigint */
};

#define ORDER_FIELD_ID(ID, name, kind) ORDER_FIELD_##ID,
enum order_field { ORDER_FIELDS(ORDER_FIELD_ID) ORDER_FIELD_COUNT };
#undef ORDER_FIELD_ID
_Static_assert(ORDER_FIELD_COUNT <= 32, "a set of fields is a uint32_t");

struct order_field_rule {
    const char *name;
    enum order_field_kind kind;
    size_t view_at; /* the offset in struct order_view */
};
extern const struct order_field_rule order_field_rules[ORDER_FIELD_COUNT];

/* A set of fields has one bit for each enum order_field. */
static inline bool order_fields_have(uint32_t fields, int field)
{
    return (fields >> field & 1) != 0;
}

/* The fields that have a value in this order. */
uint32_t order_fields_set_in(const struct order_view *o);

/* Appends ", PREFIXname" for each of the fields. */
void order_fields_append_names(struct text *sql, uint32_t fields, const char *prefix);

#endif
