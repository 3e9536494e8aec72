/* The connections of the transport: making and accepting them, and the frames that arrive.
 *
 * The node that connects sends a hello and a ping, and the other answers with a hello and a pong.
 *
 * Failure modes: a malformed message, a first frame that is no hello, a node that is no member and a peer whose
 * formats do not meet ours all close the connection. An outgoing connection is made again after a backoff. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/str.h"
#include "raft/transport_internal.h"

#define BACKOFF_DIVISOR 8u

bool connection_is_open(const struct connection *c)
{
    return c != NULL && link_is_open(c->link);
}

bool connection_send(struct connection *c, const struct message_out *m)
{
    size_t size = message_size(m);
    void *at = size > 0 ? link_reserve(c->link, size) : NULL;
    if (at == NULL) {
        return false;
    }
    message_encode(m, at);
    link_commit(c->link);
    c->transport->stats.bytes_sent += size;
    return true;
}

/* ---- pings ---- */

/* Each node keeps its outgoing connection alive. Without one, it still needs the peer's clock. */
void peer_ping(struct peer *p)
{
    struct connection *c = connection_is_open(p->out) ? p->out : p->in;
    if (!connection_is_open(c)) {
        return;
    }
    p->ping_seq = ++p->transport->ping_seq;
    p->ping_ns = clock_monotonic_ns();
    (void)connection_send(c, &(struct message_out){.kind = MESSAGE_PING, .seq = p->ping_seq});
}

static void receive_ping(struct connection *c, const struct message *m)
{
    struct transport *t = c->transport;
    struct message_out pong = {.kind = MESSAGE_PONG, .seq = m->seq};
    if (t->callbacks.clock_read != NULL && !t->closing) {
        t->callbacks.clock_read(t->ctx, &pong.clock);
        pong.term = pong.clock.term;
    }
    (void)connection_send(c, &pong);
}

/* Only the answer to the last ping is a sample, because we no longer know when others were sent. */
static void receive_pong(struct peer *p, const struct message *m)
{
    struct transport *t = p->transport;
    if (m->clock.monotonic_ns != 0 && m->seq == p->ping_seq && t->callbacks.clock_sample != NULL &&
        !t->closing) {
        t->callbacks.clock_sample(t->ctx, p->id, &m->clock, p->ping_ns, clock_monotonic_ns());
    }
}

/* ---- hellos ---- */

static void send_hello(struct connection *c)
{
    const struct transport *t = c->transport;
    struct message_out hello = {.kind = MESSAGE_HELLO,
                                .data = t->advertise,
                                .data_size = strlen(t->advertise),
                                .seq = t->formats.oldest,
                                .index = t->formats.newest};
    if (connection_is_open(c)) {
        (void)connection_send(c, &hello);
    }
}

static struct format_range hello_formats(const struct message *m)
{
    if (m->index > UINT32_MAX || m->seq > m->index) {
        return (struct format_range){0, 0}; /* meets nothing */
    }
    return (struct format_range){(uint32_t)m->seq, (uint32_t)m->index};
}

static void log_refused(const struct transport *t, uint64_t id, struct format_range theirs)
{
    static struct log_repeat repeat;
    if (theirs.newest < FORMAT_SERVED) {
        log_repeated(&repeat, LOG_LEVEL_ERROR,
                     "raft: connection refused: node %llu runs release 0.6.0 or earlier. Stop all "
                     "nodes, and start them with this release (docs/operations/upgrade.md)",
                     (unsigned long long)id);
        return;
    }
    bool they_are_older = theirs.newest < t->formats.oldest;
    log_repeated(&repeat, LOG_LEVEL_ERROR,
                 "raft: connection refused because of incompatible data formats: node %llu reads "
                 "formats up to %u and needs %u, this node reads up to %u and needs %u. Upgrade "
                 "holdfastd on %s (docs/operations/upgrade.md)",
                 (unsigned long long)id, theirs.newest, theirs.oldest, t->formats.newest,
                 t->formats.oldest, they_are_older ? "that node" : "this node");
}

static void check_formats(struct peer *p)
{
    bool refused = !format_ranges_meet(p->formats, p->transport->formats);
    if (refused && !p->refused) {
        log_refused(p->transport, p->id, p->formats);
    }
    p->refused = refused;
}

static void receive_hello(struct connection *c, const struct message *m)
{
    struct peer *p = c->peer;
    p->formats = hello_formats(m);
    check_formats(p);
    if (p->refused) {
        link_close(c->link);
    }
}

void peer_announce_formats(struct peer *p)
{
    if (p->formats.newest != 0 && !p->refused) {
        check_formats(p);
    }
    struct connection *both[] = {p->out, p->in};
    for (size_t i = 0; i < ARRAY_COUNT(both); i++) {
        if (!connection_is_open(both[i])) {
            continue;
        }
        send_hello(both[i]);
        if (p->refused) {
            link_close(both[i]->link); /* The driver is told when it has closed. */
        }
    }
}

/* ---- the first frame ---- */

/* Asks the driver about a node that is no peer. Returns the new peer, or NULL. */
static struct peer *admit_stranger(struct transport *t, uint64_t id, const struct message *m)
{
    char address[TRANSPORT_ADDRESS_SIZE];
    struct str given = {m->data, (uint32_t)m->data_size};
    if (given.len == 0 || memchr(given.ptr, '\0', given.len) != NULL ||
        !str_copy(address, sizeof address, given)) {
        return NULL;
    }
    if (!format_ranges_meet(hello_formats(m), t->formats)) {
        log_refused(t, id, hello_formats(m));
        return NULL;
    }
    if (t->callbacks.stranger != NULL && !t->closing) {
        t->callbacks.stranger(t->ctx, id, address);
    }
    struct peer *p = transport_find_peer(t, id);
    if (p == NULL) {
        log_debug("raft: node %llu at %s is not a member: refused", (unsigned long long)id,
                  address);
    }
    return p;
}

/* Returns false if the connection was closed instead. */
static bool begin(struct connection *c, const struct message *m)
{
    struct transport *t = c->transport;
    if (m->kind != MESSAGE_HELLO) {
        link_close(c->link);
        return false;
    }
    c->has_hello = true;
    if (c->accepted_at == 0) {
        return true;
    }
    uint64_t id = link_peer_id(c->link);
    struct peer *p = transport_find_peer(t, id);
    p = p != NULL ? p : admit_stranger(t, id, m);
    if (p == NULL) {
        link_close(c->link);
        return false;
    }
    if (!peer_bind(p, c)) {
        return false;
    }
    send_hello(c);
    return true;
}

/* ---- all frames ---- */

static void deliver(struct connection *c, const struct message *m)
{
    static struct log_repeat repeat;
    struct transport *t = c->transport;
    if (c != c->peer->source) {
        log_repeated(&repeat, LOG_LEVEL_WARN, "raft: node %llu sent an unexpected message",
                     (unsigned long long)c->peer->id);
        link_close(c->link);
        return;
    }
    t->stats.messages_received++;
    if (!t->closing) {
        t->callbacks.message(t->ctx, c->peer->id, m);
    }
}

static void frame_cb(struct link *l, void *ctx, const void *data, size_t size)
{
    static struct log_repeat repeat;
    struct connection *c = ctx;
    struct message m;
    if (message_decode(data, size, &m) != 0) {
        log_repeated(&repeat, LOG_LEVEL_WARN,
                     "raft: malformed message of %zu bytes from node %llu: closing its connection",
                     size, (unsigned long long)link_peer_id(l));
        link_close(l);
        return;
    }
    if (!c->has_hello && !begin(c, &m)) {
        return;
    }
    if (m.kind == MESSAGE_HELLO) {
        receive_hello(c, &m);
    } else if (m.kind == MESSAGE_INVITE) {
        c->invited_at = ++c->transport->sequence;
    }
    if (m.kind == MESSAGE_HELLO || m.kind == MESSAGE_INVITE) {
        peer_update(c->peer);
    }
    if (!link_is_open(l)) {
        return;
    }
    if (c->accepted_at == 0) {
        c->peer->answered_ms = uv_now(c->transport->loop);
    }
    if (m.kind == MESSAGE_PING) {
        receive_ping(c, &m);
    } else if (m.kind == MESSAGE_PONG) {
        receive_pong(c->peer, &m);
    } else if (m.kind != MESSAGE_HELLO && m.kind != MESSAGE_INVITE) {
        deliver(c, &m);
    }
}

/* ---- outgoing connections ---- */

static void out_open_cb(struct link *l, void *ctx)
{
    static struct log_repeat repeat;
    struct connection *c = ctx;
    struct peer *p = c->peer;
    if (link_peer_id(l) != p->id) {
        log_repeated(&repeat, LOG_LEVEL_WARN,
                     "raft: %s is node %llu, not node %llu: check the addresses of the members",
                     p->address, (unsigned long long)link_peer_id(l), (unsigned long long)p->id);
        link_close(l);
        return;
    }
    p->complained = false;
    c->transport->stats.connects++;
    send_hello(c);
    peer_ping(p);
}

/* The backoff grows with the time since the peer last answered, not with the number of failures.
 * A network that keeps resetting connections makes many handshakes fail although the peer is there. */
static uint64_t backoff_ms(const struct peer *p)
{
    uint64_t ms = (uv_now(p->transport->loop) - p->answered_ms) / BACKOFF_DIVISOR;
    ms = ms > TRANSPORT_BACKOFF_MIN_MS ? ms : TRANSPORT_BACKOFF_MIN_MS;
    return ms < TRANSPORT_BACKOFF_MAX_MS ? ms : TRANSPORT_BACKOFF_MAX_MS;
}

static void out_closed_cb(struct link *l, void *ctx, const char *reason)
{
    (void)l;
    struct connection *c = ctx;
    struct peer *p = c->peer;
    if (!p->complained && !p->removed && !p->refused) {
        p->complained = true;
        log_info("raft: connection to node %llu at %s: %s", (unsigned long long)p->id, p->address,
                 reason);
    }
    p->out = NULL;
    if (!p->removed) {
        peer_connect_after(p, backoff_ms(p));
    }
    peer_update(p);
    free(c);
}

static void connect_cb(uv_timer_t *timer)
{
    static const struct link_callbacks callbacks = {out_open_cb, frame_cb, out_closed_cb};
    struct peer *p = timer->data;
    struct transport *t = p->transport;
    CHECK(p->out == NULL);
    p->out = check_malloc(sizeof *p->out);
    *p->out = (struct connection){.transport = t, .peer = p};
    p->out->link =
        link_connect(t->loop, p->host, p->port, &t->identity, &t->link_options, &callbacks, p->out);
}

void peer_connect_after(struct peer *p, uint64_t delay_ms)
{
    uv_timer_start(&p->retry, connect_cb, delay_ms, 0);
}

/* ---- incoming connections ---- */

void *connection_accept(void *ctx, struct link *l)
{
    struct transport *t = ctx;
    struct connection *c = check_malloc(sizeof *c);
    *c = (struct connection){.transport = t, .link = l, .accepted_at = ++t->sequence};
    return c;
}

/* Nothing happens until the first frame. */
static void in_open_cb(struct link *l, void *ctx)
{
    (void)l;
    (void)ctx;
}

static void in_closed_cb(struct link *l, void *ctx, const char *reason)
{
    struct connection *c = ctx;
    log_debug("raft: connection from node %llu: %s", (unsigned long long)link_peer_id(l), reason);
    if (c->peer != NULL) {
        c->peer->in = NULL;
        peer_update(c->peer);
    }
    free(c);
}

const struct link_callbacks connection_in_callbacks = {in_open_cb, frame_cb, in_closed_cb};
