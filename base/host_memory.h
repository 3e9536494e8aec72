/* host_memory: what this process may still take: the host's free memory, or less in a container.
 *
 * Reads /proc and the control groups (cgroup v2 memory.max and memory.high, v1
 * memory.limit_in_bytes) of the process and all groups above it. The page cache of a group counts as
 * free: the kernel gives it back. Files that are missing limit nothing. */
#ifndef BASE_HOST_MEMORY_H
#define BASE_HOST_MEMORY_H

#include <stddef.h>
#include <stdint.h>

/* Bytes. root: "" for this machine, or a directory that stands in for / in tests. */
uint64_t host_memory_free(const char *root);
/* The same, counting also the memory that is in use. UINT64_MAX if it is unknown. */
uint64_t host_memory_total(const char *root);

/* Says why size more bytes of address space were refused, and the cure, for a log line. The kernel
 * counts all address space that may be written when vm.overcommit_memory is 2. */
void host_memory_explain(const char *root, uint64_t size, char *why, size_t why_size);

/* Says so in the log and ends the process with status 1: it is no bug, so there is nothing to dump. */
_Noreturn void host_memory_refused(uint64_t size);

#endif
