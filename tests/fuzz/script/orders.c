/* See orders.h. */
#include "tests/fuzz/script/orders.h"

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"

static struct script_order *remember_order(struct script_orders *s, uint64_t id)
{
    for (uint32_t i = 0; i < SCRIPT_ORDERS; i++) {
        if (s->orders[i].id == id) {
            return &s->orders[i];
        }
    }
    struct script_order *o = &s->orders[s->count++ % SCRIPT_ORDERS];
    *o = (struct script_order){.id = id};
    return o;
}

void script_orders_observe(struct script_orders *s)
{
    struct event_view v;
    uint64_t oldest = engine_events_oldest(s->engine);
    s->next_event = s->next_event > oldest ? s->next_event : oldest;
    for (; engine_read_events(s->engine, s->next_event, &v, 1) == 1; s->next_event++) {
        if (v.order.id == 0) {
            continue;
        }
        struct script_order *o = remember_order(s, v.order.id);
        if (v.kind == EVENT_ORDER_PAID || v.kind == EVENT_ORDER_REFUND_DUE) {
            CHECK(str_copy(o->payment, sizeof o->payment, v.payment));
        }
        struct command c = {.kind = COMMAND_ORDER_RECALL, .order_recall = {1, v.order}};
        c.order_recall.order.payment = str_from(o->payment);
        for (uint32_t i = 0; i < v.order.lines_count; i++) {
            bool consumed =
                v.kind == EVENT_ORDER_REFUNDED && !v.restocked && engine_format(s->engine) >= 5;
            c.order_recall.order.lines[i].consumed = consumed ? (uint32_t)v.refund.quantity[i] : 0;
        }
        o->recall_size = command_encode(&c, o->recall, sizeof o->recall); /* 0: it is unpaid */
    }
}

static bool read_order(void *context, uint64_t id, struct order_view *out)
{
    const struct script_orders *s = context;
    for (const struct script_order *o = s->orders; o < s->orders + SCRIPT_ORDERS; o++) {
        struct command c;
        if (o->id == id && engine_get_order(s->engine, id, out)) {
            out->payment = str_from(o->payment);
            return true;
        }
        if (o->id == id && o->recall_size > 0) {
            CHECK(command_decode(&c, o->recall, o->recall_size) == 0);
            *out = c.order_recall.order;
            return true;
        }
    }
    return engine_get_order(s->engine, id, out);
}

static uint32_t list_orders(void *context, uint32_t statuses, bool archived,
                            uint64_t ids[static GENERATOR_ORDERS_MAX])
{
    const struct script_orders *s = context;
    uint32_t count = 0;
    for (uint32_t back = 0; back < SCRIPT_ORDERS && back < s->count; back++) {
        uint64_t id = s->orders[(s->count - 1 - back) % SCRIPT_ORDERS].id;
        struct order_view o;
        if (engine_get_order(s->engine, id, &o) != archived && read_order(context, id, &o) &&
            (statuses >> o.status & 1) != 0) {
            ids[count++] = id;
        }
    }
    return count;
}

struct generator_orders script_orders_source(struct script_orders *s)
{
    return (struct generator_orders){.context = s, .list = list_orders, .read = read_order};
}
