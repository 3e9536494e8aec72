/* spawn: starts the process of a unit.
 *
 * The process leads a session of its own, so signals from a terminal reach only `serve`, and its process group holds
 * all that it starts. The kernel kills it when the calling thread ends. */
#ifndef TOOLS_CTL_SERVE_SPAWN_H
#define TOOLS_CTL_SERVE_SPAWN_H

#include "tools/ctl/serve/unit.h"

/* The caller must have blocked SIGINT. Returns the process id and the non-blocking read ends of its standard output and
 * standard error; or -1 with errno set. */
pid_t spawn_unit(const struct unit *u, const struct words *arguments, int outputs[static 2]);

#endif
