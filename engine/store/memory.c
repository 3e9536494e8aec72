#include "engine/store/memory.h"

#include <sys/mman.h>

#include "base/check.h"
#include "base/host_memory.h"

#define CACHE_LINE 64

/* Small pages, on purpose, unless pages_populate, pages_warm or pages_expect ask for huge ones
 * at a time, or on a thread, that is nobody's. Huge ones make the state machine alone a little
 * faster, but the first touch of each costs a millisecond of zeroing on the thread that serves
 * everybody, and the first orders of a sale touch a new one nearly every time: enough to lose an
 * election over. */
void memory_reserve(struct memory *m)
{
    CHECK(m->base == NULL);
    /* MAP_NORESERVE counts for nothing under vm.overcommit_memory=2. All is asked for at once on
     * purpose, also there: to take it in steps could end the node in the middle of a sale. */
    void *base = mmap(NULL, m->size, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED) {
        host_memory_refused(m->size);
    }
    m->base = base;
    m->size = 0;
}

void memory_release(struct memory *m)
{
    if (m->base != NULL) {
        CHECK(munmap(m->base, m->size) == 0);
    }
    *m = (struct memory){NULL, 0};
}

/* At the beginning of what was retired. */
struct retired_memory {
    struct memory memory;
    struct retired_memory *next;
};

void memory_retire(struct memory *m, struct retired_memory **list)
{
    struct retired_memory *first = (struct retired_memory *)(void *)m->base;
    CHECK(m->size >= sizeof *first);
    (void)madvise(m->base, m->size, MADV_DONTNEED);
    *first = (struct retired_memory){*m, *list};
    *list = first;
    *m = (struct memory){NULL, 0};
}

void memory_release_retired(struct retired_memory **list)
{
    while (*list != NULL) {
        struct memory memory = (*list)->memory;
        *list = (*list)->next;
        memory_release(&memory);
    }
}

void *memory_take(struct memory *m, size_t count, size_t size)
{
    size_t bytes = (count * size + CACHE_LINE - 1) / CACHE_LINE * CACHE_LINE;
    uint8_t *at = m->base != NULL ? m->base + m->size : NULL;
    m->size += bytes;
    return at;
}
