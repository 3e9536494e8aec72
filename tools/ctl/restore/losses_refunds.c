/* The losses of refunds, and of payments that paid no order. See losses.h.
 *
 * A refund is only listed, because its event may make a shop send the money a second time. The units that it restocked
 * count as a lost delivery, and its command restocks nothing, so the stock is right whether or not anybody runs that command.
 *
 * A refund that the payment platform reported is repeated as such a report, with the time of its event. It keeps its author,
 * and a dispute that is won later can still reverse it. Consecutive reports of one order become one row with their net result. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "tools/ctl/core/money.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

#define PLATFORM "platform" /* the author of the refunds that the payment platform reports */

void losses_count_refunded(const struct losses *l, json_t *counts, const json_t *event,
                           int64_t factor)
{
    const json_t *line = json_array_get(json_object_get(event, "lines"), 0);
    losses_count_lines(l, counts, event,
                       json_object_get(line, "refunded_now") != NULL ? "refunded_now" : "quantity",
                       factor);
}

json_t *losses_refunded_lines(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    bool is_stated = json_object_get(json_array_get(lines, 0), "refunded_now") != NULL;
    json_t *refunded = json_array();
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        json_int_t units = losses_number(line, is_stated ? "refunded_now" : "quantity");
        if (units > 0) {
            json_array_append_new(refunded, json_pack("{s:s, s:I}", "sku", losses_text(line, "sku"),
                                                      "quantity", units));
        }
    }
    return refunded;
}

/* ---- refunds that the platform reported ---- */

/* What the platform reports: how much of a payment was refunded in total at some time. */
struct platform_total {
    const char *payment, *order, *currency, *reason;
    int64_t amount;
    int64_t as_of_ms;
    const char *key; /* NULL: it writes no units off, or may cancel missing ones */
};

static int64_t time_of(const json_t *event)
{
    int64_t ms = 0;
    (void)clock_parse_rfc3339(str_from(losses_text(event, "occurred_at")), &ms);
    return ms;
}

static void add_total_command(struct losses *l, json_t *row, const struct platform_total *total)
{
    struct text options = TEXT_INIT;
    if (total->order[0] != '\0') {
        text_appendf(&options, " --order %s", shell_word(total->order));
    }
    char time[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(total->as_of_ms, time);
    text_appendf(&options, " --as-of %s", time);
    if (total->reason[0] != '\0') {
        text_appendf(&options, " --reason=%s", shell_word(total->reason));
    }
    if (total->key != NULL) {
        text_appendf(&options, " --idempotency-key %s", total->key);
    }
    text_appendf(&options, " -- %s", shell_word(total->payment));
    struct text typed = TEXT_INIT, step = TEXT_INIT;
    char amount[MONEY_TEXT_SIZE];
    text_appendf(&typed, "payment refunded --total %s --currency %s%s",
                 money_spell(total->amount, total->currency, amount), shell_word(total->currency),
                 text_cstring(&options));
    text_appendf(&step, "payment refunded --total %" PRId64 " --currency %s%s", total->amount,
                 shell_word(total->currency), text_cstring(&options));
    losses_add_command_with_amounts(row, text_cstring(&typed), text_cstring(&step));
    text_close(&typed);
    text_close(&step);
    losses_expect(l, row,
                  json_pack("{s:s, s:s}", "action", "payment.refunded", "order", total->order));
    text_close(&options);
}

/* Missing units leave an order in a refund of their own before the last one, so that a won dispute does not bring them back. A booked
 * report would not repeat that, so this refund is listed like one of the shop. */
static bool is_of_missing_units(const struct losses *l, const json_t *event)
{
    json_t *lines = losses_refunded_lines(event);
    bool has_units = json_array_size(lines) > 0;
    json_decref(lines);
    return has_units && losses_is_type(event, "order.partially_refunded") &&
           losses_is_booked(l, event);
}

static bool is_report(const struct losses *l, const json_t *event)
{
    return losses_is_refund(event) && strcmp(losses_text(event, "by"), PLATFORM) == 0 &&
           !is_of_missing_units(l, event);
}

/* Returns the first of the consecutive reports that end with this one, or NULL if another report follows it. */
static const json_t *find_first_report(const struct losses *l, const json_t *events,
                                       const json_t *last)
{
    const json_t *first = NULL;
    bool is_after = false;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (!losses_is_refund(event) && !losses_is_type(event, "order.exchanged") &&
            !losses_is_listed_shipment(event)) {
            continue;
        }
        if (is_after) {
            return is_report(l, event) ? NULL : first;
        }
        if (!is_report(l, event)) {
            first = NULL;
        } else if (first == NULL) {
            first = event;
        }
        is_after = event == last;
    }
    return first;
}

static const char *describe_reports(int64_t change)
{
    if (change > 0) {
        return "the order was refunded by " PLATFORM;
    }
    return change < 0 ? "a refund was reversed by " PLATFORM
                      : "the order was refunded by " PLATFORM ", and the refund was reversed";
}

/* Such units were never on sale in between, so nothing is held back. */
bool losses_restores_units(const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    bool any = false;
    for (size_t i = 0; i < json_array_size(lines); i++) {
        any = any || losses_number(json_array_get(lines, i), "refunded_now") < 0;
    }
    return any;
}

static void list_reports(struct losses *l, const char *order, const json_t *last,
                         const json_t *units, bool in_cluster)
{
    /* After an exchange, PostgreSQL can lack the event of the order that has the money. */
    bool has_money = strcmp(losses_text(last, "order"), order) == 0;
    const json_t *first =
        has_money ? find_first_report(l, json_object_get(l->orders, order), last) : last;
    if (first == NULL) {
        return;
    }
    int64_t before = losses_number(first, "refunded_amount") - losses_number(first, "refunded_now");
    int64_t after = losses_number(last, "refunded_amount");
    const char *payment = has_money ? losses_text(l->payments, order) : "";
    json_t *row = losses_add(
        l, "refund", order, in_cluster ? LOSS_MANUAL : LOSS_NONE, "%s%s%s",
        describe_reports(has_money ? after - before : 1),
        after < before && losses_restores_units(units) ? ", and its units count as sold again" : "",
        in_cluster && payment[0] == '\0' ? ": resend the payment platform's event" : "");
    ctl_put_money(row, after - before, losses_text(last, "currency"));
    losses_set_change(row, "payment.refunded", "{s:o, s:o?, s:o, s:o, s:o, s:b}", "payment_id",
                      ctl_text_or_null(payment), "refunded_total",
                      has_money ? json_integer(after) : NULL, "as_of", ctl_json_time(time_of(last)),
                      "reason", ctl_text_or_null(losses_text(last, "reason")), "lines",
                      losses_refunded_lines(units), "sold_again",
                      after < before && losses_restores_units(units));
    if (in_cluster && payment[0] == '\0') {
        losses_set_obstacle(row, "payment_unknown");
        losses_add_task(row, "resend_payment_events");
    }
    if (!in_cluster || payment[0] == '\0') {
        return;
    }
    struct platform_total total = {.payment = payment,
                                   .order = order,
                                   .currency = losses_text(last, "currency"),
                                   .reason = "",
                                   .amount = before,
                                   .as_of_ms = time_of(last) - 1};
    /* Only a reported total can fall, and the report of a refund that the shop had recorded leaves no event. */
    if (after < before) {
        add_total_command(l, row, &total);
    }
    total.reason = losses_text(last, "reason");
    total.amount = after;
    total.as_of_ms = time_of(last);
    if (losses_is_booked(l, last)) {
        char step[40];
        snprintf(step, sizeof step, "report-%" PRId64, losses_number(last, "sequence"));
        total.key = losses_refund_key(l, last, step, order);
    }
    add_total_command(l, row, &total);
}

/* ---- refunds that the shop recorded ---- */

static bool is_goodwill(const json_t *event)
{
    return json_is_true(json_object_get(event, "goodwill"));
}

/* currency: see money_spell. */
static void write_refund_options(struct text *t, const json_t *money, const json_t *units,
                                 const char *currency)
{
    const json_t *lines = json_object_get(units, "lines");
    bool partial = losses_is_type(money, "order.partially_refunded"), has_units = false;
    for (size_t i = 0; partial && i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        if (losses_number(line, "refunded_now") > 0) {
            has_units = true;
            text_appendf(t, " --line %s=%" PRId64, shell_word(losses_text(line, "sku")),
                         losses_number(line, "refunded_now"));
        }
    }
    if (has_units) {
        text_appendf(t, losses_took_shipped_first(units, NULL) ? " --shipped" : " --unshipped");
    }
    if (has_units || !partial) {
        text_appendf(t, " --no-restock");
    }
    if (partial || is_goodwill(money)) {
        char amount[MONEY_TEXT_SIZE];
        text_appendf(t, " --amount %s",
                     money_spell(losses_number(money, "refunded_now"), currency, amount));
    }
    if (losses_text(money, "reason")[0] != '\0') {
        text_appendf(t, " --reason=%s", shell_word(losses_text(money, "reason")));
    }
    if (is_goodwill(money)) {
        text_appendf(t, " --goodwill");
    }
}

static void add_refund_command(struct losses *l, json_t *row, const char *order,
                               const json_t *money, const json_t *units)
{
    struct text words[] = {TEXT_INIT, TEXT_INIT};
    const char *const currencies[] = {losses_text(money, "currency"), nullptr};
    char step[40];
    snprintf(step, sizeof step, "refund-%" PRId64, losses_number(money, "sequence"));
    for (size_t i = 0; i < ARRAY_COUNT(words); i++) {
        text_appendf(&words[i], "order refund %s", order);
        write_refund_options(&words[i], money, units, currencies[i]);
        text_appendf(&words[i], " --idempotency-key %s", losses_refund_key(l, units, step, order));
    }
    losses_add_command_with_amounts(row, text_cstring(&words[0]), text_cstring(&words[1]));
    losses_expect(l, row,
                  json_pack("{s:s, s:s, s:O}", "action", "order.refund", "order", order, "amount",
                            json_object_get(row, "amount")));
    text_close(&words[0]);
    text_close(&words[1]);
}

static bool is_restocked_by_clearing(const json_t *event)
{
    return json_object_get(event, "rehearsal") != NULL;
}

bool losses_is_lost_delivery(const json_t *event)
{
    return json_is_true(json_object_get(event, "restocked")) && !is_restocked_by_clearing(event);
}

/* A restock after the order's last refund makes its units count as sold again, and refunds them anew without money
 * (engine/refunds/order_restock.c). These events become one row. Returns whether this event is one of them. */
static bool list_restock(struct losses *l, const char *order, const json_t *event, bool in_cluster)
{
    if (losses_restores_units(event)) {
        json_object_set_new(l->restocking, order, json_true());
        bool is_counted = in_cluster && !is_restocked_by_clearing(event);
        json_t *row = losses_add(
            l, "refund", order, LOSS_NONE, "units were restocked after the refund%s",
            is_counted ? "; they are included in the stock rows, so do not restock them again"
                       : "");
        losses_set_change(row, "order.restock", "{s:b}", "in_stock_rows", is_counted);
    }
    if (json_object_get(l->restocking, order) == NULL) {
        return false;
    }
    if (in_cluster && losses_is_lost_delivery(event)) {
        losses_count_refunded(l, l->returned, event, 1);
    }
    if (losses_is_type(event, "order.refunded")) {
        json_object_del(l->restocking, order);
    }
    return true;
}

void losses_list_refund(struct losses *l, const char *order, const json_t *money,
                        const json_t *units, bool in_cluster)
{
    if (is_report(l, money)) {
        list_reports(l, order, money, units, in_cluster);
        return;
    }
    if (list_restock(l, order, units, in_cluster)) {
        return;
    }
    const json_t *amount = json_object_get(money, "refunded_now");
    const char *by = losses_text(money, "by");
    bool restocked = in_cluster && losses_is_lost_delivery(units);
    json_t *row =
        losses_add(l, "refund", order, in_cluster ? LOSS_MANUAL : LOSS_NONE,
                   "the order was refunded%s%s%s", by[0] != '\0' ? " by " : "", by,
                   restocked ? "; its restocked units are included in the stock rows" : "");
    losses_set_change(
        row, "order.refund", "{s:o, s:o, s:o, s:b, s:b}", "by", ctl_text_or_null(by), "reason",
        ctl_text_or_null(losses_text(money, "reason")), "lines", losses_refunded_lines(units),
        "partial", losses_is_type(money, "order.partially_refunded"), "in_stock_rows", restocked);
    losses_add_details(row, "{s:b}", "goodwill", is_goodwill(money));
    if (restocked) {
        losses_count_refunded(l, l->returned, units, 1);
    }
    losses_set_money(row, amount != NULL ? amount : json_object_get(money, "amount"),
                     json_object_get(money, "currency"));
    if (in_cluster) {
        add_refund_command(l, row, order, money, units);
    }
}

/* ---- payments that paid no order ---- */

static void set_returnable_change(json_t *row, const json_t *event, bool lost)
{
    const char *review = losses_text(event, "review_reason");
    bool returned = losses_is_type(event, "payment.returned");
    bool in_part = losses_is_type(event, "payment.partially_returned");
    json_int_t total = 0;
    if (returned || in_part) {
        total = losses_number(event, in_part ? "refunded_amount" : "paid_amount");
    }
    losses_set_change(row, lost ? "payment.unapplied" : "payment.returned",
                      "{s:o, s:o, s:b, s:I, s:o}", "order_id",
                      ctl_text_or_null(losses_text(event, "order")), "review_reason",
                      ctl_text_or_null(review), "returned", returned, "refunded_total", total,
                      "as_of", ctl_json_time(time_of(event)));
    if (lost && in_part) {
        losses_add_task(row, "resend_payment_events");
    } else if (lost && !returned) {
        losses_add_task(row, review[0] != '\0' ? "review_payment" : "return_payment");
    }
}

void losses_list_returnable(struct losses *l, const char *id, const json_t *event)
{
    bool lost = json_is_true(json_object_get(event, "lost"));
    bool returned = losses_is_type(event, "payment.returned");
    bool in_part = losses_is_type(event, "payment.partially_returned");
    bool is_debt = strcmp(losses_text(event, "reason"), "REFUND_FAILED") == 0;
    const char *state = ": return it at the payment platform, unless it has been refunded there";
    if (is_debt) {
        state = ": send the money to the buyer, unless you have done so";
    } else if (strcmp(losses_text(event, "review_reason"), "OTHER_HISTORY") == 0) {
        state = ", unless the other history took it: check your own records before you return it";
    } else if (losses_text(event, "review_reason")[0] != '\0') {
        state = ", unless you do not owe it: check your own records before you return it";
    }
    if (returned) {
        state = ", and was returned";
    } else if (in_part) {
        state = lost ? ", and was returned in part: resend the platform's events"
                     : ", and the platform has reported another refunded total";
    }
    json_t *row = losses_add(l, "payment", id, lost && returned ? LOSS_NONE : LOSS_MANUAL, "%s%s",
                             is_debt ? "a refund failed" : "the payment paid no order", state);
    losses_set_money(row, json_object_get(event, "paid_amount"),
                     json_object_get(event, "paid_currency"));
    set_returnable_change(row, event, lost);
    const char *first = losses_text(event, "duplicate_of");
    if (first[0] != '\0') {
        losses_describe(row, "; order %s was paid in both histories, and keeps payment %s",
                        losses_text(event, "order"), first);
        losses_add_details(row, "{s:s}", "duplicate_of", first);
    }
    if (lost) {
        return;
    }
    if (in_part || strcmp(losses_text(event, "returned_by"), PLATFORM) == 0) {
        const struct platform_total total = {
            .payment = id,
            .order = losses_text(event, "order"),
            .currency = losses_text(event, "paid_currency"),
            .reason = "",
            .amount = losses_number(event, in_part ? "refunded_amount" : "paid_amount"),
            .as_of_ms = time_of(event)};
        add_total_command(l, row, &total);
    } else {
        losses_add_command(row, "command", "payment returned -- %s", shell_word(id));
        losses_expect(l, row, json_pack("{s:s, s:s}", "action", "payment.returned", "about", id));
    }
}
