#include "tools/bench/crowd/people.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"

#define NO_QUEUE ((struct people_queue){NOBODY, NOBODY})

void people_init(struct people *p, uint32_t count, uint32_t span_ms)
{
    CHECK(count <= PEOPLE_MAX);
    *p =
        (struct people){.count = count, .span_ms = span_ms, .urgent = NO_QUEUE, .others = NO_QUEUE};
    p->list = check_calloc(count, sizeof *p->list);
    p->due = check_malloc((span_ms + (size_t)1) * sizeof *p->due);
    memset(p->due, 0xff, (span_ms + (size_t)1) * sizeof *p->due); /* NOBODY */
}

void people_close(struct people *p)
{
    free(p->list);
    free(p->due);
}

size_t people_memory(const struct people *p)
{
    return p->count * sizeof *p->list + (p->span_ms + (size_t)1) * sizeof *p->due;
}

static uint32_t *list_at(struct people *p, uint32_t ms)
{
    return &p->due[ms % (p->span_ms + 1)];
}

void people_plan(struct people *p, uint32_t number, uint32_t due_ms)
{
    uint32_t ahead_ms = due_ms > p->now_ms ? due_ms - p->now_ms : 0;
    uint32_t *first = list_at(p, p->now_ms + (ahead_ms < p->span_ms ? ahead_ms : p->span_ms));
    p->list[number].next = *first;
    *first = number;
}

bool people_cancel(struct people *p, uint32_t number, uint32_t due_ms)
{
    for (uint32_t *link = list_at(p, due_ms); *link != NOBODY; link = &p->list[*link].next) {
        if (*link == number) {
            *link = p->list[number].next;
            return true;
        }
    }
    return false;
}

void people_enqueue(struct people *p, uint32_t number)
{
    struct people_queue *q = p->list[number].urgent ? &p->urgent : &p->others;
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
    for (; p->now_ms != now_ms; p->now_ms++) { /* not <, because the time wraps after 49 days */
        uint32_t *first = list_at(p, p->now_ms);
        while (*first != NOBODY) {
            uint32_t number = *first;
            *first = p->list[number].next;
            people_enqueue(p, number);
        }
    }
}

bool people_wait(const struct people *p)
{
    return p->urgent.first != NOBODY || p->others.first != NOBODY;
}

uint32_t people_take(struct people *p)
{
    uint32_t number = queue_pop(p, &p->urgent);
    return number != NOBODY ? number : queue_pop(p, &p->others);
}
