/* shared_memory: memory that the workers of a gateway have in common.
 * docs/internals/design/gateway.md
 *
 * It is mapped before the first fork, so it has the same address in every worker. A single process uses the same code.
 * A worker can be killed at any instruction, and must not leave anything behind that blocks or misleads the others. */
#ifndef GATEWAY_SHARED_MEMORY_H
#define GATEWAY_SHARED_MEMORY_H

#include <stddef.h>

/* Zeroed and aligned to a page. Pages that are never touched cost nothing. Aborts if there is no memory. */
void *shared_memory_create(size_t size);
/* Unmaps it in this process. size: as it was created. NULL is allowed. */
void shared_memory_destroy(void *memory, size_t size);

#endif
