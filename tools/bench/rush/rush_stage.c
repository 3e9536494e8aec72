/* Plays a rush: gives people who are due the next free connection, kills the leader, and calls those who left for the units
 * that came back. */
#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/loop.h"
#include "tools/bench/process.h"
#include "tools/bench/rush/rush.h"

#define RESTART_AFTER_NS 2000000000ULL /* as fast as a supervisor would */
#define LAST_CALL_MS     5000          /* so long without a new order ends it */
#define LAST_CALL_STEP   300
#define TICK_LATE_NS     20000000ULL /* after so long, this program was kept from running */
#define TICK_REST        10 /* who rests for less than one part in so many has too much to do */

uint32_t rush_time_ms(const struct rush *r, uint64_t now_ns)
{
    return (uint32_t)((now_ns - r->start_ns) / NS_PER_MS);
}

/* ---- connections ---- */

static void visit_done(struct http_exchange *x, enum http_failure failure,
                       const struct http_reply *reply);

static void visit_begin(struct rush *r, struct visit *v, uint32_t number)
{
    struct person *p = &r->people.list[number];
    v->person = number;
    rush_write_request(r, number, &v->request);
    v->x = (struct http_exchange){
        .request = v->request.data, .request_size = v->request.len, .done = visit_done};
    v->sent_ns = clock_monotonic_ns();
    if (p->attempts == 0) {
        p->sent_ms = rush_time_ms(r, v->sent_ns);
        if (p->stage == PERSON_WANTS) {
            uint64_t wanted_ns = r->start_ns + p->wanted_ms * NS_PER_MS;
            histogram_add(&r->late, v->sent_ns > wanted_ns ? v->sent_ns - wanted_ns : 0);
        }
    }
    http_client_submit(v->gateway, &v->x);
}

static void feed(struct rush *r)
{
    uint32_t number;
    while (!r->over && !STAILQ_EMPTY(&r->free) && (number = people_take(&r->people)) != NOBODY) {
        struct visit *v = STAILQ_FIRST(&r->free);
        STAILQ_REMOVE_HEAD(&r->free, next);
        visit_begin(r, v, number);
    }
}

static void visit_done(struct http_exchange *x, enum http_failure failure,
                       const struct http_reply *reply)
{
    struct visit *v = container_of(x, struct visit, x);
    struct rush *r = v->rush;
    rush_take_answer(r, v, failure, reply, clock_monotonic_ns());
    STAILQ_INSERT_TAIL(&r->free, v, next);
    feed(r);
}

/* ---- what it costs ---- */

void rush_begin_phase(struct rush *r, enum rush_phase phase)
{
    uint64_t now = clock_monotonic_ns(), own_ns = process_own_cpu_ns();
    usage_look(&r->usage, r->phase);
    r->phases[r->phase].time_ns += now - r->phase_ns;
    r->phases[r->phase].own_ns += own_ns - r->phase_own_ns;
    r->phase = phase;
    r->phase_ns = now;
    r->phase_own_ns = own_ns;
}

/* ---- the leader ---- */

void rush_granted(struct rush *r, uint32_t sent_ms, uint64_t now_ns)
{
    uint32_t now_ms = rush_time_ms(r, now_ns);
    r->granted++;
    r->granted_early += now_ms < r->opens_not_before_ms;
    r->found_open_ms = now_ms < r->found_open_ms ? now_ms : r->found_open_ms;
    if (r->gone_ms == 0 && r->granted - r->cancelled >= r->options.units) {
        r->gone_ms = now_ms;
        report_tell(&r->report, "all units are gone, %.2f s after the opening",
                    ((double)now_ms - r->opens_ms) / 1000);
    }
    if (r->killed_ns == 0 && r->options.kill_leader && r->granted >= (r->options.units + 1) / 2) {
        rush_begin_phase(r, PHASE_NEW_LEADER); /* what it has used is lost with it */
        r->killed_ns = clock_monotonic_ns();
        if (cluster_kill(&r->cluster, r->leader) == 0) {
            report_tell(&r->report, "kill -9 of the leader, node %d, after %" PRIu32 " orders",
                        (int)r->leader, r->granted);
        }
    } else if (r->killed_ns != 0 && r->failover_ns == 0 &&
               sent_ms > rush_time_ms(r, r->killed_ns)) {
        r->failover_ns = now_ns - r->killed_ns;
    }
}

static void restart_leader(struct rush *r, uint64_t now)
{
    if (r->killed_ns != 0 && !r->restarted && now - r->killed_ns > RESTART_AFTER_NS) {
        r->restarted = true;
        report_tell(&r->report, "node %d is started again", (int)r->leader);
        if (cluster_restart(&r->cluster) != 0) {
            r->cluster.restart_failed = true;
        }
    }
}

/* ---- the play ---- */

/* Why people waited since the last tick. Who is still in the queue found no free connection: see feed. */
static void find_cause(struct rush *r, uint64_t now, uint64_t passed_ns)
{
    uint64_t rested_ns = uv_metrics_idle_time(r->target.loop), rest_ns = rested_ns - r->rested_ns;
    r->rested_ns = rested_ns;
    if (r->phase == PHASE_REST || rush_time_ms(r, now) < r->opens_ms) {
        return;
    }
    if (passed_ns > TICK_LATE_NS || (people_wait(&r->people) && rest_ns < passed_ns / TICK_REST)) {
        r->slow_ns += passed_ns;
    } else if (people_wait(&r->people)) {
        r->full_ns += passed_ns;
    }
}

static void tick_cb(uv_timer_t *timer)
{
    struct rush *r = timer->data;
    uint64_t now = clock_monotonic_ns(), paused_ns = now - r->tick_ns;
    if (r->phase != PHASE_REST && paused_ns > r->paused_max_ns) {
        r->paused_max_ns = paused_ns;
    }
    r->tick_ns = now;
    find_cause(r, now, paused_ns);
    people_advance(&r->people, rush_time_ms(r, now));
    if (r->phase == PHASE_BEFORE && rush_time_ms(r, now) >= r->opens_ms) {
        report_tell(&r->report, "the sale opens; %" PRIu64 " people have looked at it",
                    tally_get(&r->answers[PERSON_LOOKS], "OK"));
        rush_begin_phase(r, PHASE_RUSH);
    }
    if (r->phase != PHASE_REST && r->pressed == r->people.count) {
        rush_begin_phase(r, PHASE_REST);
    }
    restart_leader(r, now);
    feed(r);
}

/* Until everybody is done and unpaid orders have expired. False: the time was over before. */
static bool run(struct rush *r)
{
    uint32_t now_ms;
    while ((now_ms = rush_time_ms(r, clock_monotonic_ns())) < r->people.end_ms) {
        if (r->busy == 0 && now_ms > r->returned_ms) {
            return true;
        }
        uv_run(r->target.loop, UV_RUN_ONCE);
    }
    r->overdue = true;
    report_tell(&r->report, "the time is over: %" PRIu64 " people are not done, orders may be open",
                r->busy);
    return false;
}

static void call_people(struct rush *r, uint64_t count, uint32_t *next)
{
    uint32_t now_ms = rush_time_ms(r, clock_monotonic_ns());
    for (uint32_t i = 0; i < r->people.count && count > 0; i++) {
        uint32_t number = *next;
        *next = (*next + 1) % r->people.count;
        const struct person *p = &r->people.list[number];
        if (p->stage == PERSON_LEFT && p->clicks < UINT8_MAX) {
            rush_call_person(r, number, now_ms);
            count--;
        }
    }
}

/* Units that came back after most had left. A gateway may go by an old copy for a moment, so it is tried for a while. */
static int sell_rest(struct rush *r)
{
    struct catalog_figures f;
    uint32_t next = 0, granted = r->granted;
    uint64_t since_ms = clock_monotonic_ms();
    r->last_call = true;
    while (r->left > 0 && clock_monotonic_ms() - since_ms < LAST_CALL_MS) {
        if (catalog_read(&r->target, &r->catalog, &f) != 0) {
            return -1;
        }
        if (f.available <= 0) {
            return 0;
        }
        report_tell(&r->report, "%" PRId64 " free again: people who had left are called",
                    f.available);
        call_people(r, (uint64_t)f.available, &next);
        if (!run(r)) {
            return 0;
        }
        if (r->granted == granted) {
            clock_sleep_ms(LAST_CALL_STEP);
        } else {
            since_ms = clock_monotonic_ms();
            granted = r->granted;
        }
    }
    return 0;
}

static void close_visits(struct rush *r)
{
    r->over = true;
    for (unsigned i = 0; i < r->gateways.count; i++) {
        http_client_finish(r->gateways.list[i]);
    }
    for (uint32_t i = 0; r->busy > 0 && i < r->people.count; i++) {
        struct person *p = &r->people.list[i];
        if (p->stage == PERSON_WANTS && p->attempts > 0) {
            p->stage = PERSON_LOST;
            witness_granted(&r->witness, p->sent_ms, WITNESS_NEVER);
        }
    }
}

int rush_play(struct rush *r)
{
    r->phase = PHASE_REST; /* what was before does not count */
    r->phase_ns = clock_monotonic_ns();
    rush_begin_phase(r, PHASE_BEFORE);
    r->tick_ns = r->phase_ns;
    CHECK(uv_loop_configure(r->target.loop, UV_METRICS_IDLE_TIME) == 0);
    loop_tick(r->target.loop, &r->tick, tick_cb, r);
    bool ended = run(r);
    rush_begin_phase(r, PHASE_REST);
    int status = ended ? sell_rest(r) : 0;
    close_visits(r);
    if (r->killed_ns != 0 && cluster_recover(&r->cluster, &r->report, &r->new_leader) != 0) {
        status = -1;
    }
    loop_close(&r->tick);
    return status;
}
