/* memory_part: a range of the engine's memory, as callers of the engine see it. */
#ifndef ENGINE_MEMORY_PART_H
#define ENGINE_MEMORY_PART_H

#include <stddef.h>

struct engine_memory {
    void *at;
    size_t size;
};

#endif
