/* Gives waiting entries their turns after the commands of a batch. turn.c describes the rules.
 *
 * A turn's order takes one of the last positions of the log entry, in ascending sequence,
 * because lists are merged by id. */
#include "engine/turns/turns_run.h"

#include "engine/orders/order_place.h"
#include "engine/sales/entry.h"
#include "engine/state/derived.h"
#include "engine/turns/turns.h"

#define TURNS_MAX 256 /* in one batch */

/* The entry becomes an order, or is over. */
static void take_turn(struct engine *e, uint32_t member)
{
    const struct line_entry *x = line_entry_at(e, member);
    struct reply r = e->blank;
    struct order_request q;
    order_request_begin(&q);
    q.sale = member_at(e, member)->sale;
    q.user = member_at(e, member)->user;
    q.member = member;
    q.way = WAY_TURN;
    const struct command_line wish = {.quantity = x->quantity};
    enum result result = order_request_line(e, &wish, 0, x->sku, &q, &r);
    if (result == RESULT_OK) {
        result = order_request_check(e, &q, &r);
    }
    if (result != RESULT_OK) {
        entry_end(e, member, ENTRY_OVER);
        return;
    }
    entry_end(e, member, ENTRY_ORDERED);
    order_request_place(e, &q, &r);
    line_entry_edit(e, member)->order = r.order;
    bool is_instant = (x->trees & ENTRY_IN_DRAW) == 0 && place_index(x->rank) == e->root->index;
    if (is_instant && rule_in_force(e, RULE_INSTANT_TURN_CAN_STRIKE)) {
        order_payment_edit(e, order_find(e, r.order))->instant_turn = 1;
    }
}

void turns_run(struct engine *e, uint32_t commands)
{
    uint32_t left = BATCH_COMMANDS_MAX - commands;
    left = left < TURNS_MAX ? left : TURNS_MAX;
    e->position = BATCH_COMMANDS_MAX - left; /* behind those of all commands */
    while (left > 0 && turns_next_ms(e) <= e->root->time_ms) {
        uint32_t sku = due_heap_first(&e->turns_due);
        struct turn next = turns_find(e, sku);
        if (next.member != 0) {
            take_turn(e, next.member);
            e->position++;
            left--;
        } else {
            turns_rest(e, sku, next);
        }
    }
}
