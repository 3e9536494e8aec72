#include "tools/bench/sale/sale.h"

#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/bench.h"

static void options_read(struct sale *s, int argc, char **argv)
{
    struct sale_options *o = &s->options;
    const struct option own[] = {
        {"buyers", 0, OPTION_U64, &o->buyers, "2000", "N", "number of buyers who want a unit", 1,
         100000},
        {"units", 0, OPTION_U64, &o->units, "100", "N", "number of units in stock", 1, 100000},
        {"eligibilities", 0, OPTION_U64, &o->eligibilities, "1500", "N",
         "number of eligibilities that are granted", 1, 100000},
        {"payers", 0, OPTION_U64, &o->payers, "70", "N",
         "how many of the first orders (one per unit) are paid", 0, 100000},
        {"early", 0, OPTION_U64, &o->early, "40", "N",
         "number of buyers who order before the sale opens", 0, 100000},
        {"lead", 0, OPTION_DURATION, &o->lead_ms, "5s", "TIME",
         "time from the start until the sale opens", 2500, 600000},
        {"registering", 0, OPTION_DURATION, &o->register_ms, "1500ms", "TIME",
         "period in which all buyers request eligibility", 1, 600000},
        {"rush", 0, OPTION_DURATION, &o->rush_ms, "2s", "TIME", "period in which all buyers order",
         1, 600000},
        {"payment-timeout", 0, OPTION_DURATION, &o->payment_timeout_ms, "8s", "TIME",
         "time after which an unpaid order expires", 1000, 600000},
        {"limit", 0, OPTION_DURATION, &o->limit_ms, "120s", "TIME", "time limit of the whole run",
         1000, 3600000},
        {"connections", 'c', OPTION_U64, &s->run.connections, "400", "N",
         "number of connections to the gateway", 1, HTTP_CONNECTIONS_MAX},
        {"seed", 0, OPTION_U64, &s->run.seed, "1", "N", "random seed for the buyers' timing", 0, 0},
        {"kill-leader", 0, OPTION_FLAG, &s->run.kill_leader, "false", NULL,
         "kill the leader with SIGKILL when half of the units are reserved; requires --state"},
        {"events", 0, OPTION_FLAG, &o->events, "false", NULL,
         "register a webhook and verify that every event arrives; requires --state, PostgreSQL and "
         "a relay"},
    };
    const struct options options = {
        .program = "holdfast-bench sale",
        .summary = "simulates a complete flash sale and verifies the outcome; exits with 1 if a "
                   "check fails",
        .examples = "  holdfast-bench sale --state .demo/demo.json --kill-leader --events\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    run_read_options(&s->run, &options, RUN_OPTION_NAME | RUN_OPTION_RESTART | RUN_OPTION_QUIET,
                     argc, argv);
    run_require(options.program, o->payers <= o->units, "--payers must not exceed --units");
    run_require(options.program, o->early <= o->buyers, "--early must not exceed --buyers");
    run_require(options.program, o->eligibilities >= 2 * o->units,
                "--eligibilities must be at least twice --units");
    run_require(options.program, o->lead_ms >= o->register_ms + 1500,
                "--lead must be at least 1.5 s longer than --registering");
}

int bench_sale(int argc, char **argv)
{
    struct sale *s = check_calloc(1, sizeof *s);
    histogram_init(&s->latency_order);
    options_read(s, argc, argv);
    int status = 1;
    if (target_open(&s->run.target) == 0 && sale_prepare(s) == 0 && sale_play(s) == 0) {
        bool settled = sale_pay_late(s) == 0;
        bool recovered = run_recover(&s->run) == 0;
        int wrong = sale_report(s);
        status = settled && recovered && wrong == 0 ? 0 : 1;
        report_conclusion(&s->run.report, status == 0, wrong, "every unit is accounted for");
    }
    sale_events_close(s);
    run_close(&s->run);
    free(s->buyers);
    free(s);
    return status;
}
