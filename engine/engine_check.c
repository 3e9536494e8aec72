/* engine_check: every invariant that one state shows, by a full scan. For tests, the simulator and
 * `holdfastctl audit`; it allocates scratch memory for its sums and takes time in the size of the
 * state.
 *
 * What it recomputes from the orders (and compares): reserved and sold of each SKU, orders and
 * units of each member, orders and rights of each sale, pending orders, records of lines and texts.
 * Then that chains and free lists hold exactly the records that are alive; index.c has maps and queues. */
#include <stdarg.h>
#include <stdio.h>

#include "engine/engine.h"
#include "engine/event_queue.h"
#include "engine/orders/demand.h"
#include "engine/orders/order.h"
#include "engine/orders/order_extras.h"
#include "engine/payments/payment_refund.h"
#include "engine/payments/payment_regain.h"
#include "engine/payments/returnable.h"
#include "engine/sales/line_check.h"
#include "engine/sales/sale.h"
#include "engine/state/derived.h"
#include "engine/state/index.h"
#include "engine/views.h"
#include "proto/record/order_id.h"

struct audit {
    const struct engine *e;
    uint64_t violations;
    char *text;
    size_t size;
    struct memory scratch;
    int64_t *reserved, *sold, *shipped;     /* by SKU */
    uint32_t *member_orders, *member_units; /* by member */
    uint32_t *sale_orders;                  /* by sale */
    uint64_t *sale_granted;
    uint32_t *extras_holders; /* by record */
    uint32_t texts[TEXT_CLASSES];
    uint32_t lines, pending;
};

static void __attribute__((format(printf, 3, 4)))
expect(struct audit *a, bool ok, const char *format, ...)
{
    if (ok) {
        return;
    }
    if (a->violations++ == 0 && a->size > 0) {
        va_list args;
        va_start(args, format);
        vsnprintf(a->text, a->size, format, args);
        va_end(args);
    }
}

static void scratch_place(struct audit *a)
{
    size_t skus = sku_used(a->e) + 1, members = member_used(a->e) + 1, sales = sale_used(a->e) + 1;
    a->reserved = memory_take(&a->scratch, skus, sizeof *a->reserved);
    a->sold = memory_take(&a->scratch, skus, sizeof *a->sold);
    a->shipped = memory_take(&a->scratch, skus, sizeof *a->shipped);
    a->member_orders = memory_take(&a->scratch, members, sizeof *a->member_orders);
    a->member_units = memory_take(&a->scratch, members, sizeof *a->member_units);
    a->sale_orders = memory_take(&a->scratch, sales, sizeof *a->sale_orders);
    a->sale_granted = memory_take(&a->scratch, sales, sizeof *a->sale_granted);
    a->extras_holders =
        memory_take(&a->scratch, extra_record_used(a->e) + 1ull, sizeof *a->extras_holders);
}

static void count_text(struct audit *a, uint32_t reference)
{
    if (reference != 0) {
        a->texts[reference >> 30]++;
        expect(a, text_get(a->e, reference).len > 0, "text %#x is referred to but free", reference);
    }
}

/* Of an order in part: price and number of the units that went back, and of those that are left. Since format 3 the money
 * of units that went back can come again. */
static void check_refunded(struct audit *a, uint32_t slot, const struct order *o, int64_t price,
                           uint32_t units_left)
{
    int64_t amount = rule_in_force(a->e, RULE_REFUNDS_ARE_SUMMED)
                         ? order_more_at(a->e, slot)->refunded_amount
                         : 0;
    bool ever_paid =
        o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE || o->status == ORDER_REFUNDED;
    bool fits = (amount >= price && units_left > 0) || rule_in_force(a->e, RULE_REFUNDS_CAN_FAIL);
    expect(a, amount >= 0 && amount <= o->amount && fits, "order %#lx: the refunded amount",
           (unsigned long)o->id);
    expect(a, amount == 0 || ever_paid, "order %#lx was refunded, not paid", (unsigned long)o->id);
}

static void check_order(struct audit *a, uint32_t slot, const struct order *o)
{
    const struct engine *e = a->e;
    const struct member *m = member_at(e, o->member);
    bool pending = o->status == ORDER_PENDING_PAYMENT;
    bool counted = pending || (o->status == ORDER_PAID && !order_was_exchanged(e, slot));
    expect(a, m->sale != 0, "order %#lx has no member", (unsigned long)o->id);
    expect(a, o->status >= ORDER_PENDING_PAYMENT && o->status <= ORDER_REFUNDED,
           "order %#lx has status %u", (unsigned long)o->id, o->status);
    struct order_line lines[ORDER_LINES_MAX], left[ORDER_LINES_MAX];
    uint32_t count = order_lines(e, o, lines);
    order_lines_left(e, slot, left);
    int64_t amount = 0, refunded = 0;
    uint32_t units = 0;
    struct demand d;
    struct extras extras;
    uint32_t shipped[ORDER_LINES_MAX];
    bool has_shipped = order_get_shipped(e, slot, shipped);
    expect(a, !has_shipped || o->status == ORDER_PAID || (o->marks & ORDER_UNITS_CONSUMED) != 0,
           "order %#lx has shipped units, and is not paid", (unsigned long)o->id);
    d.count = 0;
    for (uint32_t i = 0; i < count; i++) {
        amount += lines[i].unit_price * (int64_t)lines[i].quantity;
        units += left[i].quantity;
        refunded += lines[i].unit_price * (int64_t)(lines[i].quantity - left[i].quantity);
        expect(a, left[i].quantity <= lines[i].quantity, "order %#lx: more refunded than ordered",
               (unsigned long)o->id);
        expect(a, shipped[i] <= left[i].quantity, "order %#lx: more shipped than it holds",
               (unsigned long)o->id);
        demand_hold_shipped(e, &d, pending ? lines[i] : left[i], shipped[i]);
    }
    for (uint32_t i = 0; i < d.count; i++) {
        a->reserved[d.item[i].sku] += pending ? d.item[i].held : 0;
        a->sold[d.item[i].sku] += o->status == ORDER_PAID ? d.item[i].held : 0;
        a->shipped[d.item[i].sku] += o->status == ORDER_PAID ? d.item[i].shipped : 0;
    }
    order_extras_get(e, slot, &extras);
    amount += extras_sum(&extras);
    a->extras_holders[order_total_at(e, slot)->extras]++;
    expect(a, !order_was_exchanged(e, slot) || units == 0,
           "order %#lx was exchanged, and holds units", (unsigned long)o->id);
    expect(a, (o->marks & ORDER_UNITS_CONSUMED) == 0 || o->status == ORDER_REFUNDED,
           "order %#lx has consumed units, and is not refunded", (unsigned long)o->id);
    check_refunded(a, slot, o, refunded, units);
    a->lines += count > 1 ? (count + LINES_PER_RECORD - 1) / LINES_PER_RECORD : 0;
    expect(a, amount == o->amount && count == o->lines_count, "order %#lx does not add up",
           (unsigned long)o->id);
    a->member_orders[o->member] += counted ? 1 : 0;
    a->member_units[o->member] += counted ? units : 0;
    a->sale_orders[m->sale]++;
    a->pending += pending ? 1 : 0;
    expect(a, !pending || o->due_ms == o->pay_by_ms, "deadline of order %#lx",
           (unsigned long)o->id);
    expect(a, order_has_key(o) || rule_in_force(e, RULE_ORDERS_ARE_RECALLED),
           "order %#lx has no key", (unsigned long)o->id);
    expect(a, (o->last_event != 0 || !order_has_key(o)) && o->last_event < e->root->event_next,
           "events of order %#lx", (unsigned long)o->id);
}

static void check_details(struct audit *a, uint32_t slot, const struct order *o)
{
    const struct engine *e = a->e;
    const struct order_details *d = order_details_at(e, slot);
    struct str reference = order_reference(e, slot);
    expect(a,
           (o->marks & ORDER_HAS_DETAILS) != 0 ||
               (d->placed_pay_by_ms == 0 && d->reference_size == 0 && d->replaces == 0 &&
                d->replaced_by == 0),
           "order %#lx has details, and no mark that says so", (unsigned long)o->id);
    expect(
        a,
        d->placed_pay_by_ms == 0 || d->placed_pay_by_ms < o->pay_by_ms ||
            (d->placed_pay_by_ms == o->pay_by_ms && rule_in_force(e, RULE_PENDING_PAYMENT_HOLDS)),
        "order %#lx was extended to an earlier time", (unsigned long)o->id);
    expect(a, reference.len > 0 || (d->newer == 0 && d->older == 0),
           "order %#lx is chained without a reference", (unsigned long)o->id);
    expect(a,
           d->older == 0 || (order_details_at(e, d->older)->newer == slot &&
                             str_equal(order_reference(e, d->older), reference)),
           "orders with the reference of %#lx", (unsigned long)o->id);
    uint32_t before = order_find(e, d->replaces), after = order_find(e, d->replaced_by);
    /* The order that has the payment names the last order of several exchanges, not the next. */
    bool follows_payment = d->replaces == order_paid_with(e, slot) && order_was_exchanged(e, slot);
    expect(a, before == 0 || order_details_at(e, before)->replaced_by == o->id || follows_payment,
           "the order that %#lx replaced does not know it", (unsigned long)o->id);
    expect(a,
           after == 0 || order_details_at(e, after)->replaces == o->id ||
               order_paid_with(e, after) == o->id,
           "the order that replaced %#lx does not know it", (unsigned long)o->id);
    uint32_t money = order_find(e, order_paid_with(e, slot));
    expect(a, money == 0 || d->replaced_by != 0 || order_details_at(e, money)->replaced_by == o->id,
           "the order that has the payment for %#lx does not know it", (unsigned long)o->id);
    expect(a, order_paid_with(e, slot) == 0 || o->amount == 0,
           "order %#lx comes from an exchange, and costs money", (unsigned long)o->id);
    expect(a,
           d->replaced_by == 0 || o->status == ORDER_CANCELLED ||
               (order_was_exchanged(e, slot) && rule_in_force(e, RULE_ORDERS_ARE_EXCHANGED)),
           "order %#lx was replaced, and is %s", (unsigned long)o->id,
           order_status_name((enum order_status)o->status));
}

/* A payment is in one place: with the order that it paid, or among those to return. */
static void check_payment(struct audit *a, uint32_t slot, const struct order *o)
{
    const struct order_payment *p = order_payment_at(a->e, slot);
    if ((p->key.low | p->key.high) == 0) {
        return; /* none, or of format 1 */
    }
    uint32_t returnable = returnable_find(a->e, p->key);
    /* Once its answer is forgotten, a payment may be reported for yet another order. */
    bool listed = returnable != 0 && returnable_at(a->e, returnable)->order == o->id;
    /* What came too late under format 1 is in no list. */
    bool may_lack = order_id_index(o->id) < format_2_since(a->e);
    bool came_again = o->status == ORDER_REFUNDED && rule_in_force(a->e, RULE_REFUNDS_CAN_FAIL);
    expect(a, o->status == ORDER_REFUND_DUE ? listed || may_lack : !listed || came_again,
           "the payment of order %#lx is %s", (unsigned long)o->id,
           listed ? "to be returned, too" : "not to be returned");
    expect(a,
           o->status == ORDER_PAID || o->status == ORDER_REFUND_DUE || o->status == ORDER_REFUNDED,
           "order %#lx has a payment", (unsigned long)o->id);
}

static void check_returns(struct audit *a)
{
    const struct engine *e = a->e;
    for (uint32_t i = 1; i <= returnable_used(e); i++) {
        const struct returnable *p = returnable_at(e, i);
        if (p->id_size > 0) {
            expect(a, payment_find(e, p->key) == (p->result == RETURNABLE_SPENT ? 0 : i),
                   "payment %.*s is listed twice", p->id_size, p->id);
            expect(a, p->reported != 0 && p->reported < e->root->event_next && p->amount >= 0,
                   "payment %.*s", p->id_size, p->id);
            expect(a, p->returned == 0 || (p->returned > p->reported && p->unreadable == 0),
                   "payment %.*s was returned", p->id_size, p->id);
        }
    }
    for (uint32_t i = 1; i <= refund_note_used(e); i++) {
        const struct refund_note *n = refund_note_at(e, i);
        expect(a, refund_note_find(e, n->key) == i, "there are two notes of refund %u", i);
        expect(a, n->amount > 0 || rule_in_force(e, RULE_REFUNDS_CAN_FAIL),
               "refund %u is of nothing", i);
    }
    for (uint32_t i = 1; i <= refund_total_used(e); i++) {
        const struct refund_total *t = refund_total_at(e, i);
        expect(a, refund_total_find(e, t->key) == i, "there are two totals of refund %u", i);
        expect(a, t->as_of_ms > 0 && t->beside >= 0, "total %u of refunds", i);
    }
}

static void check_orders(struct audit *a)
{
    const struct engine *e = a->e;
    for (uint32_t i = 1; i <= order_used(e); i++) {
        if (order_at(e, i)->id != 0) {
            check_order(a, i, order_at(e, i));
            check_payment(a, i, order_at(e, i));
            check_details(a, i, order_at(e, i));
        }
    }
    expect(a, a->pending == e->root->orders_pending, "%u orders are pending", a->pending);
    expect(a, a->lines == slab_live(e, TABLE_LINES), "%u records of lines", a->lines);
}

static void check_skus(struct audit *a)
{
    const struct engine *e = a->e;
    for (uint32_t i = 1; i <= sku_used(e); i++) {
        const struct sku *s = sku_at(e, i);
        int64_t promised = s->available < 0 ? -s->available : 0,
                missing = sku_more_at(e, i)->missing;
        expect(a, s->available + s->reserved + s->sold == s->received, "SKU %.*s does not add up",
               s->id_size, s->id);
        expect(a, s->reserved == a->reserved[i], "SKU %.*s: reserved is not what orders hold",
               s->id_size, s->id);
        expect(a, s->sold == a->sold[i] + s->sold_retired, "SKU %.*s: sold is not what was paid",
               s->id_size, s->id);
        expect(a, stock_available(e, i) >= -(int64_t)s->oversell_allowance, "SKU %.*s is oversold",
               s->id_size, s->id);
        const struct sku_shelf *shelf = sku_shelf_at(e, i);
        expect(a,
               sku_to_restock_at(e, i)->units >= 0 && sku_to_restock_at(e, i)->units <= STOCK_MAX,
               "SKU %.*s: the units that wait for a restock are out of range", s->id_size, s->id);
        expect(a,
               shelf->shipped == a->shipped[i] + shelf->shipped_retired &&
                   shelf->shipped_retired >= 0 && shelf->shipped_retired <= s->sold_retired,
               "SKU %.*s: shipped is not what orders have shipped", s->id_size, s->id);
        int64_t withheld = shelf->withheld;
        expect(a,
               sku_has_parts(e, i) ? withheld == 0
                                   : withheld >= -STOCK_MAX && withheld <= STOCK_MAX,
               "SKU %.*s: its withheld units are out of range", s->id_size, s->id);
        expect(a, shelf->departed >= 0 && shelf->departed <= (sku_has_parts(e, i) ? 0 : STOCK_MAX),
               "SKU %.*s: its departed units are out of range", s->id_size, s->id);
        for (uint32_t p = 0; p < s->parts_count; p++) {
            uint32_t part = sku_part(e, i, p).sku;
            expect(a,
                   s->received == 0 && s->available == 0 && part != 0 && part < i &&
                       !sku_has_parts(e, part),
                   "SKU %.*s: its parts", s->id_size, s->id);
        }
        expect(a, missing >= 0 && missing <= promised,
               "SKU %.*s: more units are missing than orders hold beyond those that are there",
               s->id_size, s->id);
    }
}

static void check_member(struct audit *a, uint32_t slot, const struct member *m)
{
    const struct engine *e = a->e;
    expect(a, user_at(e, m->user)->id_size > 0, "member %u has no user", slot);
    expect(a, m->orders == a->member_orders[slot], "member %u: orders", slot);
    expect(a, m->units == a->member_units[slot], "member %u: units", slot);
    expect(a, (m->flags & MEMBER_DETACHED) == 0 || m->newest_order != 0,
           "member %u is detached and idle", slot);
    const struct member_more *more = member_more_at(e, slot);
    bool has_end = (m->flags & MEMBER_HAS_END) != 0;
    expect(a, has_end == (more->use_by_ms != 0) && (!has_end || (m->flags & MEMBER_GRANTED) != 0),
           "member %u: end of the right", slot);
    expect(a, more->ends_ms == 0 || has_end, "member %u: a right without an end ends", slot);
    a->sale_granted[m->sale] += (m->flags & MEMBER_GRANTED) != 0 ? 1 : 0;
    for (uint32_t o = m->newest_order, newer = 0; o != 0; newer = o, o = order_at(e, o)->older) {
        expect(a, order_at(e, o)->member == slot && order_at(e, o)->newer == newer,
               "member %u: chain of orders", slot);
    }
}

static void check_users(struct audit *a)
{
    const struct engine *e = a->e;
    uint32_t in_chains = 0, denied = 0;
    for (uint32_t i = 1; i <= member_used(e); i++) {
        if (member_at(e, i)->sale != 0) {
            check_member(a, i, member_at(e, i));
        }
    }
    for (uint32_t i = 1; i <= user_used(e); i++) {
        const struct user *u = user_at(e, i);
        if (u->id_size == 0) {
            continue;
        }
        expect(a, u->members != 0 || u->strikes != 0 || u->denied != 0, "user %u is idle", i);
        for (uint32_t m = u->members; m != 0; m = member_at(e, m)->user_next) {
            in_chains++;
            expect(a, member_at(e, m)->user == i, "user %u: chain of members", i);
        }
        count_text(a, u->id_size > USER_ID_INLINE ? u->id_text : 0);
        count_text(a, u->reason);
        denied += u->denied;
        expect(a, user_strikes_at(e, i)->behind == 0 || u->denied != 0, "strikes of user %u", i);
        expect(a, u->denied_until_ms == 0 || u->denied != 0, "end of no denial of user %u", i);
    }
    expect(a, in_chains == slab_live(e, TABLE_MEMBER), "users have %u members", in_chains);
    expect(a, denied == e->denied_users, "%u users are denied", denied);
}

static void check_sales(struct audit *a)
{
    const struct engine *e = a->e;
    uint32_t in_chains = 0;
    uint64_t left = 0;
    for (uint32_t i = 1; i <= sale_used(e); i++) {
        const struct sale *s = sale_at(e, i);
        left += sale_orders_left(e, i);
        expect(a, s->orders_in_memory == a->sale_orders[i], "sale %.*s: orders", s->id_size, s->id);
        expect(a, sale_is_catalogue(e, i) == (sale_settings_at(e, i)->catalogue != 0),
               "sale %.*s: its kind", s->id_size, s->id);
        bool swept = sale_retention_end(e, i, 0) <= e->root->time_ms;
        expect(a, swept || s->eligibilities_granted == a->sale_granted[i], "sale %.*s: rights",
               s->id_size, s->id);
        expect(a,
               s->eligibility_limit == 0 || s->version > 1 ||
                   s->eligibilities_granted <= s->eligibility_limit,
               "sale %.*s: too many rights", s->id_size, s->id);
        for (uint32_t m = s->members; m != 0; m = member_at(e, m)->sale_next) {
            in_chains++;
            expect(a, member_at(e, m)->sale == i, "sale %.*s: chain", s->id_size, s->id);
        }
        const struct sale_more *more = sale_more_at(e, i);
        expect(a,
               more->draft <= 1 && more->figures_hidden <= 1 && more->by_size <= SCOPE_SIZE_MAX &&
                   more->changed_ms <= e->root->time_ms,
               "sale %.*s: what format 2 adds", s->id_size, s->id);
    }
    expect(a, left == e->orders_left, "%llu orders have left", (unsigned long long)left);
    for (uint32_t i = 1; i <= member_used(e); i++) {
        in_chains += (member_at(e, i)->flags & MEMBER_DETACHED) != 0 ? 1 : 0;
    }
    expect(a, in_chains == slab_live(e, TABLE_MEMBER), "%u members in sales", in_chains);
}

static void check_events(struct audit *a)
{
    const struct engine *e = a->e;
    const struct root *r = e->root;
    uint64_t used = r->event_next - r->event_first, oldest = engine_events_oldest(e);
    uint32_t notes = 0, changes = 0, long_refunds = 0;
    expect(a, !has_database(e) || used + r->orders_pending <= r->events_max,
           "no room for the ends of %u orders", r->orders_pending);
    expect(a,
           oldest <= r->event_first &&
               (oldest == r->event_first ||
                r->event_next - oldest + r->orders_pending <= r->events_max),
           "kept events from %lu on use room that others need", (unsigned long)oldest);
    for (uint64_t i = oldest; i < r->event_next; i++) {
        uint32_t slot = event_slot(e, i);
        const struct event *v = event_at(e, slot);
        expect(a, v->kind >= EVENT_ORDER_PLACED && v->kind <= EVENT_KIND_MAX,
               "event %lu has kind %u", (unsigned long)i, v->kind);
        const struct event_stock *stock = event_stock_at(e, slot);
        bool is_stock = event_is_about_stock((enum event_kind)v->kind);
        expect(a, (stock->sku != 0) == is_stock, "event %lu and what stands beside it",
               (unsigned long)i);
        uint32_t change = event_more_at(e, slot)->sale_change;
        expect(a,
               is_stock                        ? sku_at(e, stock->sku)->version != 0
               : v->kind == EVENT_SALE_CHANGED ? sale_change_at(e, change)->sale != 0
               : v->member != 0                ? member_at(e, v->member)->sale != 0
               : v->order == 0
                   ? event_is_about_payment((enum event_kind)v->kind)
                   : order_at(e, v->order)->id != 0 && order_at(e, v->order)->last_event >= i,
               "event %lu is about nothing", (unsigned long)i);
        changes += change != 0 ? 1 : 0;
        expect(a, (change != 0) == (v->kind == EVENT_SALE_CHANGED), "change of event %lu",
               (unsigned long)i);
        count_text(a, v->text);
        a->extras_holders[event_extras_at(e, slot)->extras]++;
        const struct event_payment *payment = event_payment_at(e, slot);
        notes += payment->note != 0 ? 1 : 0;
        notes += payment->unreadable != 0 ? 1 : 0;
        long_refunds += event_refund_at(e, slot)->lines_count > OFFERED_LINES_MAX ? 1 : 0;
    }
    expect(a, long_refunds == slab_live(e, TABLE_LONG_REFUND), "%u long refunds", long_refunds);
    for (uint32_t i = 1; i <= returnable_used(e); i++) {
        notes += returnable_at(e, i)->unreadable != 0 ? 1 : 0;
    }
    expect(a, notes == slab_live(e, TABLE_PAYMENT_NOTE), "%u notes of payments", notes);
    expect(a, changes == slab_live(e, TABLE_SALE_CHANGE), "%u changes of sales", changes);
    for (uint32_t i = 0; i < r->shards; i++) {
        expect(a, watermark_at(e, i)->acked < r->event_next, "watermark of shard %u", i);
    }
}

/* Each chain of extras is held as often as it says, and no record is outside of a chain. */
static void check_extras(struct audit *a)
{
    const struct engine *e = a->e;
    uint32_t records = 0;
    for (uint32_t i = 1; i <= extra_record_used(e); i++) {
        expect(a, extra_record_at(e, i)->holders == a->extras_holders[i], "holders of extras %u",
               i);
        for (uint32_t x = a->extras_holders[i] > 0 ? i : 0; x != 0;
             x = extra_record_at(e, x)->next) {
            records++;
        }
    }
    expect(a, records == slab_live(e, TABLE_EXTRA_RECORD), "%u records of extras", records);
}

/* What side tables add to a free record. */
static void check_sides_zero(struct audit *a, enum table_id base, uint32_t slot)
{
    for (enum table_id id = ROOT_SLABS; id < TABLE_COUNT; id++) {
        const struct table *t = &a->e->tables.table[id];
        if (table_rows[id].use != TABLE_IS_SIDE || table_rows[id].base != base) {
            continue;
        }
        const uint8_t *record = table_at(t, slot);
        uint32_t zero = 0;
        for (uint32_t i = 0; i < t->record_size; i++) {
            zero += record[i] == 0 ? 1 : 0;
        }
        expect(a, zero == t->record_size, "table %u: record %u extends a free one", id, slot);
    }
}

/* A free record is zero but for its link, and the free list has all that are not alive. */
static void check_slab(struct audit *a, enum table_id id)
{
    const struct engine *e = a->e;
    const struct slab *s = slab_of(e, id);
    const struct table *t = &e->tables.table[id];
    uint32_t count = 0;
    for (uint32_t slot = s->free; slot != 0 && count <= s->used_max; count++) {
        const uint8_t *record = table_at(t, slot);
        uint32_t offset = table_rows[id].link, zero = 0;
        for (uint32_t i = 0; i < t->record_size; i++) {
            zero += (i >= offset && i < offset + 4) || record[i] == 0 ? 1 : 0;
        }
        expect(a, zero == t->record_size, "table %u: free record %u is not empty", id, slot);
        check_sides_zero(a, id, slot);
        memcpy(&slot, record + offset, sizeof slot);
    }
    expect(a, count == s->used_max - s->live, "table %u: %u records in the free list", id, count);
}

static void check_tables(struct audit *a)
{
    const struct engine *e = a->e;
    const struct {
        enum table_id id;
        uint32_t count;
    } alive[] = {{TABLE_ORDER, e->orders.count},       {TABLE_MEMBER, e->members.count},
                 {TABLE_USER, e->users.count},         {TABLE_SKU, e->skus.count},
                 {TABLE_SALE, e->sales.count},         {TABLE_LEASE, e->leases.count},
                 {TABLE_RETURNABLE, e->returns.count}, {TABLE_ANSWER, e->answer_ends.count}};
    for (size_t i = 0; i < ARRAY_COUNT(alive); i++) {
        expect(a, alive[i].count == slab_live(e, alive[i].id), "table %u: %u records", alive[i].id,
               alive[i].count);
    }
    for (enum table_id id = 0; id < TABLE_COUNT; id++) {
        if (table_rows[id].use == TABLE_IS_SLAB) {
            check_slab(a, id);
        }
    }
    for (uint32_t i = 1; i <= lease_used(e); i++) {
        expect(a, lease_at(e, i)->token <= e->root->lease_token, "token of lease %u", i);
    }
    for (unsigned i = 0; i < TEXT_CLASSES; i++) {
        expect(a, a->texts[i] == slab_live(e, (enum table_id)(TABLE_TEXT + i)),
               "%u texts of class %u are referred to", a->texts[i], i);
    }
    for (enum table_id i = 0; i < TABLE_COUNT; i++) {
        const struct table *t = &e->tables.table[i];
        enum table_id slots = table_slots(i);
        uint64_t records = slots == TABLE_OFFER       ? (sale_used(e) + 1ull) * SALE_OFFERS_MAX
                           : slots == TABLE_EVENT     ? e->root->event_next
                           : slots == TABLE_WATERMARK ? e->root->shards
                           : slots == TABLE_SLABS     ? TABLE_COUNT
                                                      : table_used(e, slots) + 1ull;
        uint64_t blocks = (records >> t->shift) + 1;
        uint32_t changed =
            table_count_unmarked(t, blocks < t->blocks_max ? (uint32_t)blocks : t->blocks_max);
        expect(a, changed == 0, "table %u: %u blocks changed behind table_edit", i, changed);
        expect(a, t->records_allowed <= t->records_max, "table %u has no room for its limit", i);
        expect(a, format_in_force(e, table_rows[i].format) || t->blocks_live == 0,
               "table %u is in use, and format %u is not in force", i, table_rows[i].format);
    }
}

uint64_t engine_check_data(const struct engine *e, char *text, size_t size)
{
    struct audit a = {.e = e, .text = text, .size = size};
    if (size > 0) {
        text[0] = '\0';
    }
    if (e->root->initialized == 0) {
        return 0;
    }
    scratch_place(&a);
    memory_reserve(&a.scratch);
    scratch_place(&a);
    check_orders(&a);
    check_skus(&a);
    check_users(&a);
    check_sales(&a);
    check_returns(&a);
    check_events(&a);
    check_extras(&a);
    check_tables(&a);
    const char *index = indexes_check(e);
    expect(&a, index == NULL, "%s", index != NULL ? index : "");
    const char *line = line_check(e);
    expect(&a, line == NULL, "line: %s", line != NULL ? line : "");
    memory_release(&a.scratch);
    return a.violations;
}

uint64_t engine_check(const struct engine *e, char *text, size_t size)
{
    struct audit a = {
        .e = e, .text = text, .size = size, .violations = engine_check_data(e, text, size)};
    if (a.violations == 0 && e->root->initialized != 0) {
        const char *turns = line_check_turns(e);
        expect(&a, turns == NULL, "line: %s", turns != NULL ? turns : "");
    }
    return a.violations;
}
