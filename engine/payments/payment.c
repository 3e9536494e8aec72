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
 *
 * Since format 6 a listed payment has a reason for review (enum payment_review) if it may have paid its order after all, because
 * the order, or the ID of the order's payment, is gone.
 *
 * Under format 1 there is no list, no payment without an order, and no correction: events are all
 * that tells of money to return.
 *
 * The engine recognizes a restore by the jump of the log index, and keeps one range of indexes
 * around all restores. It can include orders that were not lost, but is consulted only for
 * orders that are not found. */
#include "engine/payments/payment.h"

#include "engine/event_queue.h"
#include "engine/orders/gate.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/payment_progress.h"
#include "engine/payments/payment_refund.h"
#include "engine/payments/returnable.h"
#include "engine/refunds/order_refund.h"
#include "engine/sales/denial.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/state/derived.h"
#include "proto/record/currency.h"
#include "proto/record/shard.h"

/* What a payment's event tells besides the order. */
static void describe_event(struct engine *e, struct event *v, const struct command *c, uint8_t why)
{
    v->amount = c->payment.amount;
    memset(v->currency, 0, sizeof v->currency);
    memcpy(v->currency, c->payment.currency, CURRENCY_SIZE);
    v->text = text_put(e, c->key);
    v->result = why;
    if (c->payment.paid_ms != 0 || c->payment.event.len > 0 || c->payment.unreadable.len > 0) {
        struct event_payment *more = event_payment_edit(e, event_newest(e));
        more->paid_ms = c->payment.paid_ms;
        more->note = payment_note_put(e, c->payment.event);
        more->unreadable = payment_note_put(e, c->payment.unreadable);
    }
}

/* Queues what became of a payment for an order. */
static void payment_event(struct engine *e, enum event_kind kind, uint32_t slot,
                          const struct command *c, enum result refusal)
{
    describe_event(e, event_add_order(e, kind, slot), c, returnable_why(e, slot, c, refusal));
}

/* Platforms tell times in whole seconds, by clocks of their own: as with signatures. */
#define PAID_EARLIER_MS (5 * 60 * 1000)

/* The buyer may have paid while the order took the place of another one, or of several. */
#define ORDERS_BEFORE_MAX 16
static int64_t first_created_ms(const struct engine *e, uint32_t slot)
{
    int64_t created_ms = order_at(e, slot)->created_ms;
    for (int i = 0; i < ORDERS_BEFORE_MAX && slot != 0; i++) {
        created_ms = order_at(e, slot)->created_ms;
        slot = order_find(e, order_details_at(e, slot)->replaces);
    }
    return created_ms;
}

/* When the money was sent, as far as that can be: not long before the order, not in the future. */
static int64_t sent_ms(const struct engine *e, uint32_t slot, const struct command *c)
{
    int64_t now = e->root->time_ms, paid = c->payment.paid_ms;
    bool can_be = paid != 0 && paid <= now && paid >= first_created_ms(e, slot) - PAID_EARLIER_MS;
    return can_be ? paid : now;
}

/* Whether an expired order may take its units again. RESULT_ARCHIVED: its user's totals must be recalled first. */
static enum result check_units(struct engine *e, uint32_t slot, bool sent_in_time, bool is_repeated)
{
    const struct order *o = order_at(e, slot);
    const struct member *m = member_at(e, o->member);
    struct order_request q = {
        .sale = m->sale, .user = m->user, .member = o->member, .rest_of = slot};
    q.count = order_lines(e, o, q.line);
    q.units = lines_units(q.line, q.count);
    if (q.units > UINT32_MAX - m->units) {
        return RESULT_ORDER_LIMIT_REACHED; /* beyond what can be counted */
    }
    bool could_order = gate_is_open(e, &q);
    for (uint32_t i = 0; i < q.count; i++) {
        const struct offer *offer = sale_offer(e, q.sale, q.line[i].sku);
        q.allowance[i] = offer != NULL ? offer->oversell_allowance : 0;
        could_order =
            could_order && offer != NULL && q.line[i].quantity <= offer->units_per_order_max;
    }
    if (is_repeated) {
        q.way = WAY_REPEATED_PAYMENT;
    } else if (sent_in_time || !rule_in_force(e, RULE_LATE_PAYMENT_HAS_LIMITS)) {
        q.way = WAY_PAYMENT_IN_TIME;
    } else {
        q.way = could_order ? WAY_LATE_PAYMENT_AS_ORDER : WAY_LATE_PAYMENT;
    }
    struct reply unused = e->blank;
    enum result result = gate_check(e, &q, &unused);
    e->about.sku = order_first_sku(e, o); /* not the SKU that is sold out */
    return result;
}

/* An order that expired takes its units again, as if it had not. */
static void revive(struct engine *e, uint32_t slot, bool is_repeated)
{
    const struct order *o = order_at(e, slot);
    struct order_line lines[ORDER_LINES_MAX];
    for (uint32_t i = 0, count = order_lines(e, o, lines); i < count; i++) {
        if (is_repeated) {
            stock_note_missing(e, lines[i].sku, lines[i].quantity);
        }
        stock_sell(e, order_sale(e, slot), lines[i].sku, lines[i].quantity);
    }
    struct member *m = member_edit(e, o->member);
    m->orders++;
    m->units += order_units(e, o);
    order_set_status(e, slot, ORDER_PAID);
}

/* The user has paid, or had in time: the strike for it was none. */
void payment_forgive(struct engine *e, uint32_t slot)
{
    uint32_t strike = order_payment_at(e, slot)->strike;
    if (strike != 0) {
        order_payment_edit(e, slot)->strike = 0;
        denial_take_back(e, member_at(e, order_at(e, slot)->member)->user, strike);
    }
}

static void remember_key(struct engine *e, uint32_t slot, const struct intent *in)
{
    if (is_listed(e)) {
        order_payment_edit(e, slot)->key = in->key;
    }
}

/* The order is paid by this very payment, or was: its report was forgotten in between. */
static bool is_paid_by(const struct engine *e, uint32_t slot, const struct intent *in)
{
    struct hash128 key = key_of_order(e, slot);
    return is_listed(e) && (key.low | key.high) != 0 && hash128_equal(key, in->key);
}

/* A basket that costs nothing, or a charge of which nothing was taken yet: platforms report that, too. */
static bool is_nothing(const struct engine *e, const struct command *c)
{
    return is_listed(e) && c->payment.amount == 0 &&
           memcmp(c->payment.currency, CURRENCY_UNREADABLE, CURRENCY_SIZE) != 0;
}

bool payment_is_none(const struct engine *e, const struct intent *in, enum result result)
{
    return command_reports_payment(&in->command) && result != RESULT_OK &&
           is_nothing(e, &in->command);
}

/* Money that no order is for. */
static void list_unmatched(struct engine *e, const struct intent *in, int64_t refunded)
{
    const struct command *c = &in->command;
    struct event *v = event_add(e, EVENT_PAYMENT_UNMATCHED, shard_of_user(c->key, e->root->shards));
    uint8_t why = returnable_why(e, 0, c, RESULT_NOT_FOUND);
    describe_event(e, v, c, why);
    event_payment_edit(e, event_newest(e))->order = c->payment.order;
    returnable_add(e, in, why, refunded);
}

static enum result refuse_unknown(struct engine *e, const struct intent *in, uint32_t corrected,
                                  struct reply *r)
{
    const struct command *c = &in->command;
    if (!is_listed(e)) {
        return refuse_not_found(r, SUBJECT_ORDER);
    }
    bool nothing = is_nothing(e, c);
    int64_t refunded = payment_refunded_before(e, in);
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
    return refuse_not_found(r, SUBJECT_ORDER);
}

/* What a report comes to, before anything is done. */
struct judgement {
    enum result result;
    bool in_time;  /* the order is still waiting */
    bool accepted; /* it will be paid */
    bool forgiven; /* its strike is taken back */
};

/* refunded: what went back of it before. anew: the order waits for the refund of this very payment. */
static struct judgement judge(struct engine *e, uint32_t slot, const struct command *c,
                              int64_t refunded, bool anew)
{
    const struct order *o = order_at(e, slot);
    bool pending = o->status == ORDER_PENDING_PAYMENT || order_is_gift(e, slot);
    if (!pending && !anew && o->status != ORDER_EXPIRED) {
        return (struct judgement){.result = RESULT_ORDER_NOT_PAYABLE};
    }
    if (!payment_fits(e, slot, c)) {
        return (struct judgement){.result = RESULT_AMOUNT_MISMATCH};
    }
    if (refunded > 0 && refunded == c->payment.amount) {
        return (struct judgement){.result = RESULT_ORDER_NOT_PAYABLE}; /* the money is gone */
    }
    if (pending) {
        return (struct judgement){.in_time = true, .accepted = true};
    }
    bool sent_in_time = is_listed(e) && sent_ms(e, slot, c) < o->pay_by_ms;
    bool is_repeated = gate_is_repeated(e, c->payment.event);
    bool accepts = sent_in_time || is_repeated ||
                   sale_at(e, e->about.sale)->late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE;
    enum result units = accepts ? check_units(e, slot, sent_in_time, is_repeated) : RESULT_SOLD_OUT;
    if (units == RESULT_ARCHIVED) {
        return (struct judgement){.result = RESULT_ARCHIVED};
    }
    bool accepted = units == RESULT_OK;
    return (struct judgement){.accepted = accepted, .forgiven = sent_in_time || accepted};
}

static void settle(struct engine *e, uint32_t slot, const struct intent *in, struct judgement j)
{
    const struct command *c = &in->command;
    if (j.result != RESULT_OK) {
        payment_event(e, EVENT_PAYMENT_REJECTED, slot, c, j.result);
        if (j.result == RESULT_AMOUNT_MISMATCH &&
            rule_in_force(e, RULE_WRONG_AMOUNT_SPARES)) { /* the buyer did pay */
            order_payment_edit(e, slot)->spared = 1;
            payment_forgive(e, slot);
        }
        return;
    }
    if (order_is_gift(e, slot)) { /* it was paid, and told of, when it was placed */
        remember_key(e, slot, in);
        return;
    }
    if (payment_adds_up(e, slot, c)) {
        order_extras_set(e, slot, &c->payment.extras);
    }
    if (j.in_time) {
        order_end(e, slot, ORDER_PAID);
    } else if (j.accepted) {
        revive(e, slot, gate_is_repeated(e, c->payment.event));
    } else {
        order_set_status(e, slot, ORDER_REFUND_DUE);
    }
    sale_edit(e, e->about.sale)->orders_paid += j.accepted ? 1 : 0;
    remember_key(e, slot, in);
    payment_event(e, j.accepted ? EVENT_ORDER_PAID : EVENT_ORDER_REFUND_DUE, slot, c, RESULT_OK);
    if (j.forgiven) {
        payment_forgive(e, slot);
    }
}

/* The order as it is; if it cannot take the payment, also the one that replaced it. */
static enum result pay_reply(const struct engine *e, uint32_t slot, enum result result,
                             struct reply *r)
{
    order_reply(order_at(e, slot), r);
    if (is_listed(e) && result == RESULT_ORDER_NOT_PAYABLE) {
        r->token = order_details_at(e, slot)->replaced_by;
    }
    return result;
}

/* listed: the record of this payment; 0: none. */
static enum result pay(struct engine *e, const struct intent *in, uint32_t listed, struct reply *r)
{
    const struct command *c = &in->command;
    r->flags |= payment_flags(e, in);
    uint32_t slot = c->payment.order != 0 ? order_settle(e, c->payment.order) : 0;
    bool spent = is_spent(e, listed);
    bool corrected = payment_is_corrected(e, in);
    bool anew = corrected && returnable_at(e, listed)->result == RESULT_OK; /* it was late */
    bool again =
        listed != 0 && !spent && !corrected && is_same_report(e, returnable_at(e, listed), c);
    if (listed != 0 && !spent && !again && !corrected) {
        return RESULT_IDEMPOTENCY_KEY_REUSED;
    }
    if (slot == 0 && c->payment.order != 0 &&
        (anew ? refuse_late_order : refuse_order)(e, c->payment.order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (spent && (slot == 0 || !is_paid_by(e, slot, in))) {
        return RESULT_IDEMPOTENCY_KEY_REUSED;
    }
    if (slot == 0) {
        return again || anew ? refuse_not_found(r, SUBJECT_ORDER)
                             : refuse_unknown(e, in, listed, r);
    }
    int64_t refunded = payment_refunded_before(e, in);
    if (again) {
        return pay_reply(e, slot, returnable_result(returnable_at(e, listed)->result), r);
    }
    if (!anew && is_paid_by(e, slot, in)) { /* the platform may tell of refunds without the order */
        enum result result = refunded == 0          ? RESULT_OK
                             : event_room_for(e, 3) ? payment_refund_paid(e, slot, refunded, r)
                                                    : RESULT_BACKLOG_FULL;
        return result_is_try_again(result) ? result : pay_reply(e, slot, RESULT_OK, r);
    }
    struct judgement j = judge(e, slot, c, refunded, anew);
    if (j.result == RESULT_ARCHIVED) {
        r->order = c->payment.order;
        r->detail = ARCHIVED_USER;
        return RESULT_ARCHIVED;
    }
    if (refunded > 0 &&
        !event_room_for(e, rule_in_force(e, RULE_PARTIAL_RETURN_HAS_EVENT) ? 4 : 3)) {
        return RESULT_BACKLOG_FULL;
    }
    bool nothing = j.result != RESULT_OK && is_nothing(e, c);
    if (event_room(e) < (j.in_time || nothing ? 0 : 1) + (listed != 0 ? 1 : 0)) {
        return RESULT_BACKLOG_FULL; /* the money came and must be told of: the caller tries again */
    }
    bool to_return = is_listed(e) && !j.accepted && !nothing;
    if (to_return && listed == 0 && payment_list_is_full(e)) {
        return refuse_capacity(r, LIMIT_RETURNS);
    }

    /* Must succeed from here. */
    if (listed != 0) {
        returnable_correct(e, listed, j.accepted ? c->payment.order : 0);
    }
    if (!nothing) {
        settle(e, slot, in, j);
    }
    if (to_return) {
        returnable_add(e, in, returnable_why(e, slot, c, j.result), refunded);
        r->flags |= payment_flags(e, in);
    }
    if (refunded > 0 && j.result == RESULT_OK) {
        CHECK(payment_refund_paid(e, slot, refunded, r) == RESULT_OK); /* a part: see judge */
    }
    if (j.result == RESULT_AMOUNT_MISMATCH && c->payment.is_outdated) {
        r->detail = MISMATCH_OUTDATED;
    }
    return pay_reply(e, slot, j.result, r);
}

enum result order_pay(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    uint32_t listed = is_listed(e) ? record_find(e, in->key) : 0;
    uint64_t first_order = listed != 0 ? returnable_at(e, listed)->order : 0;
    enum result result = pay(e, in, listed, r);
    if ((result == RESULT_OK && listed == 0) || !rule_in_force(e, RULE_PAYMENTS_GET_REVIEWS) ||
        result_is_try_again(result) || result == RESULT_IDEMPOTENCY_KEY_REUSED) {
        return result;
    }
    uint8_t why = returnable_at(e, returnable_find(e, in->key))->result;
    r->flags |= (uint8_t)(returnable_review(why) << REPLY_REVIEW_SHIFT);
    payment_end_hold(e, first_order, c->key);
    if (payment_end_hold(e, c->payment.order, c->key)) {
        r->order_status = order_at(e, order_find(e, c->payment.order))->status;
    }
    return result;
}
