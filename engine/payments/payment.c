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
 * again with another time at which it was sent.
 *
 * Under format 1 there is no list, no payment without an order, and no correction: events are all
 * that tells of money to return. */
#include "engine/payments/payment.h"
#include "engine/event_queue.h"
#include "engine/orders/idempotency.h"
#include "engine/orders/order.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/user.h"

#include "proto/record/currency.h"
#include "proto/record/shard.h"

static bool is_listed(const struct engine *e)
{
    return format_in_force(e, 2);
}

/* ---- the list of payments to return ---- */

/* Also one that paid an order after all. */
static uint32_t record_find(const struct engine *e, struct hash128 key)
{
    uint32_t slot;
    MAP_FIND(slot, &e->returns, key.low, hash128_equal(returnable_at(e, slot)->key, key));
    return slot;
}

static bool is_spent(const struct engine *e, uint32_t slot)
{
    return slot != 0 && returnable_at(e, slot)->result == RETURNABLE_SPENT;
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

bool payment_list_is_full(const struct engine *e)
{
    return slab_live(e, TABLE_RETURNABLE) - e->returned.count == RETURNS_LIMIT(e->root);
}

static void payment_forget(struct engine *e, uint32_t slot)
{
    if (returnable_at(e, slot)->returned != 0) {
        due_heap_remove(&e->returned, slot);
    }
    map_remove(&e->returns, slot);
    slab_give(e, TABLE_RETURNABLE, slot);
}

/* It leaves the list: one event. total: what went back of it. */
static void returnable_settle(struct engine *e, uint32_t slot, struct str by, int64_t total)
{
    struct returnable *p = returnable_edit(e, slot);
    struct event_payment *more = payment_event_add(e, EVENT_PAYMENT_RETURNED, slot);
    if (p->refunded != 0 && format_in_force(e, 3)) {
        event_set_returned(e, total - p->refunded, total);
    }
    more->note = payment_note_put(e, by);
    more->unreadable = p->unreadable; /* the event has it from here on */
    p->unreadable = 0;
    p->returned = e->root->event_next - 1;
    due_heap_put(&e->returned, slot, (int64_t)p->returned);
}

/* Lists the payment of this command, of which the newest event tells. What went back of it is
 * `refunded`: all of it, and it needs no attention any more. */
static void returnable_add(struct engine *e, const struct intent *in, enum result why,
                           int64_t refunded)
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
    p->result = (uint8_t)why;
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

/* The payment is reported anew: the first report is over, and what went back of it counts for the new one.
 * paid: the order that it pays now, or 0. */
static void returnable_correct(struct engine *e, uint32_t slot, uint64_t paid)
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

static struct hash128 key_of_order(const struct engine *e, uint32_t slot)
{
    return order_payment_at(e, slot)->key;
}

void payment_recalled(struct engine *e, uint32_t order, struct str id)
{
    order_payment_edit(e, order)->key = payment_key(e, id);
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

static void returned_reply(const struct returnable *p, struct reply *r)
{
    r->order = p->order;
    r->amount = p->amount;
    memcpy(r->currency, p->currency, sizeof r->currency);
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

enum result payment_returned(struct engine *e, const struct command *c, struct reply *r)
{
    struct str id = c->payment_returned.payment;
    uint32_t slot = payment_find(e, payment_key(e, id));
    if (slot == 0) {
        return refuse_not_found(r, SUBJECT_PAYMENT);
    }
    const struct returnable *p = returnable_at(e, slot);
    if (p->returned != 0) { /* said again, because the answer was lost */
        returned_reply(p, r);
        r->flags |= REPLY_EXISTED;
        return RESULT_OK;
    }
    uint32_t order;
    if (payment_find_late(e, p, &order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (!event_room_for(e, order != 0 ? 2 : 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    returned_reply(p, r);
    if (order != 0) { /* the only thing that its order waited for */
        order_refund_late(e, order, c);
        r->order_status = ORDER_REFUNDED;
    }
    returnable_settle(e, slot, c->payment_returned.by, p->amount);
    return RESULT_OK;
}

/* ---- reports ---- */

/* What a payment's event tells besides the order. */
static void describe_event(struct engine *e, struct event *v, const struct command *c,
                           enum result refusal)
{
    v->amount = c->payment.amount;
    memset(v->currency, 0, sizeof v->currency);
    memcpy(v->currency, c->payment.currency, CURRENCY_SIZE);
    v->text = text_put(e, c->key);
    v->result = (uint8_t)refusal;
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
    describe_event(e, event_add_order(e, kind, slot), c, refusal);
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

/* A late payment takes its units again when all of them are still free. */
static bool units_still_free(const struct engine *e, const struct order *o, uint32_t sale)
{
    if (order_units(e, o) > UINT32_MAX - member_at(e, o->member)->units) {
        return false; /* beyond what can be counted */
    }
    struct order_line lines[ORDER_LINES_MAX];
    for (uint32_t i = 0, count = order_lines(e, o, lines); i < count; i++) {
        const struct offer *offer = sale_offer(e, sale, lines[i].sku);
        int64_t allowance = offer != NULL ? offer->oversell_allowance : 0;
        if (sku_at(e, lines[i].sku)->available - (int64_t)lines[i].quantity < -allowance) {
            return false;
        }
    }
    return true;
}

/* An order that expired takes its units again, as if it had not. */
static void revive(struct engine *e, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    struct order_line lines[ORDER_LINES_MAX];
    for (uint32_t i = 0, count = order_lines(e, o, lines); i < count; i++) {
        stock_sell(e, lines[i].sku, lines[i].quantity);
    }
    struct member *m = member_edit(e, o->member); /* its limits are not asked: the money is here */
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

uint8_t payment_flags(const struct engine *e, const struct intent *in)
{
    uint32_t slot =
        command_reports_payment(&in->command) && is_listed(e) ? payment_find(e, in->key) : 0;
    return slot != 0 && returnable_at(e, slot)->returned != 0 ? REPLY_RETURNED : 0;
}

static bool is_same_report(const struct returnable *p, const struct command *c)
{
    return p->order == c->payment.order && p->amount == c->payment.amount &&
           memcmp(p->currency, c->payment.currency, CURRENCY_SIZE) == 0;
}

/* What came too late was in time, perhaps: now the report says when it was sent. */
static bool is_timed_anew(const struct returnable *p, const struct command *c)
{
    return p->result == RESULT_OK && c->payment.paid_ms != 0 && c->payment.paid_ms != p->paid_ms;
}

bool payment_is_corrected(const struct engine *e, const struct intent *in)
{
    uint32_t slot =
        command_reports_payment(&in->command) && is_listed(e) ? returnable_find(e, in->key) : 0;
    const struct returnable *p = returnable_at(e, slot);
    return slot != 0 && (is_same_report(p, &in->command)
                             ? is_timed_anew(p, &in->command)
                             : p->result != RESULT_OK); /* else its order waits for the refund */
}

/* Money that no order is for. */
static void list_unmatched(struct engine *e, const struct intent *in, int64_t refunded)
{
    const struct command *c = &in->command;
    struct event *v = event_add(e, EVENT_PAYMENT_UNMATCHED, shard_of_user(c->key, e->root->shards));
    describe_event(e, v, c, RESULT_NOT_FOUND);
    event_payment_edit(e, event_newest(e))->order = c->payment.order;
    returnable_add(e, in, RESULT_NOT_FOUND, refunded);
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
static struct judgement judge(const struct engine *e, uint32_t slot, const struct command *c,
                              int64_t refunded, bool anew)
{
    const struct order *o = order_at(e, slot);
    bool pending = o->status == ORDER_PENDING_PAYMENT || order_is_gift(e, slot);
    if (!pending && !anew && o->status != ORDER_EXPIRED) {
        return (struct judgement){.result = RESULT_ORDER_NOT_PAYABLE};
    }
    if (c->payment.amount != o->amount ||
        memcmp(c->payment.currency, o->currency, CURRENCY_SIZE) != 0) {
        return (struct judgement){.result = RESULT_AMOUNT_MISMATCH};
    }
    if (refunded > 0 && refunded == c->payment.amount) {
        return (struct judgement){.result = RESULT_ORDER_NOT_PAYABLE}; /* the money is gone */
    }
    if (pending) {
        return (struct judgement){.in_time = true, .accepted = true};
    }
    bool sent_in_time = is_listed(e) && sent_ms(e, slot, c) < o->pay_by_ms;
    bool accepts =
        sent_in_time || sale_at(e, e->about.sale)->late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE;
    bool accepted = accepts && units_still_free(e, o, e->about.sale);
    return (struct judgement){.accepted = accepted, .forgiven = sent_in_time || accepted};
}

static void settle(struct engine *e, uint32_t slot, const struct intent *in, struct judgement j)
{
    const struct command *c = &in->command;
    if (j.result != RESULT_OK) {
        payment_event(e, EVENT_PAYMENT_REJECTED, slot, c, j.result);
        return;
    }
    if (order_is_gift(e, slot)) { /* it was paid, and told of, when it was placed */
        remember_key(e, slot, in);
        return;
    }
    if (j.in_time) {
        order_end(e, slot, ORDER_PAID);
    } else if (j.accepted) {
        revive(e, slot);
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

enum result order_pay(struct engine *e, const struct intent *in, struct reply *r)
{
    const struct command *c = &in->command;
    r->flags |= payment_flags(e, in);
    uint32_t slot = c->payment.order != 0 ? order_settle(e, c->payment.order) : 0;
    uint32_t listed = is_listed(e) ? record_find(e, in->key) : 0;
    bool spent = is_spent(e, listed);
    bool corrected = payment_is_corrected(e, in);
    bool anew = corrected && returnable_at(e, listed)->result == RESULT_OK; /* it was late */
    bool again = listed != 0 && !spent && !corrected && is_same_report(returnable_at(e, listed), c);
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
        return pay_reply(e, slot, (enum result)returnable_at(e, listed)->result, r);
    }
    if (!anew && is_paid_by(e, slot, in)) { /* the platform may tell of refunds without the order */
        if (refunded > 0 && !event_room_for(e, 3)) {
            return RESULT_BACKLOG_FULL;
        }
        payment_refund_paid(e, slot, refunded);
        return pay_reply(e, slot, RESULT_OK, r);
    }
    struct judgement j = judge(e, slot, c, refunded, anew);
    if (refunded > 0 && !event_room_for(e, format_in_force(e, 3) ? 4 : 3)) {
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
        returnable_add(e, in, j.result, refunded);
        r->flags |= payment_flags(e, in);
    }
    if (refunded > 0 && j.result == RESULT_OK) {
        payment_refund_paid(e, slot, refunded);
    }
    return pay_reply(e, slot, j.result, r);
}
