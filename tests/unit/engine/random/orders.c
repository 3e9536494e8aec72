/* Shows the model's orders to the generator. The model keeps those that have left memory, as PostgreSQL would. */
#include <string.h>

#include "tests/unit/engine/random/commands.h"

static uint32_t list_orders(void *context, uint32_t statuses, bool archived,
                            uint64_t ids[static GENERATOR_ORDERS_MAX])
{
    const struct random_commands *r = context;
    uint32_t count = 0;
    for (int i = r->model->orders_count - 1; i >= 0 && count < GENERATOR_ORDERS_MAX; i--) {
        const struct model_order *o = &r->model->orders[i];
        if (o->gone == archived && (statuses >> o->status & 1) != 0) {
            ids[count++] = o->id;
        }
    }
    return count;
}

static bool read_order(void *context, uint64_t id, struct order_view *q)
{
    struct random_commands *r = context;
    const struct model *m = r->model;
    const struct model_order *o = m->orders;
    while (o < m->orders + m->orders_count && o->id != id) {
        o++;
    }
    if (o == m->orders + m->orders_count) {
        return false;
    }
    *q = (struct order_view){.id = o->id};
    q->status = o->status;
    q->version = o->version;
    q->sale = m->sales[o->sale].now.id;
    q->user = m->users[o->user].id;
    memcpy(q->texts, o->texts, sizeof q->texts);
    /* Older formats cannot recall a payment of format 1 that is on the list by now. */
    q->payment = o->payment.ptr == NULL && m->format >= 6 ? o->row_payment : o->payment;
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
    q->exchanges_closed = o->exchanges_closed;
    q->goodwill_amount = o->goodwill_amount;
    q->has_platform_refund = o->has_platform_refund;
    q->strike_id = o->strike_id;
    q->payment_pending = o->held && o->status == ORDER_PENDING_PAYMENT;
    q->extras = o->extras;
    q->extras_version = o->extras_version;
    q->lines_count = o->lines_count;
    bool tells_consumed = m->format >= 5 || prng_one_in(&r->prng, 10);
    for (uint32_t i = 0; i < o->lines_count; i++) {
        q->lines[i].sku = m->skus[o->lines[i].sku].id;
        q->lines[i].quantity = o->lines[i].quantity;
        q->lines[i].unit_price = o->lines[i].price;
        q->lines[i].refunded = o->status == ORDER_PAID ? o->lines[i].refunded : 0;
        q->lines[i].consumed = tells_consumed ? o->lines[i].consumed : 0;
        q->lines[i].shipped = o->lines[i].shipped;
        q->lines[i].consumed_shipped = o->lines[i].consumed_shipped;
        q->written_off_event =
            q->lines[i].consumed > 0 ? o->written_off_event : q->written_off_event;
    }
    return true;
}

static void sum_past(void *context, struct command_user_recall *totals)
{
    const struct model *m = ((const struct random_commands *)context)->model;
    for (const struct model_order *o = m->orders; o < m->orders + m->orders_count; o++) {
        if (!o->gone || o->status != ORDER_PAID || o->replaced_by != 0 ||
            !str_equal(m->sales[o->sale].now.id, totals->sale) ||
            !str_equal(m->users[o->user].id, totals->user)) {
            continue;
        }
        totals->orders++;
        for (uint32_t i = 0; i < o->lines_count; i++) {
            totals->units += o->lines[i].quantity - o->lines[i].refunded;
        }
    }
}

struct generator_orders random_orders(struct random_commands *r)
{
    return (struct generator_orders){
        .context = r, .list = list_orders, .read = read_order, .sum_past = sum_past};
}
