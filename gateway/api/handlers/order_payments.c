/* What was paid for an order, and what went back of it: for support, with the buyer on the phone. */
#include "gateway/api/handlers/handlers.h"

#include "gateway/api/request/body.h"
#include <string.h>

#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/record/currency.h"

static void put_money(struct json_writer *w, const Holdfast__Money *m)
{
    if (strcmp(m->currency, CURRENCY_UNREADABLE) != 0) { /* else nobody knows how much it is */
        json_put(w, "amount", int, m->amount);
        json_put_currency(w, m->currency);
    }
    if (m->reason[0] != '\0') {
        json_put(w, "reason", text, str_from(m->reason));
    }
}

static void put_payment(struct json_writer *w, const Holdfast__Money *m)
{
    json_object_begin(w);
    json_put(w, "payment_id", text, str_from(m->payment));
    json_put(w, "outcome", text, str_from(m->outcome));
    put_money(w, m);
    json_put(w, "received_at", time, m->time_ms);
    if (m->paid_ms != 0) {
        json_put(w, "paid_at", time, m->paid_ms);
    }
    if (m->refunded_amount != 0) {
        json_put(w, "refunded_amount", int, m->refunded_amount);
    }
    if (m->returned_ms != 0) {
        json_put(w, "returned_at", time, m->returned_ms);
    }
    if (m->by[0] != '\0') {
        json_put(w, "returned_by", text, str_from(m->by));
    }
    json_object_end(w);
}

static void put_refund(struct json_writer *w, const Holdfast__Money *m)
{
    json_object_begin(w);
    json_put(w, "refunded_at", time, m->time_ms);
    put_money(w, m);
    json_put(w, "lines", ready, str_from(m->units));
    json_put(w, "restocked", bool, m->restocked);
    if (m->goodwill) {
        json_put(w, "goodwill", bool, true);
    }
    if (m->by[0] != '\0') {
        json_put(w, "by", text, str_from(m->by));
    }
    json_object_end(w);
}

static void put_all(struct json_writer *w, const Holdfast__OrderMoney *m, bool refunds)
{
    json_array_begin(w);
    for (size_t i = 0; i < m->n_items; i++) {
        if (refunds && m->items[i]->is_refund) {
            put_refund(w, m->items[i]);
        } else if (!refunds && !m->items[i]->is_refund) {
            put_payment(w, m->items[i]);
        }
    }
    json_array_end(w);
}

static void got(struct exchange *x, const Holdfast__Response *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "order_id", order_id, x->order_id);
    if (r->order_money->paid_with != 0) {
        json_put(&w, "paid_with", order_id, r->order_money->paid_with);
    }
    json_key(&w, STR_LITERAL("payments"));
    put_all(&w, r->order_money, false);
    json_key(&w, STR_LITERAL("refunds"));
    put_all(&w, r->order_money, true);
    response_field(x, "Cache-Control", STR_LITERAL("private, no-cache"));
    body_send(x, &w, 200);
}

void order_payments_get(struct exchange *x)
{
    upstream_get(x, HOLDFAST__REQUEST__BODY_GET_ORDER_MONEY, 0, got);
}
