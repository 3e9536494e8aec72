/* The table of peers, and the life of the transport; see transport.h for what is promised.
 * transport_connection.c makes the connections, and transport_route.c chooses among them.
 *
 * A removed peer leaves the table at once and its memory later, when its links and timer are
 * closed; so no callback meets freed memory, and the same id may be added again meanwhile. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "raft/transport_internal.h"

_Static_assert(MESSAGE_SIZE_MAX <= TRANSPORT_OUTPUT_SIZE_MAX, "the largest message can be queued");
_Static_assert(2 * TRANSPORT_PING_INTERVAL_MS < TRANSPORT_IDLE_TIMEOUT_MS,
               "one lost ping closes nothing");

struct peer *transport_find_peer(const struct transport *t, uint64_t id)
{
    for (unsigned i = 0; i < t->peers_count; i++) {
        if (t->peers[i]->id == id) {
            return t->peers[i];
        }
    }
    return NULL;
}

static void transport_release(struct transport *t)
{
    CHECK(t->pending > 0);
    if (--t->pending > 0 || !t->closing) {
        return;
    }
    void (*done)(void *) = t->done;
    void *done_ctx = t->done_ctx;
    free(t);
    if (done != NULL) {
        done(done_ctx);
    }
}

void peer_free_if_gone(struct peer *p)
{
    if (p->removed && p->timer_closed && p->out == NULL && p->in == NULL) {
        struct transport *t = p->transport;
        free(p);
        transport_release(t);
    }
}

static void peer_timer_closed_cb(uv_handle_t *handle)
{
    struct peer *p = handle->data;
    p->timer_closed = true;
    peer_update(p);
}

static void transport_ping_cb(uv_timer_t *timer)
{
    struct transport *t = timer->data;
    for (unsigned i = 0; i < t->peers_count; i++) {
        peer_ping(t->peers[i]);
    }
}

int transport_create(const struct transport_config *config,
                     const struct transport_callbacks *callbacks, void *ctx,
                     struct transport **transport)
{
    struct transport *t = check_calloc(1, sizeof *t);
    t->loop = config->loop;
    t->identity = config->identity;
    t->identity.service = LINK_SERVICE_RAFT;
    t->link_options = (struct link_options){
        .frame_size_max = MESSAGE_SIZE_MAX,
        .output_size_max = TRANSPORT_OUTPUT_SIZE_MAX,
        .idle_timeout_ms =
            config->idle_timeout_ms != 0 ? config->idle_timeout_ms : TRANSPORT_IDLE_TIMEOUT_MS,
    };
    t->callbacks = *callbacks;
    t->ctx = ctx;
    t->formats = config->formats.newest != 0 ? config->formats
                                             : (struct format_range){FORMAT_OLDEST, FORMAT_NEWEST};
    CHECK(t->identity.id != 0);
    int rv = link_listen(t->loop, config->listen_host, config->listen_port,
                         TRANSPORT_CONNECTIONS_MAX, &t->identity, &t->link_options,
                         &connection_in_callbacks, connection_accept, t, &t->server);
    if (rv < 0) {
        log_error("raft: cannot listen on %s:%u: %s", config->listen_host, config->listen_port,
                  uv_strerror(rv));
        free(t);
        return rv;
    }
    bool v6 = strchr(config->listen_host, ':') != NULL;
    const char *advertise = config->advertise != NULL ? config->advertise : "";
    int n = advertise[0] != '\0'
                ? snprintf(t->advertise, sizeof t->advertise, "%s", advertise)
                : snprintf(t->advertise, sizeof t->advertise, v6 ? "[%s]:%u" : "%s:%u",
                           config->listen_host, link_server_port(t->server));
    CHECK(n > 0 && (size_t)n < sizeof t->advertise);
    CHECK(uv_timer_init(t->loop, &t->ping) == 0);
    t->ping.data = t;
    uv_timer_start(&t->ping, transport_ping_cb, TRANSPORT_PING_INTERVAL_MS,
                   TRANSPORT_PING_INTERVAL_MS);
    t->pending = 2; /* the listener and the timer */
    *transport = t;
    return 0;
}

void transport_set_key(struct transport *t, const struct link_keys *keys)
{
    t->identity.keys = *keys;
    link_server_set_key(t->server, keys);
}

uint16_t transport_port(const struct transport *t)
{
    return link_server_port(t->server);
}

int transport_set_peer(struct transport *t, uint64_t id, const char *address)
{
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    if (id == 0 || id == t->identity.id || strlen(address) >= TRANSPORT_ADDRESS_SIZE ||
        address_parse(address, host, &port) != 0 || port == 0) {
        return -1;
    }
    struct peer *p = transport_find_peer(t, id);
    if (p != NULL && strcmp(p->address, address) == 0) {
        return 0;
    }
    if (p == NULL) {
        if (t->peers_count == TRANSPORT_PEERS_MAX) {
            return -1;
        }
        p = check_calloc(1, sizeof *p);
        p->transport = t;
        p->id = id;
        CHECK(uv_timer_init(t->loop, &p->retry) == 0);
        p->retry.data = p;
        t->peers[t->peers_count++] = p;
        t->pending++;
    }
    p->port = port;
    memcpy(p->host, host, sizeof host);
    memcpy(p->address, address, strlen(address) + 1);
    p->answered_ms = uv_now(t->loop);
    if (p->out != NULL) {
        link_close(p->out->link); /* out_closed_cb connects anew */
    } else {
        peer_connect_after(p, 0);
    }
    return 0;
}

static void peer_remove(struct peer *p)
{
    p->removed = true;
    if (p->out != NULL) {
        link_close(p->out->link);
    }
    if (p->in != NULL) {
        link_close(p->in->link);
    }
    uv_close((uv_handle_t *)&p->retry, peer_timer_closed_cb);
}

void transport_remove_peer(struct transport *t, uint64_t id)
{
    for (unsigned i = 0; i < t->peers_count; i++) {
        struct peer *p = t->peers[i];
        if (p->id == id) {
            t->peers[i] = t->peers[--t->peers_count];
            peer_remove(p);
            return;
        }
    }
}

bool transport_send(struct transport *t, uint64_t to_id, const struct message_out *m)
{
    struct peer *p = transport_find_peer(t, to_id);
    if (p == NULL || p->target == NULL || !connection_send(p->target, m)) {
        t->stats.messages_dropped++;
        return false;
    }
    t->stats.messages_sent++;
    return true;
}

bool transport_is_connected(const struct transport *t, uint64_t id)
{
    const struct peer *p = transport_find_peer(t, id);
    return p != NULL && p->connected;
}

bool transport_is_reachable(const struct transport *t, uint64_t id)
{
    const struct peer *p = transport_find_peer(t, id);
    return p != NULL && p->connected && connection_is_open(p->out) && p->out->has_hello;
}

bool transport_peer_formats(const struct transport *t, uint64_t id, struct format_range *formats)
{
    const struct peer *p = transport_find_peer(t, id);
    if (p == NULL || p->formats.newest == 0) {
        return false;
    }
    *formats = p->formats;
    return true;
}

void transport_set_formats(struct transport *t, struct format_range formats)
{
    t->formats = formats;
    for (unsigned i = 0; i < t->peers_count; i++) {
        peer_announce_formats(t->peers[i]);
    }
}

void transport_get_stats(const struct transport *t, struct transport_stats *stats)
{
    *stats = t->stats;
}

static void transport_server_closed_cb(void *ctx)
{
    transport_release(ctx);
}

static void transport_ping_closed_cb(uv_handle_t *handle)
{
    transport_release(handle->data);
}

void transport_destroy(struct transport *t, void (*done)(void *ctx), void *ctx)
{
    CHECK(!t->closing);
    t->closing = true;
    t->done = done;
    t->done_ctx = ctx;
    while (t->peers_count > 0) {
        peer_remove(t->peers[--t->peers_count]);
    }
    uv_close((uv_handle_t *)&t->ping, transport_ping_closed_cb);
    link_server_close(t->server, transport_server_closed_cb, t);
}
