/* Owns: a hash table with open addressing. What is removed leaves no mark: later slots move up. */
#include "gateway/admission/tally.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "net/shared_lock.h"

#define CAPACITY_MIN 64

void tally_init(struct tally *t)
{
    *t = (struct tally){.capacity = CAPACITY_MIN};
    t->slots = check_calloc(t->capacity, sizeof *t->slots);
}

void tally_init_in(struct tally *t, struct tally_slot *slots, size_t capacity_max)
{
    memset(slots, 0, CAPACITY_MIN * sizeof *slots);
    *t = (struct tally){.slots = slots, .capacity = CAPACITY_MIN, .capacity_max = capacity_max};
}

bool tally_has_room(const struct tally *t, size_t names)
{
    return t->capacity_max == 0 || (t->used + names) * 2 <= t->capacity_max;
}

void tally_close(struct tally *t)
{
    CHECK(t->capacity_max == 0);
    free(t->slots);
    *t = (struct tally){0};
}

/* Where the name is, or would be put. */
static size_t find(const struct tally *t, uint64_t name)
{
    size_t at = name & (t->capacity - 1);
    while (t->slots[at].count != 0 && t->slots[at].name != name) {
        at = (at + 1) & (t->capacity - 1);
    }
    return at;
}

uint32_t tally_count(const struct tally *t, uint64_t name)
{
    return t->slots[find(t, name)].count;
}

static void grow(struct tally *t)
{
    struct tally larger = {.capacity = t->capacity * 2, .used = t->used};
    larger.slots = check_calloc(larger.capacity, sizeof *larger.slots);
    for (size_t i = 0; i < t->capacity; i++) {
        if (t->slots[i].count != 0) {
            larger.slots[find(&larger, t->slots[i].name)] = t->slots[i];
        }
    }
    if (t->capacity_max == 0) {
        free(t->slots);
        *t = larger;
        return;
    }
    CHECK(larger.capacity <= t->capacity_max);
    memset(t->slots, 0, larger.capacity * sizeof *t->slots);
    shared_lock_order_stores();
    t->capacity = larger.capacity;
    shared_lock_order_stores();
    memcpy(t->slots, larger.slots, larger.capacity * sizeof *t->slots);
    free(larger.slots);
}

void tally_add(struct tally *t, uint64_t name)
{
    size_t at = find(t, name);
    if (t->slots[at].count == 0) {
        if ((t->used + 1) * 2 > t->capacity) {
            grow(t);
            at = find(t, name);
        }
        t->slots[at].name = name;
        t->used++;
    }
    t->slots[at].count++;
}

void tally_remove(struct tally *t, uint64_t name)
{
    size_t mask = t->capacity - 1, hole = find(t, name);
    CHECK(t->slots[hole].count > 0);
    if (--t->slots[hole].count > 0) {
        return;
    }
    t->used--;
    for (size_t at = (hole + 1) & mask; t->slots[at].count != 0; at = (at + 1) & mask) {
        size_t home = t->slots[at].name & mask;
        if (((at - home) & mask) >= ((at - hole) & mask)) { /* the hole is on its way */
            t->slots[hole] = t->slots[at];
            t->slots[at].count = 0;
            hole = at;
        }
    }
}
