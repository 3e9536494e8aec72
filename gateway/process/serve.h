/* serve: the life of a process that answers requests, alone (single.h) or as a worker (worker.h). */
#ifndef GATEWAY_PROCESS_SERVE_H
#define GATEWAY_PROCESS_SERVE_H

#include "gateway/api/gateway.h"

/* Creates the loop and all parts of the gateway but its listening sockets. The settings are loaded, and g->worker and
 * g->workers are set. A replacement serves even if it cannot open its log files. Returns 0, or -1 after logging. */
int serve_start(struct gateway *g, bool replacement);
/* Runs the loop until the end, and frees everything. Returns the exit status. */
int serve_run(struct gateway *g);

/* Readiness fails from now on, and drain-delay and drain-timeout begin. */
void serve_drain(struct gateway *g);
/* After drain-delay: closes the listeners, and ends the loop when every request is answered. */
void serve_end_connections(struct gateway *g);
/* The gateway is being closed, and must not be used. */
bool serve_has_ended(void);

#endif
