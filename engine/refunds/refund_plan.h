/* refund_plan: works out what a refund gives back, and changes nothing. */
#ifndef ENGINE_REFUND_PLAN_H
#define ENGINE_REFUND_PLAN_H

#include "engine/orders/demand.h"
#include "engine/refunds/unit_worth.h"

/* Finds both orders of a pair from either. Returns RESULT_OK, or the refusal of an order that is not in memory. If the order with the units can
 * never come back into memory, both slots are that of the order with the payment. */
enum result order_pair_find(const struct engine *e, uint32_t slot, struct order_pair *out,
                            struct reply *r);

/* What goes back now. */
struct plan {
    uint32_t count;
    struct order_line left[ORDER_LINES_MAX]; /* of the order, before */
    uint32_t units[ORDER_LINES_MAX];
    uint32_t shipped[ORDER_LINES_MAX]; /* of these units */
    int64_t amount, amount_left;
    int64_t paid; /* for the units, if the amount follows from them; else 0 */
    int64_t
        unassigned; /* refunded money that may have been for the units, so that the amount is in doubt */
    bool first;         /* nothing went back before */
    bool whole;         /* nothing is left afterwards */
    bool stays_on_hand; /* nobody has said what becomes of the units: see shelf/to_restock.h */
    bool
        are_absent; /* the units are missing or have not arrived, and leave before the last refund */
    bool were_gone; /* the units have left the stock before, so they make up for no missing ones */
};

void plan_nothing(const struct engine *e, uint32_t slot, struct plan *p);
void plan_rest(const struct engine *e, uint32_t slot, struct plan *p);
uint32_t plan_units(const struct plan *p);
/* The stock that the units of a plan stand for. Where it changes what was received, each item is one entry of the ledger. */
void plan_demand(const struct engine *e, const struct plan *p, struct demand *out);
bool plan_has_shipped(const struct plan *p);
/* What an ORDER_REFUND gives back, never more than is left: the units of one order of the pair, and the money of the other. */
enum result plan_refund(const struct engine *e, const struct command *c, struct order_pair pair,
                        struct plan *p, struct reply *r);
/* Refuses a plan whose amount is in doubt. */
[[nodiscard]] enum result plan_check_amount(const struct engine *e, const struct plan *p,
                                            struct order_pair pair, struct reply *r);
/* The part of such a plan that concerns one order of a pair of two. */
void plan_part(const struct engine *e, const struct plan *p, struct order_pair pair, uint32_t slot,
               struct plan *out);

#endif
