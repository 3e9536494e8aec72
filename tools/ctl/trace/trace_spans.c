#include "tools/ctl/trace/trace_spans.h"

#include <stdlib.h>

#include "base/check.h"
#include "tools/ctl/trace/trace_json.h"

#define ID_DIGITS   16
#define KIND_SERVER 2 /* of OTLP */

/* ---- values ---- */

static bool read_hex(const char *digits, uint64_t *value)
{
    *value = 0;
    for (int i = 0; i < ID_DIGITS; i++) {
        char c = digits[i];
        uint64_t digit = c >= '0' && c <= '9'   ? (uint64_t)(c - '0')
                         : c >= 'a' && c <= 'f' ? (uint64_t)(c - 'a' + 10)
                         : c >= 'A' && c <= 'F' ? (uint64_t)(c - 'A' + 10)
                                                : 16;
        if (digit == 16) {
            return false;
        }
        *value = *value << 4 | digit;
    }
    return true;
}

/* 0: there is none, or it is none. */
static uint64_t read_id(struct str text)
{
    uint64_t id;
    return text.len == ID_DIGITS && read_hex(text.ptr, &id) ? id : 0;
}

static uint64_t read_number(struct str text)
{
    uint64_t value;
    return str_to_u64(text, &value) ? value : 0;
}

/* Gateways need no escapes, but what wrote their lines again may have put some. */
static void copy_name(struct str raw, char name[static TRACE_NAME_SIZE])
{
    struct text quoted = TEXT_INIT;
    json_t *plain = NULL;
    if (raw.len > 0 && memchr(raw.ptr, '\\', raw.len) != NULL) {
        text_appendf(&quoted, "\"%.*s\"", (int)raw.len, raw.ptr);
        plain = json_loadb(text_cstring(&quoted), quoted.len, JSON_DECODE_ANY, NULL);
        raw = str_from(json_string_value(plain));
    }
    raw = str_trim(raw);
    if (!str_is_name(raw, TRACE_NAME_SIZE - 1) || !str_copy(name, TRACE_NAME_SIZE, raw)) {
        name[0] = '\0';
    }
    json_decref(plain);
    text_close(&quoted);
}

/* {"key": "service.name", "value": {"stringValue": "holdfastd"}}; the value may be of any simple type. */
static void read_attribute(struct trace_json *j, struct str *key, struct str *value)
{
    struct str name;
    *key = *value = (struct str){"", 0};
    if (!trace_json_enter(j, '{')) {
        return;
    }
    while (trace_json_member(j, &name)) {
        if (str_equal(name, STR_LITERAL("key"))) {
            *key = trace_json_text(j);
        } else if (str_equal(name, STR_LITERAL("value")) && trace_json_enter(j, '{')) {
            while (trace_json_member(j, &name)) {
                *value = trace_json_text(j);
            }
        } else if (!str_equal(name, STR_LITERAL("value"))) {
            trace_json_skip(j);
        }
    }
}

/* ---- spans ---- */

/* What a span says, as it stands there. */
struct raw_span {
    struct str trace_id, id, parent_id, name, kind, start, end, request_id, status;
};

static void read_labels(struct trace_json *j, struct raw_span *raw)
{
    struct str key, value;
    if (trace_json_enter(j, '[')) {
        while (trace_json_item(j)) {
            read_attribute(j, &key, &value);
            if (str_equal(key, STR_LITERAL("holdfast.request_id"))) {
                raw->request_id = value;
            } else if (str_equal(key, STR_LITERAL("http.response.status_code"))) {
                raw->status = value;
            }
        }
    }
}

static void read_raw(struct trace_json *j, struct raw_span *raw)
{
    const struct {
        struct str name;
        struct str *value;
    } members[] = {
        {STR_LITERAL("traceId"), &raw->trace_id},
        {STR_LITERAL("spanId"), &raw->id},
        {STR_LITERAL("parentSpanId"), &raw->parent_id},
        {STR_LITERAL("name"), &raw->name},
        {STR_LITERAL("kind"), &raw->kind},
        {STR_LITERAL("startTimeUnixNano"), &raw->start},
        {STR_LITERAL("endTimeUnixNano"), &raw->end},
    };
    struct str name;
    if (!trace_json_enter(j, '{')) {
        return;
    }
    while (trace_json_member(j, &name)) {
        size_t i = 0;
        while (i < ARRAY_COUNT(members) && !str_equal(name, members[i].name)) {
            i++;
        }
        if (i < ARRAY_COUNT(members)) {
            *members[i].value = trace_json_text(j);
        } else if (str_equal(name, STR_LITERAL("attributes"))) {
            read_labels(j, raw);
        } else {
            trace_json_skip(j);
        }
    }
}

/* TRACE_KINDS: none that this program knows. */
static enum trace_stage stage_of(const struct raw_span *raw)
{
    for (enum trace_stage i = TRACE_READ; i < TRACE_KINDS; i++) {
        if (str_equal(raw->name, str_from(trace_stage_names[i]))) {
            return i;
        }
    }
    return read_number(raw->kind) == KIND_SERVER ? TRACE_REQUEST : TRACE_KINDS;
}

static void append(struct trace_spans *s, const struct raw_span *raw)
{
    struct trace_span span = {.id = read_id(raw->id),
                              .parent_id = read_id(raw->parent_id),
                              .start_ns = read_number(raw->start),
                              .end_ns = read_number(raw->end),
                              .stage = stage_of(raw)};
    if (span.stage == TRACE_KINDS || span.id == 0 || span.start_ns == 0 ||
        span.end_ns < span.start_ns || raw->trace_id.len != 2 * ID_DIGITS ||
        !read_hex(raw->trace_id.ptr, &span.trace_id[0]) ||
        !read_hex(raw->trace_id.ptr + ID_DIGITS, &span.trace_id[1])) {
        return;
    }
    if (span.stage == TRACE_REQUEST) {
        span.labels = check_calloc(1, sizeof *span.labels);
        copy_name(raw->name, span.labels->name);
        uint64_t status = read_number(raw->status);
        span.labels->status = status <= TRACE_STATUS_MAX ? (unsigned)status : 0;
        if (str_is_identifier(raw->request_id, TRACE_REQUEST_ID_SIZE - 1)) {
            str_copy(span.labels->request_id, TRACE_REQUEST_ID_SIZE, raw->request_id);
        }
    }
    if (s->count == s->capacity) {
        s->capacity = s->capacity > 0 ? 2 * s->capacity : 1024;
        s->items = check_realloc(s->items, s->capacity * sizeof *s->items);
    }
    s->items[s->count++] = span;
}

static void cut(struct trace_spans *s, size_t count)
{
    while (s->count > count) {
        free(s->items[--s->count].labels);
    }
}

/* ---- processes ---- */

struct process {
    struct str service, instance;
};

static void read_resource(struct trace_json *j, struct process *p)
{
    struct str name, key, value;
    if (!trace_json_enter(j, '{')) {
        return;
    }
    while (trace_json_member(j, &name)) {
        if (!str_equal(name, STR_LITERAL("attributes"))) {
            trace_json_skip(j);
        } else if (trace_json_enter(j, '[')) {
            while (trace_json_item(j)) {
                read_attribute(j, &key, &value);
                if (str_equal(key, STR_LITERAL("service.name"))) {
                    p->service = value;
                } else if (str_equal(key, STR_LITERAL("service.instance.id"))) {
                    p->instance = value;
                }
            }
        }
    }
}

/* Returns how many spans there are, also of those that are not appended. */
static uint64_t read_scope(struct trace_json *j, struct trace_spans *s)
{
    struct str name;
    uint64_t count = 0;
    if (!trace_json_enter(j, '{')) {
        return 0;
    }
    while (trace_json_member(j, &name)) {
        if (!str_equal(name, STR_LITERAL("spans"))) {
            trace_json_skip(j);
        } else if (trace_json_enter(j, '[')) {
            for (; trace_json_item(j); count++) {
                struct raw_span raw = {0};
                read_raw(j, &raw);
                if (!j->wrong) {
                    append(s, &raw);
                }
            }
        }
    }
    return count;
}

/* The spans from `first` on are this process's, `count` with those that were not appended. */
static void assign(struct trace_spans *s, size_t first, uint64_t count, const struct process *p)
{
    bool gateway = str_equal(p->service, STR_LITERAL("holdfast-gateway"));
    uint64_t node = gateway ? 0 : read_number(p->instance);
    if (!gateway && !str_equal(p->service, STR_LITERAL("holdfastd"))) {
        cut(s, first);
        s->foreign += count;
        return;
    }
    size_t kept = first;
    for (size_t i = first; i < s->count; i++) {
        struct trace_span *span = &s->items[i];
        span->node = node;
        if (span->stage == TRACE_REQUEST && (!gateway || span->labels->name[0] == '\0')) {
            free(span->labels); /* of a node: a kind of span that this program does not know */
        } else {
            s->items[kept++] = *span;
        }
    }
    s->count = kept;
}

/* The spans of one process. Its name may stand behind them. */
static void read_process(struct trace_json *j, struct trace_spans *s)
{
    struct str name;
    struct process process = {0};
    size_t first = s->count;
    uint64_t count = 0;
    if (!trace_json_enter(j, '{')) {
        return;
    }
    while (trace_json_member(j, &name)) {
        if (str_equal(name, STR_LITERAL("resource"))) {
            read_resource(j, &process);
        } else if (str_equal(name, STR_LITERAL("scopeSpans")) && trace_json_enter(j, '[')) {
            while (trace_json_item(j)) {
                count += read_scope(j, s);
            }
        } else if (!str_equal(name, STR_LITERAL("scopeSpans"))) {
            trace_json_skip(j);
        }
    }
    assign(s, first, count, &process);
}

bool trace_spans_read(struct trace_spans *s, struct str line)
{
    struct trace_json j = {.at = line.ptr, .end = line.ptr + line.len};
    struct str name;
    size_t first = s->count;
    uint64_t foreign = s->foreign;
    bool found = false;
    if (trace_json_enter(&j, '{')) {
        while (trace_json_member(&j, &name)) {
            if (!str_equal(name, STR_LITERAL("resourceSpans"))) {
                trace_json_skip(&j);
            } else if (trace_json_enter(&j, '[')) {
                found = true;
                while (trace_json_item(&j)) {
                    read_process(&j, s);
                }
            }
        }
    }
    if (!found || !trace_json_is_over(&j)) {
        cut(s, first);
        s->foreign = foreign;
        return false;
    }
    return true;
}

void trace_spans_close(struct trace_spans *s)
{
    cut(s, 0);
    free(s->items);
    *s = (struct trace_spans){0};
}
