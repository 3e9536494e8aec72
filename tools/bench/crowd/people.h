/* people: the members of a crowd, 20 bytes each, and when each of them does something next.
 *
 * All who are due in the same millisecond are in one list, so planning costs the same for ten people and for ten million.
 * The lists form a ring, so a run can last longer than the span of its plans. People who are due wait in a queue until they
 * are taken, the urgent ones first. Pure: the time is an argument, in ms since the run began. */
#ifndef TOOLS_BENCH_PEOPLE_H
#define TOOLS_BENCH_PEOPLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PEOPLE_MAX       99999999U /* eight digits name a user */
#define NOBODY           UINT32_MAX
#define PERSON_STAGE_MAX 63U

struct person {
    uint32_t next;      /* in the same list */
    uint32_t wanted_ms; /* when the request was meant to be sent, the first time */
    uint32_t sent_ms;   /* when that happened */
    uint8_t attempts;   /* failed attempts of the same request */
    uint8_t stage : 6;  /* of the command's own enum */
    bool urgent : 1;
    /* Only a rush uses the rest. It is here because a second array would need padding. */
    bool pressed : 1; /* an order of theirs was granted or refused */
    uint8_t clicks;   /* numbers the idempotency key: one more after each stored refusal */
    uint8_t patience; /* the share of the longest, in 255ths */
    uint32_t order;   /* place among the orders; NOBODY: none */
};

struct people_queue {
    uint32_t first, last;
};

struct people {
    struct person *list;
    uint32_t count;
    uint32_t *due; /* by ms: the first one of the list */
    uint32_t span_ms, now_ms;
    struct people_queue urgent, others;
};

/* Plans reach up to span_ms ahead. Memory that is not there ends the program. */
void people_init(struct people *p, uint32_t count, uint32_t span_ms);
void people_close(struct people *p);
size_t people_memory(const struct people *p);

/* The person is in no list. A time beyond the span is moved to its end. */
void people_plan(struct people *p, uint32_t number, uint32_t due_ms);
/* Removes the plan for due_ms. Returns false if the person has none for that time. */
bool people_cancel(struct people *p, uint32_t number, uint32_t due_ms);
/* Puts a person who is in no list into a queue. */
void people_enqueue(struct people *p, uint32_t number);
/* Who is due by now waits in the queues from now on. */
void people_advance(struct people *p, uint32_t now_ms);
/* Somebody waits. */
bool people_wait(const struct people *p);
/* The next one who waits, or NOBODY. */
uint32_t people_take(struct people *p);

#endif
