/* Refunds that begin at the payment platform: somebody refunds in its dashboard, or the buyer's bank
 * takes the money back.
 *
 * The platform reports how much of a payment went back until now, in all. So it may report twice, in
 * any order, and after the shop has recorded the same refund: the order is refunded by what is
 * missing to that sum, and a smaller sum changes nothing; unless the platform says when each was
 * true: see payment_regain.c.
 *
 *     report ──> the payment must go back ──all of it──> returned
 *        │                               └─a part─────> it stays in the list, the part is noted there
 *        │                                              and, if it came too late, with its order
 *        ├─────> it paid an order ──────> the order is refunded, as by an amount of money
 *        └─────> it is not known ───────> the sum is noted, for the payment may be reported later
 *
 * A payment that was recorded wrongly is reported anew as ID-corrected or ID-again, for its own id stays
 * with the first order (docs/reference/payment-rules.md). The platform knows only that id: once nothing is left to give back
 * under it, refunds are of the order that the money pays now.
 *
 * A platform that other shops use, too, may tell of many payments that never come here: the newest
 * notes are kept. */
#include "engine/payments/payment_refund.h"

#include "engine/event_queue.h"
#include "engine/orders/idempotency.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/payment_part.h"
#include "engine/payments/payment_progress.h"
#include "engine/payments/returnable.h"
#include "engine/refunds/order_refund.h"
#include "engine/state/derived.h"

#define PLATFORM "platform" /* who refunds, where events and the ledger of stock name somebody */

/* ---- refunds of payments that are not known ---- */

uint32_t refund_ring_take(struct map *m, uint64_t *made, uint32_t places)
{
    uint32_t slot = 1 + (uint32_t)(*made % places);
    if (*made >= places) {
        map_remove(m, slot);
    }
    ++*made;
    return slot;
}

uint32_t refund_note_find(const struct engine *e, struct hash128 key)
{
    uint32_t slot;
    MAP_FIND(slot, &e->refund_notes, key.low, hash128_equal(refund_note_at(e, slot)->key, key));
    return slot;
}

static void note_put(struct engine *e, struct hash128 key, const struct command *c)
{
    uint32_t slot = refund_note_find(e, key);
    if (c->payment_refunded.amount == 0) {
        return; /* nothing went back: since format 3 that is said, too */
    }
    if (slot == 0) {
        uint64_t *made = &scalars_edit(e, 0)->refund_notes;
        slot = refund_ring_take(&e->refund_notes, made, REFUND_NOTES(e->root));
        *refund_note_edit(e, slot) = (struct refund_note){.key = key};
        map_insert(&e->refund_notes, key.low, slot);
    }
    if (refund_note_at(e, slot)->amount < c->payment_refunded.amount) {
        struct refund_note *n = refund_note_edit(e, slot);
        n->amount = c->payment_refunded.amount;
        memcpy(n->currency, c->payment_refunded.currency, CURRENCY_SIZE);
    }
}

int64_t payment_refunded_before(const struct engine *e, const struct intent *in)
{
    const char *currency = in->command.payment.currency;
    const struct returnable *p = returnable_at(e, returnable_find(e, in->key));
    const struct refund_note *n = refund_note_at(e, refund_note_find(e, in->key));
    int64_t listed = memcmp(p->currency, currency, CURRENCY_SIZE) == 0 ? p->refunded : 0;
    int64_t noted = memcmp(n->currency, currency, CURRENCY_SIZE) == 0 ? n->amount : 0;
    int64_t amount = listed > noted ? listed : noted;
    return amount < in->command.payment.amount ? amount : in->command.payment.amount;
}

/* ---- refunds of orders ---- */

/* The platform cannot confirm an outdated order, so the order keeps its units. */
static enum result refund_money_only(struct engine *e, uint32_t slot, const struct command *c,
                                     struct reply *r)
{
    *r = e->blank;
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    int64_t amount =
        order_refund_money(e, slot, c->order_refund.amount, c->scope, c->order_refund.reason);
    CHECK(amount == c->order_refund.amount);
    order_reply(order_at(e, slot), r);
    r->amount = amount;
    r->refunded_amount = order_more_at(e, slot)->refunded_amount;
    return RESULT_OK;
}

/* Gives back what is missing to `total`. report: the platform's command, which has the reason. */
static enum result refund_up_to(struct engine *e, uint32_t slot, int64_t total,
                                const struct command *report, struct reply *r)
{
    const struct order *o = order_at(e, slot);
    bool late = o->status == ORDER_REFUND_DUE;
    int64_t before = o->status == ORDER_PAID || late ? order_more_at(e, slot)->refunded_amount
                     : o->status == ORDER_REFUNDED   ? o->amount
                                                     : 0;
    total = total < o->amount ? total : o->amount;
    if (total <= before) {
        order_reply(o, r);
        r->amount = 0;
        r->refunded_amount = before;
        return RESULT_OK;
    }
    struct command refund = {
        .kind = COMMAND_ORDER_REFUND,
        .scope = STR_LITERAL("k:" PLATFORM),
        .key = STR_LITERAL(PLATFORM), /* its repetitions are seen above */
        .is_booked = report->is_booked,
        .order_refund = {.order = o->id, .reason = report->payment_refunded.reason}};
    if (late && total < o->amount) {
        if (!event_room_for(e, 1)) {
            return RESULT_BACKLOG_FULL;
        }
        refund.order_refund.amount = total - before;
        order_refund_late_part(e, slot, &refund);
        order_reply(o, r);
        r->amount = total - before;
        r->refunded_amount = total;
        return RESULT_OK;
    }
    refund.order_refund.amount = late ? 0 : total - before;
    enum result result = order_refund_by_platform(e, &refund, r);
    if (result == RESULT_ORDER_OUTDATED) {
        result = refund_money_only(e, slot, &refund, r);
    }
    if (result == RESULT_OK && rule_in_force(e, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        edit_details(e, slot)->has_platform_refund = 1;
    }
    return result;
}

enum result payment_refund_paid(struct engine *e, uint32_t order, int64_t total, struct reply *r)
{
    struct reply own = e->blank;
    const struct command report = {.kind = COMMAND_PAYMENT_REFUNDED,
                                   .payment_refunded.reason = STR_LITERAL("")};
    enum result result = refund_up_to(e, order, total, &report, &own);
    r->order = result == RESULT_ARCHIVED ? own.order : r->order;
    return result;
}

/* The order that the event names; if an exchange created that one, the order that has the payment. */
static uint64_t named_order(const struct engine *e, const struct command *c)
{
    uint64_t id = c->payment_refunded.order;
    uint64_t paid_with = id != 0 ? order_paid_with(e, order_find(e, id)) : 0;
    return paid_with != 0 ? paid_with : id;
}

/* The order that the payment paid. 0: none in memory; then id, if it is not 0, may have left it. */
static uint32_t find_paid(struct engine *e, const struct command *c, struct hash128 key,
                          uint64_t *id)
{
    if (!idempotency_order(e, key, id)) {
        uint64_t corrected = payment_corrected_order(e, key);
        *id = corrected != 0 ? corrected : named_order(e, c);
    }
    uint32_t slot = *id != 0 ? order_settle(e, *id) : 0;
    if (slot == 0) {
        return 0;
    }
    const struct order *o = order_at(e, slot);
    const struct order_payment *p = order_payment_at(e, slot);
    bool has_key = (p->key.low | p->key.high) != 0; /* not if it was paid under format 1 */
    *id = 0;
    bool is_it = has_key ? hash128_equal(p->key, key)
                         : o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE ||
                               o->status == ORDER_REFUNDED;
    return is_it && o->amount > 0 ? slot : 0;
}

/* The order whose payment has the id of this one and the ending, and that is paid, or `status`; 0: none. An order whose
 * payment came too late was refunded, too, and never paid: the list knows that payment. */
static uint32_t find_paid_as(const struct engine *e, const struct command *c, struct str ending,
                             enum order_status status)
{
    struct str id = c->payment_refunded.payment;
    char text[KEY_SIZE_MAX];
    uint64_t orders[2] = {named_order(e, c), 0};
    if (id.len + ending.len > sizeof text) {
        return 0;
    }
    memcpy(text, id.ptr, id.len);
    memcpy(text + id.len, ending.ptr, ending.len);
    struct hash128 key = payment_key(e, (struct str){text, id.len + ending.len});
    (void)idempotency_order(e, key, &orders[1]);
    for (int i = 0; i < 2; i++) {
        uint32_t slot = orders[i] != 0 ? order_find(e, orders[i]) : 0;
        const struct order_payment *p = order_payment_at(e, slot);
        uint8_t is = order_at(e, slot)->status;
        bool was_paid = is == ORDER_PAID || (is == status && payment_find(e, key) == 0);
        if (slot != 0 && was_paid && hash128_equal(p->key, key)) {
            return slot;
        }
    }
    return 0;
}

static uint32_t find_paid_anew(const struct engine *e, const struct command *c,
                               enum order_status status)
{
    uint32_t slot = find_paid_as(e, c, STR_LITERAL("-corrected"), status);
    return slot != 0 ? slot : find_paid_as(e, c, STR_LITERAL("-again"), status);
}

/* before: what the platform gave back of the money before it was reported anew. */
static enum result refund_paid_anew(struct engine *e, const struct command *c, uint32_t slot,
                                    int64_t before, struct reply *r)
{
    slot = order_settle(e, order_at(e, slot)->id);
    const struct order *o = order_at(e, slot);
    if (memcmp(o->currency, c->payment_refunded.currency, CURRENCY_SIZE) != 0) {
        order_reply(o, r);
        return RESULT_AMOUNT_MISMATCH;
    }
    int64_t total = c->payment_refunded.amount - before;
    enum result result = refund_up_to(e, slot, total, c, r);
    r->flags |= result == RESULT_OK ? REPLY_RETURNED : 0;
    return result;
}

/* ---- refunds of payments that must go back ---- */

static void returned_reply(const struct returnable *p, struct reply *r)
{
    r->order = p->order;
    r->amount = p->amount;
    memcpy(r->currency, p->currency, sizeof r->currency);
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
    payment_end_hold(e, p->order, id);
    return RESULT_OK;
}

/* A part, told also of the order that waits for the rest: else its refund would give back all. */
static enum result refund_listed_part(struct engine *e, const struct command *c, uint32_t slot,
                                      struct reply *r)
{
    const struct returnable *p = returnable_at(e, slot);
    uint32_t order;
    if (payment_find_late(e, p, &order, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (rule_in_force(e, RULE_PARTIAL_RETURN_HAS_EVENT) && !event_room_for(e, order != 0 ? 2 : 1)) {
        return RESULT_BACKLOG_FULL;
    }
    struct reply unused = e->blank;
    int64_t total = c->payment_refunded.amount;
    enum result result = order != 0 ? refund_up_to(e, order, total, c, &unused) : RESULT_OK;
    if (result == RESULT_OK) {
        payment_part_returned(e, slot, total);
    }
    return result;
}

void payment_listed_reply(const struct returnable *p, struct reply *r)
{
    r->detail = SUBJECT_PAYMENT;
    r->order = p->order;
    r->amount = p->amount;
    memcpy(r->currency, p->currency, sizeof r->currency);
    r->refunded_amount = p->returned != 0 ? p->amount : p->refunded;
    r->flags |= p->returned != 0 ? REPLY_RETURNED : 0;
}

static enum result refund_listed(struct engine *e, const struct command *c, uint32_t slot,
                                 struct reply *r)
{
    const struct returnable *p = returnable_at(e, slot);
    int64_t total = c->payment_refunded.amount;
    bool comparable = memcmp(p->currency, c->payment_refunded.currency, CURRENCY_SIZE) == 0;
    enum result result = p->returned != 0 || comparable ? RESULT_OK : RESULT_AMOUNT_MISMATCH;
    if (p->returned == 0 && comparable && total >= p->amount) {
        const struct command all = {.kind = COMMAND_PAYMENT_RETURNED,
                                    .scope = STR_LITERAL("k:" PLATFORM),
                                    .payment_returned = {.payment = c->payment_refunded.payment,
                                                         .by = STR_LITERAL(PLATFORM)}};
        result = payment_returned(e, &all, r);
        if (result == RESULT_OK) {
            returnable_edit(e, slot)->refunded = p->amount;
        }
    } else if (p->returned == 0 && comparable && total > p->refunded) {
        result = refund_listed_part(e, c, slot, r);
    } else if (result == RESULT_AMOUNT_MISMATCH) {
        note_put(e, payment_key(e, c->payment_refunded.payment), c); /* for a corrected report */
    }
    if (result == RESULT_OK || result == RESULT_AMOUNT_MISMATCH) {
        payment_listed_reply(p, r);
    }
    return result;
}

enum result payment_find_refunded(struct engine *e, const struct command *c,
                                  enum order_status status, struct refunded_money *out,
                                  struct reply *r)
{
    struct hash128 key = payment_key(e, c->payment_refunded.payment);
    uint32_t listed = payment_find(e, key);
    *out = (struct refunded_money){.listed = listed};
    if (listed != 0 && returnable_at(e, listed)->returned == 0) {
        return RESULT_OK;
    }
    uint64_t id = 0;
    uint32_t order = listed == 0 ? find_paid(e, c, key, &id) : 0;
    out->order = order;
    if (order == 0 && id != 0 && refuse_order(e, id, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (order != 0 && order_at(e, order)->status != ORDER_REFUNDED) {
        return RESULT_OK;
    }
    if (order_is_archived(e, named_order(e, c), r)) {
        return RESULT_ARCHIVED; /* it may be the one that the money pays now */
    }
    out->anew = find_paid_anew(e, c, status);
    int64_t was = listed != 0 ? returnable_at(e, listed)->amount : order_at(e, order)->amount;
    int64_t before = returnable_at(e, listed)->refunded;
    int64_t beyond = was - order_at(e, out->anew)->amount; /* the price: the buyer got it back */
    out->before = beyond > before ? beyond : before;
    return RESULT_OK;
}

enum result payment_refund_total(struct engine *e, const struct command *c, struct reply *r)
{
    struct refunded_money money;
    if (payment_find_refunded(e, c, ORDER_PAID, &money, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    if (money.anew != 0 && c->payment_refunded.amount > money.before) {
        return refund_paid_anew(e, c, money.anew, money.before, r);
    }
    if (money.listed != 0) {
        return refund_listed(e, c, money.listed, r);
    }
    if (money.order == 0) {
        note_put(e, payment_key(e, c->payment_refunded.payment), c);
        return refuse_not_found(r, SUBJECT_PAYMENT);
    }
    const struct order *o = order_at(e, money.order);
    if (memcmp(o->currency, c->payment_refunded.currency, CURRENCY_SIZE) != 0) {
        order_reply(o, r);
        return RESULT_AMOUNT_MISMATCH;
    }
    return refund_up_to(e, money.order, c->payment_refunded.amount, c, r);
}
