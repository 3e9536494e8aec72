#include "net/link/link_buffer.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define INITIAL_SIZE (16u << 10)
#define KEEP_SIZE    (1u << 20)

void link_buffer_reserve(struct link_buffer *b, size_t size)
{
    if (b->capacity - b->size >= size) {
        return;
    }
    size_t capacity = b->capacity > 0 ? b->capacity : INITIAL_SIZE;
    while (capacity - b->size < size) {
        capacity *= 2;
    }
    b->data = check_realloc(b->data, capacity);
    b->capacity = capacity;
}

void link_buffer_append(struct link_buffer *b, const void *data, size_t size)
{
    link_buffer_reserve(b, size);
    memcpy(b->data + b->size, data, size);
    b->size += size;
}

void link_buffer_clear(struct link_buffer *b)
{
    b->size = 0;
    if (b->capacity > KEEP_SIZE) {
        free(b->data);
        *b = (struct link_buffer){NULL, 0, 0};
    }
}
