/* Owns: the socket to the service, and llhttp's state for its response.
 *
 * Happy path: connect → write the whole request → read until the response or a part is complete →
 * respond. While a part is on its way to the client, nothing is read and only the client can time
 * out. The call ends at the latest when its exchange is abandoned.
 *
 * Failure modes: before the first part, the client gets a page; after it, an aborted response. */
#include "gateway/api/forward/forward_call.h"

#include <inttypes.h>

#include "base/log.h"
#include "gateway/api/forward/forward_fields.h"
#include "gateway/api/forward/forward_page.h"
#include "gateway/api/response.h"
#include "gateway/http/http_parts.h"

#define TIMEOUT_MS 20000 /* less than the default drain-timeout */
#define PART_SIZE  16000 /* with its framing, it fits into one TLS record */

struct forward_call {
    struct exchange *exchange; /* NULL: the call is closing */
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_write_t write;
    bool is_connected;

    llhttp_t parser;
    int status;        /* 0 until the head is complete */
    bool sends_chunks; /* to the client */
    bool is_complete;

    struct out head;   /* of the request */
    struct out fields; /* of the response: its headers, and then its trailers, which are dropped */
    char head_memory[1024], fields_memory[512];
};

/* ---- the end ---- */

static void close_cb(uv_handle_t *handle)
{
    struct forward_call *call = handle->data;
    out_close(&call->head);
    out_close(&call->fields);
    free(call);
}

void forward_call_close(struct exchange *x)
{
    struct forward_call *call = x->forward_call;
    x->forward_call = NULL;
    call->exchange = NULL;
    wait_cancel(x);
    /* A reset leaves no port in TIME_WAIT. The end of the process may have closed the handle. */
    if (!uv_is_closing((uv_handle_t *)&call->tcp) &&
        uv_tcp_close_reset(&call->tcp, close_cb) != 0) {
        uv_close((uv_handle_t *)&call->tcp, close_cb);
    }
}

void forward_call_log_failure(const struct exchange *x, const char *why)
{
    static struct log_repeat repeat;
    const struct forward_rule *rule = &x->gateway->forward.rule;
    log_repeated(&repeat, LOG_LEVEL_WARN, "forward: the service failed: %s host=%s port=%u", why,
                 rule->host, rule->port);
}

/* status applies if the service may have seen the request. */
static void fail(struct exchange *x, int status, const char *why)
{
    bool was_sent = x->forward_call->is_connected;
    forward_call_log_failure(x, why);
    forward_call_close(x);
    if (x->http.has_more) {
        http_parts_abort(&x->http);
    } else {
        forward_page_send(x, was_sent ? status : 503);
    }
}

static void timed_out(struct exchange *x)
{
    fail(x, 504, "it did not respond in time");
}

uint64_t forward_call_deadline_ms(const struct exchange *x)
{
    const struct gateway *g = x->gateway;
    return uv_now(g->http.loop) + (g->wait_max_ms < TIMEOUT_MS ? g->wait_max_ms : TIMEOUT_MS);
}

/* ---- llhttp's callbacks, which fill the exchange's fields and body ---- */

static int on_field_text(llhttp_t *parser, const char *at, size_t size)
{
    struct forward_call *call = parser->data;
    if (call->fields.size + size > HTTP_HEAD_SIZE_MAX) {
        return -1;
    }
    out_bytes(&call->fields, at, size);
    return 0;
}

static int on_name_complete(llhttp_t *parser)
{
    struct forward_call *call = parser->data;
    out_literal(&call->fields, ": ");
    return 0;
}

static int on_value_complete(llhttp_t *parser)
{
    struct forward_call *call = parser->data;
    out_literal(&call->fields, "\r\n");
    return 0;
}

/* Returns 1 if no body follows. */
static int on_headers_complete(llhttp_t *parser)
{
    struct forward_call *call = parser->data;
    struct exchange *x = call->exchange;
    int status = parser->status_code;
    if (status < 100 || status == 101 || status > 599) {
        return -1;
    }
    struct str lines = {call->fields.data, (uint32_t)call->fields.size};
    call->fields.size = 0;
    if (status < 200) { /* an interim response is dropped */
        return 1;
    }
    if (!forward_fields_write_response(&x->http.fields, lines, (parser->flags & F_CHUNKED) != 0)) {
        return -1;
    }
    bool has_body = status != 204 && status != 304 && x->http.request.method != HTTP_HEAD;
    if ((parser->flags & F_CONTENT_LENGTH) && status != 204) {
        response_fieldf(x, "Content-Length", "%" PRIu64, parser->content_length);
    } else if (has_body && x->http.http2_stream == NULL && x->http.request.minor == 1) {
        response_field(x, "Transfer-Encoding", STR_LITERAL("chunked"));
        call->sends_chunks = true;
    }
    call->status = status;
    parser->upgrade = 0;
    return has_body ? 0 : 1;
}

static int on_body(llhttp_t *parser, const char *at, size_t size)
{
    struct forward_call *call = parser->data;
    struct out *body = &call->exchange->http.body;
    if (call->sends_chunks && size > 0) {
        out_format(body, "%zx\r\n", size);
        out_bytes(body, at, size);
        out_literal(body, "\r\n");
    } else {
        out_bytes(body, at, size);
    }
    return 0;
}

static int on_message_complete(llhttp_t *parser)
{
    struct forward_call *call = parser->data;
    if (call->sends_chunks) {
        out_literal(&call->exchange->http.body, "0\r\n\r\n");
    }
    call->is_complete = call->status != 0;
    return call->is_complete ? HPE_PAUSED : 0;
}

static const llhttp_settings_t settings = {
    .on_header_field = on_field_text,
    .on_header_field_complete = on_name_complete,
    .on_header_value = on_field_text,
    .on_header_value_complete = on_value_complete,
    .on_headers_complete = on_headers_complete,
    .on_body = on_body,
    .on_message_complete = on_message_complete,
};

/* ---- the socket ---- */

static void send_part(struct forward_call *call)
{
    struct exchange *x = call->exchange;
    if (call->is_complete) {
        forward_call_close(x);
    } else {
        uv_read_stop((uv_stream_t *)&call->tcp);
        wait_cancel(x);
    }
    if (x->http.has_more) {
        http_parts_send(&x->http, !call->is_complete);
    } else {
        x->http.endless = true;
        x->http.has_more = !call->is_complete;
        response_send_forwarded(x, call->status);
    }
}

static void alloc_cb(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    static char memory[PART_SIZE];
    const struct forward_call *call = handle->data;
    (void)suggested;
    *buffer = uv_buf_init(memory, (unsigned)(PART_SIZE - call->exchange->http.body.size));
}

static void read_cb(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct forward_call *call = stream->data;
    struct exchange *x = call->exchange;
    const char *problem =
        size < 0 ? "it closed the connection before its response was complete" : NULL;
    if (size == UV_EOF) {
        (void)llhttp_finish(&call->parser); /* completes a body that has no framing */
    } else if (size > 0 && llhttp_execute(&call->parser, buffer->base, (size_t)size) != HPE_OK) {
        problem = "its response is malformed, has too many or too large headers, or has a transfer "
                  "coding other than chunked";
    }
    if (problem != NULL && !call->is_complete) {
        fail(x, 502, problem);
    } else if (call->is_complete || x->http.body.size >= PART_SIZE) {
        send_part(call);
    }
}

void forward_call_part_sent(struct http_exchange *http)
{
    struct exchange *x = exchange_of(http);
    wait_begin(x, forward_call_deadline_ms(x), NULL, timed_out);
    (void)uv_read_start((uv_stream_t *)&x->forward_call->tcp, alloc_cb, read_cb);
}

/* A failed write is ignored: the service may have responded without reading the whole body. */
static void connect_cb(uv_connect_t *request, int status)
{
    struct forward_call *call = container_of(request, struct forward_call, connect);
    struct exchange *x = call->exchange;
    if (x == NULL) {
        return;
    }
    if (status != 0) {
        fail(x, 503, uv_strerror(status));
        return;
    }
    struct str body = x->http.request.body;
    const uv_buf_t buffers[] = {uv_buf_init(call->head.data, (unsigned)call->head.size),
                                uv_buf_init((char *)(uintptr_t)body.ptr, body.len)};
    call->is_connected = true;
    (void)uv_write(&call->write, request->handle, buffers, body.len > 0 ? 2 : 1, NULL);
    (void)uv_read_start(request->handle, alloc_cb, read_cb);
}

void forward_call_start(struct exchange *x, const char *address, uint16_t port)
{
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    } to;
    CHECK(uv_ip4_addr(address, port, &to.v4) == 0 || uv_ip6_addr(address, port, &to.v6) == 0);
    struct forward_call *call = check_calloc(1, sizeof *call);
    call->exchange = x;
    x->forward_call = call;
    out_init(&call->head, call->head_memory, sizeof call->head_memory);
    out_init(&call->fields, call->fields_memory, sizeof call->fields_memory);
    forward_fields_write_request(&call->head, x);
    llhttp_init(&call->parser, HTTP_RESPONSE, &settings);
    call->parser.data = call;
    CHECK(uv_tcp_init(x->gateway->http.loop, &call->tcp) == 0);
    call->tcp.data = call;
    (void)uv_tcp_nodelay(&call->tcp, 1);
    wait_begin(x, x->deadline_ms, NULL, timed_out);
    int error = uv_tcp_connect(&call->connect, &call->tcp, &to.any, connect_cb);
    if (error != 0) {
        fail(x, 503, uv_strerror(error));
    }
}
