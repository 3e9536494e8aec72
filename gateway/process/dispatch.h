/* dispatch: the supervisor's listening sockets, and the choice of a worker for each connection. */
#ifndef GATEWAY_PROCESS_DISPATCH_H
#define GATEWAY_PROCESS_DISPATCH_H

#include <poll.h>

#include "gateway/process/pool.h"

struct dispatch {
    struct pollfd sockets[LISTENERS]; /* by enum listener_kind; fd -1: none */
    int held;                         /* a connection that no worker could take yet, or -1 */
    uint8_t held_kind;
    unsigned next_listener, next_worker;
    bool closing;
    unsigned accepts_left[LISTENERS]; /* while closing */
};

/* Binds all listeners. Returns 0, or -1 after logging. */
int dispatch_open(struct dispatch *d);
/* Logs that they listen. */
void dispatch_announce(const struct dispatch *d);

/* Passes on the connections of the sockets whose revents are set, and those that wait for a worker that does not
 * respond. Returns false if it is stuck: the caller should try again soon, and not poll the sockets until then. */
bool dispatch_run(struct dispatch *d, struct pool *p);

/* From now on dispatch_run closes each socket after passing on the connections that the kernel has completed. */
void dispatch_begin_closing(struct dispatch *d);
bool dispatch_is_closed(const struct dispatch *d);
void dispatch_close(struct dispatch *d);

#endif
