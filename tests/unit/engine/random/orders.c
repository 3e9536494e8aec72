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

uint64_t some_order_that(struct random_commands *r, enum order_status status)
{
    const struct model *m = r->model;
    uint64_t id = some_order(r);
    uint32_t found = 0;
    for (int i = one_in(r, 8) ? m->orders_count : 0; i < m->orders_count; i++) {
        id = m->orders[i].status == status && one_in(r, ++found) ? m->orders[i].id : id;
    }
    return id;
}

const struct model_order *order_with_id(const struct model *m, uint64_t id)
{
    for (int i = 0; i < m->orders_count; i++) {
        if (m->orders[i].id == id) {
            return &m->orders[i];
        }
    }
    return NULL;
}

void make_extras(struct random_commands *r, struct extras *x)
{
    static const char *const labels[] = {"Delivery", "Gutschein für dich",
                                         "a label of the largest size: forty-seven bytes."};
    static const int64_t amounts[] = {5, 5, 19, 0, -3, -7, -10, -10, -20};
    x->count = one_in(r, 10) ? EXTRAS_MAX : 1 + below(r, 2);
    for (uint32_t i = 0; i < x->count; i++) {
        x->items[i] = (struct extra){PICK(r, labels), amounts[below(r, ARRAY_COUNT(amounts))]};
    }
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
    if (r->theme == THEME_WAITING && d != NULL && !one_in(r, 4)) { /* all want the same */
        c->order_place.lines_count = 1;
        c->order_place.lines[0].sku = one_in(r, 3) ? c->order_place.lines[0].sku : d->offers[0].sku;
        c->order_place.lines[0].quantity = 1 + below(r, 3);
    }
    if (!c->order_place.or_line && uses_format_5(r, 3)) {
        make_extras(r, &c->order_place.extras);
    }
}

/* Mostly the extras that a rejected payment for the order included. */
static void change_extras(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    struct extras *x = &c->order_describe.extras;
    c->order_describe.order = some_order_that(r, ORDER_PENDING_PAYMENT);
    c->order_describe.sets_extras = true;
    make_extras(r, x);
    x->count = one_in(r, 6) ? 0 : x->count;
    for (int i = 0; i < m->returns_count; i++) {
        const struct model_order *o = order_with_id(m, m->returns[i].order);
        if (o != NULL && o->status == ORDER_PENDING_PAYMENT && !one_in(r, 3)) {
            c->order_describe.order = o->id;
            x->count = 1;
            x->items[0].amount = m->returns[i].amount - model_goods(o);
        }
    }
}

void make_description(struct random_commands *r, struct command *c)
{
    c->order_describe.order = some_order(r);
    c->order_describe.given = 1 + below(r, (1u << ORDER_TEXT_COUNT) - 1);
    if (uses_format_5(r, r->theme == THEME_PAYING ? 1 : 2)) {
        change_extras(r, c);
        c->order_describe.given = one_in(r, 2) ? 0 : c->order_describe.given;
    }
    make_texts(r, c->order_describe.texts);
    for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
        if ((c->order_describe.given >> i & 1) == 0) {
            c->order_describe.texts[i] = str_from("");
        }
    }
}

/* Lines of an order: mostly what it has, sometimes more than is left. Returns how many; 0: there is
 * no such order. */
uint8_t some_lines(struct random_commands *r, uint64_t order, struct command_line *lines)
{
    const struct model *m = r->model;
    const struct model_order *o = order_with_id(m, order);
    if (o != NULL && model_was_exchanged(o) && !one_in(r, 6)) {
        o = order_with_id(m, o->replaced_by);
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
    c->order_replace.order =
        r->theme == THEME_ALL ? some_order(r) : some_order_that(r, ORDER_PENDING_PAYMENT);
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
void make_recall(struct random_commands *r, struct command *c, uint64_t id)
{
    const struct model *m = r->model;
    const struct model_order *o = order_with_id(m, id);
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
    q->paid_with = o->paid_with;
    q->extras = o->extras;
    q->lines_count = o->lines_count;
    bool tells_consumed = m->format >= 5 || one_in(r, 10);
    for (uint32_t i = 0; i < o->lines_count; i++) {
        q->lines[i].sku = m->skus[o->lines[i].sku].id;
        q->lines[i].quantity = o->lines[i].quantity;
        q->lines[i].unit_price = o->lines[i].price;
        q->lines[i].refunded = o->status == ORDER_PAID ? o->lines[i].refunded : 0;
        q->lines[i].consumed = tells_consumed ? o->lines[i].consumed : 0;
    }
}
