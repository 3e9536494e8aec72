/* failover: how long nobody is served after the leader was killed with -9.
 *
 * A steady open load with retries under the same keys; every now and then the leader is killed; the
 * time from the kill to the first acknowledgement of an order that was first sent after it, over
 * HTTP, is one measurement. Then the node is brought back, all are ready again, and the next
 * leader's turn comes. At the end every acknowledged order of the whole run must be there, once. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/bench/bench.h"
#include "tools/bench/load.h"

#define HOUR_MS          3600000
#define SERVED_WITHIN_MS 30000 /* no acknowledgement for so long: the run has failed */
#define CYCLES_MAX       100000

struct failover {
    struct run run;
    struct load load;
    uint64_t cycles, rate, pause_ms;
    uint64_t kill_ns, served_ns; /* of the current cycle; served 0: not yet */
    struct histogram times;      /* ns */
    double sum_ms;
};

static void failover_options(struct failover *f, int argc, char **argv)
{
    const struct option own[] = {
        {"cycles", 'n', OPTION_U64, &f->cycles, "20", "N", "number of times to kill the leader", 1,
         CYCLES_MAX},
        {"rate", 'r', OPTION_U64, &f->rate, "500", "N", "orders per second throughout the run", 1,
         1000000},
        {"connections", 'c', OPTION_U64, &f->run.connections, "512", "N",
         "number of connections to the gateway", 1, HTTP_CONNECTIONS_MAX},
        {"pause", 0, OPTION_DURATION, &f->pause_ms, "2s", "TIME",
         "delay between all nodes being ready and the next kill; up to 50% is added at random", 1,
         HOUR_MS},
        {"seed", 0, OPTION_U64, &f->run.seed, "1", "N", "random seed for the timing of the kills",
         0, 0},
    };
    const struct options options = {
        .program = "holdfast-bench failover",
        .summary = "kills the leader repeatedly and measures the time until an order is "
                   "acknowledged again",
        .examples = "  holdfast-bench failover --state .demo/demo.json --cycles 50\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    run_read_options(&f->run, &options, RUN_OPTION_RESTART, argc, argv);
}

static void failover_granted(struct load *l, uint64_t sent_ns, uint64_t now_ns)
{
    struct failover *f = l->options.ctx;
    if (f->kill_ns != 0 && f->served_ns == 0 && sent_ns > f->kill_ns) {
        f->served_ns = now_ns;
    }
}

static int failover_prepare(struct failover *f)
{
    const struct load_options options = {
        .rate = f->rate, .users = 1000000, .retry = true, .granted = failover_granted, .ctx = f};
    f->run.catalog = catalog_plan("failover", NULL, 1000000000);
    f->run.catalog.orders_per_user = UINT32_MAX / 2;
    if (catalog_create(&f->run.target, &f->run.catalog) != 0) {
        return -1;
    }
    return load_init(&f->load, &f->run, &options);
}

/* One kill, from a quiet cluster to a quiet cluster. Returns 0, or -1 after saying why. */
static int failover_cycle(struct failover *f, uint64_t cycle, struct prng *prng)
{
    uint64_t leader;
    if (!load_run_for(&f->load, f->pause_ms + prng_below(prng, f->pause_ms / 2 + 1))) {
        return -1; /* told to stop: what was measured so far is shown */
    }
    unsigned ready;
    if (cluster_leader(&f->run.cluster, &leader, &ready, true) != 0) {
        return -1;
    }
    load_run_for(&f->load, 200); /* what piled up while holdfastctl was asked is gone by then */
    f->served_ns = 0;
    f->kill_ns = UINT64_MAX; /* nothing counts before the kill is done */
    if (cluster_kill(&f->run.cluster, leader) != 0) {
        return -1;
    }
    f->kill_ns = clock_monotonic_ns();
    uint64_t give_up = f->kill_ns + SERVED_WITHIN_MS * 1000000ULL;
    while (f->served_ns == 0 && clock_monotonic_ns() < give_up) {
        uv_run(f->run.target.loop, UV_RUN_ONCE);
    }
    if (f->served_ns == 0) {
        fprintf(stderr, "no order was acknowledged within %d s after node %d was killed\n",
                SERVED_WITHIN_MS / 1000, (int)leader);
        return -1;
    }
    uint64_t took = f->served_ns - f->kill_ns;
    f->kill_ns = 0;
    histogram_add(&f->times, took);
    f->sum_ms += (double)took / 1e6;
    fprintf(stderr, "%3" PRIu64 "  node %d killed, first new acknowledgement after %.1f ms\n",
            cycle + 1, (int)leader, (double)took / 1e6);
    load_run_for(&f->load, 500);
    return cluster_restart(&f->run.cluster) != 0 ||
                   cluster_wait_ready(&f->run.cluster, &leader) != 0
               ? -1
               : 0;
}

static void failover_print(const struct failover *f, int wrong)
{
    const struct histogram *h = &f->times;
    double mean = h->count > 0 ? f->sum_ms / (double)h->count : 0;
    double p50 = report_quantile(h, 0.5);
    double p99 = report_quantile(h, 0.99);
    double max = (double)h->max / 1e6;
    if (!f->run.target.json) {
        printf("failover: %" PRIu64 " kills of the leader at %" PRIu64 " orders/s\n", h->count,
               f->rate);
        printf("  time to the first new acknowledgement over HTTP: mean %.1f  p50 %.1f  p99 %.1f  "
               "max %.1f "
               "ms\n",
               mean, p50, p99, max);
        return;
    }
    json_t *result = json_pack(
        "{s:s,s:I,s:I,s:f,s:f,s:f,s:f,s:I,s:I,s:s}", "benchmark", "failover", "kills",
        (json_int_t)h->count, "orders_per_second", (json_int_t)f->rate, "mean_ms", mean, "p50_ms",
        p50, "p99_ms", p99, "max_ms", max, "granted", (json_int_t)f->load.granted, "retries",
        (json_int_t)f->run.crowd.retries, "outcome", wrong == 0 ? "right" : "wrong");
    report_json(result);
}

static int failover_run(struct failover *f)
{
    uint64_t leader;
    if (cluster_init(&f->run.cluster, &f->run.target, f->run.ctl, f->run.restart_command) != 0 ||
        cluster_wait_ready(&f->run.cluster, &leader) != 0 || failover_prepare(f) != 0) {
        return 1;
    }
    struct prng prng = prng_init(f->run.seed);
    load_start(&f->load);
    int rc = 0;
    for (uint64_t i = 0; rc == 0 && i < f->cycles; i++) {
        rc = failover_cycle(f, i, &prng);
    }
    load_stop(&f->load);
    load_settle(&f->load);
    while (f->run.cluster.restarting) {
        uv_run(f->run.target.loop, UV_RUN_ONCE);
    }
    if (!f->run.target.json) {
        failover_print(f, 0);
        printf("outcome\n");
        fflush(stdout);
    }
    int wrong = load_check(&f->load);
    if (f->run.target.json) {
        failover_print(f, wrong);
    }
    load_close(&f->load);
    return rc == 0 && wrong == 0 ? 0 : 1;
}

int bench_failover(int argc, char **argv)
{
    struct failover *f = check_calloc(1, sizeof *f);
    histogram_init(&f->times);
    failover_options(f, argc, argv);
    int status = target_open(&f->run.target) == 0 ? failover_run(f) : 1;
    run_close(&f->run);
    free(f);
    return status;
}
