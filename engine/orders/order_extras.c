/* Extras: delivery, tax, fees and discounts. docs/internals/design/sales.md.
 *
 * The amount in an order's record is the total, so every rule about money uses what the buyer pays. The extras are a chain of
 * records that never changes: other extras are another chain. The order and its events share a chain, whose first record counts
 * them. An order without extras has no mark, and none of these records.
 *
 * A payment's extras count only if they add up. Earlier releases ignored that field, so a
 * payment that equals the order's amount pays it in any case. They also must not predate the
 * shop's last change of the extras (extras_version). Comparing with the order's own version
 * would reject honest payments after an extension or a note. Since format 10, a payment without
 * a version predates every change. */
#include "engine/orders/order_extras.h"

#include "engine/state/derived.h"

static void chain_read(const struct engine *e, uint32_t first, struct extras *out)
{
    out->count = 0;
    for (uint32_t slot = first; slot != 0; slot = extra_record_at(e, slot)->next) {
        const struct extra_record *x = extra_record_at(e, slot);
        CHECK(out->count < EXTRAS_MAX);
        out->items[out->count++] = (struct extra){{x->label, x->label_size}, x->amount};
    }
}

static uint32_t chain_make(struct engine *e, const struct extras *from)
{
    uint32_t first = 0;
    for (uint32_t i = from->count; i-- > 0;) { /* last first, so that each knows the next */
        uint32_t slot = slab_take(e, TABLE_EXTRA_RECORD);
        struct extra_record *x = extra_record_edit(e, slot);
        CHECK(from->items[i].label.len <= sizeof x->label);
        x->amount = from->items[i].amount;
        x->next = first;
        x->holders = i == 0 ? 1 : 0;
        x->label_size = (uint8_t)from->items[i].label.len;
        memcpy(x->label, from->items[i].label.ptr, x->label_size);
        first = slot;
    }
    return first;
}

static void chain_release(struct engine *e, uint32_t first)
{
    if (first == 0 || --extra_record_edit(e, first)->holders > 0) {
        return;
    }
    while (first != 0) {
        uint32_t next = extra_record_at(e, first)->next;
        slab_give(e, TABLE_EXTRA_RECORD, first);
        first = next;
    }
}

static uint32_t chain_of(const struct engine *e, uint32_t slot)
{
    return (order_at(e, slot)->marks & ORDER_HAS_EXTRAS) != 0 ? order_total_at(e, slot)->extras : 0;
}

void order_extras_get(const struct engine *e, uint32_t slot, struct extras *out)
{
    chain_read(e, chain_of(e, slot), out);
}

bool order_extras_are(const struct engine *e, uint32_t slot, const struct extras *x)
{
    struct extras present;
    order_extras_get(e, slot, &present);
    bool same = present.count == x->count;
    for (uint32_t i = 0; same && i < x->count; i++) {
        same = present.items[i].amount == x->items[i].amount &&
               str_equal(present.items[i].label, x->items[i].label);
    }
    return same;
}

void order_extras_set(struct engine *e, uint32_t slot, const struct extras *x)
{
    if (order_extras_are(e, slot, x)) {
        return;
    }
    struct order *o = order_edit(e, slot);
    struct order_total *t = order_total_edit(e, slot);
    uint32_t old = t->extras;
    o->marks |= ORDER_HAS_EXTRAS;
    o->amount += extras_sum(x) - t->extras_amount;
    CHECK(o->amount >= 0);
    t->extras_amount = extras_sum(x);
    t->extras = chain_make(e, x);
    chain_release(e, old);
}

static bool has_amounts(const struct engine *e, uint32_t slot, const struct extras *x)
{
    struct extras present;
    order_extras_get(e, slot, &present);
    bool same = present.count == x->count;
    for (uint32_t i = 0; same && i < x->count; i++) {
        same = present.items[i].amount == x->items[i].amount;
    }
    return same;
}

void order_extras_change(struct engine *e, uint32_t slot, const struct extras *x, uint64_t version)
{
    if (rule_in_force(e, RULE_EXTRAS_HAVE_VERSION) && !has_amounts(e, slot, x)) {
        order_extras_set_version(e, slot, version);
    }
    order_extras_set(e, slot, x);
}

uint64_t order_extras_version(const struct engine *e, uint32_t slot)
{
    bool had_extras = (order_at(e, slot)->marks & ORDER_HAS_EXTRAS) != 0;
    return had_extras ? order_total_at(e, slot)->version : 0;
}

void order_extras_set_version(struct engine *e, uint32_t slot, uint64_t version)
{
    order_edit(e, slot)->marks |= ORDER_HAS_EXTRAS;
    order_total_edit(e, slot)->version = version < UINT32_MAX ? (uint32_t)version : UINT32_MAX;
}

void order_extras_drop(struct engine *e, uint32_t slot)
{
    chain_release(e, chain_of(e, slot));
}

bool payment_adds_up(const struct engine *e, uint32_t slot, const struct command *c)
{
    /* A free order was paid, and announced as such, when it was placed. */
    return c->payment.has_extras && !c->payment.is_outdated &&
           rule_in_force(e, RULE_EXTRAS_COUNT_IN_PAYMENTS) &&
           (order_at(e, slot)->marks & ORDER_WAS_FREE) == 0 &&
           order_goods_amount(e, slot) + extras_sum(&c->payment.extras) == c->payment.amount;
}

/* ---- events ---- */

void event_extras_keep(struct engine *e, struct event *v, uint32_t event, uint32_t order)
{
    uint32_t first = chain_of(e, order);
    v->marks |= (order_at(e, order)->marks & ORDER_HAS_EXTRAS) != 0 ? EVENT_HAS_EXTRAS : 0;
    if (first != 0) {
        event_extras_edit(e, event)->extras = first;
        extra_record_edit(e, first)->holders++;
    }
    if (order_extras_version(e, order) != 0) {
        event_extras_edit(e, event)->version = order_total_at(e, order)->version;
    }
}

void event_extras_get(const struct engine *e, uint32_t event, struct extras *out)
{
    chain_read(e, event_extras_at(e, event)->extras, out);
}

void event_extras_drop(struct engine *e, uint32_t event)
{
    if ((event_at(e, event)->marks & EVENT_HAS_EXTRAS) != 0) {
        chain_release(e, event_extras_at(e, event)->extras);
    }
}

/* ---- what units are worth ---- */

/* price × paid / goods, rounded down. The last unit of an order takes what the rounding has left. */
static int64_t share_of(int64_t price, int64_t paid, int64_t goods)
{
    __extension__ typedef __int128 wide;
    return paid >= goods ? price : paid <= 0 ? 0 : (int64_t)((wide)price * paid / goods);
}

int64_t order_credit_for(const struct engine *e, uint32_t slot, int64_t price)
{
    if (order_paid_with(e, slot) == 0) {
        return price;
    }
    return share_of(price, -extra_record_at(e, chain_of(e, slot))->amount,
                    order_goods_amount(e, slot));
}

int64_t order_charges_for(const struct engine *e, uint32_t slot, int64_t price)
{
    struct extras x;
    int64_t charges = 0;
    order_extras_get(e, slot, &x);
    for (uint32_t i = 0; i < x.count; i++) {
        charges += x.items[i].amount > 0 ? x.items[i].amount : 0;
    }
    return share_of(charges, price, order_goods_amount(e, slot));
}

int64_t order_paid_for(const struct engine *e, uint32_t slot, int64_t price)
{
    struct extras x;
    int64_t goods = order_goods_amount(e, slot), paid = goods;
    order_extras_get(e, slot, &x);
    for (uint32_t i = 0; i < x.count; i++) {
        paid += x.items[i].amount < 0 ? x.items[i].amount : 0;
    }
    return share_of(price, paid, goods);
}
