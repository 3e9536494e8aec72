/* POST /v1/orders/{order}/pay: a shop system confirms a payment.
 *
 * The command is that of a payment event, under the same key, so a payment that arrives both ways counts once. Unlike a
 * payment platform, the caller can act on an error: a malformed body gets 400 and is not recorded, and money that the
 * order cannot take gets a problem whose payment_state says whether the payment is on the list to refund. */
#include "gateway/api/handlers/handlers.h"

#include <stdio.h>

#include "gateway/api/handlers/payment_outcome.h"
#include "gateway/api/request/body.h"
#include "gateway/api/request/json_lists.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/problem/late_refusal.h"

#define PAYMENT_ID_SIZE_MAX 255

struct payment_state {
    const char *name, *advice;
};

static struct payment_state state_of_refused(const struct command *c, const struct reply *r)
{
    if (r->result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        return (struct payment_state){
            "not_recorded", "The first report remains valid, and this one was not recorded."};
    }
    if ((r->flags & REPLY_RETURNED) != 0) {
        return (struct payment_state){"returned", "This payment has already been refunded."};
    }
    if (late_refusal_is_unlisted(r)) {
        return (struct payment_state){
            "not_recorded",
            late_refusal_can_be_overruled(r)
                ? "To accept it, repeat this request with `accept_late`. Otherwise do not ship "
                  "the cart, and refund any money that you took for it."
                : "Do not ship the cart, and refund any money that you took for it."};
    }
    if (c->payment.amount == 0 && reply_review(r) != REVIEW_NONE) {
        return (struct payment_state){"not_recorded", payment_review_advice(reply_review(r))};
    }
    if (c->payment.amount == 0 && r->result != RESULT_OK) {
        return (struct payment_state){"not_recorded", "There is no money to refund."};
    }
    if (reply_review(r) != REVIEW_NONE) {
        return (struct payment_state){"to_return", payment_review_advice(reply_review(r))};
    }
    if (r->result == RESULT_OK && late_refusal_can_be_overruled(r)) {
        return (struct payment_state){
            "to_return",
            "To accept it, repeat this request with `accept_late`. Otherwise refund it at your "
            "payment platform, and then call POST /v1/payments/{payment}/returned."};
    }
    if (r->result == RESULT_AMOUNT_MISMATCH) {
        return (struct payment_state){
            "to_return",
            "If only this request was wrong, correct it and send it with the same payment_id. "
            "Otherwise refund the payment at your payment platform, and then call "
            "POST /v1/payments/{payment}/returned."};
    }
    return (struct payment_state){
        "to_return", "The payment is on the list of payments to refund. Refund it at your payment "
                     "platform, and then call POST /v1/payments/{payment}/returned."};
}

static const char *cause_of(const struct reply *r)
{
    if (r->result == RESULT_OK || late_refusal_is_unlisted(r)) {
        return late_refusal_text(r);
    }
    switch ((int)r->result) {
    case RESULT_NOT_FOUND:
        return r->detail == SUBJECT_LOST_ORDER ? "The order cannot be loaded."
                                               : "No order has this ID.";
    case RESULT_AMOUNT_MISMATCH:
        return "The order costs `amount` in `currency`, and the payment differs.";
    case RESULT_IDEMPOTENCY_KEY_REUSED:
        return "This payment_id was already reported with a different order, amount or currency.";
    default:
        return "The order is not waiting for payment.";
    }
}

static void refuse(struct exchange *x, const struct command *c, const struct reply *r)
{
    char detail[PAYMENT_DETAIL_SIZE];
    struct payment_state state = state_of_refused(c, r);
    enum problem p = r->result == RESULT_OK ? PROBLEM_ORDER_NOT_PAYABLE
                                            : problem_of_result((enum result)r->result);
    const char *more = p == PROBLEM_AMOUNT_MISMATCH ? payment_explain_mismatch(r) : NULL;
    snprintf(detail, sizeof detail, "%s %s%s%s", cause_of(r), more != NULL ? more : "",
             more != NULL ? " " : "", state.advice);
    struct json_writer w = problem_begin(x, p, detail);
    if (p == PROBLEM_NOT_FOUND) {
        json_put(&w, "subject", text, STR_LITERAL("order"));
    } else if (p == PROBLEM_AMOUNT_MISMATCH) {
        json_put(&w, "amount", int, r->amount);
        json_put(&w, "currency", text, str_from(r->currency));
    } else if (p == PROBLEM_ORDER_NOT_PAYABLE) {
        json_put(&w, "order_status", text,
                 str_from(order_status_name((enum order_status)r->order_status)));
    }
    if (r->result == RESULT_ORDER_NOT_PAYABLE && r->token != 0) {
        json_put(&w, "replaced_by", order_id, r->token);
    }
    json_put(&w, "payment_state", text, str_from(state.name));
    payment_put_review(&w, r);
    problem_end(x, &w, p);
}

static void confirm(struct exchange *x, const struct command *c, const struct reply *r)
{
    struct json_writer w = body_begin(x);
    json_put(&w, "order_id", order_id,
             r->order != 0 ? r->order : c->payment.order); /* it may have moved */
    json_put(&w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
    json_put(&w, "payment_id", text, c->key);
    json_put(&w, "amount", int, c->payment.amount);
    json_put(&w, "currency", text, str_from(c->payment.currency));
    json_put(&w, "missing", int, r->missing_units);
    body_send(x, &w, 200);
}

/* Returns the outcome for the metrics, or PAYMENT_OUTCOMES if the engine did not judge the payment. */
static enum payment_outcome outcome_of(const struct reply *r)
{
    switch ((int)r->result) {
    case RESULT_OK:
        return (r->flags & REPLY_RETURNED) != 0      ? PAYMENT_IGNORED
               : r->order_status == ORDER_REFUND_DUE ? PAYMENT_REFUND_DUE
                                                     : PAYMENT_PAID;
    case RESULT_NOT_FOUND:
        return PAYMENT_UNMATCHED;
    case RESULT_ORDER_NOT_PAYABLE:
    case RESULT_AMOUNT_MISMATCH:
        return PAYMENT_REJECTED;
    case RESULT_IDEMPOTENCY_KEY_REUSED:
        return PAYMENT_IGNORED;
    default:
        return PAYMENT_OUTCOMES;
    }
}

static void paid(struct exchange *x, const struct command *c, const struct reply *r)
{
    enum payment_outcome outcome = r != NULL ? outcome_of(r) : PAYMENT_OUTCOMES;
    if (outcome == PAYMENT_OUTCOMES) {
        (void)upstream_succeeded(x, c, r);
        return;
    }
    upstream_put_fields(x, c, r);
    x->gateway->payments[outcome]++;
    x->gateway->payment_ids_reused += r->result == RESULT_IDEMPOTENCY_KEY_REUSED;
    if (outcome == PAYMENT_PAID) {
        confirm(x, c, r);
    } else {
        refuse(x, c, r);
    }
}

void orders_pay(struct exchange *x)
{
    char key[PAYMENT_ID_SIZE];
    struct str id = {"", 0};
    int64_t version = 0;
    struct json_fields f = body_read(x);
    struct command c = {.kind = COMMAND_PAYMENT_REPORT,
                        .scope = STR_LITERAL("pay"),
                        .payment = {.order = x->order_id}};
    if (json_read_text(&f, "payment_id", true, PAYMENT_ID_SIZE_MAX, &id) && id.len == 0) {
        json_fault_set(f.fault, "", "payment_id", "This field must not be empty.");
    }
    json_read_int(&f, "amount", true, 0, GOODS_AMOUNT_MAX + EXTRAS_MAX * EXTRA_AMOUNT_MAX,
                  &c.payment.amount);
    json_read_currency(&f, "currency", c.payment.currency);
    json_read_time(&f, "paid_at", false, &c.payment.paid_ms);
    json_read_bool(&f, "accept_late", false, &c.payment.accept_late);
    c.payment.has_extras = json_read_extras(&f, &c.payment.extras) &&
                           !json_is_null(json_object_get(f.object, "extras"));
    json_read_int(&f, "order_version", false, 1, (int64_t)ORDER_VERSION_MAX, &version);
    c.payment.order_version = (uint64_t)version;
    if (body_is_good(x, &f)) {
        c.key = json_payment_keep_id(id, key);
        payment_submit_once(x, &c, paid);
    }
}
