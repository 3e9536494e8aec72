/* handshakes: the order in which connections get CPU time for their TLS handshakes.
 *
 * A handshake costs as much as dozens of orders, so its messages wait here until the event loop has
 * time for them. Peers (peers.h) take turns, and each peer's connections are served in order: a peer
 * that opens thousands of connections delays another one's handshake by only one of its own.
 *
 * Handshakes that the server has already answered hold memory and are cheap to finish. They wait in
 * a queue of their own, which gets two of every three turns.
 *
 * A server has one set of queues for its priority listeners, and one for the others. Within http/ only. */
#ifndef GATEWAY_HTTP_HANDSHAKES_H
#define GATEWAY_HTTP_HANDSHAKES_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

/* A connection's place in a queue. */
struct handshake_turn {
    TAILQ_ENTRY(handshake_turn) link;
    struct handshake_queue *queue; /* NULL: it does not wait */
};

/* A zeroed queue is empty. Each peer has one in each set. */
struct handshake_queue {
    TAILQ_HEAD(handshake_turns, handshake_turn) turns;
    TAILQ_ENTRY(handshake_queue) link;
};

struct handshakes {
    TAILQ_HEAD(handshake_queues, handshake_queue) peers; /* those that have a waiting connection */
    struct handshake_queue answered;
    uint64_t waiting_count, taken_count;
};

void handshakes_init(struct handshakes *h);
/* queue: that of the connection's peer, or h->answered. Does nothing if the turn waits already. */
void handshakes_add(struct handshakes *h, struct handshake_queue *queue, struct handshake_turn *t);
/* Does nothing if the turn does not wait. */
void handshakes_remove(struct handshakes *h, struct handshake_turn *t);
/* Removes and returns the next turn; NULL if none waits. */
struct handshake_turn *handshakes_take(struct handshakes *h);

#endif
