/* client_shared: makes the clients of several processes act as one. They belong to the same cluster, and no read of one
 * is older than what another has shown (client_show_index). docs/internals/design/gateway.md */
#ifndef NET_CLIENT_SHARED_H
#define NET_CLIENT_SHARED_H

#include <stdint.h>

#include "net/shared_lock.h"
#include "proto/node/cluster_id.h"

#define CLIENT_SHARED_IDS 4 /* a power of two: an id that is being read is not overwritten */

struct client;

/* In memory that the processes have in common. The owner zeroes it and initializes the lock. */
struct client_shared {
    /* The shown index, and in the low 16 bits the number of the cluster that it belongs to; 0: there is none yet. */
    _Alignas(64) _Atomic uint64_t shown;
    struct shared_lock lock; /* to change the cluster */
    _Alignas(64) uint8_t cluster_ids[CLIENT_SHARED_IDS][CLUSTER_ID_SIZE]; /* by that number */
    _Atomic uint64_t founding_ids[CLIENT_SHARED_IDS]; /* likewise; 0: no leader has reported it */
    atomic_bool replaced;                             /* what the log said last */
};

/* Right after client_create. */
void client_share(struct client *c, struct client_shared *s);

/* A number that identifies the client's cluster in every process; 0: it has none yet. Whoever keeps a log index keeps
 * this with it, and does not show the index once the number is another: reads would wait for it in vain. */
uint64_t client_cluster_tag(const struct client *c);

#endif
