/* link_buffer: bytes that gather on their way into or out of a link. */
#ifndef PROTO_LINK_BUFFER_H
#define PROTO_LINK_BUFFER_H

#include <stddef.h>
#include <stdint.h>

struct link_buffer {
    uint8_t *data;
    size_t capacity;
    size_t size;
};

void link_buffer_reserve(struct link_buffer *b, size_t size); /* room for so much more */
void link_buffer_append(struct link_buffer *b, const void *data, size_t size);
void link_buffer_clear(struct link_buffer *b); /* gives large memory back */

#endif
