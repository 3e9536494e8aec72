/* Payment events of the types payment.pending and payment.failed: a payment is under way, or is not any more. They are answered
 * as all payment events are, with 200 and what became of them: see payments.c.
 *
 * No money has moved, so an event that cannot be used is ignored. Its reason is NO_PAYMENT, as for any unknown type,
 * unless the sale is known to wait for such payments. */
#include "gateway/api/handlers/payment_outcome.h"

#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"

/* Events come in any order. The outcome is that of the order's hold: another payment may still be under way, and a payment
 * that has failed is never under way again. */
static void answer_recorded(struct exchange *x, const struct command *c, const struct reply *r)
{
    bool holds = r->detail != 0, failed = c->payment_progress.failed;
    const char *detail = failed && holds     ? "Another payment for the order is still under way."
                         : !failed && !holds ? "This payment was already reported as failed."
                                             : NULL;
    struct json_writer w =
        payment_outcome_begin(x, failed || !holds ? PAYMENT_FAILED : PAYMENT_PENDING, NULL, detail);
    json_put(&w, "order_id", order_id, r->order);
    json_put(&w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
    json_put(&w, "pay_by", time, r->pay_by_ms);
    payment_outcome_end(x, &w);
}

static void answer_not_payable(struct exchange *x, const struct reply *r)
{
    struct json_writer w =
        payment_outcome_begin(x, PAYMENT_IGNORED, result_code(RESULT_ORDER_NOT_PAYABLE),
                              "The order is not waiting for payment.");
    json_put(&w, "order_id", order_id, r->order);
    json_put(&w, "status", text, str_from(order_status_name((enum order_status)r->order_status)));
    if (r->token != 0 && r->order_status == ORDER_CANCELLED) {
        json_put(&w, "replaced_by", order_id, r->token);
    }
    payment_outcome_end(x, &w);
}

static void progress_applied(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r == NULL) {
        (void)upstream_succeeded(x, c, r);
        return;
    }
    upstream_put_fields(x, c, r);
    switch ((int)r->result) {
    case RESULT_OK:
        answer_recorded(x, c, r);
        return;
    case RESULT_INVALID:
        payment_ignore(x, "NO_PAYMENT", "The order's sale has no pending_payment_timeout_ms.");
        return;
    case RESULT_NOT_FOUND:
        payment_ignore(x, "NO_PAYMENT", "No unpaid order has this ID.");
        return;
    case RESULT_ORDER_NOT_PAYABLE:
        answer_not_payable(x, r);
        return;
    default:
        problem_send_reply(x, r);
    }
}

void payment_submit_progress(struct exchange *x, struct command *c)
{
    if (c->payment_progress.order == 0) {
        payment_ignore(x, "NO_PAYMENT", NULL);
    } else {
        upstream_submit_how(x, c, UPSTREAM_ALL, progress_applied);
    }
}
