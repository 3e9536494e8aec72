/* See load_connection.h. What the callbacks of one read send is written together afterwards. */
#include "tests/bench/load_connection.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <nghttp2/nghttp2.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/check.h"

#define FIELDS_MAX  32
#define WINDOW_SIZE (6 << 20) /* as in Chromium */

struct load_connection {
    uv_poll_t poll;
    int fd, events;
    const struct load_server *server;
    SSL *ssl;
    nghttp2_session *http2;
    load_connected_cb connected; /* NULL once it has been called */
    void *ctx;
    struct text output;
    size_t output_at;
    struct load_request *request; /* of HTTP/1.1 */
    struct http_reply reply;
    bool is_in_callback, is_closed;
};

static _Noreturn void fail(const char *what)
{
    fprintf(stderr, "http_load: %s (errno: %s)\n", what, strerror(errno));
    ERR_print_errors_fp(stderr);
    exit(1);
}

/* ---- HTTP/2 ---- */

/* Removes what precedes the separator from text, and the separator too. */
static struct str take_until(struct str *text, const char *separator)
{
    const char *end = memmem(text->ptr, text->len, separator, strlen(separator));
    CHECK(end != NULL);
    struct str taken = {text->ptr, (uint32_t)(end - text->ptr)};
    uint32_t size = taken.len + (uint32_t)strlen(separator);
    *text = (struct str){text->ptr + size, text->len - size};
    return taken;
}

static nghttp2_nv field_of(struct str name, struct str value)
{
    return (nghttp2_nv){(uint8_t *)(uintptr_t)name.ptr, (uint8_t *)(uintptr_t)value.ptr, name.len,
                        value.len, NGHTTP2_NV_FLAG_NONE};
}

static ssize_t read_body_cb(nghttp2_session *http2, int32_t id, uint8_t *buffer, size_t size_max,
                            uint32_t *flags, nghttp2_data_source *source, void *connection)
{
    struct str *left = source->ptr;
    uint32_t size = left->len < size_max ? left->len : (uint32_t)size_max;
    (void)http2;
    (void)id;
    (void)connection;
    memcpy(buffer, left->ptr, size);
    *left = (struct str){left->ptr + size, left->len - size};
    *flags |= left->len == 0 ? NGHTTP2_DATA_FLAG_EOF : 0;
    return size;
}

/* The first field of the request must be Host. */
static void submit_stream(struct load_connection *c, struct load_request *r)
{
    nghttp2_nv fields[FIELDS_MAX];
    struct str text = r->text;
    size_t count = 0;
    fields[count++] = field_of(STR_LITERAL(":method"), take_until(&text, " "));
    fields[count++] = field_of(STR_LITERAL(":path"), take_until(&text, " HTTP/1.1\r\nHost: "));
    fields[count++] = field_of(STR_LITERAL(":authority"), take_until(&text, "\r\n"));
    fields[count++] = field_of(STR_LITERAL(":scheme"), STR_LITERAL("https"));
    for (struct str line; (line = take_until(&text, "\r\n")).len > 0;) {
        struct str name = take_until(&line, ": ");
        CHECK(count < FIELDS_MAX);
        fields[count++] = field_of(name, line);
    }
    r->body_left = text;
    const nghttp2_data_provider body = {.source.ptr = &r->body_left, .read_callback = read_body_cb};
    CHECK(nghttp2_submit_request(c->http2, NULL, fields, count, text.len > 0 ? &body : NULL, r) >
          0);
}

static int field_cb(nghttp2_session *http2, const nghttp2_frame *frame, const uint8_t *name,
                    size_t name_size, const uint8_t *value, size_t value_size, uint8_t flags,
                    void *connection)
{
    struct load_request *r = nghttp2_session_get_stream_user_data(http2, frame->hd.stream_id);
    (void)name_size;
    (void)value_size;
    (void)flags;
    (void)connection;
    if (name[0] == ':') {
        r->status = (unsigned)strtoul((const char *)value, NULL, 10);
    }
    return 0;
}

static int data_cb(nghttp2_session *http2, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t size, void *connection)
{
    struct load_request *r = nghttp2_session_get_stream_user_data(http2, id);
    (void)flags;
    (void)connection;
    text_append(&r->response, data, size);
    return 0;
}

static int stream_closed_cb(nghttp2_session *http2, int32_t id, uint32_t error, void *connection)
{
    struct load_request *r = nghttp2_session_get_stream_user_data(http2, id);
    const struct http_reply reply = {
        .status = r->status, .body = {text_cstring(&r->response), (uint32_t)r->response.len}};
    (void)connection;
    if (error != NGHTTP2_NO_ERROR) {
        fail("the server reset a stream");
    }
    r->answered(r, &reply);
    return 0;
}

static void begin_http2(struct load_connection *c)
{
    const nghttp2_settings_entry window = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_SIZE};
    nghttp2_session_callbacks *callbacks;
    CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, field_cb);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, data_cb);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, stream_closed_cb);
    CHECK(nghttp2_session_client_new(&c->http2, callbacks, c) == 0);
    nghttp2_session_callbacks_del(callbacks);
    CHECK(nghttp2_submit_settings(c->http2, NGHTTP2_FLAG_NONE, &window, 1) == 0);
    CHECK(nghttp2_session_set_local_window_size(c->http2, NGHTTP2_FLAG_NONE, 0, WINDOW_SIZE) == 0);
}

/* ---- the socket ---- */

static void ready_cb(uv_poll_t *poll, int status, int events);

static void wait_for(struct load_connection *c, int events)
{
    if (events != c->events) {
        c->events = events;
        CHECK(uv_poll_start(&c->poll, events, ready_cb) == 0);
    }
}

/* The result of a read or a write as a size, which is 0 if it would have had to wait. */
static size_t transferred(const struct load_connection *c, ssize_t result)
{
    if (result > 0) {
        return (size_t)result;
    }
    int error = c->ssl != NULL ? SSL_get_error(c->ssl, (int)result) : SSL_ERROR_NONE;
    bool waits = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ||
                 (c->ssl == NULL && result < 0 && errno == EAGAIN);
    if (!waits) {
        fail("a connection broke");
    }
    return 0;
}

static void flush(struct load_connection *c)
{
    const uint8_t *frame;
    for (ssize_t size;
         c->http2 != NULL && (size = nghttp2_session_mem_send(c->http2, &frame)) != 0;) {
        CHECK(size > 0);
        text_append(&c->output, frame, (size_t)size);
    }
    for (size_t size = 1; size > 0 && c->output_at < c->output.len; c->output_at += size) {
        const char *rest = c->output.data + c->output_at;
        size_t left = c->output.len - c->output_at;
        size = transferred(c, c->ssl != NULL ? SSL_write(c->ssl, rest, (int)left)
                                             : write(c->fd, rest, left));
    }
    if (c->output_at == c->output.len) {
        c->output.len = c->output_at = 0;
    }
    wait_for(c, UV_READABLE | (c->output.len > 0 ? UV_WRITABLE : 0));
}

static void take_http1(struct load_connection *c, const char *data, size_t size)
{
    struct load_request *r = c->request;
    if (r == NULL) {
        fail("a response has no request");
    }
    text_append(&r->response, data, size);
    long taken = http_reply_parse(&c->reply, r->response.data, r->response.len);
    if (taken < 0 || (taken > 0 && (size_t)taken < r->response.len)) {
        fail("a response is malformed");
    }
    if (taken > 0) {
        const struct http_reply reply = c->reply;
        c->reply = (struct http_reply){0};
        c->request = NULL;
        r->answered(r, &reply);
    }
}

static void receive(struct load_connection *c)
{
    char data[32768];
    size_t size;
    do {
        size = transferred(c, c->ssl != NULL ? SSL_read(c->ssl, data, sizeof data)
                                             : read(c->fd, data, sizeof data));
        if (size > 0 && c->http2 == NULL) {
            take_http1(c, data, size);
        } else if (size > 0 && nghttp2_session_mem_recv(c->http2, (uint8_t *)data, size) < 0) {
            fail("the server broke the rules of HTTP/2");
        }
    } while (size > 0 && !c->is_closed && c->ssl != NULL && SSL_has_pending(c->ssl));
}

static void establish(struct load_connection *c)
{
    if (c->ssl != NULL && transferred(c, SSL_connect(c->ssl)) == 0) {
        wait_for(c, UV_READABLE);
        return;
    }
    if (c->server->is_http2) {
        begin_http2(c);
    }
    load_connected_cb connected = c->connected;
    c->connected = NULL;
    connected(c->ctx, c->ssl != NULL && SSL_session_reused(c->ssl));
}

static void ready_cb(uv_poll_t *poll, int status, int events)
{
    struct load_connection *c = container_of(poll, struct load_connection, poll);
    if (status < 0) {
        fail("a connection was refused or reset");
    }
    c->is_in_callback = true;
    if (c->connected != NULL) {
        establish(c);
    } else if ((events & UV_READABLE) != 0) {
        receive(c);
    }
    c->is_in_callback = false;
    if (c->connected == NULL && !c->is_closed) {
        flush(c);
    }
}

/* ---- the interface ---- */

void load_server_init(struct load_server *s, const char *url, bool is_http2)
{
    const char *port = strrchr(url, ':');
    *s = (struct load_server){.is_http2 = is_http2};
    if (strstr(url, "://127.0.0.1:") == NULL ||
        uv_ip4_addr("127.0.0.1", (int)strtol(port + 1, NULL, 10), &s->address) != 0) {
        fail("--url must name a port of 127.0.0.1");
    }
    if (strncmp(url, "https:", 6) != 0) {
        CHECK(!is_http2);
        return;
    }
    s->tls = SSL_CTX_new(TLS_client_method());
    CHECK(s->tls != NULL && SSL_CTX_set_default_verify_paths(s->tls) == 1);
    SSL_CTX_set_verify(s->tls, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_read_ahead(s->tls, 1);
    SSL_CTX_set_mode(s->tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    /* With another first choice, a handshake may take a second round trip. */
    CHECK(SSL_CTX_set1_groups_list(s->tls, "X25519:P-256") == 1);
    CHECK(!is_http2 || SSL_CTX_set_alpn_protos(s->tls, (const uint8_t *)"\x02h2", 3) == 0);
}

struct load_connection *load_connection_open(const struct load_server *s, SSL_SESSION *session,
                                             load_connected_cb connected, void *ctx)
{
    const int on = 1;
    struct load_connection *c = check_calloc(1, sizeof *c);
    *c = (struct load_connection){.server = s, .connected = connected, .ctx = ctx};
    c->fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (c->fd < 0 || setsockopt(c->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
        (connect(c->fd, (const struct sockaddr *)&s->address, sizeof s->address) != 0 &&
         errno != EINPROGRESS)) {
        fail("cannot connect");
    }
    if (s->tls != NULL) {
        c->ssl = SSL_new(s->tls);
        CHECK(c->ssl != NULL && SSL_set_fd(c->ssl, c->fd) == 1);
        CHECK(session == NULL || SSL_set_session(c->ssl, session) == 1);
    }
    CHECK(uv_poll_init(uv_default_loop(), &c->poll, c->fd) == 0);
    wait_for(c, UV_WRITABLE);
    return c;
}

void load_connection_send(struct load_connection *c, struct load_request *r)
{
    r->response.len = 0;
    if (c->http2 != NULL) {
        submit_stream(c, r);
    } else {
        CHECK(c->request == NULL);
        c->request = r;
        text_append_str(&c->output, r->text);
    }
    if (!c->is_in_callback) {
        flush(c);
    }
}

static void closed_cb(uv_handle_t *poll)
{
    struct load_connection *c = poll->data;
    nghttp2_session_del(c->http2);
    SSL_free(c->ssl);
    text_close(&c->output);
    close(c->fd);
    free(c);
}

void load_connection_close(struct load_connection *c, SSL_SESSION **session)
{
    if (c->ssl != NULL && SSL_SESSION_is_resumable(SSL_get_session(c->ssl))) {
        SSL_set_shutdown(c->ssl, SSL_SENT_SHUTDOWN); /* otherwise SSL_free spoils the session */
        SSL_SESSION_free(*session);
        *session = SSL_get1_session(c->ssl);
    }
    c->is_closed = true;
    c->poll.data = c;
    uv_close((uv_handle_t *)&c->poll, closed_cb);
}
