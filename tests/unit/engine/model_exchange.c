/* Exchanges and hand-overs. The first order keeps the payment, and the newest one holds the units. */
#include "proto/format_rules.h"
#include "tests/unit/engine/model_commands.h"

enum result model_find_pair(struct model *m, int order, struct model_pair *out, struct reply *r)
{
    const struct model_order *o = &m->orders[order];
    uint64_t id = o->paid_with != 0        ? o->paid_with
                  : model_was_exchanged(o) ? o->replaced_by
                                           : o->id;
    int other = model_find_order(m, id);
    *out = (struct model_pair){order, order};
    if (other >= 0) {
        *(o->paid_with != 0 ? &out->money : &out->units) = other;
        return RESULT_OK;
    }
    struct reply refusal = *r;
    enum result result = model_unknown_order(m, id, &refusal);
    m->reached[result == RESULT_ARCHIVED ? PATH_PAIR_ARCHIVED : PATH_PAIR_LOST]++;
    if (result != RESULT_ARCHIVED && o->paid_with == 0) {
        return RESULT_OK; /* money can go back without the units */
    }
    *r = refusal;
    return result;
}

struct exchange {
    const struct command *command;
    int old, first; /* the order that is exchanged, and the one that has the payment */
    bool by_buyer, paid, handed_over;
    int64_t held_price;
    struct model_order kept; /* the old order, with those of its units that the new one can use */
    struct model_order next;
    uint32_t mention[ORDER_LINES_MAX];
};

static enum result refuse(const struct model_order *o, uint32_t why, struct reply *r)
{
    model_order_reply(o, r);
    r->token = o->replaced_by;
    r->detail = why;
    return RESULT_ORDER_NOT_EXCHANGEABLE;
}

static enum result check_buyer(const struct model *m, const struct exchange *x, struct reply *r)
{
    const struct command *c = x->command;
    const struct model_order *o = &m->orders[x->old];
    const struct command_sale *d = &m->sales[o->sale].now;
    if (!str_equal(model_sender(c), m->users[o->user].id)) {
        return RESULT_FORBIDDEN;
    }
    bool only_lines = c->order_exchange.user.len == 0 && !c->order_exchange.waive_difference &&
                      c->order_exchange.restock && !c->order_exchange.accept_outdated;
    if (m->time >= d->buyer_exchange_until || d->draft || !only_lines) {
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if (o->exchanges_closed) {
        r->detail = EXCHANGE_ORDER_CLOSED;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if (model_phase(m, o->sale) == SALE_PAUSED) {
        r->sale_phase = SALE_PAUSED;
        return RESULT_SALE_PAUSED;
    }
    return RESULT_OK;
}

static enum result check_old_order(struct model *m, struct exchange *x, struct reply *r)
{
    const struct model_order *o = &m->orders[x->old];
    if (o->status == ORDER_PENDING_PAYMENT) {
        return model_check_not_held(o, r);
    }
    if (!x->paid || model_was_exchanged(o)) {
        return refuse(o, 0, r);
    }
    struct model_pair pair;
    enum result refusal = model_find_pair(m, x->old, &pair, r);
    x->first = pair.money;
    if (refusal == RESULT_OK && m->orders[x->first].status != ORDER_PAID) {
        return refuse(o, EXCHANGE_NO_UNITS, r);
    }
    return refusal;
}

uint32_t model_units_held(const struct model_order *o, int sku, int64_t *price)
{
    for (uint32_t i = 0; i < o->lines_count; i++) {
        if (o->lines[i].sku == sku && o->lines[i].quantity > o->lines[i].refunded) {
            *price = o->lines[i].price;
            return o->lines[i].quantity - o->lines[i].refunded;
        }
    }
    return 0;
}

/* What the order holds keeps its price. All else needs an offer, whose price must be in the order's currency.
 * A cart gets its prices afterwards. */
static bool add_line(const struct model *m, struct exchange *x, int sku, uint32_t quantity,
                     uint32_t mention)
{
    struct model_order *o = &x->next;
    const struct command_sale *d = &m->sales[o->sale].now;
    int offer = sku >= 0 ? model_offer_of(m, o->sale, sku) : -1;
    int64_t price = offer >= 0 ? d->offers[offer].unit_price : 0;
    uint32_t held = model_units_held(&m->orders[x->old], sku, &price);
    bool needs_offer = quantity > held && !d->catalogue;
    if (sku < 0 || (needs_offer && (offer < 0 || strcmp(d->currency, o->currency) != 0))) {
        return false;
    }
    price = needs_offer ? d->offers[offer].unit_price : price;
    x->mention[o->lines_count] = mention;
    o->lines[o->lines_count].sku = sku;
    o->lines[o->lines_count].quantity = quantity;
    o->lines[o->lines_count++].price = price;
    return true;
}

static enum result describe_next(struct model *m, struct exchange *x, struct reply *r)
{
    const struct command *c = x->command;
    const struct model_order *old = &m->orders[x->old];
    struct model_order *o = &x->next;
    uint32_t count = c->order_exchange.lines_count;
    if (model_order_units(old) == 0) {
        return refuse(old, EXCHANGE_NO_UNITS, r);
    }
    *o = (struct model_order){
        .sale = old->sale, .user = old->user, .from_line = old->from_line, .pay_by = old->pay_by};
    o->yields = x->by_buyer && m->format >= 6;
    o->by_staff = !x->by_buyer;
    memcpy(o->currency, old->currency, 4);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t units = model_line_units(c->order_exchange.lines, count, i);
        if (units > 0 &&
            !add_line(m, x, model_find_sku(m, c->order_exchange.lines[i].sku), units, i + 1)) {
            r->line = i + 1;
            break;
        }
    }
    if (model_price_cart(m, c, old, o, x->mention, r) != RESULT_OK) {
        return RESULT_INVALID;
    }
    if (r->line != 0) {
        return model_not_found(r, SUBJECT_SKU);
    }
    for (uint32_t i = 0; i < old->lines_count; i++) {
        uint32_t units = old->lines[i].quantity - old->lines[i].refunded;
        x->held_price += old->lines[i].price * units;
        if (count == 0 && units > 0) {
            (void)add_line(m, x, old->lines[i].sku, units, 0);
        }
    }
    m->about_sku = o->lines[0].sku;
    o->user =
        c->order_exchange.user.len > 0 ? model_find_user(m, c->order_exchange.user) : old->user;
    x->handed_over = o->user != old->user;
    if (!x->handed_over || !x->paid) {
        memcpy(o->texts, old->texts, sizeof o->texts);
    }
    return RESULT_OK;
}

/* The two orders without the units that stay, which since format 6 are those of order lines that do not grow. */
static void find_changes(const struct model *m, const struct exchange *x,
                         struct model_order both[static 2])
{
    struct model_order *old = &both[0], *next = &both[1];
    *old = m->orders[x->old];
    *next = x->next;
    for (uint32_t i = 0; m->format >= 6 && i < next->lines_count; i++) {
        for (uint32_t k = 0; k < old->lines_count; k++) {
            if (old->lines[k].sku == next->lines[i].sku &&
                next->lines[i].quantity <= old->lines[k].quantity - old->lines[k].refunded) {
                old->lines[k].refunded += next->lines[i].quantity;
                next->lines[i].refunded = next->lines[i].quantity;
            }
        }
    }
}

/* Of the units that are left; -1: one of them has no price today. */
static int64_t price_of(const struct model *m, const struct model_order *o, bool today)
{
    int64_t price = 0;
    today = today && !model_is_catalogue(m, o->sale); /* it knows only the prices of its orders */
    for (uint32_t i = 0; i < o->lines_count; i++) {
        int offer = model_offer_of(m, o->sale, o->lines[i].sku);
        uint32_t units = o->lines[i].quantity - o->lines[i].refunded;
        if (units > 0 && today && offer < 0) {
            return -1;
        }
        if (units > 0) {
            price += units *
                     (today ? m->sales[o->sale].now.offers[offer].unit_price : o->lines[i].price);
        }
    }
    return price;
}

/* The price of an order line, or today's if that is lower. */
static int64_t lower_price(const struct model *m, const struct model_order *o, uint32_t line)
{
    const struct command_sale *d = &m->sales[o->sale].now;
    int offer =
        strcmp(d->currency, o->currency) == 0 ? model_offer_of(m, o->sale, o->lines[line].sku) : -1;
    bool has_fallen = offer >= 0 && d->offers[offer].unit_price < o->lines[line].price;
    return has_fallen ? d->offers[offer].unit_price : o->lines[line].price;
}

static int64_t lower_sum(const struct model *m, const struct model_order *o)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        sum += lower_price(m, o, i) * (o->lines[i].quantity - o->lines[i].refunded);
    }
    return sum;
}

int64_t model_paid_for_gone(const struct model *m, const struct model_order *money,
                            const struct model_order *holder)
{
    int64_t gone = model_goods(money) - model_credit_for(holder, price_of(m, holder, false));
    return gone > 0 ? model_paid_for(money, gone) : 0;
}

int64_t model_balance(const struct model *m, const struct model_order *money,
                      const struct model_order *holder)
{
    int64_t unmarked = money->refunded - (int64_t)money->goodwill_amount;
    return (unmarked > 0 ? unmarked : 0) - model_paid_for_gone(m, money, holder);
}

/* The share of the order's charges that falls on goods of this price. */
static int64_t charges_for(const struct model_order *o, int64_t price)
{
    __extension__ __int128 charges = 0;
    for (uint32_t i = 0; i < o->extras.count; i++) {
        charges += o->extras.items[i].amount > 0 ? o->extras.items[i].amount : 0;
    }
    return (int64_t)(price < model_goods(o) ? charges * price / model_goods(o) : charges);
}

int64_t model_worth(const struct model *m, const struct model_order *money,
                    const struct model_order *holder, const struct model_order *given,
                    bool in_exchange)
{
    int64_t paid = model_paid_for(money, model_credit_for(holder, price_of(m, given, false)));
    int64_t held = model_credit_for(holder, price_of(m, holder, false));
    if (format_has_rule(m->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT)) {
        int64_t gone = held < model_goods(money) ? model_goods(money) - held : 0;
        int64_t unassigned =
            in_exchange ? model_balance(m, money, holder) - charges_for(money, gone) : 0;
        return unassigned <= 0 ? paid : unassigned < paid ? paid - unassigned : 0;
    }
    int64_t least = model_paid_for(money, model_credit_for(holder, lower_sum(m, given)));
    int64_t staying = model_credit_for(holder, lower_sum(m, holder) - lower_sum(m, given));
    int64_t charges = in_exchange ? charges_for(money, held) : 0;
    int64_t unmarked = money->refunded - (int64_t)money->goodwill_amount;
    int64_t rest =
        money->amount - (unmarked > 0 ? unmarked : 0) - model_paid_for(money, staying) - charges;
    if (m->format < 7 || rest > paid) {
        return paid;
    }
    return rest > least ? rest : least;
}

static int64_t count_parts(const struct model *m, const struct model_order *o, bool only_free)
{
    int64_t parts = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        for (int part = 0; part < m->skus_count && (!only_free || lower_price(m, o, i) == 0);
             part++) {
            parts += (int64_t)m->skus[o->lines[i].sku].takes[part] *
                     (o->lines[i].quantity - o->lines[i].refunded);
        }
    }
    return parts;
}

static bool adds_gifts(const struct model *m, const struct exchange *x)
{
    struct model_order both[2];
    find_changes(m, x, both);
    return count_parts(m, &both[1], true) > count_parts(m, &both[0], true);
}

/* The shipped units that this order line of the old order gives back. */
static uint32_t shipped_returned(const struct model *m, const struct exchange *x, uint32_t line)
{
    const struct model_order *old = &m->orders[x->old];
    int64_t price;
    uint32_t held = old->lines[line].quantity - old->lines[line].refunded;
    uint32_t wanted = model_units_held(&x->next, old->lines[line].sku, &price);
    return model_shipped_among(old, line, held > wanted ? held - wanted : 0,
                               x->command->order_exchange.shipped_first);
}

/* Limits apply only to what the user gets in addition. */
static enum result check_user(struct model *m, const struct exchange *x, struct reply *r)
{
    const struct model_order *old = &m->orders[x->old], *o = &x->next;
    bool same = !x->handed_over && model_order_units(o) == model_order_units(old);
    int64_t price;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        same = same && o->lines[i].quantity == model_units_held(old, o->lines[i].sku, &price);
    }
    if (same) {
        return refuse(old, EXCHANGE_NO_CHANGE, r);
    }
    for (uint32_t i = 0; x->by_buyer && i < old->lines_count; i++) {
        if (shipped_returned(m, x, i) > 0) {
            r->detail = EXCHANGE_ORDER_CLOSED;
            return RESULT_EXCHANGE_NOT_ALLOWED;
        }
    }
    uint32_t given[ORDER_LINES_MAX];
    for (uint32_t i = 0; i < old->lines_count; i++) {
        uint32_t held = old->lines[i].quantity - old->lines[i].refunded;
        uint32_t wanted = model_units_held(o, old->lines[i].sku, &price);
        given[i] = held > wanted ? held - wanted : 0;
    }
    struct reply asked = *r;
    bool is_ambiguous =
        !x->by_buyer && model_check_meaning(m, x->command, old, given, &asked) != RESULT_OK;
    if (!x->by_buyer && x->handed_over && old->status == ORDER_PAID &&
        (x->command->omitted & COMMAND_FIELD_RESTOCK) != 0 &&
        model_order_units(o) < model_order_units(old) &&
        !(is_ambiguous && asked.detail == AMBIGUOUS_SHIPPED)) {
        r->detail = AMBIGUOUS_HAND_OVER;
        return RESULT_AMBIGUOUS_REQUEST;
    }
    if (is_ambiguous) {
        *r = asked;
        return RESULT_AMBIGUOUS_REQUEST;
    }
    if (m->format >= 7 && x->by_buyer && adds_gifts(m, x) &&
        (!model_is_open_to(m, o) || m->sales[o->sale].now.free_orders_wait)) {
        m->reached[PATH_EXCHANGE_GIFTS]++;
        r->detail = EXCHANGE_ADDS_GIFTS;
        return RESULT_EXCHANGE_NOT_ALLOWED;
    }
    if ((x->by_buyer || x->handed_over) && model_user_denied(m, o->user)) {
        r->expires_ms = m->users[o->user].until;
        return RESULT_DENYLISTED;
    }
    for (uint32_t i = 0; i < o->lines_count; i++) {
        if (o->lines[i].quantity > model_units_held(old, o->lines[i].sku, &price) &&
            model_check_quantity(m, o, i, x->mention, r) != RESULT_OK) {
            return RESULT_QUANTITY_LIMIT;
        }
    }
    bool gets_more = x->handed_over || model_order_units(o) > model_order_units(old);
    enum result result = gets_more ? model_check_limits(m, o, old, r) : RESULT_OK;
    r->order = result == RESULT_ARCHIVED ? old->id : r->order;
    return result;
}

static int64_t value_of(const struct model *m, const struct exchange *x, int64_t price)
{
    return model_paid_for(&m->orders[x->first], model_credit_for(&m->orders[x->old], price));
}

/* Since format 7, refunds and discounts count. */
struct money {
    int64_t refunded; /* of the price of the units that are given up */
    int64_t unpaid;   /* of the new units */
};

static uint32_t largest_pack(const struct model *m, const struct model_order *o)
{
    uint32_t largest = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        const uint32_t *takes = m->skus[o->lines[i].sku].takes;
        for (int part = 0; part < m->skus_count && o->lines[i].quantity > o->lines[i].refunded;
             part++) {
            largest = takes[part] > largest ? takes[part] : largest;
        }
    }
    return largest;
}

static bool gains_units(const struct model *m, const struct model_order both[static 2])
{
    return count_parts(m, &both[1], false) > count_parts(m, &both[0], false) &&
           (model_order_units(&both[1]) > model_order_units(&both[0]) ||
            largest_pack(m, &both[1]) > largest_pack(m, &both[0]));
}

static struct money count_money(const struct model *m, const struct exchange *x)
{
    struct model_order both[2];
    if (m->format < 7 || !x->paid) {
        return (struct money){0, 0};
    }
    find_changes(m, x, both);
    const struct model_order *first = &m->orders[x->first];
    int64_t given = price_of(m, &both[0], false), taken = price_of(m, &both[1], true);
    int64_t paid = value_of(m, x, given);
    bool knows_price_cuts = !format_has_rule(m->format, RULE_LOOSE_REFUNDS_NEED_AMOUNT);
    int64_t staying = knows_price_cuts ? lower_sum(m, &m->orders[x->old]) - lower_sum(m, &both[0])
                                       : price_of(m, &m->orders[x->old], false) - given;
    int64_t held = first->amount - first->refunded - value_of(m, x, staying);
    int64_t worth = model_worth(m, first, &m->orders[x->old], &both[0], true);
    struct money money = {paid - worth, 0};
    if (x->by_buyer && gains_units(m, both)) {
        struct model_order unmarked = *first; /* goodwill buys no more units */
        unmarked.goodwill_amount = knows_price_cuts ? 0 : first->goodwill_amount;
        worth = model_worth(m, &unmarked, &m->orders[x->old], &both[0], true);
        money.unpaid = taken - (held < 0 ? 0 : held < worth ? held : worth);
    } else if (money.refunded > 0 && taken != price_of(m, &both[0], true)) {
        money.unpaid =
            taken > given ? taken - given + money.refunded : value_of(m, x, taken) - worth;
    }
    return money;
}

/* One SKU grows and one shrinks, by no fewer parts in all and of one kind. */
static bool is_swap(const struct model *m, const struct exchange *x)
{
    int64_t skus[2] = {0}, parts[2] = {0}, most[2] = {0}, price;
    for (int sku = 0; sku < m->skus_count; sku++) {
        int64_t change = (int64_t)model_units_held(&x->next, sku, &price) -
                         model_units_held(&m->orders[x->old], sku, &price);
        int side = change > 0;
        skus[side] += change != 0;
        for (int part = 0; part < m->skus_count; part++) {
            int64_t units = (change > 0 ? change : -change) * m->skus[sku].takes[part];
            parts[side] += units;
            most[side] = units > most[side] ? units : most[side];
        }
    }
    return skus[0] == 1 && skus[1] == 1 && parts[1] <= parts[0] && most[1] <= most[0];
}

/* What the new units of a buyer cost today beyond what was paid for the old ones. A swap is free. */
static int64_t profit_of(const struct model *m, const struct exchange *x)
{
    struct model_order both[2];
    find_changes(m, x, both);
    int64_t paid = model_credit_for(&m->orders[x->old], price_of(m, &both[0], false));
    int64_t profit = price_of(m, &both[1], true) - paid;
    return m->format >= 6 && x->by_buyer && profit > 0 && !is_swap(m, x) ? profit : 0;
}

static bool keeps_units(const struct model *m, const struct exchange *x)
{
    struct model_order both[2];
    find_changes(m, x, both);
    return model_order_units(&both[1]) < model_order_units(&x->next);
}

/* Whether a paid order's units and the new ones are all on offer, and cost the same today; or a difference is waived beside
 * units that stay. */
static bool is_even(const struct model *m, const struct exchange *x)
{
    struct model_order both[2];
    find_changes(m, x, both);
    int64_t today = price_of(m, &both[1], true);
    if (x->paid && x->command->order_exchange.waive_difference && keeps_units(m, x) &&
        today > price_of(m, &both[0], false)) {
        return true;
    }
    if (profit_of(m, x) > 0) {
        return false;
    }
    return x->paid && model_order_units(&both[1]) > 0 && today >= 0 &&
           today == price_of(m, &both[0], true);
}

static void take_over_prices(const struct model *m, struct exchange *x)
{
    const struct command_offer *offers = m->sales[x->next.sale].now.offers;
    struct model_order both[2];
    find_changes(m, x, both);
    int64_t sum = price_of(m, &both[1], true), paid = price_of(m, &both[0], false);
    if (sum == 0 || price_of(m, &both[1], false) == paid) {
        return;
    }
    for (uint32_t i = 0; i < x->next.lines_count; i++) {
        if (both[1].lines[i].refunded == 0) {
            int offer = model_offer_of(m, x->next.sale, x->next.lines[i].sku);
            int64_t today = offer >= 0 ? offers[offer].unit_price : x->next.lines[i].price;
            __extension__ __int128 price = (__int128)today * paid / sum;
            x->next.lines[i].price = price > UNIT_PRICE_MAX ? UNIT_PRICE_MAX : (int64_t)price;
        }
    }
}

static enum result check_price(struct model *m, const struct exchange *x, struct reply *r)
{
    int64_t more = is_even(m, x) ? 0 : model_goods(&x->next) - x->held_price;
    int64_t unpaid = count_money(m, x).unpaid, profit = profit_of(m, x);
    m->reached[PATH_EXCHANGE_MONEY_GONE] += unpaid > profit;
    profit = unpaid > profit ? unpaid : profit;
    more = profit > 0 ? profit : more;
    bool unpaid_part = x->paid && more > 0 && !x->command->order_exchange.waive_difference;
    if (unpaid_part || (x->by_buyer && more != 0)) {
        r->amount = more;
        memcpy(r->currency, x->next.currency, 4);
        return RESULT_PRICE_DIFFERS;
    }
    return RESULT_OK;
}

/* The difference for which the exchange would be refused if it were not waived. */
static int64_t waived_sum(struct model *m, const struct exchange *x)
{
    struct command strict = *x->command;
    struct exchange without = *x;
    struct reply refusal = {0};
    strict.order_exchange.waive_difference = false;
    without.command = &strict;
    return check_price(m, &without, &refusal) == RESULT_OK ? 0 : refusal.amount;
}

/* Units that the old order holds and the new one does not, if they leave the stock. */
static struct model_units units_gone(const struct model *m, struct exchange *x)
{
    struct model_units gone = {0};
    x->kept = m->orders[x->old];
    for (uint32_t i = 0; x->paid && !x->command->order_exchange.restock && i < x->kept.lines_count;
         i++) {
        int64_t price;
        uint32_t held = x->kept.lines[i].quantity - x->kept.lines[i].refunded;
        uint32_t wanted = model_units_held(&x->next, x->kept.lines[i].sku, &price);
        if (held > wanted) {
            model_units_add_shipped(m, &gone, x->kept.lines[i].sku, held - wanted,
                                    shipped_returned(m, x, i));
            x->kept.lines[i].refunded += held - wanted;
        }
    }
    return gone;
}

/* The new order costs nothing: the credit and the waived difference pay for it. */
static int add_paid_order(struct model *m, struct exchange *x, int64_t credit)
{
    int64_t goods = model_goods(&x->next), used = credit < goods ? credit : goods;
    const struct extras extras = {used < goods ? 2 : 1,
                                  {{STR_LITERAL("Exchange credit"), -used},
                                   {STR_LITERAL("Difference waived"), used - goods}}};
    m->reached[PATH_EXCHANGE_WAIVED] += used < goods;
    x->next.extras = extras;
    x->next.pay_by = m->time;
    x->next.replaces = m->orders[x->old].id;
    x->next.paid_with = m->orders[x->first].id;
    x->next.keyless = true;
    x->next.exchanges_closed = m->orders[x->old].exchanges_closed;
    int order = model_store_order(m, &x->next);
    m->orders[order].status = ORDER_PAID;
    m->orders[order].due = model_retention_end(m, x->next.sale, m->time);
    return order;
}

/* The old order has no shipped units afterwards. kept: those that the new one gets, for each of its order lines. */
static void hand_over_shipped(struct model *m, const struct exchange *x, uint32_t *kept)
{
    const struct model_order *old = &m->orders[x->old];
    uint32_t shipped[ORDER_LINES_MAX] = {0};
    for (uint32_t i = 0; i < old->lines_count; i++) {
        shipped[i] = old->lines[i].shipped;
        for (uint32_t k = 0; k < x->next.lines_count; k++) {
            if (x->next.lines[k].sku == old->lines[i].sku) {
                kept[k] = shipped[i] - shipped_returned(m, x, i);
            }
        }
        if (old->lines[i].quantity > old->lines[i].refunded) {
            model_move_shelf(m, old->lines[i].sku);
        }
    }
    for (uint32_t k = 0; k < x->next.lines_count; k++) {
        model_move_shelf(m, x->next.lines[k].sku);
    }
    model_change_shipped(m, x->old, shipped, -1, SHIPMENT_EXCHANGE, x->command);
}

static void exchange_paid(struct model *m, struct exchange *x, const struct model_units *gone,
                          struct reply *r)
{
    const struct command *c = x->command;
    struct model_order *old = &m->orders[x->old], *first = &m->orders[x->first];
    int64_t credit = model_credit_for(old, x->held_price);
    int64_t refunded = count_money(m, x).refunded;
    uint32_t kept_shipped[ORDER_LINES_MAX] = {0};
    const struct model_units removable = model_removable(m, false);
    hand_over_shipped(m, x, kept_shipped);
    if (gone->count > 0) {
        model_date_write_off(m, x->old, false);
    }
    struct model_units released = {0}, taken = {0};
    model_units_add_order(m, &released, &x->kept);
    model_units_add_order(m, &taken, &x->next);
    for (int part = 0; part < m->skus_count; part++) {
        released.of[part] -= taken.of[part];
    }
    model_note_restock(m, old->sale, &released);
    model_leftover_change(m, old->sale, &released, 1);
    bool even = is_even(m, x);
    if (even) {
        take_over_prices(m, x);
    }
    int64_t goods = model_goods(&x->next);
    int64_t needed = keeps_units(m, x) ? model_credit_for(old, goods) : goods;
    int order = add_paid_order(m, x, credit < needed ? credit : needed);
    const struct model_order *o = &m->orders[order];
    struct refund_view back = {.total_amount = old->refunded};
    uint32_t written_off[ORDER_LINES_MAX] = {0};
    for (uint32_t i = 0; i < old->lines_count; i++) {
        written_off[i] = x->kept.lines[i].refunded - old->lines[i].refunded;
        back.quantity[i] = (int32_t)(old->lines[i].quantity - old->lines[i].refunded);
        back.total_quantity[i] = old->lines[i].refunded = old->lines[i].quantity;
    }
    model_note_write_off(m, x->old, written_off, false);
    old->replaced_by = first->replaced_by = o->id;
    model_consume(m, c, gone, &removable, old->id, c->order_exchange.by, STR_LITERAL("exchange"));
    model_set_status(m, x->old, ORDER_PAID);
    struct model_event *v = model_add_order_event(m, EVENT_ORDER_EXCHANGED, x->old);
    v->restocked = c->order_exchange.restock;
    v->refund = back;
    v->by_key = model_by_key(m, c);
    if (x->handed_over) {
        model_order_ended(m, x->old);
    }
    if (first != old) {
        model_update(m, x->first, c);
    }
    model_add_order_event(m, EVENT_ORDER_EXCHANGE_PLACED, order)->by_key = model_by_key(m, c);
    m->reached[PATH_SHIPPED_KEPT] +=
        model_change_shipped(m, order, kept_shipped, 1, SHIPMENT_EXCHANGE, c) != NULL;
    model_order_reply(o, r);
    r->created_ms = r->pay_by_ms = m->time;
    r->token = first->id;
    if (credit > needed && !even && model_paid_for(first, credit - needed) > refunded) {
        r->refunded_amount =
            model_refund_money(m, x->first, model_paid_for(first, credit - needed) - refunded, c,
                               STR_LITERAL("exchange"));
    }
    if (credit > needed && !even) {
        model_report_deduction(m, first,
                               model_paid_for(first, credit - needed) - r->refunded_amount, r);
    }
    m->reached[PATH_EXCHANGE_HANDED_OVER] += x->handed_over;
    m->reached[PATH_EXCHANGE_AGAIN] += first != old;
    m->reached[PATH_EXCHANGE_CHEAPER] += r->refunded_amount > 0;
    m->reached[PATH_EXCHANGE_NO_RESTOCK] += gone->count > 0;
}

static enum result check_outdated(struct model *m, const struct exchange *x, struct reply *r)
{
    const struct model_order *old = &m->orders[x->old];
    if (!model_row_is_suspect(m, old) || x->command->order_exchange.accept_outdated) {
        return RESULT_OK;
    }
    if (!x->by_buyer) {
        return model_refuse_outdated(m, old, r);
    }
    r->detail = EXCHANGE_ORDER_OUTDATED;
    return RESULT_EXCHANGE_NOT_ALLOWED;
}

enum result model_order_exchange(struct model *m, const struct command *c, struct reply *r)
{
    if (c->key.len == 0) {
        return RESULT_INVALID;
    }
    int old = model_settle(m, c->order_exchange.order);
    if (old < 0) {
        return model_unknown_order(m, c->order_exchange.order, r);
    }
    struct exchange x = {.command = c,
                         .old = old,
                         .first = old,
                         .by_buyer = model_sender(c).len > 0,
                         .paid = m->orders[old].status == ORDER_PAID};
    enum result refusal = x.by_buyer ? check_buyer(m, &x, r) : RESULT_OK;
    if (refusal != RESULT_OK || (refusal = check_old_order(m, &x, r)) != RESULT_OK ||
        (refusal = check_outdated(m, &x, r)) != RESULT_OK ||
        (refusal = describe_next(m, &x, r)) != RESULT_OK ||
        (refusal = check_user(m, &x, r)) != RESULT_OK) {
        return refusal;
    }
    const struct model_units gone = units_gone(m, &x);
    struct exchange priced = x; /* the claims of other sales depend on the final prices */
    if (is_even(m, &x)) {
        take_over_prices(m, &priced);
    }
    if ((refusal = model_check_stock(m, &priced.next, gone.count > 0 ? &x.kept : &m->orders[old],
                                     x.mention, r)) != RESULT_OK ||
        (refusal = check_price(m, &x, r)) != RESULT_OK ||
        (refusal = model_check_room(m, &x.next, r)) != RESULT_OK) {
        return refusal;
    }
    int events = model_has_shipped(&m->orders[old]) ? 6 : 4;
    if (x.paid && !model_room_beside_margin(m, events + gone.count)) {
        return RESULT_BACKLOG_FULL;
    }
    m->waived = waived_sum(m, &x);
    m->reached[PATH_EXCHANGE_BY_BUYER] += x.by_buyer;
    if (x.paid) {
        exchange_paid(m, &x, &gone, r);
    } else {
        m->reached[PATH_EXCHANGE_UNPAID]++;
        model_place_instead(m, old, &x.next, c, r);
    }
    return RESULT_OK;
}
