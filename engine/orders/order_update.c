/* The commands that change the deadline, the reference or the texts of an order. Its status stays. */
#include "engine/orders/order_update.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_texts.h"

/* One change of the order, whose status stays, and its event. */
static void tell_update(struct engine *e, uint32_t slot, const struct command *c)
{
    struct order *o = order_edit(e, slot);
    if (o->status == ORDER_PENDING_PAYMENT) {
        order_count_change(e, slot);
        o->changed_ms = e->root->time_ms;
        o->changed_index = e->root->index;
    } else {
        order_set_status(e, slot, (enum order_status)o->status);
    }
    event_add_order(e, EVENT_ORDER_UPDATED, slot);
    event_set_by(e, c);
}

static void extended_reply(const struct order *o, struct reply *r)
{
    order_reply(o, r);
    r->pay_by_ms = o->pay_by_ms;
}

enum result order_extend(struct engine *e, const struct command *c, struct reply *r)
{
    if (!format_in_force(e, 2) || (c->order_extend.extend_ms != 0 && c->key.len == 0)) {
        return RESULT_INVALID; /* extending it twice is not extending it once */
    }
    uint32_t slot = order_settle(e, c->order_extend.order);
    if (slot == 0) {
        return refuse_order(e, c->order_extend.order, r);
    }
    const struct order *o = order_at(e, slot);
    int64_t present_ms = o->pay_by_ms, latest_ms = e->root->time_ms + DURATION_MS_MAX;
    int64_t pay_by_ms = c->order_extend.pay_by_ms != 0
                            ? c->order_extend.pay_by_ms
                            : present_ms + (int64_t)c->order_extend.extend_ms;
    bool pending = o->status == ORDER_PENDING_PAYMENT;
    if (!pending || pay_by_ms < present_ms || pay_by_ms > latest_ms) {
        r->order = o->id;
        r->order_status = o->status;
        r->token = order_replaced_by(e, slot);
        r->pay_by_ms = pending ? present_ms : 0;
        r->expires_ms = pending ? latest_ms : 0;
        return RESULT_ORDER_NOT_EXTENDABLE;
    }
    if (pay_by_ms == present_ms) {
        extended_reply(o, r);
        return RESULT_OK;
    }
    if (!event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    struct order_details *d = edit_details(e, slot);
    d->placed_pay_by_ms = d->placed_pay_by_ms != 0 ? d->placed_pay_by_ms : present_ms;
    order_edit(e, slot)->pay_by_ms = pay_by_ms;
    order_edit(e, slot)->due_ms = pay_by_ms;
    due_heap_put(&e->pending, slot, pay_by_ms);
    tell_update(e, slot, c);
    extended_reply(o, r);
    return RESULT_OK;
}

/* given: which of the texts, a bit each. The others stay; one that is empty is taken away. */
static enum result describe(struct engine *e, const struct command *c, uint64_t id, uint32_t given,
                            const struct str new_texts[static ORDER_TEXT_COUNT], struct reply *r)
{
    struct str texts[ORDER_TEXT_COUNT];
    uint32_t slot = order_settle(e, id);
    if (slot == 0) {
        return refuse_order(e, id, r);
    }
    bool changes = false;
    order_texts_get(e, slot, texts);
    for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
        if ((given >> i & 1) != 0 && !str_equal(texts[i], new_texts[i])) {
            texts[i] = new_texts[i];
            changes = true;
        }
    }
    if (changes && !event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    if (changes) {
        order_texts_set(e, slot, texts);
        tell_update(e, slot, c);
    }
    order_reply(order_at(e, slot), r);
    return RESULT_OK;
}

enum result order_refer(struct engine *e, const struct command *c, struct reply *r)
{
    const struct str texts[ORDER_TEXT_COUNT] = {[ORDER_TEXT_REFERENCE] =
                                                    c->order_reference.reference};
    return format_in_force(e, 2)
               ? describe(e, c, c->order_reference.order, 1u << ORDER_TEXT_REFERENCE, texts, r)
               : RESULT_INVALID;
}

enum result order_describe(struct engine *e, const struct command *c, struct reply *r)
{
    return format_in_force(e, 3) ? describe(e, c, c->order_describe.order, c->order_describe.given,
                                            c->order_describe.texts, r)
                                 : RESULT_INVALID;
}
