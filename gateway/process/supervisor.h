/* supervisor: the first process of a gateway with several workers. It answers no request.
 * docs/internals/design/gateway.md */
#ifndef GATEWAY_PROCESS_SUPERVISOR_H
#define GATEWAY_PROCESS_SUPERVISOR_H

/* The settings are loaded. Returns the exit status of the gateway. */
int supervisor_run(unsigned workers);

#endif
