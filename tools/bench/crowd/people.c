#include "tools/bench/crowd/people.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define NO_QUEUE ((struct people_queue){NOBODY, NOBODY})

void people_init(struct people *p, uint32_t count, uint32_t end_ms)
{
    CHECK(count <= PEOPLE_MAX);
    *p = (struct people){
        .count = count, .end_ms = end_ms, .with_order = NO_QUEUE, .others = NO_QUEUE};
    p->list = check_calloc(count, sizeof *p->list);
    p->due = check_malloc((end_ms + (size_t)1) * sizeof *p->due);
    memset(p->due, 0xff, (end_ms + (size_t)1) * sizeof *p->due); /* NOBODY */
}

void people_close(struct people *p)
{
    free(p->list);
    free(p->due);
}

size_t people_memory(const struct people *p)
{
    return p->count * sizeof *p->list + (p->end_ms + (size_t)1) * sizeof *p->due;
}

void people_plan(struct people *p, uint32_t number, uint32_t due_ms)
{
    uint32_t at = due_ms > p->now_ms ? due_ms : p->now_ms;
    if (at <= p->end_ms) {
        p->list[number].next = p->due[at];
        p->due[at] = number;
    }
}

static void queue_push(struct people *p, struct people_queue *q, uint32_t number)
{
    p->list[number].next = NOBODY;
    if (q->last == NOBODY) {
        q->first = number;
    } else {
        p->list[q->last].next = number;
    }
    q->last = number;
}

static uint32_t queue_pop(struct people *p, struct people_queue *q)
{
    uint32_t number = q->first;
    if (number != NOBODY) {
        q->first = p->list[number].next;
        q->last = q->first == NOBODY ? NOBODY : q->last;
    }
    return number;
}

/* now_ms is the first millisecond that is not over: more people can be planned for it. */
void people_advance(struct people *p, uint32_t now_ms)
{
    for (; p->now_ms < now_ms && p->now_ms <= p->end_ms; p->now_ms++) {
        uint32_t next;
        for (uint32_t i = p->due[p->now_ms]; i != NOBODY; i = next) {
            next = p->list[i].next;
            bool has_order = p->list[i].stage == PERSON_PAYS || p->list[i].stage == PERSON_CANCELS;
            queue_push(p, has_order ? &p->with_order : &p->others, i);
        }
        p->due[p->now_ms] = NOBODY;
    }
}

bool people_wait(const struct people *p)
{
    return p->with_order.first != NOBODY || p->others.first != NOBODY;
}

uint32_t people_take(struct people *p)
{
    uint32_t number = queue_pop(p, &p->with_order);
    return number != NOBODY ? number : queue_pop(p, &p->others);
}
