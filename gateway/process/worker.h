/* worker: a process that serves under a supervisor. */
#ifndef GATEWAY_PROCESS_WORKER_H
#define GATEWAY_PROCESS_WORKER_H

#include "gateway/api/gateway.h"
#include "gateway/process/channel.h"

/* The first three come with a tape (base/config/file_tape.h) of what the supervisor has read. */
enum worker_command {
    WORKER_RELOAD,
    WORKER_LOAD_CERTIFICATE,
    WORKER_LOAD_JWKS,
    WORKER_REOPEN_LOG,
    WORKER_DRAIN, /* report "not ready" */
    WORKER_STOP,  /* no further connection comes: end when all requests are answered */
};

struct worker_channels {
    struct channel commands;
    struct channel inbox; /* connections; the message is their enum listener_kind */
};

/* After the fork. g has its board, its shared state and its number. Returns the exit status. */
int worker_run(struct gateway *g, const struct worker_channels *channels, bool replacement);

#endif
