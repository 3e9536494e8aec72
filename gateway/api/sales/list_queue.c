/* See list_queue.h.
 *
 * The budget is the time until which past reads are paid for. A read first pays for the largest page that it could get, and is
 * refunded when its size is known. A caller therefore gains nothing by disconnecting, and a worker that dies blocks nobody. */
#include "gateway/api/sales/list_queue.h"

#include <stdlib.h>
#include <sys/param.h>

#include "gateway/api/response.h"
#include "gateway/api/sales/hot_sales.h"
#include "gateway/api/upstream/upstream.h"

#define RECORD_US    (1000000 / LIST_RECORDS_PER_S)
#define READ_RECORDS 5   /* what a read costs even if its page is empty */
#define SCAN_RECORDS 100 /* the same with a filter, for which a node skips sales */
#define BURST_US     2000000
#define POLL_MS      5 /* A refund in another worker wakes nobody here. */

struct list_queue {
    struct gateway *gateway;
    struct waiters waiters;
    uv_timer_t timer;
    uint64_t reads;        /* that have begun */
    uint64_t last_address; /* whose read began last */
};

static uint64_t deposit_records(const struct exchange *x)
{
    return (uint64_t)x->list_turn.limit * (1 + SALE_OFFERS_MAX);
}

static bool take_turn(struct list_queue *q, struct exchange *x)
{
    _Atomic uint64_t *budget = q->gateway->shared->lists_paid_until_us;
    uint64_t now_us = uv_now(q->gateway->http.loop) * 1000;
    uint64_t fixed_records = exchange_query(x, "phase").ptr != NULL ? SCAN_RECORDS : READ_RECORDS;
    uint64_t cost_us = (fixed_records + deposit_records(x)) * RECORD_US;
    uint64_t until_us = atomic_load(budget);
    do {
        if (until_us > now_us + BURST_US) {
            return false;
        }
    } while (!atomic_compare_exchange_weak(budget, &until_us, MAX(until_us, now_us) + cost_us));
    x->list_turn.reads_before = q->reads++;
    q->last_address = x->ticket.address;
    return true;
}

/* Addresses take turns in the order of their hashes, each with its oldest request. The list has the newest first. */
static struct exchange *find_next(const struct list_queue *q)
{
    struct exchange *next = NULL;
    uint64_t nearest = UINT64_MAX;
    for (struct exchange *x = q->waiters.first; x != NULL; x = x->wait.next) {
        uint64_t distance = x->ticket.address - q->last_address - 1;
        if (distance <= nearest) {
            nearest = distance;
            next = x;
        }
    }
    return next;
}

static void timer_cb(uv_timer_t *timer)
{
    struct list_queue *q = timer->data;
    struct exchange *x = find_next(q);
    if (x == NULL) {
        return;
    }
    uv_timer_start(&q->timer, timer_cb, POLL_MS, 0);
    if (take_turn(q, x)) {
        exchange_hold(x, HELD_BY_CALLBACK);
        wait_cancel(x);
        x->list_turn.read(x);
        exchange_leave(x);
    }
}

static void refuse(struct exchange *x)
{
    problem_send_retry(x, PROBLEM_QUEUE_FULL,
                       "Too many callers without an API key are listing sales. Try again later.",
                       PROBLEM_RETRY_MS);
}

void list_queue_enter(struct exchange *x, uint32_t limit, void (*read)(struct exchange *x))
{
    struct list_queue *q = x->gateway->list_queue;
    x->list_turn = (struct list_turn){.limit = limit, .reads_before = q->reads, .read = read};
    if (q->waiters.count == 0) {
        if (take_turn(q, x)) {
            read(x);
            return;
        }
        uv_timer_start(&q->timer, timer_cb, POLL_MS, 0);
    }
    wait_begin(x, x->deadline_ms, &q->waiters, refuse);
}

void list_queue_settle(struct exchange *x, const Holdfast__Response *r)
{
    if (r == NULL && x->read.outcome == CLIENT_UNKNOWN) {
        return; /* A node may have done the work. */
    }
    uint64_t unused = deposit_records(x);
    for (size_t i = 0; upstream_is_there(r) && i < r->sales->n_items; i++) {
        unused -= MIN(unused, 1 + r->sales->items[i]->n_offers);
    }
    atomic_fetch_sub(x->gateway->shared->lists_paid_until_us, unused * RECORD_US);
    struct list_queue *q = x->gateway->list_queue;
    if (r != NULL && q->waiters.count > 0) { /* The refund can pay for the next turn. */
        uv_timer_start(&q->timer, timer_cb, 0, 0);
    }
}

void list_queue_share(const struct exchange *x, const Holdfast__Response *r,
                      exchange_response_cb send)
{
    /* Sending a response can close other connections, whose requests then leave their list. */
    struct waiters sharing = {0};
    struct exchange *next = x->gateway->list_queue->waiters.first;
    while (next != NULL) {
        struct exchange *other = next;
        next = other->wait.next;
        if (other->list_turn.reads_before <= x->list_turn.reads_before &&
            str_equal(other->http.request.target, x->http.request.target)) {
            wait_move(other, &sharing);
        }
    }
    if (sharing.count == 0) {
        return;
    }
    struct rendering *page =
        rendering_create((struct str){x->http.body.data, (uint32_t)x->http.body.size});
    while (sharing.first != NULL) {
        struct exchange *other = sharing.first;
        exchange_hold(other, HELD_BY_CALLBACK);
        wait_cancel(other);
        rendering_lend(page, other);
        other->log_index = x->log_index;
        send(other, r);
        exchange_leave(other);
    }
    rendering_release(page);
}

struct list_queue *list_queue_create(struct gateway *g)
{
    struct list_queue *q = check_calloc(1, sizeof *q);
    q->gateway = g;
    return q;
}

void list_queue_start(struct list_queue *q)
{
    CHECK(uv_timer_init(q->gateway->http.loop, &q->timer) == 0);
    q->timer.data = q;
}

void list_queue_drain(struct list_queue *q)
{
    waiters_wake(&q->waiters);
}

void list_queue_close(struct list_queue *q)
{
    uv_close((uv_handle_t *)&q->timer, NULL);
}

void list_queue_destroy(struct list_queue *q)
{
    free(q);
}
