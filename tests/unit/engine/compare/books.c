/* What holds for money and units whatever the model says. These checks read only the engine's views. */
#include "tests/unit/engine/compare/run.h"

static int64_t goods_of(const struct order_view *v, bool only_held)
{
    int64_t amount = 0;
    for (uint32_t i = 0; i < v->lines_count; i++) {
        const struct line_view *l = &v->lines[i];
        amount += l->unit_price * (l->quantity - (only_held ? l->refunded : 0));
    }
    return amount;
}

static void count_units(struct run *r, int64_t *sums, const struct line_view *l)
{
    int sku = model_find_sku(r->model, l->sku);
    const struct sku_parts *parts = &r->books.skus[sku].parts;
    int64_t units = l->quantity - l->refunded;
    sums[sku] += parts->count == 0 ? units : 0;
    for (uint32_t i = 0; i < parts->count; i++) {
        sums[model_find_sku(r->model, parts->items[i].sku)] += units * parts->items[i].quantity;
    }
}

/* However many exchanges there were, the money is in the first order, and no credit is more than its goods cost. */
static void check_exchange_books(struct run *r, const struct order_view *v)
{
    static struct order_view first;
    EXPECT(r, v->amount == 0 && v->extras.count > 0, "an order from an exchange has no money");
    if (engine_get_order(r->engine, v->paid_with, &first)) {
        EXPECT(r, first.paid_with == 0 && goods_of(&first, true) == 0, "the first order");
        EXPECT(r, v->replaced_by != 0 || first.replaced_by == v->id, "the first order");
        EXPECT(r, strcmp(first.currency, v->currency) == 0, "the first order");
        EXPECT(r, -v->extras.items[0].amount <= goods_of(&first, false), "credit");
    }
}

void check_order_books(struct run *r, const struct order_view *v)
{
    EXPECT(r, v->amount == goods_of(v, false) + extras_sum(&v->extras), "total");
    EXPECT(r, v->refunded_amount >= 0 && v->refunded_amount <= v->amount, "refunds");
    if (v->paid_with != 0) {
        check_exchange_books(r, v);
    }
    bool paid = v->status == ORDER_PAID;
    for (uint32_t i = 0; i < v->lines_count && (paid || v->status == ORDER_PENDING_PAYMENT); i++) {
        count_units(r, paid ? r->books.sold : r->books.reserved, &v->lines[i]);
    }
}

void check_stock_books(struct run *r, bool all_in_memory)
{
    struct books *b = &r->books;
    for (int i = 0; i < r->model->skus_count; i++) {
        if (b->skus[i].parts.count == 0) {
            EXPECT(r, b->reserved[i] == b->skus[i].reserved, "reserved units");
            EXPECT(r, all_in_memory ? b->sold[i] == b->skus[i].sold : b->sold[i] <= b->skus[i].sold,
                   "sold units");
        }
        b->reserved[i] = b->sold[i] = 0;
    }
}

void check_event_books(struct run *r, const struct event_view *v)
{
    const struct order_view *o = &v->order;
    EXPECT(r, o->amount == goods_of(o, false) + extras_sum(&o->extras), "total");
    EXPECT(r, v->kind != EVENT_ORDER_PAID || v->amount == o->amount, "the payment is the total");
    EXPECT(r, v->refund.total_amount >= 0 && v->refund.total_amount <= o->amount, "refunds");
    EXPECT(r, v->refund.amount <= v->refund.total_amount, "refunds");
}
