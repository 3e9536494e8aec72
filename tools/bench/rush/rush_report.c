/* What a rush tells: for people, and as JSON. */
#include <inttypes.h>

#include "base/check.h"
#include "tools/bench/process.h"
#include "tools/bench/rush/rush.h"

#define LATE_MS 1000 /* from here on people were not as fast as they wanted to be */

static const char *const usage_names[USAGE_KINDS] = {"gateways", "leader", "followers"};
static const char *const request_names[] = {[PERSON_LOOKS] = "looks",
                                            [PERSON_WANTS] = "orders",
                                            [PERSON_PAYS] = "payments",
                                            [PERSON_CANCELS] = "cancellations"};

static double seconds_after(const struct rush *r, uint32_t ms)
{
    return ms > r->opens_ms ? (ms - r->opens_ms) / 1000.0 : 0;
}

/* Processor time for each request, of a phase that may have had two leaders. */
struct costs {
    uint64_t requests;
    double us[USAGE_KINDS];
    double own_us, own_share; /* of this program */
};

static struct costs find_costs(const struct rush *r, enum rush_phase phase)
{
    uint64_t used_ns[USAGE_KINDS] = {0}, own_ns = 0, time_ns = 0;
    struct costs c = {0};
    enum rush_phase last = phase == PHASE_RUSH ? PHASE_NEW_LEADER : phase;
    for (int i = (int)phase; i <= (int)last; i++) {
        usage_sum(&r->usage, (unsigned)i, i == PHASE_NEW_LEADER ? r->run.new_leader : r->run.leader,
                  used_ns);
        c.requests += r->phases[i].requests;
        own_ns += r->phases[i].own_ns;
        time_ns += r->phases[i].time_ns;
    }
    double divisor = 1000.0 * (double)(c.requests != 0 ? c.requests : 1);
    for (int i = 0; i < USAGE_KINDS; i++) {
        c.us[i] = (double)used_ns[i] / divisor;
    }
    c.own_us = (double)own_ns / divisor;
    c.own_share = time_ns != 0 ? (double)own_ns / (double)time_ns : 0;
    return c;
}

/* Whether there is a figure for them. */
static bool is_known(const struct rush *r, int kind)
{
    return kind != USAGE_GATEWAYS || usage_knows_gateways(&r->usage);
}

static void print_requests(const struct rush *r)
{
    for (size_t i = 0; i < ARRAY_COUNT(request_names); i++) {
        report_figure(&r->run.report, request_names[i], tally_sum(&r->answers[i]),
                      "%" PRIu64 " succeeded", tally_get(&r->answers[i], "OK"));
        report_tally(&r->run.report, " ", &r->answers[i]);
    }
    if (r->refused_known) {
        report_figure(&r->run.report, "refused by the gateways themselves", r->refused_early, NULL);
    }
}

/* Why people could not press as fast as they wanted to. */
static void print_cause(const struct rush *r)
{
    fprintf(r->run.report.out, "  Orders were sent late: ");
    if (r->full_ns > r->slow_ns) {
        fprintf(r->run.report.out,
                "all %" PRIu64 " connections were in use. Increase --connections.\n",
                r->run.connections);
    } else {
        fprintf(r->run.report.out, "the load generator did not get enough CPU time.\n");
    }
}

static void print_times(const struct rush *r)
{
    report_times(&r->run.report, "looks, from the intended time", &r->latency_look);
    report_times(&r->run.report, "orders, from the intended time", &r->latency);
    report_times(&r->run.report, "  granted orders only", &r->latency_granted);
    report_times(&r->run.report, "orders, from sending", &r->latency_sent);
    report_times(&r->run.report, "sent later than intended", &r->late);
    fprintf(r->run.report.out, "  the load generator itself paused for at most %.1f ms\n",
            report_ms(r->paused_max_ns));
    if (report_quantile(&r->late, 0.99) > LATE_MS) {
        print_cause(r);
    }
    if (r->gone_ms != 0) {
        fprintf(r->run.report.out, "  all units were gone %.2f s after the opening\n",
                seconds_after(r, r->gone_ms));
    }
    if (r->run.kill_ns != 0) {
        fprintf(r->run.report.out, "  failover: %.0f ms to the first new order\n",
                report_ms(r->run.failover_ns));
    }
}

static void print_costs(const struct rush *r)
{
    static const char *const names[] = {"before the opening", "in the rush"};
    fprintf(r->run.report.out, "CPU time per request, in µs\n");
    for (int i = PHASE_BEFORE; i <= PHASE_RUSH; i++) {
        struct costs c = find_costs(r, (enum rush_phase)i);
        fprintf(r->run.report.out, "  %-20s", names[i]);
        for (int kind = 0; r->usage.count > 0 && kind < USAGE_KINDS; kind++) {
            if (is_known(r, kind)) {
                fprintf(r->run.report.out, "%s %.1f, ", usage_names[kind], c.us[kind]);
            } else {
                fprintf(r->run.report.out, "%s not known, ", usage_names[kind]);
            }
        }
        fprintf(r->run.report.out, "load generator %.1f (%.0f%% of a core)\n", c.own_us,
                100 * c.own_share);
    }
    fprintf(
        r->run.report.out,
        "memory of the load generator: %.0f MB, including %.0f MB for buyers and their schedule\n",
        (double)process_own_memory() / 1e6, (double)people_memory(&r->run.crowd.people) / 1e6);
}

void rush_report(struct rush *r)
{
    fprintf(r->run.report.out, "\n%s: %" PRIu64 " buyers, %" PRIu64 " units, %u gateway%s\n",
            r->run.catalog.sale, r->options.people, r->options.units, r->gateways.count,
            r->gateways.count == 1 ? "" : "s");
    print_requests(r);
    report_figure(&r->run.report, "buyers who got an order", r->granted,
                  "%" PRIu64 " paid, %" PRIu64 " cancelled, %" PRIu64 " not paid, %" PRIu64
                  " paid too late",
                  r->paid, r->cancelled, r->lapsed, r->paid_late);
    report_figure(&r->run.report, "buyers who left without an order", r->left, NULL);
    print_times(r);
    print_costs(r);
}

/* ---- for programs ---- */

static json_t *times_json(const struct histogram *h)
{
    return json_pack("{s:I,s:f,s:f,s:f}", "count", (json_int_t)h->count, "p50_ms",
                     report_quantile(h, 0.5), "p99_ms", report_quantile(h, 0.99), "max_ms",
                     report_ms(h->max));
}

static json_t *costs_json(const struct rush *r, enum rush_phase phase)
{
    struct costs c = find_costs(r, phase);
    json_t *object = json_pack("{s:I,s:f,s:f}", "requests", (json_int_t)c.requests, "own", c.own_us,
                               "own_share", c.own_share);
    for (int kind = 0; r->usage.count > 0 && kind < USAGE_KINDS; kind++) {
        json_object_set_new(object, usage_names[kind],
                            is_known(r, kind) ? json_real(c.us[kind]) : json_null());
    }
    return object;
}

void rush_print_json(const struct rush *r, int wrong)
{
    json_t *requests = json_object();
    for (size_t i = 0; i < ARRAY_COUNT(request_names); i++) {
        json_object_set_new(requests, request_names[i], report_tally_json(&r->answers[i]));
    }
    const struct {
        const char *name;
        uint64_t value;
    } counts[] = {
        {"people", r->options.people},
        {"units", r->options.units},
        {"gateways", r->gateways.count},
        {"granted", r->granted},
        {"paid", r->paid},
        {"cancelled", r->cancelled},
        {"not_paid", r->lapsed},
        {"left", r->left},
        {"memory", process_own_memory()},
        {"people_memory", people_memory(&r->run.crowd.people)},
    };
    const struct {
        const char *name;
        json_t *value;
    } others[] = {
        {"requests", requests},
        {"looks", times_json(&r->latency_look)},
        {"orders", times_json(&r->latency)},
        {"granted_orders", times_json(&r->latency_granted)},
        {"orders_from_sending", times_json(&r->latency_sent)},
        {"sent_late", times_json(&r->late)},
        {"paused_max_ms", json_real(report_ms(r->paused_max_ns))},
        {"all_gone_s", json_real(seconds_after(r, r->gone_ms))},
        {"failover_ms", json_real(report_ms(r->run.failover_ns))},
        {"us_before_opening", costs_json(r, PHASE_BEFORE)},
        {"us_in_rush", costs_json(r, PHASE_RUSH)},
        {"refused_by_gateways",
         r->refused_known ? json_integer((json_int_t)r->refused_early) : json_null()},
    };
    json_t *result = json_pack("{s:s,s:s,s:i}", "benchmark", "rush", "sale", r->run.catalog.sale,
                               "wrong", wrong);
    for (size_t i = 0; i < ARRAY_COUNT(counts); i++) {
        json_object_set_new(result, counts[i].name, json_integer((json_int_t)counts[i].value));
    }
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        json_object_set_new(result, others[i].name, others[i].value);
    }
    report_json(result);
}
