/* Owns: the arithmetic of expectations. */
#include "gateway/api/sales/line_estimate.h"

#include <stdbool.h>
#include <string.h>

#include "base/check.h"
#include "proto/record/records.h"
#include "proto/record/words.h"

#define TURN_MS    1  /* a turn takes less; a thousand a second are certain */
#define ROUNDS_MAX 20 /* after so many times to pay next to nothing comes back */

const char *line_outlook_name(enum line_outlook o)
{
    static const char *const names[] = {"likely", "possible", "unlikely"};
    CHECK((unsigned)o < ARRAY_COUNT(names));
    return names[o];
}

static const Holdfast__Offer *find_offer(const Holdfast__Sale *s, const char *sku)
{
    for (size_t i = 0; i < s->n_offers; i++) {
        if (strcmp(s->offers[i]->sku, sku) == 0) {
            return s->offers[i];
        }
    }
    return NULL;
}

/* `also`: units that come back. */
static uint64_t units_for_line(const Holdfast__Offer *o, int64_t also)
{
    int64_t units = o->available - o->missing + (int64_t)o->oversell_allowance + also;
    return units > 0 ? (uint64_t)units : 0;
}

uint64_t line_units_free(const Holdfast__Offer *o)
{
    return units_for_line(o, 0);
}

static uint64_t until(int64_t time_ms, int64_t now_ms)
{
    return time_ms > now_ms ? (uint64_t)(time_ms - now_ms) : 0;
}

/* The share of orders that nobody pays. Until the sale tells, it is taken to be three of ten. */
static double unpaid_share(const Holdfast__Sale *s)
{
    struct sale_purchases purchases = record_sale_purchases(s);
    uint64_t unpaid = s->orders_expired + purchases.cancelled, ended = unpaid + purchases.paid;
    return ((double)unpaid + 3) / ((double)ended + 10);
}

/* Units that come back are ordered again, and some of those orders are not paid either. After how many times to
 * pay `lacking` of `units` have come back; 0 if so many are not to be expected. That is when they are more than the
 * mean and two standard deviations. */
static unsigned rounds_until(double lacking, double units, double share)
{
    double back = 0, round = units;
    for (unsigned rounds = 1; rounds <= ROUNDS_MAX; rounds++) {
        round *= share;
        back += round;
        double beyond = lacking - 1 - back;
        if (lacking <= units * rounds && (beyond <= 0 || beyond * beyond < 4 * back)) {
            return rounds;
        }
    }
    return 0;
}

/* When the orders that hold units now expire if nobody pays: the first of them, and the last. */
struct expiry {
    uint64_t first_ms, last_ms; /* from now on */
};

/* The units are ordered from the opening on, or once the draw is made; and after somebody has entered the line, they
 * only go to the line. What comes back is ordered again at once, for as long as the line has to pay. So the orders of a
 * draw expire together, and so do those that follow them. */
static struct expiry next_expiry(const Holdfast__Sale *s, const Holdfast__Entry *e, int64_t now_ms,
                                 int64_t line_pay_ms)
{
    bool direct = s->allocation == ALLOCATION_FIRST_COME;
    int64_t begun_ms = s->allocation == ALLOCATION_DRAW && s->changed_ms > s->opens_ms
                           ? s->changed_ms /* a draw is the last change of nearly every sale */
                           : s->opens_ms;
    int64_t last_begun_ms = e->entered_ms > begun_ms ? e->entered_ms : begun_ms;
    int64_t pay_ms = direct ? (int64_t)s->payment_timeout_ms : line_pay_ms;
    int64_t over_ms = now_ms - last_begun_ms - pay_ms; /* ≥ 0: the line has the units since then */
    if (over_ms >= 0 && line_pay_ms > 0) {
        pay_ms += (over_ms / line_pay_ms + 1) * line_pay_ms;
    }
    return (struct expiry){until(begun_ms + pay_ms, now_ms), until(last_begun_ms + pay_ms, now_ms)};
}

/* Of somebody who gets a unit only if `lacking` come back. Those ahead get what is free, and need not pay either. */
static void expect_return(const Holdfast__Sale *s, const Holdfast__Entry *e, int64_t now_ms,
                          double lacking, struct line_estimate *out)
{
    double units = (double)out->units_left;
    unsigned rounds = rounds_until(lacking, units, unpaid_share(s));
    if (rounds == 0) {
        return;
    }
    uint64_t pay_ms =
        s->line_payment_timeout_ms != 0 ? s->line_payment_timeout_ms : s->payment_timeout_ms;
    struct expiry next = next_expiry(s, e, now_ms, (int64_t)pay_ms);
    uint64_t closes_ms = until(s->closes_ms, now_ms);
    uint64_t to_ms = next.last_ms + (rounds - 1) * pay_ms;
    /* At best nobody pays: all units come back in each round, evenly between its first expiry and its last. */
    uint64_t rounds_before = (uint64_t)((lacking - 1) / units);
    double share = lacking / units - (double)rounds_before;
    uint64_t from_ms = next.first_ms + rounds_before * pay_ms +
                       (uint64_t)((double)(next.last_ms - next.first_ms) * share);
    if (from_ms < closes_ms) {
        out->outlook = OUTLOOK_POSSIBLE;
        out->from_ms = from_ms;
        out->to_ms = to_ms < closes_ms ? to_ms : closes_ms;
    }
}

/* If the entries were there before the first turn, their orders are placed together and expire together. */
static bool units_return_together(const Holdfast__Sale *s, const Holdfast__Entry *e)
{
    return s->allocation == ALLOCATION_DRAW ||
           (s->allocation == ALLOCATION_LINE && e->entered_ms < s->opens_ms);
}

/* Staff can lower the limits after an entry was made. */
static bool exceeds_limits(const Holdfast__Sale *s, const Holdfast__Offer *o,
                           const Holdfast__Entry *e)
{
    return e->quantity > o->units_per_order_max ||
           (s->units_per_user_max != 0 && e->quantity > s->units_per_user_max);
}

struct line_estimate line_estimate_at(const Holdfast__Sale *s, const Holdfast__Entry *e,
                                      int64_t now_ms)
{
    const Holdfast__Offer *o = find_offer(s, e->sku);
    struct line_estimate estimate = {.outlook = OUTLOOK_UNLIKELY};
    if (o == NULL || now_ms >= s->closes_ms) {
        return estimate;
    }
    uint64_t free = line_units_free(o);
    uint64_t needed = e->ahead_units - e->unfillable_units + e->quantity;
    /* The offer of a kit does not show all parts that are missing. */
    estimate.units_left =
        e->lacking_units > 0 ? e->quantity - e->lacking_units : units_for_line(o, o->reserved);
    if (e->quantity > estimate.units_left || exceeds_limits(s, o, e)) {
        estimate.can_be_passed = e->smaller_units > 0;
    } else if (needed <= free) {
        estimate.outlook = OUTLOOK_LIKELY;
        estimate.from_ms = until(s->opens_ms, now_ms);
        estimate.to_ms = estimate.from_ms + 1000 + e->ahead_people * TURN_MS;
    } else {
        estimate.can_be_passed = e->smaller_units > 0 && s->line_hold_ms == 0;
        needed += estimate.can_be_passed && !units_return_together(s, e) ? e->smaller_units : 0;
        expect_return(s, e, now_ms, (double)(needed - free), &estimate);
    }
    return estimate;
}
