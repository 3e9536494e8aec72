#include "gateway/api/monitor/order_history.h"

#include <stddef.h>
#include <stdlib.h>

#include "base/check.h"
#include "gateway/api/handlers/handlers.h"
#include "gateway/api/request/routes.h"

struct totals {
    uint64_t placed, refused, turned_away;
};

struct step {
    struct totals orders; /* in this step */
    uint64_t p50_us, p99_us;
    uint64_t leader_id; /* at its end; 0: nobody known */
};

struct order_history {
    struct gateway *gateway;
    uv_timer_t timer;
    struct step steps[HISTORY_STEPS];
    uint64_t count;   /* of steps ever */
    int64_t until_ms; /* the cluster's time at the end of the last one; 0: not known yet */
    struct totals last;
    struct histogram last_duration_ns, now_ns;
    size_t route; /* POST /v1/orders */
};

struct order_history *order_history_create(struct gateway *g)
{
    struct order_history *h = check_calloc(1, sizeof *h);
    h->gateway = g;
    histogram_init(&h->last_duration_ns);
    while (routes[h->route].handle != orders_place) {
        h->route++;
        CHECK(h->route < routes_count);
    }
    return h;
}

void order_history_destroy(struct order_history *h)
{
    free(h);
}

/* Those that were refused by the rules, and those that were asked to come back later. */
static struct totals count(const struct order_history *h)
{
    const struct gateway *g = h->gateway;
    struct totals t = {.placed = g->orders[RESULT_OK]};
    for (int r = 0; r <= RESULT_MAX; r++) {
        bool no_room = r == RESULT_BACKLOG_FULL || r == RESULT_CAPACITY; /* answered 503: below */
        t.refused += r != RESULT_OK && !no_room ? g->orders[r] : 0;
    }
    for (size_t c = 0; c < http_statuses_count; c++) {
        int code = http_statuses[c].code;
        t.turned_away += code == 429 || code == 503 ? g->stats[h->route].codes[c] : 0;
    }
    return t;
}

static uint64_t since(uint64_t now, uint64_t before)
{
    return now > before ? now - before : 0;
}

static void step_cb(uv_timer_t *timer)
{
    struct order_history *h = timer->data;
    const struct histogram *all = &h->gateway->stats[h->route].duration_ns;
    struct totals now = count(h);
    struct client_info cluster;
    client_get_info(h->gateway->client, &cluster);
    int64_t time_ms = client_time_ms(h->gateway->client);
    if (time_ms != 0 || h->until_ms != 0) {
        h->until_ms = time_ms != 0 ? time_ms : h->until_ms + HISTORY_STEP_MS;
    }
    h->now_ns = *all;
    h->now_ns.count = since(all->count, h->last_duration_ns.count);
    for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        h->now_ns.buckets[i] -= h->last_duration_ns.buckets[i];
    }
    h->steps[h->count++ % HISTORY_STEPS] = (struct step){
        .orders = {since(now.placed, h->last.placed), since(now.refused, h->last.refused),
                   since(now.turned_away, h->last.turned_away)},
        .p50_us = histogram_quantile(&h->now_ns, 0.5) / 1000,
        .p99_us = histogram_quantile(&h->now_ns, 0.99) / 1000,
        .leader_id = cluster.leader_id,
    };
    h->last = now;
    h->last_duration_ns = *all;
}

void order_history_start(struct order_history *h)
{
    CHECK(uv_timer_init(h->gateway->http.loop, &h->timer) == 0);
    h->timer.data = h;
    CHECK(uv_timer_start(&h->timer, step_cb, HISTORY_STEP_MS, HISTORY_STEP_MS) == 0);
}

void order_history_close(struct order_history *h)
{
    uv_close((uv_handle_t *)&h->timer, NULL);
}

static void write_list(const struct order_history *h, struct json_writer *w, struct str name,
                       size_t offset)
{
    json_key(w, name);
    json_array_begin(w);
    for (uint64_t i = h->count > HISTORY_STEPS ? h->count - HISTORY_STEPS : 0; i < h->count; i++) {
        const char *step = (const char *)&h->steps[i % HISTORY_STEPS];
        uint64_t value;
        memcpy(&value, step + offset, sizeof value);
        json_uint(w, value);
    }
    json_array_end(w);
}

void order_history_write(const struct order_history *h, struct json_writer *w)
{
    json_object_begin(w);
    json_put(w, "step_ms", uint, HISTORY_STEP_MS);
    if (h->until_ms != 0) {
        json_put(w, "until", time, h->until_ms);
    }
    write_list(h, w, STR_LITERAL("placed"), offsetof(struct step, orders.placed));
    write_list(h, w, STR_LITERAL("refused"), offsetof(struct step, orders.refused));
    write_list(h, w, STR_LITERAL("turned_away"), offsetof(struct step, orders.turned_away));
    write_list(h, w, STR_LITERAL("p50_us"), offsetof(struct step, p50_us));
    write_list(h, w, STR_LITERAL("p99_us"), offsetof(struct step, p99_us));
    write_list(h, w, STR_LITERAL("leader_id"), offsetof(struct step, leader_id));
    json_object_end(w);
}
