/* Owns: the receiving side of a TLS connection, from its first byte to decrypted requests. Sending:
 * connection_write.c.
 *
 * Happy path: connection_tls_receive keeps the bytes of the handshake and queues the connection
 * (handshakes.h) → connections_shake_hands gives them to the session → the reply is flushed like any
 * response → once the session is established, bytes are decrypted as they arrive → connection_feed
 * or http2_receive.
 *
 * A connection that has sent nothing is idle and has no session. From its first byte, the handshake
 * is treated like the head of a request: it has the same timeout, its memory counts against the
 * budget, and it can lose its place to a peer with fewer connections.
 *
 * Failure modes: plain HTTP → status 400, unless the owner admits it. Any TLS error → the alert is
 * sent and the connection is closed. */
#include <stdlib.h>

#include "base/log.h"
#include "gateway/http/budget.h"
#include "gateway/http/connection.h"
#include "gateway/http/listener.h"

/* A client that does not read its responses gets no further requests read. */
static void feed_http2(struct connection *c, const struct out *plain)
{
    http2_receive(c->http2, plain->data, plain->size);
    if (http2_state(c->http2) == HTTP2_FAILED) {
        connection_close(c, HTTP_END_HTTP2);
        return;
    }
    if (c->writing) {
        /* Refusals count in nobody's share of the exchanges, so they must not wait in them. */
        http2_response_submit_answered(c->http2);
        connection_pause(c);
    }
    connection_choose_wait(c);
}

static void decrypt(struct connection *c, struct str input)
{
    struct http_server *s = c->server;
    bool was_established = tls_session_is_established(c->tls);
    s->decrypted.size = 0;
    enum tls_result result = tls_session_read(c->tls, input, &s->decrypted);
    if (result == TLS_FAILED) {
        char address[PEER_ADDRESS_TEXT_SIZE];
        log_debug("TLS failed: %s address=%s", tls_session_error(c->tls),
                  peer_address_text(c->address, address));
        connection_close(c, HTTP_END_TLS);
        return;
    }
    if (!was_established && tls_session_is_established(c->tls)) {
        s->handshakes_done[tls_session_is_resumed(c->tls)]++;
        connection_restart_wait(c);
        if (tls_session_is_http2(c->tls)) {
            c->http2 = http2_create(c);
        }
    }
    if (tls_session_has_output(c->tls)) {
        connection_mark_dirty(c);
    }
    s->bytes_in += s->decrypted.size;
    if (c->http2 != NULL) {
        feed_http2(c, &s->decrypted);
    } else {
        connection_feed(c, s->decrypted.data, s->decrypted.size);
    }
    if (result == TLS_CLOSED && c->state != CONNECTION_CLOSING) {
        connection_read_ended(c);
    }
}

struct handshakes *connection_handshakes(const struct connection *c)
{
    return c->listener->priority ? &c->server->priority_handshakes : &c->server->handshakes;
}

static void queue_handshake(struct connection *c, const char *data, size_t size)
{
    struct handshakes *all = connection_handshakes(c);
    c->hello = realloc(c->hello, c->hello_size + size);
    CHECK(c->hello != NULL);
    memcpy(c->hello + c->hello_size, data, size);
    c->hello_size += size;
    if (c->hello_size >= HTTP_READ_SHARE_MAX) {
        connection_pause(c);
    }
    bool answered = c->tls != NULL && tls_session_has_replied(c->tls);
    handshakes_add(all, answered ? &all->answered : peers_handshakes(c), &c->turn);
    connection_choose_wait(c);
}

/* The first byte tells TLS from plain HTTP. */
static enum connection_security choose_security(const struct connection *c, char first)
{
    const struct http_server *s = c->server;
    if (s->tls == NULL) {
        return SECURITY_PLAIN; /* a reload has ended HTTPS */
    }
    if (first == TLS_FIRST_BYTE) {
        return SECURITY_TLS;
    }
    bool admitted =
        s->callbacks->admits_plain != NULL && s->callbacks->admits_plain(c->listener, c->address);
    return admitted ? SECURITY_PLAIN : SECURITY_MISSING;
}

void connection_tls_receive(struct connection *c, const char *data, size_t size)
{
    if (size == 0) {
        return;
    }
    if (c->security == SECURITY_EXPECTED) {
        c->security = choose_security(c, data[0]);
    }
    if (c->security != SECURITY_TLS) {
        c->server->bytes_in += size;
        connection_feed(c, data, size);
    } else if (c->tls != NULL && tls_session_is_established(c->tls)) {
        decrypt(c, (struct str){data, (uint32_t)size});
    } else {
        queue_handshake(c, data, size);
    }
}

static void advance_handshake(struct connection *c)
{
    if (c->tls == NULL && c->server->tls == NULL) {
        connection_close(c, HTTP_END_TLS); /* a reload has ended HTTPS */
        return;
    }
    if (c->tls == NULL) {
        c->tls = tls_session_create(c->server->tls);
    }
    char *hello = c->hello;
    struct str input = {hello, (uint32_t)c->hello_size};
    c->hello = NULL;
    c->hello_size = 0;
    decrypt(c, input);
    free(hello);
    connection_mark_dirty(c); /* the flush resumes reading, or notices that the input has ended */
}

/* Advances at least one waiting handshake, and further ones until the time is up. */
static void advance_handshakes(struct http_server *s, struct handshakes *waiting, uint64_t until_ns)
{
    struct handshake_turn *turn;
    while ((turn = handshakes_take(waiting)) != NULL) {
        advance_handshake(container_of(turn, struct connection, turn));
        connections_flush(s);
        if (uv_hrtime() >= until_ns) {
            return;
        }
    }
}

/* The priority listeners come first and may use all the time. The others still get one step, so a
 * flood at a priority listener cannot stop them. */
void connections_shake_hands(struct http_server *s, uint64_t until_ns)
{
    advance_handshakes(s, &s->priority_handshakes, until_ns);
    advance_handshakes(s, &s->handshakes, until_ns);
}

bool connection_tls_is_incomplete(const struct connection *c)
{
    return c->security == SECURITY_TLS && (c->tls == NULL || tls_session_is_incomplete(c->tls));
}
