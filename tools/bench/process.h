/* process: what the kernel says of a process. */
#ifndef TOOLS_BENCH_PROCESS_H
#define TOOLS_BENCH_PROCESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* True iff the process runs and began at that moment (clock ticks after boot): an id may be used
 * again by somebody else. *used_ns: processor time so far, including that of its children,
 * such as a gateway's workers; NULL: not asked for. */
bool process_is(pid_t pid, uint64_t start, uint64_t *used_ns);

/* Processor time of this process so far. */
uint64_t process_own_cpu_ns(void);
/* The most memory that it has had. */
uint64_t process_own_memory(void);

#endif
