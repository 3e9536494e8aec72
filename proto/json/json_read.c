/* Owns: reading of bodies through jansson (the strictest of the parsers measured: it refuses bad
 * UTF-8, NUL, lone surrogates, trailing bytes, comments, numbers out of 64 bits).
 *
 * Happy path: json_read_body → json_read_* for each field → json_read_end → fault.set is false.
 *
 * Failure modes: all of them are the caller's, and all end in a fault, which becomes 400
 * INVALID_REQUEST with `field`. */
#include "proto/json/json_read.h"

#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/limits.h"
#include "proto/record/currency.h"
#include "proto/record/user_id.h"

static void field_fault(struct json_fields *f, const char *name, const char *detail)
{
    json_fault_set(f->fault, f->path, name, detail);
}

void json_read_body(struct str body, json_t **root, struct json_fields *fields,
                    struct json_fault *fault)
{
    json_error_t error;
    *fault = (struct json_fault){.set = false};
    *fields = (struct json_fields){.fault = fault};
    *root = json_loadb(body.ptr, body.len, JSON_REJECT_DUPLICATES, &error);
    if (*root == NULL || !json_is_object(*root)) {
        json_explain(body, &error, fault);
        return;
    }
    fields->object = *root;
}

/* The field's value, NULL when absent or null (a fault if needed) or when something is wrong
 * already. */
static json_t *ask(struct json_fields *f, const char *name, bool needed)
{
    CHECK(f->asked_count < JSON_FIELDS_MAX);
    f->asked[f->asked_count++] = name;
    if (f->fault->set) {
        return NULL;
    }
    json_t *value = json_object_get(f->object, name);
    bool absent = value == NULL || json_is_null(value);
    if (absent && needed) {
        field_fault(f, name,
                    value == NULL ? "This field is missing." : "This field must not be null.");
        f->misses_one = value == NULL;
    }
    return absent ? NULL : value;
}

/* Returns `good`; if it is not, detail becomes the fault. */
static bool expect(struct json_fields *f, const char *name, bool good, const char *detail)
{
    if (!good) {
        field_fault(f, name, detail);
    }
    return good;
}

static bool ask_string(struct json_fields *f, const char *name, bool needed, struct str *out)
{
    json_t *value = ask(f, name, needed);
    if (value == NULL || !expect(f, name, json_is_string(value), "This field must be a string.")) {
        return false;
    }
    *out = (struct str){json_string_value(value), (uint32_t)json_string_length(value)};
    return true;
}

bool json_read_id(struct json_fields *f, const char *name, bool needed, struct str *out)
{
    struct str s;
    if (!ask_string(f, name, needed, &s) ||
        !expect(f, name, str_is_name(s, ID_SIZE_MAX), ID_RULE)) {
        return false;
    }
    *out = s;
    return true;
}

bool json_read_user(struct json_fields *f, const char *name, bool needed, struct str *out)
{
    char id[ID_SIZE_MAX + 1];
    struct str s;
    if (!ask_string(f, name, needed, &s) || !expect(f, name, user_id_make(s, id), USER_RULE)) {
        return false;
    }
    if (s.len > ID_SIZE_MAX) { /* the tree keeps the short form */
        json_t *value = json_object_get(f->object, name);
        CHECK(json_string_set(value, id) == 0);
        s = str_from(json_string_value(value));
    }
    *out = s;
    return true;
}

bool json_read_text(struct json_fields *f, const char *name, bool needed, uint32_t len_max,
                    struct str *out)
{
    struct str s;
    if (!ask_string(f, name, needed, &s)) {
        return false;
    }
    if (s.len > len_max) {
        char detail[80];
        snprintf(detail, sizeof detail, "This text may have at most %u bytes of UTF-8.", len_max);
        return expect(f, name, false, detail);
    }
    *out = s;
    return true;
}

bool json_read_int(struct json_fields *f, const char *name, bool needed, int64_t min, int64_t max,
                   int64_t *out)
{
    json_t *value = ask(f, name, needed);
    int64_t n = json_integer_value(value);
    if (value == NULL ||
        !expect(f, name, json_is_integer(value), "This field must be an integer.")) {
        return false;
    }
    if (n < min || n > max) {
        char detail[120];
        snprintf(detail, sizeof detail, "This number must be between %lld and %lld.",
                 (long long)min, (long long)max);
        return expect(f, name, false, detail);
    }
    *out = n;
    return true;
}

bool json_read_bool(struct json_fields *f, const char *name, bool needed, bool *out)
{
    json_t *value = ask(f, name, needed);
    if (value == NULL ||
        !expect(f, name, json_is_boolean(value), "This field must be true or false.")) {
        return false;
    }
    *out = json_is_true(value);
    return true;
}

bool json_read_time(struct json_fields *f, const char *name, bool needed, int64_t *out_ms)
{
    struct str s;
    int64_t ms;
    if (!ask_string(f, name, needed, &s) ||
        !expect(f, name, clock_parse_rfc3339(s, &ms) == 0 && ms >= 0 && ms <= TIME_MS_MAX,
                "This field must be an RFC 3339 time such as 2026-11-22T20:00:00.000Z.")) {
        return false;
    }
    *out_ms = ms;
    return true;
}

bool json_read_currency(struct json_fields *f, const char *name, char out[static 4])
{
    struct str s;
    return ask_string(f, name, true, &s) &&
           expect(f, name, currency_normalize(s, out),
                  "The currency must be a three-letter ISO 4217 code, such as EUR.");
}

bool json_read_word(struct json_fields *f, const char *name, bool needed, const char *const *words,
                    size_t count, size_t *out)
{
    struct str s;
    if (!ask_string(f, name, needed, &s)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (str_equal(s, str_from(words[i]))) {
            *out = i;
            return true;
        }
    }
    char detail[160];
    int at = snprintf(detail, sizeof detail, "This field must be one of:");
    for (size_t i = 0; i < count && at > 0 && (size_t)at < sizeof detail; i++) {
        at += snprintf(detail + at, sizeof detail - (size_t)at, " %s", words[i]);
    }
    return expect(f, name, false, detail);
}

json_t *json_read_objects(struct json_fields *f, const char *name, size_t count_min,
                          size_t count_max)
{
    json_t *value = ask(f, name, count_min > 0);
    size_t count = json_array_size(value);
    if (value == NULL || !expect(f, name, json_is_array(value), "This field must be an array.")) {
        return NULL;
    }
    if (count < count_min || count > count_max) {
        char detail[80];
        snprintf(detail, sizeof detail, "This array must have %zu to %zu elements.", count_min,
                 count_max);
        field_fault(f, name, detail);
        return NULL;
    }
    return value;
}

struct json_fields json_read_element(struct json_fields *parent, const char *name, json_t *array,
                                     size_t i)
{
    struct json_fields f = {.fault = parent->fault};
    snprintf(f.path, sizeof f.path, "%.20s/%.20s/%zu", parent->path, name, i);
    f.object = json_array_get(array, i);
    if (!json_is_object(f.object)) {
        json_fault_set(f.fault, f.path, "", "This element must be an object.");
    }
    return f;
}

static bool is_asked(const struct json_fields *f, const char *name)
{
    bool asked = false;
    for (size_t i = 0; i < f->asked_count && !asked; i++) {
        asked = strcmp(f->asked[i], name) == 0;
    }
    return asked;
}

void json_read_over(struct json_fields *f, const char *name)
{
    if (!is_asked(f, name)) {
        (void)ask(f, name, false);
    }
}

void json_read_own_id(struct json_fields *f, const char *name, struct str expected)
{
    struct str id;
    if (json_read_id(f, name, false, &id) && !str_equal(id, expected)) {
        field_fault(f, name, "This ID differs from the ID in the path.");
    }
}

/* The first field that nobody has asked for; NULL: there is none. */
static const char *find_unknown(const struct json_fields *f)
{
    const char *key;
    json_t *value;
    json_object_foreach(f->object, key, value)
    {
        if (!is_asked(f, key)) {
            return key;
        }
    }
    return NULL;
}

void json_read_end(struct json_fields *f)
{
    if ((f->fault->set && !f->misses_one) || json_object_size(f->object) == 0) {
        return;
    }
    const char *unknown = find_unknown(f);
    if (unknown != NULL && !f->misses_one) {
        field_fault(f, unknown, "This field is unknown.");
    } else if (unknown != NULL && strlen(unknown) <= ID_SIZE_MAX) {
        snprintf(f->fault->detail, sizeof f->fault->detail,
                 "This field is missing, and `%s` is unknown.", unknown);
    }
}
