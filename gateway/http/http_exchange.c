/* Owns: the pool of exchanges, their holds, and the frame of an answer. */
#include "gateway/http/http_exchange.h"

#include <stdlib.h>

#include "gateway/http/budget.h"
#include "gateway/http/connection.h"
#include "gateway/http/http_server.h"

#define SPARE_MAX 1024 /* kept for reuse; beyond that memory goes back to the system */

struct http_exchange *http_exchange_take(struct http_server *s, struct connection *c)
{
    if (s->requests_count >= s->limits.requests_max) {
        return NULL;
    }
    struct http_exchange *x = s->spare;
    if (x != NULL) {
        s->spare = x->next;
        s->spare_count--;
    } else {
        x = check_malloc(s->callbacks->exchange_size);
    }
    memset(x, 0, offsetof(struct http_exchange, request));
    x->server = s;
    x->listener = c->listener;
    x->connection = c;
    x->held = HTTP_HELD_BY_CONNECTION;
    x->started_ns = uv_hrtime();
    memcpy(x->address, c->address, sizeof x->address);
    x->encrypted = c->tls != NULL;
    x->answer_size = HTTP_ANSWER_SIZE;
    out_init(&x->head, x->head_memory, sizeof x->head_memory);
    out_init(&x->fields, x->fields_memory, sizeof x->fields_memory);
    out_init(&x->body, x->body_memory, sizeof x->body_memory);
    http_request_init(&x->request);
    s->requests_count++;
    s->callbacks->begin(x);
    return x;
}

void http_exchange_hold(struct http_exchange *x, unsigned holder)
{
    CHECK(!(x->held & holder));
    x->held |= holder;
}

void http_exchange_release(struct http_exchange *x, unsigned holder)
{
    struct http_server *s = x->server;
    CHECK(x->held & holder);
    x->held &= ~holder;
    if (x->body_charge != 0 && x->held < HTTP_HELD_BY_OWNER) {
        budget_release_body(x);
    }
    if (x->held != 0) {
        return;
    }
    s->callbacks->end(x);
    http_request_close(&x->request);
    out_close(&x->head);
    out_close(&x->fields);
    out_close(&x->body);
    CHECK(s->requests_count > 0);
    s->requests_count--;
    if (s->spare_count < SPARE_MAX) {
        x->next = s->spare;
        s->spare = x;
        s->spare_count++;
    } else {
        free(x);
    }
}

void http_exchange_pool_close(struct http_server *s)
{
    while (s->spare != NULL) {
        struct http_exchange *x = s->spare;
        s->spare = x->next;
        free(x);
    }
    s->spare_count = 0;
}

/* ---- answering ---- */

const struct http_status http_statuses[] = {
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {206, "Partial Content"},
    {300, "Multiple Choices"},
    {302, "Found"},
    {303, "See Other"},
    {304, "Not Modified"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {414, "URI Too Long"},
    {415, "Unsupported Media Type"},
    {417, "Expectation Failed"},
    {422, "Unprocessable Content"},
    {428, "Precondition Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
};
const size_t http_statuses_count = ARRAY_COUNT(http_statuses);
_Static_assert(ARRAY_COUNT(http_statuses) <= HTTP_STATUSES_MAX, "others count by its places");

size_t http_status_place(int status)
{
    size_t i = 0;
    while (i < http_statuses_count && http_statuses[i].code != status) {
        i++;
    }
    return i;
}

static bool status_has_body(int status)
{
    return status != 204 && status != 304;
}

void http_answer_begin(struct http_exchange *x, int status, struct str content_type)
{
    CHECK(!x->answered && x->head.size == 0);
    const struct http_server *s = x->server;
    struct out *h = &x->head;
    x->status = status;
    x->status_place = http_status_place(status);
    if (x->status_place == http_statuses_count) {
        x->status_place = http_status_place(status / 100 * 100);
        CHECK(x->status_place < http_statuses_count);
    }
    x->close = x->close || !x->request.keep_alive || x->stream != NULL ||
               (x->connection != NULL && connection_ends_with(x->connection, x));
    x->head_only = http_request_is_head(&x->request);
    out_literal(h, "HTTP/1.1 ");
    out_u64(h, (uint64_t)status);
    out_char(h, ' ');
    out_str(h, str_from(http_statuses[x->status_place].reason));
    out_literal(h, "\r\n");
    out_bytes(h, s->date, s->date_size);
    if (!status_has_body(status)) {
        return;
    }
    if (x->body.size > 0 && content_type.len > 0) {
        out_literal(h, "Content-Type: ");
        out_str(h, content_type);
        out_literal(h, "\r\n");
    }
    if (x->stream == NULL && !x->endless) {
        out_literal(h, "Content-Length: ");
        out_u64(h, x->body.size);
        out_literal(h, "\r\n");
    }
}

void http_answer_end(struct http_exchange *x)
{
    struct out *h = &x->head;
    CHECK(!x->answered && h->size > 0);
    x->answered = true;
    out_bytes(h, x->fields.data, x->fields.size);
    if (x->close) {
        out_literal(h, "Connection: close\r\n");
    }
    out_literal(h, "\r\n");
    if (x->head_only || !status_has_body(x->status)) {
        x->body.size = 0;
    }
    if (x->body.size <= h->capacity - h->size) {
        /* One piece is cheaper to write than two. */
        out_bytes(h, x->body.data, x->body.size);
        x->body.size = 0;
    }
    if (x->connection != NULL) {
        connection_answered(x->connection, x);
    }
}
