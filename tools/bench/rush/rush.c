#include "tools/bench/rush/rush.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "tools/bench/bench.h"

#define PER_SECOND   20000 /* people whom a small machine serves: for times that are not given */
#define LEAD_MIN_MS  3000
#define LIMIT_MIN_MS 120000
#define CLOCKS_MS    50    /* by which our reckoning of the opening may be wrong */
#define KNOWN_MAX_MS 10000 /* by then every gateway knows a new sale */

static void read_options(struct rush *r, int argc, char **argv)
{
    struct rush_options *o = &r->options;
    const struct option own[] = {
        {"people", 0, OPTION_U64, &o->people, "10000", "N", "number of buyers who want a unit", 1,
         PEOPLE_MAX},
        {"units", 0, OPTION_U64, &o->units, "1000", "N", "number of units in stock", 1, 10000000},
        {"connections", 'c', OPTION_U64, &r->run.connections, "512", "N",
         "number of connections that the buyers share, as they would behind a proxy", 1,
         HTTP_CONNECTIONS_MAX},
        {"gateways", 0, OPTION_LIST, &o->gateways, NULL, "URL,...",
         "URLs of all gateways (default: those of --state, or --url)"},
        {"lead", 0, OPTION_DURATION, &o->lead_ms, "0s", "TIME",
         "time from the start until the sale opens, during which buyers arrive; 0 derives it from "
         "their number",
         0, 3600000},
        {"within", 0, OPTION_DURATION, &o->within_ms, "5s", "TIME",
         "period after the opening in which all buyers press the button, most of them early", 1,
         600000},
        {"patience", 0, OPTION_DURATION, &o->patience_ms, "30s", "TIME",
         "how long after that period the most patient buyer keeps retrying", 0, 3600000},
        {"payment-timeout", 0, OPTION_DURATION, &o->payment_timeout_ms, "15s", "TIME",
         "time after which an unpaid order expires", 1000, 600000},
        {"cancel", 0, OPTION_U64, &o->cancel_percent, "10", "PERCENT",
         "percentage of orders that are cancelled", 0, 50},
        {"lapse", 0, OPTION_U64, &o->lapse_percent, "10", "PERCENT",
         "percentage of orders that are never paid", 0, 50},
        {"limit", 0, OPTION_DURATION, &o->limit_ms, "0s", "TIME",
         "time limit, counted from the opening; 0 means the expected duration plus two minutes", 0,
         3600000},
        {"seed", 0, OPTION_U64, &r->run.seed, "1", "N",
         "random seed for the buyers' timing and patience", 0, 0},
        {"ask-me", 0, OPTION_FLAG, &o->ask_me, "false", NULL,
         "buyers poll GET /v1/sales/{sale}/me, as signed-in users do, instead of the sale"},
        {"kill-leader", 0, OPTION_FLAG, &r->run.kill_leader, "false", NULL,
         "kill the leader with SIGKILL when half of the units are reserved; requires --state"},
    };
    const struct options options = {
        .program = "holdfast-bench rush",
        .summary =
            "simulates a sale with up to millions of buyers, from the first page view to the last "
            "payment;\nexits with 1 if a check fails or a buyer was wrongly refused",
        .examples = "  holdfast-bench rush --state .demo/demo.json --people 100000 --kill-leader\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    run_read_options(&r->run, &options,
                     RUN_OPTION_RESTART | RUN_OPTION_USER_TOKENS | RUN_OPTION_QUIET, argc, argv);
    uint64_t needed_ms = o->people * 1000 / PER_SECOND;
    o->lead_ms = o->lead_ms != 0 ? o->lead_ms : LEAD_MIN_MS + needed_ms;
    needed_ms += o->within_ms + o->patience_ms + o->payment_timeout_ms;
    o->limit_ms = o->limit_ms != 0 ? o->limit_ms : LIMIT_MIN_MS + needed_ms;
}

/* The cluster's processes, where they are known: for who is killed, and for what they cost. */
static int find_cluster(struct rush *r)
{
    if (!r->run.kill_leader && json_object_get(r->run.target.state, "processes") == NULL) {
        return 0;
    }
    r->usage.state_path = r->run.target.state_path;
    r->usage.gateways = &r->gateways;
    return run_find_leader(&r->run);
}

static void gather_people(struct rush *r)
{
    const struct rush_options *o = &r->options;
    r->end_ms = (uint32_t)(o->lead_ms + o->limit_ms);
    run_open_crowd(&r->run, (struct crowd_options){.actions = rush_actions,
                                                   .ctx = r,
                                                   .people = (uint32_t)o->people,
                                                   .span_ms = r->end_ms,
                                                   .clients = r->gateways.list,
                                                   .client_count = r->gateways.count,
                                                   .calls = (uint32_t)r->run.connections,
                                                   .on_tick = rush_tick});
    witness_init(&r->witness, r->end_ms);
    r->orders =
        check_calloc(o->people, sizeof *r->orders); /* memory is used when there is an order */
    for (uint32_t i = 0; i < r->options.people; i++) {
        rush_begin_person(r, i);
    }
    r->found_open_ms = UINT32_MAX;
}

/* Who looks at the sale finds it, at whichever gateway. */
static int await_sale(struct rush *r)
{
    uint64_t patience_ms = r->options.lead_ms / 2;
    struct text look = TEXT_INIT;
    rush_fill_form(r, FORM_LOOK, 0, &look);
    int rc = gateways_await(&r->gateways, &look,
                            patience_ms < KNOWN_MAX_MS ? patience_ms : KNOWN_MAX_MS);
    text_close(&look);
    if (rc != 0) {
        fprintf(stderr,
                "The sale was created through %s. Check that all gateways belong to the same "
                "cluster.\n",
                r->run.target.admin_url);
    }
    return rc;
}

/* The people's time begins when all gateways know the sale. */
static int create_sale(struct rush *r)
{
    uint64_t not_before_ns, not_after_ns;
    r->run.catalog.opens_ms = clock_wall_ms() + (int64_t)r->options.lead_ms;
    /* The opening is asked for at once: a cluster without work tells the time of its last entry. */
    if (catalog_create(&r->run.target, &r->run.catalog) != 0 ||
        catalog_find_opening(&r->run.target, &r->run.catalog, &not_before_ns, &not_after_ns) != 0 ||
        await_sale(r) != 0) {
        return -1;
    }
    r->run.crowd.start_ns = clock_monotonic_ns();
    r->opens_ms = crowd_time_ms(&r->run.crowd, not_after_ns);
    r->opens_not_before_ms = crowd_time_ms(&r->run.crowd, not_before_ns) - CLOCKS_MS;
    return 0;
}

static int prepare(struct rush *r)
{
    const struct rush_options *o = &r->options;
    file_raise_limit();
    r->run.report.began_ns = clock_monotonic_ns();
    r->run.catalog = catalog_plan("rush", NULL, o->units);
    r->run.catalog.payment_timeout_ms = o->payment_timeout_ms;
    if (find_cluster(r) != 0 ||
        user_tokens_open(&r->tokens, &r->run.target, r->run.user_token_secret_path) != 0 ||
        gateways_open(&r->gateways, &r->run.target, &o->gateways, (unsigned)r->run.connections) !=
            0) {
        return -1;
    }
    gather_people(r);
    rush_make_forms(r);
    r->refused_known = gateways_count_refused(&r->gateways, &r->run.target, &r->refused_before);
    report_tell(&r->run.report,
                "%" PRIu64 " buyers arrive within %.0f s to compete for %" PRIu64 " units",
                o->people, (double)o->lead_ms / 1000, o->units);
    return create_sale(r);
}

static void close_all(struct rush *r)
{
    gateways_close(&r->gateways);
    run_close(&r->run);
    for (int i = 0; i < FORMS; i++) {
        text_close(&r->forms[i].text);
    }
    witness_close(&r->witness);
    user_tokens_close(&r->tokens);
    free(r->orders);
    free(r);
}

static int tell(struct rush *r)
{
    uint64_t refused;
    r->refused_known =
        r->refused_known && gateways_count_refused(&r->gateways, &r->run.target, &refused);
    r->refused_early = r->refused_known ? refused - r->refused_before : 0;
    rush_report(r);
    int wrong = rush_check(r);
    report_conclusion(&r->run.report, wrong == 0, wrong,
                      "every buyer was correctly served or refused");
    if (r->run.target.json) {
        rush_print_json(r, wrong);
    }
    return wrong;
}

int bench_rush(int argc, char **argv)
{
    struct rush *r = check_calloc(1, sizeof *r);
    struct histogram *all[] = {&r->latency_look, &r->latency, &r->latency_granted, &r->latency_sent,
                               &r->late};
    for (size_t i = 0; i < ARRAY_COUNT(all); i++) {
        histogram_init(all[i]);
    }
    read_options(r, argc, argv);
    int status = 1;
    if (target_open(&r->run.target) == 0 && prepare(r) == 0) {
        bool played = rush_play(r) == 0;
        status = tell(r) == 0 && played ? 0 : 1;
    }
    close_all(r);
    return status;
}
