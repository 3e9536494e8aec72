/* The losses of orders, payments and refunds. See losses.h.
 *
 * An order that was placed after the backup cannot be brought back, because its id is its place in a log that is gone. Its
 * units are held back. For an order that the backup has, the end of its reservation is repeated: a cancellation frees
 * units that a lost order may have taken, and a payment keeps them from being sold when the order expires. A refund is only
 * listed, because its event may make a shop send the money a second time. The units that it restocked count as a lost
 * delivery, and its command restocks nothing, so the stock is right whether or not anybody runs that command. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "proto/command/reply.h"
#include "proto/record/held_back.h"
#include "proto/record/order_id.h"
#include "tools/ctl/core/shell.h"
#include "tools/ctl/restore/losses.h"

/* What the events of one order say. */
struct history {
    const char *id;
    uint64_t number;
    const json_t *events, *last;
    const json_t *placed, *paid, *ended, *updated; /* the last event of each kind, or NULL */
    bool is_refund_due;                            /* a payment came too late */
};

static bool is_type(const json_t *event, const char *type)
{
    return strcmp(losses_text(event, "type"), type) == 0;
}

static bool is_refund(const json_t *event)
{
    return is_type(event, "order.refunded") || is_type(event, "order.partially_refunded");
}

static struct history read_history(const char *id, const json_t *events)
{
    struct history h = {.id = id, .events = events};
    (void)order_id_parse(str_from(id), &h.number);
    for (size_t i = 0; i < json_array_size(events); i++) {
        h.last = json_array_get(events, i);
        if (is_type(h.last, "order.placed")) {
            h.placed = h.last;
        } else if (is_type(h.last, "order.paid")) {
            h.paid = h.last;
            h.ended = NULL; /* a late payment */
            h.is_refund_due = false;
        } else if (is_type(h.last, "order.refund_due")) {
            h.is_refund_due = true;
        } else if (is_type(h.last, "order.cancelled") || is_type(h.last, "order.expired")) {
            h.ended = h.last;
            h.paid = NULL; /* a free order */
        } else if (is_type(h.last, "order.updated")) {
            h.updated = h.last;
        }
    }
    return h;
}

/* The units of an order line that a refund covers. In format 1 every refund covers the whole order. */
static int64_t refunded_units(const json_t *line)
{
    return losses_number(line, json_object_get(line, "refunded_now") != NULL ? "refunded_now"
                                                                             : "quantity");
}

/* The units of an order line that no refund has put back on sale. */
static int64_t units_kept(const struct history *h, size_t line)
{
    int64_t units =
        losses_number(json_array_get(json_object_get(h->last, "lines"), line), "quantity");
    for (size_t i = 0; i < json_array_size(h->events); i++) {
        const json_t *event = json_array_get(h->events, i);
        if (is_refund(event) && json_is_true(json_object_get(event, "restocked"))) {
            units -= refunded_units(json_array_get(json_object_get(event, "lines"), line));
        }
    }
    return units > 0 ? units : 0;
}

/* ---- orders whose units are held back ---- */

/* Adds the row of an order that the cluster does not have in its last state. */
static void list_order(struct losses *l, const struct history *h, bool holds_units)
{
    const json_t *lines = json_object_get(h->last, "lines");
    const char *reference = losses_text(h->last, "reference");
    struct text t = TEXT_INIT;
    text_appendf(&t, "%s order of %s in %s:", losses_text(h->last, "status"),
                 losses_text(h->last, "user"), losses_text(h->last, "sale"));
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        text_appendf(&t, "%s %" PRId64 " x %s", i > 0 ? "," : "", losses_number(line, "quantity"),
                     losses_text(line, "sku"));
    }
    if (losses_text(h->paid, "payment")[0] != '\0') {
        text_appendf(&t, "; payment %s", losses_text(h->paid, "payment"));
    }
    if (reference[0] != '\0') {
        text_appendf(&t, "; reference %s", reference);
    }
    json_t *row = losses_add(l, "order", h->id, holds_units ? LOSS_HELD_BACK : LOSS_NONE, "%s",
                             text_cstring(&t));
    text_close(&t);
    losses_set_money(row, json_object_get(h->last, "amount"), json_object_get(h->last, "currency"));
    json_object_set_new(row, "order",
                        json_pack("{s:O?, s:O?, s:O?, s:O?, s:O?, s:O?}", "status",
                                  json_object_get(h->last, "status"), "user_id",
                                  json_object_get(h->last, "user"), "sale_id",
                                  json_object_get(h->last, "sale"), "lines", lines, "payment_id",
                                  json_object_get(h->paid, "payment"), "reference",
                                  json_object_get(h->last, "reference")));
    for (size_t i = 0; holds_units && i < json_array_size(lines); i++) {
        const char *sku = losses_text(json_array_get(lines, i), "sku");
        int64_t units = units_kept(h, i);
        char step[32];
        if (units > 0) {
            snprintf(step, sizeof step, "release-%zu", i + 1);
            losses_count(l->units, sku, -units);
            losses_count(l->held_back, sku, units);
            losses_add_command(row, "release_command",
                               "sku adjust --reason '" HELD_BACK_RELEASE
                               "%s' --idempotency-key %s -- %s "
                               "%" PRId64,
                               h->id, losses_key(l, step, h->id), shell_word(sku), units);
        }
    }
}

/* ---- what is repeated ---- */

static enum ctl_exit replay_end(struct losses *l, const struct history *h)
{
    struct command c = {.kind = COMMAND_ORDER_CANCEL,
                        .key = str_from(losses_key(l, "cancel", h->id)),
                        .order_cancel = {.order = h->number, .user = STR_LITERAL("")}};
    struct reply reply;
    /* A refusal means that the order has ended or was paid since the restore. */
    enum ctl_exit rv = l->dry ? CTL_OK : losses_submit(l, &c, &reply);
    losses_add(
        l, "cancellation", h->id, LOSS_REPLAYED, "the order of %s %s", losses_text(h->last, "user"),
        is_type(h->ended, "order.expired") ? "had expired, and is cancelled" : "was cancelled");
    return rv;
}

/* A dry run has no reply that tells the order's status. */
static enum ctl_exit read_order_status(struct losses *l, uint64_t order, struct reply *reply)
{
    Holdfast__GetOrder body = HOLDFAST__GET_ORDER__INIT;
    Holdfast__Response *response;
    body.id = order;
    enum ctl_exit rv = ctl_find(l->ctl, ASK(GET_ORDER, &body, CLIENT_TARGET_LEADER), &response);
    if (rv == CTL_OK && response != NULL) {
        reply->order_status = (uint8_t)response->orders->items[0]->status;
    }
    ctl_free(response);
    return rv;
}

/* *paid: the order has its units. */
static enum ctl_exit replay_payment(struct losses *l, const struct history *h, bool *paid)
{
    const char *payment = losses_text(h->paid, "payment");
    struct command c = {
        .kind = COMMAND_PAYMENT_APPLY,
        .scope = STR_LITERAL("pay"),
        .key = str_from(payment[0] != '\0' ? payment : losses_key(l, "pay", h->id)),
        .payment = {.order = h->number, .amount = losses_number(h->paid, "amount")}};
    struct reply reply;
    (void)str_copy(c.payment.currency, sizeof c.payment.currency,
                   str_from(losses_text(h->paid, "currency")));
    /* An expired order accepts a payment that was sent in time. */
    if (l->format >= command_kind_format(COMMAND_PAYMENT_REPORT) &&
        clock_parse_rfc3339(str_from(losses_text(h->paid, "paid_at")), &c.payment.paid_ms) == 0) {
        c.kind = COMMAND_PAYMENT_REPORT;
        c.payment.event = c.payment.unreadable = STR_LITERAL("");
    }
    enum ctl_exit rv = losses_submit(l, &c, &reply);
    rv = rv == CTL_OK && l->dry ? read_order_status(l, h->number, &reply) : rv;
    *paid = reply.result == RESULT_OK && reply.order_status != ORDER_REFUND_DUE;
    if (*paid) {
        json_t *row = losses_add(l, "payment", h->id, LOSS_REPLAYED, "%s paid with payment %s",
                                 losses_text(h->last, "user"), payment);
        losses_set_money(row, json_object_get(h->paid, "amount"),
                         json_object_get(h->paid, "currency"));
    }
    return rv;
}

/* ---- what a person repeats ---- */

static void write_refund_options(struct text *t, const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    bool partial = is_type(event, "order.partially_refunded"), has_units = false;
    for (size_t i = 0; partial && i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        if (losses_number(line, "refunded_now") > 0) {
            has_units = true;
            text_appendf(t, " --line %s=%" PRId64, shell_word(losses_text(line, "sku")),
                         losses_number(line, "refunded_now"));
        }
    }
    if (partial && !has_units) {
        text_appendf(t, " --amount %" PRId64, losses_number(event, "refunded_now"));
    }
    if (losses_text(event, "reason")[0] != '\0') {
        text_appendf(t, " --reason=%s", shell_word(losses_text(event, "reason")));
    }
}

static void count_restocked(struct losses *l, const json_t *event)
{
    const json_t *lines = json_object_get(event, "lines");
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const json_t *line = json_array_get(lines, i);
        if (refunded_units(line) > 0) {
            losses_count(l->units, losses_text(line, "sku"), refunded_units(line));
        }
    }
}

/* in_cluster: the cluster has the order as it was before the refund. */
static void list_refund(struct losses *l, const struct history *h, const json_t *event,
                        bool in_cluster)
{
    const json_t *amount = json_object_get(event, "refunded_now");
    bool reversed = json_integer_value(amount) < 0;
    const char *by = losses_text(event, "by");
    bool restocked = in_cluster && !reversed && json_is_true(json_object_get(event, "restocked"));
    json_t *row = losses_add(
        l, "refund", h->id, in_cluster ? LOSS_MANUAL : LOSS_NONE, "%s%s%s%s",
        reversed ? "a refund was reversed: resend the platform's event" : "the order was refunded",
        by[0] != '\0' && !reversed ? " by " : "", reversed ? "" : by,
        restocked ? "; its restocked units are included in the stock rows" : "");
    if (restocked) {
        count_restocked(l, event);
    }
    losses_set_money(row, amount != NULL ? amount : json_object_get(event, "amount"),
                     json_object_get(event, "currency"));
    if (in_cluster && !reversed) {
        struct text options = TEXT_INIT;
        char step[40];
        snprintf(step, sizeof step, "refund-%" PRId64, losses_number(event, "sequence"));
        write_refund_options(&options, event);
        losses_add_command(row, "command", "order refund %s%s --idempotency-key %s", h->id,
                           text_cstring(&options), losses_key(l, step, h->id));
        text_close(&options);
    }
}

static enum ctl_exit list_update(struct losses *l, const struct history *h)
{
    Holdfast__GetOrder body = HOLDFAST__GET_ORDER__INIT;
    Holdfast__Response *response;
    body.id = h->number;
    enum ctl_exit rv = ctl_find(l->ctl, ASK(GET_ORDER, &body, CLIENT_TARGET_LEADER), &response);
    if (rv != CTL_OK || response == NULL) {
        return rv;
    }
    const Holdfast__Order *order = response->orders->items[0];
    const char *pay_by = losses_text(h->updated, "pay_by");
    const char *reference = losses_text(h->updated, "reference");
    const char *note = losses_text(h->updated, "note");
    char present[CLOCK_RFC3339_SIZE];
    clock_format_rfc3339(order->pay_by_ms, present);
    if (h->paid == NULL && h->ended == NULL && order->status == ORDER_PENDING_PAYMENT &&
        strcmp(pay_by, present) > 0) {
        json_t *row = losses_add(l, "order_change", h->id, LOSS_MANUAL,
                                 "the payment deadline was extended to %s", pay_by);
        losses_add_command(row, "command", "order extend %s --until %s --idempotency-key %s", h->id,
                           shell_word(pay_by), losses_key(l, "extend", h->id));
    }
    if (strcmp(reference, order->reference) != 0 || strcmp(note, order->note) != 0) {
        json_t *row =
            losses_add(l, "order_change", h->id, LOSS_MANUAL, "the reference or note was changed");
        losses_add_command(row, "command", "order set %s --reference=%s", h->id,
                           shell_word(reference));
        if (strcmp(note, order->note) != 0) {
            losses_add_command(row, "command", "order set %s --note=%s", h->id, shell_word(note));
        }
    }
    ctl_free(response);
    return CTL_OK;
}

/* A payment that paid no order. Its money has to go back, or has gone back since. */
static void list_returnable(struct losses *l, const char *id, const json_t *event)
{
    bool lost = json_is_true(json_object_get(event, "lost"));
    bool returned = is_type(event, "payment.returned");
    json_t *row = losses_add(
        l, "payment", id, lost && returned ? LOSS_NONE : LOSS_MANUAL, "%s",
        returned ? "the payment paid no order, and was returned"
        : is_type(event, "payment.partially_returned")
            ? "the payment paid no order, and was returned in part: resend the platform's events"
            : "the payment paid no order: return it at the payment platform");
    losses_set_money(row, json_object_get(event, "paid_amount"),
                     json_object_get(event, "paid_currency"));
    if (returned && !lost) {
        losses_add_command(row, "command", "payment returned -- %s", shell_word(id));
    }
}

/* ---- all orders ---- */

static enum ctl_exit settle_order(struct losses *l, const struct history *h)
{
    bool in_cluster = h->placed == NULL;
    enum ctl_exit rv = CTL_OK;
    if (in_cluster && h->paid != NULL) {
        rv = replay_payment(l, h, &in_cluster);
    }
    if (rv == CTL_OK && !in_cluster) {
        list_order(l, h, h->ended == NULL);
    }
    /* After the end of a reservation a refund is that of a late payment, which list_returnable has. */
    bool has_ended = h->ended != NULL || h->is_refund_due;
    for (size_t i = 0; rv == CTL_OK && !has_ended && i < json_array_size(h->events); i++) {
        const json_t *event = json_array_get(h->events, i);
        if (is_refund(event)) {
            list_refund(l, h, event, in_cluster);
        }
    }
    return rv == CTL_OK && in_cluster && h->updated != NULL ? list_update(l, h) : rv;
}

enum ctl_exit losses_settle_orders(struct losses *l)
{
    enum ctl_exit rv = CTL_OK;
    const char *id;
    json_t *value;
    /* Cancellations come first, because a late payment may need their units. */
    json_object_foreach(l->orders, id, value)
    {
        struct history h = read_history(id, value);
        if (rv == CTL_OK && h.placed == NULL && h.ended != NULL) {
            rv = replay_end(l, &h);
        }
    }
    json_object_foreach(l->orders, id, value)
    {
        struct history h = read_history(id, value);
        /* A lost rehearsal order is no purchase. */
        if (rv == CTL_OK && (h.placed == NULL || json_object_get(h.last, "rehearsal") == NULL)) {
            rv = settle_order(l, &h);
        }
    }
    json_object_foreach(l->returnable, id, value)
    {
        list_returnable(l, id, value);
    }
    return rv;
}
