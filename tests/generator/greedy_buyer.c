/* greedy_buyer: the commands of a user token: order, cancel, replace, exchange, ask for eligibility, enter and leave a waiting line.
 * The buyers read prices and stock, and choose quantities at the edge of what these allow. */
#include "tests/generator/greedy.h"
#include "tests/generator/internal.h"

#define QUANTITY_USUAL 3

static void begin_as_user(struct generator *g, enum command_kind kind, struct str user,
                          struct command *c)
{
    *c = (struct command){.kind = kind, .scope = join(g, STR_LITERAL("u:"), user)};
    c->key = new_key(g);
}

/* Mostly a few units; else all that are free, one more, or one more than unpaid orders could add. */
static struct command_line some_wish(struct generator *g, const struct sale_view *sale)
{
    const struct offer_view *offer = &sale->offers[below(g, sale->offers_count)];
    int64_t quantity = one_in(g, 2) ? 1 : some_quantity(g, QUANTITY_USUAL);
    if (one_in(g, 3)) {
        quantity = offer->available + offer->oversell_allowance + below(g, 2);
        quantity += one_in(g, 2) ? offer->reserved : 0;
    }
    if (quantity < 1 || quantity > QUANTITY_MAX) {
        quantity = 1;
    }
    return (struct command_line){.sku = keep(g, offer->sku), .quantity = (uint32_t)quantity};
}

static uint8_t some_basket(struct generator *g, const struct sale_view *sale,
                           struct command_line *lines)
{
    uint8_t count = (uint8_t)(one_in(g, 2) ? 1 : 2 + below(g, 2));
    for (uint8_t i = 0; i < count; i++) {
        lines[i] = some_wish(g, sale);
        if (count > 1 && !one_in(g, 4)) {
            lines[i].quantity = 1;
        }
    }
    return count;
}

/* ---- orders ---- */

static uint32_t place(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view sale;
    if (!find_sale(g, is_not_closed, &sale)) {
        return 0;
    }
    struct str user = some_user(g);
    struct command_order *o = &out->order_place;
    begin_as_user(g, COMMAND_ORDER_PLACE, user, out);
    o->sale = sale.id;
    o->user = user;
    o->lines_count = some_basket(g, &sale, o->lines);
    o->or_line = (features & GREEDY_LINES) != 0 && o->lines_count == 1 && one_in(g, 3);
    return 1;
}

/* A free order is paid when it is placed, and can still be cancelled. */
static uint32_t cancel(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    (void)features;
    if (!find_order(g, one_in(g, 4) ? PAID : UNPAID, false, NULL, &o)) {
        return 0;
    }
    begin_as_user(g, COMMAND_ORDER_CANCEL, o.user, out);
    out->order_cancel.order = o.id;
    out->order_cancel.user = o.user;
    if (one_in(g, 2)) {
        out->order_cancel.lines_count = 1;
        out->order_cancel.lines[0].sku = o.lines[below(g, o.lines_count)].sku;
        out->order_cancel.lines[0].quantity = 1;
    }
    return 1;
}

static uint32_t replace(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    (void)features;
    if (!find_order(g, UNPAID, false, NULL, &o)) {
        return 0;
    }
    begin_as_user(g, COMMAND_ORDER_REPLACE, o.user, out);
    out->order_replace.order = o.id;
    out->order_replace.user = o.user;
    out->order_replace.lines_count = bargain_lines(g, &o, out->order_replace.lines);
    return out->order_replace.lines_count > 0 ? 1 : 0;
}

/* ---- exchanges ---- */

int64_t offer_price(const struct sale_view *sale, const struct line_view *line)
{
    for (uint32_t i = 0; i < sale->offers_count; i++) {
        if (str_equal(sale->offers[i].sku, line->sku)) {
            return sale->offers[i].unit_price;
        }
    }
    return line->unit_price;
}

/* Some order lines stay. The others are given for as many units of one offer as they are worth, today or when they were ordered. */
uint8_t bargain_lines(struct generator *g, const struct order_view *o, struct command_line *lines)
{
    struct sale_view sale;
    uint8_t count = 0;
    int64_t worth = 0;
    if (!engine_get_sale(g->engine, o->sale, &sale)) {
        return 0;
    }
    if (sale.catalogue) { /* it has no prices to compare */
        lines[0] = (struct command_line){.sku = some_cart_sku(g), .quantity = 1};
        return 1;
    }
    bool today = !one_in(g, 3);
    for (const struct line_view *l = o->lines; l < o->lines + o->lines_count; l++) {
        uint32_t held = l->quantity - l->refunded;
        uint32_t kept = count + 1u < g->population.lines_max ? below(g, held + 1) : 0;
        if (kept > 0) {
            lines[count++] = (struct command_line){.sku = l->sku, .quantity = kept};
        }
        worth += (held - kept) * (today ? offer_price(&sale, l) : l->unit_price);
    }
    if (count > 0 && one_in(g, 8)) {
        return count;
    }
    const struct offer_view *offer = &sale.offers[below(g, sale.offers_count)];
    for (int tries = 0; tries < 3 && offer->unit_price > 0 && worth % offer->unit_price != 0;
         tries++) {
        offer = &sale.offers[below(g, sale.offers_count)];
    }
    int64_t quantity = offer->unit_price > 0 ? worth / offer->unit_price : 0;
    if (quantity < 1 || quantity > QUANTITY_MAX) {
        quantity = some_quantity(g, QUANTITY_USUAL);
    }
    lines[count++] =
        (struct command_line){.sku = keep(g, offer->sku), .quantity = (uint32_t)quantity};
    return count;
}

bool holds_units(const struct order_view *o)
{
    return o->replaced_by == 0;
}

bool find_greedy_order(struct generator *g, uint32_t features, uint32_t statuses,
                       struct order_view *out)
{
    bool archived = (features & GREEDY_RETENTION) != 0 && statuses != UNPAID && one_in(g, 2);
    return (archived && find_order(g, statuses, true, holds_units, out)) ||
           find_order(g, statuses, false, holds_units, out);
}

static uint32_t exchange(struct generator *g, uint32_t features, struct command *out)
{
    struct order_view o;
    if (!find_greedy_order(g, features, one_in(g, 5) ? UNPAID : PAID, &o)) {
        return 0;
    }
    begin_as_user(g, COMMAND_ORDER_EXCHANGE, o.user, out);
    out->order_exchange.order = o.id;
    out->order_exchange.restock = true;
    out->order_exchange.lines_count = bargain_lines(g, &o, out->order_exchange.lines);
    return out->order_exchange.lines_count > 0 ? 1 : 0;
}

/* ---- eligibility and waiting lines ---- */

static uint32_t ask_for_eligibility(struct generator *g, uint32_t features, struct command *out)
{
    struct str user = some_user(g);
    (void)features;
    begin_as_user(g, COMMAND_ELIGIBILITY_GRANT, user, out);
    out->eligibility.sale = some_sale(g);
    out->eligibility.user = user;
    return 1;
}

static void make_entry(struct generator *g, const struct sale_view *sale, struct str user,
                       struct command *c)
{
    begin_as_user(g, COMMAND_LINE_ENTER, user, c);
    c->line.sale = sale->id;
    c->line.user = user;
    c->line.wish = some_wish(g, sale);
}

static uint32_t enter(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view sale;
    (void)features;
    if (!find_sale(g, is_not_closed, &sale)) {
        return 0;
    }
    make_entry(g, &sale, some_user(g), out);
    return 1;
}

static bool keeps_units(const struct sale_view *sale)
{
    return sale->phase == SALE_OPEN && sale->line_hold_ms > 0;
}

/* One buyer orders the rest of an offer. Another waits for several units, and a third for one. */
static uint32_t rush(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view sale;
    uint32_t count = 0;
    (void)features;
    if (!find_sale(g, keeps_units, &sale)) {
        return 0;
    }
    const struct offer_view *offer = &sale.offers[below(g, sale.offers_count)];
    if (offer->reserved < 1 || offer->available > QUANTITY_MAX) {
        return 0;
    }
    const int64_t quantities[] = {offer->available, 2 + below(g, 2), 1};
    for (size_t i = 0; i < ARRAY_COUNT(quantities); i++) {
        if (quantities[i] > 0) {
            struct command *c = &out[count++];
            struct str user = some_user(g);
            begin_as_user(g, COMMAND_ORDER_PLACE, user, c);
            c->order_place.sale = sale.id;
            c->order_place.user = user;
            c->order_place.or_line = true;
            c->order_place.lines_count = 1;
            c->order_place.lines[0].sku = keep(g, offer->sku);
            c->order_place.lines[0].quantity = (uint32_t)quantities[i];
        }
    }
    return count;
}

static bool has_entries(const struct sale_view *sale)
{
    return sale->waiting > 0;
}

/* A buyer gives back one unit of a sold-out offer that the first entry wants several of. */
static uint32_t trickle(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view sale;
    struct entry_view first;
    struct order_view o;
    struct sku_view sku;
    uint64_t cursor = 0;
    (void)features;
    if (!find_sale(g, has_entries, &sale) ||
        engine_list_entries(g->engine, sale.id, &cursor, &first, 1) == 0 || first.quantity == 1 ||
        !engine_get_sku(g->engine, first.sku, &sku) || sku.available > 0 ||
        !find_order(g, UNPAID, false, NULL, &o)) {
        return 0;
    }
    begin_as_user(g, COMMAND_ORDER_CANCEL, o.user, out);
    out->order_cancel.order = o.id;
    out->order_cancel.user = o.user;
    out->order_cancel.lines_count = 1;
    out->order_cancel.lines[0] = (struct command_line){.sku = keep(g, first.sku), .quantity = 1};
    return 1;
}

/* The buyer often enters again, or an accomplice does. */
static uint32_t leave(struct generator *g, uint32_t features, struct command *out)
{
    struct sale_view sale;
    (void)features;
    if (!find_sale(g, has_entries, &sale)) {
        return 0;
    }
    struct str user = some_waiting_user(g, sale.id);
    begin_as_user(g, COMMAND_LINE_LEAVE, user, out);
    out->line.sale = sale.id;
    out->line.user = user;
    if (one_in(g, 3)) {
        return 1;
    }
    make_entry(g, &sale, one_in(g, 3) ? some_user(g) : user, &out[1]);
    return 2;
}

/* ---- the choice ---- */

uint32_t make_greedy_move(struct generator *g, uint32_t features, const struct greedy_move *moves,
                          size_t count, struct command *out)
{
    uint32_t total = 0;
    for (size_t i = 0; i < count; i++) {
        total += moves[i].weight;
    }
    const struct greedy_move *move = moves;
    for (uint32_t at = below(g, total); at >= move->weight; move++) {
        at -= move->weight;
    }
    return (move->needs & ~features) == 0 ? move->make(g, features, out) : 0;
}

uint32_t generator_greedy_step(struct generator *g, uint32_t features,
                               struct command out[static GENERATOR_STEP_MAX])
{
    static const struct greedy_move moves[] = {
        {.weight = 16, .make = place},
        {.weight = 5, .make = cancel},
        {.weight = 3, .make = replace},
        {.weight = 14, .make = exchange, .needs = GREEDY_BUYER_EXCHANGES},
        {.weight = 2, .make = ask_for_eligibility},
        {.weight = 12, .make = enter, .needs = GREEDY_LINES},
        {.weight = 8, .make = rush, .needs = GREEDY_LINES | GREEDY_HOLDS},
        {.weight = 16, .make = trickle, .needs = GREEDY_LINES | GREEDY_HOLDS},
        {.weight = 6, .make = leave, .needs = GREEDY_LINES},
        {.weight = 50, .make = make_staff_move},
    };
    CHECK(g->prng != NULL); /* after its end, a script would choose the same move for ever */
    uint32_t count = 0;
    while (count == 0) {
        count = make_greedy_move(g, features, moves, ARRAY_COUNT(moves), out);
    }
    if (count > 1 || command_order(out) == 0) {
        return count;
    }
    const struct command c = *out;
    return add_with_recalls(g, &c, out);
}
