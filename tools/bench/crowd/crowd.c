#include "tools/bench/crowd/crowd.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/loop.h"

struct person *crowd_person(const struct crowd *c, uint64_t number)
{
    return &c->people.list[number];
}

uint32_t crowd_time_ms(const struct crowd *c, uint64_t monotonic_ns)
{
    return (uint32_t)((monotonic_ns - c->start_ns) / NS_PER_MS);
}

uint32_t crowd_random_ms(struct crowd *c, uint64_t max_ms)
{
    return (uint32_t)prng_below(&c->prng, max_ms + 1);
}

uint64_t crowd_since_ns(const struct crowd *c, uint32_t ms, uint64_t monotonic_ns)
{
    uint64_t from_ns = c->start_ns + ms * NS_PER_MS;
    return monotonic_ns > from_ns ? monotonic_ns - from_ns : 0;
}

uint64_t crowd_latency_ns(const struct crowd_call *call)
{
    return crowd_since_ns(call->crowd, call->person->wanted_ms + 1, call->now_ns);
}

/* ---- sending ---- */

static void send_call(struct crowd *c, struct crowd_call *call, uint32_t number)
{
    call->number = number;
    call->person = crowd_person(c, number);
    call->sent_ns = clock_monotonic_ns();
    if (call->person->attempts == 0) {
        call->person->sent_ms = crowd_time_ms(c, call->sent_ns);
    }
    text_clear(&call->request);
    c->options.actions[call->person->stage].write(call);
    call->exchange.request = call->request.data;
    call->exchange.request_size = call->request.len;
    http_client_submit(call->client, &call->exchange);
}

/* Gives the free calls to people who are due. */
static void send_due(struct crowd *c)
{
    while (c->running && !STAILQ_EMPTY(&c->free)) {
        uint32_t number = people_take(&c->people);
        if (number == NOBODY) {
            return;
        }
        struct crowd_call *call = STAILQ_FIRST(&c->free);
        STAILQ_REMOVE_HEAD(&c->free, next);
        send_call(c, call, number);
    }
}

static void tick_cb(uv_timer_t *timer)
{
    struct crowd *c = timer->data;
    uint64_t now_ns = clock_monotonic_ns();
    if (c->options.on_tick != NULL) {
        c->options.on_tick(c->options.ctx, now_ns);
    }
    people_advance(&c->people, crowd_time_ms(c, now_ns));
    send_due(c);
}

/* ---- planning ---- */

static uint32_t number_of(const struct crowd *c, const struct person *p)
{
    return (uint32_t)(p - c->people.list);
}

static void begin_request(struct crowd *c, struct person *p, unsigned stage)
{
    p->stage = stage & PERSON_STAGE_MAX;
    p->urgent = c->options.actions[stage].urgent;
    p->attempts = 0;
    c->busy++;
}

void crowd_plan(struct crowd *c, struct person *p, unsigned stage, uint32_t wanted_ms)
{
    begin_request(c, p, stage);
    p->wanted_ms = wanted_ms;
    people_plan(&c->people, number_of(c, p), wanted_ms);
}

void crowd_send(struct crowd *c, struct person *p, unsigned stage)
{
    begin_request(c, p, stage);
    people_enqueue(&c->people, number_of(c, p));
    send_due(c);
}

bool crowd_reschedule(struct crowd *c, struct person *p, uint32_t wanted_ms)
{
    if (!people_cancel(&c->people, number_of(c, p), p->wanted_ms)) {
        return false;
    }
    p->wanted_ms = wanted_ms;
    people_plan(&c->people, number_of(c, p), wanted_ms);
    return true;
}

void crowd_finish(struct person *p, unsigned stage)
{
    p->stage = stage & PERSON_STAGE_MAX;
}

/* ---- responses ---- */

void crowd_retry(struct crowd_call *call)
{
    struct crowd *c = call->crowd;
    struct person *p = call->person;
    const struct crowd_action *action = &c->options.actions[p->stage];
    if (call->now_ms - p->sent_ms >= action->retry_for_ms) {
        action->on_no_answer(call);
        return;
    }
    uint64_t wait_ms = action->backoff_ms(&c->prng, call->reply, p->attempts);
    if (p->attempts < UINT8_MAX) {
        p->attempts++;
    }
    c->retries++;
    c->busy++;
    people_plan(&c->people, call->number, call->now_ms + (uint32_t)wait_ms);
}

static void call_done(struct http_exchange *exchange, enum http_failure failure,
                      const struct http_reply *reply)
{
    struct crowd_call *call = container_of(exchange, struct crowd_call, exchange);
    struct crowd *c = call->crowd;
    const struct crowd_action *action = &c->options.actions[call->person->stage];
    call->now_ns = clock_monotonic_ns();
    call->now_ms = crowd_time_ms(c, call->now_ns);
    call->verdict = request_judge(failure, reply);
    call->outcome = request_outcome(failure, reply);
    call->reply = reply;
    c->busy--;
    if (action->on_attempt != NULL) {
        action->on_attempt(call);
    }
    if (verdict_is_final(call->verdict)) {
        action->on_answer(call);
    } else {
        crowd_retry(call);
    }
    STAILQ_INSERT_TAIL(&c->free, call, next);
    send_due(c);
}

/* ---- opening and closing ---- */

void crowd_open(struct crowd *c, const struct crowd_options *options)
{
    *c = (struct crowd){
        .options = *options, .prng = prng_init(options->seed), .start_ns = clock_monotonic_ns()};
    if (options->calls == 0) {
        c->options.calls = options->people;
    }
    people_init(&c->people, options->people, options->span_ms);
    c->calls = check_calloc(c->options.calls, sizeof *c->calls);
    STAILQ_INIT(&c->free);
    for (uint32_t i = 0; i < c->options.calls; i++) {
        c->calls[i] = (struct crowd_call){.ctx = options->ctx,
                                          .crowd = c,
                                          .client = options->clients[i % options->client_count],
                                          .exchange.done = call_done};
        STAILQ_INSERT_TAIL(&c->free, &c->calls[i], next);
    }
}

void crowd_start(struct crowd *c, uv_loop_t *loop)
{
    unsigned tick_ms = c->options.tick_ms != 0 ? c->options.tick_ms : 1;
    c->running = true;
    CHECK(uv_timer_init(loop, &c->tick) == 0);
    c->tick.data = c;
    uv_update_time(loop);
    uv_timer_start(&c->tick, tick_cb, tick_ms, tick_ms);
}

void crowd_stop(struct crowd *c)
{
    if (!c->running) {
        return;
    }
    c->running = false;
    for (unsigned i = 0; i < c->options.client_count; i++) {
        http_client_finish(c->options.clients[i]);
    }
    loop_close(&c->tick);
}

void crowd_close(struct crowd *c)
{
    crowd_stop(c);
    for (uint32_t i = 0; i < c->options.calls; i++) {
        text_close(&c->calls[i].request);
    }
    free(c->calls);
    people_close(&c->people);
}
