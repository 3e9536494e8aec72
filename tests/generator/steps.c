/* steps: chooses what happens next: one command, or a story. A story is a sequence that chance would hardly ever produce. */
#include <string.h>

#include "tests/generator/internal.h"

/* ---- stories; each returns how many commands it made, or 0 if the state does not allow it ---- */

/* Adjusts the stock of a SKU so that one unit is available. Returns how many commands that takes. */
static uint32_t leave_one_unit(struct generator *g, struct str sku, struct command *c)
{
    struct sku_view v;
    if (!engine_get_sku(g->engine, sku, &v) || v.available == 1) {
        return 0;
    }
    generator_command(g, COMMAND_STOCK_ADJUST, c);
    c->stock_adjust.sku = sku;
    c->stock_adjust.delta = 1 - v.available;
    return 1;
}

/* An order has expired, another buyer reserves the last unit of its SKU, and then its payment arrives. */
static uint32_t tell_resale(struct generator *g, struct command *out)
{
    struct order_view late;
    struct sale_view sale;
    if (!find_order(g, EXPIRED, false, NULL, &late) ||
        !engine_get_sale(g->engine, late.sale, &sale) ||
        sale.late_payment != LATE_PAYMENT_ACCEPT_IF_AVAILABLE) {
        return 0;
    }
    uint32_t count = leave_one_unit(g, late.lines[0].sku, out);
    struct command *place = &out[count++];
    generator_command(g, COMMAND_ORDER_PLACE, place);
    place->order_place.sale = late.sale;
    place->order_place.user = some_eligible_user(g, late.sale);
    place->order_place.lines_count = 1;
    place->order_place.lines[0] = (struct command_line){.sku = late.lines[0].sku, .quantity = 1};
    struct command *payment = &out[count++];
    generator_command(g, COMMAND_PAYMENT_APPLY, payment);
    pay_order(g, &late, payment);
    return count;
}

/* One unit is left, an unpaid order holds more, and somebody waits for two. The line hold then keeps the free unit. */
static uint32_t tell_wait_for_two(struct generator *g, struct command *out)
{
    struct order_view unpaid;
    if (g->format < 2 || !find_order(g, UNPAID, false, NULL, &unpaid)) {
        return 0;
    }
    uint32_t count = leave_one_unit(g, unpaid.lines[0].sku, out);
    struct command *entry = &out[count++];
    generator_command(g, COMMAND_LINE_ENTER, entry);
    entry->line.sale = unpaid.sale;
    entry->line.wish = (struct command_line){.sku = unpaid.lines[0].sku, .quantity = 2};
    return count;
}

/* A payment that was under way arrives with the wrong amount, and is returned. */
static uint32_t tell_wrong_debit(struct generator *g, const struct order_view *unpaid,
                                 struct command *out)
{
    generator_command(g, COMMAND_PAYMENT_APPLY, &out[1]);
    pay_order(g, unpaid, &out[1]);
    out[1].payment.amount = unpaid->amount / 2;
    generator_command(g, COMMAND_PAYMENT_PROGRESS, &out[0]);
    out[0].payment_progress.order = unpaid->id;
    out[0].payment_progress.payment = out[1].key;
    generator_command(g, COMMAND_PAYMENT_RETURNED, &out[2]);
    out[2].payment_returned.payment = out[1].key;
    return 3;
}

/* The buyer begins several payments for one order, and some of them fail. */
static uint32_t tell_many_attempts(struct generator *g, struct command *out)
{
    struct order_view unpaid;
    if (g->format < 5 || !find_order(g, UNPAID, false, NULL, &unpaid)) {
        return 0;
    }
    if (g->format >= 6 && one_in(g, 2)) {
        return tell_wrong_debit(g, &unpaid, out);
    }
    uint32_t first = below(g, PAYMENT_ATTEMPTS);
    for (uint32_t i = 0; i < GENERATOR_STEP_MAX; i++) {
        generator_command(g, COMMAND_PAYMENT_PROGRESS, &out[i]);
        out[i].payment_progress.order = unpaid.id;
        out[i].payment_progress.payment = usual_payment(g, (first + i) % PAYMENT_ATTEMPTS);
        out[i].payment_progress.failed = one_in(g, 5);
    }
    return GENERATOR_STEP_MAX;
}

/* The platform refunds a payment that must be returned. After another command, that refund fails. Since format 10, it may be
 * the refund of an order instead. */
static uint32_t tell_failed_refund(struct generator *g, struct command *out)
{
    struct return_view due;
    if (g->format >= 10 && one_in(g, 2)) {
        return tell_debt(g, out);
    }
    if (g->format < 3 || !find_return(g, &due)) {
        return 0;
    }
    uint32_t count = 0;
    struct command *refund = &out[count++];
    generator_command(g, COMMAND_PAYMENT_REFUNDED, refund);
    refund->payment_refunded.payment = due.payment;
    refund->payment_refunded.order = due.order;
    refund->payment_refunded.amount = one_in(g, 2) ? due.amount : due.amount / 2;
    refund->payment_refunded.as_of_ms = g->now_ms;
    memcpy(refund->payment_refunded.currency, due.currency, sizeof due.currency);
    generator_command(g, one_in(g, 2) ? COMMAND_PAYMENT_REPORT : COMMAND_PERSIST_ACK,
                      &out[count++]);
    struct command *failure = &out[count++];
    *failure = *refund;
    failure->payment_refunded.amount = 0;
    failure->payment_refunded.as_of_ms++;
    return count;
}

static const struct {
    uint8_t weight; /* in the default mix */
    uint32_t (*tell)(struct generator *g, struct command *out);
} stories[GENERATOR_WEIGHTS] = {
    [STORY_RESALE] = {.weight = 60, .tell = tell_resale},
    [STORY_WAIT_FOR_TWO] = {.weight = 3, .tell = tell_wait_for_two},
    [STORY_MANY_ATTEMPTS] = {.weight = 2, .tell = tell_many_attempts},
    [STORY_FAILED_REFUND] = {.weight = 3, .tell = tell_failed_refund},
};

/* ---- single commands ---- */

/* Replaces a kind that the format or the state makes pointless. */
static enum command_kind suitable_kind(struct generator *g, enum command_kind kind)
{
    struct sale_view sale;
    uint64_t ids[GENERATOR_ORDERS_MAX];
    if (one_in(g, 4) && find_sale(g, awaits_draw, &sale)) {
        return COMMAND_SALE_DRAW;
    }
    if (engine_hold(g->engine) != HOLD_REASON_NONE && uses(g, 9, 6)) {
        return COMMAND_HOLD_SET; /* Time must not stand still for long. */
    }
    if (g->format < 2 && kind == COMMAND_PAYMENT_REPORT) {
        kind = COMMAND_PAYMENT_APPLY;
    } else if (g->format < 2 && kind == COMMAND_PAYMENT_RETURNED) {
        kind = COMMAND_ORDER_REFUND;
    }
    uint32_t format = command_kind_format(kind);
    bool allowed =
        format <= g->format || kind == COMMAND_FORMAT_RAISE || (format == 5 && uses_format_5(g, 1));
    bool settles = kind == COMMAND_ORDER_CANCEL || kind == COMMAND_PAYMENT_APPLY ||
                   kind == COMMAND_PAYMENT_REPORT || kind == COMMAND_ORDER_REFUND;
    if (!allowed || (kind == COMMAND_ORDER_RECALL && !engine_has_database(g->engine)) ||
        (settles && g->orders.list(g->orders.context, ANY_STATUS, false, ids) == 0)) {
        kind = COMMAND_ORDER_PLACE;
    }
    if (kind == COMMAND_ORDER_PLACE && g->population.lenient &&
        !find_sale(g, is_not_closed, &sale) && (!has_catalogue(g) || one_in(g, 4))) {
        return COMMAND_SALE_PUT;
    }
    return kind;
}

uint32_t add_with_recalls(struct generator *g, const struct command *c, struct command *out)
{
    struct order_view o;
    uint32_t count = 0;
    if (g->format >= 2 && engine_has_database(g->engine) && !one_in(g, 3) &&
        read_order(g, command_order(c), &o)) {
        const uint64_t pair[] = {o.id, o.paid_with != 0 ? o.paid_with : o.replaced_by};
        for (size_t i = 0; i < ARRAY_COUNT(pair); i++) {
            if (!one_in(g, 8) && generator_recall(g, pair[i], &out[count])) {
                count++;
            }
        }
        bool takes_units = c->kind == COMMAND_ORDER_EXCHANGE || o.status == ORDER_EXPIRED;
        if (count > 0 && takes_units && generator_recall_user(g, o.id, c, &out[count])) {
            count++;
        }
    }
    out[count++] = *c;
    return count;
}

/* ---- the choice ---- */

static const uint8_t *default_mix(void)
{
    static uint8_t weights[GENERATOR_WEIGHTS];
    for (uint32_t kind = 1; kind <= COMMAND_KIND_MAX; kind++) {
        weights[kind] = default_weight((enum command_kind)kind);
    }
    for (uint32_t story = COMMAND_KIND_MAX + 1; story < GENERATOR_WEIGHTS; story++) {
        weights[story] = stories[story].weight;
    }
    return weights;
}

static uint32_t choose_by_weight(struct generator *g, const uint8_t *weights)
{
    uint32_t total = 0;
    for (uint32_t i = 0; i < GENERATOR_WEIGHTS; i++) {
        total += weights[i];
    }
    uint32_t at = below(g, total);
    uint32_t choice = 0;
    while (at >= weights[choice]) {
        at -= weights[choice++];
    }
    return choice;
}

uint32_t generator_step(struct generator *g, const uint8_t *weights,
                        struct command out[static GENERATOR_STEP_MAX])
{
    uint32_t count = 0;
    while (count == 0) {
        uint32_t choice = choose_by_weight(g, weights != NULL ? weights : default_mix());
        if (choice > COMMAND_KIND_MAX) {
            count = stories[choice].tell(g, out);
        } else {
            struct command c;
            generator_command(g, suitable_kind(g, (enum command_kind)choice), &c);
            if (has_catalogue(g)) {
                adapt_to_catalogue(g, &c);
            }
            count = add_with_recalls(g, &c, out);
        }
    }
    return count;
}
