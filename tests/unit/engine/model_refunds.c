/* Refunds of orders. */
#include "base/check.h"
#include "tests/unit/engine/model_commands.h"

/* Units of each line that a refund gives back; what it cannot is refused. */
static enum result refund_lines(struct model *m, const struct command *c,
                                const struct model_order *o, uint32_t *units, struct reply *r)
{
    for (uint32_t i = 0; i < c->order_refund.lines_count; i++) {
        int sku = model_find_sku(m, c->order_refund.lines[i].sku);
        uint32_t at = 0;
        while (at < o->lines_count && o->lines[at].sku != sku) {
            at++;
        }
        if (at == o->lines_count) {
            r->line = i + 1;
            return model_not_found(r, SUBJECT_ORDER_SKU);
        }
        units[at] += model_line_units(c->order_refund.lines, c->order_refund.lines_count, i);
        if (units[at] > o->lines[at].quantity - o->lines[at].refunded) {
            r->line = i + 1;
            r->detail = o->lines[at].quantity - o->lines[at].refunded;
            return RESULT_REFUND_TOO_LARGE;
        }
    }
    return RESULT_OK;
}

/* Units of an order that was refunded do not come back. What is missing was written off before. */
static void write_off(struct model *m, const struct command *c, int sku, int64_t units)
{
    int64_t missing = m->skus[sku].missing, now = units > missing ? units - missing : 0;
    m->skus[sku].received -= now;
    model_watch_stock(m);
    if (now > 0 && m->format >= 2) {
        model_add_entry(m, c, sku, STOCK_REFUND, -now, c->order_refund.by, c->order_refund.reason)
            ->stock.order = c->order_refund.order;
    }
}

enum result model_order_refund(struct model *m, const struct command *c, struct reply *r)
{
    if (c->key.len == 0 && (c->order_refund.lines_count > 0 || c->order_refund.amount > 0)) {
        return RESULT_INVALID;
    }
    int order = model_settle(m, c->order_refund.order);
    if (order < 0) {
        return model_unknown_order(m, c->order_refund.order, r);
    }
    struct model_order *o = &m->orders[order];
    bool by_line = c->order_refund.lines_count > 0, by_amount = c->order_refund.amount > 0;
    bool paid = o->status == ORDER_PAID;
    if (!paid && (o->status != ORDER_REFUND_DUE || by_line || by_amount)) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    uint32_t units[ORDER_LINES_MAX] = {0};
    int64_t left = o->amount - o->refunded, amount = 0;
    enum result refusal = refund_lines(m, c, o, units, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    if (c->order_refund.amount > left) {
        r->amount = left;
        memcpy(r->currency, o->currency, 4);
        return RESULT_REFUND_TOO_LARGE;
    }
    int due = model_return_of(m, order);
    bool everything = !by_line && (!by_amount || c->order_refund.amount == left);
    bool gone = paid && !c->order_refund.restock;
    uint32_t units_left = 0, entries = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        uint32_t held = o->lines[i].quantity - o->lines[i].refunded;
        units[i] = everything ? held : units[i];
        units_left += held - units[i];
        amount += units[i] * o->lines[i].price;
        entries += gone && m->format >= 2 && units[i] > 0 ? 1 : 0;
    }
    if (!model_room_beside_margin(m, (due >= 0 ? 2 : 1) + entries)) {
        return RESULT_BACKLOG_FULL;
    }
    bool whole = everything || (by_line && units_left == 0);
    amount = whole ? left : by_amount ? c->order_refund.amount : amount < left ? amount : left;
    struct refund_view refund = {.amount = amount, .total_amount = o->refunded += amount};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        refund.quantity[i] =
            paid || m->format < 2 ? (int32_t)units[i] : 0; /* else they are on sale already */
        refund.total_quantity[i] = o->lines[i].refunded += units[i];
        if (gone && units[i] > 0) {
            write_off(m, c, o->lines[i].sku, units[i]);
        }
    }
    model_set_status(m, order, whole ? ORDER_REFUNDED : ORDER_PAID);
    if (paid && whole) {
        model_order_ended(m, order);
    }
    struct model_event *v = model_add_order_event(
        m, whole ? EVENT_ORDER_REFUNDED : EVENT_ORDER_PARTIALLY_REFUNDED, order);
    v->restocked = paid && c->order_refund.restock;
    v->refund = refund;
    v->by_key = model_by_key(m, c);
    str_copy(v->reason, sizeof v->reason, c->order_refund.reason);
    if (due >= 0) {
        bool by_platform = str_equal(c->order_refund.by, STR_LITERAL("platform"));
        model_return_settle(m, due,
                            by_platform                                  ? "platform"
                            : str_equal(c->scope, STR_LITERAL("k:test")) ? "test"
                                                                         : "",
                            m->returns[due].amount);
    }
    model_order_reply(o, r);
    r->amount = amount;
    r->refunded_amount = m->format >= 2 ? o->refunded : 0;
    return RESULT_OK;
}

void model_refund_rest(struct model *m, int order, const struct command *c, struct str reason)
{
    struct reply unused = {0};
    const struct command all = {
        .kind = COMMAND_ORDER_REFUND,
        .scope = c->scope,
        .order_refund = {.order = m->orders[order].id, .restock = true, .reason = reason}};
    int sale = m->about_sale, sku = m->about_sku;
    CHECK(model_order_refund(m, &all, &unused) == RESULT_OK);
    m->about_sale = sale;
    m->about_sku = sku;
}
