/* greedy: a profile of the generator in which buyers try to gain with every command that a user token allows, while staff change
 * prices, stock and sales. tests/fairness judges the outcome. The caller creates the SKUs. */
#ifndef TESTS_GENERATOR_GREEDY_H
#define TESTS_GENERATOR_GREEDY_H

#include "tests/generator/generator.h"

#define GREEDY_FORMAT 5 /* the oldest that has all its commands */

/* What a run may use besides orders, payments, refunds and changes of stock. A run that leaves some out shows which of them a
 * violation needs. */
enum greedy_feature {
    GREEDY_LINES = 1 << 0,           /* waiting lines and draws */
    GREEDY_HOLDS = 1 << 1,           /* line_hold_ms */
    GREEDY_KITS = 1 << 2,            /* offers of SKUs with parts */
    GREEDY_ALLOWANCES = 1 << 3,      /* oversell allowances */
    GREEDY_PRICE_CHANGES = 1 << 4,   /* of the offers of an existing sale */
    GREEDY_OFFER_CHANGES = 1 << 5,   /* offers come and go */
    GREEDY_BUYER_EXCHANGES = 1 << 6, /* with a user token */
    GREEDY_STAFF_EXCHANGES = 1 << 7, /* and hand-overs */
    GREEDY_WAIVERS = 1 << 8,         /* of the difference in a staff member's exchange */
    GREEDY_EXTRAS = 1 << 9,          /* charges and discounts */
    GREEDY_AMOUNT_REFUNDS = 1 << 10, /* of money without units */
    GREEDY_PAUSES = 1 << 11,
    GREEDY_DROPS = 1 << 12,     /* short sales, one after the other, with tighter limits per user */
    GREEDY_RETENTION = 1 << 13, /* commands about orders that have left memory */
};
#define GREEDY_FEATURES 14
#define GREEDY_ALL      ((1u << GREEDY_FEATURES) - 1)

/* As generator_step. features is a set of enum greedy_feature. */
uint32_t generator_greedy_step(struct generator *g, uint32_t features,
                               struct command out[static GENERATOR_STEP_MAX]);
/* Makes a late payment or a hand-over of an order that has left memory. Returns 0 if it finds no such order. */
uint32_t generator_return_step(struct generator *g, struct command out[static GENERATOR_STEP_MAX]);

#endif
