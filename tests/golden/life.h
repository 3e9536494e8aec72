/* The life of a few users with one state machine, for recording decisions: what they do, one command
 * a batch, at times of their own. An order 0 is none: it is neither paid, cancelled nor refunded. */
#ifndef TESTS_GOLDEN_LIFE_H
#define TESTS_GOLDEN_LIFE_H

#include "base/prng.h"
#include "proto/command/command.h"
#include "proto/command/reply.h"

struct engine;

#define PAST 16

struct life {
    struct engine *engine;
    struct prng prng;
    uint64_t index;
    int64_t now_ms;
    uint32_t shards;
    unsigned commands, keys;
    uint32_t format;           /* of the data, in force from the beginning */
    unsigned told;             /* stories of format 2 */
    struct command past[PAST]; /* with their keys: somebody may ask again */
    struct command_sale sale;  /* the present one */
    struct str user;           /* whose story it is */
    uint64_t left[2];          /* orders that nobody has settled when their sale changes */
};

uint32_t below(struct life *l, uint32_t bound);
bool one_in(struct life *l, uint32_t n);

/* Lets time go on to then; sometimes with a look at the millisecond before. */
void life_wait_until(struct life *l, int64_t then_ms);
void life_wait_for_deadline(struct life *l, uint64_t order);

/* Gives the command a scope and a new key, unless it has one. */
struct reply life_submit(struct life *l, struct command *c);
const char *life_new_key(struct life *l);
/* Somebody whose answer was lost sends one of the last commands again. */
void life_ask_again(struct life *l);
/* All events are in PostgreSQL. */
void life_acknowledge(struct life *l);

/* Orders units of the first SKU, sometimes of all SKUs on offer. Returns the order, or 0. */
uint64_t life_place_order(struct life *l, struct str user, uint32_t quantity);
bool life_find_order(struct life *l, uint64_t order, struct order_view *out);
void life_pay_order(struct life *l, uint64_t order);
/* too_much: by so much the amount is wrong. */
void life_pay_amount(struct life *l, uint64_t order, int64_t too_much, const char *currency);
void life_cancel_order(struct life *l, uint64_t order, struct str user);
void life_refund_order(struct life *l, uint64_t order, bool restock);

int64_t life_available(struct life *l); /* of the first SKU */
void life_adjust_stock(struct life *l, const char *sku, int64_t delta);
struct reply life_change_right(struct life *l, enum command_kind kind, struct str user);
void life_deny_user(struct life *l, struct str user, int64_t until_ms);
void life_pardon_user(struct life *l, struct str user);
struct reply life_control_sale(struct life *l, enum command_kind kind, uint64_t expected_version);
struct reply life_put_sale(struct life *l);

#endif
