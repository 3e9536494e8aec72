#include "tools/bench/http/http_client.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "net/link/address.h"
#include "tools/bench/http/http_tls.h"
#include "tools/bench/loop.h"

#define READ_SIZE         65536
#define SWEEP_INTERVAL_MS 20 /* how late a timeout may be noticed */
#define HOST_SIZE_MAX     256

enum connection_state {
    CONNECTION_CLOSED,     /* no handle */
    CONNECTION_CONNECTING, /* an exchange waits for it, or http_client_warm does */
    CONNECTION_IDLE,
    CONNECTION_BUSY,    /* until done has returned: it takes no new work yet */
    CONNECTION_CLOSING, /* uv_close under way */
};

struct http_connection {
    struct http_client *client;
    enum connection_state state;
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_write_t write;
    bool writing;                   /* the kernel did not take the whole request at once */
    struct http_exchange *exchange; /* CONNECTING (may be NULL) and BUSY */
    struct http_reply reply;
    struct http_tls *tls;               /* NULL for http:// */
    struct text in;                     /* the response so far */
    struct text out;                    /* encrypted bytes to send */
    STAILQ_ENTRY(http_connection) next; /* of `idle` */
};

struct http_client {
    uv_loop_t *loop;
    struct sockaddr_storage address;
    char host[HOST_SIZE_MAX];
    char tls_name[ADDRESS_HOST_SIZE]; /* what the certificate must name; empty for http:// */
    uint64_t timeout_ns;
    uv_timer_t sweep;
    bool sweeping, destroying;
    struct http_connection *connections;
    unsigned count, open, in_flight;
    /* Idle or closed connections, oldest first, so that load spreads over all of them. */
    STAILQ_HEAD(idle_connections, http_connection) idle;
    STAILQ_HEAD(waiting_exchanges, http_exchange) waiting;
};

const char *http_failure_name(enum http_failure f)
{
    static const char *const names[] = {"ANSWERED", "UNREACHABLE", "BROKEN", "TIMEOUT",
                                        "MALFORMED"};
    return (size_t)f < ARRAY_COUNT(names) ? names[f] : "UNKNOWN";
}

const char *http_client_host(const struct http_client *c)
{
    return c->host;
}

unsigned http_client_in_flight(const struct http_client *c)
{
    return c->in_flight;
}

static struct http_connection *idle_pop(struct http_client *c)
{
    struct http_connection *k = STAILQ_FIRST(&c->idle);
    if (k != NULL) {
        STAILQ_REMOVE_HEAD(&c->idle, next);
    }
    return k;
}

static struct http_exchange *waiting_pop(struct http_client *c)
{
    struct http_exchange *x = STAILQ_FIRST(&c->waiting);
    if (x != NULL) {
        STAILQ_REMOVE_HEAD(&c->waiting, next);
    }
    return x;
}

static void exchange_finish(struct http_client *c, struct http_exchange *x,
                            enum http_failure failure, const struct http_reply *reply)
{
    static const struct http_reply none = {.body = {"", 0}};
    c->in_flight--;
    x->done(x, failure, reply != NULL ? reply : &none);
}

static void connection_start(struct http_connection *k, struct http_exchange *x);

/* A connection without work: the next exchange that waits, or the idle list. */
static void connection_release(struct http_connection *k)
{
    struct http_exchange *x = k->client->destroying ? NULL : waiting_pop(k->client);
    if (x != NULL) {
        connection_start(k, x);
    } else {
        STAILQ_INSERT_TAIL(&k->client->idle, k, next);
    }
}

static void connection_close_cb(uv_handle_t *handle)
{
    struct http_connection *k = handle->data;
    http_tls_destroy(k->tls);
    k->tls = NULL;
    text_clear(&k->out);
    k->state = CONNECTION_CLOSED;
    k->client->open--;
    connection_release(k);
}

/* Takes the connection down. What it carried ends with `failure`, after the state is settled,
 * because done may submit again. An idle connection is on the idle list and must not enter it
 * twice. */
static void connection_fail(struct http_connection *k, enum http_failure failure)
{
    struct http_client *c = k->client;
    struct http_exchange *x = k->exchange;
    if (k->state == CONNECTION_IDLE) {
        STAILQ_REMOVE(&c->idle, k, http_connection, next);
    }
    k->state = CONNECTION_CLOSING;
    k->exchange = NULL;
    uv_close((uv_handle_t *)&k->tcp, connection_close_cb);
    if (x != NULL) {
        exchange_finish(c, x, failure, NULL);
    }
}

static void connection_alloc_cb(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
    (void)handle;
    (void)suggested;
    static char shared[READ_SIZE]; /* connection_read_cb keeps nothing in it */
    *buf = uv_buf_init(shared, sizeof shared);
}

static void connection_established(struct http_connection *k);

/* Sends a flight of the handshake, which always fits into the empty buffer of a new socket. */
static bool connection_send_flight(struct http_connection *k)
{
    uv_buf_t buf = {.base = k->out.data, .len = k->out.len};
    bool sent = buf.len == 0 || uv_try_write((uv_stream_t *)&k->tcp, &buf, 1) == (int)buf.len;
    text_clear(&k->out);
    return sent;
}

static void connection_continue_handshake(struct http_connection *k, struct str received)
{
    enum http_tls_result result = http_tls_receive(k->tls, received, &k->in, &k->out);
    if (result == HTTP_TLS_FAILED || !connection_send_flight(k)) {
        connection_fail(k, HTTP_UNREACHABLE);
    } else if (result == HTTP_TLS_ESTABLISHED) {
        connection_established(k);
    }
}

static void connection_parse(struct http_connection *k)
{
    if (k->state != CONNECTION_BUSY) {
        connection_fail(k, HTTP_BROKEN); /* an answer to nothing */
        return;
    }
    long size = http_reply_parse(&k->reply, k->in.data, k->in.len);
    if (size == 0) {
        return;
    }
    if (size < 0 || (size_t)size != k->in.len) {
        connection_fail(k, HTTP_MALFORMED);
        return;
    }
    struct http_exchange *x = k->exchange;
    k->exchange = NULL;
    exchange_finish(k->client, x, HTTP_ANSWERED, &k->reply);
    text_clear(&k->in);
    if (k->reply.close || k->writing) { /* answered before the request was sent: it was refused */
        k->state = CONNECTION_CLOSING;
        uv_close((uv_handle_t *)&k->tcp, connection_close_cb);
    } else {
        k->state = CONNECTION_IDLE;
        connection_release(k);
    }
}

static void connection_read_cb(uv_stream_t *stream, ssize_t nread, const uv_buf_t *buf)
{
    struct http_connection *k = stream->data;
    if (nread == 0) {
        return;
    }
    if (nread < 0) {
        connection_fail(k, k->state == CONNECTION_CONNECTING ? HTTP_UNREACHABLE : HTTP_BROKEN);
        return;
    }
    struct str received = {buf->base, (uint32_t)nread};
    if (k->tls == NULL) {
        text_append_str(&k->in, received);
    } else if (k->state == CONNECTION_CONNECTING) {
        connection_continue_handshake(k, received);
        return;
    } else if (http_tls_receive(k->tls, received, &k->in, &k->out) == HTTP_TLS_FAILED) {
        connection_fail(k, HTTP_BROKEN);
        return;
    }
    if (k->in.len > 0) { /* a session ticket is no response */
        connection_parse(k);
    }
}

static void connection_write_cb(uv_write_t *request, int status)
{
    struct http_connection *k = request->data;
    k->writing = false;
    if (status < 0 && k->state == CONNECTION_BUSY) {
        connection_fail(k, HTTP_BROKEN);
    }
}

static void connection_send(struct http_connection *k)
{
    struct http_exchange *x = k->exchange;
    k->state = CONNECTION_BUSY;
    text_clear(&k->in);
    uv_buf_t buf = {.base = (char *)(uintptr_t)x->request, .len = x->request_size};
    if (k->tls != NULL) {
        text_clear(&k->out);
        if (!http_tls_send(k->tls, (struct str){x->request, (uint32_t)x->request_size}, &k->out)) {
            return; /* the end of the socket or the deadline reports it */
        }
        buf = (uv_buf_t){.base = k->out.data, .len = k->out.len};
    }
    int sent = uv_try_write((uv_stream_t *)&k->tcp, &buf, 1);
    if (sent == (int)buf.len) {
        return;
    }
    /* All of it, the rest of it, or an error that the callback will tell: never from within submit.
     */
    size_t done = sent > 0 ? (size_t)sent : 0;
    buf.base += done;
    buf.len -= done;
    k->write.data = k;
    k->writing = true;
    int rc = uv_write(&k->write, (uv_stream_t *)&k->tcp, &buf, 1, connection_write_cb);
    CHECK(rc == 0);
}

static void connection_established(struct http_connection *k)
{
    text_clear(&k->in);
    if (k->exchange != NULL) {
        connection_send(k);
    } else {
        k->state = CONNECTION_IDLE;
        connection_release(k);
    }
}

static void connection_connect_cb(uv_connect_t *request, int status)
{
    struct http_connection *k = request->data;
    if (k->state != CONNECTION_CONNECTING) {
        return; /* timed out and closing */
    }
    if (status < 0) {
        connection_fail(k, HTTP_UNREACHABLE);
        return;
    }
    uv_tcp_nodelay(&k->tcp, 1);
    uv_read_start((uv_stream_t *)&k->tcp, connection_alloc_cb, connection_read_cb);
    if (k->client->tls_name[0] == '\0') {
        connection_established(k);
        return;
    }
    k->tls = http_tls_create(k->client->tls_name, &k->out);
    if (!connection_send_flight(k)) {
        connection_fail(k, HTTP_UNREACHABLE);
    }
}

const struct sockaddr *http_client_address(const struct http_client *c)
{
    return (const struct sockaddr *)&c->address;
}

static void connection_open(struct http_connection *k)
{
    struct http_client *c = k->client;
    CHECK(k->state == CONNECTION_CLOSED);
    CHECK(uv_tcp_init(c->loop, &k->tcp) == 0);
    k->tcp.data = k;
    k->connect.data = k;
    k->state = CONNECTION_CONNECTING;
    c->open++;
    /* libuv reports a refused connection through the callback; what fails here is ours (no ports).
     */
    int rc = uv_tcp_connect(&k->connect, &k->tcp, (const struct sockaddr *)&c->address,
                            connection_connect_cb);
    if (rc != 0) {
        fprintf(stderr, "connect %s: %s\n", c->host, uv_strerror(rc));
        exit(1);
    }
}

static void sweep_cb(uv_timer_t *timer)
{
    struct http_client *c = timer->data;
    if (c->in_flight == 0) {
        uv_timer_stop(timer);
        c->sweeping = false;
        return;
    }
    uint64_t now = clock_monotonic_ns();
    for (unsigned i = 0; i < c->count; i++) {
        struct http_connection *k = &c->connections[i];
        if (k->exchange != NULL && now >= k->exchange->deadline_ns) {
            connection_fail(k, k->state == CONNECTION_CONNECTING ? HTTP_UNREACHABLE : HTTP_TIMEOUT);
        }
    }
    while (!STAILQ_EMPTY(&c->waiting) && now >= STAILQ_FIRST(&c->waiting)->deadline_ns) {
        exchange_finish(c, waiting_pop(c), HTTP_UNREACHABLE, NULL);
    }
}

static void connection_start(struct http_connection *k, struct http_exchange *x)
{
    k->exchange = x;
    memset(&k->reply, 0, sizeof k->reply);
    if (k->state == CONNECTION_CLOSED) {
        connection_open(k);
    } else {
        connection_send(k);
    }
}

void http_client_submit(struct http_client *c, struct http_exchange *x)
{
    CHECK(x->done != NULL && x->request_size > 0);
    c->in_flight++;
    x->deadline_ns = clock_monotonic_ns() + c->timeout_ns;
    if (!c->sweeping) {
        c->sweeping = true;
        uv_timer_start(&c->sweep, sweep_cb, SWEEP_INTERVAL_MS, SWEEP_INTERVAL_MS);
    }
    struct http_connection *k = idle_pop(c);
    if (k != NULL) {
        connection_start(k, x);
        return;
    }
    STAILQ_INSERT_TAIL(&c->waiting, x, next);
}

struct fetch {
    struct http_exchange x;
    struct http_response *response;
    bool done;
};

static void fetch_done(struct http_exchange *x, enum http_failure failure,
                       const struct http_reply *reply)
{
    struct fetch *f = container_of(x, struct fetch, x);
    struct http_response *r = f->response;
    f->done = true;
    r->failure = failure;
    r->reply = *reply;
    text_clear(&r->bytes);
    text_append(&r->bytes, reply->body.ptr - reply->head_size, reply->head_size + reply->body.len);
    r->reply.body.ptr = text_cstring(&r->bytes) + reply->head_size;
}

void http_client_fetch(struct http_client *c, const struct text *request, struct http_response *r)
{
    struct fetch f = {
        .x = {.request = request->data, .request_size = request->len, .done = fetch_done},
        .response = r};
    http_client_submit(c, &f.x);
    while (!f.done) {
        uv_run(c->loop, UV_RUN_ONCE);
    }
}

/* "http://host:port" or "http://host", or the same with https, into c->host and c->address. */
static int url_resolve(struct http_client *c, const char *url)
{
    bool encrypted = strncmp(url, "https://", strlen("https://")) == 0;
    const char *scheme = encrypted ? "https://" : "http://";
    const char *from = url;
    if (strncmp(from, scheme, strlen(scheme)) != 0) {
        fprintf(stderr, "%s: only http:// and https:// URLs are supported\n", url);
        return -1;
    }
    from += strlen(scheme);
    size_t size = strlen(from);
    if (size > 0 && from[size - 1] == '/') {
        size--;
    }
    if (size == 0 || size >= sizeof c->host || memchr(from, '/', size) != NULL) {
        fprintf(stderr, "%s: expected %shost:port and no path\n", url, scheme);
        return -1;
    }
    memcpy(c->host, from, size);
    char name[ADDRESS_HOST_SIZE], service[8], whole[HOST_SIZE_MAX + 4];
    uint16_t port;
    const char *colon = strrchr(c->host, ':');
    bool has_port = colon != NULL && strchr(colon, ']') == NULL;
    const char *default_port = encrypted ? ":443" : ":80";
    snprintf(whole, sizeof whole, "%s%s", c->host, has_port ? "" : default_port);
    if (address_parse(whole, name, &port) != 0) {
        fprintf(stderr, "%s: invalid host or port\n", url);
        return -1;
    }
    if (encrypted) {
        snprintf(c->tls_name, sizeof c->tls_name, "%s", name);
    }
    snprintf(service, sizeof service, "%u", port);
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    int rc = getaddrinfo(name, service, &hints, &found);
    if (rc != 0) {
        fprintf(stderr, "%s: %s\n", url, gai_strerror(rc));
        return -1;
    }
    memcpy(&c->address, found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return 0;
}

struct http_client *http_client_create(uv_loop_t *loop, const char *url, unsigned connections,
                                       uint64_t timeout_ms)
{
    CHECK(connections >= 1 && connections <= HTTP_CONNECTIONS_MAX);
    struct http_client *c = check_calloc(1, sizeof *c);
    c->loop = loop;
    c->timeout_ns = timeout_ms * 1000000;
    if (url_resolve(c, url) != 0) {
        free(c);
        return NULL;
    }
    c->connections = check_calloc(connections, sizeof *c->connections);
    c->count = connections;
    STAILQ_INIT(&c->idle);
    STAILQ_INIT(&c->waiting);
    for (unsigned i = 0; i < connections; i++) {
        c->connections[i].client = c;
        STAILQ_INSERT_TAIL(&c->idle, &c->connections[i], next);
    }
    CHECK(uv_timer_init(loop, &c->sweep) == 0);
    c->sweep.data = c;
    return c;
}

int http_client_warm(struct http_client *c)
{
    CHECK(c->in_flight == 0);
    for (unsigned i = 0; i < c->count; i++) {
        /* One at a time: a burst could overrun the server's listen queue. */
        struct http_connection *k = idle_pop(c);
        if (k->state == CONNECTION_IDLE) {
            STAILQ_INSERT_TAIL(&c->idle, k, next);
            continue;
        }
        connection_open(k);
        while (k->state == CONNECTION_CONNECTING || k->state == CONNECTION_CLOSING) {
            uv_run(c->loop, UV_RUN_ONCE);
        }
        if (k->state == CONNECTION_CLOSED) {
            fprintf(stderr, "cannot open %u connections to %s\n", c->count, c->host);
            return -1;
        }
    }
    return 0;
}

void http_client_finish(struct http_client *c)
{
    while (c->in_flight > 0) {
        uv_run(c->loop, UV_RUN_ONCE);
    }
}

void http_client_destroy(struct http_client *c)
{
    CHECK(c->in_flight == 0);
    c->destroying = true;
    for (unsigned i = 0; i < c->count; i++) {
        if (c->connections[i].state == CONNECTION_IDLE) {
            connection_fail(&c->connections[i], HTTP_BROKEN);
        }
    }
    while (c->open > 0) {
        uv_run(c->loop, UV_RUN_ONCE);
    }
    loop_close(&c->sweep);
    for (unsigned i = 0; i < c->count; i++) {
        text_close(&c->connections[i].in);
        text_close(&c->connections[i].out);
    }
    free(c->connections);
    free(c);
}
