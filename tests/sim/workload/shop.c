/* shop: what format 5 adds to the workload: extras, payments under way, exchanges, kits and the line hold.
 *
 * An exchange, its refund and a won dispute are the last steps of a long history, which random commands rarely complete. So each
 * command here first looks for an order in the state that it needs, in memory or in the database. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "engine/state/status.h"
#include "engine/views.h"
#include "tests/sim/sim_machine.h"
#include "tests/sim/workload/workload.h"

#define NEWEST      8    /* orders in memory, of which one is chosen */
#define ROWS_LOOKED 2000 /* for an order that left memory */

struct shop {
    struct prng *prng;
    const struct engine *engine;
    int64_t now_ms;
    struct batch_builder *batch;
    struct order_view order; /* that the command is about */
    int64_t paid;            /* for it, or for the order that has its payment */
    struct command command;
    char key[24], payment[SIM_NAME_SIZE], user[16], scope[SIM_NAME_SIZE + 2];
};

static bool one_in(struct shop *s, uint64_t n)
{
    return prng_one_in(s->prng, n);
}

static struct str random_user(struct shop *s)
{
    (void)snprintf(s->user, sizeof s->user, "user%" PRIu64, prng_below(s->prng, SIM_USERS));
    return str_from(s->user);
}

/* Some make the total zero or negative. */
static void random_extras(struct prng *prng, struct extras *out)
{
    static const char *const labels[] = {"Delivery", "Tax", "Voucher", "Gebühr"};
    out->count = prng_one_in(prng, 30) ? EXTRAS_MAX : (uint32_t)prng_below(prng, 4);
    for (uint32_t i = 0; i < out->count; i++) {
        out->items[i].label = str_from(labels[prng_below(prng, ARRAY_COUNT(labels))]);
        out->items[i].amount = (int64_t)prng_below(prng, 300) - 120;
    }
}

/* An offer of the sale; false: there is no such sale. */
static bool random_offer(struct prng *prng, const struct engine *e, struct str sale,
                         struct str *sku)
{
    static struct sale_view view;
    if (!engine_get_sale(e, sale, &view)) {
        return false;
    }
    *sku = view.offers[prng_below(prng, view.offers_count)].sku;
    return true;
}

/* ---- commands of earlier formats ---- */

static void adapt_sale(struct prng *prng, const struct engine *e, struct command_sale *sale)
{
    struct sku_view known;
    int first = sim_plain_sku(sale->offers[0].sku);
    CHECK(first >= 0 && first + 1 < SIM_KITS);
    sale->pending_payment_timeout_ms = prng_one_in(prng, 4) ? 0 : 1000 + prng_below(prng, 500);
    sale->line_hold_ms = prng_one_in(prng, 4) ? 0 : 50 + prng_below(prng, 400);
    sale->buyer_exchange_until = prng_one_in(prng, 4) ? 0 : sale->closes_ms + 1000;
    if (prng_one_in(prng, 2)) { /* buyers can only exchange at the same price */
        sale->offers[1].unit_price = sale->offers[0].unit_price;
    }
    for (int i = first; i <= first + 1; i++) {
        if (engine_get_sku(e, str_from(sim_kits[i].name), &known)) {
            sale->offers[sale->offers_count++] = (struct command_offer){
                .sku = str_from(sim_kits[i].name),
                .unit_price = (int64_t)prng_below(prng, 900),
                .units_per_order_max = 2 + (uint32_t)prng_below(prng, 3),
                .oversell_allowance = (uint32_t)prng_below(prng, 2),
            };
        }
    }
}

void sim_shop_adapt(struct prng *prng, const struct engine *e, struct command *c)
{
    if (c->kind == COMMAND_SALE_PUT) {
        adapt_sale(prng, e, &c->sale_put);
    } else if (c->kind == COMMAND_SKU_PUT && prng_one_in(prng, 2)) {
        sim_kit_put(&sim_kits[prng_below(prng, SIM_KITS)], c);
    } else if (c->kind == COMMAND_LINE_ENTER && prng_one_in(prng, 3)) {
        (void)random_offer(prng, e, c->line.sale, &c->line.wish.sku);
    } else if (c->kind == COMMAND_ORDER_PLACE && prng_one_in(prng, 2)) {
        (void)random_offer(prng, e, c->order_place.sale, &c->order_place.lines[0].sku);
        c->scope = STR_LITERAL("k:shop");
        random_extras(prng, &c->order_place.extras);
    }
}

/* ---- choosing an order ---- */

/* The id of an order's payment, unless a command of commands.c paid it. */
static void name_payment(struct shop *s, uint64_t order)
{
    (void)snprintf(s->payment, sizeof s->payment, "p%" PRIx64, order);
}

static bool choose_in_memory(struct shop *s, uint32_t statuses)
{
    const struct order_filter filter = {.statuses = statuses};
    uint64_t ids[NEWEST];
    uint64_t cursor = 0;
    size_t count = 0;
    do {
        engine_scan_orders(s->engine, &filter, &cursor, ids, &count, NEWEST);
    } while (cursor != 0);
    if (count == 0) {
        return false;
    }
    uint64_t id = ids[prng_below(s->prng, count)];
    CHECK(engine_get_order(s->engine, id, &s->order));
    uint64_t first = s->order.paid_with != 0 ? s->order.paid_with : id;
    s->paid = engine_get_order(s->engine, first, &s->order) ? s->order.amount : 1;
    name_payment(s, first);
    return engine_get_order(s->engine, id, &s->order);
}

static const struct sim_row_order *find_row(uint64_t id)
{
    const struct sim_row *row = sim_rows_find(sim_machine_engine_rows, ROW_ORDER, id);
    return row != NULL ? &row->order : NULL;
}

/* An order that was paid, has left memory and can come back; exchanged: one of a chain. */
static const struct sim_row_order *find_archived(struct shop *s, bool exchanged)
{
    const struct sim_rows *r = sim_machine_engine_rows;
    size_t start = r != NULL && r->count > 0 ? 1 + prng_below(s->prng, r->count) : 0;
    for (size_t i = start; i > 0 && start - i < ROWS_LOOKED; i--) {
        const struct sim_row_order *o = &r->rows[i - 1].order;
        if (r->rows[i - 1].table == ROW_ORDER &&
            (strcmp(o->status, "paid") == 0 || strcmp(o->status, "refunded") == 0) &&
            (!exchanged || o->replaced_by != 0 || o->total.paid_with != 0) &&
            !engine_may_have_pruned(s->engine, o->id) &&
            !engine_get_order(s->engine, o->id, &s->order)) {
            return o;
        }
    }
    return NULL;
}

/* Sometimes one is left out, so that the command is answered ARCHIVED. */
static void recall(struct shop *s, const struct sim_row_order *o)
{
    static struct command c;
    if (!one_in(s, 8) && sim_recall_row(s->engine, o, &c)) {
        sim_batch_add(s->batch, &c);
    }
}

/* Recalls the order, and the other one of its pair. */
static bool choose_archived(struct shop *s)
{
    static struct command c;
    const struct sim_row_order *o = find_archived(s, !one_in(s, 4));
    if (!sim_recall_row(s->engine, o, &c)) {
        return false;
    }
    s->order = c.order_recall.order;
    const struct sim_row_order *first = o->total.paid_with != 0 ? find_row(o->total.paid_with) : o;
    if (first == NULL) {
        return false; /* its shard is behind */
    }
    const struct sim_row_payment *payment = sim_recall_payment(sim_machine_engine_rows, first->id);
    (void)snprintf(s->payment, sizeof s->payment, "%s", payment != NULL ? payment->payment : "p");
    s->paid = first->amount;
    recall(s, o);
    recall(s, first != o ? first : find_row(o->replaced_by));
    return true;
}

/* ---- commands ---- */

static void change_extras(struct shop *s, struct command *c)
{
    c->kind = COMMAND_ORDER_DESCRIBE;
    c->order_describe.order = s->order.id;
    c->order_describe.sets_extras = true;
    random_extras(s->prng, &c->order_describe.extras);
}

static void report_progress(struct shop *s, struct command *c)
{
    *c = (struct command){.kind = COMMAND_PAYMENT_PROGRESS, .scope = STR_LITERAL("pay")};
    c->payment_progress.order = s->order.id;
    c->payment_progress.payment = one_in(s, 5) ? STR_LITERAL("other") : str_from(s->payment);
    c->payment_progress.failed = s->order.payment_pending ? !one_in(s, 4) : one_in(s, 8);
}

static void pay(struct shop *s, struct command *c)
{
    if (s->order.payment_pending && one_in(s, 2)) {
        report_progress(s, c);
        return;
    }
    *c = (struct command){
        .kind = COMMAND_PAYMENT_REPORT, .scope = STR_LITERAL("pay"), .key = str_from(s->payment)};
    c->payment.order = s->order.id;
    c->payment.amount = s->order.amount;
    memcpy(c->payment.currency, "EUR", 4);
    c->payment.has_extras = one_in(s, 2);
    if (c->payment.has_extras) {
        random_extras(s->prng, &c->payment.extras);
        c->payment.amount +=
            extras_sum(&c->payment.extras) - extras_sum(&s->order.extras) + one_in(s, 10);
    }
}

/* Leaves one unit of what an unpaid order holds, and somebody waits for two. */
static void wait_for_pair(struct shop *s, struct command *c)
{
    struct sku_view sku;
    CHECK(engine_get_sku(s->engine, s->order.lines[0].sku, &sku));
    c->kind = COMMAND_STOCK_ADJUST;
    c->stock_adjust.sku = sku.id;
    c->stock_adjust.reason = STR_LITERAL("moved");
    c->stock_adjust.delta = 1 - sku.available;
    sim_batch_add(s->batch, c);
    *c = (struct command){.kind = COMMAND_LINE_ENTER, .scope = STR_LITERAL("u:sim")};
    c->line.sale = s->order.sale;
    c->line.user = random_user(s);
    c->line.wish = (struct command_line){sku.id, 2};
}

static void exchange(struct shop *s, struct command *c)
{
    struct command_line *line = &c->order_exchange.lines[0];
    bool by_buyer = one_in(s, 5);
    c->kind = COMMAND_ORDER_EXCHANGE;
    c->order_exchange.order = s->order.id;
    c->order_exchange.restock = by_buyer || !one_in(s, 4);
    c->order_exchange.waive_difference = !by_buyer && !one_in(s, 4);
    if (by_buyer) {
        (void)snprintf(s->scope, sizeof s->scope, "u:%.*s", (int)s->order.user.len,
                       s->order.user.ptr);
        c->scope = str_from(s->scope);
    } else if (one_in(s, 3)) {
        c->order_exchange.user = random_user(s);
    }
    if ((c->order_exchange.user.len == 0 || one_in(s, 3)) &&
        random_offer(s->prng, s->engine, s->order.sale, &line->sku)) {
        line->quantity = by_buyer ? s->order.lines[0].quantity : 1 + (uint32_t)one_in(s, 3);
        c->order_exchange.lines[1] = (struct command_line){s->order.lines[0].sku, 1};
        c->order_exchange.lines_count = !by_buyer && one_in(s, 4) ? 2 : 1;
    }
}

static void refund(struct shop *s, struct command *c)
{
    c->kind = COMMAND_ORDER_REFUND;
    c->order_refund.order = s->order.id;
    c->order_refund.reason = STR_LITERAL("too small");
    if (one_in(s, 3)) {
        c->order_refund.amount = 1 + (int64_t)prng_below(s->prng, 100);
        return;
    }
    c->order_refund.restock = one_in(s, 2);
    c->order_refund.lines_count = one_in(s, 4) ? 0 : 1;
    c->order_refund.lines[0] = (struct command_line){s->order.lines[0].sku, 1};
}

/* The bank takes the money back. If it has done so before, the shop wins the dispute. */
static void dispute(struct shop *s, struct command *c)
{
    bool won = s->order.status == ORDER_REFUNDED && !one_in(s, 4);
    *c = (struct command){.kind = COMMAND_PAYMENT_REFUNDED, .scope = STR_LITERAL("pay")};
    c->payment_refunded.payment = str_from(s->payment);
    c->payment_refunded.order = s->order.id;
    c->payment_refunded.amount = one_in(s, 5) ? s->paid / 2 : won ? 0 : s->paid;
    c->payment_refunded.reason = STR_LITERAL("dispute");
    c->payment_refunded.as_of_ms = s->now_ms;
    memcpy(c->payment_refunded.currency, "EUR", 4);
}

#define UNPAID   (1u << ORDER_PENDING_PAYMENT)
#define PAID     (1u << ORDER_PAID)
#define REFUNDED (1u << ORDER_REFUNDED)
#define ARCHIVED 0u

static const struct {
    void (*make)(struct shop *s, struct command *c);
    uint32_t statuses; /* of the order that it is about */
} steps[] = {
    {change_extras, UNPAID},
    {change_extras, UNPAID | PAID},
    {report_progress, UNPAID},
    {report_progress, UNPAID},
    {pay, UNPAID},
    {pay, UNPAID},
    {pay, UNPAID | 1u << ORDER_EXPIRED},
    {wait_for_pair, UNPAID},
    {exchange, UNPAID},
    {exchange, PAID},
    {exchange, PAID},
    {exchange, PAID},
    {exchange, ARCHIVED},
    {refund, PAID},
    {refund, ARCHIVED},
    {dispute, PAID},
    {dispute, REFUNDED},
    {dispute, ARCHIVED},
    {dispute, ARCHIVED},
};

void sim_shop_add(struct prng *prng, const struct engine *e, uint64_t id, int64_t now_ms,
                  struct batch_builder *b)
{
    struct shop s = {.prng = prng, .engine = e, .now_ms = now_ms, .batch = b};
    size_t step = prng_below(prng, ARRAY_COUNT(steps));
    uint32_t statuses = steps[step].statuses;
    if (statuses == ARCHIVED ? !choose_archived(&s) : !choose_in_memory(&s, statuses)) {
        return;
    }
    (void)snprintf(s.key, sizeof s.key, "s%" PRIu64, id);
    s.command.scope = STR_LITERAL("k:shop");
    s.command.key = str_from(s.key);
    steps[step].make(&s, &s.command);
    sim_batch_add(b, &s.command);
    if (one_in(&s, 10)) { /* the answer was lost */
        sim_batch_add(b, &s.command);
    }
}
