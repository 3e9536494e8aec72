/* orders: commands that place, change, refund and exchange orders. */
#include "tests/generator/internal.h"

/* ---- what these commands share ---- */

int64_t goods_amount(const struct order_view *o)
{
    return o->amount - extras_sum(&o->extras);
}

/* Charges and discounts, some of which make the total zero or negative. */
void make_extras(struct generator *g, struct extras *x)
{
    static const int64_t amounts[] = {5, 5, 19, 120, 0, -3, -7, -10, -10, -20};
    x->count = one_in(g, 10) ? EXTRAS_MAX : 1 + below(g, is_hostile(g) ? EXTRAS_MAX : 2);
    for (uint32_t i = 0; i < x->count; i++) {
        int64_t amount = amounts[below(g, ARRAY_COUNT(amounts))];
        x->items[i].label = some_name(g, EXTRA_LABEL_SIZE_MAX);
        x->items[i].amount = generator_number(g, amount, amount,
                                              amount < 0 ? 1 - EXTRA_AMOUNT_MAX : EXTRA_AMOUNT_MAX);
    }
}

static void make_texts(struct generator *g, struct str texts[static ORDER_TEXT_COUNT])
{
    for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
        const struct order_text_rule *rule = &order_text_rules[i];
        bool used = i < g->population.order_texts && uses(g, rule->format, 3);
        texts[i] = used ? some_name(g, rule->size_max) : NO_TEXT;
    }
}

/* The agreed price is sometimes enough, and sometimes not. */
static struct command_price some_price(struct generator *g)
{
    if (!uses(g, 2, g->population.lenient ? 8 : 4)) {
        return (struct command_price){.agreed = false};
    }
    return (struct command_price){.agreed = true,
                                  .amount_max = generator_number(g, 0, 300, INT64_MAX)};
}

/* Order lines of offers of the sale. A SKU may repeat. Returns how many there are. */
static uint8_t new_lines(struct generator *g, struct str sale, struct command_line *lines)
{
    const struct generator_population *p = &g->population;
    struct sale_view v;
    bool largest = is_hostile(g) || one_in(g, 12);
    if (largest && engine_get_sale(g->engine, sale, &v) && v.offers_count >= p->lines_max) {
        for (uint32_t i = 0; i < p->lines_max; i++) {
            lines[i] = (struct command_line){.sku = keep(g, v.offers[i].sku), .quantity = 1};
        }
        return (uint8_t)p->lines_max;
    }
    uint32_t count = 1;
    if (one_in(g, p->contested ? 12 : 3)) {
        count += below(g, one_in(g, 4) ? p->lines_max : 4);
    }
    for (uint32_t i = 0; i < count; i++) {
        lines[i].sku = some_offer(g, sale, -1);
        lines[i].quantity = count <= 2 && one_in(g, p->contested ? 2 : 3) ? some_quantity(g, 5) : 1;
    }
    return (uint8_t)count;
}

/* Order lines that name some units of an order, and sometimes more than it has. After an exchange, a later order has the units. */
uint8_t own_lines(struct generator *g, const struct order_view *o, struct command_line *lines)
{
    struct order_view next;
    if (was_exchanged(o) && !one_in(g, 6) && read_order(g, o->replaced_by, &next)) {
        o = &next;
    }
    if (o->lines_count == 0 || one_in(g, 30)) {
        return new_lines(g, o->sale, lines);
    }
    uint32_t first = below(g, o->lines_count);
    uint32_t count = one_in(g, 3) ? 1 + below(g, o->lines_count > 4 ? o->lines_count : 4) : 1;
    for (uint32_t i = 0; i < count; i++) {
        lines[i].sku = o->lines[(first + i) % o->lines_count].sku;
        lines[i].quantity = one_in(g, 3) ? some_quantity(g, 3) : 1;
    }
    if (one_in(g, g->population.mistake_one_in)) {
        lines[count - 1].sku = UNKNOWN_SKU;
    }
    return (uint8_t)count;
}

/* Mostly the owner of the order. */
static struct str some_owner(struct generator *g, const struct order_view *o)
{
    return o->user.len == 0 || one_in(g, 5) ? some_user(g) : o->user;
}

/* The command is sent with a user's token. */
static void let_buyer_send(struct generator *g, const struct order_view *o, struct command *c)
{
    c->scope = join(g, STR_LITERAL("u:"), some_owner(g, o));
}

/* ---- the commands ---- */

void make_order(struct generator *g, struct command *c)
{
    struct command_order *o = &c->order_place;
    o->sale = some_sale(g);
    o->user = some_eligible_user(g, o->sale);
    o->lines_count = new_lines(g, o->sale, o->lines);
    o->or_line = o->lines_count == 1 && uses(g, 2, 3);
    o->price = some_price(g);
    make_texts(g, o->texts);
    if (!o->or_line && uses_format_5(g, 3)) {
        make_extras(g, &o->extras);
    }
}

void make_cancellation(struct generator *g, struct command *c)
{
    struct order_view o = some_order(g, UNPAID);
    c->order_cancel.order = o.id;
    c->order_cancel.user = one_in(g, 2) ? some_owner(g, &o) : NO_TEXT;
    if (uses(g, 2, 2)) {
        c->order_cancel.lines_count = own_lines(g, &o, c->order_cancel.lines);
    }
    if (one_in(g, 4)) {
        let_buyer_send(g, &o, c);
    }
}

void make_replacement(struct generator *g, struct command *c)
{
    struct order_view o = some_order(g, UNPAID);
    struct command_line *lines = c->order_replace.lines;
    c->order_replace.order = o.id;
    c->order_replace.user = one_in(g, 3) ? some_owner(g, &o) : NO_TEXT;
    c->order_replace.lines_count =
        one_in(g, 2) ? new_lines(g, o.sale, lines) : own_lines(g, &o, lines);
    c->order_replace.price = some_price(g);
    make_texts(g, c->order_replace.texts);
}

void make_extension(struct generator *g, struct command *c)
{
    struct order_view o = some_order(g, UNPAID);
    c->order_extend.order = o.id;
    if (one_in(g, 2)) {
        c->order_extend.extend_ms = one_in(g, 20) ? DURATION_MS_MAX : some_duration(g);
        return;
    }
    int64_t left_ms = o.status == ORDER_PENDING_PAYMENT ? o.pay_by_ms - g->now_ms : 0;
    c->order_extend.pay_by_ms = some_time(g, left_ms - 20, left_ms + g->population.timeout_ms);
}

void make_reference(struct generator *g, struct command *c)
{
    c->order_reference.order = some_order(g, ANY_STATUS).id;
    c->order_reference.reference = one_in(g, 4) ? NO_TEXT : some_name(g, REFERENCE_SIZE_MAX);
}

/* Sometimes the new extras are those that a rejected payment for the order included. */
static void change_extras(struct generator *g, struct command *c)
{
    struct extras *x = &c->order_describe.extras;
    struct return_view rejected;
    struct order_view o;
    c->order_describe.sets_extras = true;
    make_extras(g, x);
    if (one_in(g, 4)) {
        x->count = 0;
        return;
    }
    for (int tries = 0; tries < 4 && find_return(g, &rejected); tries++) {
        if (read_order(g, rejected.order, &o) && o.status == ORDER_PENDING_PAYMENT) {
            c->order_describe.order = o.id;
            x->count = 1;
            x->items[0].amount = rejected.amount - goods_amount(&o);
            return;
        }
    }
}

void make_description(struct generator *g, struct command *c)
{
    if (g->format >= 6 && one_in(g, 4)) {
        c->order_describe.order = some_order(g, ANY_STATUS).id;
        c->order_describe.sets_exchanges = true;
        c->order_describe.exchanges_closed = !one_in(g, 3);
        return;
    }
    bool sets_extras = g->format >= 5 ? !one_in(g, 4) : uses_format_5(g, 1);
    c->order_describe.order = some_order(g, sets_extras ? UNPAID : ANY_STATUS).id;
    if (sets_extras) {
        change_extras(g, c);
    }
    if (!sets_extras || one_in(g, 2)) {
        c->order_describe.given = 1 + below(g, (1u << g->population.order_texts) - 1);
    }
    make_texts(g, c->order_describe.texts);
    for (uint32_t i = 0; i < ORDER_TEXT_COUNT; i++) {
        if ((c->order_describe.given >> i & 1) == 0) {
            c->order_describe.texts[i] = NO_TEXT;
        }
    }
}

/* A request can leave out the fields that have their default value. */
static void omit_defaults(struct generator *g, struct command *c, bool restock_is_default,
                          bool shipped_first)
{
    if (restock_is_default && uses(g, 10, 3)) {
        c->omitted |= COMMAND_FIELD_RESTOCK;
    }
    if (!shipped_first && uses(g, 10, 2)) {
        c->omitted |= COMMAND_FIELD_SHIPPED;
    }
}

/* It refunds money, some units, both, or all that is left. */
static void fill_refund(struct generator *g, struct command *c)
{
    bool only_restocks = uses(g, 6, 6);
    struct order_view o = some_order(g, only_restocks ? 1u << ORDER_REFUNDED : PAID);
    c->order_refund.order = o.id;
    c->order_refund.reason = some_prose(g, REASON_SIZE_MAX);
    c->order_refund.by = some_by(g);
    c->order_refund.accept_outdated = g->format >= 9 && one_in(g, 3);
    c->order_refund.shipped_first = uses(g, 9, 2);
    if (only_restocks) {
        c->order_refund.lines_count = own_lines(g, &o, c->order_refund.lines);
        c->order_refund.restock = c->order_refund.no_money = true;
        return;
    }
    if (uses(g, 2, 4)) {
        c->order_refund.amount = generator_number(g, 1, 60, INT64_MAX);
        c->order_refund.goodwill = uses(g, 8, 2);
        return;
    }
    c->order_refund.restock = one_in(g, 2);
    if (g->format >= 2 && !one_in(g, 3)) {
        c->order_refund.lines_count = own_lines(g, &o, c->order_refund.lines);
    }
    if (c->order_refund.lines_count > 0 && uses(g, 6, 3)) {
        c->order_refund.no_money = one_in(g, 3);
        if (!c->order_refund.no_money) {
            c->order_refund.amount =
                o.amount > 0 && one_in(g, 4) ? o.amount : generator_number(g, 1, 60, INT64_MAX);
        }
    }
}

void make_refund(struct generator *g, struct command *c)
{
    fill_refund(g, c);
    omit_defaults(g, c, !c->order_refund.restock, c->order_refund.shipped_first);
    if (c->order_refund.lines_count == 0 && c->order_refund.amount > 0 && uses(g, 10, 2)) {
        c->omitted |= COMMAND_FIELD_ADDITIONAL;
    }
}

/* The order lines of the order, some with another SKU or quantity, and sometimes one more or one less. */
static uint8_t changed_lines(struct generator *g, const struct order_view *o,
                             struct command_line *lines)
{
    if (o->lines_count == 0 || one_in(g, 12)) {
        return new_lines(g, o->sale, lines);
    }
    uint32_t count = o->lines_count;
    if (count < g->population.lines_max && one_in(g, 6)) {
        count++;
    } else if (count > 1 && one_in(g, 4)) {
        count--;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct line_view *old = &o->lines[i % o->lines_count];
        lines[i].sku = one_in(g, 4) ? old->sku : some_offer(g, o->sale, old->unit_price);
        lines[i].quantity = one_in(g, 4) ? some_quantity(g, 3) : old->quantity;
    }
    return (uint8_t)count;
}

/* An exchange, a hand-over to another user, or both. */
static void fill_exchange(struct generator *g, struct command *c)
{
    struct order_view o = some_order(g, one_in(g, 5) ? UNPAID : PAID);
    struct order_view next;
    if (!one_in(g, 6) && read_order(g, o.replaced_by, &next)) {
        o = next;
    }
    c->order_exchange.order = o.id;
    c->order_exchange.by = some_by(g);
    c->order_exchange.restock = true;
    c->order_exchange.shipped_first = uses(g, 9, 2);
    if (!one_in(g, 5)) {
        c->order_exchange.lines_count = changed_lines(g, &o, c->order_exchange.lines);
    }
    if (one_in(g, 3)) {
        let_buyer_send(g, &o, c);
        if (c->order_exchange.lines_count > 0 && !one_in(g, 8)) {
            return; /* buyers may not use the options below */
        }
    }
    c->order_exchange.waive_difference = !one_in(g, 3);
    c->order_exchange.restock = !one_in(g, 3);
    c->order_exchange.accept_outdated = g->format >= 9 && one_in(g, 3);
    if (c->order_exchange.lines_count == 0 || one_in(g, 6)) {
        c->order_exchange.user = some_user(g);
    }
}

void make_exchange(struct generator *g, struct command *c)
{
    fill_exchange(g, c);
    omit_defaults(g, c, c->order_exchange.restock, c->order_exchange.shipped_first);
}

/* ---- repetitions ---- */

/* Swaps two order lines, and sometimes splits one. */
static void rephrase_lines(struct generator *g, struct command_line *lines, uint8_t *count)
{
    if (*count == 0) {
        return;
    }
    uint32_t from = below(g, *count);
    uint32_t to = below(g, *count);
    const struct command_line line = lines[from];
    lines[from] = lines[to];
    lines[to] = line;
    bool has_room = *count != OFFERED_LINES_MAX && *count < ORDER_LINES_MAX;
    if (line.quantity > 1 && has_room && one_in(g, 2)) {
        lines[to].quantity--;
        lines[*count] = line;
        lines[(*count)++].quantity = 1;
    }
    if (line.has_price && one_in(g, 4)) {
        lines[to].unit_price /= 2;
    }
}

void generator_rephrase(struct generator *g, struct command *c)
{
    if (c->kind == COMMAND_ORDER_PLACE && !c->order_place.or_line && one_in(g, 2)) {
        rephrase_lines(g, c->order_place.lines, &c->order_place.lines_count);
    } else if (c->kind == COMMAND_ORDER_REPLACE && one_in(g, 2)) {
        rephrase_lines(g, c->order_replace.lines, &c->order_replace.lines_count);
    } else if (c->kind == COMMAND_ORDER_CANCEL) {
        rephrase_lines(g, c->order_cancel.lines, &c->order_cancel.lines_count);
    } else if (c->kind == COMMAND_ORDER_REFUND) {
        rephrase_lines(g, c->order_refund.lines, &c->order_refund.lines_count);
    } else if (c->kind == COMMAND_ORDER_EXCHANGE) {
        rephrase_lines(g, c->order_exchange.lines, &c->order_exchange.lines_count);
    } else if (c->kind == COMMAND_ORDER_SHIP || c->kind == COMMAND_ORDER_UNSHIP) {
        rephrase_lines(g, c->order_ship.lines, &c->order_ship.lines_count);
    }
}
