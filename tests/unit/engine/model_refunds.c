/* Refunds of orders. */
#include <sys/param.h>

#include "base/check.h"
#include "proto/format_rules.h"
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

static bool is_by_platform(const struct command *c)
{
    return str_equal(c->key, STR_LITERAL("platform"));
}

struct model_units model_removable(const struct model *m, bool by_platform)
{
    struct model_units units = {};
    for (int part = 0; part < m->skus_count; part++) {
        const struct model_sku *s = &m->skus[part];
        if (!s->has_parts) {
            units.of[part] =
                s->received - model_shelf(m, part).shipped + (by_platform ? 0 : s->to_restock);
        }
    }
    return units;
}

/* Of so many unshipped units, those that are missing or cannot have arrived. */
static int64_t units_absent(const struct model *m, int part, int64_t units,
                            const struct model_units *removable)
{
    int64_t backordered = m->format >= 10 ? units - removable->of[part] : 0;
    return MIN(units, MAX(m->skus[part].missing, backordered));
}

void model_consume(struct model *m, const struct command *c, const struct model_units *units,
                   const struct model_units *removable, uint64_t order, struct str by,
                   struct str reason)
{
    int64_t gone[MODEL_SKUS_MAX];
    for (int i = 0; i < units->count; i++) { /* what is missing was written off before */
        struct model_sku *s = &m->skus[units->skus[i]];
        int64_t all = units->of[units->skus[i]];
        int64_t shipped = units->shipped[units->skus[i]]; /* These were not missing. */
        int64_t absent = units_absent(m, units->skus[i], all - shipped, removable);
        gone[i] = all - absent;
        m->reached[PATH_BACKORDER_FREED] += absent > s->missing;
        if (m->records_shipments && is_by_platform(c) && gone[i] > shipped) {
            s->to_restock = MIN(s->to_restock + gone[i] - shipped, STOCK_MAX);
            m->reached[PATH_TO_RESTOCK]++;
        }
        m->reached[PATH_SHIPPED_WRITTEN_OFF] += shipped > 0 && s->missing > 0;
        model_move_shelf(m, units->skus[i]);
        s->received -= gone[i];
        int64_t written_off = all - gone[i];
        if (written_off > 0) { /* they count as returned, whatever an exchange takes of this SKU */
            s->available = model_available(m, units->skus[i]) - written_off;
        }
    }
    model_watch_stock(m);
    for (int i = 0; i < units->count && m->format >= 2; i++) {
        if (gone[i] > 0) {
            model_add_entry(m, c, units->skus[i], STOCK_REFUND, -gone[i], by, reason)->stock.order =
                order;
        }
    }
}

/* What goes back. */
struct plan {
    int64_t amount;
    int64_t paid; /* for the units, if the command names them without an amount */
    uint32_t units[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX]; /* of those */
    bool whole;                        /* nothing is left afterwards */
    bool are_absent;                   /* the units leave in a step before the last refund */
    bool were_gone;                    /* the units were written off before */
};

static struct plan plan_rest(const struct model_order *money, const struct model_order *holder)
{
    struct plan p = {.amount = money->amount - money->refunded, .whole = true};
    for (uint32_t i = 0; i < holder->lines_count; i++) {
        p.units[i] = holder->lines[i].quantity - holder->lines[i].refunded;
        p.shipped[i] = holder->lines[i].shipped;
    }
    return p;
}

static uint32_t plan_units(const struct plan *p)
{
    uint32_t units = 0;
    for (uint32_t i = 0; i < ORDER_LINES_MAX; i++) {
        units += p->units[i];
    }
    return units;
}

static void choose_shipped(const struct command *c, const struct model_order *holder,
                           struct plan *p)
{
    for (uint32_t i = 0; i < holder->lines_count; i++) {
        p->shipped[i] = model_shipped_among(holder, i, p->units[i], c->order_refund.shipped_first);
    }
}

static bool takes_shipped(const struct plan *p)
{
    static const uint32_t none[ORDER_LINES_MAX];
    return memcmp(p->shipped, none, sizeof none) != 0;
}

/* Whether earlier refunds have left more of their units' price in the order than rounding explains. */
static bool has_kept_fee(const struct model *m, struct model_pair pair)
{
    const struct model_order *money = &m->orders[pair.money], *holder = &m->orders[pair.units];
    bool has_discount = model_paid_for(money, model_goods(money)) < model_goods(money);
    int64_t rounding = 0;
    for (uint32_t i = 0; i < money->lines_count; i++) {
        if (money != holder) {
            rounding += 2 * (int64_t)money->lines[i].quantity;
        } else if (has_discount) {
            rounding += money->lines[i].refunded;
        }
    }
    for (uint32_t i = 0; money != holder && i < holder->lines_count; i++) {
        rounding += 2 * (int64_t)holder->lines[i].quantity;
    }
    return format_has_rule(m->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT) &&
           model_balance(m, money, holder) < -rounding;
}

/* A refund of some units for their price is refused while an earlier refund may have been for them. */
static enum result check_amount(struct model *m, struct model_pair pair, const struct plan *p,
                                struct reply *r)
{
    const struct model_order *money = &m->orders[pair.money], *holder = &m->orders[pair.units];
    int64_t unassigned = model_balance(m, money, holder);
    if (!format_has_rule(m->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT) || p->paid == 0 ||
        p->amount == 0 || plan_units(p) == model_order_units(holder) || unassigned <= 0) {
        return RESULT_OK;
    }
    m->reached[PATH_AMOUNT_ASKED]++;
    r->detail = AMBIGUOUS_AMOUNT;
    r->amount = p->paid;
    r->refunded_amount = unassigned;
    memcpy(r->currency, money->currency, 4);
    return RESULT_AMBIGUOUS_REQUEST;
}

/* An amount alone is refused while the platform's refunds may include it. */
static enum result check_repetition(struct model *m, const struct command *c,
                                    struct model_pair pair, struct reply *r)
{
    const struct model_order *money = &m->orders[pair.money];
    int64_t amount = c->order_refund.lines_count == 0 ? c->order_refund.amount : 0;
    if ((c->omitted & COMMAND_FIELD_ADDITIONAL) == 0 || !money->has_platform_refund ||
        amount == 0 || amount > model_balance(m, money, &m->orders[pair.units])) {
        return RESULT_OK;
    }
    r->detail = AMBIGUOUS_REPETITION;
    r->refunded_amount = model_balance(m, money, &m->orders[pair.units]);
    memcpy(r->currency, money->currency, 4);
    return RESULT_AMBIGUOUS_REQUEST;
}

static enum result make_plan(struct model *m, const struct command *c, struct model_pair pair,
                             struct plan *p, struct reply *r)
{
    const struct model_order *money = &m->orders[pair.money], *holder = &m->orders[pair.units];
    const struct plan rest = plan_rest(money, holder);
    *p = (struct plan){.amount = c->order_refund.amount};
    if (p->amount > rest.amount) {
        r->amount = rest.amount;
        memcpy(r->currency, money->currency, 4);
        return RESULT_REFUND_TOO_LARGE;
    }
    enum result refusal = refund_lines(m, c, holder, p->units, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    choose_shipped(c, holder, p);
    bool by_line = c->order_refund.lines_count > 0;
    if (c->order_refund.goodwill || (by_line && (p->amount > 0 || c->order_refund.no_money))) {
        p->whole = plan_units(p) == plan_units(&rest) && p->amount == rest.amount;
    } else if (by_line ? plan_units(p) == plan_units(&rest)
                       : p->amount == 0 || p->amount == rest.amount) {
        *p = rest;
        int64_t without_fee = money->amount - model_paid_for_gone(m, money, holder);
        if (by_line && has_kept_fee(m, pair) && without_fee < rest.amount) {
            p->amount = without_fee;
            p->whole = false;
            m->reached[PATH_FEE_KEPT]++;
        }
    } else if (by_line) {
        struct model_order given = *holder;
        int64_t price = 0;
        for (uint32_t i = 0; i < holder->lines_count; i++) {
            given.lines[i].refunded = given.lines[i].quantity - p->units[i];
            price += p->units[i] * holder->lines[i].price;
        }
        int64_t paid = model_worth(m, money, holder, &given, false);
        m->reached[PATH_DISCOUNT_SHARED] += paid < price;
        p->amount = paid < rest.amount ? paid : rest.amount;
    }
    if (by_line && c->order_refund.amount == 0 && !c->order_refund.no_money) {
        int64_t price = 0;
        for (uint32_t i = 0; i < holder->lines_count; i++) {
            price += p->units[i] * holder->lines[i].price;
        }
        p->paid = model_paid_for(money, model_credit_for(holder, price));
    }
    return RESULT_OK;
}

void model_report_deduction(struct model *m, const struct model_order *money, int64_t amount,
                            struct reply *r)
{
    if (amount > 0 && format_has_rule(m->format, RULE_REFUNDS_CAN_BE_GOODWILL)) {
        r->deducted_amount = amount;
        r->detail = format_has_rule(m->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT)
                        ? DEDUCTION_EARLIER_REFUND
                        : DEDUCTION_PRICE_CUT;
        if (money->refunded == money->amount) {
            r->detail = DEDUCTION_NO_MONEY_LEFT;
        }
        m->reached[PATH_DEDUCTED]++;
    }
}

/* The units of the plan that leave the stock. */
static struct model_units units_gone(const struct model *m, const struct model_order *o,
                                     const struct plan *p, const struct command *c)
{
    struct model_units gone = {0};
    for (uint32_t i = 0; i < o->lines_count && o->status == ORDER_PAID && !c->order_refund.restock;
         i++) {
        model_units_add_shipped(m, &gone, o->lines[i].sku, p->units[i], p->shipped[i]);
    }
    return gone;
}

/* The absent parts among these unshipped units of each order line. */
static struct model_units parts_absent(const struct model *m, const struct model_order *o,
                                       const uint32_t *units, bool by_platform)
{
    const struct model_units removable = model_removable(m, by_platform);
    struct model_units parts = {0};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        model_units_add(m, &parts, o->lines[i].sku, units[i]);
    }
    for (int i = 0; i < parts.count; i++) {
        int part = parts.skus[i];
        parts.of[part] = units_absent(m, part, parts.of[part], &removable);
    }
    return parts;
}

/* Of so many units, those that lack a part. They use up the *absent parts. */
static uint32_t units_missing(const struct model *m, int sku, uint32_t units,
                              struct model_units *absent)
{
    int64_t lost = 0;
    for (int part = 0; part < m->skus_count; part++) {
        int64_t takes = m->skus[sku].takes[part];
        int64_t missing = absent->of[part];
        if (takes > 0 && lost * takes < missing) {
            lost = missing / takes + (missing % takes != 0);
        }
    }
    lost = lost < units ? lost : units;
    for (int part = 0; part < m->skus_count; part++) {
        absent->of[part] -= lost * m->skus[sku].takes[part];
    }
    return (uint32_t)lost;
}

void model_note_write_off(struct model *m, int order, const uint32_t *units, bool ends_order)
{
    struct model_order *o = &m->orders[order];
    struct model_units absent = parts_absent(m, o, units, false);
    for (uint32_t i = 0; m->format >= 6 && o->rehearsed && i < o->lines_count; i++) {
        if (ends_order) {
            o->ended_unstocked = o->ended_unstocked || units[i] > 0;
        } else {
            o->lines[i].written_off +=
                units[i] - units_missing(m, o->lines[i].sku, units[i], &absent);
        }
    }
}

static void give_back(struct model *m, int order, const struct plan *p, const struct command *c)
{
    struct model_order *o = &m->orders[order];
    const struct model_units gone = units_gone(m, o, p, c);
    const struct model_units removable = model_removable(m, is_by_platform(c));
    bool paid = o->status == ORDER_PAID;
    struct model_units restocked = {0};
    for (uint32_t i = 0; paid && c->order_refund.restock && i < o->lines_count; i++) {
        model_units_add(m, &restocked, o->lines[i].sku, p->units[i]);
    }
    model_note_restock(m, o->sale, &restocked);
    model_change_shipped(m, order, p->shipped, -1, SHIPMENT_REFUND, c);
    if (gone.count > 0) {
        model_date_write_off(m, order, p->whole);
    }
    o->refunded += p->amount;
    struct refund_view refund = {.amount = p->amount, .total_amount = o->refunded};
    refund.goodwill = c->order_refund.goodwill && p->amount > 0;
    if (refund.goodwill && o->goodwill_amount < (uint64_t)o->refunded) {
        uint64_t sum = o->goodwill_amount + (uint64_t)p->amount;
        o->goodwill_amount = sum < (uint64_t)o->refunded ? sum : (uint64_t)o->refunded;
        m->reached[PATH_GOODWILL]++;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        refund.quantity[i] =
            paid || m->format < 2 ? (int32_t)p->units[i] : 0; /* else they are on sale already */
        refund.total_quantity[i] = o->lines[i].refunded += p->units[i];
        m->reached[PATH_CART_REFUNDED] += i >= OFFERED_LINES_MAX && p->units[i] > 0 && !p->whole;
        o->lines[i].consumed = p->whole && gone.count > 0 ? p->units[i] : 0;
        o->lines[i].consumed_shipped = o->lines[i].consumed > 0 ? p->shipped[i] : 0;
        if (paid && p->units[i] > 0) {
            model_move_shelf(m, o->lines[i].sku);
        }
    }
    if (gone.count > 0 && !p->were_gone && !p->are_absent) {
        model_note_write_off(m, order, p->units, p->whole);
    }
    model_leftover_change(m, o->sale, &restocked, 1);
    o->restorable = m->format >= 5;
    for (int i = 0; p->were_gone && i < gone.count; i++) {
        m->skus[gone.skus[i]].received -= gone.of[gone.skus[i]];
    }
    for (int i = 0; p->were_gone && i < gone.count; i++) {
        int part = gone.skus[i];
        model_add_entry(m, c, part, STOCK_REFUND, -gone.of[part], c->order_refund.by,
                        c->order_refund.reason)
            ->stock.order = o->id;
    }
    if (gone.count > 0 && !p->were_gone) {
        model_consume(m, c, &gone, &removable, o->id, c->order_refund.by, c->order_refund.reason);
    }
    model_set_status(m, order, p->whole ? ORDER_REFUNDED : ORDER_PAID);
    if (paid && p->whole) {
        model_order_ended(m, order);
    }
    struct model_event *v = model_add_order_event(
        m, p->whole ? EVENT_ORDER_REFUNDED : EVENT_ORDER_PARTIALLY_REFUNDED, order);
    v->restocked = paid && c->order_refund.restock;
    v->refund = refund;
    v->by_key = model_by_key(m, c);
    str_copy(v->reason, sizeof v->reason, c->order_refund.reason);
}

/* After an exchange the money goes back on one order, and the units on the other. */
static void give_back_pair(struct model *m, struct model_pair pair, const struct plan *p,
                           const struct command *c)
{
    const struct plan money = {.amount = p->amount, .whole = p->whole};
    struct plan units = *p;
    units.amount = 0;
    if (p->whole || p->amount > 0) {
        give_back(m, pair.money, &money, c);
    }
    if (p->whole || plan_units(p) > 0) {
        give_back(m, pair.units, &units, c);
    }
    bool by_platform = str_equal(c->order_refund.by, STR_LITERAL("platform"));
    m->reached[by_platform ? PATH_EXCHANGE_CHARGEBACK : PATH_EXCHANGE_REFUNDED]++;
}

/* The payment of an order that waited for its refund has gone back with it. payment -1: there is none. */
static void settle_return(struct model *m, int payment, const struct command *c)
{
    if (payment >= 0) {
        bool by_platform = str_equal(c->order_refund.by, STR_LITERAL("platform"));
        model_return_settle(m, payment,
                            by_platform          ? "platform"
                            : model_by_key(m, c) ? "test"
                                                 : "",
                            m->returns[payment].amount);
    }
}

static enum result restock(struct model *m, int order, const struct command *c, struct reply *r);

enum result model_order_refund(struct model *m, const struct command *c, struct reply *r)
{
    bool part = c->order_refund.lines_count > 0 || c->order_refund.amount > 0;
    if (c->key.len == 0 && part) {
        return RESULT_INVALID;
    }
    int order = model_settle(m, c->order_refund.order);
    if (order < 0) {
        return model_unknown_order(m, c->order_refund.order, r);
    }
    const struct model_order *o = &m->orders[order];
    if (o->status == ORDER_REFUNDED && c->order_refund.restock && c->order_refund.no_money) {
        return restock(m, order, c, r);
    }
    bool in_the_middle = o->paid_with != 0 && o->replaced_by != 0;
    if (in_the_middle || (o->status != ORDER_PAID && (o->status != ORDER_REFUND_DUE || part))) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    struct model_pair pair;
    struct plan p;
    enum result refusal = model_find_pair(m, order, &pair, r);
    if (m->orders[pair.money].status !=
        m->orders[pair.units].status) { /* the other has nothing left */
        pair = (struct model_pair){order, order};
    }
    if (refusal != RESULT_OK || (refusal = make_plan(m, c, pair, &p, r)) != RESULT_OK) {
        return refusal;
    }
    int due = model_return_of(m, order);
    const struct model_order *holder = &m->orders[pair.units];
    if (holder->status == ORDER_PAID && model_row_is_suspect(m, holder) &&
        !c->order_refund.accept_outdated && plan_units(&p) > 0) {
        return model_refuse_outdated(m, o, r);
    }
    if ((refusal = check_repetition(m, c, pair, r)) != RESULT_OK ||
        (refusal = model_check_meaning(m, c, holder, p.units, r)) != RESULT_OK ||
        (refusal = check_amount(m, pair, &p, r)) != RESULT_OK) {
        return refusal;
    }
    if (format_has_rule(m->format, RULE_LOST_EXCHANGE_IS_REFUSED) && c->order_refund.restock &&
        p.whole && model_was_exchanged(o) && model_find_order(m, o->replaced_by) < 0) {
        model_order_reply(o, r);
        r->token = o->replaced_by;
        r->detail = SUBJECT_LOST_ORDER;
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    struct plan missing = {.are_absent = true};
    uint32_t unshipped[ORDER_LINES_MAX];
    for (uint32_t i = 0; i < holder->lines_count; i++) {
        unshipped[i] = p.units[i] - p.shipped[i];
    }
    struct model_units absent = parts_absent(m, holder, unshipped, is_by_platform(c));
    bool splits = m->format >= 6 && p.whole && units_gone(m, holder, &p, c).count > 0;
    for (uint32_t i = 0; splits && i < holder->lines_count; i++) {
        missing.units[i] = units_missing(m, holder->lines[i].sku, unshipped[i], &absent);
        p.units[i] -= missing.units[i];
    }
    int entries = m->format >= 2 ? units_gone(m, holder, &p, c).count : 0;
    entries += plan_units(&missing) > 0 ? 1 + units_gone(m, holder, &missing, c).count : 0;
    entries += takes_shipped(&p);
    if (!model_room_beside_margin(m, (due >= 0 || pair.money != pair.units ? 2 : 1) + entries)) {
        return RESULT_BACKLOG_FULL;
    }
    if (plan_units(&missing) > 0) {
        give_back(m, pair.units, &missing, c);
    }
    if (pair.money == pair.units) {
        give_back(m, order, &p, c);
    } else {
        give_back_pair(m, pair, &p, c);
    }
    settle_return(m, due, c);
    model_order_reply(o, r);
    r->amount = p.amount;
    model_report_deduction(m, &m->orders[pair.money], p.paid - p.amount, r);
    r->refunded_amount = m->format >= 2 ? m->orders[pair.money].refunded : 0;
    return RESULT_OK;
}

void model_refund_rest(struct model *m, int order, const struct command *c, struct str reason)
{
    const struct command all = {.kind = COMMAND_ORDER_REFUND,
                                .scope = c->scope,
                                .order_refund = {.restock = true, .reason = reason}};
    const struct plan rest = plan_rest(&m->orders[order], &m->orders[order]);
    int due = model_return_of(m, order);
    m->reached[PATH_EXCHANGE_CLEARED] += m->orders[order].paid_with != 0;
    give_back(m, order, &rest, &all);
    settle_return(m, due, &all);
}

int64_t model_refund_money(struct model *m, int order, int64_t amount, const struct command *c,
                           struct str reason)
{
    const struct command part = {
        .kind = COMMAND_ORDER_REFUND, .scope = c->scope, .order_refund = {.reason = reason}};
    int64_t left = m->orders[order].amount - m->orders[order].refunded;
    const struct plan p = {.amount = amount < left ? amount : left};
    if (p.amount > 0) {
        give_back(m, order, &p, &part);
    }
    return p.amount;
}

/* ---- money that comes again ---- */

/* The units that count as sold again then. */
static struct model_units units_restored(const struct model *m, const struct model_order *o)
{
    struct model_units units = {0};
    for (uint32_t i = 0; i < o->lines_count && o->restorable; i++) {
        model_units_add_shipped(m, &units, o->lines[i].sku, o->lines[i].consumed,
                                o->lines[i].consumed_shipped);
    }
    return units;
}

/* Whether the order's last write-off is from before the shop recorded any shipment, and imported its earlier ones. */
static bool predates_import(const struct model *m, const struct model_order *o)
{
    uint64_t known_from = m->first_import_event;
    if (m->records_shipments) {
        known_from = MIN(known_from, m->first_shipment_event);
    }
    return !o->rehearsed && !model_has_shipped(o) && o->written_off_event < known_from;
}

enum result model_plan_regain(struct model *m, int order, int *holder, int *events, struct reply *r)
{
    struct model_pair pair = {order, order};
    if (m->orders[order].status == ORDER_REFUNDED &&
        model_find_pair(m, order, &pair, r) == RESULT_ARCHIVED) {
        return RESULT_ARCHIVED;
    }
    int entries = units_restored(m, &m->orders[pair.units]).count;
    *holder = entries > 0 ? pair.units : order;
    *events = entries + (*holder != order ? 2 : 1);
    *events += entries > 0 && (model_has_shipped(&m->orders[pair.units]) ||
                               predates_import(m, &m->orders[pair.units]));
    return RESULT_OK;
}

/* The units that come back into the stock with the order. A count has settled the fate of the unshipped ones, so the order takes
 * those from the stock. Call it before the order holds them again. */
static void restore_stock(struct model *m, const struct model_order *o, struct model_units *units)
{
    for (int i = 0; i < units->count; i++) {
        int part = units->skus[i];
        int64_t taken = model_was_counted(m, o, part) ? units->of[part] - units->shipped[part] : 0;
        int64_t free = model_available(m, part) > 0 ? model_available(m, part) : 0;
        m->skus[part].missing += taken > free ? taken - free : 0;
        units->of[part] -= taken;
        m->skus[part].received += units->of[part];
        model_move_shelf(m, part);
        m->reached[PATH_COUNTED_TAKEN_BACK] += taken > 0;
    }
}

/* A count has already dealt with the units that waited for a restock before it. */
static void end_to_restock(struct model *m, const struct model_order *o,
                           const struct model_units *units)
{
    for (int i = 0; i < units->count; i++) {
        int part = units->skus[i];
        if (!model_was_counted(m, o, part)) {
            model_end_to_restock(m, part, units->of[part] - units->shipped[part]);
        }
    }
}

/* What a count has seen of the order's unshipped units stays on hand when they are written off again. */
static void keep_counted_parts(struct model *m, const struct model_order *o)
{
    struct model_units unshipped = {};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        uint32_t held = o->lines[i].quantity - o->lines[i].refunded;
        model_units_add_shipped(m, &unshipped, o->lines[i].sku, held - o->lines[i].shipped, 0);
    }
    for (int i = 0; m->records_shipments && i < unshipped.count; i++) {
        int part = unshipped.skus[i];
        if (model_was_counted(m, o, part)) {
            m->skus[part].to_restock =
                MIN(m->skus[part].to_restock + unshipped.of[part], STOCK_MAX);
        }
    }
}

static void regain(struct model *m, int order, int64_t amount, const struct command *c,
                   struct str by, struct str reason)
{
    struct model_order *o = &m->orders[order];
    bool restocks_unshipped = c->kind == COMMAND_ORDER_REFUND && !c->order_refund.shipped_first;
    bool had_left = o->restorable && !restocks_unshipped && predates_import(m, o);
    for (uint32_t i = 0; had_left && i < o->lines_count; i++) {
        o->lines[i].consumed_shipped = o->lines[i].consumed;
    }
    struct model_units units = units_restored(m, o);
    uint32_t shipped[ORDER_LINES_MAX] = {0};
    if (c->kind != COMMAND_ORDER_REFUND) {
        end_to_restock(m, o, &units);
    }
    restore_stock(m, o, &units);
    o->refunded -= amount;
    if (amount > 0 && format_has_rule(m->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        int64_t withdrawn = str_equal(reason, STR_LITERAL("withdrawn")) ? amount : 0;
        int64_t goodwill = (int64_t)o->goodwill_amount - withdrawn;
        goodwill = goodwill < o->refunded ? goodwill : o->refunded;
        o->goodwill_amount = goodwill > 0 ? (uint64_t)goodwill : 0;
    }
    struct refund_view refund = {.amount = -amount, .total_amount = o->refunded};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        uint32_t again = o->restorable ? o->lines[i].consumed : 0;
        refund.quantity[i] = -(int32_t)again;
        m->reached[PATH_CART_SOLD_AGAIN] += i >= OFFERED_LINES_MAX && again > 0;
        refund.total_quantity[i] = o->lines[i].refunded -= again;
        shipped[i] = o->lines[i].consumed_shipped;
        o->lines[i].consumed = o->lines[i].consumed_shipped = 0;
    }
    model_set_status(m, order, o->status == ORDER_REFUNDED ? ORDER_PAID : o->status);
    if (units.count > 0 && format_has_rule(m->format, RULE_SHELF_IS_KNOWN)) {
        model_watch_stock(m);
    }
    for (int i = 0; i < units.count; i++) {
        int part = units.skus[i];
        if (units.of[part] > 0) {
            model_add_entry(m, c, part, STOCK_REFUND, units.of[part], by, reason)->stock.order =
                o->id;
        }
    }
    if (units.count > 0) {
        m->reached[o->paid_with != 0 ? PATH_RESTORED_EXCHANGED : PATH_RESTORED]++;
        m->reached[PATH_RESTORED_RECALLED] += o->last_event == 0;
    }
    struct model_event *v = model_add_order_event(m, EVENT_ORDER_PARTIALLY_REFUNDED, order);
    v->refund = refund;
    str_copy(v->reason, sizeof v->reason, reason);
    v->by_key = model_by_key(m, c);
    m->reached[PATH_SHIPPED_AGAIN] +=
        model_change_shipped(m, order, shipped, 1, SHIPMENT_REFUND, c) != NULL;
}

void model_regain(struct model *m, int order, int64_t amount, const struct command *c)
{
    uint64_t first = m->events_next;
    regain(m, order, amount, c, STR_LITERAL("platform"), c->payment_refunded.reason);
    for (uint64_t i = first; i < m->events_next; i++) {
        m->events[i - 1].by_key = false;
        m->events[i - 1].by_platform = m->events[i - 1].order >= 0;
    }
}

/* ---- units that come back after their refund ---- */

static enum result restock(struct model *m, int order, const struct command *c, struct reply *r)
{
    struct model_pair pair;
    enum result refusal = model_find_pair(m, order, &pair, r);
    if (refusal != RESULT_OK) {
        return refusal;
    }
    struct model_order *holder = &m->orders[pair.units];
    int entries = units_restored(m, holder).count;
    if (entries == 0) {
        model_order_reply(&m->orders[order], r);
        r->token = m->orders[order].replaced_by;
        return RESULT_ORDER_NOT_REFUNDABLE;
    }
    struct model_order reopened = *holder;
    for (uint32_t i = 0; i < holder->lines_count; i++) {
        reopened.lines[i].refunded -= holder->lines[i].consumed;
    }
    struct plan named = {0};
    if ((refusal = refund_lines(m, c, &reopened, named.units, r)) != RESULT_OK) {
        return refusal;
    }
    if (model_row_is_suspect(m, holder) && !c->order_refund.accept_outdated) {
        return model_refuse_outdated(m, &m->orders[order], r);
    }
    for (uint32_t i = 0; i < holder->lines_count; i++) {
        reopened.lines[i].shipped = holder->lines[i].consumed_shipped;
    }
    if ((refusal = model_check_meaning(m, c, &reopened, named.units, r)) != RESULT_OK) {
        return refusal;
    }
    if (!model_room_beside_margin(
            m,
            (model_has_shipped(holder) || c->order_refund.shipped_first ? 6 : 3) + 2 * entries)) {
        return RESULT_BACKLOG_FULL;
    }
    regain(m, pair.units, 0, c, c->order_refund.by, c->order_refund.reason);
    choose_shipped(c, holder, &named);
    for (uint32_t i = 0; i < holder->lines_count; i++) { /* The count has put these in stock. */
        if (model_was_counted(m, holder, holder->lines[i].sku)) {
            uint32_t held = holder->lines[i].quantity - holder->lines[i].refunded;
            named.units[i] = held - holder->lines[i].shipped + named.shipped[i];
        }
    }
    struct model_units restocked = {0};
    for (uint32_t i = 0; i < holder->lines_count; i++) {
        model_units_add_shipped(m, &restocked, holder->lines[i].sku, named.units[i],
                                named.shipped[i]);
    }
    end_to_restock(m, holder, &restocked);
    named.whole = plan_units(&named) == model_order_units(holder);
    give_back(m, pair.units, &named, c);
    model_watch_stock(m);
    if (!named.whole) {
        struct command write_off = *c;
        struct plan rest = plan_rest(holder, holder);
        rest.were_gone = true;
        write_off.order_refund.restock = false;
        keep_counted_parts(m, holder);
        give_back(m, pair.units, &rest, &write_off);
    }
    m->reached[named.whole ? PATH_RESTOCKED : PATH_RESTOCKED_SOME]++;
    model_order_reply(&m->orders[order], r);
    r->amount = 0;
    r->refunded_amount = m->orders[pair.money].amount;
    return RESULT_OK;
}

bool model_restock_rehearsed(struct model *m, int order, const struct command *c, struct str reason)
{
    struct model_order *o = &m->orders[order];
    const struct str nobody = STR_LITERAL("");
    if (m->format < 6) {
        return true;
    }
    struct model_units parts = {0};
    for (uint32_t i = 0; i < o->lines_count; i++) {
        model_units_add(m, &parts, o->lines[i].sku, o->lines[i].written_off);
    }
    if (parts.count > 0 && !model_room_beside_margin(m, parts.count)) {
        return false;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        o->lines[i].written_off = 0;
    }
    for (int i = 0; i < parts.count; i++) {
        int part = parts.skus[i];
        if (model_was_counted(m, o, part)) {
            continue;
        }
        model_move_shelf(m, part);
        model_note_addition(m, part);
        m->skus[part].received += parts.of[part];
        model_watch_stock(m);
        model_add_entry(m, c, part, STOCK_REFUND, parts.of[part], nobody, reason)->stock.order =
            o->id;
        m->reached[PATH_CLEARED_WRITE_OFF]++;
    }
    int entries = units_restored(m, o).count;
    if (entries == 0 || !o->ended_unstocked) {
        return true;
    }
    if (!model_room_beside_margin(m, 2 + entries)) {
        return false;
    }
    model_watch_stock(m); /* the orders before this one have made up for missing units */
    regain(m, order, 0, c, nobody, reason);
    model_refund_rest(m, order, c, reason);
    m->reached[PATH_CLEARED_WRITE_OFF]++;
    return true;
}
