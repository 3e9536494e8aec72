/* Owns: the words for a body that does not parse. jansson says where it stopped; which field stands
 * there is found by reading the text up to that byte again. */
#include "proto/json/json_explain.h"

#include <stdio.h>

#include "base/str.h"

#define DEPTH_MAX 8 /* of containers whose names are in the pointer */

/* Adds a name to a pointer, ~ and / escaped as RFC 6901 says. What has no room is cut. */
static void add_name(char *pointer, size_t size, struct str name)
{
    size_t at = strlen(pointer);
    for (uint32_t i = 0; i < name.len && at + 3 < size; i++) {
        char c = name.ptr[i];
        if (c == '~' || c == '/') {
            pointer[at++] = '~';
            c = c == '~' ? '0' : '1';
        }
        pointer[at++] = c;
    }
    pointer[at] = '\0';
}

void json_fault_set(struct json_fault *fault, const char *path, const char *name,
                    const char *detail)
{
    if (fault->set) {
        return;
    }
    fault->set = true;
    snprintf(fault->field, sizeof fault->field, "%s%s", path, name[0] != '\0' ? "/" : "");
    add_name(fault->field, sizeof fault->field, str_from(name)); /* an unknown field's: any text */
    snprintf(fault->detail, sizeof fault->detail, "%s", detail);
}

/* A pointer (RFC 6901) under construction. */
struct place {
    char text[96];
    unsigned depth; /* of containers around */
    struct {
        bool array;
        unsigned index;
        size_t size; /* of text in front of this container's members */
    } around[DEPTH_MAX];
};

static void enter(struct place *p, bool array)
{
    if (p->depth < DEPTH_MAX) {
        p->around[p->depth].array = array;
        p->around[p->depth].index = 0;
        p->around[p->depth].size = strlen(p->text);
    }
    p->depth++;
}

/* Cuts the text back to the container's own. */
static void forget_member(struct place *p)
{
    if (p->depth > 0 && p->depth <= DEPTH_MAX) {
        p->text[p->around[p->depth - 1].size] = '\0';
    }
}

static void name_member(struct place *p, struct str name)
{
    if (p->depth == 0 || p->depth > DEPTH_MAX) {
        return;
    }
    size_t at = strlen(p->text);
    snprintf(p->text + at, sizeof p->text - at, "/");
    add_name(p->text, sizeof p->text, name);
}

static void name_element(struct place *p)
{
    char number[16];
    if (p->depth > 0 && p->depth <= DEPTH_MAX) {
        int n = snprintf(number, sizeof number, "%u", p->around[p->depth - 1].index++);
        name_member(p, (struct str){number, (uint32_t)n});
    }
}

/* The end of the string that begins at `at`, without its last quote. */
static uint32_t string_end(struct str body, uint32_t at)
{
    uint32_t i = at + 1;
    while (i < body.len && body.ptr[i] != '"') {
        i += body.ptr[i] == '\\' ? 2 : 1;
    }
    return i < body.len ? i : body.len;
}

/* Which value the text ends in. */
static void find_place(struct place *p, struct str body)
{
    bool key_next = false;
    *p = (struct place){.depth = 0};
    for (uint32_t i = 0; i < body.len; i++) {
        char c = body.ptr[i];
        bool in_array = p->depth > 0 && p->depth <= DEPTH_MAX && p->around[p->depth - 1].array;
        if (c == '"') {
            uint32_t end = string_end(body, i);
            if (key_next) {
                name_member(p, (struct str){body.ptr + i + 1, end > i ? end - i - 1 : 0});
            }
            key_next = false;
            i = end;
        } else if (c == '{' || c == '[') {
            enter(p, c == '[');
            key_next = c == '{';
            if (c == '[') {
                name_element(p);
            }
        } else if (c == ',') {
            forget_member(p);
            key_next = !in_array;
            if (in_array) {
                name_element(p);
            }
        } else if ((c == '}' || c == ']') && p->depth > 0) {
            forget_member(p);
            p->depth--;
        }
    }
}

/* NULL: it is no value at all. */
static const char *type_of(struct str body)
{
    static const char *const names[] = {"an object", "an array", "a string", "a number",
                                        "a number",  "true",     "false",    "null"};
    json_t *value = json_loadb(body.ptr, body.len, JSON_DECODE_ANY, NULL);
    const char *name = value != NULL ? names[json_typeof(value)] : NULL;
    json_decref(value);
    return name;
}

static bool explain_encoding(struct str body, struct json_fault *fault)
{
    bool marked = str_mark_size(body) > 0;
    bool wide = memchr(body.ptr, '\0', body.len) != NULL ||
                (body.len >= 2 &&
                 (memcmp(body.ptr, "\xFF\xFE", 2) == 0 || memcmp(body.ptr, "\xFE\xFF", 2) == 0));
    if (marked) {
        json_fault_set(fault, "", "",
                       "The body begins with a byte-order mark (EF BB BF). Send the JSON without "
                       "it.");
    } else if (wide) {
        json_fault_set(fault, "", "",
                       "The body contains NUL bytes or is UTF-16. Send the JSON in UTF-8.");
    }
    return fault->set;
}

/* What is wrong with one value: the field is named. NULL: it is the syntax. */
static const char *field_trouble(enum json_error_code code)
{
    switch ((int)code) {
    case json_error_duplicate_key:
        return "This field is given twice.";
    case json_error_null_character:
        return "This string must not contain the character \\u0000.";
    case json_error_null_byte_in_key:
        return "The name of this field must not contain the character \\u0000.";
    case json_error_numeric_overflow:
        return "This number is out of range.";
    case json_error_invalid_utf8:
        return "This is not UTF-8. Send the JSON in UTF-8.";
    default:
        return NULL;
    }
}

void json_explain(struct str body, const json_error_t *error, struct json_fault *fault)
{
    char detail[160];
    enum json_error_code code = json_error_code(error);
    const char *trouble = field_trouble(code), *type = NULL;
    if (body.len == 0) {
        json_fault_set(fault, "", "", "The body is empty. It must be a JSON object.");
        return;
    }
    if (explain_encoding(body, fault)) {
        return;
    }
    if (trouble != NULL) {
        struct place p;
        uint32_t end = error->position >= 0 ? (uint32_t)error->position : 0;
        find_place(&p, (struct str){body.ptr, end < body.len ? end : body.len});
        json_fault_set(fault, p.text, "", trouble);
        return;
    }
    type = type_of(body);
    if (type != NULL) {
        snprintf(detail, sizeof detail, "The body is %s. It must be a JSON object: {…}.", type);
    } else {
        snprintf(detail, sizeof detail, "The body is not one JSON object: %s (line %d, column %d).",
                 code == json_error_premature_end_of_input  ? "it ends too early"
                 : code == json_error_end_of_input_expected ? "there is extra data after the value"
                                                            : "syntax error",
                 error->line, error->column);
    }
    json_fault_set(fault, "", "", detail);
}
