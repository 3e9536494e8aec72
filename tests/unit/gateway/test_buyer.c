/* What a sale is for a buyer at every moment, and that a crowd is told to come back little by little. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "gateway/api/sales/buyer_state.h"
#include "gateway/api/sales/crowd.h"
#include "gateway/api/sales/line_estimate.h"
#include "gateway/api/sales/pace.h"
#include "proto/record/words.h"

#define MINUTE_MS 60000

/* All parts are there; a case says which the answer has. */
struct parts {
    Holdfast__Sale sale;
    Holdfast__Eligibility eligibility;
    Holdfast__Order order;
    Holdfast__Denial denial;
    Holdfast__Entry entry;
    Holdfast__Offer offer, other, *offers[2];
    Holdfast__Buyer buyer;
};

/* Opens at minute 100, closes at 200. */
static struct parts *begin(void)
{
    static struct parts p;
    static char sku[] = "A";
    holdfast__sale__init(&p.sale);
    holdfast__eligibility__init(&p.eligibility);
    holdfast__order__init(&p.order);
    holdfast__denial__init(&p.denial);
    holdfast__entry__init(&p.entry);
    holdfast__offer__init(&p.offer);
    holdfast__buyer__init(&p.buyer);
    p.sale.phase = SALE_SCHEDULED;
    p.sale.opens_ms = 100 * MINUTE_MS;
    p.sale.closes_ms = 200 * MINUTE_MS;
    p.eligibility.granted = true;
    p.denial.denied = true;
    p.buyer.sale = &p.sale;
    p.offer.sku = p.entry.sku = sku;
    p.offer.units_per_order_max = UINT32_MAX;
    p.offers[0] = &p.offer;
    p.sale.offers = p.offers;
    p.sale.n_offers = 1;
    p.entry.state = ENTRY_WAITING;
    p.entry.quantity = 1;
    return &p;
}

static void expect(const struct parts *p, double minute, const char *state, double until)
{
    struct buyer_status s = buyer_status_at(&p->buyer, (int64_t)(minute * MINUTE_MS));
    assert_string_equal(buyer_state_name(s.state), state);
    assert_int_equal(s.until_ms, (int64_t)(until * MINUTE_MS));
}

static void test_first_come(void **state)
{
    (void)state;
    struct parts *p = begin();
    expect(p, 1, "soon", 100);
    expect(p, 98.9, "soon", 100);
    expect(p, 99, "waiting", 100);
    expect(p, 100, "open", 200); /* the node said "scheduled", and nothing has happened since */
    p->sale.sold_out = true;
    expect(p, 150, "sold_out", 200);
    expect(p, 200, "closed", 0);
    p->sale.phase = SALE_PAUSED;
    expect(p, 1, "paused", 0);
    expect(p, 200, "closed", 0);
}

static void test_rights(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.eligibility_required = true;
    expect(p, 1, "eligibility", 0); /* without a window they can be had to the end */
    p->sale.eligibility_opens_ms = 10 * MINUTE_MS;
    p->sale.eligibility_closes_ms = 20 * MINUTE_MS;
    expect(p, 1, "soon", 10);
    expect(p, 10, "eligibility", 20);
    expect(p, 20, "exhausted", 0);
    p->sale.rights_exhausted = true;
    expect(p, 10, "exhausted", 0);
    p->sale.open_to_all_ms = 150 * MINUTE_MS;
    expect(p, 120, "soon", 150);
    expect(p, 149.5, "waiting", 150);
    expect(p, 150, "open", 200);
    p->buyer.eligibility = &p->eligibility;
    expect(p, 10, "granted", 100);
    expect(p, 99.5, "waiting", 100);
    expect(p, 100, "open", 200);
    p->eligibility.use_by_ms = 110 * MINUTE_MS;
    expect(p, 109, "open", 200);
    expect(p, 110, "soon", 150);
    p->eligibility.use_by_ms = 0;
    p->eligibility.granted = false; /* it was taken away */
    expect(p, 120, "soon", 150);
}

/* Nobody waits for a moment that comes after the end of the sale. */
static void test_never_open_to_all(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.eligibility_required = true;
    p->sale.granted_by_now = GRANTED_BY_SHOP;
    p->sale.open_to_all_ms = p->sale.closes_ms;
    expect(p, 1, "exhausted", 0);
    expect(p, 199.5, "exhausted", 0);
    p->sale.open_to_all_ms = p->sale.closes_ms + MINUTE_MS;
    expect(p, 150, "exhausted", 0);
    p->buyer.eligibility = &p->eligibility;
    expect(p, 1, "granted", 100);
    expect(p, 150, "open", 200);
    p->buyer.eligibility = NULL;
    p->sale.open_to_all_ms = p->sale.closes_ms - MINUTE_MS;
    expect(p, 150, "soon", 199);
}

/* Nobody is offered a right that the shop alone grants. */
static void test_invitations(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.eligibility_required = true;
    p->sale.granted_by_now = GRANTED_BY_SHOP;
    expect(p, 1, "exhausted", 0);
    p->sale.eligibility_opens_ms = 10 * MINUTE_MS;
    p->sale.eligibility_closes_ms = 20 * MINUTE_MS;
    expect(p, 1, "exhausted", 0);
    expect(p, 15, "exhausted", 0);
    p->sale.open_to_all_ms = 150 * MINUTE_MS;
    expect(p, 1, "soon", 150);
    expect(p, 120, "soon", 150);
    expect(p, 150, "open", 200);
    p->buyer.eligibility = &p->eligibility;
    expect(p, 1, "granted", 100);
    expect(p, 100, "open", 200);
}

static void test_orders_come_first(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->buyer.order = &p->order;
    p->buyer.denial = &p->denial;
    p->order.pay_by_ms = 120 * MINUTE_MS;
    p->order.status = ORDER_PENDING_PAYMENT;
    expect(p, 110, "pending", 120);
    p->sale.phase = SALE_PAUSED;
    expect(p, 110, "pending", 120);
    p->sale.phase = SALE_CLOSED;
    expect(p, 110, "pending", 120);
    p->order.status = ORDER_PAID;
    expect(p, 110, "paid", 0);
    expect(p, 100000, "paid", 0);
    p->order.status = ORDER_REFUND_DUE;
    expect(p, 100000, "expired", 0);
    p->order.status = ORDER_REFUNDED;
    expect(p, 110, "closed", 0);
}

static void test_handed_over(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->buyer.order = &p->order;
    p->order.status = ORDER_PAID;
    p->order.paid_with = p->order.replaces = 7;
    expect(p, 110, "paid", 0);
    p->order.replaced_by = 9;
    expect(p, 110, "open", 200);
    expect(p, 200, "closed", 0);
}

static void test_expired(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->buyer.order = &p->order;
    p->order.pay_by_ms = 120 * MINUTE_MS;
    p->order.status = ORDER_PENDING_PAYMENT; /* the node has not noticed yet */
    expect(p, 120, "expired", 125);
    p->order.status = ORDER_EXPIRED;
    expect(p, 121, "expired", 125);
    expect(p, 125, "open", 200);
    p->buyer.entry = &p->entry; /* and tries again in the line */
    p->entry.ranked = true;
    expect(p, 121, "line", 0);
    p->buyer.entry = NULL;
    p->order.from_line = true; /* a turn that was missed is told during the whole sale */
    expect(p, 199, "expired", 200);
    expect(p, 200, "closed", 0);
    p->order.status = ORDER_CANCELLED;
    expect(p, 121, "open", 200);
}

static void test_denied(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->buyer.denial = &p->denial;
    expect(p, 1, "denied", 0);
    p->denial.until_ms = 50 * MINUTE_MS; /* over before the sale opens */
    expect(p, 1, "soon", 100);
    p->denial.until_ms = 110 * MINUTE_MS;
    expect(p, 1, "denied", 110);
    expect(p, 110, "open", 200);
    p->denial.denied = false; /* strikes only */
    expect(p, 105, "open", 200);
}

static void test_line(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.allocation = ALLOCATION_LINE;
    expect(p, 1, "open", 100); /* everybody can enter */
    p->buyer.entry = &p->entry;
    p->entry.ranked = true;
    expect(p, 1, "line", 100);
    expect(p, 100, "line", 0);
    p->entry.state = ENTRY_ORDERED;
    p->buyer.order = &p->order;
    p->order.status = ORDER_PENDING_PAYMENT;
    p->order.from_line = true;
    p->order.pay_by_ms = 120 * MINUTE_MS;
    expect(p, 110, "turn", 120);
}

static void test_draw(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draws_ms = 50 * MINUTE_MS;
    expect(p, 1, "open", 50);
    expect(p, 50, "soon", 0); /* too late for the draw, and it is not made */
    p->buyer.entry = &p->entry;
    expect(p, 1, "draw", 50);
    expect(p, 51, "draw", 0);
    p->sale.draw_stage = DRAW_DONE;
    p->entry.ranked = true;
    p->offer.available = 5;
    p->entry.ahead_units = 4;
    expect(p, 60, "line", 100);
    p->entry.ahead_units = 5;
    expect(p, 60, "not_drawn", 100);
    p->offer.available = 0; /* the drawn have their orders, and need not pay */
    p->offer.reserved = 5;
    expect(p, 110, "not_drawn", 0);
}

/* Whoever was not drawn, or did not enter, is told that all is given out only if that is certain. */
static void test_left_by_a_draw(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draw_stage = DRAW_DONE;
    p->offer.available = 5;
    p->offer.units_per_order_max = 1;
    p->sale.waiting = 5;
    expect(p, 60, "sold_out", 100);
    p->sale.waiting = 4; /* one is left for who comes first */
    expect(p, 60, "soon", 100);
    expect(p, 100, "open", 200);
    p->sale.waiting = 5;
    expect(p, 100, "sold_out", 200);  /* those who wait have their turns within a second */
    p->offer.units_per_order_max = 2; /* if all want two, one is left */
    expect(p, 60, "soon", 100);
    p->sale.units_per_user_max = 1;
    expect(p, 60, "sold_out", 100);
    holdfast__offer__init(&p->other);
    p->other.available = 1;
    p->offers[1] = &p->other;
    p->sale.n_offers = 2;
    p->sale.waiting = 50; /* all of them may want the first SKU */
    expect(p, 60, "soon", 100);
    expect(p, 100, "soon", 100); /* until they have had their turns */
    p->sale.phase = SALE_OPEN;
    expect(p, 100, "open", 200);
    p->sale.phase = SALE_SCHEDULED;
    p->offer.available = p->other.available = 0;
    expect(p, 60, "sold_out", 100);
}

static void expect_can_enter(const struct parts *p, double minute, bool wanted)
{
    int64_t now_ms = (int64_t)(minute * MINUTE_MS);
    assert_int_equal(buyer_can_enter(&p->buyer, buyer_status_at(&p->buyer, now_ms), now_ms),
                     wanted);
}

static void test_who_can_enter(void **state)
{
    (void)state;
    struct parts *p = begin();
    expect_can_enter(p, 1, false);
    p->sale.sold_out = true;
    expect_can_enter(p, 101, true);
    p->buyer.order = &p->order;
    p->order.pay_by_ms = 101 * MINUTE_MS;
    p->order.status = ORDER_PENDING_PAYMENT;
    expect_can_enter(p, 100.5, false);
    p->order.status = ORDER_EXPIRED; /* and tries again */
    expect(p, 101, "expired", 106);
    expect_can_enter(p, 101, true);
    p->buyer.denial = &p->denial;
    expect_can_enter(p, 101, false);
    p->buyer.denial = NULL;
    p->sale.phase = SALE_PAUSED;
    expect_can_enter(p, 101, false);
    p->sale.phase = SALE_SCHEDULED;
    p->buyer.order = NULL;
    p->sale.allocation = ALLOCATION_LINE;
    expect_can_enter(p, 1, true);
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draws_ms = 50 * MINUTE_MS;
    expect_can_enter(p, 1, true);
    expect_can_enter(p, 50, false);
    p->sale.draw_stage = DRAW_DONE;
    expect_can_enter(p, 101, false); /* the line is that of the draw */
    p->sale.sold_out = false;
    expect_can_enter(p, 101, false); /* and what it leaves can be ordered */
}

static struct line_estimate expect_outlook(const struct parts *p, double minute,
                                           enum line_outlook wanted)
{
    struct line_estimate e = line_estimate_at(&p->sale, &p->entry, (int64_t)(minute * MINUTE_MS));
    assert_int_equal(e.outlook, wanted);
    return e;
}

static void test_what_to_expect(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.payment_timeout_ms = 10 * MINUTE_MS;
    p->offer.available = 3;
    p->offer.reserved = 10;
    p->entry.ahead_units = 2;
    struct line_estimate e = expect_outlook(p, 99, OUTLOOK_LIKELY);
    assert_int_equal(e.units_left, 13);
    assert_int_equal(e.from_ms, MINUTE_MS);
    p->entry.ahead_units = 7; /* five of thirteen must come back */
    p->sale.orders_paid = p->sale.orders_expired = 50;
    e = expect_outlook(p, 100, OUTLOOK_POSSIBLE);
    assert_int_equal(e.from_ms, 10 * MINUTE_MS); /* nobody has had time to pay before that */
    assert_int_equal(e.to_ms, 10 * MINUTE_MS);
    p->sale.orders_expired = 0; /* nearly everybody pays */
    expect_outlook(p, 100, OUTLOOK_UNLIKELY);
    p->entry.ahead_units = 3; /* but one unit comes back */
    expect_outlook(p, 100, OUTLOOK_POSSIBLE);
    p->entry.ahead_units = 0;
    expect_outlook(p, 200, OUTLOOK_UNLIKELY);
}

static void test_smaller_requests_can_pass(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.payment_timeout_ms = 10 * MINUTE_MS;
    p->offer.available = 0;
    p->offer.reserved = 4;
    p->entry.ahead_units = 0;
    p->entry.quantity = 2;
    assert_false(expect_outlook(p, 100, OUTLOOK_POSSIBLE).can_be_passed);
    p->entry.smaller_units = 1; /* three of four must come back */
    assert_true(expect_outlook(p, 100, OUTLOOK_POSSIBLE).can_be_passed);
    p->entry.smaller_units = 4;
    assert_true(expect_outlook(p, 100, OUTLOOK_UNLIKELY).can_be_passed);
    p->sale.allocation = ALLOCATION_DRAW; /* the winners' orders expire together */
    assert_true(expect_outlook(p, 100, OUTLOOK_POSSIBLE).can_be_passed);
    p->sale.allocation = ALLOCATION_FIRST_COME;
    p->sale.line_hold_ms = MINUTE_MS;
    assert_false(expect_outlook(p, 100, OUTLOOK_POSSIBLE).can_be_passed);
    p->offer.reserved = 1; /* nothing is kept for a request that cannot be filled */
    assert_true(expect_outlook(p, 100, OUTLOOK_UNLIKELY).can_be_passed);
    p->entry.smaller_units = 0;
    p->offer.available = 1;
    p->offer.reserved = 0;
    assert_int_equal(expect_outlook(p, 100, OUTLOOK_UNLIKELY).to_ms, 0);
}

/* Units were written off that orders hold: what comes back serves those orders first. */
static void test_missing_units_do_not_come_back(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.payment_timeout_ms = 10 * MINUTE_MS;
    p->offer.available = 0;
    p->offer.reserved = 3;
    p->offer.missing = 2;
    p->sale.orders_expired = 50;
    struct line_estimate e = expect_outlook(p, 100, OUTLOOK_POSSIBLE);
    assert_int_equal(e.units_left, 1);
    p->offer.missing = 3;
    e = expect_outlook(p, 100, OUTLOOK_UNLIKELY);
    assert_int_equal(e.units_left, 0);
    p->offer.missing = 5; /* paid orders lack some, too */
    e = expect_outlook(p, 100, OUTLOOK_UNLIKELY);
    assert_int_equal(e.units_left, 0);
    p->offer.missing = 0;
    p->offer.oversell_allowance = 2; /* what is oversold goes to the line, too */
    e = expect_outlook(p, 100, OUTLOOK_LIKELY);
    assert_int_equal(e.units_left, 5);
    p->offer.available = -2;
    e = expect_outlook(p, 100, OUTLOOK_POSSIBLE);
    assert_int_equal(e.units_left, 3);
}

/* One unit, and somebody may or may not pay for it. */
static void test_expecting_the_last_unit(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.payment_timeout_ms = MINUTE_MS;
    p->sale.line_payment_timeout_ms = 240 * MINUTE_MS; /* ends after the sale */
    p->entry.entered_ms = 110 * MINUTE_MS;
    p->offer.reserved = 1;
    struct line_estimate e = expect_outlook(p, 110.5, OUTLOOK_POSSIBLE);
    assert_int_equal(e.to_ms, MINUTE_MS / 2); /* it was ordered before: that order ends by then */
    p->entry.ahead_units = 1;                 /* and the next one has hours to pay */
    expect_outlook(p, 110.5, OUTLOOK_UNLIKELY);
    p->entry.ahead_units = 0;
    p->offer.reserved = 0; /* it was paid */
    expect_outlook(p, 110.5, OUTLOOK_UNLIKELY);

    /* A sale by line: the second is told the same before the opening and after it. */
    p->sale.allocation = ALLOCATION_LINE;
    p->sale.line_payment_timeout_ms = 30 * MINUTE_MS;
    p->entry.entered_ms = MINUTE_MS;
    p->entry.ahead_units = 1;
    p->offer.available = 1;
    e = expect_outlook(p, 90, OUTLOOK_POSSIBLE);
    assert_int_equal(e.to_ms, 40 * MINUTE_MS);
    p->entry.ahead_units = 0; /* the first has an order */
    p->offer.available = 0;
    p->offer.reserved = 1;
    e = expect_outlook(p, 110, OUTLOOK_POSSIBLE);
    assert_int_equal(e.to_ms, 20 * MINUTE_MS);
}

static void expect_wait(const struct parts *p, double minute, double from, double to)
{
    struct line_estimate e = expect_outlook(p, minute, OUTLOOK_POSSIBLE);
    assert_int_equal(e.from_ms, (uint64_t)(from * MINUTE_MS));
    assert_int_equal(e.to_ms, (uint64_t)(to * MINUTE_MS));
}

/* Units come back when orders expire, and no sooner. */
static void test_when_units_come_back(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.line_payment_timeout_ms = 20 * MINUTE_MS;
    p->sale.payment_timeout_ms = 10 * MINUTE_MS;
    p->sale.orders_paid = p->sale.orders_expired = 50;
    p->offer.reserved = 20;

    /* Those who were drawn have their orders since the opening, and one deadline. */
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draws_ms = p->sale.changed_ms = 50 * MINUTE_MS;
    p->entry.entered_ms = 40 * MINUTE_MS;
    expect_wait(p, 90, 30, 30);
    expect_wait(p, 101, 19, 19);
    expect_wait(p, 119, 1, 1);
    expect_wait(p, 121, 19, 19); /* who came next has as long */
    expect_wait(p, 145, 15, 15);
    p->entry.ahead_units = 22; /* all must come back, and then three of them again */
    p->sale.orders_paid = 0;
    expect_wait(p, 101, 39, 39);
    p->entry.ahead_units = 0;
    p->sale.changed_ms = 105 * MINUTE_MS; /* the draw was made after the opening */
    expect_wait(p, 106, 19, 19);

    /* Who ordered directly did so between the opening and the first entry. */
    p->sale.allocation = ALLOCATION_FIRST_COME;
    p->entry.entered_ms = 104 * MINUTE_MS;
    p->entry.ahead_units = 9; /* half of them */
    expect_wait(p, 104, 8, 10);
    expect_wait(p, 112, 1, 2);
    p->entry.ahead_units = 0;
    expect_wait(p, 115, 15.2, 19); /* by now the line has them */
}

static void test_when_to_ask_again(void **state)
{
    (void)state;
    struct parts *p = begin();
    int64_t before_ms[] = {80 * MINUTE_MS, 5 * MINUTE_MS, MINUTE_MS, 5000, 0};
    uint64_t last_ms = UINT64_MAX;
    for (size_t i = 0; i < ARRAY_COUNT(before_ms); i++) {
        int64_t now_ms = p->sale.opens_ms - before_ms[i];
        uint64_t next_ms = buyer_interval_ms(&p->sale, buyer_status_at(&p->buyer, now_ms), now_ms);
        assert_true(next_ms <= last_ms && next_ms >= 1000);
        last_ms = next_ms;
    }
    assert_true(last_ms <= 10000);
}

static uint64_t next_ms(const struct parts *p, double minute)
{
    int64_t now_ms = (int64_t)(minute * MINUTE_MS);
    return buyer_interval_ms(&p->sale, buyer_status_at(&p->buyer, now_ms), now_ms);
}

static void test_payment_under_way(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->buyer.order = &p->order;
    p->order.status = ORDER_PENDING_PAYMENT;
    p->order.pay_by_ms = 5000 * MINUTE_MS;
    uint64_t before_ms = next_ms(p, 300);
    p->order.payment_pending = true;
    expect(p, 300, "pending", 5000);
    assert_true(next_ms(p, 300) > before_ms);
    assert_true(buyer_status_at(&p->buyer, 300 * MINUTE_MS).payment_pending);
    assert_false(buyer_status_at(&p->buyer, p->order.pay_by_ms).payment_pending);
}

/* Who waits hears of the turn while there is time to pay. */
static void test_a_turn_is_not_missed(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draws_ms = 50 * MINUTE_MS;
    p->sale.draw_stage = DRAW_SEALED;
    p->sale.payment_timeout_ms = MINUTE_MS;
    assert_int_equal(next_ms(p, 99), MINUTE_MS); /* takes no part, and the sale may open soon */
    p->buyer.entry = &p->entry;
    assert_int_equal(next_ms(p, 99.5), 15000);
    assert_int_equal(next_ms(p, 99.95), 3000); /* and then shortly after the opening */
    assert_int_equal(next_ms(p, 110), 3000);
    p->sale.line_payment_timeout_ms = 240 * MINUTE_MS;
    assert_int_equal(next_ms(p, 110), MINUTE_MS);
    p->sale.draw_stage = DRAW_RANKING;
    assert_int_equal(next_ms(p, 99), 2000);
    p->sale.draw_stage = DRAW_DONE;
    p->entry.ranked = true;
    p->sale.line_payment_timeout_ms = MINUTE_MS;
    assert_int_equal(next_ms(p, 110), 3000);
    p->sale.allocation = ALLOCATION_LINE;
    assert_int_equal(next_ms(p, 60), MINUTE_MS);
}

/* Who takes part in a draw hears soon that it was made, also of one whose value comes days later. */
static void test_a_draw_is_heard_of(void **state)
{
    (void)state;
    struct parts *p = begin();
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draws_ms = 50 * MINUTE_MS;
    p->sale.payment_timeout_ms = 15 * MINUTE_MS;
    p->buyer.entry = &p->entry;
    assert_int_equal(next_ms(p, 40), MINUTE_MS);
    assert_int_equal(next_ms(p, 49.5), 30000);
    p->sale.draw_stage = DRAW_SEALED;
    assert_int_equal(next_ms(p, 50), 2000);
    assert_int_equal(next_ms(p, 50.5), 2000);
    assert_int_equal(next_ms(p, 54), 15000);
    assert_int_equal(next_ms(p, 90), MINUTE_MS);
    p->sale.opens_ms = 10 * MINUTE_MS; /* there are no turns before the draw */
    p->sale.payment_timeout_ms = MINUTE_MS;
    p->sale.draw_stage = DRAW_OPEN;
    assert_int_equal(next_ms(p, 40), MINUTE_MS);
    assert_int_equal(next_ms(p, 49.5), 15000);
    p->sale.draw_stage = DRAW_SEALED;
    assert_int_equal(next_ms(p, 90), 3000);
}

static void test_a_crowd_is_spread(void **state)
{
    (void)state;
    static struct pace p;
    static unsigned by_second[PACE_SECONDS];
    pace_init(&p, 1, 1);
    for (int i = 0; i < 100000; i++) { /* all within a second, all want to know how it began */
        uint64_t now_ms = 5000000 + (uint64_t)i / 100;
        uint64_t in_ms = pace_book_ms(&p, now_ms, 5006000 - now_ms);
        assert_true(now_ms + in_ms >= 5006000 && in_ms < 40000);
        by_second[(now_ms + in_ms) / 1000 - 5000]++;
    }
    for (size_t i = 0; i < ARRAY_COUNT(by_second); i++) {
        assert_true(by_second[i] <= PACE_PER_SECOND);
    }
    uint64_t alone_ms = pace_book_ms(&p, 6000000, 4000);
    assert_true(alone_ms >= 4000 && alone_ms <= 4500);
    for (int i = 0; i < 6000000; i++) { /* more than there are places at all */
        assert_true(pace_book_ms(&p, 6000000, 1000) <= PACE_SECONDS * 1000);
    }
}

static uint64_t longest_delay_ms(struct pace *p, uint64_t round, int users)
{
    static struct crowd crowd;
    uint64_t longest_ms = 0;
    for (int i = 0; i < 50000; i++) {
        char user[16];
        snprintf(user, sizeof user, "u%d", i % users);
        uint64_t delay_ms = pace_delay_ms(p, crowd_count(&crowd, round * CROWD_ROUND_MS, user));
        longest_ms = delay_ms > longest_ms ? delay_ms : longest_ms;
    }
    return longest_ms;
}

static void test_delays_grow_with_the_crowd(void **state)
{
    (void)state;
    static struct pace p;
    pace_init(&p, 1, 2);
    assert_int_equal(longest_delay_ms(&p, 0, 1), 0);
    assert_in_range(longest_delay_ms(&p, 0, 50000), 9500, 10000);
    assert_in_range(longest_delay_ms(&p, 1, 1), 9500, 10000);
    assert_in_range(longest_delay_ms(&p, 0, 1), 9500, 10000); /* a worker's clock lags */
    assert_int_equal(longest_delay_ms(&p, 2, 1), 0);
}

static void test_refreshes_share_a_budget(void **state)
{
    (void)state;
    assert_int_equal(pace_refresh_ms(1, 5000, 450000), 5000);
    assert_int_equal(pace_refresh_ms(100, 5000, 450000), 5000);
    assert_int_equal(pace_refresh_ms(1200, 5000, 450000), MINUTE_MS);
    for (uint32_t crowd = 6000; crowd <= CROWD_MAX; crowd += 1000) {
        assert_true(pace_refresh_ms(crowd, 5000, CROWD_ROUND_MS) >= CROWD_ROUND_MS);
    }
}

static void test_a_refresh_leaves_time_to_pay(void **state)
{
    (void)state;
    Holdfast__Sale sale = {.payment_timeout_ms = 120000};
    assert_int_equal(buyer_refresh_limit_ms(&sale), 60000);
    sale.line_payment_timeout_ms = 900000;
    assert_int_equal(buyer_refresh_limit_ms(&sale), 60000);
    sale.line_payment_timeout_ms = 30000;
    assert_int_equal(buyer_refresh_limit_ms(&sale), 15000);

    for (uint32_t crowd = 1; crowd <= CROWD_MAX; crowd *= 2) {
        uint64_t delay_ms = (uint64_t)crowd * 1000 / PACE_PER_SECOND;
        uint64_t refresh_ms = pace_refresh_ms(crowd, CROWD_ROUND_MS, MINUTE_MS);
        if (crowd < 190000) {
            assert_int_equal(refresh_ms + delay_ms + 1000, MINUTE_MS);
        }
        /* No timeout makes a crowd overload the nodes. */
        uint64_t mean_ms = pace_refresh_ms(crowd, 0, 0) + delay_ms / 2;
        assert_true(mean_ms >= 500 && (uint64_t)crowd * 1000 / mean_ms <= PACE_PER_SECOND);
    }
}

/* state NULL: the page must keep asking. */
static void expect_watch(const struct parts *p, int64_t minute, const char *state, int64_t until)
{
    struct buyer_status s;
    assert_int_equal(buyer_can_watch(&p->buyer, minute * MINUTE_MS, &s), state != NULL);
    if (state != NULL) {
        assert_string_equal(buyer_state_name(s.state), state);
        assert_int_equal(s.until_ms, until * MINUTE_MS);
    }
}

static void test_who_can_watch(void **state)
{
    (void)state;
    struct parts *p = begin();
    expect_watch(p, 1, "soon", 200);
    expect_watch(p, 200, NULL, 0);
    p->sale.phase = SALE_PAUSED;
    expect_watch(p, 150, "open", 200);
    p->buyer.denial = &p->denial;
    p->denial.until_ms = p->sale.opens_ms + MINUTE_MS;
    expect_watch(p, 1, "denied", 101);
    p->buyer.order = &p->order;
    p->order.status = ORDER_CANCELLED; /* its payment may still arrive */
    expect_watch(p, 150, NULL, 0);

    p = begin();
    p->sale.eligibility_required = true;
    p->sale.eligibility_opens_ms = 10 * MINUTE_MS;
    p->sale.eligibility_closes_ms = 100 * MINUTE_MS;
    p->sale.open_to_all_ms = 130 * MINUTE_MS;
    expect_watch(p, 1, "soon", 10);
    expect_watch(p, 11, "eligibility", 100);
    expect_watch(p, 101, "soon", 130);
    p->sale.eligibility_opens_ms = p->sale.opens_ms;
    expect_watch(p, 1, "soon", 100);
    p->sale.eligibility_opens_ms = 10 * MINUTE_MS;
    p->buyer.eligibility = &p->eligibility;
    p->eligibility.use_by_ms = 120 * MINUTE_MS;
    expect_watch(p, 11, "granted", 120);

    p = begin();
    p->sale.allocation = ALLOCATION_DRAW;
    p->sale.draws_ms = 50 * MINUTE_MS;
    p->buyer.entry = &p->entry;
    expect_watch(p, 1, "draw", 50);
    p->sale.draw_stage = DRAW_SEALED;
    expect_watch(p, 51, "draw", 200);
    p->sale.draw_stage = DRAW_RANKING; /* its end does not change the sale's version */
    expect_watch(p, 52, NULL, 0);
    p->sale.draw_stage = DRAW_DONE;
    expect_watch(p, 52, NULL, 0);
    p->entry.ranked = true;
    expect_watch(p, 52, "not_drawn", 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_first_come),
        cmocka_unit_test(test_rights),
        cmocka_unit_test(test_never_open_to_all),
        cmocka_unit_test(test_invitations),
        cmocka_unit_test(test_orders_come_first),
        cmocka_unit_test(test_handed_over),
        cmocka_unit_test(test_payment_under_way),
        cmocka_unit_test(test_expired),
        cmocka_unit_test(test_denied),
        cmocka_unit_test(test_line),
        cmocka_unit_test(test_draw),
        cmocka_unit_test(test_left_by_a_draw),
        cmocka_unit_test(test_who_can_enter),
        cmocka_unit_test(test_what_to_expect),
        cmocka_unit_test(test_smaller_requests_can_pass),
        cmocka_unit_test(test_missing_units_do_not_come_back),
        cmocka_unit_test(test_expecting_the_last_unit),
        cmocka_unit_test(test_when_units_come_back),
        cmocka_unit_test(test_when_to_ask_again),
        cmocka_unit_test(test_a_turn_is_not_missed),
        cmocka_unit_test(test_a_draw_is_heard_of),
        cmocka_unit_test(test_a_crowd_is_spread),
        cmocka_unit_test(test_delays_grow_with_the_crowd),
        cmocka_unit_test(test_refreshes_share_a_budget),
        cmocka_unit_test(test_a_refresh_leaves_time_to_pay),
        cmocka_unit_test(test_who_can_watch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
