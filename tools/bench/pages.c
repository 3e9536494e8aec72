#include "tools/bench/pages.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/file.h"
#include "tools/bench/bench.h"

#define TIMEOUT_MS 10000 /* how long a sale page waits for a response */

static void read_options(struct pages *all, int argc, char **argv)
{
    struct pages_options *o = &all->options;
    const struct option own[] = {
        {"pages", 0, OPTION_U64, &o->pages, "10000", "N",
         "number of open sale pages, each with its own user", 1, HTTP_CONNECTIONS_MAX},
        {"listeners", 0, OPTION_U64, &o->listeners, "200", "N",
         "number of clients that subscribe to the sale's event stream", 0, 10000},
        {"units", 0, OPTION_U64, &o->units, "1000", "N", "number of units in stock", 1, 100000},
        {"addresses", 0, OPTION_U64, &o->addresses, "0", "N",
         "number of local source addresses from which the pages connect; 0 lets the kernel choose",
         0, 60000},
        {"lead", 0, OPTION_DURATION, &o->lead_ms, "20s", "TIME",
         "time from the start until the sale opens; the pages open during its first half", 2000,
         3600000},
        {"rush", 0, OPTION_DURATION, &o->rush_ms, "3s", "TIME",
         "period after the opening in which all buyers press the button", 1, 600000},
        {"after", 0, OPTION_DURATION, &o->after_ms, "10s", "TIME",
         "how long the pages stay open after the rush", 0, 3600000},
        {"limit", 0, OPTION_DURATION, &o->limit_ms, "120s", "TIME",
         "time limit, counted from the opening", 1000, 3600000},
        {"seed", 0, OPTION_U64, &all->run.seed, "1", "N", "random seed for the buyers' timing", 0,
         0},
    };
    const struct options options = {
        .program = "holdfast-bench pages",
        .summary = "simulates thousands of open sale pages while a sale opens and all buyers "
                   "order;\nexits with 1 if a page would show an error or a check fails",
        .examples = "  holdfast-bench pages --state .demo/demo.json --addresses 500\n",
        .table = own,
        .count = ARRAY_COUNT(own),
    };
    run_read_options(&all->run, &options, RUN_OPTION_USER_TOKENS | RUN_OPTION_QUIET, argc, argv);
}

/* ---- before ---- */

static int create_sale(struct pages *all)
{
    const struct pages_options *o = &all->options;
    uint64_t not_before_ns;
    all->run.catalog = catalog_plan("pages", NULL, o->units);
    all->run.catalog.opens_ms = clock_wall_ms() + (int64_t)o->lead_ms;
    return catalog_create(&all->run.target, &all->run.catalog) == 0
               ? catalog_find_opening(&all->run.target, &all->run.catalog, &not_before_ns,
                                      &all->open_ns)
               : -1;
}

static int prepare(struct pages *all)
{
    const struct pages_options *o = &all->options;
    struct user_tokens tokens;
    char path[128];
    file_raise_limit();
    all->run.report.began_ns = clock_monotonic_ns();
    all->run.client = http_client_create(all->run.target.loop, all->run.target.url,
                                         (unsigned)o->pages, TIMEOUT_MS);
    if (all->run.client == NULL ||
        user_tokens_open(&tokens, &all->run.target, all->run.user_token_secret_path) != 0 ||
        (o->addresses != 0 && http_client_spread(all->run.client, (unsigned)o->addresses) != 0) ||
        create_sale(all) != 0) {
        return -1;
    }
    run_open_crowd(&all->run,
                   (struct crowd_options){
                       .actions = page_actions,
                       .ctx = all,
                       .people = 2 * (uint32_t)o->pages,
                       .span_ms = (uint32_t)(o->lead_ms + o->rush_ms + o->after_ms + o->limit_ms)});
    all->run.crowd.start_ns = all->run.report.began_ns;
    all->list = check_calloc(o->pages, sizeof *all->list);
    for (uint64_t i = 0; i < o->pages; i++) {
        page_init(all, i, &tokens, crowd_time_ms(&all->run.crowd, clock_monotonic_ns()));
    }
    user_tokens_close(&tokens);
    snprintf(path, sizeof path, "/v1/sales/%s/events", all->run.catalog.sale);
    all->listeners = listeners_create(all->run.target.loop, all->run.client, path,
                                      (unsigned)o->listeners, all->open_ns);
    report_tell(&all->run.report, "opening %d pages and %d event streams; the sale opens in %.1f s",
                (int)o->pages, (int)o->listeners,
                (double)(all->open_ns - clock_monotonic_ns()) / 1e9);
    return 0;
}

/* ---- the crowd ---- */

static void play(struct pages *all)
{
    const struct pages_options *o = &all->options;
    uint64_t give_up = all->open_ns + o->limit_ms * 1000000;
    uint64_t end = all->open_ns + (o->rush_ms + o->after_ms) * 1000000;
    bool told_open = false, told_known = false;
    crowd_start(&all->run.crowd, all->run.target.loop);
    for (uint64_t now = 0; now < end || (all->know < o->pages && now < give_up);) {
        uv_run(all->run.target.loop, UV_RUN_ONCE);
        now = clock_monotonic_ns();
        if (!told_open && now >= all->open_ns) {
            told_open = true;
            report_tell(&all->run.report,
                        "the sale is open: all buyers order within %.1f s; %" PRIu64
                        " polls so far",
                        (double)o->rush_ms / 1e3, all->latency_ask.count);
        }
        if (!told_known && all->know == o->pages) {
            told_known = true;
            report_tell(&all->run.report, "all pages know the outcome of their order");
        }
    }
    crowd_stop(&all->run.crowd);
}

/* ---- the account ---- */

static int run_checks(const struct pages *all, const struct catalog_figures *f)
{
    const struct pages_options *o = &all->options;
    const struct listeners_account *l = listeners_account(all->listeners);
    int64_t expected = (int64_t)(o->units < o->pages ? o->units : o->pages);
    const struct report_row rows[] = {
        REPORT_ROW("errors that a page would show", all->troubled, 0),
        REPORT_ROW("pages that know the outcome of their order", all->know, o->pages),
        REPORT_ROW("polls that contradicted that outcome", all->contradicted, 0),
        REPORT_ROW("orders granted = min(requested, stock)", all->granted, expected),
        REPORT_ROW("orders in the cluster", f->placed, expected),
        REPORT_ROW("event streams that are still open", l->listening, o->listeners),
        REPORT_ROW("event streams that reported the opening", l->opened, o->listeners),
    };
    fprintf(all->run.report.out, "\nchecks\n");
    return report_checks(&all->run.report, rows, ARRAY_COUNT(rows));
}

static void print_json(const struct pages *all, int wrong)
{
    const struct listeners_account *l = listeners_account(all->listeners);
    json_t *result = json_pack(
        "{s:s,s:I,s:I,s:f,s:f,s:I,s:f,s:f,s:f,s:f,s:f,s:i}", "benchmark", "pages", "pages",
        (json_int_t)all->options.pages, "asks", (json_int_t)all->latency_ask.count, "ask_p50_ms",
        report_quantile(&all->latency_ask, 0.5), "ask_p99_ms",
        report_quantile(&all->latency_ask, 0.99), "troubled", (json_int_t)all->troubled,
        "order_p50_ms", report_quantile(&all->latency_order, 0.5), "order_p99_ms",
        report_quantile(&all->latency_order, 0.99), "order_max_ms",
        report_ms(all->latency_order.max), "all_know_ms", report_ms(all->known.max),
        "listeners_heard_max_ms", report_ms(l->heard.max), "wrong", wrong);
    report_json(result);
}

static int report(struct pages *all)
{
    struct catalog_figures f;
    if (catalog_read(&all->run.target, &all->run.catalog, &f) != 0) {
        return -1;
    }
    fprintf(all->run.report.out, "\n%s: %" PRIu64 " open pages, %" PRIu64 " units\n",
            all->run.catalog.sale, all->options.pages, all->options.units);
    report_times(&all->run.report, "polls", &all->latency_ask);
    report_tally(&all->run.report, "  failed", &all->failed_asks);
    report_times(&all->run.report, "orders", &all->latency_order);
    report_figure(&all->run.report, "  granted", all->granted, NULL);
    report_tally(&all->run.report, "  refused", &all->refused);
    report_tally(&all->run.report, "  retried:", &all->again);
    report_times(&all->run.report, "from opening to order outcome", &all->known);
    report_times(&all->run.report, "from opening to stream event",
                 &listeners_account(all->listeners)->heard);
    int wrong = run_checks(all, &f);
    if (all->run.target.json) {
        print_json(all, wrong);
    }
    return wrong;
}

int bench_pages(int argc, char **argv)
{
    struct pages *all = check_calloc(1, sizeof *all);
    histogram_init(&all->latency_ask);
    histogram_init(&all->latency_order);
    histogram_init(&all->known);
    read_options(all, argc, argv);
    int status = 1;
    if (target_open(&all->run.target) == 0 && prepare(all) == 0) {
        play(all);
        status = report(all) == 0 ? 0 : 1;
        listeners_destroy(all->listeners);
    }
    run_close(&all->run);
    free(all->list);
    free(all);
    return status;
}
