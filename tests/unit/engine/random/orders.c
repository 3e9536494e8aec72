/* Random commands that place, change and recall orders. */
#include <string.h>

#include "tests/unit/engine/random/internal.h"

uint64_t some_order(struct random_commands *r)
{
    const struct model *m = r->model;
    if (m->orders_count == 0 || one_in(r, 20)) {
        return order_id_make(1 + below(r, 9), below(r, 3), 0);
    }
    int recent = m->orders_count < 6 || one_in(r, 4) ? m->orders_count : 6;
    return m->orders[m->orders_count - 1 - (int)below(r, (uint32_t)recent)].id;
}

/* Format 1 knows none. */
static struct str some_reference(struct random_commands *r)
{
    return r->model->format >= 2 && one_in(r, 3) ? PICK(r, references) : str_from("");
}

void make_texts(struct random_commands *r, struct str texts[static ORDER_TEXT_COUNT])
{
    static const char *const notes[] = {"", "ring twice", "für Oma", "ring twice, then leave it"};
    texts[ORDER_TEXT_REFERENCE] = some_reference(r);
    texts[ORDER_TEXT_NOTE] = r->model->format >= 3 && one_in(r, 3) ? PICK(r, notes) : str_from("");
}

/* Likewise: sometimes enough, sometimes not. */
static struct command_price some_price(struct random_commands *r)
{
    bool agreed = r->model->format >= 2 && one_in(r, 4);
    return (struct command_price){agreed, agreed ? below(r, 300) : 0};
}

void make_order(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    c->order_place.sale = some_sale(r);
    c->order_place.user = some_user(r, c->order_place.sale);
    uint32_t count = one_in(r, 3) ? 1 + below(r, one_in(r, 4) ? ORDER_LINES_MAX : 4) : 1;
    c->order_place.lines_count = (uint8_t)count;
    const struct command_sale *d = NULL;
    for (int i = 0; i < m->sales_count; i++) {
        d = str_equal(m->sales[i].now.id, c->order_place.sale) ? &m->sales[i].now : d;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct command_line *l = &c->order_place.lines[i];
        bool any = d == NULL || one_in(r, 50);
        l->sku = any ? PICK(r, skus) : d->offers[below(r, d->offers_count)].sku;
        l->quantity = 1 + (count > 2 || !one_in(r, 3) ? 0 : below(r, 5));
    }
    make_texts(r, c->order_place.texts);
    c->order_place.or_line = count == 1 && m->format >= 2 && one_in(r, 3);
    c->order_place.price = some_price(r);
}

/* Lines of an order: mostly what it has, sometimes more than is left. Returns how many; 0: there is
 * no such order. */
uint8_t some_lines(struct random_commands *r, uint64_t order, struct command_line *lines)
{
    const struct model *m = r->model;
    const struct model_order *o = NULL;
    for (int i = 0; i < m->orders_count; i++) {
        o = m->orders[i].id == order ? &m->orders[i] : o;
    }
    uint32_t count = o == NULL ? 0 : 1 + below(r, one_in(r, 3) ? 4 : 1);
    for (uint32_t i = 0; i < count; i++) {
        lines[i].sku =
            one_in(r, 30) ? PICK(r, skus) : m->skus[o->lines[below(r, o->lines_count)].sku].id;
        lines[i].quantity = 1 + below(r, 2);
    }
    return (uint8_t)count;
}

void make_part(struct random_commands *r, struct command *c)
{
    if (!one_in(r, 3)) {
        c->order_refund.lines_count = some_lines(r, c->order_refund.order, c->order_refund.lines);
    }
    if (c->order_refund.lines_count == 0) {
        c->order_refund.amount = 1 + below(r, 60);
        c->order_refund.restock = false;
    }
}

void make_replacement(struct random_commands *r, struct command *c)
{
    struct command place = {.kind = COMMAND_ORDER_PLACE};
    make_order(r, &place);
    c->order_replace.order = some_order(r);
    c->order_replace.user = one_in(r, 6) ? PICK(r, users) : str_from("");
    c->order_replace.lines_count =
        one_in(r, 3) ? 0 : some_lines(r, c->order_replace.order, c->order_replace.lines);
    if (c->order_replace.lines_count == 0) {
        c->order_replace.lines_count = place.order_place.lines_count;
        memcpy(c->order_replace.lines, place.order_place.lines, sizeof place.order_place.lines);
    }
    memcpy(c->order_replace.texts, place.order_place.texts, sizeof c->order_replace.texts);
    c->order_replace.price = place.order_place.price;
}

/* Mostly of one that is not paid yet. */
void make_extension(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    int64_t pay_by = r->time_ms;
    c->order_extend.order = some_order(r);
    for (int i = 0; i < m->orders_count; i++) {
        const struct model_order *o = &m->orders[i];
        if (o->status == ORDER_PENDING_PAYMENT && one_in(r, 2)) {
            c->order_extend.order = o->id;
            pay_by = o->pay_by;
        }
    }
    if (one_in(r, 2)) {
        c->order_extend.extend_ms = one_in(r, 20) ? DURATION_MS_MAX : 1 + below(r, 300);
    } else {
        c->order_extend.pay_by_ms = pay_by + below(r, 300) - (one_in(r, 6) ? 20 : 0);
    }
}

static uint64_t some_unknown_order(struct random_commands *r)
{
    return order_id_make(1 + below(r, 9), BATCH_COMMANDS_MAX / 2 - below(r, 3), 0);
}

/* An order that left memory, as PostgreSQL has it; sometimes one that never was. Repeated later it may
 * be in memory again, or have changed and left once more. */
void make_recall(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    const struct model_order *o = NULL;
    for (int tries = 0; tries < 20 && m->orders_count > 0 && (o == NULL || !o->gone); tries++) {
        o = &m->orders[below(r, (uint32_t)m->orders_count)];
    }
    struct order_view *q = &c->order_recall.order;
    c->order_recall.read_index = m->index;
    if (o == NULL || !o->gone || one_in(r, 10)) {
        q->id = some_unknown_order(r);
        return;
    }
    q->id = o->id;
    q->status = o->status;
    q->version = o->version;
    q->sale = m->sales[o->sale].now.id;
    q->user = m->users[o->user].id;
    memcpy(q->texts, o->texts, sizeof q->texts);
    q->payment = o->payment;
    memcpy(q->currency, o->currency, 4);
    q->amount = o->amount;
    q->from_line = o->from_line;
    bool has_money = o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE;
    q->refunded_amount = has_money ? o->refunded : 0;
    q->created_ms = o->created;
    q->pay_by_ms = o->pay_by;
    q->changed_ms = o->changed;
    q->replaces = o->replaces;
    q->replaced_by = o->replaced_by;
    q->rehearsal = o->rehearsed;
    q->lines_count = o->lines_count;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        q->lines[i].sku = m->skus[o->lines[i].sku].id;
        q->lines[i].quantity = o->lines[i].quantity;
        q->lines[i].unit_price = o->lines[i].price;
        q->lines[i].refunded = o->status == ORDER_PAID ? o->lines[i].refunded : 0;
    }
}
