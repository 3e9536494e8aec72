/* record: a table that says what the fields of a struct are. From it one piece of code makes the messages of the
 * node protocol, and everybody who writes JSON finds there what each field is called and how it is shown. The tables:
 * records.h.
 *
 * The types of a field, in the view and in the message, follow from the C types; a row says the rest. */
#ifndef PROTO_RECORD_H
#define PROTO_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/node/arena.h"

/* How a field lies in memory. */
enum field_type {
    RECORD_BOOL,
    RECORD_INT, /* yes or no, in a message */
    RECORD_U8,  /* in a view */
    RECORD_U32, /* also an enum */
    RECORD_U64,
    RECORD_I64,
    RECORD_STR,
    RECORD_CHARS, /* in a view: an array that ends with a NUL; in a message: a pointer to one */
    RECORD_LIST,
};
#define RECORD_TYPE_OF(Struct, member)                                                             \
    _Generic(((Struct *)0)->member,                                                                \
        bool: RECORD_BOOL,                                                                         \
        int: RECORD_INT,                                                                           \
        uint8_t: RECORD_U8,                                                                        \
        uint32_t: RECORD_U32,                                                                      \
        uint64_t: RECORD_U64,                                                                      \
        int64_t: RECORD_I64,                                                                       \
        struct str: RECORD_STR,                                                                    \
        char *: RECORD_CHARS)

/* How it is shown: one of the first, and any of the others. */
enum record_how {
    SHOW_PLAIN = 0,    /* a number, a text, yes or no */
    SHOW_TIME = 1,     /* ms */
    SHOW_ORDER = 2,    /* id of an order */
    SHOW_ENTRY = 3,    /* id or rank of an entry of the line */
    SHOW_NAME = 4,     /* an enum: `name` has its words */
    SHOW_JSON = 5,     /* a text that is JSON already */
    SHOW_CURRENCY = 6, /* with its decimals, if ISO 4217 knows it */
    SHOW_KINDS = 7,
    SHOW_FILLED = 8,    /* left out when it is 0, empty or false */
    SHOW_FIGURE = 16,   /* how many: a shop may hide that from buyers */
    SHOW_INTERNAL = 32, /* never to buyers */
    SHOW_IF_TRUE = 64,  /* to buyers only when it is so */
};

struct record;

#define RECORD_KEY_SIZE 32
#define RECORD_KEY_ROOM (RECORD_KEY_SIZE + 1) /* with a comma */

struct record_field {
    const char *json;          /* its name in answers, and in PostgreSQL; NULL: it is not shown */
    char key[RECORD_KEY_SIZE]; /* that name in quotes, and a colon */
    uint8_t key_size;
    bool is_plain_number; /* it has 64 bits in the message, and is shown as it is */
    uint8_t how;
    uint8_t view_type, message_type;
    uint8_t count_size;
    uint16_t view_at, message_at;
    /* Of a list: its elements stand in the view one after the other, in the message there are pointers. */
    uint16_t count_at, message_count_at, element_size;
    const struct record *of;
    const char *(*name)(unsigned value);
    /* Of a number that follows from the other fields, and is in neither view nor message. */
    int64_t (*derive)(const void *message);
    /* NULL, or whether the message has this field at all. It is left out otherwise, or shown as null. */
    bool (*is_known)(const void *message);
};

/* json_name must be a single string literal, or NULL. */
#define RECORD_NAME(json_name)                                                                     \
    .json = (json_name), .key = #json_name ":", .key_size = sizeof #json_name
#define RECORD_IS_WIDE(type) ((type) == RECORD_U64 || (type) == RECORD_I64)

/* The members of a row: FIELD(struct order_view, Holdfast__Order, "amount", amount, SHOW_PLAIN). */
#define RECORD_FIELD(View, Message, json_name, member, shown)                                      \
    RECORD_FIELD_AS(View, Message, json_name, member, member, shown)
#define RECORD_FIELD_AS(View, Message, json_name, view_member, message_member, shown)              \
    RECORD_NAME(json_name),                                                                        \
        .how = (shown),                                                                            \
        .is_plain_number = RECORD_IS_WIDE(RECORD_TYPE_OF(Message, message_member)) &&              \
                           ((shown) & (SHOW_KINDS | SHOW_IF_TRUE)) == SHOW_PLAIN,                  \
        .view_type = RECORD_TYPE_OF(View, view_member),                                            \
        .message_type = RECORD_TYPE_OF(Message, message_member),                                   \
        .view_at = offsetof(View, view_member), .message_at = offsetof(Message, message_member)
#define RECORD_FIELD_LIST(View, Message, json_name, view_items, view_count, items, element)        \
    RECORD_NAME(json_name),                                                                        \
        .view_type = RECORD_LIST, .message_type = RECORD_LIST,                                     \
        .view_at = offsetof(View, view_items), .count_at = offsetof(View, view_count),             \
        .count_size = sizeof(((View *)0)->view_count),                                             \
        .element_size = sizeof(((View *)0)->view_items[0]),                                        \
        .message_at = offsetof(Message, items), .message_count_at = offsetof(Message, n_##items),  \
        .of = &(element)

struct record {
    const ProtobufCMessageDescriptor *message;
    const struct record_field *fields;
    size_t count;
};

/* The message that shows a view; it and its texts live in the arena. */
void *record_message(const struct record *r, const void *view, struct arena *a);

/* What a message says in one field. */
struct record_value {
    enum {
        VALUE_NONE,
        VALUE_NUMBER,
        VALUE_BOOL,
        VALUE_TEXT,
        VALUE_TIME,
        VALUE_JSON,
        VALUE_LIST
    } kind;
    int64_t number; /* also yes or no, and a time in ms */
    const char *text;
    size_t count; /* of a list */
    void *const *items;
    char memory[40]; /* for a text that is made here */
};
/* VALUE_NONE: it is optional, and empty. Texts borrow from the message, or from out. */
void record_read(const struct record_field *f, const void *message, struct record_value *out);

/* A field, by its name in JSON. It must exist. */
const struct record_field *record_find(const struct record *r, const char *json);

/* A text, by its name in JSON. */
const char *record_text(const struct record *r, const void *message, const char *json);

#endif
