/* A guest signs up while the checkout is open, and the platform goes on naming the guest's order. Its events apply to the new
 * order, as if they had named it. Since format 5. docs/internals/design/sales.md. */
#include "engine/payments/hand_over.h"

#include "engine/orders/fingerprint.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_extras.h"
#include "engine/payments/returnable.h"

#define HAND_OVERS_MAX 16 /* of one unpaid order, that are followed */

uint64_t hand_over_follow(const struct engine *e, uint64_t id, uint64_t *archived)
{
    if (!rule_in_force(e, RULE_ORDERS_ARE_EXCHANGED)) {
        return id;
    }
    for (int i = 0; id != 0 && i < HAND_OVERS_MAX; i++) {
        uint32_t slot = order_find(e, id);
        uint64_t next_id =
            order_at(e, slot)->status == ORDER_CANCELLED ? order_replaced_by(e, slot) : 0;
        if (next_id == 0) {
            break;
        }
        uint32_t next = order_find(e, next_id);
        struct reply unused = e->blank;
        if (next == 0 && archived != NULL && refuse_order(e, next_id, &unused) == RESULT_ARCHIVED) {
            *archived = next_id;
        }
        if (next == 0 || order_at(e, next)->member == order_at(e, slot)->member) {
            break; /* a replacement for the same user has other units than those that were paid for */
        }
        id = next_id;
    }
    return id;
}

/* Whether the shop has changed extras since this version of the named order. The orders that it became were created later, so
 * each of their own changes counts. Since format 7 they begin with the version of their predecessor's extras. */
static bool extras_have_changed(const struct engine *e, uint64_t named, uint64_t version,
                                uint64_t last)
{
    uint32_t slot = order_find(e, named);
    bool changed = order_extras_version(e, slot) > version;
    while (!changed && slot != 0 && order_at(e, slot)->id != last) {
        uint64_t inherited =
            rule_in_force(e, RULE_REPLACEMENT_KEEPS_VERSION) ? order_extras_version(e, slot) : 0;
        slot = order_find(e, order_replaced_by(e, slot));
        changed = order_extras_version(e, slot) != 0 && order_extras_version(e, slot) != inherited;
    }
    return changed;
}

void hand_over_redirect(const struct engine *e, struct intent *in)
{
    struct command *c = &in->command;
    if (c->kind == COMMAND_PAYMENT_PROGRESS) {
        c->payment_progress.order = hand_over_follow(e, c->payment_progress.order, &in->archived);
    } else if (c->kind == COMMAND_PAYMENT_REFUNDED) {
        c->payment_refunded.order = hand_over_follow(e, c->payment_refunded.order, &in->archived);
    } else if (c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT) {
        uint64_t named = c->payment.order;
        c->payment.order = hand_over_follow(e, named, &in->archived);
        /* Since format 10, extras without a version count as older than every change. */
        bool is_compared = c->payment.order_version != 0 ||
                           (c->payment.has_extras && rule_in_force(e, RULE_PAYMENT_FITS_ITS_ORDER));
        c->payment.is_outdated =
            is_compared &&
            extras_have_changed(e, named, c->payment.order_version, c->payment.order);
        if (c->payment.order != named) {
            fingerprint_take_payment(e, in);
        }
    }
}

void hand_over_check_conflict(const struct engine *e, const struct intent *in, struct reply *r)
{
    if (!command_reports_payment(&in->command) ||
        !rule_in_force(e, RULE_OLD_PAYMENTS_STAY_MATCHED)) {
        return;
    }
    uint64_t id = in->archived != 0 ? in->archived : in->command.payment.order;
    struct reply recall = e->blank;
    if (order_is_archived(e, id, &recall)) {
        *r = recall;
        r->result = RESULT_ARCHIVED;
    }
}
