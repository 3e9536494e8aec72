/* stories_format_2: see stories_format_2.h. */
#include "tests/golden/stories_format_2.h"

#include <string.h>

#include "base/check.h"
#include "engine/views.h"
#include "tests/golden/sales.h"

static const char *const others[] = {"b", "c", "d"};

static struct command_line some_line(struct life *l, uint32_t units)
{
    uint32_t offer = one_in(l, 4) ? below(l, l->sale.offers_count) : 0;
    return (struct command_line){.sku = str_from(sales_skus[offer]), .quantity = units};
}

/* Asks for units, with whatever the caller has set besides. */
static struct reply place(struct life *l, struct command *c, uint32_t units)
{
    c->kind = COMMAND_ORDER_PLACE;
    c->order_place.sale = l->sale.id;
    c->order_place.user = l->user;
    c->order_place.lines_count = 1;
    c->order_place.lines[0] = some_line(l, units);
    return life_submit(l, c);
}

static uint64_t place_units(struct life *l, uint32_t units)
{
    struct command c = {0};
    struct reply r = place(l, &c, units);
    return r.result == RESULT_OK && (r.flags & REPLY_ENTERED) == 0 ? r.order : 0;
}

/* An order 0 is none: it was refused. */
static struct reply change(struct life *l, uint64_t order, struct command *c)
{
    return order != 0 ? life_submit(l, c) : (struct reply){.result = RESULT_NOT_FOUND};
}

static void report_payment(struct life *l, const char *payment, uint64_t order, int64_t too_much,
                           int64_t paid_ms)
{
    struct order_view v;
    struct command c = {.kind = COMMAND_PAYMENT_REPORT, .payment.order = order};
    c.key = str_from(payment);
    c.payment.amount = (life_find_order(l, order, &v) ? v.amount : 0) + too_much;
    memcpy(c.payment.currency, "EUR", sizeof c.payment.currency);
    c.payment.paid_ms = paid_ms;
    c.payment.event = str_from("event");
    (void)life_submit(l, &c);
}

static void tell_refund(struct life *l, const char *payment, uint64_t order, int64_t amount)
{
    struct command c = {.kind = COMMAND_PAYMENT_REFUNDED};
    c.payment_refunded.payment = str_from(payment);
    c.payment_refunded.order = order;
    c.payment_refunded.amount = amount;
    memcpy(c.payment_refunded.currency, one_in(l, 8) ? "USD" : "EUR", 4);
    c.payment_refunded.reason = str_from("chargeback");
    (void)life_submit(l, &c);
}

static void return_payment(struct life *l, const char *payment)
{
    struct command c = {.kind = COMMAND_PAYMENT_RETURNED};
    c.payment_returned.payment = str_from(payment);
    c.payment_returned.by = str_from("ann");
    (void)life_submit(l, &c);
}

static void refund_part(struct life *l, uint64_t order, uint32_t units, int64_t amount)
{
    struct command c = {.kind = COMMAND_ORDER_REFUND, .order_refund.order = order};
    c.order_refund.restock = units > 0 && one_in(l, 2);
    c.order_refund.reason = str_from("");
    c.order_refund.by = str_from("ann");
    c.order_refund.amount = amount;
    c.order_refund.lines_count = units > 0;
    c.order_refund.lines[0] = some_line(l, units);
    (void)change(l, order, &c);
}

/* Refunds in part, by the shop and by the platform, until more is asked than there is. */
static void story_refunds(struct life *l)
{
    const char *payment = life_new_key(l);
    uint64_t order = place_units(l, 3);
    struct order_view v;
    report_payment(l, payment, order, 0, 0);
    refund_part(l, order, 1, 0);
    life_ask_again(l);
    refund_part(l, order, 0, 1 + below(l, 200));
    if (life_find_order(l, order, &v)) {
        tell_refund(l, payment, order, v.refunded_amount + 1 + below(l, 100));
    }
    refund_part(l, order, 3, 0);
    refund_part(l, order, 1 + below(l, 2), 0);
    life_refund_order(l, order, one_in(l, 2));
    life_refund_order(l, order, true);
}

/* Payments that are wrong, early, late, told twice; each goes back. */
static void story_reports(struct life *l)
{
    const char *payment[] = {life_new_key(l), life_new_key(l), life_new_key(l), life_new_key(l)};
    uint64_t order = place_units(l, 1);
    struct order_view v;
    int64_t pay_by_ms = life_find_order(l, order, &v) ? v.pay_by_ms : l->now_ms;
    report_payment(l, payment[0], order, 1, 0);
    if (one_in(l, 2)) {
        tell_refund(l, payment[1], order, 1);
    }
    life_wait_for_deadline(l, order);
    report_payment(l, payment[1], order, 0, one_in(l, 2) ? pay_by_ms - 1 : 0);
    report_payment(l, payment[1], order, 0, pay_by_ms - 1); /* with its time after all */
    report_payment(l, payment[2], order, 0, 0);
    report_payment(l, payment[3], 0, 5, 0);
    for (uint32_t i = 0; i < ARRAY_COUNT(payment); i++) {
        tell_refund(l, payment[i], one_in(l, 2) ? order : 0, 1);
        return_payment(l, payment[i]);
    }
    life_ask_again(l);
}

/* Cancelled in part, replaced, extended, named. */
static void story_changes(struct life *l)
{
    struct command place_named = {.order_place.reference = str_from("cart 1")};
    if (one_in(l, 2)) {
        place_named.order_place.price.agreed = true;
        place_named.order_place.price.amount_max = one_in(l, 2) ? 2 * UNIT_PRICE_MAX : 1;
    }
    uint64_t order = place(l, &place_named, 2).order;
    order = order != 0 ? order : place_units(l, 1);
    struct command part = {.kind = COMMAND_ORDER_CANCEL, .order_cancel.order = order};
    part.order_cancel.lines_count = 1;
    part.order_cancel.lines[0] = some_line(l, 1);
    struct reply cancelled = change(l, order, &part);
    order = cancelled.result == RESULT_OK && cancelled.order != 0 ? cancelled.order : order;
    struct command replace = {.kind = COMMAND_ORDER_REPLACE, .order_replace.order = order};
    replace.order_replace.user = one_in(l, 3) ? l->user : str_from("");
    replace.order_replace.lines_count = 1;
    replace.order_replace.lines[0] = some_line(l, 1 + below(l, 2));
    struct reply replaced = change(l, order, &replace);
    life_ask_again(l);
    life_pay_order(l, one_in(l, 3) ? order : 0); /* the old one */
    order = replaced.result == RESULT_OK ? replaced.order : order;
    struct order_view v;
    struct command extend = {.kind = COMMAND_ORDER_EXTEND, .order_extend.order = order};
    extend.order_extend.extend_ms = 1 + below(l, 500);
    (void)change(l, order, &extend);
    if (life_find_order(l, order, &v)) {
        extend.key.len = 0;
        extend.order_extend.extend_ms = 0;
        extend.order_extend.pay_by_ms = v.pay_by_ms + (int64_t)below(l, 3) - 1;
        (void)change(l, order, &extend);
    }
    struct command name = {.kind = COMMAND_ORDER_REFERENCE, .order_reference.order = order};
    name.order_reference.reference = str_from(one_in(l, 2) ? "R/2" : "");
    (void)change(l, order, &name);
    life_wait_for_deadline(l, one_in(l, 3) ? order : 0);
    life_pay_order(l, order);
    life_cancel_order(l, order, str_from(""));
}

static struct reply enter(struct life *l, struct str user, uint32_t units)
{
    struct command c = {.kind = COMMAND_LINE_ENTER,
                        .line = {l->sale.id, user, some_line(l, units)}};
    return life_submit(l, &c);
}

static void leave(struct life *l, struct str user)
{
    struct command c = {.kind = COMMAND_LINE_LEAVE, .line = {.sale = l->sale.id, .user = user}};
    (void)life_submit(l, &c);
}

/* Sold out; some wait, one changes its mind, units come back one by one. */
static void story_line(struct life *l)
{
    life_adjust_stock(l, sales_skus[0], (int64_t)below(l, 3) - life_available(l));
    struct command place_or_wait = {.order_place.or_line = true};
    (void)place(l, &place_or_wait, 2);
    for (uint32_t i = 0; i < ARRAY_COUNT(others); i++) {
        (void)enter(l, str_from(others[i]), 1 + below(l, 3));
    }
    (void)enter(l, str_from(others[0]), 1 + below(l, 3));
    uint64_t passes_by = place_units(l, 1);
    leave(l, str_from(others[below(l, ARRAY_COUNT(others))]));
    for (int i = 0; i < 4; i++) {
        life_adjust_stock(l, sales_skus[0], 1 + below(l, 2));
        life_wait_until(l, l->now_ms + 1 + (one_in(l, 2) ? (int64_t)below(l, 900) : 0));
        struct entry_view v;
        struct str user = str_from(others[below(l, ARRAY_COUNT(others))]);
        if (engine_get_entry(l->engine, l->sale.id, user, &v) && one_in(l, 2)) {
            life_pay_order(l, v.order);
        }
    }
    life_cancel_order(l, passes_by, str_from(""));
    leave(l, l->user);
}

static void draw_value(struct life *l, const char *value)
{
    struct command c = {.kind = COMMAND_SALE_DRAW, .sale_draw.sale = l->sale.id};
    c.sale_draw.value = str_from(value);
    c.sale_draw.by = str_from("");
    (void)life_submit(l, &c);
}

/* People enter until the draw; its value comes too early, in time, and once more. */
static void story_draw(struct life *l)
{
    for (uint32_t i = 0; i < ARRAY_COUNT(others); i++) {
        (void)enter(l, str_from(others[i]), 1 + below(l, 2));
    }
    (void)enter(l, l->user, 1);
    draw_value(l, "early");
    life_wait_until(l, l->sale.draws_ms);
    (void)enter(l, l->user, 1);
    for (int i = 0; i < 3; i++) { /* one step a batch: seal, rank, turns */
        life_wait_until(l, l->now_ms + 1);
        draw_value(l, "4711");
    }
    draw_value(l, "4712");
    life_wait_until(l, l->now_ms + 100);
}

/* Tokens without what the sale asks for, with what it asked for once, and with all. */
static void story_claims(struct life *l)
{
    struct sale_view v;
    if (!engine_get_sale(l->engine, l->sale.id, &v)) {
        return;
    }
    for (uint32_t i = 0; i < 3; i++) {
        struct command c = {.scope = STR_LITERAL("u:a")};
        c.claims_version =
            i == 0 ? 0 : (uint32_t)v.claims_version - (i == 1 && v.claims_version > 1);
        life_cancel_order(l, place(l, &c, 1).order, str_from(""));
    }
}

static int64_t free_units(struct life *l)
{
    return life_available(l) > 0 ? life_available(l) : 0;
}

/* The shelf is counted, and units are gone that orders hold. */
static void story_shelf(struct life *l)
{
    uint64_t order = place_units(l, 2);
    struct command count = {.kind = COMMAND_STOCK_COUNT};
    count.stock_count.sku = str_from(sales_skus[0]);
    count.stock_count.reason = count.stock_count.by = str_from("");
    count.stock_count.unshipped = one_in(l, 2) ? -1 : 0;
    count.stock_count.counted = free_units(l) + below(l, 4);
    (void)life_submit(l, &count);
    struct command gone = {.kind = COMMAND_STOCK_WRITE_OFF};
    gone.stock_write_off.sku = str_from(sales_skus[0]);
    gone.stock_write_off.reason = gone.stock_write_off.by = str_from("");
    gone.stock_write_off.units = free_units(l) + 1 + below(l, 2);
    (void)life_submit(l, &gone);
    (void)place_units(l, 1);
    life_cancel_order(l, one_in(l, 2) ? order : 0, str_from(""));
    life_adjust_stock(l, sales_skus[0], 5);
    life_pay_order(l, order);
}

/* Only rehearsals can be cleared; and nobody makes one of a sale that has orders. */
static void story_rehearsal(struct life *l)
{
    (void)place_units(l, 1);
    l->sale.rehearsal = !l->sale.rehearsal;
    (void)life_put_sale(l);
    l->sale.rehearsal = !l->sale.rehearsal;
    for (int i = 0; i < 3; i++) {
        struct command c = {.kind = COMMAND_SALE_CLEAR, .sale_control.sale = l->sale.id};
        c.sale_control.by = str_from("");
        (void)life_submit(l, &c); /* which pauses it */
    }
    (void)place_units(l, 1);
    (void)life_control_sale(l, COMMAND_SALE_RESUME, COMMAND_VERSION_ANY);
    (void)place_units(l, 1);
}

/* Not public for a while, with another price; and rights that end. */
static void story_draft(struct life *l)
{
    struct command grant = {.kind = COMMAND_ELIGIBILITY_GRANT};
    grant.eligibility.sale = l->sale.id;
    grant.eligibility.user = l->user;
    grant.eligibility.use_by_ms = l->now_ms + 50;
    (void)life_submit(l, &grant);
    int64_t price = l->sale.offers[0].unit_price;
    l->sale.draft = true;
    l->sale.by = str_from("ann");
    (void)life_put_sale(l);
    (void)place_units(l, 1);
    l->sale.draft = false;
    l->sale.offers[0].unit_price = price / 2 + 1;
    (void)life_put_sale(l);
    life_wait_until(l, one_in(l, 2) ? l->now_ms + 50 : 0);
    (void)place_units(l, 1);
    l->sale.offers[0].unit_price = price;
    (void)life_put_sale(l);
}

const story stories_format_2[STORIES_FORMAT_2] = {
    story_refunds, story_reports, story_changes,   story_line,  story_draw,
    story_claims,  story_shelf,   story_rehearsal, story_draft,
};
