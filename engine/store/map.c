#include "engine/store/map.h"

#include <string.h>

#include "base/check.h"
#include "base/pages.h"

void map_place(struct map *m, struct memory *memory, uint32_t slots_max, map_hash_of hash_of,
               const void *owner)
{
    CHECK(slots_max < 1u << 30);
    uint32_t bits = 32 - (uint32_t)__builtin_clz(slots_max | 1);
    *m = (struct map){.capacity = 2 * slots_max + 2,
                      .count_max = slots_max,
                      .slot_mask = (1u << bits) - 1,
                      .hash_of = hash_of,
                      .owner = owner};
    m->stride = (1ull << 32) / m->capacity + 1;
    m->entries = memory_take(memory, m->capacity, sizeof *m->entries);
}

void map_clear(struct map *m)
{
    memset(m->entries, 0, m->capacity * sizeof *m->entries);
    m->count = 0;
}

void map_insert(struct map *m, uint64_t hash, uint32_t slot)
{
    CHECK(slot != 0 && slot <= m->slot_mask);
    CHECK(m->count < m->count_max);
    uint32_t at = map_home(m, hash);
    while (m->entries[at] != 0) {
        at = at + 1 < m->capacity ? at + 1 : 0;
    }
    m->entries[at] = map_entry(m, hash, slot);
    m->count++;
}

/* How far `at` is behind `from`, around the end. */
static uint32_t distance(const struct map *m, uint32_t from, uint32_t at)
{
    return at >= from ? at - from : at + m->capacity - from;
}

static uint32_t home_of(const struct map *m, uint32_t slot)
{
    uint64_t hash;
    CHECK(m->hash_of(m->owner, slot, &hash));
    return map_home(m, hash);
}

void map_remove(struct map *m, uint32_t slot)
{
    uint32_t hole = home_of(m, slot);
    while ((m->entries[hole] & m->slot_mask) != slot) {
        CHECK(m->entries[hole] != 0);
        hole = hole + 1 < m->capacity ? hole + 1 : 0;
    }
    m->count--;
    /* An entry behind the hole may move into it when its home is not between the two. */
    for (uint32_t at = hole;;) {
        at = at + 1 < m->capacity ? at + 1 : 0;
        if (m->entries[at] == 0) {
            break;
        }
        uint32_t home = home_of(m, m->entries[at] & m->slot_mask);
        if (distance(m, home, at) >= distance(m, hole, at)) {
            m->entries[hole] = m->entries[at];
            hole = at;
        }
    }
    m->entries[hole] = 0;
}

#define FILL_WINDOW      32u
#define ENTRIES_PER_PAGE 1024u

/* Each goes to a place of its own in memory, so the places are fetched a window ahead: a few million
 * insertions cost a third of what they would cost one after the other. */
void map_fill(struct map *m, uint32_t first, uint32_t last)
{
    struct {
        uint64_t hash;
        uint32_t slot;
    } window[FILL_WINDOW];
    uint32_t count = 0;
    if (last + 1 - first >=
        m->capacity / ENTRIES_PER_PAGE) { /* nearly every page will be written */
        pages_expect(m->entries, (size_t)m->capacity * sizeof *m->entries);
    }
    for (uint32_t slot = first; slot <= last; slot++) {
        if (m->hash_of(m->owner, slot, &window[count].hash)) {
            map_prefetch(m, window[count].hash);
            window[count++].slot = slot;
        }
        if (count == FILL_WINDOW || slot == last) {
            for (uint32_t i = 0; i < count; i++) {
                map_insert(m, window[i].hash, window[i].slot);
            }
            count = 0;
        }
    }
}

uint32_t map_count(const struct map *m, uint32_t first, uint32_t last)
{
    uint32_t count = 0;
    for (uint32_t slot = first; slot <= last; slot++) {
        uint64_t hash;
        if (m->hash_of(m->owner, slot, &hash)) {
            uint32_t found;
            MAP_FIND(found, m, hash, found == slot);
            if (found == 0) {
                return UINT32_MAX;
            }
            count++;
        }
    }
    return count;
}
