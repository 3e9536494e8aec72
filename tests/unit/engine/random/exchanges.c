/* Random exchanges and hand-overs. */
#include <stdio.h>

#include "tests/unit/engine/random/internal.h"

void let_buyer_send(struct random_commands *r, struct command *c, uint64_t order)
{
    static char scopes[ARRAY_COUNT(users)][SCOPE_SIZE_MAX + 1];
    const struct model_order *o = order_with_id(r->model, order);
    size_t user = below(r, ARRAY_COUNT(users));
    for (size_t i = 0; o != NULL && i < ARRAY_COUNT(users); i++) {
        user =
            str_equal(r->model->users[o->user].id, str_from(users[i])) && !one_in(r, 10) ? i : user;
    }
    snprintf(scopes[user], sizeof scopes[user], "u:%s", users[user]);
    c->scope = str_from(scopes[user]);
    if (c->kind == COMMAND_ORDER_EXCHANGE && c->order_exchange.lines_count > 0 && !one_in(r, 8)) {
        c->order_exchange.user = str_from("");
        c->order_exchange.waive_difference = false;
        c->order_exchange.restock = true;
    }
}

/* Mostly one at this price. */
static struct str some_offer(struct random_commands *r, const struct command_sale *d, int64_t price)
{
    const struct command_offer *offer = &d->offers[below(r, d->offers_count)];
    for (int tries = 0; tries < 2 && offer->unit_price != price; tries++) {
        offer = &d->offers[below(r, d->offers_count)];
    }
    return one_in(r, 40) ? PICK(r, skus) : offer->sku;
}

/* The order lines of the order, some with another SKU or quantity, and sometimes one more or less. */
static void change_lines(struct random_commands *r, struct command *c, const struct model_order *o)
{
    const struct model *m = r->model;
    uint32_t count =
        o->lines_count + (one_in(r, 6) ? 1 : 0) - (o->lines_count > 1 && one_in(r, 4) ? 1 : 0);
    c->order_exchange.lines_count = (uint8_t)count;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = i % o->lines_count;
        struct command_line *l = &c->order_exchange.lines[i];
        l->sku = one_in(r, 4) ? m->skus[o->lines[at].sku].id
                              : some_offer(r, &m->sales[o->sale].now, o->lines[at].price);
        l->quantity = one_in(r, 4) ? 1 + below(r, 3) : o->lines[at].quantity;
    }
}

void make_exchange(struct random_commands *r, struct command *c)
{
    const struct model *m = r->model;
    uint64_t id = some_order_that(r, one_in(r, 5) ? ORDER_PENDING_PAYMENT : ORDER_PAID);
    const struct model_order *o = order_with_id(m, id);
    if (o != NULL && o->replaced_by != 0 && !one_in(r, 6)) {
        id = o->replaced_by;
        o = order_with_id(m, id);
    }
    c->order_exchange.order = id;
    c->order_exchange.waive_difference = one_in(r, 2);
    c->order_exchange.restock = !one_in(r, 3);
    c->order_exchange.by = one_in(r, 3) ? PICK(r, people) : str_from("");
    if (o != NULL && !one_in(r, 5)) {
        change_lines(r, c, o);
    }
    if (c->order_exchange.lines_count == 0 || one_in(r, 6)) {
        c->order_exchange.user = PICK(r, users);
    }
}
