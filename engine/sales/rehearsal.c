/* Clearing a rehearsal: a sale that a shop has played before the real one.
 *
 * Unpaid orders are cancelled, paid ones refunded, both with their units back on sale; strikes and rights
 * are taken back; entries of the line are forgotten; the sale's figures begin at zero. What happened
 * stays told: every step is an event like any other of its kind, so all sums stay right.
 *
 * There may be a million orders, so one command does a bounded part, and says whether more is left: who
 * asked repeats it. The first one pauses the sale, so that nobody orders meanwhile. `cleared` in sale_more
 * is the member to go on with.
 *
 * Since format 6, units that its refunds and exchanges wrote off go back on sale as well (order_restock.c).
 *
 * Expired orders are cancelled, too: a payment that comes now must not make one of them paid.
 *
 * Since format 4 its keys are free again, for shops rehearse with those that they will use. Orders give theirs up here. Other
 * answers are not listed by sale: each knows how often its sale had been cleared, and counts no longer when that has changed.
 * Ids of payments stay known: the money was real, and a platform may report it again. */
#include "engine/sales/rehearsal.h"

#include "engine/event_queue.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_strike.h"
#include "engine/orders/order_update.h"
#include "engine/payments/payment_settle.h"
#include "engine/refunds/order_refund.h"
#include "engine/refunds/order_restock.h"
#include "engine/sales/draw.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/entry.h"
#include "engine/sales/sale.h"
#include "engine/sales/sale_command.h"
#include "engine/state/derived.h"

#define CLEAR_STEP 512 /* orders and members that one command looks at */
#define REASON     STR_LITERAL("rehearsal")

static void free_key(struct engine *e, uint32_t slot)
{
    if (rule_in_force(e, RULE_CLEARING_FREES_KEYS) && order_has_key(order_at(e, slot))) {
        map_remove(&e->keys, slot);
        struct order *o = order_edit(e, slot);
        o->key = (struct hash128){0, 0};
        o->fingerprint = 0;
    }
}

/* Returns false when there is no room for the events. */
static bool clear_order(struct engine *e, uint32_t slot, const struct command *c)
{
    enum order_status status = (enum order_status)order_at(e, slot)->status;
    if (order_strike_id(e, slot) != 0) {
        if (!event_room_for(e, 1)) {
            return false;
        }
        order_remove_strike_id(e, slot);
        order_tell_update(e, slot, c);
    }
    payment_forgive(e, slot);
    if (!order_restock_rehearsed(e, slot, c->scope, REASON)) {
        return false;
    }
    if (status == ORDER_CANCELLED || status == ORDER_REFUNDED) {
        return true;
    }
    if (!event_room_for(e, 2)) {
        return false;
    }
    if (status == ORDER_PENDING_PAYMENT) {
        order_give_up(e, slot, c);
    } else if (status == ORDER_EXPIRED) {
        order_set_status(e, slot, ORDER_CANCELLED);
        event_add_order(e, EVENT_ORDER_CANCELLED, slot);
        event_set_by(e, c);
    } else {
        order_refund_rest(e, slot, c->scope, REASON);
    }
    return true;
}

/* Counts what it looks at in *steps. Returns false when it has not finished. */
static bool clear_member(struct engine *e, uint32_t member, const struct command *c,
                         uint32_t *steps)
{
    uint32_t slot = member_at(e, member)->newest_order;
    for (; slot != 0; slot = order_at(e, slot)->older) {
        ++*steps;
        if (!clear_order(e, slot, c)) {
            return false;
        }
        free_key(e, slot);
    }
    ++*steps;
    if ((member_at(e, member)->flags & MEMBER_GRANTED) != 0) {
        if (!event_room_for(e, 1)) {
            return false;
        }
        eligibility_take_away(e, member);
    }
    entry_forget(e, member);
    return true;
}

static void begin_again(struct engine *e, uint32_t sale)
{
    struct sale *s = sale_edit(e, sale);
    e->orders_left -= sale_orders_left(e, sale);
    sale_more_edit(e, sale)->orders_cleared = s->orders_in_memory;
    s->orders_placed = s->orders_paid = s->orders_expired = s->orders_cancelled = 0;
    if (rule_in_force(e, RULE_SUCCESSOR_CONTINUES)) {
        *sale_successions_edit(e, sale) = (struct sale_successions){0};
    }
    draw_begin_again(e, sale);
}

enum result sale_clear(struct engine *e, const struct command *c, struct reply *r)
{
    uint32_t sale = sale_find(e, c->sale_control.sale);
    if (sale == 0) {
        return refuse_not_found(r, SUBJECT_SALE);
    }
    e->about.sale = sale;
    const struct sale *s = sale_at(e, sale);
    r->version = s->version;
    r->sale_phase = (uint8_t)sale_phase_at(s, e->root->time_ms);
    if (sale_more_at(e, sale)->rehearsal == 0) {
        return RESULT_NOT_A_REHEARSAL;
    }
    if (s->due_ms <= e->root->time_ms || s->due_ms >= SALE_PARKED) {
        return RESULT_SALE_CLOSED; /* orders may have left memory with their units */
    }
    if (!event_room_for(e, 2)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    if (r->sale_phase != SALE_CLOSED && r->sale_phase != SALE_PAUSED) {
        sale_hold(e, sale, c);
    }
    if (rule_in_force(e, RULE_CLEARING_FREES_KEYS)) {
        sale_rehearsal_edit(e, sale)->clearings++;
    }
    uint32_t member = sale_more_at(e, sale)->cleared;
    member = member != 0 ? member : s->members;
    for (uint32_t steps = 0; member != 0 && steps < CLEAR_STEP;) {
        if (!clear_member(e, member, c, &steps)) {
            break;
        }
        member = member_at(e, member)->sale_next;
    }
    sale_more_edit(e, sale)->cleared = member;
    if (member == 0) {
        begin_again(e, sale);
    }
    r->detail = member != 0 ? 1 : 0;
    r->version = s->version;
    r->sale_phase = (uint8_t)sale_phase_at(s, e->root->time_ms);
    return RESULT_OK;
}
