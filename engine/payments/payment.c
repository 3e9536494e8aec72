/* Payments: what becomes of money that came, and of money that must go back.
 *
 *     report ──> the order is payable, the amount is right ──in time, or late and accepted──> paid
 *        │                                                  └─late─> refund_due ┐
 *        ├──> ORDER_NOT_PAYABLE, AMOUNT_MISMATCH ───────────────────────────────┼─> to be returned ──> returned
 *        └──> no such order ────────────────────────────────────────────────────┘
 *
 * A payment is in one place: it is the payment of one order, or it is in the list of those to be
 * returned. Its id is the idempotency key, so a second report gets the first answer. The order and
 * the list hold the key, too, for a platform may report again when the answer is long forgotten.
 * For the same reason a payment that left the list stays known, whether its money was returned or paid
 * an order after all: else its first report, told again, would have it returned once more. The earliest
 * of them make room for others.
 *
 * A payment that was rejected or has no order may be reported again with another order, amount or
 * currency, as long as it was not returned: somebody has corrected the report. The first one counts
 * as returned, and the payment is judged anew. So is one that came too late, when its report comes
 * again with another time at which it was sent; and, since format 5, one whose amount was wrong and is right now.
 * Since format 8, the shop can also accept one that came too late. If that fails, nothing changes.
 *
 * Since format 6 a listed payment has a reason for review (enum payment_review) if it may have paid its order after all, because
 * the order, or the ID of the order's payment, is gone. Since format 9 that includes the losses of PostgreSQL (order_outdated.c).
 * Since format 10 it includes every refused payment that has no payment ID, or whose order's payment has none: another report may
 * describe the same money.
 *
 * A report is classified by what is known of its payment, then checked (payment_check.c) and applied (payment_settle.c).
 * payment_older.c decides in format 1.
 *
 * The engine recognizes a restore by the jump of the log index, and keeps one range of indexes
 * around all restores. It can include orders that were not lost, but is consulted only for
 * orders that are not found. */
#include "engine/payments/payment.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/payment_check.h"
#include "engine/payments/payment_older.h"
#include "engine/payments/payment_progress.h"
#include "engine/payments/payment_refund.h"
#include "engine/payments/payment_settle.h"
#include "engine/payments/returnable.h"
#include "engine/shelf/shortfall.h"
#include "engine/state/status.h"
#include "proto/record/currency.h"
#include "proto/record/shard.h"

/* ---- classifying ---- */

enum report_kind {
    REPORT_NEW,       /* neither the list nor the order knows the payment */
    REPORT_CORRECTED, /* it is listed as rejected, and is checked again */
    REPORT_RETIMED,   /* it is listed as late, and is checked again with another time */
    REPORT_OVERRULED, /* it is listed as late, and the shop accepts it */
    REPORT_REPEATED,  /* it is listed just as it is reported */
    REPORT_APPLIED,   /* it is this order's payment already */
    REPORT_SPENT,     /* it has left the list to pay another order, or one that has left memory */
    REPORT_CONFLICT,  /* it is listed otherwise, and can no longer be corrected */
};

struct report {
    enum report_kind kind;
    uint32_t listed;  /* the record of the payment; 0: none */
    uint32_t order;   /* the slot of the order that it names; 0: none in memory */
    int64_t refunded; /* what went back of the payment before */
};

/* The order is paid by this very payment, or was: its report was forgotten in between. */
static bool is_paid_by(const struct engine *e, uint32_t slot, const struct intent *in)
{
    struct hash128 key = key_of_order(e, slot);
    return slot != 0 && (key.low | key.high) != 0 && hash128_equal(key, in->key);
}

static enum report_kind classify(const struct engine *e, const struct intent *in, uint32_t listed,
                                 uint32_t order)
{
    bool is_applied = is_paid_by(e, order, in);
    if (listed == 0) {
        return is_applied ? REPORT_APPLIED : REPORT_NEW;
    }
    if (is_spent(e, listed)) {
        return is_applied ? REPORT_APPLIED : REPORT_SPENT;
    }
    const struct returnable *first = returnable_at(e, listed);
    if (!payment_is_corrected(e, in)) {
        return is_same_report(e, first, &in->command) ? REPORT_REPEATED : REPORT_CONFLICT;
    }
    if (first->result == RESULT_OK) {
        return payment_is_retimed(first, &in->command) ? REPORT_RETIMED : REPORT_OVERRULED;
    }
    return is_applied ? REPORT_APPLIED : REPORT_CORRECTED;
}

static bool is_listed_as_late(const struct report *report)
{
    return report->kind == REPORT_RETIMED || report->kind == REPORT_OVERRULED;
}

/* A basket that costs nothing, or a charge of which nothing was taken yet: platforms report that, too. */
static bool is_nothing(const struct command *c)
{
    return c->payment.amount == 0 &&
           memcmp(c->payment.currency, CURRENCY_UNREADABLE, CURRENCY_SIZE) != 0;
}

bool payment_is_none(const struct engine *e, const struct intent *in, enum result result)
{
    return command_reports_payment(&in->command) && result != RESULT_OK && is_listed(e) &&
           is_nothing(&in->command);
}

/* ---- checking ---- */

/* A rejected payment of nothing leaves no trace. */
static bool is_ignored(const struct command *c, struct payment_outcome outcome)
{
    return outcome.result != RESULT_OK && is_nothing(c);
}

/* Whether the payment enters the list of those to return. */
static bool must_be_returned(const struct command *c, struct payment_outcome outcome)
{
    return !outcome.accepted && !is_ignored(c, outcome);
}

static struct payment_outcome check_report(struct engine *e, const struct command *c,
                                           const struct report *report)
{
    if (report->kind == REPORT_OVERRULED &&
        (report->refunded > 0 || order_at(e, report->order)->status != ORDER_REFUND_DUE)) {
        return (struct payment_outcome){.late = LATE_BEING_REFUNDED};
    }
    return payment_check(e, report->order, c, report->refunded, is_listed_as_late(report));
}

/* The money came and must be reported, so the caller retries a refusal. */
static enum result check_room(const struct engine *e, const struct command *c,
                              const struct report *report, struct payment_outcome outcome,
                              struct reply *r)
{
    int64_t events_with_refund = rule_in_force(e, RULE_PARTIAL_RETURN_HAS_EVENT) ? 4 : 3;
    if (report->refunded > 0 &&
        (!event_room_for(e, events_with_refund) || !event_room_for_refund(e))) {
        return RESULT_BACKLOG_FULL;
    }
    bool needs_event =
        !outcome.in_time && !is_ignored(c, outcome); /* an unpaid order has reserved its own */
    bool needs_update = needs_event && payment_rejection_updates(e, report->order, outcome.result);
    if (event_room(e) <
        (needs_event ? 1 : 0) + (needs_update ? 1 : 0) + (report->listed != 0 ? 1 : 0)) {
        return RESULT_BACKLOG_FULL;
    }
    if (must_be_returned(c, outcome) && report->listed == 0 && payment_list_is_full(e)) {
        return refuse_capacity(r, LIMIT_RETURNS);
    }
    return RESULT_OK;
}

/* ---- applying ---- */

static void apply(struct engine *e, const struct intent *in, const struct report *report,
                  struct payment_outcome outcome, struct reply *r)
{
    const struct command *c = &in->command;
    uint32_t slot = report->order;
    if (report->listed != 0) {
        returnable_correct(e, report->listed, outcome.accepted ? c->payment.order : 0);
    }
    if (!is_ignored(c, outcome)) {
        payment_settle(e, slot, c, outcome);
    }
    if (outcome.result == RESULT_OK) {
        payment_attach(e, slot, in);
    }
    if (must_be_returned(c, outcome)) {
        returnable_add(e, in, returnable_why(e, slot, c, outcome.result), report->refunded);
        r->flags |= payment_flags(e, in);
    }
    if (report->refunded > 0 && outcome.result == RESULT_OK) { /* a part: see payment_check */
        CHECK(payment_refund_paid(e, slot, report->refunded, r) == RESULT_OK);
    }
    if (outcome.accepted) {
        r->missing_units = order_units_uncovered(e, slot);
    }
}

/* Money that no order is for. */
static void list_unmatched(struct engine *e, const struct intent *in, int64_t refunded)
{
    const struct command *c = &in->command;
    struct event *v = event_add(e, EVENT_PAYMENT_UNMATCHED, shard_of_user(c->key, e->root->shards));
    uint8_t why = returnable_why(e, 0, c, RESULT_NOT_FOUND);
    payment_describe_event(e, v, c, why);
    event_payment_edit(e, event_newest(e))->order = c->payment.order;
    returnable_add(e, in, why, refunded);
}

/* ---- the kinds of report ---- */

static enum result refuse_unknown(struct engine *e, const struct intent *in, uint32_t corrected,
                                  int64_t refunded, struct reply *r)
{
    bool nothing = is_nothing(&in->command);
    if (event_room(e) < (corrected != 0 ? 1 : 0) + (nothing ? 0 : 1) + (refunded > 0 ? 1 : 0)) {
        return RESULT_BACKLOG_FULL;
    }
    if (!nothing && corrected == 0 && payment_list_is_full(e)) {
        return refuse_capacity(r, LIMIT_RETURNS);
    }

    /* Must succeed from here. */
    if (corrected != 0) {
        returnable_correct(e, corrected, 0);
    }
    if (!nothing) {
        list_unmatched(e, in, refunded);
        r->flags |= payment_flags(e, in);
    }
    return refuse_absent_order(e, in->command.payment.order, r);
}

/* The order as it is; if it cannot take the payment, also the one that replaced it. */
static enum result pay_reply(const struct engine *e, uint32_t slot, enum result result,
                             struct reply *r)
{
    order_reply(order_at(e, slot), r);
    if (result == RESULT_ORDER_NOT_PAYABLE) {
        r->token = order_details_at(e, slot)->replaced_by;
    }
    return result;
}

static enum result check_and_apply(struct engine *e, const struct intent *in,
                                   const struct report *report, struct reply *r)
{
    const struct command *c = &in->command;
    const struct payment_outcome outcome = check_report(e, c, report);
    if (outcome.result == RESULT_ARCHIVED) {
        r->order = c->payment.order;
        r->detail = ARCHIVED_USER;
        return RESULT_ARCHIVED;
    }
    if (report->kind == REPORT_OVERRULED && !outcome.accepted) {
        r->detail = outcome.late;
        return pay_reply(e, report->order, RESULT_OK, r);
    }
    enum result refusal = check_room(e, c, report, outcome, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }

    /* Must succeed from here. */
    apply(e, in, report, outcome, r);
    if (outcome.result == RESULT_AMOUNT_MISMATCH && c->payment.is_outdated) {
        r->detail = MISMATCH_OUTDATED;
    } else if (outcome.late != LATE_REASON_UNKNOWN &&
               rule_in_force(e, RULE_SHOP_ACCEPTS_LATE_PAYMENT)) {
        r->detail = outcome.late;
    }
    return pay_reply(e, report->order, outcome.result, r);
}

static bool is_total_of(const struct order *o, int64_t amount, const char *currency)
{
    return o->amount == amount && memcmp(o->currency, currency, CURRENCY_SIZE) == 0;
}

/* Whether a listed payment with the ID of the order's payment is other money, whose refunds are not the order's. */
static bool is_second_charge(const struct order *o, const struct returnable *p)
{
    return !is_total_of(o, p->amount, p->currency) &&
           memcmp(p->currency, CURRENCY_UNREADABLE, CURRENCY_SIZE) != 0;
}

/* The platform may have reported refunds without naming the order. They are recorded now. If it has also repeated the payment
 * without the right order, after its answer had expired, this report corrects that one. */
static enum result confirm_applied(struct engine *e, const struct command *c,
                                   const struct report *report, struct reply *r)
{
    const struct order *o = order_at(e, report->order);
    bool stays_matched = rule_in_force(e, RULE_OLD_PAYMENTS_STAY_MATCHED);
    if (stays_matched && !is_total_of(o, c->payment.amount, c->payment.currency)) {
        return RESULT_IDEMPOTENCY_KEY_REUSED;
    }
    bool corrects = stays_matched && report->listed != 0 && !is_spent(e, report->listed) &&
                    o->status != ORDER_REFUND_DUE;
    if (corrects && is_second_charge(o, returnable_at(e, report->listed))) {
        return pay_reply(e, report->order, RESULT_OK, r);
    }
    if (corrects && event_room(e) < 1) {
        return RESULT_BACKLOG_FULL;
    }
    if (report->refunded != 0) {
        if (!event_room_for(e, corrects ? 4 : 3) || !event_room_for_refund(e)) {
            return RESULT_BACKLOG_FULL;
        }
        enum result result = payment_refund_paid(e, report->order, report->refunded, r);
        if (result_is_try_again(result)) {
            return result;
        }
    }
    if (corrects) {
        returnable_correct(e, report->listed, order_at(e, report->order)->id);
    }
    return pay_reply(e, report->order, RESULT_OK, r);
}

/* Whether the order must come back from PostgreSQL before the report can be answered. */
static bool needs_recall(const struct engine *e, uint64_t id, const struct report *report,
                         struct reply *r)
{
    if (id == 0 || report->order != 0 || report->kind == REPORT_CONFLICT) {
        return false;
    }
    enum result refusal =
        is_listed_as_late(report) ? refuse_late_order(e, id, r) : refuse_order(e, id, r);
    return refusal == RESULT_ARCHIVED;
}

/* listed: the record of this payment; 0: none. */
static enum result pay(struct engine *e, const struct intent *in, uint32_t listed, struct reply *r)
{
    uint64_t id = in->command.payment.order;
    r->flags |= payment_flags(e, in);
    uint32_t slot = id != 0 ? order_settle(e, id) : 0;
    const struct report report = {
        .kind = classify(e, in, listed, slot),
        .listed = listed,
        .order = slot,
        .refunded = payment_refunded_before(e, in),
    };
    if (needs_recall(e, id, &report, r)) {
        return RESULT_ARCHIVED;
    }
    switch (report.kind) {
    case REPORT_NEW:
    case REPORT_CORRECTED:
        return slot != 0 ? check_and_apply(e, in, &report, r)
                         : refuse_unknown(e, in, listed, report.refunded, r);
    case REPORT_RETIMED:
    case REPORT_OVERRULED:
        return slot != 0 ? check_and_apply(e, in, &report, r) : refuse_absent_order(e, id, r);
    case REPORT_REPEATED:
        return slot != 0
                   ? pay_reply(e, slot, returnable_result(returnable_at(e, listed)->result), r)
                   : refuse_absent_order(e, id, r);
    case REPORT_APPLIED:
        return confirm_applied(e, &in->command, &report, r);
    case REPORT_SPENT:
    case REPORT_CONFLICT:
        return RESULT_IDEMPOTENCY_KEY_REUSED;
    }
    CHECK_UNREACHABLE();
}

enum result order_pay(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    if (!is_listed(e)) {
        return payment_older_pay(e, c, r);
    }
    uint32_t listed = record_find(e, in->key);
    uint64_t first_order = listed != 0 ? returnable_at(e, listed)->order : 0;
    enum result result = pay(e, in, listed, r);
    if ((result == RESULT_OK && listed == 0) || result_is_try_again(result) ||
        result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        return result;
    }
    uint8_t why = returnable_at(e, returnable_find(e, in->key))->result;
    if (is_nothing(c) && engine_order_predates_loss(e, c->payment.order)) {
        /* A cart that was confirmed with an amount of 0 is not listed, but may have been sold too. */
        why = returnable_why(e, order_find(e, c->payment.order), c, result);
    }
    r->flags |= (uint8_t)(returnable_review(why) << REPLY_REVIEW_SHIFT);
    payment_end_hold(e, first_order, c->key);
    if (payment_end_hold(e, c->payment.order, c->key)) {
        r->order_status = order_at(e, order_find(e, c->payment.order))->status;
    }
    return result;
}
