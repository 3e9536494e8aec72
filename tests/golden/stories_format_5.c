/* Extras, payments under way, exchanges, won disputes, parts, the hold of a waiting line, and erasures. The stories set the
 * sale options of format 5 themselves, because sales.c is also compiled against earlier commits. */
#include "tests/golden/stories_format_5.h"

#include <string.h>

#include "base/check.h"
#include "engine/views.h"
#include "proto/record/audit.h"
#include "tests/golden/sales.h"

#define T(literal) STR_LITERAL(literal)

static const char *const others[] = {"b", "c", "d"};

static struct str somebody(struct life *l)
{
    return str_from(others[below(l, ARRAY_COUNT(others))]);
}

static struct order_view order_of(struct life *l, uint64_t order)
{
    struct order_view v;
    return life_find_order(l, order, &v) ? v : (struct order_view){.id = order};
}

/* Submits a command about this order. Returns the order that the reply names, or 0. */
static uint64_t submit_for(struct life *l, uint64_t order, struct command c)
{
    if (order == 0) {
        return 0;
    }
    struct reply r = life_submit(l, &c);
    return r.result == RESULT_OK ? r.order : 0;
}

/* Charges and discounts. The sum may cancel the price of the goods, or exceed it. */
static struct extras some_extras(struct life *l, int64_t goods)
{
    int64_t all = goods < EXTRA_AMOUNT_MAX ? goods : EXTRA_AMOUNT_MAX - 1;
    const struct extra choices[] = {
        {T("Delivery"), 490},     {T("Tax"), all / 5},  {T("Gutschein für Oma"), -all / 3},
        {T("Wrapping"), 0},       {T("Voucher"), -all}, {T("Customs"), EXTRA_AMOUNT_MAX},
        {T("Too much"), -all - 1}};
    struct extras x = {.count = one_in(l, 8) ? EXTRAS_MAX : below(l, 4)};
    for (uint32_t i = 0; i < x.count; i++) {
        x.items[i] = choices[below(l, one_in(l, 3) ? ARRAY_COUNT(choices) : 3)];
    }
    return x;
}

static uint64_t place(struct life *l, struct str user, struct command_line line, bool with_extras)
{
    struct command c = {.kind = COMMAND_ORDER_PLACE, .order_place = {l->sale.id, user, 1, {line}}};
    if (with_extras) {
        c.order_place.extras = some_extras(l, l->sale.offers[0].unit_price * line.quantity);
    }
    struct reply r = life_submit(l, &c);
    if (r.result == RESULT_ORDER_LIMIT_REACHED &&
        !one_in(l, 8)) { /* earlier stories have used up the limit */
        struct command_sale limited = l->sale;
        l->sale.orders_per_user_max = UINT32_MAX;
        l->sale.units_per_user_max = 0;
        (void)life_put_sale(l);
        c.key.len = 0;
        r = life_submit(l, &c);
        l->sale = limited;
        (void)life_put_sale(l);
    }
    return r.result == RESULT_OK ? r.order : 0;
}

/* One or two units of the first SKU. */
static uint64_t place_first(struct life *l, bool with_extras)
{
    struct command_line line = {.sku = str_from(sales_skus[0]), .quantity = 1};
    line.quantity += l->sale.offers[0].units_per_order_max > 1 ? below(l, 2) : 0;
    if (life_available(l) < line.quantity) {
        life_adjust_stock(l, sales_skus[0], line.quantity - life_available(l));
    }
    return place(l, l->user, line, with_extras);
}

static int64_t goods_of(struct life *l, uint64_t order)
{
    struct order_view v = order_of(l, order);
    return v.amount - extras_sum(&v.extras);
}

static void set_extras(struct life *l, uint64_t order, struct extras extras)
{
    (void)submit_for(
        l, order,
        (struct command){COMMAND_ORDER_DESCRIBE,
                         .order_describe = {order, .sets_extras = true, .extras = extras}});
}

/* extras: NULL if the event has none. */
static void report_payment(struct life *l, struct str payment, uint64_t order, int64_t amount,
                           const struct extras *extras)
{
    struct command c = {COMMAND_PAYMENT_REPORT, .key = payment,
                        .payment = {order, amount > 0 ? amount : 0, "EUR"}};
    c.payment.has_extras = extras != NULL;
    c.payment.extras = extras != NULL ? *extras : (struct extras){0};
    (void)submit_for(l, order, c);
}

/* Returns the payment's id. */
static struct str pay(struct life *l, uint64_t order)
{
    struct str payment = str_from(life_new_key(l));
    report_payment(l, payment, order, order_of(l, order).amount, NULL);
    return payment;
}

static void refund_unit(struct life *l, uint64_t order)
{
    struct order_view v = order_of(l, order);
    struct command c = {COMMAND_ORDER_REFUND,
                        .order_refund = {order, one_in(l, 2), .lines_count = 1}};
    c.order_refund.lines[0] = (struct command_line){.sku = str_from(sales_skus[0]), .quantity = 1};
    for (uint32_t i = 0; v.lines_count > 0 && i < l->sale.offers_count; i++) {
        if (str_equal(l->sale.offers[i].sku, v.lines[0].sku)) { /* a text that stays valid */
            c.order_refund.lines[0].sku = l->sale.offers[i].sku;
        }
    }
    (void)submit_for(l, order, c);
}

/* The platform reports how much of a payment has gone back in all. */
static void report_refunded(struct life *l, struct str payment, uint64_t order, int64_t total)
{
    l->now_ms++;
    (void)submit_for(l, order,
                     (struct command){COMMAND_PAYMENT_REFUNDED,
                                      .payment_refunded = {payment, order, total, "EUR",
                                                           T("chargeback"), l->now_ms}});
}

/* Set with the order, changed, reported with the payment, and refunded. */
static void story_extras(struct life *l)
{
    uint64_t order = place_first(l, true);
    set_extras(l, order, some_extras(l, goods_of(l, order)));
    life_ask_again(l);
    if (one_in(l, 3)) {
        struct command replace = {
            COMMAND_ORDER_REPLACE,
            .order_replace = {order, .lines_count = 1, .lines = {{str_from(sales_skus[0]), 1}}}};
        uint64_t next = submit_for(l, order, replace);
        order = next != 0 ? next : order;
    }
    struct str payment = str_from(life_new_key(l));
    struct extras paid = some_extras(l, goods_of(l, order));
    int64_t amount = goods_of(l, order) + extras_sum(&paid);
    if (one_in(l, 2)) { /* the platform leaves them out */
        report_payment(l, payment, order, amount, NULL);
        life_wait_for_deadline(l, one_in(l, 3) ? order : 0);
    }
    bool reported = one_in(l, 2);
    set_extras(l, reported ? 0 : order, paid);
    report_payment(l, payment, order, amount + one_in(l, 8), reported ? &paid : NULL);
    set_extras(l, order, (struct extras){0});
    refund_unit(l, order);
    life_refund_order(l, order, true);
    life_cancel_order(l, order, T(""));
}

static void report_progress(struct life *l, uint64_t order, struct str payment, bool failed)
{
    (void)submit_for(l, order,
                     (struct command){COMMAND_PAYMENT_PROGRESS, T("pay"),
                                      .payment_progress = {order, payment, failed}});
}

/* A debit that arrives, fails or never ends; sometimes after the order's own deadline, or in a sale without the option. */
static void story_payment_under_way(struct life *l)
{
    static const uint64_t timeouts_ms[] = {0, 1000, 1000, 3000};
    l->sale.pending_payment_timeout_ms = timeouts_ms[below(l, ARRAY_COUNT(timeouts_ms))];
    (void)life_put_sale(l);
    uint64_t order = place_first(l, one_in(l, 3));
    int64_t deadline_ms = order_of(l, order).pay_by_ms;
    report_progress(l, order, T("debit-1"), one_in(l, 6));
    report_progress(l, order, T("debit-1"), false);
    report_progress(l, one_in(l, 3) ? order : 0, T("debit-2"), false);
    (void)submit_for(
        l, one_in(l, 2) ? order : 0,
        (struct command){COMMAND_ORDER_CANCEL, T("u:a"), .order_cancel = {order, l->user}});
    (void)submit_for(l, one_in(l, 3) ? order : 0,
                     (struct command){COMMAND_ORDER_EXCHANGE,
                                      .order_exchange = {order, somebody(l), .restock = true}});
    (void)submit_for(
        l, one_in(l, 3) ? order : 0,
        (struct command){COMMAND_ORDER_EXTEND, .order_extend = {order, .extend_ms = 700}});
    life_wait_until(l, one_in(l, 2) && deadline_ms < l->now_ms + 5000 ? deadline_ms : 0);
    if (one_in(l, 2)) {
        report_progress(l, order, T("debit-1"), true);
        report_progress(l, order, T("debit-2"), true);
        report_progress(l, order, T("debit-1"), false);
    }
    life_wait_for_deadline(l, one_in(l, 2) ? order : 0);
    (void)pay(l, order);
    report_progress(l, order, T("debit-1"), true);
    life_refund_order(l, order, true);
}

/* Other units, another user, or both; by the shop or by the buyer. Returns the order that holds the units afterwards. */
static uint64_t exchange(struct life *l, uint64_t order)
{
    static const char *const scopes[] = {"u:a", "u:b", "u:c", "u:d", "u:e"};
    struct order_view v = order_of(l, order);
    struct command c = {COMMAND_ORDER_EXCHANGE, T("k:shop"),
                        .order_exchange = {order, .restock = true}};
    bool by_buyer = v.user.len > 0 && one_in(l, 4);
    if (by_buyer) {
        c.scope = str_from(scopes[one_in(l, 8) ? 0 : v.user.ptr[0] - 'a']);
    } else {
        c.order_exchange.user = one_in(l, 2) ? somebody(l) : T("");
        c.order_exchange.waive_difference = one_in(l, 2);
        c.order_exchange.restock = !one_in(l, 3);
        c.order_exchange.by = str_from(one_in(l, 2) ? "ann" : "");
    }
    if (c.order_exchange.user.len == 0 || one_in(l, 2)) {
        c.order_exchange.lines_count = 1;
        c.order_exchange.lines[0].sku = l->sale.offers[below(l, l->sale.offers_count)].sku;
        c.order_exchange.lines[0].quantity = 1 + below(l, 2);
    }
    uint64_t next = submit_for(l, order, c);
    return next != 0 ? next : order;
}

static void story_exchanges(struct life *l)
{
    l->sale.buyer_exchange_until = one_in(l, 3) ? 0 : l->sale.closes_ms;
    (void)life_put_sale(l);
    uint64_t first = place_first(l, one_in(l, 2));
    first = one_in(l, 2) ? exchange(l, first) : first;
    (void)pay(l, first);
    uint64_t second = exchange(l, first);
    life_ask_again(l);
    uint64_t third = exchange(l, second);
    (void)exchange(l, one_in(l, 3) ? first : 0);
    const uint64_t orders[] = {first, second, third};
    refund_unit(l, one_in(l, 2) ? orders[below(l, 3)] : 0);
    life_refund_order(l, orders[below(l, 3)], one_in(l, 2));
    life_refund_order(l, third, true);
    (void)exchange(l, third);
}

/* A chargeback takes the units, also those of an exchange, and they count as sold again when the money comes back. */
static void story_won_dispute(struct life *l)
{
    uint64_t order = place_first(l, one_in(l, 3));
    struct str payment = pay(l, order);
    int64_t amount = order_of(l, order).amount;
    uint64_t newest = one_in(l, 2) ? exchange(l, order) : order;
    refund_unit(l, one_in(l, 4) ? newest : 0);
    life_refund_order(l, one_in(l, 4) ? order : 0, one_in(l, 2));
    report_refunded(l, payment, order, amount);
    report_refunded(l, payment, order, one_in(l, 2) ? 0 : amount / 2);
    newest = one_in(l, 3) ? exchange(l, newest) : newest;
    report_refunded(l, payment, one_in(l, 3) ? order : 0, amount);
    life_refund_order(l, newest, true);
}

static void put_parts(struct life *l, struct str sku, struct sku_parts parts)
{
    struct command c = {COMMAND_SKU_PUT,
                        .sku_put = {sku, .expected_version = COMMAND_VERSION_ANY, .parts = parts}};
    (void)life_submit(l, &c);
}

static void enter(struct life *l, struct str user, struct str sku, uint32_t quantity)
{
    struct command c = {COMMAND_LINE_ENTER, .line = {l->sale.id, user, {sku, quantity}}};
    (void)life_submit(l, &c);
}

static void leave_all(struct life *l)
{
    for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
        struct command c = {COMMAND_LINE_LEAVE, .line = {l->sale.id, str_from(others[i])}};
        (void)life_submit(l, &c);
    }
}

/* A pack and a kit compete with their own part for the last units. */
static void story_parts(struct life *l)
{
    const struct str a = str_from(sales_skus[0]), b = str_from(sales_skus[1]);
    put_parts(l, T("pack"), (struct sku_parts){1, {{a, 2}}});
    put_parts(l, T("kit"), (struct sku_parts){2, {{a, 1}, {b, 2}}});
    const struct sku_parts wrong[] = {
        {1, {{T("pack"), 1}}}, {1, {{a, 3}}}, {2, {{a, 1}, {a, 1}}}, {1, {{T("none"), 1}}}};
    put_parts(l, one_in(l, 2) ? T("kit") : a, wrong[below(l, ARRAY_COUNT(wrong))]);
    life_adjust_stock(l, "kit", one_in(l, 3));
    struct command_sale whole = l->sale;
    int64_t before = life_available(l);
    l->sale.offers[l->sale.offers_count++] = (struct command_offer){T("pack"), 400, 2, 0};
    l->sale.offers[l->sale.offers_count++] = (struct command_offer){T("kit"), 300, 2, below(l, 2)};
    (void)life_put_sale(l);
    life_adjust_stock(l, sales_skus[0], (int64_t)below(l, 6) - before);
    uint64_t kit = place(
        l, l->user, (struct command_line){.sku = T("kit"), .quantity = 1 + below(l, 2)}, false);
    uint64_t pack =
        place(l, somebody(l), (struct command_line){.sku = T("pack"), .quantity = 1}, false);
    uint64_t single = place(l, somebody(l), (struct command_line){.sku = a, .quantity = 1}, false);
    enter(l, somebody(l), one_in(l, 4) ? T("kit") : T("pack"), 1);
    life_wait_for_deadline(l, one_in(l, 4) ? kit : 0);
    (void)pay(l, kit);
    kit = one_in(l, 2) ? exchange(l, kit) : kit;
    life_cancel_order(l, pack, T(""));
    refund_unit(l, kit);
    life_refund_order(l, kit, one_in(l, 2));
    life_cancel_order(l, single, T(""));
    leave_all(l);
    l->sale = whole;
    (void)life_put_sale(l);
    life_adjust_stock(l, sales_skus[0],
                      before > life_available(l) ? before - life_available(l) : 0);
}

/* A pair waits in front of a single request, and units come back one by one. */
static void story_line_hold(struct life *l)
{
    static const uint64_t holds_ms[] = {0, 1, 60, 600};
    const struct str a = str_from(sales_skus[0]);
    l->sale.line_hold_ms = holds_ms[below(l, ARRAY_COUNT(holds_ms))];
    (void)life_put_sale(l);
    uint64_t first = place_first(l, false), second = life_place_order(l, T("e"), 1);
    int64_t before = life_available(l);
    life_adjust_stock(l, sales_skus[0], before > 0 ? -before : 0);
    enter(l, T("b"), a, 2 + one_in(l, 4));
    enter(l, T("c"), a, 1);
    life_adjust_stock(l, sales_skus[0], 1);
    life_cancel_order(l, life_place_order(l, T("d"), 1), T(""));
    life_wait_until(l, one_in(l, 2) ? l->now_ms + (int64_t)l->sale.line_hold_ms : 0);
    life_cancel_order(l, second, T(""));
    life_wait_until(l, one_in(l, 2) ? l->now_ms + (int64_t)l->sale.line_hold_ms : 0);
    life_cancel_order(l, first, T(""));
    leave_all(l);
    life_adjust_stock(l, sales_skus[0], before > 0 ? before : 0);
}

/* Texts that end in a person's name. Only the person's own credentials and API keys are renamed. */
static void story_erasure(struct life *l)
{
    static const uint8_t actions[] = {COMMAND_SKU_PUT, AUDIT_CREDENTIAL_CREATE, AUDIT_KEY_ADD,
                                      AUDIT_KEY_REMOVE};
    static const char *const names[] = {"support/42", "gateway/42", "shop/42", "node/42"};
    struct command note = {COMMAND_NOTE, .note.action = actions[below(l, ARRAY_COUNT(actions))]};
    note.note.about = str_from(names[below(l, ARRAY_COUNT(names))]);
    note.author = (struct command_author){str_from(names[below(l, ARRAY_COUNT(names))]), T(""),
                                          T("192.0.2.7")};
    (void)life_submit(l, &note);
    struct command erase = {COMMAND_AUTHOR_ERASE,
                            .author_erase = {T("42"), T("erased-2"), PERSON_STAFF}};
    (void)life_submit(l, &erase);
}

void (*const stories_format_5[STORIES_FORMAT_5])(struct life *l) = {
    story_extras, story_payment_under_way, story_exchanges, story_won_dispute,
    story_parts,  story_line_hold,         story_erasure,
};
