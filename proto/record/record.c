#include "proto/record/record.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"

/* A number, whatever its size. */
static uint64_t get_number(const void *at, uint8_t type)
{
    uint64_t value = 0;
    switch ((enum field_type)type) {
    case RECORD_BOOL:
        return *(const bool *)at;
    case RECORD_INT:
        return *(const int *)at != 0;
    case RECORD_U8:
        return *(const uint8_t *)at;
    case RECORD_U32:
        return *(const uint32_t *)at;
    case RECORD_U64:
    case RECORD_I64:
        memcpy(&value, at, sizeof value);
        return value;
    case RECORD_STR:
    case RECORD_CHARS:
    case RECORD_LIST:
        break;
    }
    CHECK_UNREACHABLE();
}

static void put_number(void *at, uint8_t type, uint64_t value)
{
    if (type == RECORD_INT) {
        *(int *)at = value != 0;
    } else if (type == RECORD_U32) {
        *(uint32_t *)at = (uint32_t)value;
    } else {
        memcpy(at, &value, sizeof value);
    }
}

static void put_list(const struct record_field *f, const char *view, char *message, struct arena *a)
{
    size_t count = f->count_size == 1 ? *(const uint8_t *)(view + f->count_at)
                                      : *(const uint32_t *)(const void *)(view + f->count_at);
    void **items = arena_alloc(a, count * sizeof *items + 1);
    for (size_t i = 0; i < count; i++) {
        items[i] = record_message(f->of, view + f->view_at + i * f->element_size, a);
    }
    memcpy(message + f->message_count_at, &count, sizeof count);
    memcpy(message + f->message_at, &items, sizeof items);
}

void *record_message(const struct record *r, const void *view, struct arena *a)
{
    char *message = arena_alloc(a, r->message->sizeof_message);
    protobuf_c_message_init(r->message, message);
    const struct record_field *end = r->fields + r->count;
    for (const struct record_field *f = r->fields; f < end; f++) {
        const char *from = (const char *)view + f->view_at;
        char *text;
        if (RECORD_IS_WIDE(f->view_type) && RECORD_IS_WIDE(f->message_type)) { /* most fields */
            memcpy(message + f->message_at, from, sizeof(uint64_t));
            continue;
        }
        if (f->derive != NULL) {
            continue;
        }
        if (f->message_type == RECORD_LIST) {
            put_list(f, view, message, a);
        } else if (f->message_type == RECORD_CHARS) {
            text =
                arena_text(a, f->view_type == RECORD_STR ? *(const struct str *)(const void *)from
                                                         : str_from(from));
            memcpy(message + f->message_at, &text, sizeof text);
        } else {
            put_number(message + f->message_at, f->message_type, get_number(from, f->view_type));
        }
    }
    return message;
}

void record_read(const struct record_field *f, const void *message, struct record_value *out)
{
    const char *at = (const char *)message + f->message_at;
    uint64_t number = 0;
    out->kind = VALUE_NONE;
    if (f->is_known != NULL && !f->is_known(message)) {
        return;
    }
    if (f->message_type == RECORD_LIST) {
        memcpy(&out->count, (const char *)message + f->message_count_at, sizeof out->count);
        memcpy(&out->items, at, sizeof out->items);
        out->kind = out->count > 0 || (f->how & SHOW_FILLED) == 0 ? VALUE_LIST : VALUE_NONE;
        return;
    }
    if (f->message_type == RECORD_CHARS) {
        memcpy(&out->text, at, sizeof out->text);
        if (out->text[0] != '\0' || (f->how & SHOW_FILLED) == 0) {
            out->kind = (f->how & SHOW_KINDS) == SHOW_JSON ? VALUE_JSON : VALUE_TEXT;
        }
        return;
    }
    number = f->derive != NULL ? (uint64_t)f->derive(message) : get_number(at, f->message_type);
    if (number == 0 && (f->how & SHOW_FILLED) != 0) {
        return;
    }
    out->number = (int64_t)number;
    out->text = out->memory;
    switch (f->how & SHOW_KINDS) {
    case SHOW_PLAIN:
        out->kind = f->message_type == RECORD_INT ? VALUE_BOOL : VALUE_NUMBER;
        return;
    case SHOW_TIME:
        out->kind = VALUE_TIME;
        return;
    case SHOW_ORDER:
        out->kind = VALUE_TEXT;
        order_id_format(number, out->memory);
        return;
    case SHOW_ENTRY:
        out->kind = VALUE_TEXT;
        snprintf(out->memory, sizeof out->memory, "%016" PRIx64, number);
        return;
    case SHOW_NAME:
        out->kind = VALUE_TEXT;
        out->text = f->name((unsigned)number);
        return;
    default:
        break;
    }
    CHECK_UNREACHABLE();
}

const struct record_field *record_find(const struct record *r, const char *json)
{
    for (const struct record_field *f = r->fields; f < r->fields + r->count; f++) {
        if (f->json != NULL && strcmp(f->json, json) == 0) {
            return f;
        }
    }
    CHECK_UNREACHABLE();
}

const char *record_text(const struct record *r, const void *message, const char *json)
{
    struct record_value v;
    record_read(record_find(r, json), message, &v);
    return v.kind == VALUE_TEXT ? v.text : "";
}
