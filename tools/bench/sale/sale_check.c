#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/bench/sale/sale.h"

static void table_print(const struct sale *s, const struct catalog_figures *f)
{
    const struct sale_options *o = &s->options;
    const struct report *r = &s->run.report;
    fprintf(r->out, "\n%s: %" PRIu64 " units, %" PRIu64 " buyers\n", s->run.catalog.sale, o->units,
            o->buyers);
    report_figure(r, "eligibilities requested", tally_sum(&s->registered), NULL);
    report_figure(r, "  granted", tally_get(&s->registered, "OK"), NULL);
    report_tally(r, "  refused", &s->registered);
    report_figure(r, "orders requested", tally_sum(&s->ordered),
                  "each with its own key; %" PRIu64 " retries with the same key",
                  s->run.crowd.retries);
    report_figure(r, "  granted", tally_get(&s->ordered, "OK"), NULL);
    report_tally(r, "  refused", &s->ordered);
    report_figure(r, "paid", s->paid, "%" PRIu64 " of the first %" PRIu64 ", %" PRIu64 " resold",
                  s->paid_first, o->units, s->resold);
    report_figure(r, "expired", (uint64_t)f->expired, NULL);
    report_figure(r, "resold", s->resold, NULL);
    if (s->late != NULL) {
        report_figure(r, "late payments settled", 1, "%s, then %s", s->late_status,
                      s->refund_status);
    }
    fprintf(r->out, "  %-34s %8.1f   p99 %.1f ms, from the click to the final response\n",
            "order latency p50, ms", report_quantile(&s->latency_order, 0.5),
            report_quantile(&s->latency_order, 0.99));
    if (s->run.kill_ns != 0) {
        fprintf(r->out, "  %-34s %8.1f   leader killed with SIGKILL after %" PRIu64 " orders\n",
                "failover, ms", report_ms(s->run.failover_ns), (o->units + 1) / 2);
    }
}

/* ---- checks ---- */

/* What the buyer knows of its order, as a status. */
static enum order_status status_expected(const struct sale *s, const struct buyer *b)
{
    if (b == s->late) {
        return strcmp(s->refund_status, "refunded") == 0 ? ORDER_REFUNDED : ORDER_REFUND_DUE;
    }
    const struct person *p = crowd_person(&s->run.crowd, (uint64_t)(b - s->buyers));
    return p->stage == BUYER_PAID ? ORDER_PAID : ORDER_EXPIRED;
}

struct comparison {
    int64_t missing, other_user, other_status, twice;
};

/* Every acknowledged order against the list; listed orders that are found are marked (units 0), so
 * that one acknowledged twice, or to nobody, shows. */
static struct comparison orders_compare(const struct sale *s, struct catalog_order *listed,
                                        size_t listed_count)
{
    struct comparison c = {0};
    for (uint64_t i = 0; i < s->options.buyers; i++) {
        const struct buyer *b = &s->buyers[i];
        if (!b->has_order) {
            continue;
        }
        struct catalog_order *o = catalog_find(listed, listed_count, b->order);
        if (o == NULL) {
            c.missing++;
            continue;
        }
        c.twice += o->units == 0;
        c.other_user += strcmp(o->user, b->user) != 0;
        c.other_status += o->status != status_expected(s, b);
        o->units = 0;
    }
    return c;
}

/* Asks for every granted order once more under the key that was granted: the same order must come
 * back, marked as replayed. Returns how many did not, or -1. */
static int64_t replay_all(struct sale *s)
{
    int64_t wrong = 0;
    for (uint64_t i = 0; i < s->options.buyers; i++) {
        const struct buyer *b = &s->buyers[i];
        if (!b->has_order) {
            continue;
        }
        struct text request = TEXT_INIT;
        struct answer a;
        buyer_write_order(s, b, &request);
        int rc = target_send(&s->run.target, TARGET_PUBLIC, &request, "POST /v1/orders", &a);
        text_close(&request);
        if (rc != 0) {
            return -1;
        }
        uint64_t id = 0;
        bool same = a.status == 201 && a.replayed &&
                    order_id_parse(str_from(json_member_text(a.json, "order_id")), &id) == 0 &&
                    id == b->order;
        wrong += same ? 0 : 1;
        answer_close(&a);
    }
    return wrong;
}

static int checks_run(const struct sale *s, const struct catalog_figures *f,
                      const struct comparison *c, int64_t unknown_orders, int64_t money_of_paid,
                      int64_t replays_wrong)
{
    const struct sale_options *o = &s->options;
    int64_t units = (int64_t)o->units;
    int64_t rights = (int64_t)(o->eligibilities < o->buyers ? o->eligibilities : o->buyers);
    int64_t lapsed = units - (int64_t)o->payers;
    int64_t not_eligible = (int64_t)tally_get(&s->ordered, "NOT_ELIGIBLE");
    int64_t sold_out = (int64_t)tally_get(&s->ordered, "SOLD_OUT");
    int64_t others = (int64_t)(tally_sum(&s->ordered) - tally_get(&s->ordered, "OK") -
                               tally_get(&s->ordered, "SALE_NOT_OPEN")) -
                     not_eligible;
    const struct report_row rows[] = {
        REPORT_ROW("buyers with a request that failed", s->lost, 0),
        REPORT_ROW("eligibilities granted = min(requested, limit)", tally_get(&s->registered, "OK"),
                   rights),
        REPORT_ROW("all others were refused with ELIGIBILITY_EXHAUSTED",
                   tally_get(&s->registered, "ELIGIBILITY_EXHAUSTED"), (int64_t)o->buyers - rights),
        REPORT_ROW("eligibilities in the cluster = eligibilities granted", f->eligibilities,
                   rights),
        REPORT_ROW("orders granted = units + units of expired orders", s->granted, units + lapsed),
        REPORT_ROW("buyers without eligibility were refused with NOT_ELIGIBLE", not_eligible,
                   (int64_t)o->buyers - rights),
        REPORT_ROW("orders granted before the opening", s->granted_early, 0),
        REPORT_ROW("orders refused with SALE_NOT_OPEN after the opening", s->refused_late, 0),
        REPORT_ROW("all other refusals are SOLD_OUT", others, sold_out),
        REPORT_ROW("units sold = stock, none twice", f->sold, units),
        REPORT_ROW("units available or reserved", f->available + f->reserved, 0),
        REPORT_ROW("orders paid = units", f->paid, units),
        REPORT_ROW("orders of the first round that were paid", s->paid_first, o->payers),
        REPORT_ROW("orders expired = orders not paid", f->expired, lapsed),
        REPORT_ROW("acknowledged orders that are missing", c->missing, 0),
        REPORT_ROW("acknowledged orders that belong to another user", c->other_user, 0),
        REPORT_ROW("acknowledged orders with an unexpected status", c->other_status, 0),
        REPORT_ROW("orders acknowledged twice", c->twice, 0),
        REPORT_ROW("orders that were never acknowledged", unknown_orders, 0),
        REPORT_ROW("retries of granted orders that were not replayed", replays_wrong, 0),
        REPORT_ROW("money received - money refunded = amounts of paid orders",
                   s->money_taken - s->money_returned, money_of_paid),
    };
    fprintf(s->run.report.out, "\nchecks, using linearizable reads\n");
    int wrong = report_checks(&s->run.report, rows, ARRAY_COUNT(rows));
    if (s->late != NULL) {
        wrong += report_check(&s->run.report, "the late payment became refund_due and was refunded",
                              strcmp(s->late_status, "refund_due") == 0 &&
                                  strcmp(s->refund_status, "refunded") == 0,
                              1);
    }
    if (s->run.kill_leader) {
        wrong += report_check(&s->run.report, "the leader was killed and another node took over",
                              s->run.kill_ns != 0 && s->run.failover_ns != 0 &&
                                  s->run.new_leader != s->run.leader,
                              1);
    }
    return wrong;
}

static void json_print(const struct sale *s, const struct catalog_figures *f, int wrong)
{
    json_t *result = json_pack(
        "{s:s,s:s,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:f,s:f,s:f,s:I,s:i}", "benchmark", "sale",
        "sale", s->run.catalog.sale, "eligibilities_asked", (json_int_t)tally_sum(&s->registered),
        "eligibilities_granted", (json_int_t)tally_get(&s->registered, "OK"), "orders_asked",
        (json_int_t)tally_sum(&s->ordered), "orders_granted",
        (json_int_t)tally_get(&s->ordered, "OK"), "paid", (json_int_t)s->paid, "expired",
        (json_int_t)f->expired, "resold", (json_int_t)s->resold, "retries",
        (json_int_t)s->run.crowd.retries, "order_p50_ms", report_quantile(&s->latency_order, 0.5),
        "order_p99_ms", report_quantile(&s->latency_order, 0.99), "failover_ms",
        report_ms(s->run.failover_ns), "killed_node",
        (json_int_t)(s->run.kill_ns != 0 ? s->run.leader : 0), "wrong", wrong);
    report_json(result);
}

int sale_report(struct sale *s)
{
    struct catalog_figures f;
    struct catalog_order *listed;
    size_t listed_count;
    int64_t replays_wrong = replay_all(s);
    if (replays_wrong < 0 ||
        catalog_list(&s->run.target, &s->run.catalog, &listed, &listed_count) != 0) {
        return -1;
    }
    if (catalog_read(&s->run.target, &s->run.catalog, &f) != 0) {
        free(listed);
        return -1;
    }
    struct comparison c = orders_compare(s, listed, listed_count);
    int64_t unknown_orders = 0;
    int64_t money = 0;
    for (size_t i = 0; i < listed_count; i++) {
        unknown_orders += listed[i].units != 0;
        money += listed[i].status == ORDER_PAID ? listed[i].amount : 0;
    }
    free(listed);
    table_print(s, &f);
    int wrong = checks_run(s, &f, &c, unknown_orders, money, replays_wrong);
    wrong += s->webhook != NULL ? sale_events_check(s) : 0;
    if (s->run.target.json) {
        json_print(s, &f, wrong);
    }
    return wrong;
}
