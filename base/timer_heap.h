/* timer_heap: many deadlines, of which the earliest is always known. Adding, changing and removing
 * one costs O(log n), looking at the first O(1), and waiting costs nothing. It has no clock: whoever
 * owns it arms one timer for the first deadline, or looks at it now and then. So a deadline is in the
 * owner's unit: milliseconds, or an index of the log. */
#ifndef BASE_TIMER_HEAP_H
#define BASE_TIMER_HEAP_H

#include <stddef.h>
#include <stdint.h>

struct timer { /* caller's memory; all zero: not in a heap */
    uint64_t due;
    uint32_t place; /* in the heap, from 1; 0: not in one */
};

struct timer_entry {
    uint64_t due; /* the timer's: comparing needs no look at memory that is far away */
    struct timer *timer;
};

struct timer_heap { /* all zero: empty */
    struct timer_entry *entries;
    uint32_t count, capacity;
};

/* Adds the timer, or moves it if it is in this heap. Out of memory aborts. */
void timer_heap_put(struct timer_heap *h, struct timer *t, uint64_t due);
/* Idempotent. */
void timer_heap_remove(struct timer_heap *h, struct timer *t);
/* The one with the earliest deadline, still in the heap; NULL: there is none. */
struct timer *timer_heap_first(const struct timer_heap *h);
/* Frees the heap's memory. */
void timer_heap_close(struct timer_heap *h);

#endif
