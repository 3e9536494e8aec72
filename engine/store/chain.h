/* chain: doubly linked lists of slots. Many chains share one array of links, and a slot is in at most one of them.
 *
 * Chains are derived from the records. Their sequence depends on how they were built, so no outcome may depend on it. */
#ifndef ENGINE_CHAIN_H
#define ENGINE_CHAIN_H

#include <stdint.h>

struct chain_link {
    uint32_t previous, next; /* slots; 0: none */
};

static inline void chain_insert(struct chain_link *links, uint32_t *first, uint32_t slot)
{
    links[slot] = (struct chain_link){.next = *first};
    if (*first != 0) {
        links[*first].previous = slot;
    }
    *first = slot;
}

/* The slot must be in the chain. */
static inline void chain_remove(struct chain_link *links, uint32_t *first, uint32_t slot)
{
    const struct chain_link link = links[slot];
    if (link.previous != 0) {
        links[link.previous].next = link.next;
    } else {
        *first = link.next;
    }
    if (link.next != 0) {
        links[link.next].previous = link.previous;
    }
}

#endif
