/* Plays a rush: measures its phases, kills the leader, and calls those who left for the units that came back. */
#include <inttypes.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/process.h"
#include "tools/bench/rush/rush.h"

#define RESTART_AFTER_NS 2000000000ULL /* as fast as a supervisor would */
#define LAST_CALL_MS     5000          /* so long without a new order ends it */
#define LAST_CALL_STEP   300
#define TICK_LATE_NS     20000000ULL /* after so long, this program was kept from running */
#define TICK_REST        10 /* who rests for less than one part in so many has too much to do */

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

void rush_granted(struct rush *r, const struct crowd_call *call)
{
    uint32_t now_ms = call->now_ms;
    while (r->swept < r->granted && r->orders[r->swept].returned_ms <= now_ms) {
        r->expired += r->orders[r->swept].returned_ms != 0;
        r->swept++;
    }
    r->granted++;
    r->granted_early += now_ms < r->opens_not_before_ms;
    r->found_open_ms = now_ms < r->found_open_ms ? now_ms : r->found_open_ms;
    if (r->gone_ms == 0 && r->granted - r->cancelled - r->expired >= r->options.units) {
        r->gone_ms = now_ms;
        report_tell(&r->run.report, "all units are gone, %.2f s after the opening",
                    ((double)now_ms - r->opens_ms) / 1000);
    }
    run_measure_failover(&r->run, call);
    if (run_wants_kill(&r->run) && r->granted >= (r->options.units + 1) / 2) {
        rush_begin_phase(r, PHASE_NEW_LEADER); /* what it has used is lost with it */
        run_kill_leader(&r->run, r->granted, "orders");
    }
}

/* ---- the play ---- */

/* Why people waited since the last tick. Who is still in the queue found no free connection. */
static void find_cause(struct rush *r, uint64_t now, uint64_t passed_ns)
{
    uint64_t rested_ns = uv_metrics_idle_time(r->run.target.loop),
             rest_ns = rested_ns - r->rested_ns;
    r->rested_ns = rested_ns;
    if (r->phase == PHASE_REST || crowd_time_ms(&r->run.crowd, now) < r->opens_ms) {
        return;
    }
    if (passed_ns > TICK_LATE_NS ||
        (people_wait(&r->run.crowd.people) && rest_ns < passed_ns / TICK_REST)) {
        r->slow_ns += passed_ns;
    } else if (people_wait(&r->run.crowd.people)) {
        r->full_ns += passed_ns;
    }
}

void rush_tick(void *ctx, uint64_t now)
{
    struct rush *r = ctx;
    uint64_t paused_ns = now - r->tick_ns;
    if (r->phase != PHASE_REST && paused_ns > r->paused_max_ns) {
        r->paused_max_ns = paused_ns;
    }
    r->tick_ns = now;
    find_cause(r, now, paused_ns);
    if (r->phase == PHASE_BEFORE && crowd_time_ms(&r->run.crowd, now) >= r->opens_ms) {
        report_tell(&r->run.report, "the sale opens; %" PRIu64 " buyers have viewed it",
                    tally_get(&r->answers[PERSON_LOOKS], "OK"));
        rush_begin_phase(r, PHASE_RUSH);
    }
    if (r->phase != PHASE_REST && r->pressed == r->options.people) {
        rush_begin_phase(r, PHASE_REST);
    }
    if (r->run.kill_ns != 0 && !r->run.restarted && now - r->run.kill_ns > RESTART_AFTER_NS) {
        run_restart_node(&r->run);
    }
}

/* Until everybody is done and unpaid orders have expired. False: the time was over before. */
static bool play_until_done(struct rush *r)
{
    uint32_t now_ms;
    while ((now_ms = crowd_time_ms(&r->run.crowd, clock_monotonic_ns())) < r->end_ms) {
        if (r->run.crowd.busy == 0 && now_ms > r->returned_ms) {
            return true;
        }
        uv_run(r->run.target.loop, UV_RUN_ONCE);
    }
    r->overdue = true;
    report_tell(&r->run.report,
                "time limit reached: %" PRIu64
                " buyers have not finished, and orders may still be pending",
                r->run.crowd.busy);
    return false;
}

static void call_people(struct rush *r, uint64_t count, uint32_t *next)
{
    uint32_t now_ms = crowd_time_ms(&r->run.crowd, clock_monotonic_ns());
    for (uint32_t i = 0; i < r->options.people && count > 0; i++) {
        uint32_t number = *next;
        *next = (*next + 1) % (uint32_t)r->options.people;
        struct person *p = crowd_person(&r->run.crowd, number);
        if (p->stage == PERSON_LEFT && p->clicks < UINT8_MAX) {
            crowd_plan(&r->run.crowd, p, PERSON_WANTS, now_ms);
            r->left--;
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
        if (catalog_read(&r->run.target, &r->run.catalog, &f) != 0) {
            return -1;
        }
        if (f.available <= 0) {
            return 0;
        }
        report_tell(&r->run.report,
                    "%" PRId64 " units are available again; buyers who had left return",
                    f.available);
        call_people(r, (uint64_t)f.available, &next);
        if (!play_until_done(r)) {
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

/* Orders that were still being retried at the end may have been granted. */
static void mark_lost(struct rush *r)
{
    for (uint32_t i = 0; r->run.crowd.busy > 0 && i < r->options.people; i++) {
        struct person *p = crowd_person(&r->run.crowd, i);
        if (p->stage == PERSON_WANTS && p->attempts > 0) {
            crowd_finish(p, PERSON_LOST);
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
    CHECK(uv_loop_configure(r->run.target.loop, UV_METRICS_IDLE_TIME) == 0);
    crowd_start(&r->run.crowd, r->run.target.loop);
    bool ended = play_until_done(r);
    rush_begin_phase(r, PHASE_REST);
    int status = ended ? sell_rest(r) : 0;
    crowd_stop(&r->run.crowd);
    mark_lost(r);
    return run_recover(&r->run) == 0 ? status : -1;
}
