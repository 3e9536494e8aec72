/* What transport.c, transport_connection.c and transport_route.c share. */
#ifndef RAFT_TRANSPORT_INTERNAL_H
#define RAFT_TRANSPORT_INTERNAL_H

#include "net/link/address.h"
#include "raft/transport.h"

struct connection {
    struct transport *transport;
    struct link *link;
    struct peer *peer; /* of an incoming one: NULL until its first frame, and once it is replaced */
    bool has_hello;    /* the peer's first frame has arrived */
    uint64_t accepted_at; /* transport.sequence; 0: it is outgoing */
    uint64_t invited_at;  /* transport.sequence when we were allowed to send on it; 0: not yet */
};

struct peer {
    struct transport *transport;
    uint64_t id;
    char address[TRANSPORT_ADDRESS_SIZE];
    char host[ADDRESS_HOST_SIZE];
    uint16_t port;
    struct connection *out, *in; /* NULL: none */
    struct connection *source;   /* the one of these whose messages are delivered, or NULL */
    struct connection *target;   /* the one on which we send, or NULL */
    uv_timer_t retry;
    bool timer_closed;
    uint64_t answered_ms; /* the last frame on an outgoing connection, or when it got its address */
    uint64_t ping_seq, ping_ns;  /* the last one sent, and when */
    struct format_range formats; /* as it said last; newest 0: not yet */
    bool refused;                /* they do not meet ours */
    bool connected;              /* as told to the driver */
    bool complained;             /* of this outage, in the log */
    bool removed;
};

struct transport {
    uv_loop_t *loop;
    struct link_identity identity;
    struct link_options link_options;
    struct transport_callbacks callbacks;
    void *ctx;
    struct link_server *server;
    uv_timer_t ping;
    uint64_t ping_seq;
    uint64_t sequence; /* numbers accepts and invitations in the order in which they happen here */
    struct format_range formats;
    char advertise[TRANSPORT_ADDRESS_SIZE];
    struct peer *peers[TRANSPORT_PEERS_MAX]; /* [0, peers_count) in no order */
    unsigned peers_count;
    unsigned pending; /* peers, listener and timer that still have to close */
    struct transport_stats stats;
    bool closing;
    void (*done)(void *ctx);
    void *done_ctx;
};

/* ---- transport.c ---- */

struct peer *transport_find_peer(const struct transport *t, uint64_t id);
/* Frees a removed peer once its connections and its timer are closed. */
void peer_free_if_gone(struct peer *p);

/* ---- transport_connection.c ---- */

extern const struct link_callbacks connection_in_callbacks;
void *connection_accept(void *ctx, struct link *l);
/* c may be NULL. */
bool connection_is_open(const struct connection *c);
/* Returns false if the connection is closed or the message does not fit into its queue. */
bool connection_send(struct connection *c, const struct message_out *m);
void peer_connect_after(struct peer *p, uint64_t delay_ms);
void peer_ping(struct peer *p);
/* Tells the peer the formats that are now in force, and refuses it if it cannot read them. */
void peer_announce_formats(struct peer *p);

/* ---- transport_route.c ---- */

/* Makes an incoming connection, whose hello has arrived, the peer's. Returns false and closes the
 * connection if it is outdated. peer_update must follow. */
bool peer_bind(struct peer *p, struct connection *in);
/* Chooses source and target after any change to the peer's connections, and tells the driver. It
 * must run before a connection is freed, and only in callbacks of the loop. It may free p. */
void peer_update(struct peer *p);

#endif
