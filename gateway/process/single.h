/* single: a gateway that is one process. */
#ifndef GATEWAY_PROCESS_SINGLE_H
#define GATEWAY_PROCESS_SINGLE_H

/* The settings are loaded. Returns the exit status. */
int single_run(void);

#endif
