#include "gateway/api/monitor/order_history.h"

#include <stddef.h>
#include <stdlib.h>

#include "base/check.h"
#include "gateway/admission/shared_memory.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/monitor/board.h"
#include "gateway/api/request/routes.h"

struct totals {
    uint64_t placed, refused, turned_away;
    uint64_t cluster_placed; /* through any gateway */
};

struct step {
    struct totals orders; /* in this step */
    uint64_t p50_us, p99_us;
    uint64_t leader_id; /* at its end; 0: nobody known */
    int64_t until_ms;   /* the cluster's time at its end; 0: not known yet */
};

#define RING_STEPS (HISTORY_STEPS + 1) /* the one that is being written is not read */

struct order_steps {
    struct step ring[RING_STEPS];
    _Atomic uint64_t count; /* of steps ever */
    /* the writer's own */
    int64_t until_ms;
    struct totals last;
    struct histogram last_duration_ns;
    size_t route; /* POST /v1/orders */
};

struct order_history {
    struct gateway *gateway;
    uv_timer_t timer;
};

struct order_steps *order_steps_create(void)
{
    struct order_steps *s = shared_memory_create(sizeof *s);
    while (routes[s->route].handle != orders_place) {
        s->route++;
        CHECK(s->route < routes_count);
    }
    return s;
}

void order_steps_destroy(struct order_steps *s)
{
    shared_memory_destroy(s, sizeof *s);
}

struct order_history *order_history_create(struct gateway *g)
{
    struct order_history *h = check_calloc(1, sizeof *h);
    h->gateway = g;
    return h;
}

void order_history_destroy(struct order_history *h)
{
    free(h);
}

/* Those that were refused by the rules, and those that were asked to come back later. */
static struct totals count(const struct counters *all, const struct route_stats *route)
{
    struct totals t = {.placed = all->orders[RESULT_OK], .cluster_placed = all->cluster_orders};
    for (int r = 0; r <= RESULT_MAX; r++) {
        bool no_room = r == RESULT_BACKLOG_FULL || r == RESULT_CAPACITY; /* answered 503: below */
        t.refused += r != RESULT_OK && !no_room ? all->orders[r] : 0;
    }
    for (size_t c = 0; c < http_statuses_count; c++) {
        int code = http_statuses[c].code;
        t.turned_away += code == 429 || code == 503 ? route->codes[c] : 0;
    }
    return t;
}

static uint64_t since(uint64_t now, uint64_t before)
{
    return now > before ? now - before : 0;
}

void order_steps_add(struct board *b)
{
    struct order_steps *s = b->order_steps;
    struct figures sum;
    struct route_stats route;
    board_sum(b, &sum);
    board_sum_route(b, s->route, &route);
    struct totals now = count(&sum.counters, &route);
    if (sum.cluster_time_ms != 0 || s->until_ms != 0) {
        s->until_ms =
            sum.cluster_time_ms != 0 ? sum.cluster_time_ms : s->until_ms + HISTORY_STEP_MS;
    }
    struct histogram step_ns = route.duration_ns;
    step_ns.count = since(step_ns.count, s->last_duration_ns.count);
    for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        step_ns.buckets[i] -= s->last_duration_ns.buckets[i];
    }
    s->ring[s->count % RING_STEPS] = (struct step){
        .orders = {since(now.placed, s->last.placed), since(now.refused, s->last.refused),
                   since(now.turned_away, s->last.turned_away),
                   since(now.cluster_placed, s->last.cluster_placed)},
        .p50_us = histogram_quantile(&step_ns, 0.5) / 1000,
        .p99_us = histogram_quantile(&step_ns, 0.99) / 1000,
        .leader_id = sum.leader_id,
        .until_ms = s->until_ms,
    };
    s->count++;
    s->last = now;
    s->last_duration_ns = route.duration_ns;
}

static void step_cb(uv_timer_t *timer)
{
    struct order_history *h = timer->data;
    board_report(h->gateway);
    order_steps_add(h->gateway->board);
}

void order_history_start(struct order_history *h)
{
    CHECK(uv_timer_init(h->gateway->http.loop, &h->timer) == 0);
    h->timer.data = h;
    if (h->gateway->board->is_single) {
        CHECK(uv_timer_start(&h->timer, step_cb, HISTORY_STEP_MS, HISTORY_STEP_MS) == 0);
    }
}

void order_history_close(struct order_history *h)
{
    uv_close((uv_handle_t *)&h->timer, NULL);
}

static void write_list(const struct order_steps *s, uint64_t steps, struct json_writer *w,
                       struct str name, size_t offset)
{
    json_key(w, name);
    json_array_begin(w);
    for (uint64_t i = steps > HISTORY_STEPS ? steps - HISTORY_STEPS : 0; i < steps; i++) {
        const char *step = (const char *)&s->ring[i % RING_STEPS];
        uint64_t value;
        memcpy(&value, step + offset, sizeof value);
        json_uint(w, value);
    }
    json_array_end(w);
}

void order_history_write(const struct order_history *h, struct json_writer *w)
{
    const struct order_steps *s = h->gateway->board->order_steps;
    uint64_t steps = s->count;
    int64_t until_ms = steps > 0 ? s->ring[(steps - 1) % RING_STEPS].until_ms : 0;
    json_object_begin(w);
    json_put(w, "step_ms", uint, HISTORY_STEP_MS);
    if (until_ms != 0) {
        json_put(w, "until", time, until_ms);
    }
    write_list(s, steps, w, STR_LITERAL("placed"), offsetof(struct step, orders.placed));
    write_list(s, steps, w, STR_LITERAL("cluster_placed"),
               offsetof(struct step, orders.cluster_placed));
    write_list(s, steps, w, STR_LITERAL("refused"), offsetof(struct step, orders.refused));
    write_list(s, steps, w, STR_LITERAL("turned_away"), offsetof(struct step, orders.turned_away));
    write_list(s, steps, w, STR_LITERAL("p50_us"), offsetof(struct step, p50_us));
    write_list(s, steps, w, STR_LITERAL("p99_us"), offsetof(struct step, p99_us));
    write_list(s, steps, w, STR_LITERAL("leader_id"), offsetof(struct step, leader_id));
    json_object_end(w);
}
