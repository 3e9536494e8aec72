/* Random payments, and refunds that begin at the payment platform. */
#include <string.h>

#include "tests/unit/engine/random/internal.h"

void make_payment(struct random_commands *r, struct command *c)
{
    c->payment.order = r->theme == THEME_ALL || one_in(r, 6)
                           ? some_order(r)
                           : some_order_that(r, ORDER_PENDING_PAYMENT);
    memcpy(c->payment.currency, "EUR", 4);
    c->payment.amount = below(r, 100);
    for (int i = 0; i < r->model->orders_count; i++) {
        if (r->model->orders[i].id == c->payment.order && !one_in(r, 8)) {
            c->payment.amount = r->model->orders[i].amount;
            memcpy(c->payment.currency, r->model->orders[i].currency, 4);
        }
    }
}

/* The payment includes extras. The report mostly names them, and mostly they add up. */
static void pay_extras(struct random_commands *r, struct command *c)
{
    const struct model_order *o = order_with_id(r->model, c->payment.order);
    struct extras *x = &c->payment.extras;
    make_extras(r, x);
    x->count = one_in(r, 8) ? 0 : x->count;
    if (o != NULL && model_goods(o) + model_extras_sum(x) >= 0 && !one_in(r, 5)) {
        c->payment.amount = model_goods(o) + model_extras_sum(x);
    }
    c->payment.has_extras = !one_in(r, 4);
    x->count = c->payment.has_extras ? x->count : 0;
}

/* What came later than PAYMENT_APPLY. */
void make_report(struct random_commands *r, struct command *c)
{
    make_payment(r, c);
    c->payment.order = one_in(r, 12) ? below(r, 3) : c->payment.order;
    c->payment.amount = one_in(r, 20) ? 0 : c->payment.amount;
    c->payment.paid_ms = one_in(r, 2) ? 0 : r->time_ms + 20 - (int64_t)below(r, 400);
    c->payment.paid_ms = c->payment.paid_ms < 0 ? 0 : c->payment.paid_ms;
    c->payment.event = one_in(r, 3) ? str_from(keys[below(r, 1024)]) : str_from("");
    c->payment.unreadable = one_in(r, 6) ? str_from("amount 19,99 €") : str_from("");
    if (uses_format_5(r, 2)) {
        pay_extras(r, c);
    }
}

/* Of few payments, which are more than an order remembers; mostly for an order that has some. */
void make_progress(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->payment_progress.order = some_order_that(r, ORDER_PENDING_PAYMENT);
    c->payment_progress.payment = str_from(keys[below(r, MODEL_ATTEMPTS + 3)]);
    c->payment_progress.failed = one_in(r, 5);
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (o->held && o->status == ORDER_PENDING_PAYMENT && one_in(r, 2)) {
            c->payment_progress.order = o->id;
            if (!one_in(r, 3)) {
                c->payment_progress.payment =
                    o->attempts[below(r, (uint32_t)o->attempts_count)].payment;
                c->payment_progress.failed = !one_in(r, 4);
            }
        }
    }
}

/* All money of a paid order goes back, or comes again. The event names any order of its exchanges, or none. */
void make_dispute(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    uint32_t weight = 0;
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        bool lost = o->status == ORDER_REFUNDED;
        uint32_t own = (o->replaced_by != 0 ? 4u : 1u) * (lost ? 3u : 1u);
        if (o->payment.ptr == NULL || o->amount == 0 || below(r, weight += own) >= own) {
            continue;
        }
        c->payment_refunded.payment = o->payment;
        c->payment_refunded.order = one_in(r, 5)                          ? 0
                                    : o->replaced_by != 0 && one_in(r, 2) ? o->replaced_by
                                                                          : o->id;
        c->payment_refunded.amount = lost && !one_in(r, 4) ? below(r, 2) : o->amount;
        c->payment_refunded.as_of_ms = 21 + r->made;
        memcpy(c->payment_refunded.currency, o->currency, 4);
    }
}

/* A payment that came too late, or with another amount, is told once more: with the time when it was sent, or with extras. */
void report_again(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    for (int i = m->returns_count - 1; i >= 0; i--) {
        const struct model_return *p = &m->returns[i];
        if (!p->gone && (p->why == RESULT_OK || p->why == RESULT_AMOUNT_MISMATCH)) {
            const struct model_order *o = order_with_id(m, p->order);
            if (o != NULL && c->payment.extras.count == 1) {
                c->payment.extras.items[0].amount = p->amount - model_goods(o);
            }
            c->key = p->id;
            c->payment.order = p->order;
            c->payment.amount = p->amount;
            memcpy(c->payment.currency, p->currency, 4);
            return;
        }
    }
}

/* Mostly one that is to be returned, or any other. */
struct str some_payment(struct random_commands *r)
{
    const struct model *m = r->model;
    struct str payment = str_from(keys[below(r, 1024)]);
    for (int i = 0; i < m->returns_count && !one_in(r, 6); i++) {
        payment = m->returns[i].gone ? payment : m->returns[i].id;
    }
    return payment;
}

void make_returned(struct random_commands *r, struct command *c)
{
    c->payment_returned.payment = some_payment(r);
    c->payment_returned.by = one_in(r, 2) ? PICK(r, users) : str_from("");
}

/* Refunds fail, and disputes are won: the newest total may be any. */
void date_refund(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    if (m->format >= 3 && !one_in(r, 3)) {
        if (m->refund_totals_count > 0 && !one_in(r, 3)) {
            uint32_t known = below(r, (uint32_t)m->refund_totals_count);
            c->payment_refunded.payment = m->refund_totals[known].payment;
            memcpy(c->payment_refunded.currency, "EUR", 4);
        }
        c->payment_refunded.as_of_ms = 1 + r->made + below(r, 20);
        c->payment_refunded.amount = one_in(r, 4) ? 0 : c->payment_refunded.amount;
    }
}

/* Mostly of a payment that paid an order, or must go back. */
void make_platform_refund(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->payment_refunded.payment = some_payment(r);
    c->payment_refunded.amount = 1 + below(r, 200);
    memcpy(c->payment_refunded.currency, one_in(r, 5) ? "JPY" : "EUR", 4);
    c->payment_refunded.reason = PICK(r, reasons);
    for (int i = m->orders_count - 1; i >= 0 && !one_in(r, 3); i--) {
        const struct model_order *o = &m->orders[i];
        if (o->payment.ptr != NULL && !one_in(r, 4)) {
            c->payment_refunded.payment = o->payment;
            struct str *id =
                &c->payment_refunded.payment; /* reported anew: mostly by its first id */
            bool again = id->len > strlen(AGAIN) &&
                         memcmp(id->ptr + id->len - strlen(AGAIN), AGAIN, strlen(AGAIN)) == 0;
            id->len -= again && !one_in(r, 4) ? (uint32_t)strlen(AGAIN) : 0;
            c->payment_refunded.order = one_in(r, 2) ? o->id : 0;
            if (o->replaced_by != 0 && one_in(r, 2)) {
                c->payment_refunded.order = o->replaced_by;
            }
            c->payment_refunded.amount = 1 + below(r, one_in(r, 2) ? 10 : (uint32_t)o->amount + 1);
            memcpy(c->payment_refunded.currency, o->currency, 4);
            return;
        }
    }
    c->payment_refunded.order = one_in(r, 3) ? some_order(r) : 0;
}

/* The newest that expired in a sale that takes late payments; NULL: there is none. */
const struct model_order *some_late_order(const struct model *m)
{
    for (int i = m->orders_count - 1; i >= 0; i--) {
        const struct model_order *o = &m->orders[i];
        if (!o->gone && o->status == ORDER_EXPIRED &&
            m->sales[o->sale].now.late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE) {
            return o;
        }
    }
    return NULL;
}

/* Somebody else reserves a unit of an order that has expired, the others are taken from stock, and then its payment comes:
 * chance hardly ever puts these three in a row. */
void resell(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    const struct model_order *late = some_late_order(m);
    int64_t available = late != NULL ? model_available(m, late->lines[0].sku) : 0;
    r->reselling--;
    if (late == NULL) {
        return;
    }
    if (c->kind == COMMAND_ORDER_PLACE) {
        c->order_place.sale = m->sales[late->sale].now.id;
        c->order_place.user = some_user(r, c->order_place.sale);
        c->order_place.lines_count = 1;
        c->order_place.lines[0] = (struct command_line){m->skus[late->lines[0].sku].id, 1};
    } else if (c->kind == COMMAND_STOCK_ADJUST && available > 0) {
        c->stock_adjust.sku = m->skus[late->lines[0].sku].id;
        c->stock_adjust.delta = -available;
    } else if (c->kind == COMMAND_PAYMENT_APPLY) {
        c->payment.order = late->id;
        c->payment.amount = late->amount;
        memcpy(c->payment.currency, late->currency, 4);
    }
}
