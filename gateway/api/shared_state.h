/* shared_state: what makes several workers one gateway to its clients. docs/internals/adr/0072 */
#ifndef GATEWAY_SHARED_STATE_H
#define GATEWAY_SHARED_STATE_H

struct shared_state;

/* Before the first fork. */
struct shared_state *shared_state_create(unsigned workers);
/* Releases what a worker held. The supervisor calls it after the worker has ended, and before it starts the next one
 * with that number. */
void shared_state_forget_worker(struct shared_state *s, unsigned worker);
void shared_state_destroy(struct shared_state *s);

#endif
