/* Applies the outcome of a payment to its order, the stock and the user's strikes, and queues its event. Nothing here can fail. */
#include "engine/payments/payment_settle.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_strike.h"
#include "engine/orders/order_update.h"
#include "engine/payments/returnable.h"
#include "engine/recovery/hold.h"
#include "engine/refunds/order_refund.h"
#include "engine/sales/denial.h"
#include "engine/sales/stock.h"
#include "engine/state/derived.h"

void payment_describe_event(struct engine *e, struct event *v, const struct command *c, uint8_t why)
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
    payment_describe_event(e, event_add_order(e, kind, slot), c,
                           returnable_why(e, slot, c, refusal));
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

bool payment_rejection_updates(const struct engine *e, uint32_t slot, enum result result)
{
    return result == RESULT_AMOUNT_MISMATCH && order_strike_id(e, slot) != 0;
}

void payment_settle(struct engine *e, uint32_t slot, const struct command *c,
                    struct payment_outcome outcome)
{
    if (outcome.result != RESULT_OK) {
        if (payment_rejection_updates(e, slot, outcome.result)) {
            order_remove_strike_id(e, slot);
            order_tell_update(e, slot, c);
        }
        payment_event(e, EVENT_PAYMENT_REJECTED, slot, c, outcome.result);
        if (outcome.result == RESULT_AMOUNT_MISMATCH &&
            rule_in_force(e, RULE_WRONG_AMOUNT_SPARES)) { /* the buyer did pay */
            order_payment_edit(e, slot)->spared = 1;
            payment_forgive(e, slot);
        }
        return;
    }
    if (order_is_gift(e, slot)) { /* it was paid, and told of, when it was placed */
        return;
    }
    if (payment_adds_up(e, slot, c)) {
        order_extras_set(e, slot, &c->payment.extras);
    }
    if (outcome.in_time) {
        order_end(e, slot, ORDER_PAID);
    } else if (outcome.accepted) {
        revive(e, slot, hold_is_repeating(e, c));
    } else {
        order_set_status(e, slot, ORDER_REFUND_DUE);
    }
    sale_edit(e, e->about.sale)->orders_paid += outcome.accepted ? 1 : 0;
    e->stats.orders_paid += outcome.accepted ? 1 : 0;
    if (outcome.forgiven) {
        order_remove_strike_id(e, slot);
    }
    payment_event(e, outcome.accepted ? EVENT_ORDER_PAID : EVENT_ORDER_REFUND_DUE, slot, c,
                  RESULT_OK);
    if (outcome.forgiven) {
        payment_forgive(e, slot);
    }
}
