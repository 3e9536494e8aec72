/* tally: how many of something somebody has at the moment. A name is a 64-bit hash; who has nothing takes
 * no memory. Two names with one hash would count together: with a seed that nobody knows, one chance in
 * 2^64 for each pair. */
#ifndef GATEWAY_TALLY_H
#define GATEWAY_TALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct tally {
    struct tally_slot {
        uint64_t name;
        uint32_t count; /* 0: the slot is free */
    } * slots;
    size_t capacity; /* a power of two */
    size_t used;
    size_t capacity_max; /* of the owner's memory; 0: it allocates its own */
};

void tally_init(struct tally *t);
/* In the owner's memory, of which it touches only what it needs. Others may read it under a lock, even if a writer has
 * died: its counts are wrong then, but every search ends. */
void tally_init_in(struct tally *t, struct tally_slot *slots, size_t capacity_max);
void tally_close(struct tally *t);

/* Whether so many more names can be added. */
bool tally_has_room(const struct tally *t, size_t names);

uint32_t tally_count(const struct tally *t, uint64_t name);
void tally_add(struct tally *t, uint64_t name);
/* One that was added. */
void tally_remove(struct tally *t, uint64_t name);

#endif
