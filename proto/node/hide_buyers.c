/* See hide_buyers.h. */
#include "proto/node/hide_buyers.h"

#include <string.h>

#include "proto/record/words.h"

static char empty[] = "";

static bool is_about_buyer(const ProtobufCFieldDescriptor *field)
{
    return field->type == PROTOBUF_C_TYPE_STRING &&
           (strcmp(field->name, "user") == 0 || strcmp(field->name, "reference") == 0 ||
            strcmp(field->name, "note") == 0);
}

/* The author of an exchange can be the buyer, and the reason of any other refund is a text about the order. */
static void hide_in_refund(Holdfast__StockChange *change)
{
    if (strcmp(change->reason, "exchange") == 0) {
        change->by = empty;
    } else {
        change->reason = empty;
    }
}

static void *copy_message(const ProtobufCMessage *from, struct arena *arena);

/* value: of a string or a message. */
static void *copy_value(const ProtobufCFieldDescriptor *field, void *value, struct arena *arena)
{
    if (is_about_buyer(field)) {
        return empty;
    }
    return value != nullptr ? copy_message(value, arena) : nullptr;
}

static void copy_field(char *message, const ProtobufCFieldDescriptor *field, struct arena *arena)
{
    void **member = (void *)(message + field->offset);
    const void *quantifier = message + field->quantifier_offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        size_t count = *(const size_t *)quantifier;
        void **items = *member;
        void **copies = arena_alloc(arena, count * sizeof *copies);
        for (size_t i = 0; i < count; i++) {
            copies[i] = copy_value(field, items[i], arena);
        }
        *member = copies;
    } else if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0 ||
               *(const uint32_t *)quantifier == field->id) {
        *member = copy_value(field, *member, arena);
    }
}

static void *copy_message(const ProtobufCMessage *from, struct arena *arena)
{
    const ProtobufCMessageDescriptor *type = from->descriptor;
    void *to = memcpy(arena_alloc(arena, type->sizeof_message), from, type->sizeof_message);
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        if (field->type == PROTOBUF_C_TYPE_MESSAGE || is_about_buyer(field)) {
            copy_field(to, field, arena);
        }
    }
    if (type == &holdfast__stock_change__descriptor &&
        ((Holdfast__StockChange *)to)->kind == STOCK_REFUND) {
        hide_in_refund(to);
    }
    return to;
}

Holdfast__Response *hide_buyers(const Holdfast__Response *response, struct arena *arena)
{
    return copy_message(&response->base, arena);
}
