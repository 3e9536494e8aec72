/* orders: how many single orders a second the cluster takes over HTTP, how long each one waits, and
 * whether the outcome is right. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/bench.h"
#include "tools/bench/load.h"

#define HOUR_MS 3600000

struct orders {
    struct run run;
    struct load load;
    struct load_options options;
    uint64_t duration_ms, skus, stock, quantity;
    bool no_setup, no_check;
};

static void orders_options(struct orders *o, int argc, char **argv)
{
    const struct option own[] = {
        {"connections", 'c', OPTION_U64, &o->run.connections, "64", "N",
         "number of connections to the gateway", 1, HTTP_CONNECTIONS_MAX},
        {"rate", 'r', OPTION_U64, &o->options.rate, "0", "N",
         "orders per second, regardless of responses (open loop); 0 sends the next order as soon "
         "as a response arrives",
         0, 10000000},
        {"duration", 'd', OPTION_DURATION, &o->duration_ms, "10s", "TIME",
         "duration of the measurement", 100, 24ULL * HOUR_MS},
        {"warmup", 'w', OPTION_DURATION, &o->options.warmup_ms, "1s", "TIME",
         "duration of the load before the measurement starts", 0, HOUR_MS},
        {"users", 0, OPTION_U64, &o->options.users, "1000000", "N", "number of distinct buyers", 1,
         10000000000},
        {"skus", 0, OPTION_U64, &o->skus, "1", "N",
         "number of distinct SKUs; with 1, all buyers order the same SKU", 1, CATALOG_SKUS_MAX},
        {"stock", 0, OPTION_U64, &o->stock, "1000000000", "N", "number of units of each SKU", 1,
         STOCK_MAX},
        {"quantity", 'q', OPTION_U64, &o->quantity, "1", "N", "number of units in each order", 1,
         QUANTITY_MAX},
        {"seed", 0, OPTION_U64, &o->run.seed, "1", "N",
         "random seed for the choice of buyers and SKUs", 0, 0},
        {"no-setup", 0, OPTION_FLAG, &o->no_setup, "false", NULL,
         "do not create the SKUs and the sale; use this to measure another server at the URL"},
        {"no-check", 0, OPTION_FLAG, &o->no_check, "false", NULL, "do not verify the outcome"},
    };
    const struct options options = {
        .program = "holdfast-bench orders",
        .summary =
            "places single orders over HTTP, measures rate and latency, and verifies the outcome",
        .examples = "  holdfast-bench orders --state .demo/demo.json --connections 128\n"
                    "  holdfast-bench orders --state .demo/demo.json --rate 10000 --duration 30s\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    run_read_options(&o->run, &options, 0, argc, argv);
}

static void orders_print(const struct orders *o)
{
    const struct load *l = &o->load;
    double seconds = (double)(l->stop_ns - l->measure_ns) / 1e9;
    if (l->options.rate == 0) {
        printf("orders: closed loop, %u connections, %.1f s\n", (unsigned)o->run.connections,
               seconds);
    } else {
        printf("orders: open loop, %" PRIu64 "/s offered, %u connections, %.1f s\n",
               l->options.rate, (unsigned)o->run.connections, seconds);
    }
    printf("  %-10s %.0f/s\n", "answered", (double)l->answered_measured / seconds);
    printf("  %-10s p50 %.3f  p90 %.3f  p99 %.3f  p99.9 %.3f  max %.3f ms, from %s\n", "latency",
           report_quantile(&l->latency, 0.5), report_quantile(&l->latency, 0.9),
           report_quantile(&l->latency, 0.99), report_quantile(&l->latency, 0.999),
           report_ms(l->latency.max), l->options.rate == 0 ? "sending" : "the intended send time");
    printf("  %-10s %.2f us of CPU time per request, sent at most %.1f ms late\n", "generator",
           l->answered_measured > 0 ? (double)l->cpu_ns / 1e3 / (double)l->answered_measured : 0.0,
           report_ms(l->late_max_ns));
    printf("  %-10s", "answers");
    for (size_t i = 0; i < l->tally.count; i++) {
        printf("%s %s %" PRIu64, i > 0 ? "," : "", l->tally.rows[i].name, l->tally.rows[i].count);
    }
    printf("\n");
}

static void orders_print_json(const struct orders *o, int wrong)
{
    const struct load *l = &o->load;
    double seconds = (double)(l->stop_ns - l->measure_ns) / 1e9;
    json_t *result = json_pack(
        "{s:s,s:I,s:i,s:f,s:f,s:{s:f,s:f,s:f,s:f,s:f},s:o,s:I,s:f,s:s}", "benchmark", "orders",
        "offered_per_second", (json_int_t)l->options.rate, "connections", (int)o->run.connections,
        "seconds", seconds, "answered_per_second", (double)l->answered_measured / seconds,
        "latency_ms", "p50", report_quantile(&l->latency, 0.5), "p90",
        report_quantile(&l->latency, 0.9), "p99", report_quantile(&l->latency, 0.99), "p999",
        report_quantile(&l->latency, 0.999), "max", report_ms(l->latency.max), "answers",
        report_tally_json(&l->tally), "granted", (json_int_t)l->granted, "generator_us_per_request",
        l->answered_measured > 0 ? (double)l->cpu_ns / 1e3 / (double)l->answered_measured : 0.0,
        "outcome",
        o->no_check  ? "not checked"
        : wrong == 0 ? "right"
                     : "wrong");
    report_json(result);
}

int bench_orders(int argc, char **argv)
{
    struct orders *o = check_calloc(1, sizeof *o);
    int status = 1;
    orders_options(o, argc, argv);
    o->run.catalog = catalog_plan("bench", NULL, o->stock);
    o->run.catalog.skus_count = (unsigned)o->skus;
    o->run.catalog.orders_per_user = UINT32_MAX / 2;
    o->run.catalog.units_per_order = (uint32_t)o->quantity;
    if (target_open(&o->run.target) != 0 ||
        (!o->no_setup && catalog_create(&o->run.target, &o->run.catalog) != 0)) {
        goto done;
    }
    if (load_init(&o->load, &o->run, &o->options) != 0) {
        goto done;
    }
    load_start(&o->load);
    load_run_for(&o->load, o->options.warmup_ms + o->duration_ms);
    load_stop(&o->load);
    if (o->no_check) {
        crowd_stop(&o->run.crowd);
    } else {
        load_settle(&o->load);
    }
    if (!o->run.target.json) {
        orders_print(o);
        printf("%s", o->no_check ? "" : "outcome\n");
        fflush(stdout);
    }
    int wrong = o->no_check ? 0 : load_check(&o->load);
    if (o->run.target.json) {
        orders_print_json(o, wrong);
    }
    status = wrong == 0 ? 0 : 1;
    load_close(&o->load);
done:
    run_close(&o->run);
    free(o);
    return status;
}
