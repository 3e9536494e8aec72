/* Owns: the deadlines of waiting exchanges and the timer for the earliest. */
#include "gateway/api/upstream/wait.h"

#include "gateway/api/exchange.h"

static struct exchange *exchange_of_timer(struct timer *t)
{
    return container_of(t, struct exchange, wait.timer);
}

static void list_enter(struct exchange *x, struct waiters *list)
{
    x->wait.list = list;
    if (list != NULL) {
        x->wait.prev = NULL;
        x->wait.next = list->first;
        if (list->first != NULL) {
            list->first->wait.prev = x;
        }
        list->first = x;
        list->count++;
    }
}

static void list_leave(struct exchange *x)
{
    struct waiters *list = x->wait.list;
    if (list == NULL) {
        return;
    }
    *(x->wait.prev != NULL ? &x->wait.prev->wait.next : &list->first) = x->wait.next;
    if (x->wait.next != NULL) {
        x->wait.next->wait.prev = x->wait.prev;
    }
    list->count--;
    x->wait.list = NULL;
}

static void wake(struct exchange *x)
{
    struct waits *w = &x->gateway->waits;
    timer_heap_remove(&w->heap, &x->wait.timer);
    list_leave(x);
    exchange_enter(x, HELD_BY_WAIT);
    x->wait.woken(x);
    exchange_leave(x);
}

static void arm(struct waits *w);

static void timer_cb(uv_timer_t *timer)
{
    struct waits *w = timer->data;
    uint64_t now = uv_now(timer->loop);
    /* It ends: whoever waits again does so beyond now. */
    for (struct timer *t; (t = timer_heap_first(&w->heap)) != NULL && t->due <= now;) {
        wake(exchange_of_timer(t));
    }
    arm(w);
}

static void arm(struct waits *w)
{
    const struct timer *first = timer_heap_first(&w->heap);
    uint64_t now = uv_now(w->timer.loop);
    if (first != NULL) {
        uv_timer_start(&w->timer, timer_cb, first->due > now ? first->due - now : 0, 0);
    }
}

void wait_begin(struct exchange *x, uint64_t until_ms, struct waiters *list,
                void (*woken)(struct exchange *x))
{
    struct waits *w = &x->gateway->waits;
    uint64_t now = uv_now(w->timer.loop);
    exchange_hold(x, HELD_BY_WAIT);
    x->wait.woken = woken;
    list_enter(x, list);
    timer_heap_put(&w->heap, &x->wait.timer, until_ms > now ? until_ms : now + 1);
    if (timer_heap_first(&w->heap) == &x->wait.timer) {
        arm(w);
    }
}

void wait_move(struct exchange *x, struct waiters *list)
{
    list_leave(x);
    list_enter(x, list);
}

void wait_cancel(struct exchange *x)
{
    if (x->wait.timer.place != 0) {
        timer_heap_remove(&x->gateway->waits.heap, &x->wait.timer);
        list_leave(x);
        exchange_release(x, HELD_BY_WAIT);
    }
}

void waiters_wake(struct waiters *list)
{
    /* Taken over first: who is woken may begin to wait for the same again. */
    struct waiters now = *list;
    *list = (struct waiters){0};
    for (struct exchange *x = now.first; x != NULL; x = x->wait.next) {
        x->wait.list = &now;
    }
    while (now.first != NULL) {
        wake(now.first);
    }
}

void waits_start(struct waits *w, uv_loop_t *loop)
{
    CHECK(uv_timer_init(loop, &w->timer) == 0);
    w->timer.data = w;
}

void waits_close(struct waits *w)
{
    for (struct timer *t; (t = timer_heap_first(&w->heap)) != NULL;) {
        wait_cancel(exchange_of_timer(t));
    }
    uv_close((uv_handle_t *)&w->timer, NULL);
}

void waits_free(struct waits *w)
{
    timer_heap_close(&w->heap);
}
