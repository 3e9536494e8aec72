/* The list of payments that must be returned, or were. payment.c describes how a payment enters and
 * leaves it. */
#include "engine/payments/returnable.h"

#include "engine/event_queue.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_outdated.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/hand_over.h"
#include "engine/payments/payment_part.h"
#include "engine/recovery/hold.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"
#include "proto/record/tool_key.h"

struct hash128 payment_key(const struct engine *e, struct str id)
{
    return idempotency_key_hash(e, STR_LITERAL("pay"), id);
}

uint32_t payment_find(const struct engine *e, struct hash128 key)
{
    uint32_t slot = record_find(e, key);
    return is_spent(e, slot) ? 0 : slot;
}

uint32_t returnable_find(const struct engine *e, struct hash128 key)
{
    uint32_t slot = payment_find(e, key);
    return slot != 0 && returnable_at(e, slot)->returned == 0 ? slot : 0;
}

uint32_t payment_list_room(const struct engine *e)
{
    return RETURNS_LIMIT(e->root) - (slab_live(e, TABLE_RETURNABLE) - e->returned.count);
}

bool payment_list_is_full(const struct engine *e)
{
    return payment_list_room(e) == 0;
}

void payment_forget(struct engine *e, uint32_t slot)
{
    if (returnable_at(e, slot)->returned != 0) {
        due_heap_remove(&e->returned, slot);
    }
    map_remove(&e->returns, slot);
    slab_give(e, TABLE_RETURNABLE, slot);
}

void returnable_settle(struct engine *e, uint32_t slot, struct str by, int64_t total)
{
    struct returnable *p = returnable_edit(e, slot);
    struct event_payment *more = payment_event_add(e, EVENT_PAYMENT_RETURNED, slot);
    if (p->refunded != 0 && rule_in_force(e, RULE_PARTIAL_RETURN_HAS_EVENT)) {
        event_set_returned(e, total - p->refunded, total);
    }
    more->note = payment_note_put(e, by);
    more->unreadable = p->unreadable; /* the event has it from here on */
    p->unreadable = 0;
    p->returned = e->root->event_next - 1;
    due_heap_put(&e->returned, slot, (int64_t)p->returned);
}

/* Whether a substitute stands for the payment's ID: the ID of its event, or a key that holdfastctl has made up. Another report
 * of the same money then has another key. event: empty if it is not known. */
static bool is_unnamed(const struct engine *e, struct str id, struct str event)
{
    return (str_equal(event, id) || tool_key_matches(id)) &&
           rule_in_force(e, RULE_UNNAMED_PAYMENT_IS_REVIEWED);
}

void payment_attach(struct engine *e, uint32_t order, const struct intent *in)
{
    struct order_payment *p = order_payment_edit(e, order);
    p->key = in->key;
    p->is_unnamed = is_unnamed(e, in->command.key, in->command.payment.event);
}

/* Whether the order may have this very payment, although no ID shows it. */
static bool may_have_unknown_payment(const struct engine *e, uint32_t order)
{
    const struct order *o = order_at(e, order);
    struct hash128 key = key_of_order(e, order);
    bool has_money =
        o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE || o->status == ORDER_REFUNDED;
    bool lacks_id = has_money && (key.low | key.high) == 0;
    if (order_may_be_outdated(e, order)) {
        return lacks_id || o->status == ORDER_EXPIRED;
    }
    return lacks_id && order_id_index(o->id) < format_2_since(e);
}

static enum payment_review find_review(const struct engine *e, uint32_t order,
                                       const struct command *c)
{
    uint64_t id = c->payment.order;
    if (order != 0) {
        bool unknown = may_have_unknown_payment(e, order) && payment_fits(e, order, c);
        return unknown ? REVIEW_PAYMENT_UNKNOWN : REVIEW_NONE;
    }
    if (engine_may_have_lost(e, id)) {
        return REVIEW_ORDER_LOST;
    }
    bool deleted = id != 0 && (engine_may_have_forgotten(e, id) || engine_may_have_pruned(e, id));
    return deleted ? REVIEW_ORDER_DELETED : REVIEW_NONE;
}

uint8_t returnable_why(const struct engine *e, uint32_t order, const struct command *c,
                       enum result result)
{
    bool can_doubt = result == RESULT_NOT_FOUND || result == RESULT_ORDER_NOT_PAYABLE;
    enum payment_review review = can_doubt && rule_in_force(e, RULE_PAYMENTS_GET_REVIEWS)
                                     ? find_review(e, order, c)
                                     : REVIEW_NONE;
    if (review != REVIEW_NONE) {
        return (uint8_t)(RETURNABLE_REVIEW + review);
    }
    if (!is_unnamed(e, c->key, c->payment.event) && order_payment_at(e, order)->is_unnamed == 0) {
        return (uint8_t)result;
    }
    switch ((int)result) {
    case RESULT_NOT_FOUND:
        return RETURNABLE_UNNAMED_NOT_FOUND;
    case RESULT_AMOUNT_MISMATCH:
        return RETURNABLE_UNNAMED_MISMATCH;
    case RESULT_ORDER_NOT_PAYABLE:
        return RETURNABLE_REVIEW + REVIEW_PAYMENT_UNKNOWN;
    default:
        return (uint8_t)result; /* a late payment is the first that its order gets */
    }
}

void returnable_add(struct engine *e, const struct intent *in, uint8_t why, int64_t refunded)
{
    const struct command *c = &in->command;
    if (slab_full(e, TABLE_RETURNABLE)) {
        payment_forget(e, due_heap_first(&e->returned));
    }
    uint32_t slot = slab_take(e, TABLE_RETURNABLE);
    struct returnable *p = returnable_edit(e, slot);
    p->key = in->key;
    p->order = c->payment.order;
    p->reported = e->root->event_next - 1;
    p->amount = c->payment.amount;
    p->received_ms = e->root->time_ms;
    p->paid_ms = c->payment.paid_ms;
    memcpy(p->currency, c->payment.currency, CURRENCY_SIZE);
    p->shard = event_at(e, event_newest(e))->shard;
    p->result = why;
    p->unreadable = payment_note_put(e, c->payment.unreadable);
    p->id_size = (uint8_t)c->key.len;
    memcpy(p->id, c->key.ptr, c->key.len);
    map_insert(&e->returns, p->key.low, slot);
    if (refunded == p->amount && refunded > 0) {
        returnable_settle(e, slot, STR_LITERAL("platform"), refunded);
        p->refunded = refunded;
    } else if (refunded > 0) {
        payment_part_returned(e, slot, refunded);
    }
}

void returnable_correct(struct engine *e, uint32_t slot, uint64_t paid)
{
    returnable_settle(e, slot, STR_LITERAL("corrected"), 0);
    if (paid != 0) {
        returnable_edit(e, slot)->result = RETURNABLE_SPENT;
        returnable_edit(e, slot)->order = paid;
    } else {
        payment_forget(e, slot);
    }
}

uint64_t payment_corrected_order(const struct engine *e, struct hash128 key)
{
    uint32_t slot = record_find(e, key);
    return is_spent(e, slot) ? returnable_at(e, slot)->order : 0;
}

/* The payment is to be returned, and was reported for this order. */
static uint32_t find_listed_for(const struct engine *e, struct str id, uint64_t order)
{
    uint32_t slot = returnable_find(e, payment_key(e, id));
    return slot != 0 && returnable_at(e, slot)->order == order ? slot : 0;
}

/* The payment that paid an order under format 1 was reported again, and listed because the order had no payment ID. */
static bool is_listed_by_mistake(const struct engine *e, uint32_t listed, enum order_status status)
{
    return listed != 0 && returnable_at(e, listed)->result != RESULT_OK &&
           (status == ORDER_PAID || status == ORDER_REFUNDED) &&
           rule_in_force(e, RULE_RECALL_CHECKS_LINKS);
}

enum result payment_check_recall(const struct engine *e, const struct order_view *row)
{
    if (row->payment.len == 0 || !rule_in_force(e, RULE_RECALL_CHECKS_LINKS)) {
        return RESULT_OK;
    }
    uint32_t listed = find_listed_for(e, row->payment, row->id);
    if (is_listed_by_mistake(e, listed, row->status)) {
        return event_room(e) >= 1 ? RESULT_OK : RESULT_BACKLOG_FULL;
    }
    bool is_older_than_list = order_id_index(row->id) < format_2_since(e);
    bool agrees = row->status == ORDER_REFUND_DUE ? listed != 0 || is_older_than_list
                                                  : listed == 0 || row->status == ORDER_REFUNDED;
    return agrees ? RESULT_OK : RESULT_INVALID;
}

void payment_recalled(struct engine *e, uint32_t order, struct str id)
{
    const struct order *o = order_at(e, order);
    uint32_t listed = find_listed_for(e, id, o->id);
    if (is_listed_by_mistake(e, listed, (enum order_status)o->status)) {
        if (returnable_at(e, listed)->refunded > 0) {
            return; /* only the list knows that a part went back, so a person settles it */
        }
        returnable_correct(e, listed, o->id);
    }
    struct order_payment *p = order_payment_edit(e, order);
    p->key = payment_key(e, id);
    p->is_unnamed = id.len > 0 && is_unnamed(e, id, STR_LITERAL(""));
}

uint32_t payment_to_return(const struct engine *e, uint32_t order)
{
    bool due = is_listed(e) && order_at(e, order)->status == ORDER_REFUND_DUE;
    return due ? returnable_find(e, key_of_order(e, order)) : 0;
}

void payment_refunded(struct engine *e, uint32_t returnable, struct str by)
{
    if (returnable != 0) {
        returnable_settle(e, returnable, by, returnable_at(e, returnable)->amount);
    }
}

enum result payment_find_late(struct engine *e, const struct returnable *p, uint32_t *order,
                              struct reply *r)
{
    bool late = p->result == RESULT_OK;
    *order = late ? order_settle(e, p->order) : 0;
    return late && *order == 0 && refuse_late_order(e, p->order, r) == RESULT_ARCHIVED
               ? RESULT_ARCHIVED
               : RESULT_OK;
}

uint8_t payment_flags(const struct engine *e, const struct intent *in)
{
    uint32_t slot =
        command_reports_payment(&in->command) && is_listed(e) ? payment_find(e, in->key) : 0;
    return slot != 0 && returnable_at(e, slot)->returned != 0 ? REPLY_RETURNED : 0;
}

bool payment_is_retimed(const struct returnable *p, const struct command *c)
{
    return p->result == RESULT_OK && c->payment.paid_ms != 0 && c->payment.paid_ms != p->paid_ms;
}

/* The shop accepts what came too late, or had done so before a restore. */
static bool is_overruled(const struct engine *e, const struct returnable *p,
                         const struct command *c)
{
    return p->result == RESULT_OK && rule_in_force(e, RULE_SHOP_ACCEPTS_LATE_PAYMENT) &&
           (c->payment.accept_late || hold_is_repeating(e, c));
}

bool is_same_report(const struct engine *e, const struct returnable *p, const struct command *c)
{
    return hand_over_follow(e, p->order, NULL) == c->payment.order &&
           p->amount == c->payment.amount &&
           memcmp(p->currency, c->payment.currency, CURRENCY_SIZE) == 0;
}

bool payment_fits(const struct engine *e, uint32_t order, const struct command *c)
{
    const struct order *o = order_at(e, order);
    return (c->payment.amount == o->amount || payment_adds_up(e, order, c)) &&
           memcmp(c->payment.currency, o->currency, CURRENCY_SIZE) == 0;
}

/* Its amount was wrong, and is right with the extras that the order or the report has now. */
static bool fits_now(const struct engine *e, const struct returnable *p, const struct command *c)
{
    uint32_t slot = returnable_result(p->result) == RESULT_AMOUNT_MISMATCH &&
                            rule_in_force(e, RULE_EXTRAS_COUNT_IN_PAYMENTS)
                        ? order_find(e, c->payment.order)
                        : 0;
    uint8_t status = order_at(e, slot)->status;
    return (status == ORDER_PENDING_PAYMENT || status == ORDER_EXPIRED) && payment_fits(e, slot, c);
}

bool payment_is_corrected(const struct engine *e, const struct intent *in)
{
    uint32_t slot =
        command_reports_payment(&in->command) && is_listed(e) ? returnable_find(e, in->key) : 0;
    const struct returnable *p = returnable_at(e, slot);
    if (p->result == RETURNABLE_REFUND_FAILED) {
        return false; /* It is no report, and pays no order. */
    }
    return slot != 0 && (is_same_report(e, p, &in->command)
                             ? payment_is_retimed(p, &in->command) ||
                                   is_overruled(e, p, &in->command) || fits_now(e, p, &in->command)
                             : p->result != RESULT_OK); /* else its order waits for the refund */
}
