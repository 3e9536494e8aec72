/* What ends by itself. Before the commands of a batch: reservations, leases, denials and rights
 * to order whose time has come end, in deadline order over all four; then finished records whose retention is over
 * leave memory, in order, too; then changes of stock are reported. Each of the three does at most
 * expiries_per_batch_max things, so that a batch takes bounded time; engine_next_due_ms tells the
 * leader when to submit another.
 *
 * A finished order, or a stored response that names a sale, is retained for
 * idempotency_retention_ms after its own end or the sale's closes_ms, whichever is later.
 * Closing a sale by hand does not shorten that, but an earlier closes_ms does (sales/retention.c).
 *
 * A finished order stays while PostgreSQL lacks an event of it. Events are acknowledged from the front of the ring
 * only, so the retirement of orders waits at the first that is held: the others are no better
 * off. */
#include "engine/deadline.h"

#include "base/failpoint.h"
#include "engine/cluster/database.h"
#include "engine/cluster/order_evict.h"
#include "engine/event_queue.h"
#include "engine/lease.h"
#include "engine/orders/idempotency.h"
#include "engine/orders/order.h"
#include "engine/orders/order_settle.h"
#include "engine/sales/denial.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/retention.h"
#include "engine/sales/sale_retire.h"
#include "engine/sales/stock_report.h"
#include "engine/state/offers.h"
#include "engine/turns/turns.h"
#include "engine/views.h"

/* Thousands of rights may end at once, each with an event: they leave half of the backlog to orders, and wait
 * until PostgreSQL has caught up. Nobody can use them meanwhile. */
static int64_t rights_due(const struct engine *e)
{
    if (e->right_ends.count == 0) {
        return INT64_MAX;
    }
    return event_room(e) > e->root->events_max / 2 ? due_heap_first_due(&e->right_ends) : INT64_MAX;
}

/* The sources, in the order in which they take turns when due at the same time. */
static bool end_one(struct engine *e)
{
    int64_t order = due_heap_first_due(&e->pending);
    int64_t lease = due_heap_first_due(&e->lease_ends);
    int64_t denial = due_heap_first_due(&e->denial_ends);
    int64_t right = rights_due(e);
    int64_t now = e->root->time_ms;
    if (order <= now && order <= lease && order <= denial && order <= right) {
        FAILPOINT("engine/before-expire",
                  "a reservation's time has come, it still holds its units");
        order_expire(e, due_heap_first(&e->pending));
        FAILPOINT("engine/after-expire", "its units are returned, the batch goes on");
        return true;
    }
    if (lease <= now && lease <= denial && lease <= right) {
        lease_end(e, due_heap_first(&e->lease_ends));
        return true;
    }
    if (denial <= now && denial <= right) {
        denial_end(e, due_heap_first(&e->denial_ends));
        return true;
    }
    if (right <= now) {
        eligibility_end(e, due_heap_first(&e->right_ends));
        return true;
    }
    return false;
}

static int64_t retiring_due(const struct engine *e)
{
    uint32_t slot = due_heap_first(&e->retiring);
    bool held = slot != 0 && order_at(e, slot)->last_event >= e->root->event_first;
    return held || !orders_may_retire(e) ? INT64_MAX : due_heap_first_due(&e->retiring);
}

static bool retire_one(struct engine *e)
{
    int64_t order = retiring_due(e);
    int64_t answer = due_heap_first_due(&e->answer_ends);
    int64_t sale = due_heap_first_due(&e->sale_ends);
    int64_t now = e->root->time_ms;
    if (order <= now && order <= answer && order <= sale) {
        order_retire(e, due_heap_first(&e->retiring));
        return true;
    }
    if (answer <= now && answer <= sale) {
        idempotency_retire(e, due_heap_first(&e->answer_ends));
        return true;
    }
    if (sale <= now) {
        sale_retire_step(e, due_heap_first(&e->sale_ends));
        return true;
    }
    if (order_evict_due_ms(e) <= now) { /* last, because the others may free enough room */
        order_evict_step(e);
        return true;
    }
    return false;
}

static bool report_one(struct engine *e)
{
    bool due = due_heap_first_due(&e->stock_reports) <= e->root->time_ms;
    if (due) {
        stock_report(e, due_heap_first(&e->stock_reports));
    }
    return due;
}

void deadlines_run(struct engine *e)
{
    uint32_t max = e->root->expiries_per_batch_max;
    if (due_heap_first_due(&e->offers.listed) <= e->root->time_ms) {
        offers_unlist_closed(e);
    }
    event_trim(e, EVENTS_TRIM_MAX);
    for (uint32_t i = 0; i < max && end_one(e); i++) {
    }
    if (retention_pass_is_running(e)) {
        retention_pass_step(e);
    }
    for (uint32_t i = 0; i < max && retire_one(e); i++) {
    }
    for (uint32_t i = 0; i < max && report_one(e); i++) {
    }
}

int64_t engine_next_due_ms(const struct engine *e)
{
    if (e->root->initialized == 0) {
        return INT64_MAX;
    }
    const int64_t due[] = {
        due_heap_first_due(&e->pending),
        due_heap_first_due(&e->lease_ends),
        due_heap_first_due(&e->denial_ends),
        retiring_due(e),
        order_evict_due_ms(e),
        due_heap_first_due(&e->answer_ends),
        due_heap_first_due(&e->sale_ends),
        due_heap_first_due(&e->stock_reports),
        event_trim_due(e) ? e->root->time_ms : INT64_MAX,
        retention_pass_is_running(e) ? e->root->time_ms : INT64_MAX,
        rights_due(e),
        turns_next_ms(e),
        due_heap_first_due(&e->draws_due),
    };
    int64_t next = INT64_MAX;
    for (size_t i = 0; i < ARRAY_COUNT(due); i++) {
        next = due[i] < next ? due[i] : next;
    }
    return next;
}
