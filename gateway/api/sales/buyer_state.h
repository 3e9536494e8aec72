/* buyer_state: what a sale is for one buyer, in one word: the states of a sale page.
 *
 * Pure: the answer of a node and the cluster's time go in. */
#ifndef GATEWAY_BUYER_STATE_H
#define GATEWAY_BUYER_STATE_H

#include <stdbool.h>

#include "proto/node.pb-c.h"

enum buyer_state {
    BUYER_SOON,        /* nothing can be done yet */
    BUYER_ELIGIBILITY, /* can get the right to buy */
    BUYER_GRANTED,     /* has the right, and the sale opens later */
    BUYER_EXHAUSTED,   /* needs a right, and can get none */
    BUYER_WAITING,     /* can order within a minute */
    BUYER_OPEN,        /* can order, or enter the line or the draw */
    BUYER_LINE,        /* waits in the line */
    BUYER_DRAW,        /* takes part in a draw that is not done */
    BUYER_NOT_DRAWN,   /* took part, and others were drawn for all units */
    BUYER_TURN,        /* got an order from the line, to be paid */
    BUYER_PENDING,     /* has another order to pay */
    BUYER_PAID,
    BUYER_SOLD_OUT, /* could order, and no unit is free; or all go to those who were drawn */
    BUYER_EXPIRED,  /* did not pay in time a moment ago, or gets money back for that */
    BUYER_DENIED,   /* is on the denylist */
    BUYER_PAUSED,
    BUYER_CLOSED,
    BUYER_STATES
};
const char *buyer_state_name(enum buyer_state s); /* "sold_out" */

struct buyer_status {
    enum buyer_state state;
    int64_t until_ms;     /* when it changes by itself; 0: that is not known */
    bool payment_pending; /* of BUYER_PENDING and BUYER_TURN: the buyer must not pay again */
};

/* b->sale is there. */
struct buyer_status buyer_status_at(const Holdfast__Buyer *b, int64_t now_ms);

/* Whether the buyer can enter the line or the draw instead of ordering, also after an order that expired. */
bool buyer_can_enter(const Holdfast__Buyer *b, struct buyer_status s, int64_t now_ms);

/* In how many ms it is worth asking again. */
uint64_t buyer_interval_ms(const Holdfast__Sale *sale, struct buyer_status s, int64_t now_ms);

/* Whether the public sale shows everything that this buyer waits for. If so, *out is their status without a pause, until the
 * time at which the page must ask again. The opening is such a time only in a draw. */
bool buyer_can_watch(const Holdfast__Buyer *b, int64_t now_ms, struct buyer_status *out);

/* The time within which a page must learn of an order that it did not place: half of the shortest time to pay. */
uint64_t buyer_refresh_limit_ms(const Holdfast__Sale *sale);

#endif
