/* serve: a process that answers requests. */
#ifndef GATEWAY_PROCESS_SERVE_H
#define GATEWAY_PROCESS_SERVE_H

/* Serves until a signal ends it. Returns the exit status. */
int serve(void);

#endif
