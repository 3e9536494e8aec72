#include "tools/bench/load.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/loop.h"
#include "tools/bench/process.h"

#define DIGITS 10
/* finer: twice the processor time a request, on the cores it measures */
#define TICK_MIN_NS       250000
#define TICK_MAX_NS       1000000
#define RETRY_INTERVAL_MS 5
#define RETRY_FOR_MS      30000
#define BACKOFF_MAX_MS    60000

enum load_stage { LOAD_ORDERS_ONCE, LOAD_ORDERS_WITH_RETRIES };

/* The request of one person. */
struct load_slot {
    struct person *person;
    struct load_slot *next_free;
    uint64_t index;
    uint64_t due_ns, sent_ns;
    bool unknown; /* some attempt ended so: only an answer under this key settles it */
};

static uint64_t mix(uint64_t z)
{
    z += 0x9E3779B97F4A7C15u;
    z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9u;
    z = (z ^ (z >> 27)) * 0x94D049BB133111EBu;
    return z ^ (z >> 31);
}

static void u64_push(uint64_t **array, size_t *count, size_t *capacity, uint64_t value)
{
    if (*count == *capacity) {
        *capacity = *capacity == 0 ? 1 << 16 : *capacity * 2;
        *array = realloc(*array, *capacity * sizeof **array);
        CHECK(*array != NULL);
    }
    (*array)[(*count)++] = value;
}

/* ---- requests ---- */

static size_t offset_of(const struct text *request, const char *mark)
{
    const char *at = strstr(request->data, mark);
    CHECK(at != NULL);
    return (size_t)(at - request->data);
}

static void write_form(struct load *l)
{
    const struct run *run = l->run;
    char key[KEY_SIZE_MAX];
    snprintf(key, sizeof key, "%s-%0*d", run->catalog.sale, DIGITS, 0);
    struct request request = {.host = http_client_host(run->client),
                              .bearer = run->target.api_key[0] != '\0' ? run->target.api_key : NULL,
                              .key = key};
    catalog_write_order(&run->catalog, "u0000000000", request, &l->form);
    l->key_at = offset_of(&l->form, key) + strlen(key) - DIGITS;
    l->user_at = offset_of(&l->form, "\"u0000000000\"") + 2;
    if (run->catalog.skus_count > 1) {
        l->sku_at = offset_of(&l->form, "00\",\"quantity\"");
    }
}

static void write_order(struct crowd_call *call)
{
    const struct load *l = call->ctx;
    uint64_t index = l->slots[call->number].index;
    uint64_t random = mix(l->run->seed ^ mix(index));
    text_append(&call->request, l->form.data, l->form.len);
    char *request = call->request.data;
    request_write_digits(request + l->key_at, DIGITS, index);
    request_write_digits(request + l->user_at, DIGITS, (random >> 16) % l->options.users);
    if (l->sku_at != 0) {
        request_write_digits(request + l->sku_at, 2,
                             (random & 0xffff) % l->run->catalog.skus_count);
    }
}

static uint64_t due_ns(const struct load *l, uint64_t index)
{
    uint64_t rate = l->options.rate;
    return l->start_ns + index / rate * 1000000000u + index % rate * 1000000000u / rate;
}

/* Gives a slot its next request, or puts it on the free list. */
static void slot_next(struct load *l, struct load_slot *s, uint64_t now)
{
    if (l->settling && l->unknown_at < l->unknown_end) {
        s->index = l->unknown[l->unknown_at++];
        s->due_ns = now;
    } else if (l->running && (l->options.rate == 0 || due_ns(l, l->next) <= now)) {
        s->index = l->next++;
        s->due_ns = l->options.rate == 0 ? now : due_ns(l, s->index);
        if (now - s->due_ns > l->late_max_ns) {
            l->late_max_ns = now - s->due_ns;
        }
    } else {
        s->next_free = l->free;
        l->free = s;
        return;
    }
    s->unknown = l->settling;
    s->sent_ns = now;
    crowd_send(&l->run->crowd, s->person,
               l->options.retry || l->settling ? LOAD_ORDERS_WITH_RETRIES : LOAD_ORDERS_ONCE);
}

static void slots_feed(struct load *l)
{
    while (l->free != NULL) {
        struct load_slot *s = l->free;
        l->free = s->next_free;
        slot_next(l, s, clock_monotonic_ns());
        if (l->free == s) {
            return; /* nothing to do for it */
        }
    }
}

/* ---- responses ---- */

static void note_unknown(struct crowd_call *call)
{
    struct load *l = call->ctx;
    l->slots[call->number].unknown |= call->verdict == VERDICT_UNKNOWN;
}

static void ordered(struct crowd_call *call)
{
    struct load *l = call->ctx;
    struct load_slot *s = &l->slots[call->number];
    uint64_t now = call->now_ns;
    if (call->verdict == VERDICT_DONE) {
        /* An id of 0 is no order: load_check will say so. */
        u64_push(&l->orders, &l->orders_count, &l->orders_capacity, request_order_id(call->reply));
        l->granted++;
        if (l->options.granted != NULL) {
            l->options.granted(l, s->sent_ns, now);
        }
    } else if (call->verdict != VERDICT_REFUSED && s->unknown) {
        u64_push(&l->unknown, &l->unknown_count, &l->unknown_capacity, s->index);
    }
    if (!l->settling) {
        tally_add(&l->tally, call->outcome, 1);
        if (verdict_is_final(call->verdict) && s->due_ns >= l->measure_ns) {
            histogram_add(&l->latency, now - s->due_ns);
        }
        if (now >= l->measure_ns && l->running) {
            l->answered_measured++;
            if (l->cpu_start_ns == 0) {
                l->cpu_start_ns = process_own_cpu_ns();
            }
        }
    }
    slot_next(l, s, now);
}

static const struct crowd_action actions[] = {
    [LOAD_ORDERS_ONCE] = {.write = write_order,
                          .on_attempt = note_unknown,
                          .on_answer = ordered,
                          .on_no_answer = ordered},
    [LOAD_ORDERS_WITH_RETRIES] = {.write = write_order,
                                  .on_attempt = note_unknown,
                                  .on_answer = ordered,
                                  .on_no_answer = ordered,
                                  .retry_for_ms = RETRY_FOR_MS,
                                  .backoff_ms = backoff_backend_ms},
};

/* ---- the open loop's timer, which is finer than the crowd's ---- */

static void tick_cb(uv_poll_t *handle, int status, int events)
{
    (void)status;
    (void)events;
    struct load *l = handle->data;
    uint64_t expirations;
    ssize_t n = read(l->tick_fd, &expirations, sizeof expirations);
    CHECK(n == (ssize_t)sizeof expirations || errno == EAGAIN);
    slots_feed(l);
}

static void tick_start(struct load *l)
{
    uint64_t interval = 1000000000u / l->options.rate;
    interval = interval < TICK_MIN_NS   ? TICK_MIN_NS
               : interval > TICK_MAX_NS ? TICK_MAX_NS
                                        : interval;
    struct itimerspec spec = {.it_interval = {.tv_nsec = (long)interval},
                              .it_value = {.tv_nsec = (long)interval}};
    CHECK(timerfd_settime(l->tick_fd, 0, &spec, NULL) == 0);
    CHECK(uv_poll_start(&l->tick, UV_READABLE, tick_cb) == 0);
}

/* ---- life ---- */

int load_init(struct load *l, struct run *run, const struct load_options *options)
{
    *l = (struct load){.options = *options, .run = run};
    histogram_init(&l->latency);
    if (run_connect(run) != 0) {
        return -1;
    }
    write_form(l);
    run_open_crowd(run, (struct crowd_options){.actions = actions,
                                               .ctx = l,
                                               .people = (uint32_t)run->connections,
                                               .span_ms = BACKOFF_MAX_MS,
                                               .tick_ms = RETRY_INTERVAL_MS});
    l->slots = check_calloc(run->connections, sizeof *l->slots);
    for (uint64_t i = 0; i < run->connections; i++) {
        l->slots[i].person = crowd_person(&run->crowd, i);
        l->slots[i].next_free = l->free;
        l->free = &l->slots[i];
    }
    l->tick_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    CHECK(l->tick_fd >= 0);
    CHECK(uv_poll_init(run->target.loop, &l->tick, l->tick_fd) == 0);
    l->tick.data = l;
    return 0;
}

void load_start(struct load *l)
{
    l->running = true;
    l->start_ns = clock_monotonic_ns();
    l->measure_ns = l->start_ns + l->options.warmup_ms * 1000000;
    crowd_start(&l->run->crowd, l->run->target.loop);
    if (l->options.rate != 0) {
        tick_start(l);
    }
    slots_feed(l);
}

void load_stop(struct load *l)
{
    l->running = false;
    l->stop_ns = clock_monotonic_ns();
    l->cpu_ns = l->cpu_start_ns != 0 ? process_own_cpu_ns() - l->cpu_start_ns : 0;
    uv_poll_stop(&l->tick);
}

void load_settle(struct load *l)
{
    CHECK(!l->running);
    while (l->run->crowd.busy > 0) {
        uv_run(l->run->target.loop, UV_RUN_ONCE);
    }
    /* Each once more; what stays unknown even so is pushed behind them. */
    l->unknown_end = l->unknown_count;
    l->unknown_at = 0;
    l->settling = l->unknown_end > 0;
    if (l->settling) {
        slots_feed(l);
    }
    while (l->run->crowd.busy > 0) {
        uv_run(l->run->target.loop, UV_RUN_ONCE);
    }
    if (l->unknown_end > 0) {
        l->unknown_count -= l->unknown_end;
        memmove(l->unknown, l->unknown + l->unknown_end, l->unknown_count * sizeof *l->unknown);
    }
    l->settling = false;
    crowd_stop(&l->run->crowd);
}

void load_close(struct load *l)
{
    CHECK(l->run->crowd.busy == 0);
    loop_close(&l->tick);
    close(l->tick_fd);
    text_close(&l->form);
    free(l->slots);
    free(l->orders);
    free(l->unknown);
}

/* load_run_for: ends by time or by a signal. */
struct run_for {
    bool over, interrupted;
};

static void run_for_cb(uv_timer_t *timer)
{
    struct run_for *r = timer->data;
    r->over = true;
}

static void run_for_signal_cb(uv_signal_t *handle, int number)
{
    (void)number;
    struct run_for *r = handle->data;
    r->over = r->interrupted = true;
}

bool load_run_for(struct load *l, uint64_t duration_ms)
{
    static const int numbers[2] = {SIGINT, SIGTERM};
    struct run_for r = {0};
    uv_timer_t timer;
    uv_signal_t signals[2];
    CHECK(uv_timer_init(l->run->target.loop, &timer) == 0);
    timer.data = &r;
    uv_update_time(l->run->target.loop);
    uv_timer_start(&timer, run_for_cb, duration_ms, 0);
    for (int i = 0; i < 2; i++) {
        CHECK(uv_signal_init(l->run->target.loop, &signals[i]) == 0);
        signals[i].data = &r;
        uv_signal_start(&signals[i], run_for_signal_cb, numbers[i]);
    }
    while (!r.over) {
        uv_run(l->run->target.loop, UV_RUN_ONCE);
    }
    loop_close(&timer);
    loop_close(&signals[0]);
    loop_close(&signals[1]);
    return !r.interrupted;
}
