/* See order_fields.h. */
#include "proto/record/order_fields.h"

#define RULE(ID, name, kind) {#name, ORDER_KIND_##kind, offsetof(struct order_view, name)},
const struct order_field_rule order_field_rules[ORDER_FIELD_COUNT] = {ORDER_FIELDS(RULE)};

/* Expanded at compile time, because it runs for every event of every order. */
#define IS_SET_FLAG(value)         (value)
#define IS_SET_BOOLEAN(value)      (value)
#define IS_SET_ORDER(value)        ((value) != 0)
#define IS_SET_NUMBER(value)       ((value) != 0)
#define IS_SET_TEXT(value)         ((value).len > 0)
#define IS_SET_EXTRAS(value)       ((value).count > 0)
#define ADD_IF_SET(ID, name, kind) fields |= (uint32_t)IS_SET_##kind(o->name) << ORDER_FIELD_##ID;

uint32_t order_fields_set_in(const struct order_view *o)
{
    uint32_t fields = 0;
    ORDER_FIELDS(ADD_IF_SET)
    return fields;
}

void order_fields_append_names(struct text *sql, uint32_t fields, const char *prefix)
{
    for (int i = 0; i < ORDER_FIELD_COUNT; i++) {
        if (order_fields_have(fields, i)) {
            text_appendf(sql, ", %s%s", prefix, order_field_rules[i].name);
        }
    }
}
