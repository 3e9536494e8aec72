/* Owns: the text form of JSON values. Refuses: to check that an object is closed or that a key
 * comes once; the callers are few and each answer is pinned by a test. */
#include "proto/json/json_write.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/json/json_plain.h"
#include "proto/record/currency.h"
#include "proto/record/order_id.h"

static void element(struct json_writer *w)
{
    if (w->comma) {
        out_char(w->out, ',');
    }
}

void json_object_begin(struct json_writer *w)
{
    element(w);
    out_char(w->out, '{');
    w->comma = false;
}

void json_object_end(struct json_writer *w)
{
    out_char(w->out, '}');
    w->comma = true;
}

void json_array_begin(struct json_writer *w)
{
    element(w);
    out_char(w->out, '[');
    w->comma = false;
}

void json_array_end(struct json_writer *w)
{
    out_char(w->out, ']');
    w->comma = true;
}

/* Length of the well-formed UTF-8 sequence at p, 0 when there is none. */
static size_t sequence(const char *p, size_t left)
{
    unsigned char c = (unsigned char)p[0];
    uint32_t n = c < 0xC2 ? 0 : c < 0xE0 ? 2 : c < 0xF0 ? 3 : c < 0xF5 ? 4 : 0;
    return n != 0 && n <= left && str_is_utf8((struct str){p, n}) ? n : 0;
}

/* A string of this size that needs no escapes: returns where its bytes go. */
static inline char *make_string(struct json_writer *w, size_t size)
{
    size_t comma = w->comma ? 1 : 0;
    char *to = out_reserve(w->out, comma + size + 2);
    out_grow(w->out, comma + size + 2);
    w->comma = true;
    to[0] = ',';
    to[comma] = to[comma + 1 + size] = '"';
    return to + comma + 1;
}

static void write_escaped(struct json_writer *w, struct str value)
{
    static const char hex[] = "0123456789abcdef", control[4] = {'\\', 'u', '0', '0'};
    static const uint8_t replacement[3] = {0xEF, 0xBF, 0xBD}; /* U+FFFD */
    element(w);
    /* The worst case is \u00XX for each byte. */
    char *start = out_reserve(w->out, value.len * 6u + 2u), *to = start;
    *to++ = '"';
    for (uint32_t i = 0; i < value.len; i++) {
        unsigned char c = (unsigned char)value.ptr[i];
        if (c == '"' || c == '\\') {
            *to++ = '\\';
            *to++ = (char)c;
        } else if (c == '\n') {
            *to++ = '\\';
            *to++ = 'n';
        } else if (c < 0x20 || c == 0x7F) {
            memcpy(to, control, sizeof control);
            to[4] = hex[c >> 4];
            to[5] = hex[c & 15];
            to += 6;
        } else if (c < 0x80) {
            *to++ = (char)c;
        } else {
            size_t n = sequence(value.ptr + i, value.len - i);
            if (n == 0) {
                memcpy(to, replacement, sizeof replacement);
                to += sizeof replacement;
            } else {
                memcpy(to, value.ptr + i, n);
                to += n;
                i += (uint32_t)n - 1;
            }
        }
    }
    *to++ = '"';
    out_grow(w->out, (size_t)(to - start));
    w->comma = true;
}

void json_text(struct json_writer *w, struct str value)
{
    if (value.len > 0 && json_plain_size(value.ptr, value.len) == value.len) {
        memcpy(make_string(w, value.len), value.ptr, value.len);
    } else {
        write_escaped(w, value);
    }
}

void json_int(struct json_writer *w, int64_t value)
{
    element(w);
    out_i64(w->out, value);
    w->comma = true;
}

void json_uint(struct json_writer *w, uint64_t value)
{
    element(w);
    out_u64(w->out, value);
    w->comma = true;
}

void json_ready(struct json_writer *w, struct str value)
{
    element(w);
    out_str(w->out, value);
    w->comma = true;
}

void json_bool(struct json_writer *w, bool value)
{
    element(w);
    out_str(w->out, value ? STR_LITERAL("true") : STR_LITERAL("false"));
    w->comma = true;
}

/* Orders of one sale are created within few distinct seconds, so the calendar part of the last ones
 * is kept: one division instead of a calendar computation. */
void json_time(struct json_writer *w, int64_t wall_ms)
{
    static struct {
        int64_t second;
        char text[CLOCK_RFC3339_SIZE];
    } recent[16];
    int64_t second = wall_ms / 1000;
    if (second <= 0) { /* 0 is what unused slots have */
        char text[CLOCK_RFC3339_SIZE];
        clock_format_rfc3339(wall_ms, text);
        json_text(w, (struct str){text, CLOCK_RFC3339_SIZE - 1});
        return;
    }
    /* Spread, for the time to pay is often a multiple of every power of two. */
    size_t slot = (size_t)((uint64_t)second * 0x9E3779B97F4A7C15u >> 60);
    if (recent[slot].second != second) {
        clock_format_rfc3339(second * 1000, recent[slot].text);
        recent[slot].second = second;
    }
    char *to = make_string(w, CLOCK_RFC3339_SIZE - 1);
    memcpy(to, recent[slot].text, CLOCK_RFC3339_SIZE - 1);
    int ms = (int)(wall_ms % 1000);
    to[20] = (char)('0' + ms / 100);
    to[21] = (char)('0' + ms / 10 % 10);
    to[22] = (char)('0' + ms % 10);
}

void json_order_id(struct json_writer *w, uint64_t id)
{
    char *to = make_string(w, ORDER_ID_TEXT_SIZE - 1);
    order_id_format(id, to);
    to[ORDER_ID_TEXT_SIZE - 1] = '"'; /* in place of the NUL */
}

void json_entry_id(struct json_writer *w, uint64_t id)
{
    char text[17];
    snprintf(text, sizeof text, "%016" PRIx64, id);
    json_text(w, str_from(text));
}

/* ISO 4217 says how many decimals an amount has; of unknown currencies nobody does. */
static void put_decimals(struct json_writer *w, const char *currency)
{
    int decimals = strlen(currency) == CURRENCY_SIZE ? currency_decimals(currency) : -1;
    if (decimals >= 0) {
        json_put(w, "currency_decimals", int, decimals);
    }
}

void json_put_currency(struct json_writer *w, const char *currency)
{
    json_put(w, "currency", text, str_from(currency));
    put_decimals(w, currency);
}

/* Writes the field's key to where RECORD_KEY_ROOM bytes are free, and returns its end. A copy of a fixed size needs no call. */
static inline char *write_key(const struct json_writer *w, char *to, const struct record_field *f)
{
    *to = ',';
    to += w->comma;
    memcpy(to, f->key, sizeof f->key);
    return to + f->key_size;
}

/* Most fields are plain numbers, so these are written without record_read. */
static inline void put_number(struct json_writer *w, const struct record_field *f,
                              const void *message)
{
    int64_t number = (int64_t)load_u64((const char *)message + f->message_at);
    if ((number == 0 && (f->how & SHOW_FILLED) != 0) ||
        (f->is_known != NULL && !f->is_known(message))) {
        return;
    }
    struct out *out = w->out;
    char *start = out_reserve(out, RECORD_KEY_ROOM + OUT_NUMBER_SIZE_MAX);
    char *end = out_write_i64(write_key(w, start, f), number);
    out_grow(out, (size_t)(end - start));
    w->comma = true;
}

static void put_value(struct json_writer *w, const struct record_field *f,
                      const struct record_value *v, unsigned hidden)
{
    char *start = out_reserve(w->out, RECORD_KEY_ROOM);
    out_grow(w->out, (size_t)(write_key(w, start, f) - start));
    w->comma = false;
    switch (v->kind) {
    case VALUE_NUMBER:
        json_int(w, v->number);
        return;
    case VALUE_BOOL:
        json_bool(w, v->number != 0);
        return;
    case VALUE_TEXT:
        json_text(w, str_from(v->text));
        return;
    case VALUE_TIME:
        json_time(w, v->number);
        return;
    case VALUE_JSON:
        json_ready(w, str_from(v->text));
        return;
    case VALUE_LIST:
        json_array_begin(w);
        for (size_t i = 0; i < v->count; i++) {
            json_record(w, f->of, v->items[i], hidden);
        }
        json_array_end(w);
        return;
    case VALUE_NONE:
        break;
    }
    CHECK_UNREACHABLE();
}

void json_put_fields(struct json_writer *w, const struct record *r, const void *message,
                     unsigned hidden)
{
    struct record_value v;
    const struct record_field *end = r->fields + r->count;
    for (const struct record_field *f = r->fields; f < end; f++) {
        if (f->json == NULL || (f->how & hidden & (SHOW_FIGURE | SHOW_INTERNAL)) != 0) {
            continue;
        }
        if (f->is_plain_number) {
            put_number(w, f, message);
            continue;
        }
        record_read(f, message, &v);
        if (v.kind == VALUE_NONE || ((f->how & hidden & SHOW_IF_TRUE) != 0 && v.number == 0)) {
            continue;
        }
        put_value(w, f, &v, hidden);
        if ((f->how & SHOW_KINDS) == SHOW_CURRENCY) {
            put_decimals(w, v.text);
        }
    }
}

void json_record(struct json_writer *w, const struct record *r, const void *message,
                 unsigned hidden)
{
    json_object_begin(w);
    json_put_fields(w, r, message, hidden);
    json_object_end(w);
}
