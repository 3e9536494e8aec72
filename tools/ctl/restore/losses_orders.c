/* The losses of orders and their payments. See losses.h.
 *
 * An order that was placed after the backup cannot be brought back, because its id is its place in a log that is gone. Its
 * units are held back. For an order that the backup has, the end of its reservation is repeated: a cancellation frees
 * units that a lost order may have taken, and a payment keeps them from being sold when the order expires. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "proto/command/reply.h"
#include "proto/record/order_id.h"
#include "proto/recovery/held_back.h"
#include "proto/recovery/restore_key.h"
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

static struct history read_history(const char *id, const json_t *events)
{
    struct history h = {.id = id, .events = events};
    (void)order_id_parse(str_from(id), &h.number);
    for (size_t i = 0; i < json_array_size(events); i++) {
        h.last = json_array_get(events, i);
        if (losses_is_type(h.last, "order.placed") ||
            losses_is_type(h.last, "order.exchange_placed")) {
            h.placed = h.last;
        } else if (losses_is_type(h.last, "order.paid")) {
            h.paid = h.last;
            h.ended = NULL; /* a late payment */
            h.is_refund_due = false;
        } else if (losses_is_type(h.last, "order.refund_due")) {
            h.is_refund_due = true;
        } else if (losses_is_type(h.last, "order.cancelled") ||
                   losses_is_type(h.last, "order.expired")) {
            h.ended = h.last;
            h.paid = NULL; /* a free order */
        } else if (losses_is_type(h.last, "order.updated") ||
                   (h.updated != NULL && losses_is_shipment(h.last))) {
            h.updated = h.last; /* a shipment closes the order to exchanges */
        }
    }
    return h;
}

/* ---- orders whose units are held back ---- */

/* Takes out the units that an exchange has restocked or passed on. The others have left the stock, and stay off sale. So do
 * all of them if the new order has not reached PostgreSQL. */
static void subtract_exchanged(const struct losses *l, json_t *kept, const json_t *event)
{
    const json_t *next =
        losses_find_event(l, losses_text(event, "replaced_by"), "order.exchange_placed");
    if (next != NULL && json_is_true(json_object_get(event, "restocked"))) {
        losses_count_lines(l, kept, event, "refunded_now", -1);
    } else {
        losses_count_passed_on(l, kept, event, next, -1);
    }
}

/* Returns the units of each SKU that the order took, and that are neither on sale again nor those of another order. */
static json_t *units_kept(const struct losses *l, const struct history *h)
{
    json_t *kept = json_object();
    losses_count_lines(l, kept, h->last, "quantity", 1);
    for (size_t i = 0; i < json_array_size(h->events); i++) {
        const json_t *event = json_array_get(h->events, i);
        if (losses_is_refund(event) && json_is_true(json_object_get(event, "restocked"))) {
            losses_count_refunded(l, kept, event, -1);
        } else if (losses_is_type(event, "order.exchanged")) {
            subtract_exchanged(l, kept, event);
        }
    }
    losses_count_cancelled(l, kept, h->id, -1);
    return kept;
}

/* Returns the units of each SKU that the order still holds, and that are on the shelf. */
static json_t *units_unshipped(const struct losses *l, const struct history *h,
                               const json_t *shipped)
{
    json_t *units = json_object();
    losses_count_lines(l, units, h->last, "quantity", 1);
    losses_count_lines(l, units, shipped, "quantity", -1);
    for (size_t i = 0; i < json_array_size(h->events); i++) {
        losses_count_lines(l, units, json_array_get(h->events, i), "refunded_now", -1);
    }
    return units;
}

/* Shipped and written-off units stay off sale, but they are not on hand. Removes them from `kept`, and takes them off sale. */
static void subtract_departed(struct losses *l, const struct history *h, json_t *kept)
{
    json_t *shipped = json_pack("{s:o}", "lines", losses_shipped_lines(h->events));
    json_t *departed = json_object(), *unshipped = units_unshipped(l, h, shipped), *value;
    const char *sku;
    losses_count_lines(l, departed, shipped, "quantity", 1);
    json_object_foreach(kept, sku, value)
    {
        int64_t units = losses_number(departed, sku) +
                        losses_number(json_object_get(l->written_off, h->id), sku) -
                        losses_number(json_object_get(l->written_back, h->id), sku);
        if (units <= 0) {
            continue;
        }
        losses_count(l->units, sku, -units);
        losses_count(l->departed, sku, units);
        /* After a count, a won dispute has taken written-off units from the stock again. */
        int64_t left = json_integer_value(value) - units, least = losses_number(unshipped, sku);
        json_integer_set(value, left > least ? left : least);
    }
    json_decref(departed);
    json_decref(unshipped);
    json_decref(shipped);
}

static void hold_back(struct losses *l, const struct history *h, json_t *row)
{
    json_t *kept = units_kept(l, h), *value;
    /* Before shipments, an earlier release has recorded written-off units as withheld. */
    if (!l->origin.is_half_settled || l->has_shipments) {
        subtract_departed(l, h, kept);
    }
    const char *sku;
    size_t number = 0;
    json_object_foreach(kept, sku, value)
    {
        int64_t units = json_integer_value(value);
        char step[32];
        snprintf(step, sizeof step, "release-%zu", ++number);
        if (units > 0) {
            losses_count(l->units, sku, -units);
            losses_count(l->held_back, sku, units);
            losses_count(losses_object(losses_object(row, "details"), "held_back"), sku, units);
            losses_add_command(row, "release_command",
                               "sku adjust --reason '" HELD_BACK_RELEASE
                               "%.*s' --idempotency-key %s -- %s "
                               "%" PRId64,
                               ORDER_ID_TEXT_SIZE - 1, /* without the suffix of a reused id */
                               h->id, losses_key(l, step, h->id), shell_word(sku), units);
        }
    }
    json_decref(kept);
}

static void describe_shipped(json_t *row, const struct history *h)
{
    json_t *shipped = json_pack("{s:o}", "lines", losses_shipped_lines(h->events));
    struct text t = TEXT_INIT;
    losses_write_lines(&t, shipped);
    if (t.len > 0) {
        losses_describe(row, "; already shipped, and not held back: %s", text_cstring(&t));
    }
    losses_add_details(row, "{s:O}", "shipped", json_object_get(shipped, "lines"));
    text_close(&t);
    json_decref(shipped);
}

/* Adds the row of an order that the cluster does not have in its last state. */
static void list_order(struct losses *l, const struct history *h, bool holds_units)
{
    const char *reference = losses_text(h->last, "reference");
    const json_t *exchanged = losses_find_event(l, h->id, "order.exchanged");
    struct text t = TEXT_INIT;
    text_appendf(&t, "%s order of %s in %s: ", losses_text(h->last, "status"),
                 losses_text(h->last, "user"), losses_text(h->last, "sale"));
    losses_write_lines(&t, h->last);
    if (losses_text(h->paid, "payment")[0] != '\0') {
        text_appendf(&t, "; payment %s", losses_text(h->paid, "payment"));
    }
    if (json_object_get(h->placed, "from_line") != NULL) {
        text_appendf(&t, "; served from the waiting line");
    }
    if (json_object_get(h->last, "payment_pending") != NULL) {
        text_appendf(&t, "; a payment is pending");
    }
    if (json_object_get(h->last, "exchanges_closed") != NULL) {
        text_appendf(&t, "; closed to its buyer's exchanges");
    }
    if (json_object_get(h->last, "paid_with") != NULL) {
        text_appendf(&t, "; paid with order %s", losses_text(h->last, "paid_with"));
    }
    if (exchanged != NULL) {
        text_appendf(&t, "; exchanged for order %s", losses_text(exchanged, "replaced_by"));
    }
    if (reference[0] != '\0') {
        text_appendf(&t, "; reference %s", reference);
    }
    json_t *row = losses_add(l, "order", h->id, holds_units ? LOSS_HELD_BACK : LOSS_NONE, "%s",
                             text_cstring(&t));
    text_close(&t);
    losses_set_money(row, json_object_get(h->last, "amount"), json_object_get(h->last, "currency"));
    losses_set_order(row, h->last, h->paid);
    losses_set_change(row, "order.place", "{s:b, s:b, s:O?, s:{}}", "from_line",
                      json_object_get(h->placed, "from_line") != NULL, "exchanges_closed",
                      json_object_get(h->last, "exchanges_closed") != NULL, "replaced_by",
                      json_object_get(exchanged, "replaced_by"), "held_back");
    describe_shipped(row, h);
    if (h->placed == NULL && json_array_size(l->strays) > 0) { /* the other history has ended it */
        losses_describe(row, "; the cluster lists its payment for refund, so ship it only if you "
                             "keep the money and mark the payment as returned");
        losses_add_task(row, "review_payment");
    }
    if (holds_units) {
        hold_back(l, h, row);
    } else if (losses_is_type(h->ended, "order.expired")) {
        losses_describe(row, "; its units are on sale, so check for a late payment");
        losses_add_task(row, "check_late_payment");
    }
    if (exchanged != NULL && losses_text(row, "release_command")[0] == '\0') {
        losses_set_action(row, LOSS_NONE); /* the next order has the units */
    }
}

/* Subtracts the order's units from the shortages. Returns whether it had any of these SKUs. */
static bool covers_shortage(const struct losses *l, const char *id, json_t *shortages)
{
    struct history h = read_history(id, json_object_get(l->orders, id));
    json_t *kept = units_kept(l, &h), *units;
    const char *sku;
    bool any = false;
    json_object_foreach(kept, sku, units)
    {
        if (json_integer_value(units) > 0 && losses_number(shortages, sku) > 0) {
            losses_count(shortages, sku, -json_integer_value(units));
            any = true;
        }
    }
    json_decref(kept);
    return any;
}

void losses_mark_short_orders(const struct losses *l, json_t *rows)
{
    json_t *shortages = json_deep_copy(l->short_skus);
    for (size_t i = json_array_size(rows); json_object_size(shortages) > 0 && i-- > 0;) {
        json_t *row = json_array_get(rows, i);
        if (strcmp(losses_text(row, "action"), "held_back") == 0 &&
            covers_shortage(l, losses_text(row, "id"), shortages)) {
            losses_set_action(row, LOSS_MANUAL);
            losses_describe(row, "; its units are not in stock, so they could not be held back"
                                 "; release it only together with the write-off in the SKU's row");
            losses_set_obstacle(row, "not_in_stock");
        }
    }
    json_decref(shortages);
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
    json_t *row = losses_add(
        l, "cancellation", h->id, LOSS_REPLAYED, "the order of %s %s", losses_text(h->last, "user"),
        losses_is_type(h->ended, "order.expired") ? "had expired, and is cancelled"
                                                  : "was cancelled");
    losses_set_change(row, "order.cancel", "{s:s, s:b}", "user_id", losses_text(h->last, "user"),
                      "expired", losses_is_type(h->ended, "order.expired"));
    return rv;
}

/* A dry run has no reply that tells the order's status. */
static enum ctl_exit read_order_status(struct losses *l, const char *order, struct reply *reply)
{
    Holdfast__Response *response;
    enum ctl_exit rv = losses_find_order(l, order, &response);
    if (rv == CTL_OK && response != NULL) {
        reply->order_status = (uint8_t)response->orders->items[0]->status;
    }
    ctl_free(response);
    return rv;
}

/* The labels borrow from the event. One that was escaped before the database was converted to UTF8 can be too long. */
static void read_extras(const json_t *event, struct extras *out)
{
    const json_t *extras = json_object_get(event, "extras");
    for (out->count = 0; out->count < json_array_size(extras) && out->count < EXTRAS_MAX;
         out->count++) {
        const json_t *extra = json_array_get(extras, out->count);
        struct str label =
            str_utf8_prefix(str_from(losses_text(extra, "label")), EXTRA_LABEL_SIZE_MAX);
        out->items[out->count] = (struct extra){label, losses_number(extra, "amount")};
    }
}

/* *paid: the order has its units. */
static enum ctl_exit replay_payment(struct losses *l, const struct history *h, bool *paid)
{
    const char *payment = losses_text(h->paid, "payment");
    struct command c = {.kind = COMMAND_PAYMENT_REPORT,
                        .scope = STR_LITERAL("pay"),
                        .key = str_from(payment[0] != '\0' ? payment : losses_key(l, "pay", h->id)),
                        .payment = {.order = h->number,
                                    .amount = losses_number(h->paid, "amount"),
                                    .event = restore_key_payment_event(),
                                    .unreadable = STR_LITERAL(""),
                                    .has_extras = true,
                                    /* The lost cluster had accepted these extras. */
                                    .order_version = ORDER_VERSION_MAX}};
    struct reply reply;
    (void)str_copy(c.payment.currency, sizeof c.payment.currency,
                   str_from(losses_text(h->paid, "currency")));
    /* An expired order accepts a payment that was sent in time. */
    (void)clock_parse_rfc3339(str_from(losses_text(h->paid, "paid_at")), &c.payment.paid_ms);
    read_extras(h->paid, &c.payment.extras); /* the backup may have other extras than were paid */
    enum ctl_exit rv = losses_submit(l, &c, &reply);
    rv = rv == CTL_OK && l->dry ? read_order_status(l, h->id, &reply) : rv;
    *paid = reply.result == RESULT_OK && reply.order_status != ORDER_REFUND_DUE;
    const json_t *listed = json_object_get(l->returnable, payment);
    if (*paid && strcmp(losses_text(listed, "returned_by"), "corrected") == 0) {
        json_object_del(l->returnable, payment); /* it left the list to pay this order */
    }
    if (*paid) {
        json_t *row = losses_add(l, "payment", h->id, LOSS_REPLAYED, "%s paid with payment %s",
                                 losses_text(h->last, "user"), payment);
        losses_set_change(row, "order.pay", "{s:s, s:o}", "user_id", losses_text(h->last, "user"),
                          "payment_id", ctl_text_or_null(payment));
        losses_set_money(row, json_object_get(h->paid, "amount"),
                         json_object_get(h->paid, "currency"));
    }
    return rv;
}

/* ---- all orders ---- */

static enum ctl_exit settle_order(struct losses *l, const struct history *h)
{
    const char *first = losses_first_order(h->last);
    bool in_cluster = h->placed == NULL;
    enum ctl_exit rv = CTL_OK;
    if (in_cluster && h->paid != NULL) {
        rv = replay_payment(l, h, &in_cluster);
    }
    if (!in_cluster && (first == NULL || strcmp(first, h->id) == 0)) {
        json_object_set_new(l->absent, h->id, json_true());
    }
    /* losses_list_exchanges has the exchanges and refunds of such an order. */
    bool in_chain = first != NULL && json_object_get(l->absent, first) == NULL;
    if (rv == CTL_OK && !in_cluster && !in_chain) {
        list_order(l, h, h->ended == NULL);
    }
    /* After the end of a reservation a refund is that of a late payment, which losses_list_returnable has. */
    bool has_ended = h->ended != NULL || h->is_refund_due;
    if (rv == CTL_OK && in_cluster && h->ended == NULL) {
        rv = losses_replay_shipments(l, h->events);
    }
    for (size_t i = 0; rv == CTL_OK && !has_ended && !in_chain && i < json_array_size(h->events);
         i++) {
        const json_t *event = json_array_get(h->events, i);
        if (losses_is_refund(event)) {
            losses_list_refund(l, h->id, event, event, in_cluster);
        } else if (in_cluster && losses_is_listed_shipment(event)) {
            losses_list_shipment(l, event);
        }
    }
    return rv == CTL_OK && in_cluster && h->updated != NULL
               ? losses_settle_update(l, h->updated, h->paid == NULL && h->ended == NULL)
               : rv;
}

/* of_exchanges: the orders that an exchange created, or all others. */
static enum ctl_exit settle_orders(struct losses *l, bool of_exchanges)
{
    enum ctl_exit rv = CTL_OK;
    const char *id;
    json_t *value;
    json_object_foreach(l->orders, id, value)
    {
        struct history h = read_history(id, value);
        /* A lost rehearsal order is no purchase. */
        if (rv == CTL_OK && (json_object_get(h.last, "paid_with") != NULL) == of_exchanges &&
            (h.placed == NULL || json_object_get(h.last, "rehearsal") == NULL)) {
            rv = settle_order(l, &h);
        }
    }
    return rv;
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
    rv = rv == CTL_OK ? settle_orders(l, false) : rv;
    rv = rv == CTL_OK ? settle_orders(l, true)
                      : rv; /* it is known now which first orders are absent */
    json_object_foreach(l->returnable, id, value)
    {
        losses_list_returnable(l, id, value);
    }
    return rv;
}
