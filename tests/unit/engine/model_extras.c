/* The extras of an order, and what its units are worth. */
#include "tests/unit/engine/model_parts.h"

#include "tests/unit/engine/model_commands.h"

int64_t model_goods(const struct model_order *o)
{
    int64_t amount = 0;
    for (uint32_t i = 0; i < o->lines_count; i++) {
        amount += o->lines[i].price * (int64_t)o->lines[i].quantity;
    }
    return amount;
}

int64_t model_extras_sum(const struct extras *x)
{
    int64_t sum = 0;
    for (uint32_t i = 0; i < x->count; i++) {
        sum += x->items[i].amount;
    }
    return sum;
}

bool model_same_extras(const struct extras *a, const struct extras *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++) {
        same = a->items[i].amount == b->items[i].amount &&
               str_equal(a->items[i].label, b->items[i].label);
    }
    return same;
}

void model_set_extras(struct model_order *o, const struct extras *x)
{
    o->extras = *x;
    o->had_extras = o->had_extras || x->count > 0;
    o->amount = model_goods(o) + model_extras_sum(x);
}

bool model_is_outdated(const struct model *m, const struct command *c, uint64_t paid)
{
    uint64_t id = c->payment.order, since = c->payment.order_version;
    uint64_t inherited = 0;
    if (since == 0 && m->format >= 10 && c->kind == COMMAND_PAYMENT_REPORT &&
        c->payment.has_extras) {
        since = 1;
    }
    for (int at; since != 0 && (at = model_find_order(m, id)) >= 0; since = 1) {
        uint64_t version = m->orders[at].extras_version;
        if (version > since && version != inherited) {
            return true;
        }
        inherited = m->format >= 7 ? version : 0;
        id = id != paid ? m->orders[at].replaced_by : 0;
    }
    return false;
}

bool model_buyer_outdates_charges(struct model *m, const struct command *c,
                                  const struct model_order *was, const struct model_order *o)
{
    const char *currency = o->currency[0] != '\0' ? o->currency : m->sales[o->sale].now.currency;
    bool same_cost = model_goods(o) == model_goods(was) && strcmp(currency, was->currency) == 0;
    bool has_charge = false;
    for (uint32_t i = 0; i < was->extras.count; i++) {
        has_charge = has_charge || was->extras.items[i].amount >= 0;
    }
    bool outdates = m->format >= 10 && model_sender(c).len > 0 && has_charge && !same_cost;
    m->reached[PATH_BUYER_OUTDATES_CHARGES] += outdates;
    return outdates;
}

bool model_brings_extras(const struct model *m, const struct model_order *o,
                         const struct command *c)
{
    return m->format >= 5 && c->kind == COMMAND_PAYMENT_REPORT && c->payment.has_extras &&
           !o->was_free && !c->payment.is_outdated &&
           model_goods(o) + model_extras_sum(&c->payment.extras) == c->payment.amount;
}

bool model_payment_fits(const struct model *m, const struct model_order *o, const struct command *c)
{
    return strcmp(c->payment.currency, o->currency) == 0 &&
           (c->payment.amount == o->amount || model_brings_extras(m, o, c));
}

/* Of the goods of an order, so much was not paid: the price bears its share. Rounded down. */
static int64_t less_share(const struct model_order *o, int64_t price, int64_t not_paid)
{
    __extension__ typedef __int128 wide;
    int64_t goods = model_goods(o);
    if (not_paid == 0) {
        return price;
    }
    return goods > 0 && not_paid < goods ? (int64_t)((wide)price * (goods - not_paid) / goods) : 0;
}

int64_t model_credit_for(const struct model_order *o, int64_t price)
{
    bool waived = o->paid_with != 0 && o->extras.count == 2;
    return less_share(o, price, waived ? -o->extras.items[1].amount : 0);
}

int64_t model_paid_for(const struct model_order *o, int64_t price)
{
    int64_t discounts = 0;
    for (uint32_t i = 0; i < o->extras.count; i++) {
        discounts -= o->extras.items[i].amount < 0 ? o->extras.items[i].amount : 0;
    }
    return less_share(o, price, discounts);
}
