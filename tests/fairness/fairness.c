/* Observes a batch, and gives each property what it needs.
 *
 * The engine ends what is overdue, answers each command, and then gives turns. The checker reads the state at each reply, which
 * is also the state before the next command, and again after the batch. It learns of turns from the entries that have become
 * orders, because a cluster without a database keeps no events. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/fairness/internal.h"

static const struct {
    const char *name;
    uint32_t format;
} rules[FAIRNESS_RULES] = {
    [PROGRESS_NO_HOLD] = {.name = "progress/no-hold", .format = 6},
    [PROGRESS_UNFILLABLE] = {.name = "progress/unfillable", .format = 6},
    [PROGRESS_OVERDUE] = {.name = "progress/overdue", .format = 6},
    [PROGRESS_REFUSED] = {.name = "progress/refused", .format = 6},
    [PROGRESS_BLOCKED] = {.name = "progress/blocked", .format = 7},
    [VALUE_UNPAID_ORDER] = {.name = "value/unpaid-order", .format = 6},
    [VALUE_REPRICED] = {.name = "value/repriced", .format = 6},
    [VALUE_MORE_UNITS] = {.name = "value/more-units", .format = 6},
    [VALUE_CREATED] = {.name = "value/created", .format = 6},
    [VALUE_REFUND] = {.name = "value/refund", .format = 6},
    [VALUE_SWAP] = {.name = "value/swap", .format = 6},
    [VALUE_HELD_MONEY] = {.name = "value/held-money", .format = 7},
    [VALUE_REFUNDED_MONEY] = {.name = "value/refunded-money", .format = 7},
    [VALUE_RETURN] = {.name = "value/return", .format = 7},
    [VALUE_GIFTS] = {.name = "value/gifts", .format = 7},
    [VALUE_CLOSED_GIFT] = {.name = "value/closed-gift", .format = 7},
    [ORDER_DIRECT] = {.name = "order/direct", .format = 6},
    [ORDER_TURN] = {.name = "order/turn", .format = 6},
    [ORDER_EXCHANGE] = {.name = "order/exchange", .format = 6},
    [ORDER_EXCHANGE_EARLY] = {.name = "order/exchange-early", .format = 6},
    [ORDER_HOLD] = {.name = "order/hold", .format = 6},
    [ORDER_HOLD_PAUSED] = {.name = "order/hold-paused", .format = 7},
    [ORDER_NEXT_SALE] = {.name = "order/next-sale", .format = 7},
    [ORDER_CART] = {.name = "order/cart", .format = 10},
    [LIMITS_EXCEEDED] = {.name = "limits/exceeded", .format = 6},
    [LIMITS_OVER_TIME] = {.name = "limits/over-time", .format = 7},
    [LIMITS_REFUSED] = {.name = "limits/refused", .format = 6},
};

const char *fairness_rule_name(enum fairness_rule rule)
{
    return rules[rule].name;
}

uint32_t fairness_rule_format(enum fairness_rule rule)
{
    return rules[rule].format;
}

struct fairness *fairness_create(struct fairness_options options)
{
    struct fairness *f = calloc(1, sizeof *f);
    CHECK(f != NULL);
    f->options = options;
    return f;
}

void fairness_destroy(struct fairness *f)
{
    if (f == NULL) {
        return;
    }
    free(f->entries);
    free(f->clocks);
    free(f->costs);
    free(f->sales);
    free(f->in_memory.items);
    free(f->departed.items);
    free(f);
}

uint64_t fairness_decisions(const struct fairness *f, enum fairness_rule rule)
{
    return f->decisions[rule];
}

bool is_enforced(const struct fairness *f, enum fairness_rule rule)
{
    return engine_format(f->engine) + (f->options.checks_ahead ? 1 : 0) >= rules[rule].format;
}

void require(struct fairness *f, enum fairness_rule rule, bool holds, const char *format, ...)
{
    if (!is_enforced(f, rule)) {
        return;
    }
    f->decisions[rule]++;
    if (holds) {
        return;
    }
    char text[512];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    f->options.report(f->options.context, rule, text);
}

void *array_grow(void *items, size_t count, size_t item_size)
{
    void *grown = realloc(items, (count + 1) * item_size);
    CHECK(grown != NULL);
    return grown;
}

/* Reads the state, and checks the rules that hold at all times. changed_order: that of the last command, or 0. */
static void observe(struct fairness *f, bool staff_changed_stock, uint64_t changed_order)
{
    struct order_view order;
    entries_read(f);
    for (size_t i = 0; i < f->entries_count; i++) {
        if (f->entries[i].state == ENTRY_ORDERED) {
            ledger_add(f, f->entries[i].order);
        }
    }
    pools_read(f);
    leftovers_begin(f);
    ledger_update(f);
    if (changed_order != 0 && engine_get_order(f->engine, changed_order, &order)) {
        leftovers_note_write_offs(f, order.sale);
    }
    leftovers_end(f, staff_changed_stock);
    holds_check(f);
}

/* ---- commands ---- */

static void read_next_command(struct fairness *f)
{
    const void *bytes;
    size_t size;
    if (batch_next(&f->batch, &bytes, &size) == 1) {
        CHECK(command_decode(&f->command, bytes, size) == 0);
        holding_read(f->engine, command_order(&f->command), &f->before);
    }
}

static bool is_payment(const struct command *c)
{
    return c->kind == COMMAND_PAYMENT_APPLY || c->kind == COMMAND_PAYMENT_REPORT;
}

/* A payment for an order that held no units. If it was sent in time, it is exempt from every rule. */
static void check_late_payment(struct fairness *f, const struct holding *after)
{
    int64_t paid_ms = f->command.payment.paid_ms;
    bool sent_in_time = (paid_ms != 0 ? paid_ms : engine_time_ms(f->engine)) < after->pay_by_ms;
    if (after->status == ORDER_PAID && !sent_in_time) {
        struct taken taken;
        taken.count = 0;
        taken_add(f->engine, &taken, after, 1);
        limits_check_order(f, NULL, after);
        if (!f->command.payment.accept_late) {
            order_check_cart(f, after, &taken);
            leftovers_check_taken(f, after, &taken);
        }
    } else if (after->status == ORDER_REFUND_DUE && f->before.id == after->id &&
               f->before.status == ORDER_EXPIRED) {
        refusals_check_late_payment(f);
    }
}

/* is_new: the order in the reply held no units before. */
static void check_order_command(struct fairness *f, const struct reply *reply, bool is_new)
{
    struct holding after;
    struct taken taken;
    holding_read(f->engine, reply->order, &after);
    taken.count = 0;
    taken_add(f->engine, &taken, &after, 1);
    taken_add(f->engine, &taken, &f->before, -1);
    if (f->command.kind == COMMAND_ORDER_EXCHANGE) {
        pools_add_write_offs(f, &taken);
    }
    order_check_command(f, &after, &taken);
    value_check_command(f, &after, reply);
    money_check_gifts(f, &after);
    progress_note_taken(f, &taken);
    if (is_new && is_payment(&f->command)) {
        check_late_payment(f, &after);
    } else if (is_new && after.count > 0) {
        limits_check_order(f, f->before.id != 0 ? &f->before : NULL, &after);
    }
    if (f->command.kind == COMMAND_ORDER_EXCHANGE && command_is_of_user(&f->command)) {
        leftovers_check_taken(f, &after, &taken);
    }
}

/* Whether money has come back for an order that was refunded in full, or may have been. After a count, that order takes its units
 * from the free ones. */
static bool revives_order(const struct fairness *f, const struct reply *reply)
{
    return f->command.kind == COMMAND_PAYMENT_REFUNDED && reply->amount < 0 &&
           (f->before.id != reply->order || f->before.status == ORDER_REFUNDED);
}

/* Notes what the next observation needs to know of a command that has succeeded. */
static void note_success(struct fairness *f, const struct reply *reply)
{
    const struct command *c = &f->command;
    entries_add(f, reply);
    ledger_add(f, reply->order);
    if (c->kind == COMMAND_SKU_PUT) {
        pools_add(f, c->sku_put.sku);
    } else if (c->kind == COMMAND_SALE_PUT) {
        leftovers_note_put(f, c->sale_put.id);
    }
    if (c->kind == COMMAND_FORMAT_RAISE || c->kind == COMMAND_SALE_DRAW ||
        revives_order(f, reply) || (is_payment(c) && c->payment.paid_ms != 0)) {
        holds_forget(f);
    }
}

static void check_success(struct fairness *f, const struct reply *reply)
{
    const uint64_t of_orders = 1ull << COMMAND_ORDER_PLACE | 1ull << COMMAND_ORDER_CANCEL |
                               1ull << COMMAND_ORDER_REPLACE | 1ull << COMMAND_ORDER_EXCHANGE |
                               1ull << COMMAND_ORDER_REFUND | 1ull << COMMAND_PAYMENT_APPLY |
                               1ull << COMMAND_PAYMENT_REPORT;
    const uint64_t of_stock = 1ull << COMMAND_STOCK_ADJUST | 1ull << COMMAND_STOCK_COUNT |
                              1ull << COMMAND_STOCK_WRITE_OFF;
    const uint64_t of_staff = of_stock | 1ull << COMMAND_SALE_PUT | 1ull << COMMAND_SALE_PAUSE |
                              1ull << COMMAND_SALE_RESUME | 1ull << COMMAND_SALE_CLOSE |
                              1ull << COMMAND_SALE_CLEAR | 1ull << COMMAND_SALE_DRAW |
                              1ull << COMMAND_FORMAT_RAISE;
    bool is_new = !ledger_has(f, reply->order);
    note_success(f, reply);
    observe(f, (of_stock >> f->command.kind & 1) != 0, reply->order);
    if ((of_orders >> f->command.kind & 1) != 0) {
        check_order_command(f, reply, is_new);
    } else if ((of_staff >> f->command.kind & 1) != 0) {
        f->staff_acted = true;
        progress_restart(f);
    }
}

static void check_refusal(struct fairness *f, const struct reply *reply)
{
    if (f->command.kind == COMMAND_ORDER_EXCHANGE) {
        observe(f, false, 0);
        refusals_check_exchange(f, reply);
    } else if (reply->result == RESULT_SOLD_OUT) {
        observe(f, false, 0);
        progress_check_refusal(f);
    }
}

static void observe_reply(void *context, uint32_t position, const struct reply *reply)
{
    struct fairness *f = context;
    if (f->reply != NULL) {
        f->reply(f->reply_context, position, reply);
    }
    bool replayed = (reply->flags & REPLY_REPLAYED) != 0;
    if (!replayed && reply->result == RESULT_OK) {
        check_success(f, reply);
    } else if (!replayed && engine_initialized(f->engine)) {
        check_refusal(f, reply);
    }
    read_next_command(f);
}

/* ---- turns ---- */

/* The entry with the last turn before this order; NULL: there is none. Order IDs rise in the order of the turns. */
static const struct entry *turn_before(const struct fairness *f, uint64_t order)
{
    const struct entry *last = NULL;
    for (size_t i = 0; i < f->entries_count; i++) {
        const struct entry *x = &f->entries[i];
        if (x->state == ENTRY_ORDERED && x->order < order &&
            (last == NULL || x->order > last->order)) {
            last = x;
        }
    }
    return last;
}

/* Goes backwards from the present stock, so that each turn is checked against the units that were free before it. */
static void check_turns(struct fairness *f)
{
    struct taken taken;
    taken.count = 0;
    for (const struct entry *x = turn_before(f, UINT64_MAX); x != NULL;
         x = turn_before(f, x->order)) {
        struct holding order;
        holding_read(f->engine, x->order, &order);
        taken_add(f->engine, &taken, &order, 1);
        order_check_turn(f, x, &taken);
        limits_check_order(f, NULL, &order);
    }
    progress_note_taken(f, &taken);
}

void fairness_apply(struct fairness *f, struct engine *e, uint64_t index, const void *batch,
                    size_t size, engine_reply_cb reply, void *reply_context)
{
    f->engine = e;
    f->reply = reply;
    f->reply_context = reply_context;
    f->staff_acted = false;
    CHECK(batch_open(&f->batch, batch, size) == 0);
    read_next_command(f);
    bool was_on_hold = engine_hold(e) != HOLD_REASON_NONE;
    engine_apply(e, index, batch, size, observe_reply, f);
    if (engine_initialized(e)) {
        observe(f, false, 0);
        check_turns(f);
        bool had_turns = !was_on_hold && engine_hold(e) == HOLD_REASON_NONE;
        if (had_turns) {
            progress_check_entries(f);
        } else {
            progress_restart(f);
        }
        if (had_turns && has_room_for_orders(e)) {
            holds_prepare(f);
        } else {
            holds_forget(f);
        }
        entries_trim(f);
    }
}
