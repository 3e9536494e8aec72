/* A bank debit or a transfer takes days. In a sale with pending_payment_timeout_ms, the order waits for it.
 * docs/internals/design/sales.md.
 *
 *     unpaid ──a payment is under way──> held ──the last such payment fails──> unpaid, with its earlier deadline
 *
 * The hold begins with the first payment, and a second one does not prolong it. An order whose earlier deadline has passed
 * expires when the hold ends, so nobody keeps units by starting one payment after another.
 *
 * Platforms repeat events and send them in any order. The order therefore remembers its newest payments and which of them
 * failed: a payment that has failed is never under way again.
 *
 * A payment that was rejected keeps the hold, because its report can be corrected. Since format 6 it counts as failed once its
 * money is gone: it was returned, or it pays another order. */
#include "engine/payments/payment_progress.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_update.h"
#include "engine/payments/hand_over.h"
#include "engine/payments/payment_refund.h"
#include "engine/payments/returnable.h"
#include "engine/state/derived.h"

#define KNOWN  2u /* in the hash of a payment's id, so that none is 0 */
#define FAILED 1u

static bool is_under_way(uint32_t payment)
{
    return payment != 0 && (payment & FAILED) == 0;
}

/* Notes the payment. Without a free place, the oldest failed payment is forgotten; if none has failed, this one is. */
static void note_payment(struct order_hold *h, uint32_t payment)
{
    uint32_t at = 0;
    while (at < HOLD_PAYMENTS && h->payments[at] != 0 &&
           (h->payments[at] | FAILED) != (payment | FAILED)) {
        at++;
    }
    if (at < HOLD_PAYMENTS) {
        h->payments[at] |= payment;
        return;
    }
    for (at = 0; at < HOLD_PAYMENTS && is_under_way(h->payments[at]);) {
        at++;
    }
    if (at < HOLD_PAYMENTS) {
        memmove(&h->payments[at], &h->payments[at + 1],
                (HOLD_PAYMENTS - 1 - at) * sizeof h->payments[0]);
        h->payments[HOLD_PAYMENTS - 1] = payment;
    }
}

static bool has_payment_under_way(const struct order_hold *h)
{
    bool any = false;
    for (uint32_t i = 0; i < HOLD_PAYMENTS; i++) {
        any = any || is_under_way(h->payments[i]);
    }
    return any;
}

static void begin_hold(struct engine *e, uint32_t slot, uint64_t timeout_ms,
                       const struct command *c)
{
    struct order *o = order_edit(e, slot);
    int64_t until_ms = e->root->time_ms + (int64_t)timeout_ms;
    o->marks |= ORDER_PAYMENT_PENDING;
    order_hold_edit(e, slot)->pay_by_ms = o->pay_by_ms;
    if (until_ms > o->pay_by_ms) {
        order_set_deadline(e, slot, until_ms);
    }
    order_tell_update(e, slot, c);
}

static void end_hold(struct engine *e, uint32_t slot, const struct command *c)
{
    int64_t now = e->root->time_ms, pay_by_ms = order_hold_at(e, slot)->pay_by_ms;
    order_edit(e, slot)->marks &= (uint8_t)~ORDER_PAYMENT_PENDING;
    order_hold_edit(e, slot)->pay_by_ms = 0;
    if (pay_by_ms != order_at(e, slot)->pay_by_ms) {
        order_set_deadline(e, slot, pay_by_ms > now ? pay_by_ms : now);
    }
    order_tell_update(e, slot, c);
    if (pay_by_ms <= now) {
        order_expire(e, slot);
    }
}

static uint32_t hash_payment(const struct engine *e, struct str id)
{
    return (uint32_t)hash_str(&e->secret, id) << 2 | KNOWN;
}

/* The payment cannot pay the order any more. The platform may have refunded it without reporting its success first. */
static bool is_gone(const struct engine *e, struct str id, const struct order *o)
{
    if (!rule_in_force(e, RULE_LOST_PAYMENT_ENDS_HOLD)) {
        return false;
    }
    struct hash128 key = payment_key(e, id);
    uint32_t record = record_find(e, key);
    if (record != 0) {
        return returnable_at(e, record)->returned != 0;
    }
    const struct refund_note *n = refund_note_at(e, refund_note_find(e, key));
    return n->amount >= o->amount && memcmp(n->currency, o->currency, CURRENCY_SIZE) == 0;
}

bool payment_end_hold(struct engine *e, uint64_t order, struct str id)
{
    static const struct command nobody = {.scope = {"", 0}};
    uint32_t slot = order != 0 ? order_find(e, hand_over_follow(e, order, NULL)) : 0;
    const struct order *o = order_at(e, slot);
    /* The event uses the margin that the queue keeps for payments. */
    if (slot == 0 || !order_has_payment_pending(o) || o->pay_by_ms <= e->root->time_ms ||
        !is_gone(e, id, o) || event_room(e) < 1) {
        return false;
    }
    struct order_hold *h = order_hold_edit(e, slot);
    note_payment(h, hash_payment(e, id) | FAILED);
    if (has_payment_under_way(h)) {
        return false;
    }
    end_hold(e, slot, &nobody);
    return true;
}

enum result payment_progress(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot = order_settle(e, c->payment_progress.order);
    if (slot == 0) {
        /* It is not unpaid, but it may have moved to another user, whose order is. */
        return refuse_order(e, c->payment_progress.order, r);
    }
    const struct order *o = order_at(e, slot);
    uint64_t timeout_ms = sale_settings_at(e, e->about.sale)->pending_payment_timeout_ms;
    bool held = (o->marks & ORDER_PAYMENT_PENDING) != 0;
    if (timeout_ms == 0 && !held) {
        return RESULT_INVALID;
    }
    if (o->status != ORDER_PENDING_PAYMENT) {
        order_reply(o, r);
        r->token = order_replaced_by(e, slot);
        return RESULT_ORDER_NOT_PAYABLE;
    }
    struct order_hold next = *order_hold_at(e, slot);
    bool failed = c->payment_progress.failed || is_gone(e, c->payment_progress.payment, o);
    note_payment(&next, hash_payment(e, c->payment_progress.payment) | (failed ? FAILED : 0));
    bool holds = has_payment_under_way(&next);
    if (holds != held && !event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    *order_hold_edit(e, slot) = next;
    if (holds && !held) {
        begin_hold(e, slot, timeout_ms, c);
    } else if (held && !holds) {
        end_hold(e, slot, c);
    }
    order_reply(o, r);
    r->pay_by_ms = o->pay_by_ms;
    r->detail = holds ? 1 : 0;
    return RESULT_OK;
}
