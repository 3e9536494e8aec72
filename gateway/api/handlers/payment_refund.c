/* Payment events of the type payment.refunded: money went back at the payment platform. They are
 * answered as all payment events are, with 200 and what became of them: see payments.c. */
#include "gateway/api/handlers/payment_outcome.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "gateway/api/response.h"
#include "gateway/api/upstream/upstream.h"
#include "proto/command/command.h"
#include "proto/format_rules.h"
#include "proto/record/currency.h"

#define DETAIL_SIZE (160 + 2 * MONEY_TEXT_SIZE)

static constexpr char LOWER_WITHOUT_TIME[] =
    "This total is lower than the recorded one, which stays. If money has come back, send `as_of` "
    "with both totals.";

/* A refund and a lost chargeback of one payment: the difference stands in no order. Not so if the money was
 * reported anew: then the order may cost less than came. Nor if not all is back: then this is an old report, told late. */
static bool is_too_much(const struct command *c, const struct reply *r)
{
    bool listed = r->detail == SUBJECT_PAYMENT, returned = (r->flags & REPLY_RETURNED) != 0;
    bool all = listed ? returned : r->order_status == ORDER_REFUNDED && !returned;
    return all && c->payment_refunded.amount > r->refunded_amount &&
           strcmp(c->payment_refunded.currency, r->currency) == 0;
}

/* Whether money that an order has got back can be a failed refund. */
static bool may_have_failed(const struct command *c, uint32_t format)
{
    return !format_has_rule(format, RULE_FAILED_REFUND_STAYS_OWED) &&
           !str_equal(c->payment_refunded.reason, STR_LITERAL("chargeback")) &&
           !str_equal(c->payment_refunded.reason, STR_LITERAL("withdrawn"));
}

/* Without a time, a total that is lower than the recorded one counts as an older report that has arrived late. */
static bool is_lower_without_time(const struct command *c, const struct reply *r)
{
    return c->payment_refunded.as_of_ms == 0 && c->payment_refunded.amount < r->refunded_amount &&
           strcmp(c->payment_refunded.currency, r->currency) == 0;
}

/* What somebody should know of a refund that was recorded; returns false when there is nothing. Programs read the amounts
 * from these texts, so the words around the amounts must not change. */
static bool explain_refunded(const struct command *c, const struct reply *r, bool left,
                             uint32_t format, char out[static DETAIL_SIZE])
{
    char some[MONEY_TEXT_SIZE], all[MONEY_TEXT_SIZE];
    if (r->failed_amount > 0) {
        snprintf(out, DETAIL_SIZE,
                 "A refund of %s has failed. It stays recorded, and is listed among the payments "
                 "to refund.",
                 money_format(r->failed_amount, r->currency, some));
        return true;
    }
    if (r->detail != SUBJECT_PAYMENT && r->amount < 0) {
        snprintf(out, DETAIL_SIZE, "%s that had gone back are here again.%s",
                 money_format(-r->amount, r->currency, some),
                 may_have_failed(c, format)
                     ? " If a refund failed, the buyer still has to get them."
                     : "");
        return true;
    }
    if (left) {
        snprintf(out, DETAIL_SIZE,
                 "This payment must go back as a whole: %s of %s are still to be returned.",
                 money_format(r->amount - r->refunded_amount, r->currency, some),
                 money_format(r->amount, r->currency, all));
        return true;
    }
    if (is_lower_without_time(c, r)) {
        snprintf(out, DETAIL_SIZE, "%s", LOWER_WITHOUT_TIME);
        return true;
    }
    if (!is_too_much(c, r)) {
        return false;
    }
    int64_t total = c->payment_refunded.amount;
    snprintf(out, DETAIL_SIZE,
             "%s went back in all, %s more than was paid: check the refunds at the payment "
             "platform. The difference is not recorded.",
             money_format(total, r->currency, all),
             money_format(total - r->refunded_amount, r->currency, some));
    log_warn("payment %.*s: the refunds total %s, which is %s more than was paid",
             (int)c->payment_refunded.payment.len, c->payment_refunded.payment.ptr, all, some);
    return true;
}

static void answer_refunded(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (is_lower_without_time(c, r) &&
        str_equal(c->payment_refunded.reason, STR_LITERAL("withdrawn"))) {
        log_warn("payment %.*s: a refund was withdrawn without as_of, so it stays recorded",
                 (int)c->payment_refunded.payment.len, c->payment_refunded.payment.ptr);
        payment_ignore(x, "UNREADABLE", LOWER_WITHOUT_TIME);
        return;
    }
    bool listed = r->detail == SUBJECT_PAYMENT;
    bool left = listed && (r->flags & REPLY_RETURNED) == 0;
    char detail[DETAIL_SIZE];
    bool explained = explain_refunded(c, r, left, client_format(x->gateway->client), detail);
    struct json_writer w =
        payment_outcome_begin(x, PAYMENT_REFUNDED, NULL, explained ? detail : NULL);
    json_put(&w, "payment_id", text, c->payment_refunded.payment);
    if (listed) {
        json_put(&w, "state", text, left ? STR_LITERAL("to_return") : STR_LITERAL("returned"));
    }
    if (r->order != 0) {
        json_put(&w, "order_id", order_id, r->order);
    }
    if (r->order_status != ORDER_NONE) {
        json_put(&w, "status", text,
                 str_from(order_status_name((enum order_status)r->order_status)));
    }
    json_put(&w, "refunded_amount", int, r->refunded_amount);
    json_put_currency(&w, r->currency);
    payment_outcome_end(x, &w);
}

static void refund_applied(struct exchange *x, const struct command *c, const struct reply *r)
{
    if (r == NULL) {
        (void)upstream_succeeded(x, c, r);
        return;
    }
    upstream_put_fields(x, c, r);
    char detail[DETAIL_SIZE];
    const char *id = c->payment_refunded.payment.ptr;
    int id_size = (int)c->payment_refunded.payment.len;
    switch ((int)r->result) {
    case RESULT_OK:
        answer_refunded(x, c, r);
        return;
    case RESULT_NOT_FOUND:
        payment_ignore(x, result_code(RESULT_NOT_FOUND),
                       "No payment with this payment_id is known. If it is reported later, this "
                       "refund is applied to it.");
        return;
    case RESULT_AMOUNT_MISMATCH:
        log_warn("a refund of payment %.*s was reported in %s, but the payment is in %s", id_size,
                 id, c->payment_refunded.currency, r->currency);
        snprintf(detail, sizeof detail,
                 strcmp(r->currency, CURRENCY_UNREADABLE) != 0
                     ? "The payment is in %s: report the refund in that currency."
                     : "The amount of this payment could not be parsed. Report the payment again, "
                       "or mark it as refunded.",
                 r->currency);
        payment_ignore(x, result_code(RESULT_AMOUNT_MISMATCH), detail);
        return;
    default:
        problem_send_reply(x, r);
        return;
    }
}

void payment_submit_refund(struct exchange *x, struct command *c)
{
    upstream_submit_how(x, c, UPSTREAM_ALL, refund_applied);
}
