/* An order that was placed before an accepted loss may be outdated once it is loaded from PostgreSQL. It gives back units
 * only if the caller confirms it. Since format 9.
 *
 * PostgreSQL can lose events that no node has any more, such as the refund of an order that has left memory. That order's row
 * still says that it is paid, and a second refund would put its units on sale twice, or write off those of another order.
 * Nobody can tell which rows are affected, so `holdfastctl persist accept-loss` records the log index of the loss before it
 * lets the leader read the database again.
 *
 * The rule depends only on the order's ID and on that index. It therefore needs no mark in a row, and still applies after the
 * order has changed and left memory again.
 *
 *     refund or exchange by the shop     refused if it takes units, unless it has accept_outdated or repeats a lost one
 *     shipment or its correction         likewise
 *     exchange by the buyer              refused
 *     refund at the payment platform     records only the money (payment_refund.c)
 *     payment                            listed for a review if it may be the one that the row lacks (returnable.c)
 *     a row that cannot be loaded        counts as lost, like a row that is missing (order_recall.c, recall_stock.c)
 *
 * Nothing else returns the units of a recalled order: it cannot be cancelled as a gift, and its sale cannot be cleared any more.
 * docs/internals/design/postgresql.md has the reasons. */
#include "engine/orders/order_outdated.h"

#include "engine/recovery/hold.h"
#include "engine/state/derived.h"
#include "engine/state/status.h"

#define OUTDATED_STAY_MS 5000 /* longer than a client waits before it retries */

enum result loss_record(struct engine *e, const struct command *c)
{
    CHECK(rule_in_force(e, RULE_ACCEPTED_LOSS_IS_RECORDED));
    uint64_t before = c->loss_record.before_index;
    if (!has_database(e) || before > e->root->index) {
        return RESULT_INVALID;
    }
    if (before > scalars_at(e, 0)->outdated_before) {
        scalars_edit(e, 0)->outdated_before = before;
    }
    return RESULT_OK;
}

bool order_may_be_outdated(const struct engine *e, uint32_t slot)
{
    const struct order *o = order_at(e, slot);
    bool is_recalled = order_is_evictable(o);
    return is_recalled && engine_order_predates_loss(e, o->id);
}

static bool is_confirmed(const struct command *c)
{
    if (c->kind == COMMAND_ORDER_REFUND) {
        return c->order_refund.accept_outdated;
    }
    if (c->kind == COMMAND_ORDER_EXCHANGE) {
        return c->order_exchange.accept_outdated;
    }
    CHECK(c->kind == COMMAND_ORDER_SHIP || c->kind == COMMAND_ORDER_UNSHIP);
    return c->order_ship.accept_outdated;
}

bool order_needs_confirmation(const struct engine *e, uint32_t slot, const struct command *c)
{
    return order_may_be_outdated(e, slot) && !is_confirmed(c) && !hold_is_repeating(e, c);
}

int64_t order_limit_stay(const struct engine *e, uint64_t id, int64_t due_ms)
{
    int64_t soon_ms = e->root->time_ms + OUTDATED_STAY_MS;
    return engine_order_predates_loss(e, id) && soon_ms < due_ms ? soon_ms : due_ms;
}

/* The order may have claimed sold units that belong to a correct order, whose row then seemed to contradict the stock. Orders
 * that count as lost are therefore read again. */
void order_note_outdated_left(struct engine *e, uint32_t slot)
{
    if (order_at(e, slot)->status != ORDER_PAID || !order_may_be_outdated(e, slot)) {
        return;
    }
    for (uint32_t note = 0; note < RECALL_NOTES; note++) {
        if (recall_note_at(e, note)->absent != 0) {
            recall_note_edit(e, note)->absent = 0;
        }
    }
}
