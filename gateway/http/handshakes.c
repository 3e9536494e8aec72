/* Owns: the queues. See handshakes.h. Every operation takes constant time. */
#include "gateway/http/handshakes.h"

#include <stddef.h>

#define NEW_EVERY 3 /* turns, while answered handshakes wait too */

void handshakes_init(struct handshakes *h)
{
    *h = (struct handshakes){0};
    TAILQ_INIT(&h->peers);
}

void handshakes_add(struct handshakes *h, struct handshake_queue *queue, struct handshake_turn *t)
{
    if (t->queue != NULL) {
        return;
    }
    if (TAILQ_EMPTY(&queue->turns)) {
        TAILQ_INIT(&queue->turns);
        if (queue != &h->answered) {
            TAILQ_INSERT_TAIL(&h->peers, queue, link);
        }
    }
    TAILQ_INSERT_TAIL(&queue->turns, t, link);
    t->queue = queue;
    h->waiting_count++;
}

void handshakes_remove(struct handshakes *h, struct handshake_turn *t)
{
    struct handshake_queue *queue = t->queue;
    if (queue == NULL) {
        return;
    }
    TAILQ_REMOVE(&queue->turns, t, link);
    if (queue != &h->answered && TAILQ_EMPTY(&queue->turns)) {
        TAILQ_REMOVE(&h->peers, queue, link);
    }
    t->queue = NULL;
    h->waiting_count--;
}

struct handshake_turn *handshakes_take(struct handshakes *h)
{
    struct handshake_queue *peer = TAILQ_FIRST(&h->peers);
    struct handshake_turn *t = TAILQ_FIRST(&h->answered.turns);
    if (peer != NULL && (t == NULL || h->taken_count % NEW_EVERY == 0)) {
        t = TAILQ_FIRST(&peer->turns);
        TAILQ_REMOVE(&h->peers, peer, link);
        TAILQ_INSERT_TAIL(&h->peers, peer, link);
    }
    if (t != NULL) {
        handshakes_remove(h, t);
        h->taken_count++;
    }
    return t;
}
