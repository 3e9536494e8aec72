#include "tools/bench/http/request.h"

#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"

void request_write(struct text *to, const struct request *r)
{
    text_appendf(to, "%s %s HTTP/1.1\r\nHost: %s\r\n", r->method, r->path, r->host);
    if (r->bearer != NULL) {
        text_appendf(to, "Authorization: Bearer %s\r\n", r->bearer);
    }
    if (r->key != NULL) {
        text_appendf(to, "Idempotency-Key: \"%s\"\r\n", r->key);
    }
    if (r->headers != NULL) {
        text_append_str(to, str_from(r->headers));
    }
    if (r->body != NULL) {
        text_appendf(to, "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n",
                     strlen(r->body));
        text_append_str(to, str_from(r->body));
    } else if (strcmp(r->method, "GET") != 0) {
        text_appendf(to, "Content-Length: 0\r\n\r\n");
    } else {
        text_appendf(to, "\r\n");
    }
}

void request_write_digits(char *to, int count, uint64_t value)
{
    for (int i = count - 1; i >= 0; i--) {
        to[i] = (char)('0' + value % 10);
        value /= 10;
    }
}

enum verdict request_judge(enum http_failure failure, const struct http_reply *reply)
{
    if (failure == HTTP_UNREACHABLE) {
        return VERDICT_TRY_AGAIN;
    }
    if (failure != HTTP_ANSWERED) {
        return VERDICT_UNKNOWN;
    }
    if (reply->status < 300) {
        return VERDICT_DONE;
    }
    if (reply->status == 429 || reply->status == 503) {
        return VERDICT_TRY_AGAIN;
    }
    return reply->status < 500 && reply->status != 408 ? VERDICT_REFUSED : VERDICT_UNKNOWN;
}

uint64_t request_backoff_ms(const struct http_reply *reply, unsigned attempts)
{
    uint64_t told_ms = request_scan_number(reply->body, STR_LITERAL("\"retry_after_ms\":"));
    if (told_ms != 0 || reply->retry_after_ms != 0) {
        return told_ms != 0 ? told_ms : reply->retry_after_ms;
    }
    uint64_t ms = 10ULL << (attempts < 6 ? attempts : 6);
    return ms < 500 ? ms : 500;
}

/* What follows a name; empty when that is absent. */
static struct str scan(struct str body, struct str name)
{
    const char *end = body.ptr + body.len;
    const char *at = memmem(body.ptr, body.len, name.ptr, name.len);
    for (at = at != NULL ? at + name.len : end; at < end && *at == ' '; at++) {
    }
    return (struct str){at, (uint32_t)(end - at)};
}

uint64_t request_scan_number(struct str body, struct str name)
{
    struct str rest = scan(body, name);
    uint64_t n = 0;
    for (uint32_t i = 0; i < rest.len && rest.ptr[i] >= '0' && rest.ptr[i] <= '9'; i++) {
        n = n * 10 + (uint64_t)(rest.ptr[i] - '0');
    }
    return n;
}

bool request_scan_true(struct str body, struct str name)
{
    struct str rest = scan(body, name);
    return rest.len > 0 && rest.ptr[0] == 't';
}

struct str request_scan_text(struct str body, struct str name)
{
    struct str rest = scan(body, name);
    const char *quote =
        rest.len > 0 && rest.ptr[0] == '"' ? memchr(rest.ptr + 1, '"', rest.len - 1) : NULL;
    return quote != NULL ? (struct str){rest.ptr + 1, (uint32_t)(quote - rest.ptr - 1)}
                         : (struct str){"", 0};
}

uint64_t request_order_id(const struct http_reply *reply)
{
    uint64_t id;
    struct str text = request_scan_text(reply->body, STR_LITERAL("\"order_id\":"));
    return order_id_parse(text, &id) == 0 ? id : 0;
}

struct str request_order_status(const struct http_reply *reply)
{
    return request_scan_text(reply->body, STR_LITERAL("\"status\":"));
}

struct str request_outcome(enum http_failure failure, const struct http_reply *reply)
{
    if (failure != HTTP_ANSWERED) {
        return str_from(http_failure_name(failure));
    }
    if (reply->status < 300) {
        return STR_LITERAL("OK");
    }
    struct str code = request_scan_text(reply->body, STR_LITERAL("\"code\":"));
    return code.len > 0 ? code : STR_LITERAL("NO_CODE");
}

void tally_add(struct tally *t, struct str name, uint64_t n)
{
    for (size_t i = 0; i < t->count; i++) {
        if (str_equal(str_from(t->rows[i].name), name)) {
            t->rows[i].count += n;
            return;
        }
    }
    /* The last row is kept for OTHER. */
    bool fits = name.len < TALLY_NAME_SIZE_MAX && t->count < TALLY_NAMES_MAX - 1;
    if (!fits && !str_equal(name, STR_LITERAL("OTHER"))) {
        tally_add(t, STR_LITERAL("OTHER"), n);
        return;
    }
    CHECK(t->count < TALLY_NAMES_MAX);
    str_copy(t->rows[t->count].name, sizeof t->rows[t->count].name, name);
    t->rows[t->count].count = n;
    t->count++;
}

uint64_t tally_get(const struct tally *t, const char *name)
{
    for (size_t i = 0; i < t->count; i++) {
        if (strcmp(t->rows[i].name, name) == 0) {
            return t->rows[i].count;
        }
    }
    return 0;
}

uint64_t tally_sum(const struct tally *t)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < t->count; i++) {
        sum += t->rows[i].count;
    }
    return sum;
}
