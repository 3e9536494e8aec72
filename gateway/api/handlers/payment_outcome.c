/* See payment_outcome.h. */
#include "gateway/api/handlers/payment_outcome.h"

#include <stdio.h>

#include "gateway/api/response.h"

const char *payment_outcome_name(enum payment_outcome o)
{
    static const char *const names[PAYMENT_OUTCOMES] = {
        "paid", "refund_due", "rejected", "unmatched", "ignored", "refunded", "pending", "failed"};
    return names[o];
}

struct json_writer payment_outcome_begin(struct exchange *x, enum payment_outcome outcome,
                                         const char *reason, const char *detail)
{
    struct json_writer w = json_writer_init(&x->http.body);
    x->gateway->payments[outcome]++;
    json_object_begin(&w);
    json_put(&w, "outcome", text, str_from(payment_outcome_name(outcome)));
    if (reason != NULL) {
        json_put(&w, "reason", text, str_from(reason));
    }
    char faults[PAYMENT_FAULTS_SIZE];
    json_payment_explain(x->faults, faults);
    if (faults[0] != '\0' || detail != NULL) {
        char both[PAYMENT_FAULTS_SIZE + PAYMENT_DETAIL_SIZE];
        snprintf(both, sizeof both, "%s%s%s", faults,
                 faults[0] != '\0' && detail != NULL ? " " : "", detail != NULL ? detail : "");
        json_put(&w, "detail", text, str_from(both));
    }
    return w;
}

void payment_outcome_end(struct exchange *x, struct json_writer *w)
{
    json_object_end(w);
    response_send(x, 200);
}

void payment_put_review(struct json_writer *w, const struct reply *r)
{
    if (reply_review(r) != REVIEW_NONE) {
        json_put(w, "review_reason", text, str_from(payment_review_code(reply_review(r))));
    }
}

void payment_ignore(struct exchange *x, const char *reason, const char *detail)
{
    struct json_writer w = payment_outcome_begin(x, PAYMENT_IGNORED, reason, detail);
    payment_outcome_end(x, &w);
}

const char *payment_explain_mismatch(const struct reply *r)
{
    if (r->order_status == ORDER_PAID) {
        return "The order cost nothing, so it was paid when it was placed and cannot get extras. "
               "To charge delivery for such orders, set the sale's free_orders_wait.";
    }
    if (r->detail == MISMATCH_OUTDATED) {
        return "The payment's extras were ignored, because the order's extras have changed since "
               "order_version, or the payment has none. To accept them, report the payment again "
               "with the order's current version as order_version.";
    }
    return NULL;
}
