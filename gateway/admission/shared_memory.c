/* See shared_memory.h. */
#include "gateway/admission/shared_memory.h"

#include <sys/mman.h>

#include "base/check.h"

void *shared_memory_create(size_t size)
{
    void *memory =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    CHECK(memory != MAP_FAILED);
    return memory;
}

void shared_memory_destroy(void *memory, size_t size)
{
    CHECK(memory == NULL || munmap(memory, size) == 0);
}
