/* Exchange and hand-over: other units, another user, or both, in one step.
 * docs/internals/design/sales.md.
 *
 * An order's id contains the shard of its user, and its order lines never change. So an exchange creates an order, and what the
 * old one holds counts as free for it. If the new one is refused, the old one stays as it was.
 *
 *     unpaid   the old order is cancelled, as by a replacement, and the new one keeps its deadline
 *     paid     the old order stays paid and gives back its units; the new one is paid, and costs nothing
 *
 * Money never moves: the first order keeps the payment. It names the order that holds the units now (replaced_by), and each
 * later order names it (paid_with). So a refund or a chargeback needs two orders, however many exchanges there were.
 *
 * The sale's phase and eligibility are not checked, for the units were sold before.
 *
 * A waived difference is an extra, so that a later refund cannot return it as money. If some
 * order lines stay, format 6 lowers the prices of the new ones instead, so that refunding one
 * that stays returns what it cost.
 *
 * Units of equal price today are exchanged evenly, so that a size can be swapped after a price
 * change. Since format 6, a buyer's own exchange for units that cost more than was paid must
 * replace one SKU with one other and yield no more parts, because cheap SKUs could hide a gain.
 * A buyer also takes no unit that an entry waits for in any sale.
 *
 * A sale's orders_placed and orders_paid count the new order too, as its rows do. An order that
 * has a successor cannot be closed to exchanges, so a shop that closes before it ships never
 * ships units that were given back. */
#include "engine/orders/order_exchange.h"

#include "engine/event_queue.h"
#include "engine/orders/demand.h"
#include "engine/orders/fingerprint.h"
#include "engine/orders/order_archive.h"
#include "engine/orders/order_details.h"
#include "engine/orders/order_extras.h"
#include "engine/orders/order_place.h"
#include "engine/orders/order_refund.h"
#include "engine/orders/order_replace.h"
#include "engine/orders/order_restock.h"
#include "engine/orders/order_settle.h"
#include "engine/orders/order_update.h"
#include "engine/orders/refund_plan.h"
#include "engine/sales/denial.h"
#include "engine/sales/eligibility.h"
#include "engine/sales/parts.h"
#include "engine/sales/sale.h"
#include "engine/sales/stock.h"
#include "engine/sales/stock_change.h"
#include "engine/sales/user.h"
#include "engine/state/derived.h"

#define REASON                                                                                     \
    STR_LITERAL("exchange") /* of the refund and the ledger entries that an exchange makes */

struct exchange {
    const struct command *command;
    bool by_buyer, paid, handed_over;
    uint32_t old, money; /* slots: the order that is exchanged, and the one that has the payment */
    uint64_t user_hash;  /* of a hand-over */
    int64_t held_price;  /* of the units that the old order holds */
    int64_t waived;      /* the difference that the shop does not collect */
    int64_t profit;      /* what a buyer would get beyond the payment, other than by a swap */
    bool even;           /* the new units take over the price of the old ones */
    bool keeps_units;    /* an order line stays */
    struct order_request q;               /* the new order */
    struct demand gone;                   /* without restocking: what leaves the stock */
    uint32_t gone_units[ORDER_LINES_MAX]; /* the same, for each order line of the old order */
};

static enum result refuse_exchange(const struct engine *e, uint32_t slot, uint32_t why,
                                   struct reply *r)
{
    order_reply(order_at(e, slot), r);
    r->token = order_replaced_by(e, slot);
    r->detail = why;
    return RESULT_ORDER_NOT_EXCHANGEABLE;
}

static enum result check_buyer(const struct engine *e, const struct exchange *x, struct reply *r)
{
    const struct command *c = x->command;
    const struct member *m = member_at(e, order_at(e, x->old)->member);
    if (!str_equal(command_owner(c), user_id(e, user_at(e, m->user)))) {
        return RESULT_FORBIDDEN;
    }
    if (e->root->time_ms >= (int64_t)sale_settings_at(e, m->sale)->buyer_exchange_until ||
        sale_is_draft(e, m->sale) || c->order_exchange.user.len > 0 ||
        c->order_exchange.waive_difference || !c->order_exchange.restock) {
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if (order_details_at(e, x->old)->exchanges_closed != 0) {
        r->detail = EXCHANGE_ORDER_CLOSED;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if (sale_phase_at(sale_at(e, m->sale), e->root->time_ms) == SALE_PAUSED) {
        r->sale_phase = SALE_PAUSED;
        return RESULT_SALE_PAUSED;
    }
    return RESULT_OK;
}

/* Finds the order, and the one that has its payment. */
static enum result find_orders(struct engine *e, struct exchange *x, struct reply *r)
{
    uint64_t id = x->command->order_exchange.order;
    x->old = x->money = order_settle(e, id);
    if (x->old == 0) {
        return refuse_order(e, id, r);
    }
    enum result refusal = x->by_buyer ? check_buyer(e, x, r) : RESULT_OK;
    if (refusal != RESULT_OK) {
        return refusal;
    }
    const struct order *o = order_at(e, x->old);
    x->paid = o->status == ORDER_PAID;
    if (o->status == ORDER_PENDING_PAYMENT) {
        return order_check_no_payment_pending(e, x->old, r);
    }
    if (!x->paid || order_was_exchanged(e, x->old)) {
        return refuse_exchange(e, x->old, 0, r);
    }
    struct order_pair pair;
    refusal = order_pair_find(e, x->old, &pair, r);
    x->money = pair.money;
    if (refusal == RESULT_OK &&
        order_at(e, x->money)->status != ORDER_PAID) { /* a rehearsal is being cleared */
        return refuse_exchange(e, x->old, EXCHANGE_NO_UNITS, r);
    }
    return refusal;
}

/* The order line of this SKU that the old order holds; NULL: none. */
static const struct order_line *held_line(const struct order_request *q, uint32_t sku)
{
    for (uint32_t i = 0; i < q->held_count; i++) {
        if (q->held[i].sku == sku && q->held[i].quantity > 0) {
            return &q->held[i];
        }
    }
    return NULL;
}

/* A SKU that the order holds keeps its price and needs no offer, unless more of it is wanted. If the sale has changed its
 * currency since, it offers nothing for this order. */
static enum result add_line(struct engine *e, struct order_request *q, uint32_t sku,
                            uint32_t quantity, uint32_t mention, struct reply *r)
{
    const struct order_line *held = sku != 0 ? held_line(q, sku) : NULL;
    const struct offer *offer = sku != 0 ? sale_offer(e, q->sale, sku) : NULL;
    bool has_them = held != NULL && quantity <= held->quantity;
    if (!has_them && (offer == NULL || !order_has_sale_currency(e, q->replaced))) {
        r->line = mention;
        return refuse_not_found(r, SUBJECT_SKU);
    }
    uint32_t at = q->count++;
    q->line[at] =
        (struct order_line){sku, quantity, has_them ? held->unit_price : offer->unit_price};
    q->units_max[at] = has_them ? quantity : offer->units_per_order_max;
    q->allowance[at] = offer != NULL ? offer->oversell_allowance : 0;
    q->mention[at] = mention;
    q->units += quantity;
    q->amount += q->line[at].unit_price * (int64_t)quantity;
    return RESULT_OK;
}

static enum result add_lines(struct engine *e, struct exchange *x, struct reply *r)
{
    const struct command *c = x->command;
    struct order_request *q = &x->q;
    struct line_sums wanted;
    enum result refusal = RESULT_OK;
    lines_sum(c->order_exchange.lines, c->order_exchange.lines_count, &wanted);
    for (uint32_t i = 0; refusal == RESULT_OK && i < wanted.count; i++) {
        struct str id = wanted.line[i].sku;
        refusal = add_line(e, q, sku_find(e, id, hash_str(&e->secret, id)), wanted.line[i].quantity,
                           wanted.mention[i], r);
    }
    for (uint32_t i = 0; wanted.count == 0 && i < q->held_count; i++) {
        if (q->held[i].quantity > 0) {
            CHECK(add_line(e, q, q->held[i].sku, q->held[i].quantity, 0, r) == RESULT_OK);
        }
    }
    return refusal;
}

static bool has_same_units(const struct order_request *q)
{
    bool same = q->units == q->held_units;
    for (uint32_t i = 0; same && i < q->count; i++) {
        const struct order_line *held = held_line(q, q->line[i].sku);
        same = held != NULL && held->quantity == q->line[i].quantity;
    }
    return same;
}

/* Since format 6, an order line that does not grow stays out of the comparison of prices, and keeps its own. */
static uint32_t units_staying(const struct engine *e, const struct order_request *q, uint32_t sku)
{
    const struct order_line *held = format_in_force(e, 6) ? held_line(q, sku) : NULL;
    for (uint32_t i = 0; held != NULL && i < q->count; i++) {
        if (q->line[i].sku == sku && q->line[i].quantity <= held->quantity) {
            return q->line[i].quantity;
        }
    }
    return 0;
}

/* The units of one of the two orders that do not stay. */
struct side {
    uint32_t units;
    int64_t price;
    int64_t price_today; /* at the sale's present prices */
    bool is_on_offer;
};

static struct side sum_side(const struct engine *e, const struct order_request *q,
                            const struct order_line *lines, uint32_t count)
{
    struct side side = {.is_on_offer = true};
    for (const struct order_line *l = lines; l < lines + count; l++) {
        const struct offer *offer = sale_offer(e, q->sale, l->sku);
        uint32_t units = l->quantity - units_staying(e, q, l->sku);
        side.units += units;
        side.price += l->unit_price * (int64_t)units;
        side.price_today += offer != NULL ? offer->unit_price * (int64_t)units : 0;
        side.is_on_offer = side.is_on_offer && (offer != NULL || units == 0);
    }
    return side;
}

/* What one order has more of than the other. It counts parts, so that a pack of three is three units. */
struct surplus {
    uint32_t skus;
    int64_t parts, of_one_part;
};

static struct surplus find_surplus(const struct engine *e, const struct order_line *lines,
                                   uint32_t count, const struct order_line *others,
                                   uint32_t others_count)
{
    struct surplus s = {0};
    for (const struct order_line *l = lines; l < lines + count; l++) {
        int64_t units = l->quantity;
        for (uint32_t i = 0; i < others_count; i++) {
            units -= others[i].sku == l->sku ? others[i].quantity : 0;
        }
        s.skus += units > 0 ? 1 : 0;
        for (uint32_t i = 0; units > 0 && i < sku_parts_count(e, l->sku); i++) {
            int64_t parts = units * sku_part(e, l->sku, i).quantity;
            s.parts += parts;
            s.of_one_part = parts > s.of_one_part ? parts : s.of_one_part;
        }
    }
    return s;
}

/* One SKU replaces one other, and nothing is gained. With more SKUs, cheap ones could hide a gain, or prices could be shifted
 * to the order line that is refunded later. */
static bool is_swap(const struct engine *e, const struct order_request *q)
{
    struct surplus given = find_surplus(e, q->held, q->held_count, q->line, q->count);
    struct surplus taken = find_surplus(e, q->line, q->count, q->held, q->held_count);
    return given.skus == 1 && taken.skus == 1 && taken.parts <= given.parts &&
           taken.of_one_part <= given.of_one_part;
}

/* In an even exchange the new units take over the price of the old ones, in proportion to their own. */
static void take_over_prices(const struct engine *e, struct order_request *q, struct side given,
                             struct side taken)
{
    __extension__ typedef __int128 wide;
    q->amount = 0;
    for (struct order_line *l = q->line; l < q->line + q->count; l++) {
        if (units_staying(e, q, l->sku) == 0) {
            wide price =
                (wide)sale_offer(e, q->sale, l->sku)->unit_price * given.price / taken.price_today;
            l->unit_price = price < UNIT_PRICE_MAX ? (int64_t)price : UNIT_PRICE_MAX;
        }
        q->amount += l->unit_price * (int64_t)l->quantity;
    }
}

/* A buyer must not turn a rise in price or a waiver into more units. An order's waived difference lowers the refund of all its order lines
 * alike, so beside one that stays, a waiver lowers the prices of the new ones instead. */
static void compare_prices(const struct engine *e, struct exchange *x)
{
    struct order_request *q = &x->q;
    const struct side given = sum_side(e, q, q->held, q->held_count);
    const struct side taken = sum_side(e, q, q->line, q->count);
    bool costs_the_same = taken.units > 0 && given.is_on_offer && taken.is_on_offer &&
                          taken.price_today == given.price_today;
    int64_t unpaid = taken.price_today - order_credit_for(e, x->old, given.price);
    bool profits = format_in_force(e, 6) && x->by_buyer && unpaid > 0 && !is_swap(e, q);
    x->profit = profits ? unpaid : 0;
    bool is_waived = x->command->order_exchange.waive_difference && taken.price > given.price;
    x->keeps_units = taken.units < q->units;
    x->even = x->paid && ((costs_the_same && !profits) || (is_waived && x->keeps_units));
    if (x->even && taken.price_today > 0 && taken.price != given.price) {
        take_over_prices(e, q, given, taken);
    }
    x->waived = x->paid && is_waived && !costs_the_same ? taken.price - given.price : 0;
}

/* Without restocking, only the units of SKUs that both orders have serve the new one. A kit that is gone has taken its parts. */
static void set_gone_aside(const struct engine *e, struct exchange *x)
{
    struct order_request *q = &x->q;
    for (struct order_line *held = q->held; held < q->held + q->held_count; held++) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < q->count; i++) {
            kept = q->line[i].sku == held->sku ? q->line[i].quantity : kept;
        }
        if (kept < held->quantity) {
            demand_hold(e, &x->gone, (struct order_line){held->sku, held->quantity - kept, 0});
            x->gone_units[held - q->held] = held->quantity - kept;
            held->quantity = kept;
        }
    }
}

/* Describes the new order. */
static enum result make_request(struct engine *e, struct exchange *x, struct reply *r)
{
    struct order_request *q = &x->q;
    struct str user = x->command->order_exchange.user;
    order_request_begin_instead(e, x->old, q);
    q->rest_of = x->old;
    q->keeps_deadline = true;
    q->yields_to_entries = x->by_buyer && format_in_force(e, 6);
    if (q->held_units == 0) {
        return refuse_exchange(e, x->old, EXCHANGE_NO_UNITS, r);
    }
    for (uint32_t i = 0; i < q->held_count; i++) {
        x->held_price += q->held[i].unit_price * (int64_t)q->held[i].quantity;
    }
    enum result refusal = add_lines(e, x, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    e->about.sku = q->line[0].sku;
    x->handed_over = user.len > 0 && !str_equal(user, user_id(e, user_at(e, q->user)));
    if (!x->handed_over && has_same_units(q)) {
        return refuse_exchange(e, x->old, EXCHANGE_NO_CHANGE, r);
    }
    compare_prices(e, x);
    if (x->paid && !x->command->order_exchange.restock) {
        set_gone_aside(e, x);
    }
    if (!x->handed_over) {
        return RESULT_OK;
    }
    x->user_hash = hash_str(&e->secret, user);
    q->user = user_find(e, user, x->user_hash);
    q->member = q->user != 0 ? member_find(e, q->sale, q->user) : 0;
    q->held_orders = q->held_units = 0; /* they count for the other user */
    for (int i = 0; x->paid && i < ORDER_TEXT_COUNT; i++) {
        q->texts[i] = (struct str){"", 0}; /* they are personal data of the other user */
    }
    return RESULT_OK;
}

/* A user who gets no more than before is not refused by limits that were lowered since. */
static enum result check_user(const struct engine *e, const struct exchange *x, struct reply *r)
{
    const struct order_request *q = &x->q;
    enum result refusal =
        x->by_buyer || x->handed_over ? order_request_check_denial(e, q, r) : RESULT_OK;
    if (refusal != RESULT_OK || (refusal = order_request_check_quantities(q, r)) != RESULT_OK) {
        return refusal;
    }
    return q->units > q->held_units ? order_request_check_limits(e, q, r)
           : x->by_buyer            ? order_request_check_tries(e, q, r)
                                    : RESULT_OK;
}

static enum result check_price(const struct engine *e, const struct exchange *x, struct reply *r)
{
    int64_t difference = x->even ? 0 : x->q.amount - x->held_price;
    difference = x->profit > 0 ? x->profit : difference;
    bool refused = x->by_buyer
                       ? difference != 0
                       : x->paid && difference > 0 && !x->command->order_exchange.waive_difference;
    if (!refused) {
        return RESULT_OK;
    }
    r->amount = difference;
    memcpy(r->currency, order_at(e, x->old)->currency, sizeof r->currency);
    return RESULT_PRICE_DIFFERS;
}

/* Units that both orders have stay sold, so nobody else can take them in between. */
static void move_units(struct engine *e, const struct exchange *x)
{
    const struct command *c = x->command;
    struct stock_entry entry = {.kind = STOCK_REFUND,
                                .by = stock_changed_by(c, c->order_exchange.by),
                                .reason = REASON,
                                .order = order_at(e, x->old)->id};
    struct demand d;
    order_request_demand(e, &x->q, &d);
    if (x->gone.count > 0) {
        order_note_write_off(e, x->old, x->gone_units, false);
    }
    for (const struct demand_item *i = d.item; i < d.item + d.count; i++) {
        if (i->wanted > i->held) {
            stock_sell(e, i->sku, i->wanted - i->held);
        } else if (i->wanted < i->held) {
            stock_restock(e, i->sku, i->held - i->wanted);
        }
    }
    for (uint32_t i = 0; i < x->gone.count; i++) {
        order_return_units(e, x->gone.item[i].sku, x->gone.item[i].held, false, entry);
    }
}

/* The old order gives back its units, and stops counting against its user's limits. */
static void empty_old_order(struct engine *e, const struct exchange *x, uint64_t new_id)
{
    struct plan p;
    plan_rest(e, x->old, &p);
    p.amount = 0;
    order_uncount(e, x->old);
    order_add_refunded(e, x->old, 0, p.units);
    order_set_links(e, x->old, 0, new_id);
    order_set_status(e, x->old, ORDER_PAID);
    event_add_order(e, EVENT_ORDER_EXCHANGED, x->old)->restocked =
        x->command->order_exchange.restock ? 1 : 0;
    event_set_by(e, x->command);
    event_describe_refund(e, x->old, &p, true);
    if (x->handed_over) {
        eligibility_order_ended(e, order_at(e, x->old)->member);
    }
    if (x->money != x->old) {
        order_set_links(e, x->money, 0, new_id);
        order_tell_update(e, x->money, x->command);
    }
}

/* The credit pays for the new order, whose amount is therefore zero. Returns its slot. */
static uint32_t add_paid_order(struct engine *e, struct exchange *x, int64_t credit)
{
    struct order_request *q = &x->q;
    const struct extras extras = {credit < q->amount ? 2 : 1,
                                  {{STR_LITERAL(EXTRA_LABEL_EXCHANGE), -credit},
                                   {STR_LITERAL(EXTRA_LABEL_WAIVED), credit - q->amount}}};
    q->extras = &extras;
    uint32_t slot = order_request_store(e, q);
    q->extras = NULL;
    order_total_edit(e, slot)->paid_with = order_at(e, x->money)->id;
    struct order *o = order_edit(e, slot);
    o->status = ORDER_PAID;
    o->pay_by_ms = e->root->time_ms;
    o->due_ms = sale_retention_end(e, q->sale, o->changed_ms);
    due_heap_put(&e->retiring, slot, o->due_ms);
    sale_edit(e, q->sale)->orders_paid++;
    event_add_order(e, EVENT_ORDER_EXCHANGE_PLACED, slot);
    event_set_by(e, x->command);
    return slot;
}

static void exchange_paid(struct engine *e, struct exchange *x, struct reply *r)
{
    int64_t credit = order_credit_for(e, x->old, x->held_price);
    /* What was waived earlier stays with its units, and does not pay for those that stay. */
    int64_t needed = x->keeps_units ? order_credit_for(e, x->old, x->q.amount) : x->q.amount;
    int64_t surplus = credit > needed ? credit - needed : 0;
    move_units(e, x);
    empty_old_order(e, x, order_request_id(e, x->q.user));
    const struct order *o = order_at(e, add_paid_order(e, x, credit - surplus));
    order_reply(o, r);
    r->created_ms = o->created_ms;
    r->pay_by_ms = o->pay_by_ms;
    r->token = order_at(e, x->money)->id;
    r->refunded_amount = order_refund_money(
        e, x->money, x->even ? 0 : order_paid_for(e, x->money, surplus), x->command->scope, REASON);
}

enum result order_exchange(struct engine *e, const struct command *c, struct reply *r)
{
    if (!format_in_force(e, 5) || c->key.len == 0) {
        return RESULT_INVALID;
    }
    struct exchange x = {.command = c, .by_buyer = command_is_of_user(c)};
    enum result refusal;
    if ((refusal = find_orders(e, &x, r)) != RESULT_OK ||
        (refusal = make_request(e, &x, r)) != RESULT_OK ||
        (refusal = check_user(e, &x, r)) != RESULT_OK ||
        (refusal = order_request_check_stock(e, &x.q, r)) != RESULT_OK ||
        (refusal = check_price(e, &x, r)) != RESULT_OK ||
        (refusal = order_request_check_room(e, &x.q, r)) != RESULT_OK) {
        return refusal;
    }
    /* One event of each of the three orders, one of a refund, and the entries of the ledger. */
    if (x.paid && !event_room_for(e, 4 + x.gone.count)) {
        return RESULT_BACKLOG_FULL;
    }

    /* Must succeed from here. */
    e->waived = x.waived;
    if (x.q.member == 0) {
        x.q.member = member_add(e, x.q.sale, &x.q.user, c->order_exchange.user, x.user_hash);
    }
    if (x.paid) {
        exchange_paid(e, &x, r);
    } else {
        order_place_instead(e, c, &x.q, r);
    }
    return RESULT_OK;
}
