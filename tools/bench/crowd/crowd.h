/* crowd: simulated people who send requests. Every command of holdfast-bench is built on it.
 *
 * The crowd decides when a request is sent, classifies the response, and retries with a back-off.
 * A command supplies a table with one action for each stage in which a person sends a request:
 *
 *     crowd_plan ──→ due ──→ write ──→ sent ──→ done or refused ──→ on_answer
 *                     ▲                  │
 *                     └─── back-off ─────┴────→ still no answer after retry_for_ms ──→ on_no_answer
 *
 * Those two callbacks say what the person does next: crowd_plan or crowd_finish. A person has at
 * most one request planned or in flight. Times in ms count from start_ns.
 *
 * Nothing here fails: a network error is an outcome like any other. */
#ifndef TOOLS_BENCH_CROWD_H
#define TOOLS_BENCH_CROWD_H

#include "base/prng.h"
#include "tools/bench/crowd/backoff.h"
#include "tools/bench/crowd/people.h"
#include "tools/bench/http/request.h"

#define NS_PER_MS     1000000ULL
#define CROWD_FOREVER UINT32_MAX

/* One attempt at a person's request. It is valid until the callback returns. */
struct crowd_call {
    void *ctx; /* of the options */
    struct crowd *crowd;
    struct http_client *client;
    struct person *person;
    uint32_t number; /* of the person */
    struct text request;
    uint64_t sent_ns;
    /* The response, and when it arrived. */
    enum verdict verdict;
    struct str outcome; /* see request_outcome */
    const struct http_reply *reply;
    uint64_t now_ns;
    uint32_t now_ms;
    /* Private. */
    struct http_exchange exchange;
    STAILQ_ENTRY(crowd_call) next;
};

typedef void (*crowd_cb)(struct crowd_call *call);

struct crowd_action {
    crowd_cb write;        /* fills call->request; a retry must get the same idempotency key */
    crowd_cb on_attempt;   /* optional, for statistics: sees every outcome, before the others */
    crowd_cb on_answer;    /* the verdict is VERDICT_DONE or VERDICT_REFUSED */
    crowd_cb on_no_answer; /* not needed with CROWD_FOREVER */
    uint32_t retry_for_ms; /* from the first attempt; 0: no retries */
    backoff_cb backoff_ms; /* not needed without retries */
    bool urgent;           /* goes first when people wait for a free call */
};

struct crowd_options {
    const struct crowd_action *actions; /* indexed by stage */
    void *ctx;
    uint32_t people;
    uint32_t span_ms; /* how far ahead a request can be planned */
    uint64_t seed;
    struct http_client *const *clients; /* borrowed; the calls are spread evenly over them */
    unsigned client_count;
    uint32_t calls;   /* requests in flight at most; further people wait. 0: one for each person */
    unsigned tick_ms; /* how often the crowd looks who is due; 0: every millisecond */
    void (*on_tick)(void *ctx, uint64_t now_ns); /* optional; runs before people are sent */
};

struct crowd {
    struct crowd_options options;
    struct people people;
    struct prng prng;
    uint64_t start_ns; /* monotonic; the command may change it before crowd_start */
    uint64_t busy;     /* people with a request planned or in flight */
    uint64_t retries;
    /* Private. */
    struct crowd_call *calls;
    STAILQ_HEAD(crowd_calls, crowd_call) free;
    uv_timer_t tick;
    bool running;
};

/* Requests can be planned from now on. They are sent after crowd_start. */
void crowd_open(struct crowd *c, const struct crowd_options *options);
void crowd_start(struct crowd *c, uv_loop_t *loop);
/* Sends nothing more, and runs the loop until no request is in flight. */
void crowd_stop(struct crowd *c);
/* Stops the crowd and frees it. It accepts a zeroed crowd. */
void crowd_close(struct crowd *c);

/* Plans a new request. It is sent when the millisecond wanted_ms is over, so never too early. */
void crowd_plan(struct crowd *c, struct person *p, unsigned stage, uint32_t wanted_ms);
/* Sends a new request without waiting for a tick. */
void crowd_send(struct crowd *c, struct person *p, unsigned stage);
/* Moves a planned first attempt to another time. Returns false if it has already been sent. */
bool crowd_reschedule(struct crowd *c, struct person *p, uint32_t wanted_ms);
/* For on_answer: treats an answer that is of no use as if none had arrived. */
void crowd_retry(struct crowd_call *call);
/* Puts a person into a stage that has no action. */
void crowd_finish(struct person *p, unsigned stage);

struct person *crowd_person(const struct crowd *c, uint64_t number);
uint32_t crowd_time_ms(const struct crowd *c, uint64_t monotonic_ns);
/* A random duration from 0 to max_ms. */
uint32_t crowd_random_ms(struct crowd *c, uint64_t max_ms);
/* The time from the start of the millisecond `ms` to monotonic_ns; 0 if that is earlier. */
uint64_t crowd_since_ns(const struct crowd *c, uint32_t ms, uint64_t monotonic_ns);
/* The time from when the planned request became due to this response, including all retries. */
uint64_t crowd_latency_ns(const struct crowd_call *call);

#endif
