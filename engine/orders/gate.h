/* gate: decides whether a user may get units now. Every way to a unit passes it. */
#ifndef ENGINE_GATE_H
#define ENGINE_GATE_H

#include "engine/orders/demand.h"
#include "engine/orders/order.h"
#include "engine/state/state.h"

/* gate.c lists the rules that apply to each. */
enum way {
    WAY_ORDER,
    WAY_TURN, /* of a waiting entry */
    WAY_REPLACEMENT,
    WAY_BUYER_SWAPS, /* an exchange for no more units than the order has */
    WAY_BUYER_ADDS,  /* an exchange for more */
    WAY_STAFF_SWAP,
    WAY_STAFF_ADD,
    WAY_HAND_OVER,
    WAY_PAYMENT_IN_TIME,       /* for an expired order, but sent before its deadline */
    WAY_LATE_PAYMENT_AS_ORDER, /* its user could place the same order now */
    WAY_LATE_PAYMENT,
    WAY_LATE_PAYMENT_BY_STAFF, /* with accept_late */
    WAY_REPEATED_EXCHANGE,     /* see hold_is_repeating */
    WAY_BOOKED_EXCHANGE,       /* the same with command.is_booked */
    WAY_REPEATED_PAYMENT,
};

/* What is ordered, in slots. The arrays are filled up to their counts. */
struct order_request {
    uint32_t sale, user, member; /* user, member: 0 when not known yet */
    uint32_t count;
    struct order_line line[ORDER_LINES_MAX];
    uint32_t units_max[ORDER_LINES_MAX]; /* of the line's offer */
    uint32_t allowance[ORDER_LINES_MAX];
    uint32_t mention[ORDER_LINES_MAX]; /* 1-based line of the command that named it first */
    uint32_t units;
    int64_t amount;              /* of the order lines */
    const struct extras *extras; /* NULL: none */
    /* 0, or the order whose place it takes. What that one holds counts as free. */
    uint32_t replaced, held_count;
    uint32_t held_orders, held_units; /* of that, what counts against this user's limits */
    struct order_line held[ORDER_LINES_MAX];
    uint32_t rest_of;    /* 0, or the order whose currency it keeps */
    bool keeps_deadline; /* of the order that it replaces */
    enum way way;
    struct str recipient; /* of a hand-over; otherwise it has no value */
    struct str texts[ORDER_TEXT_COUNT];
    struct command_price price;
    struct hash128 key; /* zero: the order does not answer for a key */
    uint64_t fingerprint;
};

/* RESULT_OK, or the first refusal. RESULT_ARCHIVED: the user's totals must be recalled first, and the caller names its order in
 * the reply. */
enum result gate_check(struct engine *e, const struct order_request *q, struct reply *r);
/* The part of it that concerns the user, for an entry of a waiting line. */
enum result gate_check_user(struct engine *e, const struct order_request *q, struct reply *r);
/* Whether the sale is open, and the user eligible and not denied. */
bool gate_is_open(const struct engine *e, const struct order_request *q);
/* The order line of this SKU that the replaced order holds; NULL: none. */
const struct order_line *order_request_held(const struct order_request *q, uint32_t sku);
void order_request_demand(const struct engine *e, const struct order_request *q,
                          struct demand *out);

#endif
