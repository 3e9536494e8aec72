/* wait: exchanges that wait for a time, for something to happen, or for whichever comes first.
 * Waiting costs nothing until then, however many do: all deadlines are in one heap with one timer,
 * and who waits for something is in a list that belongs to it. */
#ifndef GATEWAY_WAIT_H
#define GATEWAY_WAIT_H

#include <uv.h>

#include "base/timer_heap.h"

struct exchange;

/* Those who wait for one thing. All zero: nobody. */
struct waiters {
    struct exchange *first;
    uint64_t count;
};

/* An exchange's own part. */
struct wait {
    struct timer timer;
    struct waiters *list; /* NULL: waits for its deadline only */
    struct exchange *prev, *next;
    void (*woken)(struct exchange *x);
};

/* All waits of the process. */
struct waits {
    uv_timer_t timer;
    struct timer_heap heap;
};

/* Waits until `until_ms` (uv_now) or until waiters_wake(list), list may be NULL; then calls woken,
 * once, never from within this call. The exchange is held meanwhile. One wait at a time. */
void wait_begin(struct exchange *x, uint64_t until_ms, struct waiters *list,
                void (*woken)(struct exchange *x));
/* Puts an exchange that waits into another list. */
void wait_move(struct exchange *x, struct waiters *list);
/* Does not call woken. Idempotent. */
void wait_cancel(struct exchange *x);
/* Wakes all who wait now. */
void waiters_wake(struct waiters *list);

void waits_start(struct waits *w, uv_loop_t *loop);
/* At the end: whoever still waits is never answered. */
void waits_close(struct waits *w);
void waits_free(struct waits *w);

#endif
