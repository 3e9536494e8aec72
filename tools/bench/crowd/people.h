/* people: everybody who wants a unit in a rush, 20 bytes each, and when each of them does something next.
 *
 * All who are due in the same millisecond are in one list, so planning costs the same for ten people and for ten million.
 * Who is due waits in a queue until somebody takes them; who has an order goes first, because an order must be paid in time.
 * Pure: the time is told, in ms since the run began. */
#ifndef TOOLS_BENCH_PEOPLE_H
#define TOOLS_BENCH_PEOPLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PEOPLE_MAX 99999999U /* eight digits name a user */
#define NOBODY     UINT32_MAX

enum person_stage {
    /* something is planned or under way */
    PERSON_LOOKS, /* at the sale */
    PERSON_WANTS, /* a unit: presses the button */
    PERSON_PAYS,  /* an order */
    PERSON_CANCELS,
    /* nothing will happen by itself any more */
    PERSON_PAID,
    PERSON_CANCELLED,
    PERSON_LAPSED, /* has an order and will never pay it */
    PERSON_LEFT,   /* without an order */
    PERSON_LOST,   /* nobody knows what became of the order: the run has failed */
    PERSON_STAGES,
};

struct person {
    uint32_t next;      /* in the same list */
    uint32_t wanted_ms; /* when the request was meant to be sent, the first time */
    uint32_t sent_ms;   /* when that happened */
    uint32_t order;     /* place among the orders; NOBODY: none */
    uint8_t stage : 7;  /* enum person_stage */
    bool pressed : 1;   /* an order of theirs was granted or refused */
    uint8_t clicks;     /* numbers the idempotency key: one more after each stored refusal */
    uint8_t attempts;   /* of the same request */
    uint8_t patience;   /* the share of the longest, in 255ths */
};

struct people_queue {
    uint32_t first, last;
};

struct people {
    struct person *list;
    uint32_t count;
    uint32_t *due; /* by ms: the first one of the list */
    uint32_t end_ms, now_ms;
    struct people_queue with_order, others;
};

/* Plans reach up to end_ms. Memory that is not there ends the program. */
void people_init(struct people *p, uint32_t count, uint32_t end_ms);
void people_close(struct people *p);
size_t people_memory(const struct people *p);

/* The person is in no list. After the end nothing is planned. */
void people_plan(struct people *p, uint32_t number, uint32_t due_ms);
/* Who is due by now waits in the queues from now on. */
void people_advance(struct people *p, uint32_t now_ms);
/* Somebody waits. */
bool people_wait(const struct people *p);
/* The next one who waits, or NOBODY. */
uint32_t people_take(struct people *p);

#endif
