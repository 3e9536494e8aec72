/* The account of a rush: reads are linearizable and nobody orders any more, so the figures must be exact. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/rush/rush.h"

/* What the cluster lists, against what people were told. */
struct listed {
    uint64_t missing; /* acknowledged, and not listed */
    uint64_t strange; /* listed for somebody who was not told of it */
    uint64_t several; /* people with more than one order that is paid or can be */
    int64_t units;    /* of those orders */
};

static void compare(struct rush *r, const struct catalog_order *orders, size_t count,
                    struct listed *l)
{
    uint8_t *holds = check_calloc(r->options.people, 1);
    *l = (struct listed){.missing = r->granted};
    for (size_t i = 0; i < count; i++) {
        const struct catalog_order *o = &orders[i];
        uint32_t number = rush_find_person(r, o->user);
        const struct person *p = number != NOBODY ? crowd_person(&r->run.crowd, number) : NULL;
        bool told = p != NULL && p->order < r->granted && r->orders[p->order].id == o->id;
        l->missing -= told;
        l->strange += !told;
        if (o->status == ORDER_PENDING_PAYMENT || o->status == ORDER_PAID) {
            l->units += o->units;
            if (p != NULL && holds[number] < UINT8_MAX) {
                l->several += ++holds[number] == 2;
            }
        }
    }
    free(holds);
}

static uint64_t count_stage(const struct rush *r, enum person_stage stage)
{
    uint64_t n = 0;
    for (uint32_t i = 0; i < r->options.people; i++) {
        n += crowd_person(&r->run.crowd, i)->stage == stage;
    }
    return n;
}

int rush_check(struct rush *r)
{
    struct catalog_figures f;
    struct catalog_order *orders;
    struct listed l;
    size_t count;
    if (catalog_read(&r->run.target, &r->run.catalog, &f) != 0 ||
        catalog_list(&r->run.target, &r->run.catalog, &orders, &count) != 0) {
        return -1;
    }
    compare(r, orders, count, &l);
    free(orders);
    uint64_t lost = count_stage(r, PERSON_LOST);
    /* Who gave an order back or did not pay does not want a unit any more; everybody else was called for what was free. */
    int64_t want = (int64_t)(r->options.people - r->cancelled - r->lapsed - r->paid_late);
    int64_t stock = (int64_t)r->options.units;
    const struct report_row rows[] = {
        REPORT_ROW("all buyers finished within the time limit", !r->overdue, true),
        REPORT_ROW("orders whose outcome is still unknown", lost, 0),
        REPORT_ROW("units sold and reserved = min(requested, stock)", f.sold + f.reserved,
                   stock < want ? stock : want),
        REPORT_ROW("most units held at the same time in excess of the stock",
                   witness_count_oversold(&r->witness, r->options.units), 0),
        REPORT_ROW("available + reserved + sold = stock", f.available + f.reserved + f.sold, stock),
        REPORT_ROW("units of listed orders = sold and reserved", l.units, f.sold + f.reserved),
        REPORT_ROW("acknowledged orders that are not listed", l.missing, 0),
        REPORT_ROW("listed orders that were never acknowledged", l.strange,
                   l.strange < lost ? l.strange : lost),
        REPORT_ROW("buyers with several paid or pending orders", l.several, 0),
        REPORT_ROW("orders granted before the opening", r->granted_early, 0),
        REPORT_ROW("SALE_NOT_OPEN refusals after the sale was seen to be open", r->not_open_late,
                   0),
        REPORT_ROW("milliseconds with SOLD_OUT while units were provably available",
                   witness_count_wrong(&r->witness, r->options.units), 0),
        REPORT_ROW("refusals for an unexpected reason", tally_sum(&r->unexpected), 0),
    };
    fprintf(r->run.report.out, "\nchecks, using linearizable reads\n");
    return report_checks(&r->run.report, rows, ARRAY_COUNT(rows));
}
