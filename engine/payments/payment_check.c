/* Decides whether an order takes a payment, and changes no record. An expired order must get its units again, which the gate
 * decides (gate.c). */
#include "engine/payments/payment_check.h"

#include "engine/orders/gate.h"
#include "engine/orders/order.h"
#include "engine/orders/order_outdated.h"
#include "engine/payments/returnable.h"
#include "engine/recovery/hold.h"
#include "engine/refunds/order_refund.h"
#include "engine/sales/sale.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"

/* Platforms tell times in whole seconds, by clocks of their own: as with signatures. */
#define PAID_EARLIER_MS (INT64_C(5) * 60 * 1000)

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

enum result payment_check_units(struct engine *e, uint32_t slot, enum way way)
{
    const struct order *o = order_at(e, slot);
    const struct member *m = member_at(e, o->member);
    struct order_request q = {
        .sale = m->sale, .user = m->user, .member = o->member, .rest_of = slot};
    q.count = order_lines(e, o, q.line);
    q.units = lines_units(q.line, q.count);
    if (!member_can_count(e, o->member, q.units)) {
        return RESULT_ORDER_LIMIT_REACHED; /* beyond what can be counted */
    }
    bool could_order = gate_is_open(e, &q);
    for (uint32_t i = 0; i < q.count; i++) {
        const struct offer *offer = sale_offer(e, q.sale, q.line[i].sku);
        q.allowance[i] = offer != NULL ? offer->oversell_allowance : 0;
        could_order =
            could_order && offer != NULL && q.line[i].quantity <= offer->units_per_order_max;
    }
    if (way != WAY_LATE_PAYMENT) {
        q.way = way;
    } else if (!rule_in_force(e, RULE_LATE_PAYMENT_HAS_LIMITS)) {
        q.way = WAY_PAYMENT_IN_TIME;
    } else {
        q.way = could_order ? WAY_LATE_PAYMENT_AS_ORDER : WAY_LATE_PAYMENT;
    }
    struct reply unused = e->blank;
    enum result result = gate_check(e, &q, &unused);
    e->about.sku = order_first_sku(e, o); /* not the SKU that is sold out */
    return result;
}

static struct payment_outcome check_way(struct engine *e, uint32_t slot, enum way way)
{
    enum result units = payment_check_units(e, slot, way);
    if (units == RESULT_OK || units == RESULT_ARCHIVED) {
        return (struct payment_outcome){.result = units, .accepted = units == RESULT_OK};
    }
    return (struct payment_outcome){.late =
                                        units == RESULT_SOLD_OUT ? LATE_SOLD_OUT : LATE_USER_LIMIT};
}

/* The way of staff is also tried without accept_late, to tell the shop whether that would help. */
static struct payment_outcome check_sent_late(struct engine *e, uint32_t slot, bool shop_accepts)
{
    if (!shop_accepts && sale_at(e, e->about.sale)->late_payment == LATE_PAYMENT_REFUND) {
        return (struct payment_outcome){.late = LATE_SALE_REFUNDS};
    }
    struct payment_outcome outcome = check_way(e, slot, WAY_LATE_PAYMENT);
    if (outcome.late != LATE_SOLD_OUT || !rule_in_force(e, RULE_SHOP_ACCEPTS_LATE_PAYMENT)) {
        return outcome;
    }
    outcome = check_way(e, slot, WAY_LATE_PAYMENT_BY_STAFF);
    if (outcome.accepted && !shop_accepts) {
        return (struct payment_outcome){.late = LATE_NEXT_SALE};
    }
    return outcome;
}

static struct payment_outcome check_late(struct engine *e, uint32_t slot, const struct command *c,
                                         int64_t refunded)
{
    bool sent_in_time = sent_ms(e, slot, c) < order_at(e, slot)->pay_by_ms;
    struct payment_outcome outcome;
    if (hold_is_repeating(e, c)) {
        outcome = check_way(e, slot, WAY_REPEATED_PAYMENT);
    } else if (sent_in_time) {
        outcome = check_way(e, slot, WAY_PAYMENT_IN_TIME);
    } else {
        outcome = check_sent_late(e, slot, c->payment.accept_late && refunded == 0);
    }
    if (outcome.result == RESULT_ARCHIVED) {
        return outcome;
    }
    bool accepted = outcome.accepted;
    if (!accepted && c->payment.amount == 0 && order_at(e, slot)->status == ORDER_EXPIRED &&
        sale_is_catalogue(e, order_sale(e, slot))) {
        outcome.result = RESULT_ORDER_NOT_PAYABLE; /* no refund is due */
        return outcome;
    }
    if (!accepted && refunded > 0) {
        outcome.late = LATE_BEING_REFUNDED;
    }
    outcome.forgiven = sent_in_time || accepted;
    return outcome;
}

struct payment_outcome payment_check(struct engine *e, uint32_t slot, const struct command *c,
                                     int64_t refunded, bool is_retimed)
{
    const struct order *o = order_at(e, slot);
    bool pending = o->status == ORDER_PENDING_PAYMENT || order_is_gift(e, slot);
    if (!pending && !is_retimed && o->status != ORDER_EXPIRED) {
        return (struct payment_outcome){.result = RESULT_ORDER_NOT_PAYABLE};
    }
    if (!payment_fits(e, slot, c)) {
        return (struct payment_outcome){.result = RESULT_AMOUNT_MISMATCH};
    }
    if (refunded > 0 && refunded == c->payment.amount) {
        return (struct payment_outcome){.result = RESULT_ORDER_NOT_PAYABLE}; /* the money is gone */
    }
    if (o->status == ORDER_EXPIRED && order_may_be_outdated(e, slot)) {
        /* The lost events may include this very payment, which has taken its units already. */
        return (struct payment_outcome){.result = RESULT_ORDER_NOT_PAYABLE};
    }
    if (pending) {
        return (struct payment_outcome){.in_time = true, .accepted = true};
    }
    return check_late(e, slot, c, refunded);
}
