/* The commands that change the deadline, the reference, the texts or the extras of an order, or close it to its buyer's exchanges.
 * Its status stays. */
#include "engine/orders/order_update.h"

#include "engine/event_queue.h"
#include "engine/orders/order.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_texts.h"
#include "engine/state/derived.h"

void order_set_deadline(struct engine *e, uint32_t slot, int64_t pay_by_ms)
{
    struct order_details *d = edit_details(e, slot);
    struct order *o = order_edit(e, slot);
    d->placed_pay_by_ms = d->placed_pay_by_ms != 0 ? d->placed_pay_by_ms : o->pay_by_ms;
    o->pay_by_ms = o->due_ms = pay_by_ms;
    due_heap_put(&e->pending, slot, pay_by_ms);
}

void order_tell_update(struct engine *e, uint32_t slot, const struct command *c)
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
    if (c->order_extend.extend_ms != 0 && c->key.len == 0) {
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
    order_set_deadline(e, slot, pay_by_ms);
    if (order_has_payment_pending(o)) { /* the extension stays if the payment fails */
        struct order_hold *h = order_hold_edit(e, slot);
        h->pay_by_ms =
            c->order_extend.extend_ms != 0 ? h->pay_by_ms + (pay_by_ms - present_ms) : pay_by_ms;
    }
    order_tell_update(e, slot, c);
    extended_reply(o, r);
    return RESULT_OK;
}

static enum result check_extras(const struct engine *e, uint32_t slot, const struct extras *extras,
                                struct reply *r)
{
    const struct order *o = order_at(e, slot);
    int64_t total = order_goods_amount(e, slot) + extras_sum(extras);
    if (o->status == ORDER_PENDING_PAYMENT && total >= 0) {
        return RESULT_OK;
    }
    order_reply(o, r);
    if (o->status != ORDER_PENDING_PAYMENT) {
        r->token = order_replaced_by(e, slot);
        return RESULT_EXTRAS_FINAL;
    }
    r->amount = total;
    return RESULT_TOTAL_BELOW_ZERO;
}

/* The shop closes an order before it ships it, and must learn if the units have moved to another order. */
static enum result check_not_replaced(const struct engine *e, uint32_t slot, struct reply *r)
{
    if (order_replaced_by(e, slot) == 0) {
        return RESULT_OK;
    }
    order_reply(order_at(e, slot), r);
    r->token = order_replaced_by(e, slot);
    return RESULT_ORDER_NOT_EXCHANGEABLE;
}

/* What a command sets. Everything else stays. */
struct description {
    uint64_t order;
    uint32_t given;               /* which of the texts, a bit each */
    const struct str *texts;      /* one that is empty is taken away */
    const struct extras *extras;  /* NULL: not given */
    const bool *exchanges_closed; /* NULL: not given */
};

static enum result describe(struct engine *e, const struct command *c, const struct description *d,
                            struct reply *r)
{
    struct str texts[ORDER_TEXT_COUNT];
    uint32_t slot = order_settle(e, d->order);
    if (slot == 0) {
        return refuse_order(e, d->order, r);
    }
    bool new_extras = d->extras != NULL && !order_extras_are(e, slot, d->extras);
    enum result refusal = new_extras ? check_extras(e, slot, d->extras, r) : RESULT_OK;
    if (refusal == RESULT_OK && d->exchanges_closed != NULL) {
        refusal = check_not_replaced(e, slot, r);
    }
    if (refusal != RESULT_OK) {
        return refusal;
    }
    bool was_closed = order_details_at(e, slot)->exchanges_closed != 0;
    bool closed = d->exchanges_closed != NULL ? *d->exchanges_closed : was_closed;
    bool changes = new_extras || closed != was_closed;
    order_texts_get(e, slot, texts);
    for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
        if ((d->given >> i & 1) != 0 && !str_equal(texts[i], d->texts[i])) {
            texts[i] = d->texts[i];
            changes = true;
        }
    }
    if (changes && !event_room_for(e, 1)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    if (new_extras) {
        order_extras_change(e, slot, d->extras, order_version(e, slot) + 1);
    }
    if (closed != was_closed) {
        edit_details(e, slot)->exchanges_closed = closed ? 1 : 0;
    }
    if (changes) {
        order_texts_set(e, slot, texts);
        order_tell_update(e, slot, c);
    }
    order_reply(order_at(e, slot), r);
    return RESULT_OK;
}

enum result order_refer(struct engine *e, const struct command *c, struct reply *r)
{
    const struct str texts[ORDER_TEXT_COUNT] = {[ORDER_TEXT_REFERENCE] =
                                                    c->order_reference.reference};
    const struct description d = {
        .order = c->order_reference.order, .given = 1u << ORDER_TEXT_REFERENCE, .texts = texts};
    return describe(e, c, &d, r);
}

enum result order_describe(struct engine *e, const struct command *c, struct reply *r)
{
    struct description d = {.order = c->order_describe.order,
                            .given = c->order_describe.given,
                            .texts = c->order_describe.texts};
    if (c->order_describe.sets_extras) {
        d.extras = &c->order_describe.extras;
    }
    if (c->order_describe.sets_exchanges) {
        d.exchanges_closed = &c->order_describe.exchanges_closed;
    }
    return describe(e, c, &d, r);
}
