/* Maps from a hash to the slot of a record: open addressing with linear probing, at most half full
 * at the limit, deletion by shifting back (no tombstones, so a map never gets slower with age). An
 * entry is 4 bytes: the slot, and in the bits that slots do not need a tag of the hash. The key
 * itself is in the record: who looks up compares it.
 *
 * Derived: rebuilt when loading, and no outcome ever depends on the order of its entries. */
#ifndef ENGINE_MAP_H
#define ENGINE_MAP_H

#include <stdint.h>

#include "base/prefetch.h"
#include "engine/store/memory.h"

/* Whether the record at a slot belongs into the map, and under which hash. */
typedef bool (*map_hash_of)(const void *owner, uint32_t slot, uint64_t *hash);

struct map {
    uint32_t *entries;
    uint32_t capacity;
    uint32_t count;
    uint32_t count_max;
    uint32_t slot_mask; /* the low bits of an entry */
    uint64_t stride;    /* adding so much to the high half of a hash moves its home on by one */
    map_hash_of hash_of;
    const void *owner;
};

/* slots_max: the largest slot that will be put in, and how many. Below 2^30. */
void map_place(struct map *m, struct memory *memory, uint32_t slots_max, map_hash_of hash_of,
               const void *owner);
void map_clear(struct map *m);
void map_insert(struct map *m, uint64_t hash, uint32_t slot);
/* The slot must be in the map, and its record must still say so. */
void map_remove(struct map *m, uint32_t slot);
/* Puts in all slots from first to last whose records belong there. */
void map_fill(struct map *m, uint32_t first, uint32_t last);
/* How many of these belong there; UINT32_MAX if one of them is missing. */
uint32_t map_count(const struct map *m, uint32_t first, uint32_t last);

static inline uint32_t map_home(const struct map *m, uint64_t hash)
{
    return (uint32_t)((hash >> 32) * m->capacity >> 32);
}

static inline uint32_t map_entry(const struct map *m, uint64_t hash, uint32_t slot)
{
    return ((uint32_t)hash & ~m->slot_mask) | slot;
}

static inline void map_prefetch(const struct map *m, uint64_t hash)
{
    prefetch_to_write(&m->entries[map_home(m, hash)]);
}

/* Sets slot to the one under this hash for which is_it holds, an expression with slot in it; 0: there is none. */
#define MAP_FIND(slot, map, hash, is_it)                                                           \
    for (struct map_walk walk = map_find(map, hash);                                               \
         ((slot) = map_next(&walk)) != 0 && !(is_it);) {                                           \
    }

/* Walks the slots that may hold a key. */
struct map_walk {
    const struct map *map;
    uint32_t at;
    uint32_t tag;
};

static inline struct map_walk map_find(const struct map *m, uint64_t hash)
{
    return (struct map_walk){m, map_home(m, hash), map_entry(m, hash, 0)};
}

static inline uint32_t map_next(struct map_walk *w)
{
    for (;;) {
        uint32_t entry = w->map->entries[w->at];
        if (entry == 0) {
            return 0;
        }
        w->at = w->at + 1 < w->map->capacity ? w->at + 1 : 0;
        if ((entry & ~w->map->slot_mask) == w->tag) {
            return entry & w->map->slot_mask;
        }
    }
}

#endif
