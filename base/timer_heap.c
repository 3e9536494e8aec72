/* Owns: a binary heap of deadlines. Each timer knows its place, so it is removed without a search. */
#include "base/timer_heap.h"

#include <stdlib.h>

#include "base/check.h"

#define CAPACITY_FIRST 64

static void set(struct timer_heap *h, uint32_t place, struct timer_entry e)
{
    h->entries[place - 1] = e;
    e.timer->place = place;
}

/* Puts e where it belongs, beginning at a free place. */
static void settle(struct timer_heap *h, uint32_t place, struct timer_entry e)
{
    while (place > 1 && e.due < h->entries[place / 2 - 1].due) {
        set(h, place, h->entries[place / 2 - 1]);
        place /= 2;
    }
    for (uint32_t child; (child = place * 2) <= h->count; place = child) {
        if (child < h->count && h->entries[child].due < h->entries[child - 1].due) {
            child++;
        }
        if (e.due <= h->entries[child - 1].due) {
            break;
        }
        set(h, place, h->entries[child - 1]);
    }
    set(h, place, e);
}

void timer_heap_put(struct timer_heap *h, struct timer *t, uint64_t due)
{
    if (t->place == 0) {
        if (h->count == h->capacity) {
            h->capacity = h->capacity > 0 ? h->capacity * 2 : CAPACITY_FIRST;
            h->entries = check_realloc(h->entries, h->capacity * sizeof *h->entries);
        }
        t->place = ++h->count;
    }
    t->due = due;
    settle(h, t->place, (struct timer_entry){due, t});
}

void timer_heap_remove(struct timer_heap *h, struct timer *t)
{
    uint32_t place = t->place;
    if (place == 0) {
        return;
    }
    struct timer_entry last = h->entries[--h->count];
    t->place = 0;
    if (last.timer != t) {
        settle(h, place, last);
    }
}

struct timer *timer_heap_first(const struct timer_heap *h)
{
    return h->count > 0 ? h->entries[0].timer : NULL;
}

void timer_heap_close(struct timer_heap *h)
{
    free(h->entries);
    *h = (struct timer_heap){0};
}
