/* Observes a batch, and gives each property what it needs.
 *
 * The engine ends what is overdue, answers each command, and then gives turns. The checker reads the state at each reply, which
 * is also the state before the next command, and again after the batch. It learns of turns from the entries that have become
 * orders, because a cluster without a database keeps no events. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "tests/fairness/internal.h"

const char *fairness_rule_name(enum fairness_rule rule)
{
    static const char *const names[FAIRNESS_RULES] = {
        [PROGRESS_NO_HOLD] = "progress/no-hold", [PROGRESS_UNFILLABLE] = "progress/unfillable",
        [PROGRESS_OVERDUE] = "progress/overdue", [VALUE_UNPAID_ORDER] = "value/unpaid-order",
        [VALUE_REPRICED] = "value/repriced",     [VALUE_MORE_UNITS] = "value/more-units",
        [VALUE_CREATED] = "value/created",       [VALUE_REFUND] = "value/refund",
        [ORDER_DIRECT] = "order/direct",         [ORDER_TURN] = "order/turn",
        [ORDER_EXCHANGE] = "order/exchange",     [ORDER_EXCHANGE_EARLY] = "order/exchange-early",
    };
    return names[rule];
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
    free(f);
}

uint64_t fairness_decisions(const struct fairness *f, enum fairness_rule rule)
{
    return f->decisions[rule];
}

bool is_enforced(const struct fairness *f)
{
    return engine_format(f->engine) >= f->options.from_format;
}

void require(struct fairness *f, enum fairness_rule rule, bool holds, const char *format, ...)
{
    if (!is_enforced(f)) {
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

static void check_order_command(struct fairness *f, const struct reply *reply)
{
    struct holding after;
    struct taken taken;
    holding_read(f->engine, reply->order, &after);
    taken.count = 0;
    taken.is_unpaid = after.status == ORDER_PENDING_PAYMENT;
    taken_add(f->engine, &taken, &after, 1);
    taken_add(f->engine, &taken, &f->before, -1);
    entries_read(f);
    order_check_command(f, &taken);
    value_check_command(f, &after, reply);
    progress_note_taken(f, &taken);
}

static void check_success(struct fairness *f, const struct reply *reply)
{
    const uint64_t of_orders = 1ull << COMMAND_ORDER_PLACE | 1ull << COMMAND_ORDER_CANCEL |
                               1ull << COMMAND_ORDER_REPLACE | 1ull << COMMAND_ORDER_EXCHANGE |
                               1ull << COMMAND_ORDER_REFUND | 1ull << COMMAND_PAYMENT_APPLY |
                               1ull << COMMAND_PAYMENT_REPORT;
    const uint64_t of_staff = 1ull << COMMAND_SALE_PUT | 1ull << COMMAND_SALE_PAUSE |
                              1ull << COMMAND_SALE_RESUME | 1ull << COMMAND_SALE_CLOSE |
                              1ull << COMMAND_SALE_CLEAR | 1ull << COMMAND_STOCK_ADJUST |
                              1ull << COMMAND_STOCK_COUNT | 1ull << COMMAND_STOCK_WRITE_OFF |
                              1ull << COMMAND_SALE_DRAW | 1ull << COMMAND_FORMAT_RAISE;
    if ((of_orders >> f->command.kind & 1) != 0) {
        check_order_command(f, reply);
    } else if ((of_staff >> f->command.kind & 1) != 0) {
        f->staff_acted = true;
        progress_restart(f);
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
        entries_add(f, reply);
        check_success(f, reply);
    } else if (!replayed && reply->result == RESULT_SOLD_OUT) {
        entries_read(f);
        progress_check_refusal(f);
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
    taken.is_unpaid = false;
    for (const struct entry *x = turn_before(f, UINT64_MAX); x != NULL;
         x = turn_before(f, x->order)) {
        struct holding order;
        holding_read(f->engine, x->order, &order);
        taken_add(f->engine, &taken, &order, 1);
        order_check_turn(f, x, &taken);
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
    engine_apply(e, index, batch, size, observe_reply, f);
    if (engine_initialized(e)) {
        entries_read(f);
        check_turns(f);
        progress_check_entries(f);
        entries_trim(f);
    }
}
