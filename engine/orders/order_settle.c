/* What happens to an order after it was placed: given up, expired. Cancelling and replacing:
 * order_replace.c; payments: payment.c; refunds: order_refund.c.
 *
 *     pending_payment ──pay──> paid ──refund──> refunded
 *        │  │                   ^                  ^
 *        │  └─cancel─> cancelled│ (units free)     │
 *        └─deadline─> expired ──┴─late payment─> refund_due
 *                               (also from refund_due, if the payment was sent in time after all)
 *
 * A reservation ends exactly once: order_end is the only way out of pending_payment. Its event has
 * had room in the ring kept for it since the order was placed.
 *
 * A payment or a cancellation may reach an order whose deadline is over but which the bounded work
 * of this batch has not come to yet: it is expired first, so that expiry is exact in replicated
 * time. */
#include "engine/orders/order_settle.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_strike.h"
#include "engine/sales/denial.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/state/derived.h"

void order_set_status(struct engine *e, uint32_t slot, enum order_status status)
{
    struct order *o = order_edit(e, slot);
    o->status = (uint8_t)status;
    order_count_change(e, slot);
    o->changed_ms = e->root->time_ms;
    o->changed_index = e->root->index;
    o->due_ms = sale_retention_end(e, member_at(e, o->member)->sale, o->changed_ms);
    due_heap_put(&e->retiring, slot, o->due_ms);
}

void order_end(struct engine *e, uint32_t slot, enum order_status status)
{
    const struct order *o = order_at(e, slot);
    CHECK(o->status == ORDER_PENDING_PAYMENT);
    due_heap_remove(&e->pending, slot);
    e->root->orders_pending--;
    struct order_line lines[ORDER_LINES_MAX];
    uint32_t count = order_lines(e, o, lines);
    for (uint32_t i = 1; i < count; i++) { /* The SKUs of a cart wait for memory together. */
        prefetch_to_write(sku_at(e, lines[i].sku));
        prefetch_to_read(&sku_at(e, lines[i].sku)->parts_count);
    }
    for (uint32_t i = 0; i < count; i++) {
        if (status == ORDER_PAID) {
            stock_commit(e, lines[i].sku, lines[i].quantity);
        } else {
            stock_release(e, order_sale(e, slot), lines[i].sku, lines[i].quantity);
        }
    }
    if (status != ORDER_PAID) {
        order_uncount(e, slot);
        eligibility_order_ended(e, o->member);
    }
    order_set_status(e, slot, status);
}

void order_give_up(struct engine *e, uint32_t slot, const struct command *c)
{
    order_end(e, slot, ORDER_CANCELLED);
    sale_edit(e, member_at(e, order_at(e, slot)->member)->sale)->orders_cancelled++;
    event_add_order(e, EVENT_ORDER_CANCELLED, slot);
    event_set_by(e, c);
}

void order_pay_free(struct engine *e, uint32_t slot)
{
    order_end(e, slot, ORDER_PAID);
    order_edit(e, slot)->marks |= ORDER_WAS_FREE;
    sale_edit(e, member_at(e, order_at(e, slot)->member)->sale)->orders_paid++;
    e->stats.orders_paid++;
    event_add_order(e, EVENT_ORDER_PAID, slot);
}

void order_expire(struct engine *e, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    const struct member *m = member_at(e, o->member);
    e->stats.expired_reservations++;
    e->stats.expiry_lag_ms = e->root->time_ms - o->pay_by_ms;
    order_end(e, slot, ORDER_EXPIRED);
    struct sale *s = sale_edit(e, m->sale);
    s->orders_expired++;
    /* The turn of an entry that has waited can come while its user is asleep. */
    bool waited = (o->marks & ORDER_FROM_LINE) != 0 && order_payment_at(e, slot)->instant_turn == 0;
    bool tried_to_pay =
        (o->marks & ORDER_PAYMENT_PENDING) != 0 || order_payment_at(e, slot)->spared != 0;
    bool earns_strike = s->strikes_max != 0 && !waited && !tried_to_pay;
    if (earns_strike && rule_in_force(e, RULE_STRIKES_OUTLAST_RETENTION)) {
        order_set_strike_id(e, slot, denial_next_strike(e, m->user));
    }
    event_add_order(e, EVENT_ORDER_EXPIRED, slot);
    uint32_t strike = earns_strike ? denial_strike(e, m->user, s) : 0;
    if (strike != 0) {
        order_payment_edit(e, slot)->strike = strike;
    }
}

uint32_t order_settle(struct engine *e, uint64_t id)
{
    uint32_t slot = order_find(e, id);
    if (slot == 0) {
        return 0;
    }
    const struct order *o = order_at(e, slot);
    e->about.sale = member_at(e, o->member)->sale;
    e->about.sku = order_first_sku(e, o);
    if (o->status == ORDER_PENDING_PAYMENT && o->pay_by_ms <= e->root->time_ms) {
        order_expire(e, slot);
    }
    return slot;
}

void order_reply(const struct order *o, struct reply *r)
{
    r->order = o->id;
    r->order_status = o->status;
    r->amount = o->amount;
    memcpy(r->currency, o->currency, sizeof r->currency);
}
