#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "proto/record/order_id.h"
#include "tools/bench/sale/sale.h"

#define REACTION_MS 50 /* between the opening and the quickest click */

static void on_tick(void *ctx, uint64_t now_ns)
{
    struct sale *s = ctx;
    uint32_t now_ms = crowd_time_ms(&s->run.crowd, now_ns);
    if (!s->told_open && now_ms > s->open_ms) {
        s->told_open = true;
        report_tell(&s->run.report, "the sale is open: %d buyers order within %.1f s",
                    (int)s->options.buyers, (double)s->options.rush_ms / 1e3);
    }
    /* The killed node comes back once the cluster has shown that it does without. */
    if (s->run.failover_ns != 0 && !s->run.restarted && now_ms > s->open_ms + s->options.rush_ms) {
        report_tell(&s->run.report, "the first response came %.0f ms after the kill",
                    report_ms(s->run.failover_ns));
        run_restart_node(&s->run);
    }
}

static void gather_buyers(struct sale *s, uint64_t open_ns)
{
    const struct sale_options *o = &s->options;
    struct crowd *crowd = &s->run.crowd;
    run_open_crowd(&s->run, (struct crowd_options){
                                .actions = buyer_actions,
                                .ctx = s,
                                .people = (uint32_t)o->buyers + 1,
                                .span_ms = (uint32_t)(o->lead_ms + o->rush_ms + o->limit_ms),
                                .on_tick = on_tick});
    crowd->start_ns = s->run.report.began_ns;
    s->open_ms = crowd_time_ms(crowd, open_ns);
    s->buyers = check_calloc(o->buyers, sizeof *s->buyers);
    for (unsigned i = 0; i < o->buyers; i++) {
        snprintf(s->buyers[i].user, sizeof s->buyers[i].user, "%s-u%04u", s->run.catalog.sale, i);
        crowd_plan(crowd, crowd_person(crowd, i), BUYER_REGISTERING,
                   crowd_random_ms(crowd, o->register_ms));
    }
    crowd_plan(crowd, crowd_person(crowd, o->buyers), BUYER_REFRESHING,
               s->open_ms + (uint32_t)o->rush_ms / 2);
}

int sale_prepare(struct sale *s)
{
    const struct sale_options *o = &s->options;
    uint64_t open_ns;
    s->run.report.began_ns = clock_monotonic_ns();
    if ((o->events &&
         cluster_init(&s->run.cluster, &s->run.target, s->run.ctl, s->run.restart_command) != 0) ||
        (s->run.kill_leader && run_find_leader(&s->run) != 0)) {
        return -1;
    }
    s->run.catalog = catalog_plan("sale", s->run.name, o->units);
    if (o->events && sale_events_open(s) != 0) {
        return -1;
    }
    s->run.catalog.eligibility_opens_ms = s->run.catalog.opens_ms;
    s->run.catalog.opens_ms = clock_wall_ms() + (int64_t)o->lead_ms;
    s->run.catalog.eligibility_closes_ms = s->run.catalog.opens_ms - 1000;
    s->run.catalog.payment_timeout_ms = o->payment_timeout_ms;
    s->run.catalog.eligibility_limit = o->eligibilities;
    if (catalog_create(&s->run.target, &s->run.catalog) != 0 ||
        catalog_find_opening(&s->run.target, &s->run.catalog, &s->closed_until_ns, &open_ns) != 0 ||
        run_connect(&s->run) != 0) {
        return -1;
    }
    s->closed_until_ns -= REACTION_MS * NS_PER_MS;
    gather_buyers(s, open_ns + REACTION_MS * NS_PER_MS);
    report_tell(&s->run.report,
                "%s: %d units, opens in %.1f s; %d buyers compete for %d eligibilities",
                s->run.catalog.sale, (int)o->units, s->open_ms / 1e3, (int)o->buyers,
                (int)o->eligibilities);
    return 0;
}

int sale_play(struct sale *s)
{
    uint64_t give_up_ms = clock_monotonic_ms() + s->options.limit_ms;
    bool over = false;
    crowd_start(&s->run.crowd, s->run.target.loop);
    while (!over && clock_monotonic_ms() < give_up_ms) {
        uv_run(s->run.target.loop, UV_RUN_ONCE);
        over = s->run.crowd.busy == 1 && s->watching == 0; /* only BUYER_REFRESHING is left */
    }
    crowd_stop(&s->run.crowd);
    if (!over) {
        fprintf(stderr,
                "time limit of %d s reached: %d of %d units paid, %d buyers with a request that "
                "failed\n",
                (int)(s->options.limit_ms / 1000), (int)s->paid, (int)s->options.units,
                (int)s->lost);
        return -1;
    }
    report_tell(&s->run.report, "all %d units are paid", (int)s->paid);
    return 0;
}

/* ---- afterwards ---- */

static int status_read(struct sale *s, uint64_t order, char *status, size_t size)
{
    char id[ORDER_ID_TEXT_SIZE];
    char path[128];
    struct answer a;
    order_id_format(order, id);
    snprintf(path, sizeof path, "/v1/orders/%s?consistency=strong", id);
    if (target_expect(&s->run.target, TARGET_PUBLIC, "GET", path, NULL, NULL, &a) != 0) {
        return -1;
    }
    str_copy(status, size, str_from(json_member_text(a.json, "status")));
    answer_close(&a);
    return 0;
}

int sale_pay_late(struct sale *s)
{
    struct buyer *b = s->late;
    if (b == NULL) {
        return 0;
    }
    char event[KEY_SIZE_MAX + 1];
    struct answer a;
    struct text request = TEXT_INIT;
    snprintf(event, sizeof event, "%s-late-payment", b->user);
    catalog_write_payment(&s->run.target, event, b->order, b->amount, &request);
    int rc = target_send(&s->run.target, TARGET_PUBLIC, &request, "the late payment", &a);
    text_close(&request);
    if (rc != 0 || a.status >= 300) {
        fprintf(stderr, "late payment of %s: status %u %s\n", b->user, a.status, a.code);
        answer_close(&a);
        return -1;
    }
    answer_close(&a);
    s->money_taken += b->amount;
    if (status_read(s, b->order, s->late_status, sizeof s->late_status) != 0) {
        return -1;
    }
    report_tell(&s->run.report, "a payment arrives for an expired order whose unit was resold: %s",
                s->late_status);
    char id[ORDER_ID_TEXT_SIZE];
    char path[128];
    char key[KEY_SIZE_MAX + 1];
    order_id_format(b->order, id);
    snprintf(path, sizeof path, "/v1/orders/%s/refund", id);
    snprintf(key, sizeof key, "%s-refund", b->user);
    json_t *body = json_pack("{s:s}", "reason", "paid after the deadline");
    if (target_expect(&s->run.target, TARGET_ADMIN, "POST", path, key, body, NULL) != 0 ||
        status_read(s, b->order, s->refund_status, sizeof s->refund_status) != 0) {
        return -1;
    }
    s->money_returned += strcmp(s->refund_status, "refunded") == 0 ? b->amount : 0;
    report_tell(&s->run.report, "the late payment is refunded: %s", s->refund_status);
    return 0;
}
