/* order payments: what was paid for an order, and what went back of it. */
#include "base/check.h"
#include "proto/record/order_id.h"
#include "tools/ctl/core/ctl.h"

/* The fields of the HTTP API, and what the columns show of payments and refunds alike. */
static json_t *record_of(const Holdfast__Money *m)
{
    json_t *lines = m->is_refund ? json_loads(m->units, 0, NULL) : NULL;
    json_t *record = ctl_fields(m, "at=time_ms, paid_at=paid_ms, returned_at=returned_ms");
    json_object_set_new(record, "what", json_string(m->is_refund ? "refund" : m->outcome));
    json_object_set_new(record, "payment_id", ctl_text_or_null(m->payment));
    json_object_set_new(record, "by", ctl_text_or_null(m->by));
    json_object_set_new(record, "reason", ctl_text_or_null(m->reason));
    json_object_set_new(record, "lines", lines != NULL ? lines : json_null());
    ctl_put_money(record, m->amount, m->currency);
    if (m->is_refund) {
        json_object_set_new(record, "refunded_at", ctl_json_time(m->time_ms));
        json_object_set_new(record, "restocked", json_boolean(m->restocked));
        json_object_set_new(record, "goodwill", json_boolean(m->goodwill));
    } else {
        json_object_set_new(record, "received_at", ctl_json_time(m->time_ms));
        json_object_set_new(record, "outcome", json_string(m->outcome));
        json_object_set_new(record, "returned_by", ctl_text_or_null(m->by));
        bool pays = strcmp(m->outcome, "paid") == 0; /* refunds of it are rows of their own */
        json_object_set_new(record, "refunded_amount",
                            pays ? json_null() : json_integer((json_int_t)m->refunded_amount));
    }
    return record;
}

/* Explains why an order has no payment of its own, or not yet. */
static void explain_payment(struct ctl *ctl)
{
    Holdfast__Response *response = NULL;
    const char *wrong;
    char first[ORDER_ID_TEXT_SIZE];
    if (ctl_ask_quietly(ctl, ASK(GET_ORDER, NULL, CTL_TARGET_CHOSEN), &response, &wrong) ==
        CTL_OK) {
        const Holdfast__Order *o = response->orders->items[0];
        if (o->paid_with != 0) {
            order_id_format(o->paid_with, first);
            ctl_say("an exchange created this order: its payment and refunds are on order %s",
                    first);
            ctl_hint("holdfastctl order payments %s", first);
        } else if (o->payment_pending) {
            ctl_say("a payment is under way: it will be listed when it arrives");
        }
    }
    ctl_free(response);
}

enum ctl_exit order_payments(struct ctl *ctl)
{
    Holdfast__Response *response;
    enum ctl_exit rv = ctl_ask(ctl, ASK(GET_ORDER_MONEY, NULL, CTL_TARGET_CHOSEN), &response);
    if (rv == CTL_OK) {
        json_t *records = json_array();
        for (size_t i = 0; i < response->order_money->n_items; i++) {
            json_array_append_new(records, record_of(response->order_money->items[i]));
        }
        ctl_print(ctl,
                  "at=WHEN, what, amount:money, currency, payment_id=PAYMENT, by, reason, "
                  "returned_at=RETURNED, refunded_amount:money=REFUNDED",
                  records);
        explain_payment(ctl);
    }
    ctl_free(response);
    return rv;
}
