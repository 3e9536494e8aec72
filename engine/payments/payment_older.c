/* Payments in data format 1, whose decisions are final.
 *
 * There is no list of payments to refund, so only events report such money. A payment without an order is not recorded, a report
 * cannot be corrected, and an order does not know its payment. */
#include "engine/payments/payment_older.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_settle.h"
#include "engine/payments/payment_settle.h"
#include "engine/payments/returnable.h"

static struct payment_outcome check_order(struct engine *e, uint32_t slot, const struct command *c)
{
    uint8_t status = order_at(e, slot)->status;
    if (status != ORDER_PENDING_PAYMENT && status != ORDER_EXPIRED) {
        return (struct payment_outcome){.result = RESULT_ORDER_NOT_PAYABLE};
    }
    if (!payment_fits(e, slot, c)) {
        return (struct payment_outcome){.result = RESULT_AMOUNT_MISMATCH};
    }
    if (status == ORDER_PENDING_PAYMENT) {
        return (struct payment_outcome){.in_time = true, .accepted = true};
    }
    bool accepted = sale_at(e, e->about.sale)->late_payment == LATE_PAYMENT_ACCEPT_IF_AVAILABLE &&
                    payment_check_units(e, slot, WAY_LATE_PAYMENT) == RESULT_OK;
    return (struct payment_outcome){.accepted = accepted};
}

enum result payment_older_pay(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t slot = c->payment.order != 0 ? order_settle(e, c->payment.order) : 0;
    if (slot == 0) {
        return refuse_not_found(r, SUBJECT_ORDER);
    }
    const struct payment_outcome outcome = check_order(e, slot, c);
    if (event_room(e) < (outcome.in_time ? 0 : 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    payment_settle(e, slot, c, outcome);
    order_reply(order_at(e, slot), r);
    return outcome.result;
}
