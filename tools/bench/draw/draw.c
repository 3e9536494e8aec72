#include "tools/bench/draw/draw.h"

#include <stdio.h>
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
         "period in which all buyers enter; the draw follows after half of this time again", 100,
         3600000},
        {"payment-timeout", 0, OPTION_DURATION, &o->payment_timeout_ms, "3s", "TIME",
         "time after which an unpaid order expires", 1000, 600000},
        {"limit", 0, OPTION_DURATION, &o->limit_ms, "120s", "TIME", "time limit of the whole run",
         1000, 7200000},
        {"connections", 'c', OPTION_U64, &o->connections, "200", "N",
         "number of connections to the gateway", 1, HTTP_CONNECTIONS_MAX},
        {"seed", 0, OPTION_U64, &o->seed, "1", "N", "random seed for the buyers' timing", 0, 0},
        {"name", 0, OPTION_TEXT, &o->name, NULL, "NAME",
         "ID of the sale, which must not exist yet (default: random)"},
        {"published", 0, OPTION_TEXT, &o->published, NULL, "DIR",
         "directory in which to save the published draw.json and entries.txt (default: not saved)"},
        {"kill-leader", 0, OPTION_FLAG, &o->kill_leader, "false", NULL,
         "kill the leader with SIGKILL when half of the buyers have entered; requires --state"},
        {"ctl", 0, OPTION_TEXT, &o->ctl, NULL, "PATH",
         "path of holdfastctl (default: next to this program)"},
        {"restart-command", 0, OPTION_TEXT, &o->restart_command, NULL, "COMMAND",
         "command that restarts the killed node (default: holdfastctl demo up)"},
        {"quiet", 0, OPTION_FLAG, &d->report.quiet, "false", NULL,
         "do not print progress to standard error"},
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
    target_options_read(&d->target, &options, argc, argv);
    if ((o->name != NULL && !str_is_identifier(str_from(o->name), RUN_NAME_SIZE - 1)) ||
        o->payers > o->units || o->twice > o->buyers || o->buyers < 2 * o->units) {
        fprintf(stderr, "holdfast-bench draw: want payers <= units, twice <= buyers, twice as many "
                        "buyers as units,\nand a short name\n");
        exit(2);
    }
}

static void close_draw(struct draw *d)
{
    draw_stop(d);
    draw_forget_published(d);
    if (d->client != NULL) {
        http_client_destroy(d->client);
    }
    for (uint64_t i = 0; d->entrants != NULL && i < d->options.buyers; i++) {
        text_close(&d->entrants[i].request);
    }
    free(d->entrants);
    target_close(&d->target);
    free(d);
}

int bench_draw(int argc, char **argv)
{
    struct draw *d = check_calloc(1, sizeof *d);
    histogram_init(&d->latency_enter);
    read_options(d, argc, argv);
    int status = 1;
    d->report.out = d->target.json ? stderr : stdout;
    if (target_open(&d->target) == 0 && draw_prepare(d) == 0 && draw_enter(d) == 0 &&
        draw_verify(d) == 0) {
        bool good = draw_sell(d) == 0;
        good =
            (!d->killed || cluster_recover(&d->cluster, &d->report, &d->new_leader) == 0) && good;
        int wrong = draw_report(d); /* also of what went wrong: it tells why */
        status = good && wrong == 0 ? 0 : 1;
        if (status == 0) {
            fprintf(d->report.out,
                    "\neverybody had the same chance, and every unit is accounted for\n");
        } else if (wrong > 0) {
            fprintf(d->report.out, "\n%d figures are WRONG\n", wrong);
        }
    }
    close_draw(d);
    return status;
}
