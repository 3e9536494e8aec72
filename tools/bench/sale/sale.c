#include "tools/bench/sale/sale.h"

#include <stdio.h>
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
        {"connections", 'c', OPTION_U64, &o->connections, "400", "N",
         "number of connections to the gateway", 1, HTTP_CONNECTIONS_MAX},
        {"seed", 0, OPTION_U64, &o->seed, "1", "N", "random seed for the buyers' timing", 0, 0},
        {"name", 0, OPTION_TEXT, &o->name, NULL, "NAME",
         "ID of the sale, which must not exist yet (default: random)"},
        {"kill-leader", 0, OPTION_FLAG, &o->kill_leader, "false", NULL,
         "kill the leader with SIGKILL when half of the units are reserved; requires --state"},
        {"events", 0, OPTION_FLAG, &o->events, "false", NULL,
         "register a webhook and verify that every event arrives; requires --state, PostgreSQL and "
         "a relay"},
        {"ctl", 0, OPTION_TEXT, &o->ctl, NULL, "PATH",
         "path of holdfastctl (default: next to this program)"},
        {"restart-command", 0, OPTION_TEXT, &o->restart_command, NULL, "COMMAND",
         "command that restarts the killed node (default: holdfastctl demo up)"},
        {"quiet", 0, OPTION_FLAG, &s->report.quiet, "false", NULL,
         "do not print progress to standard error"},
    };
    const struct options options = {
        .program = "holdfast-bench sale",
        .summary = "simulates a complete flash sale and verifies the outcome; exits with 1 if a "
                   "check fails",
        .examples = "  holdfast-bench sale --state .demo/demo.json --kill-leader --events\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    target_options_read(&s->target, &options, argc, argv);
    if ((o->name != NULL && !str_is_identifier(str_from(o->name), RUN_NAME_SIZE - 1)) ||
        o->payers > o->units || o->early > o->buyers || o->register_ms + 1500 > o->lead_ms ||
        o->eligibilities < 2 * o->units) {
        fprintf(stderr, "holdfast-bench sale: want payers <= units, early <= buyers, twice as many "
                        "eligibilities as units,\nregistering + 1.5 s <= lead, and a short name\n");
        exit(2);
    }
}

static void sale_close(struct sale *s)
{
    sale_events_close(s);
    if (s->client != NULL) {
        http_client_destroy(s->client);
    }
    for (uint64_t i = 0; s->buyers != NULL && i < s->options.buyers; i++) {
        text_close(&s->buyers[i].request);
    }
    free(s->buyers);
    text_close(&s->page_request);
    target_close(&s->target);
    free(s);
}

int bench_sale(int argc, char **argv)
{
    struct sale *s = check_calloc(1, sizeof *s);
    histogram_init(&s->latency_order);
    options_read(s, argc, argv);
    int status = 1;
    s->report.out = s->target.json ? stderr : stdout;
    if (target_open(&s->target) == 0 && sale_prepare(s) == 0 && sale_play(s) == 0) {
        bool settled = sale_pay_late(s) == 0;
        bool recovered =
            !s->killed || cluster_recover(&s->cluster, &s->report, &s->new_leader) == 0;
        int wrong = sale_report(s);
        status = settled && recovered && wrong == 0 ? 0 : 1;
        if (wrong == 0 && status == 0) {
            fprintf(s->report.out, "\nevery unit is accounted for\n");
        } else if (wrong > 0) {
            fprintf(s->report.out, "\n%d figures are WRONG\n", wrong);
        }
    }
    sale_close(s);
    return status;
}
