#include "tools/bench/draw/draw.h"

#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/bench.h"

static void read_options(struct draw *d, int argc, char **argv)
{
    struct draw_options *o = &d->options;
    const struct option own[] = {
        {"buyers", 0, OPTION_U64, &o->buyers, "1000", "N", "number of buyers who enter the draw", 1,
         100000},
        {"units", 0, OPTION_U64, &o->units, "20", "N", "number of units in stock", 1, 100000},
        {"payers", 0, OPTION_U64, &o->payers, "14", "N",
         "how many of the first winners (one per unit) pay", 0, 100000},
        {"twice", 0, OPTION_U64, &o->twice, "100", "N",
         "number of buyers who try to enter a second time", 0, 100000},
        {"entering", 0, OPTION_DURATION, &o->enter_ms, "2s", "TIME",
         "period in which all buyers enter; the draw takes place at 1.5 times this period", 100,
         3600000},
        {"payment-timeout", 0, OPTION_DURATION, &o->payment_timeout_ms, "3s", "TIME",
         "time after which an unpaid order expires", 1000, 600000},
        {"limit", 0, OPTION_DURATION, &o->limit_ms, "120s", "TIME", "time limit of the whole run",
         1000, 7200000},
        {"connections", 'c', OPTION_U64, &d->run.connections, "200", "N",
         "number of connections to the gateway", 1, HTTP_CONNECTIONS_MAX},
        {"seed", 0, OPTION_U64, &d->run.seed, "1", "N", "random seed for the buyers' timing", 0, 0},
        {"published", 0, OPTION_TEXT, &o->published, NULL, "DIR",
         "directory in which to save the published draw.json and entries.txt (default: not saved)"},
        {"kill-leader", 0, OPTION_FLAG, &d->run.kill_leader, "false", NULL,
         "kill the leader with SIGKILL when half of the buyers have entered; requires --state"},
    };
    const struct options options = {
        .program = "holdfast-bench draw",
        .summary =
            "simulates a sale by draw and verifies the outcome; exits with 1 if a check fails",
        .examples = "  holdfast-bench draw --state .demo/demo.json\n"
                    "  holdfast-bench draw --state .demo/demo.json --buyers 100000 --units 1000 "
                    "--payers 800 --entering 20s\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    run_read_options(&d->run, &options, RUN_OPTION_NAME | RUN_OPTION_RESTART | RUN_OPTION_QUIET,
                     argc, argv);
    run_require(options.program, o->payers <= o->units, "--payers must not exceed --units");
    run_require(options.program, o->twice <= o->buyers, "--twice must not exceed --buyers");
    run_require(options.program, o->buyers >= 2 * o->units,
                "--buyers must be at least twice --units");
}

int bench_draw(int argc, char **argv)
{
    struct draw *d = check_calloc(1, sizeof *d);
    histogram_init(&d->latency_enter);
    read_options(d, argc, argv);
    int status = 1;
    if (target_open(&d->run.target) == 0 && draw_prepare(d) == 0 && draw_enter(d) == 0 &&
        draw_verify(d) == 0) {
        bool good = draw_sell(d) == 0;
        good = run_recover(&d->run) == 0 && good;
        int wrong = draw_report(d); /* also of what went wrong: it tells why */
        status = good && wrong == 0 ? 0 : 1;
        report_conclusion(&d->run.report, status == 0, wrong,
                          "the draw was fair, and every unit is accounted for");
    }
    draw_forget_published(d);
    run_close(&d->run);
    free(d->entrants);
    free(d);
    return status;
}
