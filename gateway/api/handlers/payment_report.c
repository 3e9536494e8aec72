/* Payment events of the type payment.succeeded: money came, and what became of it. */
#include "gateway/api/handlers/payment_outcome.h"

#include <stdio.h>

#include "base/failpoint.h"
#include "base/log.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/problem/late_refusal.h"
#include "proto/record/currency.h"
#include "proto/record/order_id.h"

/* The successor of an exchanged order is paid: only that of a cancelled one can take the money. */
static bool is_replaced(const struct reply *r)
{
    return r->result == RESULT_ORDER_NOT_PAYABLE && r->token != 0 &&
           r->order_status == ORDER_CANCELLED;
}

/* What became of the extras of a payment whose amount is not that of the order. x->fault: why they cannot be read. */
static void explain_extras(const struct exchange *x, const struct command *c, const struct reply *r,
                           char *out, size_t size)
{
    char sum[MONEY_TEXT_SIZE];
    const char *cause = payment_explain_mismatch(r);
    if (cause != NULL) {
        snprintf(out, size, " %s", cause);
    } else if (x->fault.set) {
        snprintf(out, size, " Its extras were ignored because of %s: %s", x->fault.field,
                 x->fault.detail);
    } else if (c->payment.has_extras) {
        snprintf(out, size,
                 " The order lines plus the payment's extras (%s) do not match the payment either.",
                 money_format(extras_sum(&c->payment.extras), c->payment.currency, sum));
    }
}

/* Why the order cannot take the money, and what to do. */
static void explain_refusal(const struct exchange *x, const struct command *c,
                            const struct reply *r, char out[static PAYMENT_DETAIL_SIZE])
{
    if (r->result == RESULT_OK) {
        snprintf(out, PAYMENT_DETAIL_SIZE, "%s Refund the payment%s.", late_refusal_text(r),
                 late_refusal_can_be_overruled(r)
                     ? ", or accept it with `accept_late` in POST /v1/orders/{order}/pay"
                     : "");
    } else if (r->result == RESULT_NOT_FOUND) {
        bool by_reference =
            (x->faults & (PAYMENT_REFERENCE_UNKNOWN | PAYMENT_REFERENCE_SHARED)) != 0;
        snprintf(out, PAYMENT_DETAIL_SIZE, "%s",
                 by_reference ? "Report the payment again with the correct order, or refund it."
                              : "No order has this ID. Report the payment again with the correct "
                                "ID, or refund it.");
    } else if (is_replaced(r)) {
        snprintf(out, PAYMENT_DETAIL_SIZE,
                 "Another order replaced this one. Report the payment again with the order ID in "
                 "replaced_by, or refund it.");
    } else if (r->result == RESULT_ORDER_NOT_PAYABLE) {
        snprintf(out, PAYMENT_DETAIL_SIZE, "%s. Refund this payment.",
                 r->order_status == ORDER_CANCELLED ? "The order was cancelled"
                 : r->order_status == ORDER_PAID    ? "The order is already paid"
                                                    : "The order has been or will be refunded");
    } else if ((x->faults & (PAYMENT_AMOUNT_UNREADABLE | PAYMENT_CURRENCY_UNREADABLE)) != 0) {
        snprintf(out, PAYMENT_DETAIL_SIZE,
                 "Report the payment again with the same payment_id, or refund it.");
    } else {
        char paid[MONEY_TEXT_SIZE], owed[MONEY_TEXT_SIZE];
        snprintf(out, PAYMENT_DETAIL_SIZE,
                 "The payment is %s, but the order costs %s. Refund the payment. If only the "
                 "report was wrong, correct it and send it with the same payment_id instead.",
                 money_format(c->payment.amount, c->payment.currency, paid),
                 money_format(r->amount, r->currency, owed));
        if (strcmp(c->payment.currency, r->currency) == 0) {
            explain_extras(x, c, r, out + strlen(out), PAYMENT_DETAIL_SIZE - strlen(out));
        }
    }
}

/* A review replaces the advice to refund, unless the sender needs that text to correct the report. */
static void explain(const struct exchange *x, const struct command *c, const struct reply *r,
                    char out[static PAYMENT_DETAIL_SIZE])
{
    enum payment_review review = reply_review(r);
    bool can_be_corrected = r->result != RESULT_ORDER_NOT_PAYABLE || is_replaced(r);
    out[0] = '\0';
    if (review == REVIEW_NONE || (review == REVIEW_PAYMENT_UNKNOWN && can_be_corrected)) {
        explain_refusal(x, c, r, out);
    }
    size_t len = strlen(out);
    if (review != REVIEW_NONE) {
        snprintf(out + len, PAYMENT_DETAIL_SIZE - len, "%s%s", len > 0 ? " " : "",
                 payment_review_advice(review));
    }
}

/* A basket that costs nothing: there is no money to return. */
static bool is_nothing(const struct command *c)
{
    return c->payment.amount == 0 && strcmp(c->payment.currency, CURRENCY_UNREADABLE) != 0;
}

/* It may be other money, which no order and no list has: whoever reads the log can look into it. */
void payment_ignore_reused(struct exchange *x, const struct command *c)
{
    char order[ORDER_ID_TEXT_SIZE] = "none", money[MONEY_TEXT_SIZE];
    if (c->payment.order != 0) {
        order_id_format(c->payment.order, order);
    }
    x->gateway->payment_ids_reused++;
    log_warn("payment %.*s was reported again with a different order, amount or currency (order "
             "%s, %s): the first report remains valid. If this is a separate payment, it is not "
             "recorded anywhere",
             (int)c->key.len, c->key.ptr, order,
             money_format(c->payment.amount, c->payment.currency, money));
    payment_ignore(x, result_code(RESULT_IDEMPOTENCY_KEY_REUSED),
                   "This payment was already reported with a different order, amount or "
                   "currency. The first report remains valid. Each payment needs its own ID.");
}

static void put_order(struct json_writer *w, const struct command *c, const struct reply *r)
{
    json_put(w, "order_id", order_id,
             r->order != 0 ? r->order : c->payment.order); /* it may have moved */
    json_put(w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
}

/* Programs that confirm a free order in this way look at its status. */
static void ignore_nothing(struct exchange *x, const struct command *c, const struct reply *r)
{
    const char *detail = late_refusal_is_unlisted(r)
                             ? late_refusal_text(r)
                             : "The amount is 0, so there is no payment to record.";
    struct json_writer w = payment_outcome_begin(x, PAYMENT_IGNORED, "NO_PAYMENT", detail);
    if (r->result != RESULT_NOT_FOUND) {
        put_order(&w, c, r);
    }
    payment_outcome_end(x, &w);
}

static void tell(struct exchange *x, const struct command *c, const struct reply *r,
                 enum payment_outcome outcome)
{
    char detail[PAYMENT_DETAIL_SIZE];
    explain(x, c, r, detail);
    struct json_writer w = payment_outcome_begin(
        x, outcome, r->result != RESULT_OK ? result_code((enum result)r->result) : NULL,
        outcome != PAYMENT_PAID ? detail : NULL);
    if (outcome != PAYMENT_UNMATCHED) {
        put_order(&w, c, r);
    }
    if (is_replaced(r)) {
        json_put(&w, "replaced_by", order_id, r->token);
    }
    if (r->result == RESULT_AMOUNT_MISMATCH) {
        json_put(&w, "order_amount", int, r->amount);
        json_put(&w, "order_currency", text, str_from(r->currency));
    }
    if (outcome == PAYMENT_PAID) {
        json_put(&w, "missing", int, r->missing_units);
    }
    payment_put_review(&w, r);
    payment_outcome_end(x, &w);
}

/* Only what a repetition gives again: see response.h. */
void payment_applied(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r == NULL) {
        (void)upstream_succeeded(x, c, r);
        return;
    }
    upstream_put_fields(x, c, r);
    FAILPOINT("gateway/payment-applied", "the order is paid, the payment platform has no answer");
    if ((r->flags & REPLY_RETURNED) != 0 && r->result != RESULT_IDEMPOTENCY_KEY_REUSED) {
        payment_ignore(x, "RETURNED", "This payment has already been refunded.");
        return;
    }
    switch ((int)r->result) {
    case RESULT_OK:
        tell(x, c, r, r->order_status == ORDER_REFUND_DUE ? PAYMENT_REFUND_DUE : PAYMENT_PAID);
        return;
    case RESULT_NOT_FOUND:
    case RESULT_ORDER_NOT_PAYABLE:
    case RESULT_AMOUNT_MISMATCH:
        if (is_nothing(c)) {
            ignore_nothing(x, c, r);
        } else {
            tell(x, c, r, r->result == RESULT_NOT_FOUND ? PAYMENT_UNMATCHED : PAYMENT_REJECTED);
        }
        return;
    case RESULT_IDEMPOTENCY_KEY_REUSED:
        payment_ignore_reused(x, c);
        return;
    default:
        problem_send_reply(x, r);
    }
}

void payment_submit_report(struct exchange *x, struct command *c, exchange_reply_cb done)
{
    upstream_submit_how(x, c, UPSTREAM_ALL, done);
}
