/* shared_state: what makes several workers one gateway to its clients.
 * docs/internals/design/gateway.md
 *
 * Each part is a mapping of its own (shared_memory.h). A single process uses them in the same way. */
#ifndef GATEWAY_SHARED_STATE_H
#define GATEWAY_SHARED_STATE_H

#include <stdbool.h>
#include <stdint.h>

struct shared_state {
    struct admission_shared *admission;    /* what limits have counted */
    struct client_shared *client;          /* the cluster, and the shown index */
    struct sales_shown *sales_shown;       /* what responses have told about sales */
    struct sale_copies *sale_copies;       /* the newest copy of each hot sale */
    struct crowd *crowd;                   /* the buyers who wait */
    struct order_requests *order_requests; /* asynchronous orders */
    struct refusal_notes *refusal_notes;   /* what the audit log was told */
    _Atomic uint64_t *lists_paid_until_us; /* the budget of list_queue.h */
};

/* Before the first fork. */
struct shared_state *shared_state_create(unsigned workers);
/* Releases what a worker held. The supervisor calls it after the worker has ended, and before it starts the next one
 * with that number. It never waits: false means that a lock is busy, and that it must be called again. */
bool shared_state_forget_worker(struct shared_state *s, unsigned worker);
void shared_state_destroy(struct shared_state *s);

#endif
