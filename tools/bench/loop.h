/* loop: what everybody does on the event loop. */
#ifndef TOOLS_BENCH_LOOP_H
#define TOOLS_BENCH_LOOP_H

#include <uv.h>

/* Closes a handle of any type and runs the loop until that is done. */
void loop_close(void *handle);

#endif
