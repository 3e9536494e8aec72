/* Owns: the socket, reading, the time limits, the end. Accepting: connection_accept.c. Decrypting:
 * connection_tls.c. Writing: connection_write.c. HTTP/2: http2.c.
 *
 *     state        event                        → state         function
 *     OPEN         bytes                          OPEN          connection_feed
 *     OPEN         answers ready                  OPEN          connections_flush
 *     OPEN         last answer written            LINGERING     connection_linger
 *     OPEN         idle too long, not reading     CLOSING       connections_tick
 *     OPEN         an answer without an end       STREAMING     http_stream.c
 *     OPEN         its memory is needed           CLOSING       connection_evict
 *     STREAMING    EOF, not reading               CLOSING       connection_read_ended, connections_tick
 *     LINGERING    EOF or CONNECTION_LINGER_MS    CLOSING       connection_close
 *     CLOSING      handle closed                  (freed)       close_cb
 *
 * Connections of some proxies begin with a header that says who the client is (proxy_header.h): from then on
 * the connection is the client's.
 *
 * Happy path: readable_cb notes who has sent something → connections_receive → connection_feed →
 * head_complete and message_complete of the owner → … the answer → connection_answered.
 *
 * Failure modes: a request that cannot be parsed is answered, then the connection ends, for nobody
 * knows where the next request would begin. It ends lingering: closing with unread bytes would make
 * the kernel reset the connection and take the answer with it. Too many requests of one connection,
 * or an answer that is not taken: reading stops. When the caller vanishes, the owner hears it
 * (abandoned) and may let its exchanges go on without a connection. */
#include "gateway/http/connection.h"

#include <errno.h>
#include <stdlib.h>

#include "base/log.h"
#include "gateway/http/budget.h"
#include "gateway/http/peers.h"
#include "gateway/http/proxy_header.h"
#include "gateway/http/socket_batch.h"

/* ---- time limits ---- */

static void wait_leave(struct connection *c)
{
    if (c->waiting == WAIT_KINDS) {
        return;
    }
    struct wait_list *list = &c->server->waits[c->waiting];
    *(c->wait_prev != NULL ? &c->wait_prev->wait_next : &list->first) = c->wait_next;
    *(c->wait_next != NULL ? &c->wait_next->wait_prev : &list->last) = c->wait_prev;
    c->waiting = WAIT_KINDS;
}

static void wait_enter(struct connection *c, enum wait_kind kind)
{
    if (c->waiting == kind) {
        return;
    }
    wait_leave(c);
    if (kind == WAIT_KINDS) {
        return;
    }
    struct wait_list *list = &c->server->waits[kind];
    c->waiting = kind;
    c->waiting_since_ms = uv_now(c->server->loop);
    c->wait_next = NULL;
    c->wait_prev = list->last;
    *(list->last != NULL ? &list->last->wait_next : &list->first) = c;
    list->last = c;
}

/* Which limit applies now; WAIT_KINDS: none. */
static enum wait_kind wait_kind_now(const struct connection *c)
{
    if (c->state == CONNECTION_CLOSING) {
        return WAIT_KINDS;
    }
    if (c->state == CONNECTION_LINGERING) {
        return WAIT_LINGER;
    }
    if (c->writing) {
        return WAIT_WRITE;
    }
    if (c->state == CONNECTION_STREAMING) {
        return WAIT_EVENTS;
    }
    if (c->proxy_header != NULL) {
        return WAIT_HEAD;
    }
    if (c->http2 != NULL && http2_wait_kind(c->http2) != WAIT_IDLE) {
        return http2_wait_kind(c->http2);
    }
    if (c->reading != NULL) {
        return c->parser.phase == HTTP_PHASE_BODY ? WAIT_BODY : WAIT_HEAD;
    }
    /* the wait for an outcome has its own limit */
    if (c->first != NULL) {
        return WAIT_KINDS;
    }
    return connection_tls_is_incomplete(c) ? WAIT_HEAD : WAIT_IDLE;
}

void connection_restart_wait(struct connection *c)
{
    wait_leave(c);
}

void connection_choose_wait(struct connection *c)
{
    wait_enter(c, wait_kind_now(c));
    budget_charge(c);
}

void connection_write_began(struct connection *c)
{
    c->writing = true;
    write_watch_begin(&c->write_watch, &c->tcp, uv_now(c->server->loop));
}

/* The caller has taken a part of its answer: it is looked at again later. */
static bool goes_on_reading(struct connection *c)
{
    const struct http_server *s = c->server;
    if (c->waiting != WAIT_WRITE ||
        !write_watch_goes_on(&c->write_watch, &c->tcp, s->limits.write_timeout_ms,
                             uv_now(s->loop))) {
        return false;
    }
    wait_leave(c);
    wait_enter(c, WAIT_WRITE);
    return true;
}

/* ---- closing ---- */

static void close_cb(uv_handle_t *handle)
{
    struct connection *c = handle->data;
    CHECK(!c->readable); /* connections_receive comes before the loop's closing phase */
    free(c->held);
    free(c->unread); /* a write that could not even begin */
    free(c->proxy_header);
    free(c->hello);
    tls_session_destroy(c->tls);
    free(c);
}

void connection_release(struct http_exchange *x, bool written)
{
    budget_keep(x, 0);
    x->connection = NULL;
    if (!written) {
        x->server->callbacks->abandoned(x);
    }
    http_exchange_release(x, HTTP_HELD_BY_CONNECTION);
}

void connection_abandon(struct connection *c)
{
    if (c->http2 != NULL) {
        http2_destroy(c->http2);
        c->http2 = NULL;
    }
    if (c->reading != NULL) {
        connection_release(c->reading, false);
        c->reading = NULL;
    }
    /* While a write is under way its buffers are the kernel's: write_cb lets those go. */
    while (c->first != NULL && !c->writing) {
        struct http_exchange *x = c->first;
        c->first = x->next;
        connection_release(x, false);
    }
}

void connection_close(struct connection *c, enum http_end why)
{
    struct http_server *s = c->server;
    if (c->state == CONNECTION_CLOSING) {
        return;
    }
    /* A caller that has stopped sending may still read, and needs close_notify (RFC 8446 §6.1). */
    if (c->state != CONNECTION_LINGERING && why != HTTP_END_LOST) {
        connection_write_tls_end(c);
    }
    c->state = CONNECTION_CLOSING;
    handshakes_remove(connection_handshakes(c), &c->turn);
    wait_leave(c);
    budget_charge(c);
    if (c->dirty) {
        struct connection **at = &s->dirty;
        while (*at != c) {
            at = &(*at)->next_dirty;
        }
        *at = c->next_dirty;
        c->dirty = false;
        s->dirty_count--;
    }
    *(c->prev != NULL ? &c->prev->next : &s->connections) = c->next;
    if (c->next != NULL) {
        c->next->prev = c->prev;
    }
    s->connections_count--;
    s->ends[why]++;
    if (s->callbacks->closed != NULL) {
        s->callbacks->closed(s, c->address, why);
    }
    peers_leave(s->peers, c);
    if (c->stream.owner != NULL) {
        s->callbacks->stream_closed(c->stream.owner);
    }
    connection_abandon(c);
    uv_close((uv_handle_t *)&c->tcp, close_cb);
}

static void shutdown_cb(uv_shutdown_t *request, int status)
{
    (void)request;
    (void)status;
}

void connection_linger(struct connection *c)
{
    if (c->state == CONNECTION_CLOSING) {
        return;
    }
    connection_write_tls_end(c);
    c->state = CONNECTION_LINGERING;
    if (c->ended || uv_shutdown(&c->shutdown, (uv_stream_t *)&c->tcp, shutdown_cb) != 0) {
        connection_close(c, HTTP_END_ANSWERED);
        return;
    }
    free(c->held);
    c->held = NULL;
    c->held_size = 0;
    connection_choose_wait(c);
}

/* ---- reading ---- */

/* No buffer, so libuv reads nothing itself and only tells that there is something (UV_ENOBUFS). */
static void alloc_cb(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    (void)handle;
    (void)suggested;
    *buffer = uv_buf_init(NULL, 0);
}

static void readable_cb(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer);

void connection_pause(struct connection *c)
{
    if (!c->paused) {
        c->paused = true;
        uv_read_stop((uv_stream_t *)&c->tcp);
    }
}

void connection_resume(struct connection *c)
{
    if (c->paused && !c->ended) {
        c->paused = false;
        uv_read_start((uv_stream_t *)&c->tcp, alloc_cb, readable_cb);
    }
}

static void enqueue(struct connection *c, struct http_exchange *x)
{
    x->next = NULL;
    if (c->first == NULL) {
        c->first = x;
    } else {
        c->tail->next = x;
    }
    c->tail = x;
    c->queued++;
    c->answers_size += x->answer_size;
}

bool connection_ends_with(struct connection *c, const struct http_exchange *x)
{
    bool more = c->feeding || c->reading != NULL || c->held != NULL;
    c->last = c->last || (c->server->draining && c->tail == x && !more);
    return c->last && c->tail == x;
}

/* The request being read is the last one: it gets this answer, then the connection ends. */
static void refuse_and_end(struct connection *c, int status, const char *header, const char *why)
{
    struct http_exchange *x = c->reading;
    c->reading = NULL;
    c->last = true;
    enqueue(c, x);
    x->close = true;
    c->server->requests_refused++;
    c->server->callbacks->refuse(x, status, header, why);
}

static void refuse_for_memory(struct http_exchange *x)
{
    http_request_discard_body(&x->request);
    x->server->buffers_shed++;
    x->server->callbacks->refuse(x, 503, NULL, HTTP_NO_MEMORY);
}

static bool is_from_trusted_proxy(const struct connection *c)
{
    const struct http_callbacks *owner = c->server->callbacks;
    return owner->is_trusted_proxy != NULL && owner->is_trusted_proxy(c->server, c->address);
}

bool connection_is_shared(const struct connection *c)
{
    return c->http2 != NULL && is_from_trusted_proxy(c);
}

bool connection_is_stalled(const struct connection *c)
{
    uint64_t waited_ms = 0;
    if (c->http2 != NULL) {
        waited_ms = c->writing ? 0 : http2_stalled_ms(c->http2);
    } else if (c->waiting == WAIT_BODY && c->first == NULL && !c->client.is_authenticated) {
        waited_ms = uv_now(c->server->loop) - c->waiting_since_ms;
    }
    return waited_ms >= CONNECTION_STALL_MS && is_from_trusted_proxy(c);
}

void connection_evict(struct connection *c)
{
    struct http_exchange *x = c->reading;
    if (x != NULL && c->kept_memory == 0 && !c->writing) {
        c->reading = NULL;
        c->last = true;
        enqueue(c, x);
        x->close = true;
        refuse_for_memory(x);
        connection_choose_wait(c);
        return;
    }
    /* The memory is needed before the loop's closing phase. libuv does not read the buffers of a
     * write once it has closed the socket. */
    c->server->buffers_shed++;
    c->writing = false;
    connection_close(c, HTTP_END_BUFFERS);
    free(c->held);
    free(c->unread);
    c->held = c->unread = NULL;
}

/* No exchange is to be had, so nothing that composes an answer: this one is a constant. */
static void shed(struct connection *c)
{
    c->server->requests_shed++;
    c->last = true;
    if (c->first != NULL || c->writing) {
        return; /* the answers before it are written, and the connection ends without one to this */
    }
    connection_write_constant(c, c->server->callbacks->overload_answer);
    connection_linger(c);
}

static void head_complete(struct connection *c)
{
    struct http_exchange *x = c->reading;
    bool wants_body = c->server->callbacks->head_complete(x);
    c->client = x->client;
    if (c->parser.phase == HTTP_PHASE_COMPLETE) {
        return;
    }
    if (!wants_body) {
        http_request_discard_body(&x->request);
    }
    if (!wants_body && (x->request.expect_continue || x->close)) {
        /* The body will never be read: RFC 9110 §10.1.1. */
        c->reading = NULL;
        c->last = true;
        enqueue(c, x);
        x->close = true;
        x->request.is_unfinished = true;
        c->server->callbacks->message_complete(x);
    } else if (x->request.expect_continue && c->first == NULL && !c->writing &&
               x->request.content_length <= x->request.body_limit) {
        connection_write_continue(c);
    }
}

void connection_run(struct http_exchange *x)
{
    if (x->request.head.size > HTTP_HEAD_INLINE) {
        budget_keep(x, x->request.head.capacity);
    }
    if (x->request.body.len <= HTTP_BODY_INLINE) {
        x->server->callbacks->message_complete(x);
    } else if (budget_admits_body(x)) {
        x->server->callbacks->message_complete(x);
        budget_charge_body(x);
    } else {
        refuse_for_memory(x);
    }
}

bool connection_answers_fit(const struct connection *c)
{
    const struct http_server *s = c->server;
    uint64_t size_max = s->limits.pipeline_max * HTTP_ANSWER_SIZE;
    if (s->connections_count >= CONNECTION_CROWD && size_max > CONNECTION_CROWD_ANSWERS_SIZE) {
        size_max = CONNECTION_CROWD_ANSWERS_SIZE;
    }
    return !c->writing && c->answers_size < size_max;
}

/* False: so much is under way for this connection that its further requests wait, as bytes. */
static bool may_run(const struct connection *c)
{
    const struct http_server *s = c->server;
    if (c->kept_memory > 0 && budget_is_tight(s)) {
        return false;
    }
    return c->queued < s->limits.pipeline_max && connection_answers_fit(c);
}

static void refuse_proxy(struct connection *c, const char *why)
{
    static struct log_repeat repeat;
    char text[PEER_ADDRESS_TEXT_SIZE];
    log_repeated(&repeat, LOG_LEVEL_WARN,
                 "connection closed: proxy %s must begin with a PROXY protocol header: %s",
                 peer_address_text(c->address, text), why);
    connection_close(c, HTTP_END_PROXY);
}

/* Takes the proxy's header from what has come. Returns whether requests may follow. */
static bool feed_proxy_header(struct connection *c, const char **data, size_t *size)
{
    size_t taken;
    struct proxy_header *h = c->proxy_header;
    enum proxy_header_state state = proxy_header_feed(h, *data, *size, &taken);
    *data += taken;
    *size -= taken;
    if (state == PROXY_HEADER_REFUSED) {
        refuse_proxy(c, h->why);
    }
    if (state != PROXY_HEADER_DONE) {
        return false;
    }
    if (h->has_address) {
        peers_leave(c->server->peers, c);
        memcpy(c->address, h->address, sizeof c->address);
        peers_enter(c->server->peers, c);
    }
    c->proxy_header = NULL;
    free(h);
    connection_choose_wait(c);
    return true;
}

/* Parses as many requests as there are. What is left because no more may run now is kept. */
void connection_feed(struct connection *c, const char *data, size_t size)
{
    struct http_server *s = c->server;
    bool had_begun = c->reading != NULL; /* a request, before these bytes */
    c->feeding = true;
    while (c->state == CONNECTION_OPEN && !c->last) {
        if (c->reading == NULL) {
            if (size == 0) {
                break;
            }
            if (!may_run(c)) {
                connection_pause(c);
                c->held = check_malloc(size);
                memcpy(c->held, data, size);
                c->held_size = size;
                break;
            }
            c->reading = http_exchange_take(s, c);
            if (c->reading == NULL) {
                shed(c);
                break;
            }
            http_parser_begin(&c->parser, &c->reading->request);
            if (c->security == SECURITY_MISSING) {
                refuse_and_end(c, 400, NULL, "This port serves HTTPS. Use an https:// URL.");
                break;
            }
        }
        size_t taken;
        enum http_event event = http_parser_feed(&c->parser, data, size, &taken);
        data += taken;
        size -= taken;
        if (event == HTTP_MORE) {
            break;
        }
        if (event == HTTP_HEAD_DONE) {
            head_complete(c);
        } else if (event == HTTP_REFUSED) {
            refuse_and_end(c, c->parser.refusal, c->parser.about, c->parser.why);
        } else {
            struct http_exchange *x = c->reading;
            c->reading = NULL;
            if (c->waiting == WAIT_HEAD || c->waiting == WAIT_BODY) {
                connection_restart_wait(c); /* the next request may have begun in the same bytes */
            }
            /* At the end of the process the requests that have come are still run, and none that comes later. */
            c->last = !x->request.keep_alive || (s->draining && (had_begun || size == 0));
            enqueue(c, x);
            connection_run(x);
        }
    }
    c->feeding = false;
    /* A request that has not really begun (empty lines only) holds nothing. */
    if (c->reading != NULL && c->parser.phase == HTTP_PHASE_START) {
        connection_release(c->reading, false);
        c->reading = NULL;
    }
    connection_choose_wait(c);
}

void connection_read_ended(struct connection *c)
{
    c->ended = true;
    connection_pause(c);
    if (c->state != CONNECTION_OPEN) {
        connection_close(c, c->state == CONNECTION_LINGERING ? HTTP_END_ANSWERED : HTTP_END_CALLER);
        return;
    }
    if (c->hello != NULL && c->tls != NULL && tls_session_has_replied(c->tls)) {
        return; /* the end of the handshake waits for its turn, and a request may follow it */
    }
    if (c->reading != NULL && !c->last) {
        refuse_and_end(c, 400, NULL, "The request is incomplete.");
    } else if (c->first == NULL && !c->writing && c->held == NULL) {
        connection_close(c, HTTP_END_CALLER);
    }
}

void connection_feed_held(struct connection *c)
{
    if (c->state != CONNECTION_OPEN || c->last || c->hello != NULL || !may_run(c)) {
        return;
    }
    if (c->held != NULL) {
        char *held = c->held;
        size_t size = c->held_size;
        c->held = NULL;
        c->held_size = 0;
        connection_feed(c, held, size);
        free(held);
    }
    if (c->held == NULL && c->state == CONNECTION_OPEN) {
        connection_resume(c);
        if (c->ended) {
            connection_read_ended(c);
        }
    }
}

static void readable_cb(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct connection *c = stream->data;
    struct http_server *s = c->server;
    (void)buffer;
    if (size == UV_EOF) {
        connection_read_ended(c);
    } else if (size != UV_ENOBUFS) {
        connection_close(c, HTTP_END_LOST);
    } else if (!c->readable) {
        c->readable = true;
        c->next_readable = NULL;
        *(s->readable != NULL ? &s->readable_last->next_readable : &s->readable) = c;
        s->readable_last = c;
    }
}

static void take_bytes(struct connection *c, const char *data, size_t size)
{
    c->server->bytes_in += c->security == SECURITY_PLAIN ? size : 0;
    if (c->proxy_header != NULL && !feed_proxy_header(c, &data, &size)) {
        return;
    }
    if (c->security == SECURITY_PLAIN) {
        connection_feed(c, data, size);
    } else {
        connection_tls_receive(c, data, size);
    }
}

static void received(struct connection *c, const char *data, ssize_t size)
{
    if (c->state == CONNECTION_CLOSING) {
        return; /* since its bytes were received */
    }
    if (size == 0) {
        connection_read_ended(c);
    } else if (size == -EAGAIN) {
        return; /* it is told again when there is something */
    } else if (size < 0) {
        connection_close(c, HTTP_END_LOST);
    } else if (c->state == CONNECTION_OPEN) {
        take_bytes(c, data, (size_t)size);
    }
}

void connections_receive(struct http_server *s)
{
    while (s->readable != NULL) {
        struct connection *from[SOCKET_BATCH_MAX];
        struct socket_call calls[SOCKET_BATCH_MAX];
        unsigned count = 0;
        while (s->readable != NULL && count < SOCKET_BATCH_MAX) {
            struct connection *c = s->readable;
            s->readable = c->next_readable;
            c->readable = false;
            if (c->state != CONNECTION_CLOSING && !c->paused) {
                from[count++] = c;
            }
        }
        for (unsigned i = 0; i < count; i++) {
            size_t share = HTTP_READ_SIZE / count;
            share = share < HTTP_READ_SHARE_MAX ? share : HTTP_READ_SHARE_MAX;
            calls[i] = (struct socket_call){
                .socket = &from[i]->tcp, .data = s->read_buffer + i * share, .size = share};
        }
        socket_batch_run(s->sockets, calls, count);
        for (unsigned i = 0; i < count; i++) {
            received(from[i], calls[i].data, calls[i].result);
            if (s->buffered_size > s->limits.buffers_max ||
                s->unflushed_size > BUDGET_UNFLUSHED_MAX) {
                connections_flush(s);
            }
        }
    }
}

/* ---- timeouts and the end of the process ---- */

static void timed_out(struct connection *c)
{
    enum wait_kind kind = c->waiting;
    if (c->proxy_header != NULL) {
        refuse_proxy(c, "it did not arrive in time");
    } else if (kind == WAIT_STREAMS) {
        wait_leave(c);
        connection_mark_dirty(c); /* the flush checks their deadlines */
    } else if (kind == WAIT_HEAD && c->http2 != NULL && http2_wait_kind(c->http2) == WAIT_HEAD) {
        connection_close(c, HTTP_END_HTTP2);
    } else if (kind == WAIT_HEAD && c->reading == NULL) {
        connection_close(c, HTTP_END_TLS);
    } else if (kind == WAIT_HEAD || kind == WAIT_BODY) {
        refuse_and_end(c, 408, NULL,
                       kind == WAIT_HEAD ? "The request headers did not arrive in time."
                                         : HTTP_BODY_TOO_LATE);
        connection_choose_wait(c);
    } else {
        connection_close(c, kind == WAIT_IDLE    ? HTTP_END_IDLE
                            : kind == WAIT_WRITE ? HTTP_END_UNREAD
                                                 : HTTP_END_ANSWERED);
    }
}

void connections_tick(struct http_server *s)
{
    const uint64_t limits[WAIT_KINDS] = {
        [WAIT_IDLE] = s->limits.idle_timeout_ms,
        [WAIT_HEAD] = s->limits.head_timeout_ms,
        [WAIT_BODY] = s->limits.body_timeout_ms,
        [WAIT_WRITE] = s->limits.write_timeout_ms / 4 + 1,
        [WAIT_LINGER] = CONNECTION_LINGER_MS,
        [WAIT_STREAMS] = HTTP_TICK_MS,
        [WAIT_EVENTS] = UINT64_MAX,
    };
    uint64_t now = uv_now(s->loop);
    for (int kind = 0; kind < WAIT_KINDS; kind++) {
        struct connection *c;
        while ((c = s->waits[kind].first) != NULL && now - c->waiting_since_ms >= limits[kind]) {
            if (!goes_on_reading(c)) {
                timed_out(c);
                CHECK(s->waits[kind].first != c);
            }
        }
    }
}

void connections_drain(struct http_server *s)
{
    uint64_t now_ms = uv_now(s->loop);
    s->drain_since_ms = s->drain_since_ms != 0 ? s->drain_since_ms : now_ms;
    struct connection *c;
    while (now_ms - s->drain_since_ms >= CONNECTION_LAST_CHANCE_MS &&
           (c = s->waits[WAIT_IDLE].first) != NULL &&
           now_ms - c->waiting_since_ms >= CONNECTION_LAST_CHANCE_MS) {
        connection_close(c, HTTP_END_STOPPING);
    }
}

void connections_close(struct http_server *s)
{
    while (s->connections != NULL) {
        connection_close(s->connections, HTTP_END_STOPPING);
    }
}
